//! Runs some scenarios of the manual.

use std::fs;

use kab_evidence::record::Verdict;
use kab_test_needs::needs;

use super::shared_cluster::SharedCluster;
use crate::common::{KabProcess, Sandbox, assert_exit};
use crate::slow::manual::example_files;

/// Runs `scenario` of the manual, in `cluster` or else on a new control plane, and expects that every claim is confirmed.
fn run(sandbox: &Sandbox, scenario: &str, extra_args: &[&str], cluster: Option<&SharedCluster>) {
    let out = sandbox.out();
    let args =
        [&["run", scenario, "--seed", "1", "--out", out.to_str().unwrap()], extra_args].concat();
    let ended = sandbox.repeat_if_late(|| {
        let mut kab = sandbox.kab(&args);
        kab.current_dir(sandbox.path());
        if let Some(cluster) = cluster {
            cluster.select(&mut kab);
        }
        KabProcess::start(kab).wait()
    });
    let record = sandbox.completed_record(&ended);
    assert!(!record.verdicts.is_empty());
    let confirmed = record.verdicts.iter().all(|verdict| verdict.verdict == Verdict::Confirmed);
    assert!(confirmed, "{:#?}\n{}", record.verdicts, ended.stderr);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
}

#[needs(variants)]
#[test]
fn the_smallest_scenario_runs() {
    let sandbox = example_files();
    run(&sandbox, "smallest.yaml", &[], None);
}

/// Uses two workers, which learn about the CRD only from the coordinator's messages.
#[test]
fn a_custom_crd_runs_and_is_evaluated_again_without_its_manifest() {
    let sandbox = example_files();
    run(&sandbox, "coupons.yaml", &["--workers", "2"], Some(&SharedCluster::take()));
    fs::remove_file(sandbox.path().join("coupon-crd.yaml")).unwrap();
    let before = sandbox.record().verdicts;
    let output = sandbox.output(&["report", sandbox.out().to_str().unwrap()]);
    assert_exit(&output, 0);
    assert_eq!(sandbox.record().verdicts, before);
}
