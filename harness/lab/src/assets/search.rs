//! The search for one binary. The order is: the user's path, `KUBEBUILDER_ASSETS`, `PATH`, the cache,
//! a download, and a build with Go.

use std::ffi::OsStr;
use std::io;
use std::path::{Path, PathBuf};

use kab_evidence::error::with_causes;

use super::build::{Build, BuildError};
use super::cache::{Cache, CacheWriter};
use super::download::RetryPolicy;
use super::mirrors::Mirrors;
use super::probe::{Unusable, is_executable, make_executable, on_path};
use super::release_file::{InstallError, ReleaseFile};
use super::{Asset, AssetError, Missing};
use crate::host::ARCH;
use crate::progress::Progress;

const ON_PATH: &str = "found on PATH";

/// Recognises a usable binary of one program.
pub(super) trait Program {
    /// The file name of the binary.
    fn name(&self) -> &'static str;

    /// Returns the path to run. Links stay unresolved, because the shims of version managers select
    /// a program by their own name.
    fn locate(&self, file: &Path) -> io::Result<PathBuf> {
        std::path::absolute(file)
    }

    /// Runs the binary to read its version.
    fn version(&self, binary: &Binary) -> Result<String, Unusable>;

    /// Rejects a binary that kab cannot work with.
    fn check(&self, file: &Path, version: &str) -> Result<(), Unusable>;

    /// Rejects a binary that works, but would distort the results. kab uses it only if the user names it.
    fn check_on_path(&self, _version: &str) -> Result<(), Unusable> {
        Ok(())
    }

    /// Returns the version that kab is tested with, if the user should know that `version` differs.
    fn tested_instead_of(&self, _version: &str) -> Option<&str> {
        None
    }
}

/// A file that may provide the program.
#[derive(Debug, Clone)]
pub(super) struct Binary {
    pub file: PathBuf,
    /// The subcommand, if the file contains several programs.
    pub leading_args: Vec<String>,
}

impl From<PathBuf> for Binary {
    fn from(file: PathBuf) -> Self {
        Self { file, leading_args: Vec::new() }
    }
}

/// A program, and the sources of its binary.
pub(super) struct Search<'a, P> {
    pub program: P,
    /// The user's own binary, with the flag or variable that names it.
    pub given: Option<(&'static str, Binary)>,
    pub kubebuilder_assets: Option<&'a Path>,
    /// Folders in `PATH` format. Also used to find Go.
    pub search_path: &'a OsStr,
    pub cache: Cache,
    /// `None` if kab knows no release for this CPU architecture.
    pub release: Option<ReleaseFile>,
    pub mirrors: &'a Mirrors,
    pub retry: RetryPolicy,
    /// The builds that contain the program. kab runs only the first, but uses any from the cache.
    pub builds: Vec<Build>,
    pub may_build: bool,
    /// Advice besides a mirror and Go, in case all sources fail.
    pub remedies: Vec<String>,
    pub progress: &'a dyn Progress,
}

impl<P: Program> Search<'_, P> {
    /// Finds, downloads or builds the binary. Blocks, for minutes if it has to build.
    pub(super) fn run(&self) -> Result<Asset, AssetError> {
        if let Some(asset) = self.present()? {
            return Ok(asset);
        }
        let unwritable = |source| AssetError::Cache { folder: self.cache.folder().into(), source };
        let writer = self.cache.lock_for_writing(self.progress).map_err(unwritable)?;
        // Another process may have cached it while we waited for the lock.
        if let Some(asset) = self.cached() {
            return Ok(asset);
        }
        let download = match self.download(&writer) {
            Ok(asset) => return Ok(asset),
            Err(error) => error,
        };
        let build = match self
            .builds
            .first()
            .filter(|_| self.may_build)
            .map(|build| self.build(build, &writer, &download))
        {
            Some(Ok(asset)) => return Ok(asset),
            Some(Err(error)) => Some(Box::new(error)),
            None => None,
        };
        let go = "install Go 1.27 or later (https://go.dev/dl) and run the command again";
        let go = build.as_ref().map(|_| go.to_owned());
        let site = self.release.as_ref().map(|file| file.site);
        let mirror =
            site.map(|site| format!("set {} to a mirror of {}", site.variable, site.official));
        let remedies = go.into_iter().chain(mirror).chain(self.remedies.clone()).collect();
        Err(AssetError::Unavailable { name: self.program.name(), download, build, remedies })
    }

    /// Returns `None` unless [`Self::run`] would have to download or build the binary.
    pub(super) fn missing(&self) -> Option<Missing> {
        let has_download =
            self.release.as_ref().is_some_and(|file| self.mirrors.is_enabled(file.site));
        matches!(self.present(), Ok(None))
            .then(|| Missing { name: self.program.name(), has_download })
    }

    /// Searches this machine only. An unusable binary from the user is an error, and is never skipped.
    pub(super) fn present(&self) -> Result<Option<Asset>, AssetError> {
        let Some((setting, binary)) = &self.given else {
            return Ok(self.installed().or_else(|| self.cached()));
        };
        self.asset(binary, "given by the user".into()).map(Some).map_err(|source| {
            let (name, path) = (self.program.name(), binary.file.clone());
            AssetError::Given { name, setting, path, source }
        })
    }

    fn installed(&self) -> Option<Asset> {
        let kubebuilder =
            self.kubebuilder_assets.map(|folder| (folder.into(), "found on KUBEBUILDER_ASSETS"));
        let path = std::env::split_paths(self.search_path).map(|folder| (folder, ON_PATH));
        kubebuilder.into_iter().chain(path).find_map(|(folder, origin)| {
            let file = Some(folder.join(self.program.name())).filter(|file| file.is_file())?;
            self.if_usable(&file.into(), origin)
        })
    }

    pub(super) fn cached(&self) -> Option<Asset> {
        let if_usable = |(file, origin): (PathBuf, String), leading_args: &[String]| {
            let binary = Binary { file, leading_args: leading_args.to_vec() };
            self.if_usable(&binary, &format!("{origin} (cached)"))
        };
        let downloaded =
            self.release.as_ref().and_then(|file| file.cached(&self.cache, self.progress));
        // A build of a published module has the same name in the cache as a download.
        let mut builds = self.builds.iter().filter(|build| build.cache_name != self.program.name());
        downloaded.and_then(|found| if_usable(found, &[])).or_else(|| {
            builds.find_map(|build| {
                let (file, provenance) = self.cache.get(&build.cache_name, self.progress)?;
                if_usable((file, provenance.origin), &build.leading_args)
            })
        })
    }

    fn download(&self, writer: &CacheWriter<'_>) -> Result<Asset, InstallError> {
        let name = self.program.name();
        let release = self.release.as_ref();
        let release =
            release.ok_or_else(|| format!("kab has no pinned digest of {name} for {ARCH}"))?;
        let probe = |file: &Path| self.program.version(&file.to_owned().into());
        let (file, origin) =
            release.install(self.mirrors, self.retry, writer, probe, self.progress)?;
        Ok(self.asset(&file.into(), origin)?)
    }

    /// Builds the binary, after the download has failed with the error `download`.
    fn build(
        &self,
        build: &Build,
        writer: &CacheWriter<'_>,
        download: &InstallError,
    ) -> Result<Asset, BuildError> {
        let go = on_path("go", self.search_path).ok_or(BuildError::NoGo)?;
        let (name, download) = (self.program.name(), with_causes(&**download));
        self.progress.alert(&format!("{download}; building {name} instead"));
        let unwritable = |source| BuildError::Write { folder: self.cache.folder().into(), source };
        let work_dir = writer.work_dir().map_err(unwritable)?;
        let (file, origin) = build.run(&go, work_dir.path(), self.progress)?;
        make_executable(&file).map_err(unwritable)?;
        let built = Binary { file, leading_args: build.leading_args.clone() };
        self.program.version(&built)?;
        let (file, provenance) =
            writer.put(&build.cache_name, &built.file, origin).map_err(unwritable)?;
        Ok(self.asset(&Binary { file, ..built }, provenance.origin)?)
    }

    fn if_usable(&self, binary: &Binary, origin: &str) -> Option<Asset> {
        let report = |reason: &Unusable| {
            let (file, reason) = (binary.file.display(), with_causes(reason));
            self.progress.alert(&format!("ignoring {file} ({origin}): {reason}"));
        };
        self.asset(binary, origin.to_owned()).inspect_err(report).ok()
    }

    /// Checks `binary`, and reports where it was found.
    fn asset(&self, binary: &Binary, origin: String) -> Result<Asset, Unusable> {
        if !binary.file.try_exists()? {
            return Err(Unusable::NotFound);
        }
        if !is_executable(&binary.file) {
            return Err(Unusable::NotExecutable);
        }
        let (name, file_info) = (self.program.name(), self.cache.file_info());
        let binary = Binary { file: self.program.locate(&binary.file)?, ..binary.clone() };
        let probe = || self.program.version(&binary);
        // A version manager can select another version without changing its shim.
        let version = if binary.file.is_symlink() {
            probe()?
        } else {
            file_info.version(&binary.file, name, probe)?
        };
        self.program.check(&binary.file, &version)?;
        if origin == ON_PATH {
            self.program.check_on_path(&version)?;
        }
        let Binary { file: program, leading_args } = binary;
        let sha256 = file_info.sha256(&program)?;
        self.progress.status(&format!("{name} {version}: {origin}, {}", program.display()));
        if let Some(tested) = self.program.tested_instead_of(&version) {
            self.progress.alert(&format!(
                "warning: this is {name} {version}, but kab is tested with {tested}"
            ));
        }
        Ok(Asset { name: name.into(), program, leading_args, version, origin, sha256 })
    }
}
