//! Whether watch streams kept what etcd and Kubernetes promise of them, and
//! what became of every event that was due.
//!
//! ```text
//! ledger ─┐
//!         ├─> universe ─> lineage of each watcher ─> account, guarantees
//! watch ──┘
//! ```
//!
//! The *universe* holds every change that is known to have happened: those that
//! the ledger knows as acknowledged, and those that any stream has shown. Each
//! watcher is compared with it from where it began: each change is delivered,
//! relisted, coalesced, cut off, pending, silent or lost, and never two of them.
//! This needs revisions that only grow: after a [`Rollback`], nothing is counted.

use std::collections::BTreeMap;
use std::path::Path;

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::join::Joined;
use kab_evidence::jsonl::JsonlError;
use kab_evidence::record::StepRecord;
use kab_evidence::watch::WatchClient;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

mod account;
mod across;
mod bits;
mod breaks;
mod check;
mod files;
mod guarantee;
mod lineage;
mod rollback;
mod scene;
mod universe;

pub use account::{Account, Streams};
pub use across::Across;
pub use breaks::Break;
pub use guarantee::{Guarantee, GuaranteeResult, Standing, Violation};
pub use rollback::Rollback;

use crate::distribution::Summary;
use crate::loss::Loss;

/// What was found out about all watch streams of a cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Watch {
    /// By group of watchers, in the order of their files.
    pub groups: Vec<WatchedGroup>,
    /// What became of the events due to all of them.
    pub account: Account,
    /// What happened to all their streams.
    pub streams: Streams,
    /// One for each guarantee.
    pub guarantees: Vec<GuaranteeResult>,
    /// Set if revisions went back. Then no guarantee can be checked, and all accounts are empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback: Option<Rollback>,
    /// Acknowledged writes in the operation log, without deletes: the response to a
    /// delete does not identify its event. Each watcher must receive a delete as soon as
    /// one stream shows it.
    pub acknowledged: u64,
    /// Of these, without a known resourceVersion and on no stream: their delivery is
    /// unknown.
    pub unplaced: u64,
    /// From a write's intended start until a watcher received its event, over
    /// all watchers; to a thousandth of each value.
    pub lag: Summary,
    /// From the end of a stream that its watcher wanted until it had another.
    #[serde(default)]
    pub away: Summary,
    /// What consumers of several kinds received; none if one kind was watched.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub across: Option<Across>,
    /// The lags by the step that wrote.
    #[serde(skip)]
    of_steps: BTreeMap<String, Summary>,
    /// Every time that a watcher was without a stream.
    #[serde(skip)]
    breaks: Vec<Break>,
    /// Receipts before the write's intended start: clocks that contradict each
    /// other, or another write's event. They are in no percentile.
    pub negative_lags: u64,
    /// Lines that no watcher of their file's group can have written.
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
    pub step: String,
    /// What they are.
    pub client: WatchClient,
    /// What they watched.
    pub path: String,
    /// What became of the events due to them.
    pub account: Account,
    /// The first changes that one of them lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_lost: Vec<Loss>,
    /// The first changes that a list skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_coalesced: Vec<Loss>,
    /// What happened to their streams.
    pub streams: Streams,
    /// From a write's intended start until one of them received its event.
    #[serde(default)]
    pub lag: Summary,
    /// From the end of a stream until its watcher had another.
    #[serde(default)]
    pub away: Summary,
}

/// What watchers made of one load step.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Watched {
    /// From a write's intended start until a watcher received its event, over
    /// all watchers.
    pub lag: Summary,
    /// Streams that ended while the step ran although their watchers wanted them.
    pub ended: u64,
    /// Of these watchers, those that had to list before they had another.
    pub relisted: u64,
    /// How long it took until they had another.
    pub away: Summary,
}

impl Watch {
    /// Share of the acknowledged writes whose delivery can be judged; none if
    /// nothing was acknowledged, or revisions went back.
    pub fn coverage(&self) -> Option<f64> {
        let judged = self.acknowledged.saturating_sub(self.unplaced);
        (self.acknowledged > 0 && self.rollback.is_none())
            .then(|| judged as f64 / self.acknowledged as f64)
    }

    /// What watchers made of the step called `name`, which ran in this time.
    pub fn during(&self, name: &str, from: Mono, to: Mono) -> Watched {
        let breaks: Vec<&Break> =
            self.breaks.iter().filter(|one| (from..=to).contains(&one.from)).collect();
        Watched {
            lag: self.of_steps.get(name).cloned().unwrap_or_default(),
            ended: breaks.len() as u64,
            relisted: breaks.iter().filter(|one| one.relisted).count() as u64,
            away: check::summary(&breaks::lengths(breaks)),
        }
    }

    /// Drops what only [`Self::during`] reads, once each step has its part. What remains is
    /// serialised completely.
    pub(crate) fn drop_step_data(&mut self) {
        self.of_steps = BTreeMap::new();
        self.breaks = Vec::new();
    }

    /// What was found out about `guarantee`.
    pub fn guarantee(&self, guarantee: Guarantee) -> Option<&GuaranteeResult> {
        self.guarantees.iter().find(|result| result.guarantee == guarantee)
    }

    /// The guarantees that were broken.
    pub fn broken(&self) -> impl Iterator<Item = &GuaranteeResult> {
        self.guarantees.iter().filter(|result| result.standing == Standing::Broken)
    }
}

/// Holds the watch files of `folder` against its ledger; none if there are no
/// watch files, as in runs without watchers and those of older kabs. `steps` say
/// what kind of objects they wrote.
///
/// # Errors
/// If a file cannot be read, or is no evidence.
pub fn read(
    folder: &CellFolder,
    joined: &Joined,
    steps: &[StepRecord],
) -> Result<Option<Watch>, JsonlError> {
    let files = files::read(&folder.watch_dir())?;
    if files.is_empty() {
        return Ok(None);
    }
    // If only other kinds were watched, no path ends like this.
    let own = files.iter().find_map(|file| own_collection(&file.group.path)).unwrap_or("/todos");
    let plurals: Vec<&str> = joined.steps.iter().map(|name| written(steps, name, own)).collect();
    let wrote = |step: u16, path: &str| {
        let plural = plurals.get(usize::from(step)).copied();
        plural.is_none_or(|plural| plural.is_empty() || path.ends_with(plural))
    };
    let mut watch = check::check(folder, &files, joined, wrote)?;
    let relative =
        |path: &Path| path.strip_prefix(folder.path()).unwrap_or(path).display().to_string();
    watch.truncated = files.iter().filter(|f| f.truncated).map(|f| relative(&f.path)).collect();
    Ok(Some(watch))
}

/// The end of `path` if it is the collection of the system's own objects, and not of a built-in kind.
fn own_collection(path: &str) -> Option<&str> {
    let end = &path[path.rfind('/')?..];
    (!["/configmaps", "/leases"].contains(&end)).then_some(end)
}

/// The end of the path of the collection that the step called `name` wrote to;
/// empty if it is not known. The system's own objects are in the collection `own`.
fn written<'a>(steps: &[StepRecord], name: &str, own: &'a str) -> &'a str {
    let Some(step) = steps.iter().find(|step| step.name == name) else { return "" };
    match step.results.get("resource").and_then(|resource| resource.as_str()) {
        None => own,
        Some("configMap") => "/configmaps",
        Some("lease") => "/leases",
        Some(_) => "",
    }
}
