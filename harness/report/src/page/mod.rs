//! What a reader is told, in order, ready to be laid out.

mod claims;
mod conditions;
mod curves;
mod events;
mod evidence;
mod figures;
mod found;
mod inner;
mod keys;
mod kinds;
mod limits;
mod search;
mod servers;
mod systems;
pub(crate) mod thresholds;
mod watch;
mod windows;

use kab_evidence::clock::Mono;
use kab_evidence::record::{CellRecord, Verdict};
use kab_verdict::distribution::Summary;
use kab_verdict::extent::axes;
use kab_verdict::tone::Tone;
use kab_verdict::value::grouped;
use kab_verdict::{CellMeasurements, Judged, Nanos};

pub use claims::{Card, Detail, Grid, GridRow, Outcome};
pub use conditions::Program;
pub use events::EventRow;
pub use figures::Figure;
pub use keys::Tile;
pub use search::SearchSection;
pub use servers::ServerSection;
pub use systems::SystemsSection;

use crate::finding::{self, Finding};
use crate::prose::{Prose, prose};
use crate::words;

/// How an absent value is written.
pub const NO_DATA: &str = "no data";

/// A report.
#[derive(Debug, Clone, PartialEq)]
pub struct Page {
    /// Name of the scenario.
    pub scenario: String,
    /// The question of the scenario.
    pub question: String,
    /// What was found; none if the scenario could not be read again.
    pub finding: Option<Finding>,
    /// The verdicts in a sentence, and whether they are good or bad news.
    pub answer: (Prose, Tone),
    /// The chart that proves the finding.
    pub proof: Option<Figure>,
    /// How certain it is.
    pub certainty: Vec<String>,
    /// Conditions that favour a system, or all of them over production.
    pub unequal: Vec<String>,
    /// The conditions that it is valid for.
    pub valid_for: String,
    /// How to measure the same elsewhere.
    pub own: String,
    /// What is publicly known: what it says, and where.
    pub evidence: Vec<(String, String)>,
    /// Whether the run is one of a suite, whose page is above it.
    pub in_suite: bool,
    /// Names the run.
    pub run: String,
    /// When it began.
    pub began: String,
    /// One for each claim about a system.
    pub claims: Vec<Card>,
    /// One for each claim that checks the scenario.
    pub controls: Vec<Card>,
    /// What the names of the systems stand for.
    pub systems_under_test: Prose,
    /// Several systems side by side, by step.
    pub systems: Vec<SystemsSection>,
    /// The highest values that work, if kab searched them.
    pub thresholds: Option<Table>,
    /// Costs per unit with their errors, or predictions beside measurements.
    pub costs: Vec<Table>,
    /// Measurements over an axis, with their numbers.
    pub curves: Vec<(Figure, Table)>,
    /// Why the numbers may not be used to judge: of what, and why.
    pub validity_problems: Vec<(String, Vec<Prose>)>,
    /// What a reader should know of the judgement.
    pub notes: Vec<String>,
    /// What was measured, by cell and step.
    pub sections: Vec<Section>,
    /// What other steps found out, by cell and step.
    pub found: Vec<Table>,
    /// What searches found, by cell and step.
    pub searches: Vec<SearchSection>,
    /// What the servers did, by cell.
    pub servers: Vec<ServerSection>,
    /// Operations by outcome, by class and by encoding; how much could be joined, and what did not
    /// fit together; what watch streams promise and what they gave. Those with rows.
    pub ledger: Vec<Table>,
    /// What happened to the run itself, the grave first.
    pub incidents: Vec<EventRow>,
    /// All of it, in order.
    pub events: Vec<EventRow>,
    /// The conditions that every number was taken under.
    pub conditions: Vec<(String, String)>,
    /// How faithful the lab is.
    pub fidelity: String,
    /// The binaries of the components.
    pub programs: Vec<Program>,
    /// How to run it again.
    pub command: String,
    /// What identifies the run's input.
    pub input: Vec<(String, String)>,
    /// How intervals were made, in a sentence or two.
    pub method: String,
    /// What this report does not show.
    pub limits: Vec<String>,
    /// Version of the kab that made the report.
    pub rendered_by: &'static str,
}

/// What was measured in one step of one cell.
#[derive(Debug, Clone, PartialEq)]
pub struct Section {
    /// Tells the sections of a page apart, in links.
    pub id: String,
    /// Of what.
    pub title: String,
    /// The numbers that matter most.
    pub tiles: Vec<Tile>,
    /// Latencies in numbers.
    pub latencies: Table,
    /// What the latencies are over.
    pub composition: String,
    /// The same by kind of operation, if there are several.
    pub kinds: Option<Table>,
    /// The distribution.
    pub distribution: Vec<Figure>,
    /// Over time.
    pub overtime: Vec<Figure>,
    /// Where the time goes.
    pub chains: Vec<(Figure, Table)>,
    /// The same inside the apiserver, if it traced.
    pub inner: Option<(String, Table)>,
}

/// A table. Its first column names the rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Table {
    /// What it shows.
    pub caption: String,
    /// Heads of the columns.
    pub head: Vec<String>,
    /// Rows, each as wide as the head.
    pub rows: Vec<Row>,
}

/// A row of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// CSS class of a swatch before the name, if it stands for a colour.
    pub swatch: Option<&'static str>,
    /// What it is of.
    pub name: String,
    /// Its cells.
    pub cells: Vec<String>,
}

impl Table {
    pub(crate) fn new(caption: impl Into<String>, head: &[&str]) -> Self {
        let head = head.iter().map(|name| (*name).to_owned()).collect();
        Self { caption: caption.into(), head, rows: Vec::new() }
    }

    pub(crate) fn row(&mut self, name: impl Into<String>, cells: Vec<String>) {
        self.rows.push(Row { swatch: None, name: name.into(), cells });
    }
}

impl Page {
    /// Everything that the report of `judged` says.
    pub fn of(judged: &Judged) -> Self {
        let record = &judged.record;
        let windows =
            |cell: &CellRecord, origin: Mono| windows::windows(&judged.events, cell, origin);
        let mut sections = Vec::new();
        for (cell, measured) in record.cells.iter().zip(&judged.cells) {
            // Steps without a schedule prepare, and are in the operation log only.
            for step in measured.steps.iter().filter(|step| step.verb == "load") {
                let origin = step.timeline.as_ref().and_then(|time| time.origin);
                let windows = origin.map(|origin| windows(cell, origin)).unwrap_or_default();
                sections.push(Section {
                    id: format!("s{}", sections.len() + 1),
                    title: format!("{}, step {}", cell_name(cell), step.name),
                    tiles: keys::tiles(step),
                    latencies: keys::latencies(step),
                    composition: keys::composition(step),
                    kinds: kinds::table(step),
                    distribution: figures::distribution(step),
                    overtime: figures::overtime(step, &windows),
                    chains: figures::chains(step, cell),
                    inner: inner::inner(step, cell),
                });
            }
        }
        let steps = || record.cells.iter().zip(&judged.cells);
        let (controls, claims): (Vec<_>, Vec<_>) =
            claims::cards(judged).into_iter().partition(|card| card.control);
        let ledger = [
            evidence::ledger(steps()),
            evidence::classes(steps()),
            evidence::media(steps()),
            evidence::coverage(steps()),
            evidence::joins(steps()),
        ];
        let ledger = ledger.into_iter().chain(watch::tables(&record.cells, &judged.cells));
        let since_first = |cell: &CellRecord| {
            cell.steps.first().map(|step| windows(cell, step.started)).unwrap_or_default()
        };
        let finding = judged.risk.as_ref();
        let finding = finding.and_then(|risk| Finding::of(risk, &judged.thresholds));
        let evidence = judged.risk.iter().flat_map(|risk| &risk.evidence);
        Self {
            scenario: record.scenario.name.clone(),
            question: record.scenario.question.clone(),
            answer: answer(judged, &claims),
            proof: finding.as_ref().and_then(proof),
            finding,
            certainty: judged.risk.as_ref().map(finding::certainty).unwrap_or_default(),
            unequal: finding::unequal(record)
                .into_iter()
                .chain(finding::shared(record).filter(|_| finding::is_timed(record)))
                .collect(),
            valid_for: conditions::valid_for(record),
            own: conditions::own(record, judged.tests_operator),
            evidence: evidence.map(|source| (source.says.clone(), source.url.clone())).collect(),
            in_suite: false,
            run: record.run.clone(),
            began: record.clock.wall.to_string(),
            claims,
            controls,
            systems_under_test: prose(&words::systems(
                record.cells.iter().map(|cell| cell.system.as_str()),
            )),
            systems: systems::systems(judged),
            costs: crate::costs::of_run(judged),
            curves: curves::curves(judged),
            thresholds: thresholds::table(&judged.thresholds),
            validity_problems: claims::validity_problems(record),
            notes: judged.notes.iter().map(|note| named(note, &record.cells)).collect(),
            sections,
            found: found::tables(steps()),
            searches: search::searches(steps()),
            servers: servers::servers(steps(), since_first),
            ledger: ledger.filter(|table| !table.rows.is_empty()).collect(),
            incidents: events::incidents(judged),
            events: events::all(judged),
            conditions: conditions::last_remedy(record)
                .map(|name| {
                    (
                        "server settings shown".to_owned(),
                        format!("with the remedy {name}; other arms may differ"),
                    )
                })
                .into_iter()
                .chain(conditions::conditions(record))
                .collect(),
            fidelity: record.conditions.fidelity.clone(),
            programs: conditions::programs(record),
            command: conditions::command(record),
            input: conditions::input(record),
            method: format!(
                "{} “Independent” is the effective sample size: this many independent samples \
                 would give the mean with the same precision.",
                kab_verdict::interval::METHOD
            ),
            limits: limits::limits(judged),
            rendered_by: env!("CARGO_PKG_VERSION"),
        }
    }

    /// `All 3 control checks passed`.
    pub fn checks(&self) -> String {
        let failed = self
            .controls
            .iter()
            .filter(|card| card.outcomes.iter().any(|outcome| outcome.status.words != "passed"));
        match (self.controls.len(), failed.count()) {
            (1, 0) => "The control check passed".to_owned(),
            (all, 0) => format!("All {all} control checks passed"),
            (all, failed) => format!("{failed} of {all} control checks did not pass"),
        }
    }
}

/// The verdicts in a sentence, or the objective of a search.
fn answer(judged: &Judged, claims: &[Card]) -> (Prose, Tone) {
    if let Some(limit) = judged.thresholds.first() {
        return (prose(&format!("Objective: {}", limit.objective)), Tone::Neutral);
    }
    let record = &judged.record;
    let cells = record.cells.iter().flat_map(|cell| &cell.validity.invalid_because);
    let why = record.validity.invalid_because.iter().chain(cells).next();
    let why = why.map(|why| format!(" {why}")).unwrap_or_default();
    let with =
        |tone: Tone| claims.iter().filter(|card| card.outcomes[0].status.tone == tone).count();
    let (text, tone) = match (with(Tone::Bad), with(Tone::Good), claims.len()) {
        _ if record.verdicts.is_empty() => (format!("No claim was evaluated.{why}"), Tone::Neutral),
        _ if record.verdicts.iter().all(|verdict| verdict.verdict == Verdict::Inconclusive) => {
            (format!("No verdict was reached.{why}"), Tone::Neutral)
        }
        (0, good, all) if good == all => {
            (format!("No problem was found by {}.", several(all as u64, "claim")), Tone::Good)
        }
        (0, ..) if record.verdicts.iter().all(|of| of.verdict != Verdict::Inconclusive) => {
            ("The scenario does not call this result good or bad.".to_owned(), Tone::Neutral)
        }
        (0, good, all) => (
            format!(
                "{good} of {all} claims found no problem; the others are not decided, or neither good nor bad."
            ),
            Tone::Neutral,
        ),
        (bad, _, all) => {
            (format!("{bad} of {} found a problem.", several(all as u64, "claim")), Tone::Bad)
        }
    };
    (prose(&text), tone)
}

/// The finding's chart with its words.
fn proof(finding: &Finding) -> Option<Figure> {
    let number = finding.number.as_ref()?;
    let chart = finding.chart.as_ref()?;
    let all = [
        (Tone::Bad, "bad", "✗ problem"),
        (Tone::Good, "good", "✓ no problem"),
        (Tone::Neutral, "muted", "• neither"),
    ];
    let there = all.into_iter().filter(|(tone, ..)| chart.shows(*tone));
    let legend = there.map(|(_, class, words)| (class, words.to_owned())).collect();
    let rows = finding
        .systems
        .iter()
        .filter_map(|row| Some(format!("{} {}", row.system, row.number.as_ref()?.text)));
    Some(Figure {
        title: number.what.clone(),
        description: rows.collect::<Vec<_>>().join("; "),
        caption: String::new(),
        legend,
        plot: chart.plot(),
    })
}

/// A pair of what was asked for and what was measured, for one cell.
type CellPair<'a> = (&'a CellRecord, &'a CellMeasurements);

/// `text` with matrix cells as people call them, and not as their folders are called.
fn named(text: &str, cells: &[CellRecord]) -> String {
    let with_axes = cells.iter().filter(|cell| !cell.axes.is_empty() && !cell.id.is_empty());
    let mut known: Vec<_> = with_axes.map(|cell| (cell.id.as_str(), cell_name(cell))).collect();
    // `rate=100_s` begins like `rate=10`.
    known.sort_by_key(|(id, _)| std::cmp::Reverse(id.len()));
    known.iter().fold(text.to_owned(), |text, (id, name)| text.replace(id, name))
}

/// `Kubernetes, typical design`, or the same with `(rate 40/s)`.
pub(crate) fn cell_name(cell: &CellRecord) -> String {
    let (system, axes) = (words::system(&cell.system), axes(&cell.axes, ""));
    if axes.is_empty() { system.to_owned() } else { format!("{system} ({axes})") }
}

/// A percentile, or why there is none: it needs `wanted` samples.
fn percentile(value: Option<Nanos>, of: &Summary, wanted: u64) -> String {
    match value {
        Some(value) => value.to_string(),
        None if of.count == 0 => NO_DATA.to_owned(),
        None => format!("n < {}", grouped(wanted)),
    }
}

fn or_no_data<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| NO_DATA.to_owned(), |value| value.to_string())
}

/// `1 write`, `2 writes`.
fn several(count: u64, what: &str) -> String {
    format!("{} {what}{}", grouped(count), if count == 1 { "" } else { "s" })
}
