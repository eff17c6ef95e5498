//! Limits the speed of one block device, with cgroups v1 or v2.
//!
//! A limit names its device, so kab sets it in the cgroups that the database already has, and no other disk gets slower.
//! It would outlast the mount and affect the next user of the loop device, so a file lists the cgroups for the cleanup.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use rustix::fs::{major, minor};

const V1_FILES: [&str; 4] = [
    "blkio.throttle.read_iops_device",
    "blkio.throttle.write_iops_device",
    "blkio.throttle.read_bps_device",
    "blkio.throttle.write_bps_device",
];
const V2_FILE: &str = "io.max";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Speed {
    pub iops: u64,
    pub bytes_per_second: u64,
}

pub(super) struct Throttle {
    /// `MAJOR:MINOR`
    device: String,
    list: PathBuf,
}

impl Throttle {
    pub(super) fn new(device: u64, list: PathBuf) -> Self {
        Self { device: format!("{}:{}", major(device), minor(device)), list }
    }

    /// `groups` are the cgroup of a process, and then its ancestors. In v1, a limit covers only the group's own
    /// processes. In v2, it covers all descendants, so the nearest group with the controller is enough.
    pub(super) fn set(&self, groups: &[PathBuf], speed: Speed) -> io::Result<()> {
        let group = groups.iter().find(|group| has_controller(group)).ok_or_else(|| {
            io::Error::other(
                "its cgroup has no controller for IO; with systemd, start kab with \
                 `systemd-run --scope --property IOAccounting=yes`",
            )
        })?;
        writeln!(
            File::options().create(true).append(true).open(&self.list)?,
            "{}",
            group.display()
        )?;
        self.write(group, Some(speed))
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        let list = fs::read_to_string(&self.list).unwrap_or_default();
        let mut remaining = list.lines().map(Path::new).filter(|group| has_controller(group));
        remaining.try_for_each(|group| self.write(group, None))
    }

    fn write(&self, group: &Path, speed: Option<Speed>) -> io::Result<()> {
        let device = &self.device;
        let is_v2 = group.join(V2_FILE).exists();
        let [iops, bytes] = match speed {
            Some(speed) => [speed.iops, speed.bytes_per_second].map(|limit| limit.to_string()),
            None => [if is_v2 { "max" } else { "0" }; 2].map(str::to_owned),
        };
        if is_v2 {
            return fs::write(
                group.join(V2_FILE),
                format!("{device} riops={iops} wiops={iops} rbps={bytes} wbps={bytes}"),
            );
        }
        let mut limits = V1_FILES.into_iter().zip([&iops, &iops, &bytes, &bytes]);
        limits
            .try_for_each(|(file, limit)| fs::write(group.join(file), format!("{device} {limit}")))
    }
}

pub(super) fn has_controller(group: &Path) -> bool {
    [V1_FILES[0], V2_FILE].iter().any(|file| group.join(file).exists())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A kernel has the controller in only one version, so this test uses ordinary files.
    #[test]
    fn the_nearest_group_with_the_controller_gets_the_limit_and_loses_it() {
        for (file, limited, unlimited) in [
            ("blkio.throttle.read_iops_device", "7:3 120", "7:3 0"),
            (
                "io.max",
                "7:3 riops=120 wiops=120 rbps=9000 wbps=9000",
                "7:3 riops=max wiops=max rbps=max wbps=max",
            ),
        ] {
            let root = tempfile::tempdir().unwrap();
            let groups = [root.path().join("own"), root.path().to_owned()];
            let throttle = Throttle::new(rustix::fs::makedev(7, 3), root.path().join("list"));
            let speed = Speed { iops: 120, bytes_per_second: 9000 };
            assert!(
                throttle.set(&groups, speed).unwrap_err().to_string().contains("no controller")
            );
            let file = root.path().join(file);
            fs::write(&file, "").unwrap();
            throttle.set(&groups, speed).unwrap();
            assert_eq!(fs::read_to_string(&file).unwrap(), limited);
            throttle.remove().unwrap();
            assert_eq!(fs::read_to_string(&file).unwrap(), unlimited);
        }
    }
}
