//! Tests when latencies have confidence intervals and bounds, and how these decide claims.
#![allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]

use kab_evidence::oplog::Outcome;
use kab_evidence::record::Verdict;
use kab_verdict::Nanos;
use kab_verdict::claim::evaluate_claim;

use crate::support::*;

/// A claim on the 99th percentile of the response, decided by its interval.
fn within(limit: &str) -> kab_scenario::model::Claim {
    claim(
        &format!("write.response.interval.p99.high <= duration('{limit}')"),
        &format!("write.response.interval.p99.low > duration('{limit}')"),
    )
}

fn verdict(run: &Synthetic, limit: &str) -> (Verdict, String) {
    let evaluation = evaluate_claim(&within(limit), &measured(run), &[]);
    (evaluation.verdict, evaluation.reason)
}

#[test]
fn intervals_contain_their_estimates() {
    let step = written(&Synthetic::noisy(1_000, 0));
    let lag = &step.delivery.as_ref().unwrap().lag;
    for of in [&step.response.all, &step.response.ok, &step.service.all, lag] {
        let found = of.interval.clone().unwrap();
        for (value, range) in
            [(of.p50, found.p50), (of.p90, found.p90), (of.p99, found.p99), (of.mean, found.mean)]
        {
            let (value, range) = (value.unwrap(), range.unwrap());
            assert!(range.low < value && value < range.high, "{value} {range:?}");
        }
        // One sample above p99.9 is too few for an interval.
        assert!(of.p999.is_some() && found.p999.is_none());
        assert!(of.effective_samples.unwrap() <= of.count);
    }
    assert_eq!((step.lateness.interval, step.lateness.effective_samples), (None, None));
}

#[test]
fn the_order_of_the_log_does_not_matter() {
    let mut run = Synthetic::noisy(1_000, 0);
    let before = written(&run).response;
    run.ops.reverse();
    assert_eq!(written(&run).response, before);
}

#[test]
fn a_threshold_outside_the_interval_decides() {
    let run = Synthetic::noisy(1_000, 0);
    let (confirmed, why) = verdict(&run, "1s");
    assert_eq!(confirmed, Verdict::Confirmed, "{why}");
    assert!(why.contains("95 % interval"), "{why}");
    let (refuted, why) = verdict(&run, "3ms");
    assert_eq!(refuted, Verdict::Refuted, "{why}");
}

/// Returns `n` writes at 40/s with a 100 ms stall every 5 s. p99 has no interval, but is far below
/// 1 s.
fn hiccups(n: u64) -> Synthetic {
    let mut run = Synthetic::noisy(0, 0);
    let slow = Parts { store: 100_000, ..PLAIN };
    for i in 0..n {
        run.write(if i % 200 < 4 { slow } else { PLAIN }, Outcome::Ok);
    }
    run.schedule(n);
    run
}

/// Evaluates the claim "p99 is at most `limit`" with one-sided bounds.
fn verdict_by_bounds(run: &Synthetic, limit: &str) -> (Verdict, String) {
    let claim = claim(
        &format!("write.response.bound.p99.high <= duration('{limit}')"),
        &format!("write.response.bound.p99.low > duration('{limit}')"),
    );
    let evaluation = evaluate_claim(&claim, &measured(run), &[]);
    (evaluation.verdict, evaluation.reason)
}

#[test]
fn a_bound_decides_a_claim_that_asks_for_one_side() {
    let run = hiccups(1_600);
    let (confirmed, why) = verdict_by_bounds(&run, "1s");
    assert_eq!(confirmed, Verdict::Confirmed, "{why}");
    assert!(why.contains("at 95 % confidence, within"), "{why}");
    let (refuted, why) = verdict_by_bounds(&run, "5ms");
    assert_eq!(refuted, Verdict::Refuted, "{why}");
}

#[test]
fn an_inconclusive_verdict_suggests_a_run_length() {
    // An upper bound of p99 needs 299 writes.
    let (undecided, why) = verdict_by_bounds(&hiccups(200), "1s");
    assert_eq!(undecided, Verdict::Inconclusive);
    assert!(why.contains("no one-sided 95 % bounds for write.response.p99"), "{why}");
    let times: f64 =
        why.split("use a run about ").nth(1).unwrap().split(' ').next().unwrap().parse().unwrap();
    assert!((1.0..3.0).contains(&times), "{why}");
    let longer = hiccups((200.0 * times).ceil() as u64);
    assert_eq!(verdict_by_bounds(&longer, "1s").0, Verdict::Confirmed, "{why}");
    // Here the bounds exist, but the threshold is between them.
    let run = Synthetic::noisy(1_000, 0);
    let response = written(&run).response.all;
    let (Nanos(p99), bound) = (response.p99.unwrap(), response.bound.unwrap().p99.unwrap());
    let near = p99 + (bound.high.unwrap().0 - p99) / 2;
    let (undecided, why) = verdict_by_bounds(&run, &format!("{near}ns"));
    assert_eq!(undecided, Verdict::Inconclusive, "{why}");
    assert!(why.contains("a run 5 times as long probably can"), "{why}");
}

#[test]
fn a_threshold_inside_the_interval_is_inconclusive() {
    let run = Synthetic::noisy(1_000, 0);
    let Nanos(p99) = written(&run).response.all.p99.unwrap();
    let (undecided, why) = verdict(&run, &format!("{p99}ns"));
    assert_eq!(undecided, Verdict::Inconclusive);
    let expected = "The threshold is inside the 95 % interval of write.response.p99";
    assert!(why.starts_with(expected), "{why}");
    assert!(why.contains("too close to the threshold for a run of any practical length"), "{why}");
}

#[test]
fn too_few_samples_have_no_interval_and_the_claim_says_so() {
    let (undecided, why) = verdict(&Synthetic::noisy(200, 0), "1s");
    assert_eq!(undecided, Verdict::Inconclusive);
    assert!(
        why.contains("no 95 % interval for write.response.p99: too few of its 200 samples"),
        "{why}"
    );
    assert!(why.contains("use a run about "), "{why}");
}

#[test]
fn a_single_stall_is_not_many_slow_writes() {
    let mut run = Synthetic::noisy(1_000, 0);
    let slow = Parts { store: 3_000_000, ..PLAIN };
    for _ in 0..30 {
        run.write(slow, Outcome::Ok);
    }
    for _ in 0..1_000 {
        run.write(PLAIN, Outcome::Ok);
    }
    run.schedule(2_030);
    let response = written(&run).response.all;
    assert!(response.p99.unwrap() > Nanos(3_000_000_000));
    assert_eq!(response.interval.unwrap_or_default().p99, None);
    assert_eq!(verdict(&run, "1s").0, Verdict::Inconclusive);
}
