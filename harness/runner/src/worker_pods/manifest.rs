//! The Indexed Job of workers, on kind and on an existing cluster.

use kab_scenario::model::WorkerPods;
use serde_json::{Value, json};

use super::protocol::PORT;

/// The label that has the Job's name.
pub const NAME_LABEL: &str = "app.kubernetes.io/name";

/// Where the pods of [`restricted_pod`] have the cluster's CA, as `ca.crt`.
pub const CA_FOLDER: &str = "/etc/kab";

pub const CONTAINER: &str = "worker";

/// The name of the copy of `imagePullSecret`.
pub const PULL_SECRET: &str = "kab-workers";

/// The user of distroless images.
const NON_ROOT: u32 = 65532;

/// Runs `workers` copies of the PodSpec `pod`, spread over the nodes.
pub fn job(name: &str, workers: u32, mut pod: Value) -> Value {
    let labels = json!({ NAME_LABEL: name });
    // Autoscalers remove nodes that look underused, and one evicted worker makes the cell inconclusive.
    let not_evicted = json!({
        "karpenter.sh/do-not-disrupt": "true", "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
    });
    pod["restartPolicy"] = "Never".into();
    pod["topologySpreadConstraints"] = json!([{
        "maxSkew": 1, "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": { "matchLabels": labels },
    }]);
    json!({
        "apiVersion": "batch/v1", "kind": "Job",
        "metadata": { "name": name },
        "spec": {
            "completionMode": "Indexed", "completions": workers, "parallelism": workers,
            // A lost worker is not replaced. With `backoffLimit`, it would also end the others.
            "backoffLimitPerIndex": 0,
            "template": { "metadata": { "labels": labels, "annotations": not_evicted }, "spec": pod },
        },
    })
}

/// Returns a PodSpec that meets the Pod Security level `restricted`. It has no CPU limit, because
/// throttling would add to the measured latencies. A cluster that `assigns_user` rejects any other.
pub fn restricted_pod(wanted: &WorkerPods, assigns_user: bool) -> Value {
    let user = wanted.run_as_user.or((!assigns_user).then_some(NON_ROOT));
    let pull_secrets: Vec<_> =
        wanted.image_pull_secret.iter().map(|_| json!({ "name": PULL_SECRET })).collect();
    json!({
        "automountServiceAccountToken": false,
        "nodeSelector": wanted.node_selector,
        "tolerations": wanted.tolerations,
        "imagePullSecrets": pull_secrets,
        "terminationGracePeriodSeconds": 1,
        "securityContext": {
            "runAsNonRoot": true, "runAsUser": user, "seccompProfile": { "type": "RuntimeDefault" },
        },
        "containers": [{
            "name": CONTAINER,
            "image": wanted.image,
            "args": ["worker", "--listen", PORT.to_string()],
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "resources": {
                "requests": { "cpu": format!("{}m", wanted.millicores), "memory": wanted.memory.get().to_string() },
                "limits": { "memory": wanted.memory.get().to_string() },
            },
            "securityContext": {
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                "capabilities": { "drop": ["ALL"] },
            },
            "volumeMounts": [
                { "name": "evidence", "mountPath": "/tmp" },
                { "name": "ca", "mountPath": CA_FOLDER },
            ],
        }],
        "volumes": [
            { "name": "evidence", "emptyDir": {} },
            { "name": "ca", "configMap": { "name": "kube-root-ca.crt" } },
        ],
    })
}
