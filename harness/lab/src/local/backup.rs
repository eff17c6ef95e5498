//! Backs up and restores a single-member etcd.
//!
//! A backup has two forms: a copy of the data folder, like a volume snapshot, and an etcd snapshot.
//! Bumping revisions needs the etcd snapshot, because the copy's latest writes are only in its
//! write-ahead log.

use std::path::{Path, PathBuf};
use std::{fs, io};

use async_recursion::async_recursion as boxed;
use tokio::task::block_in_place;

use crate::assets::Component;
use crate::etcd::Restore;
use crate::host::folders::{self, copy_folder, remove};
use crate::local::{LabError, Local};
use crate::process::Supervisor;

impl Local {
    /// Creates both forms of backup. etcd is paused while its folder is copied.
    #[boxed]
    pub async fn back_up(&self) -> Result<(), LabError> {
        self.etcd.snapshot(&self.etcd_snapshot()).await?;
        let (data, copy) = (self.etcd_data(), self.etcd_copy());
        let copied = block_in_place(|| match self.child(Component::Etcd) {
            Some(etcd) => folders::snapshot(&etcd, data, &copy),
            None => folders::replace(data, &copy),
        });
        copied.map_err(|source| LabError::Io { action: "copying etcd's data", path: copy, source })
    }

    /// Restarts etcd from the copied folder, while the API servers keep running.
    ///
    /// With `etcdutl`, it restores the snapshot instead, and bumps the revisions.
    #[boxed]
    pub async fn restore(
        &self,
        supervisor: &Supervisor,
        etcdutl: Option<&Path>,
    ) -> Result<(), LabError> {
        let (data, copy) = (self.etcd_data().to_owned(), self.etcd_copy());
        let replace = || {
            // Check that a backup exists before deleting the data.
            fs::metadata(&copy)?;
            remove(&data)?;
            match etcdutl {
                Some(etcdutl) => self.restore_snapshot(etcdutl, supervisor),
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

    fn restore_snapshot(&self, etcdutl: &Path, supervisor: &Supervisor) -> io::Result<()> {
        let line = self.conditions().command_lines.get(Component::Etcd.name());
        let command_line = line.map(Vec::as_slice).unwrap_or_default();
        Restore { etcdutl, snapshot: &self.etcd_snapshot(), command_line, logs: &self.logs }
            .write_to(self.etcd_data(), supervisor)
    }

    fn etcd_copy(&self) -> PathBuf {
        self.etcd_data().with_extension("backup")
    }

    fn etcd_snapshot(&self) -> PathBuf {
        self.etcd_data().with_extension("snapshot")
    }
}
