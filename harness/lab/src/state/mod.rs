//! The on-disk state of labs (test clusters), so that other kab processes can list, stop and clean
//! them up.
//!
//! ```text
//! STATE/labs/.lock            held while a lab is created or removed
//! STATE/labs/NAME/.lock       held by the owner process for its lifetime
//! STATE/labs/NAME/lab.json    the owner and its child processes
//! STATE/labs/NAME/elsewhere   data folders outside this one
//! STATE/labs/NAME/containers  owner labels of the lab's containers
//! STATE/labs/NAME/visits      kubeconfig path of an external cluster with kab's objects
//! STATE/labs/NAME/disks       mount points of in-memory disks
//! STATE/labs/NAME/system.json the system of `kab up --system`, and its addresses
//! STATE/labs/NAME/...         the lab's other files
//! ```
//!
//! The kernel releases a lock however its holder exits. An unlocked folder is therefore a leftover,
//! and safe to remove.

mod containers;
mod down;
mod keeper;
mod server_dir;
mod shutdown;
mod sweep;
mod system;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::disk;

use crate::process::ProcessId;
pub use down::DownOutcome;
pub use keeper::{Keeper, KeeperMessage, StartingKeeper, start_keeper};
pub use shutdown::{ShutdownListener, ShutdownReason};
use sweep::remove_lab;
pub use sweep::{Sweep, Swept};
pub use system::{Expiry, SystemAccess, SystemRecord};

/// An error from creating, finding or removing a lab's state.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    #[error("no folder for test clusters: set KAB_STATE to a folder (neither it nor HOME is set)")]
    NoState,
    #[error(
        "the path {:?} is not valid UTF-8, but kab must write it into configuration files; set \
         KAB_STATE to another folder", .0
    )]
    NotUtf8(PathBuf),
    #[error(
        "{0:?} is not a valid name of a test cluster: use at most 40 characters (a-z, 0-9 and -), \
         starting with a letter or digit"
    )]
    BadName(String),
    #[error(
        "a test cluster named {name:?} already runs (process {}); use another name, or stop it \
         with `kab down --name {name}`", owner.map_or(0, |owner| owner.pid))]
    NameInUse { name: String, owner: Option<ProcessId> },
    #[error(
        "no test cluster is named {name:?}; the test clusters are: {}", if known.is_empty() { "none".into() } else { known.join(", ") })]
    NoSuchLab {
        name: String,
        /// The labs that the user could stop instead.
        known: Vec<String>,
    },
    #[error(
        "process {pid} of test cluster {name:?} does not exit; check its log, or kill it with \
         `kill -KILL {pid}`"
    )]
    Stuck { name: String, pid: u32 },
    #[error("a run uses test cluster {0:?}; wait until it ends, or interrupt it")]
    InUse(String),
    #[error(
        "test cluster {name:?} was not started by `kab up`: it belongs to process {pid} (`kab \
         run`, `kab resume` or `kab bench`), which deletes it at its end. To end it now, interrupt \
         that process (`kill -INT {pid}`)"
    )]
    OwnedByRun { name: String, pid: u32 },
    #[error("the test cluster did not start ({exit}):\n  {}", log_tail.join("\n  "))]
    Keeper { exit: String, log_tail: Vec<String> },
    #[error("cannot remove the containers of {}: {source}", path.display())]
    Containers { path: PathBuf, source: crate::engine::EngineError },
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
}

/// Holds the kubeconfig path of an external cluster while the lab has objects in it.
const EXTERNAL_CLUSTER_FILE: &str = "visits";

/// Locked by the run that is attached to the lab, to keep out other runs and `kab down`.
pub(crate) const RUN_LOCK: &str = ".user";

/// The folder that contains all labs of a user.
#[derive(Debug, Clone)]
pub struct Labs(PathBuf);

/// The content of `lab.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LabRecord {
    pub name: String,
    /// The kab process that holds the lab's lock.
    pub owner: ProcessId,
    /// True if the lab exists for a single run. Other processes must not stop it.
    #[serde(default)]
    pub of_a_run: bool,
    /// The child processes, by name.
    #[serde(default)]
    pub processes: BTreeMap<String, ProcessId>,
    /// The API server's URL, once it is ready.
    #[serde(default)]
    pub server: Option<String>,
    /// Set once the cluster is ready.
    #[serde(default)]
    pub kubeconfig: Option<PathBuf>,
}

/// A lab found by [`Labs::list`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LabEntry {
    pub name: String,
    pub path: PathBuf,
    /// True if the owner is alive, false for a leftover.
    pub held: bool,
    /// `None` if `lab.json` is missing or unreadable.
    pub record: Option<LabRecord>,
}

impl LabEntry {
    /// For a leftover, returns the kubeconfig of the external cluster that still has its objects.
    pub fn external_cluster(&self) -> Option<PathBuf> {
        read_external_cluster(&self.path).filter(|_| !self.held)
    }

    /// Returns true for a leftover that has no objects in an external cluster.
    pub fn is_removable(&self) -> bool {
        !self.held && self.external_cluster().is_none()
    }

    /// Records that the external cluster has been cleaned up.
    pub fn clear_external_cluster(&self) {
        let _ = fs::remove_file(self.path.join(EXTERNAL_CLUSTER_FILE));
    }

    /// Returns the owner if the lab belongs to a run in progress.
    pub fn active_run(&self) -> Option<ProcessId> {
        let record = self.record.as_ref().filter(|record| self.held && record.of_a_run);
        record.map(|record| record.owner)
    }
}

/// A lab's folder, locked by this process. Dropping it removes the folder, so stop its processes
/// first.
#[derive(Debug)]
pub struct LabDir {
    name: String,
    path: PathBuf,
    of_a_run: bool,
    _lock: File,
}

impl Labs {
    /// Uses `$KAB_STATE`, `$XDG_STATE_HOME/kab` or `$HOME/.local/state/kab`, in this order.
    pub fn from_env() -> Result<Self, StateError> {
        let place = crate::host::xdg::folder("KAB_STATE", "XDG_STATE_HOME", ".local/state");
        Ok(Self::at(&place.ok_or(StateError::NoState)?))
    }

    /// Uses the given state folder.
    pub fn at(state: &Path) -> Self {
        Self(state.join("labs"))
    }

    /// Creates and locks a lab's folder, replacing a leftover of the same name.
    ///
    /// Without `name`, the lab gets a random name and belongs to the current run.
    pub fn create(&self, name: Option<&str>) -> Result<LabDir, StateError> {
        let of_a_run = name.is_none();
        let name = match name {
            Some(name) if is_valid_name(name) => name.to_owned(),
            Some(name) => return Err(StateError::BadName(name.to_owned())),
            None => format!("run-{:08x}", rand::random::<u32>()),
        };
        if self.0.to_str().is_none() {
            return Err(StateError::NotUtf8(self.0.clone()));
        }
        let _all = self.lock_all()?;
        let path = self.0.join(&name);
        if path.exists() {
            let found = self.read_entry(&name);
            if found.held {
                return Err(StateError::NameInUse {
                    name,
                    owner: found.record.map(|record| record.owner),
                });
            }
            self.remove(&found)?;
        }
        fs::create_dir(&path).map_err(failed("making", &path))?;
        let lock = File::create(path.join(".lock")).map_err(failed("locking", &path))?;
        lock.lock().map_err(failed("locking", &path))?;
        let dir = LabDir { name, path, of_a_run, _lock: lock };
        dir.write_record(None, BTreeMap::new())?;
        Ok(dir)
    }

    /// Lists all labs, including leftovers, sorted by name.
    pub fn list(&self) -> Result<Vec<LabEntry>, StateError> {
        let entries = match fs::read_dir(&self.0) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(vec![]),
            Err(error) => return Err(failed("reading", &self.0)(error)),
        };
        let mut labs: Vec<_> = entries
            .flatten()
            .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
            .map(|entry| self.read_entry(&entry.file_name().to_string_lossy()))
            .collect();
        labs.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(labs)
    }

    /// Returns the lab or leftover of this name, if there is one. Fails if the name is invalid.
    pub fn find(&self, name: &str) -> Result<Option<LabEntry>, StateError> {
        if !is_valid_name(name) {
            return Err(StateError::BadName(name.to_owned()));
        }
        Ok(self.0.join(name).is_dir().then(|| self.read_entry(name)))
    }

    /// Returns the log file of the lab's [`Keeper`].
    pub fn keeper_log(&self, name: &str) -> PathBuf {
        self.0.join(format!("{name}.log"))
    }

    fn read_entry(&self, name: &str) -> LabEntry {
        let path = self.0.join(name);
        let lock = File::open(path.join(".lock"));
        let held =
            lock.is_ok_and(|lock| matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)));
        let record = fs::read(path.join("lab.json")).ok();
        let record = record.and_then(|record| serde_json::from_slice(&record).ok());
        LabEntry { name: name.to_owned(), path, held, record }
    }
}

impl LabDir {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Records how to reach a cluster that does not run as child processes.
    pub fn record_cluster(&self, server: &str, kubeconfig: &Path) -> Result<(), StateError> {
        self.write_record(Some((server, kubeconfig)), BTreeMap::new())
    }

    /// Records that an external cluster will need cleanup. This must succeed before kab creates
    /// objects there.
    pub fn record_external_cluster(&self, kubeconfig: &Path) -> Result<(), StateError> {
        let record = self.path.join(EXTERNAL_CLUSTER_FILE);
        let text = kubeconfig.as_os_str().as_encoded_bytes();
        fs::write(&record, text).map_err(failed("writing", &record))
    }

    /// Returns the kubeconfig of the external cluster that still needs cleanup.
    pub fn external_cluster(&self) -> Option<PathBuf> {
        read_external_cluster(&self.path)
    }

    /// Records that the external cluster has been cleaned up.
    pub fn clear_external_cluster(&self) {
        let _ = fs::remove_file(self.path.join(EXTERNAL_CLUSTER_FILE));
    }

    /// Records the server PIDs, by name, of a lab without a control plane.
    pub fn record_servers(&self, pids: BTreeMap<String, u32>) -> Result<(), StateError> {
        self.write_record(None, pids)
    }

    /// Records further processes, beside those that `lab.json` has already.
    pub fn add_processes(&self, mut pids: BTreeMap<String, u32>) -> Result<(), StateError> {
        let text = fs::read(self.path.join("lab.json")).unwrap_or_default();
        let Ok(earlier) = serde_json::from_slice::<LabRecord>(&text) else {
            return self.write_record(None, pids);
        };
        pids.extend(earlier.processes.into_iter().map(|(name, process)| (name, process.pid)));
        self.write_record(earlier.server.as_deref().zip(earlier.kubeconfig.as_deref()), pids)
    }

    /// Writes `lab.json`. `access` is the API server URL and the kubeconfig.
    pub(crate) fn write_record(
        &self,
        access: Option<(&str, &Path)>,
        pids: BTreeMap<String, u32>,
    ) -> Result<(), StateError> {
        let record = LabRecord {
            name: self.name.clone(),
            owner: ProcessId::own(),
            of_a_run: self.of_a_run,
            processes: pids
                .into_iter()
                .filter_map(|(name, pid)| Some((name, ProcessId::of(pid)?)))
                .collect(),
            server: access.map(|(server, _)| server.to_owned()),
            kubeconfig: access.map(|(_, kubeconfig)| kubeconfig.to_owned()),
        };
        let path = self.path.join("lab.json");
        let text = serde_json::to_vec_pretty(&record)
            .map_err(|error| failed("writing", &path)(error.into()))?;
        kab_evidence::folder::replace(&path, &text)
            .map_err(|error| failed("writing", &path)(io::Error::other(error)))
    }
}

impl Drop for LabDir {
    fn drop(&mut self) {
        if let Some(kubeconfig) = self.external_cluster() {
            let cluster = kubeconfig.display();
            tracing::info!(%cluster, "objects of kab remain in a cluster; run `kab clean` to delete them");
            return;
        }
        if let Err(error) = remove_lab(&self.path) {
            tracing::warn!(%error, "cannot delete the folder of a test cluster; run `kab clean` to delete it");
        }
    }
}

/// Reads the recorded path as bytes, because it may not be UTF-8.
fn read_external_cluster(lab: &Path) -> Option<PathBuf> {
    fs::read(lab.join(EXTERNAL_CLUSTER_FILE)).ok().map(|path| OsString::from_vec(path).into())
}

fn is_valid_name(name: &str) -> bool {
    let plain = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit();
    (1..=40).contains(&name.len())
        && name.bytes().all(|b| plain(b) || b == b'-')
        && name.bytes().next().is_some_and(plain)
}

fn remove_folder(path: &Path) -> Result<(), StateError> {
    disk::unmount_all(path).map_err(failed("unmounting the disks in", path))?;
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(failed("removing", path)(error))
        }
        _ => Ok(()),
    }
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> StateError {
    let path = path.to_owned();
    move |source| StateError::Io { action, path, source }
}

#[cfg(test)]
mod tests;
