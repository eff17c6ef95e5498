//! A life beside a second object. Together, the two must have the states that each has alone.
//!
//! The second object has the updated spec, so its expected state is that of the second create, and
//! content that reaches the wrong object shows.

use serde_json::json;

use super::attempt::{Attempt, Stop, compare};
use super::baseline::Baseline;
use super::case::Phase;
use super::compare::{Ignored, fields};
use super::state::{NAME, Object, State};

pub async fn live(attempt: &mut Attempt<'_, '_>, has_same_name: bool) -> Result<(), Stop> {
    let baseline = attempt.baseline;
    check_names(baseline, has_same_name)?;
    let mut collection = attempt.lives.bodies.collection.clone();
    if has_same_name {
        let [own, other] = attempt.lives.namespaces.each_ref().map(|name| format!("/{name}/"));
        collection = collection.replace(&own, &other);
        prepare_namespace(attempt, &collection).await?;
    }
    let lives = &mut *attempt.lives;
    lives.begin().await?;
    let name = if has_same_name { lives.name() } else { lives.second_name() };
    lives
        .create_second(&collection, &name, &lives.bodies.updated())
        .await
        .map_err(Stop::forbidden)?;
    attempt.mark_injected();
    for (&phase, own) in baseline.states.range(..=Phase::Delete) {
        attempt.lives.enter(phase).await.map_err(Stop::forbidden)?;
        let second = &baseline.states[&Phase::Recreate];
        let (expected, ignored) = together(own, second, has_same_name, &baseline.ignored);
        attempt.expect(phase.action(), true, |now| compare(now, &expected, &ignored)).await?;
    }
    Ok(())
}

/// Fails if the template tells two objects to use the same child, which is not the operator's fault.
pub fn check_names(baseline: &Baseline, is_other_namespace: bool) -> Result<(), Stop> {
    let created = &baseline.states[&Phase::Create];
    let fields = created.parent.iter().flat_map(|parent| &parent.fields);
    for (path, value) in fields.filter(|(path, _)| path.starts_with("spec.")) {
        let word = format!("-{}-", value.trim_matches('"'));
        let is_named = |child: &&Object| {
            is_shared(child, is_other_namespace) && format!("-{}-", child.name).contains(&word)
        };
        if let Some(Object { kind, name, .. }) = created.children.iter().find(is_named) {
            return Err(Stop::NotApplicable(format!(
                "two objects would share the {kind} {name}; write `{{name}}` in {path} of the template"
            )));
        }
    }
    Ok(())
}

/// Whether the child of a second object would have the same name and namespace.
fn is_shared(child: &Object, is_other_namespace: bool) -> bool {
    let is_apart = is_other_namespace && child.fields.contains_key("metadata.namespace");
    !is_apart && !child.name.contains(NAME)
}

/// Creates the second namespace, and fails unless one object alone has the same state there. The
/// first object may also get children that the operator creates once for each namespace.
async fn prepare_namespace(attempt: &mut Attempt<'_, '_>, collection: &str) -> Result<(), Stop> {
    let (lives, Baseline { states, ignored, .. }) = (&mut *attempt.lives, attempt.baseline);
    let (name, waits) = (lives.namespaces[1].clone(), lives.waits);
    if lives.request("GET", &format!("/api/v1/namespaces/{name}"), None).await?.is_none() {
        let namespace = json!({ "metadata": { "name": name } });
        lives
            .request("POST", "/api/v1/namespaces", Some(&namespace))
            .await
            .map_err(Stop::forbidden)?;
    }
    let compare = |state: &State| compare(state, &states[&Phase::Create], ignored);
    let wait = |state: &State| if compare(state).is_empty() { waits.expected } else { waits.quiet };
    let mut first_difference = String::new();
    for _ in 0..2 {
        lives.begin().await?;
        collection.clone_into(&mut lives.collection);
        lives.enter(Phase::Create).await.map_err(Stop::forbidden)?;
        let state = lives.settle(wait).await?;
        let Some(difference) = compare(&state).into_iter().next() else { return Ok(()) };
        first_difference = difference.text;
        // Otherwise the clean-up would delete the children of the namespace, too.
        let own = lives.name();
        lives.proxy().traffic().life.children.retain(|path| path.contains(&own));
    }
    Err(Stop::NotApplicable(format!(
        "even one object alone ends differently in a second namespace ({first_difference})"
    )))
}

/// Returns the expected state of two objects, and what to ignore in it. They may share a child that
/// has the same name and content for both.
fn together(
    own: &State,
    second: &State,
    is_other_namespace: bool,
    ignored: &Ignored,
) -> (State, Ignored) {
    let (mut both, mut ignored) = (own.clone(), ignored.clone());
    both.children.extend(second.parent.clone());
    for child in &second.children {
        let owners = format!("{}.metadata.ownerReferences", child.kind);
        let names_its_object = child.fields.iter().any(|(path, value)| {
            !path.starts_with("metadata.ownerReferences") && value.contains(NAME)
        });
        let is_same = |other: &Object| {
            (&other.kind, &other.name) == (&child.kind, &child.name)
                && fields(other, child, &ignored).is_empty()
        };
        if is_shared(child, is_other_namespace)
            && !names_its_object
            && own.children.iter().any(is_same)
        {
            ignored.0.insert(owners);
        } else {
            both.children.push(child.clone());
        }
    }
    (both, ignored)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(name: &str, text: &str) -> State {
        let parent = json!({ "kind": "Lamp", "spec": { "map": "fixed" } });
        let metadata = json!({ "name": name, "namespace": "n" });
        let child = json!({ "kind": "Map", "metadata": metadata, "text": text });
        State::of(Some(&parent), &[child], "life", &[].into(), &[])
    }

    #[test]
    fn two_objects_may_share_only_a_child_that_is_the_same_for_both() {
        let maps = |name, [own, second]: [&str; 2], is_other_namespace| {
            let (own, second) = (state(name, own), state(name, second));
            let (both, _) = together(&own, &second, is_other_namespace, &Ignored::default());
            both.children.iter().filter(|child| child.kind == "Map").count()
        };
        assert_eq!(maps("common", ["a", "a"], false), 1);
        assert_eq!(maps("common", ["a", "a"], true), 2);
        assert_eq!(maps("common", ["a", "b"], false), 2);
        assert_eq!(maps("common", ["life", "life"], false), 2);
        assert_eq!(maps("life-map", ["a", "a"], false), 2);
    }

    #[test]
    fn a_fixed_name_in_the_template_is_not_a_bug_of_the_operator() {
        let applies = |name, is_other_namespace| {
            let states = [(Phase::Create, state(name, "a"))].into();
            check_names(&Baseline { states, ..Baseline::default() }, is_other_namespace).is_ok()
        };
        assert!(!applies("fixed-map", false));
        assert!(applies("fixed-map", true) && applies("common", false) && applies("life", false));
    }
}
