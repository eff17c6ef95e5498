//! `fault`: injects a fault into a process, a node or a subscriber.
//!
//! Every fault is recorded as an event, so that the evaluation can tell its consequences from
//! unexpected failures.

mod disk;
pub mod error;
mod node;
mod process;

use std::collections::BTreeMap;
use std::sync::Mutex;

use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::event::EventKind;
use kab_evidence::kinds::FaultKind;
use kab_evidence::results::FaultResults;
use kab_scenario::model::{Fault, Step, Verb};
use kab_scenario::renamed::recorded;

use self::node::{ActiveFault, Held};
use super::{StepError, nanoseconds};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::system::System;
use crate::workload::Subscriptions;

/// Injects the faults of one cell, and remembers those that must be reverted at its end.
pub struct Injector<'a> {
    cluster: &'a Cluster<'a>,
    system: &'a System,
    recorder: &'a CellRecorder<'a>,
    node_faults: Mutex<Vec<ActiveFault>>,
    /// The killed processes on nodes that stay down until their restart, by name.
    held: Mutex<BTreeMap<String, Held>>,
}

impl<'a> Injector<'a> {
    pub fn new(
        cluster: &'a Cluster<'a>,
        system: &'a System,
        recorder: &'a CellRecorder<'a>,
    ) -> Self {
        Self { cluster, system, recorder, node_faults: Mutex::default(), held: Mutex::default() }
    }

    /// Reverts all faults that are still active on nodes, so that the cluster can shut down.
    pub async fn revert_all(&self) {
        self.resume_paused();
        if let Err(error) = self.revert(|_| true).await {
            self.recorder.warn(format!("cannot revert a fault on a node: {}", with_causes(&error)));
        }
    }

    fn record(&self, fault: FaultKind, target: &str, pid: Option<u32>) {
        self.recorder.event(EventKind::Fault { fault, target: target.to_owned(), pid });
    }
}

/// Injects the fault. Returns its name, its target and the time that the injection took. `later` are
/// the steps after this one.
pub async fn run(
    step: &Fault,
    later: &[Step],
    injector: &Injector<'_>,
    subscriptions: &Subscriptions,
) -> Result<FaultResults, StepError> {
    let began = Mono::now();
    match step {
        Fault::Kill(name) => {
            let restart = Verb::Fault(Fault::Restart(name.clone()));
            let stays_down = later.iter().any(|step| step.verb == restart);
            match injector.on_node(name).filter(|_| stays_down) {
                Some(process) => injector.kill_until_restart(name, process)?,
                None => injector.kill(name).await?,
            }
            if !stays_down {
                injector.cluster.memory.note_crash(name);
            }
        }
        Fault::Pause(name) => injector.pause(name).await?,
        Fault::Resume(name) => injector.resume(name).await?,
        Fault::Restart(name) => injector.restart(name).await?,
        Fault::Subscriber(fault) => injector.set_subscriber_behaviour(fault, subscriptions).await?,
        Fault::Node(fault) => injector.inject(fault).await?,
    }
    let took = nanoseconds(Mono::now().since(began));
    let target = match step {
        Fault::Subscriber(fault) => format!("subscriber-{}", fault.index),
        Fault::Node(fault) => fault.name.clone(),
        _ => step.process().unwrap_or_default().to_owned(),
    };
    let what = match step {
        Fault::Subscriber(fault) => fault.behaves.name(),
        Fault::Node(fault) => recorded(fault.becomes.name()),
        _ => recorded(step.name()),
    };
    Ok(FaultResults { fault: what.to_owned(), target, took })
}
