//! Reports a template that gives two items of a keyed list or a set the same key. The API server rejects each such write,
//! but JSON Schema does not know these types of lists.

use serde_json::Value;

use crate::diagnostic::problem::Problem;
use crate::model::Spec;
use crate::model::placeholder::{Form, form};
use crate::parse::tree::Node;

/// All other placeholders have one value in a request.
const DRAWN_FOR_EACH_ITEM: [&str; 4] = ["{number", "{digits", "{time", "{oneOf"];

pub fn problems(root: &Node, spec: &Spec) -> Vec<Problem> {
    let mut problems = Vec::new();
    let Some(schema) = spec.entity.as_ref().and_then(|entity| entity.schema()) else {
        return problems;
    };
    let status = &schema["properties"]["status"];
    for (part, schema) in [("template", schema), ("patch", schema), ("status", status)] {
        if let Some(template) = root.at(&format!("/spec/entity/{part}")) {
            visit(template.node, schema, &mut problems);
        }
    }
    problems
}

fn visit(node: &Node, schema: &Value, problems: &mut Vec<Problem>) {
    for (key, field) in node.entries() {
        if key.name.starts_with("{repeat:") {
            visit(field, schema, problems);
        } else {
            let known = schema["properties"].get(&key.name);
            visit(field, known.unwrap_or(&schema["additionalProperties"]), problems);
        }
    }
    problems.extend(duplicate(node, schema));
    for item in node.items() {
        visit(item, &schema["items"], problems);
    }
}

fn duplicate(list: &Node, schema: &Value) -> Option<Problem> {
    let mut keys = Vec::new();
    for node in list.items() {
        let written = node.to_json();
        let (item, fewest, most) = match written.as_object().map(form) {
            Some(Form::Repeat(range, item)) => (item, range.low, range.high),
            _ => (&written, 1, 1),
        };
        let key = key_of(item, schema)?.to_string();
        if item.get("{oneOf}").is_some()
            || DRAWN_FOR_EACH_ITEM.iter().any(|start| key.contains(start))
        {
            continue;
        }
        let earlier = i64::from(keys.contains(&key));
        if earlier + most > 1 {
            let problem = node
                .problem(
                    "this repeats a key of the list, and the API server rejects duplicates there",
                )
                .help("give each item its own key; in `{repeat}`, use `{digits:1..1000000000}`");
            return Some(if earlier + fewest > 1 { problem } else { problem.warning() });
        }
        if fewest > 0 {
            keys.push(key);
        }
    }
    None
}

fn key_of(item: &Value, list_schema: &Value) -> Option<Value> {
    if list_schema["x-kubernetes-list-type"] == "set" {
        return Some(item.clone());
    }
    let fields = list_schema["x-kubernetes-list-map-keys"].as_array()?;
    Some(fields.iter().filter_map(Value::as_str).map(|field| item[field].clone()).collect())
}

#[cfg(test)]
mod tests {
    use crate::testing::{entity, load_errors, scenario, with_spec};

    #[test]
    fn only_a_certain_duplicate_is_an_error() {
        let lists = "tags: { type: array, x-kubernetes-list-type: set, items: { type: string } }, \
            notes: { type: array, items: { type: string } }, \
            blades: { type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [id], \
            items: { type: object, properties: { id: { type: string }, size: { type: integer } } } }";
        for (values, is_reported, is_error) in [
            ("blades: [{ '{repeat:2..3}': { id: 'a{op}', size: '{number}' } }]", true, true),
            ("blades: [{ id: a, size: 1 }, { id: a, size: 2 }]", true, true),
            ("tags: [a, b, a]", true, true),
            ("tags: [{ '{repeat:1..3}': a }]", true, false),
            ("blades: [{ '{repeat:2..3}': { id: '{digits:1..1000000000}' } }]", false, false),
            ("blades: [{ id: a }, { id: b }], notes: [a, a]", false, false),
        ] {
            let fields =
                format!("{}, steps: [{{ name: s, seed: {{ count: 1 }} }}]", entity(lists, values));
            assert_eq!(with_spec(&fields).contains("repeats a key"), is_reported, "{values}");
            assert_eq!(!load_errors(scenario(&fields)).is_empty(), is_error, "{values}");
        }
    }
}
