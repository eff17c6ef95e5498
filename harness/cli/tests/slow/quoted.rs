//! Guards the results that hand-written sentences state. If a new publication fails here, rewrite the sentence.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use kab_evidence::record::Verdict;
use kab_report::publish::{Publication, RunData};
use kab_report::register::REGISTER;
use kab_test_needs::needs;
use kab_verdict::cost::{CostModel, RULES, Shape, Workload};
use kab_verdict::number::Number;
use serde::Deserialize;
use serde_json::Value;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// The format of `quoted.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Guards {
    verdicts: BTreeMap<String, Vec<Guard>>,
    setups: Vec<Setup>,
    limits: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Setup {
    words: String,
    scenario: String,
    has: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Guard {
    words: String,
    run: String,
    claim: String,
    verdict: Verdict,
}

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(ROOT).join(path)).unwrap()
}

/// Returns the run in this folder of `reports`, if there is one. All tests share what was read.
fn find_run(folder: &str) -> Option<Arc<RunData>> {
    static RUNS: Mutex<BTreeMap<String, Arc<RunData>>> = Mutex::new(BTreeMap::new());
    if let Some(run) = RUNS.lock().unwrap().get(folder) {
        return Some(Arc::clone(run));
    }
    let run = Arc::new(RunData::read(&Path::new(ROOT).join("reports").join(folder)).unwrap()?);
    RUNS.lock().unwrap().insert(folder.to_owned(), Arc::clone(&run));
    Some(run)
}

fn run(folder: &str) -> Arc<RunData> {
    find_run(folder).expect(folder)
}

fn guards() -> Guards {
    let yaml = kab_scenario::parse_yaml("quoted.yaml", read("harness/cli/tests/slow/quoted.yaml"));
    serde_json::from_value(yaml.unwrap()).unwrap()
}

fn setting<'a>(scenario: &'a Value, path: &str) -> Option<&'a Value> {
    path.split('.').try_fold(&scenario["spec"], |value, key| match value.as_array() {
        Some(items) => items.iter().find(|item| item["name"] == key),
        None => value.get(key),
    })
}

#[test]
fn each_setup_that_the_article_quotes_is_that_of_its_scenario_and_of_its_run() {
    let article = read("reports/published/README.md") + &read("reports/published/backends.svg");
    for Setup { words, scenario: name, has } in guards().setups {
        assert!(
            article.contains(&words),
            "the article no longer says {words:?}; remove this guard"
        );
        let as_it_ran = run(&format!("published/{name}")).scenario.clone();
        for text in [read(&format!("scenarios/{name}.yaml")), as_it_ran] {
            let scenario = kab_scenario::parse_yaml(&name, text).unwrap();
            for (path, value) in &has {
                assert_eq!(
                    setting(&scenario, path),
                    Some(value),
                    "{path} of {name} has changed; publish a new run, and rewrite {words:?}"
                );
            }
        }
    }
}

#[test]
fn each_result_in_words_is_still_the_published_one() {
    let Guards { verdicts, limits, .. } = guards();
    let mut evaluated = BTreeMap::new();
    for (file, guards) in &verdicts {
        for Guard { words, run: folder, claim, verdict } in guards {
            assert!(
                read(file).contains(words),
                "{file} no longer says {words:?}; remove this guard"
            );
            let verdicts = evaluated.entry(folder).or_insert_with(|| {
                run(folder).evaluated_by(kab_verdict::reevaluate).record.verdicts
            });
            let mut steady = verdicts.iter().filter(|found| found.varies().is_none());
            assert!(
                steady.any(|found| found.claim == *claim && found.verdict == *verdict),
                "{file}: {words}"
            );
        }
    }
    for (name, result) in &limits {
        assert!(
            read(&format!("reports/thresholds/{name}/report.md")).contains(result),
            "{name}: {result}"
        );
    }
}

#[test]
fn the_article_quotes_the_lead_with_delivery_of_the_benchmark() {
    let benchmark = read("reports/benchmark.md");
    let row = benchmark.lines().find(|line| line.starts_with("| creates per second |")).unwrap();
    let lead = row.rsplit(" | ").next().unwrap().split(' ').next().unwrap();
    assert!(read("reports/published/README.md").contains(&format!("falls to {lead} times")));
}

#[test]
fn the_answer_quotes_the_published_rate_of_creates() {
    let report = read("reports/published/write-throughput/report.md");
    let (_, headline) = report.split_once("latency objective for 6 s: **").unwrap();
    let (rate, _) = headline.split_once("/s").unwrap();
    let words = format!("accepted {rate} creates per second");
    assert!(read("README.md").contains(&words), "the answer in needs.yaml must say {words:?}");
    assert!(report.lines().next().unwrap().contains("about 5 times as many writes"));
    assert!(read("README.md").contains("about five times as many writes"));
}

#[test]
fn the_main_figures_are_from_several_rounds_of_a_commit_without_changes() {
    let families = kab_scenario::suite::list_suite("families").unwrap();
    let families = families.iter().map(|run| (format!("published/{}", run.name), 3));
    let others = [
        ("published/three-backends", 5),
        ("published/slow-disk", 3),
        ("published/end-users", 3),
        ("published/references", 3),
        ("published/retention", 3),
        ("size-limits/flat-4gb", 3),
        ("size-limits/flat-16gb", 3),
        ("size-limits/orders-4gb", 3),
        ("size-limits/orders-16gb", 3),
        ("size-limits/flat-4gb-streamed", 3),
        ("size-limits/flat-16gb-streamed", 3),
        ("size-limits/orders-4gb-streamed", 3),
        ("size-limits/orders-16gb-streamed", 3),
        ("size-limits/orders-16gb-more-streamed", 3),
        ("sizes/budgets-flat", 3),
        ("sizes/budgets-orders", 3),
        ("sizes/budgets-flat-streamed", 3),
        ("sizes/budgets-orders-streamed", 3),
    ];
    for (name, count) in families.chain(others.map(|(name, count)| (name.to_owned(), count))) {
        let rounds = run(&name).evaluated_by(|stored| stored.evaluation).rounds;
        let commits = rounds.into_iter().filter_map(|round| round?.record.kab_commit);
        assert!(commits.filter(|commit| commit.changed == Some(false)).count() >= count, "{name}");
    }
}

#[test]
fn the_calculator_allows_the_published_load_and_prints_what_its_runs_measured() {
    let [calm, restart] = ["published/design-size", "published/design-bad-day"].map(run);
    let measured =
        |run: &RunData, path| Number::at(path, &run.report.measurements[0]).unwrap().value.unwrap();
    let [load, load_of_restart] = [&calm, &restart].map(|run| Workload {
        objects: 10_000.0,
        bytes: 989.0,
        fields: 7.0,
        writes: measured(run, "write.rate.intended + cancel.rate.intended"),
        subscribers: measured(run, "watch.watchers"),
        streamed: true,
        priority_level: true,
        ..Workload::default()
    });
    let cores = CostModel::published().predict(&load).cores;
    assert!((cores..cores + 0.01).contains(&RULES.published_cores), "{cores}");
    let predicted = CostModel::published().predict(&load_of_restart);
    let figures = [
        format!("up to {cores:.2} "),
        format!(" {:.2} ", measured(&calm, "write.cost.cores")),
        format!("up to {:.0} s", predicted.restart.seconds),
        format!(" {:.0} s", measured(&restart, "write.watched.recovery.took")),
    ];
    for file in ["harness/report/templates/calculator/review.js", "reports/budgets.md"] {
        assert!(
            figures.iter().all(|figure| read(file).contains(figure)),
            "{file} must say {figures:?}"
        );
    }
}

#[test]
fn the_rules_allow_little_more_cpu_and_time_for_a_recovery_than_the_tests_passed_with() {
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
    // `design-bad-day` always recovered with 50 watchers, but not with 100.
    let is_quick = |subscribers: f64| {
        let load = Workload { subscribers, streamed: true, priority_level: true, ..proven };
        RULES.is_quick(&CostModel::published().predict(&load).restart)
    };
    assert_eq!([50.0, 60.0, 100.0].map(is_quick), [true, false, false]);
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
    let with_lists = CostModel::published().predict(&storm).restart;
    let streamed = CostModel::published().predict(&Workload { streamed: true, ..storm }).restart;
    for ratio in
        [with_lists.list_seconds / RULES.list_seconds, streamed.seconds / RULES.recovery_seconds]
    {
        assert!((0.8..1.2).contains(&ratio), "{ratio}");
    }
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

#[needs(variants)]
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
        (read("scenarios/design-monitoring/alerts.yaml"), read("docs/checks.md"));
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

#[needs(variants)]
#[test]
fn the_durations_are_those_of_the_published_runs_and_a_night_fits_its_job() {
    let mut seconds = BTreeMap::<_, BTreeMap<_, _>>::new();
    for (_, suite) in super::published::SUITES {
        let record = Publication::read_record(&Path::new(ROOT).join("reports").join(suite))
            .unwrap()
            .unwrap();
        let of_suite = seconds.entry(record.suite).or_default();
        for entry in record.runs {
            let Some(data) = find_run(&format!("{suite}/{}", entry.name)) else { continue };
            // The night runs one round.
            let record = &data.report.record;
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
    assert!(night <= 255 * 60, "{night} s");
}
