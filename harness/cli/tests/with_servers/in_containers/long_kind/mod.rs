//! Tests on kind that need several clusters, or wait for a timeout.

mod tour;
mod worker_pods;
mod write_budget;

use kab_evidence::folder::RunFolder;
use kab_evidence::record::Verdict;
use kab_lab::engine::Engine;
use kab_test_needs::needs;

use crate::common::kept_cluster::KeptCluster;
use crate::common::{Sandbox, assert_exit, engine_resources};

/// Writes a scenario that expects no ConfigMap `left`, and then creates one.
fn scenario(sandbox: &Sandbox) -> String {
    let text = "apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: clean, summary: Is the cluster clean? }
spec:
  question: Did an earlier cell leave anything?
  systems: [bare]
  steps:
    - { name: look, request: { via: apiserver, as: admin, path: /api/v1/namespaces/default/configmaps/left } }
    - { name: leave, apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: left, namespace: default } }] } }
  claims:
    - { id: clean, statement: It is clean., confirmed: look.status == 404, refuted: look.status == 200, expect: { bare: confirmed } }
";
    let path = sandbox.path().join("clean.yaml");
    std::fs::write(&path, text).unwrap();
    path.to_str().unwrap().to_owned()
}

#[needs(long-kind)]
#[test]
fn a_suite_shares_a_cluster_until_a_cell_changes_a_setting() {
    let (engine, sandbox) = (Engine::find().unwrap(), Sandbox::with_containers());
    let (before, file, out) = (engine_resources(&engine), scenario(&sandbox), sandbox.out());
    let suite = sandbox.path().join("suite.yaml");
    let text = format!(
        "apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: {{ name: all, summary: Three runs. }}
spec:
  parts:
    - title: Clean
      run:
        - {{ scenario: {file}, as: first }}
        - {{ scenario: {file}, as: second }}
        - {{ scenario: {file}, as: traced, set: [cluster.apiserver.tracing=true] }}
"
    );
    std::fs::write(&suite, text).unwrap();
    let suite = format!("suite:{}", suite.display());
    assert_exit(
        &sandbox.output(&["run", &suite, "--provider=kind", "--out", out.to_str().unwrap()]),
        0,
    );
    let cell =
        |run: &str| RunFolder::open(&out.join(run)).unwrap().read_record().unwrap().cells.remove(0);
    let clusters =
        ["first", "second", "traced"].map(|run| cell(run).settings["kind cluster"].clone());
    assert_eq!(clusters, ["new", "reused after a clean-up", "new"]);
    let tracing = cell("traced").tracing.unwrap();
    assert!(tracing.complete && tracing.spans > 0, "{tracing:?}");
    assert_eq!(engine_resources(&engine), before);
    assert_eq!(sandbox.lab_files(), Vec::<std::path::PathBuf>::new());
}

/// Each of these needs something that kab does in another way for pods than for processes.
#[needs(long-kind)]
#[test]
fn verdicts_with_pods_are_those_with_processes() {
    for (scenario, system, claim, expected) in [
        ("uniqueness-race", "hardened", "the-rule-is-in-force", Verdict::Confirmed),
        ("no-transactions", "conventional", "readers-see-half-a-transfer", Verdict::Refuted),
        ("revocation-latency", "conventional", "open-subscriptions-go-on", Verdict::Refuted),
        ("restore-time-travel", "conventional", "the-volumes-are-restored", Verdict::Confirmed),
        ("crash-durability", "hardened", "writes-work-again", Verdict::Confirmed),
        ("client-throttling", "naive", "dependents-remain", Verdict::Refuted),
    ] {
        let sandbox = Sandbox::with_containers();
        let args = [scenario, "--provider=kind", "--system", system];
        let record = sandbox.completed_record(&sandbox.run(&args, &["remedies=[]"]).wait());
        let found = record.verdicts.iter().find(|verdict| verdict.claim == claim).unwrap();
        assert_eq!(found.verdict, expected, "{scenario}: {}", found.reason);
    }
}

#[needs(long-kind)]
#[test]
fn a_broken_network_is_named_and_an_unfit_cluster_is_not_used() {
    let sandbox = Sandbox::with_containers();
    let (file, out) = (scenario(&sandbox), sandbox.out());
    let kept = KeptCluster::start(&sandbox, "0");
    let run = |more: &[&str], code| {
        let _ = std::fs::remove_dir_all(&out);
        let args = ["run", &file, "--lab", KeptCluster::NAME, "--out", out.to_str().unwrap()];
        assert_exit(&sandbox.output(&[&args, more].concat()), code)
    };
    // These hold for what a node forwards to and from its pods.
    for (rule, expected) in [
        ("-o eth0 -p tcp --syn", "a pod cannot connect to this machine"),
        ("-i eth0 -p tcp --syn", "this machine cannot reach a pod"),
    ] {
        let firewall = |action| {
            kept.exec(
                KeptCluster::CONTROL_PLANE,
                &format!("iptables -w -t mangle {action} FORWARD {rule} -j DROP"),
            )
        };
        firewall("-I");
        let message = run(&[], 4);
        assert!(message.contains(expected), "{message}");
        assert!(
            sandbox.record().verdicts.iter().all(|claim| claim.verdict == Verdict::Inconclusive)
        );
        firewall("-D");
    }
    kept.kubectl("-n kube-system delete service kube-dns");
    let message = run(&[], 4);
    assert!(message.contains("a pod cannot resolve"), "{message}");

    // The kept cluster is still broken, so this run can only succeed on a new one.
    let message = run(&["--set", "cluster.apiserver.flags.max-requests-inflight=\"399\""], 0);
    assert!(message.contains("lacks kube-apiserver --max-requests-inflight=399"), "{message}");
    kept.assert_clean_removal();
}
