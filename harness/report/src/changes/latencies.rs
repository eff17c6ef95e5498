//! Renders the latency differences between two single runs as Markdown, step by step and with confidence intervals.

use std::fmt::Write as _;

use kab_verdict::Nanos;
use kab_verdict::compare::{Comparison, SegmentComparison, StepComparison};
use kab_verdict::latencies::{Direction, LatencyComparison, Significance};
use kab_verdict::value::significant;

use crate::display::markdown::{escape, render, table_row};
use crate::display::numbers::signed;

const METHOD: &str = "Differences are B less A, with 95 % intervals from a block bootstrap of each run over its samples in the order \
    of their intended starts. “Would be seen” is the smallest true difference that runs as variable as these show 8 times of 10 \
    at the 5 % level. The intervals hold what varies within the runs; what varies from one run to the next (caches, placement, \
    neighbours) they do not: repeat both runs before you believe a small difference.";

/// Renders the differing conditions, a section for each step, and the statistical method.
pub fn markdown(comparison: &Comparison) -> String {
    render(|out| write(out, comparison))
}

fn write(out: &mut String, comparison: &Comparison) -> std::fmt::Result {
    writeln!(
        out,
        "# Two runs compared\n\n- A: {}\n- B: {}",
        escape(&comparison.a),
        escape(&comparison.b)
    )?;
    if comparison.conditions.is_empty() {
        writeln!(out, "\nEvery condition on record is the same in both.")?;
    } else {
        writeln!(
            out,
            "\n> **Warning: the conditions differ.** Any of them may be the cause of any difference below.\n"
        )?;
        writeln!(out, "| condition | A | B |\n|---|---|---|")?;
        for c in &comparison.conditions {
            table_row(out, &[&c.what, &c.a, &c.b])?;
        }
    }
    for line in &comparison.unmatched {
        writeln!(out, "\n> {}", escape(line))?;
    }
    comparison.steps.iter().try_for_each(|step| section(out, step))?;
    let compared =
        comparison.steps.iter().flat_map(|s| &s.latencies).filter(|l| l.found.is_some()).count();
    writeln!(out, "\n## Method\n\n{METHOD}")?;
    if compared > 1 {
        writeln!(
            out,
            "\n{compared} differences were tested, each at the 5 % level: about 1 of 20 is shown by chance alone."
        )?;
    }
    Ok(())
}

fn section(out: &mut String, step: &StepComparison) -> std::fmt::Result {
    writeln!(out, "\n## {} / {}\n", escape(&step.cell), escape(&step.step))?;
    for latency in step.latencies.iter().filter(|latency| latency.statistic == "p99") {
        writeln!(out, "- {}", escape(&sentence(latency)))?;
    }
    if !step.latencies.is_empty() {
        writeln!(
            out,
            "\n| latency | A | B | difference | 95 % interval | ratio | would be seen | B is |\n\
             |---|---:|---:|---:|---:|---:|---:|---|"
        )?;
        step.latencies.iter().try_for_each(|latency| row(out, latency))?;
    }
    segment_tables(out, step)?;
    if !step.counts.is_empty() {
        writeln!(out, "\n| | A | B |\n|---|---:|---:|")?;
    }
    for (name, (a, b)) in &step.counts {
        let number = |n: &Option<f64>| match n {
            None => "no data".to_owned(),
            Some(n) if name.starts_with("rate.") => format!("{}/s", significant(*n)),
            Some(n) => format!("{n}"),
        };
        writeln!(out, "| {} | {} | {} |", escape(name), number(a), number(b))?;
    }
    Ok(())
}

/// Writes the mean of each trace segment, to show where in a write's path the difference arises.
fn segment_tables(out: &mut String, step: &StepComparison) -> std::fmt::Result {
    for (way, title) in [("acknowledgement", "acknowledged"), ("delivery", "received")] {
        let segments: Vec<_> = step.segments.iter().filter(|s| s.way == way).collect();
        let difference = |s: &SegmentComparison| s.b.0 - s.a.0;
        let total: i64 = segments.iter().map(|s| difference(s)).sum();
        let Some(largest) = segments.iter().max_by_key(|s| difference(s).abs()) else { continue };
        writeln!(
            out,
            "\nOn the way until a write is {title}, the mean differs by {}; most of it lies in {} ({}).\n\n\
             | segment, mean | A | B | difference |\n|---|---:|---:|---:|",
            signed(Nanos(total)),
            largest.segment,
            signed(Nanos(difference(largest))),
        )?;
        for s in &segments {
            writeln!(
                out,
                "| {} | {} | {} | {} |",
                s.segment,
                s.a,
                s.b,
                signed(Nanos(difference(s)))
            )?;
        }
    }
    Ok(())
}

fn row(out: &mut String, latency: &LatencyComparison) -> std::fmt::Result {
    let name = escape(&format!("{} {}", latency.latency, latency.statistic));
    let (a, b, by) = (latency.a, latency.b, signed(latency.difference));
    let Some(found) = &latency.found else {
        let none = "too few independent samples";
        return writeln!(out, "| {name} | {a} | {b} | {by} | – | – | – | {none} |");
    };
    let interval = format!("{} to {}", signed(found.interval.low), signed(found.interval.high));
    let verdict = match found.direction {
        Direction::Slower => "slower",
        Direction::Faster => "faster",
        Direction::NoneShown => "not shown to differ",
    };
    let ratio = ratio(found).unwrap_or_else(|| "–".to_owned());
    let seen = found.detectable;
    writeln!(out, "| {name} | {a} | {b} | {by} | {interval} | {ratio} | {seen} | {verdict} |")
}

/// Formats the ratio with its interval: `1.22 (1.09 to 1.36)`.
fn ratio(found: &Significance) -> Option<String> {
    let (low, high) = found.ratio_interval?;
    Some(format!("{} ({} to {})", significant(found.ratio?), significant(low), significant(high)))
}

/// States whether B is slower, and which difference the test could have detected.
fn sentence(latency: &LatencyComparison) -> String {
    let what = format!("{} {}", latency.latency, latency.statistic);
    let values = format!("{} in A, {} in B", latency.a, latency.b);
    let Some(found) = &latency.found else {
        return format!(
            "{what}: nothing can be said of a difference, because too few samples are independent of each other ({values})."
        );
    };
    let interval = format!(
        "{}, 95 % interval {} to {}",
        signed(latency.difference),
        signed(found.interval.low),
        signed(found.interval.high)
    );
    let seen = format!(
        "A true difference of {} or more would have been seen 8 times of 10.",
        found.detectable
    );
    match found.direction {
        Direction::Slower => format!("{what}: B is slower ({values}; {interval}). {seen}"),
        Direction::Faster => format!("{what}: B is faster ({values}; {interval}). {seen}"),
        Direction::NoneShown => {
            format!("{what}: no difference is shown ({values}; {interval}). {seen}")
        }
    }
}
