//! `contend`: concurrent writers increment a few shared counters, to measure conflicts and lost
//! updates. There is one round for each number of writers.
//!
//! The counters are Kubernetes `objects` or PostgreSQL `rows`. Every attempt is logged (`records`),
//! and `tally` computes a round's measurements from those records.

mod cache;
mod objects;
mod rows;
mod tally;

use std::num::NonZeroU64;

use futures::future::try_join_all;
use kab_evidence::attempt::Class;
use kab_evidence::clock::Mono;
use kab_evidence::contend::{Attempt, Exchange, FinalValue};
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::round::{Balance, Round};
use kab_evidence::results::{ContendResults, CurveFit, SimulationFit};
use kab_load::draw::Draws;
use kab_load::keys::Keys;
use kab_load::payload::resource_name;
use kab_scenario::describe::counted;
use kab_scenario::model::{Bursts, Contend, Counter, Retry};
use kab_stats::contention::{Curve, Point};
use serde_json::json;

use self::objects::Objects;
use self::rows::Rows;
use self::tally::count;
use super::{StepError, Steps};
use crate::load::{InvalidLoad, popularity};

pub async fn run(
    name: &str,
    step: &Contend,
    steps: &Steps<'_>,
) -> Result<ContendResults, StepError> {
    let mut rounds = Vec::new();
    for &writers in &step.writers {
        rounds.push(round(name, step, writers, steps).await?);
    }
    Ok(results(&rounds))
}

/// The outcome of one attempt; see [`Attempt`] for the fields.
struct AttemptOutcome {
    outcome: Class,
    read: Option<Exchange>,
    write: Option<Exchange>,
    value: Option<u64>,
    message: String,
}

/// The counters of one round.
enum Counters {
    Objects(Box<Objects>),
    Rows(Rows),
}

impl Counters {
    /// Creates the counters, and a connection for each writer.
    async fn set_up(
        names: &[String],
        step: &Contend,
        writers: u32,
        Steps { planned, system, .. }: &Steps<'_>,
    ) -> Result<Self, StepError> {
        let start = match (&step.counter, &planned.spec.entity) {
            (Counter::Field(field), Some(entity)) => entity.counter_range(field, step).start,
            _ => 0,
        };
        Ok(match step.strategy.is_sql() {
            true => Self::Rows(Rows::set_up(names, step, writers, system).await?),
            false => {
                Self::Objects(Box::new(Objects::set_up(names, step, start, writers, system).await?))
            }
        })
    }

    /// One attempt of `writer` to add one to the counter `name`.
    async fn add(&self, writer: u32, name: &str) -> Result<AttemptOutcome, StepError> {
        match self {
            Self::Objects(objects) => objects.add(writer, name).await,
            Self::Rows(rows) => Ok(rows.add(writer, name).await),
        }
    }

    /// Returns a counter's value and its number of changes, as far as they are known.
    async fn read_final(&self, name: &str) -> Result<(Option<u64>, Option<u64>), StepError> {
        match self {
            Self::Objects(objects) => objects.read_final(name).await,
            Self::Rows(rows) => Ok((rows.read_final(name).await, None)),
        }
    }
}

/// What the writers of one round share.
struct RoundState<'a> {
    step: &'a str,
    writers: u32,
    /// The maximum number of attempts per increment.
    max_attempts: u32,
    retry: Retry,
    jitter: Draws,
    counters: Counters,
    names: Vec<String>,
    keys: Keys,
    until: Mono,
    file: JsonlWriter<Attempt>,
}

impl RoundState<'_> {
    /// Increments counters until the round ends, and returns all attempts of `writer`.
    async fn without_pause(&self, writer: u32) -> Result<Vec<Attempt>, StepError> {
        let mut attempts = Vec::new();
        let mut increment = 0;
        while Mono::now() < self.until {
            attempts.extend(self.increment(writer, increment).await?);
            increment += 1;
        }
        Ok(attempts)
    }

    /// Repeats bursts until the round ends, and returns the attempts of all writers.
    async fn in_bursts(&self, bursts: Bursts) -> Result<Vec<Attempt>, StepError> {
        let mut attempts = Vec::new();
        let mut first = 0;
        while Mono::now() < self.until {
            let next = first + u64::from(bursts.updates);
            let burst = (0..self.writers).map(async |writer| {
                let mut attempts = Vec::new();
                for increment in first..next {
                    attempts.extend(self.increment(writer, increment).await?);
                }
                Ok::<_, StepError>(attempts)
            });
            attempts.extend(try_join_all(burst).await?.concat());
            first = next;
            tokio::time::sleep(bursts.pause.duration().min(self.until.since(Mono::now()))).await;
        }
        Ok(attempts)
    }

    /// Makes the attempts of one increment.
    async fn increment(&self, writer: u32, increment: u64) -> Result<Vec<Attempt>, StepError> {
        let index = increment * u64::from(self.writers) + u64::from(writer);
        let key = self.keys.entity(index);
        let mut jitter = self.jitter.at(index);
        let mut attempts = Vec::new();
        for number in 1..=self.max_attempts {
            let attempt = self.attempt(writer, increment, number, key).await?;
            self.file.append(attempt.clone());
            let is_repeated = match attempt.outcome {
                // A retry after an unknown outcome could increment twice.
                Class::Applied | Class::Indeterminate => false,
                Class::Conflict => true,
                _ => self.retry.is_immediate(),
            };
            attempts.push(attempt);
            if !is_repeated || number == self.max_attempts {
                break;
            }
            if !self.retry.is_immediate() {
                tokio::time::sleep(self.retry.delay(number, jitter.unit())).await;
            }
        }
        Ok(attempts)
    }

    async fn attempt(
        &self,
        writer: u32,
        increment: u64,
        attempt: u32,
        key: u64,
    ) -> Result<Attempt, StepError> {
        // There are as many names as keys.
        let name = &self.names[usize::try_from(key).unwrap_or_default()];
        let AttemptOutcome { outcome, read, write, value, message } =
            self.counters.add(writer, name).await?;
        Ok(Attempt {
            step: self.step.to_owned(),
            writers: self.writers,
            writer,
            increment,
            attempt,
            key: u32::try_from(key).unwrap_or_default(),
            outcome,
            read,
            write,
            value,
            message,
        })
    }

    /// Reads the final value of every counter.
    async fn read_final(&self) -> Result<Vec<FinalValue>, StepError> {
        let each = (0..).zip(&self.names).map(async |(key, name)| {
            let (value, generations) = self.counters.read_final(name).await?;
            let (step, writers, name) = (self.step.to_owned(), self.writers, name.clone());
            Ok(FinalValue { step, writers, key, name, value, generations })
        });
        try_join_all(each).await
    }
}

async fn round(
    name: &str,
    step: &Contend,
    writers: u32,
    steps: &Steps<'_>,
) -> Result<Round, StepError> {
    let Steps { workload, recorder, .. } = *steps;
    let prefix = resource_name(name);
    let names: Vec<_> = (0..step.keys).map(|key| format!("{prefix}-{writers}-{key}")).collect();
    let keys = NonZeroU64::new(step.keys.into()).unwrap_or(NonZeroU64::MIN);
    let draws = Draws::new(workload.seed, &format!("{name}/{writers}/keys"));
    let state = RoundState {
        step: name,
        writers,
        max_attempts: step.attempts,
        retry: step.retry,
        jitter: Draws::new(workload.seed, &format!("{name}/{writers}/jitter")),
        counters: Counters::set_up(&names, step, writers, steps).await?,
        names,
        keys: Keys::new(keys, popularity(step.pick)?, draws).map_err(InvalidLoad::from)?,
        file: JsonlWriter::append_to(&recorder.folder.contend_path())?,
        until: Mono::now().plus(step.time.duration()),
    };
    let attempts = match step.bursts {
        Some(bursts) => state.in_bursts(bursts).await?,
        None => {
            try_join_all((0..writers).map(|writer| state.without_pause(writer))).await?.concat()
        }
    };
    let finals = state.read_final().await?;
    state.file.finish()?;
    let round = count(writers, step.attempts, step.fits_model(), workload.seed, &attempts, &finals);
    recorder.notice(&summary(name, &round));
    let invalid: Vec<_> =
        attempts.iter().filter(|attempt| attempt.outcome == Class::Invalid).collect();
    if let (Some(first), Counter::Field(_) | Counter::Annotation) = (invalid.first(), &step.counter)
    {
        recorder.warn(format!(
            "step {name:?}: the API server rejected {} as invalid, which lowers the rates of this round: {}",
            counted(invalid.len() as u64, "attempt"),
            first.message
        ));
    }
    let file = JsonlWriter::append_to(&recorder.folder.counters_path())?;
    finals.into_iter().for_each(|counter| file.append(counter));
    file.finish()?;
    Ok(round)
}

fn summary(name: &str, round: &Round) -> String {
    let percent = round.conflict_rate.map_or(0.0, |rate| rate * 100.0);
    let lost = round.balance.map_or("an unknown number".to_owned(), |h| h.lost.to_string());
    format!(
        "{name}, {}: {} increments acknowledged, {lost} of them lost; {} given up; {percent:.0} % of {} \
         attempts had a conflict",
        counted(round.writers.into(), "writer"),
        round.acknowledged,
        round.given_up,
        round.attempts
    )
}

/// Sums up all rounds, and fits a curve to their conflict rates.
fn results(rounds: &[Round]) -> ContendResults {
    let sum = |of: fn(&Round) -> u64| rounds.iter().map(of).sum::<u64>();
    let balance = |of: fn(&Balance) -> u64| {
        rounds.iter().map(|round| round.balance.as_ref().map(of)).sum::<Option<u64>>()
    };
    let each = rounds.iter().map(|round| (format!("w{}", round.writers), json!(round)));
    let points: Vec<_> = rounds
        .iter()
        .filter_map(|r| Some(Point { writers: r.writers, conflict_rate: r.conflict_rate? }))
        .collect();
    let curve = Curve::through(&points).map(|curve| CurveFit {
        exposure: curve.exposure,
        largest_error: curve.largest_error(&points),
    });
    let errors = rounds.iter().filter_map(|round| round.model).map(|m| m.difference.abs());
    let model = errors.reduce(f64::max).map(|largest_error| SimulationFit { largest_error });
    ContendResults {
        acknowledged: sum(|round| round.acknowledged),
        conflicts: sum(|round| round.conflicts),
        indeterminate: sum(|round| round.indeterminate),
        refused: sum(|round| round.refused),
        lost: balance(|balance| balance.lost),
        invented: balance(|balance| balance.invented),
        rounds: each.collect(),
        curve,
        model,
    }
}
