//! A file lock that keeps two kab processes from writing to the same run folder.

use std::fs::{File, TryLockError};
use std::path::Path;

use crate::folder::{FolderError, RunFolder, io_error};

/// Exclusive write access to a run folder. The kernel releases it on drop, or if the process dies.
#[derive(Debug)]
pub struct RunLock(#[expect(dead_code, reason = "held, not read")] File);

impl RunLock {
    /// Locks `folder` without waiting.
    ///
    /// # Errors
    /// If another process holds the lock, or the file system cannot lock.
    pub fn take(folder: &RunFolder) -> Result<Self, FolderError> {
        Self::take_at(folder.path())
    }

    pub(crate) fn take_at(folder: &Path) -> Result<Self, FolderError> {
        let path = folder.join(".lock");
        let file = File::options().create(true).append(true).open(&path);
        let file = file.map_err(io_error("opening", &path))?;
        match file.try_lock() {
            Ok(()) => Ok(Self(file)),
            Err(TryLockError::WouldBlock) => Err(FolderError::Busy(folder.to_owned())),
            Err(TryLockError::Error(error)) => Err(io_error("locking", &path)(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_is_exclusive_until_dropped() {
        let dir = tempfile::tempdir().unwrap();
        let folder = RunFolder::create(dir.path()).unwrap();
        let held = RunLock::take(&folder).unwrap();
        let error = RunLock::take(&folder).unwrap_err();
        assert!(matches!(&error, FolderError::Busy(_)), "{error}");
        drop(held);
        RunLock::take(&folder).unwrap();
    }
}
