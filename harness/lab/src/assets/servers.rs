//! Resolves the binaries of PostgreSQL, nats-server and kine.
//!
//! The order is: environment variables, `PATH`, the cache, and finally a download (PostgreSQL) or a
//! build with Go.

use super::go_server::{KINE, NATS};
use super::server_finder::{PostgresPrograms, ServerError, ServerFinder};
use super::{Asset, postgres};
use crate::progress::Progress;

/// The binaries of the conventional system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerPrograms {
    /// `None` if the run uses an external PostgreSQL.
    pub postgres: Option<PostgresPrograms>,
    pub nats: Asset,
}

impl ServerFinder {
    /// Resolves nats-server, and also PostgreSQL if `postgres` is true. Blocks the thread.
    pub fn find(
        &self,
        postgres: bool,
        progress: &dyn Progress,
    ) -> Result<ServerPrograms, ServerError> {
        Ok(ServerPrograms {
            postgres: postgres.then(|| postgres::find(self, progress)).transpose()?,
            nats: NATS.find(self, progress)?,
        })
    }

    /// Resolves kine, which serves etcd's API on top of another database. Blocks the thread.
    pub fn find_kine(&self, progress: &dyn Progress) -> Result<Asset, ServerError> {
        KINE.find(self, progress)
    }
}
