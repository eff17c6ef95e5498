//! Locates executables and runs them with `--version`, to check that they work before a lab needs
//! them.

use std::ffi::OsStr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::Component;
use crate::process::{ChildSpec, ProcessError, Supervisor};

/// How long a binary may take to print its version.
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);

/// The reason why a binary was rejected.
#[derive(Debug, thiserror::Error)]
pub enum Unusable {
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("it does not exist")]
    NotFound,
    #[error("it is not an executable file")]
    NotExecutable,
    #[error("its installation lacks {}", .0.display())]
    Incomplete(PathBuf),
    #[error("kab runs as root, so PostgreSQL must run as user {uid}, who has no access to it")]
    NoAccess { uid: u32 },
    #[error("it did not print its version within {TIMEOUT:?}")]
    Timeout,
    #[error("printing its version failed with {exit}: {output}")]
    Failed { exit: String, output: String },
    #[error("it printed {output:?} as its version, which {component} does not print")]
    WrongProgram { component: &'static str, output: String },
    #[error("version {version} is too old, kab needs {minimum} or later: {limitation}")]
    TooOld { version: String, minimum: String, limitation: &'static str },
    #[error("it is version {version}, not {wanted}")]
    WrongVersion { version: String, wanted: String },
    #[error("cannot check it: {0}")]
    Io(#[from] std::io::Error),
}

/// Whether `file` is a regular file with an execute permission.
pub fn is_executable(file: &Path) -> bool {
    file.metadata().is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
}

/// Returns the first executable called `name` in `search_path`.
pub fn on_path(name: &str, search_path: &OsStr) -> Option<PathBuf> {
    std::env::split_paths(search_path)
        .map(|folder| folder.join(name))
        .find(|file| is_executable(file))
}

/// Returns the version of `component` in `program`, such as `v1.36.3`.
pub(super) fn version(
    program: &Path,
    leading_args: &[String],
    component: Component,
) -> Result<String, Unusable> {
    let args: Vec<_> = leading_args.iter().map(String::as_str).chain(["--version"]).collect();
    version_with(component.name(), program, &args, |line| parse(component, line))
}

/// Runs `program`, and returns the first version that `parse` finds in a line of output.
pub(super) fn version_with(
    component: &'static str,
    program: &Path,
    args: &[&str],
    parse: impl Fn(&str) -> Option<String>,
) -> Result<String, Unusable> {
    let output_file = tempfile::NamedTempFile::new()?;
    let supervisor = Supervisor::new()?;
    let child =
        supervisor.spawn(ChildSpec::new(component, program, output_file.path()).args(args))?;
    let ended = child.wait_blocking(TIMEOUT).ok_or(Unusable::Timeout)?;
    if !ended.success() {
        let output = ended.log_tail.last().cloned().unwrap_or_default();
        return Err(Unusable::Failed { exit: ended.to_string(), output });
    }
    ended.log_tail.iter().find_map(|line| parse(line)).ok_or_else(|| Unusable::WrongProgram {
        component,
        output: ended.log_tail.first().cloned().unwrap_or_default(),
    })
}

fn parse(component: Component, line: &str) -> Option<String> {
    let version = match component {
        Component::Etcd => line.strip_prefix("etcd Version: ")?,
        Component::Apiserver | Component::ControllerManager => line.strip_prefix("Kubernetes v")?,
    };
    let version = version.trim();
    version.starts_with(|c: char| c.is_ascii_digit()).then(|| format!("v{version}"))
}

/// Shortens `v1.36.3` to `1.36`.
pub(super) fn minor_version(version: &str) -> &str {
    let version = version.trim_start_matches('v');
    match version.match_indices('.').nth(1) {
        Some((end, _)) => &version[..end],
        None => version,
    }
}

pub(super) fn make_executable(file: &Path) -> std::io::Result<()> {
    std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o755))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_version_output() {
        assert_eq!(parse(Component::Etcd, "etcd Version: 3.6.8").unwrap(), "v3.6.8");
        assert_eq!(parse(Component::Apiserver, "Kubernetes v1.36.3").unwrap(), "v1.36.3");
        assert_eq!(parse(Component::Apiserver, "etcd Version: 3.6.8"), None);
        assert_eq!(parse(Component::Etcd, "etcd Version: unknown"), None);
    }

    #[test]
    fn minor_version_drops_patch() {
        assert_eq!(minor_version("v1.36.3"), "1.36");
        assert_eq!(minor_version("v1.37.0-rc.1"), "1.37");
        assert_eq!(minor_version("v2"), "2");
    }
}
