//! Runs Deployments as local processes, so that the operator works in clusters without nodes.
//!
//! The stand-in imitates the kubelet and the Deployment controller as far as an operator can
//! observe them. It mounts volumes as directories, issues tokens, scales and rolls pods, updates
//! mounted Secrets, restarts containers with backoff, and writes the Deployment's status.
//!
//! Pods have no IP addresses. All replicas of a Deployment share one loopback port, published in
//! [`crate::controller::ADDRESS_ANNOTATION`], and the kernel balances connections as a Service
//! would.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_cluster::client::connect;
use kab_lab::process::{Child, Deaths, Supervisor};
use kube::Client;
use tokio::net::TcpSocket;
use tokio::task::JoinSet;

use crate::deploy::{DeployError, DeploySpec};

mod container;
mod error;
mod network;
mod pod;
mod token;
mod volumes;
mod watch;
mod workload;

pub use error::StandInError;

/// A container that is running or waiting for its restart.
#[derive(Debug, Clone)]
pub struct Container {
    pub namespace: String,
    pub deployment: String,
    pub pod: String,
    pub name: String,
    /// The local process that replaces the container.
    pub child: Child,
}

/// Runs the operator's Deployments. Dropping it kills their processes.
pub struct StandIn {
    shared: Arc<Shared>,
    tasks: JoinSet<()>,
}

/// Namespace, Deployment name and container port.
type Port = (String, String, u16);

/// State that the stand-in's tasks share.
struct Shared {
    client: Client,
    spec: DeploySpec,
    supervisor: Supervisor,
    /// Keyed by pod name.
    containers: Mutex<BTreeMap<String, Vec<Container>>>,
    /// The local address of each container port. The socket reserves it but does not listen.
    ports: Mutex<HashMap<Port, (SocketAddr, TcpSocket)>>,
    /// The directories in which each Secret is mounted, keyed by namespace and name.
    mounts: Mutex<HashMap<(String, String), Vec<PathBuf>>>,
    tokens: Mutex<Vec<token::TokenFile>>,
    /// The last error of each Deployment, keyed by name.
    problems: Mutex<BTreeMap<String, String>>,
    pod_counter: AtomicU32,
}

impl StandIn {
    /// Starts to run existing and future Deployments. All containers run `spec.program`,
    /// regardless of their image.
    #[boxed]
    pub async fn start(spec: DeploySpec) -> Result<Self, DeployError> {
        let shared = Arc::new(Shared {
            client: connect(&spec.kubeconfig).await?,
            spec,
            supervisor: Supervisor::new()?,
            containers: Mutex::default(),
            ports: Mutex::default(),
            mounts: Mutex::default(),
            tokens: Mutex::default(),
            problems: Mutex::default(),
            pod_counter: AtomicU32::new(0),
        });
        let mut tasks = JoinSet::new();
        tasks.spawn(watch::deployments(Arc::clone(&shared)));
        tasks.spawn(watch::secrets(Arc::clone(&shared)));
        Ok(Self { shared, tasks })
    }

    /// Returns all containers, sorted by pod name.
    pub fn containers(&self) -> Vec<Container> {
        locked(&self.shared.containers).values().flatten().cloned().collect()
    }

    /// Subscribes to unexpected container exits.
    pub fn deaths(&self) -> Deaths {
        self.shared.supervisor.deaths()
    }

    /// Returns the errors that currently keep pods from starting.
    pub fn problems(&self) -> Vec<String> {
        locked(&self.shared.problems).values().cloned().collect()
    }

    /// Gives each pod a new token, and returns the first error. A run ends before the first tokens expire.
    #[boxed]
    pub async fn renew_tokens(&self) -> Result<(), DeployError> {
        let tokens = locked(&self.shared.tokens).clone();
        let mut result = Ok(());
        for token in &tokens {
            let renewed = token.renew(&self.shared).await;
            result = result.and(renewed);
        }
        result
    }

    /// Stops all containers, allowing each `grace` to exit.
    #[boxed]
    pub async fn stop(mut self, grace: Duration) {
        self.tasks.shutdown().await;
        self.shared.supervisor.stop_all(grace).await;
    }
}

impl Drop for StandIn {
    fn drop(&mut self) {
        self.tasks.abort_all();
        self.shared.supervisor.children().iter().for_each(Child::kill);
    }
}

impl Shared {
    /// Returns the local address for a Deployment's container port, reserving it on first use.
    fn address(
        &self,
        namespace: &str,
        deployment: &str,
        port: u16,
    ) -> Result<SocketAddr, StandInError> {
        let mut ports = locked(&self.ports);
        let key = (namespace.to_owned(), deployment.to_owned(), port);
        if let Some((address, _)) = ports.get(&key) {
            return Ok(*address);
        }
        let reserved = reserve().map_err(|source| StandInError::Io {
            action: format!("reserving a port for Deployment {deployment}"),
            source,
        })?;
        let address = reserved.0;
        ports.insert(key, reserved);
        Ok(address)
    }

    fn next_pod_name(&self, deployment: &str) -> String {
        format!("{deployment}-{}", self.pod_counter.fetch_add(1, Ordering::Relaxed))
    }
}

/// Reserves a loopback port for as long as the returned socket lives.
fn reserve() -> std::io::Result<(SocketAddr, TcpSocket)> {
    let socket = TcpSocket::new_v4()?;
    // Bind before setting SO_REUSEPORT, or the kernel may pick a port that is already shared.
    socket.bind(SocketAddr::from(([127, 0, 0, 1], 0)))?;
    socket.set_reuseport(true)?;
    Ok((socket.local_addr()?, socket))
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
