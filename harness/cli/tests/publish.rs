//! Tests `kab publish` on stored runs, and `kab report` on the published data.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use crate::common::Sandbox;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../report/tests/fixtures");

/// Runs kab in `sandbox`. Returns its output, or its messages if it fails.
fn kab(sandbox: &Sandbox, args: &[&str]) -> Result<String, String> {
    let out = sandbox.kab(args).current_dir(sandbox.path()).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if out.status.success() { Ok(text(out.stdout)) } else { Err(text(out.stderr)) }
}

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let content = |path: PathBuf| match path.is_dir() {
        true => files(&path),
        false => [(path.clone(), fs::read(path).unwrap())].into(),
    };
    paths.flat_map(content).collect()
}

/// Copies the stored run `name` to `sandbox`, and edits the record in its report.
fn edited_run(sandbox: &Sandbox, name: &str, edit: impl Fn(&mut serde_json::Value)) {
    let (from, to) = (Path::new(FIXTURES).join("e29a8d0").join(name), sandbox.path().join(name));
    let mut report: serde_json::Value =
        serde_json::from_slice(&fs::read(from.join("report.json")).unwrap()).unwrap();
    edit(&mut report["record"]);
    fs::create_dir_all(&to).unwrap();
    fs::write(to.join("report.json"), report.to_string()).unwrap();
    fs::copy(from.join("scenario.yaml"), to.join("scenario.yaml")).unwrap();
}

#[test]
fn publishing_again_changes_nothing_but_stale_files() {
    let sandbox = Sandbox::new();
    let (suite, pages) = (format!("{FIXTURES}/e29a8d0"), sandbox.path().join("pages"));
    edited_run(&sandbox, "threshold", |record| record["run"] = "again".into());
    let with_new_run = ["publish", &suite, "threshold", "pages"];
    kab(&sandbox, &with_new_run).unwrap();
    fs::write(pages.join(".nojekyll"), "").unwrap();
    let first = files(&pages);
    for args in [&with_new_run[..], &["publish", "pages", "pages"]] {
        fs::write(pages.join("threshold/stale.svg"), "").unwrap();
        kab(&sandbox, args).unwrap();
        assert!(files(&pages) == first, "{args:?}");
    }
}

#[test]
fn the_full_page_is_drawn_from_published_data_into_another_folder() {
    let sandbox = Sandbox::new();
    let pages = sandbox.path().join("pages");
    kab(&sandbox, &["publish", &format!("{FIXTURES}/version-2/suite"), "pages"]).unwrap();
    let before = files(&pages);
    let out = sandbox
        .kab(&["report", "pages/write-anatomy"])
        .current_dir(sandbox.path())
        .output()
        .unwrap();
    let full = PathBuf::from(String::from_utf8(out.stdout).unwrap().trim());
    assert!(files(&pages) == before);
    for (file, details, omission) in [
        ("report.html", "<h2 id=\"details\">", "copy omits"),
        ("report.md", "\n\nCertainty", "[The HTML page](report.html)"),
    ] {
        let [short, full] = [&pages.join("write-anatomy"), &full]
            .map(|folder| fs::read_to_string(folder.join(file)).unwrap());
        assert!(short.contains(omission) && !short.contains("What the servers did"), "{file}");
        assert!(!full.contains(omission) && full.contains("What the servers did"), "{file}");
        let top = full.split(details).next().unwrap().rsplit("<h1>").next().unwrap();
        assert!(
            short.contains(top.split("<details").next().unwrap().split("\n\n> ").next().unwrap()),
            "{file}"
        );
    }
    assert!(kab(&sandbox, &["report", "pages"]).unwrap_err().contains("kab publish pages pages"));
}

#[test]
fn a_run_may_add_versions_to_the_settings_of_its_suite_but_no_other_steps() {
    let sandbox = Sandbox::new();
    let suite = "{ apiVersion: kab.dev/v1alpha1, kind: Suite, metadata: { name: own, summary: x }, \
        spec: { parts: [{ title: x, run: [{ scenario: ./unlabelled/scenario.yaml, as: unlabelled }] }] } }";
    fs::write(sandbox.path().join("own.yaml"), suite).unwrap();
    let publish = |from| kab(&sandbox, &["publish", from, "pages", "--suite", "own.yaml"]);
    let ran_with = |set: &str| {
        edited_run(&sandbox, "unlabelled", |record| {
            record["scenario"]["set"] = serde_json::json!([set]);
        });
    };
    ran_with("steps.read.request.repeat=2");
    assert!(publish("unlabelled").unwrap_err().contains("unlabelled; run them again"));
    ran_with(r#"matrix.kubernetes={path: cluster.kubernetes, values: ["1.36", "1.37"]}"#);
    publish("unlabelled").unwrap();
    let first = files(&sandbox.path().join("pages"));
    publish("pages").unwrap();
    assert!(files(&sandbox.path().join("pages")) == first);

    // A run that is published already stays when its scenario changes.
    let page = || fs::read_to_string(sandbox.path().join("pages/unlabelled/report.md")).unwrap();
    let changed =
        suite.replace("as: unlabelled", "as: unlabelled, set: [steps.read.request.repeat=2]");
    for (suite, is_outdated) in [(changed.as_str(), true), (suite, false)] {
        fs::write(sandbox.path().join("own.yaml"), suite).unwrap();
        publish("pages").unwrap();
        assert_eq!(page().contains("have changed since this run"), is_outdated);
    }
}

#[test]
fn adding_a_run_deletes_no_page_that_has_no_data() {
    let sandbox = Sandbox::new();
    let pages = sandbox.path().join("pages");
    let run = format!("{FIXTURES}/version-2/quickstart");
    kab(&sandbox, &["publish", &format!("{FIXTURES}/version-2/suite"), "pages"]).unwrap();
    kab(&sandbox, &["publish", &run, "pages"]).unwrap();
    fs::remove_file(pages.join("write-anatomy/data.json.gz")).unwrap();
    let before = files(&pages);
    let error = kab(&sandbox, &["publish", &run, "pages"]).unwrap_err();
    assert!(error.contains("`write-anatomy`") && files(&pages) == before, "{error}");
}
