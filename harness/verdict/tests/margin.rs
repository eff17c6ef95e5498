//! Tests that `suite:your-crd` wants the same margin of memory as the calculator, and tells a thin one from a kill and from
//! a prediction.

use kab_evidence::record::Verdict::{Confirmed, Inconclusive, Refuted};
use kab_evidence::results::{Answer, PredictedUse};
use kab_verdict::CellMeasurements;
use kab_verdict::claim::evaluate_claim;
use kab_verdict::cost::{CostModel, Shape, Workload};
use kab_verdict::server::{Memory, Servers};
use serde_json::json;

use crate::support::*;

const LIMIT: u64 = 3_000_000_000;

const HARMLESS: PredictedUse = PredictedUse {
    memory: LIMIT / 2,
    memory_after_crash: LIMIT / 2,
    list_after_crash: 0,
    allowed_memory: Some(LIMIT / 3 * 2),
    fits: Some(Answer::Yes),
    recovers: Some(Answer::Yes),
};

/// Returns a cell without watchers, whose API server has recovered.
fn cell(peak: u64, kills: u64, predicted: PredictedUse) -> CellMeasurements {
    let mut run = Synthetic::flawless(1);
    *run.step_mut("listen") = step("listen", "subscribe", &[("watchers", 0.into())]);
    run.record.cells[0].steps.push(step("current", "wait", &[("missing", 0.into())]));
    let served = json!({
        "step": "served", "who": "", "method": "GET", "path": "/", "bytes": 1, "attempts": 1, "answered": 1,
        "outcomes": { "applied": 1 },
    });
    let memory = Some(Memory { limit: LIMIT, peak, kills, ..Memory::default() });
    let mut cell = CellMeasurements {
        servers: Some(Servers { memory, ..Servers::default() }),
        attempts: vec![serde_json::from_value(served).unwrap()],
        ..measured(&run)
    };
    cell.steps.retain(|step| step.name != "fill");
    let fill = json!({ "name": "fill", "verb": "seed", "predicted": predicted });
    cell.steps.push(serde_json::from_value(fill).unwrap());
    cell
}

#[test]
fn a_peak_above_the_share_of_the_calculator_is_a_problem() {
    let allowed = LIMIT / 3 * 2;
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
            let found = evaluate_claim(claim, &cell(peak, kills, HARMLESS), &[]);
            assert_eq!(found.verdict, verdict, "{id}: {}", found.reason);
            assert!(found.cause.unwrap_or_default().ends_with(cause), "{id}: {peak}, {kills}");
        }
    }
}

#[test]
fn a_no_of_the_calculator_is_a_problem_that_is_marked_as_predicted() {
    let at_rest = PredictedUse { memory: LIMIT + 1, fits: Some(Answer::No), ..HARMLESS };
    let no_recovery = PredictedUse { recovers: Some(Answer::No), ..HARMLESS };
    let after_crash = PredictedUse { memory_after_crash: LIMIT + 1, ..no_recovery };
    let slow_list = PredictedUse { list_after_crash: 61_000_000_000, ..no_recovery };
    for (scenario, set, predicted, cause) in [
        ("your-crd-load", "duration=10m", at_rest, Some("add `--set duration=11m`")),
        ("your-crd-load", "duration=11m", at_rest, None),
        ("your-crd-watches", "watchers=0", after_crash, Some("runs out of memory")),
        ("your-crd-watches", "watchers=0", slow_list, Some("timeout of 60 s")),
        ("your-crd-watches", "watchers=0", HARMLESS, None),
    ] {
        let claims = kab_scenario::load(scenario, &[set.to_owned()]).unwrap().scenario.spec.claims;
        let claim = claims.iter().find(|claim| !claim.causes.is_empty()).unwrap();
        let found = evaluate_claim(claim, &cell(LIMIT / 2, 0, predicted), &[]);
        if predicted.list_after_crash == 0 {
            let thin = evaluate_claim(claim, &cell(LIMIT - 1, 0, predicted), &[]);
            assert_eq!(thin.cause == found.cause, cause.is_some(), "a thin margin hides a kill");
        }
        let Some(cause) = cause else {
            assert_eq!(found.verdict, Confirmed, "{scenario}: {}", found.reason);
            continue;
        };
        assert_eq!(found.verdict, Refuted, "{scenario}: {}", found.reason);
        let text = found.cause.unwrap();
        assert!(text.starts_with("Predicted, not measured") && text.contains(cause), "{text}");
    }
}

#[test]
fn a_prediction_without_the_margin_gets_no_tick() {
    let unknown = Some(Answer::Unknown);
    let predicted = PredictedUse { fits: unknown, recovers: unknown, ..HARMLESS };
    for (scenario, set, verdict, advice) in [
        ("your-crd-load", "duration=10m", Inconclusive, "`--set duration=11m`"),
        ("your-crd-load", "duration=11m", Confirmed, ""),
        ("your-crd-watches", "watchers=0", Inconclusive, "a command that tests it"),
    ] {
        let claims = kab_scenario::load(scenario, &[set.to_owned()]).unwrap().scenario.spec.claims;
        let claim = claims.iter().find(|claim| !claim.causes.is_empty()).unwrap();
        let found = evaluate_claim(claim, &cell(LIMIT / 2, 0, predicted), &[]);
        assert_eq!(found.verdict, verdict, "{scenario}: {}", found.reason);
        assert!(found.short_reason().contains(advice), "{}", found.short_reason());
        assert_eq!(
            found.reason.contains("model predicts"),
            verdict == Inconclusive,
            "{}",
            found.reason
        );
        assert_eq!(evaluate_claim(claim, &cell(LIMIT - 1, 0, predicted), &[]).verdict, Refuted);
    }
}

#[test]
fn the_model_says_yes_up_to_two_thirds_of_the_memory_and_no_above_all_of_it() {
    let workload =
        Workload { objects: 20_000.0, bytes: 1_000.0, fields: 20.0, ..Workload::default() };
    let model = CostModel::published();
    let need = model.predicted_use(&workload, None);
    assert_eq!((need.fits, need.recovers, need.allowed_memory), (None, None, None));
    for (percent, answer) in
        [(151, Answer::Yes), (149, Answer::Unknown), (101, Answer::Unknown), (99, Answer::No)]
    {
        let with_limit = |peak: u64| model.predicted_use(&workload, Some(peak / 100 * percent));
        assert_eq!(with_limit(need.memory).fits, Some(answer), "{percent}");
        assert_eq!(with_limit(need.memory_after_crash).recovers, Some(answer), "{percent}");
    }
    assert_eq!(model.predicted_use(&workload, Some(LIMIT)).allowed_memory, Some(2_000_000_000));
}

/// The calculator and `kab inspect` are held to the same table. The suite's API server has the default seats.
#[test]
fn each_shared_case_gets_the_verdict_of_its_answer() {
    let claims = kab_scenario::load("your-crd-watches", &[]).unwrap().scenario.spec.claims;
    let claim = claims.iter().find(|claim| claim.id == "it-recovers").unwrap();
    for case in cases::all().iter().filter(|case| case.seats.is_none()) {
        let Shape { bytes, fields, structure } = Shape::of(&case.object());
        let workload = Workload {
            objects: case.objects as f64,
            bytes,
            fields,
            structure: Some(structure),
            writes: case.writes as f64,
            subscribers: case.watchers as f64,
            priority_level: case.priority_level,
            ..Workload::default()
        };
        let limit = case.gigabytes * 1_000_000_000;
        let predicted = CostModel::published().predicted_use(&workload, Some(limit));
        let expected = match case.answer.as_str() {
            "Yes" => Confirmed,
            "Probably not" | "No" => Refuted,
            _ => Inconclusive,
        };
        let found = evaluate_claim(claim, &cell(LIMIT / 4, 0, predicted), &[]);
        assert_eq!(found.verdict, expected, "{case:?}");
    }
}
