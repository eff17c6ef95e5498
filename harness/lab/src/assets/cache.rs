//! The on-disk cache of downloaded and built binaries, shared by concurrent kab processes.
//!
//! ```text
//! CACHE/assets/v1/kubernetes-v1.36.3+etcd-v3.6.8-linux-amd64/
//!   .lock          held by the process that writes to the folder
//!   PROGRAM        added atomically, by renaming
//!   PROGRAM.json   digest and origin; PROGRAM is invalid without it
//!   .work-*        work in progress; the next writer removes leftovers
//! ```

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::file_info::{FileInfoCache, readable_temp_file};
use super::pins::Release;
use crate::host::ARCH;
use crate::progress::Progress;

/// The cache folder for one set of versions and this CPU architecture.
#[derive(Debug, Clone)]
pub(super) struct Cache {
    folder: PathBuf,
    file_info: FileInfoCache,
}

/// The metadata file next to a cached binary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Provenance {
    /// In hex.
    pub sha256: String,
    /// For example, `built from controlplane/ with go1.26.8`.
    pub origin: String,
}

/// Exclusive write access to a cache folder, released on drop.
#[derive(Debug)]
pub(super) struct CacheWriter<'a> {
    pub cache: &'a Cache,
    _lock: File,
}

impl Cache {
    pub(super) fn new(root: &Path, release: Release) -> Self {
        Self::of(root, &format!("kubernetes-{}+etcd-{}", release.kubernetes, release.etcd))
    }

    /// Selects the folder by name, such as `postgres-18.6.0`.
    pub(super) fn of(root: &Path, versions: &str) -> Self {
        let folder = root.join("assets/v1").join(format!("{versions}-linux-{ARCH}"));
        Self { folder, file_info: FileInfoCache::new(root) }
    }

    /// Keeps the digests and versions of binaries below another root.
    pub(super) fn with_file_info_in(self, root: &Path) -> Self {
        Self { file_info: FileInfoCache::new(root), ..self }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the saved digests and versions of binaries.
    pub(super) const fn file_info(&self) -> &FileInfoCache {
        &self.file_info
    }

    /// Returns the binary `name` if it is cached and still matches its digest.
    pub(super) fn get(&self, name: &str, progress: &dyn Progress) -> Option<(PathBuf, Provenance)> {
        let program = self.folder.join(name);
        let provenance = fs::read(self.provenance_file(name)).ok();
        let provenance: Provenance =
            provenance.and_then(|text| serde_json::from_slice(&text).ok())?;
        match self.file_info.sha256(&program) {
            Ok(found) if found == provenance.sha256 => Some((program, provenance)),
            Ok(_) => {
                progress.status(&format!(
                    "{} in the cache is damaged (its digest changed); kab replaces it",
                    program.display()
                ));
                None
            }
            Err(_) => None,
        }
    }

    /// Locks the folder for writing. Blocks while another process holds the lock.
    pub(super) fn lock_for_writing(&self, progress: &dyn Progress) -> io::Result<CacheWriter<'_>> {
        fs::create_dir_all(&self.folder)?;
        let lock = File::create(self.folder.join(".lock"))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                progress.status("another kab process is getting the same binaries; waiting for it");
                lock.lock()?;
            }
            Err(TryLockError::Error(error)) => return Err(error),
        }
        // We hold the lock, so these folders belong to a process that has exited.
        for entry in fs::read_dir(&self.folder)?.flatten() {
            if entry.file_name().to_string_lossy().starts_with(".work-") {
                fs::remove_dir_all(entry.path())?;
            }
        }
        Ok(CacheWriter { cache: self, _lock: lock })
    }

    fn provenance_file(&self, name: &str) -> PathBuf {
        self.folder.join(format!("{name}.json"))
    }
}

impl CacheWriter<'_> {
    /// Creates a temporary folder for building or unpacking.
    pub(super) fn work_dir(&self) -> io::Result<tempfile::TempDir> {
        tempfile::Builder::new().prefix(".work-").tempdir_in(&self.cache.folder)
    }

    /// Returns the path for a download in progress. It survives interruptions, to allow resuming.
    pub(super) fn partial(&self, sha256: &str) -> PathBuf {
        self.cache.folder.join(format!(".partial-{sha256}"))
    }

    /// Moves a complete, tested executable into the cache as `name`.
    pub(super) fn put(
        &self,
        name: &str,
        staged: &Path,
        origin: String,
    ) -> io::Result<(PathBuf, Provenance)> {
        let program = self.cache.folder.join(name);
        File::open(staged)?.sync_all()?;
        // Invalidate the old binary before replacing it.
        remove_if_exists(&self.cache.provenance_file(name))?;
        fs::rename(staged, &program)?;
        let provenance = Provenance { sha256: self.cache.file_info.sha256(&program)?, origin };
        let mut file = readable_temp_file(&self.cache.folder)?;
        serde_json::to_writer_pretty(&mut file, &provenance)?;
        file.as_file().sync_all()?;
        file.persist(self.cache.provenance_file(name))?;
        Ok((program, provenance))
    }
}

fn remove_if_exists(file: &Path) -> io::Result<()> {
    match fs::remove_file(file) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::progress::{Collected, Silent};

    fn put(cache: &Cache, content: &str) -> PathBuf {
        let writer = cache.lock_for_writing(&Silent).unwrap();
        let staged = writer.work_dir().unwrap().keep().join("made");
        fs::write(&staged, content).unwrap();
        writer.put("program", &staged, "made in a test".into()).unwrap().0
    }

    #[test]
    fn returns_cached_binary_unless_damaged() {
        let root = tempfile::tempdir().unwrap();
        let cache = Cache::new(root.path(), Release::DEFAULT);
        assert!(cache.get("program", &Silent).is_none());
        let program = put(&cache, "whole");
        let (got, provenance) = cache.get("program", &Silent).unwrap();
        assert_eq!((got, provenance.origin.as_str()), (program.clone(), "made in a test"));

        fs::write(&program, "hole").unwrap();
        let progress = Collected::default();
        assert!(cache.get("program", &progress).is_none());
        assert!(progress.messages()[0].contains("damaged"), "{:?}", progress.messages());

        put(&cache, "whole again");
        assert!(cache.get("program", &Silent).is_some());
        fs::remove_file(cache.provenance_file("program")).unwrap();
        assert!(cache.get("program", &Silent).is_none(), "a program without its digest");
    }

    #[test]
    fn copied_cache_stays_valid() {
        let (root, copy) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let (cache, copied) =
            (Cache::new(root.path(), Release::DEFAULT), Cache::new(copy.path(), Release::DEFAULT));
        put(&cache, "whole");
        fs::create_dir_all(&copied.folder).unwrap();
        for name in ["program", "program.json"] {
            fs::copy(cache.folder.join(name), copied.folder.join(name)).unwrap();
        }
        assert!(copied.get("program", &Silent).is_some());
    }

    #[test]
    fn locking_removes_stale_work_dirs() {
        let root = tempfile::tempdir().unwrap();
        let cache = Cache::new(root.path(), Release::DEFAULT);
        let left = cache.lock_for_writing(&Silent).unwrap().work_dir().unwrap().keep();
        fs::write(left.join("controlplane"), "half").unwrap();
        let _filling = cache.lock_for_writing(&Silent).unwrap();
        assert!(!left.exists());
    }
}
