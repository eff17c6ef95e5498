//! Builds a synthetic run with a capacity search.

use std::time::Duration;

use kab_evidence::capacity::{CapacityRecord, ProbeRecord, ProbeResult};
use kab_evidence::oplog::Outcome;
use kab_evidence::results::SearchResults;

use super::{PLAIN, Parts, Synthetic, at};

/// The objective of the search.
pub const HOLD: &str = "response.p99 < duration('100ms') && ops.failed == 0";
pub const SLOW: Parts = Parts { store: 300_000, ..PLAIN };

/// Returns a run with the search step `creates`. Each probe is given as its rate, its recorded
/// result, and the timing and outcome of its 100 operations. 20 warm-up operations precede these.
pub fn search(probes: &[(f64, ProbeResult, Parts, Outcome)]) -> Synthetic {
    let mut run = Synthetic::new(0);
    run.step_mut("write").name = "creates".into();
    run.step_mut("creates").verb = "search".into();
    run.record.cells[0].steps.retain(|step| step.name == "creates");
    run.store = None;
    let mut records = Vec::new();
    for (number, &(rate, outcome, parts, ended)) in (1..).zip(probes) {
        let name = format!("creates@{rate}#{number}");
        let first = number * 100_000_000;
        for n in 0..120 {
            // The warm-up is slow, and must not affect the result.
            let (parts, ended) = if n < 20 { (SLOW, Outcome::Ok) } else { (parts, ended) };
            run.write_at(first + n * 25_000, parts, ended);
            run.ops.last_mut().unwrap().step = name.clone();
        }
        records.push(ProbeRecord {
            step: name,
            rate,
            counted_from: at((first + 20 * 25_000) * 1_000),
            scheduled: 100,
            purpose: "climb".into(),
            outcome,
            reason: String::new(),
        });
    }
    let found = CapacityRecord {
        hold: HOLD.into(),
        late_at_most: Duration::from_millis(10),
        probes: records,
        passed: Some(40.0),
        failed: Some(80.0),
        ceiling: None,
        contradictions: Vec::new(),
        split: Vec::new(),
        complete: true,
        summary: "held at 40/s, broke at 80/s".into(),
    };
    run.step_mut("creates").results = SearchResults { capacity: Some(found) }.into();
    run
}

/// A probe that passes at 40/s.
pub const HELD: (f64, ProbeResult, Parts, Outcome) =
    (40.0, ProbeResult::Passed, PLAIN, Outcome::Ok);
/// A probe that fails at 80/s.
pub const BROKE: (f64, ProbeResult, Parts, Outcome) =
    (80.0, ProbeResult::Failed, SLOW, Outcome::Ok);
