//! Finds the values that only look like credentials: a Secret can also hold a size, a duration, or the name of the
//! application. If a setting of the scenario has the same value, removing it would cost the run its verdicts.

use kab_terms::credentials::{Credentials, REDACTED};

use super::fields::{Field, Role};
use crate::expand::normalize;
use crate::load::optional;
use crate::model::Scenario;
use crate::model::unit::{Bytes, Rate, Span};
use crate::parse::tree::{Data, Node};

/// The names that the evidence and the reports refer to. `*` is any key or item.
const NAMES: [&str; 14] = [
    "apiVersion",
    "metadata/name",
    "spec/risk",
    "spec/steps/*/name",
    "spec/claims/*/id",
    "spec/remedies/*/name",
    "spec/matrix/*/path",
    "spec/matrix/*/names/*",
    "spec/parameters/*/sets/*",
    "spec/entity/manifest/metadata/name",
    "spec/entity/manifest/spec/group",
    "spec/entity/manifest/spec/scope",
    "spec/entity/manifest/spec/names/*",
    "spec/entity/manifest/spec/versions/*/name",
];

/// A longer number with a letter after it can be a password.
const MAX_DIGITS: usize = 4;

/// Returns the `credentials` that are settings of `variant`, too.
pub(super) fn find(variant: &Node, fields: &[Field], credentials: &Credentials) -> Vec<String> {
    let is_own_field = |node: &Node| {
        fields.iter().any(|field| field.role == Role::Credential && field.place == node.place)
    };
    let mut copies = Vec::new();
    visit(&mut variant.clone(), &mut |node| {
        let text = node.text().filter(|text| credentials.contains(text) && !is_own_field(node));
        copies.extend(text.map(str::to_owned));
    });
    copies.sort();
    copies.dedup();
    let names: Vec<&str> = NAMES.iter().flat_map(|path| texts_at(variant, path)).collect();
    let is_needed = |value: &str| {
        let mut without = variant.clone();
        visit(&mut without, &mut |node| {
            if node.text() == Some(value) {
                node.data = Data::String(REDACTED.to_owned());
            }
        });
        !is_readable(without) && is_readable(variant.clone())
    };
    copies.retain(|value| names.contains(&value.as_str()) || is_needed(value));
    copies
}

/// Returns true for a size, a duration or a rate. A claim can have one inside, as in `duration("1500ms")`.
pub(super) fn is_quantity(text: &str) -> bool {
    let has_unit = text.contains(char::is_alphabetic);
    let digits = text.chars().filter(char::is_ascii_digit).count();
    has_unit
        && digits <= MAX_DIGITS
        && (text.parse::<Bytes>().is_ok()
            || text.parse::<Span>().is_ok()
            || text.parse::<Rate>().is_ok())
}

fn is_readable(mut root: Node) -> bool {
    normalize(&mut root);
    optional::leave_out(&mut root);
    serde_json::from_value::<Scenario>(root.to_json()).is_ok()
}

fn texts_at<'a>(node: &'a Node, path: &str) -> Vec<&'a str> {
    if path.is_empty() {
        return Vec::from_iter(node.text());
    }
    let (first, rest) = path.split_once('/').unwrap_or((path, ""));
    let fields = node.entries().iter().filter(|(key, _)| first == "*" || key.name == first);
    let children = fields.map(|(_, value)| value).chain(node.items());
    children.flat_map(|child| texts_at(child, rest)).collect()
}

fn visit(node: &mut Node, act: &mut impl FnMut(&mut Node)) {
    match &mut node.data {
        Data::List(items) => items.iter_mut().for_each(|item| visit(item, act)),
        Data::Map(entries) => entries.iter_mut().for_each(|(_, value)| visit(value, act)),
        _ => act(node),
    }
}
