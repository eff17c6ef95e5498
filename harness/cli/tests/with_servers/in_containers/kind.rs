//! Tests runs on kind clusters, and that they leave no containers or objects behind.

use kab_evidence::record::Verdict;
use kab_lab::engine::Engine;
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::kept_cluster::KeptCluster;
use crate::common::{KabProcess, Sandbox, assert_exit, engine_resources};

/// The cluster-scoped resources that a run creates.
const CLUSTER_WIDE: [&str; 10] = [
    "namespaces",
    "customresourcedefinitions",
    "clusterroles",
    "clusterrolebindings",
    "validatingwebhookconfigurations",
    "mutatingwebhookconfigurations",
    "validatingadmissionpolicies",
    "validatingadmissionpolicybindings",
    "flowschemas",
    "prioritylevelconfigurations",
];

/// Returns the node's iptables `mangle` rules, which kab uses to isolate nodes and delay packets.
fn mangle_rules(engine: &Engine, sandbox: &Sandbox) -> String {
    let labs = sandbox.lab_files();
    let lab = labs[0].file_name().unwrap().to_str().unwrap();
    let node = format!("kab-{lab}-control-plane");
    engine.run(["exec", &node, "iptables", "-w", "-t", "mangle", "-S"]).unwrap()
}

fn start(sandbox: &Sandbox, scenario: &str) -> KabProcess {
    sandbox.run(&[scenario, "--provider", "kind"], &[])
}

/// The scenario mounts a disk and delays packets, which needs root.
#[needs(kind, root)]
#[test]
fn a_system_in_pods_is_measured_as_one_in_processes() {
    let engine = Engine::find().unwrap();
    let sandbox = Sandbox::with_containers();
    let before = engine_resources(&engine);
    let ended = sandbox.repeat_if_late(|| {
        let mut kab = start(&sandbox, "harness/cli/tests/kind.yaml");
        kab.await_line(r#"step "write""#);
        assert!(
            !mangle_rules(&engine, &sandbox).contains("NFQUEUE"),
            "packets to the node are still held back"
        );
        kab.wait()
    });
    let record = sandbox.completed_record(&ended);
    assert_eq!(record.conditions.provider, "kind");
    // A tag such as 3.7.0-0 need not be the version in the image.
    let etcd: Vec<_> =
        record.conditions.versions["etcd"].split('.').map(str::parse::<u32>).collect();
    assert!(matches!(etcd[..], [Ok(3), Ok(_), Ok(_)]), "{:?}", record.conditions.versions);
    for verdict in &record.verdicts {
        assert_eq!(verdict.verdict, Verdict::Confirmed, "{}: {}", verdict.claim, verdict.reason);
    }
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    // Components have the same names as in a local run, and each worker wrote an operation log.
    for name in ["etcd", "kube-apiserver", "gateway", "webhook", "informer-0"] {
        sandbox.pid_of(name);
    }
    let cell = sandbox.out().join("cells/hardened");
    for worker in 0..2 {
        let log = std::fs::read_to_string(cell.join(format!("ops-write-{worker}.jsonl")));
        assert_eq!(log.unwrap().lines().count(), 50);
    }
    assert_eq!(engine_resources(&engine), before);
    assert_eq!(sandbox.lab_files(), Vec::<std::path::PathBuf>::new());
}

#[needs(long-kind)]
#[test]
fn no_container_leaks_after_a_signal_or_a_failed_start() {
    let engine = Engine::find().unwrap();
    let sandbox = Sandbox::with_containers();
    let before = engine_resources(&engine);

    let mut kab = start(&sandbox, "quickstart");
    kab.await_line("kind: Writing configuration");
    assert_ne!(engine_resources(&engine), before, "there was nothing to leave behind");
    kab.signal(Signal::INT);
    assert_eq!(kab.wait().code, Some(130));
    assert_eq!(engine_resources(&engine), before);

    std::fs::remove_dir_all(sandbox.out()).unwrap();
    let mut kab = start(&sandbox, "quickstart");
    kab.await_line("kind: Preparing nodes");
    kab.signal(Signal::KILL);
    kab.wait();
    let cleaned = sandbox.output(&["clean"]);
    assert_exit(&cleaned, 0);
    assert_eq!(engine_resources(&engine), before);

    // For a missing image, kab passes on kind's error.
    let out = sandbox.path().join("no-image");
    let args = ["run", "quickstart", "--provider", "kind", "--node-image", "localhost/nothing:1"];
    let failed = sandbox.output(&[&args[..], &["--out", out.to_str().unwrap()]].concat());
    let message = assert_exit(&failed, 4);
    assert!(
        message.contains("localhost/nothing:1") && message.contains("build-node-image.sh"),
        "{message}"
    );
    assert_eq!(engine_resources(&engine), before);
    assert_eq!(sandbox.lab_files(), Vec::<std::path::PathBuf>::new());
}

#[needs(long-kind)]
#[test]
fn a_reused_cluster_is_left_unchanged() {
    let sandbox = Sandbox::with_containers();
    let kept = KeptCluster::start(&sandbox, "0");
    let objects = || kept.kubectl(&format!("get {} -o name", CLUSTER_WIDE.join(",")));
    // The objects of an operator that runs in the cluster are removed, too.
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/in-cluster.yaml");
    let (initial, out) = (objects(), sandbox.out());
    let common = ["--seed", "1", "--out", out.to_str().unwrap()];
    let args = [["run", scenario, "--lab", KeptCluster::NAME], common].concat();
    let ended = KabProcess::start(sandbox.kab(&args)).wait();
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(objects(), initial);
    std::fs::remove_dir_all(&out).unwrap();
    let args = ["run", "quickstart", "--provider", "existing", "--context", KeptCluster::CONTEXT];
    let args = [&args[..], &common].concat();
    let run = |args: &[&str]| {
        let mut command = sandbox.kab(args);
        command.env("KUBECONFIG", &kept.kubeconfig);
        KabProcess::start(command)
    };
    let mut kab = run(&args);
    kab.await_line(r#"step "fill""#);
    assert_ne!(objects(), initial, "there was nothing to leave behind");
    kab.signal(Signal::KILL);
    kab.wait();
    assert!(sandbox.output(&["clean"]).status.success());
    assert_eq!(objects(), initial);
    // `kab clean` must not have removed the running cluster.
    kept.assert_clean_removal();
}
