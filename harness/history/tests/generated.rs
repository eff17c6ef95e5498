//! Properties of the checker on simulated histories.

use kab_history::{Anomaly, Consistency, Request, Response, RevisionScope, Validity, check};
use proptest::prelude::*;

use crate::support::database::Bug;
use crate::support::simulation::Simulation;

fn simulations() -> impl Strategy<Value = Simulation> {
    (any::<u64>(), 1..6_u32, 1..9_u32, 0.0..0.2, any::<bool>()).prop_map(
        |(seed, keys, clients, unknown, all_reads)| Simulation {
            seed,
            operations: 800,
            keys,
            clients,
            unknown,
            all_reads,
            bug: None,
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn a_correct_database_has_no_violation_even_with_a_coarse_clock(simulation in simulations(), tick in 1..4_u64) {
        let mut history = simulation.run();
        for operation in &mut history {
            operation.start -= operation.start % tick;
            operation.end = operation.end.next_multiple_of(tick);
        }
        history.reverse();
        prop_assert_eq!(check(&history, RevisionScope::Global).violations, []);
    }

    #[test]
    fn one_impossible_response_causes_no_further_violations(simulation in simulations(), skipped in 0..50_usize) {
        let mut history = simulation.run();
        let mut gets = history.iter_mut().filter(|get| get.request == Request::Get(Consistency::Latest));
        let get = gets.nth(skipped).unwrap();
        get.response = Response::AlreadyExists;
        let id = get.id;
        let findings = check(&history, RevisionScope::Global);
        prop_assume!(findings.undecided.is_empty());
        prop_assert_eq!(findings.violations.len(), 1, "{:?}", findings);
        prop_assert_eq!(findings.violations[0].operations[0], id);
    }
}

#[test]
fn each_bug_is_found_and_mostly_gets_its_own_name() {
    let correct = Simulation {
        seed: 1,
        operations: 10_000,
        keys: 8,
        clients: 8,
        unknown: 0.01,
        all_reads: true,
        bug: None,
    };
    assert_eq!(check(&correct.run(), RevisionScope::Global).validity(), Validity::Valid);
    for (bug, share, anomaly) in [
        (Bug::StaleRead, 0.01, Anomaly::StaleRead),
        (Bug::LostWrite, 0.01, Anomaly::LostWrite),
        (Bug::IgnoredFinalizer, 0.1, Anomaly::IgnoredFinalizer),
        (Bug::IgnoredPrecondition, 0.1, Anomaly::IgnoredPrecondition),
        (Bug::TornList, 0.2, Anomaly::TornList),
    ] {
        let history = Simulation { bug: Some((bug, share)), ..correct }.run();
        let names: Vec<_> = check(&history, RevisionScope::Global)
            .violations
            .iter()
            .map(|violation| violation.anomaly)
            .collect();
        assert!(
            names.iter().filter(|name| **name == anomaly).count() * 2 > names.len(),
            "{bug:?}: {names:?}"
        );
    }
}
