//! Tests `revision.json`, which keeps the revised texts of a published run beside its measurements.

use std::fs;
use std::io::{Write, read_to_string};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use kab_report::publish::{Publication, RunData};
use serde_json::{Value, json};

use crate::files::{copy_fixture, read, read_json};
use crate::slow::suite::{publish, record};

const STATEMENT: &str = "Nothing is lost.";
const CORRECTED: &str = "Each write is stored.";
const REVISED: &str = "texts were revised after this run";
const OUTDATED: &str = "have changed since this run";

fn data(run: &Path) -> RunData {
    RunData::read(run).unwrap().unwrap()
}

/// Publishes `pages` again, with `scenario` as the current text of the run `name`.
fn revise(pages: &Path, name: &str, scenario: &str) {
    let dir = tempfile::tempdir().unwrap();
    let suite = json!({
        "apiVersion": "kab.dev/v1alpha1", "kind": "Suite", "metadata": { "name": "test", "summary": "Corrected?" },
        "spec": { "parts": [{ "title": "x", "run": [{ "scenario": "./current.yaml", "as": name }] }] },
    });
    let file = dir.path().join("test.yaml");
    fs::write(&file, suite.to_string()).unwrap();
    fs::write(dir.path().join("current.yaml"), scenario).unwrap();
    let mut publication = Publication::read(pages).unwrap().unwrap();
    publication
        .revise(&kab_scenario::load_suite(file.to_str().unwrap(), &[], &[]).unwrap())
        .unwrap();
    publication.write(pages, kab_verdict::reevaluate).unwrap();
    assert!(read(&pages.join("README.md")).contains("Corrected?"));
}

fn publish_fixture(name: &str) -> tempfile::TempDir {
    let pages = tempfile::tempdir().unwrap();
    publish(copy_fixture(name).path(), pages.path()).unwrap();
    pages
}

#[test]
fn no_change_of_the_scenario_rewrites_the_measurements_of_an_earlier_version() {
    let stored = copy_fixture("b30c9540/reference/limits");
    let measurements = |run: &Path| fs::read(run.join("data.json.gz")).unwrap();
    let pages = publish_fixture("b30c9540/reference");
    let run = pages.path().join("limits");
    let original = data(&run).scenario;
    let other_steps = original.replace("operations: 6", "operations: 7");
    let corrected = original.replace(STATEMENT, CORRECTED);
    for (scenario, is_revised, is_outdated) in [
        (&other_steps, false, true),
        (&original, false, false),
        (&corrected, true, false),
        (&other_steps, true, true),
    ] {
        revise(pages.path(), "limits", scenario);
        let page = read(&run.join("report.html"));
        let shown = [CORRECTED, REVISED, OUTDATED].map(|text| page.contains(text));
        assert_eq!(shown, [is_revised, is_revised, is_outdated]);
        // Without the suite, only the stored files can give the same page.
        publish(pages.path(), pages.path()).unwrap();
        assert_eq!(read(&run.join("report.html")), page);
        assert_eq!(run.join("revision.json").exists(), is_revised || is_outdated);
        assert!(measurements(&run) == measurements(stored.path()));
    }
}

#[test]
fn a_revision_applies_to_each_round() {
    let rounds = copy_fixture("rounds-1/run");
    let original = data(rounds.path());
    let name = &original.report.record.scenario.name;
    let pages = tempfile::tempdir().unwrap();
    let mut publication = Publication::new(record(&[name]));
    publication.replace(rounds.path()).unwrap();
    publication.write(pages.path(), kab_verdict::reevaluate).unwrap();

    let statement = &original.report.claims[0].statement;
    revise(pages.path(), name, &original.scenario.replace(statement, CORRECTED));
    let run = pages.path().join(name);
    assert!(run.join("revision.json").exists());
    let evaluation = data(&run).evaluated_by(|round| {
        assert_eq!(round.plan.as_ref().unwrap().scenario.spec.claims[0].statement, CORRECTED);
        kab_verdict::reevaluate(round)
    });
    assert!(evaluation.rounds.iter().flatten().count() > 1);
}

#[test]
fn a_stored_revision_stays_until_its_run_is_replaced() {
    let pages = publish_fixture("revision-1");
    let run = pages.path().join("limits");
    let page = read(&run.join("report.html"));
    assert!(page.contains(CORRECTED) && page.contains(REVISED) && !page.contains(STATEMENT));

    let mut publication = Publication::read(pages.path()).unwrap().unwrap();
    publication.replace(copy_fixture("b30c9540/suite/limits").path()).unwrap();
    publication.write(pages.path(), kab_verdict::reevaluate).unwrap();
    assert!(!run.join("revision.json").exists() && data(&run).scenario.contains(STATEMENT));
}

#[test]
fn the_revision_of_another_run_is_ignored_and_a_damaged_one_is_an_error() {
    let run = copy_fixture("revision-1/limits");
    let file = run.path().join("revision.json");
    let mut revision = read_json(&file);
    revision["run"] = "another".into();
    fs::write(&file, revision.to_string()).unwrap();
    assert!(data(run.path()).scenario.contains(STATEMENT));

    let mut beyond_the_end = read_json(&file);
    beyond_the_end["run"] = data(run.path()).report.record.run.clone().into();
    beyond_the_end["scenario"] = json!([{ "from": 3, "count": 10_000 }]);
    for damaged in ["{".to_owned(), beyond_the_end.to_string()] {
        fs::write(&file, damaged).unwrap();
        let error = RunData::read(run.path()).unwrap_err().to_string();
        assert!(error.contains("revision.json"), "{error}");
    }
}

#[test]
fn a_revision_with_only_the_changed_lines_equals_one_with_all_lines() {
    let whole = copy_fixture("revision-1/limits");
    let short = copy_fixture("revision-1/limits");
    let changes = read(&copy_fixture("revision-2").path().join("revision.json"));
    assert!(changes.contains(CORRECTED) && !changes.contains("operations: 6"));
    fs::write(short.path().join("revision.json"), &changes).unwrap();
    assert_eq!(data(short.path()).scenario, data(whole.path()).scenario);

    let pages = publish_fixture("revision-1");
    assert_eq!(read(&pages.path().join("limits/revision.json")), changes);
}

#[test]
fn measurements_with_a_credential_are_rewritten() {
    let in_report: fn(&mut Value) = |data| {
        data["report"]["notes"] = json!(["It used https://ann:hunter2-password@example.com/."]);
    };
    let in_scenario: fn(&mut Value) = |data| {
        let with_key = "request: { headers: { x-api-key: hunter2-header },";
        data["scenario"] =
            data["scenario"].as_str().unwrap().replace("request: {", with_key).into();
    };
    for plant in [in_report, in_scenario] {
        let pages = publish_fixture("b30c9540/reference");
        let file = pages.path().join("limits/data.json.gz");
        let json = || read_to_string(GzDecoder::new(fs::File::open(&file).unwrap())).unwrap();
        let mut data = serde_json::from_str(&json()).unwrap();
        plant(&mut data);
        let mut planted = GzEncoder::new(fs::File::create(&file).unwrap(), Compression::fast());
        planted.write_all(data.to_string().as_bytes()).unwrap();
        planted.finish().unwrap();
        assert!(json().contains("hunter2"));
        publish(pages.path(), pages.path()).unwrap();
        assert!(!json().contains("hunter2"));
    }
}
