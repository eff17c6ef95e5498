//! Warns of writes whose events the watchers may not receive. A claim about events then covers only a part of the writes, or none.

use crate::diagnostic::problem::Problem;
use crate::model::{Provider, Resource, Spec, Step, Subscribe, Verb};
use crate::parse::tree::Node;

pub fn warnings(root: &Node, spec: &Spec) -> Vec<Problem> {
    let problems = [other_namespace(root, spec), watched_copies(root, spec)];
    problems.into_iter().flatten().map(Problem::warning).collect()
}

fn other_namespace(root: &Node, spec: &Spec) -> Option<Problem> {
    spec.entity.as_ref()?;
    let first = spec.steps.iter().position(|step| watchers(step).is_some())?;
    let later = &spec.steps[first..];
    let groups: Vec<_> = later.iter().filter_map(watchers).collect();
    if groups.iter().any(|group| group.all_namespaces) {
        return None;
    }
    let watches_home = groups.iter().any(|group| group.namespaces.is_none());
    let watched_tenants = groups.iter().filter_map(|group| group.namespaces).max().unwrap_or(0);
    let missed = later
        .iter()
        .filter_map(writes)
        .find(|writes| writes.tenants.map_or(!watches_home, |tenants| tenants > watched_tenants))?;

    let message = format!("step `{}` writes to a namespace that no watcher watches", missed.step);
    let problem = root.items_at("/spec/steps").get(first)?.get("subscribe")?.problem(message).help(
        "give the watchers the same `namespaces` as that step, or `allNamespaces: true` to watch as an operator does",
    );
    Some(problem)
}

/// Many copies share one revision of etcd, so a watcher that resumes at that revision skips the rest of them.
fn watched_copies(root: &Node, spec: &Spec) -> Option<Problem> {
    let has_own_cluster = matches!(spec.cluster.provider, Provider::Local | Provider::Kind);
    if !has_own_cluster || !spec.cluster.datastore.is_etcd() {
        return None;
    }
    let entities = spec.entity.as_ref().map(|entity| entity.outline().plural);
    let mut watched = Vec::new();
    for (step, node) in spec.steps.iter().zip(root.items_at("/spec/steps")) {
        match &step.verb {
            Verb::Subscribe(subscribe) if subscribe.count > 0 => {
                watched.push(match subscribe.resource {
                    Resource::Entity | Resource::Status => entities.as_deref().unwrap_or("todos"),
                    Resource::ConfigMap => "configmaps",
                    Resource::Lease => "leases",
                });
            }
            Verb::Copy(copies)
                if copies.of.rsplit('/').nth(1).is_some_and(|plural| watched.contains(&plural)) =>
            {
                let message = "a watcher that reconnects during this step can miss copies, and kab may not count them as lost";
                let help =
                    "move this step before the `subscribe` step, or create the objects with `seed`";
                return Some(node.get("copy")?.problem(message).help(help));
            }
            _ => {}
        }
    }
    None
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
    let (resource, tenants) = match &step.verb {
        Verb::Seed(seed) => (seed.resource, seed.namespaces),
        Verb::Load(load) if load.traffic.has_writes() => {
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
    fn unwatched_writes_get_only_a_warning() {
        for (watched, written, is_reported) in [
            ("", "", false),
            ("namespaces: 4", "namespaces: 4", false),
            ("allNamespaces: true", "namespaces: 4", false),
            ("namespaces: 2", "namespaces: 4", true),
            ("", "namespaces: 4", true),
            ("namespaces: 4", "", true),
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
            assert_eq!(load_errors(about_events), "");
        }
    }

    #[test]
    fn watchers_may_join_a_running_load_while_tenants_write() {
        let steps = "{ name: home, load: { rate: 2/s, duration: 9s } }, \
            { name: late, parallel: true, after: 2s, subscribe: { count: 1 } }, \
            { name: others, parallel: true, seed: { count: 6, namespaces: 3 } }";
        let text = scenario(&format!("{}, steps: [{steps}]", entity("", "")));
        assert_eq!(
            load_errors(text.replace("confirmed: run.valid", "confirmed: watch.pending == 0")),
            ""
        );
    }

    #[test]
    fn copies_get_a_warning_only_while_their_kind_is_watched() {
        let listen = "{ name: w, subscribe: { count: 1 } }";
        let fans =
            "{ name: c, copy: { of: /apis/a.example.com/v1/namespaces/a/fans/f-00, count: 9 } }";
        let maps = "{ name: c, copy: { of: /api/v1/namespaces/a/configmaps/m-00, count: 9 } }";
        let message =
            |first, second| with_spec(&format!("{}, steps: [{first}, {second}]", entity("", "")));
        assert!(message(listen, fans).contains("can miss copies"));
        assert_eq!([message(fans, listen), message(listen, maps)], ["", ""]);
    }
}
