//! The charts of a load step, with their captions: latency distribution, latency and outcomes over time, and time
//! per trace segment.

use kab_evidence::record::CellRecord;
use kab_scenario::model::System;
use kab_verdict::StepMeasurements;
use kab_verdict::distribution::Summary;
use kab_verdict::value::{grouped, percent};
use kab_verdict::waterfall::{Chain, Segment};

use super::numbers::segment_cells;
use crate::display::numbers::{counted, or_no_data};
use crate::display::table::{Row, Table};
use crate::page::Figure;
use crate::plot::{self, FaultWindow, Whisker};

/// Fewer samples have no shape, and no p99.
const MIN_SAMPLES: u64 = 100;

/// Returns the histogram and the percentile curves of response and service times.
pub(super) fn distribution(step: &StepMeasurements) -> Vec<Figure> {
    let Some(timeline) = step.timeline.as_ref().filter(|_| step.response.all.count >= MIN_SAMPLES)
    else {
        return Vec::new();
    };
    let (response, service) = (&step.response.all, &step.service.all);
    let n = counted(response.count, "operation");
    let legend = vec![("s1", "response".to_owned()), ("s2", "service".to_owned())];
    let mut figures = vec![Figure {
        title: "How long operations took".into(),
        description: format!(
            "Histogram of response and service times of {n}: half the responses within {}, the longest {}.",
            or_no_data(response.p50),
            or_no_data(response.max)
        ),
        caption: format!(
            "Over {n}, failed ones included. Response time runs from the scheduled start, service time from \
             the actual send; where they differ, operations waited in the load generator. Each bin is 15 % wider than the one before."
        ),
        legend: legend.clone(),
        plot: plot::histogram(&timeline.response_bins, &timeline.service_bins),
    }];
    // A curve needs more than a point.
    if timeline.response_curve.len() > 1 {
        let mut curves = vec![
            ("response", timeline.response_curve.as_slice()),
            ("service", timeline.service_curve.as_slice()),
        ];
        let mut legend = legend;
        let mut intervals = whiskers(0, response);
        intervals.extend(whiskers(1, service));
        if timeline.lag_curve.len() > 1 {
            curves.push(("lag", &timeline.lag_curve));
            intervals.extend(step.delivery.iter().flat_map(|found| whiskers(2, &found.lag)));
            legend.push(("s3", "delivery latency".to_owned()));
        }
        figures.push(Figure {
            title: "Percentiles".into(),
            description: format!(
                "Percentile curves of response time, service time and delivery latency: 99 % of responses within {}, 99 % of services within {}.",
                or_no_data(response.p99),
                or_no_data(service.p99)
            ),
            caption: format!(
                "Over {n}. Each curve ends where only one sample in a thousand, or a single one, lies beyond it: here at {}. \
                 Upright lines are 95 % intervals of the percentiles; one that is missing has too few independent samples.",
                percent(timeline.response_curve.last().map_or(0.0, |point| point.quantile))
            ),
            legend,
            plot: plot::percentiles(&curves, &intervals),
        });
    }
    figures
}

/// Returns the confidence intervals of the percentiles, for the curve at index `curve`.
fn whiskers(curve: usize, latency: &Summary) -> Vec<Whisker> {
    let found = latency.interval.clone().unwrap_or_default();
    let ranges = [(0.5, found.p50), (0.9, found.p90), (0.99, found.p99), (0.999, found.p999)];
    let drawn = ranges
        .into_iter()
        .filter_map(|(quantile, range)| range.map(|range| Whisker { curve, quantile, range }));
    drawn.collect()
}

/// Returns the charts of latency and outcomes over time, with the faults in `windows` marked.
pub(super) fn overtime(step: &StepMeasurements, windows: &[FaultWindow]) -> Vec<Figure> {
    let is_telling = step.response.all.count >= MIN_SAMPLES
        || step.ops.as_ref().is_some_and(|ops| ops.ok < ops.sent + ops.dropped);
    let Some(timeline) = step.timeline.as_ref().filter(|_| is_telling) else { return Vec::new() };
    let mut figures = Vec::new();
    if !timeline.response.is_empty() {
        let one_dot_per_write = timeline.response.iter().all(|point| point.count == 1);
        let mut legend = vec![("s1", "response".to_owned())];
        if !timeline.lag.is_empty() {
            legend.push(("s2", "delivery latency".to_owned()));
        }
        let lost = step.delivery.as_ref().map_or(0, |found| found.lost);
        let dots = if one_dot_per_write {
            "Each dot is one write."
        } else {
            "Each dot is the median of the writes scheduled at about that time; the line above it ends at the longest."
        };
        let absent = match lost {
            0 => String::new(),
            n => format!(" {} never arrived, so they have no dot.", counted(n, "notification")),
        };
        let response = &step.response.all;
        figures.push(Figure {
            title: "Delivery latency and response time over time".into(),
            description: format!(
                "Response time and delivery latency of each write by its scheduled start; responses reach from a median of {} to {}.",
                or_no_data(response.p50),
                or_no_data(response.max)
            ),
            caption: format!("{dots}{absent}"),
            legend,
            plot: plot::latency(&timeline.response, &timeline.lag, windows),
        });
    }
    let ops = step.ops.clone().unwrap_or_default();
    let known = [
        ("good", ops.ok, "acknowledged"),
        (
            "s2",
            timeline.outcomes.iter().map(|b| b.undelivered).sum(),
            "acknowledged, not delivered",
        ),
        ("open", ops.indeterminate, "unknown outcome"),
        ("bad", ops.failed, "failed"),
        ("muted", ops.dropped, "dropped"),
    ];
    let legend: Vec<_> = known
        .iter()
        .filter(|(_, count, _)| *count > 0)
        .map(|(class, count, what)| (*class, format!("{what}: {}", grouped(*count))))
        .collect();
    let counted: Vec<_> = legend.iter().map(|(_, text)| text.clone()).collect();
    figures.push(Figure {
        title: "Outcomes over time".into(),
        description: format!("Operations by outcome over time; {}.", counted.join(", ")),
        caption: "Operations by outcome and scheduled start.".into(),
        legend,
        plot: plot::outcomes(&timeline.outcomes, timeline.outcome_width, windows),
    });
    figures
}

/// Breaks down a write's time until its acknowledgement, and until its delivery. Each gets a bar and a table.
pub(super) fn chains(step: &StepMeasurements, cell: &CellRecord) -> Vec<(Figure, Table)> {
    let Some(waterfall) = &step.waterfall else { return Vec::new() };
    let mut chains = Vec::new();
    for (title, chain) in [
        ("To the acknowledgement", &waterfall.acknowledgement),
        ("To the subscriber", &waterfall.delivery),
    ] {
        if chain.count > 0 {
            let labels = SegmentLabels::of(cell, chain);
            chains.push((bar(title, chain, labels), table(title, chain, labels)));
        }
    }
    chains
}

fn bar(title: &str, chain: &Chain, labels: SegmentLabels) -> Figure {
    let parts: Vec<_> = chain
        .segments
        .iter()
        .map(|segment| format!("{} {}", labels.label(&segment.name), or_no_data(segment.mean)))
        .collect();
    let negative: u64 = chain.segments.iter().map(|segment| segment.negative).sum();
    let contradiction = match negative {
        0 => String::new(),
        n => format!(
            " {} came out negative: two processes contradict each other there.",
            counted(n, "segment")
        ),
    };
    Figure {
        title: title.to_owned(),
        description: format!("Mean time by segment: {}.", parts.join(", ")),
        caption: format!(
            "Over {} whose spans were all found. The numbers are those of the rows below; means add up, percentiles do not.{contradiction}",
            counted(chain.count, "acknowledged write")
        ),
        legend: Vec::new(),
        plot: plot::chain(chain),
    }
}

fn table(title: &str, chain: &Chain, labels: SegmentLabels) -> Table {
    let mut table =
        Table::new(format!("{title}, by segment"), &["", "p50", "p99", "mean", "share"]);
    let cells = |segment| segment_cells(segment, &chain.whole);
    for (segment, number) in chain.segments.iter().zip(1..) {
        let name = format!("{number} {}", labels.label(&segment.name));
        let swatch = Some(plot::swatch(&segment.name));
        table.rows.push(Row { swatch, name, cells: cells(segment) });
    }
    table.row("whole", cells(&chain.whole));
    table
}

/// Labels trace segments. The same segment covers different components in different systems.
#[derive(Debug, Clone, Copy)]
struct SegmentLabels {
    is_conventional: bool,
    has_webhook: bool,
}

impl SegmentLabels {
    fn of(cell: &CellRecord, chain: &Chain) -> Self {
        let has_webhook = |segment: &Segment| segment.name.to_lowercase().contains("webhook");
        Self {
            is_conventional: System::from_name(&cell.system) == Some(System::Conventional),
            has_webhook: chain.segments.iter().any(has_webhook),
        }
    }

    fn label(self, segment: &str) -> &str {
        match (segment, self.is_conventional, self.has_webhook) {
            ("queue", ..) => "waits in the load generator",
            ("toGateway", ..) => "to the gateway",
            ("gateway", ..) => "gateway's own work",
            ("store", true, _) => "database",
            ("store", false, true) => "API server and etcd",
            ("store", false, false) => "API server and etcd, rules included",
            ("webhookHop", ..) => "admission webhook, without the rules",
            ("rules", ..) => "business rules",
            ("back", ..) => "back to the client",
            ("toWebhook", ..) => "gateway and API server, up to admission",
            ("webhook", ..) => "admission webhook and business rules",
            ("storeAndWatch", true, _) => "gateway, committed, relayed, then seen by the consumer",
            ("storeAndWatch", false, true) => "stored, then seen by the informer",
            ("storeAndWatch", false, false) => "gateway, stored, then seen by the informer",
            ("notify", true, _) => "consumer notifies the subscriber",
            ("notify", false, _) => "informer notifies the subscriber",
            (other, ..) => other,
        }
    }
}
