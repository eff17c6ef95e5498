//! Tests delete notifications, webhook counts and tolerated process exits on minimal evidence
//! files.

use std::collections::BTreeMap;

use kab_evidence::clock::Mono;
use kab_evidence::event::{Event, EventKind};
use kab_evidence::folder::{CellFolder, RunFolder};
use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_evidence::record::{CellRecord, CutShort, RunRecord, StepRecord, Verdict};
use kab_evidence::span::Span;
use kab_scenario::model::Claim;
use kab_verdict::CellMeasurements;
use kab_verdict::measurements::{Deletes, Reviews};
use kab_verdict::validity::{cell_problems, crashes, died, run_problems};

use crate::support::{self, write_lines};

fn at(nanos: u64) -> Mono {
    Mono::from_nanos(nanos)
}

fn step(name: &str, verb: &str, results: &[(&str, u64)]) -> StepRecord {
    StepRecord {
        name: name.into(),
        verb: verb.into(),
        started: at(1),
        ended: Some(at(1_000)),
        results: serde_json::from_value(results.iter().copied().collect()).unwrap(),
    }
}

fn op(step: &str, number: u64, kind: OpKind, uid: Option<&str>) -> OpRecord {
    OpRecord {
        op: OpId::new(7, number),
        step: step.into(),
        kind,
        key: Some("k".into()),
        intended: at(100),
        sent: Some(at(100)),
        done: Some(at(110)),
        outcome: Outcome::Ok,
        class: "http-200".into(),
        uid: uid.map(str::to_owned),
        rv: (kind == OpKind::Create).then(|| "5".to_owned()),
        bytes_out: 0,
        bytes_in: 0,
        detail: None,
    }
}

fn receipt(sequence: u64, uid: &str, rv: &str, received: u64) -> Span {
    Span::Delivery {
        op: Some(OpId::new(7, sequence)),
        subscriber: 0,
        uid: uid.into(),
        rv: Some(rv.into()),
        received: at(received),
    }
}

/// Measures a cell that created and deleted one object, and received `receipts`.
fn measure_delete(receipts: Vec<Span>) -> CellMeasurements {
    let dir = tempfile::tempdir().unwrap();
    let folder = RunFolder::create(dir.path()).unwrap().cell("naive");
    let create = op("fill", 0, OpKind::Create, Some("u-1"));
    let delete = OpRecord { sent: Some(at(500)), ..op("gone", 1, OpKind::Delete, None) };
    write_lines(&folder.ops_path(), &[create, delete]);
    write_lines(&folder.spans_dir().join("subscriber-0.jsonl"), &receipts);
    let cell = CellRecord {
        steps: vec![
            step("listen", "subscribe", &[("subscribers", 1)]),
            step("fill", "seed", &[("scheduled", 1)]),
            step("gone", "load", &[("scheduled", 1)]),
        ],
        ..CellRecord::default()
    };
    CellMeasurements::read(&folder, &cell).unwrap()
}

#[test]
fn a_delete_is_announced_by_its_own_notification_alone() {
    let found = |receipts| {
        let Deletes { expected, announced, first_lost } =
            measure_delete(receipts).step("gone")?.deletes.clone()?;
        let named = first_lost.iter().filter(|loss| loss.kind == Some(OpKind::Delete));
        Some((expected, announced, named.count() as u64))
    };
    let announced = |announced: u64| Some((1, announced, 1 - announced));
    assert_eq!(found(vec![]), announced(0));
    assert_eq!(found(vec![receipt(0, "u-1", "9", 600)]), announced(1));
    // A duplicate counts once.
    let twice = vec![receipt(0, "u-1", "9", 600), receipt(0, "u-1", "9", 601)];
    assert_eq!(found(twice), announced(1));
    // These do not count: before the delete, for the create, without a UID, for another object.
    for other in [
        receipt(0, "u-1", "9", 400),
        receipt(0, "u-1", "5", 600),
        receipt(0, "", "9", 600),
        receipt(0, "u-2", "9", 600),
    ] {
        assert_eq!(found(vec![other.clone()]), announced(0), "{other:?}");
    }
    let measured = measure_delete(vec![]);
    assert_eq!(measured.step("fill").unwrap().deletes, None, "nothing was deleted there");
    let counts =
        measure_delete(vec![receipt(0, "", "9", 600), receipt(0, "u-1", "9", 600)]).notifications;
    assert_eq!(counts.map(|n| (n.received, n.nameless)), Some((2, 1)));
}

fn write_webhook_span(folder: &CellFolder, file: &str, sequence: u64) {
    let span = Span::Webhook {
        op: Some(OpId::new(7, sequence)),
        start: at(101),
        end: at(102),
        allowed: true,
    };
    write_lines(&folder.spans_dir().join(file), &[span]);
}

#[test]
fn missing_events_invalidate_the_run() {
    let events = [Event { at: at(1), what: EventKind::Ready { what: "etcd".into() } }];
    let problems = |written| {
        let record = RunRecord { events: written, ..run_with(CellRecord::default()) };
        run_problems(&record, &events)
    };
    assert_eq!((problems(Some(1)), problems(None)), (vec![], vec![]));
    let missed = problems(Some(2));
    assert!(
        missed[0].contains("events.jsonl had 2 lines when the run ended, but has 1"),
        "{missed:?}"
    );
}

#[test]
fn reviews_are_counted_by_instance() {
    let cell = CellRecord {
        steps: vec![step("write", "load", &[("scheduled", 2)])],
        ..CellRecord::default()
    };
    let measure = |files: &[(&str, u64)]| {
        let dir = tempfile::tempdir().unwrap();
        let folder = RunFolder::create(dir.path()).unwrap().cell("naive");
        let ops = (0..2).map(|n| op("write", n, OpKind::Create, Some("u")));
        write_lines(&folder.ops_path(), &ops.collect::<Vec<_>>());
        files.iter().for_each(|(file, sequence)| write_webhook_span(&folder, file, *sequence));
        CellMeasurements::read(&folder, &cell).unwrap().step("write").unwrap().reviews
    };
    assert_eq!(measure(&[]), None);
    let alone = measure(&[("webhook-9.jsonl", 0)]);
    assert_eq!(alone, Some(Reviews { own: 1, foreign: None }), "nobody else could");
    // Operation 77 does not belong to the step.
    let both = [("webhook-9.jsonl", 0), ("kab02-webhook-8.jsonl", 77)];
    assert_eq!(measure(&both), Some(Reviews { own: 1, foreign: Some(0) }));
    let both = [("webhook-9.jsonl", 0), ("kab02-webhook-8.jsonl", 1)];
    assert_eq!(measure(&both), Some(Reviews { own: 1, foreign: Some(1) }));
}

fn run_with(cell: CellRecord) -> RunRecord {
    RunRecord { cells: vec![cell], ..support::record::record(Vec::new()) }
}

fn event(what: EventKind) -> Event {
    Event { at: at(500), what }
}

#[test]
fn only_tolerated_exits_keep_the_cell_valid() {
    let started = |name: &str| event(EventKind::ChildStarted { name: name.into(), pid: 1 });
    let exit = event(EventKind::ChildDied {
        name: "informer-0".into(),
        pid: 3,
        how: "exit status 1".into(),
        log_tail: Vec::new(),
    });
    let cell = |tolerated_exits: &[&str]| CellRecord {
        tolerated_exits: tolerated_exits.iter().map(|kind| (*kind).to_owned()).collect(),
        steps: vec![step("rest", "wait", &[])],
        ..CellRecord::default()
    };
    let events = [started("gateway"), started("informer-0"), started("etcd"), exit];
    let problems = |tolerated_exits: &[&str]| crashes(&run_with(cell(tolerated_exits)), 0, &events);
    assert_eq!(problems(&["informer"]), Vec::<String>::new());
    assert_eq!(problems(&["webhook"]).len(), 1);
    let counted = died(&run_with(cell(&["informer"])), 0, &events);
    let expected = BTreeMap::from([("gateway".to_owned(), 0), ("informer".to_owned(), 1)]);
    assert_eq!(counted, expected, "of what there was");
}

#[test]
fn servers_may_die_while_their_disk_is_full_and_no_longer() {
    let cell = CellRecord { steps: vec![step("rest", "wait", &[])], ..CellRecord::default() };
    let fault = |fault: &str| {
        event(EventKind::Fault { fault: fault.into(), target: "store".into(), pid: None })
    };
    let exit = |name: &str| {
        let (name, how) = (name.to_owned(), "exit status 1".to_owned());
        event(EventKind::ChildDied { name, pid: 3, how, log_tail: Vec::new() })
    };
    let serves = || event(EventKind::Ready { what: "the store".into() });
    let problems = |events: &[Event]| crashes(&run_with(cell.clone()), 0, events).len();
    // Exits are tolerated until the store is ready again.
    assert_eq!(problems(&[fault("full"), exit("etcd"), fault("well"), exit("etcd"), serves()]), 0);
    assert_eq!(problems(&[fault("full"), fault("well"), serves(), exit("etcd")]), 1);
    assert_eq!(problems(&[exit("etcd"), fault("full")]), 1);
    assert_eq!(problems(&[fault("full"), exit("gateway")]), 1, "an app has no such excuse");
    let manager = || exit("kube-controller-manager");
    assert_eq!(problems(&[fault("throttled"), manager(), exit("kube-scheduler")]), 0);
    assert_eq!(problems(&[fault("throttled"), fault("well"), exit("kube-scheduler")]), 1);
    assert_eq!(problems(&[fault("throttled"), exit("etcd"), fault("well"), manager()]), 2);
    assert_eq!(problems(&[fault("cut"), exit("etcd")]), 1);
}

#[test]
fn a_killed_process_may_leave_an_incomplete_line() {
    let cell = CellRecord { steps: vec![step("rest", "wait", &[])], ..CellRecord::default() };
    let mut measured = CellMeasurements::default();
    measured.join.truncated = vec!["spans/webhook-42.jsonl".into()];
    let kill = |pid| {
        event(EventKind::Fault { fault: "kill".into(), target: "webhook".into(), pid: Some(pid) })
    };
    let problems =
        |events: &[Event]| cell_problems(&run_with(cell.clone()), 0, &measured, events).len();
    assert_eq!(problems(&[kill(42)]), 0);
    assert_eq!(problems(&[kill(2)]), 1);
    assert_eq!(problems(&[]), 1);
}

#[test]
fn a_kill_excuses_the_exits_of_clients_until_its_server_is_ready_and_says_so() {
    let kill = |name: &str| EventKind::OutOfMemory { name: name.into(), pid: 2 };
    let ready = |name: &str| EventKind::Ready { what: name.into() };
    let exit = |name: &str| EventKind::ChildDied {
        name: name.into(),
        pid: 3,
        how: "signal 6".into(),
        log_tail: Vec::new(),
    };
    let [first, second] = ["kube-apiserver", "kube-apiserver-1"];
    for (events, is_excused) in [
        (vec![kill(first), exit("operator"), ready(first)], true),
        (vec![kill(first), ready(first), kill(first), exit("operator")], true),
        (vec![kill(first), kill(second), ready(first), exit("operator")], true),
        (vec![kill(first), kill(first), ready(first), exit("operator")], false),
        (vec![exit("operator"), kill(first)], false),
        (vec![kill(first), exit("etcd")], false),
    ] {
        let mut run = support::Synthetic::flawless(5);
        run.events = events.iter().cloned().map(event).collect();
        let evaluation = support::evaluated(&run, &[]);
        assert_eq!(evaluation.record.cells[0].validity.is_valid(), is_excused, "{events:?}");
        assert_eq!(evaluation.notes.concat().contains("operator exited after"), is_excused);
    }
}

#[test]
fn a_cell_that_was_cut_short_keeps_the_controls_and_the_problems_of_its_complete_steps() {
    let mut run = support::Synthetic::flawless(5);
    run.step_mut("settle").results = Default::default();
    run.record.cells[0].cut_short =
        Some(CutShort { step: "settle".into(), reason: "refused".into() });
    let control = |id: &str, confirmed, refuted| Claim {
        id: id.into(),
        control: true,
        ..support::claim(confirmed, refuted)
    };
    let claims = [
        control("complete", "write.ops.ok == 6", "write.ops.ok < 6"),
        control("cancelled", "settle.missing == 0", "settle.missing > 0"),
    ];
    let verdicts = support::evaluated(&run, &claims).record.verdicts;
    let verdicts: Vec<_> =
        verdicts.iter().map(|verdict| (&*verdict.claim, verdict.verdict)).collect();
    assert_eq!(verdicts, [("complete", Verdict::Refuted)]);
    run.ops.pop();
    assert!(!support::evaluated(&run, &claims).record.cells[0].validity.is_valid());
}
