//! One card for each claim, with what became of it in each matrix cell.

use kab_evidence::record::{CellRecord, RunRecord, VerdictRecord};
use kab_scenario::model::Claim;
use kab_verdict::extent::{Axes, amount, axes, extent, longest, plain, spaced};
use kab_verdict::number::Number;
use kab_verdict::tone::{Tone, truth};
use kab_verdict::{CellMeasurements, Judged};

use super::cell_name;
use crate::prose::{Prose, code, prose};
use crate::words::{self, Status};

/// What became of one claim.
#[derive(Debug, Clone, PartialEq)]
pub struct Card {
    /// The claim's id.
    pub claim: String,
    /// Whether it checks the scenario, and not a system.
    pub control: bool,
    /// What is true, the worst news first. Never none.
    pub outcomes: Vec<Outcome>,
    /// From which value of an axis on there is a problem.
    pub extent: Vec<String>,
    /// The matrix cells, if there are several.
    pub grid: Option<Grid>,
    /// Where its thresholds come from.
    pub threshold: Option<Prose>,
    /// Verdicts that the scenario does not expect.
    pub surprises: Vec<String>,
    /// The rules it was decided by.
    pub rules: Vec<(&'static str, Prose)>,
    /// Each matrix cell, and why it was decided so.
    pub cells: Vec<Detail>,
}

/// What is true in some matrix cells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// Good or bad news.
    pub status: Status,
    /// A sentence that is true there.
    pub sentence: Prose,
    /// Where, if not everywhere.
    pub cells: String,
    /// The values that decided it: once if they are the same in all its cells, or else for each cell.
    pub reasons: Vec<Prose>,
}

/// Matrix cells as a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grid {
    /// What the numbers are, by the name that claims use.
    pub what: String,
    /// Heads of the columns; the first is over the names of the rows.
    pub head: Vec<String>,
    /// Rows by name: a status and a number, where there was such a cell.
    pub rows: Vec<GridRow>,
}

/// The name of a row, and its cells.
pub type GridRow = (String, Vec<Option<(Status, String)>>);

/// Why a claim was decided so in one matrix cell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Detail {
    /// The cell.
    pub cell: String,
    /// What became of it.
    pub status: Status,
    /// The verdict as the JSON report has it.
    pub verdict: String,
    /// Why.
    pub reason: Prose,
    /// What the rules read.
    pub measurements: Vec<(String, String)>,
}

/// A verdict, and all that is known of its cell.
struct Judgement<'a> {
    verdict: &'a VerdictRecord,
    cell: Option<(&'a CellRecord, &'a CellMeasurements)>,
    status: Status,
    sentence: String,
}

/// One card for each claim that was judged, in the order of the scenario.
pub(super) fn cards(judged: &Judged) -> Vec<Card> {
    judged.claims.iter().filter_map(|claim| card(judged, claim)).collect()
}

fn card(judged: &Judged, claim: &Claim) -> Option<Card> {
    let cells = || judged.record.cells.iter().zip(&judged.cells);
    let verdicts = judged.record.verdicts.iter().filter(|verdict| verdict.claim == claim.id);
    let mut all: Vec<Judgement<'_>> = verdicts
        .map(|verdict| Judgement {
            verdict,
            cell: cells().find(|(cell, _)| cell.id == verdict.cell),
            status: match claim.control {
                true => Status::of_control(verdict.verdict, verdict.as_expected()),
                false => Status::of_verdict(Tone::of(claim, verdict.verdict), verdict.verdict),
            },
            sentence: match claim.control {
                true => truth(&claim.statement, claim.otherwise.as_deref(), verdict.verdict),
                false => words::sentence(
                    &claim.statement,
                    claim.otherwise.as_deref(),
                    Tone::of(claim, verdict.verdict),
                    verdict.verdict,
                ),
            },
        })
        .collect();
    let details = all.iter().map(detail).collect();
    let grid = grid(claim, &all);
    let surprises = all.iter().filter(|one| !one.verdict.as_expected());
    let surprise = |one: &Judgement<'_>| {
        let expected = one.verdict.expected.map(|verdict| verdict.to_string()).unwrap_or_default();
        let (cell, verdict) = (name(one), one.verdict.verdict);
        format!("{cell}: the scenario expects this claim to be {expected}, and it is {verdict}.")
    };
    let mut rules: Vec<_> = claim.needs.iter().map(|need| ("needs", code(need))).collect();
    rules.extend([("confirmed if", code(&claim.confirmed)), ("refuted if", code(&claim.refuted))]);
    let card = Card {
        claim: claim.id.clone(),
        control: claim.control,
        extent: if claim.control { Vec::new() } else { extents(&all) },
        grid,
        threshold: claim.threshold.as_deref().map(prose),
        surprises: surprises.map(surprise).collect(),
        rules,
        cells: details,
        outcomes: Vec::new(),
    };
    all.sort_by_key(|one| one.status.tone);
    (!all.is_empty()).then(|| Card { outcomes: outcomes(&all), ..card })
}

/// From which values on the problem occurs, for each system.
fn extents(all: &[Judgement<'_>]) -> Vec<String> {
    let mut systems = std::collections::BTreeMap::<_, Vec<_>>::new();
    for one in all {
        let tone = one.cell.map(|(cell, _)| (&cell.axes, one.status.tone));
        systems.entry(words::system(&one.verdict.system)).or_default().extend(tone);
    }
    let mut lines = Vec::new();
    for (system, tones) in &systems {
        let prefix = if systems.len() > 1 { format!("{system}: ") } else { String::new() };
        lines.extend(extent(tones).iter().map(|line| format!("{prefix}{line}")));
    }
    lines
}

fn name(of: &Judgement<'_>) -> String {
    of.cell.map_or_else(|| of.verdict.cell.clone(), |(cell, _)| cell_name(cell))
}

fn detail(of: &Judgement<'_>) -> Detail {
    Detail {
        cell: name(of),
        status: of.status,
        verdict: of.verdict.verdict.to_string(),
        reason: prose(&of.verdict.reason),
        measurements: of.verdict.measurements.clone().into_iter().collect(),
    }
}

/// What is true, each sentence once.
fn outcomes(all: &[Judgement<'_>]) -> Vec<Outcome> {
    let mut groups: Vec<Vec<&Judgement<'_>>> = Vec::new();
    for one in all {
        match groups.iter_mut().find(|group| group[0].sentence == one.sentence) {
            Some(group) => group.push(one),
            None => groups.push(vec![one]),
        }
    }
    let of_system = |system: &str| all.iter().filter(|one| one.verdict.system == system).count();
    let outcome = |group: &Vec<&Judgement<'_>>| {
        let mut systems: Vec<&str> = Vec::new();
        for one in group {
            if !systems.contains(&one.verdict.system.as_str()) {
                systems.push(&one.verdict.system);
            }
        }
        let whole: usize = systems.iter().map(|system| of_system(system)).sum();
        let alike = group.iter().all(|one| one.verdict.reason == group[0].verdict.reason);
        let reasons = group.iter().take(if alike { 1 } else { group.len() }).map(|one| {
            let reason = without_rule(&one.verdict.reason);
            prose(&if alike { reason } else { format!("{}: {reason}", name(one)) })
        });
        Outcome {
            status: group[0].status,
            sentence: prose(&group[0].sentence),
            cells: match whole == group.len() {
                true if group.len() == all.len() => String::new(),
                true => systems.into_iter().map(words::system).collect::<Vec<_>>().join("; "),
                false if alike && group.len() <= 4 => {
                    group.iter().map(|one| name(one)).collect::<Vec<_>>().join("; ")
                }
                false => format!("{} of {} combinations", group.len(), all.len()),
            },
            reasons: reasons.collect(),
        }
    };
    groups.iter().map(outcome).collect()
}

/// `reason` without the rule that is true, which the details show. A rule that is false stays: it says what
/// was needed.
fn without_rule(reason: &str) -> String {
    let parts = reason.split_once("` is true: ");
    let short =
        parts.and_then(|(head, values)| Some(format!("{}{values}", head.rsplit_once('`')?.0)));
    short.unwrap_or_else(|| reason.to_owned())
}

/// The cells as a table; none if there is but one.
fn grid(claim: &Claim, all: &[Judgement<'_>]) -> Option<Grid> {
    if all.len() < 2 {
        return None;
    }
    let no_axes = Axes::new();
    let axes_of =
        |one: &Judgement<'_>| one.cell.map_or(no_axes.clone(), |(cell, _)| cell.axes.clone());
    let every: Vec<Axes> = all.iter().map(axes_of).collect();
    let over = longest(every.iter());
    let several = all.iter().any(|one| one.verdict.system != all[0].verdict.system);
    let path = read(claim, all[0].verdict);
    let mut placed: Vec<(f64, String, String, (Status, String))> = Vec::new();
    for (one, of) in all.iter().zip(&every) {
        let (row, others) = match &over {
            Some(over) => (of.get(over).map(plain).unwrap_or_default(), axes(of, over)),
            None => (axes(of, ""), String::new()),
        };
        let system = words::system(&one.verdict.system);
        let column = match (several, others.is_empty()) {
            (true, true) => system.to_owned(),
            (true, false) => format!("{system}, {others}"),
            (false, _) => others,
        };
        let number = path.as_deref().zip(one.cell).and_then(|(path, (_, of))| Number::at(path, of));
        let at = over.as_ref().and_then(|over| amount(of.get(over)?)).unwrap_or_default();
        let number = number.map(|number| number.text).unwrap_or_default();
        // Systems alone stand below each other.
        let (row, column) =
            if over.is_none() && row.is_empty() { (column, row) } else { (row, column) };
        placed.push((at, row, column, (one.status, number)));
    }
    placed.sort_by(|a, b| a.0.total_cmp(&b.0));
    let (mut head, mut rows) = (Vec::new(), Vec::<GridRow>::new());
    for (_, _, column, _) in &placed {
        if !head.contains(column) {
            head.push(column.clone());
        }
    }
    head.sort();
    for (_, row, column, found) in placed {
        let at = rows.iter().position(|(name, _)| *name == row).unwrap_or_else(|| {
            rows.push((row, vec![None; head.len()]));
            rows.len() - 1
        });
        if let Some(place) = head.iter().position(|name| *name == column) {
            rows[at].1[place] = Some(found);
        }
    }
    head.insert(0, over.as_deref().map(spaced).unwrap_or_default());
    Some(Grid { what: path.unwrap_or_default(), head, rows })
}

/// The measurement that `claim` is about: the first that its rules name.
fn read(claim: &Claim, verdict: &VerdictRecord) -> Option<String> {
    let place = |path: &&String| claim.confirmed.find(path.as_str());
    let named = verdict.measurements.keys().filter(|path| place(path).is_some());
    // Of `a.p99` and `a.p999` at one place, the longer one is meant.
    named.min_by_key(|path| (place(path), usize::MAX - path.len())).cloned()
}

/// Why the numbers may not be used: of the run, then of each cell.
pub(super) fn validity_problems(record: &RunRecord) -> Vec<(String, Vec<Prose>)> {
    let reasons = |of: &[String]| of.iter().map(|reason| prose(reason)).collect::<Vec<_>>();
    let run = ("The whole run".to_owned(), reasons(&record.validity.invalid_because));
    let cells =
        record.cells.iter().map(|cell| (cell_name(cell), reasons(&cell.validity.invalid_because)));
    std::iter::once(run).chain(cells).filter(|(_, reasons)| !reasons.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_keeps_its_values_and_what_was_needed() {
        let unmet = "A precondition is not met: 3 were sent. `a.sent > 9` is false: a.sent = 3.";
        assert_eq!(without_rule(unmet), unmet);
        assert_eq!(
            without_rule("None was lost. `a == 0` is true: a = 0."),
            "None was lost. a = 0."
        );
        assert_eq!(without_rule("`a == 0` is true: a = 0."), "a = 0.");
    }
}
