//! Runs generated scenarios on one control plane, to find the steps and options that do not work together. If the dry run
//! accepts a scenario, its run must complete, and kab's counts must equal those in etcd's history.
//!
//! kab uses that control plane as an existing cluster, so steps that stop or restore servers are in `what-happened.yaml`.

mod counts;
mod history;
mod permissions;
mod rules;
mod steps;

use std::collections::BTreeSet;
use std::process::{Command, Output, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use kab_evidence::record::{RunRecord, RunState};
use kab_test_needs::needs;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use rustix::process::Signal;
use serde_json::{Value, json};

use self::counts::{Count, expected, groups, lost_share, marker};
use self::steps::{Case, Objects, Step, any_case, yaml};
use super::existing::Cluster;
use crate::common::{Sandbox, is_send_delay, kill, validity_problems};

const SEEDED_CASES: u32 = 1;
const RUN_TIMEOUT: Duration = Duration::from_secs(300);

/// Without `PROPTEST_CASES`, a test runs this many cases, always the same ones.
fn config(seeded_cases: u32) -> Config {
    let mut config = Config::default();
    if std::env::var_os("PROPTEST_CASES").is_none() {
        config.cases = seeded_cases;
        config.rng_seed = RngSeed::Fixed(1);
    }
    config
}

/// Combinations that have failed before.
fn known_cases() -> [Case; 2] {
    let step = |name, verb, options: &str| Step::new(name, verb, yaml(&format!("{{ {options} }}")));
    let load = |name, options: &str| {
        step(
            name,
            "load",
            &format!(
                "via: apiserver, arrivals: {{ closed: {{ clients: 1, until: {{ operations: 5 }} }} }}, {options}"
            ),
        )
    };
    let todos = vec![
        step("fill", "seed", "count: 7, bulk: true, shares: 3"),
        step("listen", "subscribe", "count: 2, client: raw"),
        load("replace", "mix: { update: 1 }, keys: { of: fill }, workers: 2"),
        load("thin", "mix: { delete: 1 }, keys: { of: fill, pick: sequential }"),
        load(
            "hot",
            "mix: { patch: 1, delete: 1 }, keys: { of: fill, pick: { hot: { keys: 3, share: 0.5 } } }",
        ),
    ];
    let fans = vec![
        step("listen", "subscribe", "count: 2, client: raw, allNamespaces: true"),
        step("fill", "seed", "count: 6, namespaces: 3"),
        load("statuses", "resource: status, mix: { patch: 1 }, keys: { of: fill }, namespaces: 3"),
        step(
            "inSpec",
            "contend",
            "strategy: put, writers: [2], for: 100ms, counter: { field: spec.speed }",
        ),
        step(
            "inStatus",
            "contend",
            "strategy: jsonPatch, writers: [2], for: 100ms, counter: { field: status.speed }",
        ),
    ];
    [
        Case::new(Objects::Todos { system: "hardened" }, todos),
        Case::new(Objects::Fans { scope: "Namespaced" }, fans),
    ]
}

fn scenario(case: &Case) -> Value {
    let create = |step: &str, name: &str| {
        let object =
            json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name } });
        json!({ "name": step, "apply": { "manifests": [object] } })
    };
    let mut steps = vec![create("model", "model-000"), create("mark", &marker(0))];
    for (index, group) in groups(case).enumerate() {
        steps.extend(group.iter().map(Step::to_json));
        steps.push(create(&format!("mark{index}"), &marker(index + 1)));
    }
    // The record has each measurement that a claim reads.
    let paths =
        expected(case, &[]).into_iter().flat_map(|count| [count.added, count.subtracted].concat());
    let claims = BTreeSet::from_iter(paths).into_iter().enumerate().map(|(index, path)| {
        json!({ "id": format!("c{index}"), "statement": path, "confirmed": format!("{path} >= 0"), "refuted": format!("{path} < 0") })
    });
    let mut spec = case.setup();
    spec["question"] = "Are the counts right?".into();
    spec["steps"] = steps.into();
    spec["claims"] = claims.collect();
    json!({ "apiVersion": "kab.dev/v1alpha1", "kind": "Scenario", "metadata": { "name": "generated", "summary": "Generated" }, "spec": spec })
}

fn mismatch(count: &Count, record: &RunRecord) -> Option<String> {
    let value = |path: &String| {
        let text =
            record.verdicts.iter().find_map(|verdict| verdict.measurements.get(path)).unwrap();
        // A load may never draw one of its kinds of operations.
        if text == "no data" { 0 } else { text.replace(',', "").parse::<i64>().unwrap() }
    };
    let Count { added, subtracted, in_etcd } = count;
    // If a load drew a single kind, kab has no counts by kind.
    if let Some((step, _)) = added.first().and_then(|path| path.split_once(".kinds.")) {
        let measured = record.verdicts.iter().flat_map(|verdict| &verdict.measurements);
        let mut by_kind = measured.filter(|(path, _)| path.starts_with(&format!("{step}.kinds.")));
        if by_kind.all(|(_, text)| text == "no data") {
            return None;
        }
    }
    let by_kab = added.iter().map(value).sum::<i64>() - subtracted.iter().map(value).sum::<i64>();
    (by_kab != *in_etcd)
        .then(|| format!("{added:?} less {subtracted:?} is {by_kab}, but etcd shows {in_etcd}"))
}

/// Interrupts a run that hangs, so that it cleans up and the search continues.
fn output_or_interrupt(mut kab: Command) -> Output {
    let child = kab.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let pid = child.id();
    let (sender, output) = mpsc::channel();
    std::thread::spawn(move || sender.send(child.wait_with_output().unwrap()));
    output.recv_timeout(RUN_TIMEOUT).unwrap_or_else(|_| {
        kill(pid, Signal::INT);
        output.recv().unwrap()
    })
}

/// Returns the faults of the run. The error is the dry run's reason for rejecting the case.
fn try_case(case: &Case, cluster: &Cluster) -> Result<Vec<String>, String> {
    let sandbox = Sandbox::new();
    let file = sandbox.path().join("generated.yaml");
    std::fs::write(&file, format!("{:#}", scenario(case))).unwrap();
    let run = |options: &[&str]| {
        let mut kab = sandbox.kab(&[
            "run",
            "--seed",
            "1",
            "--provider",
            "existing",
            "--context",
            "kab",
            "--allow-disruptive",
            "kab",
        ]);
        kab.arg(&file).args(options).env("KUBECONFIG", cluster.local.kubeconfig());
        let output = output_or_interrupt(kab);
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    if let (Some(2), reason) = run(&["--dry-run"]) {
        return Err(reason);
    }
    let start = history::revision(cluster);
    let (code, stderr) = run(&["--out", sandbox.out().to_str().unwrap()]);
    if !matches!(code, Some(0 | 3)) {
        return Ok(vec![format!("exit code {code:?}: {stderr}")]);
    }
    let record = sandbox.record();
    if record.state != RunState::Complete {
        return Ok(vec![format!("{:?}", record.state)]);
    }
    let history = history::changes(cluster, start, &marker(groups(case).count()));
    let mut faults: Vec<_> =
        expected(case, &history).iter().filter_map(|count| mismatch(count, &record)).collect();
    faults.extend(lost_share(&history).map(|key| format!("an update removed the share of {key}")));
    let problems = validity_problems(&record.cells[0]).filter(|problem| !is_send_delay(problem));
    faults.extend(problems.map(str::to_owned));
    Ok(faults)
}

/// Reports each failing case as it is, because shrinking would take seconds for each attempt.
#[needs(variants)]
#[test]
#[allow(clippy::print_stderr, reason = "a long search shows its progress")]
fn what_the_dry_run_accepts_runs_and_counts_right() {
    let config = config(SEEDED_CASES);
    let sandbox = Sandbox::new();
    let cluster = Cluster::start(&sandbox, None);
    cluster.create_default_account();
    let mut failures = 0;
    let mut report = |name: &str, case: &Case, faults: Vec<String>| {
        eprintln!("{name}: {faults:?}");
        if !faults.is_empty() {
            eprintln!("{}", scenario(case));
            failures += 1;
        }
    };
    for case in known_cases() {
        report("known case", &case, try_case(&case, &cluster).unwrap());
    }
    let mut runner = TestRunner::new(config.clone());
    for number in 1..=config.cases {
        let accepted = (0..30).find_map(|_| {
            let case = any_case().new_tree(&mut runner).unwrap().current();
            let faults = try_case(&case, &cluster).inspect_err(|reason| {
                eprintln!("rejected: {}", reason.trim().lines().next().unwrap_or_default());
            });
            Some((faults.ok()?, case))
        });
        let (faults, case) = accepted.expect("the dry run rejects nearly all cases");
        report(&format!("case {number}"), &case, faults);
    }
    assert_eq!(failures, 0, "the output has the scenario of each failure");
}
