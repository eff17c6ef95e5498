//! The scenario of a stored run can have names and `--set` paths that kab no longer offers.

use kab_scenario::load::sha256;
use kab_scenario::model::Spec;
use kab_scenario::{Style, load, load_stored, load_text};

fn arguments(sets: &[&str]) -> Vec<String> {
    sets.iter().map(|set| (*set).to_owned()).collect()
}

fn stored(name: &str, sets: &[&str]) -> Spec {
    let (text, _) = load(name, &[]).unwrap().stored();
    let loaded = load_stored(text.clone(), &arguments(sets), &sha256(&text)).unwrap();
    assert_eq!(loaded.sets, sets);
    loaded.scenario.spec
}

fn new(name: &str, sets: &[&str]) -> Option<Spec> {
    Some(load(name, &arguments(sets)).ok()?.scenario.spec)
}

#[test]
fn only_a_stored_run_may_have_a_path_that_has_moved() {
    let old = ["steps.fill3.seed.count=7"];
    let current = new("defrag-stall", &["steps.more.seed.count=7"]);
    assert_eq!(Some(stored("defrag-stall", &old)), current);
    assert_eq!(new("defrag-stall", &old), None);
}

#[test]
fn a_stored_run_skips_its_dead_paths_and_keeps_the_others() {
    // The file has the first of these paths, but neither the field nor the axis.
    let live = [
        "steps.noLists.load.mix.get=9",
        "steps.noLists.load.retries=2",
        "matrix.gets.path=steps.noLists.load.mix.update",
        "matrix.gets.values=[1, 2]",
    ];
    let expected = new("read-mix", &live).unwrap();
    // A step that is gone, a step with another verb, and an axis that is gone.
    for dead in ["steps.gone.load.rate=5/s", "steps.lists.seed.count=5", "matrix.old.values=[1]"] {
        let all = [&[dead][..], &live].concat();
        assert_eq!(stored("read-mix", &all), expected, "{dead}");
        assert_eq!(new("read-mix", &all), None, "{dead}");
    }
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
