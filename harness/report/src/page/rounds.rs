//! The section of a repeated run: how each round ended, which verdicts vary, and the numbers of all rounds.

use kab_evidence::record::{RunRecord, RunState};
use kab_verdict::Evaluation;
use kab_verdict::rounds::{has_ended, tallies};

use super::{Figure, OperatorBugs};
use crate::display::labels::{self, cell_name};
use crate::display::numbers::{NO_DATA, or_no_data, ratio_with_range, with_extremes};
use crate::display::table::Table;
use crate::display::thresholds;
use crate::finding::{Finding, outcome};
use crate::ordered;
use crate::plot::{self, Strip, StripGroup};
use crate::rounds::{CellNumber, CellRatio, RepeatedNumber, numbers};

pub(super) const FILE: &str = "rounds.svg";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoundsSection {
    /// The rounds and, if there are any, the verdicts that vary.
    pub results: Vec<Table>,
    /// Each measurement, with the name of each setup and its median there.
    pub medians: Vec<(String, Vec<(String, String)>)>,
    pub chart: Option<Figure>,
    /// The values behind the chart: a table for each measurement.
    pub values: Vec<Table>,
    /// A table for each pair of setups.
    pub ratios: Vec<Table>,
}

impl RoundsSection {
    /// Returns `None` for a single run.
    pub(super) fn of(evaluation: &Evaluation) -> Option<Self> {
        if evaluation.rounds.is_empty() {
            return None;
        }
        let numbers = numbers(evaluation);
        let mut results = vec![endings(evaluation), varying_verdicts(evaluation)];
        results.retain(|table| !table.rows.is_empty());
        Some(Self {
            results,
            medians: numbers
                .iter()
                .map(|number| (number.what.clone(), medians(evaluation, number)))
                .collect(),
            chart: chart(evaluation, &numbers),
            values: numbers.iter().map(|number| values(evaluation, number)).collect(),
            ratios: ratios(evaluation, &numbers),
        })
    }
}

/// Says how to read the report, and what went wrong in any round.
pub(super) fn reservations(evaluation: &Evaluation) -> Vec<String> {
    let count = evaluation.rounds.len();
    let typical = evaluation.record.round.map_or(1, |round| round.number);
    let ended = evaluation.rounds.iter().flatten().filter(|round| has_ended(round)).count();
    let extent = if ended == count {
        format!("This report combines {count} rounds, with their worst verdicts and their medians.")
    } else {
        format!("{ended} of {count} rounds finished.")
    };
    let mut lines = vec![format!("{extent} The details are those of round {typical}.")];
    let mut found = Vec::new();
    for (round, number) in evaluation.rounds.iter().zip(1..) {
        let Some(round) = round else {
            lines.push(format!("Round {number} has no report; `kab resume` runs it."));
            continue;
        };
        let texts =
            problems(round).into_iter().chain(differences(&round.record, &evaluation.record));
        found.extend(texts.map(|text| (text, number.to_string())));
    }
    lines.extend(ordered::group(found).into_iter().map(|(text, numbers)| match &numbers[..] {
        [number] => format!("Round {number}: {text}"),
        _ => format!("Rounds {}: {text}", numbers.join(", ")),
    }));
    lines
}

fn problems(round: &Evaluation) -> Vec<String> {
    match &round.record.state {
        RunState::Failed { reason } => {
            vec![format!("It failed: {}", reason.lines().next().unwrap_or_default())]
        }
        RunState::Running | RunState::Interrupted => {
            vec!["It stopped early; `kab resume` runs the rest.".to_owned()]
        }
        RunState::Complete => outcome::of_round(round).collect(),
    }
}

/// Names what the details of the `typical` round would hide about `round`.
fn differences(round: &RunRecord, typical: &RunRecord) -> Vec<String> {
    let shown = OperatorBugs::of(typical).bugs;
    let bugs = OperatorBugs::of(round).bugs.into_iter();
    let others = bugs.filter(|bug| shown.iter().all(|shown| shown.title != bug.title));
    let mut lines: Vec<_> =
        others.map(|bug| format!("Its own report has a further bug: {}", bug.title)).collect();
    let [own, usual] = [round, typical].map(|record| {
        let host = &record.conditions.host;
        (
            &record.kab_version,
            &record.kab_commit,
            &record.conditions.versions,
            &host.cpu,
            host.cores,
        )
    });
    if round.state == RunState::Complete && own != usual {
        lines.push("It ran with another build of kab, other servers or another CPU, so its numbers may not be comparable.".to_owned());
    }
    lines
}

fn setup(evaluation: &Evaluation, id: &str) -> String {
    let cell = evaluation.record.cells.iter().find(|cell| cell.id == id);
    let name = cell.map_or_else(|| id.to_owned(), cell_name);
    labels::without_only_design(&name, &evaluation.record)
}

fn endings(evaluation: &Evaluation) -> Table {
    // The order matters only if there are several systems.
    let has_order =
        ordered::unique(evaluation.record.cells.iter().map(|cell| &cell.system)).len() > 1;
    let mut heads = vec!["", "result", "commit of kab"];
    if has_order {
        heads.insert(2, "first system");
    }
    let mut table = Table::new("Rounds", &heads);
    for (round, number) in evaluation.rounds.iter().zip(1..) {
        let record = round.as_ref().map(|round| &round.record);
        let first = record.and_then(|record| record.cells.first());
        let mut cells = vec![
            round.as_ref().map_or_else(|| "No report".to_owned(), round_result),
            or_no_data(record.and_then(|record| record.kab_commit.as_ref())),
        ];
        if has_order {
            cells.insert(1, or_no_data(first.map(|cell| labels::system(&cell.system))));
        }
        table.row(format!("Round {number}"), cells);
    }
    table
}

/// Says in a few words how one round ended.
pub fn round_result(round: &Evaluation) -> String {
    let risk = round.risk.as_ref();
    let finding = risk.and_then(|risk| Finding::of(risk, &round.thresholds, round.judgement()));
    let verdict = match (&round.record.state, finding) {
        (RunState::Failed { .. }, _) => "Failed".to_owned(),
        _ if !has_ended(round) => "Stopped early".to_owned(),
        (_, Some(finding)) => finding.verdict,
        (_, None) => "No claim was evaluated".to_owned(),
    };
    let mut details = Vec::from_iter(thresholds::passed(&round.thresholds));
    details.extend(round.record.resumed.iter().map(|resumption| match resumption.found {
        RunState::Failed { .. } => "resumed after a failure".to_owned(),
        _ => "resumed".to_owned(),
    }));
    if details.is_empty() { verdict } else { format!("{verdict} ({})", details.join(", ")) }
}

fn varying_verdicts(evaluation: &Evaluation) -> Table {
    let mut table = Table::new("Verdicts that vary", &["claim", "setup", "verdicts"]);
    for verdict in evaluation.record.verdicts.iter().filter(|verdict| verdict.varies().is_some()) {
        table.row(&verdict.claim, vec![setup(evaluation, &verdict.cell), tallies(&verdict.rounds)]);
    }
    table
}

fn medians(evaluation: &Evaluation, repeated: &RepeatedNumber) -> Vec<(String, String)> {
    repeated
        .cells
        .iter()
        .map(|found| (setup(evaluation, &found.cell), with_extremes(&found.number)))
        .collect()
}

fn chart(evaluation: &Evaluation, numbers: &[RepeatedNumber]) -> Option<Figure> {
    let strip = |CellNumber { cell, number }: &CellNumber| Strip {
        name: setup(evaluation, cell),
        median: number.value.unwrap_or_default(),
        text: with_extremes(number),
        rounds: number.rounds.iter().map(|round| round.as_ref()?.value).collect(),
    };
    let groups = numbers.iter().map(|number| StripGroup {
        title: number.what.clone(),
        strips: number.cells.iter().map(strip).collect(),
    });
    let groups: Vec<_> = groups.collect();
    (!groups.is_empty()).then(|| Figure {
        title: "Each dot is one round, and each bar ends at the median".to_owned(),
        description: "The tables below have the same numbers.".to_owned(),
        caption: String::new(),
        legend: Vec::new(),
        plot: plot::strips(&groups),
    })
}

fn values(evaluation: &Evaluation, repeated: &RepeatedNumber) -> Table {
    let mut table = Table::new(&repeated.what, &["", "median"]);
    table.head.extend((1..=evaluation.rounds.len()).map(|number| format!("round {number}")));
    for CellNumber { cell, number } in &repeated.cells {
        let rounds =
            number.rounds.iter().map(|round| round.as_ref().map_or(NO_DATA, |round| &round.text));
        let cells = [number.text.as_str()].into_iter().chain(rounds);
        table.row(setup(evaluation, cell), cells.map(str::to_owned).collect());
    }
    table
}

fn ratios(evaluation: &Evaluation, numbers: &[RepeatedNumber]) -> Vec<Table> {
    let picture_rows = evaluation.picture.as_ref().map_or(&[][..], |picture| &picture.steps);
    let has_ratio = |number: &&RepeatedNumber| {
        !picture_rows.iter().any(|row| row.no_ratio && row.label == number.what)
    };
    let rows = numbers.iter().filter(has_ratio).flat_map(|number| {
        number.ratios.iter().map(move |CellRatio { numerator, denominator, ratio }| {
            ((numerator, denominator), (&number.what, ratio))
        })
    });
    let tables = ordered::group(rows).into_iter().map(|((numerator, denominator), rows)| {
        let [above, below] = [numerator, denominator].map(|cell| setup(evaluation, cell));
        let caption = format!("“{above}” divided by “{below}”, within each round");
        let mut table = Table::new(caption, &["", "median (range)", "rounds"]);
        for (what, ratio) in rows {
            table.row(what, vec![ratio_with_range(ratio), ratio.rounds.to_string()]);
        }
        table
    });
    tables.collect()
}
