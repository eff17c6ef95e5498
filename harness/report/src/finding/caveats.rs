//! The caveats printed beside a finding: how reliable it is, and which conditions bias its timings.
//!
//! A control check is a claim that tests the scenario itself.

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{RoundOutcome, RunRecord, StepRecord};
use kab_evidence::results::ContendResults;
use kab_verdict::axes::sentence;
use kab_verdict::risk::Risk;
use kab_verdict::value::grouped;
use kab_verdict::{Evaluation, StepMeasurements};

use super::{headline_cell, lead_system};

/// Describes how reliable the finding is: sample count, confidence interval, control checks and repetitions.
pub fn certainty(risk: &Risk, record: &RunRecord) -> Vec<String> {
    let risk = risk.found();
    let Some((_, system)) = lead_system(&risk) else { return Vec::new() };
    let number = headline_cell(&risk, system).and_then(|cell| cell.number.as_ref());
    let mut sentences = Vec::new();
    if let Some(samples) = number.and_then(|number| number.samples) {
        sentences.push(format!("{} samples.", grouped(samples)));
    }
    match number.and_then(|number| Some((number.range.as_ref()?, number.samples))) {
        Some((range, Some(_))) => sentences.push(format!("95 % interval: {range}.")),
        Some(_) if !record.rounds.is_empty() => {}
        Some((range, None)) => sentences.push(format!("{}.", sentence(range))),
        None => {}
    }
    let is_missing =
        |round: &&RoundOutcome| matches!(round, RoundOutcome::Failed | RoundOutcome::NoReport);
    let missing = record.rounds.iter().filter(is_missing).count();
    if missing > 0 {
        let planned = record.rounds.len();
        sentences.push(format!(
            "The result is incomplete, because {missing} of {planned} rounds failed or did not run."
        ));
        return sentences;
    }
    if risk.controls_held < risk.controls {
        sentences.push("A control check failed, or was not decided.".to_owned());
    } else if !risk.controls_skipped.is_empty() {
        sentences.push(format!(
            "A server ran out of memory before kab could evaluate these control checks: {}.",
            risk.controls_skipped.join(", ")
        ));
    } else if risk.controls == 0 {
        sentences.push("The scenario has no control check.".to_owned());
    }
    if !risk.both_outcomes {
        sentences.extend(risk.one_outcome.iter().map(|reason| reason.replace('`', "")));
    }
    sentences.push(match record.rounds.len() {
        0 => "Measured once.".to_owned(),
        rounds if risk.rounds_disagree => {
            format!("Some verdicts differ between the {rounds} rounds.")
        }
        _ if record
            .verdicts
            .iter()
            .any(|verdict| !verdict.rounds.contains(&Some(verdict.verdict))) =>
        {
            "The result is incomplete, because a round stopped early.".to_owned()
        }
        rounds => format!("All {rounds} rounds gave the same verdicts."),
    });
    sentences
}

/// Warns of the first step with rejected requests that no claim counts, because its other claims can pass without them.
pub fn uncounted_rejections(evaluation: &Evaluation) -> Option<String> {
    let record = &evaluation.record;
    let is_counted = |step: &str| {
        let mut paths = record.verdicts.iter().flat_map(|verdict| verdict.measurements.keys());
        paths.any(|path| {
            let mut parts = path.split('.');
            parts.next() == Some(step)
                && parts.any(|part| ["failed", "classes", "refused"].contains(&part))
        })
    };
    let of_load = |step: &StepMeasurements| {
        let invalid = step.classes.get("http-422").filter(|_| !is_counted(&step.name))?;
        Some(format!(
            "The server rejected {} of the requests of step `{}` as invalid (422), and no claim counts its failed requests.",
            grouped(*invalid),
            step.name
        ))
    };
    let of_contend = |step: &StepRecord| {
        let rejected = step.results_of::<ContendResults>()?.refused;
        (rejected > 0 && !is_counted(&step.name)).then(|| {
            format!(
                "The server rejected {} of the attempts of step `{}` without a conflict, and no claim counts them.",
                grouped(rejected),
                step.name
            )
        })
    };
    let mut contends = record
        .cells
        .iter()
        .flat_map(|cell| &cell.steps)
        .filter(|step| step.verb == StepVerb::Contend);
    evaluation
        .cells
        .iter()
        .flat_map(|cell| &cell.steps)
        .find_map(of_load)
        .or_else(|| contends.find_map(of_contend))
}

/// Returns true if a verdict depends on the speed of the servers.
pub fn is_timed(record: &RunRecord) -> bool {
    const TIMINGS: [&str; 9] = [
        "response",
        "service",
        "lag",
        "latency",
        "took",
        "ready",
        "capacity",
        "goodput",
        "waterfall",
    ];
    let paths = record.verdicts.iter().flat_map(|verdict| verdict.measurements.keys());
    paths.flat_map(|path| path.split('.').skip(1)).any(|part| TIMINGS.contains(&part))
}

/// Warns about durability settings that make timings incomparable between systems, or with production.
pub fn durability_warnings(record: &RunRecord) -> Vec<String> {
    if !is_timed(record) {
        return Vec::new();
    }
    let conditions = &record.conditions;
    let has = |database: bool| {
        record.cells.iter().any(|cell| (cell.system == "conventional") == database)
    };
    let mut sentences = Vec::new();
    if conditions.etcd_members > 0 && !conditions.fsync && has(false) {
        let warning = match has(true) {
            true => {
                "etcd ran without fsync, PostgreSQL with it: this favours Kubernetes wherever writes are timed."
            }
            false => "etcd ran without fsync: in production, writes take longer.",
        };
        sentences.push(warning.to_owned());
    }
    if conditions.host.file_system == "tmpfs" {
        sentences.push("All data was in memory: in production, writes take longer.".to_owned());
    }
    sentences
}

/// Warns if a test of capacity failed on a machine that was too small.
pub fn saturation_warning(record: &RunRecord) -> Option<&'static str> {
    record.verdicts.iter().any(|verdict| verdict.on_saturated_machine.is_some()).then_some(
        "The machine was too small for this load, so the test of capacity is inconclusive. What was lost under that \
         overload still counts.",
    )
}

/// Warns if the load generator and the servers shared CPU cores, which slows all systems alike.
pub fn shared_cores_warning(record: &RunRecord) -> Option<String> {
    let conditions = &record.conditions;
    (conditions.provider == "local" && conditions.host.cores > 0).then(|| {
        format!(
            "The load generator and all servers shared {} CPU cores: with cores of its own, each system does better.",
            conditions.host.cores
        )
    })
}
