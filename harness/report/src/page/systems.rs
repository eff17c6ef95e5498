//! The report section that compares the systems under test in one step: latency, losses, resource use, and whether
//! their differences are significant.
//!
//! A defect is a design mistake that is built into a system on purpose.

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::CellRecord;
use kab_verdict::axes::{axes, spaced};
use kab_verdict::cost::ProcessCost;
use kab_verdict::distribution::Summary;
use kab_verdict::latencies::{Direction, LatencyComparison};
use kab_verdict::side_by_side::{Pair, SideBySide};
use kab_verdict::value::{bytes, grouped, significant};
use kab_verdict::{Evaluation, Nanos, StepMeasurements};

use super::Figure;
use crate::display::labels;
use crate::display::numbers::{
    NO_DATA, NO_SUCCESS, byte_size, has_only_errors, nonzero_counts, or_no_data, percentile, signed,
};
use crate::display::table::Table;
use crate::plot::{self, Dot};

/// The comparison of all systems in one step.
#[derive(Debug, Clone, PartialEq)]
pub struct SystemsSection {
    pub title: String,
    /// The measurements, with a column for each system.
    pub numbers: Table,
    /// The p99 latencies with their confidence intervals.
    pub figures: Vec<Figure>,
    /// CPU time and written bytes by process.
    pub processes: Table,
    /// The latency differences between each pair of systems.
    pub differences: Table,
    /// Warnings about pairs that ran under different background load.
    pub load_warnings: Vec<String>,
    /// What each system cannot do, and which defects it was built with.
    /// Each entry has the system's name and the text.
    pub limitations: Vec<(String, String)>,
}

/// The cell of one system, and its measurements in the compared step.
type Column<'a> = (&'a CellRecord, &'a StepMeasurements);

/// A section for each step that several systems have.
pub(super) fn systems(evaluation: &Evaluation) -> Vec<SystemsSection> {
    evaluation.side_by_side.iter().map(|comparison| section(evaluation, comparison)).collect()
}

fn section(evaluation: &Evaluation, comparison: &SideBySide) -> SystemsSection {
    let found = |cell: &str| {
        let place = evaluation.record.cells.iter().position(|record| record.id == cell)?;
        Some((
            evaluation.record.cells.get(place)?,
            evaluation.cells.get(place)?.step(&comparison.step)?,
        ))
    };
    let columns: Vec<Column<'_>> =
        comparison.columns.iter().filter_map(|c| found(&c.cell)).collect();
    let axes = axes(&comparison.axes, "");
    let axes = if axes.is_empty() { axes } else { format!(" ({axes})") };
    SystemsSection {
        title: format!("The systems side by side: step {}{axes}", comparison.step),
        numbers: numbers(&columns),
        figures: figure(&columns).into_iter().collect(),
        processes: processes(&columns),
        differences: differences(&comparison.pairs),
        load_warnings: comparison.pairs.iter().filter_map(load_warnings).collect(),
        limitations: columns
            .iter()
            .map(|(cell, _)| (labels::system(&cell.system).to_owned(), limitations(cell)))
            .collect(),
    }
}

/// A table with a column for each system.
fn by_system(caption: &str, columns: &[Column<'_>]) -> Table {
    let names = columns.iter().map(|(cell, _)| match cell.validity.is_valid() {
        true => labels::system(&cell.system).to_owned(),
        false => format!("{} (invalid)", labels::system(&cell.system)),
    });
    let head: Vec<String> = std::iter::once(String::new()).chain(names).collect();
    Table { caption: caption.to_owned(), head, rows: Vec::new() }
}

/// Formats one measurement of a step.
type Formatter = fn(&StepMeasurements) -> Option<String>;

const ROWS: [(&str, Formatter); 13] = [
    ("throughput", |step| {
        let rate = step.rate?;
        let wanted = match rate.closed {
            true => "closed loop".to_owned(),
            false => format!("of {}/s intended", significant(rate.intended)),
        };
        Some(format!("{}/s\n{wanted}", significant(rate.achieved)))
    }),
    ("capacity", capacity),
    ("acknowledged", acknowledged),
    ("response, p50", |step| response_time(step, "p50", step.response.all.p50, 2)),
    ("response, p99", |step| response_time(step, "p99", step.response.all.p99, 100)),
    ("delivery latency, p50", |step| {
        delivery_latency(step).and_then(|lag| with_interval(lag, "p50", lag.p50, 2))
    }),
    ("delivery latency, p99", |step| {
        delivery_latency(step).and_then(|lag| with_interval(lag, "p99", lag.p99, 100))
    }),
    ("lost", |step| {
        let found = step.delivery.as_ref()?;
        Some(format!("{}\nof {}", grouped(found.lost), grouped(found.expected)))
    }),
    ("duplicated", |step| Some(grouped(step.delivery.as_ref()?.duplicated))),
    ("not in the store", |step| {
        let found = step.stored.as_ref()?;
        Some(format!("{}\nof {}", grouped(found.missing), grouped(found.expected)))
    }),
    ("CPU time for each acknowledged operation", cpu),
    ("CPU cores used", cores_used),
    ("bytes written for each acknowledged operation", |step| {
        let per_op = step.cost.as_ref()?.bytes_per_op?;
        Some(byte_size(per_op))
    }),
];

fn response_time(
    step: &StepMeasurements,
    statistic: &str,
    value: Option<Nanos>,
    min_samples: u64,
) -> Option<String> {
    if has_only_errors(&step.response) {
        return Some(NO_SUCCESS.to_owned());
    }
    with_interval(&step.response.all, statistic, value, min_samples)
}

fn numbers(columns: &[Column<'_>]) -> Table {
    let mut table = by_system("What was measured, with 95 % intervals", columns);
    for (name, read) in ROWS {
        let values: Vec<_> = columns.iter().map(|(_, step)| read(step)).collect();
        // A search has only the capacity row, and other steps have all but that row.
        let search = columns.iter().any(|(_, step)| step.verb == StepVerb::Search);
        if search == (name == "capacity") && values.iter().any(Option::is_some) {
            table.row(name, values.into_iter().map(or_no_data).collect());
        }
    }
    let mut names: Vec<&String> =
        columns.iter().flat_map(|(cell, _)| cell.settings.keys()).collect();
    names.sort_unstable();
    names.dedup();
    // The "Conditions" table lists the other settings.
    let is_relevant = |name: &&String| RELEVANT_SETTINGS.iter().any(|end| name.ends_with(end));
    for name in names.into_iter().filter(is_relevant) {
        let value = |(cell, _): &Column<'_>| cell.settings.get(name).cloned();
        let none = || "–".to_owned();
        table.row(name, columns.iter().map(|column| value(column).unwrap_or_else(none)).collect());
    }
    table
}

/// Name suffixes of the settings that affect comparability: durability, pool size and cache size.
const RELEVANT_SETTINGS: [&str; 6] =
    ["fsync", "synchronous_commit", "full_page_writes", "sync_always", " pool", "shared_buffers"];

/// Formats a percentile, with its confidence interval on a second line.
fn with_interval(
    latency: &Summary,
    statistic: &str,
    value: Option<Nanos>,
    min_samples: u64,
) -> Option<String> {
    if latency.count == 0 {
        return None;
    }
    let text = percentile(value, latency, min_samples);
    let range = latency.range(statistic);
    Some(match range {
        Some(range) => format!("{text}\n{} to {}", range.low, range.high),
        None if value.is_some() => format!("{text}\nno interval"),
        None => text,
    })
}

/// Returns the latency to the application's subscribers, or else to direct watchers.
fn delivery_latency(step: &StepMeasurements) -> Option<&Summary> {
    let watched = step.watched.as_ref().map(|events| &events.lag).filter(|lag| lag.count > 0);
    step.delivery.as_ref().map(|events| &events.lag).or(watched)
}

fn acknowledged(step: &StepMeasurements) -> Option<String> {
    let ops = step.ops.as_ref().filter(|ops| ops.recorded > 0)?;
    let rest =
        [(ops.failed, "failed"), (ops.indeterminate, "unknown outcome"), (ops.dropped, "dropped")];
    let rest = nonzero_counts(&rest);
    let rest = if rest.is_empty() { rest } else { format!("\n{rest}") };
    let total = ops.scheduled.unwrap_or(ops.recorded);
    Some(format!("{} of {}{rest}", grouped(ops.ok), grouped(total)))
}

/// Formats the result of a capacity search.
fn capacity(step: &StepMeasurements) -> Option<String> {
    let found = &step.capacity.as_ref()?.found;
    let rate = |value: Option<f64>| value.map(|rate| format!("{}/s", significant(rate)));
    let passed = rate(found.passed).unwrap_or_else(|| "none".to_owned());
    let failed = rate(found.failed).unwrap_or_else(|| "none".to_owned());
    Some(format!("{passed} passed\n{failed} failed"))
}

/// Formats the CPU time per operation, or names the exited processes that make it unknown.
fn cpu(step: &StepMeasurements) -> Option<String> {
    let cost = step.cost.as_ref()?;
    if !cost.unknown.is_empty() {
        return Some(format!("{NO_DATA}\n{} ended", cost.unknown.join(", ")));
    }
    Some(cost.cpu_per_op?.to_string())
}

/// Formats the CPU cores used under load and when idle.
fn cores_used(step: &StepMeasurements) -> Option<String> {
    let cost = step.cost.as_ref()?;
    let rest = cost.rest_cores.map(|rest| format!("\n{} at rest", significant(rest)));
    Some(format!("{}{}", significant(cost.cores?), rest.unwrap_or_default()))
}

/// A row for each process that any of the systems has, the busiest first.
fn processes(columns: &[Column<'_>]) -> Table {
    let mut table =
        by_system("CPU time and bytes for each acknowledged operation, by process", columns);
    let shares = |step: &StepMeasurements| {
        let ok = step.ops.as_ref().map_or(0, |ops| ops.ok);
        let cost = step.cost.as_ref().filter(|_| ok > 0);
        (cost.map(|cost| cost.processes.clone()).unwrap_or_default(), ok)
    };
    let all: Vec<_> = columns.iter().map(|(_, step)| shares(step)).collect();
    let mut names: Vec<&str> =
        all.iter().flat_map(|(system, _)| system).map(|s| s.name.as_str()).collect();
    names.sort_unstable();
    names.dedup();
    let found = |system: &(Vec<ProcessCost>, u64), name: &str| {
        system.0.iter().find(|share| share.name == name).map(|share| (share.clone(), system.1))
    };
    let most = |name: &&str| {
        let each = all.iter().filter_map(|system| found(system, name));
        std::cmp::Reverse(each.map(|(share, ok)| per_operation(share.cpu, ok)).max())
    };
    names.sort_by_key(most);
    for name in names {
        let cell = |(share, ok): (ProcessCost, u64)| {
            let written = share.written.map(|n| i64::try_from(n / ok).unwrap_or(i64::MAX));
            let written = written.map(|each| format!("\n{}", bytes(each))).unwrap_or_default();
            format!("{}{written}", per_operation(share.cpu, ok))
        };
        let cells =
            all.iter().map(|system| found(system, name).map_or_else(|| "–".to_owned(), cell));
        table.row(name, cells.collect());
    }
    table
}

fn per_operation(length: Nanos, count: u64) -> Nanos {
    Nanos(length.0 / i64::try_from(count).unwrap_or(i64::MAX).max(1))
}

/// Returns a row for each pair of systems and each latency.
fn differences(pairs: &[Pair]) -> Table {
    let head = ["", "difference", "95 % interval", "ratio", "what is shown"];
    let mut table = Table::new("Differences between the systems", &head);
    for pair in pairs {
        for latency in &pair.latencies {
            let what = if latency.latency == "delivery.lag" {
                "delivery latency"
            } else {
                "response time"
            };
            let name = format!(
                "{} minus {}: {what}, {}",
                labels::system(&pair.b),
                labels::system(&pair.a),
                latency.statistic
            );
            table.row(name, difference(pair, latency));
        }
    }
    table
}

fn difference(pair: &Pair, latency: &LatencyComparison) -> Vec<String> {
    let by = signed(latency.difference);
    let Some(found) = &latency.found else {
        let none = "too few independent samples";
        return vec![by, NO_DATA.to_owned(), NO_DATA.to_owned(), none.to_owned()];
    };
    let shown = match found.direction {
        _ if !pair.conditions.is_empty() => "nothing: the machine\nwas differently busy".to_owned(),
        Direction::Slower => format!("slower: {}", labels::system(&pair.b)),
        Direction::Faster => format!("faster: {}", labels::system(&pair.b)),
        Direction::NoneShown => "no difference: the\ninterval contains 0".to_owned(),
    };
    let interval = format!("{} to {}", signed(found.interval.low), signed(found.interval.high));
    let ratio = found.ratio.map(|ratio| match found.ratio_interval {
        Some((low, high)) => {
            format!("{}\n{} to {}", significant(ratio), significant(low), significant(high))
        }
        None => significant(ratio),
    });
    vec![by, interval, or_no_data(ratio), shown]
}

/// Warns if the background load differed too much to compare the pair.
fn load_warnings(pair: &Pair) -> Option<String> {
    let each = pair.conditions.iter().map(|c| format!("{}: {} and {}", c.what, c.a, c.b));
    let each: Vec<_> = each.collect();
    (!each.is_empty()).then(|| {
        format!(
            "The machine was differently busy while “{}” and “{}” ran ({}): that may be the cause of any difference. \
             Run them again on a machine that does nothing else.",
            labels::system(&pair.a),
            labels::system(&pair.b),
            each.join("; ")
        )
    })
}

/// Lists the limitations of a system, and the defects that it was built with.
fn limitations(cell: &CellRecord) -> String {
    let cannot: Vec<_> = cell.differences.iter().map(|name| describe_limitation(name)).collect();
    let mut text = match cannot.is_empty() {
        true => "It supports everything that the common interface has.".to_owned(),
        false => format!("Its limits: {}.", cannot.join("; ")),
    };
    match cell.defects.len() {
        0 => text.push_str(" Built without any of the original design's defects."),
        n => text.push_str(&format!(
            " Built with {n} of the original design's defects: {}.",
            cell.defects.iter().map(|name| spaced(name)).collect::<Vec<_>>().join(", ")
        )),
    }
    text
}

/// Explains a limitation, given its ID in the record.
fn describe_limitation(difference: &str) -> String {
    match difference {
        "noTransaction" => "several writes cannot be one transaction",
        "noQuery" => "every query but by code reads all objects",
        "noPage" => "lists ignore the limit and return all objects",
        "noPrecondition" => "an update or a delete cannot be made to depend on a state",
        "oneRefusal" => "all rejections have the same status",
        "noRules" => "invalid objects are not rejected",
        "positionsExpire" => "after a while, a watch cannot resume from an old resourceVersion",
        "plainCodes" => "only what can be a DNS name is a code",
        "ownOrder" => "lists are not always in the order of codes",
        "smallEntities" => "an object that passes validation may be too large for the store",
        other => return spaced(other),
    }
    .to_owned()
}

/// Charts the p99 latencies of all systems on one axis.
fn figure(columns: &[Column<'_>]) -> Option<Figure> {
    let mut dots = Vec::new();
    let mut descriptions = Vec::new();
    for (row, (cell, step)) in columns.iter().enumerate() {
        let lag = delivery_latency(step);
        for (series, what, latency) in [(0, "response", Some(&step.response.all)), (1, "lag", lag)]
        {
            let Some((latency, value)) = latency.and_then(|latency| Some((latency, latency.p99?)))
            else {
                continue;
            };
            let range = latency.interval.as_ref().and_then(|found| found.p99);
            dots.push(Dot { row, series, value, range });
            descriptions.push(format!("{} {what} {value}", labels::system(&cell.system)));
        }
    }
    if dots.is_empty() {
        return None;
    }
    // The axis has no room for the whole names.
    let names: Vec<&str> = columns
        .iter()
        .map(|(cell, _)| {
            labels::system(&cell.system)
                .trim_start_matches("Kubernetes")
                .trim_start_matches([',', ' '])
        })
        .collect();
    let has = |series| dots.iter().any(|dot| dot.series == series);
    let legend = [(0, "s1", "response time"), (1, "s2", "delivery latency")];
    let legend = legend.into_iter().filter(|(series, ..)| has(*series));
    Some(Figure {
        title: "99 of 100 writes within".into(),
        description: format!("99th percentiles by system: {}.", descriptions.join(", ")),
        caption: "Dots are responses, triangles lags to the subscriber; lines are 95 % intervals of the 99th \
                  percentile. One that is missing has too few independent samples."
            .into(),
        legend: legend.map(|(_, class, what)| (class, what.to_owned())).collect(),
        plot: plot::dots(&names, &dots),
    })
}
