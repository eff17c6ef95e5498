//! Tests running, interrupting and resuming a suite, and checks its front page and exit code.

use std::path::{Path, PathBuf};
use std::process::Command;

use kab_evidence::folder::RunFolder;
use kab_evidence::record::RunState;
use kab_lab::assets::ServerFinder;
use kab_lab::progress::Silent;
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::{KabProcess, Sandbox, assert_exit};

/// Writes a short scenario which claims that the gateway responds to a list with `status`.
fn scenario(sandbox: &Sandbox, name: &str, status: u16, steps: &str) -> PathBuf {
    let path = sandbox.path().join(format!("{name}.yaml"));
    let text = format!(
        "apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: {{ name: {name}, summary: A list. }}
spec:
  risk: {name}
  question: What does a list come to?
  mitigation: None is needed.
  headline: {{ what: the answer, value: ask.status }}
  systems: [conventional]
  steps:
    - {{ name: ask, request: {{ path: /api/todo }} }}
{steps}
  claims:
    - id: risk
      statement: The list is answered with {status}.
      confirmed: ask.status == {status}
      refuted: ask.status != {status}
      expect: {{ conventional: confirmed }}
    - id: control
      control: true
      statement: It is answered.
      confirmed: ask.status > 0
      refuted: ask.status <= 0
"
    );
    std::fs::write(&path, text).unwrap();
    path
}

fn suite(sandbox: &Sandbox, scenarios: &[&Path]) -> String {
    let path = sandbox.path().join("all.yaml");
    let runs: String =
        scenarios.iter().map(|s| format!("        - {{ scenario: {} }}\n", s.display())).collect();
    let text = format!(
        "apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: {{ name: all, summary: Both. }}
spec:
  parts:
    - title: Lists
      run:
{runs}"
    );
    std::fs::write(&path, text).unwrap();
    format!("suite:{}", path.display())
}

#[test]
fn a_suite_has_a_front_page_and_the_exit_code_of_its_worst_run() {
    let sandbox = Sandbox::new();
    let (good, bad) = (scenario(&sandbox, "good", 200, ""), scenario(&sandbox, "bad", 201, ""));
    let name = suite(&sandbox, &[&good, &bad]);
    let out = sandbox.out();
    let ended = sandbox.output(&["run", &name, "--seed", "1", "--out", out.to_str().unwrap()]);
    let message = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(1), "one verdict is not as expected: {message}");
    let reasons: Vec<_> =
        message.lines().filter(|line| line.starts_with("Not as expected:")).collect();
    let reason = "Not as expected: bad [conventional], claim `risk` was refuted: \"The list is answered with 201.\"";
    assert_eq!((&reasons[..], message.lines().nth_back(1)), (&[reason][..], Some(reason)));
    let (expected, unexpected) = message.split_once("== 2 of 2: bad").unwrap();
    assert!(expected.contains("✗ 1/2  The list is answered with 200."), "{message}");
    assert!(!expected.contains("ask.status") && !expected.contains("GET /api/todo"), "{message}");
    assert!(
        unexpected.contains("ask.status = 200") && !message.contains("All verdicts"),
        "{message}"
    );
    assert_eq!(String::from_utf8_lossy(&ended.stdout).lines().last(), out.to_str());

    let read = |name: &str| std::fs::read_to_string(out.join(name)).unwrap();
    let matrix: serde_json::Value = serde_json::from_str(&read("matrix.json")).unwrap();
    let rows = matrix["parts"][0]["rows"].as_array().unwrap();
    let verdicts: Vec<_> = rows.iter().map(|row| &row["cells"][0]["verdict"]).collect();
    assert_eq!(verdicts, ["confirmed", "refuted"]);
    assert_eq!(rows[0]["cells"][0]["headline"][0], "200");
    assert_eq!(rows[0]["controls"], "1 of 1 control checks passed");
    assert!(read("index.html").contains("good/report.html"));
    assert!(read("matrix.md").contains("[**bad**](bad/report.md)"));
    let junit = read("junit.xml");
    assert!(junit.contains("tests=\"2\"") && junit.contains("failures=\"1\""), "{junit}");

    // `kab report` reproduces the same front page.
    let again = sandbox.output(&["report", out.to_str().unwrap()]);
    assert_eq!(again.status.code(), Some(1));
    let redrawn: serde_json::Value = serde_json::from_str(&read("matrix.json")).unwrap();
    assert_eq!(redrawn, matrix);
}

#[needs(variants)]
#[test]
fn only_a_request_that_accompanies_other_steps_ends_with_them() {
    let sandbox = Sandbox::new();
    let steps = "    - { name: beside, parallel: true, request: { path: /api/todo, repeat: 9000, rate: 20/s, whileOthersRun: true } }
    - { name: alsoBeside, parallel: true, request: { path: /api/todo, repeat: 9000, rate: 20/s, whileOthersRun: true } }
    - { name: longer, parallel: true, request: { path: /api/todo, repeat: 10, rate: 10/s } }";
    let (file, out) = (scenario(&sandbox, "beside", 200, steps), sandbox.out());
    assert_exit(
        &sandbox.output(&["run", file.to_str().unwrap(), "--out", out.to_str().unwrap()]),
        0,
    );
    let cell = kab_verdict::evaluate(&RunFolder::open(&out).unwrap()).unwrap().cells.remove(0);
    let sent = |step| cell.attempts.iter().find(|of| of.step == step).unwrap().attempts;
    let have_ended = ["beside", "alsoBeside"].map(|step| (2..9000).contains(&sent(step)));
    assert_eq!((sent("longer"), have_ended), (10, [true; 2]), "{:?}", cell.attempts);
}

#[needs(variants)]
#[test]
fn with_a_reference_only_what_looks_worse_runs_again() {
    let sandbox = Sandbox::new();
    let (good, bad) = (scenario(&sandbox, "good", 200, ""), scenario(&sandbox, "bad", 201, ""));
    let (out, reference) = (sandbox.out(), sandbox.path().join("reference"));
    let mut kab = sandbox.kab(&["run", &suite(&sandbox, &[&good, &bad])]);
    let output = kab.arg("--out").arg(&out).arg("--reference").arg(&reference).output().unwrap();
    assert!(assert_exit(&output, 1).contains("suite:all is red. Look at: bad."));
    let exists = |folder: &Path| ["good", "bad"].map(|name| folder.join(name).exists());
    assert_eq!([exists(&out.join("_repeats")), exists(&reference)], [[false, true], [true, false]]);
}

#[test]
fn an_interrupted_suite_keeps_finished_runs_and_resumes() {
    let sandbox = Sandbox::new();
    let first = scenario(&sandbox, "first", 200, "");
    let long = "    - { name: stay, wait: { until: elapsed, atMost: 60s } }";
    let second = scenario(&sandbox, "second", 200, long);
    let third = scenario(&sandbox, "third", 200, "");
    let name = suite(&sandbox, &[&first, &second, &third]);
    let out = sandbox.out();
    let args = ["run", &name, "-v", "--seed", "1", "--out", out.to_str().unwrap()];
    let mut kab = KabProcess::start(sandbox.kab(&args));
    kab.await_line(r#"step "stay""#);
    kab.signal(Signal::INT);
    assert_eq!(kab.wait().code, Some(130));
    sandbox.assert_nothing_left(&sandbox.ports());
    let state = |name: &str| {
        let folder = RunFolder::open(&out.join(name)).ok()?;
        Some(folder.read_record().unwrap().state)
    };
    assert_eq!(state("first"), Some(RunState::Complete));
    assert_eq!(state("second"), Some(RunState::Interrupted));
    assert_eq!(state("third"), None, "a signal ends the suite, not only a run");

    let (folder, mut record) = kab_evidence::suite::SuiteFolder::open(&out).unwrap();
    record.kab_version = "0.1.0".into();
    folder.write_record(&record).unwrap();
    let mut kab = KabProcess::start(sandbox.kab(&["resume", out.to_str().unwrap()]));
    kab.await_line("warning: kab 0.1.0 started the suite");
    // Without `-v`, a log has only the heartbeat.
    kab.await_line(r#"2/3 second: running step "stay""#);
    kab.signal(Signal::INT);
    assert_eq!(kab.wait().code, Some(130));
    let matrix = std::fs::read_to_string(out.join("matrix.md")).unwrap();
    assert!(matrix.contains("Problem found") && matrix.contains("not run"), "{matrix}");
}

/// Returns a kab command for a machine with PostgreSQL and NATS, but no control plane and no Go.
fn without_go(sandbox: &Sandbox, mirror: &str, args: &[&str]) -> Command {
    let servers = ServerFinder::from_env().unwrap().find(true, &Silent).unwrap();
    let mut kab = sandbox.kab(args);
    kab.env("PATH", "/nonexistent").env_remove("KUBEBUILDER_ASSETS");
    kab.env("KAB_CACHE", sandbox.path().join("cache"));
    kab.env("KAB_MIRROR_ETCD", mirror).env("KAB_MIRROR_KUBERNETES", mirror);
    kab.env("KAB_NATS_SERVER", servers.nats.program);
    kab.env("KAB_POSTGRES_BIN", servers.postgres.unwrap().initdb.parent().unwrap());
    kab
}

const NEEDS_GO: &str = "needs Go to build etcd, kube-apiserver, but Go is not on PATH";

#[test]
fn requirements_are_shown_before_anything_starts() {
    let sandbox = Sandbox::new();
    let dry_run = |mirror: &str, system: &str| {
        let args = ["run", "quickstart", "--system", system, "--dry-run"];
        let output = without_go(&sandbox, mirror, &args).output().unwrap();
        assert_exit(&output, 0);
        String::from_utf8(output.stdout).unwrap()
    };
    assert!(dry_run("none", "naive").contains(NEEDS_GO));
    assert!(dry_run("none", "conventional").contains("needs no root, no Go"));
    let mirror = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", mirror.local_addr().unwrap());
    assert!(dry_run(&url, "naive").contains("needs Go only if kab cannot download etcd"));

    let mut kab = without_go(&sandbox, "none", &["run", "quickstart", "--out"]);
    let output = kab.arg(sandbox.out()).output().unwrap();
    assert_exit(&output, 4);
    assert!(String::from_utf8_lossy(&output.stderr).contains(NEEDS_GO));
    assert!(!sandbox.out().exists());
}

#[needs(variants)]
#[test]
fn a_suite_lists_what_the_machine_cannot_run_and_resumes_it_later() {
    let sandbox = Sandbox::new();
    let (later, now) = (scenario(&sandbox, "later", 200, ""), scenario(&sandbox, "now", 200, ""));
    let text = std::fs::read_to_string(&later).unwrap();
    std::fs::write(&later, text.replace("conventional", "naive")).unwrap();
    let name = suite(&sandbox, &[&later, &now]);
    let out = sandbox.out();
    let args = ["run", &name, "--out", out.to_str().unwrap()];
    let output = without_go(&sandbox, "none", &args).output().unwrap();
    assert_exit(&output, 3);
    let stderr = String::from_utf8_lossy(&output.stderr);
    let (before, after) = stderr.split_once("== 1 of 2").unwrap();
    assert!(before.contains(NEEDS_GO) && after.contains("Not run: later. It needs"), "{stderr}");
    assert!(out.join("now/report.html").exists() && !out.join("later").exists());
    let pages = ["index.html", "matrix.md", "matrix.json", "junit.xml", "suite.json"];
    let has_reason = || pages.map(|page| sandbox.read(page).contains(NEEDS_GO));
    assert_eq!(has_reason(), [true; 5]);

    assert_exit(&sandbox.output(&["resume", out.to_str().unwrap()]), 0);
    assert_eq!(has_reason(), [false; 5]);
}

#[needs(variants)]
#[test]
fn an_optional_baseline_is_left_out_if_postgresql_is_missing() {
    let sandbox = Sandbox::new();
    let (both, only) = (scenario(&sandbox, "both", 200, ""), scenario(&sandbox, "only", 200, ""));
    let replace = |file: &Path, old: &str, new: &str| {
        std::fs::write(file, std::fs::read_to_string(file).unwrap().replace(old, new)).unwrap();
    };
    replace(&both, "systems: [conventional]", "systems: [naive, conventional]");
    let name = suite(&sandbox, &[&both, &only]);
    replace(
        Path::new(name.trim_start_matches("suite:")),
        "spec:",
        "spec:\n  baselineIsOptional: true",
    );
    let mut kab = sandbox.kab(&["run", &name, "--out", sandbox.out().to_str().unwrap()]);
    // A run that has nothing left to test counts as not run.
    let message = assert_exit(&kab.env("KAB_POSTGRES_BIN", "/nonexistent").output().unwrap(), 3);
    let (_, last_lines) = message.split_once("Not run: only.").expect(&message);
    assert!(last_lines.contains("PostgreSQL and NATS is left out"), "{message}");
    let record = RunFolder::open(&sandbox.out().join("both")).unwrap().read_record().unwrap();
    assert_eq!((record.state, record.cells.len()), (RunState::Complete, 1));
    assert!(sandbox.read("index.html").contains("PostgreSQL and NATS is left out"));
}
