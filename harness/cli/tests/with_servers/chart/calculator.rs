//! Follows the published calculator for a case that fits: installs its values, and runs its command.

use kab_evidence::record::Verdict;
use kab_lab::local::ComponentSpec;
use kab_test_needs::needs;

use super::{ROOT, shell_with_chart};
use crate::common::Sandbox;
use crate::with_servers::design_files::order;
use crate::with_servers::existing::Cluster;

#[path = "../../../../test-needs/src/chromium.rs"]
mod chromium;

/// Returns the calculator's page after it has answered `case`.
fn page(case: &str) -> String {
    // Ubuntu's Chromium is a snap, which has a `/tmp` of its own.
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let browser = chromium::find(&|name| std::env::var(name).ok()).unwrap();
    let url = format!("file://{ROOT}/reports/published/calculator.html?{case}");
    let output = chromium::headless(&browser, folder.path()).args(["--dump-dom", &url]).output();
    String::from_utf8(output.unwrap().stdout).unwrap()
}

fn between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    page.split_once(start).unwrap().1.split_once(end).unwrap().0
}

#[needs(chromium, helm, kubectl)]
#[test]
fn its_values_install_the_guards_the_priority_level_and_the_quota() {
    let page = page(
        "objects=1&size=2&writes=1&subscribers=3&queued=on&crd=orders.shop.example.com&namespace=no",
    );
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, Some(ComponentSpec::default()));
    let shell = shell_with_chart(&sandbox, &cluster);
    let values = between(&page, r#"<pre id="values">"#, "</pre>");
    std::fs::write(sandbox.path().join("guards.yaml"), values).unwrap();
    shell.succeeds("kubectl apply -f scenarios/design/crd.yaml; kubectl create namespace no");
    let helm = format!("helm install{}", between(&page, "<code>helm install", "</code>"));
    shell.succeeds(&helm);
    shell.succeeds(&helm.replace("install", "upgrade"));

    shell.await_error("kubectl delete crd orders.shop.example.com --dry-run=server", "keep-crds");
    shell.succeeds("kubectl get prioritylevelconfiguration shop.example.com-lists");
    let quota = shell.succeeds("kubectl get quota -n no -o jsonpath={.items[0].spec.hard}");
    assert!(quota.contains(r#""count/orders.shop.example.com":"2""#), "{quota}");
    shell.await_success("kubectl create -n default -f -", &order("outside").to_string());
}

#[needs(chromium)]
#[test]
fn its_command_confirms_a_case_that_fits() {
    let page = page("objects=300&size=2&writes=1&subscribers=3&queued=on&managed=on&memory=2");
    assert!(page.contains(r#"class="status">Yes<"#));
    let command = between(&page, r#"<pre id="command">kab run "#, "</pre>");
    let sandbox = Sandbox::new();
    let output = sandbox.run_with_default_gc(&Vec::from_iter(command.split(' ')), &[]).wait();
    let record = sandbox.completed_record(&output);
    for claim in ["memory-suffices", "etcd-has-room", "it-recovers"] {
        let found = record.verdicts.iter().find(|found| found.claim == claim).unwrap();
        assert_eq!(found.verdict, Verdict::Confirmed, "{claim}: {}", output.stderr);
    }
}
