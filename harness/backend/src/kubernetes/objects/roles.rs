//! The least-privilege RBAC rules of each service account, within its instance's namespace.

use crate::deploy::access::Rule;
use crate::entity::{GROUP, PLURAL};

const READ_WRITE: &[&str] = &["create", "get", "list", "watch", "update", "patch", "delete"];
const STATUS: &str = "todos/status";
const COORDINATION: &str = "coordination.k8s.io";

/// The gateway reads and writes Todos.
pub(crate) const GATEWAY: &[Rule] = &[
    Rule { group: GROUP, resource: PLURAL, verbs: READ_WRITE },
    // To record notifications.
    Rule { group: GROUP, resource: STATUS, verbs: &["get", "update", "patch"] },
];

/// The informer watches Todos and tracks their delivery.
pub(crate) const INFORMER: &[Rule] = &[
    Rule { group: GROUP, resource: PLURAL, verbs: &["get", "list", "watch"] },
    // To record dead letters.
    Rule { group: GROUP, resource: STATUS, verbs: &["patch"] },
    Rule { group: "", resource: "events", verbs: &["create"] },
    // For leader election and the last delivered revision.
    Rule { group: COORDINATION, resource: "leases", verbs: &["create", "get", "update"] },
];

/// A load can run any operation on the resources that it can target.
pub(crate) const LOAD: &[Rule] = &[
    Rule { group: GROUP, resource: PLURAL, verbs: READ_WRITE },
    Rule { group: "", resource: "configmaps", verbs: READ_WRITE },
    Rule { group: COORDINATION, resource: "leases", verbs: READ_WRITE },
];

/// Plain watchers only read Todos.
pub(crate) const WATCHER: &[Rule] =
    &[Rule { group: GROUP, resource: PLURAL, verbs: &["get", "list", "watch"] }];
