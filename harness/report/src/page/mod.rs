//! The content of a run's report, independent of the output format.
//!
//! Each submodule turns measurements into the texts, tables and charts of one section. [`crate::output`] only lays
//! them out, so all formats show the same numbers.

mod claims;
mod conditions;
mod consistency;
mod curves;
mod events;
pub(crate) mod faults;
mod load;
pub(crate) mod method;
mod operations;
mod operator_bugs;
mod reproduce;
mod rounds;
mod runbook;
mod search;
mod servers;
mod step_errors;
mod step_results;
mod systems;
mod watch;
mod widgets;

use std::path::Path;

use kab_evidence::clock::Mono;
use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{CellRecord, Verdict};
use kab_verdict::tone::Tone;
use kab_verdict::{CellMeasurements, Evaluation, sample};

pub(crate) use claims::main_measurement;
pub use claims::{Card, Detail, Grid, GridRow, Outcome};
pub use conditions::Program;
pub use consistency::{Example, HistorySection};
pub use events::EventRow;
pub use load::LoadSection;
pub use operator_bugs::OperatorBugs;
pub use rounds::{RoundsSection, round_result};
pub use runbook::RunbookLink;
pub use search::SearchSection;
pub use servers::ServerSection;
pub use systems::SystemsSection;
pub use widgets::{Figure, Tile};

use crate::display::labels::cell_name;
use crate::display::numbers::counted;
use crate::display::prose::{Prose, prose, unmarked};
use crate::display::table::Table;
use crate::display::{labels, thresholds};
use crate::finding::{Finding, caveats, outcome};
use crate::needs::NeedResult;
use crate::picture::Picture;
use crate::{plot, register};

/// The file of the drawing that leads the report.
pub(crate) const PICTURE_FILE: &str = "finding.svg";

/// Marks the data of a published run. Unlike other notes, it is one of the page's reservations.
pub(crate) const OUTDATED_NOTE: &str = "The steps or settings of this scenario have changed since this run. The page shows the scenario as it ran.";

/// Stands for the list of settings in the head of a published page.
const OTHER_SETTINGS: &str =
    "This run changed some defaults of the scenario. The notes below list them.";

/// All sections of a run's report.
#[derive(Debug, Clone, PartialEq)]
pub struct Page {
    /// Name of the scenario.
    pub scenario: String,
    pub question: String,
    /// The main result. `None` if the stored scenario can no longer be loaded.
    pub finding: Option<Finding>,
    /// What the run did, in a sentence or two.
    pub workload: Prose,
    /// A one-sentence summary of all verdicts, and whether it is good, bad or neither.
    pub answer: (Prose, Tone),
    /// What limits the verdict. Pages show these below the picture, and before any advice.
    pub reservations: Vec<Prose>,
    /// The requests that went wrong beside the claims that have passed.
    pub errors: Option<Prose>,
    pub picture: Option<Picture>,
    /// Only a repeated run has it.
    pub rounds: Option<RoundsSection>,
    /// The severity of the scenario's risk.
    pub severity: Option<&'static str>,
    /// How you see that risk coming. Only built-in scenarios have it.
    pub warning_sign: Option<Prose>,
    /// The page of the manual that says how to end the outage.
    pub runbook: Option<RunbookLink>,
    /// The rows of the table of needs that this run decides, with all their limits. Only published pages have them.
    pub needs: Vec<NeedResult>,
    /// The rows of the table of backends that come from this run. Only published pages have them.
    pub backends: Option<Table>,
    /// Sentences about the reliability of the finding.
    pub certainty: Vec<String>,
    /// Conditions that favour a system, or all of them over production.
    pub bias_warnings: Vec<String>,
    /// Versions and hardware in one line.
    pub valid_for: String,
    /// The command that runs the scenario in the reader's environment.
    pub own_cluster_command: String,
    /// Whether the run had settings, which that command leaves out.
    pub has_settings: bool,
    /// Public reports of the problem, as summary and URL.
    pub known_cases: Vec<(String, String)>,
    /// Whether to link to a suite's front page in the parent folder.
    pub in_suite: bool,
    /// The ID of the run.
    pub run: String,
    pub began: String,
    /// One for each claim about a system.
    pub claims: Vec<Card>,
    /// One for each claim that checks the scenario.
    pub controls: Vec<Card>,
    /// Explains the names of the systems.
    pub systems_under_test: Prose,
    /// Several systems side by side, by step.
    pub systems: Vec<SystemsSection>,
    /// The highest values that work, if kab searched them.
    pub thresholds: Option<Table>,
    /// Costs per unit with their errors, or predictions beside measurements.
    pub costs: Vec<Table>,
    /// Measurements over an axis, with their numbers.
    pub curves: Vec<(Figure, Table)>,
    /// Why measurements are invalid, for the whole run or by cell.
    pub validity_problems: Vec<(String, Vec<Prose>)>,
    /// Caveats about the evaluation.
    pub notes: Vec<String>,
    /// One section for each load step of each cell.
    pub loads: Vec<LoadSection>,
    /// The bugs that `disturb` steps found in the operator under test.
    pub operator: OperatorBugs,
    /// One section for each `history` step of each cell.
    pub histories: Vec<HistorySection>,
    /// The results of other steps.
    pub step_results: Vec<Table>,
    /// One section for each capacity search.
    pub searches: Vec<SearchSection>,
    /// Server metrics by cell.
    pub servers: Vec<ServerSection>,
    /// The non-empty tables that account for operations and watch events.
    pub operation_log: Vec<Table>,
    /// Unexpected process exits and warnings.
    pub incidents: Vec<EventRow>,
    /// All events in order.
    pub events: Vec<EventRow>,
    /// Versions, hardware and settings, as label and value.
    pub conditions: Vec<(String, String)>,
    /// How the test cluster differs from a production cluster.
    pub fidelity: String,
    /// The binaries of the components.
    pub programs: Vec<Program>,
    /// The command that repeats this run.
    pub command: String,
    /// Scenario, seed and settings, as label and value.
    pub input: Vec<(String, String)>,
    /// The limitations of this run's setup.
    pub limitations: Vec<String>,
    /// Version of the kab that made the report.
    pub rendered_by: &'static str,
}

impl Page {
    /// Builds all sections from an evaluated run.
    pub fn of(evaluation: &Evaluation) -> Self {
        let record = &evaluation.record;
        let windows =
            |cell: &CellRecord, origin: Mono| faults::windows(&evaluation.events, cell, origin);
        let mut loads = Vec::new();
        for (cell, measured) in record.cells.iter().zip(&evaluation.cells) {
            // Steps without a schedule only prepare data, and appear only in the operation log.
            for step in measured.steps.iter().filter(|step| step.verb == StepVerb::Load) {
                let origin = step.timeline.as_ref().and_then(|time| time.origin);
                let windows = origin.map(|origin| windows(cell, origin)).unwrap_or_default();
                loads.push(LoadSection::new(loads.len() + 1, cell, step, &windows));
            }
        }
        let cells = || record.cells.iter().zip(&evaluation.cells);
        let (controls, claims): (Vec<_>, Vec<_>) =
            claims::cards(evaluation).into_iter().partition(|card| card.control);
        let operation_log = [
            operations::outcomes(cells()),
            operations::classes(cells()),
            operations::media(cells()),
            operations::coverage(cells()),
            operations::unmatched(cells()),
        ];
        let operation_log =
            operation_log.into_iter().chain(watch::tables(&record.cells, &evaluation.cells));
        let since_first = |cell: &CellRecord| {
            cell.steps.first().map(|step| windows(cell, step.started)).unwrap_or_default()
        };
        let finding = evaluation.risk.as_ref();
        let mut finding = finding
            .and_then(|risk| Finding::of(risk, &evaluation.thresholds, evaluation.judgement()));
        if let Some(finding) = &mut finding {
            finding.omit_only_design(record);
            if evaluation.tests_operator {
                finding.omit_system();
            }
        }
        let known_cases = evaluation.risk.iter().flat_map(|risk| &risk.evidence);
        let reservations = match evaluation.rounds.is_empty() {
            true => outcome::reservations(evaluation).collect(),
            false => rounds::reservations(evaluation),
        };
        let is_good = finding.as_ref().is_some_and(|found| found.status.tone == Tone::Good);
        let errors = step_errors::of_run(evaluation).map(|text| prose(&text));
        Self {
            scenario: record.scenario.name.clone(),
            question: record.scenario.question.clone(),
            workload: prose(workload(evaluation)),
            answer: answer(evaluation, &claims),
            reservations: sample::warning(record)
                .into_iter()
                .chain(reproduce::without_sample(record))
                .chain(reproduce::changes(record))
                .chain(caveats::uncounted_rejections(evaluation))
                .chain(reservations)
                .chain(evaluation.notes.iter().find(|note| *note == OUTDATED_NOTE).cloned())
                .map(|text| prose(&text))
                .chain(errors.clone().filter(|_| is_good))
                .collect(),
            errors,
            picture: Picture::of(evaluation),
            rounds: RoundsSection::of(evaluation),
            severity: evaluation
                .risk
                .as_ref()
                .and_then(|risk| risk.severity)
                .map(register::severity_name),
            warning_sign: register::warning(&record.scenario.name),
            runbook: RunbookLink::of(&record.scenario.name),
            needs: Vec::new(),
            backends: None,
            finding,
            certainty: evaluation
                .risk
                .as_ref()
                .map(|risk| caveats::certainty(risk, record))
                .unwrap_or_default(),
            bias_warnings: caveats::durability_warnings(record)
                .into_iter()
                .chain(caveats::saturation_warning(record).map(str::to_owned))
                .chain(caveats::shared_cores_warning(record).filter(|_| caveats::is_timed(record)))
                .collect(),
            valid_for: conditions::valid_for(record),
            own_cluster_command: reproduce::own_cluster_command(record, evaluation.tests_operator),
            has_settings: reproduce::settings(record).next().is_some(),
            known_cases: known_cases
                .map(|source| (source.says.clone(), source.url.clone()))
                .collect(),
            in_suite: false,
            run: record.run.clone(),
            began: record.clock.wall.to_string(),
            claims,
            controls,
            systems_under_test: prose(&labels::systems(
                record.cells.iter().map(|cell| cell.system.as_str()),
            )),
            systems: systems::systems(evaluation),
            costs: crate::costs::of_run(evaluation),
            curves: curves::curves(evaluation),
            thresholds: thresholds::table(&evaluation.thresholds),
            validity_problems: claims::validity_problems(record),
            notes: evaluation
                .notes
                .iter()
                .filter(|note| *note != OUTDATED_NOTE)
                .map(|note| with_cell_names(note, &record.cells))
                .collect(),
            loads,
            histories: consistency::sections(cells()),
            operator: OperatorBugs::of(record),
            step_results: step_results::tables(cells()),
            searches: search::searches(cells()),
            servers: servers::servers(cells(), since_first),
            operation_log: operation_log.filter(|table| !table.rows.is_empty()).collect(),
            incidents: events::incidents(evaluation),
            events: events::all(evaluation),
            conditions: conditions::conditions(record),
            fidelity: conditions::fidelity(record),
            programs: conditions::programs(record),
            command: reproduce::command(record),
            input: reproduce::input(record),
            limitations: method::limitations(evaluation),
            rendered_by: env!("CARGO_PKG_VERSION"),
        }
    }

    /// Builds the page that is published in a subfolder of `pages`. Its reader has not typed the settings, so they go
    /// from the head to the notes.
    pub(crate) fn published(evaluation: &Evaluation, pages: &Path) -> Self {
        let mut page = Self { in_suite: true, ..Self::of(evaluation) };
        if let Some(runbook) = &mut page.runbook {
            runbook.link_from(pages);
        }
        if let Some(changes) = reproduce::changes(&evaluation.record) {
            let changes = prose(&changes);
            for reservation in page.reservations.iter_mut().filter(|text| **text == changes) {
                *reservation = prose(OTHER_SETTINGS);
            }
            page.notes.insert(0, unmarked(&changes));
        }
        page
    }

    fn has_neutral_verdict(&self) -> bool {
        self.finding.as_ref().is_some_and(|found| found.status.tone == Tone::Neutral)
    }

    /// Returns the objective of a search, without which its limit says nothing.
    pub fn objective(&self) -> Option<&Prose> {
        if self.has_neutral_verdict() && self.thresholds.is_some() {
            return Some(&self.answer.0);
        }
        None
    }

    /// Returns the reservations. If the verdict is neither good nor bad, the summary of all claims comes first.
    pub fn notes_on_verdict(&self) -> Vec<&Prose> {
        let mut notes = Vec::from_iter(&self.reservations);
        if self.has_neutral_verdict() && self.thresholds.is_none() {
            notes.insert(0, &self.answer.0);
        }
        notes
    }

    /// Returns false if the head already has the sentence of the picture.
    pub fn needs_caption(&self, picture: &Picture) -> bool {
        prose(&picture.shows) != self.workload
    }

    /// Returns the file name and the SVG of each chart that `report.md` embeds.
    pub fn chart_files(&self) -> Vec<(String, String)> {
        let picture = self.picture.as_ref().and_then(|picture| {
            let texts = [&*picture.shows, &*picture.note];
            Some((
                PICTURE_FILE.to_owned(),
                plot::file(&self.title(), texts, &[], &picture.plot()?.file?),
            ))
        });
        let others = self.leading_figures().filter_map(|(name, figure)| {
            Some((
                name,
                plot::file(&figure.title, ["", ""], &figure.legend, figure.plot.file.as_ref()?),
            ))
        });
        picture.into_iter().chain(others).collect()
    }

    /// Returns the finding as one sentence, for a picture that is shown without its page.
    pub fn title(&self) -> String {
        let Some(found) = &self.finding else { return self.scenario.clone() };
        let title = unmarked(&found.title);
        if found.status.is_undecided() || found.status == labels::Status::UNEXPECTED {
            format!("{}: {title}", found.verdict)
        } else {
            title
        }
    }

    /// The curves of a threshold search, the chart of the rounds and the timelines of violations, with their file names.
    pub(crate) fn leading_figures(&self) -> impl Iterator<Item = (String, &Figure)> {
        let curves = self.curves.iter().filter(|_| self.thresholds.is_some()).zip(1..);
        let curves = curves.map(|((figure, _), n)| (format!("curve-{n}.svg"), figure));
        let examples = self.histories.iter().flat_map(|history| &history.examples).zip(1..);
        let rounds = self.rounds.iter().flat_map(|rounds| &rounds.chart);
        let rounds = rounds.map(|chart| (rounds::FILE.to_owned(), chart));
        curves
            .chain(rounds)
            .chain(examples.map(|(example, n)| (format!("violation-{n}.svg"), &example.timeline)))
    }

    /// Summarizes the control checks: `All 3 control checks passed`.
    pub fn checks(&self) -> String {
        let failed = self.controls.iter().filter(|card| !card.has_passed());
        match (self.controls.len(), failed.count()) {
            (1, 0) => "The control check passed".to_owned(),
            (all, 0) => format!("All {all} control checks passed"),
            (all, failed) => format!("{failed} of {all} control checks did not pass"),
        }
    }
}

/// Returns the sentence of the scenario's picture, or else the first sentence of its question.
fn workload(evaluation: &Evaluation) -> &str {
    if let Some(picture) = &evaluation.picture {
        return &picture.shows;
    }
    let question = &evaluation.record.scenario.question;
    let mut ends = question.match_indices(['.', '?']).map(|(index, _)| index + 1);
    let end = ends.find(|end| question[*end..].starts_with(' '));
    &question[..end.unwrap_or(question.len())]
}

/// The verdicts in a sentence, or the objective of a search.
fn answer(evaluation: &Evaluation, claims: &[Card]) -> (Prose, Tone) {
    if let Some(limit) = evaluation.thresholds.first() {
        return (prose(&format!("Objective: {}", limit.objective)), Tone::Neutral);
    }
    let record = &evaluation.record;
    let why = outcome::why_no_verdict(record).map(|why| format!(" {why}")).unwrap_or_default();
    let with =
        |tone: Tone| claims.iter().filter(|card| card.outcomes[0].status.tone == tone).count();
    let undecided = record.verdicts.iter().filter(|v| v.verdict == Verdict::Inconclusive).count();
    let (text, tone) = match (with(Tone::Bad), with(Tone::Good), claims.len()) {
        _ if record.verdicts.is_empty() => (format!("No claim was evaluated.{why}"), Tone::Neutral),
        _ if undecided == record.verdicts.len() && !record.rounds.is_empty() => {
            ("No claim was decided in all rounds.".to_owned(), Tone::Neutral)
        }
        _ if undecided == record.verdicts.len() => {
            (format!("No verdict was reached.{why}"), Tone::Neutral)
        }
        (0, good, all) if good == all && !evaluation.judgement().is_success() => {
            ("No claim that was decided found a problem.".to_owned(), Tone::Neutral)
        }
        (0, good, all) if good == all => {
            (format!("No problem was found by {}.", counted(all as u64, "claim")), Tone::Good)
        }
        (0, ..) if undecided == 0 => {
            ("The scenario does not call this result good or bad.".to_owned(), Tone::Neutral)
        }
        (0, good, all) => (
            format!(
                "{good} of {all} claims found no problem; the others are not decided, or neither good nor bad."
            ),
            Tone::Neutral,
        ),
        (bad, _, all) => {
            (format!("{bad} of {} found a problem.", counted(all as u64, "claim")), Tone::Bad)
        }
    };
    (prose(&text), tone)
}

/// The record and the measurements of one matrix cell.
type CellPair<'a> = (&'a CellRecord, &'a CellMeasurements);

/// Replaces the cell IDs in `text` with display names.
fn with_cell_names(text: &str, cells: &[CellRecord]) -> String {
    let with_axes = cells.iter().filter(|cell| !cell.axes.is_empty() && !cell.id.is_empty());
    let mut known: Vec<_> = with_axes.map(|cell| (cell.id.as_str(), cell_name(cell))).collect();
    // Longest first, because `rate=10` is a prefix of `rate=100_s`.
    known.sort_by_key(|(id, _)| std::cmp::Reverse(id.len()));
    known.iter().fold(text.to_owned(), |text, (id, name)| text.replace(id, name))
}
