//! Describes the Go programs outside the control plane: nats-server, kine, kind and etcdutl.

#[cfg(test)]
mod tests;

use std::path::Path;

use super::build::{Build, GoModule};
use super::cache::Cache;
use super::download::RetryPolicy;
use super::min_version::{self, MinVersion};
use super::pins::{self, KIND_VERSION, KINE_VERSION, NATS_VERSION};
use super::probe::{Unusable, version_with};
use super::release_file::ReleaseFile;
use super::search::{Binary, Program, Search};
use super::{Asset, AssetError, Missing, ServerFinder};
use crate::host::ARCH;
use crate::progress::{Progress, Silent};

/// How to find, check, download and build one program.
#[derive(Debug)]
pub struct GoProgram {
    /// The version to download or build.
    version: String,
    file: ReleaseFile,
    build: Build,
    /// The name of its folder in the cache, without the version.
    folder: &'static str,
    /// The argument that makes it print its version.
    version_arg: &'static str,
    /// The text before the version number in that output.
    version_prefix: &'static str,
    /// `None` accepts only `version` itself.
    minimum: Option<MinVersion>,
    /// The environment variable with the path of the user's own binary.
    variable: Option<&'static str>,
    /// How to run without the program, for the error message.
    alternatives: &'static [&'static str],
}

const BROKER: GoModule = GoModule {
    name: "broker",
    description: "nats-server",
    build_time: "the first build takes 1 to 2 minutes on two CPU cores",
    files: &[
        ("main.go", include_str!("../../../broker/main.go")),
        ("go.mod", include_str!("../../../broker/go.mod")),
        ("go.sum", include_str!("../../../broker/go.sum")),
    ],
    tags: "",
    cgo: false,
};

const DATASTORE: GoModule = GoModule {
    name: "datastore",
    description: "kine",
    build_time: "the first build takes 4 to 10 minutes on two CPU cores",
    files: &[
        ("main.go", include_str!("../../../datastore/main.go")),
        ("go.mod", include_str!("../../../datastore/go.mod")),
        ("go.sum", include_str!("../../../datastore/go.sum")),
    ],
    tags: "",
    cgo: true,
};

impl GoProgram {
    /// The message broker of the conventional system.
    pub fn nats() -> Self {
        Self {
            version: NATS_VERSION.into(),
            file: pins::nats(ARCH),
            build: Build::embedded(BROKER, "-s -w".into()),
            folder: BROKER.name,
            version_arg: "--version",
            version_prefix: "nats-server: ",
            minimum: Some(min_version::NATS),
            variable: Some("KAB_NATS_SERVER"),
            alternatives: &[
                "with docker or podman, run it in a container: `--servers containers`",
                "leave out the system `conventional`, for example with `--system naive,hardened`",
            ],
        }
    }

    /// Serves etcd's API on top of another database.
    pub fn kine() -> Self {
        let ldflags = format!("-s -w -X github.com/k3s-io/kine/pkg/version.Version={KINE_VERSION}");
        Self {
            version: KINE_VERSION.into(),
            file: pins::kine(ARCH),
            build: Build::embedded(DATASTORE, ldflags),
            folder: DATASTORE.name,
            version_arg: "--version",
            version_prefix: "kine version ",
            minimum: Some(min_version::KINE),
            variable: Some("KAB_KINE"),
            alternatives: &[],
        }
    }

    /// Creates Kubernetes clusters whose nodes are containers.
    pub fn kind() -> Self {
        Self {
            version: KIND_VERSION.into(),
            file: pins::kind(ARCH),
            build: Build::published("kind", "sigs.k8s.io/kind", KIND_VERSION),
            folder: "kind",
            version_arg: "--version",
            version_prefix: "kind version ",
            minimum: Some(min_version::KIND),
            variable: None,
            alternatives: &[],
        }
    }

    /// Restores the snapshots of etcd `version`, such as `v3.7.0`.
    pub fn etcdutl(version: &str) -> Self {
        Self {
            version: version.into(),
            file: pins::etcdutl(version, ARCH),
            build: Build::published("etcdutl", "go.etcd.io/etcd/etcdutl/v3", version),
            folder: "etcdutl",
            version_arg: "version",
            version_prefix: "etcdutl version: ",
            minimum: None,
            variable: None,
            alternatives: &[],
        }
    }

    /// Finds, downloads or builds the binary. Blocks, for minutes if it has to build.
    pub fn find(
        &self,
        finder: &ServerFinder,
        progress: &dyn Progress,
    ) -> Result<Asset, AssetError> {
        self.search(finder, progress).run()
    }

    /// Returns `None` unless [`Self::find`] would have to download or build the binary.
    pub fn missing(&self, finder: &ServerFinder) -> Option<Missing> {
        self.search(finder, &Silent).missing()
    }

    fn search<'a>(
        &'a self,
        finder: &'a ServerFinder,
        progress: &'a dyn Progress,
    ) -> Search<'a, &'a Self> {
        let Self { version, file, folder, .. } = self;
        let mut remedies = vec![format!("install {} {version}, so that it is on PATH", file.name)];
        remedies.extend(self.variable.map(|variable| format!("set {variable} to the binary")));
        remedies.extend(self.alternatives.iter().map(ToString::to_string));
        let given = |variable| Some((variable, finder.given.get(variable)?.clone().into()));
        Search {
            program: self,
            given: self.variable.and_then(given),
            kubebuilder_assets: None,
            search_path: &finder.search_path,
            cache: Cache::of(&finder.cache, &format!("{folder}-{version}")),
            release: Some(file.clone()),
            mirrors: &finder.mirrors,
            retry: RetryPolicy::default(),
            builds: vec![self.build.clone()],
            may_build: true,
            remedies,
            progress,
        }
    }
}

impl Program for &GoProgram {
    fn name(&self) -> &'static str {
        self.file.name
    }

    fn version(&self, binary: &Binary) -> Result<String, Unusable> {
        version_with(self.file.name, &binary.file, &[self.version_arg], |line| {
            let version = line.strip_prefix(self.version_prefix)?.split_whitespace().next()?;
            let number = version.trim_start_matches('v');
            number.starts_with(|c: char| c.is_ascii_digit()).then(|| format!("v{number}"))
        })
    }

    fn tested_instead_of(&self, version: &str) -> Option<&str> {
        (super::probe::minor_version(version) != super::probe::minor_version(&self.version))
            .then_some(&self.version)
    }

    fn check(&self, _: &Path, version: &str) -> Result<(), Unusable> {
        match self.minimum {
            Some(minimum) => minimum.check(version),
            None if version == self.version => Ok(()),
            None => Err(Unusable::WrongVersion {
                version: version.to_owned(),
                wanted: self.version.clone(),
            }),
        }
    }
}
