//! What was measured, as reports keep it.

use std::collections::BTreeMap;

use kab_evidence::capacity::CapacityRecord;
use kab_evidence::record::{CellRecord, Pressure};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::attempt::Attempted;
use crate::cost::Cost;
use crate::delivery::{Coverage, Delivery};
use crate::distribution::Summary;
use crate::found::{self, Found};
use crate::inner::Inner;
use crate::kinds::OfKind;
use crate::loss::Loss;
use crate::outcome::{Latency, Media, Ops, RateOfOps};
use crate::phases::Phase;
use crate::server::{OverTime, Servers};
use crate::stored::Stored;
use crate::timeline::Timeline;
use crate::value::Nanos;
use crate::watch::{Watch, Watched};
use crate::waterfall::Waterfall;

/// The verb of a probe's measurements. What it sent before it began is its
/// warm-up, and not measured.
pub const PROBE: &str = "probe";

/// Everything measured in one cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CellMeasurements {
    /// The cell.
    pub cell: String,
    /// The system under test.
    pub system: String,
    /// Load of the machine during the cell, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pressure: Option<Pressure>,
    /// Of each step that sends operations, in order.
    pub steps: Vec<StepMeasurements>,
    /// What the servers did, from the first step's beginning to the last one's end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub servers: Option<Servers>,
    /// What they did over time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub servers_over_time: Option<OverTime>,
    /// What came of single requests, by step.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attempts: Vec<Attempted>,
    /// What steps found out themselves, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found: Vec<Found>,
    /// Work of the servers, and resources used by the system, in steps that send
    /// requests without an operation log.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metered: Vec<Metered>,
    /// Number of processes that exited unexpectedly, by kind, for each kind that was
    /// started.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub died: BTreeMap<String, u64>,
    /// All notifications; none if there were no subscribers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notifications: Option<Notifications>,
    /// Peak memory (RSS) of kab itself, in bytes; none if it was not measured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub harness_peak: Option<u64>,
    /// How the evidence fitted together.
    pub join: JoinCounts,
    /// Events of the watch streams; none if they were not recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watch: Option<Watch>,
}

/// What the servers did, and the whole system took, in one step.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Metered {
    /// The step.
    pub step: String,
    /// What the servers did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub servers: Option<Servers>,
    /// What the whole system took.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<Cost>,
}

/// Notifications, whatever they were of.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Notifications {
    /// How many were received.
    pub received: u64,
    /// How many of them do not say what they are about.
    pub nameless: u64,
}

/// How the evidence of a cell fitted together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JoinCounts {
    /// Notifications of later changes of an entity whose write is in the operation log.
    pub other_revisions: u64,
    /// Notifications that belong to no operation in the operation log.
    pub unexplained_deliveries: u64,
    /// Notifications of writes from before the subscription: existing objects, sent
    /// again.
    pub replayed: u64,
    /// Requests that the gateway received, but that are not in the operation log.
    pub unfinished: u64,
    /// Evidence files with an incomplete last line, relative to the cell.
    pub truncated: Vec<String>,
}

/// Everything measured in one step. What is absent was not measured.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StepMeasurements {
    /// The step's name.
    pub name: String,
    /// Its verb.
    pub verb: String,
    /// Operations by outcome.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ops: Option<Ops>,
    /// Operations by class, such as `http-201`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub classes: BTreeMap<String, u64>,
    /// Complete responses by the encoding of their bodies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub media: Option<Media>,
    /// Operations a second; only of steps with a schedule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<RateOfOps>,
    /// From the intended start until the end was known.
    #[serde(default)]
    pub response: Latency,
    /// From the sending until the end was known.
    #[serde(default)]
    pub service: Latency,
    /// The same by kind of operation; only of steps that send several, where the
    /// whole mixes them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kinds: Vec<OfKind>,
    /// How late the generator was, over all operations sent.
    #[serde(default)]
    pub lateness: Summary,
    /// How long objects took until each condition, where several are awaited.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phases: Vec<Phase>,
    /// Notifications.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivery: Option<Delivery>,
    /// What watch streams made of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watched: Option<Watched>,
    /// How much of the evidence could be joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coverage: Option<Coverage>,
    /// Comparison of the operation log with the store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored: Option<Stored>,
    /// Deletes and their notifications; only for steps that delete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletes: Option<Deletes>,
    /// Instance whose webhooks validated the writes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reviews: Option<Reviews>,
    /// Where the time goes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waterfall: Option<Waterfall>,
    /// Time by part of the API server; only with tracing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub apiserver: Option<Inner>,
    /// Over the time of the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<Timeline>,
    /// Work of the servers during the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub servers: Option<Servers>,
    /// What the whole system took for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<Cost>,
    /// What a search found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capacity: Option<Capacity>,
}

/// What a search found.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Capacity {
    /// What the search recorded.
    pub found: CapacityRecord,
    /// The length of time that the objective looks at first, such as
    /// `response.p99`; none if it looks at none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub figure: Option<String>,
    /// That of each probe, in their order.
    pub values: Vec<Option<Nanos>>,
    /// Probes whose operations contradict their recorded result, each in a sentence: the
    /// result of the search may be wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disagreements: Vec<String>,
}

/// Deletes of a step, and their notifications.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Deletes {
    /// Announcements due: acknowledged deletes x subscribers.
    pub expected: u64,
    /// Of these, received: after the delete was sent, with the id of what was
    /// deleted, and not of a write before.
    pub announced: u64,
    /// The first deletes that a subscriber did not receive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_lost: Vec<Loss>,
}

/// Judgements of a step's writes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Reviews {
    /// By the webhook of the instance that was written to.
    pub own: u64,
    /// By webhooks of other instances; none where there is no other webhook that
    /// could.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub foreign: Option<u64>,
}

impl CellMeasurements {
    /// A cell of which nothing was measured.
    pub fn none(cell: &CellRecord) -> Self {
        Self {
            cell: cell.id.clone(),
            system: cell.system.clone(),
            pressure: cell.pressure.clone(),
            found: found::read(cell),
            ..Self::default()
        }
    }

    /// Forgets what was written to the disk: the data were in memory.
    pub(crate) fn in_memory(&mut self) {
        let metered = self.metered.iter_mut().filter_map(|step| step.cost.as_mut());
        let steps = self.steps.iter_mut().filter_map(|step| step.cost.as_mut());
        steps.chain(metered).for_each(Cost::in_memory);
    }

    /// Why the measurement at `path`, which has no value, cannot be checked; none if it is absent
    /// for another reason.
    pub fn why_unchecked(&self, path: &str) -> Option<String> {
        let (root, _) = path.split_once('.')?;
        let watch = self.watch.as_ref()?;
        let rollback = watch.rollback.as_ref()?;
        let watched = root == "watch" || watch.groups.iter().any(|group| group.step == root);
        watched.then(|| format!("{path} cannot be checked: {rollback}"))
    }

    /// The step called `name`.
    pub fn step(&self, name: &str) -> Option<&StepMeasurements> {
        self.steps.iter().find(|step| step.name == name)
    }
}
