//! Finds, downloads or builds the server binaries for all cells, before the first cell starts.

use std::collections::BTreeSet;

use kab_backend::defect::{Defect, Defects};
use kab_lab::assets::{
    Asset, Assets, Feature, Finder, Release, ServerError, ServerFinder, ServerPrograms,
};
use kab_lab::progress::Progress;
use kab_lab::servers::Images;
use kab_scenario::model::{Cluster, EtcdMinor, Minor, System};
use kab_scenario::plan::Cell;

use crate::environment::images;
use crate::error::RunError;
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

    /// Configures `finder` for these versions.
    fn select(self, finder: &mut Finder) {
        let release = self.kubernetes.and_then(|minor| Release::of(minor.name()));
        finder.exact = release.is_some();
        finder.release = release.unwrap_or(Release::DEFAULT);
        finder.etcd_of = self.etcd.and_then(|minor| finder.release.with_etcd(minor.name()));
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
    let conventional = |cell: &&Cell| cell.system == System::Conventional;
    let local = |cell: &&Cell| cell.spec.cluster.provider.is_local();
    let planes = cells.iter().filter(|cell| !conventional(cell) && local(cell));
    let versions: BTreeSet<_> =
        planes.clone().map(|cell| Versions::of(&cell.spec.cluster)).collect();
    let kine = planes.clone().any(|cell| !cell.spec.cluster.datastore.is_etcd());
    let needs_datastore = |cell: &&Cell| cell.spec.cluster.datastore.is_server();
    let servers = cells.iter().copied().filter(|cell| conventional(cell) || needs_datastore(cell));
    let mut servers = servers.filter(|cell| cell.spec.servers.run_in.is_processes());
    let images = servers.next().map(|cell| images(&cell.spec.servers));
    // Servers in containers cannot have separate disks.
    let disks = cells.iter().any(|cell| cell.spec.cluster.disk.is_some());
    let controllers = cells.iter().any(|cell| cell.spec.cluster.controller_manager.is_some());
    // A download or build blocks for minutes. It gets its own thread, so that it can be
    // interrupted.
    let (sender, mut messages) = tokio::sync::mpsc::unbounded_channel();
    let mut finder = request.finder.clone();
    finder.features.extend(cells.iter().copied().filter(local).flat_map(features));
    let find = move || -> Result<Binaries, RunError> {
        let forward = ChannelProgress(sender);
        let mut assets = Vec::new();
        for versions in versions {
            versions.select(&mut finder);
            assets.push((versions, finder.find(controllers, &forward)?));
        }
        let given = kab_lab::servers::external_postgres_url().is_some();
        let servers =
            images.map(|images| find_servers(!given, disks, &images, &forward)).transpose()?;
        let kine = match kine {
            true => Some(ServerFinder::from_env()?.find_kine(&forward)?),
            false => None,
        };
        Ok(Binaries { assets, servers: servers.flatten(), kine })
    };
    let mut finding = tokio::task::spawn_blocking(find);
    loop {
        tokio::select! {
            biased;
            () = stop.wait() => return Ok(None),
            Some(message) = messages.recv() => message.print(progress),
            found = &mut finding => {
                while let Ok(message) = messages.try_recv() {
                    message.print(progress);
                }
                return match found {
                    Ok(binaries) => Ok(Some(binaries?)),
                    Err(panic) => std::panic::resume_unwind(panic.into_panic()),
                };
            }
        }
    }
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

/// Finds PostgreSQL and NATS. Returns `None` to fall back to containers if a binary is missing,
/// `images` are present, and no separate `disks` are needed.
fn find_servers(
    postgres: bool,
    disks: bool,
    images: &Images,
    progress: &dyn Progress,
) -> Result<Option<ServerPrograms>, ServerError> {
    match ServerFinder::from_env()?.find(postgres, progress) {
        Err(error @ (ServerError::NoPostgres { .. } | ServerError::NoNats { .. }))
            if !disks && images.are_available() =>
        {
            // Omit the installation advice after the first line.
            let why = error.to_string().lines().next().unwrap_or_default().to_owned();
            progress.status(&format!("{why} Both servers run in containers instead"));
            Ok(None)
        }
        found => found.map(Some),
    }
}

/// A progress message from the blocking thread.
enum ProgressMessage {
    Status(String),
    Bytes(String, u64, Option<u64>),
}

impl ProgressMessage {
    fn print(self, progress: &dyn Progress) {
        match self {
            Self::Status(text) => progress.status(&text),
            Self::Bytes(what, done, total) => progress.bytes(&what, done, total),
        }
    }
}

struct ChannelProgress(tokio::sync::mpsc::UnboundedSender<ProgressMessage>);

impl Progress for ChannelProgress {
    fn status(&self, text: &str) {
        // The receiver is dropped when the run is stopped.
        let _ = self.0.send(ProgressMessage::Status(text.to_owned()));
    }

    fn bytes(&self, what: &str, done: u64, total: Option<u64>) {
        let _ = self.0.send(ProgressMessage::Bytes(what.to_owned(), done, total));
    }
}
