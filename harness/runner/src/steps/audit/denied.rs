//! Finds the requests of the operator that the API server has denied, to explain why it does not work.

use std::collections::BTreeSet;

use kab_evidence::clock::Mono;

use super::log::{self, Window};
use super::role::{Permission, describe};
use crate::cluster::Cluster;
use crate::sync::locked;
use crate::system::System;

/// Returns a text such as `list, watch configmaps`, or `None` if kab knows of no denied request.
pub async fn denied_permissions(cluster: &Cluster<'_>, system: &System) -> Option<String> {
    let operator = locked(&system.operator).clone()?;
    let window = Window { since: operator.started, until: Mono::now(), tracks_changes: false };
    let denied = match log::read(cluster, &operator.account.user(), window).await {
        Ok(counts) => counts.refused,
        // A shared or an existing cluster has no audit log for kab.
        Err(_) => in_log(&String::from_utf8_lossy(&std::fs::read(operator.child.log()).ok()?)),
    };
    describe(&denied)
}

/// Reads the API server's messages in the operator's own log: `cannot list resource "pods" in API group ""`.
fn in_log(log: &str) -> BTreeSet<Permission> {
    let permission = |message: &str| {
        let (verb, rest) = message.split_once(" resource \"")?;
        let (resource, rest) = rest.split_once("\" in API group \"")?;
        let (group, _) = rest.split_once('"')?;
        let is_verb = verb.chars().all(|letter| letter.is_ascii_lowercase());
        is_verb.then(|| (group.to_owned(), resource.to_owned(), verb.to_owned()))
    };
    // A log in JSON escapes the quotes.
    log.replace('\\', "").split(" cannot ").filter_map(permission).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn denials_are_found_in_plain_and_in_json_logs() {
        let log = r#"pods is forbidden: User "a" cannot list resource "pods" in API group "" at the cluster scope
            {"error":"User \"a\" cannot update resource \"fans/status\" in API group \"a.io\" in the namespace"}
            the cache cannot be filled"#;
        assert_eq!(describe(&in_log(log)).unwrap(), "list pods; update fans/status.a.io");
        assert!(in_log("it cannot connect").is_empty());
    }
}
