//! Finds the fields of a scenario that can contain a credential. Names, references and settings are not among them:
//! without these, kab could not evaluate the stored run.

use kab_terms::credentials::{REDACTED, is_credential_name, is_reference};

use crate::diagnostic::source::Place;
use crate::model::content::LAST_APPLIED;
use crate::parse::tree::{Data, Node};

/// The keys below which users write what kab only passes on.
const DATA: [&str; 15] = [
    "command",
    "env",
    "manifests",
    "objects",
    "template",
    "patch",
    "status",
    "headers",
    "body",
    "path",
    "bodyFrom",
    "flags",
    "sql",
    "text",
    "until",
];
const PROSE: [&str; 12] = [
    "question",
    "title",
    "summary",
    "description",
    "statement",
    "otherwise",
    "threshold",
    "mitigation",
    "what",
    "shows",
    "note",
    "label",
];
const EXPRESSIONS: [&str; 5] = ["needs", "confirmed", "refuted", "reconciled", "when"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// The whole value is one.
    Credential,
    /// It can have one inside, as a URL can.
    Data,
    /// CEL, whose texts can be compared with one.
    Expression,
    /// The `harm` of a picture's row, which can name one: `is TEXT`.
    Outcome,
    /// It can repeat one.
    Prose,
}

pub(super) struct Field {
    pub role: Role,
    pub place: Place,
    pub text: String,
    /// For an outcome, the measurement that it is compared with.
    pub measurement: String,
}

impl Field {
    fn new(role: Role, node: &Node, text: String) -> Self {
        Self { role, place: node.place.clone(), text, measurement: String::new() }
    }

    /// The `value` of a parameter that has the name of a credential.
    pub fn of_parameter(value: &Node) -> Option<Self> {
        let text = value.text().filter(|text| !is_reference(text))?;
        Some(Self::new(Role::Credential, value, text.to_owned()))
    }
}

/// Returns true if `path` is that of a request for Secrets.
pub fn is_about_secrets(path: &str) -> bool {
    let path = path.split('?').next().unwrap_or_default();
    path.starts_with("/api/v1/") && path.split('/').any(|segment| segment == "secrets")
}

pub(super) fn collect(root: &Node, fields: &mut Vec<Field>) {
    let parameters =
        root.at("/spec/parameters").map(|found| found.node.entries()).unwrap_or_default();
    let named = parameters.iter().filter(|(key, _)| is_credential_name(&key.name));
    fields
        .extend(named.filter_map(|(_, parameter)| Field::of_parameter(parameter.get("default")?)));
    for row in root.items_at("/spec/picture/steps") {
        if let Some((harm, text)) = row.get("harm").zip(row.text_at("harm")) {
            let measurement = row.text_at("value").unwrap_or_default().to_owned();
            fields.push(Field { measurement, ..Field::new(Role::Outcome, harm, text.to_owned()) });
        }
    }
    in_structure(root, "", fields);
}

fn in_structure(node: &Node, key: &str, fields: &mut Vec<Field>) {
    let is_secret = node.text_at("path").is_some_and(is_about_secrets);
    for (key, value) in node.entries() {
        match key.name.as_str() {
            // What these assign is visited where it arrives. A CRD can describe a field named `password`.
            "matrix" | "set" | "manifest" => {}
            "until"
                if is_secret && node.text_at("select").is_some_and(|at| at.contains("/data/")) =>
            {
                value.get("value").into_iter().for_each(|value| all_values(value, fields));
            }
            name if DATA.contains(&name) => in_data(value, name, is_secret, fields),
            name => in_structure(value, name, fields),
        }
    }
    node.items().iter().for_each(|item| in_structure(item, key, fields));
    let role = match key {
        _ if EXPRESSIONS.contains(&key) => Role::Expression,
        _ if PROSE.contains(&key) => Role::Prose,
        _ => return,
    };
    fields.extend(node.text().map(|text| Field::new(role, node, text.to_owned())));
}

/// `name` is that of the field, variable or flag. `is_secret` is true inside a Secret, or a request for one.
fn in_data(node: &Node, name: &str, is_secret: bool, fields: &mut Vec<Field>) {
    if node.text_at("kind") == Some("CustomResourceDefinition") {
        return;
    }
    let is_secret = is_secret || node.text_at("kind") == Some("Secret");
    // An operation of a JSON patch.
    let patches_data =
        is_secret && node.text_at("path").is_some_and(|at| at.to_lowercase().contains("data"));
    for (key, value) in node.entries() {
        match key.name.as_str() {
            "stringData" => all_values(value, fields),
            "data" if is_secret => all_values(value, fields),
            "value" if patches_data => all_values(value, fields),
            "value" => {
                let patched = node.text_at("path").and_then(|at| at.rsplit('/').next());
                in_data(
                    value,
                    node.text_at("name").or(patched).unwrap_or_default(),
                    is_secret,
                    fields,
                );
            }
            name => in_data(value, name, is_secret, fields),
        }
    }
    let mut flag = "";
    for item in node.items() {
        let text = item.text().unwrap_or_default();
        in_data(item, if text.starts_with('-') { "" } else { flag }, is_secret, fields);
        flag = if text.starts_with('-') && !text.contains('=') { text } else { "" };
    }
    let Some(text) = scalar(node) else { return };
    let is_copy = is_secret && name == LAST_APPLIED && text != REDACTED;
    let is_named =
        is_credential_name(name) && !is_reference(&text) && !name.contains("kubernetes.io/");
    let role = match has_credentials_as_json(node, is_secret, fields) || is_copy || is_named {
        true => Role::Credential,
        false => Role::Data,
    };
    fields.push(Field::new(role, node, text));
}

/// If `node` is a text with JSON, such as a body or an annotation, adds the credentials in it, and returns whether there are any.
fn has_credentials_as_json(node: &Node, is_secret: bool, fields: &mut Vec<Field>) -> bool {
    let text = node.text().filter(|text| text.starts_with(['{', '[']));
    let Some(Ok(json)) = text.map(serde_json::from_str) else { return false };
    let mut inner = Vec::new();
    in_data(&Node::from_json(&json, &node.place), "", is_secret, &mut inner);
    inner.retain(|field| field.role == Role::Credential);
    let has_any = !inner.is_empty();
    fields.extend(inner);
    has_any
}

/// Adds `node`, or each value in it, as a credential.
fn all_values(node: &Node, fields: &mut Vec<Field>) {
    node.entries().iter().for_each(|(_, value)| all_values(value, fields));
    let is_placeholder = |text: &str| text.starts_with('{') && is_reference(text);
    let text =
        scalar(node).filter(|text| !["", REDACTED].contains(&&**text) && !is_placeholder(text));
    fields.extend(text.map(|text| Field::new(Role::Credential, node, text)));
}

fn scalar(node: &Node) -> Option<String> {
    match &node.data {
        Data::String(text) => Some(text.clone()),
        Data::Number(number) => Some(number.to_string()),
        _ => None,
    }
}
