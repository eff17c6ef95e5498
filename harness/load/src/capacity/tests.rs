//! Runs capacity searches against simulated servers with a known limit: exact, noisy, or degraded
//! after overload.

use proptest::prelude::*;
use rand::rngs::ChaCha12Rng;
use rand::{Rng, SeedableRng};

use super::*;

fn spec(repeats: u32) -> SearchSpec {
    SearchSpec { from: 10.0, up_to: 5_000.0, resolution: 0.1, repeats }
}

fn outcome(passed: bool) -> ProbeOutcome {
    if passed { ProbeOutcome::Passed } else { failed() }
}

fn failed() -> ProbeOutcome {
    ProbeOutcome::Failed { reason: "p99 was 2 s".into() }
}

fn invalid() -> ProbeOutcome {
    ProbeOutcome::Invalid { reason: "late by 1 s".into() }
}

/// Runs a search to its end. `server` decides the outcome of each probe.
fn run(spec: SearchSpec, mut server: impl FnMut(Probe) -> ProbeOutcome) -> Search {
    let mut search = Search::new(spec).unwrap();
    while let Some(probe) = search.next() {
        let outcome = server(probe);
        search.record(outcome);
        let count = u32::try_from(search.probed().len()).unwrap();
        assert!(count <= search.max_probes(), "{count} probes and no end");
    }
    assert!(search.capacity().complete);
    search
}

/// Returns the probed rates in order, once per pass.
fn probed_rates(search: &Search) -> Vec<f64> {
    let mut passes: Vec<_> =
        search.probed().iter().map(|p| (p.probe.rate, p.probe.purpose)).collect();
    passes.dedup();
    passes.into_iter().map(|(rate, _)| rate).collect()
}

#[test]
fn climbs_bisects_and_confirms() {
    let search = run(spec(1), |probe| outcome(probe.rate < 333.0));
    // The climb continues past 640, until 1280 fails too.
    let climb = [10.0, 20.0, 40.0, 80.0, 160.0, 320.0, 640.0, 1280.0];
    let halve_and_confirm = [480.0, 400.0, 360.0, 340.0, 340.0, 320.0];
    assert_eq!(probed_rates(&search), [&climb[..], &halve_and_confirm].concat());
    let capacity = search.capacity();
    assert_eq!((capacity.passed, capacity.failed), (Some(320.0), Some(340.0)));
    assert_eq!(capacity.to_string(), "objective met at 320/s, not met at 340/s");
}

#[test]
fn reports_all_passing_and_all_failing() {
    let never = run(spec(2), |_| ProbeOutcome::Passed).capacity();
    assert_eq!(
        (never.passed, never.failed, never.highest_probed),
        (Some(5000.0), None, Some(5000.0))
    );
    assert_eq!(never.to_string(), "objective met up to 5000/s, the highest tested rate");
    let search = run(spec(2), |_| failed());
    let always = search.capacity();
    assert_eq!((always.passed, always.failed), (None, Some(10.0)));
    assert_eq!(probed_rates(&search), [10.0, 20.0]);
    assert_eq!(
        always.to_string(),
        "no rate meets the objective; 10/s is the lowest rate that certainly misses it"
    );
}

#[test]
fn a_hiccup_far_below_does_not_end_the_climb() {
    let search = run(spec(3), |probe| {
        outcome(probe.rate < 333.0 && !(probe.rate == 40.0 && probe.number == 2))
    });
    let capacity = search.capacity();
    assert_eq!((capacity.passed, capacity.failed), (Some(320.0), Some(340.0)));
    assert_eq!(capacity.split, [40.0]);
    assert!(capacity.to_string().ends_with("; repeated measurements differ at 40/s"), "{capacity}");
}

#[test]
fn single_failure_below_a_pass_is_outvoted() {
    let search = run(spec(1), |probe| {
        outcome(probe.rate < 333.0 && (probe.rate, probe.number) != (10.0, 1))
    });
    assert_eq!(probed_rates(&search)[..4], [10.0, 20.0, 10.0, 40.0]);
    let capacity = search.capacity();
    assert_eq!((capacity.passed, capacity.failed), (Some(320.0), Some(340.0)));
    assert!(capacity.contradictions.is_empty());
    assert!(capacity.to_string().ends_with("; repeated measurements differ at 10/s"), "{capacity}");
}

#[test]
fn repeats_that_disagree_at_an_end_widen_the_interval() {
    let search = run(spec(3), |probe| {
        outcome(probe.rate < 333.0 && !(probe.rate == 320.0 && probe.number == 1))
    });
    assert_eq!((search.capacity().passed, search.capacity().failed), (Some(160.0), Some(340.0)));
}

#[test]
fn contradiction_widens_the_interval() {
    let search = run(spec(1), |probe| outcome(probe.rate < 1000.0 && probe.rate != 40.0));
    let capacity = search.capacity();
    assert_eq!(capacity.passed, Some(20.0));
    assert!(capacity.failed.unwrap() > 1000.0);
    assert_eq!(capacity.contradictions.len(), 1);
    assert_eq!(capacity.contradictions[0].failed, 40.0);
    assert!(capacity.to_string().contains("40/s missed the objective, although 9"), "{capacity}");
}

#[test]
fn late_generator_is_not_a_server_failure() {
    let search = run(spec(2), |probe| if probe.rate > 500.0 { invalid() } else { outcome(true) });
    let capacity = search.capacity();
    assert_eq!((capacity.passed, capacity.failed), (Some(480.0), None));
    assert!(capacity.generator_limited());
    assert!(capacity.ceiling.unwrap() <= 480.0 * 1.1, "{capacity}");
    assert!(capacity.to_string().contains("this is its limit, not the server's"), "{capacity}");
    // A single invalid probe is repeated, and does not count as a ceiling.
    let mut late = 0;
    let search = run(spec(2), |probe| {
        late += u32::from(probe.rate == 80.0);
        if probe.rate == 80.0 && late == 1 { invalid() } else { outcome(probe.rate < 333.0) }
    });
    assert!(!search.capacity().generator_limited());
    assert_eq!((search.capacity().passed, search.capacity().failed), (Some(320.0), Some(340.0)));
}

#[test]
fn ceiling_above_the_capacity_is_ignored() {
    let search =
        run(
            spec(1),
            |probe| {
                if probe.rate > 1000.0 { invalid() } else { outcome(probe.rate < 333.0) }
            },
        );
    let capacity = search.capacity();
    assert!(!capacity.generator_limited(), "{capacity}");
    assert_eq!((capacity.passed, capacity.failed), (Some(320.0), Some(340.0)));
}

#[test]
fn unfinished_level_does_not_count() {
    let mut search = Search::new(spec(3)).unwrap();
    for _ in 0..4 {
        search.record(ProbeOutcome::Passed);
    }
    let capacity = search.capacity();
    assert_eq!((capacity.passed, capacity.failed, capacity.ceiling), (Some(10.0), None, None));
    assert!(capacity.to_string().ends_with("; the search is incomplete"), "{capacity}");
    assert_eq!(
        Search::new(spec(3)).unwrap().capacity().to_string(),
        "no valid measurement; the search is incomplete"
    );
}

#[test]
fn rejects_invalid_specs() {
    let with = |from, up_to, resolution, repeats| {
        Search::new(SearchSpec { from, up_to, resolution, repeats }).is_err()
    };
    assert!(with(0.0, 10.0, 0.1, 1) && with(f64::NAN, 10.0, 0.1, 1) && with(20.0, 10.0, 0.1, 1));
    assert!(with(1.0, f64::INFINITY, 0.1, 1) && with(1.0, 2.0, 0.0, 1) && with(1.0, 2.0, 0.1, 0));
    assert!(!with(10.0, 10.0, 1.0, 1));
}

/// Simulates a probe whose chance to pass falls from 1 to 0 around `at`. It is 25 % at a rate 12 %
/// above `at`.
fn noisy(at: f64, random: &mut ChaCha12Rng, rate: f64) -> bool {
    let chance = 1.0 / (1.0 + ((rate / at).ln() / 0.1).exp());
    f64::from(random.next_u32()) / f64::from(u32::MAX) < chance
}

/// The true capacity is the rate that passes half of the time. Uses 500 fixed seeds.
#[test]
fn interval_encloses_noisy_capacity_in_95_percent() {
    for (repeats, wanted) in [(3, 95), (5, 98)] {
        let enclosed = (0..500u64).filter(|seed| {
            let mut random = ChaCha12Rng::seed_from_u64(*seed);
            let at = 50.0 + f64::from(random.next_u32() % 3_000);
            let capacity =
                run(spec(repeats), |probe| outcome(noisy(at, &mut random, probe.rate))).capacity();
            capacity.passed.is_none_or(|passed| passed <= at)
                && capacity.failed.is_none_or(|failed| failed >= at)
        });
        let share = enclosed.count() / 5;
        assert!(share >= wanted, "{share} % with {repeats} repeats");
    }
}

proptest! {
    #[test]
    fn the_interval_encloses_a_sharp_threshold(
        from in 0.1f64..100.0, factor in 1.0f64..1e4, at in -0.2f64..1.2,
        resolution in 0.01f64..=1.0, repeats in 1u32..4,
    ) {
        let spec = SearchSpec { from, up_to: from * factor, resolution, repeats };
        let threshold = from * factor.powf(at);
        let search = run(spec, |probe| outcome(probe.rate <= threshold));
        let capacity = search.capacity();
        prop_assert!(capacity.passed.is_none_or(|passed| passed <= threshold));
        prop_assert!(capacity.failed.is_none_or(|failed| failed > threshold));
        prop_assert_eq!(capacity.passed.is_none(), threshold < from);
        prop_assert_eq!(capacity.failed.is_none(), threshold >= spec.up_to);
        if let (Some(passed), Some(failed)) = (capacity.passed, capacity.failed) {
            prop_assert!(failed - passed <= resolution * passed);
        }
        prop_assert!(capacity.contradictions.is_empty() && capacity.split.is_empty());
        prop_assert!(search.probed().len() <= search.planned_probes() as usize);
    }

    #[test]
    fn finds_capacity_after_overload(
        fresh in 20.0f64..4_000.0, share in 0.2f64..1.0, repeats in 1u32..4,
    ) {
        let degraded = (fresh * share).max(10.0);
        let mut overloaded = false;
        let search = run(spec(repeats), |probe| {
            let passed = probe.rate <= if overloaded { degraded } else { fresh };
            overloaded |= !passed;
            outcome(passed)
        });
        let capacity = search.capacity();
        prop_assert!(capacity.passed.is_none_or(|passed| passed <= degraded), "{capacity} of {degraded}");
        prop_assert!(capacity.failed.is_some_and(|failed| failed > degraded), "{capacity} of {degraded}");
        // The result must report a level that passed only before the overload.
        let first_held = search.probed().iter().filter(|p| p.outcome == ProbeOutcome::Passed);
        if first_held.map(|p| p.probe.rate).fold(0.0, f64::max) > degraded {
            prop_assert!(!capacity.contradictions.is_empty() || !capacity.split.is_empty());
        }
    }

    #[test]
    fn separates_generator_limit_from_server_limit(
        threshold in 20.0f64..4_000.0, ceiling in 20.0f64..4_000.0,
    ) {
        let capacity = run(spec(2), |probe| match probe.rate {
            rate if rate > ceiling => invalid(),
            rate => outcome(rate <= threshold),
        }).capacity();
        prop_assert!(capacity.passed.is_some_and(|passed| passed <= threshold.min(ceiling)));
        prop_assert!(capacity.failed.is_none_or(|failed| failed > threshold && failed <= ceiling));
        prop_assert!(capacity.failed.is_some() || capacity.generator_limited());
        prop_assert!(capacity.ceiling.is_none_or(|limit| limit > ceiling));
    }

    /// Also checks that no repeat is skipped, and that probe names are unique.
    #[test]
    fn terminates_for_any_outcomes(seed: u64, repeats in 1u32..5, weights in (0u32..4, 0u32..4, 0u32..4)) {
        let mut random = ChaCha12Rng::seed_from_u64(seed);
        let (passed, broken, late) = (weights.0 + 1, weights.1, weights.2);
        let search = run(spec(repeats), |_| match random.next_u32() % (passed + broken + late) {
            n if n < passed => ProbeOutcome::Passed,
            n if n < passed + broken => failed(),
            _ => invalid(),
        });
        let mut names = std::collections::HashSet::new();
        for p in search.probed() {
            prop_assert!(names.insert((p.probe.rate.to_bits(), p.probe.number)));
            let pass = search.probed().iter()
                .filter(|q| q.probe.rate == p.probe.rate && q.probe.purpose == p.probe.purpose);
            let (late, valid): (Vec<_>, Vec<_>) =
                pass.partition(|q| matches!(q.outcome, ProbeOutcome::Invalid { .. }));
            let (late, valid, repeats) = (late.len(), valid.len(), repeats as usize);
            let wanted = repeats + usize::from(p.probe.purpose == Purpose::Recheck);
            prop_assert!(valid == wanted || late == repeats + 1 && valid < wanted);
        }
        let capacity = search.capacity();
        if let (Some(passed), Some(failed)) = (capacity.passed, capacity.failed) {
            prop_assert!(passed < failed);
        }
    }
}
