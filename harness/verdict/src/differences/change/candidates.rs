//! Selects the numbers to compare between two runs: the headline number, each load's latencies, losses and cost per
//! request, and each loss or outage of any step.

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::StepErrors;
use kab_scenario::measure::{Counts, Declared, assumed_better, is_arithmetic};
use kab_scenario::model::Better;
use kab_scenario::renamed::current_path;

use super::control::{CPU_PER_REQUEST, Control};
use super::machine::{Slowdown, slowdowns};
use super::noise::{NumberKind, Share};
use super::number::{Candidate, Excuses};
use super::outage::{may_be_intended, outages};
use super::overload::{is_closed_loop, is_overloaded};
use super::{Gap, NotCompared, rounds, step_of};
use crate::claims::loss::shows_loss;
use crate::findings::results::RunResults;
use crate::judgement::{Excuse, Judgement};
use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::query::expression::Expression;
use crate::measure::query::number::{Number, Unit, search_of, total_paths};
use crate::measure::query::path::Paths;
use crate::measure::step_setup::{declared, declared_in};
use crate::values::value::{Nanos, Value, grouped, significant, to_count};

const LATENCIES: [(&str, &str); 2] =
    [("response", "response time"), ("delivery.lag", "delivery latency")];
const STATISTICS: [(&str, &str); 3] = [("p50", "median"), ("mean", "mean"), ("p99", "p99")];
/// A stall that delays less than 1 % of a long load shows only here.
const MAXIMUM: (&str, &str) = ("max", "maximum");
const LOSSES: [(&str, &str); 6] = [
    ("ops.failed", "failed requests"),
    ("ops.indeterminate", "requests with unknown outcome"),
    ("ops.dropped", "dropped requests"),
    ("delivery.lost", "lost notifications"),
    ("delivery.duplicated", "duplicate notifications"),
    ("stored.missing", "missing objects"),
];
/// Counts that are compared for each acknowledged request: they hardly depend on the machine.
const REQUESTS: [(&str, &str); 2] = [
    ("server.etcdRequests.count", "requests to etcd per request"),
    ("server.requests.total", "API server requests per request"),
];

/// Costs per request need at least this many acknowledged requests.
const MIN_REQUESTS: u64 = 50;
/// CPU time per request needs this total, because the kernel counts in steps of 10 ms.
const MIN_CPU: Nanos = Nanos(1_000_000_000);

/// Verbs whose results do not depend on time.
const EXACT_VERBS: [StepVerb; 2] = [StepVerb::Boundary, StepVerb::Access];

/// The ends of the paths that rise with the number of requests.
const COUNTS_OF_WORK: [&str; 6] =
    [".ops.ok", ".ops.sent", ".ops.scheduled", ".delivered", ".present", ".announced"];

/// The numbers of two runs.
#[derive(Default)]
pub(super) struct Selection<'a> {
    pub candidates: Vec<Candidate<'a>>,
    pub not_compared: Vec<NotCompared>,
}

/// Adds the numbers of the cells that are valid in both runs to `all`.
pub(super) fn select<'a>(a: &'a RunResults, b: &'a RunResults, all: &mut Selection<'a>) {
    for of_b in b.cells.iter().filter(|cell| b.is_valid(&cell.cell)) {
        let same = a.cells.iter().find(|cell| cell.cell == of_b.cell);
        if let Some(of_a) = same.filter(|cell| a.is_valid(&cell.cell)) {
            let pair = CellPair {
                run: b,
                a: Side::new(of_a),
                b: Side::new(of_b),
                declared: declared(&b.record),
                slowdowns: slowdowns((&a.record, of_a), (&b.record, of_b)),
                control: Control::of(&of_b.cell, a, b),
                is_overloaded: is_overloaded(a, of_a),
                outages: outages(of_a, of_b),
            };
            pair.select(all);
        }
    }
}

/// Why a number is compared.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Headline,
    /// A statistic of the times of a load.
    Latency,
    /// A count of lost data that no other role has.
    Loss,
    Other,
}

/// Returns true if the search with the lower result found no rate that fails, so that its limit is unknown.
fn is_unfinished_search(path: &str, a: &Number, b: &Number) -> bool {
    let lower = if a.value < b.value { a } else { b };
    search_of(path).is_some() && a.value != b.value && lower.is_end_of_search
}

/// The same cell in both runs.
struct CellPair<'a> {
    run: &'a RunResults,
    a: Side<'a>,
    b: Side<'a>,
    declared: Declared<'a>,
    slowdowns: Vec<Slowdown>,
    control: Option<Control<'a>>,
    is_overloaded: bool,
    outages: Vec<StepErrors>,
}

struct Side<'a> {
    cell: &'a CellMeasurements,
    paths: Paths,
    /// See [`losses`].
    losses: BTreeMap<String, bool>,
}

impl<'a> Side<'a> {
    fn new(cell: &'a CellMeasurements) -> Self {
        let paths = Paths::of(cell);
        Self { losses: losses(cell, &paths), cell, paths }
    }

    fn count(&self, path: &str) -> Option<u64> {
        match self.paths.get(path)? {
            Value::Count(count) if self.cell.rounds.is_empty() => Some(count),
            Value::Count(_) => Number::at(path, self.cell)?.value.map(to_count),
            _ => None,
        }
    }

    /// Returns the count at `path` with its total, if it has one.
    fn share(&self, path: &str) -> Option<Share> {
        let count = self.count(path)?;
        let of = total_paths(path).iter().find_map(|path| self.count(path));
        let of = of.filter(|of| *of >= count && *of > 0)?;
        let step = self.cell.steps.iter().find(|step| belongs_to_step(path, &step.name));
        Some(Share {
            count: count as f64,
            of: of as f64,
            independent: step.map_or(1.0, independent),
        })
    }
}

/// Returns each count of lost data by its path, and whether it shows a loss in any round.
fn losses(cell: &CellMeasurements, paths: &Paths) -> BTreeMap<String, bool> {
    let declared = declared_in(cell);
    let rounds = Vec::from_iter(cell.rounds.iter().flatten().map(Paths::of));
    let mut losses = BTreeMap::new();
    for (path, value) in rounds.iter().chain([paths]).flat_map(Paths::iter) {
        if let Some(count @ Value::Count(_)) = value
            && let Some(is_loss) = shows_loss(&declared, path, &count)
        {
            *losses.entry(path.to_owned()).or_default() |= is_loss;
        }
    }
    losses
}

/// A single run is its only round.
fn highest_round(number: &Number) -> &Number {
    let rounds = number.rounds.iter().flatten();
    rounds.fold(number, |highest, round| if round.value > highest.value { round } else { highest })
}

/// Returns the measurements that arithmetic reads, or else `path` itself.
fn operands(path: &str) -> Vec<String> {
    if is_arithmetic(path)
        && let Ok(arithmetic) = Expression::compile(path)
    {
        return arithmetic.reads().iter().cloned().collect();
    }
    vec![path.to_owned()]
}

/// Whether the measurement at `path` is of the step `name`.
fn belongs_to_step(path: &str, name: &str) -> bool {
    path.strip_prefix(name).is_some_and(|rest| rest.starts_with('.'))
}

/// Returns the effective sample size as a share of the step's requests; 0.1 if unknown.
fn independent(step: &StepMeasurements) -> f64 {
    let of = &step.response.all;
    of.effective_samples
        .filter(|_| of.count > 0)
        .map_or(0.1, |effective| (effective as f64 / of.count as f64).clamp(0.001, 1.0))
}

impl<'a> CellPair<'a> {
    fn select(&self, all: &mut Selection<'a>) {
        let record = self.run.record.cells.iter().find(|cell| cell.id == self.b.cell.cell);
        let remedy = record.and_then(|cell| kab_scenario::model::remedy_of(&cell.axes));
        let headline =
            self.run.headline.as_ref().map(|of| of.value_for(&self.b.cell.system, remedy));
        let mut selected = BTreeSet::from_iter(headline.map(current_path));
        if let Some((path, of)) = headline.zip(self.run.headline.as_ref()) {
            self.add(path, of.what.clone(), Role::Headline, all);
        }
        let (of_a, of_b) = (self.a.cell, self.b.cell);
        let only_a = of_a.steps.iter().filter(|step| of_b.step(&step.name).is_none());
        for step in of_b.steps.iter().chain(only_a) {
            let mut add = |name: &str, what: &str, role: Role| {
                let path = format!("{}.{name}", step.name);
                if selected.insert(path.clone()) {
                    self.add(&path, format!("{what} of step `{}`", step.name), role, all);
                }
            };
            match step.verb {
                StepVerb::Search => add("capacity.passed", "highest rate that passed", Role::Other),
                StepVerb::Load => {
                    for (latency, what) in LATENCIES {
                        for (statistic, label) in STATISTICS.into_iter().chain([MAXIMUM]) {
                            let name = format!("{latency}.{statistic}");
                            add(&name, &format!("{what}, {label},"), Role::Latency);
                        }
                    }
                    LOSSES.iter().for_each(|(name, what)| add(name, what, Role::Other));
                    if is_closed_loop(step) {
                        add("ops.ok", "acknowledged requests", Role::Other);
                    }
                    all.candidates.extend(self.costs(&step.name));
                }
                _ => {}
            }
        }
        for path in BTreeSet::from_iter(self.a.losses.keys().chain(self.b.losses.keys())) {
            let has_none =
                [&self.a, &self.b].iter().all(|side| side.losses.get(path) == Some(&false));
            if !has_none && !selected.contains(path) {
                self.add(path, format!("lost or wrong data, as `{path}`"), Role::Loss, all);
            }
        }
        let outages = self.outages.iter().filter(|before| !may_be_intended(of_b, &before.step));
        all.candidates.extend(outages.map(|before| self.outage(before)));
    }

    fn outage(&self, before: &StepErrors) -> Candidate<'a> {
        let numbers = [before.requests, 0].map(|count| Number {
            text: grouped(count),
            value: Some(count as f64),
            ..Number::default()
        });
        let step = &before.step;
        let what = format!("successful requests of step `{step}`");
        Candidate {
            better: Some(Better::Higher),
            is_direction_assumed: false,
            ..self.candidate(step.clone(), what, false, numbers.into(), NumberKind::Exact)
        }
    }

    /// Adds the number at `path` as a candidate, or the reason why it is none.
    fn add(&self, path: &str, what: String, role: Role, all: &mut Selection<'a>) {
        let (gap, is_lacking_in_b) = match self.numbers(path) {
            [None, None] => return,
            [Some(_), None] => (Gap::OnlyInA, true),
            [None, Some(b)] if b.value > Some(0.0) && self.counts(path) == Some(Counts::Loss) => {
                let a =
                    Number { text: "no data".to_owned(), value: Some(0.0), ..Number::default() };
                return all.candidates.push(self.pair(path, what, role, (a, b)));
            }
            [None, Some(_)] if role == Role::Loss => return,
            [None, Some(_)] => (Gap::OnlyInB, false),
            [Some(a), Some(b)] if is_unfinished_search(path, &a, &b) => {
                (Gap::UnfinishedSearch, b.value < a.value)
            }
            [Some(a), Some(b)] => return all.candidates.push(self.pair(path, what, role, (a, b))),
        };
        let judgement = if !is_lacking_in_b {
            Judgement::Excused(Excuse::NoReference)
        } else if self.excuses(path, role == Role::Headline).is_chance {
            Judgement::Excused(Excuse::Chance)
        } else {
            Judgement::NotTested
        };
        all.not_compared.push(NotCompared {
            run: self.run.name.clone(),
            system: self.b.cell.system.clone(),
            cell: self.b.cell.cell.clone(),
            what,
            measurement: path.to_owned(),
            gap,
            judgement,
        });
    }

    /// Returns true if `path` counts the work that a closed loop got done. Its total is then a result, too.
    fn is_throughput(&self, path: &str) -> bool {
        let counts_work =
            COUNTS_OF_WORK.iter().any(|end| path.ends_with(end)) && !is_arithmetic(path);
        let mut closed = self.b.cell.steps.iter().filter(|step| is_closed_loop(step));
        counts_work
            && closed
                .any(|step| belongs_to_step(path, &step.name) || belongs_to_step(path, "watch"))
    }

    /// Returns the numeric values at `path` in A and in B. If no round of A has a loss, the worst round of B counts,
    /// because a median would hide it.
    fn numbers(&self, path: &str) -> [Option<Number>; 2] {
        let [a, b] = [&self.a, &self.b].map(|side| {
            Number::in_paths(&side.paths, path, side.cell).filter(|number| number.value.is_some())
        });
        let had_none = a.as_ref().is_none_or(|a| highest_round(a).value == Some(0.0));
        if had_none && matches!(self.counts(path), Some(Counts::Loss | Counts::LossOrDelay)) {
            return [a, b.map(|b| highest_round(&b).clone())];
        }
        [a, b]
    }

    fn pair(
        &self,
        path: &str,
        what: String,
        role: Role,
        (mut a, mut b): (Number, Number),
    ) -> Candidate<'a> {
        let is_exact = |step: &crate::measure::step_results::RecordedResults| {
            EXACT_VERBS.contains(&step.verb) && belongs_to_step(path, &step.step)
        };
        let counts = self.a.count(path).zip(self.b.count(path));
        let has_stated_total = role == Role::Headline
            && self.run.headline.as_ref().is_some_and(|headline| headline.of.is_some());
        let kind = if self.b.cell.found.iter().any(is_exact) {
            NumberKind::Exact
        } else if search_of(path).is_some() {
            // Its ends are two tested rates, and no confidence interval.
            NumberKind::Reading(None)
        } else if rounds::has_interval(&a) && rounds::has_interval(&b) {
            NumberKind::Sampled
        } else if role == Role::Latency {
            NumberKind::WithoutInterval
        } else if let Some((in_a, in_b)) = counts
            && self.is_throughput(path)
            && !has_stated_total
        {
            a.text = grouped(in_a);
            b.text = grouped(in_b);
            NumberKind::Reading(Some([in_a as f64, in_b as f64]))
        } else if let Some((a, b)) = self.a.share(path).zip(self.b.share(path)) {
            NumberKind::Share([a, b])
        } else if role == Role::Loss {
            NumberKind::Loss
        } else if has_stated_total && a.unit == Unit::Number {
            // A count, even if arithmetic has computed it.
            NumberKind::Reading(a.value.zip(b.value).map(Into::into))
        } else {
            NumberKind::Reading(counts.map(|(a, b)| [a as f64, b as f64]))
        };
        self.candidate(path.to_owned(), what, role == Role::Headline, (a, b), kind)
    }

    /// Returns what the measurement at `path` counts, or the most serious of what the operands of arithmetic count.
    fn counts(&self, path: &str) -> Option<Counts> {
        operands(path).iter().filter_map(|operand| self.declared.counts(operand)).min()
    }

    /// Nothing excuses a loss, or any number of a step that has stopped working.
    fn excuses(&self, path: &str, is_headline: bool) -> Excuses {
        let operands = operands(path);
        let reads = |step: &str| operands.iter().any(|operand| step_of(operand) == step);
        let is_about_data = self.counts(path).is_some_and(|counts| counts != Counts::CpuTime);
        if is_about_data || self.outages.iter().any(|outage| reads(&outage.step)) {
            return Excuses::default();
        }
        let first_claim = self.run.claims.iter().find(|claim| !claim.control);
        let is_of_chance_claim = is_headline && first_claim.is_some_and(|claim| claim.chance);
        let is_of_chance_step =
            |operand: &String| self.run.chance_steps.iter().any(|step| step == step_of(operand));
        Excuses {
            slowdowns: self.slowdowns.clone(),
            is_chance: is_of_chance_claim || operands.iter().all(is_of_chance_step),
            is_cell_overloaded: self.is_overloaded,
        }
    }

    fn candidate(
        &self,
        path: String,
        what: String,
        headline: bool,
        (a, b): (Number, Number),
        kind: NumberKind,
    ) -> Candidate<'a> {
        let control_ratio = self.control.as_ref().and_then(|control| control.ratio(&path));
        let stated = if headline {
            self.run.headline.as_ref().and_then(|headline| headline.better)
        } else {
            None
        };
        let measured = if self.is_throughput(&path) {
            Some(Better::Higher)
        } else {
            self.declared.better(&path)
        };
        let known = stated.or(measured);
        Candidate {
            better: known.or_else(|| assumed_better(&path)),
            is_direction_assumed: known.is_none(),
            counts: self.counts(&path),
            step_had_loss: self
                .a
                .losses
                .iter()
                .any(|(own, is_loss)| *is_loss && step_of(own) == step_of(&path)),
            excuses: self.excuses(&path, headline),
            run: &self.run.name,
            of: self.b.cell,
            path,
            what,
            headline,
            a,
            b,
            kind,
            control_ratio,
        }
    }

    /// Pairs the costs per acknowledged request of `step`.
    fn costs(&self, step: &str) -> Vec<Candidate<'a>> {
        let ok =
            |of: &Side<'_>| of.count(&format!("{step}.ops.ok")).filter(|ok| *ok >= MIN_REQUESTS);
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
            let (kind, what) =
                (NumberKind::Reading(Some(counts)), format!("{what} of step `{step}`"));
            let mut candidate = self.candidate(path, what, false, numbers, kind);
            // Request counts do not depend on the machine.
            candidate.excuses.slowdowns.clear();
            all.push(Candidate {
                better: Some(Better::Lower),
                is_direction_assumed: false,
                ..candidate
            });
        }
        let cpu = |of: &Side<'_>| match of.paths.get(&format!("{step}.cost.cpu")) {
            Some(Value::Duration(cpu)) => cpu >= MIN_CPU,
            _ => false,
        };
        if cpu(&self.a) && cpu(&self.b) {
            let what = format!("CPU time per acknowledged request of step `{step}`");
            let path = format!("{step}.{CPU_PER_REQUEST}");
            if let [Some(a), Some(b)] = self.numbers(&path) {
                all.push(self.pair(&path, what, Role::Other, (a, b)));
            }
        }
        all
    }
}
