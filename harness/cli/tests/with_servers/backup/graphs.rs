//! Generates graphs of owners, and writes them into a cluster.

use proptest::collection::vec;
use proptest::prelude::{Strategy, any};
use proptest::sample::{Index, select};
use proptest::{bool::weighted, option, prop_compose};
use serde_json::{Value, json};

use super::clusters::{
    Admin, BETA, CARRIER, CONFIG_MAP, DEPOT, FINALIZER, Kind, NAMESPACES, PARCEL, ROUTE, SECRET,
    V1, V2, reference,
};

/// When the new cluster gets an owner that no export has.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Arrival {
    Early,
    EarlyButDeleting,
    Late,
}

#[derive(Debug)]
struct Edge {
    owner: Index,
    may_close_cycle: bool,
    blocks_deletion: bool,
    uses_second_version: bool,
}

#[derive(Debug)]
struct Node {
    kind: Kind,
    namespace: &'static str,
    edges: Vec<Edge>,
    has_finalizer: bool,
    /// The propagation policy of a delete before the export.
    deletion: Option<&'static str>,
    /// The status is this many generations behind.
    status: Option<i64>,
    arrival: Arrival,
}

#[derive(Debug)]
pub struct Graph {
    nodes: Vec<Node>,
    /// In the order of their restores.
    pub versions: [&'static str; 2],
    /// The first restore of `v1` is killed after this many writes.
    pub interruption: Option<usize>,
    /// The old cluster gets a new object for each deleted owner that no export has.
    recreates_owners: bool,
    /// The new cluster adds a default to each object.
    pub has_prices: bool,
}

prop_compose! {
    fn any_edge()(
        owner in any::<Index>(),
        may_close_cycle in weighted(0.25),
        blocks_deletion in any::<bool>(),
        uses_second_version in weighted(0.2),
    ) -> Edge {
        Edge { owner, may_close_cycle, blocks_deletion, uses_second_version }
    }
}

fn any_kind() -> impl Strategy<Value = Kind> {
    let weights =
        [(PARCEL, 22), (DEPOT, 8), (ROUTE, 4), (CARRIER, 2), (CONFIG_MAP, 3), (SECRET, 1)];
    select(weights.map(|(kind, weight)| vec![kind; weight]).concat())
}

prop_compose! {
    fn any_node()(
        kind in any_kind(),
        is_second_tenant in weighted(0.2),
        edges in vec(any_edge(), 0..=2),
        has_finalizer in weighted(0.35),
        deletion in option::weighted(0.3, select(vec!["Background", "Background", "Foreground", "Orphan"])),
        status in option::weighted(0.6, 0..=1_i64),
        arrival in select(vec![Arrival::Early, Arrival::Early, Arrival::EarlyButDeleting, Arrival::Late]),
    ) -> Node {
        let namespace = NAMESPACES[usize::from(is_second_tenant)];
        Node { kind, namespace, edges, has_finalizer, deletion, status, arrival }
    }
}

prop_compose! {
    pub fn any_graph()(
        nodes in vec(any_node(), 6..=16),
        versions in select(vec![[V1, BETA], [BETA, V1]]),
        interruption in option::weighted(0.4, 1..16_usize),
        recreates_owners in any::<bool>(),
        has_prices in weighted(0.2),
    ) -> Graph {
        Graph { nodes, versions, interruption, recreates_owners, has_prices }
    }
}

impl Node {
    fn is_exported(&self) -> bool {
        [V1, BETA].contains(&self.kind.api_version)
    }

    fn can_own(&self, dependent: &Self) -> bool {
        !self.kind.is_namespaced
            || dependent.kind.is_namespaced && self.namespace == dependent.namespace
    }
}

impl Graph {
    fn object(&self, index: usize) -> Value {
        let node = &self.nodes[index];
        let mut object = node.kind.object(&format!("{}-{index}", node.kind.name.to_lowercase()));
        object["metadata"]["namespace"] = json!(node.kind.is_namespaced.then_some(node.namespace));
        if node.has_finalizer || !node.is_exported() {
            object["metadata"]["finalizers"] = json!([FINALIZER]);
        }
        if self.has_prices {
            object["spec"]["price"] = json!({});
        }
        object
    }

    fn references(&self, index: usize, objects: &[Value]) -> Vec<Value> {
        let node = &self.nodes[index];
        let to_reference = |edge: &Edge| {
            let end = if edge.may_close_cycle { objects.len() } else { index };
            let owners: Vec<_> =
                (0..end).filter(|&owner| self.nodes[owner].can_own(node)).collect();
            if owners.is_empty() {
                return None;
            }
            let mut reference = reference(&objects[*edge.owner.get(&owners)]);
            reference["blockOwnerDeletion"] = edge.blocks_deletion.into();
            if edge.uses_second_version && reference["kind"] == PARCEL.name {
                reference["apiVersion"] = V2.into();
            }
            Some(reference)
        };
        let mut references: Vec<_> = node.edges.iter().filter_map(to_reference).collect();
        references.dedup_by_key(|reference| reference["uid"].clone());
        references
    }

    pub fn write(&self, old: &Admin) {
        let objects: Vec<_> =
            (0..self.nodes.len()).map(|index| old.create(&self.object(index))).collect();
        for (index, node) in self.nodes.iter().enumerate().filter(|(_, node)| node.is_exported()) {
            let metadata = json!({ "ownerReferences": self.references(index, &objects) });
            let object = old.patch(
                &objects[index],
                &json!({ "metadata": metadata, "spec": { "weight": index % 3 } }),
            );
            if let Some(behind) = node.status {
                // A delete raises the generation, and so does a status without a subresource.
                let raises = i64::from(node.deletion.is_some()) + i64::from(node.kind != PARCEL);
                let observed = object["metadata"]["generation"].as_i64().unwrap() + raises - behind;
                old.patch(
                    &object,
                    &json!({ "status": { "shelf": index, "observedGeneration": observed } }),
                );
            }
            if let Some(policy) = node.deletion {
                old.delete(&object, policy);
            }
        }
        for (index, node) in self.nodes.iter().enumerate() {
            if !node.is_exported() && node.deletion.is_some() {
                old.patch(&objects[index], &json!({ "metadata": { "finalizers": null } }));
                old.delete(&objects[index], "Background");
                if self.recreates_owners {
                    old.create(&self.object(index));
                }
            }
        }
    }

    pub fn write_outside_owners(&self, new: &Admin, arrival: Arrival) {
        for (index, node) in self.nodes.iter().enumerate() {
            if !node.is_exported() && node.arrival == arrival {
                let object = new.create(&self.object(index));
                if arrival == Arrival::EarlyButDeleting {
                    new.delete(&object, "Background");
                }
            }
        }
    }
}
