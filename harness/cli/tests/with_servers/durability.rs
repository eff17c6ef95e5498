//! Tests that a run survives a kill at any moment: its record stays readable, and `kab resume` completes it.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::path::PathBuf;

use kab_evidence::event::EventKind;
use kab_evidence::folder::RunFolder;
use kab_evidence::lock::RunLock;
use kab_evidence::record::{RunState, Verdict};
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::{KabProcess, Sandbox, assert_exit, is_send_delay, validity_problems};

/// A scenario with two matrix cells of a few seconds each.
const MATRIX: &str = "\
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: matrix, summary: Two short cells. }
spec:
  question: Is every write stored?
  systems: [naive, conventional]
  matrix:
    rate: { path: steps.write.load.rate, values: [20/s, 40/s] }
  steps:
    - { name: listen, subscribe: { count: 1 } }
    - { name: fill, seed: { count: 5 } }
    - { name: write, load: { rate: 20/s, duration: 1500ms } }
    - { name: settle, wait: { until: delivered, atMost: 10s } }
    - { name: stored, check: { stored: write } }
  claims:
    - id: stored
      statement: Every acknowledged write is stored.
      needs: [write.ops.ok > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
";

/// For tests of the record. Its servers start in a fraction of the CPU time that a control plane needs.
const CONVENTIONAL: &str = "conventional";

/// The progress messages of [`MATRIX`] after which kab may be killed.
const MILESTONES: [&str; 9] = [
    "cell 1 of 2",
    "starting etcd",
    "control plane ready",
    r#"step "listen""#,
    r#"step "fill""#,
    r#"step "write""#,
    "operations:",
    r#"step "stored""#,
    "cell 2 of 2",
];

fn start(sandbox: &Sandbox, system: &str) -> KabProcess {
    let file = sandbox.path().join("matrix.yaml");
    std::fs::write(&file, MATRIX).unwrap();
    let out = sandbox.out();
    let args = ["run", file.to_str().unwrap(), "--seed", "7", "--out", out.to_str().unwrap()];
    KabProcess::start(sandbox.kab(&[&args[..], &["--system", system]].concat()))
}

fn resume(sandbox: &Sandbox) -> KabProcess {
    KabProcess::start(sandbox.kab(&["resume", sandbox.out().to_str().unwrap()]))
}

fn kill(sandbox: &Sandbox, kab: KabProcess) {
    // Pause kab, so that it cannot finish while its ports are listed.
    kab.signal(Signal::STOP);
    let ports = sandbox.ports();
    kab.signal(Signal::KILL);
    assert_eq!(kab.wait().code, None);
    sandbox.assert_nothing_left(&ports);
}

/// Asserts that the killed run gets a report that calls it incomplete.
fn assert_reportable(sandbox: &Sandbox) {
    assert_eq!(sandbox.record().state, RunState::Running);
    let report = sandbox.output(&["report", sandbox.out().to_str().unwrap()]);
    assert_exit(&report, 3);
    let text = sandbox.read("report.md");
    assert!(text.contains("incomplete"), "{text}");
    // `kab report` must not mark the run as finished.
    assert_eq!(sandbox.record().state, RunState::Running);
}

/// Asserts that the run was resumed `parts` times, and has each cell exactly once, with valid evidence.
fn assert_complete(sandbox: &Sandbox, system: &str, parts: usize) {
    let record = sandbox.record();
    assert_eq!(record.state, RunState::Complete);
    let cells: BTreeSet<_> = record.cells.iter().map(|cell| cell.id.clone()).collect();
    assert_eq!(record.cells.len(), 2);
    assert_eq!(cells, BTreeSet::from([20, 40].map(|rate| format!("{system}-rate={rate}_s"))));
    assert!(record.validity.is_valid(), "{:?}", record.validity);
    for cell in &record.cells {
        // Send delays on a busy machine are unrelated to durability.
        let validity_problems: Vec<_> =
            validity_problems(cell).filter(|problem| !is_send_delay(problem)).collect();
        assert!(validity_problems.is_empty(), "{validity_problems:?}");
    }
    assert_eq!(record.resumed.len(), parts);
    let resumed =
        |event: &kab_evidence::event::Event| matches!(event.what, EventKind::Resumed { .. });
    assert_eq!(sandbox.events().iter().filter(|event| resumed(event)).count(), parts);
    // Operation IDs stay unique across resumptions.
    let folder = RunFolder::open(&sandbox.out()).unwrap();
    let mut ids = BTreeSet::new();
    for cell in &record.cells {
        let joined = kab_evidence::join::Joined::read(&folder.cell(&cell.id)).unwrap();
        assert!(!joined.traces.is_empty());
        assert!(joined.traces.iter().all(|trace| ids.insert(trace.op)));
    }
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
}

/// With this seed, the last kill comes just after a resumption starts.
const SEED: u64 = 32_161;

/// Uses a fixed seed, so that it cannot fail by chance. `KAB_TEST_SEED=N` selects another seed, and
/// `KAB_TEST_SEARCH=COUNT` tries random ones. Each seed is printed, to reproduce failures.
#[needs(variants)]
#[test]
fn a_run_completes_despite_kills_at_random_moments() {
    let given = |name: &str| -> Option<u64> {
        std::env::var(name).ok().map(|value| value.parse().expect("it is a number"))
    };
    if let Some(seed) = given("KAB_TEST_SEED") {
        return killed_and_resumed(seed);
    }
    let new = (0..given("KAB_TEST_SEARCH").unwrap_or(0)).map(|_| RandomState::new().hash_one(0));
    let mut seeds: Vec<u64> = new.map(|seed| seed >> 32).collect();
    if seeds.is_empty() {
        seeds.push(SEED);
    }
    seeds.into_iter().for_each(killed_and_resumed);
}

fn killed_and_resumed(seed: u64) {
    let sandbox = Sandbox::new();
    let mut state = seed;
    let mut moment = move || {
        // splitmix64
        state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let n = (state ^ (state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        MILESTONES[usize::try_from(n >> 33).unwrap() % MILESTONES.len()]
    };
    let mut kab = start(&sandbox, "naive");
    let mut parts = 0;
    for _ in 0..3 {
        let moment = moment();
        eprintln!("seed {seed}: killed after {moment:?}");
        // A completed cell does not run again, so its messages may never appear.
        if !kab.try_await_line(moment) {
            break;
        }
        kill(&sandbox, kab);
        assert_reportable(&sandbox);
        kab = resume(&sandbox);
        parts += 1;
    }
    let ended = kab.wait();
    assert!(matches!(ended.code, Some(0 | 3)), "{:?}: {}", ended.code, ended.stderr);
    assert_complete(&sandbox, "naive", parts);
}

#[needs(variants)]
#[test]
fn resume_keeps_finished_cells_and_sets_unfinished_ones_aside() {
    let sandbox = Sandbox::new();
    let mut kab = start(&sandbox, CONVENTIONAL);
    kab.await_line("cell 2 of 2");
    kab.await_line(r#"step "write""#);
    // A second kab on the same run is rejected. Pause the first, so that it is still in this step when it is killed.
    kab.signal(Signal::STOP);
    let second = sandbox.output(&["resume", sandbox.out().to_str().unwrap()]);
    let message = assert_exit(&second, 2);
    assert!(message.contains("another kab process uses"), "{message}");
    kill(&sandbox, kab);
    assert_reportable(&sandbox);
    let mut before = sandbox.record();
    before.kab_version = "0.1.0".into();
    RunFolder::open(&sandbox.out()).unwrap().write_record(&before).unwrap();
    let first = sandbox.out().join("cells/conventional-rate=20_s/ops.jsonl");
    let first_before = std::fs::read(&first).unwrap();

    let mut kab = resume(&sandbox);
    kab.await_line("cell 2 of 2");
    let ended = kab.wait();
    assert!(matches!(ended.code, Some(0 | 3)), "{}", ended.stderr);
    assert_complete(&sandbox, CONVENTIONAL, 1);
    let record = sandbox.record();
    assert_eq!(record.cells[0].steps, before.cells[0].steps);
    assert_eq!((record.cells[0].part, record.cells[1].part), (0, 1));
    assert_eq!(std::fs::read(&first).unwrap(), first_before);
    let aside = &record.resumed[0].set_aside;
    assert_eq!(aside.len(), 1);
    assert_eq!(aside[0].cell.id, "conventional-rate=40_s");
    let left = sandbox.out().join(aside[0].folder.as_ref().unwrap());
    assert!(left.join("ops.jsonl").is_file());
    let report = sandbox.read("report.md");
    assert!(report.contains("was resumed at"), "{report}");
    assert!(ended.stderr.contains("warning: kab 0.1.0 started the run"), "{}", ended.stderr);

    // A complete run cannot be resumed.
    let again = sandbox.output(&["resume", sandbox.out().to_str().unwrap()]);
    assert!(assert_exit(&again, 2).contains("is complete"));
}

#[test]
fn resume_rejects_missing_changed_and_locked_runs() {
    let sandbox = Sandbox::new();
    let out = sandbox.out();
    let nothing = sandbox.output(&["resume", out.to_str().unwrap()]);
    assert!(assert_exit(&nothing, 2).contains("is not a run folder"));

    let mut kab = start(&sandbox, "naive");
    kab.await_line("starting etcd");
    kill(&sandbox, kab);
    let assert_rejected = |args: &[&str], message: &str| {
        let output = sandbox.output(&[&["resume", out.to_str().unwrap()], args].concat());
        let stderr = assert_exit(&output, 2);
        assert!(stderr.contains(message), "{stderr}");
    };
    let folder = RunFolder::open(&out).unwrap();
    // Another version of kab started the run.
    let record = folder.read_record().unwrap();
    let mut other = record.clone();
    other.kab_version = "0.0.9".into();
    folder.write_record(&other).unwrap();
    assert_rejected(&[], "kab 0.0.9 started it");
    // The scenario was changed.
    folder.write_record(&record).unwrap();
    std::fs::write(folder.scenario_path(), format!("{MATRIX}\n# changed\n")).unwrap();
    assert_rejected(&["--force"], "has changed since the run");
    std::fs::write(folder.scenario_path(), MATRIX).unwrap();
    // Another kab holds the lock.
    let lock = RunLock::take(&folder).unwrap();
    assert_rejected(&[], "another kab process uses");
    drop(lock);
}

#[needs(variants)]
#[test]
fn an_interrupted_run_keeps_its_verdicts_and_resumes() {
    let sandbox = Sandbox::new();
    let ended = sandbox.repeat_if_late(|| {
        let mut kab = start(&sandbox, CONVENTIONAL);
        kab.await_line("cell 2 of 2");
        kab.await_line(r#"step "write""#);
        kab.signal(Signal::INT);
        kab.wait()
    });
    assert_eq!(ended.code, Some(130));
    let out = sandbox.out().canonicalize().unwrap();
    assert_eq!(ended.stdout.lines().last(), out.to_str());
    assert!(ended.stderr.contains(&format!("kab resume {}", sandbox.out().display())));
    let record = sandbox.record();
    assert_eq!(record.state, RunState::Interrupted);
    let verdicts: Vec<_> = record.verdicts.iter().map(|verdict| verdict.verdict).collect();
    assert_eq!(verdicts, [Verdict::Confirmed, Verdict::Inconclusive], "{:#?}", record.verdicts);
    let ended = resume(&sandbox).wait();
    assert!(matches!(ended.code, Some(0 | 3)), "{}", ended.stderr);
    assert_complete(&sandbox, CONVENTIONAL, 1);
    assert_eq!(sandbox.record().resumed[0].found, RunState::Interrupted);
}
