//! Tests that kab raises a low limit of open files.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use procfs::process::{LimitValue, Process};

/// Returns the soft limit of a kab that has started with these limits.
fn soft_limit(soft: u64, hard: u64) -> u64 {
    let script = format!("ulimit -Sn {soft} && ulimit -Hn {hard} && exec \"$0\" completions zsh");
    let mut command = Command::new("sh");
    command.args(["-c", &script, env!("CARGO_BIN_EXE_kab")]).stdout(Stdio::piped());
    let mut kab = command.spawn().unwrap();
    // Even after its exit, a process has limits until its parent waits for it.
    BufReader::new(kab.stdout.take().unwrap()).lines().for_each(drop);
    let limits = Process::new(kab.id().try_into().unwrap()).unwrap().limits().unwrap();
    assert!(kab.wait().unwrap().success());
    let LimitValue::Value(limit) = limits.max_open_files.soft_limit else { panic!("no limit") };
    limit
}

#[test]
fn the_soft_limit_rises_to_the_hard_one() {
    assert_eq!([soft_limit(256, 1000), soft_limit(256, 256)], [1000, 256]);
}
