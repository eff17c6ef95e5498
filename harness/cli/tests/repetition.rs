//! Tests which runs a test may repeat.

use std::cell::Cell;

use kab_evidence::record::{CellRecord, Validity};
use kab_verdict::validity::LATE_LOAD;

use crate::common::only_late;
use crate::common::undecided::repeat_if_undecided;

#[test]
fn only_an_undecided_result_is_repeated_and_at_most_twice() {
    let attempts = |decided_from: u32| {
        let count = Cell::new(0);
        let attempt = || count.replace(count.get() + 1) + 1;
        let on_purpose = || "this test provokes it".to_owned();
        repeat_if_undecided(attempt, |number| (*number < decided_from).then(on_purpose))
    };
    assert_eq!([1, 9].map(attempts), [1, 3]);
}

#[test]
fn a_late_load_is_repeated_but_no_crash() {
    let is_repeated = |problems: &[&str]| {
        let invalid_because = problems.iter().map(|&problem| problem.to_owned()).collect();
        only_late(&[CellRecord {
            validity: Validity { invalid_because, crashes: Vec::new() },
            ..<_>::default()
        }])
        .is_some()
    };
    let crash = "Process gateway exited unexpectedly.";
    assert!(is_repeated(&[LATE_LOAD]));
    assert!(!is_repeated(&[]) && !is_repeated(&[crash]) && !is_repeated(&[LATE_LOAD, crash]));
}
