//! Resolves the control plane binaries: etcd, kube-apiserver and kube-controller-manager.
//!
//! The order is: paths from the user, `KUBEBUILDER_ASSETS`, `PATH`, the cache, a download, and a
//! build with Go.

use std::ffi::OsString;
use std::path::PathBuf;
use std::{env, io};

use super::build::{self, BuildError, GoModule, control_plane};
use super::cache::{Cache, CacheWriter, Provenance};
use super::download::RetryPolicy;
use super::mirrors::Mirrors;
use super::pins::{Release, pin};
use super::probe::{self, Unusable, is_executable, minor_version};
use super::release_file::ReleaseFile;
use super::{Asset, Assets, Component, Feature, Missing, default_cache};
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
}

/// An error from resolving a control plane binary.
#[derive(Debug, thiserror::Error)]
pub enum AssetError {
    #[error("cannot use {} as {component}: {reason}", path.display())]
    Given { path: PathBuf, component: Component, reason: String },
    #[error("no cache folder: set KAB_CACHE to a folder (neither it nor HOME is set)")]
    NoCache,
    #[error(
        "cannot use the cache {}: {source}; set KAB_CACHE to a folder with 500 MB free", cache.display())]
    Cache { cache: PathBuf, source: io::Error },
    #[error(
        "cannot find, download, or build {component}.\n  download: {download}\n  build: \
         {build}\nDo one of these:\n  - install Go 1.26 or later (https://go.dev/dl) and run the \
         command again;\n  - set KUBEBUILDER_ASSETS to a folder that contains etcd and \
         kube-apiserver;\n  - set KAB_MIRROR_KUBERNETES and KAB_MIRROR_ETCD to mirrors of \
         https://dl.k8s.io and of\n    https://github.com/etcd-io/etcd/releases/download that this \
         machine can reach."
    )]
    Unavailable { component: Component, download: String, build: BuildError },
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
        components
            .map(|component| self.search(component, &Silent))
            .filter(|search| matches!(search.present(), Ok(None)))
            .map(|search| Missing {
                name: search.component.name(),
                has_download: search.pin.is_some_and(|file| self.mirrors.is_enabled(file.site)),
            })
            .collect()
    }

    /// Returns the version of the etcd that [`Self::find`] would return.
    pub fn etcd_version(&self) -> String {
        let search = self.search(Component::Etcd, &Silent);
        let present = search.present().ok().flatten();
        present.map_or_else(|| search.release.etcd.to_owned(), |etcd| etcd.version)
    }

    pub fn has_go(&self) -> bool {
        probe::on_path("go", &self.search_path).is_some()
    }

    fn search<'a>(&'a self, component: Component, progress: &'a dyn Progress) -> Search<'a> {
        let other = self.etcd_of.filter(|_| component == Component::Etcd);
        let release = other.unwrap_or(self.release);
        Search {
            finder: self,
            release,
            exact: self.exact || other.is_some(),
            cache: Cache::new(&self.cache, release),
            component,
            pin: pin(release, component, ARCH),
            progress,
        }
    }
}

/// The search for one component.
struct Search<'a> {
    finder: &'a Finder,
    release: Release,
    exact: bool,
    cache: Cache,
    component: Component,
    /// The release file, if one is pinned.
    pin: Option<ReleaseFile>,
    progress: &'a dyn Progress,
}

impl Search<'_> {
    fn run(&self) -> Result<Asset, AssetError> {
        if let Some(asset) = self.present()? {
            return Ok(asset);
        }
        let failed = |source| AssetError::Cache { cache: self.finder.cache.clone(), source };
        let writer = self.cache.lock_for_writing(self.progress).map_err(failed)?;
        // Another process may have cached it while we waited for the lock.
        if let Some(asset) = self.cached() {
            return Ok(asset);
        }
        let download = match self.download(&writer) {
            Ok(asset) => return Ok(asset),
            Err(reason) => reason,
        };
        if self.finder.has_go() {
            self.progress.status(&format!("{download}; building {} instead", self.component));
        }
        self.build(&writer).map_err(|build| AssetError::Unavailable {
            component: self.component,
            download,
            build,
        })
    }

    /// Searches this machine only.
    fn present(&self) -> Result<Option<Asset>, AssetError> {
        Ok(self.given()?.or_else(|| self.installed()).or_else(|| self.cached()))
    }

    /// Searches the user's paths. An unusable binary there is an error, and is never skipped.
    fn given(&self) -> Result<Option<Asset>, AssetError> {
        for path in &self.finder.given {
            let error = |reason: String| AssetError::Given {
                path: path.clone(),
                component: self.component,
                reason,
            };
            if !path.exists() {
                return Err(error("it does not exist".into()));
            }
            let file = if path.is_dir() { path.join(self.component.name()) } else { path.clone() };
            let named = file.file_name().and_then(|name| Component::named(name.to_str()?));
            if !file.exists() || named.is_some_and(|named| named != self.component) {
                continue;
            }
            if !is_executable(&file) {
                return Err(error("it is not an executable file".into()));
            }
            let leading = if named.is_some() { vec![] } else { vec![self.component.name().into()] };
            let asset = self.asset(file, leading, "given by the user".into());
            return asset.map(Some).map_err(|reason| error(reason.to_string()));
        }
        if !self.finder.given.is_empty() {
            let text = format!("{} is not in the given paths; searching elsewhere", self.component);
            self.progress.status(&text);
        }
        Ok(None)
    }

    /// Searches `KUBEBUILDER_ASSETS`, then `PATH`.
    fn installed(&self) -> Option<Asset> {
        let kubebuilder = self.finder.kubebuilder_assets.clone();
        let kubebuilder = kubebuilder.into_iter().map(|folder| (folder, "KUBEBUILDER_ASSETS"));
        let path = env::split_paths(&self.finder.search_path).map(|folder| (folder, "PATH"));
        kubebuilder.chain(path).find_map(|(folder, place)| {
            let file = folder.join(self.component.name());
            if !file.exists() {
                return None;
            }
            let report_skipped = |reason: &str| {
                let file = file.display();
                self.progress.status(&format!("ignoring {file} (on {place}): {reason}"));
            };
            if !is_executable(&file) {
                report_skipped("it is not an executable file");
                return None;
            }
            match self.asset(file.clone(), vec![], format!("found on {place}")) {
                Ok(asset) => Some(asset),
                Err(reason) => {
                    report_skipped(&reason.to_string());
                    None
                }
            }
        })
    }

    fn cached(&self) -> Option<Asset> {
        let downloaded = self.cache.get(self.component.name(), self.progress);
        if let Some((program, provenance)) = downloaded {
            return self.cached_asset(program, vec![], provenance);
        }
        self.modules().iter().find_map(|module| {
            let (program, provenance) = self.cache.get(&module.cache_name(), self.progress)?;
            self.cached_asset(program, vec![self.component.name().into()], provenance)
        })
    }

    /// Returns the modules that provide the component, fastest build first.
    fn modules(&self) -> Vec<GoModule> {
        let with_manager = control_plane(self.release, true);
        match self.component {
            Component::ControllerManager => vec![with_manager],
            Component::Etcd | Component::Apiserver => {
                vec![control_plane(self.release, false), with_manager]
            }
        }
    }

    fn cached_asset(
        &self,
        program: PathBuf,
        leading: Vec<String>,
        provenance: Provenance,
    ) -> Option<Asset> {
        let shown = program.display().to_string();
        self.asset(program, leading, format!("{} (cached)", provenance.origin))
            .inspect_err(|reason| self.progress.status(&format!("ignoring {shown}: {reason}")))
            .ok()
    }

    /// Downloads the component into the cache. The error is a message for the user.
    fn download(&self, writer: &CacheWriter<'_>) -> Result<Asset, String> {
        let component = self.component;
        let Some(file) = &self.pin else {
            return Err(format!("kab has no pinned digest of {component} for {ARCH}"));
        };
        let Finder { mirrors, retry, .. } = self.finder;
        let (program, provenance) = file
            .install(
                mirrors,
                *retry,
                writer,
                |new| probe::version(new, &[], component),
                self.progress,
            )
            .map_err(|error| error.to_string())?;
        self.asset(program, vec![], provenance.origin).map_err(|error| error.to_string())
    }

    fn build(&self, writer: &CacheWriter<'_>) -> Result<Asset, BuildError> {
        let go = probe::on_path("go", &self.finder.search_path).ok_or(BuildError::NoGo)?;
        let sources = |source| BuildError::Sources { folder: self.finder.cache.clone(), source };
        let work_dir = writer.work_dir().map_err(sources)?;
        let module = self.modules()[0];
        let (program, origin) = build::build(
            module,
            &build::control_plane_flags(self.release),
            &go,
            work_dir.path(),
            self.progress,
        )?;
        let leading = vec![self.component.name().to_owned()];
        probe::version(&program, &leading, self.component).map_err(BuildError::unusable)?;
        let (program, provenance) =
            writer.put(&module.cache_name(), &program, origin).map_err(sources)?;
        self.asset(program, leading, provenance.origin).map_err(BuildError::unusable)
    }

    /// Checks the version of `program`, and reports where it was found.
    fn asset(
        &self,
        program: PathBuf,
        leading_args: Vec<String>,
        origin: String,
    ) -> Result<Asset, Unusable> {
        let (component, file_info) = (self.component, self.cache.file_info());
        let program = program.canonicalize()?;
        let version = file_info.version(&program, component.name(), || {
            probe::version(&program, &leading_args, component)
        })?;
        component.check(&version, &self.finder.features)?;
        let tested = self.release.version(component);
        let is_wanted = minor_version(&version) == minor_version(tested);
        if !is_wanted && self.exact {
            return Err(Unusable::WrongVersion {
                version,
                wanted: minor_version(tested).to_owned(),
            });
        }
        let sha256 = file_info.sha256(&program)?;
        let other =
            if is_wanted { String::new() } else { format!("; kab is tested with {tested}") };
        self.progress
            .status(&format!("{component} {version}: {origin}, {}{other}", program.display()));
        Ok(Asset { name: component.name().into(), program, leading_args, version, origin, sha256 })
    }
}

#[cfg(test)]
mod tests;
