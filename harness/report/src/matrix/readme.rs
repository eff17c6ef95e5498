//! Renders the Markdown pages of a published suite: the overall answer, the costs, and each problem with its result on
//! Kubernetes, with the best remedy, and on the baseline.

use std::fmt::Write as _;

use kab_verdict::axes::axes;
use kab_verdict::cost::CostModel;
use kab_verdict::experiment::{BaselineVariant, Effect, Experiment};
use kab_verdict::number::Number;
use kab_verdict::tone::Tone;

use super::markdown::overview;
use super::{Matrix, Row};
use crate::display::labels::Status;
use crate::display::markdown::{escape, escape_prose, render, table};
use crate::display::numbers::rough;
use crate::display::prose::prose;
use crate::finding::arms::{self, ArmRow};
use crate::{costs, plot, register};

/// `kab publish` recognizes its own folders by this heading.
pub(crate) const README_HEADING: &str = "# Findings of kab, suite ";

const COST_DETAILS: &str = "The costs per unit and the errors of the fit are in [cost-of-objects](cost-of-objects/report.md) \
    and [cost-of-requests](cost-of-requests/report.md).";

const NOT_FOR_PRODUCTION: &str = "none that is fit for production";

const MEMORY_CHART: &str = "memory.svg";

const TABLE_HEAD: &str = "| Finding | Class | Kubernetes | With the best remedy tested | PostgreSQL and NATS |\n|---|---|---|---|---|\n";

const LEGEND: &str = "✗ is a problem and ✓ is none. ↓ marks a remedy that reduces the problem, and ⇄ one that works \
    only as a trade-off. In this table, each remedy was tested alone, and some exclude each other. A finding \
    is about one claim, and a need on the front page can ask for more or for less; the report has both.";

/// Returns names and contents. The README has the answer; if that is a table of needs, the rest gets pages of its own.
pub(super) fn files(matrix: &Matrix) -> Vec<(&'static str, String)> {
    let mut files = Vec::new();
    let has_pages = !matrix.needs.is_empty();
    if let Some(model) = &matrix.costs {
        files.extend([
            ("costs.md", render(|out| costs_page(out, model))),
            (MEMORY_CHART, memory_chart(model)),
        ]);
    }
    if has_pages {
        files.push((
            "findings.md",
            render(|out| {
                register::markdown(out, &matrix.answer(), &matrix.reported_runs())
                    .and_then(|()| findings(out, matrix))
            }),
        ));
    }
    let readme = render(|out| {
        writeln!(out, "{README_HEADING}{}\n", escape(&matrix.suite))?;
        if !has_pages {
            writeln!(out, "{}\n", escape(&matrix.summary))?;
        }
        overview(out, matrix)?;
        match has_pages {
            true => write!(out, "[All findings](findings.md) · ")?,
            false => findings(out, matrix)?,
        }
        if matrix.costs.is_some() {
            write!(out, "[What it costs](costs.md) · ")?;
        }
        writeln!(out, "[Conditions and method](method.md)")
    });
    files.push((if matrix.has_article { "results.md" } else { "README.md" }, readme));
    files
}

fn costs_page(out: &mut String, model: &CostModel) -> std::fmt::Result {
    writeln!(out, "# What it costs\n\n![API server memory per object]({MEMORY_CHART})")?;
    costs::tables(model).iter().take(1).try_for_each(|costs| table(out, costs))?;
    writeln!(out, "\n{}\n\n{COST_DETAILS}", costs::LIMITS)
}

fn findings(out: &mut String, matrix: &Matrix) -> std::fmt::Result {
    let (problems, others): (Vec<_>, Vec<_>) =
        matrix.findings().into_iter().partition(|row| row.tone == Tone::Bad);
    // A comparison has its own table of problems, and runs no remedies.
    let is_comparison = matrix.comparisons().next().is_some();
    if !problems.is_empty() && !is_comparison {
        let rows: String = problems.iter().copied().map(finding).collect();
        let heading = if matrix.has_register {
            "All findings, by severity"
        } else {
            "Problems, the worst first"
        };
        writeln!(out, "## {heading}\n\n{TABLE_HEAD}{rows}")?;
        writeln!(out, "{LEGEND}\n")?;
        for (name, meaning, count) in matrix.classes() {
            writeln!(out, "- *{name}* ({count}): {meaning}")?;
        }
        writeln!(out)?;
    }
    writeln!(out, "## More results\n")?;
    for page in &matrix.pages {
        writeln!(out, "- [**{}**](../{})", escape(&page.title), page.file)?;
    }
    for other in &matrix.related {
        writeln!(
            out,
            "- [**suite:{}**](../{}/README.md): {}",
            escape(&other.suite),
            other.folder,
            escape(&other.summary)
        )?;
    }
    for row in matrix.rows().filter(|row| row.cells.is_empty()) {
        writeln!(out, "- {}: `{}`", row.status().1, row.name)?;
    }
    let merged = matrix.findings().into_iter().flat_map(|row| matrix.merged_into(row));
    let rest =
        merged.chain(others).filter(|row| row.thresholds.is_empty() && !row.cells.is_empty());
    let (passed, rest): (Vec<_>, Vec<_>) =
        rest.partition(|row| matrix.has_register && row.tone == Tone::Good);
    if !passed.is_empty() {
        let links: Vec<_> =
            passed.iter().map(|row| format!("[{0}]({0}/report.md)", row.name)).collect();
        writeln!(
            out,
            "- ✓ No problem found, within the limits that each report states: {}",
            links.join(", ")
        )?;
    }
    for row in rest {
        let (status, verdict) = row.status();
        writeln!(
            out,
            "- {} {verdict}: [{}]({}/report.md)",
            status.sign,
            escape(row.heading()),
            row.name
        )?;
    }
    writeln!(out)
}

/// Draws the live heap per object for each measured shape, as an SVG file.
fn memory_chart(model: &CostModel) -> String {
    let bars = model.objects.samples.iter().map(|sample| plot::Bar {
        name: costs::shape_label(&sample.name, &sample.shape),
        value: sample.many.heap,
        text: costs::size(sample.many.heap),
    });
    let mut bars: Vec<_> = bars.collect();
    bars.sort_by(|a, b| a.value.total_cmp(&b.value));
    let plot = plot::bars(&bars);
    plot::file(
        "Live heap of each API server per stored object",
        ["", ""],
        &[],
        &plot.file.unwrap_or(plot.wide),
    )
}

/// Formats one row of the table of problems.
fn finding(row: &Row) -> String {
    let number = row.finding.as_ref().and_then(|found| found.number.as_ref());
    let [problem, remedy, baseline] = match &row.experiment {
        Some(experiment) => {
            [problem_cell(experiment), remedy_cell(experiment), baseline_cell(experiment)]
        }
        None => {
            let found = number.map_or("problem", |number| &number.text);
            let is_baseline_alone =
                matches!(&row.cells[..], [only] if only.system == "conventional");
            if is_baseline_alone { ["–", "–", found] } else { [found, "–", "–"] }.map(escape)
        }
    };
    format!(
        "| [**{}**]({}/report.md){} | {} | {problem} | {remedy} | {baseline} |\n",
        escape(row.heading().trim_end_matches('.')),
        row.name,
        number
            .map(|number| &*number.what)
            .into_iter()
            .chain(row.saturation_warning)
            .map(|line| format!("<br>{}", escape(line)))
            .collect::<String>(),
        row.class_words().map_or("–", |(name, _)| name),
    )
}

fn result(status: Status, number: Option<&Number>) -> String {
    match number {
        Some(number) => format!("{} **{}**", status.sign, escape(&rough(number))),
        None => format!("{} {}", status.sign, status.words),
    }
}

fn problem_cell(experiment: &Experiment) -> String {
    let ArmRow { status, number, .. } = arms::problem(experiment);
    let mut cell = result(status, number.as_ref());
    cell.extend(experiment.problem.varies.map(|tally| format!("<br>{} {tally}", status.words)));
    if !experiment.problem.axes.is_empty() {
        cell += &format!("<br>{}", escape(&axes(&experiment.problem.axes, "")));
    }
    cell.extend(arms::shared_ratio(experiment).map(|ratio| format!("<br>{ratio} times as high")));
    cell
}

fn remedy_cell(experiment: &Experiment) -> String {
    let (demonstrations, remedies): (Vec<_>, Vec<_>) =
        experiment.remedies.iter().partition(|remedy| remedy.demonstration);
    let best = remedies.into_iter().rev().max_by_key(|remedy| (remedy.avoids(), remedy.effect));
    if best.is_none_or(|best| !best.effect.helps())
        && let Some(worked) = demonstrations.iter().find(|remedy| remedy.effect.helps())
    {
        let what = escape_prose(&prose(&worked.what));
        return format!("{NOT_FOR_PRODUCTION}<br>⇄ Worked as a demonstration: {what}");
    }
    let Some(best) = best else {
        return if demonstrations.is_empty() { "–" } else { NOT_FOR_PRODUCTION }.to_owned();
    };
    let ArmRow { status, number, .. } = arms::remedy(best);
    // The lower number of a remedy that failed would read as a partial success.
    let number = number.filter(|_| best.effect != Effect::Fails);
    let mut text = best.what.clone();
    text.extend(best.trade_off.as_ref().map(|why| format!(" Trade-off: {why}")));
    if !best.managed {
        text = format!("{text} {}", arms::on_managed_cluster(best));
    }
    format!("{}<br>{}", result(status, number.as_ref()), escape_prose(&prose(&text)))
}

fn baseline_cell(experiment: &Experiment) -> String {
    let ArmRow { status, number, .. } = arms::baseline(experiment);
    let mut cell = result(status, number.as_ref());
    if status == arms::NO_REMEDY_TESTED && number.is_some() {
        cell += &format!("<br>{}", status.words);
    }
    let varies = experiment.baseline.as_ref().and_then(|arm| arm.varies);
    cell.extend(varies.map(|tally| format!("<br>{} {tally}", status.words)));
    for BaselineVariant { name, result: arm } in &experiment.baseline_variants {
        let status = arms::variant_status(experiment, arm);
        cell += &format!("<br>{} {}", result(status, arm.number.as_ref()), escape(name));
    }
    cell
}
