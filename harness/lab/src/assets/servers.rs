//! Resolves PostgreSQL and nats-server, which always start together.

use super::go_program::GoProgram;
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
            nats: GoProgram::nats().find(self, progress)?,
        })
    }
}
