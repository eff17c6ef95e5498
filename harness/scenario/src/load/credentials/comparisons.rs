//! The credentials that claims and pictures compare with a response. A run stores the response's value as a
//! fingerprint, so the stored scenario has the same fingerprint in their place, and the comparison keeps its result.

use std::ops::Range;

use kab_terms::credentials::{Credentials, is_fingerprint};

use super::fields::{Field, Role, is_about_secrets};
use crate::parse::tree::Node;

/// Returns true if `pointer` selects a credential from the response to a request for `path`.
pub fn selects_secret_data(path: &str, pointer: &str) -> bool {
    // This annotation of kubectl repeats the data.
    is_about_secrets(path)
        && (pointer.contains("/data/") || pointer.ends_with("last-applied-configuration"))
}

/// Returns the measurements that are the data of a Secret, such as `read.value`.
pub(super) fn secret_steps(root: &Node) -> impl Iterator<Item = String> {
    root.items_at("/spec/steps").iter().filter_map(|step| {
        let request = step.get("request")?;
        let is_secret = selects_secret_data(request.text_at("path")?, request.text_at("select")?);
        is_secret.then_some(format!("{}.value", step.text_at("name")?))
    })
}

pub(super) fn collect(fields: &[Field], secret_steps: &[String], credentials: &mut Credentials) {
    for field in fields {
        for (_, value) in compared(field, secret_steps, credentials) {
            if !credentials.occur_in(&value) {
                credentials.add(&value);
            }
            credentials.add_compared(&value);
        }
    }
}

/// Returns the text of `field` with fingerprints in place of credentials.
pub(super) fn stored(field: &Field, secret_steps: &[String], credentials: &Credentials) -> String {
    let mut text = field.text.clone();
    for (range, value) in compared(field, secret_steps, credentials).into_iter().rev() {
        text.replace_range(range, &credentials.fingerprint(&value));
    }
    text
}

/// Returns the place and the value of each credential in `field`.
fn compared(
    field: &Field,
    secret_steps: &[String],
    known: &Credentials,
) -> Vec<(Range<usize>, String)> {
    let text = &field.text;
    let mut all = match field.role {
        Role::Expression => literals(text),
        Role::Outcome => {
            Vec::from_iter(text.strip_prefix("is ").map(|value| (3..text.len(), value.to_owned())))
        }
        _ => Vec::new(),
    };
    let is_beside = |at: &Range<usize>, step: &String| {
        let is_between = |c: char| c.is_whitespace() || "=!()\"'".contains(c);
        let before = text[..at.start].trim_end_matches(is_between).strip_suffix(step);
        field.measurement == *step
            || before.is_some_and(|before| !before.ends_with(char::is_alphanumeric))
            || text[at.end..].trim_start_matches(is_between).starts_with(step)
    };
    all.retain(|(at, value)| {
        let is_secret =
            secret_steps.iter().any(|step| is_beside(at, step)) || known.occur_in(value);
        is_secret && !value.is_empty() && !is_fingerprint(value)
    });
    all
}

/// Returns the inside of each string in a CEL `expression`, with its value.
fn literals(expression: &str) -> Vec<(Range<usize>, String)> {
    let (mut all, mut chars) = (Vec::new(), expression.char_indices());
    while let Some((start, quote)) = chars.find(|(_, c)| ['"', '\''].contains(c)) {
        let mut value = String::new();
        while let Some((at, c)) = chars.next() {
            match c {
                '\\' => value.extend(chars.next().map(|(_, c)| if c == 'n' { '\n' } else { c })),
                _ if c == quote => {
                    all.push((start + 1..at, value));
                    break;
                }
                _ => value.push(c),
            }
        }
    }
    all
}
