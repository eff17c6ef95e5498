//! Compares the checker with Porcupine on what both check: the linearizability of single objects.

use std::path::Path;

use kab_history::{Operation, Request, Response, RevisionScope, Validity, check};
use kab_test_needs::needs;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::support::database::Bug;
use crate::support::porcupine;
use crate::support::simulation::Simulation;

const HISTORIES: u64 = 1_500;

/// A correct history, one of a database with a bug, or one in which a record was changed. Such a
/// change often leaves the history valid, which tests the checkers close to the border.
fn history(seed: u64) -> Vec<Operation> {
    let mut random = StdRng::seed_from_u64(seed);
    let bugs = [Bug::StaleRead, Bug::LostWrite, Bug::IgnoredFinalizer, Bug::IgnoredPrecondition];
    let kind = random.random_range(0..9);
    let mut history = Simulation {
        seed,
        operations: 50,
        keys: random.random_range(1..=2),
        clients: random.random_range(1..=6),
        unknown: random.random_range(0.0..0.15),
        all_reads: false,
        bug: bugs.get(kind).map(|bug| (*bug, 0.2)),
    }
    .run();
    let changed = &mut history[random.random_range(0..50)];
    match kind {
        4 => changed.response = Response::NotFound,
        5 => changed.end = changed.start,
        6 => (changed.start, changed.end) = (changed.end + 10, changed.end + 20),
        7 => changed.request = Request::Delete { precondition: changed.request.precondition() },
        _ => {}
    }
    // Only kab checks that the UID of a removed object never returns.
    for operation in &mut history {
        if let Response::Removed { uid } = &mut operation.response {
            *uid = None;
        }
    }
    history
}

#[needs(go)]
#[test]
fn the_checker_agrees_with_porcupine() {
    let histories: Vec<_> = (0..HISTORIES).map(history).collect();
    let results =
        porcupine::check(&Path::new(env!("CARGO_MANIFEST_DIR")).join("porcupine"), &histories);
    assert_eq!(results.len(), histories.len());
    let mut valid = 0;
    for (seed, (history, theirs)) in histories.iter().zip(&results).enumerate() {
        let findings = check(history, RevisionScope::PerKey);
        match findings.validity() {
            Validity::Valid if theirs.starts_with("Ok") => valid += 1,
            Validity::Violated if theirs.starts_with("Illegal") => {}
            _ => panic!("seed {seed}: Porcupine: {theirs}; kab: {findings:?}"),
        }
    }
    println!("{valid} of {HISTORIES} histories are valid");
    assert!((HISTORIES / 4..HISTORIES * 3 / 4).contains(&valid));
}
