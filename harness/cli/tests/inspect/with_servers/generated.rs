//! The API server as a witness of changes and files, where kab has to generate the objects.

use kab_test_needs::needs;
use serde_json::{Value, json};

use crate::common::Sandbox;
use crate::inspect::{CONTENT, crd, inspect, object, write};

const ID: &str = "change/shops.test.example.com";
const ITEMS: &str = "type: array, items: { type: object, x-kubernetes-map-type: atomic, properties: { a: { type: string } } }";
const SET: &str = "x-kubernetes-list-type: set";
const UNFIT: &str = "type: integer, format: int32, maximum: 4294967295";

/// Fields that are usable, although the first guess fits only some of them.
const USABLE: &str = r"
    code: { type: string, pattern: '^[A-Z]{2}\d{3,}$', minLength: 8 },
    since: { type: string, format: date-time },
    share: { type: number, minimum: 0, maximum: 1, exclusiveMaximum: true },
    even: { type: integer, minimum: 3, maximum: 5, multipleOf: 2 },
    level: { type: string, enum: [low, highest], minLength: 4 },
    tags: { type: array, minItems: 2, x-kubernetes-list-type: set, items: { type: string, maxLength: 9 } },
    template: { type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true },
    source: {
      type: object, required: [type],
      properties: { type: { type: string, enum: [Git, Bucket] }, git: { type: string }, bucket: { type: string } },
      x-kubernetes-validations: [{ rule: has(self.git) == (self.type == 'Git') }, { rule: has(self.bucket) == (self.type == 'Bucket') }] }";

fn with_fields(kind: &str, fields: &str) -> Value {
    let fields = fields.replace('\n', " ");
    crd(kind, &format!("{{ type: object, properties: {{ {fields} }} }}"))
}

fn rule(kind: &str, rule: &str) -> String {
    format!("{{ type: {kind}, x-kubernetes-validations: [{{ rule: \"{rule}\" }}] }}")
}

#[needs(variants)]
#[test]
fn generated_objects_show_what_the_schemas_do_not() {
    let sandbox = Sandbox::new();
    let unchanged = format!("broken: {{ {ITEMS}, {SET} }}, dead: {{ {UNFIT} }}");
    let old = format!("size: {{ type: integer }}, count: {{ type: integer }}, {unchanged}");
    let new = format!(
        "size: {}, count: {}, {unchanged}, more: {{ type: object, properties: {{ ranges: {{ {ITEMS}, {SET} }} }} }}, \
         asn: {{ {UNFIT} }}, serial: {}, secret: {}",
        rule("integer", "self > 5"),
        rule("integer", "self != 77"),
        rule("integer", "self > oldSelf"),
        rule("integer", "self * self == 1369"),
    );
    write(&sandbox, "old.yaml", &[with_fields("Shop", &old), with_fields("Good", &unchanged)]);
    let good = with_fields("Good", &format!("{unchanged}, {USABLE}"));
    write(&sandbox, "next.yaml", &[with_fields("Shop", &new), good]);
    let inspected = inspect(&sandbox, &["next.yaml", "--against=old.yaml", "--api-server=require"]);
    inspected.assert_exit(1);
    let problems = [
        ("asn/no-value", "int32"),
        ("size/rule", "1 generated object can no longer be created"),
        ("more.ranges/breaks-apply", "server-side apply"),
        ("serial/breaks-update", "each update"),
    ];
    for (subject, part) in problems {
        inspected.assert_finding(&format!("{ID}/spec.{subject}"), "problem", &[part]);
    }
    assert_eq!(inspected.list("findings").len(), problems.len(), "{}", inspected.text);
    // That no generated object breaks a rule proves nothing.
    assert_eq!(inspected.ids("notSeen"), ["not-seen/shops.test.example.com/spec.count/rule"]);
    let [note] = inspected.list("notes") else { panic!("{}", inspected.text) };
    assert!(
        note.as_str().unwrap().contains("object of shops.test.example.com with `spec.secret`, so"),
        "{note}"
    );
    let safe = inspected.json["safeChanges"].to_string();
    assert!(["asn", "more", "serial"].iter().all(|name| !safe.contains(name)), "{safe}");
    assert!(safe.contains("spec.secret") && safe.contains("spec.source"), "{safe}");
}

#[needs(variants)]
#[test]
fn the_users_objects_come_first_and_new_fields_get_generated_ones() {
    let sandbox = Sandbox::new();
    let unused = |limit: &str| {
        Vec::from_iter((0..6).map(|index| format!("a{index}: {{ type: string{limit} }}")))
            .join(", ")
    };
    let code = "code: { type: string, maxLength: 3 }";
    let old = format!("{}, {code}, ranges: {{ {ITEMS} }}, zone: {{ type: string }}", unused(""));
    let new = format!(
        "{}, {code}, ranges: {{ {ITEMS}, {SET} }}, zone: {{ type: string, default: a }}, more: {{ {ITEMS}, {SET} }}",
        unused(", minLength: 9")
    );
    write(&sandbox, "old.yaml", &[with_fields("Shop", &old)]);
    write(&sandbox, "next.yaml", &[with_fields("Shop", &new)]);
    let objects = [
        object("Shop", "default", "listed", json!({ "ranges": [{ "a": CONTENT }] })),
        object("Shop", "default", "invalid", json!({ "code": CONTENT })),
    ];
    write(&sandbox, "objects.yaml", &objects);
    let inspected =
        inspect(&sandbox, &["next.yaml", "--against=old.yaml", "--objects=objects.yaml"]);
    inspected.assert_exit(1);
    let parts = ["Server-side apply fails for 1 object", "default/listed"];
    inspected.assert_finding(
        &format!("{ID}/spec.ranges/set-of-objects+unique-items"),
        "problem",
        &parts,
    );
    inspected.assert_finding(&format!("{ID}/spec.more/breaks-apply"), "problem", &[]);
    inspected.assert_finding(&format!("{ID}/spec.a0/minLength"), "warning", &["none of the tried"]);
    inspected.assert_finding(&format!("{ID}/warnings"), "warning", &["x-kubernetes-list-type"]);
    assert!(
        !inspected.ids("findings").iter().any(|id| id.contains("merges")),
        "{}",
        inspected.text
    );
    assert!(inspected.text.contains("`spec.zone` gets a default"), "{}", inspected.text);
    let notes = inspected.json["notes"].to_string();
    assert!(
        notes.contains("rejects 1 object, such as `default/invalid`, because of `spec.code`"),
        "{notes}"
    );
    inspected.assert_no_content();
}

#[needs(variants)]
#[test]
fn a_file_with_a_field_that_accepts_no_value_does_not_pass() {
    let sandbox = Sandbox::new();
    let unusable = [
        ("asn", format!("{{ {UNFIT} }}")),
        ("empty", "{ type: array, items: { type: string }, minItems: 2, maxItems: 1 }".to_owned()),
        ("flag", rule("boolean", "self && !self")),
        ("level", "{ type: string, enum: [low, high], minLength: 5 }".to_owned()),
        ("odd", "{ type: integer, minimum: 5, maximum: 7, multipleOf: 4 }".to_owned()),
        (
            "typo",
            "{ type: object, required: [nmae], properties: { name: { type: string } } }".to_owned(),
        ),
    ];
    let fields = unusable.each_ref().map(|(name, schema)| format!("{name}: {schema}")).join(", ");
    let warned = with_fields("Odd", "a: { type: string, format: colour }");
    let only_updates = "{ type: boolean, x-kubernetes-validations: [{ rule: oldSelf.hasValue(), optionalOldSelf: true }] }";
    let good = with_fields("Good", &format!("{USABLE}, done: {only_updates}"));
    write(&sandbox, "all.yaml", &[with_fields("Shop", &fields), good, warned]);
    let inspected = inspect(&sandbox, &["all.yaml", "--api-server=require"]);
    inspected.assert_exit(1);
    for (name, _) in &unusable {
        let id = format!("install/shops.test.example.com/spec.{name}/no-value");
        inspected.assert_finding(&id, "problem", &["It responds"]);
    }
    inspected.assert_finding("install/odds.test.example.com/warnings", "warning", &["colour"]);
    assert_eq!(inspected.list("findings").len(), unusable.len() + 1, "{}", inspected.text);
}
