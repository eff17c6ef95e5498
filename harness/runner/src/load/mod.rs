//! Converts a scenario's description of a load into the types of the generator, [`kab_load`]. The
//! two crates do not depend on each other.

pub mod job;
pub mod meter;
pub mod watchers;
pub mod workers;

use std::num::{NonZeroU16, NonZeroU32, NonZeroU64};

use kab_evidence::oplog::OpKind;
use kab_load::closed::{Closed, ThinkTime, Until};
use kab_load::draw::Draws;
use kab_load::keys::{Keys, KeysError, Popularity};
use kab_load::payload::{BadStepName, Sizes, SizesError, Text};
use kab_load::rolling::Rolling;
use kab_load::schedule::{Between, Schedule, ScheduleError, Series, SeriesError};
use kab_load::weighted::{NoWeight, Weighted};
use kab_load::workload::{Deadlines, Existing, Fresh, Identities, Mix};
use kab_load::{Arrivals, Todos, Waiting};
use kab_scenario::model;

/// A load is invalid. The scenario checks catch most cases earlier, except for numeric limits.
#[derive(Debug, thiserror::Error)]
pub enum InvalidLoad {
    #[error(transparent)]
    Schedule(#[from] ScheduleError),
    #[error(transparent)]
    Series(#[from] SeriesError),
    #[error(transparent)]
    Keys(#[from] KeysError),
    #[error(transparent)]
    Sizes(#[from] SizesError),
    #[error(transparent)]
    Weights(#[from] NoWeight),
    #[error(transparent)]
    Name(#[from] BadStepName),
    #[error("invalid load: {what} is 0; it must be at least 1")]
    Zero { what: &'static str },
    #[error("invalid load: messages of {bytes} bytes; the maximum is 4294967295")]
    TooLarge { bytes: u64 },
    #[error(
        "invalid load: `{operation}` needs existing objects; name the seed step that creates them \
         in `keys`"
    )]
    NoKeys { operation: OpKind },
}

/// Returns an independent random source for each step and purpose.
fn draws(name: &str, seed: u64, purpose: &str) -> Draws {
    Draws::new(seed, &format!("{name}/{purpose}"))
}

/// Returns the schedule or the closed loop of the step `name`.
pub fn arrivals(name: &str, seed: u64, wanted: &model::Arrivals) -> Result<Arrivals, InvalidLoad> {
    use model::Arrivals as Wanted;
    Ok(Arrivals::Open(match wanted {
        Wanted::Constant(steady) => {
            Schedule::constant(steady.rate.per_second(), steady.duration.duration())?
        }
        Wanted::Poisson(steady) => Schedule::poisson(
            steady.rate.per_second(),
            steady.duration.duration(),
            draws(name, seed, "arrivals"),
        )?,
        Wanted::Ramp(ramp) => {
            Schedule::ramp(ramp.from.per_second(), ramp.to.per_second(), ramp.duration.duration())?
        }
        Wanted::Steps(steps) => {
            let steps = steps.iter().map(|s| (s.rate.per_second(), s.duration.duration()));
            Schedule::steps(&steps.collect::<Vec<_>>())?
        }
        Wanted::Burst(burst) => {
            let size = NonZeroU64::new(burst.size.into());
            let size = size.ok_or(InvalidLoad::Zero { what: "the size of a burst" })?;
            Schedule::burst(size, burst.every.duration(), burst.duration.duration())?
        }
        Wanted::Pulse(pulse) => Schedule::pulse(
            pulse.rate.per_second(),
            pulse.on.duration(),
            pulse.off.duration(),
            pulse.duration.duration(),
        )?,
        Wanted::Replay(replay) => {
            let points = replay.series.iter().map(|p| (p.at.duration(), p.rate.per_second()));
            let between = match replay.between {
                model::Between::Hold => Between::Hold,
                model::Between::Line => Between::Line,
            };
            let duration = replay.duration.map(|span| span.duration());
            Schedule::replay(&Series::new(points.collect(), between, duration)?)?
        }
        Wanted::Closed(wanted) => {
            return Ok(Arrivals::closed(Closed {
                clients: NonZeroU32::new(wanted.clients)
                    .ok_or(InvalidLoad::Zero { what: "the number of clients" })?,
                think: wanted.think.as_ref().map_or(ThinkTime::None, think),
                until: match wanted.until {
                    model::Until::Elapsed(span) => Until::Elapsed(span.duration()),
                    model::Until::Counted(model::Counted::Operations(count)) => {
                        Until::Operations(count)
                    }
                },
                draws: draws(name, seed, "think"),
            }));
        }
    }))
}

fn think(wanted: &model::Think) -> ThinkTime {
    match wanted {
        model::Think::Fixed(span) => ThinkTime::Fixed(span.duration()),
        model::Think::Drawn(model::ThinkTime::Exponential(time)) => {
            ThinkTime::Exponential { mean: time.mean.duration() }
        }
        model::Think::Drawn(model::ThinkTime::Lognormal(time)) => {
            ThinkTime::LogNormal { median: time.median.duration(), sigma: time.sigma }
        }
    }
}

/// Returns the mix of operations. `entities` is the number of objects that the seed step in `keys`
/// created, and `deleted` has those of them to skip. Both are ignored without `keys`.
pub fn mix(
    name: &str,
    seed: u64,
    traffic: &model::Traffic,
    entities: u64,
    deleted: &[u64],
) -> Result<Mix, InvalidLoad> {
    let (mut fresh, mut existing) = (Vec::new(), Vec::new());
    for (&operation, &weight) in traffic.mix.iter().filter(|(_, weight)| **weight > 0) {
        match operation {
            OpKind::Create => fresh.push((Fresh::Create, weight)),
            OpKind::List => fresh.push((Fresh::List, weight)),
            OpKind::Get => existing.push((Existing::Get, weight)),
            OpKind::Update => existing.push((Existing::Update, weight)),
            OpKind::Patch => existing.push((Existing::Patch, weight)),
            OpKind::Delete => existing.push((Existing::Delete, weight)),
        }
        if operation.needs_entity() && traffic.keys.is_none() {
            return Err(InvalidLoad::NoKeys { operation });
        }
    }
    let choice = draws(name, seed, "mix");
    let Some(wanted) = &traffic.keys else { return Ok(Mix::fresh(fresh, choice)?) };
    let entities = NonZeroU64::new(entities.saturating_sub(deleted.len() as u64))
        .ok_or(InvalidLoad::Zero { what: "the number of objects in `keys`" })?;
    let keys = |count| -> Result<Keys, InvalidLoad> {
        let keys = Keys::new(count, popularity(wanted.pick)?, draws(name, seed, "keys"))?;
        Ok(keys.without(deleted.to_vec()))
    };
    if !wanted.rolling {
        return Ok(Mix::over(keys(entities)?, fresh, existing, choice)?);
    }
    let weight = |kind: OpKind| u64::from(traffic.mix.get(&kind).copied().unwrap_or(0));
    let rolling = Rolling {
        objects: entities,
        creates: weight(OpKind::Create),
        deletes: weight(OpKind::Delete),
        others: [OpKind::Get, OpKind::List, OpKind::Update, OpKind::Patch].map(weight).iter().sum(),
    };
    fresh.retain(|(kind, _)| *kind != Fresh::Create);
    existing.retain(|(kind, _)| *kind != Existing::Delete);
    Ok(Mix::rolling(rolling, keys(rolling.active())?, fresh, existing, choice)?)
}

/// Returns the distribution with which operations pick existing entities.
pub fn popularity(pick: model::Pick) -> Result<Popularity, InvalidLoad> {
    Ok(match pick {
        model::Pick::Uniform => Popularity::Uniform,
        model::Pick::Sequential => Popularity::Sequential,
        model::Pick::Zipf(zipf) => Popularity::Zipf { exponent: zipf.exponent },
        model::Pick::Hot(hot) => Popularity::Hot {
            keys: NonZeroU64::new(hot.keys)
                .ok_or(InvalidLoad::Zero { what: "the number of hot keys" })?,
            share: hot.share,
        },
    })
}

/// Returns the generator of the entities that the step `name` writes.
pub fn todos(name: &str, seed: u64, payload: &model::Payload) -> Result<Todos, InvalidLoad> {
    let text = if payload.compressible { Text::Words } else { Text::Random };
    Ok(Todos::with(name, seed, sizes(&payload.size)?, text)?.with_records(payload.records))
}

fn sizes(wanted: &model::Size) -> Result<Sizes, InvalidLoad> {
    let bytes = |size: kab_scenario::unit::Bytes| {
        u32::try_from(size.get()).map_err(|_| InvalidLoad::TooLarge { bytes: size.get() })
    };
    Ok(match wanted {
        model::Size::Fixed(size) => Sizes::Fixed(bytes(*size)?),
        model::Size::Drawn(model::Sizes::Uniform(range)) => {
            Sizes::uniform(bytes(range.from)?, bytes(range.to)?)?
        }
        model::Size::Drawn(model::Sizes::Lognormal(sizes)) => {
            Sizes::lognormal(bytes(sizes.median)?, sizes.sigma, bytes(sizes.most)?)?
        }
        model::Size::Drawn(model::Sizes::Choice(choices)) => {
            let mut weighted = Vec::with_capacity(choices.len());
            for choice in choices {
                weighted.push((bytes(choice.size)?, choice.weight));
            }
            Sizes::Choice(Weighted::new(weighted)?)
        }
    })
}

/// How long each kind of operation may take.
pub fn deadlines(traffic: &model::Traffic) -> Deadlines {
    let all = Deadlines::all(traffic.deadline.duration());
    let own = traffic.deadlines.iter();
    own.fold(all, |deadlines, (&operation, own)| deadlines.with(operation, own.duration()))
}

/// Returns the assignment of operations to identities: round robin.
pub fn identities(traffic: &model::Traffic) -> Identities {
    NonZeroU16::new(traffic.identities).map_or(Identities::ONE, Identities::RoundRobin)
}

/// Returns how the generator waits for the next scheduled operation.
pub const fn waiting(wanted: model::Waiting) -> Waiting {
    match wanted {
        model::Waiting::Timer => Waiting::Timer,
        model::Waiting::Hybrid => Waiting::Hybrid,
        model::Waiting::Spin => Waiting::Spin,
    }
}

#[cfg(test)]
mod tests;
