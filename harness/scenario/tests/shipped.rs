//! Tests the built-in scenarios and suites: each can be planned, and each risk has all the fields
//! that reports show.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{LazyLock, OnceLock};

use kab_scenario::measure::Declared;
use kab_scenario::model::Headline;
use kab_scenario::{LoadedSuite, Plan, load_suite};

const SCENARIOS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios");

/// The names of the YAML files in `folder`.
fn names(folder: &Path) -> BTreeSet<String> {
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let yaml = files.filter(|path| path.extension().is_some_and(|e| e == "yaml"));
    yaml.map(|path| path.file_stem().unwrap().to_str().unwrap().to_owned()).collect()
}

/// Loads the suite once for all tests.
fn built_in_suite(name: &str) -> &'static LoadedSuite {
    static SUITES: LazyLock<BTreeMap<String, OnceLock<LoadedSuite>>> = LazyLock::new(|| {
        let names = names(&Path::new(SCENARIOS).join("suites"));
        names.into_iter().map(|name| (name, OnceLock::new())).collect()
    });
    SUITES[name].get_or_init(|| {
        load_suite(name, &[], &[])
            .unwrap_or_else(|errors| panic!("{}", errors.render(kab_scenario::Style::Plain)))
    })
}

#[test]
fn every_risk_has_its_evidence_its_arms_and_a_control() {
    // Scenarios that need containers or an operator, take hours, or compare databases have their
    // own suites.
    let suites = [
        "nightly",
        "details",
        "nodes",
        "operator",
        "your-crd",
        "thresholds",
        "datastores",
        "consistency",
        "quick",
        "large-machine",
        "sizes",
        "size-limits",
        "long-run",
    ]
    .map(built_in_suite);
    let runs = || suites.iter().flat_map(|suite| &suite.runs);
    let mut errors = Vec::new();
    for run in runs() {
        let spec = &run.loaded.scenario.spec;
        let mut require = |what: &str, present: bool| {
            if !present {
                errors.push(format!("{} has no {what}", run.name));
            }
        };
        require("plan", Plan::new(&run.loaded, 1).is_ok());
        require(
            "`problem` in each claim",
            spec.claims.iter().all(|c| c.control || c.problem.is_some()),
        );
        let has_direction = |headline: &Headline| {
            let mut values = headline.overrides.values().chain([&headline.value]);
            headline.better.is_some()
                || values.all(|value| Declared::of(spec).better(value).is_some())
        };
        require("`better` in its headline", spec.headline.iter().all(has_direction));
        if spec.risk.is_none() {
            continue;
        }
        require("public evidence", !spec.evidence.is_empty() || spec.documented.is_some());
        require("mitigation", spec.mitigation.is_some());
        let is_finding = spec.documented.is_none() && spec.part_of.is_none();
        let is_whole = run.loaded.sets.is_empty();
        let has_baseline = spec.systems.contains(&kab_scenario::model::System::Conventional);
        require("severity", !is_finding || spec.severity.is_some());
        require(
            "baseline",
            !(is_finding && is_whole) || has_baseline || spec.no_baseline.is_some(),
        );
        require(
            "known `partOf`",
            spec.part_of.as_deref().is_none_or(kab_scenario::catalogue::is_built_in),
        );
        require("control", spec.claims.iter().any(|claim| claim.control));
        require("claim of the risk first", spec.claims.first().is_some_and(|c| !c.control));
    }
    assert_eq!(errors, Vec::<String>::new());

    let run: BTreeSet<String> =
        runs().map(|run| run.loaded.scenario.metadata.name.clone()).collect();
    let left_out: Vec<_> = names(Path::new(SCENARIOS)).difference(&run).cloned().collect();
    assert_eq!(left_out, Vec::<String>::new(), "every scenario is in a suite");
}

#[test]
fn every_suite_can_be_run() {
    for name in &names(&Path::new(SCENARIOS).join("suites")) {
        let suite = built_in_suite(name);
        assert!(!suite.runs.is_empty());
        assert_eq!(&suite.suite.metadata.name, name);
    }
}

#[test]
fn a_suite_leaves_out_what_servers_in_containers_cannot_do() {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    let text = "{apiVersion: kab.dev/v1alpha1, kind: Suite, metadata: {name: a, summary: b}, \
                spec: {parts: [{title: c, run: [{scenario: watch-is-not-a-log}]}]}}";
    std::fs::write(&file, text).unwrap();
    let sets = ["servers.in=containers".to_owned()];
    let suite = load_suite(file.path().to_str().unwrap(), &sets, &[]).unwrap();
    assert!(suite.left_out[0].to_string().contains("leaves out `steps.databaseRestarted`"));
    assert!(suite.runs.iter().any(|run| run.name == "watch-is-not-a-log"));
}

#[test]
fn a_suite_runs_what_the_provider_can_do() {
    let sets = |provider: &str| {
        ["provider", "context", "allowDisruptive"].map(|key| match key {
            "provider" => format!("cluster.provider={provider}"),
            key => format!("cluster.{key}=mine"),
        })
    };
    let cores =
        "matrix.cores={path: cluster.apiserver, values: [{cpus: 1}, {}], names: [one, all]}";
    let cores = [cores.to_owned()];
    let suite = load_suite("thresholds", &[&sets("existing")[..], &cores].concat(), &[]).unwrap();
    let names: Vec<_> = suite.runs.iter().map(|run| run.name.as_str()).collect();
    assert!(
        names.contains(&"threshold-list") && !names.contains(&"threshold-restart"),
        "{names:?}"
    );
    let cells = |suite: &LoadedSuite, name: &str| {
        let run = suite.runs.iter().find(|run| run.name == name).unwrap();
        Plan::new(&run.loaded, 1).unwrap().cells.len()
    };
    let whole = load_suite("thresholds", &cores, &[]).unwrap();
    // kab cannot give the API server of another cluster one core only.
    assert_eq!(cells(&suite, "threshold-writes") * 2, cells(&whole, "threshold-writes"));
    let left_out: Vec<_> = suite.left_out.iter().map(ToString::to_string).collect();
    let has_warning = |what: &str| left_out.iter().any(|one| one.ends_with(what));
    assert!(
        has_warning("leaves out `threshold-restart`") && has_warning("leaves out `cores` = one"),
        "{left_out:?}"
    );
    assert!(whole.left_out.is_empty());
    let lines = suite.left_out_lines();
    let omitted = |line: &&String| line.ends_with("leaves out `threshold-restart`");
    assert_eq!(lines.iter().filter(omitted).count(), 1, "{lines:#?}");
    assert!(lines.iter().all(|line| line.lines().count() == 1), "{lines:#?}");
    // Without `--allow-disruptive`, the suite fails instead of skipping steps: the user must
    // decide.
    assert!(load_suite("thresholds", &sets("existing")[..2], &[]).is_err());
}

#[test]
fn only_some_requests_of_a_history_are_writes() {
    let cost = |requests: &str| {
        let sets =
            ["systems=[hardened]".into(), format!("steps.record.history.requests={requests}")];
        let loaded = kab_scenario::load("consistency", &sets).unwrap();
        let cost = Plan::new(&loaded, 1).unwrap().cost();
        cost.writes * 100 / cost.requests
    };
    assert_eq!((cost("all"), cost("creates")), (60, 100));
}

#[test]
fn kind_runs_every_nightly_scenario_with_one_etcd_and_one_api_server() {
    let names = |suite: &LoadedSuite| -> BTreeSet<String> {
        suite.runs.iter().map(|run| run.name.clone()).collect()
    };
    let kind = names(&load_suite("nightly", &["cluster.provider=kind".to_owned()], &[]).unwrap());
    let local = names(built_in_suite("nightly"));
    let several = [
        "consistency",
        "crash-durability-of-three",
        "defrag-stall",
        "design-bad-day-rolling",
        "design-faults",
        "design-quota-cost",
        "design-remedies",
        "design-size-replicated",
        "no-multi-region",
        "quota-write-cost",
        "rolling-restart-storm",
        "stale-cache-delete",
        "stale-reads",
    ];
    let only_local: Vec<_> = local.difference(&kind).collect();
    assert!(only_local.iter().all(|name| several.contains(&name.as_str())), "{only_local:?}");
}

#[test]
fn the_nightly_suite_includes_the_five_families() {
    let nightly = built_in_suite("nightly");
    for family in ["load", "etcd", "watches", "rbac", "conflicts"] {
        let mut runs = kab_scenario::suite::list_suite(family).unwrap();
        runs.retain(|run| !nightly.moved.contains_key(&run.name));
        let part = nightly.runs.iter().filter(|run| run.part == runs[0].part);
        assert!(part.map(|run| &run.name).eq(runs.iter().map(|run| &run.name)), "{family}");
    }
}

#[test]
fn a_part_needs_scenarios_and_includes_only_one_level() {
    for (part, reason) in
        [("{title: c}", "no scenario"), ("{title: c, suite: nightly}", "includes a suite itself")]
    {
        let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
        let head = "apiVersion: kab.dev/v1alpha1\nkind: Suite\nmetadata: {name: a, summary: b}";
        std::fs::write(&file, format!("{head}\nspec: {{parts: [{part}]}}")).unwrap();
        let error = load_suite(file.path().to_str().unwrap(), &[], &[]).unwrap_err();
        let error = error.render(kab_scenario::Style::Plain);
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn an_unknown_name_suggests_its_family() {
    for (name, meant) in [
        ("rbac", "`suite:rbac`"),
        ("etcd-size", "`suite:etcd`"),
        ("conflict", "`suite:conflicts`"),
        ("watch-storms", "`watch-storm`"),
        ("your-crd", "`suite:your-crd`"),
    ] {
        let error = kab_scenario::load(name, &[]).unwrap_err().render(kab_scenario::Style::Plain);
        assert!(error.contains(&format!("did you mean {meant}, ")), "{error}");
    }
}

#[test]
fn an_unknown_suite_suggests_names_that_can_be_run() {
    for (name, meant) in
        [("watch", "`suite:watches`"), ("quik", "`suite:quick`"), ("quickstart", "`quickstart`")]
    {
        let error = load_suite(name, &[], &[]).unwrap_err().render(kab_scenario::Style::Plain);
        assert!(error.contains(&format!("did you mean {meant}, `suite:")), "{error}");
    }
}

#[test]
fn a_parameter_reaches_the_members_that_have_it_and_has_one_default() {
    let suite = load_suite("your-crd", &["quota=1GiB".to_owned()], &[]).unwrap();
    let changed = suite.runs.iter().filter(|run| !run.loaded.sets.is_empty());
    assert_eq!(Vec::from_iter(changed.map(|run| &run.name)), ["your-crd-etcd"]);
    let mut defaults = BTreeSet::new();
    for (name, parameter) in suite.runs.iter().flat_map(|run| &run.loaded.scenario.spec.parameters)
    {
        defaults.insert((name, parameter.default.to_string()));
    }
    assert_eq!(defaults.len(), 6, "{defaults:?}");
}
