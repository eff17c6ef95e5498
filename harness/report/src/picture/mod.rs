//! The picture that leads a report: a timeline, a curve, bars or a table of steps. The scenario chooses it, and the stored
//! measurements fill it, so a published run can be drawn again. What a run did not measure is left out.

mod bars;
mod curve;
mod names;
mod readings;
mod steps;
mod timeline;

use kab_evidence::record::{CellRecord, Verdict};
use kab_scenario::measure::is_arithmetic;
use kab_scenario::model::picture::{HEADLINE, Picture as Choice, Setup, VERDICT};
use kab_scenario::model::{Claim, System, remedy_of};
use kab_verdict::experiment::{Arm, Effect};
use kab_verdict::number::Number;
use kab_verdict::tone::{Tone, opposite};
use kab_verdict::{CellMeasurements, Evaluation};
use serde::{Deserialize, Serialize};

pub(crate) use steps::row_value;
pub use steps::{StepCell, StepRow, StepTable};

use crate::display::numbers::rough;
use crate::display::prose::filled;
use crate::finding::lead_cell;
use crate::plot::timeline::Timeline;
use crate::plot::{BarChart, Curve, Plot};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Picture {
    /// What it shows, in a sentence.
    pub shows: String,
    /// Its conditions.
    pub note: String,
    pub form: Form,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Form {
    Timeline(Timeline),
    Curve(Curve),
    Bars(BarChart),
    Steps(StepTable),
}

/// A matrix cell that a picture shows.
struct Shown<'a> {
    setup: Setup,
    record: &'a CellRecord,
    measured: &'a CellMeasurements,
}

/// Returns the verdict and the headline number of `cell`.
pub(crate) fn finding_in<'e>(
    evaluation: &'e Evaluation,
    cell: &CellRecord,
) -> Option<(Tone, Option<&'e Number>)> {
    let risk = evaluation.risk.as_ref()?;
    let CellRecord { system, axes, .. } = cell;
    let Some(name) = remedy_of(axes) else {
        let cell = risk.systems.get(system)?.cells.iter().find(|cell| cell.axes == *axes)?;
        return Some((cell.tone, cell.number.as_ref()));
    };
    let remedy = risk.experiment.as_ref()?.remedies.iter().find(|remedy| remedy.name == name)?;
    let is_it = |arm: &&Arm| arm.axes.iter().all(|(axis, value)| axes.get(axis) == Some(value));
    remedy.result.as_ref().filter(is_it).map(|arm| (arm.tone, arm.number.as_ref()))
}

impl Shown<'_> {
    fn finding<'e>(&self, evaluation: &'e Evaluation) -> Option<(Tone, Option<&'e Number>)> {
        finding_in(evaluation, self.record)
    }

    /// If a later claim gives the report its title, returns that claim's verdict here, with its number or its sentence.
    fn other_finding(&self, evaluation: &Evaluation) -> Option<(Tone, String)> {
        let risk = evaluation.risk.as_ref().filter(|risk| risk.has_other_problem())?;
        let statement = risk.also_systems.get(&self.record.system)?.statement.as_ref()?;
        let claim = evaluation.claims.iter().find(|claim| claim.statement == *statement)?;
        let mut verdicts = evaluation.record.verdicts.iter();
        let found =
            verdicts.find(|found| found.cell == self.record.id && found.claim == claim.id)?;
        let tone = Tone::of(claim, found.verdict);
        if let Some(shows) = &claim.shows {
            // The problem itself can leave no number, such as the time of a recovery that did not end.
            let numbers = match Number::headline(shows, &self.record.axes, self.measured) {
                Some(number) => format!("{}: {}", shows.what.replace('`', ""), rough(&number)),
                None => self.says(evaluation),
            };
            if !numbers.is_empty() {
                return Some((tone, numbers));
            }
        }
        let sentence = match (found.verdict, opposite(claim, found)) {
            (Verdict::Refuted, Some(otherwise)) => otherwise.to_owned(),
            (Verdict::Refuted, None) => format!("refuted: {statement}"),
            _ => statement.clone(),
        };
        Some((tone, sentence.replace('`', "")))
    }

    /// Returns true for a remedy that leaves the problem, but makes it as much smaller as it promises.
    fn is_reduced(&self, evaluation: &Evaluation) -> bool {
        let experiment = evaluation.risk.as_ref().and_then(|risk| risk.experiment.as_ref());
        experiment.iter().flat_map(|experiment| &experiment.remedies).any(|remedy| {
            remedy_of(&self.record.axes) == Some(&remedy.name) && remedy.effect == Effect::Reduces
        })
    }

    /// Returns the `says` of its setup with the numbers, or nothing if one is missing.
    fn says(&self, evaluation: &Evaluation) -> String {
        let measured = |path: &str| match path {
            HEADLINE => self.finding(evaluation)?.1.map(rough),
            VERDICT => match first_verdict(evaluation, self.record)? {
                (claim, Verdict::Confirmed) => Some(claim.statement.clone()),
                (claim, Verdict::Refuted) => claim.otherwise.clone(),
                (_, Verdict::Inconclusive) => None,
            },
            _ => {
                Number::at(path, self.measured).filter(|_| !is_arithmetic(path)).as_ref().map(rough)
            }
        };
        filled(&self.setup.says, measured).unwrap_or_default()
    }
}

impl Picture {
    /// Returns the picture of the scenario. Without one, a headline over an axis gets a curve, and a run with faults a
    /// timeline. A repeated run draws its typical round, because only a table can show medians.
    pub fn of(evaluation: &Evaluation) -> Option<Self> {
        let is_table = evaluation.picture.as_ref().is_some_and(|choice| !choice.steps.is_empty());
        let mut rounds = evaluation.rounds.iter().flatten();
        if !is_table
            && let Some(typical) =
                rounds.find(|round| round.record.round == evaluation.record.round)
        {
            let picture = Self::of(typical)?;
            let round = typical.record.round?;
            let note = format!("This is round {} of {}. {}", round.number, round.of, picture.note);
            return Some(Self { note: note.trim_end().to_owned(), ..picture });
        }
        let Some(choice) = &evaluation.picture else {
            return curve::automatic(evaluation).or_else(|| timeline::automatic(evaluation));
        };
        let shown = shown(evaluation, &choice.setups);
        let form = match choice {
            Choice { timeline: Some(form), .. } => {
                Form::Timeline(timeline::of(evaluation, form, &shown)?)
            }
            Choice { curve: Some(form), .. } => Form::Curve(curve::of(evaluation, form, &shown)?),
            Choice { bars, .. } if !bars.is_empty() => Form::Bars(bars::of(bars, &shown)?),
            Choice { steps, .. } => Form::Steps(steps::of(steps, &shown)?),
        };
        Some(Self { shows: choice.shows.clone(), note: choice.note.clone(), form })
    }

    /// Draws it, unless it is a table.
    pub fn plot(&self) -> Option<Plot> {
        match &self.form {
            Form::Timeline(timeline) => Some(timeline.plot()),
            Form::Curve(curve) => Some(curve.plot()),
            Form::Bars(bars) => Some(bars.plot()),
            Form::Steps(_) => None,
        }
    }

    /// Returns the labels and numbers of the drawing, for screen readers.
    pub fn description(&self) -> String {
        match &self.form {
            Form::Timeline(timeline) => timeline.description(),
            Form::Curve(curve) => curve.description(),
            Form::Bars(bars) => bars.description(),
            Form::Steps(_) => String::new(),
        }
    }

    pub const fn table(&self) -> Option<&StepTable> {
        if let Form::Steps(table) = &self.form { Some(table) } else { None }
    }
}

/// Finds the cell of each setup that ran. Without setups, or if none of them ran, it is the cell of the finding.
fn shown<'a>(evaluation: &'a Evaluation, setups: &[Setup]) -> Vec<Shown<'a>> {
    let find = |setup: &Setup| {
        let (record, measured) = cells_of(evaluation, setup).next()?;
        // Without Kubernetes in the run, the cell of the finding is the one that another setup compares it with.
        let is_baseline = |arm: &str| arm == System::Conventional.name();
        let has_baseline = setups.iter().any(|other| other.arm.as_deref().is_some_and(is_baseline));
        if setup.arm.is_none()
            && !setup.label.is_empty()
            && is_baseline(&record.system)
            && has_baseline
        {
            return None;
        }
        let label = names::label(evaluation, setup, record);
        Some(Shown { setup: Setup { label, ..setup.clone() }, record, measured })
    };
    let found: Vec<_> = setups.iter().filter_map(find).collect();
    if found.is_empty() { Vec::from_iter(find(&Setup::default())) } else { found }
}

/// Returns the cells that match `setup`, first those that share the most axis values with the cell of the finding.
fn cells_of<'a>(
    evaluation: &'a Evaluation,
    setup: &Setup,
) -> impl Iterator<Item = (&'a CellRecord, &'a CellMeasurements)> + use<'a> {
    let found = evaluation.risk.as_ref().and_then(lead_cell);
    let first =
        evaluation.record.cells.first().map(|cell| (cell.system.clone(), cell.axes.clone()));
    let (system, axes) = found.or(first).unwrap_or_default();
    let arm = setup.arm.as_deref().unwrap_or(&system);
    let matches = |cell: &CellRecord| {
        let is_arm = match System::from_name(arm) {
            Some(_) => cell.system == arm && remedy_of(&cell.axes).is_none(),
            None => remedy_of(&cell.axes) == Some(arm),
        };
        is_arm && setup.only.iter().all(|(axis, value)| cell.axes.get(axis) == Some(value))
    };
    let mut cells: Vec<_> = evaluation
        .record
        .cells
        .iter()
        .zip(&evaluation.cells)
        .filter(|(cell, _)| matches(cell))
        .collect();
    cells.sort_by_key(|(cell, _)| {
        axes.iter().filter(|(axis, value)| cell.axes.get(*axis) != Some(value)).count()
    });
    cells.into_iter()
}

/// Returns whether the first claim about `cell` found the problem.
fn tone_of(evaluation: &Evaluation, cell: &CellRecord) -> Tone {
    first_verdict(evaluation, cell)
        .map(|(claim, verdict)| Tone::of(claim, verdict))
        .unwrap_or_default()
}

fn first_verdict<'e>(
    evaluation: &'e Evaluation,
    cell: &CellRecord,
) -> Option<(&'e Claim, Verdict)> {
    evaluation.claims.iter().filter(|claim| !claim.control).find_map(|claim| {
        let mut verdicts = evaluation.record.verdicts.iter();
        let found = verdicts.find(|found| found.cell == cell.id && found.claim == claim.id)?;
        Some((claim, found.verdict))
    })
}
