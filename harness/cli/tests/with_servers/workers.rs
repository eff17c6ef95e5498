//! Tests `--workers`: a load is split across processes, and every operation is logged even if a worker is killed.

use kab_evidence::oplog::{OpRecord, Outcome};
use kab_evidence::record::Verdict;
use kab_test_needs::needs;
use rustix::process::Signal;

use super::shared_cluster::SharedCluster;
use crate::common::{Sandbox, kill};

const SHORT: [&str; 6] = [
    "steps.fill.seed.count=20",
    "steps.write.load.rate=50/s",
    "steps.write.load.duration=8s",
    // All 400 operations must be sent, even on a busy machine.
    "steps.write.load.deadline=60s",
    "steps.settle.wait.atMost=5s",
    "steps.linger.wait.atMost=100ms",
];

const POLL_INTERVAL: std::time::Duration = std::time::Duration::from_millis(10);

const TWO_WORKERS: [&str; 3] = ["quickstart", "--workers", "2"];

fn logged_writes(sandbox: &Sandbox, file: &str) -> Vec<OpRecord> {
    let path = sandbox.out().join("cells").join(&sandbox.record().cells[0].id).join(file);
    let mut ops = kab_evidence::jsonl::read(&path).unwrap().values;
    ops.retain(|op: &OpRecord| op.step == "write");
    ops
}

#[test]
fn two_workers_send_one_load() {
    let sandbox = Sandbox::new();
    let cluster = SharedCluster::take();
    let ended = sandbox.repeat_if_late(|| cluster.run(&sandbox, &TWO_WORKERS, &SHORT));
    let record = sandbox.record();
    assert!(record.cells[0].validity.is_valid(), "{}", ended.stderr);
    assert!(record.scenario.set.contains(&"steps.write.load.workers=2".to_owned()));
    for worker in 0..2 {
        let ops = logged_writes(&sandbox, &format!("ops-write-{worker}.jsonl"));
        assert_eq!(ops.len(), 200);
    }
    assert!(logged_writes(&sandbox, "ops.jsonl").is_empty());
    // This claim does not depend on the speed of the machine.
    let verdict = |id: &str| record.verdicts.iter().find(|v| v.claim == id).unwrap();
    let stored = verdict("acknowledged-writes-are-stored");
    assert_eq!(stored.verdict, Verdict::Confirmed, "{}", stored.reason);
}

#[needs(variants)]
#[test]
fn a_killed_worker_is_reported_and_its_operations_are_logged() {
    let sandbox = Sandbox::new();
    let mut kab = sandbox.run(&[&TWO_WORKERS[..], &["--system=conventional"]].concat(), &SHORT);
    kab.await_line(r#"step "write""#);
    kab.await_line("the load is split across 2 processes");
    let ports = sandbox.ports();
    // A kill before the first operation would cancel the whole load.
    let log = sandbox.out().join("cells/conventional/ops-write-1.jsonl");
    while !log.metadata().is_ok_and(|log| log.len() > 0) {
        assert!(kab.child.try_wait().unwrap().is_none(), "{}", kab.wait().stderr);
        std::thread::sleep(POLL_INTERVAL);
    }
    kill(sandbox.pid_of("write-worker-1"), Signal::KILL);
    let ended = kab.wait();
    sandbox.assert_nothing_left(&ports);

    assert_eq!(ended.code, Some(3), "{}", ended.stderr);
    let record = sandbox.record();
    let validity_problems = record.cells[0].validity.invalid_because.join(" ");
    assert!(validity_problems.contains("Process write-worker-1 exited"), "{validity_problems}");
    assert!(
        validity_problems.contains("A worker of step write failed: worker 1"),
        "{validity_problems}"
    );
    let all =
        ["ops.jsonl", "ops-write-0.jsonl", "ops-write-1.jsonl"].map(|f| logged_writes(&sandbox, f));
    assert_eq!(all.iter().map(Vec::len).sum::<usize>(), 400, "every operation is logged");
    assert_eq!(all[1].len(), 200, "the other worker continued");
    assert!(all[0].iter().any(|op| op.outcome == Outcome::Dropped && op.class == "worker-lost"));
}

/// Since Docker 29.5, each node has a time namespace of its own. The test starts itself in one.
#[needs(root)]
#[test]
fn a_time_namespace_is_another_clock_only_with_an_offset() {
    const NAME: &str = "a_time_namespace_is_another_clock_only_with_an_offset";
    let own = kab_evidence::clock::origin();
    if let Ok(outer) = std::env::var("OUTER_CLOCK") {
        return assert_eq!(own, outer);
    }
    let is_same = |offset: &str| {
        let mut unshare = std::process::Command::new("unshare");
        unshare.args(["--time", "--fork", "--monotonic", offset]).env("OUTER_CLOCK", &own);
        unshare.arg(std::env::current_exe().unwrap()).args([NAME, "--include-ignored"]);
        let output = unshare.output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("running 1 test"), "{output:?}");
        output.status.success()
    };
    assert_eq!([is_same("0"), is_same("3600")], [true, false]);
}
