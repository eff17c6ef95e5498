//! Fixtures for the conventional system: real PostgreSQL and NATS servers that concurrent tests
//! share, and a database for each test.

use std::path::Path;
use std::sync::{Arc, Weak};

use async_nats::jetstream::Context;
use kab_backend::conventional::{Database, Endpoints};
use kab_backend::defect::Defects;
use kab_backend::deploy::{DeploySpec, Limits};
use kab_backend::store::Draft;
use kab_backend::store::postgres::PostgresStore;
use kab_backend::system::System;
use kab_evidence::id::OpId;
use kab_lab::assets::ServerFinder;
use kab_lab::process::{Child, ChildSpec, Supervisor};
use kab_lab::progress::Silent;
use kab_lab::servers::{Servers, ServersSpec};
use kab_lab::state::{LabDir, Labs};
use serde::Serialize;
use tokio::sync::Mutex;
use tokio_postgres::{Client, NoTls};

/// Servers that are stopped and deleted when the last test drops them.
pub struct TestServers {
    pub servers: Servers,
    _supervisor: Supervisor,
    _dir: LabDir,
    _state: tempfile::TempDir,
}

static SERVERS: Mutex<Weak<TestServers>> = Mutex::const_new(Weak::new());

/// Starts new servers. Call this directly only in a test that breaks them.
pub async fn start_servers() -> TestServers {
    let programs = tokio::task::spawn_blocking(|| {
        ServerFinder::from_env().unwrap().find(true, &Silent).unwrap()
    });
    let programs = programs.await.unwrap();
    let state = tempfile::tempdir().unwrap();
    let dir = Labs::at(state.path()).create(None).unwrap();
    let supervisor = Supervisor::new().unwrap();
    let spec = ServersSpec { given: None, ..ServersSpec::from_env(dir.path().join("logs")) };
    let servers = Servers::start(&spec, &programs, &dir, &supervisor, &Silent).await.unwrap();
    TestServers { servers, _supervisor: supervisor, _dir: dir, _state: state }
}

/// Returns the servers that other tests are using, or starts them.
pub async fn shared_servers() -> Arc<TestServers> {
    let mut shared = SERVERS.lock().await;
    if let Some(shared_servers) = shared.upgrade() {
        return shared_servers;
    }
    let shared_servers = Arc::new(start_servers().await);
    *shared = Arc::downgrade(&shared_servers);
    shared_servers
}

/// A database for one test.
pub struct TestDatabase {
    pub shared_servers: Arc<TestServers>,
    pub database: Database,
    /// A connection as the administrator.
    pub admin: Client,
}

impl TestDatabase {
    pub async fn new() -> Self {
        let shared_servers = shared_servers().await;
        let database = Database::create(shared_servers.servers.postgres_url()).await.unwrap();
        let admin = client(database.admin_url()).await;
        Self { shared_servers, database, admin }
    }

    pub async fn store(&self, tenant: &str) -> PostgresStore {
        PostgresStore::connect(self.database.gateway_url(), tenant, 4).await.unwrap()
    }

    pub fn endpoints(&self) -> Endpoints {
        Endpoints::from(&self.shared_servers.servers)
    }

    /// Connects to JetStream.
    pub async fn broker(&self) -> Context {
        let broker = self.endpoints().broker;
        let options = async_nats::ConnectOptions::new()
            .user_and_password(broker.user.clone(), broker.password.clone());
        async_nats::jetstream::new(options.connect(&broker.url).await.unwrap())
    }
}

/// Connects to PostgreSQL.
pub async fn client(url: &str) -> Client {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

/// Returns a valid Todo.
pub fn draft(code: &str) -> Draft<'_> {
    Draft {
        code: code.into(),
        message: "milk".into(),
        when: "2030-03-06T23:52:48Z".into(),
        records: None,
    }
}

pub fn op(number: u64) -> OpId {
    OpId::new(0xc0de, number)
}

/// Starts an app as a process, and waits until it is ready.
pub async fn app<C: Serialize>(
    supervisor: &Supervisor,
    dir: &Path,
    app: &str,
    name: &str,
    config: &C,
) -> Child {
    let file = dir.join(format!("{name}.json"));
    std::fs::write(&file, serde_json::to_vec(config).unwrap()).unwrap();
    let log = dir.join(format!("{name}.log"));
    let spec = ChildSpec::new(name, env!("CARGO_BIN_EXE_kab_app"), log)
        .args(["app", app, "--config"])
        .args([file])
        .env("KAB_SPANS_DIR", dir.join("spans"))
        .lines();
    let child = supervisor.spawn(spec).unwrap();
    let mut lines = child.take_lines().unwrap();
    let line = lines.recv().await;
    assert!(line.is_some(), "{name}: {:?}", child.ended().await);
    child
}

/// Returns the settings for a conventional system that keeps its files in `dir`.
pub fn spec(tenant: &str, dir: &Path) -> DeploySpec {
    DeploySpec {
        host: std::net::Ipv4Addr::LOCALHOST.into(),
        kubeconfig: "/nonexistent".into(),
        variant: System::Conventional,
        defects: Defects::of(System::Conventional),
        limits: Limits::default(),
        prefix: String::new(),
        namespace: tenant.to_owned(),
        program: env!("CARGO_BIN_EXE_kab_app").into(),
        leading_args: Vec::new(),
        replicas: Vec::new(),
        work_dir: dir.join("work"),
        spans_dir: dir.join("spans"),
        logs_dir: dir.join("logs"),
    }
}
