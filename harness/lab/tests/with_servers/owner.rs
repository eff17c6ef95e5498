//! Tests that a lab leaves no processes, ports or files behind, however its owner process exits.

use crate::support;

use std::fs;
use std::path::{Path, PathBuf};

use kab_lab::process::ProcessId;
use kab_lab::state::{DownOutcome, LabRecord, Labs, StateError, start_keeper};
use kab_test_needs::needs;
use rustix::process::{Pid, Signal, kill_process};
use support::{Footprint, TIMEOUT, assets};

/// A running `kab_lab_owner` process and its lab.
struct Owner {
    state: tempfile::TempDir,
    labs: Labs,
    pid: u32,
    footprint: Footprint,
    folder: PathBuf,
}

impl Owner {
    fn start(exit_mode: &str) -> Self {
        // Build the binaries first if necessary, so that the owner finds them cached.
        assets();
        let state = tempfile::tempdir().unwrap();
        let labs = Labs::at(state.path());
        let env = format!("KAB_STATE={}", state.path().display());
        let args = [env.as_str(), env!("CARGO_BIN_EXE_kab_lab_owner"), "lab", exit_mode];
        let keeper = start_keeper(Path::new("/usr/bin/env"), args, &labs.keeper_log("lab"));
        let keeper = keeper.unwrap();
        let record = PathBuf::from(&keeper.ready_line);
        let folder = record.parent().unwrap().to_owned();
        let record: LabRecord = serde_json::from_slice(&fs::read(&record).unwrap()).unwrap();
        let footprint = Footprint::of_processes(record.processes.into_values());
        Self { state, labs, pid: keeper.pid, footprint, folder }
    }

    fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.pid.try_into().unwrap()).unwrap();
        kill_process(pid, signal).unwrap();
    }
}

#[needs(variants)]
#[test]
fn nothing_is_left_after_sigterm() {
    let owner = Owner::start("clean");
    owner.signal(Signal::TERM);
    owner.footprint.assert_gone_soon();
    assert!(ended(owner.pid));
    assert!(!owner.folder.exists());
}

#[needs(variants)]
#[test]
fn nothing_is_left_after_ctrl_c() {
    let owner = Owner::start("clean");
    owner.signal(Signal::INT);
    owner.footprint.assert_gone_soon();
    assert!(ended(owner.pid));
    assert!(!owner.folder.exists());
}

#[needs(variants)]
#[test]
fn nothing_is_left_after_a_panic() {
    let owner = Owner::start("panic");
    owner.signal(Signal::TERM);
    owner.footprint.assert_gone_soon();
    assert!(ended(owner.pid));
    assert!(!owner.folder.exists());
}

#[needs(variants)]
#[test]
fn no_process_is_left_after_an_exit_without_destructors() {
    let owner = Owner::start("exit");
    owner.signal(Signal::TERM);
    owner.footprint.assert_gone_soon();
    sweep_finds_the_folder(&owner);
}

#[test]
fn no_process_is_left_after_sigkill_and_the_folder_is_swept() {
    let owner = Owner::start("clean");
    owner.signal(Signal::KILL);
    owner.footprint.assert_gone_soon();
    sweep_finds_the_folder(&owner);
}

#[test]
fn down_ends_the_owner_and_all_of_its_lab() {
    let owner = Owner::start("clean");
    let taken = owner.labs.create(Some("lab")).unwrap_err();
    assert!(matches!(taken, StateError::NameInUse { owner: Some(o), .. } if o.pid == owner.pid));
    let listed = owner.labs.list().unwrap();
    assert!(listed.len() == 1 && listed[0].held, "{listed:?}");
    assert!(owner.labs.sweep().unwrap().is_empty(), "it is held");

    assert_eq!(owner.labs.down("lab").unwrap(), DownOutcome::Stopped { killed: vec![] });
    // `down` must have waited for the processes.
    owner.footprint.assert_gone();
    assert!(!owner.folder.exists());
    assert!(matches!(owner.labs.down("lab"), Err(StateError::NoSuchLab { .. })));
}

#[needs(variants)]
#[test]
fn a_component_that_dies_ends_the_lab() {
    let owner = Owner::start("clean");
    let component = owner.footprint.processes[0].pid;
    kill_process(Pid::from_raw(component.try_into().unwrap()).unwrap(), Signal::KILL).unwrap();
    owner.footprint.assert_gone_soon();
    assert!(ended(owner.pid));
    let log = fs::read_to_string(owner.labs.keeper_log("lab")).unwrap();
    assert!(log.contains("died: signal 9"), "{log}");
}

#[test]
fn a_keeper_that_fails_says_why() {
    let state = tempfile::tempdir().unwrap();
    let log = state.path().join("log");
    let args = ["-c", "echo it went wrong >&2; exit 3"];
    let error = start_keeper(Path::new("/bin/sh"), args, &log).unwrap_err().to_string();
    assert!(error.contains("exit status: 3") && error.contains("it went wrong"), "{error}");
}

/// Waits for the owner to exit, and returns false on timeout.
fn ended(pid: u32) -> bool {
    ProcessId::of(pid).is_none_or(|process| process.exits_within(TIMEOUT))
}

fn sweep_finds_the_folder(owner: &Owner) {
    assert!(ended(owner.pid));
    assert!(owner.folder.exists());
    let mut swept = owner.labs.sweep().unwrap();
    assert_eq!(swept.len(), 1, "{swept:?} in {}", owner.state.path().display());
    let swept = swept.remove(0).1.unwrap();
    assert_eq!((&swept.path, swept.killed.len()), (&owner.folder, 0));
    assert!(!owner.folder.exists());
}
