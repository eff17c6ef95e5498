//! Finds the bounds of a CRD's schema: the ranges of its numbers, and objects that it only just
//! allows.

use std::collections::{BTreeMap, VecDeque};

use serde_json::{Value, json};

use super::template::NOT_CONTENT;
use super::values::fits;

const MAX_OBJECTS: usize = 10;

/// A higher `maxLength` only limits the cost of validation rules.
const MAX_TEXT_LENGTH: usize = 10_000;

/// A copy of an object, with one field at a bound.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectAtBound {
    /// The field and its value in words: `spec.size is 0`.
    pub difference: String,
    pub object: Value,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Bound {
    Smallest,
    Largest,
    Empty,
    Missing,
    Longest,
}

/// A field that the schema describes, whether or not the object has it.
struct Field<'a> {
    schema: &'a Value,
    value: Option<&'a Value>,
    is_required: bool,
    /// The JSON pointer of the object that contains it.
    parent: String,
    name: &'a str,
    /// For messages: `spec.ports[0].port`.
    path: String,
}

/// An object or a list within the object.
struct Parent<'a> {
    schema: &'a Value,
    value: &'a Value,
    pointer: String,
    path: String,
}

/// Returns at most ten copies of `object`. The kinds of bounds take turns, and fields near the top
/// come first.
pub fn objects_at_bounds(schema: &Value, object: &Value) -> Vec<ObjectAtBound> {
    let fields = fields(schema, object);
    let mut turns = BTreeMap::<Bound, usize>::new();
    let mut changes = BTreeMap::new();
    for field in &fields {
        for (bound, value) in bounds(field.schema, field.value, field.is_required) {
            let turn = turns.entry(bound).or_default();
            *turn += 1;
            changes.insert((*turn, bound), (field, value));
        }
    }
    let objects = changes
        .into_iter()
        .filter_map(|((_, bound), (field, value))| field.set(object, bound, value));
    objects.take(MAX_OBJECTS).collect()
}

/// Lists the fields level by level. Of a list, it visits only the first item.
fn fields<'a>(schema: &'a Value, object: &'a Value) -> Vec<Field<'a>> {
    let mut fields = Vec::new();
    let root = Parent { schema, value: object, pointer: String::new(), path: String::new() };
    let mut parents = VecDeque::from([root]);
    while let Some(parent) = parents.pop_front() {
        parents.extend(parent.first_item());
        for field in parent.fields() {
            parents.extend(field.as_parent());
            fields.push(field);
        }
    }
    fields
}

impl<'a> Parent<'a> {
    fn first_item(&self) -> Option<Self> {
        let (pointer, path) = (format!("{}/0", self.pointer), format!("{}[0]", self.path));
        Some(Self { schema: &self.schema["items"], value: self.value.get(0)?, pointer, path })
    }

    fn fields(&self) -> Vec<Field<'a>> {
        let is_root = self.path.is_empty();
        let properties = self.schema["properties"].as_object().filter(|_| self.value.is_object());
        let content = properties.into_iter().flatten();
        let content = content.filter(|(name, _)| !is_root || !NOT_CONTENT.contains(&name.as_str()));
        let required = self.schema["required"].as_array();
        let fields = content.map(|(name, schema)| Field {
            schema,
            value: self.value.get(name),
            is_required: required.is_some_and(|names| names.contains(&json!(name))),
            parent: self.pointer.clone(),
            name,
            path: if is_root { name.clone() } else { format!("{}.{name}", self.path) },
        });
        fields.collect()
    }
}

impl<'a> Field<'a> {
    fn as_parent(&self) -> Option<Parent<'a>> {
        let pointer =
            format!("{}/{}", self.parent, self.name.replace('~', "~0").replace('/', "~1"));
        Some(Parent { schema: self.schema, value: self.value?, pointer, path: self.path.clone() })
    }

    /// Returns a copy of `object` in which this field has `value`, or is missing.
    fn set(&self, object: &Value, bound: Bound, value: Option<Value>) -> Option<ObjectAtBound> {
        let path = &self.path;
        let difference = match (bound, &value) {
            (Bound::Empty, _) => format!("{path} is empty"),
            (Bound::Longest, _) => format!("{path} has {} characters", self.schema["maxLength"]),
            (_, Some(number)) => format!("{path} is {number}"),
            (_, None) => format!("{path} is missing"),
        };
        let mut object = object.clone();
        let fields = object.pointer_mut(&self.parent)?.as_object_mut()?;
        match value {
            Some(value) => fields.insert(self.name.to_owned(), value),
            None => fields.shift_remove(self.name),
        };
        Some(ObjectAtBound { difference, object })
    }
}

/// Returns the values of a field at its bounds; `None` removes it. A number without a maximum gets
/// no large value, because an operator may create that many objects.
fn bounds(
    schema: &Value,
    present: Option<&Value>,
    is_required: bool,
) -> Vec<(Bound, Option<Value>)> {
    let (smallest, largest) = limits(schema);
    let mut values = Vec::new();
    match present {
        Some(Value::Number(_)) if smallest.is_none() => {
            values.extend([0, -1].map(|number| (Bound::Smallest, json!(number))));
        }
        Some(Value::String(_)) => {
            let length = schema["maxLength"].as_u64().and_then(|max| usize::try_from(max).ok());
            let length = length.filter(|length| *length <= MAX_TEXT_LENGTH);
            values.push((Bound::Empty, json!("")));
            values.extend(length.map(|length| (Bound::Longest, json!("a".repeat(length)))));
        }
        Some(Value::Array(_)) => values.push((Bound::Empty, json!([]))),
        Some(Value::Object(_)) if schema.get("additionalProperties").is_some() => {
            values.push((Bound::Empty, json!({})));
        }
        _ => {}
    }
    values.extend(smallest.map(|number| (Bound::Smallest, number)));
    values.extend(largest.map(|number| (Bound::Largest, number)));
    values.retain(|(_, value)| Some(value) != present && fits(schema, value));
    let is_removable = present.is_some() && !is_required && schema.get("default").is_none();
    let values = values.into_iter().map(|(bound, value)| (bound, Some(value)));
    values.chain(is_removable.then_some((Bound::Missing, None))).collect()
}

/// Returns the smallest and the largest number that `schema` names.
pub(super) fn limits(schema: &Value) -> (Option<Value>, Option<Value>) {
    let limit = |name: &str, exclusive: &str, inward: i64| match schema[exclusive] == true {
        true => schema[name].as_i64()?.checked_add(inward).map(Value::from),
        false => schema.get(name).cloned(),
    };
    (limit("minimum", "exclusiveMinimum", 1), limit("maximum", "exclusiveMaximum", -1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(fields: &Value, required: &[&str], spec: &Value) -> Vec<ObjectAtBound> {
        let spec_schema = json!({ "type": "object", "properties": fields, "required": required });
        let schema = json!({
            "required": ["spec"], "properties": { "metadata": {}, "spec": spec_schema },
        });
        objects_at_bounds(&schema, &json!({ "metadata": { "name": "a" }, "spec": spec }))
    }

    #[test]
    fn each_object_has_one_field_at_a_bound_that_the_schema_allows() {
        let size =
            json!({ "type": "integer", "minimum": 0, "maximum": 9, "exclusiveMaximum": true });
        let port = json!({ "type": "object", "properties": { "port": { "type": "integer" } } });
        let fields = json!({
            "size": size,
            "name": { "type": "string", "minLength": 1, "maxLength": 3 },
            "mode": { "type": "string", "enum": ["on"], "default": "on" },
            "ports": { "type": "array", "items": port },
        });
        let spec = json!({ "size": 1, "name": "a", "mode": "on", "ports": [{ "port": 0 }] });
        let found = of(&fields, &["size", "name"], &spec);
        let expected = [
            "spec.size is 0",
            "spec.size is 8",
            "spec.ports is empty",
            "spec.ports is missing",
            "spec.name has 3 characters",
            "spec.ports[0].port is -1",
            "spec.ports[0].port is missing",
        ];
        assert_eq!(Vec::from_iter(found.iter().map(|one| &one.difference)), expected);
        assert_eq!(found[3].object["spec"], json!({ "size": 1, "name": "a", "mode": "on" }));
        assert_eq!(found[5].object["spec"]["ports"], json!([{ "port": -1 }]));
    }

    #[test]
    fn a_large_schema_gives_ten_objects_of_several_kinds() {
        let each =
            |value: Value| Value::from_iter((0..20).map(|at| (format!("f{at}"), value.clone())));
        let found = of(&each(json!({ "type": "string" })), &[], &each(json!("a")));
        let empty = found.iter().filter(|one| one.difference.ends_with("empty"));
        assert_eq!((found.len(), empty.count()), (10, 5));
    }
}
