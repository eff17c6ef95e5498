//! Finds what looks worse in one run.

use kab_evidence::record::{CellRecord, RunState, Verdict, VerdictRecord};
use kab_scenario::model::Claim;
use serde::Serialize;

use crate::claims::cut_short;
use crate::claims::speed::{depends_on_speed, was_busy, was_busy_in};
use crate::differences::change::{Changes, Gap, NumberChange, Trend, step_of};
use crate::findings::results::RunResults;
use crate::findings::tone::Tone;
use crate::values::axes::sentence;
use crate::values::value::significant;

/// One thing that looks worse.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Symptom {
    pub kind: Kind,
    /// The matrix cell; empty if it concerns the whole run.
    pub cell: String,
    /// The claim, or the step whose number is worse.
    pub subject: String,
    /// The evidence, in sentences.
    pub detail: String,
}

/// The kinds of symptoms, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    /// An acknowledged write is missing, or responses contradict each other. A repeat could hardly reproduce that.
    LostWrite,
    /// The reference has a run or a system that did not run.
    NoLongerRuns,
    Crash,
    FailedControl,
    /// Every claim about a system is inconclusive, or a matrix cell is invalid, unlike in the reference.
    NothingDecided,
    /// A verdict differs from `expect`, or it was good in the reference and is bad.
    WorseVerdict,
    WorseNumber,
}

impl Kind {
    /// Returns true if a repeat could not change the result.
    pub(super) const fn needs_no_repeat(self) -> bool {
        matches!(self, Self::LostWrite | Self::NoLongerRuns)
    }

    /// Returns true if it confirms, and is confirmed by, any symptom of the other run. After a crash, for example, that
    /// run has the only results.
    pub(super) const fn needs_no_match(self) -> bool {
        !matches!(self, Self::WorseVerdict | Self::WorseNumber)
    }
}

impl Symptom {
    pub(super) fn of_run(kind: Kind, detail: &str) -> Self {
        Self { kind, cell: String::new(), subject: String::new(), detail: detail.to_owned() }
    }

    /// Returns this symptom with a remark, if `repeat` lacks it only because that run could not have shown it.
    /// `changes` compares the repeat with the reference.
    pub(super) fn undecided_by(
        &self,
        repeat: &RunResults,
        changes: Option<&Changes>,
    ) -> Option<Self> {
        let is_busy = was_busy(&repeat.record);
        let in_cell = || repeat.record.verdicts.iter().filter(|verdict| verdict.cell == self.cell);
        let is_decided = |verdict: &VerdictRecord| {
            let is_excused = is_busy
                && !verdict.as_expected()
                && claim_of(repeat, verdict)
                    .is_some_and(|claim| depends_on_speed(claim, &repeat.record));
            verdict.verdict != Verdict::Inconclusive && !is_excused
        };
        let decides = match self.kind {
            Kind::WorseVerdict | Kind::FailedControl => {
                in_cell().any(|verdict| verdict.claim == self.subject && is_decided(verdict))
            }
            Kind::NothingDecided => {
                repeat.is_valid(&self.cell)
                    && (decided(repeat).any(|verdict| verdict.cell == self.cell)
                        || verdicts_on_systems(repeat).all(|verdict| verdict.cell != self.cell))
            }
            Kind::WorseNumber => {
                !is_busy && changes.is_some_and(|changes| self.was_compared(repeat, changes))
            }
            Kind::LostWrite | Kind::NoLongerRuns | Kind::Crash => true,
        };
        let why = match is_busy {
            true => "The repeat could not decide this, because the machine was busy.",
            false => "The repeat did not decide this.",
        };
        (!decides).then(|| self.with_remark(why))
    }

    pub(super) fn with_remark(&self, remark: &str) -> Self {
        Self { detail: format!("{} {remark}", self.detail), ..self.clone() }
    }

    /// Returns true if `changes` covers the numbers of this step in `repeat`, and blames none on the machine.
    fn was_compared(&self, repeat: &RunResults, changes: &Changes) -> bool {
        let is_here = |cell: &str, measurement: &str| {
            cell == self.cell && step_of(measurement) == self.subject
        };
        let is_missing = changes.not_compared.iter().any(|number| {
            matches!(number.gap, Gap::OnlyInA | Gap::OnlyInB | Gap::UnfinishedSearch)
                && is_here(&number.cell, &number.measurement)
        });
        let is_excused = changes.numbers.iter().any(|number| {
            number.trend == Trend::Worse && is_here(&number.cell, &number.measurement)
        });
        // The limit of a matrix axis belongs to no single cell.
        let has_results = repeat.is_valid(&self.cell) || !changes.limits.is_empty();
        has_results && !is_missing && !is_excused
    }

    pub(super) fn is_like(&self, other: &Self) -> bool {
        (self.kind, &self.cell, &self.subject) == (other.kind, &other.cell, &other.subject)
    }
}

/// Returns the symptoms of `run`, the worst first. `changes` compares it with the reference `earlier`.
pub(super) fn all(
    earlier: Option<&RunResults>,
    run: Option<&RunResults>,
    changes: Option<&Changes>,
) -> Vec<Symptom> {
    let Some(run) = run else {
        return vec![Symptom::of_run(Kind::Crash, "The run left no report; see the log.")];
    };
    let mut all = crashes(run);
    all.extend(cells_cut_short(earlier, run));
    if all.is_empty() {
        all.extend(earlier.and_then(|earlier| lost_coverage(earlier, run)));
    }
    for verdict in &run.record.verdicts {
        let is_worse = changes.iter().flat_map(|changes| &changes.verdicts).any(|change| {
            (&change.run, &change.cell, &change.claim) == (&run.name, &verdict.cell, &verdict.claim)
                && change.is_regression()
        });
        let Some(kind) = verdict_kind(run, verdict, is_worse, earlier.is_some()) else { continue };
        let mut symptom = Symptom {
            kind,
            cell: verdict.cell.clone(),
            subject: verdict.claim.clone(),
            detail: describe(verdict),
        };
        // There is no folder in the reference that one could delete to accept it.
        if kind == Kind::WorseVerdict && earlier.is_none() && verdict.expected.is_none() {
            symptom = symptom.with_remark("To accept this, give the claim `expect: refuted`.");
        }
        all.push(symptom);
    }
    let numbers = changes.iter().flat_map(|changes| &changes.numbers);
    all.extend(
        numbers.filter(|change| change.run == run.name && change.is_regression()).map(worse_number),
    );
    all.sort_by_key(|symptom| symptom.kind);
    all
}

/// Returns true if `run` decided a claim besides its control checks, or has only measurements.
pub(super) fn decides(run: &RunResults) -> bool {
    match verdicts_on_systems(run).next() {
        Some(_) => decided(run).next().is_some(),
        None => run.record.state == RunState::Complete,
    }
}

pub(super) fn decided(run: &RunResults) -> impl Iterator<Item = &VerdictRecord> {
    verdicts_on_systems(run).filter(|verdict| verdict.verdict != Verdict::Inconclusive)
}

fn verdicts_on_systems(run: &RunResults) -> impl Iterator<Item = &VerdictRecord> {
    run.record
        .verdicts
        .iter()
        .filter(|verdict| !claim_of(run, verdict).is_some_and(|claim| claim.control))
}

pub(super) fn describe(verdict: &VerdictRecord) -> String {
    let (claim, result) = (&verdict.claim, verdict.verdict);
    format!("The claim `{claim}` is {result}: “{}” {}", verdict.statement, verdict.short_reason())
}

fn claim_of<'a>(run: &'a RunResults, verdict: &VerdictRecord) -> Option<&'a Claim> {
    run.claims.iter().find(|claim| claim.id == verdict.claim)
}

fn crashes(run: &RunResults) -> Vec<Symptom> {
    match &run.record.state {
        RunState::Complete => {}
        RunState::Failed { reason } => return vec![Symptom::of_run(Kind::Crash, reason)],
        RunState::Running | RunState::Interrupted => {
            return vec![Symptom::of_run(Kind::Crash, "The run did not end.")];
        }
    }
    // A search for a limit raises the load until something breaks.
    let cells = run.record.cells.iter().filter(|_| run.thresholds.is_empty());
    let exits = cells.filter_map(|cell| {
        let exit = cell.validity.crashes.first()?;
        Some(Symptom { cell: cell.id.clone(), ..Symptom::of_run(Kind::Crash, exit) })
    });
    exits.collect()
}

/// A cell that runs out of memory is valid, but has tested less than in a reference in which it did not.
fn cells_cut_short(earlier: Option<&RunResults>, run: &RunResults) -> Vec<Symptom> {
    let is_known = |id: &str| match earlier {
        Some(earlier) => {
            earlier.record.cells.iter().any(|cell| cell.id == id && cell.cut_short.is_some())
        }
        None => decided(run).any(|verdict| verdict.cell == id),
    };
    let cells = run.record.cells.iter().filter(|cell| cell.limit.is_none() && !is_known(&cell.id));
    let symptom = |cell: &CellRecord| {
        let detail = cut_short::note(cell)?;
        Some(Symptom { cell: cell.id.clone(), ..Symptom::of_run(Kind::Crash, &detail) })
    };
    cells.filter_map(symptom).collect()
}

/// Finds what the reference has tested, and `run` has not.
fn lost_coverage(earlier: &RunResults, run: &RunResults) -> Option<Symptom> {
    let ran = |system: &String| run.record.cells.iter().any(|cell| cell.system == *system);
    if let Some(cell) = earlier.record.cells.iter().find(|cell| !ran(&cell.system)) {
        let detail = format!("Only the reference has the system `{}`.", cell.system);
        return Some(Symptom::of_run(Kind::NoLongerRuns, &detail));
    }
    let was_idle = |cell: &str| !was_busy_in(&run.record, cell);
    let decides =
        |run: &RunResults, system: &str| decided(run).any(|verdict| verdict.system == system);
    let lost = verdicts_on_systems(run)
        .filter(|verdict| was_idle(&verdict.cell))
        .find(|verdict| decides(earlier, &verdict.system) && !decides(run, &verdict.system));
    // An overload can invalidate a cell, whose numbers are then not compared.
    let invalid = || {
        let mut cells =
            run.record.cells.iter().filter(|cell| earlier.is_valid(&cell.id) && was_idle(&cell.id));
        cells.find_map(|cell| Some((&cell.id, cell.validity.invalid_because.first()?.clone())))
    };
    let (cell, detail) = match lost {
        Some(verdict) => (&verdict.cell, describe(verdict)),
        None if run.thresholds.is_empty() => invalid()?,
        None => return None,
    };
    Some(Symptom { cell: cell.clone(), ..Symptom::of_run(Kind::NothingDecided, &detail) })
}

fn verdict_kind(
    run: &RunResults,
    verdict: &VerdictRecord,
    is_worse: bool,
    has_reference: bool,
) -> Option<Kind> {
    let claim = claim_of(run, verdict);
    let is_decided = verdict.verdict != Verdict::Inconclusive;
    // Background load makes preconditions fail, and times longer.
    let is_excused = was_busy_in(&run.record, &verdict.cell)
        && (!is_decided || claim.is_some_and(|claim| depends_on_speed(claim, &run.record)));
    if claim.is_some_and(|claim| claim.control) {
        return (!verdict.as_expected() && !is_excused).then_some(Kind::FailedControl);
    }
    if claim.is_some_and(|claim| is_lost_write(run, claim, verdict, is_worse)) {
        return Some(Kind::LostWrite);
    }
    // Outside a test of a risk, a broken promise must not become the first reference.
    let is_new_failure = !has_reference
        && run.record.scenario.risk.is_none()
        && run.thresholds.is_empty()
        && claim.is_some_and(|claim| breaks_promise(claim, verdict, verdict.verdict));
    let is_unexpected = is_decided && !verdict.as_expected() || is_new_failure;
    (is_worse || is_unexpected && !is_excused).then_some(Kind::WorseVerdict)
}

/// Returns true if `result` refutes a claim such as "no write is lost", which needs no `expect` to be bad news.
fn breaks_promise(claim: &Claim, verdict: &VerdictRecord, result: Verdict) -> bool {
    result == Verdict::Refuted
        && Tone::as_assertion(claim, result) == Tone::Bad
        && verdict.expected.is_none()
        && !claim.chance
}

/// A failed control check or a crash beside the loss does not hide it, although the verdict is then inconclusive.
fn is_lost_write(run: &RunResults, claim: &Claim, verdict: &VerdictRecord, is_worse: bool) -> bool {
    let tone = |result| Tone::as_assertion(claim, result);
    let result = verdict.before_controls.unwrap_or(verdict.verdict);
    let has_crashed = || crashes(run).iter().any(|crash| crash.cell == verdict.cell);
    let expects_none = verdict.expected.is_some_and(|expected| tone(expected) == Tone::Good);
    let is_unexpected = match result {
        Verdict::Inconclusive => expects_none && has_crashed(),
        result => {
            tone(result) == Tone::Bad
                && (expects_none || is_worse || breaks_promise(claim, verdict, result))
        }
    };
    is_unexpected && verdict.shows_loss
}

fn worse_number(change: &NumberChange) -> Symptom {
    let (what, a, b) = (sentence(&change.what), &change.a.text, &change.b.text);
    let control = change
        .control_ratio
        .map(|ratio| format!(" In the control, it changed by a factor of {}.", significant(ratio)));
    Symptom {
        kind: Kind::WorseNumber,
        cell: change.cell.clone(),
        subject: step_of(&change.measurement).to_owned(),
        detail: format!("{what}: {a} in the reference, {b} now.{}", control.unwrap_or_default()),
    }
}
