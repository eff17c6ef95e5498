//! Checks a cluster's network before a system is deployed: host to pod, pod to host, and DNS. A
//! broken one would otherwise look like lost notifications, or like a webhook that is down.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use k8s_openapi::api::core::v1::Service;
use kab_apps::probe::{Failures, NAME, ProbeConfig};
use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kube::api::Api;
use serde_json::json;
use tokio::io::AsyncReadExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use super::node_port::{SERVICE_NAME, expose};
use super::run::{App, labels, run, stop_all};
use super::{OPERATOR_NAMESPACE, PodsSpec, describe_unready};
use crate::deploy::{DeployError, GRACE, apply_namespace, delete};

const APP: &str = "probe";

const PORT: u16 = 8080;

/// Longer than the probe's own tests take.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);

const RETRY_DELAY: Duration = Duration::from_millis(200);

/// A fault of the test cluster, which says nothing about the system under test.
#[derive(Debug, thiserror::Error)]
pub enum BrokenNetwork {
    #[error("kab cannot listen on {host}, the address at which pods reach this machine: {source}")]
    Listen { host: IpAddr, source: io::Error },
    #[error(
        "this machine cannot reach a pod through the node port {address}: {source}. Check the \
         firewall, and kube-proxy ({pods})"
    )]
    HostToPod { address: SocketAddr, source: io::Error, pods: String },
    #[error(
        "a pod cannot connect to this machine at {host}: {why}. Allow this in the firewall; each \
         cluster has a new bridge and new ports, so for ufw use `ufw allow to {host}`"
    )]
    PodToHost { host: IpAddr, why: String },
    #[error("a pod cannot resolve {NAME}: {why}. Check CoreDNS ({pods})")]
    Dns { why: String, pods: String },
}

/// Runs a probe pod, and waits up to `within` until all three paths work. `host` is the address of
/// this machine.
#[boxed(?Send)]
pub async fn check_network(
    spec: &PodsSpec,
    host: IpAddr,
    within: Duration,
) -> Result<(), DeployError> {
    let mut spec = spec.clone();
    OPERATOR_NAMESPACE.clone_into(&mut spec.deploy.namespace);
    let client = connect(&spec.deploy.kubeconfig).await?;
    let listener = TcpListener::bind((host, 0)).await;
    let bound = listener.and_then(|listener| Ok((listener.local_addr()?, listener)));
    let (target, listener) = bound.map_err(|source| BrokenNetwork::Listen { host, source })?;
    let any =
        if host.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let config = ProbeConfig { listen: SocketAddr::new(any, PORT), host: target };
    apply_namespace(&client, OPERATOR_NAMESPACE).await?;
    let port = expose(&labels(APP), &json!(PORT), OPERATOR_NAMESPACE, &client).await?;
    run(&App::single(APP, &config), &spec, &client).await?;

    let (address, began) = (SocketAddr::new(spec.node, port), Mono::now());
    let result = loop {
        let result = probe(address).await;
        let works = matches!(result, Ok(Failures { dns: None, host: None }));
        if works || Mono::now().since(began) > within {
            break result;
        }
        // The kernel completes connections by itself, but only until the listener's backlog is full.
        let _ = timeout(RETRY_DELAY, async { while listener.accept().await.is_ok() {} }).await;
    };
    let pods = || describe_unready(&client, "kube-system");
    let broken = match result {
        Err(source) => BrokenNetwork::HostToPod { address, source, pods: pods().await },
        Ok(Failures { host: Some(why), .. }) => BrokenNetwork::PodToHost { host, why },
        Ok(Failures { dns: Some(why), .. }) => BrokenNetwork::Dns { why, pods: pods().await },
        Ok(_) => {
            delete::<Service>(&Api::namespaced(client.clone(), OPERATOR_NAMESPACE), SERVICE_NAME)
                .await?;
            return stop_all(OPERATOR_NAMESPACE, &spec, &client, GRACE).await;
        }
    };
    Err(broken.into())
}

async fn probe(address: SocketAddr) -> io::Result<Failures> {
    let mut json = Vec::new();
    let read = async { TcpStream::connect(address).await?.read_to_end(&mut json).await };
    timeout(ATTEMPT_TIMEOUT, read).await??;
    Ok(serde_json::from_slice(&json)?)
}
