//! Builds and caches the command-line tools `kind` and `etcdutl` from their published Go modules.

use std::env;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use tokio::task::block_in_place;

use super::cache::Cache;
use super::{default_cache, on_path};
use crate::process::{ChildSpec, Supervisor};
use crate::progress::Progress;

/// A Go command at a fixed version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoTool {
    pub(crate) name: &'static str,
    pub(crate) package: &'static str,
    pub(crate) version: String,
}

/// Returns the tool that restores snapshots of this etcd version.
pub fn etcdutl(version: &str) -> GoTool {
    let version = format!("v{}", version.trim_start_matches('v'));
    GoTool { name: "etcdutl", package: "go.etcd.io/etcd/etcdutl/v3", version }
}

impl GoTool {
    /// Returns `PACKAGE@VERSION`.
    pub(crate) fn source(&self) -> String {
        format!("{}@{}", self.package, self.version)
    }

    /// Returns the cached binary, building it first if necessary. The error is a message for the
    /// user.
    pub async fn find(
        &self,
        supervisor: &Supervisor,
        progress: &dyn Progress,
    ) -> Result<PathBuf, String> {
        let Self { name, version, .. } = self;
        let root = default_cache().ok_or("no cache folder: set KAB_CACHE or HOME")?;
        let cache = Cache::of(&root, &format!("{name}-{version}"));
        if let Some((program, _)) = cache.get(name, progress) {
            return Ok(program);
        }
        let unwritable =
            |error: io::Error| format!("cannot write to {}: {error}", cache.folder().display());
        let writer = block_in_place(|| cache.lock_for_writing(progress)).map_err(unwritable)?;
        // Another process may have cached it while we waited for the lock.
        if let Some((program, _)) = cache.get(name, progress) {
            return Ok(program);
        }
        let missing = format!("cannot build {name}: Go is not on PATH; install Go 1.26 or later");
        let go = on_path("go", &env::var_os("PATH").unwrap_or_default()).ok_or(missing)?;
        progress.status(&format!("building {name} {version} with Go, once: about a minute"));
        let work_dir = writer.work_dir().map_err(unwritable)?;
        self.build(&go, work_dir.path(), supervisor).await?;
        let staged = writer.put(name, &work_dir.path().join(name), self.source());
        staged.map(|(program, _)| program).map_err(unwritable)
    }

    /// Builds the tool in the empty `folder`. `go install` would reject modules with `replace`
    /// directives, such as etcd's.
    async fn build(&self, go: &Path, folder: &Path, supervisor: &Supervisor) -> Result<(), String> {
        let Self { name, package, .. } = self;
        fs::write(folder.join("go.mod"), format!("module kab.dev/{name}\n\ngo 1.26.0\n"))
            .map_err(|error| format!("cannot write to {}: {error}", folder.display()))?;
        let steps: [&[&str]; 2] = [&["get", &self.source()], &["build", "-o", name, package]];
        for args in steps {
            let log = folder.join(format!("go-{}.log", args[0]));
            let spec = ChildSpec::new("go", go, log).args(args).dir(folder).unannounced();
            let spec = spec.env("GOFLAGS", "").env("GOWORK", "off").env("CGO_ENABLED", "0");
            let ended = supervisor.spawn(spec).map_err(|error| error.to_string())?.ended().await;
            if !ended.success() {
                let output = ended.log_tail.join(" | ");
                return Err(format!("cannot build {name}: {ended}: {output}"));
            }
        }
        Ok(())
    }
}
