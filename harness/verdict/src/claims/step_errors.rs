//! Counts the requests that went wrong in the steps that a claim reads. `blind_spot` has to guess whether the claim's
//! author expects them, so each pass also shows them.

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::attempt::Class;
use kab_evidence::capacity::ProbeResult;
use kab_evidence::kinds::StepVerb;
use kab_evidence::record::StepErrors;
use kab_evidence::results::{AccessResults, ContendResults, SqlResults};

use crate::measure::measurements::{Capacity, CellMeasurements};
use crate::measure::step_results::RecordedResults;

/// The measurements that tell how a single request or statement has ended.
const STATUS: [&str; 5] = ["status", "class", "outcomes", "ok", "state"];

/// Returns the errors to show beside a pass. `read` has the measurements that its claim reads, by their paths.
pub(super) fn of(read: &BTreeMap<String, String>, cell: &CellMeasurements) -> Vec<StepErrors> {
    let read: BTreeSet<_> = read.keys().filter_map(|path| step_and_name(path)).collect();
    // What the watchers and the servers did depends on each load.
    let groups = || cell.watch.iter().flat_map(|watch| &watch.groups);
    let reads_all_loads = read.iter().any(|(root, _)| {
        ["watch", "server"].contains(root) || groups().any(|group| group.step == *root)
    });
    let mut all = of_all_steps(cell);
    all.retain_mut(|errors| {
        let step = errors.step.as_str();
        if errors.requests == 1 && STATUS.iter().any(|name| read.contains(&(step, name))) {
            errors.failed = 0;
        }
        let is_load = cell.step(step).is_some_and(|step| step.verb == StepVerb::Load);
        let is_read = read.iter().any(|(root, _)| *root == step) || is_load && reads_all_loads;
        is_read && errors.unsuccessful() + errors.gave_up > 0
    });
    all
}

fn step_and_name(path: &str) -> Option<(&str, &str)> {
    let mut parts = path.split('.');
    parts.next().zip(parts.next())
}

/// Returns the counts of each step that sends requests, also if they all succeeded.
pub(crate) fn of_all_steps(cell: &CellMeasurements) -> Vec<StepErrors> {
    let loads = cell.steps.iter().filter(|step| step.verb != StepVerb::Probe);
    let mut names: BTreeSet<_> = loads.map(|step| &step.name).collect();
    names.extend(cell.histories.iter().map(|history| &history.step));
    names.extend(cell.found.iter().map(|recorded| &recorded.step));
    names.extend(cell.attempts.iter().map(|requests| &requests.step));
    let counted = |name: &String| Some(StepErrors { step: name.clone(), ..of_step(name, cell)? });
    names.into_iter().filter_map(counted).collect()
}

fn counts(requests: u64, failed: u64, unknown: u64) -> StepErrors {
    StepErrors { requests, failed, unknown, ..StepErrors::default() }
}

fn of_step(name: &str, cell: &CellMeasurements) -> Option<StepErrors> {
    if let Some(step) = cell.step(name) {
        if let Some(capacity) = &step.capacity {
            return Some(of_search(capacity, cell));
        }
        let ops = step.ops.as_ref()?;
        let sent = counts(ops.recorded, ops.failed, ops.indeterminate);
        return Some(StepErrors { dropped: ops.dropped, ..sent });
    }
    if let Some(history) = cell.histories.iter().find(|history| history.step == name) {
        return Some(counts(history.ops.sent, history.ops.rejected, history.ops.unknown));
    }
    // An `apply` step is also among the requests, where an object that is already deleted counts as an error.
    if let Some(recorded) = cell.found.iter().find(|recorded| recorded.step == name) {
        return of_results(recorded);
    }
    // The status that an `until` has waited for is no error.
    let sent =
        cell.attempts.iter().find(|requests| requests.step == name && !requests.is_awaited)?;
    let unknown = sent.count(Class::Indeterminate);
    let failed = sent.attempts.saturating_sub(sent.succeeded() + unknown);
    let status = sent.status.filter(|_| sent.attempts == 1 && failed == 1);
    Some(StepErrors { gave_up: sent.gave_up, status, ..counts(sent.attempts, failed, unknown) })
}

/// Only the probes at the resulting rate count, because the higher ones are meant to fail.
fn of_search(Capacity { found, .. }: &Capacity, cell: &CellMeasurements) -> StepErrors {
    let passed = found
        .probes
        .iter()
        .filter(|probe| probe.outcome == ProbeResult::Passed && Some(probe.rate) == found.passed);
    let mut sum = StepErrors::default();
    for ops in passed.filter_map(|probe| cell.step(&probe.step)?.ops.as_ref()) {
        sum.requests += ops.recorded;
        sum.failed += ops.failed;
        sum.unknown += ops.indeterminate;
        sum.dropped += ops.dropped;
    }
    sum
}

/// The conflicts of `contend` and the denials of `access` are what these steps measure, and no errors.
fn of_results(recorded: &RecordedResults) -> Option<StepErrors> {
    if let Some(results) = recorded.parsed::<ContendResults>() {
        let ContendResults { acknowledged, conflicts, refused, indeterminate, .. } = results;
        return Some(counts(
            acknowledged + conflicts + refused + indeterminate,
            refused,
            indeterminate,
        ));
    }
    if let Some(results) = recorded.parsed::<AccessResults>() {
        return Some(counts(results.requests as u64, 0, results.undecided as u64));
    }
    let statement = recorded.parsed::<SqlResults>().filter(|results| !results.ok)?;
    Some(if statement.has_response() { counts(1, 1, 0) } else { counts(1, 0, 1) })
}
