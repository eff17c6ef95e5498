//! Which numbers of two runs are compared: the most important one, and of each load its times, its
//! losses, and what each request costs.

use super::machine::{Burden, Place, accounts, burdens, longer_by_processors};
use super::noise::{BETWEEN_RUNS, Kind, Share, apart, changed};
use super::{NumberChange, Trend};
use crate::measurements::{CellMeasurements, StepMeasurements};
use crate::number::{Number, Unit, whole};
use crate::path::Paths;
use crate::results::RunResults;
use crate::value::{Nanos, Value, significant};

const TIMES: [(&str, &str); 2] =
    [("response", "response time"), ("delivery.lag", "delivery latency")];
const STATISTICS: [(&str, &str); 3] = [("p50", "median"), ("mean", "mean"), ("p99", "p99")];
const LOSSES: [(&str, &str); 6] = [
    ("ops.failed", "failed requests"),
    ("ops.indeterminate", "requests with unknown outcome"),
    ("ops.missed", "dropped requests"),
    ("delivery.lost", "lost notifications"),
    ("delivery.duplicated", "duplicate notifications"),
    ("stored.missing", "missing objects"),
];
/// Counts that are compared for each acknowledged request: they hardly depend on the machine.
const REQUESTS: [(&str, &str); 2] = [
    ("server.etcdRequests.count", "requests to etcd per request"),
    ("server.requests.total", "API server requests per request"),
];

/// Fewer acknowledged requests say too little of what each of them costs.
const FEWEST: u64 = 50;
/// The same for CPU time, which the kernel counts in hundredths of a second.
const LEAST_CPU: Nanos = Nanos(1_000_000_000);

/// Verbs whose results do not depend on time.
const TRYING: [&str; 2] = ["boundary", "access"];

/// Measurements of which more is better, by their last part.
const GOOD: [&str; 7] = ["ok", "delivered", "announced", "present", "passed", "held", "achieved"];
/// Measurements of which more is neither.
const OPEN: [&str; 3] = ["status", "value", "count"];

/// A number that both runs have.
pub(super) struct Candidate<'a> {
    run: &'a str,
    of: &'a CellMeasurements,
    path: String,
    what: String,
    headline: bool,
    a: Number,
    b: Number,
    kind: Kind,
    burdens: Vec<Burden>,
}

impl Candidate<'_> {
    /// The run and the system that it is of.
    pub fn place(&self) -> (&str, &str) {
        (self.run, &self.of.system)
    }

    /// The change, if there is one beyond noise where `all` numbers are compared.
    pub fn change(self, all: usize) -> Option<NumberChange> {
        if !changed(self.kind, &self.a, &self.b, all) {
            return None;
        }
        let (a, b) = (self.a.value?, self.b.value?);
        // What changed as the processors did has not changed.
        if self.b.unit == Unit::Seconds
            && let Some(longer) = longer_by_processors(&self.burdens)
            && !apart(a * longer, b, BETWEEN_RUNS)
        {
            return None;
        }
        let trend = trend(&self.path, a, b);
        Some(NumberChange {
            run: self.run.to_owned(),
            system: self.of.system.clone(),
            cell: self.of.cell.clone(),
            what: self.what,
            measurement: self.path,
            headline: self.headline,
            a: self.a,
            b: self.b,
            ratio: (a > 0.0).then(|| b / a),
            trend,
            machine: match self.kind {
                Kind::Exact => None,
                _ => accounts(&self.burdens, trend),
            },
        })
    }
}

/// Whether `b` is worse than `a`: of nearly everything, less is better.
fn trend(path: &str, a: f64, b: f64) -> Trend {
    let (group, last) = path.rsplit_once('.').unwrap_or_default();
    let more_is_better = GOOD.contains(&last) || group.ends_with(".accepted");
    match OPEN.contains(&last) {
        true => Trend::Changed,
        false if more_is_better == (b > a) => Trend::Better,
        false => Trend::Worse,
    }
}

/// Every number to compare, of cells that both runs have and that are valid.
pub(super) fn candidates<'a>(a: &'a RunResults, b: &'a RunResults) -> Vec<Candidate<'a>> {
    let mut all = Vec::new();
    for of_b in b.cells.iter().filter(|cell| b.is_valid(&cell.cell)) {
        let same = a.cells.iter().find(|cell| cell.cell == of_b.cell);
        if let Some(of_a) = same.filter(|cell| a.is_valid(&cell.cell)) {
            all.extend(Pair::new(b, (&a.record, of_a), (&b.record, of_b)).candidates());
        }
    }
    all
}

/// The same cell in both runs.
struct Pair<'a> {
    run: &'a RunResults,
    a: Side<'a>,
    b: Side<'a>,
    burdens: Vec<Burden>,
}

struct Side<'a> {
    cell: &'a CellMeasurements,
    paths: Paths,
}

impl<'a> Side<'a> {
    fn new(cell: &'a CellMeasurements) -> Self {
        Self { cell, paths: Paths::of(cell) }
    }

    fn count(&self, path: &str) -> Option<u64> {
        match self.paths.get(path)? {
            Value::Count(count) => Some(count),
            _ => None,
        }
    }

    /// What `path` counts, out of how many, and which part of these is independent.
    fn share(&self, path: &str) -> Option<Share> {
        let count = self.count(path)?;
        let of = whole(path).iter().find_map(|path| self.count(path));
        let of = of.filter(|of| *of >= count && *of > 0)?;
        let step = self.cell.steps.iter().find(|step| is_of(path, &step.name));
        Some(Share {
            count: count as f64,
            of: of as f64,
            independent: step.map_or(1.0, independent),
        })
    }
}

/// Whether the measurement at `path` is of the step `name`.
fn is_of(path: &str, name: &str) -> bool {
    path.strip_prefix(name).is_some_and(|rest| rest.starts_with('.'))
}

/// The part of a step's requests that are independent of their neighbours. Where that is not known,
/// they are taken to come in tens.
fn independent(step: &StepMeasurements) -> f64 {
    let of = &step.response.all;
    of.effective_samples
        .filter(|_| of.count > 0)
        .map_or(0.1, |effective| (effective as f64 / of.count as f64).clamp(0.001, 1.0))
}

impl<'a> Pair<'a> {
    fn new(run: &'a RunResults, a: Place<'a>, b: Place<'a>) -> Self {
        let burdens = burdens(a, b);
        Self { run, a: Side::new(a.1), b: Side::new(b.1), burdens }
    }

    fn candidates(&self) -> Vec<Candidate<'a>> {
        let mut all = Vec::new();
        let record = self.run.record.cells.iter().find(|cell| cell.id == self.b.cell.cell);
        let remedy = record.and_then(|cell| kab_scenario::model::remedy_of(&cell.axes));
        let headline =
            self.run.headline.as_ref().map(|of| of.value_for(&self.b.cell.system, remedy));
        if let Some((path, of)) = headline.zip(self.run.headline.as_ref()) {
            all.extend(self.at(path, of.what.clone(), true));
        }
        let both = |step: &&StepMeasurements| self.a.cell.step(&step.name).is_some();
        for step in self.b.cell.steps.iter().filter(both) {
            let mut put = |name: &str, what: &str, needs_interval: bool| {
                let path = format!("{}.{name}", step.name);
                if headline == Some(path.as_str()) {
                    return;
                }
                let found = self.at(&path, format!("{what} of step `{}`", step.name), false);
                all.extend(found.filter(|one| !needs_interval || one.kind == Kind::Sampled));
            };
            match step.verb.as_str() {
                "search" => put("capacity.held", "highest rate that passed", false),
                "load" => {
                    for (latency, what) in TIMES {
                        for (statistic, called) in STATISTICS {
                            put(
                                &format!("{latency}.{statistic}"),
                                &format!("{what}, {called},"),
                                true,
                            );
                        }
                    }
                    LOSSES.iter().for_each(|(name, what)| put(name, what, false));
                    all.extend(self.costs(&step.name));
                }
                _ => {}
            }
        }
        all
    }

    /// The number at `path`; none if it is a word, or if only one run has it.
    fn at(&self, path: &str, what: String, headline: bool) -> Option<Candidate<'a>> {
        let [a, b] = [&self.a, &self.b].map(|of| Number::among(&of.paths, path, of.cell));
        let (a, b) = (a?, b?);
        let _ = a.value.zip(b.value)?;
        let tried = |step: &crate::found::Found| {
            TRYING.contains(&step.verb.as_str()) && is_of(path, &step.step)
        };
        let counts = self.a.count(path).zip(self.b.count(path));
        let kind = if self.b.cell.found.iter().any(tried) {
            Kind::Exact
        } else if a.ends.is_some() && b.ends.is_some() {
            Kind::Sampled
        } else if let Some((a, b)) = self.a.share(path).zip(self.b.share(path)) {
            Kind::Share([a, b])
        } else {
            Kind::Reading(counts.map(|(a, b)| [a as f64, b as f64]))
        };
        Some(self.candidate(path.to_owned(), what, headline, (a, b), kind))
    }

    fn candidate(
        &self,
        path: String,
        what: String,
        headline: bool,
        (a, b): (Number, Number),
        kind: Kind,
    ) -> Candidate<'a> {
        let burdens = self.burdens.clone();
        Candidate {
            run: &self.run.name,
            of: self.b.cell,
            path,
            what,
            headline,
            a,
            b,
            kind,
            burdens,
        }
    }

    /// What each acknowledged request of `step` cost.
    fn costs(&self, step: &str) -> Vec<Candidate<'a>> {
        let ok = |of: &Side<'_>| of.count(&format!("{step}.ops.ok")).filter(|ok| *ok >= FEWEST);
        let Some((ok_a, ok_b)) = ok(&self.a).zip(ok(&self.b)) else { return Vec::new() };
        let mut all = Vec::new();
        for (name, what) in REQUESTS {
            let path = format!("{step}.{name}");
            let Some((a, b)) = self.a.count(&path).zip(self.b.count(&path)) else { continue };
            let counts = [a as f64, b as f64];
            let each = |count: f64, ok: u64| {
                let value = count / ok as f64;
                Number { text: significant(value), value: Some(value), ..Number::default() }
            };
            let numbers = (each(counts[0], ok_a), each(counts[1], ok_b));
            let (kind, what) = (Kind::Reading(Some(counts)), format!("{what} of step `{step}`"));
            // These depend on no machine.
            let burdens = Vec::new();
            all.push(Candidate { burdens, ..self.candidate(path, what, false, numbers, kind) });
        }
        let cpu = |of: &Side<'_>| match of.paths.get(&format!("{step}.cost.cpu")) {
            Some(Value::Duration(cpu)) => cpu >= LEAST_CPU,
            _ => false,
        };
        if cpu(&self.a) && cpu(&self.b) {
            let what = format!("CPU time per request of step `{step}`");
            all.extend(self.at(&format!("{step}.cost.cpuPerOp"), what, false));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn less_is_better_but_for_what_is_to_be_had() {
        assert_eq!(trend("write.response.p99", 1.0, 2.0), Trend::Worse);
        assert_eq!(trend("killed.broken", 2.0, 1.0), Trend::Better);
        assert_eq!(trend("message.accepted.filler", 2.0, 1.0), Trend::Worse);
        assert_eq!(trend("creates.capacity.held", 1.0, 2.0), Trend::Better);
        assert_eq!(trend("orphaned.status", 200.0, 404.0), Trend::Changed);
    }
}
