//! The clusters for operator tests: a local control plane without nodes, and a kind cluster.
//!
//! Tests share a cluster but use it one at a time, because the Todo CRD is cluster-wide.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use futures::future::select_all;
use kab_backend::deploy::DeploySpec;
use kab_backend::pods::PodsSpec;
use kab_cluster::client::install_tls_provider;
use kab_lab::assets::Finder;
use kab_lab::image::pack;
use kab_lab::kind::{Components, Kind, KindSpec};
use kab_lab::local::{Flags, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use kab_lab::state::{LabDir, Labs};
use serde_json::json;
use tokio::sync::{Mutex, MutexGuard};

/// What runs an instance's pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PodRuntime {
    /// The stand-in, with local processes.
    Processes,
    /// The nodes of a kind cluster.
    Nodes,
}

/// The images that are loaded onto every node.
const IMAGES: [&str; 2] = ["kab:1.0.0", "kab:1.1.0"];

/// A cluster that is deleted when the last test drops it.
pub struct Cluster {
    provider: Provider,
    /// Set when a test fails, because it may have left objects behind.
    dirty: AtomicBool,
}

enum Provider {
    Local {
        local: Box<Local>,
        _supervisor: Supervisor,
        _dir: tempfile::TempDir,
    },
    /// Uses a `LabDir`, so that `kab clean` finds the nodes if the tests are killed.
    Kind {
        kind: Box<Kind>,
        _dir: LabDir,
    },
}

/// A lazily started cluster, and the lock that serializes its tests.
struct Shared {
    cluster: Mutex<Weak<Cluster>>,
    turn: Mutex<()>,
}

/// The tests mostly wait, so two of them can run at once, each on its own control plane.
static PROCESSES: [Shared; 2] = [Shared::new(), Shared::new()];
static NODES: [Shared; 1] = [Shared::new()];

impl Shared {
    const fn new() -> Self {
        Self { cluster: Mutex::const_new(Weak::new()), turn: Mutex::const_new(()) }
    }

    async fn cluster(&self, runtime: PodRuntime) -> Arc<Cluster> {
        let mut shared = self.cluster.lock().await;
        if let Some(cluster) = shared.upgrade()
            && !cluster.dirty.load(Ordering::Relaxed)
        {
            return cluster;
        }
        install_tls_provider();
        let provider = match runtime {
            PodRuntime::Processes => local().await,
            PodRuntime::Nodes => kind().await,
        };
        let cluster = Arc::new(Cluster { provider, dirty: AtomicBool::new(false) });
        *shared = Arc::downgrade(&cluster);
        cluster
    }
}

impl Cluster {
    /// Waits for exclusive use of a cluster.
    pub async fn take(runtime: PodRuntime) -> (Arc<Self>, MutexGuard<'static, ()>) {
        let pool: &'static [Shared] = match runtime {
            PodRuntime::Processes => &PROCESSES,
            PodRuntime::Nodes => &NODES,
        };
        // Hold references while waiting, or a cluster would stop with its previous test.
        let mut running = Vec::new();
        for shared in pool {
            running.extend(shared.cluster.lock().await.upgrade());
        }
        let (turn, index, others) =
            select_all(pool.iter().map(|shared| Box::pin(shared.turn.lock()))).await;
        drop(others);
        // Drop a dirty cluster first, so that it does not run beside its successor.
        running.retain(|cluster| !cluster.dirty.load(Ordering::Relaxed));
        (pool[index].cluster(runtime).await, turn)
    }

    /// Makes later tests start a new cluster.
    pub fn mark_dirty(&self) {
        self.dirty.store(true, Ordering::Relaxed);
    }

    /// Returns the administrator's kubeconfig.
    pub fn kubeconfig(&self) -> &Path {
        match &self.provider {
            Provider::Local { local, .. } => local.kubeconfig(),
            Provider::Kind { kind, .. } => kind.kubeconfig(),
        }
    }

    /// Returns the settings to run `deploy` in pods, or `None` if the cluster has no nodes.
    pub fn pods(&self, deploy: &DeploySpec) -> Option<PodsSpec> {
        let Provider::Kind { kind, .. } = &self.provider else { return None };
        let namespace = &deploy.namespace;
        let (spans_dir, prefix) = (kind.evidence(), format!("{namespace}-"));
        Some(PodsSpec {
            no_informer: false,
            subscriber_url: None,
            deploy: DeploySpec { spans_dir, prefix, ..deploy.clone() },
            image: IMAGES[0].to_owned(),
            spans: kind.evidence_on_nodes(),
            node: kind.nodes()[0].address,
        })
    }
}

async fn local() -> Provider {
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let assets = Finder::from_env(Vec::new()).unwrap().find(false, &Silent).unwrap();
    let spec = LocalSpec::unmeasured();
    let local = Local::start(&spec, &assets, dir.path(), &supervisor, &Silent).await.unwrap();
    Provider::Local { local: Box::new(local), _supervisor: supervisor, _dir: dir }
}

async fn kind() -> Provider {
    let labs = Labs::from_env().unwrap();
    // Remove the clusters of killed test runs.
    labs.sweep().unwrap();
    let dir = labs.create(None).unwrap();
    let archive = dir.path().join("kab.tar");
    let packing = tokio::task::spawn_blocking({
        let archive = archive.clone();
        let program = env!("CARGO_BIN_EXE_kab_app");
        move || pack(program.as_ref(), &IMAGES.map(str::to_owned), &archive)
    });
    // Restart containers and update mounted Secrets within seconds instead of minutes.
    let kubelet = json!({
        "kind": "KubeletConfiguration",
        "featureGates": { "KubeletCrashLoopBackOffMax": true },
        "crashLoopBackOff": { "maxContainerRestartPeriod": "1s" },
        "syncFrequency": "1s",
    });
    let spec = KindSpec {
        config: Some(json!({ "kubeadmConfigPatches": [kubelet.to_string()] })),
        components: Components {
            etcd: Flags::from([("unsafe-no-fsync".to_owned(), "true".to_owned())]),
            ..Components::default()
        },
        shared: dir.path().join("spans"),
        logs: dir.path().join("logs"),
        ..KindSpec::default()
    };
    let supervisor = Supervisor::new().unwrap();
    let provider = Kind::create(&spec, &dir, &supervisor, &Silent).await;
    let kind = provider.unwrap_or_else(|error| panic!("{error}"));
    packing.await.unwrap().unwrap();
    kind.load(&archive, &spec.logs, &supervisor, &Silent).await.unwrap();
    Provider::Kind { kind: Box::new(kind), _dir: dir }
}
