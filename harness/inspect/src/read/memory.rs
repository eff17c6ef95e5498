//! Finds the API server's memory limit, and keeps kab's own reads within it.

use kab_report::display::numbers::byte_size;
use serde_json::Value;

use super::cluster::Cluster;
use super::kinds::Kind;
use super::list::encoded;
use super::metrics::Metrics;
use super::quantity;
use super::servers::Servers;
use crate::seen::Unseen;

/// kubeadm and kind run the API servers as these pods. A managed cluster has none.
const PODS: &str = "/api/v1/namespaces/kube-system/pods?labelSelector=component%3Dkube-apiserver";

/// Peak memory for each byte of JSON in objects with many small records, the most expensive usual shape.
const WORST_MEMORY_PER_BYTE: u64 = 40;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limit {
    pub bytes: u64,
    /// Where it is from, as a sentence.
    pub origin: String,
}

/// Returns the user's limit, or else the lowest of the API servers that run as pods.
pub async fn limit(cluster: &Cluster) -> Option<Limit> {
    if let Some(bytes) = cluster.settings.memory_limit {
        return Some(Limit { bytes, origin: format!("The API server has {}.", byte_size(bytes)) });
    }
    let mut limits = Vec::new();
    for pod in cluster.list_all::<Value>(PODS).await.ok()? {
        limits.push(limit_of(cluster, &pod).await?);
    }
    limits.into_iter().min_by_key(|limit| limit.bytes)
}

async fn limit_of(cluster: &Cluster, pod: &Value) -> Option<Limit> {
    let memory = |resources: &Value| quantity::parse(resources["memory"].as_str()?);
    let mut containers = pod["spec"]["containers"].as_array()?.iter();
    let server = containers.find(|container| container["name"] == "kube-apiserver")?;
    if let Some(bytes) = memory(&server["resources"]["limits"]) {
        let origin = format!("The API server's container has a limit of {}.", byte_size(bytes));
        return Some(Limit { bytes, origin });
    }
    let node = pod["spec"]["nodeName"].as_str()?;
    let path = format!("/api/v1/nodes?fieldSelector=metadata.name%3D{}", encoded(node));
    let bytes =
        memory(&cluster.list_all::<Value>(&path).await.ok()?.first()?["status"]["allocatable"])?;
    let origin = format!(
        "The API server has no limit, so kab assumes the {} of its node, which it shares with etcd and others; \
         set less with `--memory-limit`.",
        byte_size(bytes)
    );
    Some(Limit { bytes, origin })
}

/// Skips each custom resource that an API server has not loaded yet, if loading it could exceed `limit`. kab's reads can
/// reach any of the `servers`.
pub fn skip_what_may_not_fit(kinds: &mut [Kind], servers: &Servers, limit: u64) {
    let all = servers.complete(Metrics::default());
    for server in &servers.0 {
        let free = limit.saturating_sub(server.resident.unwrap_or(0)) / WORST_MEMORY_PER_BYTE;
        let is_unloaded =
            |kind: &&mut Kind| kind.custom.is_some() && !server.cached.contains(&kind.name);
        skip_above(free, kinds.iter_mut().filter(is_unloaded), &all);
    }
}

/// Skips the `kinds` whose JSON does not fit into `free` bytes.
fn skip_above<'a>(mut free: u64, kinds: impl Iterator<Item = &'a mut Kind>, metrics: &Metrics) {
    // No API server knows the size of a kind that none has served, so any of these can have the rest of etcd's file.
    let unexplained = metrics.file_bytes.unwrap_or(0).saturating_sub(metrics.sizes.values().sum());
    for kind in kinds {
        let is_empty = metrics.counts.get(&kind.name) == Some(&0);
        let known = metrics.sizes.get(&kind.name).copied().or(is_empty.then_some(0));
        if known.unwrap_or(unexplained) * kind.caches() <= free {
            free -= known.unwrap_or(0) * kind.caches();
            continue;
        }
        let why = "the API server has not loaded these objects yet, and they may not fit into its memory; \
            if you know that they do, read one with kubectl, and inspect again";
        kind.skip(Unseen::new(&kind.name, why));
    }
}
