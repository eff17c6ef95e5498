//! Selects the numbers to compare between two runs: the headline number, and each load's latencies,
//! losses and cost per request.

use kab_evidence::kinds::StepVerb;
use kab_scenario::measure::{assumed_better, is_arithmetic};
use kab_scenario::model::Better;

use super::control::{CPU_PER_REQUEST, Control, margin};
use super::machine::{MAX_FACTOR, RunCell, Slowdown, cpu_slowdown, explanation, slowdowns};
use super::noise::{NumberKind, RUN_VARIATION, Share, changed, differ_by_factor, large_factor};
use super::overload::is_overloaded;
use super::{ComparedNumber, Gap, NotCompared, NumberChange, Trend, rounds};
use crate::findings::results::RunResults;
use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::query::number::{Number, Unit, search_of, total_paths};
use crate::measure::query::path::Paths;
use crate::measure::step_setup::declared;
use crate::values::value::{Nanos, Value, grouped, significant, to_count};

const LATENCIES: [(&str, &str); 2] =
    [("response", "response time"), ("delivery.lag", "delivery latency")];
const STATISTICS: [(&str, &str); 3] = [("p50", "median"), ("mean", "mean"), ("p99", "p99")];
/// A stall that delays less than 1 % of a long load shows only here.
const MAXIMUM: (&str, &str) = ("max", "maximum");
const LOSSES: [(&str, &str); 6] = [
    ("ops.failed", "failed requests"),
    ("ops.indeterminate", "requests with unknown outcome"),
    ("ops.missed", "dropped requests"),
    ("delivery.lost", "lost notifications"),
    ("delivery.duplicated", "duplicate notifications"),
    ("stored.missing", "missing objects"),
];
/// The ends of the paths that count even in a step with `chance: true`.
const DAMAGE: [&str; 3] = [".lost", ".duplicated", ".missing"];
/// Counts that are compared for each acknowledged request: they hardly depend on the machine.
const REQUESTS: [(&str, &str); 2] = [
    ("server.etcdRequests.count", "requests to etcd per request"),
    ("server.requests.total", "API server requests per request"),
];

/// Costs per request need at least this many acknowledged requests.
const MIN_REQUESTS: u64 = 50;
/// CPU time per request needs this total, because the kernel counts in steps of 10 ms.
const MIN_CPU: Nanos = Nanos(1_000_000_000);

/// One hiccup of the machine decides a maximum, so it must change by this many seconds.
const MIN_CHANGE_OF_MAXIMUM: f64 = 0.1;

/// Verbs whose results do not depend on time.
const EXACT_VERBS: [StepVerb; 2] = [StepVerb::Boundary, StepVerb::Access];

/// The ends of the paths that rise with the number of requests.
const COUNTS_OF_WORK: [&str; 6] =
    [".ops.ok", ".ops.sent", ".ops.scheduled", ".delivered", ".present", ".announced"];

/// A number that both runs have.
pub(super) struct Candidate<'a> {
    run: &'a str,
    of: &'a CellMeasurements,
    path: String,
    what: String,
    headline: bool,
    a: Number,
    b: Number,
    kind: NumberKind,
    /// `None` if not even a guess is possible.
    better: Option<Better>,
    /// Whether neither the scenario nor the measurement gives `better`.
    is_direction_assumed: bool,
    slowdowns: Vec<Slowdown>,
    control_ratio: Option<f64>,
    /// Whether chance decides the number, as it decides the claim or step that it belongs to.
    is_chance: bool,
    is_cell_overloaded: bool,
}

impl Candidate<'_> {
    /// Returns the names of the run and of the system under test that the number belongs to.
    pub fn run_and_system(&self) -> (&str, &str) {
        (self.run, &self.of.system)
    }

    pub fn values(&self) -> ComparedNumber {
        ComparedNumber {
            run: self.run.to_owned(),
            system: self.of.system.clone(),
            cell: self.of.cell.clone(),
            what: self.what.clone(),
            a: self.a.clone(),
            b: self.b.clone(),
        }
    }

    /// Returns the change if it exceeds noise. `all` is the total number of comparisons.
    pub fn change(mut self, all: usize) -> Option<NumberChange> {
        let (a, b) = (self.a.value?, self.b.value?);
        if self.b.unit == Unit::Seconds
            && self.path.rsplit('.').next() == Some("max")
            && (a - b).abs() < MIN_CHANGE_OF_MAXIMUM
        {
            return None;
        }
        if self.overload_explains(a, b) {
            return None;
        }
        let large = self.large_factor(a, b);
        let has_changed = large.is_some() || self.differs_from(&self.a, all);
        let factor = large.or_else(|| self.factor_of_reading(a, b));
        self.slowdowns
            .retain(|slowdown| factor.is_none_or(|factor| slowdown.explains_factor(factor)));
        self.slowdowns
            .retain(|slowdown| slowdown.explains_limit() || search_of(&self.path).is_none());
        // On the same machine, a control that became faster is no regression of this cell.
        let control_ratio = self.control_ratio.filter(|ratio| {
            (has_changed || self.slowdowns.contains(&Slowdown::OtherMachine))
                && self.is_worse_than_control(*ratio, all)
        });
        let trend = if control_ratio.is_some() {
            let is_cpu_time = self.path.ends_with(CPU_PER_REQUEST);
            self.slowdowns.retain(|slowdown| slowdown.causes_waiting() && !is_cpu_time);
            Trend::Worse
        } else if has_changed && !self.matches_cpu_speed(a, b) {
            trend(self.better, a, b)
        } else {
            return None;
        };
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
            control_ratio,
            trend: if self.is_chance { Trend::Changed } else { trend },
            machine: match self.kind {
                NumberKind::Exact => None,
                _ => explanation(&self.slowdowns, trend),
            },
        })
    }

    /// Returns what the comparison of this number cannot show.
    pub fn gap(&self, all: usize) -> Option<NotCompared> {
        let (a, b) = (self.a.value?, self.b.value?);
        let has_changed = self.large_factor(a, b).is_some() || self.differs_from(&self.a, all);
        let lacks_interval =
            self.kind == NumberKind::WithoutInterval && !self.path.ends_with(".max");
        let has_enough_rounds = rounds::are_enough(&self.path, &self.a, &self.b);
        let medians_differ = if lacks_interval {
            differ_by_factor(a, b, RUN_VARIATION)
        } else {
            self.is_time_of_rounds() && rounds::medians_differ(&self.a, &self.b, all)
        };
        let gap = match has_changed {
            true if self.overload_explains(a, b) => Gap::Overload,
            true if self.matches_cpu_speed(a, b) => Gap::CpuSpeed,
            true if self.better.is_none() => Gap::NoDirection,
            true if self.is_direction_assumed => Gap::AssumedDirection,
            false if lacks_interval && !has_enough_rounds => Gap::NoInterval,
            false if medians_differ => Gap::RoundsVary,
            _ => return None,
        };
        Some(NotCompared {
            run: self.run.to_owned(),
            system: self.of.system.clone(),
            cell: self.of.cell.clone(),
            what: self.what.clone(),
            measurement: self.path.clone(),
            gap,
        })
    }

    fn is_time_of_rounds(&self) -> bool {
        matches!(self.kind, NumberKind::Sampled | NumberKind::WithoutInterval)
            && !(self.a.rounds.is_empty() && self.b.rounds.is_empty())
    }

    /// Returns true if B differs from `earlier` by more than noise.
    fn differs_from(&self, earlier: &Number, all: usize) -> bool {
        if self.is_time_of_rounds() {
            rounds::have_changed(&self.path, earlier, &self.b, all)
        } else {
            changed(self.kind, earlier, &self.b, all)
        }
    }

    fn large_factor(&self, a: f64, b: f64) -> Option<f64> {
        let has_rule = self.b.unit == Unit::Seconds || matches!(self.kind, NumberKind::Share(_));
        if has_rule { large_factor(self.kind, &self.path, a, b) } else { None }
    }

    /// A slower machine cannot change a throughput or a cost by more than it can lengthen a time.
    fn factor_of_reading(&self, a: f64, b: f64) -> Option<f64> {
        matches!(self.kind, NumberKind::Reading(_)).then(|| a.max(b) / a.min(b))
    }

    fn overload_explains(&self, a: f64, b: f64) -> bool {
        self.is_cell_overloaded
            && self.b.unit == Unit::Seconds
            && !differ_by_factor(a, b, MAX_FACTOR)
    }

    fn matches_cpu_speed(&self, a: f64, b: f64) -> bool {
        let matches = |longer: f64| !differ_by_factor(a * longer, b, RUN_VARIATION);
        self.b.unit == Unit::Seconds && cpu_slowdown(&self.slowdowns).is_some_and(matches)
    }

    /// Compares B with what it would be if it had changed by `ratio`, as the control did.
    fn is_worse_than_control(&self, ratio: f64, all: usize) -> bool {
        let expected = scaled(&self.a, ratio);
        let is_worse = |(expected, b): (f64, f64)| {
            trend(self.better, expected, b) == Trend::Worse
                && differ_by_factor(expected, b, margin(&self.path))
        };
        let Some(values) = expected.value.zip(self.b.value) else { return false };
        is_worse(values)
            && (self.large_factor(values.0, values.1).is_some()
                || self.differs_from(&expected, all))
    }
}

fn scaled(number: &Number, factor: f64) -> Number {
    Number {
        value: number.value.map(|value| value * factor),
        ends: number.ends.map(|(low, high)| (low * factor, high * factor)),
        rounds: number.rounds.iter().map(|round| Some(scaled(round.as_ref()?, factor))).collect(),
        ..Number::default()
    }
}

fn trend(better: Option<Better>, a: f64, b: f64) -> Trend {
    match (better, b > a) {
        (None | Some(Better::Neither), _) => Trend::Changed,
        (Some(Better::Higher), true) | (Some(Better::Lower), false) => Trend::Better,
        _ => Trend::Worse,
    }
}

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
            let control = Control::of(&of_b.cell, a, b);
            let pair = CellPair::new(b, (&a.record, of_a), (&b.record, of_b), control);
            CellPair { is_overloaded: is_overloaded(a, of_a), ..pair }.select(all);
        }
    }
}

/// Why a number is compared.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Headline,
    /// A statistic of the times of a load.
    Latency,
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
    slowdowns: Vec<Slowdown>,
    control: Option<Control<'a>>,
    is_overloaded: bool,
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

pub(super) fn is_closed_loop(step: &StepMeasurements) -> bool {
    step.rate.as_ref().is_some_and(|rate| rate.closed)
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
    fn new(
        run: &'a RunResults,
        a: RunCell<'a>,
        b: RunCell<'a>,
        control: Option<Control<'a>>,
    ) -> Self {
        let slowdowns = slowdowns(a, b);
        Self { run, a: Side::new(a.1), b: Side::new(b.1), slowdowns, control, is_overloaded: false }
    }

    fn select(&self, all: &mut Selection<'a>) {
        let record = self.run.record.cells.iter().find(|cell| cell.id == self.b.cell.cell);
        let remedy = record.and_then(|cell| kab_scenario::model::remedy_of(&cell.axes));
        let headline =
            self.run.headline.as_ref().map(|of| of.value_for(&self.b.cell.system, remedy));
        if let Some((path, of)) = headline.zip(self.run.headline.as_ref()) {
            self.add(path, of.what.clone(), Role::Headline, all);
        }
        let (of_a, of_b) = (self.a.cell, self.b.cell);
        let only_a = of_a.steps.iter().filter(|step| of_b.step(&step.name).is_none());
        for step in of_b.steps.iter().chain(only_a) {
            let mut add = |name: &str, what: &str, role: Role| {
                let path = format!("{}.{name}", step.name);
                if headline != Some(path.as_str()) {
                    self.add(&path, format!("{what} of step `{}`", step.name), role, all);
                }
            };
            match step.verb {
                StepVerb::Search => add("capacity.held", "highest rate that passed", Role::Other),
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
    }

    /// Adds the number at `path` as a candidate, or the reason why it is none.
    fn add(&self, path: &str, what: String, role: Role, all: &mut Selection<'a>) {
        let gap = match self.numbers(path) {
            [None, None] => return,
            [Some(_), None] => Gap::OnlyInA,
            [None, Some(_)] => Gap::OnlyInB,
            [Some(a), Some(b)] if is_unfinished_search(path, &a, &b) => Gap::UnfinishedSearch,
            [Some(a), Some(b)] => return all.candidates.push(self.pair(path, what, role, (a, b))),
        };
        all.not_compared.push(NotCompared {
            run: self.run.name.clone(),
            system: self.b.cell.system.clone(),
            cell: self.b.cell.cell.clone(),
            what,
            measurement: path.to_owned(),
            gap,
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

    /// Returns the numeric values at `path` in A and in B.
    fn numbers(&self, path: &str) -> [Option<Number>; 2] {
        [&self.a, &self.b].map(|side| {
            Number::in_paths(&side.paths, path, side.cell).filter(|number| number.value.is_some())
        })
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
        } else if has_stated_total && a.unit == Unit::Number {
            // A count, even if arithmetic has computed it.
            NumberKind::Reading(a.value.zip(b.value).map(Into::into))
        } else {
            NumberKind::Reading(counts.map(|(a, b)| [a as f64, b as f64]))
        };
        self.candidate(path.to_owned(), what, role == Role::Headline, (a, b), kind)
    }

    fn is_chance(&self, path: &str, is_headline: bool) -> bool {
        let first_claim = self.run.claims.iter().find(|claim| !claim.control);
        if is_headline && first_claim.is_some_and(|claim| claim.chance) {
            return true;
        }
        let is_about_data = DAMAGE.iter().any(|end| path.ends_with(end));
        !is_about_data && self.run.chance_steps.iter().any(|step| belongs_to_step(path, step))
    }

    fn candidate(
        &self,
        path: String,
        what: String,
        headline: bool,
        (a, b): (Number, Number),
        kind: NumberKind,
    ) -> Candidate<'a> {
        let (run, slowdowns) = (&self.run.name, self.slowdowns.clone());
        let control_ratio = self.control.as_ref().and_then(|control| control.ratio(&path));
        let is_chance = self.is_chance(&path, headline);
        let stated = if headline {
            self.run.headline.as_ref().and_then(|headline| headline.better)
        } else {
            None
        };
        let measured = if self.is_throughput(&path) {
            Some(Better::Higher)
        } else {
            declared(&self.run.record).better(&path)
        };
        let known = stated.or(measured);
        Candidate {
            better: known.or_else(|| assumed_better(&path)),
            is_direction_assumed: known.is_none(),
            run,
            of: self.b.cell,
            path,
            what,
            headline,
            a,
            b,
            kind,
            slowdowns,
            control_ratio,
            is_chance,
            is_cell_overloaded: self.is_overloaded,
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
            // Request counts do not depend on the machine.
            let slowdowns = Vec::new();
            all.push(Candidate {
                slowdowns,
                better: Some(Better::Lower),
                is_direction_assumed: false,
                ..self.candidate(path, what, false, numbers, kind)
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
