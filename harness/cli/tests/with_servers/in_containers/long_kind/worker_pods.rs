//! Tests `--worker-image` on a kind cluster that stands in for a user's: its pods cannot connect to this
//! machine, and the clocks of its two worker nodes are hours apart.

use std::collections::{BTreeMap, HashMap};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use kab_evidence::jsonl;
use kab_evidence::oplog::OpRecord;
use kab_evidence::record::{RunRecord, Verdict};
use kab_evidence::watch::WatchLine;
use kab_lab::kind::{Kind, processes};
use kab_lab::state::Labs;
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::kept_cluster::KeptCluster;
use crate::common::{KabOutput, KabProcess, Sandbox, assert_exit, kill};

const SCENARIO: &str = "harness/cli/tests/worker-pods.yaml";

/// The worker nodes, and by how many seconds the clocks of their pods are ahead.
const NODES: [(&str, i64); 2] = [(KeptCluster::WORKERS[0], 3_600), (SLOW_NODE, 10_800)];
const SLOW_NODE: &str = KeptCluster::WORKERS[1];
const DELAY: Duration = Duration::from_millis(200);

/// Lasts until a fault has hit.
const LONG_LOAD: &str = "steps.write.load.duration=30s";

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[needs(long-kind, root)]
#[test]
fn pods_with_other_clocks_measure_what_one_process_does() {
    let sandbox = Sandbox::with_containers();
    let kept = KeptCluster::start(&sandbox, "2");
    // This run also loads kab's image into the nodes.
    let alone =
        sandbox.repeat_if_late(|| sandbox.run(&[SCENARIO, "--lab", KeptCluster::NAME], &[]).wait());
    assert_eq!(alone.code, Some(0), "{}", alone.stderr);
    let counts = sandbox.record().verdicts.remove(0).measurements;

    let kind =
        Kind::attach(&Labs::at(&sandbox.path().join("state")), KeptCluster::NAME, "test").unwrap();
    let cluster = Existing { sandbox: &sandbox, kind, kept: &kept };
    cluster.separate_from_this_machine();
    // They share the cluster, which takes minutes to prepare, but one failure must not hide the others.
    let cases: [(&str, &dyn Fn()); 5] = [
        ("counts and times", &|| counts_are_the_same_and_times_are_right(&cluster, &counts)),
        ("no start", &|| a_pod_that_does_not_start_is_named(&cluster)),
        ("lost pod", &|| a_lost_pod_is_named_and_the_other_continues(&cluster)),
        ("restricted", &|| pods_are_restricted_and_end_without_kab(&cluster)),
        ("managed cluster", &|| pods_follow_the_rules_of_a_managed_cluster(&cluster)),
    ];
    let failed = cases.iter().filter(|(_, case)| catch_unwind(AssertUnwindSafe(case)).is_err());
    assert_eq!(failed.map(|(name, _)| *name).collect::<Vec<_>>(), [""; 0]);
    drop(cluster);
    kept.assert_clean_removal();
}

fn counts_are_the_same_and_times_are_right(
    cluster: &Existing<'_>,
    counts: &BTreeMap<String, String>,
) {
    let sandbox = cluster.sandbox;
    cluster.kind.delay(SLOW_NODE, DELAY).unwrap();
    // The delay is for the pods' traffic, and not for the kubelet's, which forwards kab's.
    cluster
        .kept
        .exec(SLOW_NODE, "iptables -w -t mangle -I PREROUTING -p tcp --dport 10250 -j ACCEPT");
    let ended = sandbox.repeat_if_late(|| cluster.run(&[]).wait());
    cluster.kind.remove_delay(SLOW_NODE).unwrap();
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    let record = sandbox.record();
    assert_eq!(&record.verdicts[0].measurements, counts);
    assert_times_are_within_the_bound(sandbox, &record);
    let report = sandbox.read("report.md");
    assert!(
        report.contains("a delivery latency can be wrong by up to")
            && !report.contains("CPU limit")
    );
}

/// The true offsets limit the error of every time in both directions. No event can overtake the delay,
/// or arrive after the step that waited for it.
fn assert_times_are_within_the_bound(sandbox: &Sandbox, record: &RunRecord) {
    let cell = &record.cells[0];
    for (node, seconds) in NODES {
        let pod = cell.worker_pods.iter().find(|pod| pod.node == node).unwrap();
        assert!(pod.clock_offset.abs_diff(seconds * 1_000_000_000) <= pod.clock_error, "{pod:?}");
    }
    let folder = sandbox.out().join("cells/bare");
    let logs = [0, 1].map(|worker| folder.join(format!("ops-write-{worker}.jsonl")));
    let ops = logs.iter().flat_map(|log| jsonl::read::<OpRecord>(log).unwrap().values);
    let sent: HashMap<_, _> = ops.map(|op| (op.op, op.sent.unwrap())).collect();
    // Worker 0 has the watchers 0 to 2, and worker 1 the others.
    let slow_watcher = if cell.worker_pods[0].node == SLOW_NODE { 0 } else { 4 };
    let (settled, bound) = (cell.steps.last().unwrap().ended.unwrap(), cell.clock_error().unwrap());
    let (mut writes, mut latencies) = (Vec::new(), Vec::new());
    for line in jsonl::read(&folder.join("watch/listen.jsonl")).unwrap().values {
        match line {
            WatchLine::Event(change) => writes.push(change.op.and_then(|op| sent.get(&op))),
            WatchLine::Got { at, e, w } if w.contains(&slow_watcher) => {
                assert!(at <= settled.plus(bound), "{at:?}, {settled:?}");
                latencies.extend(e.iter().filter_map(|e| Some(at.since(*writes[*e as usize]?))));
            }
            _ => {}
        }
    }
    assert_eq!(latencies.len(), 100);
    let fastest = *latencies.iter().min().unwrap();
    assert!(fastest + bound >= DELAY, "{fastest:?}, {bound:?}");
}

fn a_pod_that_does_not_start_is_named(cluster: &Existing<'_>) {
    let timeout = "cluster.workerPods.startTimeout=20s";
    let ended = cluster.run(&["cluster.workerPods.millicores=900000", timeout]).wait();
    assert_names_a_pod(&ended, 4, "Insufficient cpu");
    let ended = cluster.run_image("localhost/nothing:1", &[timeout]).wait();
    assert_names_a_pod(&ended, 4, "ImagePull");
}

fn a_lost_pod_is_named_and_the_other_continues(cluster: &Existing<'_>) {
    let evict = || {
        let node = NODES[0].0;
        cluster.kept.kubectl(&format!(
            "drain {node} --delete-emptydir-data --pod-selector app.kubernetes.io/name=kab-workers"
        ));
        cluster.kept.kubectl(&format!("uncordon {node}"));
    };
    let kill_one = || {
        let all = processes(&[cluster.kind.node(NODES[0].0).unwrap().init.pid]);
        let worker = all.iter().find(|process| process.command.contains(&"--listen".to_owned()));
        kill(worker.unwrap().pid, Signal::KILL);
    };
    let faults: [(&dyn Fn(), _); 2] =
        [(&evict, "was evicted"), (&kill_one, "exited with code 137")];
    for (fault, cause) in faults {
        let kab = cluster.run_until_it_writes();
        fault();
        assert_names_a_pod(&kab.wait(), 3, cause);
        let (record, sandbox) = (cluster.sandbox.record(), cluster.sandbox);
        assert_eq!(record.verdicts[0].verdict, Verdict::Inconclusive);
        let cell = &record.cells[0];
        assert!(cell.validity.invalid_because.join(" ").contains(cause), "{:?}", cell.validity);
        let other = cell.worker_pods.iter().position(|pod| pod.failure.is_none()).unwrap();
        let lines = |file: &str| sandbox.read(&format!("cells/bare/{file}.jsonl")).lines().count();
        assert_eq!([lines(&format!("ops-write-{other}")), lines("ops")], [150, 150]);
        assert!(lines("watch/listen") > 150);
    }
}

fn pods_are_restricted_and_end_without_kab(cluster: &Existing<'_>) {
    let kab = cluster.run_until_it_writes();
    let violates = |namespace| {
        let label = "pod-security.kubernetes.io/enforce=restricted";
        let output =
            cluster.kept.kubectl(&format!("label --dry-run=server ns {namespace} {label} 2>&1"));
        output.contains("violate")
    };
    assert_eq!([violates("kab01"), violates("kube-system")], [false, true]);
    kab.signal(Signal::KILL);
    kab.wait();
    cluster.kept.kubectl("-n kab01 wait --for condition=Complete job/kab-workers --timeout 3m");
    assert_exit(&cluster.sandbox.output(&["clean"]), 0);
    assert!(!cluster.kept.kubectl("get namespaces").contains("kab01"));
}

/// It changes the cluster for good, so it comes last.
fn pods_follow_the_rules_of_a_managed_cluster(cluster: &Existing<'_>) {
    cluster
        .kept
        .kubectl(&format!("apply -f - <<'END'\n{}END", include_str!("managed-cluster.yaml")));
    cluster.kept.kubectl(&format!("taint nodes {} {SLOW_NODE} pool=load:NoSchedule", NODES[0].0));
    let set = "cluster.workerPods.tolerations=[{key: pool, value: load}]";
    let secret =
        |name| format!("cluster.workerPods.imagePullSecret={{namespace: default, name: {name}}}");
    let missing = cluster.run(&[set, &secret("missing")]).wait();
    assert!(
        missing.stderr.contains("cannot read the Secret default/missing"),
        "{}",
        missing.stderr
    );

    let mut kab = cluster.run(&[set, &secret("registry"), LONG_LOAD]);
    kab.await_line(r#"step "write""#);
    let pods = cluster.kept.kubectl("-n kab01 get pods,secrets -o yaml");
    let ended = kab.wait();
    for part in ["runAsUser: 1000650000", "do-not-disrupt", "imagePullSecrets", ".dockerconfigjson"]
    {
        assert!(pods.contains(part), "{part} is not in {pods}");
    }
    cluster.sandbox.completed_record(&ended);
    assert!(cluster.sandbox.read("report.md").contains("a CPU limit of 2"), "{}", ended.stderr);
}

#[track_caller]
fn assert_names_a_pod(ended: &KabOutput, code: i32, cause: &str) {
    let names = |line: &str| line.contains("pod kab-workers-") && line.contains(cause);
    assert!(ended.stderr.lines().any(names), "{}", ended.stderr);
    assert_eq!(ended.code, Some(code), "{}", ended.stderr);
}

struct Existing<'a> {
    sandbox: &'a Sandbox,
    kind: Kind,
    kept: &'a KeptCluster<'a>,
}

impl Existing<'_> {
    fn separate_from_this_machine(&self) {
        let host = self.kind.host_address().unwrap();
        for (node, seconds) in NODES {
            self.kept.exec(node, &format!("iptables -w -t mangle -I FORWARD -d {host} -j DROP"));
            let unit = "/etc/systemd/system/containerd.service";
            let start = format!("ExecStart=/usr/bin/unshare --time --monotonic {seconds} ");
            self.kept.exec(node, &format!("sed -i 's|^ExecStart=|{start}|' {unit}"));
            self.kept.exec(node, "systemctl daemon-reload && systemctl restart containerd");
        }
    }

    fn run(&self, sets: &[&str]) -> KabProcess {
        self.run_image("kab:1.0.0", sets)
    }

    fn run_image(&self, image: &str, sets: &[&str]) -> KabProcess {
        let out = self.sandbox.out();
        let _ = std::fs::remove_dir_all(&out);
        let mut command =
            self.sandbox.kab(&["run", SCENARIO, "--seed", "1", "--provider", "existing"]);
        command.args([
            "--context",
            KeptCluster::CONTEXT,
            "--allow-disruptive",
            KeptCluster::CONTEXT,
        ]);
        command.args(["--workers", "2", "--worker-image", image, "--out"]).arg(out);
        command
            .args(sets.iter().flat_map(|set| ["--set", set]))
            .env("KUBECONFIG", &self.kept.kubeconfig);
        KabProcess::start(command)
    }

    fn run_until_it_writes(&self) -> KabProcess {
        let mut kab = self.run(&[LONG_LOAD]);
        kab.await_line(r#"step "write""#);
        while self.kept.kubectl("-n kab01 get records -o name").is_empty() {
            assert!(kab.child.try_wait().unwrap().is_none(), "{}", kab.wait().stderr);
            std::thread::sleep(POLL_INTERVAL);
        }
        kab
    }
}
