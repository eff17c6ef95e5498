//! Builds an instance's API Priority and Fairness objects, so that it and other clients cannot
//! starve each other.

use serde_json::{Value, json};

use super::cluster_name;

/// Concurrency shares, the same as the built-in `workload-high` level.
const SHARES: u32 = 40;

/// Percentage of seats that other levels may borrow while they are idle.
const LENDABLE: u32 = 50;

/// Matches before the built-in FlowSchema for service accounts (9000).
const PRECEDENCE: u32 = 1000;

/// Returns the PriorityLevelConfiguration of `instance`.
pub(crate) fn priority_level(instance: &str) -> Value {
    json!({
        "apiVersion": "flowcontrol.apiserver.k8s.io/v1",
        "kind": "PriorityLevelConfiguration",
        "metadata": { "name": cluster_name(instance) },
        "spec": {
            "type": "Limited",
            "limited": {
                "nominalConcurrencyShares": SHARES,
                "lendablePercent": LENDABLE,
                // Bursts are queued. When the queues are full, requests get 429.
                "limitResponse": {
                    "type": "Queue",
                    "queuing": { "queues": 64, "handSize": 6, "queueLengthLimit": 50 },
                },
            },
        },
    })
}

/// Returns the FlowSchema that assigns requests from `accounts` to the instance's level.
pub(crate) fn flow_schema(instance: &str, namespace: &str, accounts: &[&str]) -> Value {
    let subject = |account: &&str| {
        json!({
            "kind": "ServiceAccount",
            "serviceAccount": { "namespace": namespace, "name": account },
        })
    };
    json!({
        "apiVersion": "flowcontrol.apiserver.k8s.io/v1",
        "kind": "FlowSchema",
        "metadata": { "name": cluster_name(instance) },
        "spec": {
            "priorityLevelConfiguration": { "name": cluster_name(instance) },
            "matchingPrecedence": PRECEDENCE,
            "distinguisherMethod": { "type": "ByUser" },
            "rules": [{
                "subjects": accounts.iter().map(subject).collect::<Vec<_>>(),
                "resourceRules": [{
                    "verbs": ["*"], "apiGroups": ["*"], "resources": ["*"],
                    "namespaces": [namespace],
                }],
            }],
        },
    })
}
