//! Models conflicts under optimistic concurrency: writers read an object, and write it back only if
//! it has not changed.
//!
//! [`simulate`] replays measured read and write times against an ideal store in which the first
//! commit wins (Kung and Robinson, On optimistic methods for concurrency control, ACM TODS 6,
//! 1981). Additional conflicts in a real store are caused by that store.
//!
//! [`Curve`] is a model with one parameter: each of the n - 1 other writers causes e conflicts per
//! success, so the conflict rate is p(n) = e(n-1) / (1 + e(n-1)). With e = 1, each commit makes all
//! other writers retry.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use rand::rngs::ChaCha12Rng;
use rand::{Rng, SeedableRng};

/// A duration in nanoseconds.
pub type Nanos = u64;

/// The input of [`simulate`]. Durations are drawn at random from the measured ones.
#[derive(Debug, Clone, PartialEq)]
pub struct Contention {
    /// Number of concurrent writers.
    pub writers: u32,
    /// Maximum attempts per increment.
    pub attempts: u32,
    /// Relative frequency with which each object is chosen.
    pub weights: Vec<u64>,
    /// Durations of reads.
    pub reads: Vec<Nanos>,
    /// Delays between a read and its write.
    pub pauses: Vec<Nanos>,
    /// Durations of successful writes.
    pub writes: Vec<Nanos>,
    /// Durations of writes that conflicted. If empty, `writes` is used.
    pub refusals: Vec<Nanos>,
}

/// The result of [`simulate`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Simulated {
    /// Successful increments.
    pub done: u64,
    /// Increments that ran out of attempts.
    pub given_up: u64,
    /// Attempts that conflicted.
    pub conflicts: u64,
}

impl Simulated {
    /// Returns the share of attempts that conflicted, or `None` without attempts.
    pub fn conflict_rate(&self) -> Option<f64> {
        let attempts = self.done + self.conflicts;
        (attempts > 0).then(|| self.conflicts as f64 / attempts as f64)
    }
}

/// The next event of a writer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    /// The read observes the object's version.
    Read,
    /// The write reaches the store.
    Send,
    /// The write commits, unless the version has changed.
    Commit,
    /// The writer receives a conflict.
    Retry,
}

#[derive(Debug, Clone, Copy, Default)]
struct Writer {
    entity: usize,
    attempt: u32,
    seen: u64,
    /// Time from observing the version until the read returns.
    rest: Nanos,
}

/// Simulates `attempts` writes. Returns `None` without read times, write times or weights.
///
/// A client cannot observe when an operation takes effect. This assumes the middle of a read, and
/// the end of a write.
pub fn simulate(input: &Contention, attempts: u64, seed: u64) -> Option<Simulated> {
    let total: u64 = input.weights.iter().sum();
    if total == 0 || input.reads.is_empty() || input.writes.is_empty() {
        return None;
    }
    let refusals = if input.refusals.is_empty() { &input.writes } else { &input.refusals };
    let mut random = ChaCha12Rng::seed_from_u64(seed);
    let mut versions = vec![0u64; input.weights.len()];
    let mut writers = vec![Writer::default(); input.writers as usize];
    let mut result = Simulated::default();
    // Ordered by time, then by insertion.
    let mut queue = BinaryHeap::new();
    let mut count = 0u64;
    let mut schedule = |queue: &mut BinaryHeap<_>, at: Nanos, next: Event, index: usize| {
        count += 1;
        queue.push(Reverse((at, count, next, index)));
    };
    for (index, writer) in writers.iter_mut().enumerate() {
        begin(writer, &input.weights, total, &mut random);
        let half = read(writer, &input.reads, &mut random);
        schedule(&mut queue, half, Event::Read, index);
    }
    while result.done + result.conflicts < attempts {
        let Some(Reverse((now, _, next, index))) = queue.pop() else { break };
        let writer = &mut writers[index];
        let version = &mut versions[writer.entity];
        match next {
            Event::Read => {
                writer.seen = *version;
                let pause = draw(&input.pauses, &mut random);
                schedule(&mut queue, now + writer.rest + pause, Event::Send, index);
                continue;
            }
            // Another writer has already committed.
            Event::Send if *version != writer.seen => {
                schedule(&mut queue, now + draw(refusals, &mut random), Event::Retry, index);
                continue;
            }
            Event::Send => {
                schedule(&mut queue, now + draw(&input.writes, &mut random), Event::Commit, index);
                continue;
            }
            Event::Commit if *version == writer.seen => {
                *version += 1;
                result.done += 1;
                begin(writer, &input.weights, total, &mut random);
            }
            Event::Commit | Event::Retry => {
                result.conflicts += 1;
                writer.attempt += 1;
                if writer.attempt >= input.attempts {
                    result.given_up += 1;
                    begin(writer, &input.weights, total, &mut random);
                }
            }
        }
        let half = read(writer, &input.reads, &mut random);
        schedule(&mut queue, now + half, Event::Read, index);
    }
    Some(result)
}

/// Starts the next increment, on an object chosen by weight.
fn begin(writer: &mut Writer, weights: &[u64], total: u64, random: &mut ChaCha12Rng) {
    let mut at = random.next_u64() % total;
    writer.attempt = 0;
    writer.entity = 0;
    for (entity, &weight) in weights.iter().enumerate() {
        if at < weight {
            writer.entity = entity;
            return;
        }
        at -= weight;
    }
}

/// Starts a read, and returns the time until it observes the version.
fn read(writer: &mut Writer, reads: &[Nanos], random: &mut ChaCha12Rng) -> Nanos {
    let duration = draw(reads, random);
    writer.rest = duration - duration / 2;
    duration / 2
}

fn draw(times: &[Nanos], random: &mut ChaCha12Rng) -> Nanos {
    if times.is_empty() {
        return 0;
    }
    times[crate::series::random_index(random, times.len())]
}

/// The conflict rate as a function of the number of writers.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Curve {
    /// Conflicts that each other writer causes per successful write.
    pub exposure: f64,
}

/// A measured point of a curve.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Point {
    pub writers: u32,
    /// The share of attempts that conflicted, from 0 to 1.
    pub conflict_rate: f64,
}

impl Curve {
    /// Returns the predicted conflict rate for `writers`.
    pub fn at(&self, writers: u32) -> f64 {
        let conflicts = self.exposure * f64::from(writers.saturating_sub(1));
        conflicts / (1.0 + conflicts)
    }

    /// Fits a curve by least squares. Needs two points with several writers, because any single
    /// point fits exactly.
    pub fn through(points: &[Point]) -> Option<Self> {
        if points.iter().filter(|point| point.writers > 1).count() < 2 {
            return None;
        }
        let error = |logarithm: f64| {
            let curve = Self { exposure: logarithm.exp() };
            let squares = points.iter().map(|p| (curve.at(p.writers) - p.conflict_rate).powi(2));
            squares.sum::<f64>()
        };
        // Refine a grid around its best point. Gradient descent could stop at a local minimum.
        let (mut low, mut high) = (1e-9f64.ln(), 1e6f64.ln());
        for _ in 0..12 {
            let step = (high - low) / 100.0;
            let grid = (0..=100).map(|n| low + step * f64::from(n));
            let best = grid.min_by(|a, b| error(*a).total_cmp(&error(*b)))?;
            (low, high) = (best - step, best + step);
        }
        Some(Self { exposure: f64::midpoint(low, high).exp() })
    }

    /// Returns the largest absolute error at any of `points`.
    pub fn largest_error(&self, points: &[Point]) -> f64 {
        points.iter().map(|p| (self.at(p.writers) - p.conflict_rate).abs()).fold(0.0, f64::max)
    }
}
