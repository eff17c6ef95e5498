//! Tests that kab detects each known defect of the original application.
//!
//! Each defect has a scenario whose claim must be refuted with the defect and confirmed without it. It runs on the
//! hardened system, where no other defect can be the cause, and also among all defects of the naive system.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use kab_backend::defect::Defect;
use kab_evidence::folder::RunFolder;
use kab_evidence::record::{RunState, Verdict};
use kab_test_needs::needs;

use super::existing::Cluster;
use super::shared_cluster::SharedCluster;
use crate::common::Sandbox;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/must-find");

/// The scenarios mostly wait, so they can run in parallel.
const MAX_CONCURRENT: usize = 3;

/// Returns each scenario file with the defect that its header comment names.
fn scenarios() -> Vec<(PathBuf, String)> {
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(FOLDER).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    let named = |file: PathBuf| {
        let text = std::fs::read_to_string(&file).unwrap();
        let line = text.lines().find(|line| line.starts_with("# Defect ")).unwrap();
        let defect = line.split('`').nth(1).unwrap().to_owned();
        (file, defect)
    };
    files.into_iter().map(named).collect()
}

#[test]
fn every_defect_has_a_scenario() {
    let found: BTreeSet<String> = scenarios().into_iter().map(|(_, defect)| defect).collect();
    let all: BTreeSet<String> = Defect::ALL.map(|(_, name, _)| name.to_owned()).into();
    assert_eq!(found, all);
}

/// Runs a scenario on `system`, with and without `defect`, in `cluster` or else on new control planes. The error lists
/// the wrong verdicts.
fn check_detection(
    file: &Path,
    defect: &str,
    system: &str,
    cluster: Option<&Cluster>,
) -> Result<(), String> {
    let sandbox = Sandbox::new();
    let out = sandbox.out();
    let matrix = format!("matrix.defect={{path: defects.{defect}, values: [true, false]}}");
    let mut kab = sandbox.kab(&["run", file.to_str().unwrap(), "--seed", "1"]);
    kab.args(["--system", system, "--set", &matrix, "--out"]).arg(&out);
    if let Some(cluster) = cluster {
        kab.args(["--provider=existing", "--context=kab", "--allow-disruptive=kab"]);
        kab.env("KUBECONFIG", cluster.local.kubeconfig());
    }
    let output = kab.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let record = RunFolder::open(&out).and_then(|folder| folder.read_record());
    let record = record.map_err(|error| format!("{error}\n{stderr}"))?;
    if record.state != RunState::Complete || record.cells.len() != 2 {
        return Err(format!("{:?} with {} cells\n{stderr}", record.state, record.cells.len()));
    }
    let mut wrong = Vec::new();
    for cell in &record.cells {
        let on = cell.axes["defect"] == true;
        if cell.defects.iter().any(|name| name == defect) != on {
            wrong.push(format!("{} was built with {:?}", cell.id, cell.defects));
        }
        let expected = if on { Verdict::Refuted } else { Verdict::Confirmed };
        let verdicts: Vec<_> = record.verdicts.iter().filter(|v| v.cell == cell.id).collect();
        if verdicts.is_empty() || verdicts.iter().any(|found| found.verdict != expected) {
            let found: Vec<_> = verdicts.iter().map(|v| (v.verdict, &v.reason)).collect();
            wrong.push(format!("{}: {expected} was expected, not {found:?}", cell.id));
        }
    }
    if wrong.is_empty() { Ok(()) } else { Err(format!("{}\n{stderr}", wrong.join("\n"))) }
}

fn start_cluster(sandbox: &Sandbox) -> Cluster {
    let cluster = Cluster::start(sandbox, None);
    cluster.create_default_account();
    cluster
}

#[needs(variants)]
#[test]
fn a_defect_of_the_webhook_and_one_of_the_informer_are_found() {
    let cluster = SharedCluster::take();
    for (file, defect) in [("fail-open.yaml", "failOpen"), ("no-retry.yaml", "noRetry")] {
        check_detection(&Path::new(FOLDER).join(file), defect, "hardened", Some(&cluster)).unwrap();
    }
}

/// Starting 30 control planes would take most of the time, so the scenarios share a few.
#[needs(nightly)]
#[test]
fn each_defect_is_found_in_the_hardened_system() {
    assert_all_detected("hardened", |sandbox| Some(start_cluster(sandbox)));
}

#[needs(both-systems)]
#[test]
fn each_defect_is_found_in_the_naive_system() {
    assert_all_detected("naive", |_| None);
}

fn assert_all_detected(system: &str, shared_cluster: fn(&Sandbox) -> Option<Cluster>) {
    // A kind cluster beside these control planes would starve on two cores.
    let _no_kind_test = Sandbox::with_containers();
    let scenarios = scenarios();
    let (next, failures) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    std::thread::scope(|scope| {
        for _ in 0..MAX_CONCURRENT {
            scope.spawn(|| {
                let sandbox = Sandbox::new();
                let cluster = shared_cluster(&sandbox);
                while let Some((file, defect)) = scenarios.get(next.fetch_add(1, Ordering::Relaxed))
                {
                    if let Err(why) = check_detection(file, defect, system, cluster.as_ref()) {
                        failures.lock().unwrap().push(format!("== {}: {why}", file.display()));
                    }
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
