//! Renders changes as a pull request comment: a summary and a table first, and details in collapsed sections.

use std::fmt::Write as _;

use kab_scenario::describe::counted;
use kab_verdict::change::noise::{METHOD, RULES};
use kab_verdict::change::{Changes, Gap, Limit, NumberChange, Trend, VerdictChange};
use kab_verdict::conditions::Cause;

use super::{Compared, cell_label, gaps, ratio_suffix};
use crate::display::markdown::{escape, escape_prose, render, table_row};
use crate::display::prose::prose;
use crate::display::thresholds::quantity;

/// Further rows go into a collapsed section.
const MAX_VISIBLE_ROWS: usize = 20;
/// The summary names at most this many differing conditions.
const MAX_NAMED_CONDITIONS: usize = 3;

pub(super) fn markdown(compared: &Compared) -> String {
    render(|out| write(out, compared))
}

fn write(out: &mut String, compared: &Compared) -> std::fmt::Result {
    let changes = &compared.changes;
    writeln!(
        out,
        "{}\n\n- A: {}\n- B: {}",
        summary(changes),
        escape(&compared.a),
        escape(&compared.b)
    )?;
    gaps::summary(out, changes)?;
    let rows = rows(changes);
    let (shown, more) = rows.split_at(rows.len().min(MAX_VISIBLE_ROWS));
    table(out, shown)?;
    if !more.is_empty() {
        collapsed(out, &format!("{} more", more.len()), |out| table(out, more))?;
    }
    limits(out, &changes.limits)?;
    if !changes.conditions.is_empty() {
        let count = counted(changes.conditions.len() as u64, "condition");
        let differ = if changes.conditions.len() == 1 { "differs" } else { "differ" };
        collapsed(out, &format!("{count} {differ}"), |out| conditions(out, changes))?;
    }
    if !changes.unmatched.is_empty() || !changes.not_compared.is_empty() {
        collapsed(out, "Not compared", |out| {
            changes.unmatched.iter().try_for_each(|line| writeln!(out, "- {}", escape(line)))?;
            gaps::table(out, &changes.not_compared)
        })?;
    }
    collapsed(out, "What counts as a change", |out| {
        writeln!(out, "{METHOD}\n")?;
        RULES.iter().try_for_each(|rule| writeln!(out, "- {rule}"))?;
        writeln!(
            out,
            "\nA verdict is worse if it was good and is bad. If it is or was inconclusive, or if chance \
             decides it, it only changed. Another tally of rounds is worse if more than half of them \
             went from good to bad.\n\nCompared: {}.",
            totals(changes)
        )
    })?;
    match &compared.latencies {
        Some(all) => collapsed(out, "All latencies of both runs", |out| {
            out.write_str(&super::latencies::markdown(all))
        }),
        None => Ok(()),
    }
}

/// Writes a collapsed section. Markdown inside it needs the empty lines.
pub(super) fn collapsed(
    out: &mut String,
    title: &str,
    content: impl FnOnce(&mut String) -> std::fmt::Result,
) -> std::fmt::Result {
    writeln!(out, "\n<details><summary>{}</summary>\n", escape(title))?;
    content(out)?;
    writeln!(out, "\n</details>")
}

/// Counts everything that was compared: `30 verdicts and 120 numbers`.
pub(super) fn totals(changes: &Changes) -> String {
    let verdicts = changes.compared.iter().map(|pair| pair.verdicts).sum();
    let numbers = changes.compared.iter().map(|pair| pair.numbers).sum();
    format!("{} and {}", counted(verdicts, "verdict"), counted(numbers, "number"))
}

/// Returns the first paragraph, which counts what became worse and better.
fn summary(changes: &Changes) -> String {
    let with = |trend: Trend| {
        let verdicts =
            changes.verdicts.iter().filter(|c| c.trend == trend && c.machine.is_none()).count();
        let numbers = changes.numbers.iter().filter(|c| c.trend == trend && c.machine.is_none());
        format_counts(verdicts, numbers.count())
    };
    let mut sentences = match with(Trend::Worse) {
        Some(worse) => format!("**Worse: {worse}.**"),
        None if changes.verdicts.is_empty() && changes.numbers.is_empty() => {
            format!("**No change beyond noise** in {}.", totals(changes))
        }
        None if changes.numbers.iter().any(|change| change.trend == Trend::Worse) => {
            "**Nothing became worse that the machine cannot explain.**".to_owned()
        }
        None if changes.not_compared.iter().any(|number| number.gap == Gap::NoDirection) => {
            "**A number changed, and kab does not know which direction is better.**".to_owned()
        }
        None => "**Nothing became worse.**".to_owned(),
    };
    if let Some(better) = with(Trend::Better) {
        sentences += &format!(" Better: {better}.");
    }
    if let Some(changed) = with(Trend::Changed) {
        sentences += &format!(" Neither better nor worse: {changed}.");
    }
    let slower = changes.numbers.iter().filter(|change| change.machine.is_some()).count();
    let verdicts = changes.verdicts.iter().filter(|change| change.machine.is_some()).count();
    if let Some(slower) = format_counts(verdicts, slower) {
        sentences += &format!(" Changed, but so did the machine: {slower}.");
    }
    if !changes.not_compared.is_empty() {
        let count = counted(changes.not_compared.len() as u64, "number");
        sentences += &format!(" Not compared, or only roughly: {count}.");
    }
    sentences + &setup(changes)
}

/// Formats `1 verdict and 3 numbers`. Returns `None` if both are zero.
fn format_counts(verdicts: usize, numbers: usize) -> Option<String> {
    let all = [(verdicts, "verdict"), (numbers, "number")];
    let all = all.into_iter().filter(|(count, _)| *count > 0);
    let all: Vec<_> = all.map(|(count, what)| counted(count as u64, what)).collect();
    (!all.is_empty()).then(|| all.join(" and "))
}

/// Names the settings that differ. The difference may be the subject of the test, or a mistake.
fn setup(changes: &Changes) -> String {
    let setup = changes.conditions.iter().filter(|condition| condition.cause == Cause::Setup);
    let names: Vec<&str> = setup.map(|condition| condition.what.as_str()).collect();
    if names.is_empty() {
        return String::new();
    }
    let (named, more) = names.split_at(names.len().min(MAX_NAMED_CONDITIONS));
    let more = if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) };
    format!(" A and B were not set up alike: {}{more}.", escape(&named.join(", ")))
}

/// Trend, scenario, system, claim or measurement, value in A, and value in B.
type Row = [String; 6];

/// Returns a row per change, the worst first. A latency gets one row, even if several of its statistics changed.
pub(super) fn rows(changes: &Changes) -> Vec<Row> {
    let mut rows = Vec::new();
    for change in &changes.verdicts {
        let [a, b] = change.texts();
        let place = (&change.run, &change.system, &change.cell);
        let sign = sign(change.trend, change.machine.as_deref());
        rows.push((change.trend, row(sign, place, escape(&change.statement), a, b)));
    }
    let mut seen = Vec::new();
    for change in &changes.numbers {
        let group = change.measurement.rsplit_once('.').map(|(group, _)| group);
        let key = (&change.run, &change.cell, group);
        let one_run = change.b.rounds.iter().flatten().next().unwrap_or(&change.b);
        if one_run.samples.is_some() && seen.contains(&key) {
            continue;
        }
        seen.push(key);
        let place = (&change.run, &change.system, &change.cell);
        let sign = sign(change.trend, change.machine.as_deref());
        let b = with_ratios(change);
        let (what, a) = (escape_prose(&prose(&change.what)), escape(&change.a.text));
        rows.push((change.trend, row(sign, place, what, a, escape(&b))));
    }
    rows.sort_by_key(|(trend, _)| *trend);
    rows.into_iter().map(|(_, row)| row).collect()
}

/// Formats B with its change, and with that of the control if it decided.
fn with_ratios(change: &NumberChange) -> String {
    let control = change
        .control_ratio
        .map(|ratio| format!(", against the control{}", ratio_suffix(Some(ratio))));
    format!("{}{}{}", change.b.text, ratio_suffix(change.ratio), control.unwrap_or_default())
}

fn row(
    sign: String,
    place: (&String, &String, &String),
    what: String,
    a: String,
    b: String,
) -> Row {
    let (run, system, cell) = place;
    [sign, escape(run), escape(&cell_label(system, cell)), what, a, b]
}

fn sign(trend: Trend, machine: Option<&str>) -> String {
    match (trend, machine) {
        (_, Some(why)) => format!("? perhaps the machine: {}", escape(why)),
        (Trend::Worse, None) => "✗ worse".to_owned(),
        (Trend::Better, None) => "✓ better".to_owned(),
        (Trend::Changed, None) => "? changed".to_owned(),
    }
}

pub(super) fn table(out: &mut String, rows: &[Row]) -> std::fmt::Result {
    if rows.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n| | scenario | system | what | A | B |\n|---|---|---|---|---:|---:|")?;
    rows.iter().try_for_each(|row| writeln!(out, "| {} |", row.join(" | ")))
}

/// Writes the scaling limits of both sides, including those that did not change beyond noise.
fn limits(out: &mut String, all: &[Limit]) -> std::fmt::Result {
    if all.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n| highest number that works | A | B |\n|---|---:|---:|")?;
    let single_system = all.iter().all(|limit| limit.system == all[0].system);
    all.iter().try_for_each(|limit| {
        let system = (!single_system).then_some(limit.system.as_str());
        let what = quantity(&limit.what, system, &limit.others);
        let b = limit.b.text.clone() + &ratio_suffix((limit.a != limit.b).then_some(limit.ratio));
        table_row(out, &[&what, &limit.a.text, &b])
    })
}

fn conditions(out: &mut String, changes: &Changes) -> std::fmt::Result {
    writeln!(out, "| condition | A | B | scenarios |\n|---|---|---|---|")?;
    let runs = changes
        .compared
        .iter()
        .map(|condition| &condition.run)
        .collect::<std::collections::BTreeSet<_>>();
    changes.conditions.iter().try_for_each(|condition| {
        let scenarios = if condition.runs.len() == runs.len() {
            "all".to_owned()
        } else {
            condition.runs.join(", ")
        };
        table_row(out, &[&condition.what, &condition.a, &condition.b, &scenarios])
    })
}

/// Describes a changed verdict in one line.
pub(super) fn verdict(change: &VerdictChange) -> String {
    let [a, b] = change.texts();
    format!("{} ({}): {a} in A, {b} in B. {}", change.claim, change.cell, change.reason)
}

/// Describes a changed number in one line.
pub(super) fn number(change: &NumberChange) -> String {
    let machine = change.machine.as_ref().map(|why| format!("; perhaps the machine: {why}"));
    let machine = machine.unwrap_or_default();
    format!(
        "{} ({}): {} in A, {} in B{}{machine}",
        change.what,
        change.cell,
        change.a.text,
        change.b.text,
        ratio_suffix(change.ratio)
    )
}
