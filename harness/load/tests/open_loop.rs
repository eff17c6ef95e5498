//! Runs open-loop loads against healthy and faulty servers. Every scheduled operation must be in
//! the operation log exactly once, with the right outcome.

use std::future::pending;
use std::time::Duration;

use kab_evidence::oplog::{OpRecord, Outcome};
use kab_load::{Deadlines, LoadSpec, LoadSummary, Outcomes, run_load};
use kab_wire::reactor::has_exact_epoll;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::watch;

use crate::support::{Server, ServerMode, TempOplog, assert_on_schedule, load, schedule};

/// For tests that expect a timeout. Long enough to send the requests, even on a busy machine.
const DEADLINE: Duration = Duration::from_secs(1);

/// Runs `spec` to its end; every operation must be on schedule.
async fn run(spec: &LoadSpec) -> (LoadSummary, Vec<OpRecord>) {
    let oplog = TempOplog::new();
    let summary = run_load(spec, &oplog.writer, pending()).await.unwrap();
    let records = oplog.finish();
    assert_eq!(summary.reached, schedule(spec).count());
    assert_eq!(summary.outcomes.total(), summary.reached);
    assert_on_schedule(spec, summary.reached, &records);
    (summary, records)
}

/// Asserts that all operations have this outcome and class.
fn assert_all(records: &[OpRecord], outcome: Outcome, class: &str) {
    for record in records {
        assert_eq!((record.outcome, &*record.class), (outcome, class), "{record:?}");
    }
}

/// Simulates Linux before 5.11 for this thread and its children.
fn disable_epoll_pwait2() {
    let (allow, refuse) = (SeccompAction::Allow, SeccompAction::Errno(libc::ENOSYS as u32));
    let rules = [(libc::SYS_epoll_pwait2, Vec::new())].into();
    let arch = std::env::consts::ARCH.try_into().unwrap();
    let filter = SeccompFilter::new(rules, allow, refuse, arch).unwrap();
    seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
}

#[tokio::test]
async fn works_without_epoll_pwait2() {
    assert!(has_exact_epoll(), "the test needs a kernel that has it");
    disable_epoll_pwait2();
    assert!(!has_exact_epoll());
    let server =
        Server::start(ServerMode::Responds(201, r#"{"code":"c","id":"u-1"}"#.into())).await;
    let (summary, records) = run(&load(server.address, 500.0, 100)).await;
    assert_all(&records, Outcome::Ok, "http-201");
    assert_eq!(summary.outcomes.ok, 100);
}

#[tokio::test]
async fn logs_acknowledged_operations() {
    let server =
        Server::start(ServerMode::Responds(201, r#"{"code":"c","id":"u-1"}"#.into())).await;
    let spec = load(server.address, 500.0, 100);
    let (summary, records) = run(&spec).await;
    assert_all(&records, Outcome::Ok, "http-201");
    assert_eq!(summary.outcomes, Outcomes { ok: 100, ..Outcomes::default() });
    assert_eq!(summary.lateness.count(), 100);
    assert_eq!(summary.first_intended, Some(spec.start));
    let requests = server.requests();
    assert_eq!(requests.len(), 100);
    for request in &requests {
        let record = records.iter().find(|r| r.op.traceparent() == request.traceparent).unwrap();
        let index = (0..100).find(|&index| spec.work.op(index) == record.op).unwrap();
        assert_eq!(request.body, spec.work.todos.todo(index).body);
        assert_eq!(record.bytes_out, request.body.len() as u64);
        assert_eq!(record.uid.as_deref(), Some("u-1"));
        assert!(summary.acked.contains(&record.op));
    }
}

/// Checks for coordinated omission: response times count from the scheduled start.
#[tokio::test]
async fn a_stall_shows_in_every_operation_that_it_delayed() {
    let lasts = Duration::from_millis(300);
    let server = Server::start(ServerMode::Stalls { at: 50, lasts }).await;
    // Three seconds, so that the load covers the whole stall.
    let (_, records) = run(&load(server.address, 500.0, 1500)).await;
    assert_all(&records, Outcome::Ok, "http-201");
    let (start, end) = server.state.stall.lock().await.unwrap();
    let during: Vec<_> =
        records.iter().filter(|r| r.intended >= start && r.intended < end).collect();
    for record in &during {
        let left = end.since(record.intended);
        assert!(u128::from(record.response_nanos().unwrap()) >= left.as_nanos(), "{record:?}");
    }
    // 500/s for 300 ms or longer, unless the schedule ended before.
    let last = records.iter().map(|r| r.intended).max().unwrap();
    let within = last.min(end).since(start).as_secs_f64();
    assert!(during.len() as f64 >= within * 500.0 - 1.0, "{} in {within} s", during.len());
    assert!(during.len() > 1);
}

#[tokio::test]
async fn a_refused_connection_is_a_failure() {
    // Bind without listening, so that the port is reserved but refuses connections.
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let closed = socket.local_addr().unwrap();
    let (summary, records) = run(&load(closed, 1000.0, 20)).await;
    assert_all(&records, Outcome::Failed, "connect-refused");
    assert!(records.iter().all(|r| r.sent.is_some() && r.bytes_out == 0));
    assert!(summary.acked.is_empty());
}

#[tokio::test]
async fn a_connection_that_is_never_accepted_is_a_failure() {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let listener = socket.listen(1).unwrap();
    let address = listener.local_addr().unwrap();
    // Fills the queue of connections that wait to be accepted.
    let mut waiting = Vec::new();
    while let Ok(stream) =
        tokio::time::timeout(Duration::from_millis(200), TcpStream::connect(address)).await
    {
        waiting.push(stream.unwrap());
    }
    let mut spec = load(address, 1000.0, 5);
    spec.work.deadlines = Deadlines::all(Duration::from_millis(100));
    let (_, records) = run(&spec).await;
    assert_all(&records, Outcome::Failed, "connect-timeout");
    drop((listener, waiting));
}

#[tokio::test]
async fn truncated_response_has_unknown_outcome() {
    let server = Server::start(ServerMode::Truncates).await;
    let (_, records) = run(&load(server.address, 1000.0, 20)).await;
    assert_all(&records, Outcome::Indeterminate, "connection-lost");
    assert!(records.iter().all(|r| r.detail.as_ref().unwrap().contains("after status 201")));
    assert!(records.iter().all(|r| r.uid.is_none()));
}

#[tokio::test]
async fn closed_connection_has_unknown_outcome() {
    let server = Server::start(ServerMode::Disconnects).await;
    let (_, records) = run(&load(server.address, 1000.0, 20)).await;
    assert_all(&records, Outcome::Indeterminate, "connection-lost");
    // No request was retried.
    assert_eq!(server.requests().len(), 20);
}

#[tokio::test]
async fn dialect_classifies_statuses() {
    let server = Server::start(ServerMode::Responds(500, "the database is gone".into())).await;
    let (summary, records) = run(&load(server.address, 1000.0, 20)).await;
    assert_all(&records, Outcome::Indeterminate, "http-500");
    assert_eq!(summary.classes.get("http-500"), Some(&20));
    assert_eq!(records[0].detail.as_deref(), Some("the database is gone"));
    let server = Server::start(ServerMode::Responds(409, "{}".into())).await;
    let (_, records) = run(&load(server.address, 1000.0, 20)).await;
    assert_all(&records, Outcome::Failed, "http-409");
}

#[tokio::test]
async fn counts_all_bytes_of_large_response() {
    let server = Server::start(ServerMode::Responds(201, "x".repeat(9 << 20))).await;
    let spec = load(server.address, 20.0, 3);
    let (_, records) = run(&spec).await;
    assert_all(&records, Outcome::Ok, "http-201");
    assert!(records.iter().all(|r| r.bytes_in == 9 << 20));
}

#[tokio::test]
async fn endless_response_times_out() {
    let server = Server::start(ServerMode::NeverEnds).await;
    let mut spec = load(server.address, 100.0, 3);
    spec.work.deadlines = Deadlines::all(DEADLINE);
    let (_, records) = run(&spec).await;
    assert_all(&records, Outcome::Indeterminate, "deadline");
    assert!(records.iter().all(|r| r.bytes_in > 0));
}

#[tokio::test]
async fn timeout_has_unknown_outcome() {
    let server = Server::start(ServerMode::Silent).await;
    let mut spec = load(server.address, 1000.0, 20);
    spec.work.deadlines = Deadlines::all(DEADLINE);
    let (_, records) = run(&spec).await;
    assert_all(&records, Outcome::Indeterminate, "deadline");
    assert!(records.iter().all(|r| u128::from(r.service_nanos().unwrap()) >= DEADLINE.as_nanos()));
    assert!(records.iter().all(|r| r.bytes_out > 0));
}

#[tokio::test]
async fn logs_operations_dropped_at_in_flight_limit() {
    let (open, gate) = watch::channel(false);
    let server = Server::start(ServerMode::Gated(gate)).await;
    let mut spec = load(server.address, 1000.0, 50);
    spec.max_in_flight = 3;
    let oplog = TempOplog::new();
    let opener = async {
        // Open the gate after all other operations were dropped.
        while oplog.lines_so_far() < 47 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        open.send(true).unwrap();
    };
    let (summary, ()) = tokio::join!(run_load(&spec, &oplog.writer, pending()), opener);
    let summary = summary.unwrap();
    let records = oplog.finish();
    assert_on_schedule(&spec, 50, &records);
    assert_eq!(summary.outcomes, Outcomes { ok: 3, dropped: 47, ..Outcomes::default() });
    assert_eq!(summary.in_flight_peak, 3);
    for record in records.iter().filter(|r| r.outcome == Outcome::Dropped) {
        assert_eq!(record.class, "in-flight-limit");
        assert_eq!((record.sent, record.done), (None, None));
    }
    assert_eq!(server.requests().len(), 3);
}

/// kab's own connection limit must not count as a server error, or in any latency.
#[tokio::test]
async fn drops_operations_without_free_connection() {
    let server = Server::start(ServerMode::Silent).await;
    let mut spec = load(server.address, 1000.0, 20);
    spec.connections = Some(1);
    spec.work.deadlines = Deadlines::all(DEADLINE);
    let (summary, records) = run(&spec).await;
    assert_eq!(summary.outcomes.dropped + summary.outcomes.indeterminate, 20);
    assert!(summary.outcomes.dropped > 0);
    for record in records.iter().filter(|r| r.outcome == Outcome::Dropped) {
        assert_eq!(record.class, "no-connection");
        assert_eq!((record.sent, record.done), (None, None));
    }
    // The server may not have read the last one yet.
    assert!(server.requests().len() as u64 <= summary.outcomes.indeterminate);
}

#[tokio::test]
async fn records_time_waiting_for_a_connection() {
    let server = Server::start(ServerMode::Responds(201, "{}".into())).await;
    let mut spec = load(server.address, 50_000.0, 500);
    spec.connections = Some(1);
    let (summary, _) = run(&spec).await;
    assert_eq!(summary.outcomes.ok, 500);
    assert!(summary.waited.count() > 0);
    let mut spec = load(server.address, 500.0, 50);
    spec.connections = Some(100);
    assert_eq!(run(&spec).await.0.waited.count(), 0);
}

#[tokio::test]
async fn stop_awaits_started_operations() {
    let server = Server::start(ServerMode::Responds(201, "{}".into())).await;
    let spec = load(server.address, 200.0, 720_000);
    let oplog = TempOplog::new();
    let summary = run_load(&spec, &oplog.writer, server.has_read(40)).await.unwrap();
    let records = oplog.finish();
    assert_on_schedule(&spec, summary.reached, &records);
    assert_all(&records, Outcome::Ok, "http-201");
    assert!(summary.reached >= 40 && summary.not_reached() > 0);
    assert_eq!(summary.reached + summary.not_reached(), 720_000);
    // All sent requests were awaited.
    assert_eq!(server.requests().len() as u64, summary.reached);
}

#[tokio::test]
async fn drop_logs_operations_as_abandoned() {
    let (_open, gate) = watch::channel(false);
    let server = Server::start(ServerMode::Gated(gate)).await;
    let spec = load(server.address, 1000.0, 100_000);
    let oplog = TempOplog::new();
    tokio::select! {
        _ = run_load(&spec, &oplog.writer, pending()) => unreachable!("the gate is shut"),
        () = server.has_read(10) => {}
    }
    let records = oplog.finish();
    assert!(records.len() >= 10);
    assert_on_schedule(&spec, records.len() as u64, &records);
    for record in &records {
        assert_eq!(record.class, "abandoned");
        let open = record.sent.is_some();
        assert_eq!(record.outcome == Outcome::Indeterminate, open, "{record:?}");
    }
}

/// The runner spawns loads like this, beside subscribers and probes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn runs_as_a_spawned_task() {
    let server = Server::start(ServerMode::Responds(201, "{}".into())).await;
    let spec = load(server.address, 5000.0, 2000);
    let (summary, records) = tokio::spawn(async move { run(&spec).await }).await.unwrap();
    assert_all(&records, Outcome::Ok, "http-201");
    assert_eq!(summary.acked.len(), 2000);
}

#[tokio::test]
async fn reuses_connections() {
    let server = Server::start(ServerMode::Responds(201, "{}".into())).await;
    let mut spec = load(server.address, 2000.0, 720_000);
    // Operations that overlap are dropped.
    spec.max_in_flight = 1;
    let oplog = TempOplog::new();
    let summary = run_load(&spec, &oplog.writer, server.has_read(10)).await.unwrap();
    assert_on_schedule(&spec, summary.reached, &oplog.finish());
    assert!(summary.outcomes.ok >= 10);
    assert_eq!(*server.state.connections.lock().unwrap(), 1);
}
