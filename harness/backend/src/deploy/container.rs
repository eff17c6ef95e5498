//! Parts of a pod template that are the same whether kab or the operator creates the pod.

use std::path::Path;

use kab_evidence::span::{SPANS_DIR_ENV, SPANS_PREFIX_ENV};
use serde_json::{Value, json};

use super::FIRST;

const SPANS_VOLUME: &str = "spans";

/// Returns a container that runs `kab app APP --config CONFIG_FILE`.
/// `mounts` lists read-only volumes by name and path.
pub(crate) fn app_container(
    app: &str,
    image: &str,
    config_file: &str,
    mounts: &[(&str, &str)],
) -> Value {
    let mount = |&(name, path)| json!({ "name": name, "mountPath": path, "readOnly": true });
    json!({
        "name": app,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        // Without requests, the container would get the least CPU on a busy node.
        "resources": { "requests": { "cpu": "100m", "memory": "64Mi" } },
        "args": ["app", app, "--config", config_file],
        "env": [{
            "name": "POD_NAME",
            "valueFrom": { "fieldRef": { "apiVersion": "v1", "fieldPath": "metadata.name" } },
        }],
        "volumeMounts": mounts.iter().map(mount).collect::<Vec<_>>(),
    })
}

/// Makes a container write spans to `folder` on its node. The pod also needs [`spans_volume`].
/// File names start with the namespace, except for the first instance.
pub(crate) fn enable_spans(container: &mut Value, namespace: &str, folder: &Path) {
    let prefix = if namespace == FIRST { String::new() } else { format!("{namespace}-") };
    let variables = [(SPANS_DIR_ENV, json!(folder)), (SPANS_PREFIX_ENV, json!(prefix))];
    if let Some(env) = container["env"].as_array_mut() {
        env.extend(variables.map(|(name, value)| json!({ "name": name, "value": value })));
    }
    if let Some(mounts) = container["volumeMounts"].as_array_mut() {
        mounts.push(json!({ "name": SPANS_VOLUME, "mountPath": folder }));
    }
}

/// Returns the `hostPath` volume for spans.
pub(crate) fn spans_volume(folder: &Path) -> Value {
    json!({ "name": SPANS_VOLUME, "hostPath": { "path": folder, "type": "DirectoryOrCreate" } })
}
