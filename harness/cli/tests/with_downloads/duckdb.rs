//! Runs the SQL queries of `docs/data.md` on the tables of `kab export`.

use std::path::{Path, PathBuf};
use std::process::Command;

use kab_test_needs::needs;
use serde_json::Value;

use crate::common::{Sandbox, assert_exit};

const RUN: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures/version-2/quickstart");
const MANUAL: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/data.md");
const DUCKDB: &str = "duckdb==2.0.1";

/// Prints the rows of each query in the manual, as a line of JSON.
const QUERIES: &str = "
import duckdb, json, re, sys
for query in re.findall(r'```sql\\n(.*?)```', open(sys.argv[1]).read(), re.S):
    found = duckdb.sql(query)
    print(json.dumps([dict(zip(found.columns, row)) for row in found.fetchall()]))
";

/// Installs DuckDB for Python once, and returns its folder.
fn duckdb() -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(DUCKDB);
    let mut pip = Command::new("python3");
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--target"]);
    let found = folder.join("duckdb").is_dir()
        || pip.arg(&folder).arg(DUCKDB).status().is_ok_and(|status| status.success());
    assert!(found, "pip cannot install {DUCKDB}");
    folder
}

/// Finds the row that has these column values.
fn row<'a>(rows: &'a Value, columns: &[(&str, &str)]) -> &'a Value {
    let matches = |row: &&Value| columns.iter().all(|(name, text)| row[name] == *text);
    rows.as_array().unwrap().iter().find(matches).unwrap()
}

#[needs(duckdb)]
#[test]
fn the_queries_of_the_manual_find_what_the_report_shows() {
    let duckdb = duckdb();
    let sandbox = Sandbox::new();
    let tables = sandbox.path().join("tables");
    let out = sandbox.output(&["export", RUN, "--out", tables.to_str().unwrap()]);
    assert_exit(&out, 0);
    assert_eq!(String::from_utf8(out.stdout).unwrap().trim_end(), tables.to_str().unwrap());

    let mut python = Command::new("python3");
    python.args(["-c", QUERIES, MANUAL]).env("PYTHONPATH", duckdb).current_dir(&tables);
    let out = python.output().unwrap();
    assert_exit(&out, 0);
    let answers: Vec<Value> = String::from_utf8(out.stdout)
        .unwrap()
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let [times, parts, cpu] = answers.as_slice() else { unreachable!("{answers:?}") };

    let report = std::fs::read(Path::new(RUN).join("report.json")).unwrap();
    let report: Value = serde_json::from_slice(&report).unwrap();
    for step in report["measurements"][0]["steps"].as_array().unwrap() {
        let found = row(times, &[("step", step["name"].as_str().unwrap())]);
        assert_eq!(found["requests"], step["response"]["count"]);
        // With so few requests, the p99 is the maximum.
        let expected = step["response"]["max"].as_f64().unwrap() / 1e6;
        let slowest = found["p99_ms"].as_f64().unwrap();
        assert!((slowest / expected - 1.0).abs() < 0.01, "{slowest}, {expected}");
    }
    let median = |part| row(parts, &[("part", part)])["median_ms"].as_f64().unwrap();
    assert!(median("client") > median("gateway") && median("gateway") > median("store"));
    assert!(median("store") > median("webhook") && median("webhook") > 0.0);
    let used = |process| row(cpu, &[("process", process)])["cpu_seconds"].as_f64().unwrap();
    assert!(used("kube-apiserver") > used("gateway") && used("gateway") > 0.0);
}
