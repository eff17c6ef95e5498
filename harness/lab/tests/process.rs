//! Tests process supervision with shell scripts: output, signals, exit reports and cleanup.

use std::path::Path;
use std::time::Duration;

use kab_lab::process::{Child, ChildSpec, ProcessId, Supervisor};
use rustix::process::Signal;

/// Long enough for a loaded machine; reached only when a test fails.
const TIMEOUT: Duration = Duration::from_secs(30);

fn sh(dir: &Path, script: &str) -> ChildSpec {
    ChildSpec::new("sh", "/bin/sh", dir.join("sh.log")).args(["-c", script])
}

/// Starts `script` and waits for its first line of output.
async fn started(supervisor: &Supervisor, dir: &Path, script: &str) -> (Child, String) {
    let child = supervisor.spawn(sh(dir, script).lines()).unwrap();
    let line = child.take_lines().unwrap().recv().await.unwrap();
    (child, line)
}

#[tokio::test]
async fn exit_report_has_status_and_log_tail() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script =
        "i=0; while [ $i -lt 50 ]; do echo line $i; i=$((i+1)); done; echo bad >&2; exit 3";
    let mut deaths = supervisor.deaths();
    let child = supervisor.spawn(sh(dir.path(), script)).unwrap();
    let death = deaths.recv().await.unwrap();
    assert_eq!(
        (death.name.as_str(), death.pid, death.exit.as_str()),
        ("sh", child.pid(), "exit status 3")
    );
    assert_eq!(death.log_tail.len(), 15);
    assert_eq!(death.log_tail[13..], ["line 49", "bad"]);
    assert_eq!(child.ended().await.status, Some(3));
    // Later subscribers receive it, too.
    assert_eq!(supervisor.deaths().recv().await.unwrap(), death);
    assert!(supervisor.children().is_empty());
}

#[tokio::test]
async fn lines_are_handed_out_and_logged() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let child = supervisor.spawn(sh(dir.path(), "echo one; echo two >&2; printf three").lines());
    let child = child.unwrap();
    let mut lines = child.take_lines().unwrap();
    assert!(child.take_lines().is_none(), "lines are handed out once");
    assert_eq!(lines.recv().await.unwrap(), "one");
    assert_eq!(lines.recv().await.unwrap(), "three");
    assert_eq!(lines.recv().await, None);
    let ended = child.ended().await;
    assert!(ended.success());
    let mut tail = ended.log_tail.join("");
    tail.truncate(64);
    assert!(["one", "two", "three"].iter().all(|word| tail.contains(word)), "{tail}");
}

#[tokio::test]
async fn graceful_stop_is_not_reported() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "trap 'echo bye; exit 0' TERM; echo ready; while :; do sleep 0.01; done";
    let (child, _) = started(&supervisor, dir.path(), script).await;
    let ended = child.stop(TIMEOUT).await;
    assert!(ended.success(), "{ended}");
    assert!(ended.log_tail.contains(&"bye".to_owned()), "{:?}", ended.log_tail);
    assert!(supervisor.deaths().try_recv().is_err());
    assert_eq!(child.stop(TIMEOUT).await, ended, "stopping twice");
}

#[tokio::test]
async fn stop_handles_unresponsive_and_paused_children() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "trap '' TERM; echo ready; while :; do sleep 0.01; done";
    let (deaf, _) = started(&supervisor, dir.path(), script).await;
    assert_eq!(deaf.stop(Duration::from_millis(50)).await.signal, Some(9));

    let script = "trap 'exit 0' TERM; echo ready; while :; do sleep 0.01; done";
    let (paused, _) = started(&supervisor, dir.path(), script).await;
    paused.signal(Signal::STOP);
    assert!(paused.stop(TIMEOUT).await.success());
    assert!(supervisor.deaths().try_recv().is_err());
}

#[tokio::test]
async fn exit_by_injected_signal_is_reported() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let (child, _) = started(&supervisor, dir.path(), "echo ready; exec sleep 1000").await;
    child.signal(Signal::KILL);
    assert_eq!(supervisor.deaths().recv().await.unwrap().exit, "signal 9");
    child.signal(Signal::KILL);
}

#[tokio::test]
async fn unannounced_exit_is_reported_once_announced() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let child = supervisor.spawn(sh(dir.path(), "exit 1").unannounced()).unwrap();
    child.ended().await;
    let mut deaths = supervisor.deaths();
    assert!(deaths.try_recv().is_err());
    child.announce(&supervisor);
    assert_eq!(deaths.try_recv().unwrap().pid, child.pid());
    child.announce(&supervisor);
    assert!(deaths.try_recv().is_err(), "announced twice");
}

#[tokio::test]
async fn kill_includes_descendants() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "sleep 1000 & echo $!; wait";
    let (child, helper) = started(&supervisor, dir.path(), script).await;
    let helper = ProcessId::of(helper.parse().unwrap()).unwrap();
    child.kill();
    child.ended().await;
    assert!(helper.exits_within(TIMEOUT));
}

/// PostgreSQL starts such a process for each connection.
#[tokio::test]
async fn pause_resume_and_kill_reach_other_sessions() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "setsid sh -c 'echo $$; while :; do :; done' & wait";
    let (child, helper) = started(&supervisor, dir.path(), script).await;
    let helper = ProcessId::of(helper.parse().unwrap()).unwrap();
    let state = || {
        let process = procfs::process::Process::new(helper.pid.try_into().unwrap());
        process.unwrap().stat().unwrap().state
    };
    child.pause();
    assert_eq!(state(), 'T');
    child.resume();
    assert_ne!(state(), 'T');
    child.pause();
    child.kill();
    child.ended().await;
    assert!(helper.exits_within(TIMEOUT));
}

#[tokio::test]
async fn dropping_the_supervisor_kills_and_reaps() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "trap '' TERM; echo ready; while :; do sleep 0.01; done";
    let (child, _) = started(&supervisor, dir.path(), script).await;
    drop(supervisor);
    assert_eq!(child.has_ended().unwrap().signal, Some(9));
    assert!(!Path::new(&format!("/proc/{}", child.pid())).exists(), "a zombie was left");
}

#[tokio::test]
async fn a_panic_kills_too() {
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let (child, _) = started(&supervisor, dir.path(), "echo ready; exec sleep 1000").await;
    let panicking = std::thread::spawn(move || {
        let _supervisor = supervisor;
        panic!("on purpose");
    });
    assert!(panicking.join().is_err());
    assert_eq!(child.has_ended().unwrap().signal, Some(9));
}

#[tokio::test]
async fn children_outlive_the_thread_that_asked_for_them() {
    let dir = tempfile::tempdir().unwrap();
    let supervisor = std::sync::Arc::new(Supervisor::new().unwrap());
    let (asking, spec) =
        (supervisor.clone(), sh(dir.path(), "echo ready; exec sleep 1000").lines());
    let child = std::thread::spawn(move || asking.spawn(spec).unwrap()).join().unwrap();
    assert_eq!(child.take_lines().unwrap().recv().await.unwrap(), "ready");
    child.signal(Signal::TERM);
    assert_eq!(child.ended().await.signal, Some(15), "it was dead already, of another signal");
}

#[test]
fn spawn_error_names_missing_program() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let spec = ChildSpec::new("gateway", "/nonexistent/program", dir.path().join("log"));
    let error = supervisor.spawn(spec).unwrap_err().to_string();
    assert!(error.contains("gateway") && error.contains("/nonexistent/program"), "{error}");
}

#[tokio::test]
async fn stop_all_stops_all_at_once() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "trap 'exit 0' TERM; echo ready; while :; do sleep 0.01; done";
    let (one, _) = started(&supervisor, dir.path(), script).await;
    let (two, _) = started(&supervisor, dir.path(), script).await;
    supervisor.stop_all(TIMEOUT).await;
    assert!(one.has_ended().unwrap().success() && two.has_ended().unwrap().success());
    assert!(supervisor.children().is_empty());
}

#[tokio::test]
async fn stdin_is_piped_only_on_request() {
    use std::io::Write;

    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let script = "while read line; do echo \"heard $line\"; done; echo over";
    let child = supervisor.spawn(sh(dir.path(), script).lines().input()).unwrap();
    let (mut lines, mut input) = (child.take_lines().unwrap(), child.take_input().unwrap());
    assert!(child.take_input().is_none(), "it is handed out once");
    writeln!(input, "one").unwrap();
    assert_eq!(lines.recv().await.unwrap(), "heard one");
    drop(input);
    assert_eq!(lines.recv().await.unwrap(), "over");

    let deaf = supervisor.spawn(sh(dir.path(), script).lines()).unwrap();
    assert!(deaf.take_input().is_none());
    assert_eq!(deaf.take_lines().unwrap().recv().await.unwrap(), "over");
}

#[tokio::test]
async fn a_child_is_killed_before_other_programs_if_memory_runs_out() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let (_, line) = started(&supervisor, dir.path(), "cat /proc/self/oom_score_adj").await;
    assert!(line.parse::<i32>().unwrap() >= 500, "{line}");
}
