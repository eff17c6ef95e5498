//! Collects the credentials of a scenario, so that a run can keep them out of its output, and stores the scenario
//! without them.
//!
//! A parameter, `--set`, an axis or a remedy can move a value to the field that makes it a credential. So kab looks at
//! the scenario after each of them, and follows the value back to its place in the file or in the argument.

mod comparisons;
mod fields;
mod settings;
#[cfg(test)]
mod tests;

use kab_terms::credentials::{Credentials, REDACTED, decoded, is_credential_name, is_reference};
use serde_json::{Value, json};

pub use self::comparisons::selects_secret_data;
pub use self::fields::is_about_secrets;
use self::fields::{Field, Role};
use super::parse_yaml;
use crate::diagnostic::source::{Place, Source};
use crate::expand::path::{self, Path};
use crate::expand::{moved, parameters};
use crate::model::Spec;
use crate::parse::tree::{Data, Node};
use crate::parse::{renamed, yaml};

/// The credentials of a scenario, and where they are.
pub(super) struct Found {
    pub credentials: Credentials,
    /// The texts that a run stores instead of the values at these places.
    replacements: Vec<(Place, String)>,
}

impl Found {
    /// `root` is the scenario before its parameters and `sets` are applied.
    pub fn of(root: &Node, sets: &[String]) -> Self {
        let (mut fields, mut secret_steps) = (Vec::new(), Vec::new());
        for_each_variant(root, sets, |variant| {
            fields::collect(variant, &mut fields);
            secret_steps.extend(comparisons::secret_steps(variant));
        });
        for (path, value) in sets.iter().filter_map(|set| path::parse(set).ok()) {
            let is_named = path.name().is_some_and(|key| is_credential_name(&key.name));
            fields.extend(Field::of_parameter(&value).filter(|_| is_named));
        }
        let mut credentials = Credentials::default();
        for field in &fields {
            match field.role {
                Role::Credential => credentials.add(&field.text),
                Role::Data => credentials.add_found_in(&field.text),
                Role::Prose | Role::Expression | Role::Outcome => {}
            }
        }
        comparisons::collect(&fields, &secret_steps, &mut credentials);
        let values = fields.iter().filter(|field| field.role == Role::Credential);
        let values =
            values.flat_map(|field| [Some(field.text.clone()), decoded(&field.text)]).flatten();
        let mut harmless: Vec<_> = values.filter(|value| settings::is_quantity(value)).collect();
        if !credentials.is_empty() {
            for_each_variant(root, sets, |variant| {
                harmless.extend(settings::find(variant, &fields, &credentials));
            });
        }
        harmless.iter().for_each(|value| credentials.treat_as_ordinary(value));
        // A value in several fields gets the replacement of its first role.
        fields.sort_by_key(|field| field.role);
        let replacement = |field: Field| {
            let stored = match field.role {
                _ if credentials.is_empty() => return None,
                Role::Credential => REDACTED.to_owned(),
                Role::Data => credentials.redact_assignments(&field.text),
                Role::Prose => credentials.redact(&field.text),
                Role::Expression | Role::Outcome => {
                    comparisons::stored(&field, &secret_steps, &credentials)
                }
            };
            (stored != field.text).then_some((field.place, stored))
        };
        let replacements = fields.into_iter().filter_map(replacement).collect();
        Self { credentials, replacements }
    }

    /// Converts `node`, with the replacements in place of credentials.
    fn stored(&self, node: &Node) -> Value {
        match &node.data {
            Data::List(items) => items.iter().map(|item| self.stored(item)).collect(),
            Data::Map(entries) => {
                entries.iter().map(|(key, value)| (key.name.clone(), self.stored(value))).collect()
            }
            _ => match self.replacements.iter().find(|(place, _)| *place == node.place) {
                Some((_, text)) => text.as_str().into(),
                // A copy that no step uses, such as the anchor of an alias.
                None if node.text().is_some_and(|text| self.credentials.contains(text)) => {
                    REDACTED.into()
                }
                None => node.to_json(),
            },
        }
    }

    /// Numbers the values of each axis that varies a credential, because they would be the names of the cells.
    /// Earlier versions of kab did not, so a `stored` run gets the numbers only if its values are redacted.
    pub fn name_axis_values(&self, root: &mut Node, is_stored: bool) {
        let Some(Node { data: Data::Map(axes), .. }) = root.at_mut("/spec/matrix") else { return };
        for (_, axis) in axes {
            let Some(values) = axis.get("values") else { continue };
            let shown = if is_stored { values.to_json() } else { self.stored(values) };
            if shown.to_string().contains(REDACTED) {
                let names = Vec::from_iter((1..=values.items().len()).map(|n| format!("value{n}")));
                axis.set_default("names", Node::from_json(&json!(names), &values.place));
            }
        }
    }
}

/// Calls `visit` with the scenario as it is written, and after each change that can apply to it.
fn for_each_variant(root: &Node, sets: &[String], mut visit: impl FnMut(&Node)) {
    let mut root = root.clone();
    visit(&root);
    // One at a time, because a value that a later one replaces is stored, too.
    let each = sets.chunks(1).filter(|_| sets.len() > 1);
    for sets in [&[][..]].into_iter().chain(each).chain((!sets.is_empty()).then_some(sets)) {
        parameters::apply(&mut root, sets);
        renamed::normalize(&mut root);
        visit(&root);
    }
    let axes = root.at("/spec/matrix").map(|found| found.node.entries()).unwrap_or_default();
    let of_axes = axes.iter().flat_map(|(_, axis)| {
        axis.items_of("values").iter().filter_map(|value| Some((axis.text_at("path")?, value)))
    });
    let of_remedies = root.items_at("/spec/remedies").iter().flat_map(|one| one.entries_of("set"));
    let mut changed = root.clone();
    for (path, value) in of_axes.chain(of_remedies.map(|(key, value)| (&*key.name, value))) {
        if Path::parse(path, |_| value.place.clone()).assign(&mut changed, value.clone()).is_ok() {
            visit(&changed);
        }
    }
}

/// Returns the scenario `text` and its `sets` without credentials. If `text` has any, the result is JSON.
pub(super) fn stored(text: &str, sets: &[String]) -> Option<(String, Vec<String>)> {
    let document =
        parse_yaml("scenario.yaml", text.trim_start_matches('\u{feff}').to_owned()).ok()?;
    // Without aliases, each value has a place of its own.
    let root = yaml::parse(&Source::new("scenario.yaml", format!("{document:#}"))).0?;
    let sets = moved::translate(&root, sets);
    let found = Found::of(&root, &sets);
    let stored = found.stored(&root);
    // A comment can repeat a credential.
    let is_clean = stored == document && !found.credentials.occur_in(text);
    let stored_set = |set: &String| {
        let (_, value) = path::parse(set).ok()?;
        let stored = Some(found.stored(&value)).filter(|stored| *stored != value.to_json())?;
        Some(format!("{}={stored}", set.split_once('=')?.0))
    };
    Some((
        if is_clean { text.to_owned() } else { format!("{stored:#}\n") },
        sets.iter().map(|set| stored_set(set).unwrap_or_else(|| set.clone())).collect(),
    ))
}

/// Returns true if `spec` is from a stored run, and needs a credential that kab has removed. The variables of the
/// operator do not count, because they can come from kab's environment.
pub fn lacks_credentials(spec: &Spec) -> bool {
    let operator = spec.operator.as_ref().map(|own| json!([own.command, own.manifests]));
    let rules = Vec::from_iter(spec.claims.iter().map(|claim| [&claim.confirmed, &claim.refuted]));
    json!([operator, rules, spec.steps, spec.entity, spec.cluster, spec.servers])
        .to_string()
        .contains(REDACTED)
}

/// Adds the credentials among environment `variables`, which the operator inherits.
pub fn add_variables(
    credentials: &mut Credentials,
    variables: impl Iterator<Item = (String, String)>,
) {
    for (name, value) in variables {
        match is_credential_name(&name) && !is_reference(&value) {
            true => credentials.add(&value),
            false => credentials.add_found_in(&value),
        }
    }
}
