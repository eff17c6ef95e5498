//! Checks that seeding creates all entities or fails, and logs every operation that it starts.

use std::future::pending;
use std::num::NonZeroU32;

use kab_evidence::oplog::Outcome;
use kab_load::{SeedSpec, seed};

use crate::support::{Server, ServerMode, TempOplog, work};

#[tokio::test]
async fn creates_all_within_concurrency_limit() {
    let server = Server::start(ServerMode::Responds(201, r#"{"id":"u"}"#.into())).await;
    let spec =
        SeedSpec { work: work(server.address), count: 100, in_flight: NonZeroU32::new(4).unwrap() };
    let oplog = TempOplog::new();
    let summary = seed(&spec, &oplog.writer, pending()).await.unwrap();
    let records = oplog.finish();
    assert_eq!((records.len(), summary.acked.len(), summary.outcomes.ok), (100, 100, 100));
    assert_eq!(summary.in_flight_peak, 4);
    assert!(*server.state.connections.lock().unwrap() <= 4);
    let mut keys: Vec<_> = records.iter().filter_map(|r| r.key.clone()).collect();
    keys.sort();
    keys.dedup();
    assert_eq!(keys.len(), 100);
}

#[tokio::test]
async fn first_rejection_stops_with_its_message() {
    let server = Server::start(ServerMode::Responds(403, "quota exceeded".into())).await;
    let spec =
        SeedSpec { work: work(server.address), count: 100, in_flight: NonZeroU32::new(4).unwrap() };
    let oplog = TempOplog::new();
    let error = seed(&spec, &oplog.writer, pending()).await.unwrap_err().to_string();
    assert!(error.contains("http-403: quota exceeded"), "{error}");
    assert!(error.contains("write-7-"), "{error}");
    let records = oplog.finish();
    // Only the operations that started before the first response.
    assert_eq!(records.len(), 4);
    assert!(records.iter().all(|r| r.outcome == Outcome::Failed));
}

#[tokio::test]
async fn stop_starts_no_more_operations() {
    let server = Server::start(ServerMode::Responds(201, "{}".into())).await;
    let spec = SeedSpec {
        work: work(server.address),
        count: 1_000_000,
        in_flight: NonZeroU32::new(4).unwrap(),
    };
    let oplog = TempOplog::new();
    let summary = seed(&spec, &oplog.writer, server.has_read(20)).await.unwrap();
    let records = oplog.finish();
    assert_eq!(records.len() as u64, summary.reached);
    assert_eq!(summary.outcomes.ok, summary.reached);
    assert!(summary.not_reached() > 0);
}
