//! Faults of processes (kill, pause, resume, restart) and of subscribers.

use std::time::Duration;

use http::StatusCode;
use kab_backend::system::Deployed;
use kab_evidence::kinds::FaultKind;
use kab_evidence::process::instance_of;
use kab_lab::container::Action;
use kab_lab::local::Local;
use kab_lab::process::Child;
use kab_lab::servers::Servers;
use kab_load::Behaviour;
use kab_scenario::model::{self, SubscriberFault};

use super::Injector;
use super::error::FaultError;
use crate::steps::StepError;
use crate::sync::locked;
use crate::system::operator_process;
use crate::workload::Subscriptions;

impl Injector<'_> {
    /// Maps the scenario's `etcd` to `kine` in clusters without etcd.
    fn actual_name<'n>(&self, name: &'n str) -> &'n str {
        let has_etcd = self.cluster.local().is_none_or(Local::has_etcd);
        if name == "etcd" && !has_etcd { "kine" } else { name }
    }

    /// Kills a process and waits until it has exited.
    pub async fn kill(&self, name: &str) -> Result<(), StepError> {
        let name = self.actual_name(name);
        if let Some(process) = self.on_node(name) {
            self.record(FaultKind::Kill, name, Some(process.pid));
            locked(&self.cluster.node_processes).expect_exit(process.pid);
            return Ok(self.cluster.signal(process, Action::Kill)?);
        }
        let child = self.process(name).await?;
        self.record(FaultKind::Kill, name, Some(child.pid()));
        child.kill();
        child.ended().await;
        Ok(())
    }

    /// Suspends a process with SIGSTOP.
    pub async fn pause(&self, name: &str) -> Result<(), StepError> {
        let name = self.actual_name(name);
        if let Some(process) = self.on_node(name) {
            self.record(FaultKind::Pause, name, Some(process.pid));
            locked(&self.cluster.node_processes).mark_paused(process.pid);
            return Ok(self.cluster.signal(process, Action::Pause)?);
        }
        let child = self.process(name).await?;
        self.record(FaultKind::Pause, name, Some(child.pid()));
        child.pause();
        Ok(())
    }

    /// Continues a paused process.
    pub async fn resume(&self, name: &str) -> Result<(), StepError> {
        let name = self.actual_name(name);
        if let Some(process) = self.on_node(name) {
            self.record(FaultKind::Resume, name, Some(process.pid));
            return Ok(self.cluster.signal(process, Action::Resume)?);
        }
        let child = self.process(name).await?;
        self.record(FaultKind::Resume, name, Some(child.pid()));
        child.resume();
        Ok(())
    }

    /// Restarts a process and waits until it is ready.
    pub async fn restart(&self, name: &str) -> Result<(), StepError> {
        let name = self.actual_name(name);
        if self
            .cluster
            .servers
            .iter()
            .flat_map(Servers::containers)
            .any(|server| server.name() == name)
        {
            return Err(FaultError::InContainer(name.to_owned()).into());
        }
        let held = locked(&self.held).remove(name);
        if let Some(held) = held {
            self.record(FaultKind::Restart, name, Some(held.process.pid));
            return self.release(name, held).await;
        }
        if let Some(process) = self.on_node(name) {
            self.record(FaultKind::Restart, name, Some(process.pid));
            return self.restart_on_node(name, process).await;
        }
        let pid = self.process(name).await?.pid();
        self.record(FaultKind::Restart, name, Some(pid));
        if name == operator_process::NAME
            && let Some(operator) = &mut *locked(&self.system.operator)
        {
            return Ok(operator.restart(self.cluster)?);
        }
        let database = self.cluster.servers.as_ref().and_then(Servers::postgres);
        let broker = self.cluster.servers.as_ref().and_then(Servers::nats);
        if let Some(local) = self.cluster.owner_of(name) {
            local.restart(name, self.cluster.supervisor).await?;
        } else if let Some(database) = database.filter(|server| server.child().name() == name) {
            database.restart(self.cluster.supervisor).await?;
        } else if let Some(broker) = broker.filter(|server| server.child().name() == name) {
            broker.restart(self.cluster.supervisor).await?;
        } else {
            let (instance, own) = instance_of(name);
            let (mut system, mut others) =
                (self.system.first.write().await, self.system.others.write().await);
            let deployed = match instance {
                None => Some(&mut *system),
                Some(name) => others.iter_mut().find(|other| other.namespace() == name),
            };
            // Always present: its process was found above.
            if let Some(deployed) = deployed {
                deployed.restart(self.cluster.supervisor, own).await?;
            }
        }
        self.cluster.track_processes();
        Ok(())
    }

    /// Changes how a subscriber responds to notifications.
    pub(super) async fn set_subscriber_behaviour(
        &self,
        fault: &SubscriberFault,
        subscriptions: &Subscriptions,
    ) -> Result<(), StepError> {
        let place = usize::try_from(fault.index).unwrap_or(usize::MAX);
        let subscribers = subscriptions.subscribers.read().await;
        let subscriber = subscribers
            .get(place)
            .ok_or(FaultError::Subscriber { index: fault.index, available: subscribers.len() })?;
        let behaviour = match fault.behaves {
            model::Behaviour::Normal => Behaviour::Normal,
            model::Behaviour::Refuse => Behaviour::Refuse(
                StatusCode::from_u16(fault.status).unwrap_or(StatusCode::SERVICE_UNAVAILABLE),
            ),
            model::Behaviour::Silent => Behaviour::Silent,
            model::Behaviour::Down => Behaviour::Down,
        };
        self.record(fault.behaves.name().into(), &format!("subscriber-{}", fault.index), None);
        let time: Option<Duration> = fault.time.map(|time| time.duration());
        subscriber.set_behaviour(behaviour, time).await;
        Ok(())
    }

    /// Finds a child process of kab: the operator under test, an application or a server.
    async fn process(&self, name: &str) -> Result<Child, FaultError> {
        if name == operator_process::NAME
            && let Some(operator) = &*locked(&self.system.operator)
        {
            return Ok(operator.child.clone());
        }
        let (instance, own) = instance_of(name);
        let (system, others) = (self.system.read().await, self.system.others.read().await);
        let deployed = match instance {
            None => Some(&*system),
            Some(name) => others.iter().find(|other| other.namespace() == name),
        };
        let servers = self.cluster.children();
        let server = servers.iter().find(|server| server.name() == name);
        let child = deployed.and_then(|deployed| deployed.child(own)).or(server);
        child.cloned().ok_or_else(|| {
            let apps = others.iter().chain([&*system]).flat_map(Deployed::children);
            let available = apps.chain(&servers).map(|child| child.name().to_owned());
            let available =
                available.chain(locked(&self.cluster.node_processes).names().cloned()).collect();
            FaultError::Process { name: name.to_owned(), available }
        })
    }
}
