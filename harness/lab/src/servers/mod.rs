//! The servers of the conventional system: PostgreSQL, which keeps entities, and
//! nats-server, which tells of changes. Child processes, on loopback unless others are to
//! reach them; or containers, if the user likes.

mod backup;
mod contained;
mod error;
mod nats;
mod postgres;
mod ready;
mod replicas;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use kab_evidence::record::{AssetRecord, Conditions};

pub use contained::{Contained, Images};
pub use error::ServersError;
pub use nats::{Nats, NatsAccess, NatsSpec, SUBSCRIBER};
pub use postgres::{Postgres, PostgresSpec};

use crate::assets::ServerPrograms;
use crate::keep::LabDir;
use crate::local::host;
use crate::process::{Account, Child, Supervisor};
use crate::progress::Progress;

/// The URL of a PostgreSQL that is there already: `$KAB_POSTGRES_URL`.
pub fn given_postgres() -> Option<String> {
    std::env::var("KAB_POSTGRES_URL").ok().filter(|url| !url.is_empty())
}

/// A password that nobody guesses: 32 hexadecimal digits.
pub fn secret() -> String {
    format!("{:032x}", rand::random::<u128>())
}

/// What the servers are to be like.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServersSpec {
    /// The URL of the administrator of a PostgreSQL that is there already; none
    /// to start one.
    pub given: Option<String>,
    /// The PostgreSQL that is started.
    pub postgres: PostgresSpec,
    /// The broker.
    pub nats: NatsSpec,
    /// The address of this machine at which they listen.
    pub host: IpAddr,
    /// Folder for their logs.
    pub logs: PathBuf,
}

impl ServersSpec {
    /// The PostgreSQL at `$KAB_POSTGRES_URL`, if that is set, else one of its
    /// own; everything by default.
    pub fn from_env(logs: PathBuf) -> Self {
        Self {
            given: given_postgres(),
            postgres: PostgresSpec::default(),
            nats: NatsSpec::default(),
            host: Ipv4Addr::LOCALHOST.into(),
            logs,
        }
    }
}

/// What a server says its settings are, by name.
type Settings = BTreeMap<String, String>;

/// Servers that are ready. Dropping them ends those that were started.
#[derive(Debug)]
pub struct Servers {
    postgres: Option<Postgres>,
    nats: Option<Nats>,
    contained: Vec<Contained>,
    /// Where each server that was started here has its data.
    data: BTreeMap<&'static str, PathBuf>,
    url: String,
    broker: NatsAccess,
    conditions: Conditions,
}

impl Servers {
    /// Starts them with their files in `dir`, and waits until they are ready.
    ///
    /// # Errors
    /// If one of them cannot be started, or does not become ready.
    #[boxed]
    pub async fn start(
        spec: &ServersSpec,
        programs: &ServerPrograms,
        dir: &LabDir,
        supervisor: &Supervisor,
        progress: &dyn Progress,
    ) -> Result<Self, ServersError> {
        let account = Account::unprivileged();
        let room = dir.room(account)?;
        let postgres = async {
            if spec.given.is_some() {
                return Ok(None);
            }
            let programs = programs.postgres.as_ref().ok_or(ServersError::NoPostgres)?;
            let (of, logs) = ((&spec.postgres, spec.host), &spec.logs);
            Postgres::start(of, programs, account, &room, logs, supervisor).await.map(Some)
        };
        let of = (&spec.nats, spec.host);
        let nats = Nats::start(of, &programs.nats, dir.path(), &spec.logs, supervisor);
        let (postgres, nats) = tokio::try_join!(postgres, nats)?;
        let url = match (&postgres, &spec.given) {
            (Some(started), _) => started.url().to_owned(),
            (None, given) => given.clone().unwrap_or_default(),
        };
        let told = match &postgres {
            Some(started) => started.settings().clone(),
            None => postgres::settings(&url).await?,
        };
        progress.say("PostgreSQL and nats-server are ready");
        let in_memory = postgres.is_some() && spec.postgres.disk_bytes.is_some();
        let conditions = Conditions {
            fidelity: fidelity(postgres.is_some(), in_memory, &told, (&spec.nats, spec.host)),
            command_lines: command_lines(postgres.as_ref(), &nats),
            assets: assets(programs, postgres.is_some()),
            host: host(postgres.as_ref().map_or(&room, Postgres::data)),
            ..conditions(&told, nats.settings())
        };
        let data = postgres.iter().map(|postgres| ("postgres", postgres.data().to_owned()));
        Ok(Self {
            data: data.chain([("nats-server", nats.data().to_owned())]).collect(),
            postgres,
            url,
            broker: nats.access().clone(),
            nats: Some(nats),
            contained: Vec::new(),
            conditions,
        })
    }

    /// The URL of PostgreSQL's administrator, password included.
    pub fn postgres_url(&self) -> &str {
        &self.url
    }

    /// How to reach the broker.
    pub const fn broker(&self) -> &NatsAccess {
        &self.broker
    }

    /// The PostgreSQL, if it was started here as a process.
    pub const fn postgres(&self) -> Option<&Postgres> {
        self.postgres.as_ref()
    }

    /// The broker, if it was started here as a process.
    pub const fn nats(&self) -> Option<&Nats> {
        self.nats.as_ref()
    }

    /// Those that run in containers.
    pub fn contained(&self) -> &[Contained] {
        &self.contained
    }

    /// Where the server called `name` keeps its data; none of a PostgreSQL that was there
    /// before.
    pub fn data(&self, name: &str) -> Option<&Path> {
        self.data.get(name).map(PathBuf::as_path)
    }

    /// The processes that were started here, but for those in containers.
    pub fn children(&self) -> Vec<Child> {
        let postgres = self.postgres.iter().map(Postgres::child);
        postgres.chain(self.nats.iter().map(Nats::child)).collect()
    }

    /// The process id of each, by its name.
    pub fn pids(&self) -> BTreeMap<String, u32> {
        self.children().iter().map(|child| (child.name().to_owned(), child.pid())).collect()
    }

    /// Under which conditions numbers taken here are taken.
    pub const fn conditions(&self) -> &Conditions {
        &self.conditions
    }

    /// Ends them at once, when their data is not needed any more.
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

/// `settings` under the name of their server: `postgres fsync`.
fn named<'a>(
    server: &'a str,
    settings: &'a Settings,
) -> impl Iterator<Item = (String, String)> + 'a {
    settings.iter().map(move |(name, value)| (format!("{server} {name}"), value.clone()))
}

/// What the servers say of themselves.
fn conditions(postgres: &Settings, nats: &Settings) -> Conditions {
    let version = |server: &str, said: Option<&String>| Some((server.to_owned(), said?.clone()));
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

fn fidelity(
    started: bool,
    in_memory: bool,
    told: &Settings,
    (nats, host): (&NatsSpec, IpAddr),
) -> String {
    let on = |name: &str| told.get(name).is_some_and(|value| value == "on");
    let postgres = match (started, on("fsync") && on("synchronous_commit")) {
        _ if in_memory => "Real PostgreSQL with a small disk in memory",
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
