//! Decides whether a cell may run on a kind cluster that other cells use before or after it.
//!
//! A clean-up deletes objects. It does not undo settings or faults, and etcd's files, the heap and
//! the caches survive it.

use super::Cell;
use crate::model::{Cluster, Etcd, Spec, Step, Verb};

/// Words of the measurements that depend on what a cluster did earlier.
const LASTING: [&str; 6] = ["etcd", "db", "bytesPerOp", "memory", "heapPeak", "residentPeak"];

impl Cell {
    /// Returns why the cell needs a new cluster of its own, as the rest of "because it …".
    pub fn needs_new_cluster(&self) -> Option<&'static str> {
        let spec = &self.spec;
        let mut steps = spec.steps.iter().filter(|step| step.is_for(self.system));
        (changes_settings(&spec.cluster).then_some("changes settings of the servers"))
            .or_else(|| steps.find_map(lasting_effect))
            .or_else(|| measures_state(spec).then_some("measures etcd or memory"))
    }
}

/// The version, the image and the nodes are no such settings: cells that agree in them can share.
fn changes_settings(cluster: &Cluster) -> bool {
    // Switching fsync off only saves time.
    let etcd = Etcd { fsync: true, ..cluster.etcd.clone() };
    // kind runs all controllers anyway.
    let mut flags = cluster.controller_manager.iter().flat_map(|manager| manager.flags.keys());
    let has_flags =
        flags.any(|flag| !["controllers", "use-service-account-credentials"].contains(&&**flag));
    let default = Cluster::default();
    has_flags
        || cluster.aggregated
        || cluster.disk.is_some()
        || cluster.memory.is_some()
        || etcd != default.etcd
        || cluster.apiserver != default.apiserver
}

fn lasting_effect(step: &Step) -> Option<&'static str> {
    match &step.verb {
        Verb::Fault(_) | Verb::Webhook(_) | Verb::Disturb(_) => Some("causes a fault"),
        Verb::Etcd(_) | Verb::ScanFiles(_) | Verb::Copy(_) => Some("works with etcd directly"),
        Verb::Seed(seed) => seed.bulk.then_some("works with etcd directly"),
        Verb::Request(request) if request.path.starts_with("/debug/") => {
            Some("measures etcd or memory")
        }
        // The clean-up does not know what these requests changed.
        verb @ Verb::Request(_) => {
            verb.disruption().map(|_| "sends requests that can change the cluster")
        }
        Verb::Subscribe(_)
        | Verb::Load(_)
        | Verb::Search(_)
        | Verb::Wait(_)
        | Verb::Check(_)
        | Verb::Apply(_)
        | Verb::Boundary(_)
        | Verb::Contend(_)
        | Verb::Transfer(_)
        | Verb::Access(_)
        | Verb::Audit(_)
        | Verb::Sql(_)
        | Verb::Servers(_)
        | Verb::History(_) => None,
    }
}

fn measures_state(spec: &Spec) -> bool {
    let claims = spec.claims.iter();
    let conditions = claims
        .clone()
        .flat_map(|claim| claim.needs.iter().chain([&claim.confirmed, &claim.refuted]));
    let shown = claims.filter_map(|claim| claim.shows.as_ref()).chain(&spec.headline);
    let shown = shown.chain(spec.remedies.iter().filter_map(|remedy| remedy.overhead.as_ref()));
    let curves = spec.curves.iter().flat_map(|curve| &curve.show);
    let expressions = conditions.chain(shown.map(|shown| &shown.value)).chain(curves);
    let mut words = expressions.flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
    words.any(|word| LASTING.contains(&word))
}

#[cfg(test)]
mod tests {
    use crate::{Plan, load};

    #[test]
    fn settings_faults_and_lasting_measurements_need_a_new_cluster() {
        for (scenario, set, expected) in [
            ("quickstart", "cluster.etcd.fsync=false", None),
            ("quickstart", "cluster.etcd.quota=1GiB", Some("changes settings of the servers")),
            (
                "quickstart",
                "cluster.apiserver.tracing=true",
                Some("changes settings of the servers"),
            ),
            (
                "quickstart",
                "headline={what: a, value: write.cost.bytesPerOp}",
                Some("measures etcd or memory"),
            ),
            ("crash-durability", "systems=[hardened]", Some("causes a fault")),
            ("write-amplification", "systems=[hardened]", Some("works with etcd directly")),
        ] {
            let sets = ["cluster.provider=kind".to_owned(), set.to_owned()];
            let plan = Plan::new(&load(scenario, &sets).unwrap(), 1).unwrap();
            assert_eq!(plan.cells[0].needs_new_cluster(), expected, "{scenario} {set}");
        }
    }
}
