//! Small in-memory disks (`tmpfs`), so that a scenario can fill a database's disk safely.
//!
//! They are mounted below the lab's folder. Cleanup unmounts them first, even after a crash.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use rustix::io::Errno;
use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};

use crate::cgroup;

/// The subfolder with the mount points.
const FOLDER: &str = "disks";

/// The file that occupies the free space.
const BALLAST: &str = "ballast";

/// A disk could not be mounted.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot mount a separate disk for a store at {}: {source}. The scenario sets `cluster.disk`, \
     which needs root; run kab as root, or remove the field", path.display()
)]
pub struct DiskError {
    path: PathBuf,
    source: io::Error,
}

/// A mounted disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Disk(PathBuf);

impl Disk {
    /// Mounts a disk of `bytes` bytes below `folder`.
    ///
    /// # Errors
    /// Fails without root, or if the disk would exceed half of the free memory.
    pub fn make(folder: &Path, name: &str, bytes: u64) -> Result<Self, DiskError> {
        let path = mount_point(folder, name);
        let failed = |source| DiskError { path: path.clone(), source };
        // A full disk uses its whole size in memory, and the host must survive that.
        let free = cgroup::memory().map(|memory| memory.available);
        if let Some(free) = free.filter(|free| bytes > free / 2) {
            let reason =
                format!("{bytes} bytes are more than half of the free memory, {free} bytes");
            return Err(failed(io::Error::other(reason)));
        }
        let options = std::ffi::CString::new(format!("size={bytes},mode=0711"));
        let mounted = fs::create_dir_all(&path).and_then(|()| {
            let flags = MountFlags::NODEV | MountFlags::NOSUID;
            Ok(mount("kab", &path, "tmpfs", flags, options?.as_c_str())?)
        });
        mounted.map_err(failed)?;
        Ok(Self(path))
    }

    /// Returns the disk `name` below `folder`, if it exists.
    pub fn find(folder: &Path, name: &str) -> Option<Self> {
        Some(Self(mount_point(folder, name))).filter(|disk| disk.0.exists())
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Occupies all free space with a ballast file.
    pub fn fill(&self) -> io::Result<()> {
        let mut ballast = File::options().create(true).append(true).open(self.0.join(BALLAST))?;
        let block = vec![0; 64 << 10];
        loop {
            match ballast.write_all(&block) {
                Ok(()) => {}
                Err(error) if error.kind() == io::ErrorKind::StorageFull => return Ok(()),
                Err(error) => return Err(error),
            }
        }
    }

    /// Undoes [`Self::fill`]. Returns true if the disk was filled.
    pub fn unfill(&self) -> bool {
        fs::remove_file(self.0.join(BALLAST)).is_ok()
    }
}

pub(crate) fn mount_point(folder: &Path, name: &str) -> PathBuf {
    folder.join(FOLDER).join(name)
}

/// Unmounts all disks below `folder`. Processes that still use one keep it until they exit.
pub(crate) fn unmount_all(folder: &Path) -> io::Result<()> {
    for disk in fs::read_dir(folder.join(FOLDER)).into_iter().flatten().flatten() {
        match unmount(disk.path(), UnmountFlags::DETACH) {
            // Not a mount point, or we lack the privilege and so cannot have mounted it.
            Ok(()) | Err(Errno::INVAL | Errno::PERM) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
