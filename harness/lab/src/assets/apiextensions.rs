//! Describes `apiextensions-apiserver`, which serves CRDs without the rest of Kubernetes.

use std::path::Path;

use kab_evidence::process::AGGREGATED_APISERVER;

use super::build::Build;
use super::cache::Cache;
use super::probe::{Unusable, minor_version, version_with};
use super::search::{Binary, Program, Search};
use super::{Asset, AssetError, Finder, Missing, Release, pins};
use crate::host::ARCH;
use crate::progress::{Progress, Silent};

impl Finder {
    /// Returns a finder for the minor version of an API server that kab has found, if kab supports it. A newer second
    /// server would wait for APIs that the first one lacks.
    #[must_use]
    pub fn beside(self, apiserver_version: &str) -> Self {
        Self {
            release: Release::of(minor_version(apiserver_version)).unwrap_or(self.release),
            ..self
        }
    }

    /// Finds, downloads or builds the binary. Blocks, for minutes if it has to build.
    pub fn find_apiextensions(&self, progress: &dyn Progress) -> Result<Asset, AssetError> {
        self.search_apiextensions(progress).run()
    }

    /// Returns `None` unless [`Self::find_apiextensions`] would have to download or build the binary.
    pub fn missing_apiextensions(&self) -> Option<Missing> {
        self.search_apiextensions(&Silent).missing()
    }

    fn search_apiextensions<'a>(&'a self, progress: &'a dyn Progress) -> Search<'a, Apiextensions> {
        let version = self.release.kubernetes;
        // The modules of Kubernetes 1.37 have the version 0.37.
        let module_version = version.replacen("v1.", "v0.", 1);
        Search {
            program: Apiextensions,
            given: None,
            kubebuilder_assets: self.kubebuilder_assets.as_deref(),
            search_path: &self.search_path,
            cache: Cache::of(&self.cache, &format!("apiextensions-{version}")),
            release: Some(pins::apiextensions(version, ARCH)),
            mirrors: &self.mirrors,
            retry: self.retry,
            builds: vec![Build::published(
                AGGREGATED_APISERVER,
                "k8s.io/apiextensions-apiserver",
                &module_version,
            )],
            may_build: self.may_build,
            remedies: vec![format!(
                "install {AGGREGATED_APISERVER} {version}, so that it is on PATH"
            )],
            progress,
        }
    }
}

struct Apiextensions;

impl Program for Apiextensions {
    fn name(&self) -> &'static str {
        AGGREGATED_APISERVER
    }

    /// It has no `--version`, so kab recognises it by one of the last flags in its help.
    fn version(&self, binary: &Binary) -> Result<String, Unusable> {
        version_with(AGGREGATED_APISERVER, &binary.file, &["--help"], |line| {
            line.contains("--watch-cache-sizes").then(|| "(prints no version)".to_owned())
        })
    }

    fn check(&self, _: &Path, _: &str) -> Result<(), Unusable> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_server_has_the_minor_version_of_the_first() {
        for (found, expected) in [("v1.34.0", "v1.34."), ("v1.99.1", Release::DEFAULT.kubernetes)] {
            let finder = Finder::from_env(Vec::new()).unwrap().beside(found);
            let download = finder.search_apiextensions(&Silent).release.unwrap().path;
            assert!(download.starts_with(expected), "{download}");
        }
    }
}
