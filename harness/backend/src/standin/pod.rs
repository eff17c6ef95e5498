//! Runs one pod as local processes: prepares its volumes and token, and starts its containers.

use std::ffi::OsString;
use std::path::PathBuf;

use futures::future::{join_all, select_all, try_join_all};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{self as core, PodSpec};
use kab_evidence::clock::Mono;
use kube::ResourceExt;

use super::container::{ContainerProcess, Launch};
use super::network::{PodNetwork, local_path};
use super::token::TokenFile;
use super::{Container, Shared, StandInError, locked, volumes};
use crate::deploy::GRACE;

/// A pod of a Deployment.
#[derive(Debug)]
pub(super) struct Pod {
    name: String,
    namespace: String,
    deployment: String,
    /// Hash of the pod template, which identifies outdated pods.
    pub(super) template: String,
    dir: PathBuf,
    processes: Vec<ContainerProcess>,
}

impl Pod {
    /// Runs a pod of `deployment`, and waits until it is ready.
    pub(super) async fn start(
        shared: &Shared,
        deployment: &Deployment,
        template: String,
    ) -> Result<Self, StandInError> {
        let (namespace, owner) =
            (deployment.namespace().unwrap_or_default(), deployment.name_any());
        let name = shared.next_pod_name(&owner);
        let dir = shared.spec.work_dir.join("pods").join(&namespace).join(&name);
        let missing = || StandInError::Missing(format!("the pod template of {owner}"));
        let spec = deployment.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
        let spec = spec.ok_or_else(missing)?;
        let mut pod =
            Self { name, namespace, deployment: owner, template, dir, processes: Vec::new() };
        match pod.run(shared, spec).await {
            Ok(processes) => {
                pod.processes = processes;
                pod.publish_containers(shared);
                Ok(pod)
            }
            Err(error) => {
                volumes::remove_all(shared, &pod.dir);
                Err(error)
            }
        }
    }

    async fn run(
        &self,
        shared: &Shared,
        spec: &PodSpec,
    ) -> Result<Vec<ContainerProcess>, StandInError> {
        let mut network = PodNetwork { namespace: &self.namespace, ports: Vec::new() };
        for port in spec.containers.iter().flat_map(|container| container.ports.iter().flatten()) {
            let port = u16::try_from(port.container_port).unwrap_or_default();
            network.ports.push((port, shared.address(&self.namespace, &self.deployment, port)?));
        }
        let mounted = volumes::mount_all(shared, &network, spec, &self.dir).await?;
        let account = self.account(shared, spec).await?;
        let launch = |container| self.launch(shared, container, &mounted, account.as_ref());
        let recipes: Vec<Launch> = spec.containers.iter().map(launch).collect::<Result<_, _>>()?;
        let starting = recipes.into_iter().map(|launch| ContainerProcess::start(shared, launch));
        let started = join_all(starting).await;
        let failed = started.iter().any(Result::is_err);
        if failed {
            let others = started.iter().flatten().map(|process| process.child.stop(GRACE));
            join_all(others).await;
        }
        started.into_iter().collect()
    }

    /// Writes a kubeconfig for the pod's service account, unless token mounting is disabled.
    async fn account(
        &self,
        shared: &Shared,
        spec: &PodSpec,
    ) -> Result<Option<PathBuf>, StandInError> {
        if spec.automount_service_account_token == Some(false) {
            return Ok(None);
        }
        let account = spec.service_account_name.as_deref().unwrap_or("default");
        let token = TokenFile {
            namespace: self.namespace.clone(),
            account: account.to_owned(),
            path: self.dir.join("token"),
        };
        token.renew(shared).await?;
        let path = self.dir.join("kubeconfig");
        token.write_kubeconfig(shared, &path)?;
        locked(&shared.tokens).push(token);
        Ok(Some(path))
    }

    fn launch(
        &self,
        shared: &Shared,
        container: &core::Container,
        mounted: &[(String, PathBuf)],
        account: Option<&PathBuf>,
    ) -> Result<Launch, StandInError> {
        let local = |arg: &String| local_path(arg, mounted).unwrap_or_else(|| arg.clone()).into();
        let mut env = Vec::new();
        for variable in container.env.iter().flatten() {
            env.push((variable.name.clone(), self.value(variable)?));
        }
        if let Some(account) = account {
            env.push(("KUBECONFIG".to_owned(), account.into()));
        }
        let log = format!("{}.{}.{}.log", self.namespace, self.name, container.name);
        Ok(Launch {
            name: container.name.clone(),
            namespace: self.namespace.clone(),
            title: format!("{}/{}", self.name, container.name),
            args: container.args.iter().flatten().map(local).collect(),
            env,
            log: shared.spec.logs_dir.join(log),
        })
    }

    fn value(&self, variable: &core::EnvVar) -> Result<OsString, StandInError> {
        let field = variable.value_from.as_ref().and_then(|from| from.field_ref.as_ref());
        match (&variable.value, field.map(|field| field.field_path.as_str())) {
            (Some(value), _) => Ok(value.into()),
            (None, Some("metadata.name")) => Ok((&self.name).into()),
            (None, Some("metadata.namespace")) => Ok((&self.namespace).into()),
            _ => Err(StandInError::Unsupported(format!(
                "variable {} has no value and is neither the pod's name nor its namespace",
                variable.name
            ))),
        }
    }

    /// Returns true if all containers are running.
    pub(super) fn is_ready(&self) -> bool {
        self.processes.iter().all(ContainerProcess::is_running)
    }

    /// Returns the time of the next restart, if a container has exited.
    pub(super) fn due(&self) -> Option<Mono> {
        self.processes
            .iter()
            .filter(|process| !process.is_running())
            .map(ContainerProcess::due)
            .min()
    }

    /// Restarts the exited containers whose backoff has passed.
    pub(super) async fn restart(&mut self, shared: &Shared) -> Result<(), StandInError> {
        let due =
            |process: &&mut ContainerProcess| !process.is_running() && process.due() <= Mono::now();
        let restarts = self.processes.iter_mut().filter(due);
        let outcome = try_join_all(restarts.map(|process| process.restart(shared))).await;
        self.publish_containers(shared);
        outcome.map(drop)
    }

    /// Waits until a running container exits.
    pub(super) async fn await_exit(&self) {
        let running = self.processes.iter().filter(|process| process.is_running());
        let exits: Vec<_> = running.map(|process| Box::pin(process.child.ended())).collect();
        if exits.is_empty() {
            std::future::pending::<()>().await;
        }
        select_all(exits).await;
    }

    /// Stops the containers and deletes the volumes.
    pub(super) async fn stop(self, shared: &Shared) {
        join_all(self.processes.iter().map(|process| process.child.stop(GRACE))).await;
        locked(&shared.containers).remove(&self.name);
        volumes::remove_all(shared, &self.dir);
    }

    /// Updates the list that [`super::StandIn::containers`] returns.
    fn publish_containers(&self, shared: &Shared) {
        let container = |process: &ContainerProcess| Container {
            namespace: self.namespace.clone(),
            deployment: self.deployment.clone(),
            pod: self.name.clone(),
            name: process.launch.name.clone(),
            child: process.child.clone(),
        };
        let containers = self.processes.iter().map(container).collect();
        locked(&shared.containers).insert(self.name.clone(), containers);
    }
}
