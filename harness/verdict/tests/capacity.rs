//! Tests capacity searches: how a probe is evaluated, and that recorded results must match the
//! operation log.

use std::time::Duration;

use kab_evidence::capacity::ProbeResult;
use kab_evidence::oplog::Outcome;
use kab_evidence::record::Verdict;
use kab_verdict::objective::{Objective, ProbeOutcome};
use kab_verdict::{Evaluation, Nanos, StepMeasurements, evaluate_claims};

use crate::support::search::{BROKE, HELD, HOLD, SLOW, search};
use crate::support::{PLAIN, Parts, Synthetic, claim};

fn evaluated(run: &Synthetic, confirmed: &str, refuted: &str) -> Evaluation {
    let dir = tempfile::tempdir().unwrap();
    evaluate_claims(&run.save(dir.path()), &[claim(confirmed, refuted)]).unwrap()
}

#[test]
fn a_claim_reads_what_the_search_found() {
    let run = search(&[HELD, BROKE]);
    let claims = ["creates.capacity.held >= 40.0", "creates.capacity.broke <= 40.0"];
    let result = evaluated(&run, claims[0], claims[1]);
    assert!(result.record.cells[0].validity.is_valid(), "{:?}", result.record.cells[0].validity);
    assert_eq!(result.record.verdicts[0].verdict, Verdict::Confirmed);
    let capacity = result.cells[0].step("creates").unwrap().capacity.clone().unwrap();
    assert_eq!(capacity.figure.as_deref(), Some("response.p99"));
    // The warm-up was slow, and does not count.
    let millis: Vec<_> =
        capacity.values.iter().map(|v| v.unwrap_or(Nanos(-1)).0 / 1_000_000).collect();
    assert_eq!(millis, [6, 302]);
    assert_eq!(result.cells[0].step("creates@40#1").unwrap().ops.as_ref().unwrap().recorded, 100);

    let refuted =
        evaluated(&run, "creates.capacity.held >= 80.0", "creates.capacity.broke <= 80.0");
    assert_eq!(refuted.record.verdicts[0].verdict, Verdict::Refuted);
    let between =
        evaluated(&run, "creates.capacity.held >= 60.0", "creates.capacity.broke <= 60.0");
    assert_eq!(between.record.verdicts[0].verdict, Verdict::Inconclusive);
}

#[test]
fn a_misrecorded_probe_invalidates_the_cell() {
    let misrecorded = (80.0, ProbeResult::Passed, SLOW, Outcome::Ok);
    let result = evaluated(
        &search(&[HELD, misrecorded]),
        "creates.capacity.held > 1.0",
        "creates.capacity.held < 1.0",
    );
    assert_eq!(result.record.verdicts[0].verdict, Verdict::Inconclusive);
    let problems = result.record.cells[0].validity.invalid_because.join(" ");
    assert!(
        problems.contains(
            "Probe creates@80#2 has the recorded result passed, but its operations give failed"
        ),
        "{problems}"
    );
}

#[test]
fn missing_evidence_invalidates_the_cell() {
    let mut run = search(&[HELD, BROKE]);
    run.ops.pop();
    let result = evaluated(&run, "creates.capacity.held > 1.0", "creates.capacity.held < 1.0");
    let problems = result.record.cells[0].validity.invalid_because.join(" ");
    assert!(problems.contains("the operation log contains 99 of 100"), "{problems}");

    run.ops.retain(|op| op.step == "creates@40#1");
    let result = evaluated(&run, "creates.capacity.held > 1.0", "creates.capacity.held < 1.0");
    assert!(!result.record.cells[0].validity.is_valid());

    run.step_mut("creates").results = Default::default();
    let result = evaluated(&run, "creates.capacity.held > 1.0", "creates.capacity.held < 1.0");
    let problems = result.record.cells[0].validity.invalid_because.join(" ");
    assert!(problems.contains("did not record its result"), "{problems}");
}

/// Measures a probe of 100 operations at 40/s.
fn probe(parts: Parts, outcome: Outcome) -> StepMeasurements {
    let run = search(&[(40.0, ProbeResult::Passed, parts, outcome)]);
    evaluated(&run, "true", "false").cells[0].step("creates@40#1").unwrap().clone()
}

fn evaluate(hold: &str, probe: &StepMeasurements) -> ProbeOutcome {
    Objective::new(hold, Duration::from_millis(10)).unwrap().evaluate(probe)
}

#[test]
fn a_failed_probe_lists_its_measurements() {
    assert_eq!(evaluate(HOLD, &probe(PLAIN, Outcome::Ok)), ProbeOutcome::Passed);
    let ProbeOutcome::Failed(why) = evaluate(HOLD, &probe(SLOW, Outcome::Ok)) else { panic!() };
    assert_eq!(why, "ops.failed = 0, response.p99 = 302 ms");
    let ProbeOutcome::Failed(why) = evaluate(HOLD, &probe(PLAIN, Outcome::Failed)) else {
        panic!()
    };
    assert!(why.starts_with("ops.failed = 100"), "{why}");
}

#[test]
fn dropped_operations_fail_the_probe() {
    let ProbeOutcome::Failed(why) = evaluate("ops.failed == 0", &probe(PLAIN, Outcome::Dropped))
    else {
        panic!()
    };
    assert!(why.starts_with("100 of 100 operations were dropped"), "{why}");
}

#[test]
fn a_late_or_slow_generator_invalidates_the_probe() {
    let late = probe(Parts { queue: 10_500, ..PLAIN }, Outcome::Ok);
    let ProbeOutcome::Invalid(why) = evaluate("ops.failed > 0", &late) else { panic!() };
    assert!(why.starts_with("the load generator's send delay was 10.5 ms"), "{why}");
    assert_eq!(
        evaluate(HOLD, &probe(Parts { queue: 9_500, ..PLAIN }, Outcome::Ok)),
        ProbeOutcome::Passed
    );
    let mut slow = probe(PLAIN, Outcome::Ok);
    slow.rate.as_mut().unwrap().achieved = 39.0;
    let ProbeOutcome::Invalid(why) = evaluate(HOLD, &slow) else { panic!() };
    assert!(why.contains("only 97.5 % of the intended rate"), "{why}");
}

#[test]
fn a_probe_without_data_is_invalid() {
    let no_latency = StepMeasurements { response: Default::default(), ..probe(PLAIN, Outcome::Ok) };
    let ProbeOutcome::Invalid(why) = evaluate(HOLD, &no_latency) else { panic!() };
    assert_eq!(why, "no data for response.p99");
    let ProbeOutcome::Invalid(why) = evaluate("true", &probe(PLAIN, Outcome::Ok)) else { panic!() };
    assert!(why.contains("no measurement that has data"), "{why}");
    let mut unwritten = probe(PLAIN, Outcome::Ok);
    unwritten.ops.as_mut().unwrap().recorded = 90;
    assert!(matches!(evaluate(HOLD, &unwritten), ProbeOutcome::Invalid(_)));
    assert!(Objective::new("a b", Duration::ZERO).is_err());
}

#[test]
fn a_probe_without_a_success_meets_no_objective() {
    for (outcome, is_valid) in [(Outcome::Ok, true), (Outcome::Indeterminate, false)] {
        let run = search(&[(40.0, ProbeResult::Passed, PLAIN, outcome), BROKE]);
        let result = evaluated(&run, "creates.capacity.held > 1.0", "creates.capacity.held < 1.0");
        assert_eq!(result.record.cells[0].validity.is_valid(), is_valid);
    }
}
