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

/// Returns the process that has `word` in its command line.
fn find(terminal: &Terminal<'_>, word: &str) -> Option<u32> {
    let has_word = |process: &Process| {
        process.cmdline().unwrap_or_default().iter().take(3).any(|part| part.ends_with(word))
    };
    processes(terminal).find(has_word).map(|process| process.pid.cast_unsigned())
}

fn kill_and_await_restart(terminal: &Terminal<'_>, word: &str) {
    let killed = find(terminal, word).unwrap();
    kill(killed, Signal::KILL);
    eventually(|| {
        find(terminal, word).filter(|pid| *pid != killed).map(drop).ok_or(format!("no new {word}"))
    });
}

fn assert_errors_use_the_words_of_the_client(terminal: &Terminal<'_>) {
    let detail = |request: &str| {
        let body = terminal.run(&format!("curl -sS $KAB_GATEWAY/api/todo{request}")).unwrap();
        serde_json::from_str::<serde_json::Value>(&body).unwrap()["detail"].to_string()
    };
    let todo = r#" -d '{"code":"Tea","message":"m","when":"2030-01-01T09:00:00Z"}'"#;
    assert_eq!(
        detail(&todo.replace("T09:00:00Z", "")),
        r#""when: must be a date and time of RFC 3339""#
    );
    for request in ["/Tea", "/Tea -X DELETE", &format!("/Tea -X PUT{todo}")] {
        assert!(detail(request).contains("Tea"), "{request}");
    }
    assert_eq!(detail(todo), "null");
    assert!(detail(todo).contains("Tea"));
}

fn assert_restores_the_export_of_7b0e2182(terminal: &Terminal<'_>) {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
    let found = terminal.run(&format!(
        "cd {root}/harness/report/tests/fixtures/7b0e2182/backup
         kubectl apply -f ../inspect/old.yaml
         kubectl wait --for condition=Established -f ../inspect/old.yaml
         {root}/scenarios/design-backup/backup.py restore test.example.com/v1 lamps.jsonl.gz
         kubectl get lamp desk -n default -o jsonpath={{.spec.watts}},{{.status.lit}}"
    ));
    assert!(found.unwrap().ends_with("40,true"));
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

    assert_errors_use_the_words_of_the_client(&policy);
    for scenario in ["quickstart", "suite:quick"] {
        let error = assert_exit(
            &sandbox.output(&[
                "run",
                scenario,
                "--lab",
                "policy",
                "--out",
                sandbox.out().to_str().unwrap(),
            ]),
            4,
        );
        assert!(error.contains("has a system") && !error.contains("container engine"), "{error}");
        assert!(!sandbox.out().exists());
    }

    let noted_exit = "grep 'exited (signal 9' $KAB_LOGS/kab.log";
    for (terminal, options) in
        [(&policy, "policy --system hardenedPolicy"), (&database, "database --system conventional")]
    {
        terminal.run(noted_exit).unwrap_err();
        kill(find(terminal, "gateway").unwrap(), Signal::KILL);
        terminal.run(&format!("kab up --name {options}; curl -fsS $KAB_GATEWAY/api/todo")).unwrap();
        terminal.run(noted_exit).unwrap();
    }
    kill_and_await_restart(&policy, "operator");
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

#[needs(variants)]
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
    assert_restores_the_export_of_7b0e2182(&cluster);
    // This invalidates all tokens, as their expiry would. A new API server has not cached any of them.
    cluster.run("kubectl delete serviceaccounts --all").unwrap();
    for server in ["etcd", "kube-apiserver"] {
        kill_and_await_restart(&cluster, server);
    }
    cluster.assert_serves();

    cluster
        .run(r#"kubectl patch k8sasbackend kab01 --type merge -p '{"spec":{"size":0}}'"#)
        .unwrap();
    eventually(|| cluster.run("! curl -fsS $KAB_GATEWAY/api/todo").map(drop));
    let again = sandbox.output(&["up", "--name", "cluster", "--system", "hardened"]);
    assert!(assert_exit(&again, 4).contains("cannot connect"));
    assert_eq!(String::from_utf8(again.stdout).unwrap(), cluster.run("echo $KUBECONFIG").unwrap());
}
