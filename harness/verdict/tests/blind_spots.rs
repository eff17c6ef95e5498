//! Tests that a step which saw nothing, or only a part, gives no good news.

use kab_evidence::oplog::Outcome;
use kab_evidence::record::Verdict::{Confirmed, Inconclusive, Refuted};
use kab_evidence::record::VerdictRecord;
use kab_evidence::results::{
    AccessResults, ContendResults, DisturbResults, SampleCopy, SeedResults, SqlResults, StepResults,
};
use kab_evidence::watch::StreamEnd;
use kab_scenario::model::Claim;
use kab_verdict::CellMeasurements;
use kab_verdict::claim::evaluate_claim;
use kab_verdict::number::Number;

use crate::streams::{Ask, End, Event, Run};
use crate::support::*;

/// Evaluates a claim for which anything but `good` is a problem.
fn judged(run: &Synthetic, good: &str) -> VerdictRecord {
    verdict(run, good, &format!("!({good})"))
}

/// Returns a run with these numbers of writes.
pub fn writes(all: &[(u64, Parts, Outcome)]) -> Synthetic {
    let mut run = Synthetic::new(1);
    for &(count, parts, outcome) in all {
        for _ in 0..count {
            run.write(parts, outcome);
        }
    }
    run.schedule(all.iter().map(|(count, ..)| count).sum());
    run
}

pub fn with_step(verb: &str, results: impl Into<StepResults>) -> Synthetic {
    let mut run = Synthetic::flawless(20);
    run.record.cells[0].steps.push(step("last", verb, &[]));
    run.step_mut("last").results = results.into();
    run
}

#[test]
fn an_earlier_check_does_not_replace_the_last_one() {
    let good = "write.stored.missing == 0";
    assert_eq!(judged(&Synthetic::flawless(20), good).verdict, Confirmed);
    // Older versions stored no results for a check that could not read.
    for results in
        [StepResults::default().unreadable("connection refused".into()), StepResults::default()]
    {
        let found = judged(&with_step("check", results), good);
        assert_eq!(found.verdict, Inconclusive);
        assert!(found.reason.contains("last"), "{}", found.reason);
    }
}

#[test]
fn a_wait_that_could_not_read_has_no_count() {
    let run = with_step("wait", StepResults::default().unreadable("connection refused".into()));
    let found = judged(&run, "last.missing <= 2");
    assert_eq!(found.verdict, Inconclusive);
    assert!(found.reason.contains("connection refused"), "{}", found.reason);
}

#[test]
fn no_loss_counts_only_if_an_event_could_be_checked_and_names_the_others() {
    for (items, expected, says) in [
        (vec![Ask(5), Event(0), Event(1)], Confirmed, "was lost."),
        (vec![Ask(5), Event(1)], Refuted, "1 of 2"),
        (
            vec![Ask(5), Event(0)],
            Confirmed,
            "but 1 event did not arrive (for 1, the run ended first)",
        ),
        (vec![Ask(5), Event(0), End(StreamEnd::Lost)], Confirmed, "the watcher was disconnected"),
        (vec![Ask(5)], Inconclusive, "2 events did not arrive"),
        (vec![Ask(5), End(StreamEnd::Lost)], Inconclusive, "2 events did not arrive"),
    ] {
        let cell = CellMeasurements {
            watch: Some(Run::of([10, 11], items).check()),
            ..Default::default()
        };
        let found = evaluate_claim(&claim("watch.lost == 0", "watch.lost > 0"), &cell, &[]);
        assert!(
            found.verdict == expected && found.short_reason().contains(says),
            "{says}: {found:#?}"
        );
    }
}

#[test]
fn requests_with_an_unknown_outcome_may_have_failed() {
    let run = writes(&[(17, PLAIN, Outcome::Ok), (3, PLAIN, Outcome::Indeterminate)]);
    assert_eq!(judged(&run, "write.ops.failed == 0").verdict, Inconclusive);
    assert_eq!(judged(&run, "write.ops.failed <= 3").verdict, Confirmed);
    let aware = Claim {
        needs: vec!["write.ops.indeterminate < 5".into()],
        ..claim("write.ops.failed == 0", "write.ops.failed > 0")
    };
    assert_eq!(evaluated(&run, &[aware]).record.verdicts[0].verdict, Confirmed);
}

#[test]
fn quick_failures_do_not_make_a_server_fast() {
    for (successes, parts, expected) in
        [(0, PLAIN, Inconclusive), (40, search::SLOW, Inconclusive), (40, PLAIN, Confirmed)]
    {
        let run = writes(&[(successes, parts, Outcome::Ok), (400, PLAIN, Outcome::Failed)]);
        assert_eq!(judged(&run, "write.response.p50 < duration('100ms')").verdict, expected);
    }
}

#[test]
fn without_an_acknowledged_write_none_can_be_lost() {
    for good in
        ["write.stored.missing == 0", "write.delivery.lost == 0", "write.delivery.duplicated == 0"]
    {
        let found = |successes| {
            judged(&writes(&[(successes, PLAIN, Outcome::Ok), (9, PLAIN, Outcome::Failed)]), good)
                .verdict
        };
        assert_eq!([0, 1].map(found), [Inconclusive, Confirmed], "{good}");
    }
}

#[test]
fn a_count_of_problems_is_no_good_news_while_cases_have_no_result() {
    for (is_blind, expected) in [(true, Inconclusive), (false, Confirmed)] {
        let undecided = usize::from(is_blind);
        let acknowledged = u64::from(!is_blind);
        for (run, good) in [
            (
                with_step("access", AccessResults { undecided, ..Default::default() }),
                "last.leaks == 0",
            ),
            (
                with_step("disturb", DisturbResults { undecided, ..Default::default() }),
                "last.failed == 0",
            ),
            (
                with_step(
                    "contend",
                    ContendResults { acknowledged, lost: Some(0), ..Default::default() },
                ),
                "last.lost == 0",
            ),
            (
                with_step("sql", SqlResults { ok: !is_blind, ..Default::default() }),
                "last.rows == 0",
            ),
        ] {
            assert_eq!(judged(&run, good).verdict, expected, "{good}");
        }
    }
    let leaks = with_step("access", AccessResults { undecided: 5, leaks: 1, ..Default::default() });
    assert_eq!(judged(&leaks, "last.leaks == 0").verdict, Refuted);
}

#[test]
fn a_few_unmatched_events_withdraw_the_maximum_but_not_the_median() {
    for (foreign, expected) in
        [(0, [Confirmed; 2]), (2, [Confirmed, Inconclusive]), (15, [Inconclusive; 2])]
    {
        let items = [Ask(5)].into_iter().chain((0..20).map(Event)).collect();
        let run = Run { foreign: (0..foreign).collect(), ..Run::of(10..30, items) };
        let cell = CellMeasurements { watch: Some(run.check()), ..Default::default() };
        let found = ["p50", "max"].map(|statistic| {
            let good = format!("watch.lag.{statistic} < duration('1s')");
            evaluate_claim(&claim(&good, &format!("!({good})")), &cell, &[]).verdict
        });
        assert_eq!(found, expected, "{foreign}");
    }
}

#[test]
fn a_single_rejection_is_no_error_if_the_claim_reads_its_status() {
    for (attempts, good, failed) in
        [(1, "ask.status == 403", 0), (1, "ask.answered == 1", 1), (3, "ask.status == 403", 3)]
    {
        let denied = serde_json::json!({
            "step": "ask", "who": "", "method": "GET", "path": "/", "bytes": 1, "status": 403, "class": "denied",
            "attempts": attempts, "answered": attempts, "outcomes": { "denied": attempts },
        });
        let attempts = vec![serde_json::from_value(denied).unwrap()];
        let cell = CellMeasurements { attempts, ..measured(&Synthetic::flawless(1)) };
        let claim = Claim { problem: None, ..claim(good, &format!("!({good})")) };
        let found = evaluate_claim(&claim, &cell, &[]);
        assert_eq!(found.verdict, Confirmed, "{}", found.reason);
        assert_eq!(found.errors.iter().map(|errors| errors.failed).sum::<u64>(), failed, "{good}");
    }
}

#[test]
fn a_pass_counts_the_errors_of_its_steps_whatever_its_conditions_allow() {
    let run = writes(&[
        (5, PLAIN, Outcome::Ok),
        (12, PLAIN, Outcome::Failed),
        (3, PLAIN, Outcome::Indeterminate),
        (2, PLAIN, Outcome::Dropped),
    ]);
    for good in ["write.ops.ok > 0", "write.ops.failed + write.ops.indeterminate < 100"] {
        let [errors] = &judged(&run, good).errors[..] else { panic!("{good}") };
        assert_eq!(
            (errors.step.as_str(), errors.requests, errors.failed, errors.unknown, errors.dropped),
            ("write", 22, 12, 3, 2)
        );
    }
    assert!(judged(&run, "listen.subscribers == 1").errors.is_empty());
    assert!(judged(&Synthetic::flawless(20), "write.ops.ok > 0").errors.is_empty());
}

#[test]
fn requests_that_all_failed_have_no_time() {
    let time = |successes| {
        let run = writes(&[(successes, PLAIN, Outcome::Ok), (3, PLAIN, Outcome::Failed)]);
        Number::at("write.response.p50", &measured(&run)).unwrap()
    };
    assert_eq!((time(0).value, time(0).text.as_str()), (None, "none of 3 succeeded"));
    assert!(time(1).value.is_some());
}

#[test]
fn objects_with_less_than_four_fifths_of_the_sample_withdraw_passes_about_times_but_no_problems() {
    let with = |stored| {
        let sample = Some(SampleCopy { original: 1_000, stored });
        with_step("seed", SeedResults { sample, ..SeedResults::default() })
    };
    for (stored, good, expected) in [
        (800, "write.response.max < duration('1h')", Confirmed),
        (799, "write.response.max < duration('1h')", Inconclusive),
        (799, "write.response.max < duration('1ns')", Refuted),
        (799, "write.ops.failed == 0", Confirmed),
    ] {
        assert_eq!(judged(&with(stored), good).verdict, expected, "{stored}: {good}");
    }
}
