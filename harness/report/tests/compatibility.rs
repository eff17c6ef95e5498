//! Tests backward compatibility: runs that earlier versions of kab stored must keep their verdicts and render
//! completely. Add a fixture for each new version of a format.

use std::fs;

use kab_evidence::folder::RunFolder;
use kab_evidence::record::{SchemaVersion, Verdict, VerdictRecord};
use kab_evidence::suite::SuiteFolder;
use kab_report::publish::RunData;

use crate::files::{copy_fixture, read, read_json};

fn verdicts(of: &[VerdictRecord]) -> Vec<(String, String, Verdict)> {
    of.iter().map(|v| (v.claim.clone(), v.cell.clone(), v.verdict)).collect()
}

/// Collects the paths of all fields in `value`.
fn names(value: &serde_json::Value, at: &str, into: &mut Vec<String>) {
    match value {
        serde_json::Value::Object(fields) => {
            for (name, value) in fields {
                into.push(format!("{at}/{name}"));
                names(value, &format!("{at}/{name}"), into);
            }
        }
        serde_json::Value::Array(items) => {
            items.iter().for_each(|item| names(item, &format!("{at}/*"), into));
        }
        _ => {}
    }
}

#[test]
fn old_runs_keep_their_verdicts_and_render() {
    for name in ["quickstart", "watch-fan-out"] {
        let dir = copy_fixture(&format!("version-2/{name}"));
        let folder = RunFolder::open(dir.path()).unwrap();
        let stored = folder.read_record().unwrap();
        assert_eq!(stored.schema_version, SchemaVersion(2));
        assert!(!stored.verdicts.is_empty() && !stored.cells.is_empty());

        let rendered = crate::files::report(&folder).unwrap();
        let current = &rendered.evaluation.record;
        assert_eq!(verdicts(&current.verdicts), verdicts(&stored.verdicts), "{name}");
        assert_eq!(current.cells.len(), stored.cells.len());
        for file in [&rendered.html, &rendered.markdown, &rendered.json] {
            assert!(fs::read_to_string(file).unwrap().contains(name), "{}", file.display());
        }
    }
}

#[test]
fn fields_of_a_report_keep_their_names() {
    let dir = copy_fixture("version-2/quickstart");
    let folder = RunFolder::open(dir.path()).unwrap();
    let read = || read_json(&folder.report_path("json"));
    let (mut stored, mut current) = (Vec::new(), Vec::new());
    names(&read(), "", &mut stored);
    crate::files::report(&folder).unwrap();
    names(&read(), "", &mut current);
    let missing: Vec<_> = stored.iter().filter(|name| !current.contains(name)).collect();
    assert!(stored.len() > 300 && missing.is_empty(), "{missing:?}");
}

#[test]
fn a_suite_of_e29a8d0_keeps_its_verdicts_limits_and_junit_results() {
    let dir = copy_fixture("e29a8d0");
    let (folder, record) = SuiteFolder::open(dir.path()).unwrap();
    let junit = || -> Vec<String> {
        let text = fs::read_to_string(dir.path().join("junit.xml")).unwrap();
        text.lines()
            .filter(|line| line.contains("<test") || line.contains("<failure"))
            .map(str::to_owned)
            .collect()
    };
    let stored = junit();
    for entry in &record.runs {
        let run = RunFolder::open(&folder.run(&entry.name)).unwrap();
        let current = crate::files::report(&run).unwrap().evaluation.record;
        assert_eq!(verdicts(&current.verdicts), verdicts(&run.read_record().unwrap().verdicts));
    }
    kab_report::matrix::render_matrix(&folder, &record).unwrap();
    assert_eq!(junit(), stored);

    // The old reports can also be published without regenerating them.
    let (old, pages) = (copy_fixture("e29a8d0"), tempfile::tempdir().unwrap());
    let matrix = crate::slow::suite::publish(old.path(), pages.path()).unwrap();
    let limit = matrix.rows().find_map(|row| row.thresholds.first()?.passed.as_ref()).unwrap();
    assert_eq!(limit.value, 1);
}

#[test]
fn an_old_suite_renders() {
    let dir = copy_fixture("version-2/suite");
    let (folder, record) = SuiteFolder::open(dir.path()).unwrap();
    let rendered = kab_report::matrix::render_matrix(&folder, &record).unwrap();
    let page = fs::read_to_string(&rendered.html).unwrap();
    assert_eq!(record.runs.len(), 6);
    for run in &record.runs {
        assert!(page.contains(&run.name), "{} is not on the page", run.name);
    }
    let evaluation = rendered.matrix.rows().filter(|row| !row.cells.is_empty()).count();
    assert_eq!(evaluation, 4, "two of the six have no report");
}

/// Each run of the fixture `cfd0910`, and a text of the part of its report that only this run has.
const RUNS_OF_CFD0910: [(&str, &str); 3] = [
    ("history", "compact"),
    ("operator", "2 ConfigMaps instead of 1"),
    ("steps", "| traces | wal.found |"),
];

/// Asserts that two evaluations have the same verdicts, from the same values.
fn assert_same_verdicts(current: &[VerdictRecord], stored: &[VerdictRecord]) {
    assert_eq!(verdicts(current), verdicts(stored));
    assert!(stored.len() == 2 && stored.iter().all(|one| one.verdict != Verdict::Inconclusive));
    for (current, stored) in current.iter().zip(stored) {
        assert_eq!(current.measurements, stored.measurements);
    }
}

/// Asserts that a new report of the run has all stored fields, the same verdicts, and `text`.
fn assert_kept(folder: &RunFolder, text: &str) {
    let (mut stored, mut current) = (Vec::new(), Vec::new());
    names(&read_json(&folder.report_path("json")), "", &mut stored);
    let rendered = crate::files::report(folder).unwrap();
    names(&read_json(&rendered.json), "", &mut current);
    stored.retain(|field| !current.contains(field));
    assert_eq!(stored, [""; 0], "{text}");
    let verdicts = folder.read_record().unwrap().verdicts;
    assert_same_verdicts(&rendered.evaluation.record.verdicts, &verdicts);
    assert!(read(&rendered.markdown).contains(text), "{text}");
}

#[test]
fn a_run_of_2e1251f_with_worker_pods_keeps_its_verdicts_and_its_fields() {
    let dir = copy_fixture("2e1251f/worker-pods");
    assert_kept(&RunFolder::open(dir.path()).unwrap(), "pods with their own clocks");
}

#[test]
fn runs_of_cfd0910_keep_their_verdicts_and_their_fields() {
    let dir = copy_fixture("cfd0910/suite");
    let (suite, record) = SuiteFolder::open(dir.path()).unwrap();
    for (name, text) in RUNS_OF_CFD0910 {
        assert_kept(&RunFolder::open(&suite.run(name)).unwrap(), text);
    }
    let matrix = kab_report::matrix::render_matrix(&suite, &record).unwrap().matrix;
    assert_eq!(matrix.rows().filter(|row| !row.cells.is_empty()).count(), 3);
}

#[test]
fn published_runs_of_cfd0910_keep_their_verdicts() {
    let (dir, again) = (copy_fixture("cfd0910/published"), tempfile::tempdir().unwrap());
    crate::slow::suite::publish(dir.path(), again.path()).unwrap();
    for (name, text) in RUNS_OF_CFD0910 {
        let data = RunData::read_published(&dir.path().join(name)).unwrap().unwrap();
        let reevaluate = |stored: kab_verdict::StoredRun| {
            // Without a plan, the verdicts would only be copied.
            assert!(stored.plan.is_some(), "{name}");
            kab_verdict::reevaluate(stored)
        };
        let current = data.evaluated_by(reevaluate).record.verdicts;
        assert_same_verdicts(&current, &data.report.record.verdicts);
        let page = read(&again.path().join(name).join("report.html"));
        assert!(text.split('|').all(|cell| page.contains(cell.trim())), "{name}");
    }
}

#[test]
fn a_run_of_bd88970_keeps_its_verdicts_its_fields_and_its_picture() {
    let (dir, again) = (copy_fixture("bd88970"), tempfile::tempdir().unwrap());
    assert_kept(&RunFolder::open(&dir.path().join("suite/timeline")).unwrap(), "finding.svg");
    let data = RunData::read_published(&dir.path().join("published/timeline")).unwrap().unwrap();
    let current = data.evaluated_by(kab_verdict::reevaluate).record.verdicts;
    assert_same_verdicts(&current, &data.report.record.verdicts);
    crate::slow::suite::publish(&dir.path().join("published"), again.path()).unwrap();
    let picture = read(&again.path().join("timeline/finding.svg"));
    assert!(picture.contains("2 with unknown outcome"), "{picture}");
}

fn assert_suite_kept(commit: &str, run: &str, text: &str) {
    let (dir, again) = (copy_fixture(commit), tempfile::tempdir().unwrap());
    assert_kept(&RunFolder::open(&dir.path().join("suite").join(run)).unwrap(), text);
    let data = RunData::read_published(&dir.path().join("reference").join(run)).unwrap().unwrap();
    let current = data.evaluated_by(kab_verdict::reevaluate).record.verdicts;
    assert_same_verdicts(&current, &data.report.record.verdicts);
    crate::slow::suite::publish(&dir.path().join("reference"), again.path()).unwrap();
}

#[test]
fn a_run_of_54ab5b6e_keeps_its_verdicts_its_fields_and_its_watchers() {
    assert_suite_kept("54ab5b6e", "watchers", "watcher");
}

#[test]
fn a_run_of_88e403d8_keeps_its_verdicts_its_fields_and_its_tenants() {
    assert_suite_kept("88e403d8", "tenants", "listen");
}

#[test]
fn a_run_of_b30c9540_keeps_its_verdicts_its_fields_and_its_disk() {
    assert_suite_kept("b30c9540", "limits", "whose rates the kernel limits");
}

#[test]
fn a_run_of_4f9742bc_keeps_its_verdicts_its_fields_and_the_time_of_an_awaited_error() {
    assert_suite_kept("4f9742bc", "waits", "gone.response.max = 2.43 ms");
}

/// Its scenario has old names. Of its `--set` paths, one has moved, one names no step, and one another verb.
#[test]
fn a_run_of_0d2030e1_keeps_its_verdicts_despite_old_names_and_dead_paths() {
    assert_suite_kept("0d2030e1", "defrag-stall", "None of 10 operations was dropped");
}
