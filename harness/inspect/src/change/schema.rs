//! Compares two OpenAPI schemas of a CRD, at any depth. A change that only allows more is not listed,
//! except for new fields.

use std::sync::LazyLock;

use serde_json::{Value, json};

use super::{Change, Harm};

/// The fields that the API server keeps in each object, whatever the schema says.
pub const OBJECT_HEADER: [&str; 3] = ["apiVersion", "kind", "metadata"];

const PRESERVE: &str = "x-kubernetes-preserve-unknown-fields";
const INT_OR_STRING: &str = "x-kubernetes-int-or-string";
const EMBEDDED: &str = "x-kubernetes-embedded-resource";

/// The schema of a field that may have any value.
static ANYTHING: LazyLock<Value> = LazyLock::new(|| json!({ PRESERVE: true, "nullable": true }));

/// Appends a field to a path such as `spec.ports[]`. `*` stands for any key of a map.
pub fn child(path: &str, field: &str) -> String {
    if path.is_empty() { field.to_owned() } else { format!("{path}.{field}") }
}

/// Names `path` at the start of a sentence.
pub fn shown(path: &str) -> String {
    if path.is_empty() { "The object".to_owned() } else { format!("`{path}`") }
}

pub fn keeps_unknown_fields(schema: &Value) -> bool {
    other_fields(schema).is_some()
}

/// Returns the schema of the fields that `properties` does not name, or `None` if they are pruned.
pub fn other_fields(schema: &Value) -> Option<&Value> {
    match &schema["additionalProperties"] {
        values @ Value::Object(_) => Some(values),
        Value::Bool(true) => Some(&ANYTHING),
        _ => (schema[PRESERVE] == true).then(|| &*ANYTHING),
    }
}

pub fn compare(old: &Value, new: &Value) -> Vec<Change> {
    let mut changes = Vec::new();
    Node { old, new, path: String::new(), changes: &mut changes }.compare();
    changes
}

/// One place in both schemas.
struct Node<'a> {
    old: &'a Value,
    new: &'a Value,
    path: String,
    changes: &'a mut Vec<Change>,
}

impl Node<'_> {
    /// `what` continues a sentence that starts with the path.
    fn add(&mut self, harm: Harm, what: &str) {
        self.add_at(self.path.clone(), harm, what);
    }

    fn add_at(&mut self, path: String, harm: Harm, what: &str) {
        let sentence = format!("{} {what}", shown(&path));
        self.changes.push(Change::new(path, harm, sentence));
    }

    fn descend(&mut self, old: &Value, new: &Value, path: String) {
        Node { old, new, path, changes: self.changes }.compare();
    }

    fn compare(&mut self) {
        let (old, new) = (self.old, self.new);
        if old == new {
            return;
        }
        if !accepts_type(new, old) {
            let what = format!("changes from {} to {}", type_name(old), type_name(new));
            return self.add(Harm::Rejects, &what);
        }
        self.values();
        self.bounds();
        self.lists();
        self.rules();
        self.fields();
        if let Some(items) = old.get("items") {
            let (old, new) = (items, new.get("items").unwrap_or(&ANYTHING));
            let inherit = |items: &Value, list: &Value| match list[PRESERVE] == true {
                true => preserving(items),
                false => items.clone(),
            };
            let path = format!("{}[]", self.path);
            self.descend(&inherit(old, self.old), &inherit(new, self.new), path);
        }
    }

    fn values(&mut self) {
        let (old, new) = (self.old, self.new);
        if old["nullable"] == true && new["nullable"] != true && *old != *ANYTHING {
            self.add(Harm::Loses, "can no longer be null");
        }
        match (old["enum"].as_array(), new["enum"].as_array()) {
            (None, Some(_)) => self.add(Harm::Rejects, "now allows only the values of an `enum`"),
            (Some(before), Some(after)) => {
                let removed = before.iter().filter(|value| !after.contains(value));
                let removed: Vec<_> = removed.map(Value::to_string).collect();
                if !removed.is_empty() {
                    self.add(Harm::Rejects, &format!("no longer allows {}", removed.join(", ")));
                }
            }
            _ => {}
        }
        match (old.get("pattern"), new.get("pattern")) {
            (None, Some(_)) => self.add(Harm::Rejects, "must now match a `pattern`"),
            (Some(before), Some(after)) if before != after => {
                self.add(Harm::Unknown, "has another `pattern`");
            }
            _ => {}
        }
        if let Some(format) = new["format"].as_str()
            && old["format"] != format
            && !["int64", "double", "password"].contains(&format)
        {
            self.add(Harm::Unknown, &format!("must now have the format `{format}`"));
        }
        match (old.get("default"), new.get("default")) {
            (None, Some(_)) => self.add(Harm::Meaning, "gets a default, also in stored objects"),
            (Some(_), None) => self.add(Harm::Meaning, "loses its default"),
            (before, after) if before != after => self.add(Harm::Meaning, "has another default"),
            _ => {}
        }
        if new[EMBEDDED] == true && old[EMBEDDED] != true {
            self.add(Harm::Rejects, "must now be a Kubernetes object");
        }
    }

    fn bounds(&mut self) {
        let (old, new) = (self.old, self.new);
        // With these signs, a higher number is always stricter.
        let bounds = [
            ("maximum", -1.0, "exclusiveMaximum"),
            ("maxLength", -1.0, ""),
            ("maxItems", -1.0, ""),
            ("maxProperties", -1.0, ""),
            ("minimum", 1.0, "exclusiveMinimum"),
            ("minLength", 1.0, ""),
            ("minItems", 1.0, ""),
            ("minProperties", 1.0, ""),
        ];
        for (key, sign, exclusive) in bounds {
            let strictness = |of: &Value| Some((sign * of[key].as_f64()?, of[exclusive] == true));
            let implied = (sign > 0.0 && key != "minimum").then_some((0.0, false));
            if strictness(new) <= strictness(old).or(implied) {
                continue;
            }
            let what = match old.get(key) {
                None => format!("gets `{key}: {}`", new[key]),
                Some(before) if *before == new[key] => format!("gets `{exclusive}: true`"),
                Some(before) => format!("changes its `{key}` from {before} to {}", new[key]),
            };
            self.add(Harm::Rejects, &what);
        }
        if let Some(step) = new["multipleOf"].as_f64()
            && !old["multipleOf"].as_f64().is_some_and(|before| (before / step).fract() == 0.0)
        {
            self.add(Harm::Rejects, &format!("must now be a multiple of {step}"));
        }
    }

    fn lists(&mut self) {
        let (old, new) = (self.old, self.new);
        let keys = |of| strings(of, "x-kubernetes-list-map-keys");
        let [before, after] =
            [old, new].map(|of| of["x-kubernetes-list-type"].as_str().unwrap_or("atomic"));
        let keeps_keys = keys(old).iter().all(|key| keys(new).contains(key));
        match (before, after) {
            ("atomic", "set") => self.add(Harm::Rejects, "no longer allows duplicates"),
            ("atomic" | "set", "map") => self.add(Harm::Rejects, "now needs unique keys"),
            ("map", "map") if !keeps_keys => self.add(Harm::Rejects, "has other list keys"),
            _ if before != after
                || keys(old).len() != keys(new).len()
                || is_atomic_map(old) != is_atomic_map(new) =>
            {
                self.add(Harm::Meaning, "is merged differently by server-side apply");
            }
            _ => {}
        }
    }

    /// Only an API server can decide what a rule rejects.
    fn rules(&mut self) {
        let (old, new) = (self.old, self.new);
        let rules = |of: &Value| -> Vec<(String, bool)> {
            let all = of["x-kubernetes-validations"].as_array().into_iter().flatten();
            let words = |rule: &Value| {
                rule.as_str().unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ")
            };
            all.map(|one| (words(&one["rule"]), one["optionalOldSelf"] == true)).collect()
        };
        let known = rules(old);
        for (rule, _) in rules(new).into_iter().filter(|rule| !known.contains(rule)) {
            self.add(Harm::Unknown, &format!("has the new rule `{rule}`"));
        }
        let int_or_string = json!([{ "type": "integer" }, { "type": "string" }]);
        for key in ["allOf", "anyOf", "oneOf", "not"] {
            if new.get(key).is_some_and(|after| *after != old[key] && *after != int_or_string) {
                self.add(Harm::Unknown, &format!("has another `{key}`"));
            }
        }
    }

    fn fields(&mut self) {
        let (old, new) = (self.old, self.new);
        let names = |of: &Value| -> Vec<String> {
            of["properties"].as_object().into_iter().flat_map(|all| all.keys().cloned()).collect()
        };
        let has_header = self.path.is_empty() || new[EMBEDDED] == true;
        let is_header = |name: &str| has_header && OBJECT_HEADER.contains(&name);
        let (was_required, required) = (strings(old, "required"), strings(new, "required"));
        let becomes_required = |name: &str| {
            required.contains(&name)
                && new["properties"][name].get("default").is_none()
                && !was_required.contains(&name)
                && !is_header(name)
        };
        for name in required.iter().filter(|name| becomes_required(name)) {
            self.add_at(child(&self.path, name), Harm::Rejects, "is now required");
        }
        for name in names(old) {
            let (before, path) = (&old["properties"][&name], child(&self.path, &name));
            match new["properties"].get(&name) {
                None if is_header(&name) => {}
                Some(after) if is_header(&name) => {
                    self.descend(&preserving(before), &preserving(after), path);
                }
                after => match after.or_else(|| other_fields(new)) {
                    Some(after) => self.descend(before, after, path),
                    None => self.add_at(path, Harm::Loses, "is removed"),
                },
            }
        }
        for name in names(new).into_iter().filter(|name| old["properties"].get(name).is_none()) {
            let (after, path) = (&new["properties"][&name], child(&self.path, &name));
            if is_header(&name) {
                let before = json!({ "type": after["type"], PRESERVE: true });
                self.descend(&before, &preserving(after), path);
                continue;
            }
            match other_fields(old) {
                Some(before) if *before != *ANYTHING => self.descend(before, after, path),
                _ if becomes_required(&name) => {}
                Some(_) if prunes(after) => {
                    self.add_at(
                        path,
                        Harm::Unknown,
                        "is new, and drops the fields that it does not name",
                    );
                }
                Some(_) => self.add_at(path, Harm::Declares, "is new, where any field was allowed"),
                None if after.get("default").is_some() => {
                    self.add_at(path, Harm::None, "is new and has a default");
                }
                None => self.add_at(path, Harm::None, "is new and optional"),
            }
        }
        match (other_fields(old), other_fields(new)) {
            (Some(before), Some(after)) => self.descend(before, after, child(&self.path, "*")),
            (Some(_), None) if old["type"] == "object" => {
                self.add(Harm::Loses, "no longer keeps fields that the schema does not name");
            }
            _ => {}
        }
    }
}

/// Returns true if `schema` has an object, at any depth, from which the API server drops unknown fields.
fn prunes(schema: &Value) -> bool {
    let fields = schema["properties"].as_object().into_iter().flat_map(|all| all.values());
    let mut below =
        fields.chain(["items", "additionalProperties"].iter().filter_map(|key| schema.get(key)));
    (schema["type"] == "object" && !keeps_unknown_fields(schema)) || below.any(prunes)
}

fn preserving(schema: &Value) -> Value {
    let mut schema = schema.clone();
    if let Some(keys) = schema.as_object_mut() {
        keys.insert(PRESERVE.to_owned(), true.into());
    }
    schema
}

fn strings<'a>(schema: &'a Value, key: &str) -> Vec<&'a str> {
    schema[key].as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

fn is_atomic_map(schema: &Value) -> bool {
    schema["x-kubernetes-map-type"] == "atomic"
}

fn type_name(schema: &Value) -> &'static str {
    match schema["type"].as_str() {
        _ if schema[INT_OR_STRING] == true => "an integer or string",
        Some("array") => "a list",
        Some("object") => "an object",
        Some("string") => "a string",
        Some("integer") => "an integer",
        Some("number") => "a number",
        Some("boolean") => "a boolean",
        _ => "any type",
    }
}

/// Returns true if `new` allows each type that `old` allows.
fn accepts_type(new: &Value, old: &Value) -> bool {
    let (before, after) = (type_name(old), type_name(new));
    before == after
        || matches!(
            (before, after),
            (_, "any type")
                | ("an integer", "a number")
                | ("an integer" | "a string", "an integer or string")
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares two schemas of the items of the list `spec.a`, given as the inside of a YAML map.
    fn changes(old: &str, new: &str) -> Vec<(String, Harm)> {
        let [old, new] = [old, new].map(|items| {
            let text = format!(
                "{{ type: object, properties: {{ spec: {{ type: object, properties: \
                 {{ a: {{ type: array, items: {{ {items} }} }} }} }} }} }}"
            );
            kab_scenario::parse_yaml("test", text.replace("KEEP", &format!("{PRESERVE}: true")))
                .unwrap()
        });
        compare(&old, &new).into_iter().map(|change| (change.path, change.harm)).collect()
    }

    #[test]
    fn a_stricter_schema_is_harmful_and_the_way_back_is_not() {
        let with_b = "type: object, properties: { b: { type: string } }";
        let list = "type: array, items: { type: string }";
        let rule = "type: string, x-kubernetes-validations: [{ rule: self != '' }]";
        for (old, new, path, harm) in [
            ("type: number", "type: integer", "", Harm::Rejects),
            ("x-kubernetes-int-or-string: true", "type: string", "", Harm::Rejects),
            ("KEEP", "type: string", "", Harm::Rejects),
            ("type: string", "type: string, maxLength: 5", "", Harm::Rejects),
            ("type: string, minLength: 1", "type: string, minLength: 2", "", Harm::Rejects),
            ("type: integer", "type: integer, minimum: 0", "", Harm::Rejects),
            ("type: integer, maximum: 9", "type: integer, maximum: 8", "", Harm::Rejects),
            ("maximum: 9", "maximum: 9, exclusiveMaximum: true", "", Harm::Rejects),
            ("type: integer, multipleOf: 2", "type: integer, multipleOf: 4", "", Harm::Rejects),
            ("type: string, enum: [x, z]", "type: string, enum: [x]", "", Harm::Rejects),
            ("type: string", "type: string, enum: [x]", "", Harm::Rejects),
            ("type: string", "type: string, pattern: x", "", Harm::Rejects),
            ("type: string", "type: string, format: uuid", "", Harm::Unknown),
            ("type: string", rule, "", Harm::Unknown),
            (with_b, &format!("{with_b}, oneOf: [{{ required: [b] }}]"), "", Harm::Unknown),
            ("type: string, nullable: true", "type: string", "", Harm::Loses),
            (with_b, "type: object", ".b", Harm::Loses),
            ("type: object, KEEP", "type: object", "", Harm::Loses),
            ("type: object, additionalProperties: { type: string }", with_b, "", Harm::Loses),
            (with_b, &format!("{with_b}, required: [b]"), ".b", Harm::Rejects),
            (list, &format!("{list}, x-kubernetes-list-type: set"), "", Harm::Rejects),
            (
                "type: object, additionalProperties: { type: number }",
                "type: object, additionalProperties: { type: integer }",
                ".*",
                Harm::Rejects,
            ),
        ] {
            assert_eq!(changes(old, new), [(format!("spec.a[]{path}"), harm)], "{old} to {new}");
            let back = changes(new, old);
            assert!(
                back.iter().all(|(_, harm)| *harm <= Harm::Meaning),
                "{new} to {old}: {back:?}"
            );
        }
    }

    #[test]
    fn changes_that_reject_and_lose_nothing_are_harmless() {
        let b = |schema: &str| format!("type: object, properties: {{ b: {{ {schema} }} }}");
        for (old, new) in [
            ("type: string".to_owned(), "type: string, description: x, minLength: 0".to_owned()),
            ("type: integer, format: int32".to_owned(), "type: integer, format: int64".to_owned()),
            (b("type: string"), "type: object, KEEP".to_owned()),
            ("type: object".to_owned(), b("type: string, default: x") + ", required: [b]"),
            ("type: object".to_owned(), b(&(b("type: string") + ", required: [b]"))),
        ] {
            let found = changes(&old, &new);
            assert!(found.iter().all(|(_, harm)| *harm == Harm::None), "{new}: {found:?}");
        }
    }

    #[test]
    fn the_header_of_an_object_is_never_lost() {
        let bare = json!({ "type": "object" });
        let header = |metadata| json!({ "type": "object", "properties": { "kind": { "type": "string" }, "metadata": metadata } });
        let name = json!({ "type": "object", "properties": { "name": { "type": "string", "maxLength": 9 } } });
        assert!(compare(&header(name), &bare).is_empty());
        assert!(compare(&bare, &header(bare.clone())).is_empty());
    }
}
