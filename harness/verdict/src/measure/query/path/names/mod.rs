//! Derives the names and units of all measurements from the schemas of their types, and tests that the
//! table in `kab-scenario` and the one in the manual are current. `just regenerate` updates both.

mod manual;
mod source;

use std::collections::BTreeMap;
use std::fs;

use kab_evidence::measure::Measure;
use kab_evidence::results::{self, ApplyResults};
use kab_scenario::measure::Kind;
use kab_scenario::model::Better;
use kab_scenario::renamed;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Value as Json, json};

use super::view::{History, Request, Roots, Search, Step, Watchers, WithResources};

/// What the objective of a search can read. Data from other processes is joined only after the run.
const OF_PROBE: [&str; 5] = ["ops", "rate", "response", "service", "lateness"];

type Fields = &'static [(&'static str, Kind)];

struct Names {
    roots: Fields,
    verbs: Fields,
    probe: Kind,
    /// The doc comment of each field. The path of a step's field starts with the verb.
    comments: Comments,
}

type Comments = BTreeMap<String, String>;

fn generator() -> SchemaGenerator {
    SchemaSettings::draft2020_12()
        .with(|settings| settings.inline_subschemas = true)
        .into_generator()
}

fn names() -> Names {
    let mut generator = generator();
    let views = [
        ("load", generator.subschema_for::<Step<'_>>()),
        ("seed", generator.subschema_for::<Step<'_>>()),
        ("search", generator.subschema_for::<Search<'_>>()),
        ("subscribe", generator.subschema_for::<Watchers<'_>>()),
        ("history", generator.subschema_for::<History<'_>>()),
        ("request", generator.subschema_for::<WithResources<'_, Request<'_>>>()),
        ("apply", generator.subschema_for::<WithResources<'_, ApplyResults>>()),
    ];
    let recorded = results::schemas(&mut generator).into_iter();
    let mut recorded: Vec<_> =
        recorded.map(|(verb, schema)| (&*String::from(verb).leak(), schema)).collect();
    recorded.retain(|(verb, _)| views.iter().all(|(with_view, _)| with_view != verb));
    let mut comments = Comments::new();
    let roots = fields("", generator.subschema_for::<Roots<'_>>().as_value(), None, &mut comments);
    let verbs = views.into_iter().chain(recorded).map(|(verb, schema)| {
        let verb = renamed::current(verb);
        (verb, kind(verb, schema.as_value(), None, &mut comments))
    });
    let verbs: Fields = verbs.collect::<Vec<_>>().leak();
    let load = Kind::Group(verbs).get("load").unwrap();
    let probe = Kind::Group(OF_PROBE.map(|name| (name, load.get(name).unwrap())).to_vec().leak());
    Names { roots, verbs, probe, comments }
}

/// The JSON type of `schema`, apart from `null`. An enum has the type of its first variant.
fn type_of(schema: &Json) -> &str {
    let own = schema["type"].as_str().or(schema["type"][0].as_str());
    own.or(schema["oneOf"][0]["type"].as_str()).unwrap_or("any")
}

/// Replaces the `anyOf` of an `Option` with its content.
fn without_option(schema: &Json) -> Json {
    let Some(inner) = schema["anyOf"][0].as_object() else { return schema.clone() };
    let mut merged = inner.clone();
    merged.extend(schema.as_object().unwrap().clone());
    merged.remove("anyOf");
    merged.into()
}

fn texts(list: &Json) -> Vec<&str> {
    list.as_array().into_iter().flatten().map(|text| text.as_str().unwrap()).collect()
}

/// The keys of a map, if they are known: from [`Measure::Keys`], or those of a `ByVariant`.
fn keys(schema: &Json) -> Vec<&str> {
    let of_enum = &schema["propertyNames"];
    let variants = of_enum["oneOf"].as_array().into_iter().flatten().chain([of_enum]);
    let variants =
        variants.flat_map(|one| texts(&one["enum"]).into_iter().chain(one["const"].as_str()));
    texts(&schema["x-keys"]).into_iter().chain(variants).collect()
}

/// Converts the schema of the field at `path`. `unit` is that of the surrounding type.
fn kind(path: &str, schema: &Json, unit: Option<&str>, comments: &mut Comments) -> Kind {
    let unit = schema["x-unit"].as_str().or(unit);
    match (type_of(schema), unit) {
        ("boolean", _) => Kind::Bool,
        ("string", _) => Kind::Text,
        ("integer", None) => Kind::Int,
        ("integer", Some("samples")) => Kind::Samples,
        ("integer", Some("bytes")) => Kind::Bytes,
        ("integer", Some("nanoseconds")) => Kind::Duration,
        ("number", None) => Kind::Double,
        ("number", Some("share")) => Kind::Share,
        ("number", Some("perSecond")) => Kind::Rate,
        ("number", Some("cores")) => Kind::Cores,
        ("object", _) if schema.get("properties").is_some() || !keys(schema).is_empty() => {
            Kind::Group(fields(&format!("{path}."), schema, unit, comments))
        }
        ("object", _) => match &schema["additionalProperties"] {
            values if type_of(values) == "object" => {
                Kind::Each(fields(&format!("{path}.NAME."), values, unit, comments))
            }
            _ => Kind::Open,
        },
        (other, _) => panic!(
            "claims cannot read {path} (type {other}, unit {unit:?}); change its type or its \
             `Measure`, or mark it as `Measure::Hidden`"
        ),
    }
}

/// Converts the fields of a struct, and the known keys of a map.
fn fields(prefix: &str, schema: &Json, unit: Option<&str>, comments: &mut Comments) -> Fields {
    let values = schema.get("additionalProperties").unwrap_or(&schema["unevaluatedProperties"]);
    let own = schema["properties"].as_object().into_iter().flatten();
    let own = own.map(|(name, field)| (name.as_str(), field));
    let mut all: Vec<_> = own.chain(keys(schema).into_iter().map(|key| (key, values))).collect();
    for name in texts(&schema["x-without"]) {
        let at = all.iter().position(|(field, _)| *field == name);
        all.remove(at.unwrap_or_else(|| panic!("there is no {prefix}{name} to leave out")));
    }
    let leaked = |text: &str| -> &'static str { text.to_owned().leak() };
    let mut fields = Vec::new();
    for (stored, field) in all {
        let mut field = without_option(field);
        if field["x-claims"] == false || type_of(&field) == "array" {
            continue;
        }
        let path = renamed::current_path(&format!("{prefix}{stored}"));
        let old_path = renamed::recorded_path(&path);
        let name = leaked(&path[prefix.len()..]);
        let old = (old_path != path).then(|| leaked(&old_path[prefix.len()..]));
        if texts(&schema["x-lower-keys"]).contains(&name) {
            field["x-better"] = json!(Better::Lower);
        } else if field["x-better"].is_null() {
            field["x-better"] = schema["x-better"].clone();
        }
        let mut kind = kind(&path, &field, unit, comments);
        let counts = field.get("x-counts").or(schema.get("x-counts"));
        if let Some(counts) = counts.filter(|_| !matches!(kind, Kind::Group(_))) {
            let counts = serde_json::from_value(counts.clone()).unwrap();
            kind = Kind::Counting(counts, Box::leak(Box::new(kind)));
        } else if kind.is_number()
            && let Ok(better) = serde_json::from_value(field["x-better"].clone())
        {
            kind = Kind::Directed(better, Box::leak(Box::new(kind)));
        }
        fields.push((name, kind));
        fields.extend(old.map(|old| (old, Kind::Old(name))));
        comments.extend(field["description"].as_str().map(|text| (path, text.replace('\n', " "))));
    }
    fields.leak()
}

fn assert_current(file: &str, current: &str) {
    if std::env::var_os("UPDATE").is_some() && fs::read_to_string(file).unwrap() != current {
        fs::write(file, current).unwrap();
    }
    assert!(fs::read_to_string(file).unwrap() == current, "{file} is stale; run `just regenerate`");
}

#[test]
fn scenarios_are_checked_against_the_current_names() {
    assert_current("../scenario/src/measure/names.rs", &source::rust(&names()));
}

#[test]
#[allow(dead_code, reason = "only the schema of the type is used")]
fn a_field_is_a_measurement_with_its_unit_and_its_comment() {
    #[derive(JsonSchema)]
    #[serde(rename_all = "camelCase")]
    struct Results {
        /// Sent twice.
        #[schemars(transform = Measure::Lower)]
        sent_twice: Option<u64>,
        took: Option<crate::Nanos>,
        #[schemars(transform = Measure::Bytes)]
        #[serde(rename = "away")]
        disconnected: u64,
        #[schemars(transform = Measure::Hidden)]
        step: String,
        examples: Vec<String>,
    }
    let mut comments = Comments::new();
    let found = kind("a", generator().subschema_for::<Results>().as_value(), None, &mut comments);
    let expected = &[
        ("sentTwice", Kind::Directed(Better::Lower, &Kind::Int)),
        ("took", Kind::Duration),
        ("disconnected", Kind::Bytes),
        ("away", Kind::Old("disconnected")),
    ];
    assert_eq!(found, Kind::Group(expected));
    assert_eq!(comments["a.sentTwice"], "Sent twice.");
}

#[test]
#[should_panic(expected = "claims cannot read a.size")]
fn a_unit_that_does_not_fit_the_type_is_rejected() {
    kind("a.size", &json!({ "type": "number", "x-unit": "bytes" }), None, &mut Comments::new());
}
