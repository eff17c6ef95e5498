//! Tests the coordinator with in-process workers and a server that accepts every request.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use std::collections::BTreeMap;
use std::future::pending;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kab_evidence::jsonl::{self, JsonlWriter};
use kab_evidence::oplog::{OpRecord, Outcome};
use kab_load::workers::{WorkerMessage, read};
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, duplex};
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use super::worker::run_worker;
use super::*;
use crate::load::job::Endpoint;
use crate::worker_pods::Session;

/// Responds to every request with 201, and counts them.
#[derive(Default)]
struct Server {
    received: AtomicU64,
    changed: Notify,
}

impl Server {
    async fn start() -> (Arc<Self>, SocketAddr) {
        let (server, listener) = (Arc::new(Self::default()), TcpListener::bind("127.0.0.1:0"));
        let listener = listener.await.unwrap();
        let address = listener.local_addr().unwrap();
        let its = Arc::clone(&server);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(Arc::clone(&its).serve(stream));
            }
        });
        (server, address)
    }

    async fn serve(self: Arc<Self>, stream: tokio::net::TcpStream) {
        let mut stream = BufReader::new(stream);
        loop {
            let (mut line, mut length) = (String::new(), 0);
            while stream.read_line(&mut line).await.unwrap_or(0) > 2 {
                let lower = line.to_ascii_lowercase();
                if let Some(value) = lower.strip_prefix("content-length:") {
                    length = value.trim().parse().unwrap();
                }
                line.clear();
            }
            if line.is_empty() {
                return;
            }
            stream.read_exact(&mut vec![0; length]).await.unwrap();
            self.received.fetch_add(1, Ordering::Relaxed);
            self.changed.notify_waiters();
            let response = "HTTP/1.1 201 Created\r\ncontent-length: 10\r\n\r\n{\"id\":\"u\"}";
            if stream.write_all(response.as_bytes()).await.is_err() {
                return;
            }
        }
    }

    /// Waits until the server has received `wanted` requests.
    async fn await_requests(&self, wanted: u64) {
        loop {
            let changed = self.changed.notified();
            if self.received.load(Ordering::Relaxed) >= wanted {
                return;
            }
            changed.await;
        }
    }
}

fn job(address: SocketAddr, dir: &Path, seconds: f64) -> Job {
    Job {
        step: "write".into(),
        // The server shares the test's thread. A high `maxInFlight` avoids drops while it waits.
        load: serde_json::from_value(json!({
            "rate": "200/s", "duration": format!("{seconds}s"), "maxInFlight": 10_000,
        }))
        .unwrap(),
        seed: 7,
        nonce: 9,
        first_sequence: 1_000,
        endpoint: Endpoint::Gateway { address, one_status: true },
        label: None,
        existing: None,
        entity: None,
        oplog: dir.join("ops-write-{}.jsonl"),
    }
}

/// Starts a worker as a task.
fn worker() -> (Link, JoinHandle<Result<(), WorkerError>>) {
    let (own, other) = duplex(1 << 16);
    (Link::over(own), tokio::spawn(run_worker(Link::over(other))))
}

/// Coordinates workers with this clock, and then closes their links.
async fn coordinate(
    job: &Job,
    mut links: Vec<Link>,
    stop: impl Future<Output = ()>,
) -> Coordinated {
    super::coordinate(job, links.iter_mut().collect(), None, stop, |_, _| {}).await
}

fn oplogs(dir: &Path) -> Vec<OpRecord> {
    let mut all = Vec::new();
    for file in std::fs::read_dir(dir).unwrap() {
        jsonl::for_each(&file.unwrap().path(), |record: OpRecord| all.push(record)).unwrap();
    }
    all.sort_by_key(|record| record.op);
    all
}

#[tokio::test]
async fn three_workers_send_what_one_would_have_sent() {
    let (_server, address) = Server::start().await;
    let (together, alone) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut seen = Vec::new();
    for (dir, workers) in [(&together, 3), (&alone, 1)] {
        let (links, tasks): (Vec<_>, Vec<_>) = (0..workers).map(|_| worker()).unzip();
        let coordinated = coordinate(&job(address, dir.path(), 0.5), links, pending()).await;
        for task in tasks {
            task.await.unwrap().unwrap();
        }
        assert!(coordinated.merged.lost.is_empty(), "{:?}", coordinated.merged.lost);
        let report = coordinated.merged.report;
        assert_eq!((report.scheduled, report.reached, report.ok), (100, 100, 100));
        assert_eq!((report.acked.count(), report.lateness.count()), (100, 100));
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), workers);
        let start = coordinated.start.unwrap();
        // Compare ids, keys and offsets from the start.
        let ops = oplogs(dir.path()).into_iter();
        seen.push(ops.map(|op| (op.op, op.key, op.intended.since(start))).collect::<Vec<_>>());
    }
    assert_eq!(seen[0], seen[1]);
}

#[tokio::test]
async fn the_operations_of_a_dead_worker_are_accounted_for() {
    let (server, address) = Server::start().await;
    let dir = tempfile::tempdir().unwrap();
    let job = job(address, dir.path(), 1.0);
    let (links, mut tasks): (Vec<_>, Vec<_>) = (0..2).map(|_| worker()).unzip();
    let dies = async {
        server.await_requests(20).await;
        // Closes its streams, like a killed process.
        tasks[1].abort();
    };
    let (coordinated, ()) = tokio::join!(coordinate(&job, links, pending()), dies);
    tasks.remove(0).await.unwrap().unwrap();
    let lost = &coordinated.merged.lost;
    assert_eq!((lost.len(), lost[0].worker, lost[0].scheduled), (1, 1, 100));
    let mut report = coordinated.merged.report;
    assert_eq!((report.scheduled, report.ok), (100, 100), "the other one goes on");

    let start = coordinated.start.unwrap();
    let spec = job.spec(1, 2, start).await.unwrap();
    let (at, worker_log) = (coordinated.lost_at[1].unwrap(), job.oplog_of(1));
    let main = JsonlWriter::append_to(&dir.path().join("ops.jsonl")).unwrap();
    report.merge(&lost::account_for(&spec, 2, &worker_log, at, &main).unwrap());
    main.finish().unwrap();
    assert_eq!((report.scheduled, report.reached), (200, 200));
    assert!(report.dropped > 0, "{report:?}");
    assert_eq!(report.ok + report.failed + report.indeterminate + report.dropped, 200);
    // Every scheduled operation is logged exactly once.
    let ops = oplogs(dir.path());
    let numbers: Vec<_> = ops.iter().map(|op| op.op.number()).collect();
    assert_eq!(numbers, (1_000..1_200).collect::<Vec<_>>());
    let never_sent = |op: &&OpRecord| op.outcome == Outcome::Dropped;
    assert!(ops.iter().filter(never_sent).all(|op| op.intended > at && op.class == "worker-lost"));
    let counted = ops.iter().filter(never_sent).count() as u64;
    assert_eq!(counted, report.dropped);
    let mut by_class = BTreeMap::new();
    ops.iter().for_each(|op| *by_class.entry(op.class.clone()).or_insert(0) += 1);
    assert_eq!(by_class, report.classes);
}

#[tokio::test]
async fn each_worker_reports_its_progress_once_a_second() {
    let (_server, address) = Server::start().await;
    let dir = tempfile::tempdir().unwrap();
    let (mut links, _tasks): (Vec<_>, Vec<_>) = (0..2).map(|_| worker()).unzip();
    let job = job(address, dir.path(), 3_600.0);
    let mut samples = [Vec::new(), Vec::new()];
    let enough = tokio::sync::Notify::new();
    let on_sample = |worker: u32, sample: kab_load::Sample| {
        samples[worker as usize].push(sample);
        if samples.iter().all(|samples| samples.iter().skip(1).any(|sample| sample.ok > 0)) {
            enough.notify_one();
        }
    };
    let links = links.iter_mut().collect();
    let merged = super::coordinate(&job, links, None, enough.notified(), on_sample).await.merged;
    assert_eq!(merged.lost, []);
    assert!(
        samples
            .iter()
            .all(|samples| samples.is_sorted_by(|a, b| a.elapsed.as_secs() < b.elapsed.as_secs()))
    );
    let [first, second] = samples.map(|mut samples| samples.pop().unwrap());
    let logged: u64 = oplogs(dir.path()).iter().filter_map(OpRecord::response_nanos).sum();
    assert!(first.ok + second.ok <= merged.report.ok);
    assert!((1..=logged).contains(&(first.response_nanos + second.response_nanos)));
}

#[tokio::test]
async fn a_stop_reaches_all_workers() {
    let (server, address) = Server::start().await;
    let dir = tempfile::tempdir().unwrap();
    let (links, tasks): (Vec<_>, Vec<_>) = (0..2).map(|_| worker()).unzip();
    let job = job(address, dir.path(), 3_600.0);
    let coordinated = coordinate(&job, links, server.await_requests(10)).await;
    for task in tasks {
        task.await.unwrap().unwrap();
    }
    let report = coordinated.merged.report;
    assert!(coordinated.merged.lost.is_empty() && report.reached < report.scheduled, "{report:?}");
    assert_eq!(oplogs(dir.path()).len() as u64, report.reached);
    assert_eq!(report.ok, report.reached, "what was in flight was awaited");
}

#[tokio::test]
async fn a_worker_whose_coordinator_is_gone_stops() {
    let (server, address) = Server::start().await;
    let dir = tempfile::tempdir().unwrap();
    let (links, mut tasks): (Vec<_>, Vec<_>) = (0..1).map(|_| worker()).unzip();
    let job = job(address, dir.path(), 3_600.0);
    tokio::select! {
        _ = coordinate(&job, links, pending()) => panic!("it cannot be over"),
        () = server.await_requests(3) => {}
    }
    // The worker exits by itself.
    let _ = tasks.remove(0).await.unwrap();
    assert!(oplogs(dir.path()).len() >= 3);
}

#[tokio::test]
async fn an_invalid_job_cancels_the_load() {
    let dir = tempfile::tempdir().unwrap();
    let (links, tasks): (Vec<_>, Vec<_>) = (0..2).map(|_| worker()).unzip();
    let mut job = job("127.0.0.1:9".parse().unwrap(), dir.path(), 1.0);
    job.endpoint =
        Endpoint::Apiserver { namespace: "n".into(), kubeconfigs: vec!["nonsense".into()] };
    let coordinated = coordinate(&job, links, pending()).await;
    assert!(coordinated.start.is_none());
    let why = &coordinated.merged.lost[0].why;
    assert!(why.contains("of account 0 of the load"), "{why}");
    for task in tasks {
        assert!(task.await.unwrap().is_err());
    }
}

#[tokio::test]
async fn another_protocol_version_is_rejected() {
    let (mut own, other) = duplex(1 << 16);
    let task = tokio::spawn(run_worker(Link::over(other)));
    own.write_all(b"{\"protocol\":99,\"message\":\"assign\"}\n").await.unwrap();
    let line = Link::over(own).next().await.unwrap();
    let WorkerMessage::Failed { reason } = read(&line).unwrap() else { panic!("{line}") };
    assert!(reason.contains("version 99"), "{reason}");
    assert!(matches!(task.await.unwrap(), Err(WorkerError::Protocol(_))));
}

#[tokio::test]
async fn a_worker_in_a_pod_keeps_its_log_until_it_is_fetched() {
    let (_server, address) = Server::start().await;
    let dir = tempfile::tempdir().unwrap();
    let (job, (own, other)) = (job(address, dir.path(), 0.5), duplex(1 << 16));
    let coordinator = async {
        let mut session = Session::open(Link::over(own)).await.unwrap();
        let offsets = [session.offset];
        let links = vec![&mut session.link];
        let start =
            super::coordinate(&job, links, Some(&offsets), pending(), |_, _| {}).await.start;
        assert!(oplogs(dir.path()).is_empty());
        // A stop can cross the report.
        session.link.send(&kab_load::workers::CoordinatorMessage::<()>::Stop);
        session.fetch_log(&job.oplog_of(0)).await.unwrap().unwrap();
        start
    };
    let worker = server::serve(Link::over(other), tempfile::tempdir().unwrap());
    let (start, ()) = tokio::join!(coordinator, worker);
    let ops = oplogs(dir.path());
    assert_eq!((ops.len(), Some(ops[0].intended)), (100, start));
}
