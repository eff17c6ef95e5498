//! Sorts the unexpected exits of processes into crashes, which make a cell invalid, and results of the scenario, which
//! get a note. An exit is a result if `toleratedExits` names it, or if it happened during an [`Outage`] that explains it.

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::event::{Event, EventKind};
use kab_evidence::kinds::FaultKind;
use kab_evidence::process::{APISERVER, kind_of};
use kab_evidence::record::RunRecord;

use crate::claims::cell_events::events_of_cell;

/// The starts of the names of the processes that store or serve the data.
const DATA_SERVERS: [&str; 6] =
    ["apiextensions-", "etcd", "kine", "kube-apiserver", "postgres", "nats-server"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outage<'e> {
    /// From a kill for lack of memory until this server is ready. Runs up to commit 88e403d8 do not record that end.
    OutOfMemory { server: &'e str },
    /// From the fault until the database is ready.
    FullDisk,
    /// From the fault until a step reverts it.
    SlowDisk,
}

impl Outage<'_> {
    fn explains_exit_of(self, process: &str) -> bool {
        match self {
            // Its clients lose their Leases and connections.
            Self::OutOfMemory { .. } => {
                !DATA_SERVERS.iter().any(|server| process.starts_with(server))
            }
            // The control plane and the database can exit, but the application must not.
            Self::FullDisk => kind_of(process).is_none_or(|kind| kind == APISERVER),
            // These exit when they cannot renew their Lease.
            Self::SlowDisk => ["kube-controller-manager", "kube-scheduler"].contains(&process),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Excuse<'e> {
    Tolerated,
    During(Outage<'e>),
}

struct Exit<'e> {
    event: &'e Event,
    process: &'e str,
    excuse: Option<Excuse<'e>>,
}

fn exits<'e>(record: &RunRecord, index: usize, events: &'e [Event]) -> Vec<Exit<'e>> {
    let Some(cell) = record.cells.get(index) else { return Vec::new() };
    let mut outages = BTreeSet::new();
    let mut exits = Vec::new();
    for event in events_of_cell(record, index, events) {
        match &event.what {
            EventKind::OutOfMemory { name, .. } => {
                outages.insert(Outage::OutOfMemory { server: name });
            }
            EventKind::Fault { fault: FaultKind::DiskFull, .. } => {
                outages.insert(Outage::FullDisk);
            }
            EventKind::Fault { fault: FaultKind::DiskThrottled, .. } => {
                outages.insert(Outage::SlowDisk);
            }
            EventKind::Fault { fault: FaultKind::NodeHealthy, .. } => {
                outages.remove(&Outage::SlowDisk);
            }
            EventKind::Ready { what } => {
                let of_server = Outage::OutOfMemory { server: what };
                let ended = if outages.contains(&of_server) { of_server } else { Outage::FullDisk };
                outages.remove(&ended);
            }
            EventKind::ChildDied { name, .. } => {
                let is_tolerated =
                    cell.tolerated_exits.iter().any(|kind| kind_of(name) == Some(kind));
                let outage = outages.iter().copied().find(|outage| outage.explains_exit_of(name));
                let excuse =
                    if is_tolerated { Some(Excuse::Tolerated) } else { outage.map(Excuse::During) };
                exits.push(Exit { event, process: name, excuse });
            }
            _ => {}
        }
    }
    exits
}

/// Returns a problem for each exit during cell `index` that has no excuse.
pub fn crashes(record: &RunRecord, index: usize, events: &[Event]) -> Vec<String> {
    let unexcused = exits(record, index, events).into_iter().filter(|exit| exit.excuse.is_none());
    unexcused.filter_map(|exit| exit_problem(exit.event)).collect()
}

/// Returns a note for each process whose exit has an excuse.
pub(crate) fn notes(record: &RunRecord, events: &[Event]) -> Vec<String> {
    let mut notes = Vec::new();
    for (index, cell) in record.cells.iter().enumerate() {
        let id = &cell.id;
        let exits = exits(record, index, events);
        let excused: BTreeSet<_> =
            exits.iter().filter_map(|exit| Some((exit.process, exit.excuse?))).collect();
        notes.extend(excused.into_iter().map(|(process, excuse)| match excuse {
            Excuse::Tolerated => format!("In {id}, {process} exited. The run stays valid, because the scenario tolerates that."),
            Excuse::During(Outage::OutOfMemory { server }) => format!(
                "In {id}, {process} exited after {server} ran out of memory, and before kab saw that server ready \
                 again. kab takes the outage for the cause, so the run stays valid."
            ),
            Excuse::During(Outage::SlowDisk) => format!(
                "In {id}, {process} exited while the disk was throttled. kab takes the disk for the cause, so the \
                 run stays valid."
            ),
            Excuse::During(Outage::FullDisk) => format!(
                "In {id}, {process} exited before the database had recovered from its full disk. kab takes the \
                 disk for the cause, so the run stays valid."
            ),
        }));
    }
    notes
}

/// Counts the unexpected exits during cell `index`, for each kind of process that was started.
pub fn died(record: &RunRecord, index: usize, events: &[Event]) -> BTreeMap<String, u64> {
    let mut died = BTreeMap::new();
    for event in events_of_cell(record, index, events) {
        let (name, count) = match &event.what {
            EventKind::ChildStarted { name, .. } => (name, 0),
            EventKind::ChildDied { name, .. } => (name, 1),
            _ => continue,
        };
        if let Some(kind) = kind_of(name) {
            *died.entry(kind.to_owned()).or_default() += count;
        }
    }
    died
}

pub(super) fn exit_problem(event: &Event) -> Option<String> {
    let EventKind::ChildDied { name, how, .. } = &event.what else { return None };
    Some(format!("Process {name} exited unexpectedly: {how}."))
}
