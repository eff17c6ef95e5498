//! The steps that write to the operation log: `seed`, `load` and `search`.

use std::collections::BTreeMap;

use kab_evidence::measure::{ByVariant, Measure};
use kab_evidence::oplog::{OpKind, RETRIED};
use schemars::JsonSchema;
use serde::Serialize;

use crate::measure::measurements::{Capacity, StepMeasurements};
use crate::measure::operations::apiserver_time::{ApiServerTime, PARTS};
use crate::measure::operations::kinds::KindMeasurements;
use crate::measure::operations::outcome::{Ops, RateOfOps};
use crate::measure::operations::phases::Phase;
use crate::measure::operations::waterfall::{ACKNOWLEDGEMENT, Chain, DELIVERY, Segment};
use crate::measure::server::Servers;
use crate::measure::watch::Watched;

/// A `seed` or `load` step, or a probe of a search.
#[derive(Serialize, JsonSchema)]
pub struct Step<'a> {
    #[serde(flatten)]
    stored: StepMeasurements,
    ops: Option<Counts<'a>>,
    /// Requests that succeeded only after a retry.
    #[schemars(transform = Measure::Lower)]
    retried: Option<u64>,
    rate: Option<Rates>,
    kinds: ByVariant<OpKind, OneKind<'a>>,
    phases: BTreeMap<&'a str, &'a Phase>,
    watched: Option<Events<'a>>,
    waterfall: Option<Chains<'a>>,
    #[schemars(transform = Measure::Keys(&PARTS))]
    apiserver: Option<Segments<'a, ApiServerTime>>,
    server: Option<&'a Servers>,
}

#[derive(Serialize, JsonSchema)]
struct Counts<'a> {
    /// Without a single line in the operation log, its counts mean nothing.
    #[serde(flatten)]
    stored: Option<&'a Ops>,
    #[schemars(transform = Measure::Total)]
    scheduled: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
struct Rates {
    #[serde(flatten)]
    stored: RateOfOps,
    /// A closed loop has no intended rate.
    #[schemars(transform = Measure::Rate)]
    intended: Option<f64>,
}

#[derive(Serialize, JsonSchema)]
struct OneKind<'a> {
    #[serde(flatten)]
    stored: &'a KindMeasurements,
    #[schemars(transform = Measure::Without(&["scheduled"]))]
    ops: Counts<'a>,
}

#[derive(Serialize, JsonSchema)]
struct Events<'a> {
    /// Events of the step's writes, over all watchers.
    received: u64,
    #[serde(flatten)]
    stored: &'a Watched,
}

/// A chain without a single complete write is absent.
#[derive(Serialize, JsonSchema)]
struct Chains<'a> {
    #[schemars(transform = Measure::Keys(&ACKNOWLEDGEMENT))]
    acknowledgement: Option<Segments<'a, Chain>>,
    #[schemars(transform = Measure::Keys(&DELIVERY))]
    delivery: Option<Segments<'a, Chain>>,
}

/// The parts of a request's time, by name. Without a single request, they are absent instead of 0.
#[derive(Serialize, JsonSchema)]
struct Segments<'a, T> {
    #[serde(flatten)]
    stored: &'a T,
    whole: Option<&'a Segment>,
    #[serde(flatten)]
    by_name: BTreeMap<&'a str, &'a Segment>,
}

impl<'a> Step<'a> {
    pub fn new(step: &'a StepMeasurements) -> Self {
        let kind = |stored: &'a KindMeasurements| {
            (stored.kind, OneKind { stored, ops: Counts::new(&stored.ops) })
        };
        let chain = |chain: &'a Chain| {
            (chain.count > 0).then(|| Segments::new(chain, &chain.segments, Some(&chain.whole)))
        };
        Self {
            // Converting the points of the charts would take longer than all the rest.
            stored: StepMeasurements { timeline: None, ..step.clone() },
            ops: step.ops.as_ref().map(Counts::new),
            retried: step.ops.as_ref().is_some_and(|ops| ops.recorded > 0).then(|| {
                step.classes
                    .iter()
                    .filter(|(class, _)| class.ends_with(RETRIED))
                    .map(|(_, count)| count)
                    .sum()
            }),
            rate: step.rate.map(|stored| Rates {
                stored,
                intended: (!stored.closed).then_some(stored.intended),
            }),
            kinds: ByVariant(step.kinds.iter().map(kind).collect()),
            phases: step.phases.iter().map(|phase| (phase.name.as_str(), phase)).collect(),
            watched: step
                .watched
                .as_ref()
                .map(|stored| Events { received: stored.lag.count, stored }),
            waterfall: step.waterfall.as_ref().map(|waterfall| Chains {
                acknowledgement: chain(&waterfall.acknowledgement),
                delivery: chain(&waterfall.delivery),
            }),
            apiserver: step.apiserver.as_ref().map(|time| match time.count {
                0 => Segments::new(time, &[], None),
                _ => Segments::new(time, &time.segments, Some(&time.whole)),
            }),
            server: step.servers.as_ref(),
        }
    }
}

impl<'a> Counts<'a> {
    fn new(ops: &'a Ops) -> Self {
        Self { stored: (ops.recorded > 0).then_some(ops), scheduled: ops.scheduled }
    }
}

impl<'a, T> Segments<'a, T> {
    fn new(stored: &'a T, parts: &'a [Segment], whole: Option<&'a Segment>) -> Self {
        Self {
            stored,
            whole,
            by_name: parts.iter().map(|part| (part.name.as_str(), part)).collect(),
        }
    }
}

/// A `search` step.
#[derive(Serialize, JsonSchema)]
pub struct Search<'a> {
    capacity: Option<Limit>,
    server: Option<&'a Servers>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Limit {
    /// The highest rate that met the objective; 0 if a complete search found none.
    #[schemars(transform = Measure::Rate)]
    #[schemars(transform = Measure::Higher)]
    passed: Option<f64>,
    /// The lowest rate that did not. See also [`never_failed`].
    #[schemars(transform = Measure::Rate)]
    #[schemars(transform = Measure::Higher)]
    failed: Option<f64>,
    probes: usize,
    contradictions: usize,
    generator_limited: bool,
    complete: bool,
}

impl<'a> Search<'a> {
    pub fn new(step: &'a StepMeasurements) -> Self {
        let capacity = step.capacity.as_ref().map(|Capacity { found, .. }| Limit {
            passed: found.passed.or((found.complete && !found.probes.is_empty()).then_some(0.0)),
            failed: found.failed,
            probes: found.probes.len(),
            contradictions: found.contradictions.len(),
            generator_limited: found.ceiling.is_some(),
            complete: found.complete,
        });
        Self { capacity, server: step.servers.as_ref() }
    }
}

/// Whether a search ended without a rate that failed, so that the limit is above every rate. JSON
/// has no number for that.
pub fn never_failed(of: &Capacity) -> bool {
    let found = &of.found;
    found.complete && !found.probes.is_empty() && found.ceiling.is_none() && found.failed.is_none()
}
