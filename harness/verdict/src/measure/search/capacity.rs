//! Reads the result of a `search` step, and checks it against the operation log.
//!
//! A search tries several rates, each in a *probe*. Every probe is measured like a step of its own
//! and evaluated again. A different outcome than the recorded one makes the cell invalid.

use kab_evidence::capacity::{CapacityRecord, ProbeRecord, ProbeResult};
use kab_evidence::clock::Mono;
use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{CellRecord, StepRecord};
use kab_evidence::results::{LoadResults, SearchResults};

use crate::measure::measurements::{Capacity, StepMeasurements};
use crate::measure::search::objective::{Objective, ProbeOutcome};

/// Returns the result that a `search` step recorded, or `None` if it ran no probe.
fn record(step: &StepRecord) -> Option<CapacityRecord> {
    step.results_of::<SearchResults>()?.capacity
}

/// Returns a copy of `cell` in which each search is followed by one step per probe.
pub(crate) fn with_probes(cell: &CellRecord) -> CellRecord {
    let steps = cell.steps.iter().flat_map(|step| {
        let probes = record(step).into_iter().flat_map(|found| found.probes);
        let probes = probes.map(|p| probe_step(&p.step, p.counted_from, p.scheduled));
        std::iter::once(step.clone()).chain(probes)
    });
    CellRecord { steps: steps.collect(), ..cell.clone() }
}

impl Capacity {
    /// Reads the result of the search `step`, and evaluates its probes in `measured` again.
    pub(crate) fn of(step: &StepRecord, measured: &[StepMeasurements]) -> Option<Self> {
        let found = record(step)?;
        let probes: Vec<Option<&StepMeasurements>> = found
            .probes
            .iter()
            .map(|probe| measured.iter().find(|step| step.name == probe.step))
            .collect();
        let (figure, values, disagreements) = match Objective::new(&found.hold, found.late_at_most)
        {
            Ok(objective) => {
                let figure = probes.iter().flatten().find_map(|p| objective.figure(p));
                let value = |probe: &Option<&StepMeasurements>| {
                    objective.value(figure.as_deref()?, (*probe)?)
                };
                let values = probes.iter().map(value).collect();
                let pairs = found.probes.iter().zip(&probes);
                let disagreements =
                    pairs.filter_map(|(probe, p)| disagreement(&objective, probe, *p));
                (figure, values, disagreements.collect())
            }
            Err(error) => (None, vec![None; probes.len()], vec![error.to_string()]),
        };
        Some(Self { found, figure, values, disagreements })
    }
}

/// Returns a message if the measurements of `probe` contradict its recorded outcome.
fn disagreement(
    objective: &Objective,
    probe: &ProbeRecord,
    measured: Option<&StepMeasurements>,
) -> Option<String> {
    let name = &probe.step;
    let Some(measured) = measured else {
        return Some(format!("Probe {name} is missing in the operation log."));
    };
    let (evaluated, why) = match objective.evaluate(measured) {
        ProbeOutcome::Passed => (ProbeResult::Passed, String::new()),
        ProbeOutcome::Failed(why) => (ProbeResult::Failed, format!(": {why}")),
        ProbeOutcome::Invalid(why) => (ProbeResult::Invalid, format!(": {why}")),
    };
    (evaluated != probe.outcome).then(|| {
        let label = |result| match result {
            ProbeResult::Passed => "passed",
            ProbeResult::Failed => "failed",
            ProbeResult::Invalid => "invalid",
        };
        format!(
            "Probe {name} has the recorded result {}, but its operations give {}{why}.",
            label(probe.outcome),
            label(evaluated)
        )
    })
}

/// Represents a probe as a step that starts after the warm-up, at `counted_from`.
pub(crate) fn probe_step(name: &str, counted_from: Mono, scheduled: u64) -> StepRecord {
    StepRecord {
        name: name.to_owned(),
        verb: StepVerb::Probe,
        started: counted_from,
        ended: Some(counted_from),
        results: LoadResults { scheduled: Some(scheduled), ..Default::default() }.into(),
    }
}
