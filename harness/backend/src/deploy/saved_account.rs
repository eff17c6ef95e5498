//! Finds the service account that an earlier step has created.
//!
//! To create it again would wait for etcd, so a step could start late, or not at all, while a fault slows etcd down.

use std::path::PathBuf;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::Client;
use kube::api::{Api, GetParams};
use serde_json::Value;

use super::DeploySpec;
use super::access::{Rule, is_allowed, kubeconfig, kubeconfig_path, reviews, user};

/// Returns the path of the kubeconfig of the account `name`, if it still works and has all `rules`. The API server answers
/// that from its caches.
pub(crate) async fn saved_account(
    spec: &DeploySpec,
    client: &Client,
    name: &str,
    rules: &[Rule],
) -> Option<PathBuf> {
    let (path, namespace) = (kubeconfig_path(spec, name), &spec.namespace);
    let saved: Value = serde_json::from_slice(&std::fs::read(&path).ok()?).ok()?;
    let token = saved["users"][0]["user"]["token"].as_str()?;
    // A rebuilt cluster can have another address and certificate.
    if saved != kubeconfig(&spec.kubeconfig, namespace, name, token).ok()? {
        return None;
    }
    let accounts: Api<ServiceAccount> = Api::namespaced(client.clone(), namespace);
    let account = accounts.get_with(name, &GetParams::any()).await.ok()?;
    if account.metadata.uid? != account_uid(token)? {
        return None;
    }
    for (_, review) in reviews(&user(namespace, name), namespace, rules) {
        if !is_allowed(client, &review).await {
            return None;
        }
    }
    Some(path)
}

/// A token is a JWT, and is valid only for the account with this UID.
fn account_uid(token: &str) -> Option<String> {
    let payload = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: Value = serde_json::from_slice(&payload).ok()?;
    claims["kubernetes.io"]["serviceaccount"]["uid"].as_str().map(str::to_owned)
}
