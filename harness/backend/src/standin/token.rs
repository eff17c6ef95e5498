//! Gives a pod the token of its service account. As with a kubelet, the token is in a file that can be
//! renewed, and the pod's client reads that file again each minute.

use std::path::{Path, PathBuf};

use kube::api::Api;
use serde_json::json;

use super::Shared;
use crate::deploy::access::{kubeconfig, token};
use crate::deploy::{DeployError, write_json, write_private};

#[derive(Debug, Clone)]
pub(super) struct TokenFile {
    pub(super) namespace: String,
    pub(super) account: String,
    pub(super) path: PathBuf,
}

impl TokenFile {
    pub(super) async fn renew(&self, shared: &Shared) -> Result<(), DeployError> {
        let accounts = Api::namespaced(shared.client.clone(), &self.namespace);
        write_private(&self.path, token(&accounts, &self.account).await?.as_bytes())
    }

    pub(super) fn write_kubeconfig(&self, shared: &Shared, path: &Path) -> Result<(), DeployError> {
        let mut config = kubeconfig(&shared.spec.kubeconfig, &self.namespace, &self.account, "")?;
        config["users"][0]["user"] = json!({ "tokenFile": self.path });
        write_json(path, &config)
    }
}
