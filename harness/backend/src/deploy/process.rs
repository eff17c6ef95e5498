//! Runs a system's apps as child processes, which scenarios can look up by name and restart.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures::future::join_all;
use kab_apps::Readiness;
use kab_evidence::process::kind_of;
use kab_evidence::span::{SPANS_DIR_ENV, SPANS_PREFIX_ENV};
use kab_lab::process::{Child, ChildSpec, Ended, Supervisor};
use serde::Serialize;

use super::{DeployError, DeploySpec, GRACE, TIMEOUT, write_json};

/// The processes of one instance, in start order, including those that have exited.
#[derive(Debug)]
pub struct Processes {
    spec: DeploySpec,
    children: Vec<Child>,
}

impl Processes {
    pub(crate) fn new(spec: &DeploySpec, children: Vec<Child>) -> Self {
        Self { spec: spec.clone(), children }
    }

    pub(crate) fn push(&mut self, child: Child) {
        self.children.push(child);
    }

    pub(crate) fn children(&self) -> &[Child] {
        &self.children
    }

    /// Returns the name and PID of each process.
    pub fn pids(&self) -> Vec<(String, u32)> {
        self.children.iter().map(|child| (child.name().to_owned(), child.pid())).collect()
    }

    /// Finds a process by its name without the instance's prefix, such as `informer-0`.
    pub fn child(&self, name: &str) -> Option<&Child> {
        self.children.get(self.position(name)?)
    }

    fn position(&self, name: &str) -> Option<usize> {
        let prefix = &self.spec.prefix;
        self.children.iter().position(|child| child.name().strip_prefix(prefix) == Some(name))
    }

    /// Stops a process if it still runs, and starts it with the same configuration and address.
    pub(crate) async fn restart(
        &mut self,
        supervisor: &Supervisor,
        name: &str,
    ) -> Result<(), DeployError> {
        let known = self.position(name).zip(kind_of(name));
        let (index, app) = known.ok_or_else(|| DeployError::NoProcess(name.to_owned()))?;
        let path = config_file(&self.spec, name);
        let read = std::fs::read(&path).and_then(|text| Ok(serde_json::from_slice(&text)?));
        let config: serde_json::Value =
            read.map_err(|source| DeployError::File { action: "reading", path, source })?;
        self.children[index].stop(GRACE).await;
        self.children[index] = start(&self.spec, supervisor, app, name, &config).await?.child;
        Ok(())
    }

    /// Stops and forgets the process `name` and its replicas `name-1`, `name-2` and so on.
    pub(crate) async fn remove_replicas(&mut self, name: &str) {
        let name = format!("{}{name}", self.spec.prefix);
        let is_replica = |child: &mut Child| {
            let suffix = child.name().strip_prefix(&name);
            suffix.is_some_and(|suffix| suffix.is_empty() || suffix.starts_with('-'))
        };
        let replicas: Vec<Child> = self.children.extract_if(.., is_replica).collect();
        join_all(replicas.iter().map(|child| child.stop(GRACE))).await;
    }

    /// Stops all processes, allowing each `grace` to flush its spans. Returns how each exited.
    pub async fn stop(&self, grace: Duration) -> Vec<(String, Ended)> {
        let children = self.children.iter();
        join_all(children.map(|child| async { (child.name().to_owned(), child.stop(grace).await) }))
            .await
    }
}

/// An app that has reported that it is ready.
#[derive(Debug)]
pub(crate) struct Running {
    pub(crate) child: Child,
    address: Option<SocketAddr>,
}

impl Running {
    /// Returns the address on which the app listens.
    pub(crate) fn address(&self) -> Result<SocketAddr, DeployError> {
        let name = || self.child.name().to_owned();
        self.address.ok_or_else(|| DeployError::NoAddress { name: name() })
    }
}

/// Starts `app` as the process `name`, with the instance's prefix, and waits until it is ready.
///
/// The app's address is saved in its configuration file, so that a restart uses the same port.
pub(crate) async fn start<C: Serialize>(
    spec: &DeploySpec,
    supervisor: &Supervisor,
    app: &str,
    name: &str,
    config: &C,
) -> Result<Running, DeployError> {
    let file = config_file(spec, name);
    write_json(&file, config)?;
    let full_name = format!("{}{name}", spec.prefix);
    let log = spec.logs_dir.join(format!("{full_name}.log"));
    let child = ChildSpec::new(full_name, &spec.program, log)
        .args(&spec.leading_args)
        .args(["app", app, "--config"])
        .args([&file])
        .env(SPANS_DIR_ENV, &spec.spans_dir)
        .env(SPANS_PREFIX_ENV, &spec.prefix)
        .lines()
        .unannounced();
    let child = supervisor.spawn(child)?;
    match tokio::time::timeout(TIMEOUT, readiness(&child)).await {
        Ok(Ok(address)) => {
            if let Some(address) = address {
                save_address(&file, config, address)?;
            }
            child.announce(supervisor);
            Ok(Running { child, address })
        }
        Ok(Err(e)) => Err(e),
        Err(_) => {
            child.kill();
            Err(DeployError::Timeout { what: format!("{name} is ready") })
        }
    }
}

fn config_file(spec: &DeploySpec, name: &str) -> PathBuf {
    spec.work_dir.join(format!("{name}.json"))
}

/// Rewrites the configuration file with the address that the app has bound.
fn save_address<C: Serialize>(
    file: &Path,
    config: &C,
    address: SocketAddr,
) -> Result<(), DeployError> {
    let mut pinned = serde_json::to_value(config).unwrap_or_default();
    if let Some(fields) = pinned.as_object_mut() {
        fields.insert("listen".to_owned(), address.to_string().into());
    }
    write_json(file, &pinned)
}

/// Waits for the child's readiness message, and returns the address in it.
pub(crate) async fn readiness(child: &Child) -> Result<Option<SocketAddr>, DeployError> {
    if let Some(mut lines) = child.take_lines() {
        while let Some(line) = lines.recv().await {
            if let Ok(Readiness { ready }) = serde_json::from_str(&line) {
                return Ok(ready.address);
            }
        }
    }
    // The child closed its stdout without becoming ready.
    let ended = child.ended().await;
    Err(DeployError::Died {
        name: child.name().to_owned(),
        exit: ended.to_string(),
        log_tail: ended.log_tail,
    })
}
