//! Describes the control plane binaries: etcd, kube-apiserver and kube-controller-manager.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::build::{Build, control_plane, control_plane_flags};
use super::cache::Cache;
use super::download::RetryPolicy;
use super::mirrors::Mirrors;
use super::pins::{Release, pin};
use super::probe::{self, Unusable, minor_version};
use super::search::{Binary, Program, Search};
use super::{AssetError, Assets, Component, Feature, Missing, default_cache};
use crate::host::ARCH;
use crate::progress::{Progress, Silent};

/// Settings for finding the control plane binaries.
#[derive(Debug, Clone)]
pub struct Finder {
    /// Folders or binaries from the user, searched first. A binary that is not named after a
    /// component must provide all components as subcommands.
    pub given: Vec<PathBuf>,
    pub kubebuilder_assets: Option<PathBuf>,
    /// Folders in `PATH` format. Also used to find Go.
    pub search_path: OsString,
    /// The root folder for downloaded and built binaries.
    pub cache: PathBuf,
    /// The base URLs for downloads.
    pub mirrors: Mirrors,
    pub retry: RetryPolicy,
    /// The release to download or build.
    pub release: Release,
    /// Takes etcd from this release instead.
    pub etcd_of: Option<Release>,
    /// Whether to reject installed binaries of other minor versions.
    pub exact: bool,
    /// Features that the run needs. Binaries that are too old for them are rejected.
    pub features: Vec<Feature>,
    /// Whether to build binaries that cannot be downloaded.
    pub may_build: bool,
}

impl Finder {
    /// Creates a finder that searches `given` first, then the locations from the environment.
    pub fn from_env(given: Vec<PathBuf>) -> Result<Self, AssetError> {
        Ok(Self {
            given,
            kubebuilder_assets: env::var_os("KUBEBUILDER_ASSETS")
                .filter(|folder| !folder.is_empty())
                .map(PathBuf::from),
            search_path: env::var_os("PATH").unwrap_or_default(),
            cache: default_cache().ok_or(AssetError::NoCache)?,
            mirrors: Mirrors::from_env(),
            retry: RetryPolicy::default(),
            release: Release::DEFAULT,
            etcd_of: None,
            exact: false,
            features: Vec::new(),
            may_build: true,
        })
    }

    /// Finds, downloads or builds the binaries. Blocks, for minutes if it has to build.
    pub fn find(
        &self,
        controller_manager: bool,
        progress: &dyn Progress,
    ) -> Result<Assets, AssetError> {
        let find = |component| self.search(component, progress).run();
        // Comes first, because its build also contains the other components.
        let controller_manager =
            controller_manager.then(|| find(Component::ControllerManager)).transpose()?;
        Ok(Assets {
            etcd: find(Component::Etcd)?,
            apiserver: find(Component::Apiserver)?,
            controller_manager,
        })
    }

    /// Returns the binaries that [`Self::find`] would have to download or build.
    pub fn missing(&self, controller_manager: bool) -> Vec<Missing> {
        let manager = controller_manager.then_some(Component::ControllerManager);
        let components = [Component::Etcd, Component::Apiserver].into_iter().chain(manager);
        components.filter_map(|component| self.search(component, &Silent).missing()).collect()
    }

    /// Returns the version of the etcd that [`Self::find`] would return.
    pub fn etcd_version(&self) -> String {
        let search = self.search(Component::Etcd, &Silent);
        let present = search.present().ok().flatten();
        present.map_or_else(|| search.program.tested.to_owned(), |etcd| etcd.version)
    }

    pub fn has_go(&self) -> bool {
        probe::on_path("go", &self.search_path).is_some()
    }

    fn search<'a>(
        &'a self,
        component: Component,
        progress: &'a dyn Progress,
    ) -> Search<'a, Wanted<'a>> {
        let other = self.etcd_of.filter(|_| component == Component::Etcd);
        let release = other.unwrap_or(self.release);
        let given = self.given.iter().find_map(|path| given_binary(path, component));
        if given.is_none() && !self.given.is_empty() {
            progress.alert(&format!("{component} is not in the given paths; searching elsewhere"));
        }
        // The build without the controller manager is faster.
        let with_manager: &[bool] =
            if component == Component::ControllerManager { &[true] } else { &[false, true] };
        let builds = with_manager.iter().map(|&manager| {
            let mut build =
                Build::embedded(control_plane(release, manager), control_plane_flags(release));
            build.leading_args.push(component.name().into());
            build
        });
        let (tested, exact) = (release.version(component), self.exact || other.is_some());
        Search {
            program: Wanted { component, tested, exact, features: &self.features },
            given: given.map(|binary| ("--assets", binary)),
            kubebuilder_assets: self.kubebuilder_assets.as_deref(),
            search_path: &self.search_path,
            cache: Cache::new(&self.cache, release),
            release: Some(pin(release, component, ARCH)),
            mirrors: &self.mirrors,
            retry: self.retry,
            builds: builds.collect(),
            may_build: self.may_build,
            remedies: (!self.may_build)
                .then(|| "run `kab assets` once, which builds it with Go".to_owned())
                .into_iter()
                .chain([format!("set KUBEBUILDER_ASSETS to a folder that contains {component}")])
                .collect(),
            progress,
        }
    }
}

/// Returns the binary that the user's `path` offers for `component`, whether it is usable or not.
fn given_binary(path: &Path, component: Component) -> Option<Binary> {
    if path.is_dir() {
        return Some(path.join(component.name())).filter(|file| file.exists()).map(Binary::from);
    }
    let leading_args = match path.file_name().and_then(|name| Component::named(name.to_str()?)) {
        Some(other) if other != component && path.exists() => return None,
        Some(_) => Vec::new(),
        None => vec![component.name().into()],
    };
    Some(Binary { file: path.to_owned(), leading_args })
}

/// A component, and the versions of it that a run accepts.
struct Wanted<'a> {
    component: Component,
    /// The version to download or build.
    tested: &'static str,
    /// Whether to reject other minor versions.
    exact: bool,
    features: &'a [Feature],
}

impl Program for Wanted<'_> {
    fn name(&self) -> &'static str {
        self.component.name()
    }

    fn version(&self, binary: &Binary) -> Result<String, Unusable> {
        probe::version(&binary.file, &binary.leading_args, self.component)
    }

    fn check(&self, _: &Path, version: &str) -> Result<(), Unusable> {
        self.component.check(version, self.features)?;
        match self.tested_instead_of(version) {
            Some(tested) if self.exact => Err(Unusable::WrongVersion {
                version: version.to_owned(),
                wanted: minor_version(tested).to_owned(),
            }),
            _ => Ok(()),
        }
    }

    fn check_on_path(&self, version: &str) -> Result<(), Unusable> {
        self.component.check_for_measurements(version)
    }

    fn tested_instead_of(&self, version: &str) -> Option<&str> {
        (minor_version(version) != minor_version(self.tested)).then_some(self.tested)
    }
}

#[cfg(test)]
mod tests;
