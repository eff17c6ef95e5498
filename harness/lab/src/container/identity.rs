//! Proves that a local process is the first process of a container.
//!
//! An engine in a virtual machine or on another host reports PIDs, too. On this machine they belong
//! to unrelated processes, which kab must neither measure nor signal. The proof uses only files
//! that every user may read.

use std::fs;

use procfs::process::Process;

use crate::process::ProcessId;

/// Returns the process `pid` if it is the first process of the container `id`.
pub(super) fn init_of(id: &str, pid: u32) -> Option<ProcessId> {
    let process = ProcessId::of(pid)?;
    let read = |file| fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    let proven = is_init(id, &namespace_pids(pid), &read("cgroup"), &read("mountinfo"));
    // If it has exited, the files may be those of a new process.
    (proven && process.is_running()).then_some(process)
}

/// Returns the PID of a process in each of its namespaces, kab's first.
pub(super) fn namespace_pids(pid: u32) -> Vec<i32> {
    let read = || Process::new(i32::try_from(pid).ok()?).ok()?.status().ok()?.nspid;
    read().unwrap_or_default()
}

/// Engines put the container's ID into the name of its cgroup, if it has one, and into the path of
/// the file that they mount at `/etc/hostname`.
fn is_init(id: &str, namespace_pids: &[i32], cgroups: &str, mounts: &str) -> bool {
    let hostname = mounts.lines().filter(|mount| mount.contains(" /etc/hostname "));
    matches!(namespace_pids, [_, .., 1])
        && cgroups.lines().chain(hostname).any(|line| line.contains(id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_only_the_first_process_of_this_container() {
        let cgroup = "0::/system.slice/docker-c0ffee.scope/init.scope";
        let hostname = "9 8 0:1 /containers/c0ffee/hostname /etc/hostname rw - ext4 /dev/vda rw";
        let of_host = "9 8 0:1 / /host/containers/c0ffee/shm rw - tmpfs shm rw";
        assert!(is_init("c0ffee", &[4711, 1], cgroup, ""));
        assert!(is_init("c0ffee", &[4711, 1], "0::/", hostname));
        assert!(!is_init("decade", &[4711, 1], cgroup, hostname));
        assert!(!is_init("c0ffee", &[4711, 1], "0::/", of_host));
        assert!(!is_init("c0ffee", &[4711, 2], cgroup, hostname));
        assert!(!is_init("c0ffee", &[1], cgroup, hostname));
        assert_eq!(init_of("c0ffee", std::process::id()), None);
    }
}
