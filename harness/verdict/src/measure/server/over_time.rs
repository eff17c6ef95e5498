//! Reduces the server metrics of a cell to lines for charts: CPU, memory, queues, disk and watch
//! events.

use kab_evidence::clock::Mono;
use kab_evidence::record::CellRecord;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::observed::observed;
use super::series::{Labels, SeriesStore, Span};
use super::{APISERVER, ETCD, limited};
use crate::values::value::Nanos;

const MAX_POINTS: usize = 240;

/// The shortest window for a rate, because the kernel counts CPU time in steps of 10 ms.
const MIN_RATE_SECONDS: f64 = 0.25;

/// Metrics of a cell's processes over time, counted from the start of the first step.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OverTime {
    /// The steps.
    pub steps: Vec<StepSpan>,
    /// Times at which a server did not respond.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<Gap>,
    /// CPU cores used, by process.
    pub cpu: Vec<Line>,
    /// Resident memory in bytes, by process.
    pub memory: Vec<Line>,
    /// API Priority and Fairness: seats in use, queued requests and seat demand, over all levels
    /// except `exempt`.
    pub apf: Vec<Line>,
    /// Upper bound of the p99 of etcd's fsyncs and commits between two scrapes, in seconds.
    pub disk: Vec<Line>,
    /// etcd's database in bytes: on disk, and in use.
    pub db: Vec<Line>,
    /// Watch events per second, received from etcd and sent to watchers.
    pub watch: Vec<Line>,
}

/// When a step ran.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StepSpan {
    /// Its name.
    pub name: String,
    /// When it began.
    pub from: Nanos,
    /// When it ended; none if it did not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Nanos>,
}

/// A period in which a server did not respond.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Gap {
    /// The server.
    pub of: String,
    /// Time of the first failed scrape.
    pub from: Nanos,
    /// Time of the next successful scrape, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Nanos>,
}

/// One line of a plot.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Line {
    /// Its label.
    pub name: String,
    /// Its points by time, in the unit of the plot.
    pub points: Vec<(Nanos, f64)>,
}

/// Builds the chart lines of `cell`. Returns `None` without series or steps.
pub fn over_time(store: &SeriesStore, cell: &CellRecord) -> Option<OverTime> {
    let start = cell.steps.first()?.started;
    if store.is_empty() {
        return None;
    }
    let since = |at: Mono| Nanos(at.signed_since(start));
    let steps = cell.steps.iter().map(|step| StepSpan {
        name: step.name.clone(),
        from: since(step.started),
        to: step.ended.map(since),
    });
    let from = Plotter { store, start };
    let processes = || store.processes().filter(|of| *of != "host");
    Some(OverTime {
        steps: steps.collect(),
        gaps: from.gaps(),
        cpu: lines(processes().map(|of| from.rate(of, of, "cpu_seconds_total"))),
        memory: lines(processes().map(|of| from.gauge(of, of, "resident_bytes", |_| true))),
        apf: from.apf(),
        disk: lines([
            from.p99("log synced", super::WAL_FSYNC),
            from.p99("database committed", super::BACKEND_COMMIT),
        ]),
        db: lines([
            from.gauge("on disk", ETCD, "etcd_mvcc_db_total_size_in_bytes", |_| true),
            from.gauge("in use", ETCD, "etcd_mvcc_db_total_size_in_use_in_bytes", |_| true),
        ]),
        watch: lines([
            from.rate("sent to watchers", APISERVER, "apiserver_watch_events_total"),
            from.rate(
                "received from etcd",
                APISERVER,
                "apiserver_watch_cache_events_received_total",
            ),
        ]),
    })
}

/// Drops empty lines.
fn lines(of: impl IntoIterator<Item = Line>) -> Vec<Line> {
    of.into_iter().filter(|line| !line.points.is_empty()).collect()
}

struct Plotter<'a> {
    store: &'a SeriesStore,
    start: Mono,
}

impl Plotter<'_> {
    fn line(&self, name: &str, points: impl IntoIterator<Item = (Mono, f64)>) -> Line {
        let since = |at: Mono| Nanos(at.signed_since(self.start));
        let points: Vec<_> = points.into_iter().map(|(at, value)| (since(at), value)).collect();
        Line { name: name.to_owned(), points }
    }

    /// Returns the times at which `metric` was read: successful scrapes, or samples of `/proc`.
    fn times(&self, of: &str, metric: &str) -> Vec<Mono> {
        let scraped: Vec<Mono> =
            self.store.scrapes(of).filter(|(_, up)| *up).map(|(at, _)| at).collect();
        let sampled = metric == "cpu_seconds_total" || metric == "resident_bytes";
        if sampled || scraped.is_empty() {
            let series = self.store.get(of, metric).first();
            return series
                .map(|series| series.points.iter().map(|reading| reading.at).collect())
                .unwrap_or_default();
        }
        scraped
    }

    /// Thins [`Self::times`] to about [`MAX_POINTS`], keeping the first and the last.
    fn thinned(&self, of: &str, metric: &str) -> Vec<Mono> {
        let times = self.times(of, metric);
        let stride = times.len().div_ceil(MAX_POINTS).max(1);
        let last = times.last().copied();
        let mut thinned: Vec<Mono> = times.into_iter().step_by(stride).collect();
        thinned.extend(last.filter(|last| thinned.last() != Some(last)));
        thinned
    }

    fn gauge(&self, name: &str, of: &str, metric: &str, filter: fn(&Labels) -> bool) -> Line {
        let series = self.store.get(of, metric);
        let at = |at: Mono| {
            let filter = series.iter().filter(|series| filter(&series.labels));
            let known: Vec<f64> = filter.filter_map(|series| Some(series.at(at)?.value)).collect();
            (!known.is_empty()).then(|| (at, known.iter().sum()))
        };
        self.line(name, self.thinned(of, metric).into_iter().filter_map(at))
    }

    /// Plots the increase per second of a counter.
    fn rate(&self, name: &str, of: &str, metric: &str) -> Line {
        let mut times = self.thinned(of, metric);
        times.dedup_by(|b, a| Span { from: *a, to: *b }.seconds() < MIN_RATE_SECONDS);
        let rate = |pair: &[Mono]| {
            let span = Span { from: pair[0], to: pair[1] };
            let increase = self.store.growth(of, metric, span, |_| true)?;
            // Counters reset when the process restarts.
            (increase >= 0.0).then(|| (span.to, increase / span.seconds()))
        };
        self.line(name, times.windows(2).filter_map(rate))
    }

    fn p99(&self, name: &str, metric: &str) -> Line {
        let times = self.thinned(ETCD, metric);
        let at = |pair: &[Mono]| {
            let span = Span { from: pair[0], to: pair[1] };
            let found = observed(self.store, ETCD, metric, span, |_| true)?;
            Some((span.to, found.p99?.at_most?.seconds()))
        };
        self.line(name, times.windows(2).filter_map(at))
    }

    fn apf(&self) -> Vec<Line> {
        let gauge = |name: &str, metric: &str| {
            let metric = format!("apiserver_flowcontrol_{metric}");
            self.gauge(name, APISERVER, &metric, limited)
        };
        lines([
            gauge("seats in use", "current_executing_seats"),
            gauge("requests queued", "current_inqueue_requests"),
            gauge("highest seat demand within 10 s", "demand_seats_high_watermark"),
        ])
    }

    fn gaps(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        for of in [APISERVER, ETCD] {
            let mut open: Option<Gap> = None;
            for (at, up) in self.store.scrapes(of) {
                let at = Nanos(at.signed_since(self.start));
                match (&mut open, up) {
                    (None, false) => open = Some(Gap { of: of.to_owned(), from: at, to: None }),
                    (Some(gap), true) => {
                        gap.to = Some(at);
                        gaps.extend(open.take());
                    }
                    _ => {}
                }
            }
            gaps.extend(open);
        }
        gaps
    }
}
