//! Finds writes to namespaces that no watcher watches. A claim about events then covers only a part of the writes, or none.

use crate::diagnostic::problem::Problem;
use crate::model::{OpKind, Resource, Spec, Step, Subscribe, Verb};
use crate::parse::tree::Node;

/// These have no value if the watchers should receive nothing.
const NEED_EVENTS: [&str; 4] = ["watch.lost", "watch.pending", "watch.lag", "watch.coverage"];

pub fn problem(root: &Node, spec: &Spec) -> Option<Problem> {
    spec.entity.as_ref()?;
    let first = spec.steps.iter().position(|step| watchers(step).is_some())?;
    let later = &spec.steps[first..];
    let groups: Vec<_> = later.iter().filter_map(watchers).collect();
    if groups.iter().any(|group| group.all_namespaces) {
        return None;
    }
    let watches_home = groups.iter().any(|group| group.namespaces.is_none());
    let watched_tenants = groups.iter().filter_map(|group| group.namespaces).max().unwrap_or(0);
    let writes: Vec<_> = later.iter().filter_map(writes).collect();
    let missed = writes
        .iter()
        .find(|writes| writes.tenants.map_or(!watches_home, |tenants| tenants > watched_tenants))?;

    let message = format!("step `{}` writes to a namespace that no watcher watches", missed.step);
    let problem = root.items_at("/spec/steps").get(first)?.get("subscribe")?.problem(message).help(
        "give the watchers the same `namespaces` as that step, or `allNamespaces: true` to watch as an operator does",
    );
    let sees_some = writes
        .iter()
        .any(|writes| if writes.tenants.is_some() { watched_tenants > 0 } else { watches_home });
    let has_other_writers = later.iter().any(|step| {
        !matches!(
            step.verb,
            Verb::Subscribe(_) | Verb::Seed(_) | Verb::Load(_) | Verb::Wait(_) | Verb::Check(_)
        )
    });
    let needs_events = spec
        .claims
        .iter()
        .any(|claim| NEED_EVENTS.iter().any(|path| claim.confirmed.contains(path)));
    // An axis can change `namespaces`.
    let is_hopeless = needs_events && !sees_some && !has_other_writers && spec.matrix.is_empty();
    Some(if is_hopeless { problem } else { problem.warning() })
}

const fn is_own(resource: Resource) -> bool {
    matches!(resource, Resource::Entity | Resource::Status)
}

fn watchers(step: &Step) -> Option<&Subscribe> {
    let Verb::Subscribe(subscribe) = &step.verb else { return None };
    (subscribe.count > 0 && is_own(subscribe.resource) && subscribe.when.is_none())
        .then_some(subscribe)
}

struct Writes<'a> {
    step: &'a str,
    /// `None` for the system's namespace.
    tenants: Option<u32>,
}

fn writes(step: &Step) -> Option<Writes<'_>> {
    let is_write = |(kind, weight): (&OpKind, &u32)| *weight > 0 && kind.is_write();
    let (resource, tenants) = match &step.verb {
        Verb::Seed(seed) => (seed.resource, seed.namespaces),
        Verb::Load(load) if load.traffic.mix.iter().any(is_write) => {
            (load.traffic.resource, load.traffic.namespaces)
        }
        _ => return None,
    };
    is_own(resource).then_some(Writes { step: &step.name, tenants })
}

#[cfg(test)]
mod tests {
    use crate::testing::{entity, load_errors, scenario, with_spec};

    #[test]
    fn unwatched_writes_get_a_warning_and_an_error_if_a_claim_would_have_no_data() {
        for (watched, written, is_reported, is_hopeless) in [
            ("", "", false, false),
            ("namespaces: 4", "namespaces: 4", false, false),
            ("allNamespaces: true", "namespaces: 4", false, false),
            ("namespaces: 2", "namespaces: 4", true, false),
            ("", "namespaces: 4", true, true),
            ("namespaces: 4", "", true, true),
        ] {
            let fields = format!(
                "{}, steps: [{{ name: w, subscribe: {{ count: 4, {watched} }} }}, {{ name: s, seed: {{ count: 8, {written} }} }}]",
                entity("", "")
            );
            assert_eq!(
                with_spec(&fields).contains("`allNamespaces:"),
                is_reported,
                "{watched}, {written}"
            );
            assert_eq!(load_errors(scenario(&fields)), "");
            let about_events =
                scenario(&fields).replace("confirmed: run.valid", "confirmed: watch.lost == 0");
            assert_eq!(
                load_errors(about_events).contains("no watcher"),
                is_hopeless,
                "{watched}, {written}"
            );
        }
    }
}
