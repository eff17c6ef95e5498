//! Looks up measurements by the dotted paths that claims use: `write.delivery.lag.p99`.
//!
//! An unknown name is an error in the claim; a known name without a value is `no data`. Values come
//! from the JSON form of the types in `view`. Names and units come from the schemas of the same types,
//! by way of the table in [`kab_scenario::measure`] that `names` generates.

#[cfg(test)]
mod names;
mod tree;
mod view;

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::kinds::StepVerb;
use kab_evidence::watch::WatchClient;
use kab_scenario::measure::{Kind, ROOTS};
use kab_scenario::measured;
use kab_scenario::renamed::recorded_path;
use serde_json::{Value as Json, json};

use crate::measure::measurements::{CellMeasurements, StepMeasurements};
use crate::measure::query::interval_end::IntervalEnd;
use crate::measure::step_results::RecordedResults;
use crate::measure::watch::Streams;
use crate::values::value::{Nanos, Value};
use tree::Tree;

/// Measurements by path. A path without a value was not measured.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Paths(BTreeMap<String, Option<Value>>);

impl Paths {
    /// Every measurement of `cell`.
    pub fn of(cell: &CellMeasurements) -> Self {
        Self::of_steps(cell, &|_| true)
    }

    /// Leaves out the steps whose name is in none of `texts`, because each step has hundreds of paths.
    pub(crate) fn named_in(cell: &CellMeasurements, texts: &[&str]) -> Self {
        Self::of_steps(cell, &|step| texts.iter().any(|text| text.contains(step)))
    }

    fn of_steps(cell: &CellMeasurements, is_wanted: &dyn Fn(&str) -> bool) -> Self {
        let mut paths = Self::default();
        let roots = json!(view::Roots::new(cell));
        for (root, kind) in ROOTS {
            paths.put(root, kind, roots.get(root));
        }
        let groups = cell.watch.iter().flat_map(|all| all.groups.iter().map(move |one| (all, one)));
        // Informers belong to the system, and not to a step.
        for (all, group) in groups
            .filter(|(_, group)| group.client != WatchClient::Informer && is_wanted(&group.step))
        {
            paths.verb(&group.step, &StepVerb::Subscribe, &json!(view::Watchers::new(all, group)));
        }
        for step in cell.without_watchers.iter().filter(|step| is_wanted(step)) {
            paths.verb(step, &StepVerb::Subscribe, &json!(Streams::default()));
        }
        // Probes are measured by their search; claims cannot name them.
        for step in
            cell.steps.iter().filter(|step| step.verb != StepVerb::Probe && is_wanted(&step.name))
        {
            paths.step(step);
        }
        for of in cell.attempts.iter().filter(|attempts| is_wanted(&attempts.step)) {
            let all = view::WithResources::new(view::Request::new(of), cell, &of.step);
            paths.verb(&of.step, &StepVerb::Request, &json!(all));
        }
        for of in cell.histories.iter().filter(|history| is_wanted(&history.step)) {
            paths.verb(&of.step, &StepVerb::History, &json!(view::History::new(of)));
        }
        for of in cell.found.iter().filter(|found| is_wanted(&found.step)) {
            let all = view::WithResources::new(&of.results, cell, &of.step);
            paths.verb(&of.step, &of.verb, &json!(all));
        }
        paths
    }

    /// Collects the measurements of `step` without the step's name as a prefix, as search
    /// objectives read them.
    pub fn unprefixed(step: &StepMeasurements) -> Self {
        let mut named = Self::default();
        named.step(step);
        let prefix = format!("{}.", step.name);
        let bare = named.0.into_iter();
        Self(
            bare.filter_map(|(path, value)| Some((path.strip_prefix(&prefix)?.to_owned(), value)))
                .collect(),
        )
    }

    /// Adds the measurements of a step that sends operations.
    fn step(&mut self, step: &StepMeasurements) {
        if step.verb != StepVerb::Search {
            return self.verb(&step.name, &StepVerb::Load, &json!(view::Step::new(step)));
        }
        self.verb(&step.name, &StepVerb::Search, &json!(view::Search::new(step)));
        if step.capacity.as_ref().is_some_and(view::never_failed) {
            let limit = Value::PerSecond(f64::INFINITY);
            let path = format!("{}.capacity.failed", step.name);
            self.0.extend([(recorded_path(&path), Some(limit.clone())), (path, Some(limit))]);
        }
    }

    /// Adds the measurements that `verb` defines.
    fn verb(&mut self, step: &str, verb: &StepVerb, json: &Json) {
        if let Some(kind) = measured(verb.name()) {
            self.put(step, kind, Some(json));
        }
    }

    /// Adds every path that `kind` defines below `path`, with its value from `json`.
    fn put(&mut self, path: &str, kind: Kind, json: Option<&Json>) {
        let below = |name: &str| format!("{path}.{name}");
        let entries = || json.and_then(Json::as_object).into_iter().flatten();
        match kind {
            Kind::Group(fields) => fields.iter().for_each(|&(name, field)| {
                let now = if let Kind::Old(now) = field { now } else { name };
                // A renamed field is stored under its old name.
                let old = fields.iter().filter(|(_, other)| *other == Kind::Old(now));
                let mut keys = [now].into_iter().chain(old.map(|(old, _)| *old));
                let value = json.and_then(|json| keys.find_map(|key| json.get(key)));
                self.put(&below(name), kind.get(now).unwrap_or(field), value);
            }),
            Kind::Each(fields) => entries().for_each(|(name, json)| {
                self.put(&below(name), Kind::Group(fields), Some(json));
            }),
            Kind::Open => entries().for_each(|(name, json)| {
                let kind = match json {
                    Json::Object(_) => Kind::Open,
                    Json::Bool(_) => Kind::Bool,
                    Json::Number(n) if n.is_u64() => Kind::Int,
                    Json::Number(_) => Kind::Double,
                    _ => Kind::Text,
                };
                self.put(&below(name), kind, Some(json));
            }),
            _ => drop(self.0.insert(path.to_owned(), json.and_then(|json| value(kind, json)))),
        }
    }

    /// The value at `path`; none if nothing was measured there.
    pub fn get(&self, path: &str) -> Option<Value> {
        match self.0.get(path) {
            Some(value) => value.clone(),
            // If operations were counted, an absent class has the count 0.
            None => {
                let (step, class) = path.split_once(".classes.")?;
                let counted = self.get(&format!("{step}.ops.sent")).is_some();
                (!class.is_empty() && counted).then_some(Value::Count(0))
            }
        }
    }

    /// Predicts a run `times` as long: the same percentiles, with narrower intervals and bounds.
    pub(crate) fn as_if_longer(&self, times: f64) -> Self {
        let mut longer = self.clone();
        for (path, value) in &mut longer.0 {
            let Some(end) = IntervalEnd::parse(path) else { continue };
            let middle = self.get(&format!("{}.{}", end.group, end.statistic));
            let (Some(Value::Duration(end)), Some(Value::Duration(middle))) = (value, middle)
            else {
                continue;
            };
            let distance = (end.seconds() - middle.seconds()) / times.sqrt();
            *end = Nanos::from_seconds(middle.seconds() + distance);
        }
        longer
    }

    /// Returns a copy in which the duration at `path` is longer by `change`, but not negative.
    pub(crate) fn with_added(&self, path: &str, change: Nanos) -> Self {
        let mut changed = self.clone();
        if let Some(Some(Value::Duration(time))) = changed.0.get_mut(path) {
            time.0 = (time.0 + change.0).max(0);
        }
        changed
    }

    /// Replaces a value, to ask what a claim would say then.
    pub(crate) fn set(&mut self, path: &str, value: Option<Value>) {
        self.0.insert(path.to_owned(), value);
    }

    /// Whether `path` names a measurement, with or without a value.
    pub fn is_measurement(&self, path: &str) -> bool {
        self.0.contains_key(path) || path.contains(".classes.")
    }

    /// Whether `path` names a group of measurements.
    pub fn is_group(&self, path: &str) -> bool {
        let below = format!("{path}.");
        self.0.keys().any(|name| name.starts_with(&below))
    }

    /// All paths, with or without a value.
    pub fn iter(&self) -> impl Iterator<Item = (&str, Option<Value>)> {
        self.0.iter().map(|(path, value)| (path.as_str(), value.clone()))
    }

    /// Returns the CEL variables with which the paths in `reads` start, each as a nested map.
    pub fn to_cel(&self, reads: &BTreeSet<String>) -> Vec<(String, cel::Value)> {
        let variables: BTreeSet<_> =
            reads.iter().filter_map(|path| path.split('.').next()).collect();
        let stored = variables.into_iter().flat_map(|variable| {
            let paths = self.0.range(variable.to_owned()..).map(|(path, _)| path);
            paths.take_while(move |path| path.starts_with(variable))
        });
        let mut root = Tree::default();
        // `reads` can have paths that only `get` resolves, such as classes with the count 0.
        for path in stored.chain(reads) {
            if let Some(value) = self.get(path) {
                root.insert(path, value);
            }
        }
        root.branches()
    }
}

impl RecordedResults {
    /// Returns the name of each result, and its value formatted with its unit.
    pub fn formatted(&self) -> Vec<(String, String)> {
        let prefix = format!("{}.", self.step);
        let mut paths = Paths::default();
        paths.verb(&self.step, &self.verb, &json!(self.results));
        let formatted = paths.iter().filter_map(|(path, value)| {
            Some((path.strip_prefix(&prefix)?.to_owned(), value?.exact()))
        });
        formatted.collect()
    }
}

/// Converts `json` to a value of `kind`. Durations are in nanoseconds.
fn value(kind: Kind, json: &Json) -> Option<Value> {
    Some(match kind {
        Kind::Int => Value::Count(json.as_u64()?),
        Kind::Samples => Value::Count(json.as_u64().filter(|samples| *samples > 0)?),
        Kind::Bytes => Value::Bytes(json.as_i64()?),
        Kind::Double => Value::Number(json.as_f64()?),
        Kind::Share => Value::Ratio(json.as_f64()?),
        Kind::Rate => Value::PerSecond(json.as_f64()?),
        Kind::Cores => Value::Cores(json.as_f64()?),
        Kind::Duration => Value::Duration(Nanos(json.as_i64()?)),
        Kind::Bool => Value::Flag(json.as_bool()?),
        Kind::Text => Value::Text(json.as_str()?.to_owned()),
        Kind::Group(_)
        | Kind::Each(_)
        | Kind::Open
        | Kind::Old(_)
        | Kind::Directed(..)
        | Kind::Counting(..) => {
            return None;
        }
    })
}

#[cfg(test)]
mod tests;
