//! Selects the user's object that becomes the template, and finds what the user should know about
//! that copy.

use jsonschema::Draft;
use jsonschema::error::ValidationErrorKind;
use kab_terms::credentials::is_credential_name;
use serde_json::{Value, json};

use super::template::escape;
use crate::check::template::{add_defaults, pruned_fields};
use crate::model::{Entity, Outline};
use crate::parse::objects::ObjectInFile;

/// The object from which a scenario's template was copied.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Sample {
    pub file: String,
    /// Its `metadata.name`, if it has one.
    pub name: Option<String>,
    /// Each way in which it does not match the CRD's schema, with the field.
    pub mismatches: Vec<String>,
    /// Copied fields that look like credentials.
    pub credentials: Vec<String>,
    /// Its finalizers, which a template cannot have.
    pub finalizers: Vec<String>,
    /// Why the scenario lacks its status.
    pub status_left_out: Option<StatusLeftOut>,
    /// The other fields that the scenario lacks.
    pub left_out: Vec<String>,
    /// The fields that have a placeholder instead of their value.
    pub replaced: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StatusLeftOut {
    /// A copy would make each object look reconciled.
    OperatorWritesIt,
    Mismatches(Vec<String>),
}

/// kab sets the first three for each object, and [`Sample`] has fields for the others.
const NOT_LISTED: [&str; 5] =
    ["apiVersion", "kind", "metadata.name", "metadata.finalizers", "status"];

impl Sample {
    /// Describes `found`, from which `template` was made. Also returns the template of its status, if the scenario can
    /// keep that.
    pub(super) fn new(
        found: &ObjectInFile,
        schema: &Value,
        template: &Value,
        has_operator: bool,
    ) -> (Self, Option<Value>) {
        let metadata = &found.object["metadata"];
        let finalizers = metadata["finalizers"].as_array().into_iter().flatten();
        let mut sample = Self {
            file: found.file.clone(),
            name: metadata["name"].as_str().map(str::to_owned),
            finalizers: finalizers.filter_map(Value::as_str).map(str::to_owned).collect(),
            ..Self::default()
        };
        let mut copy = template.clone();
        let mut without_status = found.object.clone();
        let status =
            without_status.as_object_mut().and_then(|fields| fields.shift_remove("status"));
        if let Some(mut status) = status.filter(|status| !is_empty(status)) {
            let mismatches = mismatches(&found.object, schema);
            if has_operator {
                sample.status_left_out = Some(StatusLeftOut::OperatorWritesIt);
            } else if mismatches.is_empty() {
                escape(&mut status);
                copy["status"] = status;
            } else {
                sample.status_left_out = Some(StatusLeftOut::Mismatches(mismatches));
            }
        }
        let status = copy.get("status").cloned();
        if status.is_none() {
            sample.mismatches = mismatches(&without_status, schema);
        }
        find_credentials(&copy, "", &mut sample.credentials);
        let template = copy.as_object().cloned().unwrap_or_default();
        let mut written = Outline { template, ..Outline::default() }.example("{name}", "{text}");
        written["metadata"]["name"] = metadata["name"].clone();
        sample.compare(&found.object, Some(&written), "");
        (sample, status)
    }

    /// Records each field at or below `path` that the scenario does not write as the `original` has it.
    fn compare(&mut self, original: &Value, written: Option<&Value>, path: &str) {
        match (original, written) {
            (_, None) if NOT_LISTED.contains(&path) => {}
            (_, None) => self.left_out.push(path.to_owned()),
            (Value::Object(fields), Some(written)) => {
                for (name, field) in fields {
                    self.compare(field, written.get(name), &child(path, name));
                }
            }
            (Value::Array(items), Some(written)) => {
                for (index, item) in items.iter().enumerate() {
                    self.compare(item, written.get(index), &format!("{path}.{index}"));
                }
            }
            (_, Some(written)) if written != original => self.replaced.push(path.to_owned()),
            _ => {}
        }
    }
}

fn child(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_object().is_some_and(serde_json::Map::is_empty)
}

/// Returns a sample of the entity's stored version, or else of another, which the entity then uses.
pub(super) fn choose<'a>(
    entity: &mut Entity,
    samples: &'a [ObjectInFile],
) -> Option<&'a ObjectInFile> {
    let outline = entity.outline();
    let versions = entity.manifest["spec"]["versions"].as_array()?;
    let of_kind = samples.iter().filter(|sample| sample.object["kind"] == outline.kind.as_str());
    let served = of_kind.filter_map(|sample| {
        let (group, version) = sample.object["apiVersion"].as_str()?.split_once('/')?;
        let is_served =
            versions.iter().any(|known| known["name"] == version && known["served"] == true);
        (group == outline.group && is_served).then_some((sample, version))
    });
    let (sample, version) = served.min_by_key(|(_, version)| *version != outline.version)?;
    entity.version = (version != outline.version).then(|| version.to_owned());
    Some(sample)
}

/// Returns what `kab run` would reject in a template made from `sample`.
fn mismatches(sample: &Value, schema: &Value) -> Vec<String> {
    let mut object = sample.clone();
    remove_nulls(&mut object);
    if let Some(fields) = object.as_object_mut() {
        fields.entry("metadata").or_insert_with(|| json!({}));
    }
    add_defaults(&mut object, schema);
    let field = |pointer: &str| pointer.trim_start_matches('/').replace('/', ".");
    let mut pruned = Vec::new();
    pruned_fields(&object, schema, "", &mut pruned);
    let mut found: Vec<_> = pruned
        .iter()
        .map(|(pointer, _)| format!("the CRD does not define `{}`", field(pointer)))
        .collect();
    let Ok(validator) = jsonschema::options().with_draft(Draft::Draft4).build(schema) else {
        return found;
    };
    for error in validator.iter_errors(&object) {
        // Go's regular expressions and formats differ slightly from this validator's.
        if matches!(
            error.kind(),
            ValidationErrorKind::Pattern { .. } | ValidationErrorKind::Format { .. }
        ) {
            continue;
        }
        let at = field(&error.instance_path().to_string());
        found.push(if at.is_empty() { error.to_string() } else { format!("`{at}`: {error}") });
    }
    found
}

/// Removes empty fields, as an API server does before it validates.
fn remove_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        _ => {}
    }
}

/// Collects the paths below `path` whose name suggests a credential. That includes the `value` of
/// an item such as `{ name: DB_PASSWORD, value: ... }`.
fn find_credentials(value: &Value, path: &str, found: &mut Vec<String>) {
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        find_credentials(item, &format!("{path}.{index}"), found);
    }
    for (key, field) in value.as_object().into_iter().flatten() {
        let path = child(path, key);
        let name = value["name"].as_str().filter(|_| key == "value").unwrap_or(key);
        if is_credential_name(name) && field.as_str().is_some_and(|text| !text.is_empty()) {
            found.push(path);
        } else {
            find_credentials(field, &path, found);
        }
    }
}
