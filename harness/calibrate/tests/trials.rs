//! Runs the real load generator against the real null server. These tests assert only what holds
//! even on a busy machine; `kab calibrate` checks the timing.
#![allow(clippy::unwrap_used, clippy::expect_used)]

#[path = "../../cli/tests/common/undecided.rs"]
mod undecided;

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::num::NonZeroU32;
use std::time::Duration;

use kab_calibrate::check::{self, LoadPlan};
use kab_calibrate::engine::{Load, Transport};
use kab_calibrate::observed::Observed;
use kab_calibrate::server::ServerConfig;
use kab_calibrate::server::config::Watch;
use kab_calibrate::server::evidence::{self, ServerEvent, WatchEnd};
use kab_calibrate::server::script::{Every, Rejection, Script, Service, Window};
use kab_calibrate::{NullServer, Program, TrialContext};
use kab_evidence::calibration::{Finding, Status};
use kab_lab::process::Supervisor;
use kab_load::Schedule;

const RATE: f64 = 400.0;
const DURATION: Duration = Duration::from_millis(500);

fn program() -> Program {
    Program { path: env!("CARGO_BIN_EXE_kab_null").into(), leading_args: Vec::new() }
}

/// Sends 200 operations to a server with `script`.
async fn run(script: Script, transport: Transport) -> (LoadPlan, Observed) {
    let load = Load::open(Schedule::constant(RATE, DURATION).unwrap(), transport);
    let (start, observed) =
        TrialContext::new(program()).unwrap().run(&script, &load).await.unwrap();
    assert_eq!(observed.origin, Some(start));
    (LoadPlan::constant("200 operations", start, RATE, DURATION), observed)
}

fn assert_passed(finding: &Finding) {
    assert_eq!(finding.status, Status::Pass, "{finding:#?}");
}

const TRANSPORTS: [Transport; 2] = [Transport::Http1, Transport::Http2];

#[tokio::test]
async fn both_sides_log_every_operation_on_one_clock() {
    for transport in TRANSPORTS {
        let (plan, observed) = run(Script::default(), transport).await;
        assert_passed(&check::complete(&plan, &observed));
        assert_passed(&check::one_clock(&plan, &observed));
        let uids: std::collections::HashSet<_> =
            observed.oplog.iter().filter_map(|record| record.uid.clone()).collect();
        assert_eq!(uids.len(), 200, "each object has a UID of its own");
    }
}

#[tokio::test]
async fn rejections_and_resets_are_counted_exactly() {
    for transport in TRANSPORTS {
        let refuse = Some(Rejection { nth: 7, status: 429 });
        let (plan, observed) = run(Script { refuse, ..Script::default() }, transport).await;
        assert_passed(&check::rejections(&plan, &observed, 7, 429));
        let reset = Some(Every { nth: 9 });
        let (plan, observed) = run(Script { reset, ..Script::default() }, transport).await;
        assert_passed(&check::resets(&plan, &observed, 9));
        assert_passed(&check::complete(&plan, &observed));
    }
}

/// Guards against checks that pass for any input.
#[tokio::test]
async fn checks_fail_if_the_server_has_another_script() {
    let (plan, observed) = run(Script::default(), Transport::Http1).await;
    assert_eq!(check::rejections(&plan, &observed, 7, 429).status, Status::Fail);
    assert_eq!(check::resets(&plan, &observed, 9).status, Status::Fail);
    // Longer than any delay that a busy machine can cause.
    let lasts = Duration::from_secs(60);
    let stall = check::Stall { at: Duration::from_millis(200), lasts };
    assert_eq!(check::stall(&plan, &observed, stall).status, Status::Fail);
    assert_eq!(check::percentiles(&plan, &observed, lasts, 10).status, Status::Fail);
}

#[test]
fn an_open_loop_shows_a_stall_that_a_closed_one_hides() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (at, lasts) = (Duration::from_millis(100), Duration::from_millis(250));
    let stalls = vec![Window { at: at.into(), lasts: lasts.into() }];
    let script = Script { stalls, ..Script::default() };
    let (plan, open) = runtime.block_on(run(script.clone(), Transport::Http2));
    assert_passed(&check::complete(&plan, &open));
    // Counts the operations whose response time includes the end of the stall.
    let delayed = |observed: &Observed| {
        let end = observed.origin.unwrap().plus(at + lasts);
        observed.oplog.iter().filter(|op| op.intended < end && op.done >= Some(end)).count()
    };
    // 100 are scheduled in the stall. A busy machine can delay earlier ones, too.
    assert!(delayed(&open) >= 100, "{}", delayed(&open));

    let load = Load::closed(NonZeroU32::MIN, Duration::from_millis(2), DURATION, Transport::Http2);
    let closed_loop = || {
        let trial = async { TrialContext::new(program()).unwrap().run(&script, &load).await };
        delayed(&runtime.block_on(trial).unwrap().1)
    };
    let missed =
        |delayed: &usize| (*delayed == 0).then(|| "the client missed the stall".to_owned());
    let in_closed_loop = undecided::repeat_if_undecided(closed_loop, missed);
    assert_eq!(in_closed_loop, 1);
}

#[tokio::test]
async fn no_response_is_faster_than_the_service_time() {
    let time = Some(Duration::from_millis(5).into());
    let service = Service { time, steps: None, servers: Some(2) };
    let (_, observed) = run(Script { service, ..Script::default() }, Transport::Http2).await;
    let shortest = observed.oplog.iter().filter_map(|record| record.service_nanos()).min();
    assert!(shortest >= Some(5_000_000), "{shortest:?}");
}

#[tokio::test]
async fn a_watcher_receives_every_event_and_the_server_logs_them() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("seen.jsonl");
    let watch = Watch {
        rate: Some("200/s".parse().unwrap()),
        at: Some("1s".parse().unwrap()),
        count: Some(20),
        ..Watch::default()
    };
    let config = ServerConfig { evidence: Some(path.clone()), watch, ..ServerConfig::default() };
    let supervisor = Supervisor::new().unwrap();
    let server = NullServer::start(&program(), &config, dir.path(), &supervisor).await.unwrap();
    let address = server.ready().address;
    let revisions = tokio::task::spawn_blocking(move || {
        let mut stream = TcpStream::connect(address).unwrap();
        // Start before the first event, so that the time of connecting does not matter.
        let request = "GET /todos?watch=1&resourceVersion=1000 HTTP/1.1\r\nhost: null\r\n\r\n";
        stream.write_all(request.as_bytes()).unwrap();
        let lines = BufReader::new(stream).lines().map(Result::unwrap);
        let events = lines.filter(|line| line.starts_with(r#"{"type""#)).take(20);
        let revision = |line: String| {
            let event: serde_json::Value = serde_json::from_str(&line).unwrap();
            event["object"]["metadata"]["resourceVersion"].as_str().unwrap().to_owned()
        };
        events.map(revision).collect::<Vec<_>>()
    });
    let revisions = revisions.await.unwrap();
    assert_eq!(revisions, (1001..=1020).map(|rv| rv.to_string()).collect::<Vec<_>>());
    server.stop().await.unwrap();
    let log = evidence::read(&path).unwrap();
    let events = log.iter().filter(|line| matches!(line, ServerEvent::Event { .. })).count();
    assert_eq!(events, 20);
    let ended = log.iter().any(|line| {
        matches!(line, ServerEvent::WatchEnded { sent: 20, why: WatchEnd::Dropped, .. })
    });
    assert!(ended, "{log:?}");
}
