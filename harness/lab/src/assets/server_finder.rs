//! The settings for finding the binaries outside the control plane.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

use super::mirrors::Mirrors;
use super::postgres::{self, PostgresPrograms};
use super::{Asset, AssetError, GoProgram, default_cache};
use crate::process::Account;
use crate::progress::Progress;

/// Settings for finding the server binaries.
#[derive(Debug, Clone)]
pub struct ServerFinder {
    /// `$KAB_POSTGRES_BIN`: the folder with `initdb` and `postgres`.
    pub postgres_bin: Option<PathBuf>,
    /// The user's own binaries, keyed by variable: `KAB_NATS_SERVER`, `KAB_KINE`.
    pub given: BTreeMap<&'static str, PathBuf>,
    /// Folders in `PATH` format. Also used to find Go.
    pub search_path: OsString,
    /// The root folder for downloaded and built binaries.
    pub cache: PathBuf,
    /// The base URLs for downloads.
    pub mirrors: Mirrors,
    /// The user that runs PostgreSQL. `None` means kab's own user.
    pub account: Option<Account>,
}

/// The binaries of the conventional system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerPrograms {
    /// `None` if the run uses an external PostgreSQL.
    pub postgres: Option<PostgresPrograms>,
    pub nats: Asset,
}

impl ServerFinder {
    /// Reads the settings from the environment. Fails if no cache folder is configured.
    pub fn from_env() -> Result<Self, AssetError> {
        let set = |name| std::env::var_os(name).filter(|value| !value.is_empty());
        Ok(Self {
            postgres_bin: set("KAB_POSTGRES_BIN").map(PathBuf::from),
            given: ["KAB_NATS_SERVER", "KAB_KINE"]
                .into_iter()
                .filter_map(|name| Some((name, PathBuf::from(set(name)?))))
                .collect(),
            search_path: set("PATH").unwrap_or_default(),
            cache: default_cache().ok_or(AssetError::NoCache)?,
            mirrors: Mirrors::from_env(),
            account: Account::unprivileged(),
        })
    }

    /// Resolves nats-server, and also PostgreSQL if `postgres` is true. Blocks the thread.
    pub fn find(
        &self,
        postgres: bool,
        progress: &dyn Progress,
    ) -> Result<ServerPrograms, AssetError> {
        Ok(ServerPrograms {
            postgres: postgres.then(|| postgres::find(self, progress)).transpose()?,
            nats: GoProgram::nats().find(self, progress)?,
        })
    }
}
