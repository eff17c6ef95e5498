//! Writes configuration and credential files atomically, readable only by their owner.

use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use serde::Serialize;

use super::DeployError;

/// Like [`write_atomic`], with the path in the error.
pub(crate) fn write_private(path: &Path, content: &[u8]) -> Result<(), DeployError> {
    let written = write_atomic(path, content);
    written.map_err(|source| DeployError::File { action: "writing", path: path.to_owned(), source })
}

/// Writes a file that only its owner can read, and creates its directory.
/// The write is atomic, because concurrent loads write and read the same kubeconfig.
pub(crate) fn write_atomic(path: &Path, content: &[u8]) -> std::io::Result<()> {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }
    let mut options = std::fs::OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    let new = path.with_added_extension(format!("new{}", NEXT.fetch_add(1, Relaxed)));
    options.open(&new)?.write_all(content)?;
    std::fs::rename(&new, path)
}

/// Writes `value` as JSON to a file that only its owner may read.
pub fn write_json<T: Serialize>(path: &Path, value: &T) -> Result<(), DeployError> {
    let text = serde_json::to_vec_pretty(value).map_err(|e| DeployError::File {
        action: "writing",
        path: path.to_owned(),
        source: e.into(),
    })?;
    write_private(path, &text)
}
