//! One cell of a plan: a system on trial in a lab of its own, and what its
//! steps share.

use std::collections::HashMap;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kab_backend::deploy::DeployError;
use kab_backend::operator::OperatorDeployed;
use kab_backend::system::Deployed;
use kab_evidence::event::Happening;
use kab_evidence::folder::CellFolder;
use kab_evidence::id::OpId;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::ledger::OpRecord;
use kab_evidence::process::kind_of;
use kab_lab::local::Local;
use kab_lab::process::{Deaths, Supervisor};
use kab_lab::progress::Progress;
use kab_lab::servers::Servers;
use kab_load::Subscriber;
use kab_scenario::model::{Outline, Payload};
use kab_watch::Watchers;
use tokio::sync::{RwLock, RwLockReadGuard};

use crate::deaths;
use crate::faults::harm::Harm;
use crate::on_nodes::OnNodes;
use crate::otlp::Receiver;
use crate::own_operator::running::OwnOperator;
use crate::plane::ControlPlane;
use crate::reconciled::Observer;
use crate::recorder::Recorder;
use crate::sampler::Pids;
use crate::stop::Stop;

/// What the steps of a cell share. Steps that run side by side have it all at
/// once: what changes is behind locks, and none is held while something is
/// measured.
pub struct Cell<'a> {
    pub(crate) folder: CellFolder,
    pub(crate) recorder: &'a Recorder,
    pub(crate) progress: &'a dyn Progress,
    pub(crate) supervisor: &'a Supervisor,
    pub(crate) stop: Stop,
    /// The program that is every worker, by `worker`.
    pub(crate) program: &'a std::path::Path,
    /// The control plane, of a system that needs one.
    pub(crate) plane: Option<ControlPlane>,
    /// What runs on its nodes, if it has any.
    pub(crate) on_nodes: Mutex<OnNodes>,
    /// PostgreSQL and the broker, of a system that needs them.
    pub(crate) servers: Option<Servers>,
    pub(crate) system: RwLock<Deployed>,
    /// The scenario's own entity, which the system keeps instead of Todos.
    pub(crate) entity: Option<Outline>,
    /// What was done to its nodes, and not undone yet.
    pub(crate) harmed: Mutex<Vec<Harm>>,
    /// Instances beside it: idle, unless a step addresses them.
    pub(crate) others: RwLock<Vec<Deployed>>,
    /// Who deployed it, if it was an operator, and the deaths of its pods.
    pub(crate) operator: Option<OperatorDeployed>,
    pub(crate) pod_deaths: Mutex<Option<Deaths>>,
    pub(crate) ledger: Arc<JsonlWriter<OpRecord>>,
    pub(crate) pids: Pids,
    pub(crate) seed: u64,
    pub(crate) nonce: u64,
    pub(crate) next_sequence: AtomicU64,
    /// What each seed step made, and how many.
    pub(crate) seeded: Mutex<HashMap<String, (Payload, u64)>>,
    pub(crate) subscribers: RwLock<Vec<Subscriber>>,
    /// What notifies those that wait for a condition.
    pub(crate) observers: Mutex<Vec<Observer>>,
    /// The user's own operator, if there is one.
    pub(crate) own_operator: Mutex<Option<OwnOperator>>,
    /// Watchers, and how many writes had been acknowledged before they began: of
    /// those they hear nothing. None for those that hear of none, or never read.
    pub(crate) watchers: RwLock<Vec<(Option<usize>, Watchers)>>,
    pub(crate) acknowledged: Mutex<Vec<OpId>>,
    /// What each attempt selected, for those after it.
    pub(crate) selected: Mutex<HashMap<String, String>>,
    /// The numbers of the copies that the last `copy` step wrote.
    pub(crate) copies: Mutex<Option<std::ops::RangeInclusive<u32>>>,
    /// Takes in the apiserver's own spans, if it traces.
    pub(crate) receiver: Option<Receiver>,
}

impl Cell<'_> {
    /// Where the cell's evidence goes.
    pub fn folder(&self) -> &CellFolder {
        &self.folder
    }

    /// The operation ledger.
    pub fn ledger(&self) -> Arc<JsonlWriter<OpRecord>> {
        Arc::clone(&self.ledger)
    }

    /// Hears when the run is to stop.
    pub fn stop(&self) -> Stop {
        self.stop.clone()
    }

    /// Tells the user.
    pub fn say(&self, sentence: &str) {
        self.progress.say(sentence);
    }

    /// Tells the user of something that happens during a step.
    pub fn aside(&self, sentence: &str) {
        self.progress.aside(sentence);
    }

    /// Tells the user, and the reader of the report.
    pub fn warn(&self, text: String) {
        self.progress.aside(&format!("warning: {text}"));
        self.recorder.event(Happening::Warning { text });
    }

    /// The system on trial.
    pub(crate) async fn system(&self) -> RwLockReadGuard<'_, Deployed> {
        self.system.read().await
    }

    /// A kubeconfig of somebody who may do everything.
    pub(crate) fn admin(&self) -> Result<&Path, DeployError> {
        self.plane.as_ref().map(ControlPlane::kubeconfig).ok_or(DeployError::NoApiserver)
    }

    /// The control plane, if it is of this machine's own processes.
    pub(crate) fn local(&self) -> Option<&Local> {
        self.plane.as_ref().and_then(ControlPlane::local)
    }

    /// Sets aside so many operation ids; the first one's sequence number.
    pub(crate) fn set_aside(&self, count: u64) -> u64 {
        self.next_sequence.fetch_add(count, Ordering::Relaxed)
    }

    /// Remembers acknowledged writes, for whoever waits for their delivery.
    pub fn acknowledged(&self, writes: &[OpId]) {
        locked(&self.acknowledged).extend_from_slice(writes);
    }

    /// Writes down processes that were started since the last call, and has
    /// them sampled.
    pub fn note_processes(&self) {
        let pods = self.operator.iter().flat_map(OperatorDeployed::pids);
        for (name, pid) in pods.filter(|(name, _)| name != "operator") {
            if self.pids.add(&name, pid) {
                self.recorder.event(Happening::ChildStarted { name, pid });
            }
        }
        let mut found = self.plane.as_ref().map(ControlPlane::processes).unwrap_or_default();
        let contained = self.servers.iter().flat_map(Servers::contained);
        let contained = contained.filter(|server| server.process().lives());
        found.extend(contained.map(|server| (server.name().to_owned(), server.process().pid)));
        let changed = locked(&self.on_nodes).update(found);
        // The others restart by themselves when they have lost the apiserver.
        let matters = |name: &str| {
            let servers = ["etcd", "kine", "kube-apiserver", "postgres", "nats-server"];
            kind_of(name).is_some() || servers.contains(&name)
        };
        for (name, pid) in changed.gone.into_iter().filter(|(name, _)| matters(name)) {
            let how = "it no longer exists".to_owned();
            self.recorder.event(Happening::ChildDied { name, pid, how, log_tail: Vec::new() });
        }
        for (name, pid) in changed.new {
            self.pids.add(&name, pid);
            self.recorder.event(Happening::ChildStarted { name, pid });
        }
        for child in self.supervisor.children() {
            let (name, pid) = (child.name().to_owned(), child.pid());
            if self.pids.add(&name, pid) {
                self.recorder.event(Happening::ChildStarted { name, pid });
            }
        }
    }

    /// Writes down which pods have died since the last call.
    pub(crate) fn tell_pod_deaths(&self) {
        if let Some(deaths) = &mut *locked(&self.pod_deaths) {
            deaths::report_rest(deaths, self.recorder, self.progress);
        }
    }

    /// Waits until every acknowledged write has reached every subscriber and
    /// every watcher, at most so long; how many notifications are still missing.
    pub async fn undelivered(&self, at_most: Duration) -> usize {
        let (subscribers, watchers) = (self.subscribers.read().await, self.watchers.read().await);
        let acknowledged = locked(&self.acknowledged).clone();
        let told = subscribers.iter().map(|s| s.await_delivered(&acknowledged, at_most));
        let later = |from: usize| acknowledged.get(from..).unwrap_or_default();
        let awaited = watchers.iter().filter_map(|(from, w)| Some((later((*from)?), w)));
        let seen = awaited.map(|(writes, w)| w.await_delivered(writes, at_most));
        let (told, seen) =
            futures::future::join(futures::future::join_all(told), futures::future::join_all(seen))
                .await;
        told.into_iter().chain(seen).sum()
    }
}

/// What `mutex` held, also after a panic.
pub(crate) fn into_inner<T>(mutex: Mutex<T>) -> T {
    mutex.into_inner().unwrap_or_else(PoisonError::into_inner)
}

/// What `mutex` holds, whoever panicked with it.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
