//! A life in which another client deletes or edits a child.

use serde_json::{Value, json};

use super::attempt::{Attempt, Stop, compare};
use super::baseline::Baseline;
use super::case::Phase;
use super::compare::differences;
use super::state::{NAME, Object, State};

/// `kab` in Base64, which is a valid value in a Secret, too.
const OTHER_TEXT: &str = "a2Fi";

/// Returns a field that the operator sets in a child of this kind: one that follows the update, or
/// else a usual one. Any other field may be a default that the operator leaves to its users.
pub fn managed_field(baseline: &Baseline, kind: &str) -> Option<String> {
    let created = baseline.states.get(&Phase::Create)?;
    let updated = baseline.states.get(&Phase::Update).unwrap_or(created);
    let changed = differences(updated, created, &baseline.ignored);
    let place = |path: &str| format!("{kind}.{path}");
    let paths = || {
        let children = created.children.iter().filter(|child| child.kind == kind);
        children.flat_map(|child: &Object| child.fields.keys()).filter(|path| {
            !path.starts_with("metadata.")
                && !path.starts_with("status.")
                && !baseline.ignored.covers(&place(path))
        })
    };
    let follows = paths().find(|path| changed.iter().any(|one| one.place == place(path)));
    let usual = || paths().find(|path| path.starts_with("data.") || *path == "spec.replicas");
    follows.or_else(usual).cloned()
}

/// Edits the field `edited` of a child of this kind, or else deletes the child.
pub async fn live(
    attempt: &mut Attempt<'_, '_>,
    kind: &str,
    edited: Option<&str>,
) -> Result<(), Stop> {
    attempt.lives.begin().await?;
    attempt.pass(Phase::Create).await?;
    let lives = &mut *attempt.lives;
    let field = edited.map(|path| path.replace(NAME, &lives.name()));
    let mut children = lives.children().await?.into_iter();
    let found = children.find_map(|(path, mut child)| {
        if child["kind"] != kind {
            return None;
        }
        if let Some(field) = &field {
            edit(field_at(&mut child, field)?);
        }
        Some((path, child))
    });
    let Some((path, child)) = found else {
        return Err(Stop::NotApplicable(format!("kab found no {kind} to change")));
    };
    if edited.is_some() {
        lives.request("PUT", &path, Some(&child)).await.map_err(Stop::forbidden)?;
    } else {
        let options = json!({ "propagationPolicy": "Background" });
        lives.request("DELETE", &path, Some(&options)).await.map_err(Stop::forbidden)?;
    }
    attempt.mark_injected();

    // A repair may leave traces elsewhere, such as a counter in the status.
    let Baseline { states, ignored, .. } = attempt.baseline;
    let place = edited.map(|path| format!("{kind}.{path}"));
    let compare = |state: &State| {
        let mut all = compare(state, &states[&Phase::Create], ignored);
        if state.endless.is_none() {
            all.retain(|one| one.place == kind || Some(&one.place) == place.as_ref());
        }
        all
    };
    let action = if edited.is_some() { "edited the child" } else { "deleted the child" };
    attempt.expect(action, false, compare).await
}

fn edit(value: &mut Value) {
    *value = match &*value {
        Value::Bool(flag) => json!(!flag),
        Value::Number(number) => json!(number.as_i64().unwrap_or(0).saturating_add(1)),
        _ => json!(OTHER_TEXT),
    };
}

/// Returns the value at a path such as `spec.ports[0].port`. Keys can contain dots.
fn field_at<'a>(value: &'a mut Value, path: &str) -> Option<&'a mut Value> {
    if path.is_empty() {
        return Some(value).filter(|value| !value.is_object() && !value.is_array());
    }
    match value {
        Value::Array(items) => {
            let (index, rest) = path.strip_prefix('[')?.split_once(']')?;
            field_at(items.get_mut(index.parse::<usize>().ok()?)?, rest)
        }
        Value::Object(fields) => {
            let path = path.strip_prefix('.').unwrap_or(path);
            fields.iter_mut().find_map(|(key, one)| field_at(one, path.strip_prefix(key.as_str())?))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_can_have_items_and_keys_with_dots() {
        let mut object = json!({ "data": { "app": "a", "app.conf": "b" }, "ports": [{ "n": 80 }] });
        for path in ["data.app.conf", "ports[0].n"] {
            edit(field_at(&mut object, path).unwrap());
        }
        let data = json!({ "app": "a", "app.conf": OTHER_TEXT });
        assert_eq!(object, json!({ "data": data, "ports": [{ "n": 81 }] }));
        assert_eq!(field_at(&mut object, "ports[1].n"), None);
    }
}
