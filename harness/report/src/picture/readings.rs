//! Finds the readings of a timeline's row in the measurements of a cell.

use std::collections::BTreeMap;
use std::slice;

use kab_evidence::attempt::Class;
use kab_evidence::clock::Mono;
use kab_evidence::oplog::Outcome;
use kab_scenario::model::System;
use kab_scenario::model::picture::{Level, RequestHarm, TimelineRow};
use kab_scenario::unit::Span;
use kab_verdict::number::Unit;
use kab_verdict::server::Line;
use kab_verdict::timeline::Timeline;
use kab_verdict::value::without_zeros;
use kab_verdict::watch::WatchesOverTime;
use kab_verdict::{Evaluation, Nanos};

use super::Shown;
use crate::plot::Limit;
use crate::plot::timeline::{Certainty, Count, Readings, Request, Totals};

/// The length of an interval in which LISTs are counted, as a share of the panel.
const LIST_INTERVAL: f64 = 1.0 / 100.0;

/// The time that a panel shows.
#[derive(Debug, Clone, Copy)]
pub(super) struct Window {
    pub from: Mono,
    pub to: Mono,
}

impl Window {
    /// Reaches over those of `steps` that the cell has, or over all its steps if `steps` is empty.
    pub fn of(shown: &Shown<'_>, steps: &[String]) -> Option<Self> {
        let named =
            shown.record.steps.iter().filter(|step| steps.is_empty() || steps.contains(&step.name));
        let times = named.map(|step| {
            let marks = shown.measured.marks.iter().find(|marks| marks.step == step.name);
            let excerpt = marks.and_then(|marks| marks.excerpt).filter(|_| !steps.is_empty());
            excerpt.unwrap_or((step.started, step.ended.unwrap_or(step.started)))
        });
        times.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))).map(|(from, to)| Self { from, to })
    }

    pub fn seconds(self, at: Mono) -> f64 {
        Nanos(at.signed_since(self.from)).seconds()
    }

    pub fn length(self) -> f64 {
        self.seconds(self.to)
    }

    fn contains(self, seconds: f64) -> bool {
        (0.0..=self.length()).contains(&seconds)
    }

    /// Returns the part of a period that is inside.
    pub fn clip(self, from: f64, to: f64) -> Option<(f64, f64)> {
        (to >= 0.0 && from <= self.length()).then(|| (from.max(0.0), to.min(self.length())))
    }
}

pub(super) fn objective(limit: Span) -> Limit {
    let value = limit.duration().as_secs_f64();
    Limit { value, text: without_zeros(&format!("objective: {}", Nanos::from_seconds(value))) }
}

/// Returns `None` if the cell has no readings for `row` in `window`.
pub(super) fn readings(
    evaluation: &Evaluation,
    row: &TimelineRow,
    shown: &Shown<'_>,
    window: Window,
) -> Option<Readings> {
    match row {
        TimelineRow { level: Some(metric), .. } => level(evaluation, *metric, shown, window),
        _ if !row.watches.is_empty() => watches(&groups(&row.watches, shown), window),
        _ if !row.lists.is_empty() => lists(&groups(&row.lists, shown), window),
        _ if !row.latency.is_empty() => latency(row, shown, window),
        _ if !row.p99.is_empty() => p99(row, shown, window),
        _ => requests(row, shown, window),
    }
}

fn marks(steps: &[String], shown: &Shown<'_>, window: Window) -> Vec<Request> {
    let of_steps = shown.measured.marks.iter().filter(|of| steps.contains(&of.step));
    let marks = of_steps.flat_map(|of| of.marks.iter().map(|mark| (mark, &of.step)));
    let marks = marks.filter(|(mark, _)| window.contains(window.seconds(mark.at)));
    // The end of the last request in each lane, for requests without a known client.
    let mut lanes = Vec::<f64>::new();
    let requests = marks.map(|(mark, step)| {
        let (at, took) = (window.seconds(mark.at), mark.took.seconds());
        let free = lanes.iter().position(|end| *end <= at).unwrap_or(lanes.len());
        lanes.resize(lanes.len().max(free + 1), 0.0);
        lanes[free] = at + took;
        let lane = mark.client.unwrap_or_else(|| u32::try_from(free).unwrap_or(0));
        Request {
            at,
            took,
            longest: took,
            count: mark.others.saturating_add(1),
            is_harm: !mark.ok,
            certainty: match mark.unknown {
                Some(true) => Certainty::Unknown,
                None if !mark.ok => certainty_of_failures(step, shown),
                _ => Certainty::Known,
            },
            lane,
        }
    });
    requests.collect()
}

/// For the marks of earlier versions, which lack the outcome. The totals of their step often tell it.
fn certainty_of_failures(step: &str, shown: &Shown<'_>) -> Certainty {
    let requests = shown.measured.attempts.iter().find(|of| of.step == step).map(|of| {
        let count = |class: Class| of.outcomes.get(class.name()).copied().unwrap_or(0);
        (
            count(Class::Indeterminate) > 0,
            of.attempts > count(Class::Applied) + count(Class::Indeterminate),
        )
    });
    let history = shown.measured.histories.iter().find(|of| of.step == step);
    match requests.or(history.map(|of| (of.ops.unknown > 0, of.ops.rejected > 0))) {
        Some((true, true)) => Certainty::FailedOrUnknown,
        Some((true, false)) => Certainty::Unknown,
        _ => Certainty::Known,
    }
}

/// Returns the timeline of each load in `steps`, with its start in `window`.
fn loads<'a>(
    steps: &'a [String],
    shown: &'a Shown<'_>,
    window: Window,
) -> impl Iterator<Item = (f64, &'a Timeline)> {
    let timelines = steps.iter().filter_map(|name| shown.measured.step(name)?.timeline.as_ref());
    timelines.filter_map(move |timeline| Some((window.seconds(timeline.origin?), timeline)))
}

/// Returns the outcomes of the loads in `steps`.
fn counts(steps: &[String], harm: RequestHarm, shown: &Shown<'_>, window: Window) -> Vec<Count> {
    let counts = loads(steps, shown, window).flat_map(|(start, timeline)| {
        timeline.outcomes.iter().map(move |of| {
            let from = start + of.at.seconds();
            let empty =
                Count { from, to: from + timeline.outcome_width.seconds(), ..Count::default() };
            let others = Count { unknown: of.indeterminate, dropped: of.dropped, ..empty };
            match harm {
                RequestHarm::Fails => Count { fine: of.ok, harmed: of.failed, ..others },
                RequestHarm::Works | RequestHarm::Duplicate => {
                    Count { fine: of.failed, harmed: of.ok, ..others }
                }
                RequestHarm::Undelivered => Count {
                    fine: of.ok.saturating_sub(of.undelivered),
                    harmed: of.undelivered,
                    ..empty
                },
            }
        })
    });
    counts.filter(|count| window.contains(count.from)).collect()
}

/// Counts the writes of a load that no subscriber received, or its deletes if it has any.
fn deliveries(step: &String, shown: &Shown<'_>, window: Window) -> Vec<Count> {
    let mut counts = counts(slice::from_ref(step), RequestHarm::Undelivered, shown, window);
    let Some(deletes) = shown.measured.step(step).and_then(|step| step.deletes.as_ref()) else {
        return counts;
    };
    let lost = deletes.expected.saturating_sub(deletes.announced);
    let acknowledged: u64 = counts.iter().map(|count| count.fine + count.harmed).sum();
    if acknowledged == deletes.expected && (lost == 0 || deletes.announced == 0) {
        for count in &mut counts {
            let all = count.fine + count.harmed;
            count.harmed = if lost == 0 { 0 } else { all };
            count.fine = all - count.harmed;
        }
        return counts;
    }
    // Only the totals of deletes are known, so they get one bar.
    let Some((first, last)) = counts.first().zip(counts.last()) else { return counts };
    vec![Count { to: last.to, fine: deletes.announced, harmed: lost, ..*first }]
}

/// Marks each success of `step` as harm, except the one that ended first.
fn duplicates(step: &String, shown: &Shown<'_>, window: Window) -> Vec<Request> {
    let mut marks = marks(slice::from_ref(step), shown, window);
    marks.iter_mut().for_each(|mark| mark.is_harm = !mark.is_harm);
    let successes = marks.iter_mut().filter(|mark| mark.is_harm);
    if let Some(first) = successes.min_by(|a, b| (a.at + a.took).total_cmp(&(b.at + b.took))) {
        first.is_harm = false;
    }
    marks
}

fn requests(row: &TimelineRow, shown: &Shown<'_>, window: Window) -> Option<Readings> {
    let harm = row.harm.unwrap_or(RequestHarm::Fails);
    let mut marks = marks(&row.requests, shown, window);
    let mut counts = Vec::new();
    match harm {
        RequestHarm::Fails | RequestHarm::Works => {
            marks.iter_mut().for_each(|mark| mark.is_harm ^= harm == RequestHarm::Works);
            counts = self::counts(&row.requests, harm, shown, window);
        }
        RequestHarm::Undelivered => {
            counts.extend(row.requests.iter().flat_map(|step| deliveries(step, shown, window)));
        }
        RequestHarm::Duplicate => {
            marks = row.requests.iter().flat_map(|step| duplicates(step, shown, window)).collect();
        }
    }
    let words = match (&row.words[..], harm) {
        ([fine, harmed], _) => [fine.clone(), harmed.clone()],
        (_, RequestHarm::Fails) => ["succeeded", "failed"].map(str::to_owned),
        (_, RequestHarm::Works) => ["failed", "succeeded"].map(str::to_owned),
        (_, RequestHarm::Duplicate) => ["correct", "duplicates"].map(str::to_owned),
        (_, RequestHarm::Undelivered) => ["delivered", "never delivered"].map(str::to_owned),
    };
    let has_lanes = row.lanes && counts.is_empty();
    (marks.len() + counts.len() > 0).then_some(Readings::Requests {
        marks,
        counts,
        has_lanes,
        words,
    })
}

fn latency(row: &TimelineRow, shown: &Shown<'_>, window: Window) -> Option<Readings> {
    let mut marks = marks(&row.latency, shown, window);
    let mut counts = counts(&row.latency, RequestHarm::Fails, shown, window);
    let totals = Totals::of(&marks, &counts);
    let points = loads(&row.latency, shown, window).flat_map(|(start, timeline)| {
        let has_outcomes = timeline.response.iter().any(|point| point.outcome.is_some());
        timeline.response.iter().map(move |point| {
            let outcome =
                if has_outcomes { point.outcome } else { usual_outcome(timeline, point.at) };
            Request {
                at: start + point.at.seconds(),
                took: point.p50.seconds(),
                longest: point.max.seconds(),
                count: point.count,
                is_harm: outcome.is_some(),
                certainty: if outcome == Some(Outcome::Indeterminate) {
                    Certainty::Unknown
                } else {
                    Certainty::Known
                },
                lane: 0,
            }
        })
    });
    marks.extend(points.filter(|point| window.contains(point.at)));
    counts.retain(|count| count.harmed + count.unknown + count.dropped > 0);
    let limit = row.limit.map(objective);
    (!marks.is_empty()).then_some(Readings::Latency { marks, counts, totals, limit })
}

fn p99(row: &TimelineRow, shown: &Shown<'_>, window: Window) -> Option<Readings> {
    let intervals = loads(&row.p99, shown, window).flat_map(|(start, timeline)| {
        let middle = start + timeline.outcome_width.seconds() / 2.0;
        timeline.outcomes.iter().map(move |interval| {
            let at = middle + interval.at.seconds();
            window.contains(at).then_some((at, interval.p99?.seconds()))
        })
    });
    let intervals: Vec<_> = intervals.collect();
    // An interval without a percentile is a gap, and a parallel load starts a line of its own.
    let parts = intervals.chunk_by(|a, b| a.zip(*b).is_some_and(|(a, b)| a.0 < b.0));
    let lines = parts.map(|part| Vec::from_iter(part.iter().flatten().copied()));
    let lines: Vec<_> = lines.filter(|line| !line.is_empty()).collect();
    let limit = row.limit.map(objective);
    (!lines.is_empty()).then_some(Readings::Level {
        unit: Unit::Seconds,
        lines,
        is_stepped: false,
        limit,
        kills: Vec::new(),
    })
}

/// For the points of earlier versions: the outcome of most requests around the time `at`, unless that is a success.
fn usual_outcome(timeline: &Timeline, at: Nanos) -> Option<Outcome> {
    let of = timeline.outcomes.iter().rfind(|of| of.at <= at)?;
    let worse = if of.indeterminate > of.failed { Outcome::Indeterminate } else { Outcome::Failed };
    (of.failed + of.indeterminate > of.ok).then_some(worse)
}

fn groups<'a>(steps: &[String], shown: &'a Shown<'_>) -> Vec<&'a WatchesOverTime> {
    let groups = shown.measured.watch.iter().flat_map(|watch| &watch.groups);
    groups
        .filter(|group| steps.contains(&group.step))
        .filter_map(|group| group.over_time.as_ref())
        .collect()
}

fn watches(groups: &[&WatchesOverTime], window: Window) -> Option<Readings> {
    let changes = groups
        .iter()
        .enumerate()
        .flat_map(|(group, of)| of.working.iter().map(move |(at, count)| (*at, group, *count)));
    let mut changes: Vec<_> = changes.filter(|(at, ..)| *at <= window.to).collect();
    changes.sort_by_key(|(at, ..)| *at);
    let (mut working, mut line) = (vec![0.0; groups.len()], Vec::new());
    for (at, group, count) in changes {
        working[group] = f64::from(count);
        if at <= window.from {
            line.clear();
        }
        line.push((window.seconds(at).max(0.0), working.iter().sum::<f64>()));
    }
    line.push((window.length(), line.last()?.1));
    Some(Readings::Level {
        unit: Unit::Number,
        lines: vec![line],
        is_stepped: true,
        limit: None,
        kills: Vec::new(),
    })
}

fn lists(groups: &[&WatchesOverTime], window: Window) -> Option<Readings> {
    let width = window.length() * LIST_INTERVAL;
    let mut counts = Vec::<Count>::new();
    let mut all: Vec<_> = groups.iter().flat_map(|group| &group.lists).collect();
    all.sort();
    for (at, count) in all.into_iter().filter(|(at, _)| window.contains(window.seconds(*at))) {
        let from = (window.seconds(*at) / width.max(1e-9)).floor() * width;
        match counts.last_mut().filter(|last| last.from == from) {
            Some(last) => last.harmed += u64::from(*count),
            None => {
                counts.push(Count {
                    from,
                    to: from + width,
                    harmed: u64::from(*count),
                    ..Count::default()
                });
            }
        }
    }
    let words = [String::new(), "LISTs".to_owned()];
    (!groups.is_empty()).then_some(Readings::Requests {
        marks: Vec::new(),
        counts,
        has_lanes: false,
        words,
    })
}

fn level(
    evaluation: &Evaluation,
    level: Level,
    shown: &Shown<'_>,
    window: Window,
) -> Option<Readings> {
    let all = shown.measured.servers_over_time.as_ref()?;
    let conditions =
        evaluation.record.conditions_of(shown.record.part).unwrap_or(&evaluation.record.conditions);
    let named = |lines: &[Line], name: &str| {
        Some(lines.iter().find(|line| line.name == name)?.points.clone())
    };
    // Servers are scraped every 2 s, and processes are sampled twice a second.
    let (unit, points, longest_interval) = match level {
        Level::EtcdSize => (Unit::Bytes, named(&all.db, "on disk")?, 5.0),
        Level::EventsSent => (Unit::Number, named(&all.watch, "sent to watchers")?, 5.0),
        Level::ApiServerMemory => (Unit::Bytes, named(&all.memory, "kube-apiserver")?, 1.75),
        Level::Cpu => (Unit::Number, sum(&all.cpu)?, 1.75),
    };
    let start = window.seconds(shown.record.steps.first()?.started);
    let points = points.into_iter().map(|(at, value)| (start + at.seconds(), value));
    let points: Vec<_> =
        points.filter(|(at, value)| window.contains(*at) && value.is_finite()).collect();
    // The readings of a long run are thinned.
    let mut intervals: Vec<_> = points.windows(2).map(|pair| pair[1].0 - pair[0].0).collect();
    intervals.sort_by(f64::total_cmp);
    let longest_interval =
        intervals.get(intervals.len() / 2).map_or(0.0, |median| median * 3.5).max(longest_interval);
    let server = if level == Level::EtcdSize { "etcd" } else { "kube-apiserver" };
    let is_scraped = matches!(level, Level::EtcdSize | Level::EventsSent);
    let gaps: Vec<_> = all
        .gaps
        .iter()
        .filter(|gap| is_scraped && gap.of == server)
        .map(|gap| start + gap.from.seconds())
        .collect();
    let lines = points.chunk_by(|a, b| {
        b.0 - a.0 <= longest_interval && !gaps.iter().any(|gap| (a.0..b.0).contains(gap))
    });
    let max = points.iter().map(|point| point.1).reduce(f64::max)?;
    let limit = match level {
        Level::EtcdSize => Some((conditions.etcd_quota_bytes as f64, "quota"))
            .filter(|(quota, _)| *quota < max * 4.0),
        Level::Cpu if conditions.provider == "local" => {
            Some((f64::from(conditions.host.cores), "all cores"))
        }
        Level::ApiServerMemory => {
            shown.record.memory_limit.map(|bytes| (bytes as f64, "memory limit"))
        }
        _ => None,
    };
    let limit = limit
        .filter(|(value, _)| *value > 0.0)
        .map(|(value, text)| Limit { value, text: text.to_owned() });
    // The record does not say which server was killed, so the line of one gets the kills only if there is no other.
    let api_servers = all.memory.iter().filter(|line| line.name.starts_with("kube-apiserver"));
    let shows_kills = level == Level::ApiServerMemory
        && limit.is_some()
        && api_servers.count() == 1
        && shown.record.system != System::Conventional.name();
    Some(Readings::Level {
        unit,
        lines: lines.map(<[_]>::to_vec).collect(),
        is_stepped: false,
        limit,
        kills: if shows_kills { memory_kills(shown, window) } else { Vec::new() },
    })
}

/// Returns the times in `window` at which a server was killed for lack of memory.
pub(super) fn memory_kills(shown: &Shown<'_>, window: Window) -> Vec<f64> {
    let times = shown.record.memory_kills.iter().map(|at| window.seconds(*at));
    times.filter(|at| window.contains(*at)).collect()
}

/// Adds up rates at the times of the longest line. Each point of a rate covers the time since the one before it.
fn sum(lines: &[Line]) -> Option<Vec<(Nanos, f64)>> {
    let longest = lines.iter().max_by_key(|line| line.points.len())?;
    let by_time: Vec<BTreeMap<_, _>> =
        lines.iter().map(|line| line.points.iter().copied().collect()).collect();
    let at = |at: Nanos| {
        let running = by_time
            .iter()
            .filter(|line| line.first_key_value().is_some_and(|(first, _)| *first <= at));
        running.filter_map(|line| line.range(at..).next()).map(|(_, rate)| rate).sum()
    };
    Some(longest.points.iter().map(|(time, _)| (*time, at(*time))).collect())
}
