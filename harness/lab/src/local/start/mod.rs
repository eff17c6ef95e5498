//! Starts a local control plane: writes its files, spawns the components, and waits until they are
//! ready.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use futures::FutureExt;
use futures::future::select_all;
use http::StatusCode;
use kab_evidence::error::with_causes;

use super::client::Client;
use super::conditions::conditions;
use super::kubeconfig::kubeconfig;
use super::pki::{Pki, write_secret};
use super::plan::{Plan, SEEN_FOLDER, SERVICE_IP};
use super::spec::numbered;
use super::{AggregatedSpec, LabError, Local, LocalSpec, Running};
use crate::apiserver;
use crate::assets::{Assets, Component};
use crate::disk::Disk;
use crate::etcd::Etcd;
use crate::ports;
use crate::process::{Child, Supervisor};
use crate::progress::Progress;
use kab_relay::{Backend, Balancer, Links, Relay};

/// How many times to try when another process takes one of the ports.
const MAX_ATTEMPTS: usize = 5;

const TIMEOUT: Duration = Duration::from_secs(120);

/// Each request runs all checks of a server that is still busy with its start.
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// `kab inspect` and `diagnose.py` tell API servers apart by their start time, which Linux counts in ticks of 10 ms.
const APISERVER_GAP: Duration = Duration::from_millis(20);

impl Local {
    /// Starts a control plane with its files in `dir`, and waits until it is ready.
    ///
    /// If a component exits early, the error includes the end of its log.
    #[boxed]
    pub async fn start(
        spec: &LocalSpec,
        assets: &Assets,
        dir: &Path,
        supervisor: &Supervisor,
        progress: &dyn Progress,
    ) -> Result<Self, LabError> {
        let ports = || ports::free(spec.ports());
        Self::start_on(spec, assets, dir, supervisor, progress, ports).await
    }

    /// Like [`Self::start`], but lets tests choose the ports.
    pub(super) async fn start_on(
        spec: &LocalSpec,
        assets: &Assets,
        dir: &Path,
        supervisor: &Supervisor,
        progress: &dyn Progress,
        mut free_ports: impl FnMut() -> io::Result<Vec<u16>>,
    ) -> Result<Self, LabError> {
        spec.check()?;
        fs::create_dir_all(dir).map_err(failed("creating the folder", dir))?;
        let dir = dir.canonicalize().map_err(failed("finding", dir))?;
        let hosts = spec
            .aggregated
            .as_ref()
            .map_or_else(|| vec![SERVICE_IP.to_owned()], AggregatedSpec::hosts);
        let pki = Pki::generate(&dir.join("pki"), &hosts)?;
        let logs = spec.logs.clone().unwrap_or_else(|| dir.join("logs"));
        if let Some(disk) = spec.etcd.disk {
            for name in spec.etcd_names() {
                Disk::make(&dir, &name, disk)?;
            }
        }
        let mut attempts = 0;
        loop {
            attempts += 1;
            let ports = free_ports().map_err(LabError::Ports)?;
            if ports.len() < spec.ports() {
                let few = io::Error::other("too few for a control plane");
                return Err(LabError::Ports(few));
            }
            let (dir, logs) = (dir.as_path(), logs.clone());
            let plan = Plan { spec, assets, dir, logs, pki: &pki, ports, relay_ports: Vec::new() };
            match attempt(plan, supervisor, progress).await {
                Err(error) if error.is_address_in_use() && attempts < MAX_ATTEMPTS => {
                    progress.status("another process uses one of the ports; trying others");
                }
                outcome => return outcome,
            }
        }
    }
}

/// Makes one attempt to start all components with the ports in `plan`.
async fn attempt(
    mut plan: Plan<'_>,
    supervisor: &Supervisor,
    progress: &dyn Progress,
) -> Result<Local, LabError> {
    let links = start_relays(&mut plan).map_err(LabError::Ports)?;
    let plan = &plan;
    for name in plan.spec.etcd_names() {
        let data = plan.etcd_data(&name);
        if data.exists() {
            fs::remove_dir_all(&data).map_err(failed("removing", &data))?;
        }
    }
    let server = plan.server();
    let balancer = plan.spec.load_balancer.then(|| start_balancer(plan)).transpose()?;
    let address = match &balancer {
        Some(balancer) => format!("https://127.0.0.1:{}", balancer.port()),
        None => server.clone(),
    };
    write_secret(&plan.kubeconfig(), &kubeconfig(&address, &plan.pki.admin))?;
    let manager = kubeconfig(&address, &plan.pki.controller_manager);
    write_secret(&plan.controller_manager_kubeconfig(), &manager)?;
    let folder = apiserver::folder(plan.dir);
    plan.spec.features.write(&folder, SEEN_FOLDER).map_err(failed("writing to", &folder))?;
    let processes = plan.processes()?;

    // etcd listens before its election ends, and the API server initializes before it needs etcd,
    // so they start together. The controller manager has to wait for the API server.
    let mut running = Running::default();
    for process in &processes {
        let spec = plan.child(process);
        let log = plan.logs.join(format!("{}.log", process.name));
        // The log of an earlier attempt would give a misleading error.
        let _ = fs::remove_file(log);
        if Plan::is_manager(process.asset) {
            let api = Client::new(&address, &plan.pki.admin)?;
            wait_ready(&plan.logs, &api, "/readyz", &running.children(), POLL_INTERVAL).await?;
        }
        let child = supervisor.spawn(spec.clone())?;
        if let Some(links) = &links {
            links.register(&process.name, child.pid());
        }
        running.0.push(super::RunningProcess { spec, child });
        if process.asset.name == Component::Apiserver.name() {
            tokio::time::sleep(APISERVER_GAP).await;
        }
    }
    for server in plan.servers().into_iter().chain(balancer.is_some().then(|| address.clone())) {
        let api = Client::new(&server, &plan.pki.admin)?;
        wait_ready(&plan.logs, &api, "/readyz", &running.children(), POLL_INTERVAL).await?;
    }
    let api = Client::new(&server, &plan.pki.admin)?;
    if plan.spec.controller_manager.is_some() {
        let manager = Client::new(&plan.controller_manager_url(), &plan.pki.admin)?;
        wait_ready(&plan.logs, &manager, "/healthz", &running.children(), POLL_INTERVAL).await?;
    }
    let etcd = Etcd::new(plan.etcd_urls(), plan.pki.etcd_client.pem.clone());
    let conditions = conditions(plan, &processes, &api, &etcd).await?;
    running.children().iter().for_each(|child| child.announce(supervisor));
    progress.status(&format!("the control plane is ready at {address}"));
    Ok(Local {
        running: Mutex::new(running),
        logs: plan.logs.clone(),
        kubeconfig: plan.kubeconfig(),
        servers: plan.servers(),
        address: plan.server_addresses()[0],
        links,
        balancer,
        admin: plan.pki.admin.clone(),
        controller_manager: plan.controller_manager_url(),
        etcd,
        etcd_data: plan.etcd_data(Component::Etcd.name()),
        dir: plan.dir.to_owned(),
        audit_logs: plan.spec.features.audit.is_some().then(|| plan.logs.clone()),
        conditions,
    })
}

fn start_balancer(plan: &Plan<'_>) -> Result<Balancer, LabError> {
    let mut backends = Vec::new();
    for (address, server) in plan.server_addresses().into_iter().zip(plan.servers()) {
        let client = Client::new(&server, &plan.pki.admin)?;
        backends.push(Backend::new(address.port(), move || {
            let client = client.clone();
            async move { matches!(client.get("/readyz").await, Ok((StatusCode::OK, _))) }
        }));
    }
    Balancer::start(backends).map_err(LabError::Ports)
}

/// Starts relays in front of each etcd member if needed, and adds their ports to the plan.
fn start_relays(plan: &mut Plan<'_>) -> io::Result<Option<Links>> {
    if !plan.spec.has_links() {
        return Ok(None);
    }
    let mut relays = Vec::new();
    for index in 0..usize::try_from(plan.spec.etcd.members).unwrap_or(1) {
        let (name, (client, peer)) = (numbered("etcd", index), plan.etcd_ports(index));
        let (client, peer) = (Relay::new(&name, client)?, Relay::new(&name, peer)?);
        plan.relay_ports.push((client.port(), peer.port()));
        relays.extend([client, peer]);
    }
    Links::start(relays).map(Some)
}

/// Polls `path` until it returns 200. Fails on timeout, or if one of `running` exits.
pub(super) async fn wait_ready(
    logs: &Path,
    client: &Client,
    path: &str,
    running: &[Child],
    interval: Duration,
) -> Result<(), LabError> {
    let mut last = String::from("no request was sent yet");
    let responded = async {
        loop {
            match client.get(path).await {
                Ok((StatusCode::OK, _)) => return,
                Ok((status, body)) => last = failed_checks(status, &body),
                // Refused connections are normal until it listens.
                Err(error) => last = with_causes(&error),
            }
            tokio::time::sleep(interval).await;
        }
    };
    let died = select_all(running.iter().map(|child| child.ended().boxed()));
    let outcome = tokio::select! {
        biased;
        (ended, index, _) = died => {
            let child = &running[index];
            let (name, log) = (child.name().to_owned(), child.log().to_owned());
            return Err(LabError::Exited { name, ended, log });
        }
        outcome = tokio::time::timeout(TIMEOUT, responded) => outcome,
    };
    outcome.map_err(|_| LabError::NotReady { after: TIMEOUT, last, logs: logs.to_owned() })
}

/// Summarizes the failed checks (`[-]` lines) of a readiness response.
fn failed_checks(status: StatusCode, body: &[u8]) -> String {
    let body = String::from_utf8_lossy(body);
    let missing: Vec<_> = body.lines().filter(|line| line.starts_with("[-]")).collect();
    format!("it returned {status} ({})", missing.join(", "))
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> LabError {
    let path = path.to_owned();
    move |source| LabError::Io { action, path, source }
}

#[cfg(test)]
mod with_servers;
