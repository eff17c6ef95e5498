//! Describes the Go programs outside the control plane: nats-server, kine, kind and etcdutl.

mod search;
#[cfg(test)]
mod tests;

use super::build::GoModule;
use super::min_version::{self, MinVersion};
use super::pins::{self, KIND_VERSION, KINE_VERSION, NATS_VERSION};
use super::release_file::ReleaseFile;
use crate::host::ARCH;

/// How to find, check, download and build one program.
#[derive(Debug)]
pub struct GoProgram {
    /// The version to download or build.
    version: String,
    file: ReleaseFile,
    source: Source,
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

#[derive(Debug)]
enum Source {
    Embedded { module: GoModule, ldflags: String },
    Published { package: &'static str },
}

const BROKER: GoModule = GoModule {
    name: "broker",
    description: "nats-server",
    build_time: "the first build takes about a minute on two CPU cores",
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
    build_time: "the first build takes about 4 minutes on two CPU cores",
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
            source: Source::Embedded { module: BROKER, ldflags: "-s -w".into() },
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
            source: Source::Embedded { module: DATASTORE, ldflags },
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
            source: Source::Published { package: "sigs.k8s.io/kind" },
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
            source: Source::Published { package: "go.etcd.io/etcd/etcdutl/v3" },
            version_arg: "version",
            version_prefix: "etcdutl version: ",
            minimum: None,
            variable: None,
            alternatives: &[],
        }
    }
}
