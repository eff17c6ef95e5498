//! The settings and errors shared by the searches for all binaries outside the control plane.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;

use super::build::BuildError;
use super::default_cache;
use super::mirrors::Mirrors;
use super::{Asset, AssetError};
use crate::process::Account;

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

/// The binaries of one PostgreSQL installation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PostgresPrograms {
    pub postgres: Asset,
    pub initdb: PathBuf,
}

/// An error from resolving a server binary.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    #[error(transparent)]
    Cache(#[from] AssetError),
    #[error("cannot use {} ({variable}): {reason}", path.display())]
    Given { variable: &'static str, path: PathBuf, reason: String },
    #[error(
        "cannot find or download PostgreSQL 15 or later: {reason}.\nDo one of these:\n  - install \
         PostgreSQL, so that `postgres` and `initdb` are on PATH;\n  - set KAB_POSTGRES_BIN to the \
         folder that contains them;\n  - set KAB_POSTGRES_URL to a server that kab can use: \
         postgres://user:password@host/db;\n  - with docker or podman, run it in a container: \
         `--servers containers`."
    )]
    NoPostgres { reason: String },
    #[error(
        "cannot find, download, or build {name}.\n  download: {download}\n  build: {build}\nDo one \
         of these:\n  - {}.",
        remedies.join(";\n  - ")
    )]
    Unavailable {
        name: &'static str,
        download: String,
        build: Box<BuildError>,
        remedies: Vec<String>,
    },
    #[error(
        "cannot use the cache {}: {source}; set KAB_CACHE to a folder with 200 MB free", cache.display())]
    Unwritable { cache: PathBuf, source: io::Error },
}

impl ServerFinder {
    /// Reads the settings from the environment. Fails if no cache folder is configured.
    pub fn from_env() -> Result<Self, ServerError> {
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
}
