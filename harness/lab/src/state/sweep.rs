//! Removes leftovers: the processes, containers and files of labs whose owner was killed.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use super::{LabEntry, Labs, StateError, containers, failed, remove_folder, server_dir};

/// A leftover that was removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Swept {
    pub path: PathBuf,
    /// The PIDs that were still running and had to be killed, normally none.
    pub killed: Vec<u32>,
}

/// The name of each leftover, with the result of removing it.
pub type Sweep = Vec<(String, Result<Swept, StateError>)>;

impl Labs {
    /// Removes all leftovers, except those that still have objects in an external cluster.
    ///
    /// A failure to remove one does not stop the others.
    pub fn sweep(&self) -> Result<Sweep, StateError> {
        if !self.0.exists() {
            return Ok(vec![]);
        }
        let _all = self.lock_all()?;
        let leftovers = self.list()?.into_iter().filter(LabEntry::is_removable);
        Ok(leftovers.map(|lab| (lab.name.clone(), self.remove(&lab))).collect())
    }

    /// Removes a leftover without touching its containers or external cluster, for when these no
    /// longer exist.
    ///
    /// # Errors
    /// Fails if the lab does not exist or its owner is alive.
    pub fn forget(&self, name: &str) -> Result<Swept, StateError> {
        let _all = self.lock_all()?;
        let labs = self.list()?;
        let Some(lab) = labs.iter().find(|lab| lab.name == name) else {
            let known = labs.into_iter().filter(|lab| !lab.held).map(|lab| lab.name).collect();
            return Err(StateError::NoSuchLab { name: name.to_owned(), known });
        };
        if lab.held {
            let owner = lab.record.as_ref().map(|record| record.owner);
            return Err(StateError::NameInUse { name: name.to_owned(), owner });
        }
        self.remove_with(lab, |_| Ok(()))
    }

    /// Removes a leftover, including its containers.
    pub(super) fn remove(&self, lab: &LabEntry) -> Result<Swept, StateError> {
        self.remove_with(lab, containers::remove)
    }

    /// Kills the lab's processes, calls `clean_up`, and then removes the files.
    fn remove_with(
        &self,
        lab: &LabEntry,
        clean_up: impl FnOnce(&Path) -> Result<(), StateError>,
    ) -> Result<Swept, StateError> {
        let processes = lab.record.iter().flat_map(|record| record.processes.values());
        let killed = processes.filter(|process| process.kill()).map(|process| process.pid);
        let killed = killed.collect();
        clean_up(&lab.path)?;
        remove_files(&lab.path)?;
        let _ = fs::remove_file(self.keeper_log(&lab.name));
        Ok(Swept { path: lab.path.clone(), killed })
    }

    /// Keeps other processes from creating or removing labs until the file is dropped.
    pub(super) fn lock_all(&self) -> Result<File, StateError> {
        fs::create_dir_all(&self.0).map_err(failed("making", &self.0))?;
        let lock = File::create(self.0.join(".lock")).map_err(failed("locking", &self.0))?;
        lock.lock().map_err(failed("locking", &self.0))?;
        Ok(lock)
    }
}

/// Removes a lab's containers and files.
pub(super) fn remove_lab(path: &Path) -> Result<(), StateError> {
    containers::remove(path)?;
    remove_files(path)
}

fn remove_files(path: &Path) -> Result<(), StateError> {
    // Server folders come first, because they may contain mounted disks.
    for place in server_dir::external_dirs(path).into_iter().chain([server_dir::internal_dir(path)])
    {
        remove_folder(&place)?;
    }
    remove_folder(path)
}
