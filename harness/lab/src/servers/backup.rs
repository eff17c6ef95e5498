//! Backs up and restores PostgreSQL and NATS by copying their data folders, like volume snapshots.

use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use tokio::task::block_in_place;

use super::error::failed;
use super::{Servers, ServersError};
use crate::host::folders;
use crate::process::Supervisor;

impl Servers {
    /// Copies the data of PostgreSQL, and then of NATS. In this order, the copy of the stream has
    /// every message that the copy of the outbox marks as published.
    ///
    /// # Errors
    /// If kab did not start both as processes, or cannot copy their files.
    pub fn back_up(&self) -> Result<(), ServersError> {
        let (postgres, nats) = self.postgres().zip(self.nats()).ok_or(ServersError::NoProcess)?;
        postgres.copy_to(&backup_of(postgres.data()))?;
        block_in_place(|| folders::snapshot(&nats.child(), nats.data(), &backup_of(nats.data())))
            .map_err(failed("copying", nats.data()))
    }

    /// Stops both servers, replaces their data with the last backup, and waits until they are ready.
    ///
    /// # Errors
    /// If there is no backup, or a server does not become ready.
    #[boxed]
    pub async fn restore(&self, supervisor: &Supervisor) -> Result<(), ServersError> {
        let (postgres, nats) = self.postgres().zip(self.nats()).ok_or(ServersError::NoProcess)?;
        postgres.stop_now().await;
        nats.stop_now().await;
        for data in [postgres.data(), nats.data()] {
            block_in_place(|| folders::replace(&backup_of(data), data))
                .map_err(failed("restoring", data))?;
        }
        nats.restart(supervisor).await?;
        postgres.recover(supervisor).await
    }
}

fn backup_of(data: &Path) -> PathBuf {
    data.with_extension("backup")
}
