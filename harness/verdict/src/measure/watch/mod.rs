//! Checks watch streams against the guarantees of etcd and Kubernetes, and accounts for every
//! expected event.
//!
//! The *history* of a collection has every known change: the acknowledged writes in the operation
//! log, and the events on any stream. Each watcher is replayed against it from its starting
//! revision. Each change gets exactly one outcome: delivered, relisted, coalesced, cut off,
//! pending, silent or lost. This needs increasing revisions, so nothing is counted after a
//! [`Rollback`].

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::join::{Joined, Trace, oplog_files};
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::measure::Measure;
use kab_evidence::oplog::OpRecord;
use kab_evidence::record::StepRecord;
use kab_evidence::tenant;
use kab_evidence::watch::{WatchClient, WatchGroup};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

mod check;
mod counts;
mod cross_kind;
mod deletes;
mod files;
mod guarantee;
mod history;
mod location;
mod outages;
mod over_time;
mod rollback;
mod state;

pub use counts::{EventCounts, Streams};
pub use cross_kind::CrossKindOrder;
pub use guarantee::{Guarantee, GuaranteeResult, Standing, Violation};
pub use outages::{Outage, Recovery};
pub use over_time::WatchesOverTime;
pub use rollback::Rollback;

use crate::measure::loss::Loss;
use crate::measure::step_setup::Sending;
use crate::values::distribution::{NO_INTERVALS, Summary};

/// Results for all watch streams of a cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Watch {
    /// By group of watchers, in the order of their files.
    pub groups: Vec<WatchedGroup>,
    /// Expected events by outcome, over all groups.
    #[schemars(transform = Measure::Hidden)]
    pub account: EventCounts,
    /// Stream counts, over all groups.
    #[schemars(transform = Measure::Hidden)]
    pub streams: Streams,
    /// One for each guarantee.
    pub guarantees: Vec<GuaranteeResult>,
    /// Set if revisions went back. Then no guarantee can be checked, and all accounts are empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub rollback: Option<Rollback>,
    /// Acknowledged writes in the operation log, without deletes.
    #[schemars(transform = Measure::Hidden)]
    pub acknowledged: u64,
    /// Of these, without a known resourceVersion and on no stream: their delivery is
    /// unknown.
    #[schemars(transform = Measure::Hidden)]
    pub unplaced: u64,
    /// From a write's scheduled start until a watcher received its event, over
    /// all watchers; to a thousandth of each value.
    #[schemars(transform = Measure::Without(NO_INTERVALS))]
    pub lag: Summary,
    /// Received events that are not in `lag`, because kab does not know when their write began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmatched: Option<u64>,
    /// Time disconnected: from the unexpected end of a stream until the next one.
    #[serde(default)]
    #[schemars(transform = Measure::Without(NO_INTERVALS))]
    #[serde(rename = "away")]
    pub disconnected: Summary,
    /// Order of events across kinds; none if one kind was watched.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub across: Option<CrossKindOrder>,
    /// Delivery latencies by the step that wrote.
    #[serde(skip)]
    lag_by_step: BTreeMap<String, Summary>,
    #[serde(skip)]
    outages: Vec<Outage>,
    /// Receipts before the write's scheduled start: clocks that contradict each
    /// other, or another write's event. They are in no percentile.
    #[schemars(transform = Measure::Hidden)]
    pub negative_lags: u64,
    /// Lines that refer to an unknown watcher, event or list.
    #[schemars(transform = Measure::Hidden)]
    pub foreign: u64,
    /// Watch files with an incomplete last line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub truncated: Vec<String>,
}

/// One group of watchers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WatchedGroup {
    /// The step that started them.
    #[schemars(transform = Measure::Hidden)]
    pub step: String,
    /// Their type of client.
    #[schemars(transform = Measure::Hidden)]
    pub client: WatchClient,
    /// The path of the watched collection; with several namespaces, that of the first.
    #[schemars(transform = Measure::Hidden)]
    pub path: String,
    /// Their expected events by outcome.
    #[schemars(transform = Measure::Hidden)]
    pub account: EventCounts,
    /// The first changes that one of them lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_lost: Vec<Loss>,
    /// The first changes that a list skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_coalesced: Vec<Loss>,
    /// What happened to their streams.
    #[schemars(transform = Measure::Hidden)]
    pub streams: Streams,
    /// From a write's scheduled start until one of them received its event.
    #[serde(default)]
    #[schemars(transform = Measure::Without(NO_INTERVALS))]
    pub lag: Summary,
    /// Received events that are not in `lag`, because kab does not know when their write began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmatched: Option<u64>,
    /// From the end of a stream until its watcher had another.
    #[serde(default)]
    #[schemars(transform = Measure::Without(NO_INTERVALS))]
    #[serde(rename = "away")]
    pub disconnected: Summary,
    /// Their connections over time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub over_time: Option<WatchesOverTime>,
}

/// Latencies and disconnections of watchers during one load step.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Watched {
    /// From a write's scheduled start until a watcher received its event, over
    /// all watchers.
    #[schemars(transform = Measure::Without(NO_INTERVALS))]
    pub lag: Summary,
    /// Streams that ended unexpectedly during the step.
    pub ended: u64,
    /// Of these, how many needed a LIST before the next stream.
    #[schemars(transform = Measure::Lower)]
    pub relisted: u64,
    /// Whether and when all watchers were current again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<Recovery>,
    /// Time until the next stream.
    #[schemars(transform = Measure::Without(NO_INTERVALS))]
    #[serde(rename = "away")]
    pub disconnected: Summary,
}

impl Watch {
    /// Returns the share of acknowledged writes whose delivery can be checked. `None` without such
    /// writes, or after a rollback.
    pub fn coverage(&self) -> Option<f64> {
        let checkable = self.acknowledged.saturating_sub(self.unplaced);
        (self.acknowledged > 0 && self.rollback.is_none())
            .then(|| checkable as f64 / self.acknowledged as f64)
    }

    /// Returns the latencies of the writes of step `name`, and the outages that started between
    /// `from` and `to`.
    pub fn during(&self, name: &str, from: Mono, to: Mono) -> Watched {
        let outages: Vec<&Outage> =
            self.outages.iter().filter(|outage| (from..=to).contains(&outage.from)).collect();
        Watched {
            lag: self.lag_by_step.get(name).cloned().unwrap_or_default(),
            ended: outages.len() as u64,
            relisted: outages.iter().filter(|outage| outage.relisted).count() as u64,
            recovery: Some(Recovery::of(outages.iter().copied())),
            disconnected: check::summary(&outages::durations(outages)),
        }
    }

    /// Drops what only [`Self::during`] reads, once each step has its part. What remains is
    /// serialised completely.
    pub(crate) fn drop_step_data(&mut self) {
        self.lag_by_step = BTreeMap::new();
        self.outages = Vec::new();
    }

    /// Returns the events of the watchers of a step, or of all watchers for `watch`.
    pub fn account_of(&self, name: &str) -> Option<&EventCounts> {
        match name {
            "watch" => Some(&self.account),
            step => Some(&self.groups.iter().find(|group| group.step == step)?.account),
        }
    }

    /// Returns the counts if the measurement at `path` says that no event was lost, although some did not arrive.
    pub fn unchecked_beside(&self, path: &str) -> Option<&EventCounts> {
        let events = self.account_of(path.strip_suffix(".lost")?)?;
        (events.lost == 0 && events.unchecked() > 0).then_some(events)
    }

    /// Returns the result for `guarantee`.
    pub fn guarantee(&self, guarantee: Guarantee) -> Option<&GuaranteeResult> {
        self.guarantees.iter().find(|result| result.guarantee == guarantee)
    }

    /// The guarantees that were broken.
    pub fn broken(&self) -> impl Iterator<Item = &GuaranteeResult> {
        self.guarantees.iter().filter(|result| result.standing == Standing::Broken)
    }
}

/// Checks the watch files of `folder`. `steps` give the kind of object that each load wrote.
/// Returns `None` without watch files, as in runs without watchers or of older versions.
/// `clock_error` is that of [`kab_evidence::record::CellRecord::clock_error`].
///
/// # Errors
/// If a file cannot be read, or is malformed.
pub fn read(
    folder: &CellFolder,
    joined: &Joined,
    steps: &[StepRecord],
    clock_error: Option<Duration>,
) -> Result<Option<Watch>, JsonlError> {
    let files = files::read(&folder.watch_dir())?;
    if files.is_empty() {
        return Ok(None);
    }
    // If only other kinds were watched, no path ends like this.
    let own = files.iter().find_map(|file| own_collection(&file.group.path)).unwrap_or("/todos");
    let plurals: Vec<&str> =
        joined.steps.iter().map(|name| written_collection(steps, name, own)).collect();
    let tenants = tenants_of_operations(folder, steps)?;
    let wrote = |trace: &Trace, group: &WatchGroup| {
        let is_cluster_wide = !group.path.contains("/namespaces/");
        let plural = plurals.get(usize::from(trace.step)).copied();
        plural.is_none_or(|plural| plural.is_empty() || group.path.ends_with(plural))
            && (is_cluster_wide || tenants.get(&trace.op).copied() == group.tenant)
    };
    let mut watch = check::check(folder, &files, joined, wrote, clock_error)?;
    let relative =
        |path: &Path| path.strip_prefix(folder.path()).unwrap_or(path).display().to_string();
    watch.truncated = files.iter().filter(|f| f.truncated).map(|f| relative(&f.path)).collect();
    Ok(Some(watch))
}

/// Returns the tenant of each operation of the steps that were spread over namespaces.
fn tenants_of_operations(
    folder: &CellFolder,
    steps: &[StepRecord],
) -> Result<HashMap<OpId, u32>, JsonlError> {
    let spread: HashMap<&str, u32> = steps
        .iter()
        .filter_map(|step| Some((step.name.as_str(), Sending::of(step).namespaces?)))
        .collect();
    let mut tenants = HashMap::new();
    if spread.is_empty() {
        return Ok(tenants);
    }
    for file in oplog_files(folder)? {
        jsonl::for_each(&file, |line: OpRecord| {
            let tenant = line.key.zip(spread.get(line.step.as_str()));
            let tenant = tenant.and_then(|(name, count)| tenant::of_name(&name, *count));
            tenants.extend(tenant.map(|tenant| (line.op, tenant)));
        })?;
    }
    Ok(tenants)
}

/// The end of `path` if it is the collection of the system's own objects, and not of a built-in kind.
fn own_collection(path: &str) -> Option<&str> {
    let end = &path[path.rfind('/')?..];
    (!["/configmaps", "/leases"].contains(&end)).then_some(end)
}

/// Returns the path suffix of the collection that step `name` wrote to, or "" if unknown. `own` is
/// the suffix for the system's own objects.
fn written_collection<'a>(steps: &[StepRecord], name: &str, own: &'a str) -> &'a str {
    let Some(step) = steps.iter().find(|step| step.name == name) else { return "" };
    match Sending::of(step).resource.as_deref() {
        None | Some("status") => own,
        Some("configMap") => "/configmaps",
        Some("lease") => "/leases",
        Some(_) => "",
    }
}
