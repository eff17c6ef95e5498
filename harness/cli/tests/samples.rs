//! Compatibility with what 7b0e2182 wrote: a suite with a repeated run, its pages, and the output of its commands.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use kab_lab::state::{LabRecord, SystemRecord};
use serde_json::Value;

use crate::common::{Sandbox, assert_exit, files_below};

const STORED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures/7b0e2182");

fn copy() -> Sandbox {
    let sandbox = Sandbox::new();
    assert_exit(&Command::new("cp").args(["-rT", STORED]).arg(sandbox.path()).output().unwrap(), 0);
    sandbox
}

fn stored(file: &str) -> String {
    fs::read_to_string(Path::new(STORED).join(file)).unwrap()
}

fn read(sandbox: &Sandbox, file: &str) -> String {
    fs::read_to_string(sandbox.path().join(file)).unwrap()
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

#[track_caller]
fn kab(sandbox: &Sandbox, line: &str) -> String {
    let output =
        sandbox.kab(&Vec::from_iter(line.split(' '))).current_dir(sandbox.path()).output().unwrap();
    assert_exit(&output, 0);
    String::from_utf8(output.stdout).unwrap()
}

fn fields(value: &Value, at: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::from([at.to_owned()]);
    for (name, field) in value.as_object().into_iter().flatten() {
        found.extend(fields(field, &format!("{at}/{name}")));
    }
    for item in value.as_array().into_iter().flatten() {
        found.extend(fields(item, &format!("{at}/*")));
    }
    found
}

#[track_caller]
fn assert_has_fields_of(file: &str, current: &str) {
    assert_eq!(
        &fields(&json(&stored(file)), "") - &fields(&json(current), ""),
        BTreeSet::new(),
        "{file}"
    );
}

#[test]
fn a_repeated_run_keeps_its_verdicts_and_its_fields() {
    let sandbox = copy();
    kab(&sandbox, "report suite");
    kab(&sandbox, "publish pages again");
    kab(&sandbox, "report pages/turnover");
    for file in
        ["suite/matrix.json", "suite/turnover/report.json", "suite/turnover/round-1/report.json"]
    {
        assert_has_fields_of(file, &read(&sandbox, file));
    }
    let [then, now] =
        [stored("suite/turnover/report.json"), read(&sandbox, "suite/turnover/report.json")]
            .map(|text| json(&text));
    for field in ["verdict", "rounds", "measurements"] {
        assert_eq!(then["record"]["verdicts"][0][field], now["record"]["verdicts"][0][field]);
    }
    assert_eq!(then["repeated"][0]["what"], now["repeated"][0]["what"]);
    assert_has_fields_of(
        "compare.json",
        &kab(&sandbox, "compare pages suite --json --fail-on regression"),
    );
    assert_has_fields_of("list.json", &kab(&sandbox, "list --json"));
}

#[test]
fn the_rate_and_the_times_of_a_load_are_combined_once() {
    let sandbox = copy();
    kab(&sandbox, "report suite/turnover");
    let report = json(&read(&sandbox, "suite/turnover/report.json"));
    let numbers = report["repeated"].as_array().unwrap();
    let names: Vec<_> = numbers.iter().map(|number| &number["what"]).collect();
    assert_eq!(names, ["Usual time", "Step turn, request rate", "Step turn, p99 response time"]);
    for round in [0, 1] {
        let own = json(&stored(&format!("suite/turnover/round-{}/report.json", round + 1)));
        let nanos = own["measurements"][0]["steps"][1]["response"]["p99"].as_f64().unwrap();
        let seconds = numbers[2]["cells"][0]["number"]["rounds"][round]["value"].as_f64().unwrap();
        assert!((seconds - nanos / 1e9).abs() < 1e-9);
    }
}

#[test]
fn exports_keep_their_columns_and_gauges() {
    let sandbox = copy();
    kab(&sandbox, "export suite");
    for file in files_below(&Path::new(STORED).join("csv")) {
        let current = read(&sandbox, &format!("suite/csv/{}", file.file_name().unwrap().display()));
        assert!(current.starts_with(fs::read_to_string(&file).unwrap().trim_end()), "{file:?}");
    }
    let gauges = kab(&sandbox, "export suite --prometheus");
    for line in stored("gauges.prom").lines().filter(|line| !line.starts_with('#')) {
        assert!(gauges.contains(line), "{line}");
    }
}

#[test]
fn an_inspection_keeps_its_fields() {
    let sandbox = copy();
    kab(
        &sandbox,
        "inspect inspect/next.yaml --against inspect/old.yaml --api-server=skip --out found",
    );
    assert_has_fields_of("inspect/inspection.json", &read(&sandbox, "found/inspection.json"));
}

#[test]
fn a_system_that_still_runs_can_be_found() {
    serde_json::from_str::<LabRecord>(&stored("kept/lab.json")).unwrap();
    assert!(
        serde_json::from_str::<SystemRecord>(&stored("kept/system.json")).unwrap().access.is_some()
    );
}
