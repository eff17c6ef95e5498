//! Tests the conflict simulation on cases with known results, and the fit of the conflict curve.

use kab_stats::contention::{Contention, Curve, Point, Simulated, simulate};
use proptest::prelude::*;

fn uniform(writers: u32, entities: usize) -> Contention {
    Contention {
        writers,
        attempts: 5,
        weights: vec![1; entities],
        reads: vec![1_000],
        pauses: vec![10],
        writes: vec![2_000],
        refusals: vec![2_000],
    }
}

fn rate(input: &Contention, seed: u64) -> f64 {
    simulate(input, 20_000, seed).unwrap().conflict_rate().unwrap()
}

/// Writers with equal timing all read the same version, so only one succeeds per round.
#[test]
fn one_writer_succeeds_per_round_in_lockstep() {
    for writers in [2, 4, 16] {
        let attempts = u64::from(writers) * 100;
        let found = simulate(&uniform(writers, 1), attempts, 1).unwrap();
        let expected = Simulated { done: 100, conflicts: attempts - 100, ..found };
        assert_eq!(found, expected);
    }
}

#[test]
fn missing_inputs_give_no_result() {
    let known = uniform(2, 1);
    for unknown in [
        Contention { reads: vec![], ..known.clone() },
        Contention { writes: vec![], ..known.clone() },
        Contention { weights: vec![0, 0], ..known },
    ] {
        assert_eq!(simulate(&unknown, 10, 1), None);
    }
    let points = [1, 8].map(|writers| Point { writers, conflict_rate: 0.3 });
    assert_eq!(Curve::through(&points), None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn a_single_writer_never_conflicts(
        reads in prop::collection::vec(0u64..10_000, 1..20),
        writes in prop::collection::vec(0u64..10_000, 1..20), seed: u64,
    ) {
        let alone = Contention { reads, writes, ..uniform(1, 3) };
        prop_assert_eq!(simulate(&alone, 500, seed).unwrap().conflicts, 0);
    }

    /// More writers conflict more often, and more entities less.
    #[test]
    fn conflicts_rise_with_writers_and_fall_with_objects(
        reads in prop::collection::vec(500u64..2_000, 5..20),
        writes in prop::collection::vec(500u64..2_000, 5..20), seed: u64,
    ) {
        let with = |writers, entities| {
            let input = Contention { reads: reads.clone(), writes: writes.clone(), ..uniform(writers, entities) };
            rate(&input, seed)
        };
        let (few, many, spread) = (with(2, 1), with(16, 1), with(16, 64));
        prop_assert!(few < many && spread < many, "{few} {many} {spread}");
        prop_assert!(many <= 1.0);
    }

    #[test]
    fn the_simulation_is_deterministic(seed: u64, writers in 1u32..20) {
        let input = Contention { reads: vec![1, 500, 900], ..uniform(writers, 2) };
        prop_assert_eq!(simulate(&input, 1_000, seed), simulate(&input, 1_000, seed));
    }

    #[test]
    fn a_curve_is_found_through_its_own_points(exposure in 0.001f64..20.0) {
        let curve = Curve { exposure };
        let points = [1, 2, 8, 32].map(|n| Point { writers: n, conflict_rate: curve.at(n) });
        let found = Curve::through(&points).unwrap();
        prop_assert!((found.exposure / exposure - 1.0).abs() < 1e-4, "{found:?}");
        prop_assert!(found.largest_error(&points) < 1e-4);
    }
}
