//! Checks the steps that spread over namespaces.

use crate::model::{Resource, Spec, Step, Subscribe, SubscribeClient, Verb};

/// Returns a step whose `namespaces` cannot work in this cell, and what to write instead.
pub(super) fn unsupported(spec: &Spec) -> Option<(&str, String)> {
    spec.steps.iter().find_map(|step| Some((step.name.as_str(), problem(step, spec)?)))
}

fn problem(step: &Step, spec: &Spec) -> Option<String> {
    let (namespaces, resource) = match &step.verb {
        Verb::Seed(seed) => (seed.namespaces, seed.resource),
        Verb::Load(load) => (load.traffic.namespaces, load.traffic.resource),
        Verb::Subscribe(subscribe) if subscribe.all_namespaces => {
            return all_namespaces_problem(subscribe, spec).map(str::to_owned);
        }
        Verb::Subscribe(subscribe) => (subscribe.namespaces, subscribe.resource),
        Verb::Apply(apply) => (apply.namespaces, Resource::Entity),
        _ => return None,
    };
    if let Some((seed, seeded)) = seed_of(step, spec)
        && seeded != namespaces
    {
        return Some(format!(
            "its `keys` are the objects of `{seed}`, so give both steps the same `namespaces`"
        ));
    }
    let namespaces = namespaces?;
    let is_namespaced = spec.entity.as_ref().is_some_and(|entity| entity.outline().namespaced);
    let has_condition =
        |step: &Step| matches!(&step.verb, Verb::Subscribe(subscribe) if subscribe.when.is_some());
    let why = match &step.verb {
        _ if !is_namespaced || !matches!(resource, Resource::Entity | Resource::Status) => {
            "`namespaces` works only with your own namespaced CRD; remove the key"
        }
        _ if spec.steps.iter().any(has_condition) => {
            "a subscriber with `when` watches only the system's namespace; instead, wait `until` the objects meet the condition"
        }
        Verb::Subscribe(subscribe) if subscribe.client == SubscribeClient::Informer => {
            "only watchers can have `namespaces`; add `client: raw`"
        }
        Verb::Subscribe(subscribe) if (1..namespaces).contains(&subscribe.count) => {
            "each namespace needs a watcher; raise `count`, or lower `namespaces`"
        }
        Verb::Subscribe(_) if spec.cluster.worker_pods.is_some() => {
            "watchers in worker pods cannot have `namespaces`; run without `--worker-image`"
        }
        _ => return None,
    };
    Some(why.to_owned())
}

fn all_namespaces_problem(step: &Subscribe, spec: &Spec) -> Option<&'static str> {
    if spec.entity.is_none() || !step.resource.is_entity() || step.when.is_some() {
        Some(
            "`allNamespaces` works only for watchers of your own CRD, and without `when`; remove the key",
        )
    } else if step.namespaces.is_some() {
        Some("write either `namespaces` or `allNamespaces`")
    } else if spec.cluster.use_installed_crd.is_some() {
        Some(
            "with an installed CRD, these watchers would read objects that are not kab's; write `namespaces` instead",
        )
    } else {
        None
    }
}

/// Returns the name and the `namespaces` of the seed step whose objects a load uses.
fn seed_of<'a>(step: &Step, spec: &'a Spec) -> Option<(&'a str, Option<u32>)> {
    let Verb::Load(load) = &step.verb else { return None };
    let keys = load.traffic.keys.as_ref()?;
    spec.steps.iter().find_map(|other| match &other.verb {
        Verb::Seed(seed) if other.name == keys.of => Some((other.name.as_str(), seed.namespaces)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use crate::{Plan, load};

    fn error(scenario: &str, sets: &[&str]) -> String {
        let sets: Vec<_> = sets.iter().map(|set| (*set).to_owned()).collect();
        let plan = Plan::new(&load(scenario, &sets).unwrap(), 1);
        plan.err().map(|error| error.to_string()).unwrap_or_default()
    }

    #[test]
    fn only_own_objects_and_their_watchers_spread() {
        let seed = "steps.cancelled.seed.namespaces=3";
        assert_eq!(error("design-size", &[seed, "steps.cancel.load.namespaces=3"]), "");
        assert_eq!(error("design-size", &["steps.listen.subscribe.namespaces=80"]), "");
        for (scenario, set, message) in [
            ("design-size", seed, "the same `namespaces`"),
            ("design-size", "steps.cancel.load.namespaces=3", "the same `namespaces`"),
            (
                "design-size",
                "steps.listen.subscribe.namespaces=81",
                "each namespace needs a watcher",
            ),
            ("quickstart", "steps.write.load.namespaces=2", "your own namespaced CRD"),
        ] {
            let error = error(scenario, &[set]);
            assert!(error.contains(message), "{set}: {error}");
        }
    }
}
