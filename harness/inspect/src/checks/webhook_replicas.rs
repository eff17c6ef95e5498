//! Webhooks that requests depend on, and that one pod or one node serves.

use std::collections::{BTreeMap, BTreeSet};

use super::all_webhooks;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;
use crate::read::webhooks::Backend;

pub const ABOUT: About = About {
    id: "webhook-replicas",
    looks_for: "required webhooks with one replica, or on one node",
    evidence: evidence::ADMISSION_OUTAGE,
};

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let nodes = snapshot.kinds.iter().find(|kind| kind.name == "nodes");
    let is_single_node = nodes.is_some_and(|nodes| nodes.objects.read == 1);
    let mut single = BTreeMap::<_, (usize, BTreeSet<_>)>::new();
    for webhook in all_webhooks(snapshot, out).into_iter().filter(|webhook| webhook.is_required) {
        out.examined(1);
        if let Some(Backend::Ready { replicas, nodes, .. }) =
            out.seen(snapshot.webhooks.backend(webhook.client))
            && let Some(service) = &webhook.client.service
            && (*replicas == 1 || (nodes.len() == 1 && !is_single_node))
        {
            let (_, owners) = single.entry(service.to_string()).or_insert((*replicas, [].into()));
            owners.insert(webhook.owner);
        }
    }
    for (service, (replicas, owners)) in single {
        let title = match replicas {
            1 => format!("The webhook Service {service} has only one ready replica"),
            _ => format!("All replicas of the webhook Service {service} run on one node"),
        };
        out.warning(&service, title)
            .detail("If that pod or its node fails, the requests that need the webhook fail.")
            .objects(owners.into_iter().collect())
            .remedy(
                "Run two replicas on different nodes, with a PodDisruptionBudget. For validation, \
                 CEL rules need no webhook.",
            );
    }
}
