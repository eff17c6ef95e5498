//! The controllers of a local control plane, as the flag `--controllers` of kube-controller-manager lists them.

/// Controllers that clean up after applications or release their deleted volumes, and that fill ClusterRoles with an
/// `aggregationRule`. Most others look after pods, nodes and storage, which a local lab does not have.
pub const DEFAULT: &str = "namespace-controller,garbage-collector-controller,\
    serviceaccount-controller,clusterrole-aggregation-controller,\
    persistentvolumeclaim-protection-controller,persistentvolume-protection-controller";

/// It writes the status of each ResourceQuota. Without a status, a quota rejects nothing.
pub const QUOTA: &str = "resourcequota-controller";

/// Returns true if `list` turns `controller` on.
pub fn enables(list: &str, controller: &str) -> bool {
    has(list, controller) || (has(list, "*") && !excludes(list, controller))
}

/// Returns true if `list` turns `controller` off by its name.
pub fn excludes(list: &str, controller: &str) -> bool {
    has(list, &format!("-{controller}"))
}

/// Returns the list for a cluster in which users can create quotas at any time.
pub fn with_quota() -> String {
    format!("{DEFAULT},{QUOTA}")
}

fn has(list: &str, name: &str) -> bool {
    list.split(',').any(|listed| listed.trim() == name)
}
