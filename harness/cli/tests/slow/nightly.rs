//! Runs `nightly/run.sh` on nights whose runs have ended already. They have the names of the real suites and their
//! scenarios, and the data of one stored run.

use std::fs;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use kab_scenario::suite::list_suite;
use kab_test_needs::needs;
use serde_json::{Value, json};

use crate::common::{Sandbox, files_below};
use crate::links::broken;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const STORED: &str = "harness/report/tests/fixtures/version-2/suite";
const SUITES: [(&str, &str); 3] =
    [("local", "nightly"), ("consistency", "consistency"), ("kind", "nodes")];

fn read_json(file: &Path) -> Value {
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
}

/// Copies the stored run, as that of `day`. If it `is_worse`, one of its good verdicts becomes bad.
fn store_run(to: &Path, day: u8, is_worse: bool) {
    let from = Path::new(ROOT).join(STORED).join("cluster-admin-operator");
    fs::create_dir_all(to).unwrap();
    for file in ["record.json", "scenario.yaml"] {
        fs::copy(from.join(file), to.join(file)).unwrap();
    }
    let mut report = read_json(&from.join("report.json"));
    report["record"]["run"] = format!("day-{day}").into();
    let mut verdicts = report["record"]["verdicts"].as_array_mut().unwrap().iter_mut();
    let risk =
        verdicts.find(|verdict| verdict["system"] == "hardened" && verdict["verdict"] == "refuted");
    risk.unwrap()["verdict"] = if is_worse { "confirmed" } else { "refuted" }.into();
    fs::write(to.join("report.json"), report.to_string()).unwrap();
}

/// Writes the suites of a night. Only the scenarios that `runs` accepts have run.
fn store_night(sandbox: &Sandbox, day: u8, runs: impl Fn(&str) -> bool) -> PathBuf {
    let night = sandbox.path().join(format!("night-{day}"));
    for (folder, suite) in SUITES.into_iter().chain([("families", "families")]) {
        let names = list_suite(suite).unwrap().into_iter().map(|run| run.name);
        let names: Vec<_> = names.filter(|name| runs(name)).collect();
        names.iter().for_each(|name| store_run(&night.join(folder).join(name), day, false));
        let mut record = read_json(&Path::new(ROOT).join(STORED).join("suite.json"));
        let entry = |name| json!({ "part": "All", "name": name, "question": "?", "scenario": name, "seed": 1 });
        (record["suite"], record["runs"]) = (suite.into(), names.iter().map(entry).collect());
        record["began"]["wall"] = format!("2030-01-0{day}T00:00:00Z").into();
        fs::create_dir_all(night.join(folder)).unwrap();
        fs::write(night.join(folder).join("suite.json"), record.to_string()).unwrap();
    }
    night
}

/// Returns the exit code and the summary.
fn run_script(sandbox: &Sandbox, nights: &[&Path], accept: &str) -> (i32, String) {
    run_script_with(&[], sandbox, nights, accept)
}

fn run_script_with(
    flags: &[&str],
    sandbox: &Sandbox,
    nights: &[&Path],
    accept: &str,
) -> (i32, String) {
    let mut script = Command::new(Path::new(ROOT).join("nightly/run.sh"));
    script.args(flags).args(nights).env("KAB", env!("CARGO_BIN_EXE_kab")).env("KAB_ACCEPT", accept);
    let output = script.env("KAB_STATE", sandbox.path().join("state")).output().unwrap();
    let summary = fs::read_to_string(nights[0].join("summary.md")).unwrap();
    (output.status.code().unwrap(), summary)
}

#[needs(nightly)]
#[test]
fn the_pages_of_a_whole_night_have_one_index_and_no_dead_link() {
    let sandbox = Sandbox::new();
    let night = store_night(&sandbox, 1, |_| true);
    let (code, summary) = run_script(&sandbox, &[&night], "");
    assert!(code == 0 && summary.starts_with("# This night is green"), "{summary}");
    let index = fs::read_to_string(night.join("pages/index.html")).unwrap();
    for (folder, _) in SUITES {
        assert!(
            index.contains(&format!("{folder}/index.html"))
                && index.contains(&format!("{folder}-trends.html"))
        );
    }
    assert!(night.join("pages/local/consistency/report.html").exists());
    let is_page =
        |file: &PathBuf| file.extension().is_some_and(|ending| ending == "html" || ending == "md");
    for page in files_below(&night.join("pages")).into_iter().filter(is_page) {
        assert_eq!(broken(&page), Vec::<String>::new(), "{}", page.display());
    }
    assert!(!night.join("local/quickstart/report.html").exists(), "a finished run was drawn again");
}

#[needs(variants)]
#[test]
fn a_night_is_red_for_a_repeated_or_missing_scenario_until_that_is_accepted() {
    let sandbox = Sandbox::new();
    let few = ["quickstart", "consistency", "consistency-etcd", "rolling-upgrade"];
    let first = store_night(&sandbox, 1, |name| few.contains(&name) || name == "lost-creates");
    assert_eq!(run_script(&sandbox, &[&first], "").0, 0);

    let second = store_night(&sandbox, 2, |name| few.contains(&name));
    for (run, is_worse) in [
        ("local/quickstart", true),
        ("local/_repeats/quickstart", false),
        ("kind/rolling-upgrade", true),
        ("kind/_repeats/rolling-upgrade", true),
    ] {
        store_run(&second.join(run), 2, is_worse);
    }
    let (code, summary) = run_script(&sandbox, &[&second, &first], "");
    let headings: Vec<_> = summary.lines().filter(|line| line.starts_with('#')).collect();
    let expected = [
        "# This night is red",
        "## suite:consistency is red. Look at: lost-creates.",
        "## suite:nodes is red. Look at: rolling-upgrade.",
        "## suite:nightly is green.",
    ];
    assert_eq!((code, &headings[..]), (1, &expected[..]), "{summary}");
    let reference =
        |night: &Path| fs::read(night.join("kept/kind/rolling-upgrade/data.json.gz")).unwrap();
    assert!(reference(&first) == reference(&second), "the regression became the reference");

    store_run(&second.join("kind/rolling-upgrade"), 2, false);
    assert_eq!(run_script(&sandbox, &[&second], "").0, 1);
    assert_eq!(run_script(&sandbox, &[&second], "lost-creates").0, 0);
    assert_eq!(read_json(&second.join("kept/local.json"))["suites"].as_array().unwrap().len(), 2);

    // A suite that cannot even be read does not stop the others.
    fs::write(second.join("local/suite.json"), "{").unwrap();
    let (code, summary) = run_script(&sandbox, &[&second], "");
    assert!(code == 1 && summary.contains("did not run to its end (exit code 2)"), "{summary}");
    assert!(summary.contains("suite:nodes is green"), "{summary}");
}

#[test]
fn the_families_have_a_night_and_a_reference_of_their_own() {
    let sandbox = Sandbox::new();
    let [first, second] = [1, 2].map(|day| store_night(&sandbox, day, |name| name == "rbac-leak"));
    let (code, summary) = run_script_with(&["--families"], &sandbox, &[&first], "");
    assert!(code == 0 && !summary.contains("suite:nightly"), "{summary}");
    for run in ["families/rbac-leak", "families/_repeats/rbac-leak"] {
        store_run(&second.join(run), 2, true);
    }
    let (code, summary) = run_script_with(&["--families"], &sandbox, &[&second, &first], "");
    assert!(
        code == 1 && summary.contains("suite:families is red. Look at: rbac-leak"),
        "{summary}"
    );
}

#[needs(variants)]
#[test]
fn two_jobs_share_a_night_and_keep_the_references_of_a_whole_one() {
    let sandbox = Sandbox::new();
    let few = ["quickstart", "consistency-etcd", "rolling-upgrade"];
    let [whole, local, others] =
        [1, 2, 3].map(|day| store_night(&sandbox, day, |name| few.contains(&name)));
    assert_eq!(run_script(&sandbox, &[&whole], "").0, 0);
    for run in ["kind/rolling-upgrade", "kind/_repeats/rolling-upgrade"] {
        store_run(&others.join(run), 3, true);
    }
    let headings = |flag, night: &Path| {
        let (_, summary) = run_script_with(&[flag], &sandbox, &[night, &whole], "");
        summary.lines().filter_map(|line| line.strip_prefix("## ")).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(headings("--local", &local), "suite:nightly is green.");
    assert_eq!(
        headings("--nodes-and-consistency", &others),
        "suite:nodes is red. Look at: rolling-upgrade. suite:consistency is green."
    );
}

#[test]
fn a_wrong_reference_is_rejected_before_anything_runs() {
    let sandbox = Sandbox::new();
    for (name, reference, reason) in [
        ("quickstart", "new", "needs a suite"),
        ("suite:quick", STORED, "kab publish"),
        ("suite:quick", "reports/nodes", "of the suite `nodes`"),
    ] {
        let message = crate::common::assert_exit(
            &sandbox.output(&["run", name, "--reference", reference]),
            2,
        );
        assert!(message.contains(reason), "{message}");
    }
}

#[test]
fn benchmarks_that_compared_nothing_say_so() {
    let sandbox = Sandbox::new();
    // They stand in for `kab bench` and `cargo bench`, which take minutes.
    for (name, text) in
        [("kab", "#!/bin/sh\necho {} > \"$5\"\nexit $CODE\n"), ("cargo", "#!/bin/sh\n")]
    {
        let mut file = fs::OpenOptions::new()
            .create_new(true)
            .write(true)
            .mode(0o755)
            .open(sandbox.path().join(name))
            .unwrap();
        file.write_all(text.as_bytes()).unwrap();
    }
    let night = sandbox.path().join("night");
    for (code, is_green, words) in
        [("0", true, "Nothing was compared"), ("3", false, "were not compared"), ("0", true, "")]
    {
        let mut script = Command::new(Path::new(ROOT).join("nightly/bench.sh"));
        script.arg(&night).env("KAB", sandbox.path().join("kab")).env("CODE", code);
        let path = format!("{}:{}", sandbox.path().display(), std::env::var("PATH").unwrap());
        let status = script.env("PATH", path).output().unwrap().status;
        let summary = fs::read_to_string(night.join("summary.md")).unwrap();
        assert!(status.success() == is_green && summary.contains(words), "{summary}");
        assert_eq!(summary.contains("compared"), !words.is_empty(), "{summary}");
    }
}
