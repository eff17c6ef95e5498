//! Podman's default ulimits need `CAP_SYS_RESOURCE`, which root may lack in a container. This
//! module generates a configuration with lower limits.

use std::path::{Path, PathBuf};

/// The file in this variable replaces all other Podman configuration files.
pub(super) const VARIABLE: &str = "CONTAINERS_CONF";

/// `CAP_SYS_RESOURCE` in the kernel's masks (capability.h).
const SYS_RESOURCE: u64 = 1 << 24;

/// More than any node needs.
const MAX_PROCESSES: u64 = 30_000;

/// Writes the configuration, unless the defaults work or the user has set their own.
pub(super) fn file() -> Option<PathBuf> {
    if std::env::var_os(VARIABLE).is_some() || !lacks(SYS_RESOURCE) {
        return None;
    }
    let folder = crate::host::xdg::default_cache()?;
    let file = folder.join("containers.conf");
    std::fs::create_dir_all(&folder).ok()?;
    // Several runs may write it at once, so each needs its own temporary file.
    let written = tempfile::NamedTempFile::new_in(&folder).ok()?;
    std::fs::write(&written, text()).ok()?;
    written.persist(&file).ok()?;
    Some(file)
}

fn lacks(capability: u64) -> bool {
    let status = procfs::process::Process::myself().and_then(|process| process.status());
    // Rootless Podman does not raise limits.
    rustix::process::geteuid().is_root()
        && status.is_ok_and(|status| status.capeff & capability == 0)
}

/// Uses the limits of this process. Prefers runc on hosts with both cgroup versions, where crun
/// does not start.
fn text() -> String {
    let limit = |which| {
        let limit = rustix::process::getrlimit(which);
        (limit.current.unwrap_or(20_000), limit.maximum.unwrap_or(20_000))
    };
    let (files, max_files) = limit(rustix::process::Resource::Nofile);
    // Setting even the current limit can fail, so cap it.
    let processes = limit(rustix::process::Resource::Nproc).1.min(MAX_PROCESSES);
    let both_cgroups = Path::new("/sys/fs/cgroup/unified").exists();
    let runc =
        both_cgroups && ["/usr/sbin/runc", "/usr/bin/runc"].iter().any(|p| Path::new(p).exists());
    let runtime = if runc { "[engine]\nruntime = \"runc\"\n\n" } else { "" };
    format!(
        "{runtime}[containers]\ndefault_ulimits = [\"nofile={files}:{max_files}\", \
         \"nproc={processes}:{processes}\"]\n"
    )
}
