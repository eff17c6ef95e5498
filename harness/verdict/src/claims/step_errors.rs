//! Counts the requests that went wrong in the steps that a claim reads. `blind_spot` has to guess whether the claim's
//! author expects them, so each pass also shows them.

use std::collections::BTreeSet;

use kab_evidence::attempt::Class;
use kab_evidence::capacity::ProbeResult;
use kab_evidence::record::StepErrors;
use kab_evidence::results::{AccessResults, ContendResults, SqlResults};

use crate::measure::measurements::{Capacity, CellMeasurements};
use crate::measure::step_results::RecordedResults;

/// `paths` are those of the measurements that the claim reads.
pub(super) fn of<'a>(
    paths: impl Iterator<Item = &'a String>,
    cell: &CellMeasurements,
) -> Vec<StepErrors> {
    let steps: BTreeSet<_> = paths.filter_map(|path| path.split('.').next()).collect();
    let counted = steps
        .into_iter()
        .filter_map(|step| Some(StepErrors { step: step.to_owned(), ..of_step(step, cell)? }));
    counted.filter(|errors| errors.failed + errors.unknown + errors.gave_up > 0).collect()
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
        return Some(counts(ops.recorded, ops.failed, ops.indeterminate));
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
        .filter(|probe| probe.outcome == ProbeResult::Held && Some(probe.rate) == found.held);
    let mut sum = StepErrors::default();
    for ops in passed.filter_map(|probe| cell.step(&probe.step)?.ops.as_ref()) {
        sum.requests += ops.recorded;
        sum.failed += ops.failed;
        sum.unknown += ops.indeterminate;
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
