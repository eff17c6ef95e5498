//! Generates self-contained kubeconfig files for a local control plane.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::pki::Identity;

/// Returns a kubeconfig with embedded credentials. It is JSON, which is valid YAML.
pub(super) fn kubeconfig(server: &str, user: &Identity) -> String {
    let config: Value = json!({
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{
            "name": "kab",
            "cluster": { "server": server, "certificate-authority-data": BASE64_STANDARD.encode(&user.pem.authority) },
        }],
        "users": [{
            "name": "kab",
            "user": {
                "client-certificate-data": BASE64_STANDARD.encode(&user.pem.certificate),
                "client-key-data": BASE64_STANDARD.encode(&user.pem.key),
            },
        }],
        "contexts": [{ "name": "kab", "context": { "cluster": "kab", "user": "kab" } }],
        "current-context": "kab",
    });
    format!("{config:#}\n")
}
