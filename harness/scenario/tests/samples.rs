//! The scenario of `kab init --sample` writes each field of the sample, or kab names the field.

use kab_scenario::init::{Files, Sample, draft};
use kab_scenario::model::{Resource, Verb};
use kab_scenario::{ObjectInFile, Style, load_text};
use proptest::prelude::*;
use serde_json::{Value, json};

/// Includes what YAML or a template could misread.
fn text() -> impl Strategy<Value = String> {
    "(\\{|\\}|\\{text\\}|\\{id\\}|\\{oneOf\\}|NAME|no|null|<<|1e3|0x1|007|[a-c]|[ #:'\"\n\r\t~é-]){0,4}"
}

fn fields(values: impl Strategy<Value = Value>) -> impl Strategy<Value = Value> {
    let name = prop_oneof!["note|hostName|status|[a-c]", text()];
    prop::collection::btree_map(name, values, 1..4).prop_map(Value::from_iter)
}

fn content() -> impl Strategy<Value = Value> {
    let scalar = prop_oneof![
        3 => text().prop_map(Value::from),
        1 => any::<i64>().prop_map(Value::from),
        2 => prop::sample::select(vec![json!(null), json!(true), json!(0.5), json!("red"), json!({})]),
    ];
    fields(scalar.prop_recursive(2, 8, 3, |inner| {
        prop_oneof![prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from), fields(inner)]
    }))
}

/// Returns what kab says about `object`, and what the steps of its scenario would store.
fn copy_of(object: &Value, has_subresource: bool) -> (Sample, Value) {
    let open = "x-kubernetes-preserve-unknown-fields";
    let comment = json!({ "type": "string", "maxLength": 64 });
    let spec = json!({ "type": "object", open: true, "properties": { "comment": comment } });
    let crd = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": { "name": "kites.example.com" },
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": { "plural": "kites", "kind": "Kite" },
            "versions": [{
                "name": "v1", "served": true, "storage": true,
                "subresources": if has_subresource { json!({ "status": {} }) } else { json!({}) },
                "schema": { "openAPIV3Schema": { "type": "object", open: true, "properties": { "spec": spec } } },
            }],
        },
    });
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("crd.yaml"), crd.to_string()).unwrap();
    let samples = [ObjectInFile { file: "kite.yaml".to_owned(), object: object.clone() }];
    let draft = draft(
        "crd.yaml",
        crd.to_string(),
        None,
        None,
        Files { crd: "crd.yaml", roles: &[] },
        None,
        &samples,
    )
    .unwrap();
    let loaded = load_text("kites.yaml", draft.text, Some(folder.path().join("kites.yaml")), &[]);
    let loaded = loaded.unwrap_or_else(|errors| panic!("{}", errors.render(Style::Plain)));
    assert_eq!(loaded.warnings, []);
    let spec = loaded.scenario.spec;
    let outline = spec.outline().unwrap();
    let mut stored = outline.example("other name", "other text");
    let writes_status =
        |verb: &Verb| matches!(verb, Verb::Load(load) if load.traffic.resource == Resource::Status);
    if spec.steps.iter().any(|step| writes_status(&step.verb)) {
        stored["status"] = outline.of_status().example("", "")["status"].take();
    }
    (draft.sample.unwrap(), stored)
}

/// Returns each value without children, with its JSON pointer. No generated name has a slash.
fn leaves<'a>(value: &'a Value, pointer: &str) -> Vec<(String, &'a Value)> {
    let fields = value
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, field)| (name.replace('~', "~0"), field));
    let items = value.as_array().into_iter().flatten().enumerate();
    let children = fields.chain(items.map(|(index, item)| (index.to_string(), item)));
    let below: Vec<_> =
        children.flat_map(|(name, child)| leaves(child, &format!("{pointer}/{name}"))).collect();
    if below.is_empty() { vec![(pointer.to_owned(), value)] } else { below }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn each_field_is_kept_or_named(
        mut spec in content(), status in content(), results in content(), remark in text(), has_subresource: bool,
    ) {
        spec["comment"] = json!("windy");
        let metadata = json!({ "name": "red", "uid": "1", "labels": { "a": "b" }, "annotations": { "remark": remark } });
        let object = json!({
            "apiVersion": "example.com/v1", "kind": "Kite",
            "metadata": metadata, "spec": spec, "status": status, "results": results,
        });
        let (sample, stored) = copy_of(&object, has_subresource);
        for (pointer, value) in leaves(&object, "") {
            let path = pointer[1..].replace('/', ".").replace("~0", "~");
            if ["apiVersion", "kind", "metadata.name"].contains(&&*path) {
                continue;
            }
            let is_kept = stored.pointer(&pointer) == Some(value);
            let is_named = sample.left_out.contains(&path) || sample.replaced.contains(&path);
            prop_assert_ne!(is_kept, is_named, "{:?} in {}", path, stored);
            let may_change = value.is_null() || ["metadata.uid", "spec.comment", "spec.hostName"].contains(&&*path);
            prop_assert!(is_kept || may_change, "{:?} in {}", path, stored);
        }
    }
}
