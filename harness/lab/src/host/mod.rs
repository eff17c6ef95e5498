//! The machine that kab runs on: its hardware, resource limits, disks and folders.

pub mod cgroup;
pub mod disk;
pub(crate) mod folders;
mod throttle;
pub(crate) mod xdg;

use std::path::Path;
use std::thread;

use kab_evidence::host::HostRecord;
use procfs::{CpuInfo, Current};

/// Architecture of this machine, as Go and the release files name it.
pub(crate) const ARCH: &str = match std::env::consts::ARCH.as_bytes() {
    b"x86_64" => "amd64",
    b"aarch64" => "arm64",
    _ => std::env::consts::ARCH,
};

/// Describes this machine and the file system of `folder`, for the run record. Unknown values stay
/// empty.
pub fn host(folder: &Path) -> HostRecord {
    let kernel = rustix::system::uname();
    HostRecord {
        cores: cores(),
        cpu: CpuInfo::current().ok().and_then(|cpus| model(&cpus)).unwrap_or_default(),
        memory_bytes: cgroup::memory().map_or(0, |memory| memory.total),
        kernel: format!(
            "{} {}",
            kernel.sysname().to_string_lossy(),
            kernel.release().to_string_lossy()
        ),
        file_system: file_system(folder).unwrap_or_default(),
    }
}

/// Returns true if kab may mount disks and enter namespaces. Root in an ordinary container may not.
pub fn is_privileged() -> bool {
    let sets = rustix::thread::capabilities(None);
    sets.is_ok_and(|sets| sets.effective.contains(rustix::thread::CapabilitySet::SYS_ADMIN))
}

/// In a container, root is usually not [privileged](is_privileged).
pub fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Returns the CPU cores that kab may use, or 0 if that is not known.
pub fn cores() -> u32 {
    thread::available_parallelism().map_or(0, |n| u32::try_from(n.get()).unwrap_or(0))
}

/// Returns the CPU model, or the part number on ARM, which reports no model name.
fn model(cpus: &CpuInfo) -> Option<String> {
    let name = cpus.model_name(0).or_else(|| cpus.get_field(0, "CPU part"))?;
    // Some hypervisors give all generations one name, although their speeds differ by a factor of two.
    let has_number = name.chars().take_while(|c| *c != '@').any(|c| c.is_ascii_digit());
    match (cpus.get_field(0, "cpu family"), cpus.get_field(0, "model")) {
        (Some(family), Some(model)) if !has_number => {
            Some(format!("{name} family {family} model {model}"))
        }
        _ => Some(name.to_owned()),
    }
}

/// Returns the file system type of the deepest, most recent mount that contains `folder`.
fn file_system(folder: &Path) -> Option<String> {
    let folder = folder.canonicalize().ok()?;
    let mounts = procfs::process::Process::myself().ok()?.mountinfo().ok()?;
    mounts
        .into_iter()
        .filter(|mount| folder.starts_with(&mount.mount_point))
        .max_by_key(|mount| mount.mount_point.components().count())
        .map(|mount| mount.fs_type)
}

#[cfg(test)]
mod tests {
    use procfs::FromBufRead;

    use super::*;

    #[test]
    fn only_a_name_without_a_number_gets_the_generation() {
        let named = |name: &str| {
            let text =
                format!("processor\t: 0\ncpu family\t: 25\nmodel\t\t: 1\nmodel name\t: {name}\n\n");
            model(&CpuInfo::from_buf_read(text.as_bytes()).unwrap()).unwrap()
        };
        assert_eq!(named("AMD EPYC"), "AMD EPYC family 25 model 1");
        assert_eq!(
            named("Intel(R) Xeon(R) CPU @ 2.00GHz"),
            "Intel(R) Xeon(R) CPU @ 2.00GHz family 25 model 1"
        );
        assert_eq!(named("AMD EPYC 7763 64-Core Processor"), "AMD EPYC 7763 64-Core Processor");
    }

    #[test]
    fn describes_this_machine() {
        let host = host(Path::new("/proc/self"));
        assert!(host.cores > 0 && host.memory_bytes > 1 << 20, "{host:?}");
        assert!(host.kernel.starts_with("Linux "), "{host:?}");
        assert_eq!(host.file_system, "proc");
    }
}
