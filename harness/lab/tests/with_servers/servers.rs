//! Tests startup, faults and cleanup with real PostgreSQL and nats-server processes.

use crate::support;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kab_lab::assets::{ServerFinder, ServerPrograms};
use kab_lab::process::{Account, ProcessId, Supervisor};
use kab_lab::progress::Silent;
use kab_lab::servers::{NatsSpec, PostgresSpec, Servers, ServersError, ServersSpec};
use kab_lab::state::{LabDir, LabRecord, Labs, start_keeper};
use rustix::process::{Pid, Signal, kill_process};
use support::{Footprint, TIMEOUT, server_programs};
use tokio_postgres::NoTls;

async fn programs() -> &'static ServerPrograms {
    tokio::task::spawn_blocking(server_programs).await.unwrap()
}

fn lab() -> (tempfile::TempDir, Labs, LabDir) {
    let state = tempfile::tempdir().unwrap();
    let labs = Labs::at(state.path());
    let dir = labs.create(None).unwrap();
    (state, labs, dir)
}

fn spec(dir: &LabDir) -> ServersSpec {
    let settings = BTreeMap::from([("shared_buffers".to_owned(), "64MB".to_owned())]);
    ServersSpec {
        given: None,
        postgres: PostgresSpec { settings, ..PostgresSpec::default() },
        nats: NatsSpec::default(),
        host: std::net::Ipv4Addr::LOCALHOST.into(),
        logs: dir.path().join("logs"),
    }
}

/// Starts both servers. The first value must be kept alive while they run.
async fn started() -> ((Supervisor, LabDir, tempfile::TempDir), Servers) {
    let (state, _labs, dir) = lab();
    let supervisor = Supervisor::new().unwrap();
    let programs = programs().await;
    let servers = Servers::start(&spec(&dir), programs, &dir, &supervisor, &Silent).await.unwrap();
    ((supervisor, dir, state), servers)
}

/// Returns the direct children of `pid`.
fn children_of(pid: u32) -> Vec<ProcessId> {
    let parent = |process: &procfs::process::Process| process.stat().map(|stat| stat.ppid).ok();
    let pid = i32::try_from(pid).unwrap();
    let all = procfs::process::all_processes().unwrap().flatten();
    let ours = all.filter(|process| parent(process) == Some(pid));
    ours.filter_map(|process| ProcessId::of(process.pid.try_into().unwrap())).collect()
}

#[tokio::test]
async fn servers_work_and_leave_nothing_when_they_are_stopped() {
    let (_guards, servers) = started().await;

    let (client, connection) =
        tokio_postgres::connect(servers.postgres_url(), NoTls).await.unwrap();
    tokio::spawn(connection);
    let one: i32 = client.query_one("SELECT 1", &[]).await.unwrap().get(0);
    assert_eq!(one, 1);

    let settings = &servers.conditions().settings;
    for on in ["fsync", "synchronous_commit", "full_page_writes"] {
        assert_eq!(settings[&format!("postgres {on}")], "on", "{settings:?}");
    }
    assert_eq!(settings["postgres shared_buffers"], "64MB");
    assert_eq!(settings["nats-server jetstream.config.sync_always"], "true", "{settings:?}");
    let conditions = servers.conditions();
    let line = conditions.command_lines["postgres"].join(" ");
    assert!(line.contains("fsync=on") && line.contains("shared_buffers=64MB"), "{line}");
    assert_eq!(conditions.assets.len(), 2);
    assert!(conditions.versions["postgres"].starts_with(char::is_numeric));

    let postgres = servers.pids()["postgres"];
    let footprint = Footprint::of(servers.pids().into_values());
    let backends = children_of(postgres);
    assert!(backends.len() > 3, "{backends:?}");
    if let Some(account) = Account::unprivileged() {
        let process = procfs::process::Process::new(postgres.try_into().unwrap()).unwrap();
        assert_eq!(process.uid().unwrap(), account.uid, "it does not run as root");
    }
    servers.stop_now().await;
    footprint.assert_gone();
    for backend in backends {
        assert!(backend.exits_within(TIMEOUT), "{backend:?}");
    }
}

/// Returns true if all PostgreSQL processes are paused.
fn all_paused(postgres: u32) -> bool {
    let state = |pid: u32| {
        let process = procfs::process::Process::new(pid.try_into().unwrap()).unwrap();
        process.stat().unwrap().state
    };
    let backends = children_of(postgres);
    assert!(backends.len() > 3, "{backends:?}");
    backends
        .iter()
        .map(|backend| backend.pid)
        .chain([postgres])
        .all(|pid| "TD".contains(state(pid)))
}

#[tokio::test]
async fn pause_and_kill_affect_open_connections() {
    let (place, servers) = started().await;
    let (client, connection) =
        tokio_postgres::connect(servers.postgres_url(), NoTls).await.unwrap();
    tokio::spawn(connection);
    let client = std::sync::Arc::new(client);
    let query = || {
        let client = client.clone();
        async move { client.query_one("SELECT 1", &[]).await.map(|row| row.get::<_, i32>(0)) }
    };
    assert_eq!(query().await.unwrap(), 1);
    let postgres = servers.postgres().unwrap().child();
    assert!(!all_paused(postgres.pid()));
    postgres.pause();
    assert!(all_paused(postgres.pid()));
    let pending = tokio::spawn(query());
    postgres.resume();
    assert_eq!(pending.await.unwrap().unwrap(), 1, "what was asked meanwhile is answered");

    let backends = children_of(postgres.pid());
    postgres.kill();
    postgres.ended().await;
    for backend in backends {
        assert!(backend.exits_within(TIMEOUT), "{backend:?}");
    }
    query().await.unwrap_err();

    // It can be started again, and restarted while it runs.
    for _ in 0..2 {
        servers.postgres().unwrap().restart(&place.0).await.unwrap();
        drop(tokio_postgres::connect(servers.postgres_url(), NoTls).await.unwrap());
    }
    servers.stop_now().await;
}

#[tokio::test]
async fn a_restarted_broker_keeps_its_address() {
    let (place, servers) = started().await;
    let nats = servers.nats().unwrap();
    let before = nats.child();
    nats.restart(&place.0).await.unwrap();
    assert!(before.has_ended().is_some());
    std::net::TcpStream::connect(servers.broker().address).unwrap();
    servers.stop_now().await;
}

#[tokio::test]
async fn rejects_wrong_password() {
    let (_guards, servers) = started().await;
    let mut config: tokio_postgres::Config = servers.postgres_url().parse().unwrap();
    let error = config.password("guessed").connect(NoTls).await.err().unwrap();
    assert_eq!(error.code().unwrap().code(), "28P01", "{error}");
    servers.stop_now().await;
}

#[tokio::test]
async fn external_server_is_used_but_not_stopped() {
    let (_guards, theirs) = started().await;
    let user = Supervisor::new().unwrap();
    let (_state, _labs, dir) = lab();
    let mut given = spec(&dir);
    given.given = Some(theirs.postgres_url().to_owned());
    let programs = ServerPrograms { postgres: None, nats: programs().await.nats.clone() };
    let servers = Servers::start(&given, &programs, &dir, &user, &Silent).await.unwrap();
    assert!(servers.postgres().is_none() && servers.pids().len() == 1);
    assert_eq!(servers.conditions().settings["postgres fsync"], "on");
    servers.stop_now().await;
    assert!(theirs.postgres().unwrap().child().has_ended().is_none());

    given.given = Some("postgres://nobody:x@127.0.0.1:1/none".to_owned());
    let error = Servers::start(&given, &programs, &dir, &user, &Silent).await.unwrap_err();
    assert!(matches!(error, ServersError::Settings { .. }), "{error}");
    theirs.stop_now().await;
}

#[tokio::test]
async fn unknown_setting_appears_in_error() {
    let (_state, _labs, dir) = lab();
    let supervisor = Supervisor::new().unwrap();
    let mut spec = spec(&dir);
    spec.postgres.settings.insert("no_such_setting".to_owned(), "1".to_owned());
    let error = Servers::start(&spec, programs().await, &dir, &supervisor, &Silent).await;
    let error = error.unwrap_err().to_string();
    assert!(error.contains("no_such_setting"), "{error}");
}

#[test]
fn a_given_folder_without_postgres_is_an_error_that_says_so() {
    let finder = ServerFinder {
        postgres_bin: Some("/nonexistent".into()),
        ..ServerFinder::from_env().unwrap()
    };
    let error = finder.find(true, &Silent).unwrap_err().to_string();
    assert!(error.contains("KAB_POSTGRES_BIN") && error.contains("/nonexistent"), "{error}");
}

/// Starts a `kab_lab_owner` process that runs both servers.
fn owner(exit_mode: &str) -> (tempfile::TempDir, Labs, u32, PathBuf, Footprint, Vec<ProcessId>) {
    server_programs();
    let state = tempfile::tempdir().unwrap();
    let labs = Labs::at(state.path());
    let env = format!("KAB_STATE={}", state.path().display());
    let args = [env.as_str(), env!("CARGO_BIN_EXE_kab_lab_owner"), "lab", exit_mode, "servers"];
    let keeper = start_keeper(Path::new("/usr/bin/env"), args, &labs.keeper_log("lab")).unwrap();
    let record = PathBuf::from(&keeper.ready_line);
    let folder = record.parent().unwrap().to_owned();
    let record: LabRecord = serde_json::from_slice(&fs::read(&record).unwrap()).unwrap();
    let backends = children_of(record.processes["postgres"].pid);
    let footprint = Footprint::of_processes(record.processes.into_values());
    (state, labs, keeper.pid, folder, footprint, backends)
}

fn assert_cleanup(exit_mode: &str, signal: Signal, swept: usize) {
    let (_state, labs, pid, folder, footprint, backends) = owner(exit_mode);
    let elsewhere = fs::read_to_string(folder.join("elsewhere")).unwrap_or_default();
    kill_process(Pid::from_raw(pid.try_into().unwrap()).unwrap(), signal).unwrap();
    footprint.assert_gone_soon();
    for backend in backends {
        assert!(backend.exits_within(TIMEOUT), "{backend:?}");
    }
    assert!(ProcessId::of(pid).is_none_or(|process| process.exits_within(TIMEOUT)));
    assert_eq!(labs.sweep().unwrap().len(), swept);
    assert!(!folder.exists());
    for place in elsewhere.lines() {
        assert!(!Path::new(place).exists(), "{place}");
    }
}

#[test]
fn nothing_is_left_after_sigterm() {
    assert_cleanup("clean", Signal::TERM, 0);
}

#[test]
fn nothing_is_left_after_a_panic() {
    assert_cleanup("panic", Signal::TERM, 0);
}

#[test]
fn no_process_is_left_after_sigkill_and_the_data_is_swept() {
    assert_cleanup("clean", Signal::KILL, 1);
}
