//! Tests updates, which are a GET and a PUT in one operation. A failed GET has certainly changed
//! nothing, while a lost PUT has an unknown outcome.

use std::future::pending;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_load::draw::Draws;
use kab_load::workload::Existing;
use kab_load::{CustomResource, Deadlines, Keys, LoadSpec, LoadSummary, Mix, Popularity, run_load};

use crate::support::scripted::{Reaction, ReceivedRequest, ScriptedServer};
use crate::support::{TempOplog, load};

const JSON: &str = "application/json";

fn object(rv: u32) -> Vec<u8> {
    format!(r#"{{"metadata":{{"uid":"u-1","resourceVersion":"{rv}"}}}}"#).into_bytes()
}

fn updates(address: std::net::SocketAddr, count: u32) -> LoadSpec {
    let mut spec = load(address, 1000.0, count);
    let entities = NonZeroU64::new(5).unwrap();
    let keys = Keys::new(entities, Popularity::Uniform, Draws::new(1, "keys")).unwrap();
    let kinds = [(Existing::Update, 1)];
    spec.work.mix = Mix::over(keys, [], kinds, Draws::new(1, "mix")).unwrap();
    spec.work.dialect = Arc::new(CustomResource::namespaced("g.io/v1", "Todo", "ns", "todos"));
    spec
}

async fn run(spec: &LoadSpec) -> (LoadSummary, Vec<OpRecord>) {
    let oplog = TempOplog::new();
    let summary = run_load(spec, &oplog.writer, pending()).await.unwrap();
    let records = oplog.finish();
    assert_eq!(summary.reached, records.len() as u64);
    assert!(records.iter().all(|r| r.kind == OpKind::Update));
    (summary, records)
}

/// Runs one update whose GET succeeds, and whose PUT gets the reaction `write`.
async fn update_with_put(
    write: fn() -> Reaction,
    deadline: Duration,
) -> (Vec<ReceivedRequest>, OpRecord) {
    let server = ScriptedServer::start(move |seen| match seen.method.as_str() {
        "GET" => Reaction::Responds(200, JSON, object(41)),
        _ => write(),
    });
    let server = server.await;
    let mut spec = updates(server.address, 1);
    spec.work.deadlines = Deadlines::all(deadline);
    let (_, mut records) = run(&spec).await;
    (server.seen(), records.remove(0))
}

/// Runs one update whose GET gets the reaction `read`. Asserts that no PUT follows.
async fn update_with_get(read: fn() -> Reaction, deadline: Duration) -> OpRecord {
    let server = ScriptedServer::start(move |seen| match seen.method.as_str() {
        "GET" => read(),
        _ => panic!("nothing may be written: {seen:?}"),
    });
    let server = server.await;
    let mut spec = updates(server.address, 1);
    spec.work.deadlines = Deadlines::all(deadline);
    let (_, mut records) = run(&spec).await;
    assert!(server.seen().iter().all(|seen| seen.method == "GET"));
    records.remove(0)
}

const LONG_DEADLINE: Duration = Duration::from_secs(60);
/// Long enough for a GET and a PUT, even on a busy machine.
const SHORT_DEADLINE: Duration = Duration::from_secs(1);

#[tokio::test]
async fn the_version_that_was_read_is_written() {
    let server = ScriptedServer::start(|seen| match seen.method.as_str() {
        "GET" => Reaction::Responds(200, JSON, object(41)),
        _ => Reaction::Responds(200, JSON, object(42)),
    });
    let server = server.await;
    let spec = updates(server.address, 50);
    let (summary, records) = run(&spec).await;
    assert_eq!((summary.outcomes.ok, summary.media.json), (50, 100));
    assert_eq!(summary.acked.len(), 50);
    let seen = server.seen();
    assert_eq!(seen.len(), 100);
    for record in &records {
        assert_eq!((record.outcome, &*record.class), (Outcome::Ok, "http-200"));
        assert_eq!((record.uid.as_deref(), record.rv.as_deref()), (Some("u-1"), Some("42")));
        assert_eq!(record.bytes_in, 2 * object(41).len() as u64);
        let own: Vec<_> =
            seen.iter().filter(|s| s.head.contains(&record.op.traceparent())).collect();
        let [get, put] = own[..] else { panic!("{own:?}") };
        assert_eq!((&*get.method, &*put.method), ("GET", "PUT"));
        assert!(get.path == put.path && put.path.ends_with(record.key.as_deref().unwrap()));
        assert_eq!(record.bytes_out, put.body.len() as u64);
        let body: serde_json::Value = serde_json::from_slice(&put.body).unwrap();
        assert_eq!(body["metadata"]["resourceVersion"], "41");
        let op = record.op.to_string();
        assert_eq!(body["metadata"]["annotations"]["kab.dev/op"], op.as_str());
    }
}

#[tokio::test]
async fn a_conflict_is_a_failure() {
    let conflict = || Reaction::Responds(409, JSON, b"{\"reason\":\"Conflict\"}".to_vec());
    let (_, record) = update_with_put(conflict, LONG_DEADLINE).await;
    assert_eq!((record.outcome, &*record.class), (Outcome::Failed, "http-409"));
    assert_eq!(record.rv, None);
}

#[tokio::test]
async fn lost_write_has_unknown_outcome() {
    for reaction in [|| Reaction::Disconnects, || Reaction::Truncates(200)] {
        let (seen, record) = update_with_put(reaction, LONG_DEADLINE).await;
        assert_eq!((record.outcome, &*record.class), (Outcome::Indeterminate, "connection-lost"));
        assert_eq!(record.bytes_out, seen[1].body.len() as u64);
    }
    let (_, record) = update_with_put(|| Reaction::Silent, SHORT_DEADLINE).await;
    assert_eq!((record.outcome, &*record.class), (Outcome::Indeterminate, "deadline"));
    let (_, record) =
        update_with_put(|| Reaction::Responds(500, JSON, b"no".to_vec()), LONG_DEADLINE).await;
    assert_eq!((record.outcome, &*record.class), (Outcome::Indeterminate, "http-500"));
}

#[tokio::test]
async fn lost_read_is_a_failure() {
    for reaction in [|| Reaction::Disconnects, || Reaction::Truncates(200)] {
        let record = update_with_get(reaction, LONG_DEADLINE).await;
        assert_eq!((record.outcome, &*record.class), (Outcome::Failed, "connection-lost"));
        assert_eq!(record.bytes_out, 0);
    }
    let record = update_with_get(|| Reaction::Silent, SHORT_DEADLINE).await;
    assert_eq!((record.outcome, &*record.class), (Outcome::Failed, "deadline"));
    assert!(u128::from(record.service_nanos().unwrap()) >= SHORT_DEADLINE.as_nanos());
    for (status, class) in [(404, "http-404"), (500, "http-500")] {
        let record = match status {
            404 => {
                update_with_get(|| Reaction::Responds(404, JSON, b"gone".to_vec()), LONG_DEADLINE)
                    .await
            }
            _ => {
                update_with_get(|| Reaction::Responds(500, JSON, b"gone".to_vec()), LONG_DEADLINE)
                    .await
            }
        };
        assert_eq!((record.outcome, &*record.class), (Outcome::Failed, class));
        assert_eq!(record.detail.as_deref(), Some("gone"));
    }
    let record =
        update_with_get(|| Reaction::Responds(200, JSON, b"{}".to_vec()), LONG_DEADLINE).await;
    assert_eq!((record.outcome, &*record.class), (Outcome::Failed, "no-version"));
}

#[tokio::test]
async fn write_has_priority_on_shared_connection() {
    let server = ScriptedServer::start(|_| Reaction::Responds(200, JSON, object(7)));
    let server = server.await;
    let mut spec = updates(server.address, 40);
    spec.connections = Some(1);
    let (summary, records) = run(&spec).await;
    assert_eq!(summary.outcomes.ok, 40);
    // Each PUT directly follows its GET, ahead of waiting operations.
    for pair in server.seen().chunks(2) {
        assert_eq!((&*pair[0].method, &*pair[1].method), ("GET", "PUT"));
        assert_eq!(pair[0].path, pair[1].path);
    }
    assert_eq!(records.len(), 40);
}

#[tokio::test]
async fn abandoned_before_write_is_a_failure() {
    let server = ScriptedServer::start(|_| Reaction::Silent).await;
    let spec = updates(server.address, 100_000);
    let oplog = TempOplog::new();
    let read = async {
        while server.seen().len() < 5 {
            tokio::task::yield_now().await;
        }
    };
    tokio::select! {
        _ = run_load(&spec, &oplog.writer, pending()) => unreachable!("no response"),
        () = read => {}
    }
    for record in oplog.finish() {
        assert_eq!(record.class, "abandoned");
        assert_eq!(record.outcome, Outcome::Failed, "{record:?}");
    }
}

#[tokio::test]
async fn a_retry_reads_again_and_stays_one_operation() {
    for (retries, outcome, class, requests) in
        [(1, Outcome::Failed, "http-409", 4), (5, Outcome::Ok, "http-200-retried", 6)]
    {
        let version = AtomicU32::new(1);
        let server = ScriptedServer::start(move |seen| match seen.method.as_str() {
            "GET" => Reaction::Responds(200, JSON, object(version.fetch_add(1, Ordering::Relaxed))),
            _ if String::from_utf8_lossy(&seen.body).contains(r#""resourceVersion":"3""#) => {
                Reaction::Responds(200, JSON, object(4))
            }
            _ => Reaction::Responds(409, JSON, Vec::new()),
        });
        let server = server.await;
        let mut spec = LoadSpec { retries, ..updates(server.address, 1) };
        spec.work.deadlines = Deadlines::all(LONG_DEADLINE);
        let (_, records) = run(&spec).await;
        let [record] = &records[..] else { panic!("{records:?}") };
        assert_eq!(
            (record.outcome, &*record.class, server.seen().len()),
            (outcome, class, requests)
        );
    }
}
