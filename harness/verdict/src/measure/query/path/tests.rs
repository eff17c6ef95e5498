//! Tests that every name that claims can use gets a value from the measurements.

use kab_scenario::measure::PROBE as OF_PROBE;
use schemars::{JsonSchema, schema_for};
use serde::de::DeserializeOwned;
use serde_json::Map;

use super::*;
use crate::measure::measurements::Metered;
use crate::measure::requests::RequestSummary;
use crate::measure::watch::{Guarantee, Watch};

/// Builds a `T` from its schema, with every field present and non-zero.
fn complete<T: JsonSchema + DeserializeOwned>() -> T {
    let schema = json!(schema_for!(T));
    serde_json::from_value(example(&schema, &schema)).unwrap()
}

/// Returns an example value for `schema`, and resolves references in `root`.
fn example(schema: &Json, root: &Json) -> Json {
    if let Some(path) = schema["$ref"].as_str() {
        return example(root.pointer(&path[1..]).unwrap(), root);
    }
    let of = |value: &Json| example(value, root);
    if let Some(any) =
        ["anyOf", "oneOf", "allOf"].into_iter().find_map(|key| schema[key].as_array())
    {
        return of(&any[0]);
    }
    if let Some(value) = schema.get("const").or_else(|| schema["enum"].get(0)) {
        return value.clone();
    }
    // Durations have a schema without a type.
    if schema.get("type").is_none() && schema.get("properties").is_none() {
        return json!({ "secs": 1, "nanos": 0 });
    }
    let kind = schema["type"].as_str().or_else(|| schema["type"][0].as_str());
    match kind.unwrap_or("object") {
        "integer" => 1.into(),
        "number" => 1.5.into(),
        "boolean" => true.into(),
        "array" => match schema["prefixItems"].as_array() {
            Some(tuple) => tuple.iter().map(of).collect(),
            None => [of(&schema["items"])].into_iter().collect(),
        },
        "string" => match schema["format"].as_str() {
            Some("date-time") => "2026-01-01T00:00:00Z".into(),
            // Also valid as an operation id.
            _ => "00000000000000010000000000000001".into(),
        },
        _ => {
            let fields = schema["properties"].as_object().into_iter().flatten();
            fields.map(|(name, field)| (name.clone(), of(field))).collect::<Map<_, _>>().into()
        }
    }
}

/// The names below `prefix` that have no value.
fn absent(paths: &Paths, prefix: &str) -> Vec<String> {
    let absent = paths.iter().filter(|(path, value)| path.starts_with(prefix) && value.is_none());
    absent.map(|(path, _)| path.to_owned()).collect()
}

/// Replaces `parts` with one copy of its first element for each of `names`.
fn named<T: Clone>(parts: &mut Vec<T>, names: &[&str], set: fn(&mut T, &str)) {
    let part = parts[0].clone();
    *parts = names.iter().map(|_| part.clone()).collect();
    parts.iter_mut().zip(names).for_each(|(part, name)| set(part, name));
}

fn complete_step(verb: &str) -> StepMeasurements {
    let mut step: StepMeasurements = complete();
    (step.name, step.verb) = ("a".to_owned(), verb.into());
    step.rate = step
        .rate
        .map(|rate| crate::measure::operations::outcome::RateOfOps { closed: false, ..rate });
    let names = |part: &mut crate::measure::operations::waterfall::Segment, name: &str| {
        part.name = name.to_owned();
    };
    let waterfall = step.waterfall.as_mut().unwrap();
    named(
        &mut waterfall.acknowledgement.segments,
        &crate::measure::operations::waterfall::ACKNOWLEDGEMENT,
        names,
    );
    named(
        &mut waterfall.delivery.segments,
        &crate::measure::operations::waterfall::DELIVERY,
        names,
    );
    named(
        &mut step.apiserver.as_mut().unwrap().segments,
        &crate::measure::operations::apiserver_time::PARTS,
        names,
    );
    let kind = step.kinds[0].clone();
    let kinds = kab_evidence::oplog::OpKind::ALL;
    step.kinds = kinds
        .map(|of| crate::measure::operations::kinds::KindMeasurements { kind: of, ..kind.clone() })
        .into();
    step
}

#[test]
fn every_name_of_a_step_has_a_value_if_all_was_measured() {
    for verb in ["load", "seed", "search"] {
        let mut paths = Paths::default();
        paths.step(&complete_step(verb));
        assert!(paths.iter().count() > 5);
        assert_eq!(absent(&paths, ""), Vec::<String>::new(), "{verb}");
    }
}

#[test]
fn every_name_of_a_cell_has_a_value_if_all_was_measured() {
    let mut cell: CellMeasurements = complete();
    cell.system = "naive".to_owned();
    // These have a test of their own.
    cell.steps.clear();
    // A step without watchers has counts, but no times.
    cell.without_watchers.clear();
    cell.died = kab_evidence::process::KINDS.map(|kind| (kind.to_owned(), 1)).into();
    let watch: &mut Watch = cell.watch.as_mut().unwrap();
    watch.rollback = None;
    watch.groups[0].client = WatchClient::Raw;
    watch.groups[0].step = "w".to_owned();
    let result = watch.guarantees[0].clone();
    watch.guarantees = Guarantee::ALL
        .map(|guarantee| crate::measure::watch::GuaranteeResult { guarantee, ..result.clone() })
        .into();
    let attempt: &mut RequestSummary = &mut cell.attempts[0];
    attempt.step = "r".to_owned();
    let metered: &mut Metered = &mut cell.metered[0];
    metered.step = "r".to_owned();
    let paths = Paths::of(&cell);
    // A selected value has only one of these types.
    let selected = ["r.value", "r.number", "r.count"];
    let absent = absent(&paths, "").into_iter().filter(|name| !selected.contains(&name.as_str()));
    assert_eq!(absent.collect::<Vec<_>>(), Vec::<String>::new());
    assert!(paths.is_group("r.cost") && paths.is_group("w.lag") && paths.is_group("watch.across"));
    let has = |verb: &str, name: &str| measured(verb).unwrap().get(name).is_some();
    assert!(has("subscribe", "lag") && has("search", "capacity"));
}

#[test]
fn an_objective_may_name_only_what_is_measured_of_a_probe() {
    let probe = StepMeasurements { name: "a@1.5#1".into(), ..StepMeasurements::default() };
    let measured = Paths::unprefixed(&probe);
    let mut of_probe = Paths::default();
    of_probe.put("x", OF_PROBE, None);
    for (name, _) in of_probe.iter() {
        let name = name.trim_start_matches("x.");
        assert!(measured.is_measurement(name), "{name}");
    }
}

#[test]
fn without_evidence_only_the_run_itself_has_a_value() {
    let paths = Paths::of(&CellMeasurements::default());
    let known = |(path, value): (&str, Option<Value>)| path == "run.valid" || value.is_none();
    assert!(paths.iter().all(known));
}

#[test]
fn lost_has_no_value_if_no_event_was_expected() {
    let cell = CellMeasurements { watch: Some(Watch::default()), ..CellMeasurements::default() };
    let paths = Paths::of(&cell);
    assert_eq!(paths.get("watch.lost"), None);
    assert_eq!(paths.get("watch.expected"), Some(Value::Count(0)));
    assert_eq!(paths.get("watch.ordered"), None);
}

#[test]
fn a_search_in_which_no_rate_failed_has_no_upper_limit() {
    let mut step = complete_step("search");
    let found = &mut step.capacity.as_mut().unwrap().found;
    (found.failed, found.ceiling) = (None, None);
    let paths = Paths::unprefixed(&step);
    for name in ["capacity.failed", "capacity.broke"] {
        assert_eq!(paths.get(name), Some(Value::PerSecond(f64::INFINITY)));
    }
}

#[test]
fn old_names_have_the_value_of_the_new_ones() {
    let paths = Paths::unprefixed(&complete_step("load"));
    assert!(paths.get("ops.dropped").is_some());
    assert_eq!(paths.get("ops.dropped"), paths.get("ops.missed"));
    let search = Paths::unprefixed(&complete_step("search"));
    assert!(search.get("capacity.passed").is_some());
    assert_eq!(search.get("capacity.passed"), search.get("capacity.held"));
}
