//! Builds binaries from Go modules, which are embedded in kab or published.
//!
//! This is the last resort: it takes minutes, but needs only Go modules and no release downloads.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sha2::{Digest, Sha256};

use super::min_version;
use super::pins::Release;
use super::probe::{Unusable, minor_version};
use crate::digest::hex;
use crate::process::{ChildSpec, ProcessError, Supervisor};
use crate::progress::Progress;

/// All builds use these flags, also those in `kind-config/`, so that they share Go's build cache. The linker drops
/// the debug information, so the compiler need not write it.
const BUILD: &[&str] = &["build", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false"];

const PROGRESS_INTERVAL: Duration = Duration::from_secs(7);

/// An error shows this many lines of Go's output.
const ERROR_LINES: usize = 20;

/// An embedded Go module and its build settings.
#[derive(Debug, Clone, Copy)]
pub(super) struct GoModule {
    /// The module's folder in this crate, and the name of its binary.
    pub(super) name: &'static str,
    /// What the binary contains, for the progress message.
    pub(super) description: &'static str,
    /// How long the build takes, for the progress message.
    pub(super) build_time: &'static str,
    /// The name and content of each source file.
    pub(super) files: &'static [(&'static str, &'static str)],
    /// Build tags, separated by commas.
    pub(super) tags: &'static str,
    /// Whether to compile its C parts if a C compiler is installed.
    pub(super) cgo: bool,
}

/// Embeds `controlplane/` with the `go.mod` and `go.sum` of Kubernetes version `$minor`.
macro_rules! sources {
    ($minor:literal) => {
        &[
            ("main.go", include_str!("../../controlplane/main.go")),
            ("manager.go", include_str!("../../controlplane/manager.go")),
            ("go.mod", include_str!(concat!("../../controlplane/", $minor, "/go.mod"))),
            ("go.sum", include_str!(concat!("../../controlplane/", $minor, "/go.sum"))),
        ]
    };
}

/// Returns the module that builds etcd and the API server into one binary.
///
/// With `manager` it also includes the controller manager, which few scenarios need.
pub(super) fn control_plane(release: Release, manager: bool) -> GoModule {
    let files = match minor_version(release.kubernetes) {
        "1.34" => sources!("1.34"),
        "1.35" => sources!("1.35"),
        "1.36" => sources!("1.36"),
        "1.37" => sources!("1.37"),
        _ => sources!("1.38"),
    };
    let (description, build_time, tags) = match manager {
        false => (
            "etcd and kube-apiserver",
            "the first build takes 4 to 12 minutes on two CPU cores",
            "",
        ),
        true => (
            "etcd, kube-apiserver and kube-controller-manager",
            "the first build takes 5 to 14 minutes on two CPU cores",
            "manager",
        ),
    };
    GoModule { name: "controlplane", description, build_time, files, tags, cgo: false }
}

/// Returns the linker flags that set the Kubernetes version of the binary.
pub(super) fn control_plane_flags(release: Release) -> String {
    let prefix = "k8s.io/component-base/version.git";
    let version = release.kubernetes;
    let (major, minor) = minor_version(version).split_once('.').unwrap_or(("1", "0"));
    format!(
        "-s -w -X {prefix}Version={version} -X {prefix}Major={major} \
         -X {prefix}Minor={minor}"
    )
}

/// An error from building a Go module.
#[derive(Debug, thiserror::Error)]
pub enum BuildError {
    #[error("Go is not on PATH")]
    NoGo,
    #[error("{} cannot build it: {source}", go.display())]
    GoTooOld { go: PathBuf, source: Unusable },
    #[error("cannot write to {}: {source}", folder.display())]
    Write { folder: PathBuf, source: io::Error },
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("`go {command}` failed with {exit}:\n  {}", log_tail.join("\n  "))]
    Failed { command: String, exit: String, log_tail: Vec<String> },
    #[error("the binary that Go built does not work: {0}")]
    Unusable(#[from] Unusable),
}

/// One way to build a program.
#[derive(Debug, Clone)]
pub(super) struct Build {
    source: Source,
    /// The file name of the binary in the cache.
    pub cache_name: String,
    /// The subcommand, if the binary contains several programs.
    pub leading_args: Vec<String>,
}

#[derive(Debug, Clone)]
enum Source {
    Embedded { module: GoModule, ldflags: String },
    Published { package: &'static str, version: String },
}

impl Build {
    pub(super) fn embedded(module: GoModule, ldflags: String) -> Self {
        let source = Source::Embedded { module, ldflags };
        Self { source, cache_name: module.cache_name(), leading_args: Vec::new() }
    }

    /// Builds the command `name` from a published `package`.
    pub(super) fn published(name: &str, package: &'static str, version: &str) -> Self {
        let source = Source::Published { package, version: version.to_owned() };
        Self { source, cache_name: name.to_owned(), leading_args: Vec::new() }
    }

    /// Builds in the empty `folder`. Returns the binary and a description of its origin.
    pub(super) fn run(
        &self,
        go: &Path,
        folder: &Path,
        progress: &dyn Progress,
    ) -> Result<(PathBuf, String), BuildError> {
        match &self.source {
            Source::Embedded { module, ldflags } => build(*module, ldflags, go, folder, progress),
            Source::Published { package, version } => {
                build_published(package, version, go, folder, progress)
            }
        }
    }
}

impl GoModule {
    #[cfg(test)]
    pub(super) fn file(&self, name: &str) -> &'static str {
        self.files.iter().find(|file| file.0 == name).unwrap().1
    }

    /// Returns the cache key of the binary, which includes a hash of the sources and build tags.
    fn cache_name(&self) -> String {
        let texts = self.files.iter().map(|(_, text)| *text).chain([self.tags]);
        let sources = texts.fold(Sha256::new(), Sha256::chain_update).finalize();
        format!("{}-{}", self.name, &hex(&sources)[..12])
    }
}

fn build(
    module: GoModule,
    ldflags: &str,
    go: &Path,
    folder: &Path,
    progress: &dyn Progress,
) -> Result<(PathBuf, String), BuildError> {
    let GoModule { name: program, description, build_time, files, tags, cgo } = module;
    let go = Go { program: go, folder, cgo };
    let version = go.prepare(files)?;
    progress.status(&format!("building {description} with {version}: {build_time}"));
    go.build(description, &["-tags", tags, "-ldflags", ldflags, "-o", program, "."], progress)?;
    Ok((folder.join(program), format!("built from {program}/ with {version}")))
}

/// Like [`build`], for a published command. `go install` would reject modules with `replace`
/// directives, such as etcd's.
fn build_published(
    package: &str,
    version: &str,
    go: &Path,
    folder: &Path,
    progress: &dyn Progress,
) -> Result<(PathBuf, String), BuildError> {
    let go = Go { program: go, folder, cgo: false };
    let go_version = go.prepare(&[("go.mod", "module kab.dev/tool\n\ngo 1.26.0\n")])?;
    let source = format!("{package}@{version}");
    progress.status(&format!(
        "building {source} with {go_version}: the first build takes 1 to 8 minutes on two CPU cores"
    ));
    go.run(&["get", &source])?;
    go.build(&source, &["-ldflags", "-w", "-o", "tool", package], progress)?;
    Ok((folder.join("tool"), format!("built from {source} with {go_version}")))
}

/// The `go` command in the folder of one build.
struct Go<'a> {
    program: &'a Path,
    folder: &'a Path,
    cgo: bool,
}

impl Go<'_> {
    /// Writes the source files, and returns the version of Go, which their `go.mod` may raise.
    fn prepare(&self, files: &[(&str, &str)]) -> Result<String, BuildError> {
        for (name, text) in files {
            fs::write(self.folder.join(name), text)
                .map_err(|source| BuildError::Write { folder: self.folder.to_owned(), source })?;
        }
        let version = self.run(&["env", "GOVERSION"])?.pop().unwrap_or_default();
        min_version::GO
            .check(&version)
            .map_err(|source| BuildError::GoTooOld { go: self.program.to_owned(), source })?;
        Ok(version)
    }

    fn build(&self, what: &str, args: &[&str], progress: &dyn Progress) -> Result<(), BuildError> {
        let report = |log: &str| progress.status(&format!("building {what}: {}", advance(log)));
        self.run_and_report(&[BUILD, &["-v"], args].concat(), &report).map(drop)
    }

    /// Returns the last lines of output.
    fn run(&self, args: &[&str]) -> Result<Vec<String>, BuildError> {
        self.run_and_report(args, &|_| ())
    }

    /// Passes the output so far to `report` every few seconds.
    fn run_and_report(
        &self,
        args: &[&str],
        report: &dyn Fn(&str),
    ) -> Result<Vec<String>, BuildError> {
        let log = self.folder.join(format!("go-{}.log", args[0]));
        let spec = ChildSpec::new("go", self.program, log).args(args).dir(self.folder);
        // The user's Go workspace or flags would change the result.
        let spec = spec.env("GOFLAGS", "").env("GOWORK", "off");
        let spec = if self.cgo { spec } else { spec.env("CGO_ENABLED", "0") };
        // Otherwise the compiler spends up to half of its time on garbage collection.
        let spec = spec.env("GOGC", "off").env("GOMEMLIMIT", "1GiB");
        let supervisor = Supervisor::new()?;
        let child = supervisor.spawn(spec)?;
        let output = || fs::read_to_string(child.log()).unwrap_or_default();
        while child.wait_blocking(PROGRESS_INTERVAL).is_none() {
            report(&output());
        }
        let ended = child.wait();
        if ended.success() {
            return Ok(ended.log_tail);
        }
        let (command, exit) = (args.join(" "), ended.to_string());
        Err(BuildError::Failed { command, exit, log_tail: last_messages(&output()) })
    }
}

/// With `-v`, Go prints the path of each package that it compiles.
fn is_package(line: &str) -> bool {
    !line.is_empty() && !line.contains(char::is_whitespace)
}

fn advance(log: &str) -> String {
    match log.lines().filter(|line| is_package(line)).count() {
        0 => format!("downloading modules ({} so far)", log.matches("go: downloading").count()),
        packages => format!("compiling packages ({packages} so far)"),
    }
}

/// Leaves out the packages, because Go compiles others after one has failed.
fn last_messages(log: &str) -> Vec<String> {
    let mut messages: Vec<_> =
        log.lines().filter(|line| !is_package(line)).map(str::to_owned).collect();
    messages.split_off(messages.len().saturating_sub(ERROR_LINES))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::assets::RELEASES;

    #[test]
    fn the_build_pins_the_same_versions() {
        for release in RELEASES {
            let module = control_plane(release, false);
            let module = module.file("go.mod");
            assert!(module.contains(&format!("go.etcd.io/etcd/server/v3 {}\n", release.etcd)));
            assert!(module.contains(&format!("k8s.io/kubernetes {}\n", release.kubernetes)));
            let minor = minor_version(release.kubernetes);
            assert_eq!(Release::of(minor), Some(release));
            assert!(release.node_image.starts_with(&format!("kindest/node:v{minor}.")));
        }
        assert_eq!(Release::of("1.2"), None);
    }

    #[test]
    fn the_list_of_packages_shows_progress_and_hides_no_error() {
        let downloads = "go: downloading example.com/a v1.0.0\n";
        assert_eq!(advance(downloads), "downloading modules (1 so far)");
        let log = format!("{downloads}a.go:1: no space left\n{}", "example.com/a/b\n".repeat(50));
        assert_eq!(advance(&log), "compiling packages (50 so far)");
        assert_eq!(last_messages(&log).last().unwrap(), "a.go:1: no space left");
    }
}
