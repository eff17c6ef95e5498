//! Backups of etcd, and the way back: a copy of its folder, like the snapshot of a volume, and a snapshot by
//! etcd itself. Only that one can get new revisions: the database of a copied folder lacks the last writes,
//! which are still in the log beside it.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use async_recursion::async_recursion as boxed;
use tokio::task::block_in_place;

use super::{LabError, Local};
use crate::assets::Component;
use crate::folders::{self, copy_folder, remove};
use crate::process::{ChildSpec, Supervisor};

/// What a restored member must know of its cluster.
const KEPT: [&str; 3] = ["--name=", "--initial-cluster=", "--initial-advertise-peer-urls="];

/// By how much revisions are raised: more than can have been written since the backup.
const BUMP: &str = "1000000000";

impl Local {
    /// Makes both backups of the only etcd member, which is paused while its folder is copied.
    ///
    /// # Errors
    /// If etcd does not hand out its data, or the files cannot be copied.
    #[boxed]
    pub async fn back_up(&self) -> Result<(), LabError> {
        self.snapshot(&self.etcd_snapshot()).await?;
        let (data, copy) = (self.etcd_data(), self.etcd_copy());
        let copied = block_in_place(|| match self.child(Component::Etcd) {
            Some(etcd) => folders::snapshot(&etcd, data, &copy),
            None => folders::replace(data, &copy),
        });
        copied.map_err(|source| LabError::Io { action: "copying etcd's data", path: copy, source })
    }

    /// Puts the copy in the place of etcd's data, while the API servers keep running, and waits
    /// until etcd is ready. With `etcdutl`, it takes the snapshot instead and gives the data new revisions.
    ///
    /// # Errors
    /// If there is no copy, or etcd does not start with it.
    #[boxed]
    pub async fn restore(
        &self,
        supervisor: &Supervisor,
        etcdutl: Option<&Path>,
    ) -> Result<(), LabError> {
        let (data, copy) = (self.etcd_data().to_owned(), self.etcd_copy());
        let replace = || {
            // First, so that the data stay if there is no copy.
            fs::metadata(&copy)?;
            remove(&data)?;
            match etcdutl {
                Some(etcdutl) => self.bump(etcdutl, supervisor),
                None => copy_folder(&copy, &data),
            }
        };
        self.restart_after(Component::Etcd.name(), supervisor, &|| {
            replace().map_err(|source| LabError::Io {
                action: "restoring etcd's data",
                path: copy.clone(),
                source,
            })
        })
        .await
        .map(drop)
    }

    /// Makes etcd's data of the snapshot with `etcdutl`, as its manual says for Kubernetes.
    fn bump(&self, etcdutl: &Path, supervisor: &Supervisor) -> io::Result<()> {
        let line = self.conditions().command_lines.get(Component::Etcd.name());
        let is_kept = |flag: &&String| KEPT.iter().any(|name| flag.starts_with(name));
        let kept = line.into_iter().flatten().filter(is_kept).cloned();
        let restore = ChildSpec::new("etcdutl", etcdutl, self.logs.join("etcdutl.log"))
            .args(["snapshot", "restore"])
            .args([self.etcd_snapshot()])
            .args(["--mark-compacted", "--bump-revision", BUMP])
            .args(["--data-dir".into(), self.etcd_data().to_owned()])
            .args(kept)
            .unannounced();
        let child = supervisor.spawn(restore).map_err(io::Error::other)?;
        loop {
            let Some(ended) = child.wait_blocking(Duration::MAX) else { continue };
            return match ended.success() {
                true => Ok(()),
                false => Err(io::Error::other(format!("{ended}: {}", ended.log_tail.join(" | ")))),
            };
        }
    }

    fn etcd_copy(&self) -> PathBuf {
        self.etcd_data().with_extension("backup")
    }

    fn etcd_snapshot(&self) -> PathBuf {
        self.etcd_data().with_extension("snapshot")
    }
}
