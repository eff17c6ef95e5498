//! Finds, downloads or builds the third-party binaries ("assets") that a lab runs.
//!
//! [`Finder`] resolves the control plane, [`ServerFinder`] resolves PostgreSQL and NATS, and
//! [`GoProgram`] the others. Each describes its program to the one search in `search.rs`.

mod apiextensions;
mod build;
mod cache;
mod download;
mod error;
mod file_info;
mod finder;
mod go_program;
mod min_version;
mod mirrors;
mod pins;
mod postgres;
mod probe;
mod release_file;
mod search;
mod server_finder;
#[cfg(test)]
mod with_downloads;

use std::fmt;
use std::path::PathBuf;

use kab_evidence::record::AssetRecord;

pub use crate::host::xdg::default_cache;
pub use build::BuildError;
pub use download::RetryPolicy;
pub use error::AssetError;
pub use finder::Finder;
pub use go_program::GoProgram;
pub use min_version::Feature;
pub use mirrors::Mirrors;
pub use pins::{NATS_VERSION, RELEASES, Release};
pub use postgres::{POSTGRES_VERSION, PostgresPrograms};
pub use probe::{Unusable, is_executable, on_path};
pub use server_finder::{ServerFinder, ServerPrograms};

/// A binary that is neither installed nor cached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Missing {
    pub name: &'static str,
    /// False if kab can only build it.
    pub has_download: bool,
}

/// A component of the control plane.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Component {
    Etcd,
    Apiserver,
    ControllerManager,
}

impl Component {
    /// Returns the name of its binary.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Apiserver => "kube-apiserver",
            Self::ControllerManager => "kube-controller-manager",
        }
    }

    /// Looks up a component by the name of its binary.
    pub fn named(name: &str) -> Option<Self> {
        [Self::Etcd, Self::Apiserver, Self::ControllerManager]
            .into_iter()
            .find(|component| component.name() == name)
    }
}

impl fmt::Display for Component {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A binary that was found and checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Asset {
    /// The component or server that it provides.
    pub name: String,
    pub program: PathBuf,
    /// The subcommand, such as `["etcd"]`, if the binary contains several components.
    pub leading_args: Vec<String>,
    /// The version that it reports, such as `v1.36.3`.
    pub version: String,
    /// Where it came from, such as `found on PATH`.
    pub origin: String,
    /// SHA-256 of the file, in hex.
    pub sha256: String,
}

impl From<&Asset> for AssetRecord {
    fn from(asset: &Asset) -> Self {
        Self {
            name: asset.name.clone(),
            origin: asset.origin.clone(),
            sha256: asset.sha256.clone(),
            path: asset.program.clone(),
        }
    }
}

/// The binaries of a control plane.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assets {
    pub etcd: Asset,
    pub apiserver: Asset,
    /// Present only if requested.
    pub controller_manager: Option<Asset>,
}

impl Assets {
    pub fn all(&self) -> impl Iterator<Item = &Asset> {
        [&self.etcd, &self.apiserver].into_iter().chain(&self.controller_manager)
    }
}
