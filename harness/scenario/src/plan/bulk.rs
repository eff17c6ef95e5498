//! Decides whether a `seed` step with `bulk` can write directly into the database, and whether its
//! objects fit into etcd's quota.

use crate::model::cost::format_size;
use crate::model::provider::Support;
use crate::model::{Datastore, Entity, Seed, Spec, System, Verb};

/// The minimum size of an object in etcd, excluding its content.
const METADATA_BYTES: u64 = 500;

/// Turns `bulk` off if kab cannot write to the database of `system`, so that the plan shows the
/// time that the gateway takes.
pub(crate) fn disable_if_unsupported(system: System, spec: &mut Spec) {
    let cluster = &spec.cluster;
    let is_plain_etcd = cluster.datastore == Datastore::Etcd && !cluster.apiserver.encryption;
    let possible = system == System::Conventional
        || Support::MANAGED.includes(cluster.provider) && is_plain_etcd;
    for step in &mut spec.steps {
        if let Verb::Seed(seed) = &mut step.verb {
            let entity = spec.entity.as_ref();
            seed.bulk &= possible && entity.and_then(|own| why_no_copies(own, seed)).is_none();
        }
    }
}

/// Says why copies of the first object cannot stand for the others, as a clause.
pub(crate) fn why_no_copies(entity: &Entity, seed: &Seed) -> Option<&'static str> {
    if seed.namespaces.is_some() {
        return Some("they are in several namespaces");
    }
    entity.varies_in_size(seed).then_some("they differ in size")
}

/// Returns the name of the first bulk step that certainly exceeds etcd's quota, and an error
/// message.
pub(crate) fn over_quota(system: System, spec: &Spec) -> Option<(&str, String)> {
    let quota = spec.cluster.etcd.quota;
    spec.steps.iter().find_map(|step| {
        let Verb::Seed(seed) = &step.verb else { return None };
        let template = spec.entity.as_ref().map(|own| own.smallest_object(seed).to_string().len());
        let each = METADATA_BYTES + template.unwrap_or(0) as u64;
        let bytes = step.verb.cost().bytes.saturating_add(seed.count * each);
        (seed.bulk && system != System::Conventional && bytes > quota.get()).then(|| {
            let why = format!(
                "the objects need at least {} in etcd, whose quota is {quota}; use fewer or smaller \
                 objects, or raise the quota with `--set cluster.etcd.quota=SIZE` (etcd advises at \
                 most 8GiB)",
                format_size(bytes)
            );
            (step.name.as_str(), why)
        })
    })
}

#[cfg(test)]
mod tests {
    use crate::{Plan, Style, load_text};

    /// Returns the description of the plan, or the error.
    fn planned(sets: &[&str]) -> String {
        let text = "{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: { name: a, summary: b }, \
             spec: { question: c, systems: [hardened], steps: [\
             { name: fill, seed: { count: 1000, bulk: true, payload: { size: 4kB } } }, \
             { name: listen, subscribe: { count: 0, client: raw } }], \
             claims: [{ id: d, statement: e, confirmed: run.valid, refuted: '!run.valid' }] } }";
        let sets: Vec<_> = sets.iter().map(|&set| set.to_owned()).collect();
        match load_text("a.yaml", text.to_owned(), None, &sets) {
            Ok(loaded) => Plan::new(&loaded, 1).map_or_else(|e| e.to_string(), |p| p.describe()),
            Err(problems) => problems.render(Style::Plain),
        }
    }

    #[test]
    fn a_bulk_seed_is_direct_or_uses_the_gateway_or_is_rejected() {
        let (direct, gateway) = ("directly into the database", "8 in parallel");
        let (million, conventional) = ("steps.fill.seed.count=1000000", "systems=[conventional]");
        let late = "steps=[{name: a, subscribe: {}}, {name: b, seed: {count: 9, bulk: true}}]";
        for (sets, expected) in [
            (&[][..], direct),
            (&["cluster.provider=k3s"], gateway),
            (&["cluster={provider: existing, context: a}"], gateway),
            (&["cluster.datastore=sqlite"], gateway),
            (&["cluster.apiserver.encryption=true"], gateway),
            (&[million], "at least 4500 MB in etcd"),
            (&[million, "cluster.etcd.quota=8GiB"], direct),
            (&[million, conventional], direct),
            (&["steps.fill.seed.payload.size=1MiB"], direct),
            (&["steps.fill.seed.payload.size=1100kB"], "1B to 1MiB"),
            (&["steps.fill.seed.resource=lease"], "only Todos"),
            (&[late], "before all subscribers"),
            (&["steps.listen.subscribe.client=informer"], "at least 1"),
            (&[conventional, "steps.listen.subscribe.stall={}"], "has no API server"),
        ] {
            let found = planned(sets);
            assert!(found.contains(expected), "{sets:?}: {found}");
        }
    }
}
