//! Tests the measurements of a `contend` round with fixed attempts and with simulated writers.

use kab_evidence::clock::Mono;
use proptest::prelude::*;

use super::*;

fn exchange(from: u64, to: u64) -> Option<Exchange> {
    let (sent, done) = (Mono::from_nanos(from), Mono::from_nanos(to));
    Some(Exchange { sent, done, status: Some(200), bytes: Some(10) })
}

/// Builds an attempt of writer 0 that overlaps no other.
fn attempt(increment: u64, number: u32, key: u32, outcome: Class) -> Attempt {
    let at = increment * 1_000 + u64::from(number) * 100;
    Attempt {
        step: "s".into(),
        writers: 1,
        writer: 0,
        increment,
        attempt: number,
        key,
        outcome,
        read: exchange(at, at + 10),
        write: exchange(at + 20, at + 50),
        value: None,
        message: String::new(),
    }
}

fn finals(key: u32, value: Option<u64>) -> FinalValue {
    FinalValue { step: "s".into(), writers: 1, key, name: "c".into(), value, generations: value }
}

#[test]
fn every_attempt_is_counted_once_and_under_its_own_name() {
    let attempts = [
        attempt(0, 1, 0, Class::Conflict),
        attempt(0, 2, 0, Class::Applied),
        attempt(1, 1, 0, Class::Indeterminate),
        attempt(2, 1, 0, Class::Conflict),
        attempt(2, 2, 0, Class::Throttled),
        attempt(3, 1, 0, Class::Applied),
    ];
    let round = count(1, 2, false, 1, &attempts, &[finals(0, Some(2))]);
    let counts = [round.acknowledged, round.given_up, round.indeterminate, round.refused];
    assert_eq!(counts, [2, 1, 1, 1]);
    assert_eq!(round.given_up_rate, Some(0.25));
    assert_eq!((round.attempts, round.conflicts), (6, 2));
    assert_eq!(round.conflict_rate, Some(2.0 / 5.0));
    assert_eq!((round.requests, round.wasted_requests), (12, 8));
    assert_eq!((round.bytes, round.wasted_bytes), (Some(120), Some(80)));
    // From the first attempt's read to the second attempt's response.
    assert_eq!((round.latency.p50, round.latency.max), (Some(50), Some(150)));
    assert_eq!(round.window.p50, Some(40));
}

#[test]
fn unknown_outcomes_give_a_range_of_lost_increments() {
    let attempts = [
        attempt(0, 1, 0, Class::Applied),
        attempt(1, 1, 0, Class::Applied),
        attempt(2, 1, 0, Class::Indeterminate),
    ];
    let balance = |value| count(1, 1, false, 1, &attempts, &[finals(0, value)]).balance;
    let of = |value| balance(Some(value)).map(|b| (b.lost, b.lost_at_most, b.invented)).unwrap();
    assert_eq!([1, 2, 3, 4].map(of), [(1, 2, 0), (0, 1, 0), (0, 0, 0), (0, 0, 1)]);
    assert_eq!(balance(None), None);
    assert_eq!(count(1, 1, false, 1, &attempts, &[]).balance, None);
}

#[test]
fn a_write_that_changes_nothing_is_seen() {
    let attempts = [attempt(0, 1, 0, Class::Applied), attempt(1, 1, 0, Class::Applied)];
    let round = count(1, 1, false, 1, &attempts, &[finals(0, Some(1))]);
    assert_eq!((round.generations, round.unchanged), (Some(1), Some(1)));
}

/// One read or write of a simulated writer.
#[derive(Debug, Clone, Copy)]
struct Turn {
    writer: usize,
    key: u32,
    response_lost: bool,
}

fn turns() -> impl Strategy<Value = Vec<Turn>> {
    let turn = (0usize..5, 0u32..3, prop::bool::weighted(0.1));
    let turn = turn.prop_map(|(writer, key, response_lost)| Turn { writer, key, response_lost });
    prop::collection::vec(turn, 0..400)
}

/// Simulates writers that read in one turn and write in the next. With `optimistic`, stale writes
/// conflict. Returns the attempts, the counters, and the true number of lost increments.
fn simulate_writers(turns: &[Turn], optimistic: bool) -> (Vec<Attempt>, Vec<FinalValue>, u64) {
    let mut counters = [0u64; 3];
    let mut reading: [Option<(u32, u64)>; 5] = [None; 5];
    let mut attempts = Vec::new();
    for (index, turn) in turns.iter().enumerate() {
        let Some((key, seen)) = reading[turn.writer].take() else {
            reading[turn.writer] = Some((turn.key, counters[turn.key as usize]));
            continue;
        };
        let counter = &mut counters[key as usize];
        let outcome = match optimistic && *counter != seen {
            true => Class::Conflict,
            false => {
                *counter = seen + 1;
                if turn.response_lost { Class::Indeterminate } else { Class::Applied }
            }
        };
        attempts.push(attempt(index as u64, 1, key, outcome));
    }
    let finals: Vec<_> = (0..3).map(|key| finals(key, Some(counters[key as usize]))).collect();
    let done = attempts.iter().filter(|a| a.outcome != Class::Conflict).count() as u64;
    (attempts, finals, done - counters.iter().sum::<u64>())
}

proptest! {
    #[test]
    fn optimistic_writers_lose_nothing(turns in turns()) {
        let (attempts, finals, truth) = simulate_writers(&turns, true);
        let found = count(5, 1, true, 1, &attempts, &finals).balance.unwrap();
        prop_assert_eq!((truth, found.lost, found.invented), (0, 0, 0));
    }

    /// The count is exact if every response arrived, and a lower bound otherwise.
    #[test]
    fn lost_increments_of_blind_writers_are_found(turns in turns()) {
        let (attempts, finals, truth) = simulate_writers(&turns, false);
        let found = count(5, 1, false, 1, &attempts, &finals).balance.unwrap();
        prop_assert_eq!((found.lost_at_most, found.invented), (truth, 0));
        prop_assert!(found.lost <= truth);
        if attempts.iter().all(|a| a.outcome == Class::Applied) {
            prop_assert_eq!(found.lost, truth);
        }
    }
}
