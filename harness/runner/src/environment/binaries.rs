//! Finds, downloads or builds the server binaries for all cells, before the first cell starts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kab_backend::defect::{Defect, Defects};
use kab_evidence::clock::Mono;
use kab_lab::assets::{
    Asset, AssetError, Assets, Feature, Finder, GoProgram, Missing, Release, ServerFinder,
    ServerPrograms,
};
use kab_lab::progress::{Progress, run_blocking};
use kab_lab::servers::Images;
use kab_scenario::model::{Cluster, EtcdMinor, Maintenance, Minor, Step, System, Verb};
use kab_scenario::plan::Cell;

use crate::environment::images;
use crate::error::{CellError, RunError};
use crate::request::Request;
use crate::stop::Stop;

/// The binaries that the cells of a run need.
#[derive(Debug)]
pub struct Binaries {
    /// Control plane binaries for each requested combination of versions.
    pub assets: Vec<(Versions, Assets)>,
    /// PostgreSQL and NATS; `None` if they are not needed or run in containers.
    pub servers: Option<ServerPrograms>,
    /// The etcd API for other datastores, if a cell needs it.
    pub kine: Option<Asset>,
    /// The paths of `etcdutl`, etcd's tool for restores. Empty unless a step needs it.
    pub etcdutl: BTreeMap<Versions, PathBuf>,
    /// The second API server. Empty unless a cell has `cluster.aggregated`.
    pub apiextensions: BTreeMap<Versions, Asset>,
}

impl Binaries {
    pub fn control_plane(&self, cluster: &Cluster) -> Result<&Assets, CellError> {
        let found = self.assets.iter().find(|(versions, _)| *versions == Versions::of(cluster));
        found.map(|(_, assets)| assets).ok_or(CellError::NoBinaries)
    }
}

/// The versions that a cell requests; `None` means the default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Versions {
    kubernetes: Option<Minor>,
    etcd: Option<EtcdMinor>,
}

impl Versions {
    pub const fn of(cluster: &Cluster) -> Self {
        Self { kubernetes: cluster.kubernetes, etcd: cluster.etcd.version }
    }

    /// Returns a copy of `finder` for these versions.
    fn select(self, finder: &Finder) -> Finder {
        let mut finder = finder.clone();
        let release = self.kubernetes.and_then(|minor| Release::of(minor.name()));
        finder.exact = release.is_some();
        finder.release = release.unwrap_or(Release::DEFAULT);
        finder.etcd_of = self.etcd.and_then(|minor| finder.release.with_etcd(minor.name()));
        finder
    }
}

/// Resolves the binaries for the cells that `todo` selects. Returns `None` if the run was stopped.
pub async fn find(
    request: &Request,
    stop: &Stop,
    progress: &dyn Progress,
    todo: impl Fn(&Cell) -> bool,
) -> Result<Option<Binaries>, RunError> {
    let cells: Vec<_> = request.plan.cells.iter().filter(|cell| todo(cell)).collect();
    let wanted = Wanted::by(&cells, &request.finder);
    tokio::select! {
        biased;
        () = stop.wait() => Ok(None),
        found = run_blocking(progress, move |progress| wanted.find(progress)) => {
            request.binaries_ready.get_or_init(Mono::now);
            found.map(Some)
        }
    }
}

/// Gets PostgreSQL and NATS if one of `cells` needs them as processes. Blocks the thread.
pub fn get_servers(
    cells: &[&Cell],
    finder: &Finder,
    progress: &dyn Progress,
) -> Result<(), AssetError> {
    let wanted = Wanted::by(cells, finder);
    if wanted.servers {
        wanted.find_servers(&ServerFinder::from_env()?, progress)?;
    }
    Ok(())
}

/// Which binaries some cells run.
pub(super) struct Wanted {
    finder: Finder,
    control_planes: BTreeSet<Versions>,
    controller_manager: bool,
    /// The control planes that need it, also those of kind.
    etcdutl: BTreeSet<Versions>,
    apiextensions: BTreeSet<Versions>,
    kine: bool,
    /// PostgreSQL and NATS as processes.
    servers: bool,
    /// Images that may replace these two binaries.
    fallback: Option<Images>,
}

impl Wanted {
    /// Works out which binaries `cells` need, without searching for them yet.
    pub(super) fn by(cells: &[&Cell], finder: &Finder) -> Self {
        let all = || cells.iter().copied();
        let local = || all().filter(|cell| cell.spec.cluster.provider.is_local());
        let planes = || local().filter(|cell| cell.system.has_apiserver());
        // Beside kind, too, the second API server needs an etcd on this machine.
        let aggregated =
            || all().filter(|cell| cell.spec.cluster.aggregated && cell.system.has_apiserver());
        let versions = |cell: &Cell| Versions::of(&cell.spec.cluster);
        let servers =
            all().find(|cell| uses_servers(cell) && cell.spec.servers.run_in.is_processes());
        // Servers in containers cannot have separate disks.
        let disks = all().any(|cell| cell.spec.cluster.disk.is_some());
        let bumps = |cell: &&Cell| {
            let is_it = |step: &Step| step.verb == Verb::Etcd(Maintenance::RestoreBumped);
            cell.system.has_apiserver() && cell.spec.steps.iter().any(is_it)
        };
        let mut finder = finder.clone();
        finder.features.extend(local().flat_map(features));
        Self {
            finder,
            control_planes: planes().chain(aggregated()).map(versions).collect(),
            apiextensions: aggregated().map(versions).collect(),
            controller_manager: all().any(|cell| cell.spec.cluster.controller_manager.is_some()),
            etcdutl: all().filter(bumps).map(versions).collect(),
            kine: planes().any(|cell| !cell.spec.cluster.datastore.is_etcd()),
            servers: servers.is_some(),
            fallback: servers.filter(|_| !disks).map(|cell| images(&cell.spec.servers)),
        }
    }

    /// Returns the Go programs that kab would have to download or build.
    pub(super) fn missing(&self, others: &ServerFinder) -> BTreeSet<Missing> {
        let mut missing = BTreeSet::new();
        for versions in &self.control_planes {
            let finder = versions.select(&self.finder);
            missing.extend(finder.missing(self.controller_manager));
        }
        for versions in &self.etcdutl {
            let version = versions.select(&self.finder).etcd_version();
            missing.extend(GoProgram::etcdutl(&version).missing(others));
        }
        for versions in &self.apiextensions {
            missing.extend(versions.select(&self.finder).missing_apiextensions());
        }
        if self.kine {
            missing.extend(GoProgram::kine().missing(others));
        }
        if self.servers {
            let nats = GoProgram::nats().missing(others);
            missing.extend(nats.filter(|nats| nats.has_download || !self.can_use_containers()));
        }
        missing
    }

    fn find(&self, progress: &dyn Progress) -> Result<Binaries, RunError> {
        let others = ServerFinder::from_env()?;
        let (mut assets, mut etcdutl) = (Vec::new(), BTreeMap::new());
        for &versions in &self.control_planes {
            let found = versions.select(&self.finder).find(self.controller_manager, progress)?;
            assets.push((versions, found));
        }
        for &versions in &self.etcdutl {
            let found = assets.iter().find(|(of, _)| *of == versions);
            let version = found.map(|(_, found)| found.etcd.version.clone());
            let version = version.unwrap_or_else(|| versions.select(&self.finder).etcd_version());
            etcdutl.insert(versions, GoProgram::etcdutl(&version).find(&others, progress)?.program);
        }
        let mut apiextensions = BTreeMap::new();
        for (versions, found) in
            assets.iter().filter(|(versions, _)| self.apiextensions.contains(versions))
        {
            let finder = versions.select(&self.finder).beside(&found.apiserver.version);
            apiextensions.insert(*versions, finder.find_apiextensions(progress)?);
        }
        let servers = if self.servers { self.find_servers(&others, progress)? } else { None };
        let kine = self.kine.then(|| GoProgram::kine().find(&others, progress)).transpose()?;
        Ok(Binaries { assets, servers, kine, etcdutl, apiextensions })
    }

    /// Finds PostgreSQL and NATS. Returns `None` to fall back to containers.
    fn find_servers(
        &self,
        finder: &ServerFinder,
        progress: &dyn Progress,
    ) -> Result<Option<ServerPrograms>, AssetError> {
        match finder.find(kab_lab::servers::external_postgres_url().is_none(), progress) {
            Err(error @ AssetError::Unavailable { .. }) if self.can_use_containers() => {
                // Omit the installation advice after the first line.
                let why = error.to_string().lines().next().unwrap_or_default().to_owned();
                progress.status(&format!("{why} Both servers run in containers instead"));
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    fn can_use_containers(&self) -> bool {
        self.fallback.as_ref().is_some_and(Images::are_available)
    }
}

/// Returns true if `cell` starts PostgreSQL and NATS.
pub(super) fn uses_servers(cell: &Cell) -> bool {
    cell.system == System::Conventional || cell.spec.cluster.datastore.is_server()
}

/// Returns the version-dependent control plane features that `cell` needs.
fn features(cell: &Cell) -> impl Iterator<Item = Feature> {
    let (cluster, system) = (&cell.spec.cluster, cell.system);
    let has_schema = !Defects::switched(system, &cell.spec.defects).has(Defect::NoSchema);
    let hardened = system.on_kubernetes() && (has_schema || system != System::Naive);
    let needed = [
        (!cluster.etcd.fsync, Feature::NoFsync),
        (cluster.apiserver.tracing, Feature::Tracing),
        (hardened, Feature::Hardening),
    ];
    needed.into_iter().filter_map(|(needed, feature)| needed.then_some(feature))
}
