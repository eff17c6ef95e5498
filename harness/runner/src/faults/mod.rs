//! What a scenario does to processes and subscribers. Each is written down, so
//! that what follows from it is known to be part of the scenario.

mod disk;
pub(crate) mod harm;
mod node;
pub(crate) mod nothing_hit;

use std::time::Duration;

use http::StatusCode;
use kab_backend::system::Deployed;
use kab_evidence::event::Happening;
use kab_evidence::process::instance_of;
use kab_lab::local::Local;
use kab_lab::process::Child;
use kab_lab::servers::Servers;
use kab_load::Behaviour;
use kab_scenario::model::{self, SubscriberFault};

use tokio::task::block_in_place;

use crate::cell::{Cell, locked};
use crate::own_operator;
use crate::steps::StepError;

use nothing_hit::NothingHit;

/// Whether what was to be `done` to the process called `name` was: a user who is not root
/// may not, on nodes that are.
fn done(was: bool, done: &'static str, name: &str) -> Result<(), StepError> {
    match was {
        true => Ok(()),
        false => Err(NothingHit::Refused { done, name: name.to_owned() }.into()),
    }
}

impl Cell<'_> {
    /// What the process is called here that scenarios call `name`: kine is in etcd's place, if it is not there.
    fn own_name<'n>(&self, name: &'n str) -> &'n str {
        let has_etcd = self.local().is_none_or(Local::has_etcd);
        if name == "etcd" && !has_etcd { "kine" } else { name }
    }

    /// Kills the process called `name`, and waits until it is gone.
    pub(crate) async fn kill(&self, name: &str) -> Result<(), StepError> {
        let name = self.own_name(name);
        if let Some(process) = self.on_node(name) {
            self.note("kill", name, Some(process.pid));
            locked(&self.on_nodes).asked(process.pid);
            let killed = block_in_place(|| process.kill_all());
            return done(killed || !process.lives(), "killed", name);
        }
        let child = self.process(name).await?;
        self.note("kill", name, Some(child.pid()));
        child.kill();
        child.ended().await;
        Ok(())
    }

    /// Has the process called `name` stand still.
    pub(crate) async fn pause(&self, name: &str) -> Result<(), StepError> {
        let name = self.own_name(name);
        if let Some(process) = self.on_node(name) {
            self.note("stop", name, Some(process.pid));
            locked(&self.on_nodes).stopped(process.pid);
            return done(block_in_place(|| process.pause_all()), "stopped", name);
        }
        let child = self.process(name).await?;
        self.note("stop", name, Some(child.pid()));
        child.pause();
        Ok(())
    }

    /// Has the process called `name` go on.
    pub(crate) async fn go_on(&self, name: &str) -> Result<(), StepError> {
        let name = self.own_name(name);
        if let Some(process) = self.on_node(name) {
            self.note("continue", name, Some(process.pid));
            return done(block_in_place(|| process.go_on_all()), "resumed", name);
        }
        let child = self.process(name).await?;
        self.note("continue", name, Some(child.pid()));
        child.go_on();
        Ok(())
    }

    /// Starts the process called `name` again, and waits until it is ready.
    pub(crate) async fn restart(&self, name: &str) -> Result<(), StepError> {
        let name = self.own_name(name);
        if self.servers.iter().flat_map(Servers::contained).any(|server| server.name() == name) {
            return Err(NothingHit::Contained(name.to_owned()).into());
        }
        if let Some(process) = self.on_node(name) {
            self.note("restart", name, Some(process.pid));
            return self.replaced(name, process).await;
        }
        let pid = self.process(name).await?.pid();
        self.note("restart", name, Some(pid));
        if name == own_operator::NAME
            && let Some(operator) = &mut *locked(&self.own_operator)
        {
            return Ok(operator.restart(self)?);
        }
        let database = self.servers.as_ref().and_then(Servers::postgres);
        let broker = self.servers.as_ref().and_then(Servers::nats);
        let own = |local: &&Local| local.children().iter().any(|child| child.name() == name);
        if let Some(local) = self.local().filter(own) {
            local.restart(name, self.supervisor).await?;
        } else if let Some(database) = database.filter(|server| server.child().name() == name) {
            database.restart(self.supervisor).await?;
        } else if let Some(broker) = broker.filter(|server| server.child().name() == name) {
            broker.restart(self.supervisor).await?;
        } else {
            let (instance, own) = instance_of(name);
            let (mut system, mut others) = (self.system.write().await, self.others.write().await);
            let deployed = match instance {
                None => Some(&mut *system),
                Some(name) => others.iter_mut().find(|other| other.namespace() == name),
            };
            // It is there: its process has just been found.
            if let Some(deployed) = deployed {
                deployed.restart(self.supervisor, own).await?;
            }
        }
        self.note_processes();
        Ok(())
    }

    /// Has a subscriber behave otherwise.
    pub(crate) async fn misbehave(&self, fault: &SubscriberFault) -> Result<(), StepError> {
        let place = usize::try_from(fault.index).unwrap_or(usize::MAX);
        let subscribers = self.subscribers.read().await;
        let subscriber = subscribers
            .get(place)
            .ok_or(NothingHit::Subscriber { index: fault.index, there: subscribers.len() })?;
        let behaviour = match fault.behaves {
            model::Behaviour::Normal => Behaviour::Normal,
            model::Behaviour::Refuse => Behaviour::Refuse(
                StatusCode::from_u16(fault.status).unwrap_or(StatusCode::SERVICE_UNAVAILABLE),
            ),
            model::Behaviour::Silent => Behaviour::Silent,
            model::Behaviour::Down => Behaviour::Down,
        };
        self.note(fault.behaves.name(), &format!("subscriber-{}", fault.index), None);
        let time: Option<Duration> = fault.time.map(|time| time.duration());
        subscriber.behave(behaviour, time).await;
        Ok(())
    }

    fn note(&self, fault: &str, target: &str, pid: Option<u32>) {
        let (fault, target) = (fault.to_owned(), target.to_owned());
        self.recorder.event(Happening::Fault { fault, target, pid });
    }

    /// The process called `name`: of an instance, or a server.
    async fn process(&self, name: &str) -> Result<Child, NothingHit> {
        if name == own_operator::NAME
            && let Some(operator) = &*locked(&self.own_operator)
        {
            return Ok(operator.child.clone());
        }
        let (instance, own) = instance_of(name);
        let (system, others) = (self.system.read().await, self.others.read().await);
        let deployed = match instance {
            None => Some(&*system),
            Some(name) => others.iter().find(|other| other.namespace() == name),
        };
        let servers = self.server_processes();
        let server = servers.iter().find(|server| server.name() == name);
        let child = deployed.and_then(|deployed| deployed.child(own)).or(server);
        child.cloned().ok_or_else(|| {
            let apps = others.iter().chain([&*system]).flat_map(Deployed::children);
            let there = apps.chain(&servers).map(|child| child.name().to_owned());
            let there = there.chain(locked(&self.on_nodes).names().cloned()).collect();
            NothingHit::Process { name: name.to_owned(), there }
        })
    }

    fn server_processes(&self) -> Vec<Child> {
        let plane = self.local().into_iter().flat_map(Local::children);
        plane.chain(self.servers.iter().flat_map(Servers::children)).collect()
    }
}
