//! Follows the workers' pods, to say why one does not run. It takes a watch, because an evicted pod is
//! deleted together with its cause.

use std::collections::BTreeMap;

use futures::StreamExt;
use k8s_openapi::api::core::v1::Pod;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, ResourceExt};
use tokio::sync::watch;

use super::manifest::CONTAINER;

const INDEX: &str = "batch.kubernetes.io/job-completion-index";

/// The reason of a waiting container that needs no more than time.
const CREATING: &str = "ContainerCreating";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PodHealth {
    pub name: String,
    pub node: String,
    pub cpu_limit: Option<String>,
    pub state: State,
}

/// The texts continue "pod NAME ...".
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// An autoscaler may still add a node, and the kubelet tries again to pull an image.
    Blocked(String),
    Starting,
    Running,
    Failed(String),
}

/// By the index of the worker.
pub type Health = watch::Receiver<BTreeMap<u32, PodHealth>>;

/// Watches the pods with the label `selector` until the result is dropped.
pub fn follow(pods: Api<Pod>, selector: &str) -> Health {
    let (sender, health) = watch::channel(BTreeMap::<u32, PodHealth>::new());
    let changes = watcher(pods, watcher::Config::default().labels(selector));
    tokio::spawn(async move {
        let changes = changes.default_backoff().touched_objects().take_until(sender.closed());
        let mut changes = std::pin::pin!(changes);
        while let Some(change) = changes.next().await {
            let Ok(pod) = change else { continue };
            let Some(Ok(index)) = pod.annotations().get(INDEX).map(|text| text.parse()) else {
                continue;
            };
            let node =
                pod.spec.as_ref().and_then(|spec| spec.node_name.clone()).unwrap_or_default();
            sender.send_modify(|all| {
                // The first cause counts: an evicted pod is also killed.
                if !all.get(&index).is_some_and(|known| matches!(known.state, State::Failed(_))) {
                    all.insert(
                        index,
                        PodHealth {
                            name: pod.name_any(),
                            node,
                            cpu_limit: cpu_limit(&pod),
                            state: state(&pod),
                        },
                    );
                }
            });
        }
    });
    health
}

/// kab sets none, but a LimitRange or a mutating policy can.
fn cpu_limit(pod: &Pod) -> Option<String> {
    let spec = pod.spec.as_ref()?;
    let worker = spec.containers.iter().filter(|container| container.name == CONTAINER);
    let mut resources = worker.flat_map(|worker| &worker.resources).chain(&spec.resources);
    resources.find_map(|resources| Some(resources.limits.as_ref()?.get("cpu")?.0.clone()))
}

fn state(pod: &Pod) -> State {
    let status = pod.status.clone().unwrap_or_default();
    let why = |reason: &Option<String>, message: &Option<String>| {
        let parts = [reason, message].into_iter().flatten();
        parts.flat_map(|part| part.lines().next()).collect::<Vec<_>>().join(": ")
    };
    let condition = |name: &str, value: &str| {
        let mut all = status.conditions.iter().flatten();
        let found = all.find(|one| one.type_ == name && one.status == value)?;
        Some(why(&found.reason, &found.message))
    };
    let container = status.container_statuses.iter().flatten().next();
    let container = container.and_then(|status| status.state.clone()).unwrap_or_default();
    let stuck =
        container.waiting.filter(|wait| wait.reason.as_ref().is_some_and(|why| why != CREATING));
    if let Some(cause) = condition("DisruptionTarget", "True") {
        State::Failed(format!("was evicted ({cause})"))
    } else if status.reason.is_some() {
        State::Failed(format!("was stopped by its node ({})", why(&status.reason, &status.message)))
    } else if pod.metadata.deletion_timestamp.is_some() {
        State::Failed("was deleted".to_owned())
    } else if container.terminated.as_ref().is_some_and(|end| end.exit_code == 0) {
        State::Failed("lost its connection to kab through the API server".to_owned())
    } else if let Some(end) = container.terminated {
        let cause = why(&end.reason, &end.message);
        State::Failed(format!("exited with code {} ({cause})", end.exit_code))
    } else if let Some(wait) = stuck {
        State::Blocked(format!("cannot start ({})", why(&wait.reason, &wait.message)))
    } else if let Some(cause) = condition("PodScheduled", "False") {
        State::Blocked(format!("has no node ({cause})"))
    } else if container.running.is_some() {
        State::Running
    } else {
        State::Starting
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn each_failure_names_its_cause() {
        let of =
            |status: Value| state(&serde_json::from_value(json!({ "status": status })).unwrap());
        let container = |state: Value| of(json!({ "containerStatuses": [{ "state": state }] }));
        let failed = |cause: &str| State::Failed(cause.to_owned());
        assert_eq!(container(json!({ "running": {} })), State::Running);
        assert_eq!(
            container(json!({ "waiting": { "reason": "ContainerCreating" } })),
            State::Starting
        );
        assert_eq!(
            container(json!({ "terminated": { "exitCode": 137, "reason": "OOMKilled" } })),
            failed("exited with code 137 (OOMKilled)")
        );
        assert_eq!(
            of(json!({ "reason": "Evicted", "message": "The node was low on memory." })),
            failed("was stopped by its node (Evicted: The node was low on memory.)")
        );
    }
}
