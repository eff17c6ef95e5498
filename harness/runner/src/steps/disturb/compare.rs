//! Compares two states. Objects of a kind are paired by similarity, because names may be random.
//!
//! A state is a test object, and the objects that the operator created for it, at one moment.

use std::collections::BTreeSet;

use kab_evidence::credentials::registered;

use super::state::{Object, State};

/// Longer values are shortened in messages.
const MAX_VALUE_CHARS: usize = 60;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// `ConfigMap` for the number of objects, or `ConfigMap.data.text` for a field.
    pub place: String,
    /// The difference in words: `1 ConfigMap instead of 2`.
    pub text: String,
}

/// The places that are not compared, with all below them.
#[derive(Debug, Clone, Default)]
pub struct Ignored(pub BTreeSet<String>);

impl Ignored {
    pub fn covers(&self, place: &str) -> bool {
        let mut rests = self.0.iter().filter_map(|ignored| place.strip_prefix(ignored));
        rests.any(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    }

    /// Whether it covers any field of `object`.
    pub fn applies_to(&self, object: &Object) -> bool {
        object.fields.keys().any(|path| self.covers(&format!("{}.{path}", object.kind)))
    }
}

/// Returns how `found` differs from `expected`: first numbers of objects, and metadata last.
pub fn differences(found: &State, expected: &State, ignored: &Ignored) -> Vec<Difference> {
    let kinds: BTreeSet<_> =
        found.objects().chain(expected.objects()).map(|one| &one.kind).collect();
    let mut all = Vec::new();
    for kind in kinds.into_iter().filter(|kind| !ignored.covers(kind)) {
        let [found, expected] = [found, expected]
            .map(|state| state.objects().filter(|one| one.kind == *kind).collect::<Vec<_>>());
        if found.len() != expected.len() {
            let text = format!("{} instead of {}", count(found.len(), kind), expected.len());
            all.push(Difference { place: kind.clone(), text });
            continue;
        }
        let mut pairs = Vec::new();
        for (left, found) in found.iter().enumerate() {
            let with = |(right, expected): (usize, &&Object)| {
                (left, right, fields(found, expected, ignored))
            };
            pairs.extend(expected.iter().enumerate().map(with));
        }
        pairs.sort_by_key(|(.., different)| std::cmp::Reverse(different.len()));
        while let Some((left, right, different)) = pairs.pop() {
            pairs.retain(|pair| pair.0 != left && pair.1 != right);
            all.extend(different);
        }
    }
    all.sort_by_key(|one| (one.place.contains('.'), one.place.contains(".metadata.")));
    all
}

pub fn fields(found: &Object, expected: &Object, ignored: &Ignored) -> Vec<Difference> {
    let kind = &found.kind;
    let paths: BTreeSet<_> = found.fields.keys().chain(expected.fields.keys()).collect();
    let different = paths.into_iter().filter_map(|path| {
        let how = match (found.fields.get(path), expected.fields.get(path)) {
            (found, expected) if found == expected => return None,
            (None, _) => "is missing".to_owned(),
            // Reports are shared, and a Secret may contain a real password.
            _ if kind == "Secret" && path.starts_with("data.") => "differs".to_owned(),
            (Some(found), None) => format!("is {} instead of absent", shorten(found)),
            (Some(found), Some(expected)) => {
                format!("is {} instead of {}", shorten(found), shorten(expected))
            }
        };
        Some(Difference {
            place: format!("{kind}.{path}"),
            text: format!("{path} of the {kind} {how}"),
        })
    });
    different.filter(|one| !ignored.covers(&one.place)).collect()
}

/// Removes credentials first, because the rest of one could no longer be recognised.
fn shorten(value: &str) -> String {
    let value = registered().redact_words(value);
    match value.char_indices().nth(MAX_VALUE_CHARS) {
        Some((end, _)) => format!("{}…", &value[..end]),
        None => value,
    }
}

/// `2 ConfigMaps`, or `2 Ingress objects` if the plural may be irregular.
pub fn count(number: usize, kind: &str) -> String {
    match number {
        1 => format!("1 {kind}"),
        _ if kind.ends_with(['s', 'x', 'y', 'h']) => format!("{number} {kind} objects"),
        _ => format!("{number} {kind}s"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn state(name: &str, children: &[Value]) -> State {
        State::of(None, children, name, &BTreeSet::new(), &[])
    }

    fn texts(found: &State, expected: &State, ignored: &[&str]) -> Vec<String> {
        let ignored = Ignored(ignored.iter().map(|&place| place.to_owned()).collect());
        differences(found, expected, &ignored).into_iter().map(|one| one.text).collect()
    }

    #[test]
    fn objects_with_random_names_are_paired_by_content() {
        let map = |name, n| json!({ "kind": "Map", "metadata": { "name": name }, "size": n });
        let expected = state("-", &[map("p", 1), map("q", 2)]);
        let with =
            |maps: &[Value]| texts(&state("-", maps), &expected, &["Map.metadata", "Map.si"]);
        assert!(with(&[map("x", 2), map("y", 1)]).is_empty());
        assert_eq!(with(&[map("x", 3), map("y", 1)]), ["size of the Map is 3 instead of 2"]);
        assert_eq!(with(&[map("x", 1)]), ["1 Map instead of 2"]);
    }

    #[test]
    fn history_is_not_compared_but_an_old_generation_is() {
        let job = |name: &str, (generation, observed), time: &str, types: [&str; 2]| {
            let conditions = types.map(|one| json!({ "type": one, "at": time }));
            let object = json!({
                "kind": "Job", "metadata": { "name": name, "generation": generation },
                "status": { "observedGeneration": observed, "conditions": conditions },
            });
            state(name, &[object])
        };
        let expected = job("life-1", (1, 1), "2030-01-01T00:00:00Z", ["A", "B"]);
        let later = |generations| job("life-2", generations, "2031-01-01T00:00:00Z", ["B", "A"]);
        assert!(texts(&later((3, 3)), &expected, &[]).is_empty());
        assert!(texts(&later((3, 2)), &expected, &[])[0].contains("is out of date"));
    }

    #[test]
    fn a_misspelled_place_applies_to_no_object() {
        let map = state("-", &[json!({ "kind": "Map", "data": { "key": 1 } })]);
        let applies = |place: &str| Ignored([place.to_owned()].into()).applies_to(&map.children[0]);
        assert_eq!(["Map", "Map.data", "map", "Map.dat"].map(applies), [true, true, false, false]);
    }

    #[test]
    fn values_of_secrets_are_not_shown() {
        let secret = |key| state("-", &[json!({ "kind": "Secret", "data": { "key": key } })]);
        assert_eq!(texts(&secret("a"), &secret("b"), &[]), ["data.key of the Secret differs"]);
    }
}
