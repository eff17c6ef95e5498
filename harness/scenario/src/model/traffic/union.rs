//! JSON schemas for enums that are written as a mapping with one key, or as a plain string.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Map, Value, json};

const MAX_ITEMS: u32 = 1_000;

/// Rewrites an enum's `oneOf` schema as a single mapping that allows exactly one of its keys.
/// Editors can then complete the keys, `--set` can resolve them, and errors need not guess the
/// intended variant.
pub fn one_key(schema: &mut Schema) {
    let Some(Value::Array(variants)) = schema.remove("oneOf") else { return };
    let (mut fields, mut words) = (Map::new(), Vec::new());
    for variant in variants {
        words.extend(variant.get("const").and_then(Value::as_str).map(str::to_owned));
        let meaning = variant.get("description").cloned();
        for (name, field) in
            variant.get("properties").and_then(Value::as_object).into_iter().flatten()
        {
            let mut field = field.clone();
            if let (Some(field), Some(meaning)) = (field.as_object_mut(), meaning.clone()) {
                field.insert("description".to_owned(), meaning);
            }
            // Lists are written by hand, and an empty one is a mistake.
            if let Some(field) = field.as_object_mut().filter(|f| f.contains_key("items")) {
                field.insert("minItems".to_owned(), json!(1));
                field.insert("maxItems".to_owned(), json!(MAX_ITEMS));
            }
            fields.insert(name.clone(), field);
        }
    }
    if words.is_empty() {
        schema.insert("type".to_owned(), json!("object"));
    } else {
        schema.insert("type".to_owned(), json!(["string", "object"]));
        schema.insert("pattern".to_owned(), json!(format!("^({})$", words.join("|"))));
    }
    schema.insert("properties".to_owned(), fields.into());
    schema.insert("additionalProperties".to_owned(), json!(false));
    schema.insert("minProperties".to_owned(), json!(1));
    schema.insert("maxProperties".to_owned(), json!(1));
}

/// Builds a schema that accepts either the string `Text` or the enum `Mapping`.
pub fn text_or<Text: JsonSchema, Mapping: JsonSchema>(
    generator: &mut SchemaGenerator,
    description: &str,
) -> Schema {
    let (text, mut schema) = (Text::json_schema(generator), Mapping::json_schema(generator));
    one_key(&mut schema);
    for keyword in ["format", "pattern"] {
        if let Some(value) = text.get(keyword) {
            schema.insert(keyword.to_owned(), value.clone());
        }
    }
    schema.insert("type".to_owned(), json!(["string", "object"]));
    schema.insert("description".to_owned(), json!(description));
    schema
}
