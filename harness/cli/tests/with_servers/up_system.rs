//! Tests the life of a system from `kab up --system`. The tests of the tour cover its use.

use std::net::SocketAddr;
use std::path::PathBuf;

use kab_test_needs::needs;
use procfs::process::{FDTarget, Process, all_processes};
use rustix::process::Signal;

use crate::common::kept_system::{Terminal, eventually};
use crate::common::{KabProcess, Sandbox, assert_exit, kill};

fn up<'a>(sandbox: &'a Sandbox, name: &'a str, system: &str) -> (Terminal<'a>, String) {
    let terminal = Terminal::open(sandbox, name);
    let command =
        format!(r#"exports=$(kab up --name {name} --system {system} --env); eval "$exports""#);
    let printed = terminal.run(&command).unwrap();
    (terminal, printed)
}

fn keeper(terminal: &Terminal<'_>) -> u32 {
    let record = std::fs::read(terminal.folder().join("lab.json")).unwrap();
    serde_json::from_slice::<kab_lab::state::LabRecord>(&record).unwrap().owner.pid
}

/// Returns `kab hold` and its children.
fn processes(terminal: &Terminal<'_>) -> impl Iterator<Item = Process> {
    let keeper = keeper(terminal).cast_signed();
    let all = all_processes().unwrap().flatten();
    all.filter(move |process| {
        process.stat().is_ok_and(|stat| [stat.pid, stat.ppid].contains(&keeper))
    })
}

pub fn listening(terminal: &Terminal<'_>) -> Vec<SocketAddr> {
    let files = processes(terminal).flat_map(|process| process.fd()).flatten().flatten();
    let files: Vec<_> = files.map(|file| file.target).collect();
    let mut sockets =
        [procfs::net::tcp().unwrap(), procfs::net::tcp6().unwrap_or_default()].concat();
    sockets.retain(|socket| {
        socket.state == procfs::net::TcpState::Listen
            && files.contains(&FDTarget::Socket(socket.inode))
    });
    assert!(!sockets.is_empty());
    sockets.iter().map(|socket| socket.local_address).collect()
}

/// Kills the process that has `word` in its command line, and waits for its successor.
fn kill_and_await_restart(terminal: &Terminal<'_>, word: &str) {
    let has_word = |process: &Process| {
        process.cmdline().unwrap_or_default().iter().take(3).any(|part| part.ends_with(word))
    };
    let find = || processes(terminal).find(has_word).map(|process| process.pid.cast_unsigned());
    let killed = find().unwrap();
    kill(killed, Signal::KILL);
    eventually(|| find().filter(|pid| *pid != killed).map(drop).ok_or(format!("no new {word}")));
}

fn assert_no_files(sandbox: &Sandbox) {
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
}

#[test]
fn two_systems_keep_their_addresses_and_data_until_they_are_removed() {
    let sandbox = Sandbox::new();
    let (policy, first) = up(&sandbox, "policy", "hardenedPolicy");
    let (database, advice) = up(&sandbox, "database", "conventional");
    let commands: Vec<_> = advice.lines().filter(|line| line.starts_with("  curl")).collect();
    database.run(commands[0]).unwrap();

    let again = sandbox.output(&["up", "--name", "policy", "--system", "hardenedPolicy"]);
    let addresses = assert_exit(&again, 0);
    assert!(addresses.contains("is running") && first.ends_with(&addresses), "{first}{addresses}");
    assert_eq!(String::from_utf8(again.stdout).unwrap(), policy.run("echo $KUBECONFIG").unwrap());
    for options in [&["--system", "naive"][..], &[]] {
        let error =
            assert_exit(&sandbox.output(&[&["up", "--name", "database"], options].concat()), 4);
        assert!(error.contains("kab up --name database --system conventional"), "{error}");
    }

    kill_and_await_restart(&policy, "operator");
    kill_and_await_restart(&database, "gateway");
    policy.assert_files_are_limited();
    database.assert_serves();
    assert!(database.run(commands[1]).unwrap().contains("Try kab"));

    let addresses = [listening(&policy), listening(&database)].concat();
    assert!(addresses.iter().all(|address| address.ip().is_loopback()), "{addresses:?}");
    database.run("kab down --name database").unwrap();
    kill(keeper(&policy), Signal::KILL);
    sandbox.assert_nothing_left(&addresses.iter().map(SocketAddr::port).collect());
    assert_exit(&sandbox.output(&["clean"]), 0);
    assert_no_files(&sandbox);
}

#[test]
fn a_start_that_fails_or_is_interrupted_leaves_nothing() {
    let sandbox = Sandbox::new();
    let terminal = Terminal::open(&sandbox, "default");
    let error =
        terminal.run("KAB_ENGINE=unknown kab up --system naive --provider kind").unwrap_err();
    assert!(error.contains("did not start") && error.contains("unknown"), "{error}");
    assert_no_files(&sandbox);

    for (signal, code) in [(Signal::INT, Some(130)), (Signal::KILL, None)] {
        let mut kab = KabProcess::start(sandbox.kab(&["up", "--system", "naive"]));
        kab.await_line("starting etcd");
        kab.signal(signal);
        assert_eq!(kab.wait().code, code);
        if signal == Signal::KILL {
            eventually(|| terminal.run("test ! -e state/labs/default").map(drop));
        }
        assert_no_files(&sandbox);
        sandbox.assert_nothing_left(&<_>::default());
    }
}

#[needs(nightly)]
#[test]
fn servers_start_again_and_tokens_are_renewed() {
    let sandbox = Sandbox::new();
    let (database, _) = up(&sandbox, "database", "conventional");
    for server in ["postgres", "nats.conf"] {
        kill_and_await_restart(&database, server);
        database.assert_serves();
    }
    drop(database);

    let (cluster, _) = up(&sandbox, "cluster", "hardened");
    // This invalidates all tokens, as their expiry would. A new API server has not cached any of them.
    cluster.run("kubectl delete serviceaccounts --all").unwrap();
    for server in ["etcd", "kube-apiserver"] {
        kill_and_await_restart(&cluster, server);
    }
    cluster.assert_serves();

    cluster
        .run(r#"kubectl patch k8sasbackend kab01 --type merge -p '{"spec":{"size":0}}'"#)
        .unwrap();
    eventually(|| {
        cluster
            .run("kab up --name cluster --system hardened 2>&1 | grep 'cannot connect'")
            .map(drop)
    });
}
