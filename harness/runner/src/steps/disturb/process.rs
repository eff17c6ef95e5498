//! Keeps the operator running behind the proxy, and tells whether it is at work.

use std::sync::Arc;
use std::time::Duration;

use kab_lab::process::{Child, ChildSpec};
use kube::Client;
use procfs::process::{Process, Task};

use super::error::DisturbError;
use super::proxy::Proxy;
use crate::api::{HttpRequest, send};
use crate::cluster::Cluster;

pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Dropping it kills the process.
pub struct ProxiedOperator<'a> {
    pub cluster: &'a Cluster<'a>,
    pub command: ChildSpec,
    pub proxy: Arc<Proxy>,
    /// An administrator's client, which bypasses the proxy.
    pub admin: Client,
    /// The resource that it reconciles: `coupons.shop.example.com`.
    pub resource: String,
    /// How often it exited on its own. That is a valid reaction to an error.
    pub exits: usize,
    /// The pause before it starts again after such an exit.
    pub restart_delay: Duration,
}

impl ProxiedOperator<'_> {
    fn child(&self) -> Option<Child> {
        self.proxy.traffic().operator.clone()
    }

    pub async fn ensure_running(&mut self) -> Result<(), DisturbError> {
        if let Some(child) = self.child().filter(|child| !child.stop_requested()) {
            if child.has_ended().is_none() {
                return Ok(());
            }
            self.exits += 1;
            tokio::time::sleep(self.restart_delay).await;
        }
        self.stop().await?;
        self.proxy.traffic().listed.clear();
        let child = self.cluster.supervisor.spawn(self.command.clone().unannounced())?;
        self.proxy.traffic().operator = Some(child);
        self.cluster.track_processes();
        Ok(())
    }

    /// Kills the process, and deletes its Leases, so that the next one becomes the leader at once.
    pub async fn stop(&self) -> Result<(), DisturbError> {
        if let Some(child) = self.child() {
            child.stop(Duration::ZERO).await;
        }
        let leases = self.proxy.traffic().leases.clone();
        for path in leases {
            send(&self.admin, &HttpRequest::new("DELETE", &path), REQUEST_TIMEOUT).await?;
        }
        Ok(())
    }

    /// Returns why the operator is not idle.
    pub fn activity(&self) -> Option<&'static str> {
        let traffic = self.proxy.traffic();
        let child = traffic.operator.as_ref().filter(|child| !child.stop_requested());
        match child.filter(|_| traffic.listed.contains(&self.resource)) {
            None => Some("the operator did not list or watch its objects"),
            Some(_) if traffic.in_flight > 0 => Some("the operator kept sending requests"),
            Some(child) => is_runnable(child.pid()).then_some("the operator kept using the CPU"),
        }
    }
}

impl Drop for ProxiedOperator<'_> {
    fn drop(&mut self) {
        self.child().iter().for_each(Child::kill);
    }
}

/// Whether a thread of the process or of a descendant runs, or waits for a CPU core or the disk.
fn is_runnable(pid: u32) -> bool {
    let is_busy = |task: Task| {
        task.stat().is_ok_and(|stat| matches!(stat.state, 'R' | 'D'))
            || task.children().unwrap_or_default().into_iter().any(is_runnable)
    };
    let tasks = Process::new(pid.cast_signed()).and_then(|process| process.tasks());
    tasks.is_ok_and(|tasks| tasks.flatten().any(is_busy))
}
