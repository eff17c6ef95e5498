//! Writes operation logs and spans to a temporary cell, and checks the joined traces.

use super::*;
use crate::folder::RunFolder;
use crate::jsonl::JsonlWriter;
use crate::oplog::OpRecord;
use crate::span::Span;

const AT: Mono = Mono::from_nanos(1_000);

fn op(n: u64) -> OpId {
    OpId::new(7, n)
}

fn op_record(n: u64) -> OpRecord {
    OpRecord {
        op: op(n),
        step: "write".into(),
        kind: OpKind::Create,
        key: None,
        intended: AT,
        sent: Some(AT),
        done: Some(AT),
        outcome: Outcome::Ok,
        class: "http-201".into(),
        uid: None,
        rv: None,
        bytes_out: 0,
        bytes_in: 0,
        detail: None,
    }
}

fn gateway(n: u64, rv: &str) -> Span {
    Span::Gateway {
        op: Some(op(n)),
        start: AT,
        api_sent: AT,
        api_done: AT,
        end: AT,
        status: 201,
        api_status: Some(201),
        uid: None,
        rv: Some(rv.into()),
    }
}

fn delivery(n: u64, rv: Option<&str>, at: u64) -> Span {
    Span::Delivery {
        op: Some(op(n)),
        subscriber: 0,
        uid: String::new(),
        rv: rv.map(Into::into),
        received: Mono::from_nanos(at),
    }
}

fn join(ops: Vec<OpRecord>, spans: Vec<Span>) -> Joined {
    let dir = tempfile::tempdir().unwrap();
    let cell = RunFolder::create(dir.path()).unwrap().cell("naive");
    let oplog = JsonlWriter::append_to(&cell.ops_path()).unwrap();
    ops.into_iter().for_each(|op| oplog.append(op));
    oplog.finish().unwrap();
    let file = JsonlWriter::append_to(&cell.spans_dir().join("a.jsonl")).unwrap();
    spans.into_iter().for_each(|span| file.append(span));
    file.finish().unwrap();
    Joined::read(&cell).unwrap()
}

#[test]
fn matches_deliveries_in_any_order() {
    let spans = vec![delivery(0, Some("5"), 30), gateway(0, "5"), delivery(0, Some("5"), 20)];
    let joined = join(vec![op_record(0), op_record(1)], spans);
    let at: Vec<_> = joined.traces[0].receipts.iter().map(|r| r.received.nanos()).collect();
    assert_eq!(at, [20, 30]);
    assert!(joined.traces[1].receipts.is_empty());
}

#[test]
fn later_revision_is_not_a_duplicate() {
    let spans = vec![gateway(0, "5"), delivery(0, Some("5"), 20), delivery(0, Some("6"), 30)];
    let joined = join(vec![op_record(0)], spans);
    assert_eq!(joined.traces[0].receipts.len(), 1);
    assert_eq!(joined.other_revisions, 1);
}

#[test]
fn counts_spans_of_unknown_operations() {
    let joined = join(vec![op_record(0)], vec![gateway(8, "5"), delivery(9, None, 20)]);
    assert_eq!((joined.unfinished, joined.unexplained_deliveries), (1, 1));
}

#[test]
fn merges_logs_of_several_workers() {
    let dir = tempfile::tempdir().unwrap();
    let cell = RunFolder::create(dir.path()).unwrap().cell("naive");
    for (file, ops) in [("ops-1.jsonl", [2, 3]), ("ops-0.jsonl", [0, 1]), ("opsx.jsonl", [8, 9])] {
        let oplog = JsonlWriter::append_to(&cell.path().join(file)).unwrap();
        ops.into_iter().for_each(|n| oplog.append(op_record(n)));
        oplog.finish().unwrap();
    }
    let spans = JsonlWriter::append_to(&cell.spans_dir().join("a.jsonl")).unwrap();
    spans.append(gateway(3, "5"));
    spans.finish().unwrap();
    let joined = Joined::read(&cell).unwrap();
    let ops: Vec<OpId> = joined.traces.iter().map(|trace| trace.op).collect();
    assert_eq!(ops, [op(0), op(1), op(2), op(3)]);
    assert!(joined.traces[3].gateway.is_some());
    assert_eq!(joined.steps, ["write"]);
}

#[test]
fn a_trace_stays_small() {
    // A report holds a million traces in memory.
    assert!(size_of::<Trace>() <= 152, "{}", size_of::<Trace>());
}

#[test]
fn interns_names_in_order_across_chunks() {
    // Enough lines for several chunks, with a new class every 5,000 lines.
    let class = |n: u64| format!("class-{}", n / 5_000);
    let ops = (0..20_000).map(|n| OpRecord { class: class(n), ..op_record(n) }).collect();
    let joined = join(ops, Vec::new());
    assert_eq!(joined.classes, ["class-0", "class-1", "class-2", "class-3"]);
    assert!(joined.traces.iter().zip(0u64..).all(|(trace, n)| {
        joined.classes[usize::from(trace.class)] == class(n) && trace.op == op(n)
    }));
}

#[test]
fn reads_operations_from_store() {
    use crate::store::StoredEntity;
    let dir = tempfile::tempdir().unwrap();
    let cell = RunFolder::create(dir.path()).unwrap().cell("naive");
    assert!(read_store(&cell).unwrap().is_none());
    let store = JsonlWriter::append_to(&cell.store_path()).unwrap();
    for op in [Some(op(3)), None] {
        store.append(StoredEntity { name: "a".into(), uid: "b".into(), rv: "1".into(), op });
    }
    store.finish().unwrap();
    let (found, truncated) = read_store(&cell).unwrap().unwrap();
    assert_eq!((found, truncated), (vec![Some(op(3)), None], false));
}

#[test]
fn counts_notifications_without_uid() {
    let named =
        |op| Span::Delivery { op, subscriber: 0, uid: "u-1".into(), rv: None, received: AT };
    let joined = join(vec![op_record(0)], vec![delivery(0, Some("5"), 1), named(Some(op(0)))]);
    assert_eq!((joined.notifications, joined.nameless), (2, 1));
    let joined = join(vec![op_record(0)], vec![named(None)]);
    assert_eq!((joined.notifications, joined.nameless), (1, 0));
}
