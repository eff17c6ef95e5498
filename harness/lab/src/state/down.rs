//! Implements `kab down`: stops a lab that another process owns.

use std::time::Duration;

use rustix::process::Signal;

use super::{Labs, StateError};
use crate::process::KILL_TIMEOUT;

/// How long the owner may take to shut down gracefully.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(40);

/// The result of [`Labs::down`]. `killed` lists the PIDs that needed SIGKILL, normally none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DownOutcome {
    /// The lab was running and has been stopped.
    Stopped { killed: Vec<u32> },
    /// The owner had already exited, and its leftovers have been removed.
    Leftover { killed: Vec<u32> },
}

impl Labs {
    /// Terminates the lab's owner, blocks until all its processes have exited, and removes the
    /// folder.
    ///
    /// Rejects a lab that a run is using, because the run would measure the shutdown.
    pub fn down(&self, name: &str) -> Result<DownOutcome, StateError> {
        let lab = self.list()?.into_iter().find(|lab| lab.name == name);
        let Some(lab) = lab else {
            let others = self.list()?.into_iter().filter(|lab| lab.active_run().is_none());
            let known = others.map(|lab| lab.name).collect();
            return Err(StateError::NoSuchLab { name: name.to_owned(), known });
        };
        if let Some(run) = lab.active_run() {
            return Err(StateError::OwnedByRun { name: name.to_owned(), pid: run.pid });
        }
        let user = std::fs::File::open(lab.path.join(super::RUN_LOCK));
        if user.is_ok_and(|user| user.try_lock_shared().is_err()) {
            return Err(StateError::InUse(name.to_owned()));
        }
        let owner = lab.record.as_ref().filter(|_| lab.held).map(|record| record.owner);
        let mut killed = vec![];
        if let Some(owner) = owner
            && !owner.end(Signal::TERM, SHUTDOWN_TIMEOUT)
        {
            if !owner.end(Signal::KILL, KILL_TIMEOUT) {
                return Err(StateError::Stuck { name: name.to_owned(), pid: owner.pid });
            }
            killed.push(owner.pid);
        }
        // The kernel should have killed these with their owner. Make sure.
        for process in lab.record.iter().flat_map(|record| record.processes.values()) {
            if process.kill() {
                killed.push(process.pid);
            }
        }
        let _all = self.lock_all()?;
        let now = self.read_entry(name);
        if now.held {
            let pid = now.record.map_or(0, |record| record.owner.pid);
            return Err(StateError::Stuck { name: name.to_owned(), pid });
        }
        if now.path.exists() {
            killed.extend(self.remove(&now)?.killed);
        }
        let _ = std::fs::remove_file(self.keeper_log(name));
        Ok(if lab.held {
            DownOutcome::Stopped { killed }
        } else {
            DownOutcome::Leftover { killed }
        })
    }
}
