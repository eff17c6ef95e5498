//! The report section of a capacity search: the highest rate that passed, the lowest that failed, and each probe
//! (a short load at one rate).

use kab_evidence::capacity::ProbeResult;
use kab_evidence::kinds::StepVerb;
use kab_verdict::axes::sentence;
use kab_verdict::measurements::Capacity;
use kab_verdict::value::{grouped, significant};
use kab_verdict::{CellMeasurements, StepMeasurements};

use super::{CellPair, Figure, Tile};
use crate::display::labels::cell_name;
use crate::display::numbers::{NO_DATA, counted, or_no_data};
use crate::display::table::{Row, Table};
use crate::plot::{self, ProbeMark};

/// The result of one `search` step in one matrix cell.
#[derive(Debug, Clone, PartialEq)]
pub struct SearchSection {
    /// The HTML anchor.
    pub id: String,
    pub title: String,
    /// The condition that a probe must meet.
    pub objective: String,
    pub summary: String,
    /// The key numbers, shown as boxes at the top.
    pub tiles: Vec<Tile>,
    pub figures: Vec<Figure>,
    pub probes: Table,
}

/// Returns true for the steps that this section shows. The tables of the operation log skip them.
pub(super) fn is_search_or_probe(step: &StepMeasurements) -> bool {
    step.verb == StepVerb::Search || step.verb == StepVerb::Probe
}

/// Returns a section for each search of each cell.
pub(super) fn searches<'a>(cells: impl Iterator<Item = CellPair<'a>>) -> Vec<SearchSection> {
    let mut sections = Vec::new();
    for (cell, measured) in cells {
        for step in &measured.steps {
            let Some(capacity) = &step.capacity else { continue };
            sections.push(SearchSection {
                id: format!("q{}", sections.len() + 1),
                title: format!("{}, search {}", cell_name(cell), step.name),
                objective: capacity.found.hold.clone(),
                summary: sentence(&capacity.found.summary) + ".",
                tiles: tiles(capacity),
                figures: figures(capacity),
                probes: probes(capacity, measured),
            });
        }
    }
    sections
}

fn tiles(capacity: &Capacity) -> Vec<Tile> {
    let found = &capacity.found;
    let rate = |rate: Option<f64>| rate.map_or(NO_DATA.to_owned(), |r| format!("{r}/s"));
    let invalid = found.probes.iter().filter(|p| p.outcome == ProbeResult::Invalid).count() as u64;
    let mut tiles = vec![
        Tile::new("highest rate that passed", rate(found.passed), "every probe there passed"),
        Tile::new("lowest rate that failed", rate(found.failed), "every probe there failed"),
        Tile::new(
            "probes",
            grouped(found.probes.len() as u64),
            format!("{} did not test the server: the load generator was late", grouped(invalid)),
        ),
    ];
    if found.ceiling.is_some() {
        let note = "this is not the server's limit".to_owned();
        tiles.push(
            Tile::new("load generator reached its limit at", rate(found.ceiling), note)
                .bad_if(true),
        );
    }
    if !found.contradictions.is_empty() {
        let count = grouped(found.contradictions.len() as u64);
        tiles.push(Tile::new("contradictions", count, "they widen the interval").bad_if(true));
    }
    tiles
}

fn figures(capacity: &Capacity) -> Vec<Figure> {
    let Some(figure) = &capacity.figure else { return Vec::new() };
    let found = &capacity.found;
    let marks: Vec<ProbeMark> = found
        .probes
        .iter()
        .zip(&capacity.values)
        .filter_map(|(probe, value)| {
            Some(ProbeMark { rate: probe.rate, value: (*value)?, outcome: probe.outcome })
        })
        .collect();
    if marks.is_empty() {
        return Vec::new();
    }
    let absent = (found.probes.len() - marks.len()) as u64;
    let absent = if absent > 0 {
        format!(" {} measured none, and are not drawn.", counted(absent, "probe"))
    } else {
        String::new()
    };
    vec![Figure {
        title: format!("{figure} by rate"),
        description: format!(
            "{} at their rates with their {figure}: {}",
            counted(marks.len() as u64, "probe"),
            found.summary
        ),
        caption: format!(
            "Each mark is a probe: a dot passed, a triangle failed, a cross did not test the server because \
             the load generator was late. The vertical lines are the ends of the interval.{absent}"
        ),
        legend: vec![
            ("good", "passed".to_owned()),
            ("bad", "failed".to_owned()),
            ("muted", "not tested".to_owned()),
        ],
        plot: plot::capacity(&marks, figure, found.passed, found.failed),
    }]
}

fn probes(capacity: &Capacity, measured: &CellMeasurements) -> Table {
    let figure = capacity.figure.as_deref().unwrap_or("value");
    let head =
        ["probe", "why", "outcome", figure, "operations", "acknowledged", "achieved", "reason"];
    let mut table = Table::new("Probes, in the order made", &head);
    for (probe, value) in capacity.found.probes.iter().zip(&capacity.values) {
        let step = measured.step(&probe.step);
        let ok = step.and_then(|step| step.ops.as_ref()).map(|ops| grouped(ops.ok));
        let achieved =
            step.and_then(|step| step.rate).map(|rate| format!("{}/s", significant(rate.achieved)));
        let (swatch, outcome) = match probe.outcome {
            ProbeResult::Passed => ("good", "passed"),
            ProbeResult::Failed => ("bad", "failed"),
            ProbeResult::Invalid => ("muted", "not tested"),
        };
        table.rows.push(Row {
            swatch: Some(swatch),
            name: probe.step.clone(),
            cells: vec![
                probe.purpose.clone(),
                outcome.to_owned(),
                or_no_data(*value),
                grouped(probe.scheduled),
                or_no_data(ok),
                or_no_data(achieved),
                probe.reason.clone(),
            ],
        });
    }
    table
}
