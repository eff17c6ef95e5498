//! Small in-memory disks, so that a scenario can safely fill a database's disk, or slow it down.
//!
//! They are mounted below the lab's folder. Cleanup unmounts them first, even after a crash.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::io::Errno;
use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};

pub use super::throttle::Speed;
use super::throttle::{Throttle, has_controller};
use crate::cgroup;

/// The subfolder with the mount points.
const FOLDER: &str = "disks";

/// The file that occupies the free space.
const BALLAST: &str = "ballast";

/// A disk needs this multiple of its size in free memory: a full one uses its whole size, and the host must survive that.
pub const MEMORY_FACTOR: u64 = 2;

const MKFS: &str = "mkfs.ext4";

/// A disk could not be mounted.
#[derive(Debug, thiserror::Error)]
pub enum DiskError {
    #[error(
        "cannot mount the disk of `cluster.disk`: its {} MiB are more than half of the free memory, {} MiB; \
         free some, or lower `cluster.disk`", bytes >> 20, free >> 20
    )]
    TooLarge { bytes: u64, free: u64 },
    #[error(
        "cannot mount the disk of `cluster.disk` without root; a `--dry-run` of the scenario shows how to start kab"
    )]
    NotPermitted,
    #[error("cannot mount the disk of `cluster.disk` at {}: {source}", path.display())]
    Mount { path: PathBuf, source: io::Error },
}

/// What the machine has of the things that a throttled disk needs.
#[derive(Debug, Clone, Copy)]
pub struct ThrottleSupport {
    pub has_mkfs: bool,
    pub has_loop_devices: bool,
    /// The cgroup controller for IO covers this process and its children.
    pub has_controller: bool,
    /// systemd can enable that controller.
    pub has_systemd: bool,
}

impl ThrottleSupport {
    pub fn of_this_process() -> Self {
        let groups = cgroup::groups_of(std::process::id(), "blkio");
        Self {
            has_mkfs: find_mkfs().is_some(),
            has_loop_devices: ["/dev/loop-control", "/dev/loop0"]
                .iter()
                .any(|file| Path::new(file).exists()),
            has_controller: groups.iter().any(|group| has_controller(group)),
            has_systemd: Path::new("/run/systemd/system").exists(),
        }
    }
}

/// On Debian, the `PATH` of an ordinary user lacks its folder.
fn find_mkfs() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).chain(["/usr/sbin", "/sbin"].map(PathBuf::from));
    folders.map(|folder| folder.join(MKFS)).find(|file| file.is_file())
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiskSpec {
    pub bytes: u64,
    /// The kernel can throttle only a block device, so such a disk is a loop device with its image in memory.
    pub can_throttle: bool,
}

impl DiskSpec {
    /// Describes for the report how etcd's disk differs from a real one.
    pub const fn fidelity(self) -> &'static str {
        match self.can_throttle {
            true => {
                "etcd has a disk in memory whose rates the kernel limits, without the latency of a real disk"
            }
            false => "etcd has a small disk in memory, so writes are faster than on a real disk",
        }
    }
}

/// A mounted disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Disk(PathBuf);

impl Disk {
    /// Mounts a disk below `folder`.
    ///
    /// # Errors
    /// Fails without root, or if the disk would exceed half of the free memory.
    pub fn make(folder: &Path, name: &str, spec: DiskSpec) -> Result<Self, DiskError> {
        let path = mount_point(folder, name);
        if !spec.can_throttle {
            return Self::in_memory(path, spec.bytes);
        }
        let memory = Self::in_memory(mount_point(folder, &format!("{name}-memory")), spec.bytes)?;
        match mount_image(&memory.0.join("image"), spec.bytes, &path) {
            Ok(()) => Ok(Self(path)),
            Err(source) => Err(DiskError::Mount { path, source }),
        }
    }

    fn in_memory(path: PathBuf, bytes: u64) -> Result<Self, DiskError> {
        let free = cgroup::memory().map(|memory| memory.available);
        if let Some(free) = free.filter(|free| bytes > free / MEMORY_FACTOR) {
            return Err(DiskError::TooLarge { bytes, free });
        }
        let options = std::ffi::CString::new(format!("size={bytes},mode=0711"));
        let mounted = fs::create_dir_all(&path).and_then(|()| {
            let flags = MountFlags::NODEV | MountFlags::NOSUID;
            Ok(mount("kab", &path, "tmpfs", flags, options?.as_c_str())?)
        });
        match mounted {
            Ok(()) => Ok(Self(path)),
            Err(_) if !crate::is_privileged() => Err(DiskError::NotPermitted),
            Err(source) => Err(DiskError::Mount { path, source }),
        }
    }

    /// Returns the disk `name` below `folder`, if it exists.
    pub fn find(folder: &Path, name: &str) -> Option<Self> {
        Some(Self(mount_point(folder, name))).filter(|disk| disk.0.exists())
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Limits the speed at which the process `pid` and its children use this disk.
    pub fn limit(&self, pid: u32, speed: Speed) -> io::Result<()> {
        let throttle = throttle(&self.0).ok_or_else(|| io::Error::other("it is not mounted"))?;
        throttle.set(&cgroup::groups_of(pid, "blkio"), speed)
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

/// The kernel frees the loop device when it is unmounted.
fn mount_image(image: &Path, bytes: u64, path: &Path) -> io::Result<()> {
    File::create(image)?.set_len(bytes)?;
    fs::create_dir(path)?;
    // A kernel thread would write the journal, outside the database's cgroup.
    let options = ["-q", "-b", "4096", "-m", "0", "-O", "^has_journal", "-E", "lazy_itable_init=0"];
    let mkfs = find_mkfs().unwrap_or_else(|| MKFS.into());
    run(Command::new(mkfs).args(options).arg(image))?;
    run(Command::new("mount").args(["-o", "loop,nodev,nosuid"]).args([image, path]))?;
    // kubeadm needs an empty folder for etcd.
    fs::remove_dir(path.join("lost+found"))
}

fn run(command: &mut Command) -> io::Result<()> {
    let reason = match command.output() {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    let program = command.get_program().display();
    Err(io::Error::other(format!(
        "`{program}` failed ({reason}); `diskLimit` needs e2fsprogs and a loop device"
    )))
}

/// Returns `None` unless `path` is a mount point, because the device would then be the host's.
fn throttle(path: &Path) -> Option<Throttle> {
    let device = path.metadata().ok()?.dev();
    (device != path.parent()?.metadata().ok()?.dev())
        .then(|| Throttle::new(device, path.with_extension("cgroups")))
}

pub(crate) fn mount_point(folder: &Path, name: &str) -> PathBuf {
    folder.join(FOLDER).join(name)
}

/// Unmounts all disks below `folder`. Processes that still use one keep it until they exit.
pub(crate) fn unmount_all(folder: &Path) -> io::Result<()> {
    for disk in fs::read_dir(folder.join(FOLDER)).into_iter().flatten().flatten() {
        throttle(&disk.path()).map_or(Ok(()), |throttle| throttle.remove())?;
        match unmount(disk.path(), UnmountFlags::DETACH) {
            // Not a mount point, or we lack the privilege and so cannot have mounted it.
            Ok(()) | Err(Errno::INVAL | Errno::PERM) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
