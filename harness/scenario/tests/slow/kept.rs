//! Backward compatibility: the scenarios, suites and arguments of earlier versions, stored in
//! `tests/kept`, must still load and plan.

use std::path::PathBuf;

use kab_scenario::model::Spec;
use kab_scenario::suite::list_suite;
use kab_scenario::{Plan, Style, load, load_suite, load_text};
use kab_test_needs::needs;

#[needs(variants)]
#[test]
fn old_scenarios_can_be_planned() {
    let kept = PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kept"));
    let mut planned = 0;
    for folder in [kept.clone(), kept.join("must-find"), kept.join("e29a8d0"), kept.join("cfd0910")]
    {
        for file in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if file.extension().is_none_or(|extension| extension != "yaml") {
                continue;
            }
            let path = file.to_str().unwrap();
            let loaded = load(path, &[]);
            let loaded = loaded.unwrap_or_else(|errors| panic!("{}", errors.render(Style::Plain)));
            assert!(Plan::new(&loaded, 1).is_ok(), "{path}");
            planned += 1;
        }
    }
    assert_eq!(planned, 68);
}

#[needs(variants)]
#[test]
fn old_suites_can_be_planned() {
    for name in [
        "nightly",
        "nodes",
        "quick",
        "nightly-e29a8d0",
        "thresholds",
        "datastores",
        "upgrade",
        "consistency",
        "operator",
    ] {
        let file = format!("{}/tests/kept/suites/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
        let suite = load_suite(&file, &[], &[]);
        let suite = suite.unwrap_or_else(|errors| panic!("{}", errors.render(Style::Plain)));
        assert!(!suite.runs.is_empty());
        for run in &suite.runs {
            Plan::new(&run.loaded, 1).unwrap();
        }
    }
}

fn lines_of(file: &str) -> Vec<String> {
    let path = format!("{}/tests/kept/{file}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap();
    text.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
}

#[test]
fn suites_keep_their_members_and_only_the_night_leaves_some_to_another() {
    let names = |suite| Vec::from_iter(list_suite(suite).unwrap().into_iter().map(|run| run.name));
    let details = names("details");
    let lines = lines_of("88e403d8/members.txt");
    for (suite, members) in lines.iter().map(|line| line.split_once(' ').unwrap()) {
        let current = names(suite);
        for member in members.split(' ').map(str::to_owned) {
            let has_moved = suite == "nightly" && details.contains(&member);
            assert_eq!(current.contains(&member), !has_moved, "{member} in suite:{suite}");
        }
    }
}

/// Each line of this file in `kept` is a built-in scenario and its `--set` arguments.
fn assert_planned(file: &str) {
    let errors: String = lines_of(file).iter().filter_map(|line| why_not_planned(line)).collect();
    assert!(errors.is_empty(), "{errors}");
}

fn why_not_planned(line: &str) -> Option<String> {
    let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
    let why = match load(&words[0], &words[1..]) {
        Ok(loaded) => Plan::new(&loaded, 1).err()?.to_string(),
        Err(errors) => errors.render(Style::Plain),
    };
    Some(format!("{line}: {why}\n"))
}

#[test]
fn old_documented_arguments_can_be_planned() {
    assert_planned("e29a8d0/arguments.txt");
    assert_planned("cfd0910/arguments.txt");
    assert!(why_not_planned("quickstart steps.fill3.seed.count=1").is_some());
}

#[needs(variants)]
#[test]
fn scenarios_still_support_their_providers() {
    assert_planned("e29a8d0/providers.txt");
}

#[test]
fn moved_paths_are_translated_only_for_current_scenarios() {
    let steps = |name: &str, set: &str| load(name, &[set.to_owned()]).unwrap().scenario.spec.steps;
    let (old, new) = ("steps.fill3.seed.count=7", "steps.more.seed.count=7");
    assert_eq!(steps("defrag-stall", old), steps("defrag-stall", new));
    let old_file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kept/defrag-stall.yaml");
    assert_ne!(steps(old_file, old), steps(old_file, "tier=quick"));
}

/// A scenario with each name that was replaced, and the same with the new ones.
#[test]
fn old_names_mean_the_same() {
    let text = |names: [&str; 11]| {
        let [exits, state, pause, resume, request, scan, dropped, cores, passed, failed, away] =
            names;
        format!(
            "apiVersion: kab.dev/v1alpha1\nkind: Scenario\nmetadata: {{ name: names, summary: Names }}\n\
             spec:\n  question: Old or new?\n  systems: [hardened]\n  {exits}: [webhook]\n  \
             cluster: {{ etcd: {{ members: 3 }} }}\n  steps:\n  \
             - {{ name: listen, subscribe: {{ client: raw, count: 1 }} }}\n  \
             - {{ name: halt, fault: {{ {pause}: webhook }} }}\n  \
             - {{ name: go, fault: {{ {resume}: webhook }} }}\n  \
             - {{ name: mend, fault: {{ node: {{ name: etcd-1, becomes: {state} }} }} }}\n  \
             - {{ name: write, load: {{ rate: 10/s, duration: 10s }} }}\n  \
             - {{ name: most, search: {{ rate: {{ from: 1/s, upTo: 9/s }}, hold: ops.{dropped} == 0 }} }}\n  \
             - {{ name: ask, {request}: {{ path: /api/todo }} }}\n  \
             - {{ name: find, {scan}: {{ find: 4929-1204-8812 }} }}\n  claims:\n  \
             - id: some\n    statement: Some.\n    needs: [host.{cores} < 0.3, write.ops.{dropped} == 0]\n    \
               confirmed: most.capacity.{passed} > 1.0 && watch.{away}.p99 < duration('1s')\n    \
               refuted: most.capacity.{failed} <= 1.0\n"
        )
    };
    let loaded = |names, set: &str| {
        let loaded = load_text("names.yaml", text(names), None, &[set.to_owned()]);
        loaded.unwrap_or_else(|errors| panic!("{}", errors.render(Style::Plain))).scenario.spec
    };
    let old = [
        "mayDie",
        "cut",
        "stop",
        "continue",
        "attempt",
        "canary",
        "missed",
        "foreignCores",
        "held",
        "broke",
        "away",
    ];
    let new = [
        "toleratedExits",
        "isolated",
        "pause",
        "resume",
        "request",
        "scanFiles",
        "dropped",
        "backgroundCores",
        "passed",
        "failed",
        "disconnected",
    ];
    let (old, new) =
        (loaded(old, "steps.ask.request.repeat=3"), loaded(new, "steps.ask.attempt.repeat=3"));
    // The objective of a search is kept as it was written.
    let others = |spec: &Spec| {
        spec.steps.iter().filter(|step| step.name != "most").cloned().collect::<Vec<_>>()
    };
    assert_eq!(others(&old), others(&new));
    assert_eq!(old.tolerated_exits, new.tolerated_exits);
}
