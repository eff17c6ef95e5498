//! Stands in for the controllers and nodes that `local` lacks, by writing the status of a child that has become ready.
//! Without that, an operator that waits for its Job or StatefulSet would look stuck.

use serde_json::{Value, json};

const KINDS: [&str; 9] = [
    "Deployment",
    "StatefulSet",
    "ReplicaSet",
    "DaemonSet",
    "Job",
    "Pod",
    "PersistentVolumeClaim",
    "Service",
    "Ingress",
];

/// The objects that these controllers would create. kab creates none of them.
pub const MISSING_RESOURCES: [&str; 6] = [
    "pods",
    "endpoints",
    "endpointslices.discovery.k8s.io",
    "replicasets.apps",
    "controllerrevisions.apps",
    "persistentvolumes",
];

/// Returns true if an object of `kind` becomes ready only in a cluster with nodes.
pub fn needs_controller(kind: &str) -> bool {
    KINDS.contains(&kind)
}

/// What a controller would do next.
#[derive(Debug, PartialEq, Eq)]
pub enum Work {
    /// A merge patch of the status.
    Status(Value),
    Delete,
}

impl Work {
    /// Returns the method, the path and the body of the request that does it for the child at `path`.
    pub fn request(self, path: &str) -> (&'static str, String, Value) {
        match self {
            Self::Status(patch) => ("PATCH", format!("{path}/status"), patch),
            Self::Delete => {
                ("DELETE", path.to_owned(), json!({ "propagationPolicy": "Background" }))
            }
        }
    }
}

pub fn work(child: &Value) -> Option<Work> {
    let group = child["apiVersion"].as_str()?.rsplit_once('/').map_or("", |(group, _)| group);
    let is_built_in = ["", "apps", "batch", "networking.k8s.io"].contains(&group);
    if !is_built_in || child["metadata"]["deletionTimestamp"].is_string() {
        return None;
    }
    let status = ready_status(child)?;
    // The API server omits a zero, and adds fields to the items of a list.
    let differs = |(key, value): (&String, &Value)| match value {
        Value::Array(_) | Value::Object(_) if key != "capacity" => {
            child["status"][key].as_object().is_some_and(|all| all.is_empty())
                || child["status"][key].is_null()
        }
        _ => child["status"].get(key).unwrap_or(&json!(0)) != value,
    };
    match status.as_object()?.iter().any(differs) {
        true => Some(Work::Status(json!({ "status": status }))),
        false => child["spec"].get("ttlSecondsAfterFinished").map(|_| Work::Delete),
    }
}

fn ready_status(child: &Value) -> Option<Value> {
    let (spec, generation) = (&child["spec"], &child["metadata"]["generation"]);
    let time = &child["metadata"]["creationTimestamp"];
    let conditions = |types: &[&str]| {
        Value::from_iter(
            types
                .iter()
                .map(|name| json!({ "type": name, "status": "True", "lastTransitionTime": time })),
        )
    };
    let counted = |mut status: Value, keys: &[&str]| {
        let count = spec.get("replicas").cloned().unwrap_or_else(|| 1.into());
        keys.iter().for_each(|key| status[key] = count.clone());
        status["observedGeneration"] = generation.clone();
        status
    };
    let replicas =
        ["replicas", "readyReplicas", "availableReplicas", "updatedReplicas", "currentReplicas"];
    let address = json!({ "loadBalancer": { "ingress": [{ "hostname": "localhost" }] } });
    Some(match child["kind"].as_str()? {
        "ReplicaSet" => counted(json!({}), &replicas[..3]),
        "Deployment" => counted(
            json!({ "conditions": conditions(&["Available", "Progressing"]) }),
            &replicas[..4],
        ),
        "StatefulSet" => {
            counted(json!({ "currentRevision": "kab", "updateRevision": "kab" }), &replicas)
        }
        "DaemonSet" => counted(
            json!({}),
            &[
                "desiredNumberScheduled",
                "currentNumberScheduled",
                "updatedNumberScheduled",
                "numberReady",
                "numberAvailable",
            ],
        ),
        "Job" if spec["suspend"] != true => json!({
            "succeeded": spec["completions"].as_u64().unwrap_or(1), "startTime": time, "completionTime": time,
            "conditions": conditions(&["SuccessCriteriaMet", "Complete"]),
        }),
        "Pod" if spec["restartPolicy"] == "Always" => {
            json!({ "phase": "Running", "conditions": conditions(&["Ready"]) })
        }
        "Pod" => json!({ "phase": "Succeeded" }),
        "PersistentVolumeClaim" => {
            json!({ "phase": "Bound", "capacity": spec["resources"]["requests"] })
        }
        "Service" if spec["type"] == "LoadBalancer" => address,
        "Ingress" => address,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_becomes_ready_once_for_each_generation() {
        let mut set = json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": { "generation": 1 }, "spec": { "replicas": 3 },
        });
        let Some(Work::Status(patch)) = work(&set) else { panic!() };
        json_patch::merge(&mut set, &patch);
        assert_eq!((&set["status"]["readyReplicas"], work(&set)), (&json!(3), None));
        set["metadata"]["generation"] = 2.into();
        assert!(work(&set).is_some());
        set["apiVersion"] = "apps.kruise.io/v1".into();
        assert_eq!(work(&set), None);
    }
}
