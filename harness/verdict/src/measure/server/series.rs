//! A small in-memory time series store for the metrics of one cell, with queries like Prometheus's
//! `increase` and `max_over_time`.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::series::{Buckets, Sample, UP, WAIT};

/// How far a reading may be from the start or end of a period: five scrape intervals.
const MAX_DISTANCE_NANOS: u64 = 10_000_000_000;

/// Prometheus labels: values by name.
pub type Labels = BTreeMap<String, String>;

/// All series of a cell, by process and metric name.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SeriesStore(BTreeMap<String, BTreeMap<String, Vec<Series>>>);

/// The readings of one metric with one set of labels.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Series {
    pub labels: Labels,
    /// Ordered by time. Each value applies until the next.
    pub points: Vec<Reading>,
}

/// One sample of a series. For a histogram, `value` is its count.
#[derive(Debug, Clone, PartialEq)]
pub struct Reading {
    pub at: Mono,
    pub value: f64,
    /// Only histograms have buckets.
    pub buckets: Option<Buckets>,
}

/// A period, widened to the nearest readings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// The last reading before the period.
    pub from: Mono,
    /// The first reading after the period.
    pub to: Mono,
}

impl Span {
    pub fn seconds(self) -> f64 {
        self.to.since(self.from).as_secs_f64()
    }
}

/// The increase of a process's resource counter during a period.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Usage {
    Known(Increase),
    /// The process did not run during the period.
    Absent,
    /// The process exited or restarted, so its use after the last reading is lost.
    Unknown,
}

/// The increase of a counter between two readings.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Increase {
    pub increase: f64,
    pub span: Span,
}

impl Series {
    /// Returns the latest reading at or before `at`.
    pub fn at(&self, at: Mono) -> Option<&Reading> {
        let after = self.points.partition_point(|reading| reading.at <= at);
        self.points[..after].last()
    }

    /// Returns the readings in `span`, including the one in effect at its start.
    fn within(&self, span: Span) -> &[Reading] {
        let after = self.points.partition_point(|reading| reading.at <= span.to);
        let upto = &self.points[..after];
        let before = upto.partition_point(|reading| reading.at <= span.from);
        &upto[before.saturating_sub(1)..]
    }
}

impl SeriesStore {
    /// Reads the samples in `path`. The flag is true if the last line is incomplete.
    ///
    /// # Errors
    /// If the file cannot be read, or is malformed.
    pub fn read(path: &Path) -> Result<(Self, bool), JsonlError> {
        let mut readings = ByLabels::default();
        let truncated = jsonl::for_each(path, |sample| add(&mut readings, sample))?;
        Ok((readings.into(), truncated))
    }

    /// Groups `samples` into series.
    pub fn of(samples: impl IntoIterator<Item = Sample>) -> Self {
        let mut readings = ByLabels::default();
        samples.into_iter().for_each(|sample| add(&mut readings, sample));
        readings.into()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the names of all processes, and `host`.
    pub fn processes(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Returns the series of `metric` for `process`.
    pub fn get(&self, process: &str, metric: &str) -> &[Series] {
        self.0.get(process).and_then(|metrics| metrics.get(metric)).map_or(&[], Vec::as_slice)
    }

    /// Returns the time of each scrape of `process`, and whether it succeeded.
    pub fn scrapes(&self, process: &str) -> impl Iterator<Item = (Mono, bool)> {
        let up = self.get(process, UP).first().map_or(&[][..], |series| &series.points);
        up.iter().map(|reading| (reading.at, reading.value > 0.0))
    }

    /// Widens a period to the surrounding successful scrapes. Returns `None` if one is missing, or
    /// if the process restarted and lost its counters.
    pub fn scraped(&self, process: &str, from: Mono, to: Mono) -> Option<Span> {
        let good = self.scrapes(process).filter(|(_, up)| *up);
        let good: Vec<_> = good.map(|(at, _)| (self.requested(process, at), at)).collect();
        let span = covered(&good, from, to)?;
        let starts = self.get(process, "process_start_time_seconds").first()?.within(span);
        starts.iter().all(|reading| reading.value == starts[0].value).then_some(span)
    }

    /// Returns when the scrape that finished at `at` was requested.
    fn requested(&self, process: &str, at: Mono) -> Mono {
        let waits = self.get(process, WAIT).first().and_then(|series| series.at(at));
        let wait = waits.filter(|reading| reading.at == at).map_or(0.0, |reading| reading.value);
        at.minus(Duration::try_from_secs_f64(wait).unwrap_or_default())
    }

    /// Like [`Self::scraped`], for the samples of `/proc`.
    pub fn sampled(&self, process: &str, from: Mono, to: Mono) -> Option<Span> {
        let series = self.get(process, "cpu_seconds_total").first()?;
        let read: Vec<_> = series.points.iter().map(|reading| (reading.at, reading.at)).collect();
        let span = covered(&read, from, to)?;
        series.within(span).is_sorted_by(|a, b| a.value <= b.value).then_some(span)
    }

    /// Returns the increase of the `/proc` counter `metric`. A process that started during the
    /// period counts from 0.
    pub fn usage(&self, process: &str, metric: &str, from: Mono, to: Mono) -> Usage {
        let points = self.get(process, metric).first().map_or(&[][..], |series| &series.points);
        let before = points.partition_point(|reading| reading.at <= from).checked_sub(1);
        let after = points.partition_point(|reading| reading.at < to);
        let begun = points.first().is_some_and(|first| first.at < to);
        let lived = points.last().is_some_and(|last| last.at > from);
        if !begun || !lived {
            return Usage::Absent;
        }
        let Some(last) = points.get(after).filter(|last| near(to, last.at)) else {
            return Usage::Unknown;
        };
        let first = before.map(|index| &points[index]);
        if first.is_some_and(|first| !near(first.at, from)) {
            return Usage::Unknown;
        }
        let read = &points[before.unwrap_or(0)..=after];
        if !read.is_sorted_by(|a, b| a.value <= b.value) {
            return Usage::Unknown;
        }
        let increase = last.value - first.map_or(0.0, |first| first.value);
        let span = Span { from: first.map_or(from, |first| first.at), to: last.at };
        Usage::Known(Increase { increase, span })
    }

    /// Sums the increase of the counters that match `filter`. A new series counts from 0. Returns
    /// `None` if the metric does not exist.
    pub fn growth(
        &self,
        process: &str,
        metric: &str,
        span: Span,
        filter: impl Fn(&Labels) -> bool,
    ) -> Option<f64> {
        let value = |series: &Series, at| series.at(at).map_or(0.0, |reading| reading.value);
        let series = Some(self.get(process, metric)).filter(|series| !series.is_empty())?;
        let filter = series.iter().filter(|series| filter(&series.labels));
        Some(filter.map(|series| value(series, span.to) - value(series, span.from)).sum())
    }

    /// Returns the highest sum of the gauges that match `filter`, over the readings in `span`.
    pub fn peak(
        &self,
        process: &str,
        metric: &str,
        span: Span,
        filter: impl Fn(&Labels) -> bool,
    ) -> Option<f64> {
        let series: Vec<&Series> =
            self.get(process, metric).iter().filter(|series| filter(&series.labels)).collect();
        let mut times: Vec<Mono> = series
            .iter()
            .flat_map(|series| series.within(span).iter().map(|reading| reading.at))
            .collect();
        times.sort_unstable();
        times.dedup();
        let at = |at: Mono| series.iter().filter_map(|series| Some(series.at(at)?.value)).sum();
        times.into_iter().map(at).reduce(f64::max)
    }
}

/// Readings by process, metric and labels: with thousands of CRDs, a metric has thousands of series.
type ByLabels = BTreeMap<String, BTreeMap<String, BTreeMap<Labels, Vec<Reading>>>>;

fn add(to: &mut ByLabels, sample: Sample) {
    let reading = Reading { at: sample.at, value: sample.value, buckets: sample.histogram };
    let metric = to.entry(sample.of).or_default().entry(sample.metric).or_default();
    metric.entry(sample.labels).or_default().push(reading);
}

impl From<ByLabels> for SeriesStore {
    fn from(readings: ByLabels) -> Self {
        let series = |(labels, mut points): (Labels, Vec<Reading>)| {
            // Several threads write the file, so it is not ordered by time.
            points.sort_by_key(|reading| reading.at);
            Series { labels, points }
        };
        let metrics = |metrics: BTreeMap<String, BTreeMap<Labels, Vec<Reading>>>| {
            let metrics = metrics.into_iter();
            metrics
                .map(|(name, process)| (name, process.into_iter().map(series).collect()))
                .collect()
        };
        Self(readings.into_iter().map(|(process, readings)| (process, metrics(readings))).collect())
    }
}

/// Finds the readings around a period, if they are close enough. `read` has the request and
/// response time of each. The last must be requested after `to`, or it may miss the final counts.
fn covered(read: &[(Mono, Mono)], from: Mono, to: Mono) -> Option<Span> {
    let (_, first) = *read[..read.partition_point(|(_, at)| *at <= from)].last()?;
    let (_, last) = *read[read.partition_point(|(requested, _)| *requested < to)..].first()?;
    (near(first, from) && near(to, last)).then_some(Span { from: first, to: last })
}

/// Returns true if `b` follows `a` within [`MAX_DISTANCE_NANOS`].
const fn near(a: Mono, b: Mono) -> bool {
    b.nanos() - a.nanos() <= MAX_DISTANCE_NANOS
}
