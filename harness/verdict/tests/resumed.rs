//! Tests the verdicts and notes of runs that `kab resume` continued.

use kab_evidence::clock::{ClockAnchor, Mono};
use kab_evidence::event::{Event, EventKind};
use kab_evidence::record::{Resumption, RunState, SetAside, Verdict};

use crate::support::*;

/// Returns a complete run whose only cell ran again after a reboot.
fn resumed() -> Synthetic {
    let mut run = Synthetic::flawless(200);
    let mut before = run.record.cells[0].clone();
    before.steps.truncate(1);
    run.record.resumed.push(Resumption {
        kab_version: "0.1.0".into(),
        kab_commit: None,
        clock: ClockAnchor {
            monotonic: Mono::from_nanos(5),
            wall: "2026-11-23T08:00:00Z".parse().unwrap(),
        },
        nonce: "00".repeat(8),
        found: RunState::Running,
        conditions: Some(run.record.conditions.clone()),
        set_aside: vec![SetAside { folder: Some("set-aside/naive-1".into()), cell: before }],
    });
    run.record.cells[0].part = 1;
    run
}

fn event(nanos: u64, what: EventKind) -> Event {
    Event { at: at(nanos), what }
}

#[test]
fn a_resumed_run_has_verdicts_and_notes() {
    let evaluation = evaluated(&resumed(), &claims());
    assert!(evaluation.record.verdicts.iter().all(|v| v.verdict == Verdict::Confirmed));
    assert_eq!(
        evaluation.notes,
        [
            "The run was killed, and was resumed at 2026-11-23T08:00:00Z; cells that ran then: \
             naive.",
            "Cell naive was not finished, so it ran again from the start; its old files are in \
             set-aside/naive-1.",
        ]
    );
}

#[test]
fn an_exit_affects_only_its_part_of_the_run() {
    let died = |name: &str| EventKind::ChildDied {
        name: name.into(),
        pid: 1,
        how: "signal 9".into(),
        log_tail: Vec::new(),
    };
    // An exit before the resumption belongs to the discarded cell.
    let mut run = resumed();
    run.events = vec![event(1_000, died("etcd")), event(2_000, EventKind::Resumed { part: 1 })];
    assert!(evaluated(&run, &claims()).record.cells[0].validity.is_valid());
    // An exit after it invalidates the new cell.
    run.events.push(event(3_000, died("gateway")));
    let problems = evaluated(&run, &claims()).record.cells[0].validity.invalid_because.clone();
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(problems[0].contains("gateway"), "{problems:?}");
}

#[test]
fn other_conditions_are_named() {
    let mut run = resumed();
    assert_eq!(evaluated(&run, &claims()).notes.len(), 2);
    let now = run.record.resumed[0].conditions.as_mut().unwrap();
    now.host.cores = 64;
    now.versions.insert("etcd".into(), "3.7.0".into());
    let notes = evaluated(&run, &claims()).notes;
    assert_eq!(notes.len(), 4, "{notes:?}");
    assert!(notes.iter().any(|note| note.contains("CPU cores 64 instead of 2")), "{notes:?}");
    assert!(notes.iter().any(|note| note.contains("etcd 3.7.0")), "{notes:?}");
}
