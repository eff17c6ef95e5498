//! Faults of nodes: freeze, isolate, slow down, fill the disk, drain. Also finds and restarts the
//! processes on nodes, which are not kab's children.

use std::time::Duration;

use backon::Retryable;
use k8s_openapi::api::core::v1::Pod;
use kab_backend::sweep::cordon;
use kab_backend::system::Deployed;
use kab_cluster::client::connect;
use kab_evidence::error::with_causes;
use kab_evidence::kinds::FaultKind;
use kab_lab::container::Action;
use kab_lab::kind::{Kind, KindError};
use kab_lab::local::{LinkState, Local};
use kab_lab::process::ProcessId;
use kab_scenario::model::{NodeFault, NodeState, STORE};
use kab_scenario::renamed::recorded;
use kube::api::{Api, EvictParams, ListParams};
use kube::{Client, ResourceExt};
use tokio::task::block_in_place;

use super::Injector;
use super::disk::fill;
use super::error::FaultError;
use crate::steps::StepError;
use crate::sync::locked;

/// Time limit for draining a node or replacing a process.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A node fault that has not been reverted yet.
pub struct ActiveFault {
    /// The node or process that the scenario named.
    target: String,
    node: String,
    state: NodeState,
}

/// A killed process that the kubelet has not noticed yet.
pub struct Held {
    pub process: ProcessId,
    cgroup: String,
    /// The paused process that reports the exit when it resumes.
    shim: Option<ProcessId>,
}

impl Injector<'_> {
    /// Puts a node into the requested state, until a step or the end of the cell reverts it.
    pub(super) async fn inject(&self, fault: &NodeFault) -> Result<(), StepError> {
        let NodeFault { name, becomes, by, .. } = fault;
        self.record(recorded(becomes.name()).into(), name, None);
        self.change_disk_speed(fault);
        let name = match (name.as_str(), &self.cluster.servers) {
            (STORE, Some(servers)) => {
                return self.inject_into_database(servers.postgres(), *becomes).await;
            }
            (STORE, None) => "etcd",
            (name, _) => name,
        };
        if let Some(local) = self.cluster.local() {
            return self.inject_into_member(local, name, fault).await;
        }
        let kind = self.cluster.kind().ok_or(FaultError::NoNodes)?;
        if *becomes == NodeState::Healthy {
            return self.revert(|target| target == name).await;
        }
        let process = self.on_node(name);
        let node = match process.and_then(|process| kind.node_of(process.pid)) {
            Some(node) => node,
            None => kind.node(name)?,
        };
        let active =
            ActiveFault { target: name.to_owned(), node: node.name.clone(), state: *becomes };
        // Registered first, so that a fault that fails halfway is reverted too.
        locked(&self.node_faults).push(active);
        self.recorder.notice(&format!("node {} is {}", node.name, becomes.name()));
        let node = &node.name;
        match becomes {
            NodeState::Frozen => block_in_place(|| kind.freeze(node))?,
            NodeState::Isolated => block_in_place(|| kind.isolate(node))?,
            NodeState::Slow => block_in_place(|| kind.delay(node, by.duration()))?,
            NodeState::Full => fill(kind.disk(node)?)?,
            NodeState::Drained => drain(&connect(self.cluster.admin()?).await?, node).await?,
            NodeState::Throttled | NodeState::Healthy => {}
        }
        Ok(())
    }

    /// A local cluster has no nodes, so the fault applies to a member of the control plane.
    async fn inject_into_member(
        &self,
        local: &Local,
        name: &str,
        NodeFault { becomes, by, .. }: &NodeFault,
    ) -> Result<(), StepError> {
        match becomes {
            NodeState::Frozen => self.pause(name).await?,
            NodeState::Isolated => local.set_link(name, LinkState::Isolated)?,
            NodeState::Slow => local.set_link(name, LinkState::Slow(by.duration()))?,
            NodeState::Full => fill(&local.disk(name)?)?,
            NodeState::Throttled => {}
            NodeState::Drained => return Err(FaultError::NoNodes.into()),
            NodeState::Healthy => {
                self.resume(name).await?;
                // Fails only for a member without links, which has nothing to repair.
                let _ = local.set_link(name, LinkState::Healthy);
                self.free_member_disk(local, name).await?;
            }
        }
        Ok(())
    }

    /// Reverts the faults whose target matches, newest first. Returns the first error.
    pub(super) async fn revert(&self, matches: impl Fn(&str) -> bool) -> Result<(), StepError> {
        let Some(kind) = self.cluster.kind() else { return Ok(()) };
        let mut result = Ok(());
        loop {
            let last = {
                let mut node_faults = locked(&self.node_faults);
                let last = node_faults.iter().rposition(|active| matches(&active.target));
                last.map(|place| node_faults.remove(place))
            };
            let Some(ActiveFault { node, state, .. }) = last else { return result };
            let undone = match state {
                NodeState::Drained => {
                    let client = connect(self.cluster.admin()?).await?;
                    cordon(&client, &node, false).await.map_err(StepError::from)
                }
                NodeState::Full => self.free_node_disk(kind, &node).await,
                state => undo(kind, &node, state).map_err(StepError::from),
            };
            // Revert the others even if this one fails, perhaps because it never took effect.
            result = result.and(undone);
        }
    }

    /// Resumes paused processes on nodes, which could not shut down otherwise.
    pub(super) fn resume_paused(&self) {
        for process in locked(&self.cluster.node_processes).take_paused() {
            if let Some(process) = ProcessId::of(process)
                && let Err(error) = self.cluster.signal(process, Action::Resume)
            {
                self.recorder
                    .warn(format!("cannot resume a paused process: {}", with_causes(&error)));
            }
        }
    }

    /// Looks up a process that runs on a node.
    pub(super) fn on_node(&self, name: &str) -> Option<ProcessId> {
        self.cluster.track_processes();
        ProcessId::of(locked(&self.cluster.node_processes).get(name)?)
    }

    /// Terminates a process on a node, and waits until it is replaced and the system is ready.
    pub(super) async fn restart_on_node(
        &self,
        name: &str,
        before: ProcessId,
    ) -> Result<(), StepError> {
        locked(&self.cluster.node_processes).expect_exit(before.pid);
        let cgroup = cgroup_of(before);
        self.cluster.signal(before, Action::Terminate)?;
        // An API server would wait a minute for its watches.
        if !block_in_place(|| before.exits_within(GRACE)) {
            self.cluster.signal(before, Action::Kill)?;
        }
        self.await_replaced(name, before, &cgroup).await
    }

    /// Kills a process on a node. It stays down until [`Self::release`], as it does with `local`,
    /// where no kubelet restarts it.
    pub(super) fn kill_until_restart(
        &self,
        name: &str,
        process: ProcessId,
    ) -> Result<(), StepError> {
        self.record(FaultKind::Kill, name, Some(process.pid));
        locked(&self.cluster.node_processes).expect_exit(process.pid);
        let cgroup = cgroup_of(process);
        // PostgreSQL and NATS in containers are on no node.
        let Some(node) = self.cluster.kind().and_then(|kind| kind.node_of(process.pid)) else {
            return Ok(self.cluster.signal(process, Action::Kill)?);
        };
        let shim = block_in_place(|| node.kill_and_hold(process))?;
        if let Some(shim) = shim {
            locked(&self.cluster.node_processes).mark_paused(shim.pid);
        }
        locked(&self.held).insert(name.to_owned(), Held { process, cgroup, shim });
        Ok(())
    }

    /// Lets the kubelet replace a killed process, and waits until the system is ready.
    pub(super) async fn release(&self, name: &str, held: Held) -> Result<(), StepError> {
        held.shim.map_or(Ok(()), |shim| self.cluster.signal(shim, Action::Resume))?;
        self.await_replaced(name, held.process, &held.cgroup).await
    }

    async fn await_replaced(
        &self,
        name: &str,
        before: ProcessId,
        cgroup: &str,
    ) -> Result<(), StepError> {
        let mut last_error = None;
        let recovery = async {
            while self.on_node(name).is_none_or(|now| now == before) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            // It may have been the API server, which the readiness check needs.
            let admin = connect(self.cluster.admin()?).await?;
            let version = (|| admin.apiserver_version()).retry(super::disk::POLLING).await;
            version.map_err(StepError::api("reading the version of the API server"))?;
            if let Deployed::Pods(system) = &*self.system.read().await {
                // A parallel step can kill etcd or the API server in the meantime.
                while let Err(error) = system.await_recovery(cgroup).await {
                    last_error = Some(error);
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
            }
            Ok(())
        };
        let recovery = tokio::time::timeout(TIMEOUT, recovery).await;
        let timeout = || StepError::Timeout(format!("{name} is replaced and ready"));
        recovery.unwrap_or_else(|_| Err(last_error.map_or_else(timeout, StepError::from)))
    }
}

fn cgroup_of(process: ProcessId) -> String {
    std::fs::read_to_string(format!("/proc/{}/cgroup", process.pid)).unwrap_or_default()
}

fn undo(kind: &Kind, node: &str, state: NodeState) -> Result<(), KindError> {
    block_in_place(|| match state {
        NodeState::Frozen => kind.thaw(node),
        NodeState::Isolated => kind.reconnect(node),
        NodeState::Slow => kind.remove_delay(node),
        NodeState::Full | NodeState::Throttled | NodeState::Drained | NodeState::Healthy => Ok(()),
    })
}

/// Cordons a node and evicts its pods, like `kubectl drain`. Returns once they are deleted.
async fn drain(client: &Client, node: &str) -> Result<(), StepError> {
    cordon(client, node, true).await?;
    let everywhere: Api<Pod> = Api::all(client.clone());
    let here = ListParams::default().fields(&format!("spec.nodeName={node}"));
    let gone = async {
        loop {
            let pods = everywhere.list(&here).await;
            let pods = pods.map_err(StepError::api("listing the pods of a node"))?;
            let mut left = pods.iter().filter(|pod| is_evictable(pod)).peekable();
            if left.peek().is_none() {
                return Ok(());
            }
            for pod in left.filter(|pod| pod.metadata.deletion_timestamp.is_none()) {
                let namespace = pod.namespace().unwrap_or_default();
                let pods: Api<Pod> = Api::namespaced(client.clone(), &namespace);
                // A PodDisruptionBudget may reject the eviction; the loop retries.
                let _ = pods.evict(&pod.name_any(), &EvictParams::default()).await;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let gone = tokio::time::timeout(TIMEOUT, gone).await;
    gone.unwrap_or_else(|_| Err(StepError::Timeout(format!("node {node} is drained"))))
}

/// Returns false for DaemonSet pods and static pods, which cannot move to another node.
fn is_evictable(pod: &Pod) -> bool {
    let stays = |kind: &str| ["DaemonSet", "Node"].contains(&kind);
    !pod.owner_references().iter().any(|owner| stays(&owner.kind))
}
