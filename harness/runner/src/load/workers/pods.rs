//! Runs the workers of one load as pods on kind. They share this machine's clock and a folder, and connect
//! to the coordinator over TCP, so they keep working while a scenario disrupts the API server.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_backend::deploy::{DeployError, apply};
use kab_cluster::client::connect;
use kab_lab::kind::Kind;
use kab_load::payload::resource_name;
use kube::api::{Api, DeleteParams};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};

use super::worker::run_worker;
use super::{Job, WorkerError, WorkersError};
use crate::cluster::Cluster;
use crate::cluster::IMAGES;
use crate::link::Link;
use crate::stop::Stop;
use crate::system::System;
use crate::worker_pods::manifest;

/// How long the pods may take to connect.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The environment variable with the index of a pod.
const INDEX: &str = "JOB_COMPLETION_INDEX";

/// The first line of a worker that connects.
#[derive(Debug, Serialize, Deserialize)]
struct Hello {
    worker: u32,
}

/// The Kubernetes Job that runs the workers of one load.
pub(super) struct Pods<'a> {
    kind: &'a Kind,
    name: String,
    jobs: Api<k8s_openapi::api::batch::v1::Job>,
}

impl<'a> Pods<'a> {
    /// Starts the pods and returns their links, ordered by index.
    pub(super) async fn start(
        job: &Job,
        workers: u32,
        kind: &'a Kind,
        cluster: &Cluster<'_>,
        system: &System,
        stop: &Stop,
    ) -> Result<(Self, Vec<Link>), WorkersError> {
        let streams =
            |source| WorkersError::Streams { name: "the workers' pods".to_owned(), source };
        let host = kind.host_address().map_err(|e| streams(std::io::Error::other(e)))?;
        let listener = TcpListener::bind((host, 0)).await.map_err(streams)?;
        let address = listener.local_addr().map_err(streams)?;
        let namespace = system.namespace().await;
        let client = connect(cluster.admin()?).await.map_err(DeployError::from)?;
        let pods = Self {
            kind,
            name: format!("load-{}", resource_name(&job.step)),
            jobs: Api::namespaced(client, &namespace),
        };
        apply(&pods.jobs, "kab", &pods.name, &pods.manifest(workers, address)).await?;
        let arrive = async {
            let mut links = BTreeMap::new();
            while links.len() < usize::try_from(workers).unwrap_or_default() {
                let (stream, _) = listener.accept().await?;
                let (worker, link) = accept_worker(stream).await?;
                links.insert(worker, link);
            }
            Ok(links.into_values().collect())
        };
        let links = tokio::select! {
            links = tokio::time::timeout(TIMEOUT, arrive) => links,
            () = stop.wait() => Ok(Ok(Vec::new())),
        };
        let late = || {
            std::io::Error::other(format!(
                "timed out after {TIMEOUT:?} waiting for {workers} workers to connect; check their pods"
            ))
        };
        let links = links.unwrap_or_else(|_| Err(late())).map_err(streams)?;
        Ok((pods, links))
    }

    /// Returns `job` with a log path that exists on the nodes.
    pub(super) fn job_for_pods(&self, job: &Job) -> Job {
        let oplog = self.kind.evidence_on_nodes().join(oplog(&job.step, "{}"));
        Job { oplog, ..job.clone() }
    }

    /// Moves the workers' operation logs into the cell's folder, and deletes the pods.
    pub(super) async fn end(self, job: &Job, workers: u32) -> Result<(), WorkersError> {
        for worker in 0..workers {
            let from = self.kind.evidence().join(oplog(&job.step, &worker.to_string()));
            let to = job.oplog_of(worker);
            match std::fs::copy(&from, &to).and_then(|_| std::fs::remove_file(&from)) {
                // A failed worker may have no log.
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    let name = format!("worker {worker}");
                    return Err(WorkersError::Streams { name, source: error });
                }
                _ => {}
            }
        }
        let deleted = self.jobs.delete(&self.name, &DeleteParams::background()).await;
        deleted.map_err(DeployError::api("deleting the workers' Job"))?;
        Ok(())
    }

    fn manifest(&self, workers: u32, address: SocketAddr) -> serde_json::Value {
        let evidence = self.kind.evidence_on_nodes();
        let pod = json!({
            "containers": [{
                "name": "worker",
                "image": IMAGES[0],
                "imagePullPolicy": "IfNotPresent",
                "args": ["worker", "--connect", address.to_string()],
                "resources": { "requests": { "cpu": "200m", "memory": "64Mi" } },
                "volumeMounts": [{ "name": "evidence", "mountPath": evidence }],
            }],
            "volumes": [{
                "name": "evidence",
                "hostPath": { "path": evidence, "type": "DirectoryOrCreate" },
            }],
        });
        manifest::job(&self.name, workers, pod)
    }
}

/// The file name of a pod's operation log. In its folder, `.jsonl` files are read as spans.
fn oplog(step: &str, worker: &str) -> std::path::PathBuf {
    Path::new(&format!("ops-{step}-{worker}.ledger")).to_owned()
}

/// Reads the index of a worker that has connected.
async fn accept_worker(stream: TcpStream) -> std::io::Result<(u32, Link)> {
    stream.set_nodelay(true)?;
    let mut link = Link::over(stream);
    let Hello { worker } = serde_json::from_str(&link.next().await.unwrap_or_default())?;
    Ok((worker, link))
}

/// Runs a load worker in a pod, with its coordinator at `address`.
#[boxed(?Send)]
pub async fn run_pod_worker(address: SocketAddr) -> Result<(), WorkerError> {
    let index = std::env::var(INDEX).ok().and_then(|index| index.parse().ok());
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let link = Link::over(stream);
    link.send(&Hello { worker: index.unwrap_or(0) });
    run_worker(link).await
}
