//! Tests the watch check on scripted streams: each injected fault must violate exactly one
//! guarantee.

use std::collections::BTreeSet;

use kab_evidence::clock::Mono;
use kab_evidence::folder::RunFolder;
use kab_evidence::join::Joined;
use kab_evidence::watch::{StreamEnd, WatchClient};
use kab_verdict::path::Paths;
use kab_verdict::watch::{self, Guarantee, Standing};
use kab_verdict::{CellMeasurements, Nanos};

use crate::streams::*;

fn only(guarantee: Guarantee) -> BTreeSet<Guarantee> {
    BTreeSet::from([guarantee])
}

#[test]
fn a_correct_stream_keeps_everything_that_could_be_tested() {
    let run = Run::of(
        [10, 11, 13],
        vec![Ask(5), Event(0), Event(1), Bookmark(12), Event(2), End(StreamEnd::Ours)],
    );
    let watch = run.check();
    for guarantee in Guarantee::ALL {
        let expected = match guarantee {
            Guarantee::Atomic => Standing::NotCheckable,
            _ => Standing::Held,
        };
        assert_eq!(standing(&watch, guarantee), expected, "{guarantee:?}");
    }
    let a = &watch.account;
    assert_eq!((a.expected, a.delivered, a.lost, a.pending, a.duplicated), (3, 3, 0, 0, 0));
    assert_eq!(watch.coverage(), Some(1.0));
    assert_eq!((watch.lag.count, watch.lag.max), (3, Some(Nanos(2_000))));
    assert_eq!((watch.streams.opened, watch.streams.ended_early), (1, 0));
}

#[test]
fn events_of_a_kind_of_your_own_are_matched_with_their_writes() {
    let mut run = Run::of([10, 11], vec![Ask(5), Event(0), Event(1)]);
    run.path = Some("/apis/shop.example.com/v1/namespaces/a/orders");
    assert_eq!(run.check().lag.count, 2);
    run.resource = Some("configMap");
    assert_eq!(run.check().lag.count, 0);
    // Watchers of ConfigMaps do not expect writes of the system's own kind.
    run.path = Some("/api/v1/namespaces/a/configmaps");
    run.resource = None;
    assert_eq!(run.check().lag.count, 0);
}

#[test]
fn nats_may_reorder_revisions_but_not_drop_them() {
    let mut run = Run::of([10, 11, 12], vec![Ask(5), Event(0), Event(2), Event(1)]);
    assert_eq!(broken(&run.check()), only(Guarantee::Ordered));
    run.client = Some(WatchClient::Nats);
    let watch = run.check();
    assert_eq!((broken(&watch).len(), watch.account.delivered), (0, 3));
    run.watchers[0].pop();
    assert_eq!(broken(&run.check()), only(Guarantee::Reliable));
}

#[test]
fn a_dropped_event_is_a_gap_and_says_which() {
    let run = Run::of([10, 11, 12], vec![Ask(5), Event(0), Event(2)]);
    let watch = run.check();
    assert_eq!(broken(&watch), only(Guarantee::Reliable));
    let result = watch.guarantee(Guarantee::Reliable).unwrap();
    assert_eq!((result.broken, watch.account.lost), (1, 1));
    let first = &result.first[0];
    assert_eq!((first.rv, first.op, first.watcher, first.stream), (11, Some(op(1)), 0, 1));
    // Six lines precede the one that proves the gap: group, request, open, event, receipt, event.
    assert_eq!((first.step.as_str(), first.line), ("listen", 7));
    assert_eq!(first.what, "never received, although 12 was");
    let lost = &watch.groups[0].first_lost;
    assert_eq!((lost.len(), lost[0].op, lost[0].revision), (1, Some(op(1)), Some(11)));
}

#[test]
fn a_logged_write_on_no_stream_is_lost() {
    // No stream shows change 1, so its name is not known either.
    let mut run = Run::of([10, 11, 12], vec![Ask(5), Event(0), Event(2)]);
    run.watchers.push(run.watchers[0].clone());
    let watch = run.check();
    assert_eq!(watch.account.lost, 2);
    assert_eq!(watch.guarantee(Guarantee::Reliable).unwrap().first[0].name, None);
}

#[test]
fn reliability_needs_the_operation_log() {
    let mut run = Run::of([10, 11], vec![Ask(5), Event(0), Event(1)]);
    run.foreign = vec![0, 1];
    let watch = run.check();
    assert_eq!(standing(&watch, Guarantee::Reliable), Standing::NotCheckable);
    assert_eq!((watch.coverage(), watch.lag.count), (None, 0));
    // But one stream's gap shows in another.
    run.watchers.push(vec![Ask(5), Event(1)]);
    assert_eq!(broken(&run.check()), only(Guarantee::Resumable));
}

#[test]
fn an_event_missing_at_the_beginning_means_that_it_did_not_resume() {
    let items = vec![Ask(5), Event(0), End(StreamEnd::Closed), Ask(10), Event(2)];
    let watch = Run::of([10, 11, 12], items).check();
    assert_eq!(broken(&watch), only(Guarantee::Resumable));
    assert_eq!((watch.account.lost, watch.streams.reconnects), (1, 1));
    assert_eq!(watch.guarantee(Guarantee::Resumable).unwrap().first[0].stream, 2);
}

#[test]
fn an_event_at_or_below_the_resume_point_is_a_fault() {
    let items = vec![Ask(5), Event(0), Event(1), End(StreamEnd::Lost), Ask(11), Event(1), Event(2)];
    let watch = Run::of([10, 11, 12], items).check();
    assert_eq!(broken(&watch), only(Guarantee::Resumable));
    assert_eq!((watch.account.duplicated, watch.account.lost), (1, 0));
    // Also if it was from before the watcher began.
    let watch = Run::of([10, 11], vec![Ask(10), Event(0), Event(1)]).check();
    assert_eq!(broken(&watch), only(Guarantee::Resumable));
    assert_eq!((watch.account.expected, watch.account.delivered), (1, 1));
}

#[test]
fn resuming_from_an_earlier_revision_allows_one_repeat() {
    let again = vec![Ask(5), Event(0), Event(1), End(StreamEnd::Lost), Ask(10), Event(1), Event(2)];
    let watch = Run::of([10, 11, 12], again.clone()).check();
    assert_eq!(broken(&watch), BTreeSet::new());
    assert_eq!((watch.account.duplicated, watch.account.delivered), (1, 3));
    let mut twice = again;
    twice.insert(6, Event(1));
    assert_eq!(broken(&Run::of([10, 11, 12], twice).check()), only(Guarantee::Unique));
}

#[test]
fn a_bookmark_below_what_came_before_is_a_fault_and_an_equal_one_is_not() {
    let watch = Run::of([10, 11], vec![Ask(5), Event(0), Event(1), Bookmark(11)]).check();
    assert_eq!(broken(&watch), BTreeSet::new());
    let watch = Run::of([10, 11], vec![Ask(5), Event(0), Event(1), Bookmark(10)]).check();
    assert_eq!(broken(&watch), only(Guarantee::Bookmarkable));
    let watch = Run::of([10], vec![Ask(5), Bookmark(9), Bookmark(8), Event(0)]).check();
    assert_eq!(broken(&watch), only(Guarantee::Bookmarkable));
}

#[test]
fn a_change_missing_below_a_bookmark_is_lost() {
    let watch = Run::of([10, 11], vec![Ask(5), Event(0), Bookmark(11)]).check();
    assert_eq!(broken(&watch), only(Guarantee::Bookmarkable));
    assert_eq!(watch.account.lost, 1);
}

#[test]
fn a_revision_of_several_objects_must_come_in_one_piece() {
    let together = vec![Ask(5), Event(0), Event(1), Event(2)];
    let watch = Run::of([10, 10, 11], together).check();
    assert_eq!(broken(&watch), BTreeSet::new());
    assert_eq!(standing(&watch, Guarantee::Atomic), Standing::Held);
    let apart = vec![Ask(5), Event(0), Event(2), Event(1)];
    assert_eq!(broken(&Run::of([10, 10, 11], apart).check()), only(Guarantee::Atomic));
    // A whole revision that arrives late violates the order, but not atomicity.
    let late = vec![Ask(5), Event(2), Event(0), Event(1)];
    assert_eq!(broken(&Run::of([10, 10, 11], late).check()), only(Guarantee::Ordered));
}

#[test]
fn a_relist_accounts_for_what_the_stream_did_not_bring() {
    // Change 2 is in the list, 1 is not: it was overwritten or deleted.
    let items = vec![
        Ask(5),
        Event(0),
        End(StreamEnd::Failed),
        List(12, vec![0, 2]),
        Ask(12),
        Event(3),
        End(StreamEnd::Ours),
    ];
    let watch = Run::of([10, 11, 12, 13], items).check();
    assert_eq!(broken(&watch), BTreeSet::new());
    let a = &watch.account;
    assert_eq!((a.expected, a.delivered, a.relisted, a.coalesced, a.lost), (4, 2, 1, 1, 0));
    let s = &watch.streams;
    assert_eq!((s.relists, s.expired, s.ended_early), (1, 1, 1));
}

#[test]
fn a_list_that_timed_out_is_one_of_the_failed_ones() {
    let failed = [true, false, false].map(|timed_out| FailedList { timed_out });
    let items = failed.into_iter().chain([List(11, vec![0, 1]), Ask(11)]).collect();
    let streams = Run::of([10, 11], items).check().streams;
    assert_eq!((streams.failed_lists, streams.timed_out_lists), (3, 1));
}

#[test]
fn a_listed_change_must_not_arrive_as_an_event() {
    let items = vec![Ask(5), End(StreamEnd::Failed), List(11, vec![0, 1]), Ask(11), Event(1)];
    let watch = Run::of([10, 11], items).check();
    assert_eq!(broken(&watch), only(Guarantee::Resumable));
    assert!(watch.account.is_balanced());
    assert_eq!((watch.account.relisted, watch.account.duplicated), (2, 1));
}

#[test]
fn a_first_list_is_where_a_watcher_begins() {
    let items = vec![List(11, vec![0, 1]), Ask(11), Event(2)];
    let watch = Run::of([10, 11, 12], items).check();
    assert_eq!((watch.account.expected, watch.account.delivered), (1, 1));
    assert_eq!(watch.streams.relists, 0);
}

#[test]
fn remaining_events_are_cut_off_only_after_an_unexpected_end() {
    let of = |how: Option<StreamEnd>| {
        let items = [Ask(5), Event(0)].into_iter().chain(how.map(End)).collect();
        let account = Run::of([10, 11, 12], items).check().account;
        (account.cut_off, account.pending, account.lost)
    };
    assert_eq!(of(None), (0, 2, 0));
    assert_eq!(of(Some(StreamEnd::Ours)), (0, 2, 0));
    for how in [StreamEnd::Closed, StreamEnd::Lost, StreamEnd::Reset, StreamEnd::Failed] {
        assert_eq!(of(Some(how)), (2, 0, 0));
    }
}

#[test]
fn a_watcher_that_received_nothing_is_silent() {
    let of = |items: Vec<Item>| {
        let mut run = Run::of([10, 11, 12], vec![Ask(5), Event(0), Event(1), Event(2)]);
        run.watchers.push(items);
        let watch = run.check();
        assert!(watch.account.is_balanced());
        assert_eq!(broken(&watch), BTreeSet::new());
        let a = &watch.account;
        (a.silent, a.pending, a.cut_off, watch.streams.silent_watchers)
    };
    assert_eq!(of(vec![Ask(5)]), (3, 0, 0, 1));
    assert_eq!(of(vec![Ask(5), End(StreamEnd::Ours)]), (3, 0, 0, 1));
    assert_eq!(of(vec![Ask(5), End(StreamEnd::Closed), Ask(5)]), (3, 0, 0, 1));
    // A list before the first stream did not come on a stream.
    assert_eq!(of(vec![List(10, vec![0]), Ask(10)]), (2, 0, 0, 1));
}

#[test]
fn a_watcher_that_received_something_or_expected_nothing_is_not_silent() {
    let of = |items: Vec<Item>| {
        let mut run = Run::of([10, 11, 12], vec![Ask(5), Event(0), Event(1), Event(2)]);
        run.watchers.push(items);
        let watch = run.check();
        let a = &watch.account;
        (a.silent, a.pending, a.cut_off, watch.streams.silent_watchers)
    };
    assert_eq!(of(vec![Ask(5), Event(0)]), (0, 2, 0, 0));
    assert_eq!(of(vec![Ask(5), Bookmark(9)]), (0, 3, 0, 0));
    assert_eq!(of(vec![Ask(12)]), (0, 0, 0, 0));
    assert_eq!(of(vec![Ask(5), End(StreamEnd::Closed)]), (0, 0, 3, 0));
    assert_eq!(of(vec![Ask(5), End(StreamEnd::Lost), List(11, vec![0, 1])]), (0, 0, 1, 0));
}

#[test]
fn changes_skipped_by_resuming_later_are_cut_off() {
    let items = vec![Ask(5), Event(0), End(StreamEnd::Lost), Ask(11), Event(2)];
    let watch = Run::of([10, 11, 12], items).check();
    assert_eq!(broken(&watch), BTreeSet::new());
    assert_eq!((watch.account.cut_off, watch.account.delivered), (1, 2));
}

#[test]
fn a_write_without_revision_that_no_stream_shows_is_not_covered() {
    let mut run = Run::of([10, 11, 12], vec![Ask(5), Event(0), Event(2)]);
    run.unknown = vec![0, 1];
    let watch = run.check();
    // Change 0 is matched by its operation id; change 1 cannot be matched.
    assert_eq!((watch.acknowledged, watch.unplaced, watch.lag.count), (3, 1, 2));
    assert_eq!(watch.coverage(), Some(2.0 / 3.0));
}

#[test]
fn a_cell_without_watch_files_has_no_watchers() {
    let dir = tempfile::tempdir().unwrap();
    let cell = RunFolder::create(dir.path()).unwrap().cell("naive");
    assert_eq!(watch::read(&cell, &Joined::default(), &[], None).unwrap(), None);
}

mod property {
    use proptest::prelude::*;

    use super::*;

    /// Scripts a correct watcher that starts after revision `after`. `between` selects what follows
    /// each event: a bookmark, a reconnect, both or nothing.
    fn correct(revisions: &[u64], after: u64, between: &[u8]) -> Vec<Item> {
        let mut items = vec![Ask(after)];
        let mut reached = after;
        let first = revisions.partition_point(|rv| *rv <= after);
        for (n, rv) in revisions.iter().enumerate().skip(first) {
            items.push(Event(n));
            reached = reached.max(*rv);
            let last_of_it = revisions.get(n + 1) != Some(rv);
            match between.get(n).copied().unwrap_or(0) {
                1 if last_of_it => items.push(Bookmark(reached)),
                2 if last_of_it => items.extend([End(StreamEnd::Closed), Ask(reached)]),
                3 if last_of_it => {
                    // The bookmark is just below the next revision.
                    reached = revisions.get(n + 1).map_or(reached + 1, |next| next - 1);
                    items.extend([Bookmark(reached), End(StreamEnd::Lost), Ask(reached)]);
                }
                _ => {}
            }
        }
        items
    }

    #[derive(Debug, Clone, Copy, PartialEq)]
    enum Fault {
        Drop,
        Duplicate,
        Swap,
        DelayPastBookmark,
        BelowResumePoint,
        Split,
    }

    /// Returns the index at which the stream of item `p` ends.
    fn end_of_stream(items: &[Item], p: usize) -> usize {
        let end = items[p..].iter().position(|item| matches!(item, End(_)));
        end.map_or(items.len(), |n| p + n)
    }

    /// Injects `fault` at the first suitable item from `from` on, and returns the guarantee that it
    /// must violate.
    fn inject(
        run: &Run,
        items: &mut Vec<Item>,
        fault: Fault,
        from: usize,
        gap: usize,
    ) -> Option<Guarantee> {
        let rv = |item: &Item| match item {
            Event(n) => run.history[*n].rv,
            _ => 0,
        };
        let alone =
            |item: &Item| run.history.iter().filter(|change| change.rv == rv(item)).count() == 1;
        let places: Vec<usize> = (from..items.len()).chain(0..from).collect();
        for p in places {
            let next = items.get(p + 1).cloned();
            match (fault, &items[p], next) {
                (Fault::Drop, Event(_), Some(next @ (Event(_) | Bookmark(_))))
                    if alone(&items[p]) =>
                {
                    let first = matches!(items[p - 1], Ask(_));
                    items.remove(p);
                    return Some(match next {
                        Bookmark(_) => Guarantee::Bookmarkable,
                        _ if first => Guarantee::Resumable,
                        _ => Guarantee::Reliable,
                    });
                }
                (Fault::Duplicate, Event(n), _) => {
                    let again = (p + 1 + gap).min(end_of_stream(items, p));
                    items.insert(again, Event(*n));
                    return Some(Guarantee::Unique);
                }
                (Fault::Swap, event @ Event(_), Some(next @ Event(_)))
                    if alone(event) && alone(&next) =>
                {
                    items.swap(p, p + 1);
                    return Some(Guarantee::Ordered);
                }
                (Fault::DelayPastBookmark, Event(_), _) if alone(&items[p]) => {
                    let end = end_of_stream(items, p);
                    let bookmark = (p..end).find(|q| matches!(items[*q], Bookmark(_)));
                    let Some(bookmark) = bookmark else { continue };
                    let event = items.remove(p);
                    items.insert(bookmark, event);
                    return Some(Guarantee::Bookmarkable);
                }
                (Fault::BelowResumePoint, Ask(after), _) => {
                    let below = run.history.iter().rposition(|change| change.rv <= *after);
                    let Some(below) = below else { continue };
                    items.insert(p + 1, Event(below));
                    return Some(Guarantee::Resumable);
                }
                (Fault::Split, one @ Event(_), Some(other @ Event(_))) if rv(one) == rv(&other) => {
                    // Two of one revision, and then another revision.
                    let after = items.get(p + 2)?.clone();
                    if !matches!(after, Event(_)) || rv(&after) == rv(one) {
                        continue;
                    }
                    items.swap(p + 1, p + 2);
                    return Some(Guarantee::Atomic);
                }
                _ => {}
            }
        }
        None
    }

    fn runs() -> impl Strategy<Value = (Run, usize, usize)> {
        let steps = prop::collection::vec((0u64..3, 0u8..5), 4..40);
        (steps, 0usize..3, 0usize..200, 0usize..6).prop_map(|(steps, skip, from, gap)| {
            let mut rv = 10;
            let mut revisions = Vec::new();
            for (step, _) in &steps {
                // Twice the same revision at most.
                let twice = revisions.len() > 1 && revisions[revisions.len() - 2] == rv;
                rv += if twice { (*step).max(1) } else { *step };
                revisions.push(rv);
            }
            let between: Vec<u8> = steps.iter().map(|(_, b)| *b).collect();
            let after = revisions[skip.min(revisions.len() - 1)];
            let watcher = correct(&revisions, after, &between);
            let from = from % watcher.len();
            (Run::of(revisions, watcher), from, gap)
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(150))]

        #[test]
        fn a_correct_watcher_breaks_nothing((run, _, _) in runs()) {
            let watch = run.check();
            prop_assert_eq!(broken(&watch), BTreeSet::new());
            prop_assert!(watch.account.is_balanced());
            prop_assert_eq!(watch.account.delivered, watch.account.expected);
        }

        #[test]
        fn each_fault_breaks_its_guarantee_and_no_other(
            (mut run, from, gap) in runs(),
            fault in prop::sample::select(vec![
                Fault::Drop, Fault::Duplicate, Fault::Swap,
                Fault::DelayPastBookmark, Fault::BelowResumePoint, Fault::Split,
            ]),
        ) {
            let mut items = run.watchers[0].clone();
            let injected = inject(&run, &mut items, fault, from, gap);
            prop_assume!(injected.is_some());
            // A second watcher sees everything, and is not blamed.
            run.watchers.insert(0, items);
            let watch = run.check();
            let guarantee = injected.unwrap();
            prop_assert_eq!(broken(&watch), only(guarantee), "{:?}", run.watchers[0]);
            let result = watch.guarantee(guarantee).unwrap();
            prop_assert_eq!(result.broken, 1);
            prop_assert_eq!(result.first[0].watcher, 0);
            prop_assert!(watch.account.is_balanced());
            prop_assert_eq!(watch.account.lost, u64::from(fault == Fault::Drop));
        }
    }
}

#[test]
fn writes_of_another_kind_are_not_expected() {
    let mut run = Run::of([10, 11, 12], vec![Ask(5)]);
    assert_eq!(run.check().account.expected, 3);
    run.resource = Some("configMap");
    let watch = run.check();
    assert_eq!((watch.account.expected, watch.acknowledged), (0, 0));
}

#[test]
fn latencies_and_outages_are_assigned_to_their_step() {
    let items = vec![Ask(5), Event(0), End(StreamEnd::Closed), Ask(10), Event(1)];
    let watch = Run::of([10, 11], items).check();
    let all = watch.during("write", Mono::from_nanos(0), Mono::from_nanos(u64::MAX));
    assert_eq!((all.lag.count, all.ended, all.relisted, all.disconnected.count), (2, 1, 0, 1));
    let before = watch.during("other", Mono::from_nanos(0), Mono::from_nanos(1));
    assert_eq!((before.lag.count, before.ended), (0, 0));
}

#[test]
fn nothing_can_be_checked_after_revisions_went_back() {
    for (third, why) in
        [(10, "revisions went back from 11 to 10"), (11, "revision 11 was used twice")]
    {
        let run = Run::of([10, 11, third], vec![Ask(5), Event(0), Event(1)]);
        let watch = Run { sequential: true, ..run }.check();
        for result in &watch.guarantees {
            assert_eq!(
                (result.standing, result.why.as_deref()),
                (Standing::NotCheckable, Some(why))
            );
        }
        let cell = CellMeasurements { watch: Some(watch), ..CellMeasurements::default() };
        let cell: CellMeasurements = serde_json::from_value(serde_json::json!(cell)).unwrap();
        for path in ["watch.lost", "watch.expected", "watch.reliable", "listen.lost"] {
            assert_eq!(Paths::of(&cell).get(path), None, "{path}");
            let reason = cell.why_unchecked(path).unwrap();
            assert!(reason.contains(&format!("cannot be checked: {why}, and 1 of 1 ")), "{reason}");
        }
    }
}

#[test]
fn events_after_a_rollback_still_count_as_received() {
    let items = vec![Ask(9), Event(0), End(StreamEnd::Failed), List(5, vec![]), Ask(5), Event(1)];
    let watch = Run { sequential: true, ..Run::of([10, 6], items) }.check();
    assert_eq!((watch.lag.count, watch.rollback.unwrap().unseen), (2, 0));
}

#[test]
fn growing_revisions_and_concurrent_writes_are_no_rollback() {
    let growing = Run { sequential: true, ..Run::of([10, 11], vec![Ask(5), Event(0), Event(1)]) };
    for run in [growing, Run::of([11, 10], vec![Ask(5), Event(1), Event(0)])] {
        assert_eq!(standing(&run.check(), Guarantee::Reliable), Standing::Held);
    }
}

#[test]
fn a_write_without_effect_is_no_rollback() {
    let check = |last: (u64, &str), foreign: &[usize]| {
        let history = [(10, "a"), (11, "a"), (12, "b"), last];
        let run = Run {
            history: history.map(|(rv, uid)| Change { rv, uid: uid.into() }).into(),
            watchers: vec![vec![Ask(5), Event(0), Event(1), Event(2)]],
            foreign: foreign.to_vec(),
            sequential: true,
            ..Run::default()
        };
        standing(&run.check(), Guarantee::Reliable)
    };
    assert_eq!(check((11, "a"), &[]), Standing::Held);
    assert_eq!(check((12, "b"), &[]), Standing::Held);
    assert_eq!(check((11, "a"), &[1]), Standing::Held, "an operator wrote this revision");
    assert_eq!(check((10, "a"), &[]), Standing::NotCheckable, "the object had a later revision");
    assert_eq!(check((12, "a"), &[]), Standing::NotCheckable, "another object had this revision");
}

#[test]
fn times_within_the_clock_error_contradict_nothing() {
    let error = Some(std::time::Duration::from_secs(1));
    let swapped = Run::of([11, 10], vec![Ask(5), Event(1), Event(0)]);
    let is_rollback = |clock_error| {
        Run { sequential: true, clock_error, ..swapped.clone() }.check().rollback.is_some()
    };
    assert_eq!([is_rollback(None), is_rollback(error)], [true, false]);

    let behind = std::time::Duration::from_nanos(2 * LATENCY);
    let early = Run { behind, ..Run::of([10, 11], vec![Ask(5), Event(0), Event(1)]) };
    let counts = |clock_error| {
        let watch = Run { clock_error, ..early.clone() }.check();
        (watch.lag.count, watch.negative_lags)
    };
    assert_eq!([counts(None), counts(error)], [(0, 2), (2, 0)]);
}

#[test]
fn each_watcher_of_a_tenant_must_receive_the_changes_of_that_tenant_only() {
    let check = |second: Vec<Item>| {
        let mut run = Run::of(11..=14, vec![Ask(10), Event(0), Event(2)]);
        run.watchers.push(second);
        Run { is_spread: true, ..run }.check()
    };
    let whole = check(vec![Ask(10), Event(1), Event(3)]);
    assert!(broken(&whole).is_empty());
    assert_eq!((whole.account.expected, whole.account.delivered, whole.acknowledged), (4, 4, 4));
    assert_eq!((whole.groups.len(), whole.groups[0].streams.watchers, whole.across), (1, 2, None));

    let lossy = check(vec![Ask(10), Event(3)]);
    assert_eq!((broken(&lossy), lossy.groups[0].account.lost), (only(Guarantee::Resumable), 1));
}

#[test]
fn an_acknowledged_delete_is_expected_even_if_no_stream_shows_it() {
    let relists =
        vec![Ask(5), Event(0), End(StreamEnd::Failed), List(11, vec![0]), Ask(11), Event(2)];
    let starts_later = vec![List(11, vec![0]), Ask(11), Event(2)];
    // The counts are those of expected, lost, pending and coalesced events.
    for (items, counts) in [
        (vec![Ask(5), Event(0), Event(1), Event(2)], [3, 0, 0, 0]),
        (vec![Ask(5), Event(0), Event(2)], [3, 1, 0, 0]),
        (vec![Ask(5), Event(0)], [3, 0, 2, 0]),
        (relists, [3, 0, 0, 1]),
        (starts_later, [1, 0, 0, 0]),
    ] {
        let run = Run { deletes: vec![1], sequential: true, ..Run::of([10, 11, 12], items) };
        let watch = run.check();
        let events = &watch.account;
        assert_eq!(
            [events.expected, events.lost, events.pending, events.coalesced],
            counts,
            "{run:?}"
        );
        assert_eq!(broken(&watch).contains(&Guarantee::Reliable), counts[1] > 0, "{run:?}");
        assert!(events.is_balanced());
    }
}
