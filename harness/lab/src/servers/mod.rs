//! Runs the servers of the conventional system: PostgreSQL stores entities, and nats-server
//! delivers change events.
//!
//! They run as child processes, on loopback unless pods must reach them, or optionally in
//! containers.

mod backup;
mod containers;
mod error;
mod nats;
mod postgres;
mod ready;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use kab_evidence::record::{AssetRecord, Conditions};

use crate::disk::DiskSpec;
pub use crate::secrets::secret;
pub use containers::{ContainerServer, Images};
pub use error::ServersError;
pub use nats::{Nats, NatsAccess, NatsSpec, SUBSCRIBER};
pub use postgres::{Postgres, PostgresSpec};

use crate::assets::ServerPrograms;
use crate::host::host;
use crate::process::inherited::go_settings;
use crate::process::{Account, Child, Supervisor};
use crate::progress::Progress;
use crate::state::LabDir;

/// Returns `$KAB_POSTGRES_URL`, which selects an existing PostgreSQL server.
pub fn external_postgres_url() -> Option<String> {
    std::env::var("KAB_POSTGRES_URL").ok().filter(|url| !url.is_empty())
}

/// Settings for both servers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServersSpec {
    /// The administrator URL of an existing PostgreSQL. With `None`, kab starts its own.
    pub given: Option<String>,
    pub postgres: PostgresSpec,
    pub nats: NatsSpec,
    /// The local address to listen on.
    pub host: IpAddr,
    /// The log folder.
    pub logs: PathBuf,
}

impl ServersSpec {
    /// Returns the default settings, with the PostgreSQL from `$KAB_POSTGRES_URL` if that is set.
    pub fn from_env(logs: PathBuf) -> Self {
        Self {
            given: external_postgres_url(),
            postgres: PostgresSpec::default(),
            nats: NatsSpec::default(),
            host: Ipv4Addr::LOCALHOST.into(),
            logs,
        }
    }
}

/// The settings that a server reports, by name.
type Settings = BTreeMap<String, String>;

/// A running PostgreSQL and nats-server. Dropping it stops those that kab started.
#[derive(Debug)]
pub struct Servers {
    postgres: Option<Postgres>,
    nats: Option<Nats>,
    containers: Vec<ContainerServer>,
    /// The data folder of each server that kab started.
    data: BTreeMap<&'static str, PathBuf>,
    url: String,
    broker: NatsAccess,
    conditions: Conditions,
}

impl Servers {
    /// Starts the servers as processes with their files in `dir`, and waits until they are ready.
    #[boxed]
    pub async fn start(
        spec: &ServersSpec,
        programs: &ServerPrograms,
        dir: &LabDir,
        supervisor: &Supervisor,
        progress: &dyn Progress,
    ) -> Result<Self, ServersError> {
        let account = Account::unprivileged();
        let server_dir = dir.server_dir(account)?;
        let postgres = async {
            if spec.given.is_some() {
                return Ok(None);
            }
            let programs = programs.postgres.as_ref().ok_or(ServersError::NoPostgres)?;
            let (of, logs) = ((&spec.postgres, spec.host), &spec.logs);
            Postgres::start(of, programs, account, &server_dir, logs, supervisor).await.map(Some)
        };
        let of = (&spec.nats, spec.host);
        let nats = Nats::start(of, &programs.nats, dir.path(), &spec.logs, supervisor);
        let (postgres, nats) = tokio::try_join!(postgres, nats)?;
        let url = match (&postgres, &spec.given) {
            (Some(started), _) => started.url().to_owned(),
            (None, given) => given.clone().unwrap_or_default(),
        };
        let reported = match &postgres {
            Some(started) => started.settings().clone(),
            None => postgres::settings(&url).await?,
        };
        progress.status("PostgreSQL and nats-server are ready");
        let disk = postgres.as_ref().and(spec.postgres.disk);
        let mut conditions = Conditions {
            fidelity: fidelity(postgres.is_some(), disk, &reported, (&spec.nats, spec.host)),
            command_lines: command_lines(postgres.as_ref(), &nats),
            assets: assets(programs, postgres.is_some()),
            host: host(postgres.as_ref().map_or(&server_dir, Postgres::data)),
            ..conditions(&reported, nats.settings())
        };
        conditions.settings.extend(go_settings());
        let data = postgres.iter().map(|postgres| ("postgres", postgres.data().to_owned()));
        Ok(Self {
            data: data.chain([("nats-server", nats.data().to_owned())]).collect(),
            postgres,
            url,
            broker: nats.access().clone(),
            nats: Some(nats),
            containers: Vec::new(),
            conditions,
        })
    }

    /// Returns the administrator URL, including the password.
    pub fn postgres_url(&self) -> &str {
        &self.url
    }

    /// Returns the address and credentials of nats-server.
    pub const fn broker(&self) -> &NatsAccess {
        &self.broker
    }

    /// Returns PostgreSQL if it runs as a child process.
    pub const fn postgres(&self) -> Option<&Postgres> {
        self.postgres.as_ref()
    }

    /// Returns nats-server if it runs as a child process.
    pub const fn nats(&self) -> Option<&Nats> {
        self.nats.as_ref()
    }

    /// Returns the servers that run in containers.
    pub fn containers(&self) -> &[ContainerServer] {
        &self.containers
    }

    /// Returns a server's data folder, or `None` for an external PostgreSQL.
    pub fn data(&self, name: &str) -> Option<&Path> {
        self.data.get(name).map(PathBuf::as_path)
    }

    /// Returns the servers that run as child processes.
    pub fn children(&self) -> Vec<Child> {
        let postgres = self.postgres.iter().map(Postgres::child);
        postgres.chain(self.nats.iter().map(Nats::child)).collect()
    }

    /// Returns the PID of each child process, by name.
    pub fn pids(&self) -> BTreeMap<String, u32> {
        self.children().iter().map(|child| (child.name().to_owned(), child.pid())).collect()
    }

    /// Returns the test conditions for the run record.
    pub const fn conditions(&self) -> &Conditions {
        &self.conditions
    }

    /// Stops the servers immediately. Use it when the data is no longer needed.
    #[boxed]
    pub async fn stop_now(self) {
        if let Some(nats) = self.nats {
            nats.stop_now().await;
        }
        if let Some(postgres) = self.postgres {
            postgres.stop_now().await;
        }
    }
}

/// Prefixes each setting with the server name, as in `postgres fsync`.
fn named<'a>(
    server: &'a str,
    settings: &'a Settings,
) -> impl Iterator<Item = (String, String)> + 'a {
    settings.iter().map(move |(name, value)| (format!("{server} {name}"), value.clone()))
}

/// Builds test conditions from the reported settings.
fn conditions(postgres: &Settings, nats: &Settings) -> Conditions {
    let version =
        |server: &str, output: Option<&String>| Some((server.to_owned(), output?.clone()));
    let versions = [
        version("postgres", postgres.get("server_version")),
        version("nats-server", nats.get("version")),
    ];
    Conditions {
        provider: "local".to_owned(),
        versions: versions.into_iter().flatten().collect(),
        settings: named("postgres", postgres).chain(named("nats-server", nats)).collect(),
        ..Conditions::default()
    }
}

fn command_lines(postgres: Option<&Postgres>, nats: &Nats) -> BTreeMap<String, Vec<String>> {
    let postgres = postgres.map(|p| ("postgres".to_owned(), p.command_line().to_owned()));
    let nats = ("nats-server".to_owned(), nats.command_line().to_owned());
    postgres.into_iter().chain([nats]).collect()
}

fn assets(programs: &ServerPrograms, started: bool) -> Vec<AssetRecord> {
    let postgres = programs.postgres.iter().filter(|_| started).map(|found| &found.postgres);
    postgres.chain([&programs.nats]).map(AssetRecord::from).collect()
}

/// Describes for the report how this setup differs from production.
fn fidelity(
    started: bool,
    disk: Option<DiskSpec>,
    reported: &Settings,
    (nats, host): (&NatsSpec, IpAddr),
) -> String {
    let on = |name: &str| reported.get(name).is_some_and(|value| value == "on");
    let postgres = match (started, on("fsync") && on("synchronous_commit")) {
        _ if disk.is_some_and(|disk| disk.can_throttle) => {
            "Real PostgreSQL with a disk in memory whose rates the kernel limits"
        }
        _ if disk.is_some() => "Real PostgreSQL with a small disk in memory",
        (true, true) => "Real PostgreSQL on this machine, with fsync at each commit",
        (true, false) => "Real PostgreSQL on this machine, without fsync",
        (false, true) => "Your PostgreSQL, with fsync at each commit",
        (false, false) => "Your PostgreSQL, without fsync",
    };
    let broker = match nats.sync_interval.as_str() {
        "always" => "with fsync at each message".to_owned(),
        every => format!("with fsync every {every}"),
    };
    let network = if host.is_loopback() { "loopback" } else { "a bridge on this machine" };
    format!(
        "{postgres}, and one real nats-server over {network}, {broker}; without TLS, and \
         without replicas unless a step adds them."
    )
}
