//! The format of `record.json`: a run's scenario, conditions, cells, steps and verdicts. It is the
//! entry point for reading a run folder. New fields need defaults, so that older runs still open.
//!
//! The *original application* is crixo/k8s-as-backend, whose known flaws (*defects*) kab can
//! reproduce. "This kab" is the build of kab that writes the record.

mod commit;
mod merge;
mod outcome;
mod resumption;
mod round;
mod step_errors;
mod worker_pod;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::calibration::Calibration;
use crate::clock::{ClockAnchor, Mono};
use crate::host::HostRecord;
use crate::kinds::StepVerb;
use crate::results::{StepResults, VerbResults};

pub use commit::Commit;
pub use outcome::StepOutcome;
pub use resumption::{Resumption, SetAside};
pub use round::{RoundOutcome, RoundPlace, Tally};
pub use step_errors::StepErrors;
pub use worker_pod::WorkerPodRecord;

/// The format version that this kab writes. It covers the whole run folder, because evidence lines
/// have no version.
///
/// Version 2 added resumed runs, whose cells may use different clocks, and several operation logs
/// per cell.
pub const SCHEMA_VERSION: SchemaVersion = SchemaVersion(2);

/// The key in a cell's `settings` for the served versions of an installed CRD that it did not use.
pub const UNTESTED_VERSIONS: &str = "untested versions of the installed CRD";

/// A version of the run record's format.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(transparent)]
pub struct SchemaVersion(pub u32);

impl fmt::Display for SchemaVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// `record.json`: everything about a run but its raw evidence.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RunRecord {
    /// Format of this file.
    pub schema_version: SchemaVersion,
    /// Version of the kab that ran.
    pub kab_version: String,
    /// The commit of that kab; earlier versions recorded none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kab_commit: Option<Commit>,
    /// The name of the run: scenario, date, and the nonce of its operation ids.
    pub run: String,
    /// Set in a round of a repeated run. The report of all rounds names the one whose details it has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<RoundPlace>,
    /// In the report of a repeated run, how each planned round ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rounds: Vec<RoundOutcome>,
    /// The scenario that was run.
    pub scenario: ScenarioRef,
    /// Whether a problem in a test gives exit code 1, and a failed step 4. Runs of kab 0.3.0 and earlier lack it, and
    /// so keep their exit codes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub strict: bool,
    /// Whether the run completed.
    pub state: RunState,
    /// Maps evidence timestamps to wall-clock time; read at the start of the run.
    pub clock: ClockAnchor,
    /// When the run ended, on the clock of its last part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<Mono>,
    /// The number of lines in `events.jsonl` at the end. A lost line could hide a process crash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events: Option<u64>,
    /// The environment of the measurements. For a resumed run, that of its first part.
    pub conditions: Conditions,
    /// Each time the run was resumed after it was killed, interrupted or failed, in
    /// order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub resumed: Vec<Resumption>,
    /// Whether the measurements are valid.
    pub validity: Validity,
    /// The matrix cells, in the order in which they ran.
    pub cells: Vec<CellRecord>,
    /// The verdicts. Empty until the run was evaluated.
    pub verdicts: Vec<VerdictRecord>,
}

/// Identifies the scenario of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScenarioRef {
    /// The name of the scenario.
    pub name: String,
    /// The question of the scenario.
    pub question: String,
    /// The risk of the catalogue that it examines, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risk: Option<String>,
    /// SHA-256 of the file's text, in hex.
    pub sha256: String,
    /// `--set` arguments, in the order given.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub set: Vec<String>,
    /// The seed of all random choices.
    pub seed: u64,
}

/// The state of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "camelCase")]
pub enum RunState {
    /// In progress, or kab was killed and the record is incomplete.
    Running,
    /// Every step of every cell ended.
    Complete,
    /// Stopped by a signal. The evidence so far is kept.
    Interrupted,
    /// Failed, and did not continue.
    Failed {
        /// The error message.
        reason: String,
    },
}

/// Whether the measurements of a run, or of a cell, are valid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Validity {
    /// The validity problems; empty if the measurements are valid.
    pub invalid_because: Vec<String>,
    /// Those of the problems that are the unexpected exit of a process.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub crashes: Vec<String>,
}

impl Validity {
    pub fn is_valid(&self) -> bool {
        self.invalid_because.is_empty()
    }

    /// Marks the measurements as invalid for `reason`.
    pub fn invalidate(&mut self, reason: impl Into<String>) {
        self.invalid_because.push(reason.into());
    }
}

/// A matrix cell: one system with one set of parameters.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CellRecord {
    /// The name of its folder under `cells/`: the system, then the axes.
    pub id: String,
    /// The part of the run in which the cell ran: 0 at first, plus one for each resumption.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub part: u32,
    /// The system under test.
    pub system: String,
    /// The defects of the original application that this system includes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub defects: Vec<String>,
    /// The features of the common interface that this system does not support.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<String>,
    /// Settings that affect comparisons, such as durability, pool sizes and replicas.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, String>,
    /// Value of each matrix axis.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub axes: BTreeMap<String, serde_json::Value>,
    /// Set if the steps failed because the value on the searched axis was too high.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<LimitRecord>,
    /// The kinds of processes that may exit without invalidating the cell, such as `informer`.
    #[serde(rename = "mayDie", default, skip_serializing_if = "Vec::is_empty")]
    pub tolerated_exits: Vec<String>,
    /// The steps that were started, in order.
    pub steps: Vec<StepRecord>,
    /// Load of the machine during the cell; none if the cell started no step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pressure: Option<Pressure>,
    /// The number of lines in each evidence file; none if the cell did not finish.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub evidence: Option<BTreeMap<String, u64>>,
    /// Errors from writing evidence. Any entry means that the cell's measurements are incomplete.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<String>,
    /// Statistics of API server tracing; none if it was off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracing: Option<TracingRecord>,
    /// The pods that sent the loads and ran the watchers, with `cluster.workerPods`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub worker_pods: Vec<WorkerPodRecord>,
    /// Whether the cell's measurements are valid.
    pub validity: Validity,
    /// The memory limit of each server, in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory_limit: Option<u64>,
    /// When a server was killed because it exceeded that limit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub memory_kills: Vec<Mono>,
    /// Set if a step failed in the outage after such a kill, so that the later steps did not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cut_short: Option<CutShort>,
}

/// The end of a cell whose steps could not continue without the server that was killed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CutShort {
    /// The step that failed.
    pub step: String,
    /// Its error.
    pub reason: String,
}

/// The key in [`CellRecord::settings`] for the CPU cores available to each API server.
pub const APISERVER_CPUS: &str = "CPU cores of the API server";

/// A value at which the steps failed, though they had worked with a lower one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LimitRecord {
    /// The claim whose highest value was searched: it is refuted there.
    pub claim: String,
    /// How the steps failed.
    pub reason: String,
}

/// Statistics of the tracing spans received from the API server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TracingRecord {
    /// Spans received.
    pub spans: u64,
    /// Export messages received.
    pub exports: u64,
    /// Messages that could not be read: their spans are missing.
    pub refused: u64,
    /// The maximum error of converting span times to the run's clock, in nanoseconds: the largest
    /// drift between two messages, plus the error of reading the clocks.
    pub clock_error: u64,
    /// The drift between wall clock and monotonic clock from start to end, in nanoseconds.
    pub clock_drift: i64,
    /// Whether the span of a final request arrived, which implies that all earlier spans arrived.
    pub complete: bool,
}

// `skip_serializing_if` passes a reference.
#[allow(clippy::trivially_copy_pass_by_ref)]
const fn is_zero(n: &u32) -> bool {
    *n == 0
}

impl RunRecord {
    /// Returns the clock anchor of `part`, or that of the first part if `part` does not exist.
    pub fn clock_of(&self, part: u32) -> &ClockAnchor {
        self.resumption(part).map_or(&self.clock, |resumption| &resumption.clock)
    }

    /// The conditions of part `part`, as far as they are known.
    pub fn conditions_of(&self, part: u32) -> Option<&Conditions> {
        if part == 0 { Some(&self.conditions) } else { self.resumption(part)?.conditions.as_ref() }
    }

    pub fn add_cores_to_pressure(&mut self) {
        for index in 0..self.cells.len() {
            let cores = self.conditions_of(self.cells[index].part).map(|known| known.host.cores);
            if let Some(pressure) = &mut self.cells[index].pressure {
                pressure.cores = cores;
            }
        }
    }

    fn resumption(&self, part: u32) -> Option<&Resumption> {
        self.resumed.get(usize::try_from(part).ok()?.checked_sub(1)?)
    }

    /// Returns the number of the current or last part of the run.
    pub fn last_part(&self) -> u32 {
        u32::try_from(self.resumed.len()).unwrap_or(u32::MAX)
    }
}

/// One step of a cell, as it was run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StepRecord {
    /// Its name in the scenario.
    pub name: String,
    /// Its verb.
    #[schemars(with = "String")]
    pub verb: StepVerb,
    /// When it began.
    pub started: Mono,
    /// When it ended; none if it did not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<Mono>,
    /// Results of the step by name: numbers that are not in the operation log or the
    /// spans, such as `scheduled` or `subscribers`.
    #[serde(default, skip_serializing_if = "StepResults::is_empty")]
    #[schemars(with = "BTreeMap<String, serde_json::Value>")]
    pub results: StepResults,
}

impl StepRecord {
    /// Returns the step's results, or `None` if `T` belongs to another verb.
    pub fn results_of<T: VerbResults>(&self) -> Option<T> {
        T::VERBS.contains(&self.verb).then(|| self.results.parse())
    }
}

/// The environment in which a run was measured.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Conditions {
    /// How the test cluster differs from production, in a sentence.
    pub fidelity: String,
    /// `local`, `kind`, `k3s` or `existing`.
    pub provider: String,
    /// Version that each component reports: `kubernetes`, `etcd`.
    pub versions: BTreeMap<String, String>,
    /// Members of the etcd cluster.
    pub etcd_members: u32,
    /// Number of API servers.
    pub apiservers: u32,
    /// Whether etcd waits for the disk before it acknowledges.
    pub fsync: bool,
    /// etcd's size limit, in bytes.
    pub etcd_quota_bytes: u64,
    /// All arguments of each component's command line.
    pub command_lines: BTreeMap<String, Vec<String>>,
    /// The binaries of the components.
    pub assets: Vec<AssetRecord>,
    /// Other server settings, such as durability or pool sizes. If cells differ, lists every value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, String>,
    /// The machine.
    pub host: HostRecord,
    /// Whether the API server traced every request, which uses CPU time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub apiserver_tracing: bool,
    /// Result of the last `kab calibrate` with this kab on this machine; none if there
    /// was none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calibration: Option<Calibration>,
}

/// A binary of the test cluster, and its origin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AssetRecord {
    /// The component that this binary runs.
    pub name: String,
    /// Where it was found, in a sentence.
    pub origin: String,
    /// SHA-256 of the file, in hex.
    pub sha256: String,
    /// The file.
    #[schemars(with = "String")]
    pub path: PathBuf,
}

/// The load on the machine during a cell, from the first to the last step.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Pressure {
    /// Share of the time in which some task waited for a CPU core (Linux PSI `cpu
    /// some`), 0 to 1; none if the kernel does not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cpu_some: Option<f64>,
    /// The same for the disk (`io some`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub io_some: Option<f64>,
    /// The same for memory (`memory some`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory_some: Option<f64>,
    /// Share of CPU time used by the hypervisor (steal), 0 to 1.
    pub steal: f64,
    /// Mean number of CPU cores used by all processes on the machine.
    pub busy_cores: f64,
    /// Mean number of CPU cores used by the test cluster, the system under test and kab.
    pub own_cores: f64,
    /// The CPU cores that the run could use. The evaluation copies them from the conditions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cores: Option<u32>,
}

impl Pressure {
    /// Returns the mean CPU cores used by processes outside this run.
    pub fn background_cores(&self) -> f64 {
        (self.busy_cores - self.own_cores).max(0.0)
    }

    /// Returns the part of [`Self::background_cores`] that the run lacked. For its peaks, a run needs a quarter of the
    /// cores idle, and at least two.
    pub fn competing_cores(&self) -> f64 {
        let Some(cores) = self.cores.map(f64::from) else { return self.background_cores() };
        let reserve = (cores / 4.0).max(2.0);
        let idle = cores - self.busy_cores;
        (reserve - idle).clamp(0.0, self.background_cores())
    }
}

/// The result of evaluating a claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Verdict {
    /// The measurements support the claim.
    Confirmed,
    /// The measurements contradict the claim.
    Refuted,
    /// The measurements do not decide the claim.
    Inconclusive,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Confirmed => "confirmed",
            Self::Refuted => "refuted",
            Self::Inconclusive => "inconclusive",
        })
    }
}

/// The verdict on one claim for one cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VerdictRecord {
    /// The claim's id in the scenario.
    pub claim: String,
    /// The claim itself.
    pub statement: String,
    /// The system under test.
    pub system: String,
    /// The matrix cell in which it was evaluated.
    pub cell: String,
    /// The result of the evaluation.
    pub verdict: Verdict,
    /// In the report of a repeated run, the verdict of each round, or null if the round did not need this claim in
    /// this cell, or has not got that far. `verdict` is then the worst of them, and inconclusive at best until all have run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rounds: Vec<Option<Verdict>>,
    /// The reason for the verdict, with the expression and the measured values.
    pub reason: String,
    /// A shorter reason, which starts with the result or its cause; none if `reason` is as short.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
    /// For a refuted claim, the sentence of the first of its `causes` that applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// For a claim that found no problem, the errors of the steps that it reads, whatever its conditions allow.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<StepErrors>,
    /// What the scenario expects, if set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<Verdict>,
    /// The verdict that the measurements give, if it does not count because the machine was too small.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_saturated_machine: Option<Verdict>,
    /// The verdict that the measurements give, if it does not count because a control check failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_controls: Option<Verdict>,
    /// Whether a measurement that the claim reads shows a lost write, or a violation of consistency.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shows_loss: bool,
    /// Every measurement that the claim's expressions read, by its path, as
    /// text with its unit; absent measurements as `no data`.
    pub measurements: BTreeMap<String, String>,
}

impl VerdictRecord {
    /// Returns how many rounds gave this verdict, if others gave another one.
    pub fn varies(&self) -> Option<Tally> {
        let verdicts = || self.rounds.iter().flatten();
        let count = verdicts().filter(|verdict| **verdict == self.verdict).count();
        let of = verdicts().count();
        (0 < count && count < of).then_some(Tally { count, of })
    }

    /// Returns the shortest form of the reason.
    pub fn short_reason(&self) -> &str {
        self.summary.as_deref().unwrap_or(&self.reason)
    }

    /// Returns true if the scenario expects this verdict, or expects none.
    pub fn as_expected(&self) -> bool {
        self.expected.is_none_or(|expected| expected == self.verdict)
    }

    /// Returns true if the claim is decided, and the scenario expects the opposite.
    pub fn is_unexpected(&self) -> bool {
        self.verdict != Verdict::Inconclusive && !self.as_expected()
    }
}
