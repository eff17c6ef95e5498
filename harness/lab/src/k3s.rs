//! The `k3s` provider: Kubernetes in one container, which needs only a container engine.
//!
//! k3s stores its data in SQLite, through kine's emulation of the etcd API.

use std::path::PathBuf;

use async_recursion::async_recursion as boxed;

use crate::container::{ContainerError, Server, Starter};
use crate::progress::Progress;
use crate::secrets::write_with_mode;
use crate::state::LabDir;

/// The default image. The hardened system needs Kubernetes 1.30 or later.
const IMAGE: &str = "rancher/k3s:v1.34.1-k3s1";

/// A running k3s cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct K3s {
    /// A kubeconfig with administrator credentials.
    pub kubeconfig: PathBuf,
    /// The host PID of the container's init process.
    pub pid: u32,
}

/// Starts k3s from `image`, or from the default image, and waits until it is ready.
#[boxed]
pub async fn start(
    image: Option<&str>,
    dir: &LabDir,
    starter: &Starter<'_>,
    progress: &dyn Progress,
) -> Result<K3s, ContainerError> {
    progress.status("starting k3s in a container; this takes about a minute");
    let node = starter.start(Server::K3s, image.unwrap_or(IMAGE)).await?;
    let text = node.engine.run(["exec", &node.name, "cat", "/etc/rancher/k3s/k3s.yaml"])?;
    // k3s writes the container's loopback address, which the host cannot reach.
    let text = text.replace("127.0.0.1", &node.address.to_string());
    let kubeconfig = dir.path().join("kubeconfig");
    write_with_mode(&kubeconfig, &text, 0o600).map_err(ContainerError::write(&kubeconfig))?;
    Ok(K3s { kubeconfig, pid: node.init.pid })
}
