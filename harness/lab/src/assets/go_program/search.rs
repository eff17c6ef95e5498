//! Resolves a [`GoProgram`]: the user's binary, `PATH`, the cache, a download, and a build with Go.

use std::path::Path;

use super::{GoProgram, Source};
use crate::assets::build::{BuildError, build, build_published};
use crate::assets::cache::{Cache, CacheWriter};
use crate::assets::download::RetryPolicy;
use crate::assets::probe::{Unusable, is_executable, make_executable, on_path, version_with};
use crate::assets::server_finder::{ServerError, ServerFinder};
use crate::assets::{Asset, Missing};
use crate::progress::{Progress, Silent};

impl GoProgram {
    /// Finds, downloads or builds the binary. Blocks, for minutes if it has to build.
    pub fn find(
        &self,
        finder: &ServerFinder,
        progress: &dyn Progress,
    ) -> Result<Asset, ServerError> {
        Search::new(self, finder, progress).run()
    }

    /// Returns `None` unless [`Self::find`] would have to download or build the binary.
    pub fn missing(&self, finder: &ServerFinder) -> Option<Missing> {
        let is_missing = matches!(Search::new(self, finder, &Silent).present(), Ok(None));
        let has_download = finder.mirrors.is_enabled(self.file.site);
        is_missing.then_some(Missing { name: self.file.name, has_download })
    }

    fn probe(&self, binary: &Path) -> Result<String, Unusable> {
        version_with(self.file.name, binary, &[self.version_arg], |line| {
            let version = line.strip_prefix(self.version_prefix)?.split_whitespace().next()?;
            let number = version.trim_start_matches('v');
            number.starts_with(|c: char| c.is_ascii_digit()).then(|| format!("v{number}"))
        })
    }

    fn remedies(&self) -> Vec<String> {
        let Self { version, file, .. } = self;
        let mut remedies = vec![format!("install {} {version}, so that it is on PATH", file.name)];
        remedies.extend(self.variable.map(|variable| format!("set {variable} to the binary")));
        remedies.push(format!("set {} to a mirror of {}", file.site.variable, file.site.official));
        remedies.push("install Go 1.26 or later and run the command again".into());
        remedies.extend(self.alternatives.iter().map(ToString::to_string));
        remedies
    }
}

struct Search<'a> {
    program: &'a GoProgram,
    name: &'static str,
    /// The file name of a build in the cache. A download is cached as `name`.
    build_name: String,
    finder: &'a ServerFinder,
    cache: Cache,
    progress: &'a dyn Progress,
}

impl<'a> Search<'a> {
    fn new(program: &'a GoProgram, finder: &'a ServerFinder, progress: &'a dyn Progress) -> Self {
        let name = program.file.name;
        let (folder, build_name) = match &program.source {
            Source::Embedded { module, .. } => (module.name, module.cache_name()),
            Source::Published { .. } => (name, name.to_owned()),
        };
        let cache = Cache::of(&finder.cache, &format!("{folder}-{}", program.version));
        Self { program, name, build_name, finder, cache, progress }
    }

    fn run(&self) -> Result<Asset, ServerError> {
        let Self { program, name, finder, progress, .. } = *self;
        if let Some(asset) = self.present()? {
            return Ok(asset);
        }
        let unwritable = |source| ServerError::Unwritable { cache: finder.cache.clone(), source };
        let writer = self.cache.lock_for_writing(progress).map_err(unwritable)?;
        // Another process may have cached it while we waited for the lock.
        if let Some(asset) = self.cached() {
            return Ok(asset);
        }
        let download = match self.download(&writer) {
            Ok(asset) => return Ok(asset),
            Err(error) => error.to_string(),
        };
        let built = on_path("go", &finder.search_path).ok_or(BuildError::NoGo).and_then(|go| {
            progress.status(&format!("{download}; building {name} instead"));
            self.build(&go, &writer)
        });
        built.map_err(|build| ServerError::Unavailable {
            name,
            download,
            build: Box::new(build),
            remedies: program.remedies(),
        })
    }

    /// Searches this machine only. An unusable binary from the user is an error, and is never skipped.
    fn present(&self) -> Result<Option<Asset>, ServerError> {
        let given = self.program.variable.and_then(|name| self.finder.given.get_key_value(name));
        if let Some((&variable, path)) = given {
            return self.asset(path, "given by the user".into()).map(Some).map_err(|reason| {
                ServerError::Given { variable, path: path.clone(), reason: reason.to_string() }
            });
        }
        let installed = std::env::split_paths(&self.finder.search_path)
            .map(|folder| folder.join(self.name))
            .filter(|file| is_executable(file))
            .find_map(|file| self.if_usable(&file, "found on PATH".into()));
        Ok(installed.or_else(|| self.cached()))
    }

    fn cached(&self) -> Option<Asset> {
        let mut names = vec![self.name, &self.build_name];
        names.dedup();
        names.into_iter().find_map(|name| {
            let (binary, provenance) = self.cache.get(name, self.progress)?;
            self.if_usable(&binary, format!("{} (cached)", provenance.origin))
        })
    }

    fn download(&self, writer: &CacheWriter<'_>) -> Result<Asset, Box<dyn std::error::Error>> {
        let Self { program, finder, progress, .. } = *self;
        let (retry, probe) = (RetryPolicy::default(), |binary: &Path| program.probe(binary));
        let (binary, provenance) =
            program.file.install(&finder.mirrors, retry, writer, probe, progress)?;
        Ok(self.asset(&binary, provenance.origin)?)
    }

    fn build(&self, go: &Path, writer: &CacheWriter<'_>) -> Result<Asset, BuildError> {
        let Self { program, finder, progress, .. } = *self;
        let unwritable = |source| BuildError::Sources { folder: finder.cache.clone(), source };
        let work_dir = writer.work_dir().map_err(unwritable)?;
        let folder = work_dir.path();
        let (binary, origin) = match &program.source {
            Source::Embedded { module, ldflags } => build(*module, ldflags, go, folder, progress)?,
            Source::Published { package } => {
                build_published(package, &program.version, go, folder, progress)?
            }
        };
        make_executable(&binary).map_err(unwritable)?;
        let (binary, provenance) =
            writer.put(&self.build_name, &binary, origin).map_err(unwritable)?;
        self.asset(&binary, provenance.origin).map_err(BuildError::unusable)
    }

    fn if_usable(&self, binary: &Path, origin: String) -> Option<Asset> {
        let report = |reason: &Unusable| {
            self.progress.status(&format!("ignoring {}: {reason}", binary.display()));
        };
        self.asset(binary, origin).inspect_err(report).ok()
    }

    /// Checks the version of `binary`, and reports where it was found.
    fn asset(&self, binary: &Path, origin: String) -> Result<Asset, Unusable> {
        let (name, file_info) = (self.name, self.cache.file_info());
        // Links stay unresolved: the shims of version managers select a program by their own name.
        let program = std::path::absolute(binary)?;
        let version = file_info.version(&program, name, || self.program.probe(&program))?;
        match (self.program.minimum, &self.program.version) {
            (Some(minimum), _) => minimum.check(&version)?,
            (None, wanted) if *wanted == version => {}
            (None, wanted) => {
                return Err(Unusable::WrongVersion { version, wanted: wanted.clone() });
            }
        }
        let sha256 = file_info.sha256(&program)?;
        self.progress.status(&format!("{name} {version}: {origin}, {}", program.display()));
        Ok(Asset { name: name.into(), program, leading_args: vec![], version, origin, sha256 })
    }
}
