//! Compares the latencies and counts of two runs step by step, for `kab compare`.
//!
//! Cells are matched by id, and steps by name. Each percentile and mean gets the difference with
//! its 95 % interval, the ratio, and the minimum detectable difference. Invalid runs are rejected.

use std::collections::BTreeMap;

use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::jsonl::JsonlError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::differences::conditions::{DifferingCondition, differing};
use crate::differences::latencies::{LatencyComparison, Samples, latencies};
use crate::evaluation::{Evaluation, evaluate};
use crate::measure::measurements::StepMeasurements;
use crate::values::interval::STATISTICS;
use crate::values::value::Nanos;

/// Run B compared with run A. Durations are in nanoseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Comparison {
    /// Name of run A, the baseline.
    pub a: String,
    /// Name of run B.
    pub b: String,
    /// Conditions in which the runs differ. Any of them may have caused a difference.
    pub conditions: Vec<DifferingCondition>,
    /// Every step that sends operations and that both runs have.
    pub steps: Vec<StepComparison>,
    /// Cells and steps that only one of the runs has, in sentences.
    pub unmatched: Vec<String>,
}

/// One step of one cell in both runs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StepComparison {
    /// The cell.
    pub cell: String,
    /// The step.
    pub step: String,
    /// Rates (operations/s) and counts in A and in B, by measurement name.
    pub counts: BTreeMap<String, (Option<f64>, Option<f64>)>,
    /// Latencies that both runs have.
    pub latencies: Vec<LatencyComparison>,
    /// The segments of the write path, in order. They show where a difference arises.
    pub segments: Vec<SegmentComparison>,
}

/// Mean duration of one segment of the write path in both runs. The segments add up to the total,
/// and so do their differences.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SegmentComparison {
    /// The end of the path: `acknowledgement` or `delivery`.
    pub way: String,
    /// Name of the segment, as in claims.
    pub segment: String,
    /// In A.
    pub a: Nanos,
    /// In B.
    pub b: Nanos,
}

/// Two runs could not be compared.
#[derive(Debug, thiserror::Error)]
pub enum CompareError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Evidence(#[from] JsonlError),
    #[error(
        "cannot compare the runs: the measurements of {run} are not valid: {}", .because.join(" ")
    )]
    Invalid { run: String, because: Vec<String> },
    #[error(
        "cannot compare {a} and {b}: no step of the same matrix cell is in both; compare runs of \
         one scenario"
    )]
    NothingInCommon { a: String, b: String },
}

/// Compares the run in folder `b` with that in `a`.
///
/// # Errors
/// If a run cannot be read or is invalid, or if they have no step in common.
pub fn compare(a: &RunFolder, b: &RunFolder) -> Result<Comparison, CompareError> {
    compare_evaluated((a, &valid(a)?), (b, &valid(b)?))
}

/// Like [`compare`], for runs that are already evaluated.
///
/// # Errors
/// If their evidence cannot be read, or if they have no step in common.
pub fn compare_evaluated(
    (a, run_a): (&RunFolder, &Evaluation),
    (b, run_b): (&RunFolder, &Evaluation),
) -> Result<Comparison, CompareError> {
    let mut steps = Vec::new();
    for cell in &run_a.cells {
        let Some(other) = run_b.cells.iter().find(|c| c.cell == cell.cell) else { continue };
        let record = |of: &Evaluation| of.record.cells.iter().find(|c| c.id == cell.cell).cloned();
        let samples_a = Samples::read(a, record(run_a).as_ref(), cell)?;
        let samples_b = Samples::read(b, record(run_b).as_ref(), other)?;
        let statistics = STATISTICS.map(|(name, _)| name);
        for step in &cell.steps {
            let Some(counterpart) = other.step(&step.name) else { continue };
            steps.push(StepComparison {
                cell: cell.cell.clone(),
                step: step.name.clone(),
                counts: counts(step, counterpart),
                latencies: latencies(
                    &samples_a.of(&step.name),
                    &samples_b.of(&step.name),
                    &statistics,
                ),
                segments: segments(step, counterpart),
            });
        }
    }
    let names = (run_a.record.run.clone(), run_b.record.run.clone());
    if steps.is_empty() {
        return Err(CompareError::NothingInCommon { a: names.0, b: names.1 });
    }
    let mut unmatched = only_in("A", run_a, run_b);
    unmatched.extend(only_in("B", run_b, run_a));
    let conditions = differing(&run_a.record, &run_b.record);
    Ok(Comparison { a: names.0, b: names.1, conditions, steps, unmatched })
}

/// Evaluates the run in `folder`, and checks that its measurements are valid.
///
/// # Errors
/// If it cannot be read, or is invalid.
pub fn valid(folder: &RunFolder) -> Result<Evaluation, CompareError> {
    let evaluation = evaluate(folder)?;
    let cells = evaluation.record.cells.iter().flat_map(|cell| &cell.validity.invalid_because);
    let because: Vec<_> =
        evaluation.record.validity.invalid_because.iter().chain(cells).cloned().collect();
    if because.is_empty() {
        return Ok(evaluation);
    }
    Err(CompareError::Invalid { run: evaluation.record.run, because })
}

/// Lists the cells and steps of `here` that `there` lacks.
fn only_in(name: &str, here: &Evaluation, there: &Evaluation) -> Vec<String> {
    let mut only = Vec::new();
    for cell in &here.cells {
        match there.cells.iter().find(|other| other.cell == cell.cell) {
            None => only.push(format!("Only {name} has cell {}.", cell.cell)),
            Some(other) => {
                let steps = cell.steps.iter().filter(|step| other.step(&step.name).is_none());
                only.extend(steps.map(|s| format!("Only {name} has {} / {}.", cell.cell, s.name)));
            }
        }
    }
    only
}

/// Pairs the rates and outcome counts that at least one run has.
fn counts(
    a: &StepMeasurements,
    b: &StepMeasurements,
) -> BTreeMap<String, (Option<f64>, Option<f64>)> {
    let of = |step: &StepMeasurements| {
        let (ops, rate, delivery) = (step.ops.as_ref(), step.rate, step.delivery.as_ref());
        let count = |n: u64| n as f64;
        [
            ("rate.intended", rate.map(|r| r.intended)),
            ("rate.achieved", rate.map(|r| r.achieved)),
            ("ops.ok", ops.map(|o| count(o.ok))),
            ("ops.failed", ops.map(|o| count(o.failed))),
            ("ops.indeterminate", ops.map(|o| count(o.indeterminate))),
            ("ops.dropped", ops.map(|o| count(o.dropped))),
            ("delivery.lost", delivery.map(|d| count(d.lost))),
            ("delivery.duplicated", delivery.map(|d| count(d.duplicated))),
        ]
    };
    let both = of(a).into_iter().zip(of(b));
    both.filter(|((_, a), (_, b))| a.is_some() || b.is_some())
        .map(|((name, a), (_, b))| (name.to_owned(), (a, b)))
        .collect()
}

/// Pairs the waterfall segments that both runs have.
fn segments(a: &StepMeasurements, b: &StepMeasurements) -> Vec<SegmentComparison> {
    let (Some(a), Some(b)) = (&a.waterfall, &b.waterfall) else { return Vec::new() };
    let ways = [
        ("acknowledgement", &a.acknowledgement, &b.acknowledgement),
        ("delivery", &a.delivery, &b.delivery),
    ];
    let segments = ways.into_iter().flat_map(|(way, a, b)| {
        a.segments.iter().filter_map(move |segment| {
            let counterpart =
                b.segments.iter().find(|counterpart| counterpart.name == segment.name)?;
            Some(SegmentComparison {
                way: way.to_owned(),
                segment: segment.name.clone(),
                a: segment.mean?,
                b: counterpart.mean?,
            })
        })
    });
    segments.collect()
}
