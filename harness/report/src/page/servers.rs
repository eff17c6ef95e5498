//! The report section with the metrics of the API server and etcd: a table by step, and charts over time.

use kab_evidence::record::CellRecord;
use kab_verdict::number::Unit;
use kab_verdict::server::{Between, Line, Observed, OverTime, Process, Servers};
use kab_verdict::value::{bytes, grouped, percent, significant};
use kab_verdict::{CellMeasurements, Nanos};

use super::{CellPair, Figure};
use crate::display::labels::cell_name;
use crate::display::numbers::{NO_DATA, byte_size};
use crate::display::table::Table;
use crate::plot::{self, FaultWindow};

/// The server metrics of one matrix cell.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerSection {
    pub title: String,
    pub table: Table,
    pub figures: Vec<Figure>,
}

/// Returns a section for each cell that has metrics. `windows` provides the faults to mark in its charts.
pub(super) fn servers<'a>(
    cells: impl Iterator<Item = CellPair<'a>>,
    windows: impl Fn(&CellRecord) -> Vec<FaultWindow>,
) -> Vec<ServerSection> {
    let mut sections = Vec::new();
    for (cell, measured) in cells {
        let time = measured.servers_over_time.as_ref();
        let figures = time.map(|time| figures(time, &windows(cell))).unwrap_or_default();
        let table = table(measured);
        if !table.rows.is_empty() || !figures.is_empty() {
            sections.push(ServerSection { title: cell_name(cell), table, figures });
        }
    }
    sections
}

/// Formats one row's metric for a step.
type RowFormatter = Box<dyn Fn(&Servers) -> Option<String>>;

type SelectProcess = fn(&Servers) -> Option<&Process>;

type Formatter<T> = fn(&T) -> Option<String>;

fn table(measured: &CellMeasurements) -> Table {
    let steps = measured.steps.iter().filter(|step| step.servers.is_some());
    let steps: Vec<_> = steps.map(|step| (step.name.as_str(), step.servers.as_ref())).collect();
    let whole = [("all steps", measured.servers.as_ref())];
    let columns: Vec<_> = whole.into_iter().chain(steps).collect();
    let head: Vec<&str> =
        std::iter::once("").chain(columns.iter().map(|(name, _)| *name)).collect();
    let mut table = Table::new("The servers, in each step", &head);
    for (name, cell) in rows() {
        let values: Vec<_> = columns.iter().map(|(_, metrics)| metrics.and_then(&cell)).collect();
        if values.iter().any(Option::is_some) {
            let shown = values.into_iter().map(|v| v.unwrap_or_else(|| NO_DATA.to_owned()));
            table.row(name, shown.collect());
        }
    }
    table
}

fn rows() -> Vec<(String, RowFormatter)> {
    let mut rows: Vec<(String, RowFormatter)> = Vec::new();
    let of_process: [(&str, SelectProcess); 2] = [
        ("API server", |source| source.apiserver.as_ref()),
        ("etcd", |source| source.etcd.as_ref()),
    ];
    let process: [(&str, Formatter<Process>); 7] = [
        ("CPU time", |p| Some(p.cpu.to_string())),
        ("CPU time for each acknowledged operation", |p| p.cpu_per_ok.map(|c| c.to_string())),
        ("CPU cores used, mean", |p| Some(significant(p.cores))),
        ("peak memory (RSS)", |p| Some(byte_size(p.resident_peak))),
        ("open files and sockets, peak", |p| Some(grouped(p.open_files_peak))),
        ("goroutines, peak", |p| p.goroutines_peak.map(grouped)),
        ("written to the disk", |p| p.written.map(byte_size)),
    ];
    for (name, source) in of_process {
        for (what, value) in process {
            rows.push((format!("{name}: {what}"), Box::new(move |s| source(s).and_then(value))));
        }
    }
    let other: [(&str, Formatter<Servers>); _] = [
        ("requests for resources", |s| s.requests.as_ref().map(|r| grouped(r.total))),
        ("requests rejected with 429", |s| s.requests.as_ref().map(|r| grouped(r.too_many))),
        ("requests failed with 5xx", |s| s.requests.as_ref().map(|r| grouped(r.server_errors))),
        ("writes inside the API server, p50", |s| p50(s.requests.as_ref()?.writes.as_ref())),
        ("writes inside the API server, p99", |s| p99(s.requests.as_ref()?.writes.as_ref())),
        ("API Priority and Fairness: dispatched", |s| {
            s.apf.as_ref().map(|a| grouped(a.dispatched))
        }),
        ("API Priority and Fairness: rejected", |s| s.apf.as_ref().map(|a| grouped(a.rejected))),
        ("API Priority and Fairness: queued, peak", |s| {
            s.apf.as_ref().map(|a| grouped(a.queue_peak))
        }),
        ("API Priority and Fairness: seats used, peak", |s| {
            s.apf.as_ref().map(|a| grouped(a.seats_peak))
        }),
        ("API Priority and Fairness: wait, p99", |s| p99(s.apf.as_ref()?.wait.as_ref())),
        ("admission webhook, p50", |s| p50(Some(&s.webhook.as_ref()?.duration))),
        ("admission webhook, p99", |s| p99(Some(&s.webhook.as_ref()?.duration))),
        ("admission webhook: rejected", |s| s.webhook.as_ref().map(|w| grouped(w.rejected))),
        ("admission webhook: failed, write admitted", |s| {
            s.webhook.as_ref().map(|w| grouped(w.failed_open))
        }),
        ("requests to etcd, p50", |s| p50(s.etcd_requests.as_ref())),
        ("requests to etcd, p99", |s| p99(s.etcd_requests.as_ref())),
        ("etcd WAL fsyncs", |s| {
            s.wal_fsync.as_ref().map(|o| format!("{} times", grouped(o.count)))
        }),
        ("etcd WAL fsync, p50", |s| p50(s.wal_fsync.as_ref())),
        ("etcd WAL fsync, p99", |s| p99(s.wal_fsync.as_ref())),
        ("etcd database commit, p99", |s| p99(s.backend_commit.as_ref())),
        ("etcd database at the end", |s| s.db.as_ref().map(|d| byte_size(d.size))),
        ("etcd database grew by", |s| s.db.as_ref().map(|d| bytes(d.growth))),
        ("etcd database in use grew by", |s| s.db.as_ref().map(|d| bytes(d.in_use_growth))),
        ("etcd quota used at the end", |s| s.db.as_ref()?.quota_used.map(percent)),
        ("open watches, peak", |s| s.watch.as_ref().map(|w| grouped(w.open_peak))),
        ("watches closed because the client was too slow", |s| {
            s.watch.as_ref().map(|w| grouped(w.terminated))
        }),
        ("watches paused because the client was too slow", |s| {
            s.watch.as_ref()?.stalled.map(grouped)
        }),
        ("watch events sent", |s| s.watch.as_ref().map(|w| grouped(w.events_sent))),
        ("watch cache: events received", |s| s.watch.as_ref().map(|w| grouped(w.events_received))),
        ("watch cache: initialized", |s| s.watch.as_ref().map(|w| grouped(w.initializations))),
        ("kab's metric scrapes: successful, failed", |s| {
            let scrapes = &s.scrapes;
            let answered = scrapes.apiserver + scrapes.etcd;
            Some(format!("{}, {}", grouped(answered), grouped(scrapes.failed)))
        }),
    ];
    rows.extend(
        other.into_iter().map(|(name, source)| (name.to_owned(), Box::new(source) as RowFormatter)),
    );
    rows.push((
        "kab's CPU time for metric scrapes".to_owned(),
        Box::new(|s| s.scrapes.cpu.map(|cpu| cpu.to_string())),
    ));
    rows
}

fn p50(histogram: Option<&Observed>) -> Option<String> {
    histogram.map(|histogram| histogram.p50.map_or_else(|| "n < 2".to_owned(), bucket_bounds))
}

fn p99(histogram: Option<&Observed>) -> Option<String> {
    histogram.map(|histogram| histogram.p99.map_or_else(|| "n < 100".to_owned(), bucket_bounds))
}

/// Formats the bounds of a histogram bucket: `2 ms to 4 ms`.
fn bucket_bounds(bucket: Between) -> String {
    match bucket.at_most {
        Some(most) => format!("{} to {most}", bucket.above),
        None => format!("over {}", bucket.above),
    }
}

fn figures(time: &OverTime, windows: &[FaultWindow]) -> Vec<Figure> {
    let all: [(&str, &[Line], Unit, &str, &str); 6] = [
        (
            "CPU cores used",
            &time.cpu,
            Unit::Number,
            "cores",
            "CPU time between one reading and the next, user and system, from /proc.",
        ),
        ("Memory", &time.memory, Unit::Bytes, "resident", "Resident memory, from /proc."),
        (
            "API Priority and Fairness",
            &time.apf,
            Unit::Number,
            "seats or requests",
            "Over all priority levels except `exempt`. Changes between two scrapes are visible \
             only in the peaks, which the API server keeps for 10 s.",
        ),
        (
            "etcd's disk, 99th percentile",
            &time.disk,
            Unit::Seconds,
            "at most",
            "Upper edge of the bucket in which the 99th percentile of the stretch between two readings lies; \
             only where that had 100 observations.",
        ),
        (
            "etcd's database",
            &time.db,
            Unit::Bytes,
            "size",
            "Size on disk never shrinks without a defragmentation; in use is what one would keep.",
        ),
        (
            "Watch events",
            &time.watch,
            Unit::Number,
            "events per second",
            "What the watch cache received from etcd, and what was sent to all watchers together.",
        ),
    ];
    let mut figures = Vec::new();
    for (title, lines, unit, axis, caption) in all {
        let lines = limit_lines(lines, unit);
        if lines.is_empty() {
            continue;
        }
        let mut legend: Vec<_> = lines
            .iter()
            .enumerate()
            .map(|(i, line)| (plot::line_class(i), line.name.clone()))
            .collect();
        if !time.gaps.is_empty() {
            legend.push(("bad", "a server did not respond".to_owned()));
        }
        figures.push(Figure {
            title: title.to_owned(),
            description: format!("{title} over time: {}.", peaks(&lines, unit).join(", ")),
            caption: format!("{caption} Vertical lines are where steps begin."),
            legend,
            plot: plot::lines(time, &lines, unit, axis, windows),
        });
    }
    figures
}

/// Reduces `lines` to as many as a chart has colours: the servers and kab, then the highest peaks, then the sum
/// of the rest. Durations cannot be summed, so their rest is dropped.
fn limit_lines(lines: &[Line], unit: Unit) -> Vec<Line> {
    let mut lines = lines.to_vec();
    // A fixed order gives a process the same colour in all charts.
    let first = ["kube-apiserver", "etcd", "kab"];
    let rank = |line: &Line| first.iter().position(|name| *name == line.name);
    if lines.iter().any(|line| rank(line).is_some()) {
        let place = |line: &Line| rank(line).unwrap_or(first.len());
        lines.sort_by(|a, b| place(a).cmp(&place(b)).then(peak(b).total_cmp(&peak(a))));
    }
    if lines.len() <= plot::MAX_LINES || unit == Unit::Seconds {
        lines.truncate(plot::MAX_LINES);
        return lines;
    }
    let rest = lines.split_off(plot::MAX_LINES - 1);
    // All processes are sampled together, so their timestamps match.
    let mut sum: std::collections::BTreeMap<Nanos, f64> = std::collections::BTreeMap::new();
    for (at, value) in rest.iter().flat_map(|line| &line.points) {
        *sum.entry(*at).or_default() += value;
    }
    let name = format!("{} others, added up", rest.len());
    lines.push(Line { name, points: sum.into_iter().collect() });
    lines
}

fn peak(line: &Line) -> f64 {
    line.points.iter().map(|(_, value)| *value).fold(0.0, f64::max)
}

fn peaks(lines: &[Line], unit: Unit) -> Vec<String> {
    let text = |value: f64| match unit {
        Unit::Number => significant(value),
        Unit::Seconds => Nanos::from_seconds(value).to_string(),
        Unit::Bytes => byte_size(Nanos::from_seconds(value / 1e9).0.unsigned_abs()),
    };
    lines.iter().map(|line| format!("{} reaches {}", line.name, text(peak(line)))).collect()
}
