//! Caches the digest and version of each binary until the file changes.
//!
//! Hashing a 122 MB binary and querying its version takes longer than starting it. Entries are
//! keyed by path, and validated by device, inode, size, mtime and ctime. The kernel updates ctime
//! on every change and programs cannot reset it, so a modified file is always hashed again.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::digest::{hash, hex};

/// A folder with one JSON entry per binary.
#[derive(Debug, Clone)]
pub(super) struct FileInfoCache(PathBuf);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Stamp {
    device: u64,
    inode: u64,
    size: u64,
    modified: (i64, i64),
    changed: (i64, i64),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Entry {
    path: PathBuf,
    stamp: Stamp,
    sha256: String,
    /// Keyed by component, because one binary can contain several.
    versions: BTreeMap<String, String>,
}

impl FileInfoCache {
    pub(super) fn new(cache: &Path) -> Self {
        Self(cache.join("known/v1"))
    }

    /// Returns the SHA-256 of `file` in hex.
    pub(super) fn sha256(&self, file: &Path) -> io::Result<String> {
        Ok(self.entry(file)?.sha256)
    }

    /// Returns the version of `component` in `file`. Calls `probe` only on a cache miss.
    pub(super) fn version<E>(
        &self,
        file: &Path,
        component: &str,
        probe: impl FnOnce() -> Result<String, E>,
    ) -> Result<String, E> {
        let entry = self.entry(file).ok();
        if let Some(cached) = entry.as_ref().and_then(|entry| entry.versions.get(component)) {
            return Ok(cached.clone());
        }
        let version = probe()?;
        if let Some(mut entry) = entry {
            entry.versions.insert(component.to_owned(), version.clone());
            self.save(&entry);
        }
        Ok(version)
    }

    fn entry(&self, file: &Path) -> io::Result<Entry> {
        let stamp = stamp(file)?;
        let cached = fs::read(self.entry_path(file)).ok();
        let cached = cached.and_then(|text| serde_json::from_slice::<Entry>(&text).ok());
        if let Some(cached) = cached.filter(|cached| cached.path == file && cached.stamp == stamp) {
            return Ok(cached);
        }
        let entry = Entry {
            path: file.to_owned(),
            sha256: hash(File::open(file)?)?,
            stamp: stamp.clone(),
            versions: BTreeMap::new(),
        };
        // Do not cache the digest of a file that changed while it was read.
        if self::stamp(file)? == stamp {
            self.save(&entry);
        }
        Ok(entry)
    }

    /// Saves an entry. Failures are only logged, because the cache is optional.
    fn save(&self, entry: &Entry) {
        let save = || -> io::Result<()> {
            fs::create_dir_all(&self.0)?;
            let mut file = readable_temp_file(&self.0)?;
            serde_json::to_writer(&mut file, entry)?;
            file.persist(self.entry_path(&entry.path))?;
            Ok(())
        };
        if let Err(error) = save() {
            tracing::debug!(%error, "cannot save the result");
        }
    }

    fn entry_path(&self, file: &Path) -> PathBuf {
        let name = hex(&Sha256::digest(file.as_os_str().as_encoded_bytes()));
        self.0.join(format!("{name}.json"))
    }
}

/// Creates a temporary file that other users can read, so that they can use or copy the cache.
pub(super) fn readable_temp_file(folder: &Path) -> io::Result<tempfile::NamedTempFile> {
    tempfile::Builder::new().permissions(fs::Permissions::from_mode(0o644)).tempfile_in(folder)
}

fn stamp(file: &Path) -> io::Result<Stamp> {
    let found = fs::metadata(file)?;
    Ok(Stamp {
        device: found.dev(),
        inode: found.ino(),
        size: found.size(),
        modified: (found.mtime(), found.mtime_nsec()),
        changed: (found.ctime(), found.ctime_nsec()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_change_invalidates_entry() {
        let dir = tempfile::tempdir().unwrap();
        let (file_info, file) = (FileInfoCache::new(dir.path()), dir.path().join("program"));
        fs::write(&file, "abc").unwrap();
        // FIPS 180-2, appendix B.1.
        let abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(file_info.sha256(&file).unwrap(), abc);
        let probe = |response: &str| {
            file_info.version(&file, "etcd", || Ok::<_, ()>(response.to_owned())).unwrap()
        };
        assert_eq!(probe("v1"), "v1");
        assert_eq!(probe("v2"), "v1", "asked again for nothing");

        // With the same size and mtime, only ctime reveals the change.
        let before = fs::metadata(&file).unwrap().modified().unwrap();
        fs::write(&file, "abd").unwrap();
        File::options().write(true).open(&file).unwrap().set_modified(before).unwrap();
        assert_ne!(file_info.sha256(&file).unwrap(), abc);
        assert_eq!(probe("v2"), "v2");
    }

    #[test]
    fn uses_cached_entry_unless_corrupt() {
        let dir = tempfile::tempdir().unwrap();
        let (file_info, file) = (FileInfoCache::new(dir.path()), dir.path().join("program"));
        fs::write(&file, "abc").unwrap();
        file_info.sha256(&file).unwrap();
        let entry_path = file_info.entry_path(&file);
        let mut entry: Entry = serde_json::from_slice(&fs::read(&entry_path).unwrap()).unwrap();
        entry.sha256 = "remembered".into();
        fs::write(&entry_path, serde_json::to_vec(&entry).unwrap()).unwrap();
        assert_eq!(file_info.sha256(&file).unwrap(), "remembered");
        fs::write(&entry_path, "{ half an ent").unwrap();
        assert_ne!(file_info.sha256(&file).unwrap(), "remembered");
    }
}
