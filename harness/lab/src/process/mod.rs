//! Starts and supervises child processes, and ensures that none outlives kab.
//!
//! Each child leads its own process group. The kernel kills it (`PR_SET_PDEATHSIG`) when the thread
//! that forked it exits, so all forks happen on one thread that lives as long as the
//! [`Supervisor`]. Another thread per child blocks in `waitid`, to detect exits immediately.

mod account;
mod child;
mod id;
pub mod inherited;
mod short_pauses;
mod spawner;
mod spec;
mod tail;
pub(crate) mod tree;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{io, path::PathBuf};

use async_recursion::async_recursion as boxed;
use futures::future::join_all;
use tokio::sync::mpsc;

pub use account::Account;
pub use child::{Child, Ended, Lines, oom_kills};
pub use id::ProcessId;
pub(crate) use spawner::start_new_session;
pub use spec::ChildSpec;
pub use tail::{TAIL_LINES, log_tail};

use child::State;
use spawner::Spawner;

/// How long to wait for a killed process. Only one that is stuck in the kernel takes this long.
pub(crate) const KILL_TIMEOUT: Duration = Duration::from_secs(10);

/// The unexpected exit of a child.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Death {
    pub name: String,
    pub pid: u32,
    /// For example, `exit status 1` or `signal 9`.
    pub exit: String,
    /// The last lines of its log.
    pub log_tail: Vec<String>,
}

/// A stream of unexpected exits, oldest first.
pub type Deaths = mpsc::UnboundedReceiver<Death>;

/// A child could not be started.
#[derive(Debug, thiserror::Error)]
pub enum ProcessError {
    #[error("cannot start {name} ({}): {source}", program.display())]
    Spawn { name: String, program: PathBuf, source: io::Error },
    #[error("cannot open the log of {name} ({}): {source}", log.display())]
    Log { name: String, log: PathBuf, source: io::Error },
    #[error(
        "cannot start a thread for child processes: {0}; check the limit of threads (ulimit -u)"
    )]
    Thread(#[source] io::Error),
}

/// Spawns children and reports their unexpected exits. Dropping it kills them.
#[derive(Debug)]
pub struct Supervisor {
    spawner: Spawner,
    shared: Arc<Shared>,
}

/// State shared with the threads that wait for the children.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    children: Mutex<Vec<Child>>,
    deaths: Mutex<DeathLog>,
}

#[derive(Debug, Default)]
struct DeathLog {
    past: Vec<Death>,
    listeners: Vec<mpsc::UnboundedSender<Death>>,
}

impl Supervisor {
    pub fn new() -> Result<Self, ProcessError> {
        let spawner = Spawner::start().map_err(ProcessError::Thread)?;
        Ok(Self { spawner, shared: Arc::default() })
    }

    /// Starts a child.
    pub fn spawn(&self, spec: ChildSpec) -> Result<Child, ProcessError> {
        let (name, program) = (spec.name.clone(), spec.program.clone());
        let log = spec.open_log()?;
        let (command, pipe) = spec.command(&log)?;
        let child = self.spawner.spawn(command).map_err(|source| ProcessError::Spawn {
            name,
            program,
            source,
        })?;
        let child = State::adopt(child, spec, pipe.map(|pipe| (pipe, log)), &self.shared)?;
        tracing::debug!(name = child.name(), pid = child.pid(), "child started");
        Ok(child)
    }

    /// Subscribes to unexpected exits, starting with those that already happened.
    pub fn deaths(&self) -> Deaths {
        let (sender, receiver) = mpsc::unbounded_channel();
        let mut deaths = locked(&self.shared.deaths);
        for death in &deaths.past {
            // Cannot fail, because we still hold the receiver.
            let _ = sender.send(death.clone());
        }
        deaths.listeners.push(sender);
        receiver
    }

    /// Returns the running children in start order.
    pub fn children(&self) -> Vec<Child> {
        locked(&self.shared.children).clone()
    }

    /// Stops every child: SIGTERM to all at once, and SIGKILL to those that
    /// still run after `grace`.
    #[boxed]
    pub async fn stop_all(&self, grace: Duration) {
        join_all(self.children().iter().map(|child| child.stop(grace))).await;
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        kill_and_wait(&self.children());
    }
}

/// Kills all `children` and blocks until they have exited.
pub(crate) fn kill_and_wait(children: &[Child]) {
    children.iter().for_each(Child::kill);
    for child in children {
        if child.wait_blocking(KILL_TIMEOUT).is_none() {
            tracing::error!(
                name = child.name(),
                pid = child.pid(),
                "a killed process is still running"
            );
        }
    }
}

/// Kills a child on drop, so that a cancelled command cannot create containers after cleanup.
pub(crate) struct KillOnDrop(pub(crate) Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        self.0.kill();
        self.0.wait_blocking(KILL_TIMEOUT);
    }
}

impl Shared {
    fn add(&self, child: Child) {
        locked(&self.children).push(child);
    }

    fn remove(&self, pid: u32) {
        locked(&self.children).retain(|child| child.pid() != pid);
    }

    fn announce(&self, death: &Death) {
        let mut deaths = locked(&self.deaths);
        deaths.listeners.retain(|listener| listener.send(death.clone()).is_ok());
        deaths.past.push(death.clone());
    }
}

/// Locks `mutex` and ignores poisoning. That is safe where each update is a single step.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
