//! Tests that `suite:your-crd` wants the same margin of memory as the calculator, and tells a thin one from a kill.

use kab_evidence::record::Verdict::{Confirmed, Refuted};
use kab_verdict::CellMeasurements;
use kab_verdict::claim::evaluate_claim;
use kab_verdict::cost::RULES;
use kab_verdict::server::{Memory, Servers};
use serde_json::json;

use crate::support::*;

const LIMIT: u64 = 3_000_000_000;

/// Returns a cell without watchers, whose API server has recovered.
fn cell(peak: u64, kills: u64) -> CellMeasurements {
    let mut run = Synthetic::flawless(1);
    *run.step_mut("listen") = step("listen", "subscribe", &[("watchers", 0.into())]);
    run.record.cells[0].steps.push(step("current", "wait", &[("missing", 0.into())]));
    let served = json!({
        "step": "served", "who": "", "method": "GET", "path": "/", "bytes": 1, "attempts": 1, "answered": 1,
        "outcomes": { "applied": 1 },
    });
    let memory = Some(Memory { limit: LIMIT, peak, kills, ..Memory::default() });
    CellMeasurements {
        servers: Some(Servers { memory, ..Servers::default() }),
        attempts: vec![serde_json::from_value(served).unwrap()],
        ..measured(&run)
    }
}

#[test]
fn a_peak_above_the_share_of_the_calculator_is_a_problem() {
    let allowed = LIMIT / 3 * 2;
    assert!((RULES.memory_share * LIMIT as f64 - allowed as f64).abs() < 1.0);
    for (scenario, id) in
        [("your-crd-load", "memory-suffices"), ("your-crd-watches", "it-recovers")]
    {
        let claims = kab_scenario::load(scenario, &[]).unwrap().scenario.spec.claims;
        let claim = claims.iter().find(|claim| claim.id == id).unwrap();
        for (peak, kills, verdict, cause) in [
            (allowed - 1_000, 0, Confirmed, ""),
            (allowed + 1_000, 0, Refuted, "too thin a margin."),
            (LIMIT + 1_000, 0, Refuted, "too thin a margin."),
            (allowed - 1_000, 1, Refuted, "and is killed."),
        ] {
            let found = evaluate_claim(claim, &cell(peak, kills), &[]);
            assert_eq!(found.verdict, verdict, "{id}: {}", found.reason);
            assert!(found.cause.unwrap_or_default().ends_with(cause), "{id}: {peak}, {kills}");
        }
    }
}
