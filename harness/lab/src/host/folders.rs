//! Copies and replaces data folders, for the backup and restore of etcd, PostgreSQL and NATS.

use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;
use std::{fs, io};

use crate::process::Child;

/// Replaces `to` with a copy of `from` while `server` is paused, like the snapshot of a volume.
pub(crate) fn snapshot(server: &Child, from: &Path, to: &Path) -> io::Result<()> {
    server.pause();
    let copied = replace(from, to);
    server.resume();
    copied
}

/// Deletes the folder `to`, and copies `from` to its place.
pub(crate) fn replace(from: &Path, to: &Path) -> io::Result<()> {
    remove(to).and_then(|()| copy_folder(from, to))
}

/// Removes a folder recursively, if it exists.
pub(crate) fn remove(folder: &Path) -> io::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Copies recursively. Preserves owners and permissions, which PostgreSQL checks.
pub(crate) fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    let original = fs::metadata(from)?;
    if original.is_dir() {
        fs::create_dir(to)?;
        fs::set_permissions(to, original.permissions())?;
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            copy_folder(&entry.path(), &to.join(entry.file_name()))?;
        }
    } else {
        fs::copy(from, to)?;
    }
    chown(to, Some(original.uid()), None)
}
