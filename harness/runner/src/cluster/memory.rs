//! Enforces the memory limit of a scenario, and keeps a cell from exhausting the machine.
//!
//! On kind, the kernel and the kubelet enforce the limit of the API server. For its own child processes, kab does what
//! they would do, because a cgroup needs root.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::Mutex;
use std::time::Duration;

use futures::future::{join_all, join3};
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::event::EventKind;
use kab_evidence::process::has_memory_limit;
use kab_evidence::record::Conditions;
use kab_lab::cgroup;
use kab_lab::container::Action;
use kab_lab::process::{Child, ProcessId, oom_kills};
use kab_lab::servers::Servers;
use kab_scenario::model::Memory;
use tokio::time::sleep;

use super::{Cluster, outages};
use crate::metrics::sampler::usage;
use crate::recorder::CellRecorder;
use crate::sync::locked;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Listing the processes of the nodes takes milliseconds.
const NODE_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A kubelet's first delay, and the uptime after which it forgets earlier crashes.
const INITIAL_BACKOFF: Duration = Duration::from_secs(10);
const BACKOFF_RESET: Duration = Duration::from_secs(600);

/// The kills of one cell's servers.
#[derive(Debug, Default)]
pub struct Kills {
    /// The kernel's count of kills that are explained; `None` unless the kernel enforces a limit.
    of_kernel: Mutex<Option<u64>>,
    /// Processes that a fault has killed, and that no step restarts.
    crashed: Mutex<BTreeSet<String>>,
}

impl Kills {
    pub fn note_crash(&self, name: &str) {
        locked(&self.crashed).insert(name.to_owned());
    }

    /// Returns true if the kernel has killed a process for lack of memory since the last call.
    pub(super) fn take_kernel_kill(&self) -> bool {
        let mut explained = locked(&self.of_kernel);
        explained.as_mut().is_some_and(|explained| {
            let now = oom_kills();
            std::mem::replace(explained, now) < now
        })
    }
}

impl Cluster<'_> {
    pub(super) fn record_memory_kill(&self, name: String, pid: u32) {
        self.outages.begin(&name);
        self.recorder.event(EventKind::OutOfMemory { name, pid });
        // If this cannot be saved now, the end of the step saves it, or reports the error.
        let _ = self.recorder.update_cell(|cell| cell.memory_kills.push(Mono::now()));
    }
}

/// Adds the limit, and how it is enforced, to the conditions of a cell.
pub fn describe(memory: Option<Memory>, is_in_pod: bool, conditions: &mut Conditions) {
    let Some(Memory { limit, max_backoff }) = memory else { return };
    conditions.settings.insert("memory limit".to_owned(), limit.to_string());
    conditions.settings.insert("longest restart backoff".to_owned(), max_backoff.to_string());
    conditions.fidelity.push_str(match is_in_pod {
        true => " The API server's container has a memory limit, which the kernel and the kubelet enforce.",
        false => {
            " kab enforces the memory limit itself. Ten times a second, it reads each server's memory without its \
             binary, kills the server if that is above the limit, and starts it again after a backoff."
        }
    });
}

/// Kills and restarts the servers that exceed `memory`. Never returns.
pub async fn enforce(cluster: &Cluster<'_>, recorder: &CellRecorder<'_>, memory: Option<Memory>) {
    if let Some(memory) = memory {
        let has_apiserver = cluster.servers.is_none() || cluster.local().is_some();
        let servers = cluster.children();
        let limited = servers.iter().filter(|child| has_memory_limit(child.name(), has_apiserver));
        let own = join_all(limited.map(|child| supervise(child.name(), memory, cluster, recorder)));
        join3(own, observe_nodes(cluster, recorder), outages::observe(cluster, recorder)).await;
    }
    pending::<()>().await;
}

async fn observe_nodes(cluster: &Cluster<'_>, recorder: &CellRecorder<'_>) {
    if cluster.kind().is_none() {
        return;
    }
    let mut reported = Some(oom_kills());
    *locked(&cluster.memory.of_kernel) = reported;
    loop {
        sleep(NODE_POLL_INTERVAL).await;
        cluster.track_processes();
        let count = *locked(&cluster.memory.of_kernel);
        if std::mem::replace(&mut reported, count) < count {
            recorder.notice("the kernel killed kube-apiserver: it exceeded its memory limit");
        }
    }
}

async fn supervise(name: &str, memory: Memory, cluster: &Cluster<'_>, recorder: &CellRecorder<'_>) {
    let current = || cluster.children().into_iter().find(|child| child.name() == name);
    let (mut backoff, mut started) = (Backoff::default(), Mono::now());
    while let Some(child) = current() {
        sleep(POLL_INTERVAL).await;
        if child.has_ended().is_some() {
            // A step has stopped it, and a later step restarts it.
            if !locked(&cluster.memory.crashed).remove(name) && child.stop_requested() {
                continue;
            }
        } else if charged(child.pid()).is_some_and(|bytes| bytes > memory.limit.get()) {
            child.kill();
            cluster.record_memory_kill(name.to_owned(), child.pid());
            recorder.notice(&format!(
                "killed {name}: it exceeded its memory limit of {}",
                memory.limit
            ));
            child.ended().await;
        } else {
            continue;
        }
        sleep(backoff.next(Mono::now().since(started)).min(memory.max_backoff.duration())).await;
        if current().is_some_and(|now| now.pid() == child.pid())
            && let Err(error) = start_again(name, cluster, recorder).await
        {
            recorder.warn(format!("cannot start {name} again: {}", with_causes(&*error)));
        }
        started = Mono::now();
        cluster.track_processes();
    }
}

async fn start_again(
    name: &str,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<(), Box<dyn std::error::Error>> {
    let supervisor = cluster.supervisor;
    if let Some(local) = cluster.owner_of(name) {
        // It may exceed the limit before it is ready.
        local.spawn_again(name, supervisor)?.announce(supervisor);
        return Ok(());
    }
    let servers = cluster.servers.as_ref();
    let database =
        servers.and_then(Servers::postgres).filter(|database| database.child().name() == name);
    if let Some(database) = database {
        database.restart(supervisor).await?;
    } else if let Some(broker) = servers.and_then(Servers::nats) {
        broker.restart(supervisor).await?;
    }
    outages::end(name, cluster, recorder);
    Ok(())
}

/// Returns the memory of a process and its descendants that the kernel could not reclaim.
fn charged(pid: u32) -> Option<u64> {
    let status = procfs::process::Process::new(i32::try_from(pid).ok()?).ok()?.status().ok()?;
    Some(usage(pid)?.1.saturating_sub(status.rssfile? << 10))
}

/// A kubelet's delay before a restart, without its maximum.
#[derive(Debug, Default)]
struct Backoff(Duration);

impl Backoff {
    fn next(&mut self, uptime: Duration) -> Duration {
        let delay = if uptime > BACKOFF_RESET { Duration::ZERO } else { self.0 };
        self.0 = delay.saturating_mul(2).max(INITIAL_BACKOFF);
        delay
    }
}

/// Waits until the machine has almost no memory left. Then kills the API servers, and returns why the cell ends.
pub async fn await_shortage(cluster: &Cluster<'_>) -> String {
    // The servers of a user's cluster are elsewhere.
    if cluster.outlives_run() && cluster.kind().is_none() {
        pending::<()>().await;
    }
    let left = loop {
        sleep(POLL_INTERVAL).await;
        if let Some(memory) = cgroup::memory().filter(|memory| is_short(*memory)) {
            break memory.available;
        }
    };
    cluster
        .children()
        .iter()
        .filter(|child| has_memory_limit(child.name(), true))
        .for_each(Child::kill);
    let on_node = locked(&cluster.node_processes).get("kube-apiserver").and_then(ProcessId::of);
    if let Some(process) = on_node {
        // If this fails, deleting the cluster frees the memory.
        let _ = cluster.signal(process, Action::Kill);
    }
    format!(
        "kab ended this cell, because the machine had only {} MiB of memory left; use a smaller load, or limit the \
         API server with `--set cluster.memory.limit=SIZE`",
        left >> 20
    )
}

/// An API server can allocate about 100 MiB between two readings.
fn is_short(memory: cgroup::Memory) -> bool {
    memory.available < (memory.total / 16).clamp(256 << 20, 1 << 30)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_restart_is_immediate_and_ten_minutes_of_uptime_reset_the_backoff() {
        let mut backoff = Backoff::default();
        let delays = [5, 5, 5, 5, 601, 5].map(|up| backoff.next(Duration::from_secs(up)).as_secs());
        assert_eq!(delays, [0, 10, 20, 40, 0, 10]);
    }

    #[test]
    fn the_reserve_grows_with_the_machine() {
        let is_short = |total: u64, left: u64| {
            is_short(cgroup::Memory { total: total << 20, available: left << 20 })
        };
        assert!(is_short(2_048, 200) && !is_short(2_048, 300));
        assert!(is_short(65_536, 1_000) && !is_short(65_536, 1_100));
    }
}
