//! Operates the recommended design, as its manual says and as its users might by mistake.

use kab_test_needs::needs;
use serde_json::json;

use super::existing::Cluster;
use crate::common::{Sandbox, assert_exit};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

#[needs(variants)]
#[test]
fn no_operation_loses_an_order_or_hangs() {
    let sandbox = Sandbox::new();
    let out = sandbox.out();
    assert_exit(&sandbox.output(&["run", "design-operations", "--out", out.to_str().unwrap()]), 0);
}

#[needs(variants)]
#[test]
fn the_guards_of_a_run_do_not_block_its_cleanup_but_those_of_the_cluster_do() {
    const CRDS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    cluster.create_default_account();
    let scenario = format!(
        "apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: {{ name: guarded, summary: Guards. }}
spec:
  question: Is the CRD guarded?
  systems: [bare]
  steps:
    - name: design
      apply: {{ manifests: [{ROOT}/scenarios/design/crd.yaml, {ROOT}/scenarios/design-guards/keep-data.yaml] }}
    - name: guarded
      request: {{ as: admin, method: DELETE, path: '{CRDS}/orders.shop.example.com?dryRun=All', until: {{ status: 403, atMost: 60s }} }}
  claims:
    - {{ id: guarded, statement: It is guarded., confirmed: guarded.status == 403, refuted: guarded.status != 403 }}
"
    );
    let file = sandbox.path().join("guarded.yaml");
    std::fs::write(&file, scenario).unwrap();
    let crds_after_run = |out: &str| {
        let args =
            ["--provider", "existing", "--context", "kab", "--allow-disruptive", "kab", "--out"];
        let mut kab = sandbox.kab(&[&["run", file.to_str().unwrap()], &args[..]].concat());
        kab.arg(sandbox.path().join(out)).env("KUBECONFIG", cluster.local.kubeconfig());
        let stderr = String::from_utf8(kab.output().unwrap().stderr).unwrap();
        (cluster.get(CRDS)["items"].as_array().unwrap().len(), stderr)
    };
    let (left, stderr) = crds_after_run("first");
    assert!(left == 0 && stderr.contains("confirmed: It is guarded"), "{stderr}");

    let group = "/apis/admissionregistration.k8s.io/v1";
    let rule = json!({ "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["DELETE"], "resources": ["customresourcedefinitions"] });
    let policy = json!({ "matchConstraints": { "resourceRules": [rule] }, "validations": [{ "expression": "false", "reason": "Forbidden" }] });
    let binding = json!({ "policyName": "theirs", "validationActions": ["Deny"] });
    for (kind, spec) in
        [("validatingadmissionpolicies", policy), ("validatingadmissionpolicybindings", binding)]
    {
        cluster.create(
            &format!("{group}/{kind}"),
            &json!({ "metadata": { "name": "theirs" }, "spec": spec }),
        );
    }
    let (left, stderr) = crds_after_run("second");
    assert!(left > 0 && stderr.contains("with binding 'theirs'"), "{stderr}");
}
