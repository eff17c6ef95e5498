//! The error type of all searches for binaries.

use std::io;
use std::path::PathBuf;

use kab_evidence::error::with_causes;

use super::build::BuildError;
use super::probe::Unusable;
use super::release_file::InstallError;

/// kab has no usable binary of a program.
#[derive(Debug, thiserror::Error)]
pub enum AssetError {
    #[error("cannot use {} ({setting}) as {name}: {source}", path.display())]
    Given {
        name: &'static str,
        /// The flag or variable that names the binary.
        setting: &'static str,
        path: PathBuf,
        source: Unusable,
    },
    #[error("no cache folder: set KAB_CACHE to a folder (neither it nor HOME is set)")]
    NoCache,
    #[error(
        "cannot use the cache {}: {source}; set KAB_CACHE to a writable folder with 500 MB free",
        folder.display()
    )]
    Cache { folder: PathBuf, source: io::Error },
    #[error("{}\nDo one of these:\n  - {}.", failures(name, download, build.as_deref()), remedies.join(";\n  - "))]
    Unavailable {
        name: &'static str,
        #[source]
        download: InstallError,
        /// `None` if kab cannot build this program.
        build: Option<Box<BuildError>>,
        remedies: Vec<String>,
    },
}

fn failures(name: &str, download: &InstallError, build: Option<&BuildError>) -> String {
    let download = with_causes(&**download);
    match build.map(|error| with_causes(error)) {
        Some(build) => {
            format!(
                "cannot find, download, or build {name}.\n  download: {download}\n  build: {build}"
            )
        }
        None => format!("cannot find or download {name}: {download}."),
    }
}
