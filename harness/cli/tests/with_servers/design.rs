//! Operates the recommended design, as its manual says and as its users might by mistake.

use std::process::Command;

use kab_test_needs::needs;

use super::existing::Cluster;
use crate::common::{Sandbox, assert_exit};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

#[test]
fn no_operation_loses_an_order_or_hangs() {
    let sandbox = Sandbox::new();
    let out = sandbox.out();
    assert_exit(&sandbox.output(&["run", "design-operations", "--out", out.to_str().unwrap()]), 0);
}

/// The scenario names each file, so it would not notice a guard in the application's folder.
#[needs(kubectl)]
#[test]
fn the_folder_of_the_application_contains_no_guard() {
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    let errors = |args: &str| {
        let mut kubectl = Command::new("kubectl");
        kubectl
            .args(args.split(' '))
            .current_dir(ROOT)
            .env("KUBECONFIG", cluster.local.kubeconfig());
        String::from_utf8(
            kubectl.env("KUBECACHEDIR", sandbox.path().join("cache")).output().unwrap().stderr,
        )
        .unwrap()
    };
    assert_eq!(errors("apply -f scenarios/design-guards/ -f scenarios/design/"), "");
    let is_rejected = |args| errors(args).contains("would delete all its objects");
    // The API server loads a new policy in the background.
    assert!((0..1000).any(|_| is_rejected("delete --dry-run=server -f scenarios/design/crd.yaml")));
    assert!((0..2).all(|_| is_rejected("delete --recursive -f scenarios/design/")));
    let policies =
        cluster.get("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings");
    assert_eq!(policies["items"].as_array().unwrap().len(), 4);
}
