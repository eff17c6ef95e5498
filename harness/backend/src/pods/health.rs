//! Reads pod status, and explains for error messages why pods are not ready.

use k8s_openapi::api::core::v1::{ContainerStatus, Pod, PodCondition};
use kab_evidence::error::with_causes;
use kube::api::{Api, ListParams, LogParams};
use kube::{Client, ResourceExt};

/// Describes why each unready pod in `namespace` is not ready.
pub async fn describe_unready(client: &Client, namespace: &str) -> String {
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    match pods.list(&ListParams::default()).await {
        Err(error) => format!("cannot list the pods in {namespace}: {}", with_causes(&error)),
        Ok(pods) if pods.items.is_empty() => format!("there are no pods in {namespace}"),
        Ok(pods) => {
            let mut unready = Vec::new();
            for pod in pods.items.iter().filter(|pod| !is_ready(pod)) {
                unready.push(format!("{}{}", describe(pod), describe_crashes(client, pod).await));
            }
            match unready.is_empty() {
                true => format!("all pods in {namespace} are ready"),
                false => unready.join("; "),
            }
        }
    }
}

/// Returns the exit status and last log lines of each container that has restarted.
async fn describe_crashes(client: &Client, pod: &Pod) -> String {
    let pods: Api<Pod> = Api::namespaced(client.clone(), &pod.namespace().unwrap_or_default());
    let mut description = String::new();
    for status in containers(pod).filter(|status| status.restart_count > 0) {
        let params = LogParams {
            container: Some(status.name.clone()),
            previous: true,
            tail_lines: Some(5),
            ..LogParams::default()
        };
        let text = pods.logs(&pod.name_any(), &params).await.unwrap_or_default();
        let ended = status.last_state.as_ref().and_then(|state| state.terminated.as_ref());
        let exit = ended.map(|ended| {
            let (reason, message) = (ended.reason.as_deref(), ended.message.as_deref());
            format!("{} {} {}", ended.exit_code, reason.unwrap_or(""), message.unwrap_or(""))
        });
        let exit = exit.unwrap_or_default();
        description.push_str(&format!(
            "; {} exited with {}: {}",
            status.name,
            exit.trim(),
            text.trim()
        ));
    }
    description
}

fn containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten())
}

fn conditions(pod: &Pod) -> impl Iterator<Item = &PodCondition> {
    pod.status.iter().flat_map(|status| status.conditions.iter().flatten())
}

/// Returns true if the pod is ready and not being deleted.
pub(super) fn is_ready(pod: &Pod) -> bool {
    let mut ready = conditions(pod).filter(|condition| condition.type_ == "Ready");
    pod.metadata.deletion_timestamp.is_none() && ready.any(|ready| ready.status == "True")
}

/// Returns true if the pod's status lists the container of `cgroup`, the text of
/// `/proc/PID/cgroup`. Container runtimes put the container ID into the cgroup's name.
pub(super) fn has_container(pod: &Pod, cgroup: &str) -> bool {
    let ids = containers(pod).filter_map(|status| status.container_id.as_deref());
    // As in `containerd://9dcffbc269f7...`.
    let mut ids = ids.filter_map(|id| id.split_once("://")).map(|(_, id)| id);
    ids.any(|id| !id.is_empty() && cgroup.contains(id))
}

fn describe(pod: &Pod) -> String {
    let mut reasons: Vec<_> = containers(pod).filter_map(waiting_reason).collect();
    reasons
        .extend(conditions(pod).filter(|c| c.status != "True").filter_map(|c| c.message.clone()));
    let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref()).unwrap_or("unknown");
    format!("pod {} is {phase}: {}", pod.name_any(), reasons.join(", "))
}

/// Returns why a container is waiting, such as `ErrImagePull` or `CrashLoopBackOff`.
fn waiting_reason(status: &ContainerStatus) -> Option<String> {
    let waiting = status.state.as_ref()?.waiting.as_ref()?;
    let (reason, message) = (waiting.reason.as_deref(), waiting.message.as_deref());
    Some(format!("{} {} {}", status.name, reason.unwrap_or("waits"), message.unwrap_or("")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn missing_image_is_reported() {
        let pod: Pod = serde_json::from_value(json!({
            "metadata": { "name": "app-1" },
            "status": {
                "phase": "Pending",
                "conditions": [{ "type": "Ready", "status": "False", "message": "not ready" }],
                "containerStatuses": [{
                    "name": "gateway", "image": "kab:9", "imageID": "", "ready": false,
                    "restartCount": 0,
                    "state": { "waiting": { "reason": "ErrImagePull", "message": "no such host" } },
                }],
            },
        }))
        .unwrap();
        assert!(!is_ready(&pod));
        let description = describe(&pod);
        assert!(
            description.contains("app-1 is Pending: gateway ErrImagePull no such host"),
            "{description}"
        );
    }

    #[test]
    fn container_is_identified_by_cgroup() {
        let pod = |id: &str| {
            let app = json!({
                "name": "app", "image": "", "imageID": "", "ready": true, "restartCount": 0,
                "containerID": id,
            });
            serde_json::from_value(json!({ "status": { "containerStatuses": [app] } })).unwrap()
        };
        let cgroup = "0::/kubelet.slice/kubelet-kubepods.slice/cri-containerd-9dcf.scope\n";
        assert!(has_container(&pod("containerd://9dcf"), cgroup));
        assert!(!has_container(&pod("containerd://9dce"), cgroup));
        assert!(!has_container(&pod("containerd://"), cgroup));
        assert!(!has_container(&Pod::default(), cgroup));
    }
}
