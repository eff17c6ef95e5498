//! Hides credentials in the excerpt of a source that an error shows. The source may be invalid YAML, so this reads it as text.

use super::Credentials;
use super::names::{assignments, block, is_credential_name, is_reference, last_name, value_after};

/// What ends a value without quotation marks.
const ENDS: &str = ",}]";

/// Returns `source` with stars in place of the `known` credentials, and of each value that its name gives away. The
/// result has the same length and lines, so positions in `source` apply to it.
pub fn mask(source: &str, known: &Credentials) -> String {
    let has_secret = ["kind: Secret", "\"Secret\""].iter().any(|kind| source.contains(kind));
    let named = source.match_indices([':', '=', ',']).filter_map(|(at, separator)| {
        let name = last_name(&source[..at]);
        let is_hidden = match name {
            // An item of a list of arguments.
            _ if separator == "," => name.starts_with("--") && is_credential_name(name),
            "stringData" => return Some(block(source, at)),
            "data" => return has_secret.then(|| block(source, at)),
            "value" => is_credential_name(name_beside(source, at)),
            _ => is_credential_name(name),
        };
        let value = is_hidden.then(|| value_after(source, at, ENDS))?;
        match source[value.clone()].chars().next()? {
            '|' | '>' => Some(block(source, at)),
            // A generated password can start like a map or a list.
            '{' | '[' => {
                let line = source[value.start..].lines().next()?;
                (!line.contains(": ") && !is_reference(line))
                    .then(|| value.start..value.start + line.len())
            }
            _ => Some(value),
        }
    });
    let mut bytes = source.as_bytes().to_vec();
    for range in named.chain(assignments(source)).chain(known.all_places(source)) {
        bytes[range]
            .iter_mut()
            .filter(|byte| !b"\r\n".contains(byte))
            .for_each(|byte| *byte = b'*');
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns the `name` in the item of a list whose `value` has its colon at `at`.
fn name_beside(source: &str, at: usize) -> &str {
    let starts_item =
        |dash: usize| source[..dash].rsplit('\n').next().is_some_and(|line| line.trim().is_empty());
    let is_bound = |(at, mark): &(usize, &str)| *mark != "-" || starts_item(*at);
    let start = source[..at].rmatch_indices(['{', '-']).find(is_bound).map_or(0, |(at, _)| at);
    let ends = source[at..].match_indices(['}', '-']).map(|(offset, mark)| (at + offset, mark));
    let item =
        &source[start..ends.filter(is_bound).map(|(at, _)| at).next().unwrap_or(source.len())];
    let colon = item.match_indices(':').find(|(at, _)| last_name(&item[..*at]) == "name");
    colon.map_or("", |(at, _)| item[value_after(item, at, ENDS)].trim_end())
}
