//! Finds nats-server and kine, or builds them from their embedded Go modules.

use std::path::{Path, PathBuf};

use super::Asset;
use super::build::{BuildError, GoModule, build};
use super::cache::{Cache, Provenance};
use super::min_version::{self, MinVersion};
use super::probe::{Unusable, is_executable, make_executable, on_path, version_with};
use super::server_finder::{ServerError, ServerFinder};
use crate::progress::Progress;

/// The nats-server version that kab builds and is tested with.
pub const NATS_VERSION: &str = "v2.15.2";

const KINE_VERSION: &str = "v0.17.6";

/// Describes how to find, check and build one server.
pub(super) struct GoServer {
    name: &'static str,
    version: &'static str,
    module: GoModule,
    ldflags: &'static str,
    /// The text before the version number in the output of `--version`.
    version_prefix: &'static str,
    minimum: MinVersion,
    /// The environment variable with the path of the user's own binary.
    variable: &'static str,
    /// Creates the error for when the build, the last resort, fails.
    missing: fn(BuildError) -> ServerError,
}

/// The message broker of the conventional system.
pub(super) const NATS: GoServer = GoServer {
    name: "nats-server",
    version: NATS_VERSION,
    module: GoModule {
        name: "broker",
        description: "nats-server",
        build_time: "the first build takes about a minute on two CPU cores",
        files: &[
            ("main.go", include_str!("../../broker/main.go")),
            ("go.mod", include_str!("../../broker/go.mod")),
            ("go.sum", include_str!("../../broker/go.sum")),
        ],
        tags: "",
        cgo: false,
    },
    ldflags: "-s -w",
    version_prefix: "nats-server: ",
    minimum: min_version::NATS,
    variable: "KAB_NATS_SERVER",
    missing: |build| ServerError::NoNats { build },
};

/// kine, which serves etcd's API on top of another database.
pub(super) const KINE: GoServer = GoServer {
    name: "kine",
    version: KINE_VERSION,
    module: GoModule {
        name: "datastore",
        description: "kine",
        build_time: "the first build takes about 4 minutes on two CPU cores",
        files: &[
            ("main.go", include_str!("../../datastore/main.go")),
            ("go.mod", include_str!("../../datastore/go.mod")),
            ("go.sum", include_str!("../../datastore/go.sum")),
        ],
        tags: "",
        cgo: true,
    },
    ldflags: "-s -w -X github.com/k3s-io/kine/pkg/version.Version=v0.17.6",
    version_prefix: "kine version ",
    minimum: min_version::KINE,
    variable: "KAB_KINE",
    missing: |build| ServerError::NoKine { build },
};

impl GoServer {
    /// Tries the user's binary, `PATH`, the cache, and finally a build.
    pub(super) fn find(
        &self,
        finder: &ServerFinder,
        progress: &dyn Progress,
    ) -> Result<Asset, ServerError> {
        let cache = Cache::of(&finder.cache, &format!("{}-{}", self.module.name, self.version));
        if let Some(path) = finder.given.get(self.variable) {
            let given = |reason: Unusable| ServerError::Given {
                variable: self.variable,
                path: path.clone(),
                reason: reason.to_string(),
            };
            return self.asset(&cache, path, "given by the user".into(), progress).map_err(given);
        }
        for folder in std::env::split_paths(&finder.search_path) {
            let file = folder.join(self.name);
            if !is_executable(&file) {
                continue;
            }
            match self.asset(&cache, &file, "found on PATH".into(), progress) {
                Ok(asset) => return Ok(asset),
                Err(reason) => progress.status(&format!("ignoring {}: {reason}", file.display())),
            }
        }
        if let Some(asset) = self.cached(&cache, progress) {
            return Ok(asset);
        }
        let writer = cache
            .lock_for_writing(progress)
            .map_err(|source| ServerError::Unwritable { cache: finder.cache.clone(), source })?;
        // Another process may have cached it while we waited for the lock.
        if let Some(asset) = self.cached(&cache, progress) {
            return Ok(asset);
        }
        let built = || -> Result<(PathBuf, Provenance), BuildError> {
            let go = on_path("go", &finder.search_path).ok_or(BuildError::NoGo)?;
            let sources = |source| BuildError::Sources { folder: finder.cache.clone(), source };
            let work_dir = writer.work_dir().map_err(sources)?;
            let (program, origin) =
                build(self.module, self.ldflags, &go, work_dir.path(), progress)?;
            make_executable(&program).map_err(sources)?;
            writer.put(&self.module.cache_name(), &program, origin).map_err(sources)
        };
        let (program, provenance) = built().map_err(self.missing)?;
        self.asset(&cache, &program, provenance.origin, progress)
            .map_err(BuildError::unusable)
            .map_err(self.missing)
    }

    fn cached(&self, cache: &Cache, progress: &dyn Progress) -> Option<Asset> {
        let (program, provenance) = cache.get(&self.module.cache_name(), progress)?;
        self.asset(cache, &program, format!("{} (cached)", provenance.origin), progress)
            .inspect_err(|reason| {
                progress.status(&format!("ignoring {}: {reason}", program.display()));
            })
            .ok()
    }

    fn asset(
        &self,
        cache: &Cache,
        program: &Path,
        origin: String,
        progress: &dyn Progress,
    ) -> Result<Asset, Unusable> {
        let name = self.name;
        let program = program.canonicalize()?;
        let file_info = cache.file_info();
        let version = file_info.version(&program, name, || {
            version_with(name, &program, &[], |line| self.parse(line))
        })?;
        self.minimum.check(&version)?;
        let sha256 = file_info.sha256(&program)?;
        progress.status(&format!("{name} {version}: {origin}, {}", program.display()));
        Ok(Asset { name: name.into(), program, leading_args: vec![], version, origin, sha256 })
    }

    fn parse(&self, line: &str) -> Option<String> {
        let version = line.strip_prefix(self.version_prefix)?.split_whitespace().next()?;
        let number = version.trim_start_matches('v');
        number.starts_with(|c: char| c.is_ascii_digit()).then(|| format!("v{number}"))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::progress::Collected;

    #[test]
    fn the_build_pins_the_same_version() {
        for (server, module) in
            [(NATS, "github.com/nats-io/nats-server/v2"), (KINE, "github.com/k3s-io/kine")]
        {
            let required = format!("{module} {}\n", server.version);
            assert!(server.module.file("go.mod").contains(&required), "{required}");
        }
        assert!(KINE.ldflags.ends_with(KINE_VERSION));
    }

    /// Debian 12 ships 2.9.10.
    #[test]
    fn skips_old_version_on_path() {
        let root = tempfile::tempdir().unwrap();
        let mut path = Vec::new();
        for version in ["2.9.10", "2.15.2"] {
            let folder = root.path().join(version);
            std::fs::create_dir(&folder).unwrap();
            let program = folder.join(NATS.name);
            std::fs::write(&program, format!("#!/bin/sh\necho nats-server: v{version}\n")).unwrap();
            make_executable(&program).unwrap();
            path.push(folder);
        }
        let finder = ServerFinder {
            postgres_bin: None,
            given: BTreeMap::new(),
            search_path: std::env::join_paths(path).unwrap(),
            cache: root.path().join("cache"),
            download: false,
            account: None,
        };
        let progress = Collected::default();
        assert_eq!(NATS.find(&finder, &progress).unwrap().version, "v2.15.2");
        assert!(
            progress.messages()[0].contains("version v2.9.10 is too old, kab needs 2.10 or later"),
            "{progress:?}"
        );
    }

    #[test]
    fn parses_version_output() {
        assert_eq!(NATS.parse("nats-server: v2.15.2").unwrap(), "v2.15.2");
        assert_eq!(KINE.parse("kine version v0.17.6 (HEAD)").unwrap(), "v0.17.6");
        assert_eq!(KINE.parse("kine version dev (HEAD)"), None);
        assert_eq!(NATS.parse("postgres (PostgreSQL) 18.6"), None);
    }
}
