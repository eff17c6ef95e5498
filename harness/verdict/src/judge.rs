//! A whole run judged, from its folder alone.

use std::collections::BTreeSet;

use kab_evidence::event::Event;
use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::jsonl;
use kab_evidence::record::{CellRecord, RunRecord, RunState, Validity, Verdict, VerdictRecord};
use kab_scenario::axis::{DATASTORE, ETCD, KUBERNETES, REMEDY};
use kab_scenario::model::{Claim, Curve, Scenario, Spec, remedy_of};
use kab_scenario::{Plan, load_text};

use crate::claim::{judge_claim, verdict_of, with_number};
use crate::control;
use crate::extent::plain;
use crate::measurements::CellMeasurements;
use crate::remarks::remarks;
use crate::resumed;
use crate::risk::{Risk, risk};
use crate::side_by_side::{SideBySide, side_by_side};
use crate::threshold::{Threshold, thresholds};
use crate::tone;
use crate::unfinished::{self, finished};
use crate::validity::{cell_doubts, died, doubt, missing_evidence, run_doubts};

/// A run, judged.
#[derive(Debug, Clone, PartialEq)]
pub struct Judged {
    /// Its record, with verdicts and what speaks against them.
    pub record: RunRecord,
    /// What was measured, by cell, in the order of the record.
    pub cells: Vec<CellMeasurements>,
    /// The claims that were evaluated.
    pub claims: Vec<Claim>,
    /// What the scenario wants drawn over an axis.
    pub curves: Vec<Curve>,
    /// What happened to the run itself.
    pub events: Vec<Event>,
    /// What a reader should know of this judgement, in sentences.
    pub notes: Vec<String>,
    /// What the run says of the risk that its scenario examines; none if the
    /// scenario could not be read again.
    pub risk: Option<Risk>,
    /// Whether the scenario tests an operator, so that readers can name their own.
    pub tests_operator: bool,
    /// Comparison of the systems by step; none if there is only one system.
    pub side_by_side: Vec<SideBySide>,
    /// The highest values that work, if kab searched them.
    pub thresholds: Vec<Threshold>,
}

/// A run could not be judged.
#[derive(Debug, thiserror::Error)]
pub enum JudgeError {
    /// Its folder could not be read.
    #[error(transparent)]
    Folder(#[from] FolderError),
}

/// Judges the run in `folder` by the claims of its own scenario, from its
/// evidence alone. The folder is not changed.
///
/// If the scenario cannot be read again, nothing is judged; if it is not the
/// file that was run, the run is invalid.
///
/// # Errors
/// If the run record cannot be read.
pub fn judge(folder: &RunFolder) -> Result<Judged, JudgeError> {
    let before = folder.read_record()?;
    let loaded = std::fs::read_to_string(folder.scenario_path())
        .map_err(|error| error.to_string())
        .and_then(|text| {
            load_text("scenario.yaml", text, None, &before.scenario.set)
                .map_err(|problems| problems.to_string())
        });
    match loaded {
        Ok(loaded) => {
            let other = "scenario.yaml in the run folder has changed since the run.";
            let same = loaded.sha256 == before.scenario.sha256;
            // What was planned matters only where it was not done.
            let stopped = same && before.state != RunState::Complete;
            let plan = stopped.then(|| Plan::new(&loaded, before.scenario.seed).ok()).flatten();
            let against = (!same).then(|| other.to_owned());
            let judged = judge_with(folder, &loaded.scenario.spec.claims, against, plan.as_ref())?;
            Ok(interpret(judged, loaded.scenario))
        }
        Err(why) => {
            let unread = format!(
                "kab cannot evaluate the claims, because it cannot read scenario.yaml: {why}"
            );
            judge_with(folder, &[], Some(unread), None)
        }
    }
}

/// Evaluates the measurements of `stored` again, by the scenario of `plan`. It needs no evidence.
pub fn judge_again(mut stored: Judged, plan: Plan) -> Judged {
    let finished = finished(&stored.record, Some(&plan));
    decide(&mut stored.record, &plan.scenario.spec.claims, &stored.cells, &finished);
    interpret(stored, plan.scenario)
}

/// Adds what the verdicts mean for the risk, the remedies and the limits of `scenario`.
fn interpret(mut judged: Judged, Scenario { metadata, mut spec, .. }: Scenario) -> Judged {
    tone::settle(&mut spec);
    expect_remedies(&mut judged.record, &spec);
    Judged {
        risk: Some(Risk { title: metadata.title, ..risk(&spec, &judged.record, &judged.cells) }),
        tests_operator: spec.operator.is_some(),
        thresholds: thresholds(&spec, &judged.record, &judged.cells),
        curves: spec.curves,
        claims: spec.claims,
        ..judged
    }
}

/// A claim's `expect` is about the system without a remedy. With one, the remedy says what it expects of the
/// first claim.
fn expect_remedies(record: &mut RunRecord, spec: &Spec) {
    let is_control = |id: &str| spec.claims.iter().any(|claim| claim.id == id && claim.control);
    for cell in &record.cells {
        let Some(name) = remedy_of(&cell.axes) else { continue };
        let remedy = spec.remedies.iter().find(|remedy| remedy.name == name);
        let mut expected = remedy.and_then(|remedy| remedy.expect).map(verdict_of);
        for verdict in &mut record.verdicts {
            if verdict.cell == cell.id && !is_control(&verdict.claim) {
                verdict.expected = expected.take();
            }
        }
    }
}

/// Judges the run in `folder` by `claims`, from its evidence alone. The
/// folder is not changed. Evidence that cannot be read makes the cell invalid.
///
/// If the run stopped before its end, the last cell is not judged.
///
/// # Errors
/// If the run record cannot be read.
pub fn judge_claims(folder: &RunFolder, claims: &[Claim]) -> Result<Judged, JudgeError> {
    judge_with(folder, claims, None, None)
}

fn judge_with(
    folder: &RunFolder,
    claims: &[Claim],
    against: Option<String>,
    plan: Option<&Plan>,
) -> Result<Judged, JudgeError> {
    let mut record = folder.read_record()?;
    // Doubts are derived from the evidence that is there now: an earlier
    // judgement, perhaps of a folder half copied, must not stick.
    record.validity = Validity::default();
    let (events, unreadable) = match jsonl::read(&folder.events_path()) {
        Ok(lines) if lines.truncated => {
            (lines.values, Some("events.jsonl ends in the middle of a line.".to_owned()))
        }
        Ok(lines) => (lines.values, None),
        Err(error) => {
            (Vec::new(), Some(format!("kab cannot read the events of the run: {error}.")))
        }
    };
    let validity_problems = run_doubts(&record, &events);
    doubt(&mut record.validity, validity_problems.into_iter().chain(unreadable).chain(against));

    let finished = finished(&record, plan);
    let stopped = unfinished::why(&record);
    let mut cells = Vec::with_capacity(record.cells.len());
    for (index, done) in finished.iter().enumerate() {
        let (mut measured, unreadable) = measure(folder, &record.cells[index]);
        let conditions = record.conditions_of(record.cells[index].part);
        if conditions.is_some_and(|known| known.host.file_system == "tmpfs") {
            measured.in_memory();
        }
        measured.died = died(&record, index, &events);
        record.cells[index].validity = Validity::default();
        let mut validity_problems = cell_doubts(&record, index, &measured, &events);
        validity_problems
            .extend(missing_evidence(&folder.cell(&record.cells[index].id), &record.cells[index]));
        if record.cells[index].limit.is_some() {
            // That its steps failed is its result.
            cells.push(measured);
            continue;
        }
        let stopped = stopped.clone().filter(|_| !done);
        let validity_problems = stopped.into_iter().chain(validity_problems).chain(unreadable);
        doubt(&mut record.cells[index].validity, validity_problems);
        cells.push(measured);
    }

    decide(&mut record, claims, &cells, &finished);
    let mut notes: Vec<_> = unfinished::note(&record, &finished, plan).into_iter().collect();
    notes.extend(resumed::notes(&record));
    notes.extend(remarks(&record, &cells));
    let side_by_side = side_by_side(folder, &record, &cells);
    let (claims, curves) = (claims.to_vec(), Vec::new());
    let (risk, tests_operator, thresholds) = (None, false, Vec::new());
    Ok(Judged {
        record,
        cells,
        claims,
        curves,
        events,
        notes,
        risk,
        tests_operator,
        side_by_side,
        thresholds,
    })
}

/// Writes the verdict on each of `claims` in each cell into `record`.
fn decide(record: &mut RunRecord, claims: &[Claim], cells: &[CellMeasurements], finished: &[bool]) {
    record.verdicts = claims
        .iter()
        .flat_map(|claim| cells.iter().zip(&record.cells).map(move |pair| (claim, pair)))
        .filter(|(claim, (_, cell))| claim.is_about(&cell.system, &cell.axes))
        .filter(|(claim, (_, cell))| !crate::unwatched::skips(claim, cell))
        .filter(|(claim, (_, cell))| cell.limit.iter().all(|limit| limit.claim == claim.id))
        .map(|(claim, (measured, cell))| {
            let validity_problems =
                [&record.validity, &cell.validity].map(|v| v.invalid_because.as_slice());
            let verdict = judge_claim(claim, measured, &validity_problems.concat());
            match &cell.limit {
                Some(limit) => too_much(verdict, &limit.reason),
                None => with_number(verdict, claim, &cell.axes, measured),
            }
        })
        .collect();
    heed_controls(record, claims, finished);
}

/// The verdict on a value at which the steps themselves failed, though they work with a lower one.
fn too_much(verdict: VerdictRecord, reason: &str) -> VerdictRecord {
    let reason = format!("The steps failed: {}.", reason.trim_end_matches('.'));
    VerdictRecord { verdict: Verdict::Refuted, reason, ..verdict }
}

/// Controls speak of the whole system, so that one in a cell that was not finished must not speak
/// against those that were. With another version, database or remedy, it is another system.
fn heed_controls(record: &mut RunRecord, claims: &[Claim], finished: &[bool]) {
    let subject = |verdict: &VerdictRecord| {
        let mut cells = record.cells.iter().zip(finished);
        let (cell, finished) = cells.find(|(cell, _)| cell.id == verdict.cell)?;
        let servers =
            [KUBERNETES, ETCD, DATASTORE, REMEDY].map(|axis| cell.axes.get(axis).map(plain));
        Some((*finished, servers))
    };
    let subjects: Vec<_> = record.verdicts.iter().map(subject).collect();
    for of in subjects.iter().collect::<BTreeSet<_>>() {
        let places: Vec<_> = (0..subjects.len()).filter(|at| subjects[*at] == *of).collect();
        let mut verdicts: Vec<_> = places.iter().map(|at| record.verdicts[*at].clone()).collect();
        control::apply_controls(&mut verdicts, claims);
        for (place, verdict) in places.into_iter().zip(verdicts) {
            record.verdicts[place] = verdict;
        }
    }
}

fn measure(folder: &RunFolder, cell: &CellRecord) -> (CellMeasurements, Option<String>) {
    match CellMeasurements::read(&folder.cell(&cell.id), cell) {
        Ok(measured) => (measured, None),
        Err(error) => {
            let why = format!("kab cannot read the records of the matrix cell: {error}.");
            (CellMeasurements::none(cell), Some(why))
        }
    }
}

/// The exit code of a judged run: 0 if every verdict is reached and as the
/// scenario expects, 1 if one differs from what it expects, 3 if one is
/// inconclusive, if the run or a cell is invalid, if the run stopped before its
/// end, or if nothing was judged.
/// A verdict that differs is the stronger news.
pub fn exit_code(record: &RunRecord) -> u8 {
    let reached = |verdict: Verdict| verdict != Verdict::Inconclusive;
    let differs = |v: &kab_evidence::record::VerdictRecord| reached(v.verdict) && !v.as_expected();
    let valid = record.validity.is_valid() && record.cells.iter().all(|c| c.validity.is_valid());
    let whole = valid && record.state == RunState::Complete;
    if record.verdicts.iter().any(differs) {
        1
    } else if !whole
        || record.verdicts.is_empty()
        || !record.verdicts.iter().all(|v| reached(v.verdict))
    {
        3
    } else {
        0
    }
}
