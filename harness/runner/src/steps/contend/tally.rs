//! Computes the measurements of one `contend` round. They depend only on the logged records, so
//! they can be recomputed from the run folder.

use std::collections::BTreeMap;

use kab_evidence::attempt::Class;
use kab_evidence::contend::{Attempt, Exchange, FinalValue, between};
use kab_evidence::results::round::{Balance, Latency, Model, Round};
use kab_stats::contention::{Contention, simulate};

/// Enough simulated attempts to predict the conflict rate within one percent.
const SIMULATED: u64 = 20_000;

/// Computes a round's measurements. `optimistic` means that the model of optimistic concurrency applies.
pub fn count(
    writers: u32,
    max_attempts: u32,
    optimistic: bool,
    seed: u64,
    attempts: &[Attempt],
    finals: &[FinalValue],
) -> Round {
    let of = |class: Class| attempts.iter().filter(move |a| a.outcome == class);
    let number = |class: Class| of(class).count() as u64;
    let acknowledged = number(Class::Applied);
    let (conflicts, indeterminate) = (number(Class::Conflict), number(Class::Indeterminate));
    let total = attempts.len() as u64;
    let exchanges = |a: &Attempt| [a.read, a.write].into_iter().flatten().collect::<Vec<_>>();
    let requests = |a: &Attempt| exchanges(a).len() as u64;
    let bytes = |a: &Attempt| exchanges(a).iter().map(|e| e.bytes).sum::<Option<u64>>();
    let total_bytes: Option<u64> = attempts.iter().map(bytes).sum();
    let wasted = || attempts.iter().filter(|a| a.outcome != Class::Applied);
    let increments = increments(attempts);
    let given_up = (increments.len() as u64).saturating_sub(acknowledged + indeterminate);
    let generations: Option<u64> = finals.iter().map(|h| h.generations).sum();
    let conflict_rate = share(conflicts, total - indeterminate);
    let model = (optimistic && writers > 0)
        .then(|| {
            simulate(&simulation_input(writers, max_attempts, attempts), SIMULATED, seed)?
                .conflict_rate()
        })
        .flatten()
        .zip(conflict_rate);
    Round {
        writers,
        acknowledged,
        indeterminate,
        given_up,
        given_up_rate: share(given_up, increments.len() as u64),
        refused: total - acknowledged - conflicts - indeterminate,
        attempts: total,
        conflicts,
        conflict_rate,
        attempts_per_success: share(total, acknowledged),
        goodput: goodput(attempts, acknowledged),
        requests: attempts.iter().map(requests).sum(),
        wasted_requests: wasted().map(requests).sum(),
        bytes: total_bytes,
        // Unknown rather than 0 if sizes are not measured.
        wasted_bytes: total_bytes.and_then(|_| wasted().map(bytes).sum()),
        balance: balance(attempts, finals),
        generations,
        // Each acknowledged write should have increased the generation.
        unchanged: generations.map(|made| acknowledged.saturating_sub(made)),
        latency: latency(increments.into_values().flatten().collect()),
        window: latency(of(Class::Applied).filter_map(window).collect()),
        model: model
            .map(|(model, measured)| Model { conflict_rate: model, difference: measured - model }),
    }
}

/// Returns `None` if a counter could not be read.
fn balance(attempts: &[Attempt], finals: &[FinalValue]) -> Option<Balance> {
    let mut expected: BTreeMap<u32, (u64, u64)> = BTreeMap::new();
    for attempt in attempts {
        let (certain, possible) = expected.entry(attempt.key).or_default();
        match attempt.outcome {
            Class::Applied => *certain += 1,
            Class::Indeterminate => *possible += 1,
            _ => {}
        }
    }
    let mut balance = Balance::default();
    for counter in finals {
        let value = counter.value?;
        let (certain, possible) = expected.remove(&counter.key).unwrap_or_default();
        balance.lost += certain.saturating_sub(value);
        balance.lost_at_most += (certain + possible).saturating_sub(value);
        balance.invented += value.saturating_sub(certain + possible);
    }
    // Some attempts wrote to a counter that was not read.
    if !expected.is_empty() {
        return None;
    }
    let acknowledged = attempts.iter().filter(|a| a.outcome == Class::Applied).count() as u64;
    balance.lost_rate = share(balance.lost, acknowledged);
    Some(balance)
}

/// Returns each increment's duration over all its attempts; `None` if it was not acknowledged.
fn increments(attempts: &[Attempt]) -> BTreeMap<(u32, u64), Option<u64>> {
    let mut began = BTreeMap::new();
    let mut took = BTreeMap::new();
    for attempt in attempts {
        let id = (attempt.writer, attempt.increment);
        let Some(first) = attempt.read.or(attempt.write) else { continue };
        let began = *began.entry(id).or_insert(first.sent);
        let done = attempt.write.filter(|_| attempt.outcome == Class::Applied);
        let time = took.entry(id).or_insert(None);
        *time = time.or(done.map(|done| between(began, done.done)));
    }
    took
}

/// The time from the response to the read until the response to the write.
fn window(attempt: &Attempt) -> Option<u64> {
    Some(between(attempt.read?.done, attempt.write?.done))
}

fn latency(mut times: Vec<u64>) -> Latency {
    times.sort_unstable();
    // The nearest rank.
    let at = |percent: usize| times.get((times.len() * percent).div_ceil(100).checked_sub(1)?);
    Latency { p50: at(50).copied(), p99: at(99).copied(), max: times.last().copied() }
}

/// Acknowledged increments per second, from the first request to the last response.
fn goodput(attempts: &[Attempt], acknowledged: u64) -> Option<f64> {
    let exchanges = || attempts.iter().flat_map(|a| [a.read, a.write]).flatten();
    let from = exchanges().map(|e| e.sent).min()?;
    let to = exchanges().map(|e| e.done).max()?;
    Some(acknowledged as f64 / to.since(from).as_secs_f64()).filter(|rate| rate.is_finite())
}

fn share(part: u64, of: u64) -> Option<f64> {
    (of > 0).then(|| part as f64 / of as f64)
}

/// Builds the simulation's input from the measured times.
fn simulation_input(writers: u32, max_attempts: u32, attempts: &[Attempt]) -> Contention {
    let mut weights: BTreeMap<u32, u64> = BTreeMap::new();
    for attempt in attempts.iter().filter(|attempt| attempt.attempt == 1) {
        *weights.entry(attempt.key).or_default() += 1;
    }
    let writes = |class: Class| {
        let of = attempts.iter().filter(move |a| a.outcome == class);
        of.filter_map(|a| a.write).map(|write| write.nanos()).collect()
    };
    let pause = |a: &Attempt| Some(between(a.read?.done, a.write?.sent));
    Contention {
        writers,
        attempts: max_attempts,
        weights: weights.into_values().collect(),
        reads: attempts.iter().filter_map(|a| a.read.as_ref().map(Exchange::nanos)).collect(),
        pauses: attempts.iter().filter_map(pause).collect(),
        writes: writes(Class::Applied),
        refusals: writes(Class::Conflict),
    }
}

#[cfg(test)]
mod tests;
