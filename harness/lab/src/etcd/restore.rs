//! Turns a snapshot into a data folder with `etcdutl`.

use std::io;
use std::path::Path;

use crate::process::{ChildSpec, Supervisor};

/// The etcd flags that `etcdutl` needs to restore the cluster membership.
const MEMBERSHIP_FLAGS: [&str; 3] =
    ["--name=", "--initial-cluster=", "--initial-advertise-peer-urls="];

/// Exceeds any number of writes since the backup.
const REVISION_BUMP: &str = "1000000000";

/// A restore with a revision bump, as etcd's manual recommends for Kubernetes.
pub(crate) struct Restore<'a> {
    pub etcdutl: &'a Path,
    pub snapshot: &'a Path,
    /// The flags of the member that gets the data.
    pub command_line: &'a [String],
    pub logs: &'a Path,
}

impl Restore<'_> {
    /// Creates the folder `data`. Blocks the thread.
    pub(crate) fn write_to(&self, data: &Path, supervisor: &Supervisor) -> io::Result<()> {
        let is_kept = |flag: &&String| MEMBERSHIP_FLAGS.iter().any(|name| flag.starts_with(name));
        let restore = ChildSpec::new("etcdutl", self.etcdutl, self.logs.join("etcdutl.log"))
            .args(["snapshot", "restore"])
            .args([self.snapshot])
            .args(["--mark-compacted", "--bump-revision", REVISION_BUMP])
            .args([Path::new("--data-dir"), data])
            .args(self.command_line.iter().filter(is_kept))
            .unannounced();
        let ended = supervisor.spawn(restore).map_err(io::Error::other)?.wait();
        if ended.success() {
            return Ok(());
        }
        Err(io::Error::other(format!("{ended}: {}", ended.log_tail.join(" | "))))
    }
}
