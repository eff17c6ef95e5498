//! Names the identities that can read, change or delete the `resources` of a step, whether or not that is intended.

use std::collections::BTreeSet;

use kab_scenario::model::{Access, includes_resource};

use super::evaluate::{AuthzResult, ProbeOutcome};
use super::probe::CLUSTER;

pub const READ: &[&str] = &["get", "list", "watch"];
pub const WRITE: &[&str] = &["create", "update", "patch"];
pub const DELETE: &[&str] = &["delete", "deletecollection"];

/// `user:jane, shop/clerk (only in shop)`. Returns `None` for a step that tests all resources.
pub fn describe(verbs: &[&str], outcomes: &[ProbeOutcome], step: &Access) -> Option<String> {
    if step.resources.is_empty() {
        return None;
    }
    let mut holders = Vec::new();
    for who in &step.identities {
        let of_identity = || {
            outcomes.iter().filter(|outcome| {
                let access = &outcome.access;
                let resource = access.resource.split('/').next().unwrap_or_default();
                access.who == *who
                    && verbs.contains(&access.verb.as_str())
                    && includes_resource(&step.resources, resource, &access.group)
            })
        };
        let allowed = || of_identity().filter(|outcome| outcome.decision == AuthzResult::Allowed);
        let places = BTreeSet::from_iter(allowed().map(|outcome| outcome.access.place.as_str()));
        if places.is_empty() {
            if of_identity().any(|outcome| outcome.decision == AuthzResult::Undecided) {
                holders.push(format!("perhaps {who}"));
            }
            continue;
        }
        let is_everywhere = places.contains(CLUSTER)
            || step.namespaces.iter().all(|namespace| places.contains(namespace.as_str()));
        holders.push(if allowed().all(|outcome| outcome.is_named) {
            format!("{who} (only single objects)")
        } else if is_everywhere {
            who.clone()
        } else {
            format!("{who} (only in {})", Vec::from_iter(places).join(" and "))
        });
    }
    Some(if holders.is_empty() { "none of these accounts".to_owned() } else { holders.join(", ") })
}
