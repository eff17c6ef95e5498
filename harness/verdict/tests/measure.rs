//! Tests counts, rates, latencies and waterfalls on synthetic evidence with known values.

use kab_evidence::oplog::Outcome;
use kab_evidence::results::{LoadResults, SubscribeResults};
use kab_verdict::Nanos;
use kab_verdict::number::Number;

use crate::support::*;

#[test]
fn a_flawless_run_is_measured_as_it_was_made() {
    let step = written(&Synthetic::flawless(200));
    let ops = step.ops.unwrap();
    assert_eq!(
        (ops.scheduled, ops.recorded, ops.unrecorded, ops.sent, ops.ok),
        (Some(200), 200, 0, 200, 200)
    );
    assert_eq!(step.classes, [("http-201".to_owned(), 200)].into());
    let rate = step.rate.unwrap();
    assert!((rate.intended - 40.0).abs() < 1e-6, "{rate:?}");
    assert!((rate.achieved - 40.0).abs() < 0.01, "{rate:?}");
    assert_eq!(step.response.all.p50, Some(Nanos(6_400_000)));
    assert_eq!(step.service.all.p99, Some(Nanos(6_300_000)));
    assert_eq!(step.lateness.max, Some(Nanos(100_000)));
    let delivery = step.delivery.unwrap();
    assert_eq!((delivery.subscribers, delivery.expected, delivery.delivered), (1, 200, 200));
    assert_eq!((delivery.lost, delivery.duplicated, delivery.unacknowledged), (0, 0, 0));
    assert_eq!(delivery.lag.p99, Some(Nanos(7_950_000)));
    let coverage = step.coverage.unwrap();
    assert_eq!(
        (coverage.gateway, coverage.complete, coverage.delivery),
        (Some(1.0), 1.0, Some(1.0))
    );
    let stored = step.stored.unwrap();
    assert_eq!((stored.expected, stored.present, stored.missing), (200, 200, 0));
}

#[test]
fn a_headline_can_be_a_sum() {
    let measured = measured(&Synthetic::flawless(200));
    let text = |path: &str| Some(Number::at(path, &measured)?.text);
    assert_eq!(text("write.ops.ok + write.ops.failed - 3"), Some("197".to_owned()));
    assert_eq!(text("write.ops.ok / 80"), Some("2.50".to_owned()));
    assert_eq!(text("write.ops.ok - listen.status"), None);
}

/// Without a gateway, all time outside the webhook belongs to the store.
#[test]
fn direct_writes_need_no_gateway_span() {
    let mut run = Synthetic::flawless(200);
    let step = run.step_mut("write");
    step.results.update(|load: &mut LoadResults| load.via = Some("apiserver".into()));
    let step = written(&run);
    let coverage = step.coverage.unwrap();
    assert_eq!((coverage.gateway, coverage.complete), (None, 1.0));
    let chain = step.waterfall.unwrap().acknowledgement;
    let names: Vec<_> = chain.segments.iter().map(|segment| segment.name.as_str()).collect();
    assert_eq!(names, ["queue", "store", "webhookHop", "rules"]);
    assert_eq!((chain.count, chain.whole.p50), (200, step.response.all.p50));
}

#[test]
fn a_closed_loop_has_no_intended_rate() {
    let mut run = Synthetic::flawless(200);
    run.step_mut("write").results.update(|load: &mut LoadResults| load.open_loop = Some(false));
    assert!(evaluated(&Synthetic::flawless(200), &[]).notes.is_empty());
    let evaluation = evaluated(&run, &[]);
    assert!(
        evaluation.notes.iter().any(|note| note.contains("closed loop")),
        "{:?}",
        evaluation.notes
    );
    let paths = kab_verdict::path::Paths::of(&evaluation.cells[0]);
    assert!(paths.get("write.rate.intended").is_none());
    assert!(paths.get("write.rate.achieved").is_some());
}

#[test]
fn a_closed_loop_is_noted_once_if_all_cells_have_it() {
    let notes = |open_loops: [bool; 2]| {
        let cells =
            [("naive", open_loops[0]), ("hardened", open_loops[1])].map(|(system, open)| {
                let mut run = Synthetic::flawless(200).of_system(system);
                let results = &mut run.step_mut("write").results;
                results.update(|load: &mut LoadResults| load.open_loop = Some(open));
                run
            });
        let dir = tempfile::tempdir().unwrap();
        let run = systems::save(&cells, dir.path());
        let notes = kab_verdict::evaluate_claims(&run, &[]).unwrap().notes;
        let subjects = notes.iter().filter_map(|note| note.split_once(" used a closed loop"));
        subjects.map(|(subject, _)| subject.to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(notes([false, false]), ["Step write of each setup"]);
    assert_eq!(notes([true, false]), ["Step write of hardened"]);
}

/// With bursts, the time from the first operation to the last would give a wrong rate.
#[test]
fn the_schedules_own_mean_is_the_intended_rate() {
    let mut run = Synthetic::flawless(200);
    run.step_mut("write").results.update(|load: &mut LoadResults| load.intended_rate = Some(50.0));
    let rate = written(&run).rate.unwrap();
    assert_eq!(rate.intended, 50.0);
    assert!(rate.achieved <= 50.0);
}

#[test]
fn a_lost_notification_is_counted_and_has_no_lag() {
    let mut run = Synthetic::flawless(200);
    run.lose(op(17));
    let step = written(&run);
    let delivery = step.delivery.unwrap();
    assert_eq!((delivery.lost, delivery.delivered, delivery.lag.count), (1, 199, 199));
    let undelivered: u64 = step.timeline.unwrap().outcomes.iter().map(|b| b.undelivered).sum();
    assert_eq!(undelivered, 1);
    assert_eq!(step.coverage.unwrap().complete, 0.995);
}

#[test]
fn a_second_notification_of_the_same_write_is_a_duplicate() {
    let mut run = Synthetic::flawless(200);
    run.deliver(op(3), 0, Some("1003"), at(30_000_000_000));
    let delivery = written(&run).delivery.unwrap();
    assert_eq!((delivery.duplicated, delivery.delivered, delivery.lost), (1, 200, 0));
    // Only the first notification has a delivery latency.
    assert_eq!(delivery.lag.max, Some(Nanos(7_950_000)));
}

#[test]
fn a_later_revision_of_the_entity_is_not_a_duplicate() {
    let mut run = Synthetic::flawless(200);
    run.deliver(op(3), 0, Some("99999"), at(30_000_000_000));
    let cell = measured(&run);
    assert_eq!(cell.step("write").unwrap().delivery.as_ref().unwrap().duplicated, 0);
    assert_eq!(cell.join.other_revisions, 1);
}

#[test]
fn a_notification_of_a_write_never_acknowledged_is_neither_delivered_nor_duplicate() {
    let mut run = Synthetic::flawless(200);
    let lost = run.write(PLAIN, Outcome::Indeterminate);
    run.schedule(201);
    run.deliver(lost, 0, None, at(30_000_000_000));
    let delivery = written(&run).delivery.unwrap();
    assert_eq!((delivery.unacknowledged, delivery.delivered, delivery.duplicated), (1, 200, 0));
}

#[test]
fn each_subscriber_expects_its_own_notification() {
    let mut run = Synthetic::flawless(100);
    run.step_mut("listen")
        .results
        .update(|listen: &mut SubscribeResults| listen.subscribers = Some(2));
    run.deliver(op(0), 1, Some("1000"), at(500_000_000));
    let delivery = written(&run).delivery.unwrap();
    assert_eq!((delivery.expected, delivery.delivered, delivery.lost), (200, 101, 99));
    assert_eq!(delivery.duplicated, 0);
}

#[test]
fn what_a_later_subscriber_finds_is_replayed_and_changes_no_count_of_the_step() {
    let mut run = Synthetic::flawless(100);
    let mut later = run.step_mut("listen").clone();
    later.name = "later".into();
    run.record.cells[0].steps.insert(2, later);
    run.deliver(op(0), 1, Some("1000"), at(500_000_000));
    let step = written(&run);
    let delivery = step.delivery.unwrap();
    assert_eq!((delivery.expected, delivery.delivered, delivery.unknown), (100, 100, 0));
    assert_eq!(step.coverage.unwrap().delivery, Some(1.0));
    assert_eq!(measured(&run).join.replayed, 1);
}

#[test]
fn an_acknowledged_write_that_the_store_lacks_is_missing() {
    let mut run = Synthetic::flawless(200);
    run.store.as_mut().unwrap().remove(5);
    let lost = run.write(PLAIN, Outcome::Indeterminate);
    let rejected = run.write(PLAIN, Outcome::Failed);
    run.keep(lost);
    run.keep(rejected);
    run.schedule(202);
    let stored = written(&run).stored.unwrap();
    assert_eq!((stored.expected, stored.missing), (200, 1));
    assert_eq!((stored.indeterminate_present, stored.failed_present), (1, 1));
}

#[test]
fn an_unread_store_gives_no_counts() {
    let mut run = Synthetic::flawless(10);
    run.store = None;
    assert_eq!(written(&run).stored, None);
    let mut run = Synthetic::flawless(10);
    run.step_mut("check").ended = None;
    assert_eq!(written(&run).stored, None);
}

#[test]
fn failures_do_not_vanish_from_percentiles() {
    let mut run = Synthetic::flawless(150);
    let slow = Parts { store: 9_900_000, ..PLAIN };
    (0..50).for_each(|_| {
        run.write(slow, Outcome::Indeterminate);
    });
    run.write(PLAIN, Outcome::Dropped);
    run.schedule(201);
    let step = written(&run);
    assert_eq!((step.response.all.count, step.response.ok.count), (200, 150));
    assert!(step.response.all.p90 > Some(Nanos(9_000_000_000)), "{:?}", step.response.all);
    assert_eq!(step.response.ok.p90, Some(Nanos(6_400_000)));
    // A dropped operation is counted, but has no latency.
    let ops = step.ops.unwrap();
    assert_eq!((ops.dropped, ops.indeterminate, ops.recorded, ops.sent), (1, 50, 201, 200));
    assert!(step.rate.unwrap().achieved < step.rate.unwrap().intended);
}

#[test]
fn segments_add_up_to_the_whole() {
    let mut run = Synthetic::new(1);
    for i in 0..300u64 {
        let parts =
            Parts { queue: i % 7 * 31, store: 3_000 + i * i % 911, notify: i * 13 % 501, ..PLAIN };
        run.write(parts, Outcome::Ok);
    }
    run.schedule(300);
    let waterfall = written(&run).waterfall.unwrap();
    for chain in [&waterfall.acknowledgement, &waterfall.delivery] {
        assert_eq!(chain.count, 300);
        let sum: i64 = chain.segments.iter().map(|s| s.mean.unwrap().0).sum();
        let whole = chain.whole.mean.unwrap().0;
        // Each mean is rounded to a nanosecond.
        assert!(sum.abs_diff(whole) <= chain.segments.len() as u64, "{sum} is not {whole}");
    }
    let mean = |name: &str| {
        waterfall.acknowledgement.segments.iter().find(|s| s.name == name).unwrap().mean
    };
    assert_eq!(mean("rules"), Some(Nanos(50_000)));
    assert_eq!(mean("webhookHop"), Some(Nanos(400_000)));
    assert_eq!(mean("gateway"), Some(Nanos(500_000)));
}

#[test]
fn a_contradiction_between_clocks_is_kept_and_counted() {
    let mut run = Synthetic::flawless(100);
    for span in &mut run.spans {
        if let kab_evidence::span::Span::Informer { seen, .. } = span {
            *seen = at(0);
        }
    }
    let waterfall = written(&run).waterfall.unwrap();
    let segment = waterfall.delivery.segments.iter().find(|s| s.name == "storeAndWatch").unwrap();
    assert_eq!(segment.negative, 100);
    assert!(segment.mean.unwrap() < Nanos(0));
}

#[test]
fn writes_from_before_the_subscription_are_replayed_not_delivered() {
    let mut run = Synthetic::flawless(50);
    run.record.cells[0].steps.insert(0, step("fill", "seed", &[("scheduled", 1.into())]));
    run.ops[0].step = "fill".into();
    run.schedule(49);
    let cell = measured(&run);
    assert_eq!(cell.join.replayed, 1);
    assert_eq!(cell.step("fill").unwrap().delivery, None);
    assert_eq!(cell.step("fill").unwrap().rate, None);
    assert_eq!(cell.step("write").unwrap().delivery.as_ref().unwrap().expected, 49);
}

#[test]
fn no_evidence_no_numbers() {
    let cell = measured(&Synthetic::new(1));
    let step = cell.step("write").unwrap();
    assert_eq!(
        (&step.ops, &step.rate, &step.delivery, &step.coverage),
        (&None, &None, &None, &None)
    );
    assert_eq!(step.response.all.count, 0);
    assert_eq!(step.timeline, None);
}
