//! Guards the results that hand-written sentences state. If a new publication fails here, rewrite the sentence.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use kab_evidence::record::Verdict::{self, Confirmed, Refuted};
use kab_report::publish::{Publication, RunData};
use kab_report::register::REGISTER;
use kab_verdict::cost::{CostModel, RULES, Shape, Workload};
use serde_json::Value;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const NEEDS: &str = "harness/report/src/needs/needs.yaml";
const RISKS: &str = "harness/report/src/register/register.yaml";
const CALCULATOR: &str = "harness/report/templates/case.html";

/// A file, words in it, a published run, and a claim that must have this verdict in some cell.
const VERDICTS: &[(&str, &str, &str, &str, Verdict)] = &[
    (
        NEEDS,
        "updates can still fill etcd",
        "published/etcd-quota-brownout",
        "updates-bypass-the-limits",
        Confirmed,
    ),
    (
        NEEDS,
        "A quota stops creates",
        "published/etcd-quota-brownout",
        "business-data-stop-the-cluster",
        Refuted,
    ),
    (
        NEEDS,
        "Encryption at rest only hides it",
        "published/data-exposure",
        "encryption-helps",
        Confirmed,
    ),
    (
        NEEDS,
        "slowed down another in every run",
        "published/tenant-against-tenant",
        "the-quiet-tenant-waits",
        Confirmed,
    ),
    (
        NEEDS,
        "its p99 stayed within 1 s",
        "published/design-remedies",
        "the-quiet-tenant-meets-the-objective",
        Confirmed,
    ),
    (
        NEEDS,
        "the other has no remedy",
        "published/design-remedies",
        "removing-finalizers-races",
        Confirmed,
    ),
    (
        NEEDS,
        "a separate run found violations",
        "consistency/consistency-kine",
        "history-is-violated",
        Confirmed,
    ),
    (
        RISKS,
        "kine on PostgreSQL lost acknowledged creates",
        "consistency/lost-creates",
        "creates-are-lost",
        Confirmed,
    ),
    (
        NEEDS,
        "a user who can deploy beside the application can read its objects",
        "published/indirect-access",
        "detours-work",
        Confirmed,
    ),
    (
        NEEDS,
        "An API server of its own protects the cluster from it, but has no quotas",
        "published/own-api-server",
        "the-quota-is-ignored",
        Confirmed,
    ),
    (
        CALCULATOR,
        "A second API server does not reduce the budget for a recovery",
        "published/rolling-restart-storm",
        "one-server-gets-all",
        Confirmed,
    ),
    (
        "docs/design.md",
        "The design also recovered from a crash under the published load",
        "published/design-bad-day",
        "it-recovers",
        Confirmed,
    ),
    (
        CALCULATOR,
        "the published load is only 25 writes/s with 20 watchers",
        "published/design-size-replicated",
        "the-load-is-carried",
        Confirmed,
    ),
    (
        CALCULATOR,
        "also in a rolling restart",
        "published/design-bad-day-rolling",
        "it-recovers",
        Confirmed,
    ),
    (
        "docs/update-loops.md",
        "This works only before etcd is full",
        "published/update-rate-limit",
        "first-aid-comes-too-late",
        Confirmed,
    ),
    (
        "docs/backup.md",
        "each status is missing",
        "published/cluster-loss",
        "exported-data-are-lost",
        Confirmed,
    ),
    (
        NEEDS,
        "A cache keeps only the reads working",
        "published/control-plane-outage",
        "writes-fail",
        Confirmed,
    ),
    (
        "README.md",
        "A full etcd also rejected",
        "published/etcd-quota-brownout",
        "business-data-stop-the-cluster",
        Confirmed,
    ),
    (
        "README.md",
        "the API server ran out of memory",
        "published/watch-storm",
        "a-crash-causes-more",
        Confirmed,
    ),
    (
        "README.md",
        "permissions that it did not need",
        "published/rbac-leak",
        "more-than-was-meant",
        Confirmed,
    ),
    (
        "README.md",
        "16 writers of one counter lost",
        "published/conflict-rate",
        "merge-patches-lose-updates",
        Confirmed,
    ),
    (
        "README.md",
        "PostgreSQL had the same problem",
        "published/conflict-rate",
        "blind-updates-are-lost-too",
        Confirmed,
    ),
    (
        NEEDS,
        "With 3,000, small compactions did no harm",
        "published/slow-disk",
        "an-ordinary-disk-is-too-slow",
        Refuted,
    ),
    (
        RISKS,
        "and streamed lists did not",
        "published/rolling-restart-storm",
        "a-server-runs-out",
        Refuted,
    ),
    (RISKS, "protects the Leases", "published/slow-disk-lease", "the-lease-is-lost", Refuted),
];

/// Limits that `needs.yaml`, the register, the calculator and `watch-fan-out` cite.
const LIMITS: [(&str, &str); 5] = [
    ("threshold-storm", "A problem from 16 watchers on; none at 10"),
    ("threshold-storm-streamed", "Kills for lack of memory: 0"),
    ("threshold-bytes", "a problem from 16,000 objects on; none at 10,000"),
    ("threshold-objects", "500,000"),
    ("threshold-watchers", "10/s: a problem from 6,800 watchers on; none at 5,600"),
];

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(ROOT).join(path)).unwrap()
}

fn run(folder: &str) -> RunData {
    RunData::read(&Path::new(ROOT).join("reports").join(folder)).unwrap().expect(folder)
}

#[test]
fn each_result_in_words_is_still_the_published_one() {
    for (file, words, folder, claim, verdict) in VERDICTS {
        assert!(read(file).contains(words), "{file} no longer says {words:?}; remove this guard");
        let verdicts = run(folder).evaluated_by(kab_verdict::reevaluate).record.verdicts;
        assert!(
            verdicts.iter().any(|found| found.claim == *claim && found.verdict == *verdict),
            "{file}: {words}"
        );
    }
    for (name, result) in LIMITS {
        assert!(
            read(&format!("reports/thresholds/{name}/report.md")).contains(result),
            "{name}: {result}"
        );
    }
}

#[test]
fn the_calculator_allows_little_more_cpu_and_recovery_time_than_the_tests_passed_with() {
    let proven = Workload {
        objects: 10_000.0,
        bytes: 989.0,
        fields: 7.0,
        writes: 100.0,
        subscribers: 80.0,
        ..Workload::default()
    };
    let cores = CostModel::published().predict(&proven).cores;
    assert!((1.05..=RULES.tested_cores).contains(&cores), "{cores}");
    let recovered = CostModel::published().predict(&Workload { subscribers: 50.0, ..proven });
    let seconds = RULES.time_of_recovery(recovered.restart.cpu, recovered.cores);
    assert!((90.0..=RULES.recovery_seconds).contains(&seconds), "{seconds}");
}

/// Prometheus cannot read `RULES`, so the alerts repeat their numbers.
#[test]
fn the_alerts_follow_the_rules_of_the_budgets() {
    let alerts = read("scenarios/design-monitoring/alerts.yaml");
    let number_after = |words: &str| -> f64 {
        let line = alerts.split_once(words).unwrap().1.lines().next().unwrap();
        let mut numbers = line.split('/').map(|number| number.trim().parse::<f64>().unwrap());
        numbers.next().unwrap() / numbers.product::<f64>()
    };
    let shares = [
        "/ max(control_plane:etcd_quota:bytes) >",
        "/ scalar(max(control_plane:apiserver_memory_limit:bytes)) >",
    ];
    assert_eq!(shares.map(number_after), [RULES.etcd_share, RULES.memory_share]);

    // The metrics do not show the shape of the objects, so the alert assumes those of `watch-storm`.
    let records = vec![serde_json::json!({ "sku": "12345678", "count": 10, "bin": "12" }); 250];
    let Shape { bytes, fields, structure } = Shape::of(&records.into());
    let objects = number_after("group_resource:custom_resource_relist:bytes >") / bytes / 100.0;
    let storm = Workload {
        objects,
        bytes,
        fields,
        subscribers: 100.0,
        structure: Some(structure),
        ..Workload::default()
    };
    let predicted = CostModel::published().predict(&storm);
    let ratio =
        RULES.time_of_recovery(predicted.restart.cpu, predicted.cores) / RULES.recovery_seconds;
    assert!((0.8..1.2).contains(&ratio), "{ratio}");
}

#[test]
fn a_report_says_if_its_suggested_command_lacks_the_settings_of_its_run() {
    for (name, has_settings) in [("postgresql-size", false), ("design-bad-day-rolling", true)] {
        for file in ["report.md", "report.html"] {
            let page = read(&format!("reports/published/{name}/{file}"));
            assert_eq!(page.contains("That uses the defaults"), has_settings, "{name}/{file}");
        }
    }
}

#[test]
fn each_row_of_the_register_has_the_problems_and_the_severity_of_its_runs() {
    let matrix: Value = serde_json::from_str(&read("reports/published/matrix.json")).unwrap();
    let rows: Vec<_> = matrix["parts"]
        .as_array()
        .unwrap()
        .iter()
        .flat_map(|part| part["rows"].as_array().unwrap())
        .collect();
    for risk in &REGISTER.risks {
        let runs = || {
            risk.runs.iter().map(|name| rows.iter().find(|row| row["name"] == *name).expect(name))
        };
        // That search meets its objective, and then raises the rate until the API server is overloaded.
        let shows_it = |row: &Value| row["tone"] == "bad" || row["name"] == "write-throughput";
        assert!(runs().all(|row| shows_it(row)), "{:?}", risk.runs);
        let worst =
            runs().map(|row| serde_json::from_value(row["severity"].clone()).unwrap()).min();
        assert_eq!(worst, Some(risk.severity), "{:?}", risk.runs);
    }
    assert!(REGISTER.risks.is_sorted_by_key(|risk| risk.severity));
    for row in rows.iter().filter(|row| row["severity"] == "critical" && row["partOf"].is_null()) {
        assert!(
            REGISTER.risks.iter().flat_map(|risk| &risk.runs).any(|run| row["name"] == *run),
            "{}",
            row["name"]
        );
    }
}

#[test]
fn each_warning_sign_exists() {
    let (alerts, checks) =
        (read("scenarios/design-monitoring/alerts.yaml"), read("docs/inspect.md"));
    let warnings =
        REGISTER.risks.iter().map(|risk| &risk.warning).chain(REGISTER.warnings.values());
    for name in warnings
        .flat_map(|warning| warning.split('`').skip(1).step_by(2))
        .filter(|name| !name.starts_with("kab "))
    {
        assert!(
            alerts.contains(&format!("alert: {name}\n"))
                || checks.contains(&format!("\n| `{name}` |")),
            "{name}"
        );
    }
    assert!(REGISTER.warnings.keys().all(|name| kab_scenario::catalogue::is_built_in(name)));
}

#[test]
fn the_durations_are_those_of_the_published_runs_and_a_night_fits_four_hours() {
    let mut seconds = BTreeMap::<_, BTreeMap<_, _>>::new();
    for suite in
        ["published", "details", "nodes", "thresholds", "consistency", "datastores", "upgrade"]
    {
        let record = Publication::read_record(&Path::new(ROOT).join("reports").join(suite))
            .unwrap()
            .unwrap();
        let of_suite = seconds.entry(record.suite).or_default();
        for entry in record.runs {
            let record = run(&format!("{suite}/{}", entry.name)).report.record.into_owned();
            let end = record.ended.unwrap().since(record.clock_of(record.last_part()).monotonic);
            of_suite.insert(entry.name, end.as_secs());
        }
    }
    let file = "harness/cli/src/commands/durations.json";
    let json = serde_json::to_string_pretty(&seconds).unwrap() + "\n";
    if std::env::var_os("UPDATE").is_some() {
        fs::write(Path::new(ROOT).join(file), &json).unwrap();
    }
    assert!(read(file) == json, "run `just regenerate`");
    let nightly = kab_scenario::suite::list_suite("nightly").unwrap();
    // Five minutes for a scenario that has no published run.
    let night: u64 =
        nightly.iter().map(|run| seconds["nightly"].get(&run.name).unwrap_or(&300)).sum();
    assert!(night < 240 * 60, "{night} s");
}
