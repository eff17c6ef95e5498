//! PostgreSQL as a child process on loopback, made for a lab and thrown away
//! with it.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io::Write;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use rustix::process::Signal;
use tokio::sync::OnceCell;
use tokio::task::block_in_place;
use tokio_postgres::NoTls;

use super::ServersError;
use super::error::failed;
use super::ready::ready;
use super::replicas::Replicas;
use crate::assets::PostgresPrograms;
use crate::disk::Disk;
use crate::folders;
use crate::local::ports;
use crate::process::{Account, Child, ChildSpec, Supervisor};

/// The administrator, who exists in the lab only.
pub(super) const ADMIN: &str = "postgres";

/// How often a server is tried when its port is taken by others.
const MAX_ATTEMPTS: usize = 5;

/// How long an orderly end may take, and one in a hurry.
const GRACE: Duration = Duration::from_secs(10);
const HURRY: Duration = Duration::from_secs(2);

/// How often it is looked whether it is back.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long a drop waits for a killed server to be gone.
const DROP_TIMEOUT: Duration = Duration::from_secs(10);

/// Settings that are on by default, and named all the same: nobody is to be in
/// doubt that an acknowledged write is on the disk.
const DURABLE: [(&str, &str); 3] =
    [("fsync", "on"), ("synchronous_commit", "on"), ("full_page_writes", "on")];

/// What is asked of a server about itself, for the conditions.
const TOLD: &[&str] = &[
    "server_version",
    "fsync",
    "synchronous_commit",
    "full_page_writes",
    "wal_sync_method",
    "wal_level",
    "commit_delay",
    "checkpoint_timeout",
    "max_wal_size",
    "shared_buffers",
    "work_mem",
    "effective_cache_size",
    "max_connections",
    "autovacuum",
    "data_checksums",
    "default_transaction_isolation",
    "server_encoding",
];

/// What PostgreSQL is to be like.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PostgresSpec {
    /// Settings beside the defaults, by name.
    pub settings: BTreeMap<String, String>,
    /// The size of a disk of its own, in memory, in bytes; none if its data are on this
    /// machine's.
    pub disk_bytes: Option<u64>,
}

/// A PostgreSQL that is ready. Dropping it ends it.
#[derive(Debug)]
pub struct Postgres {
    /// How to start it again, and the process that it is now.
    spec: ChildSpec,
    child: Mutex<Child>,
    pub(super) replicas: OnceCell<Replicas>,
    disk: Option<Disk>,
    pub(super) launcher: Launcher,
    pub(super) port: u16,
    url: String,
    data: PathBuf,
    command_line: Vec<String>,
    settings: BTreeMap<String, String>,
}

/// What a server and its replicas have in common.
#[derive(Debug, Clone)]
pub(super) struct Launcher {
    spec: PostgresSpec,
    program: PathBuf,
    pub(super) account: Option<Account>,
    pub(super) host: IpAddr,
    pub(super) password: String,
    home: PathBuf,
    logs: PathBuf,
}

impl Launcher {
    /// Starts a server on `data` at a free port, and waits until it accepts connections.
    pub(super) async fn launch(
        &self,
        name: &str,
        data: PathBuf,
        supervisor: &Supervisor,
    ) -> Result<Postgres, ServersError> {
        let Self { spec, program, account, host, password, home, logs } = self;
        let log = logs.join(format!("{name}.log"));
        let mut tries = 0;
        loop {
            tries += 1;
            let ports = ports::free(1).map_err(ServersError::Ports)?;
            let port = ports.first().copied().unwrap_or_default();
            let command_line = command_line(&data, (*host, port), spec);
            // The log of a try before would explain the wrong death.
            let _ = fs::remove_file(&log);
            let process = ChildSpec::new(name, program, &log)
                .args(&command_line)
                .account(*account)
                .dir(home)
                .env("LC_ALL", "C")
                .lines_of_stderr()
                .unannounced();
            let process = plain(process);
            let child = supervisor.spawn(process.clone())?;
            match ready(&child, |line| line.contains("ready to accept")).await {
                Err(error) if is_address_in_use(&error) && tries < MAX_ATTEMPTS => continue,
                outcome => outcome?,
            }
            child.announce(supervisor);
            let address = SocketAddr::from((*host, port));
            let url = format!("postgres://{ADMIN}:{password}@{address}/postgres");
            let settings = settings(&url).await?;
            let (spec, child) = (process, Mutex::new(child));
            return Ok(Postgres {
                spec,
                child,
                replicas: OnceCell::new(),
                disk: None,
                launcher: self.clone(),
                port,
                url,
                data,
                command_line,
                settings,
            });
        }
    }
}

impl Postgres {
    /// Makes a data folder in `room`, which `account` must reach, starts a server
    /// on it as that account, at an address of this machine, and waits until it takes
    /// connections.
    pub(super) async fn start(
        (spec, host): (&PostgresSpec, IpAddr),
        programs: &PostgresPrograms,
        account: Option<Account>,
        room: &Path,
        logs: &Path,
        supervisor: &Supervisor,
    ) -> Result<Self, ServersError> {
        let disk = spec.disk_bytes.map(|bytes| Disk::make(room, "postgres", bytes)).transpose()?;
        let home = disk.as_ref().map_or(room, Disk::path).join("postgres");
        private_folder(&home, account)?;
        let password = super::secret();
        let data = init(programs, account, &home, &password, logs, supervisor).await?;
        if !host.is_loopback() {
            admit_all(&data.join("pg_hba.conf"))?;
        }
        let (program, logs) = (programs.postgres.program.clone(), logs.to_owned());
        let launcher =
            Launcher { spec: spec.clone(), program, account, host, password, home, logs };
        let mut server = launcher.launch("postgres", data, supervisor).await?;
        server.disk = disk;
        Ok(server)
    }

    /// Replaces `folder` with a copy of its data, on which another server can start.
    pub(super) fn copy_to(&self, folder: &Path) -> Result<(), ServersError> {
        block_in_place(|| folders::snapshot(&self.child(), &self.data, folder))
            .and_then(|()| fs::remove_file(folder.join("postmaster.pid")))
            .map_err(failed("copying", &self.data))
    }

    /// The URL of its administrator, password included: for setting up, not for
    /// what is measured.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The folder in which it keeps everything.
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// Its process.
    pub fn child(&self) -> Child {
        self.child.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The disk that it has for itself, if it has one.
    pub const fn disk(&self) -> Option<&Disk> {
        self.disk.as_ref()
    }

    /// Ends it in order if it still runs, starts it again on the same data, and waits until it
    /// takes connections.
    ///
    /// # Errors
    /// If it does not become ready.
    #[boxed]
    pub async fn restart(&self, supervisor: &Supervisor) -> Result<(), ServersError> {
        let before = self.child();
        // A paused process cannot end in order.
        before.go_on();
        before.stop_by(Signal::INT, GRACE).await;
        self.recover(supervisor).await
    }

    /// Waits until it takes connections again, and starts it if it has ended.
    ///
    /// # Errors
    /// If it does not become ready.
    #[boxed]
    pub async fn recover(&self, supervisor: &Supervisor) -> Result<(), ServersError> {
        // While it mends itself, it lets nobody in.
        while settings(&self.url).await.is_err() {
            if self.child().has_ended().is_some() {
                let child = supervisor.spawn(self.spec.clone())?;
                *self.child.lock().unwrap_or_else(PoisonError::into_inner) = child.clone();
                ready(&child, |line| line.contains("ready to accept connections")).await?;
                child.announce(supervisor);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Its command line, without the program.
    pub fn command_line(&self) -> &[String] {
        &self.command_line
    }

    /// What it says its settings are, by name.
    pub const fn settings(&self) -> &BTreeMap<String, String> {
        &self.settings
    }

    /// Ends it in order: transactions under way are given up, and everything is
    /// written out.
    #[boxed]
    pub async fn stop(self) {
        self.child().stop_by(Signal::INT, GRACE).await;
    }

    /// Ends it at once, when its data is not needed any more. It is asked to
    /// nevertheless: only so it gives back its shared memory.
    #[boxed]
    pub async fn stop_now(&self) {
        self.child().stop_by(Signal::QUIT, HURRY).await;
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let child = self.child();
        child.ask(Signal::QUIT);
        if child.wait_blocking(HURRY).is_none() {
            child.kill();
        }
        if child.wait_blocking(DROP_TIMEOUT).is_none() {
            ::tracing::error!(pid = child.pid(), "PostgreSQL was killed, but is still running");
        }
    }
}

/// What the server at `url` says its settings are, by name.
pub(super) async fn settings(url: &str) -> Result<BTreeMap<String, String>, ServersError> {
    let config: tokio_postgres::Config = url.parse().map_err(ServersError::Url)?;
    let address = format!("{:?}:{:?}", config.get_hosts(), config.get_ports());
    let ask = async || -> Result<BTreeMap<String, String>, tokio_postgres::Error> {
        let (client, connection) = config.connect(NoTls).await?;
        let connection = tokio::spawn(connection);
        let rows = client
            .query(
                "SELECT name, current_setting(name) FROM pg_settings WHERE name = ANY($1)",
                &[&TOLD],
            )
            .await?;
        drop(client);
        let _ = connection.await;
        rows.iter().map(|row| Ok((row.try_get(0)?, row.try_get(1)?))).collect()
    };
    ask().await.map_err(|source| ServersError::Settings { address, source })
}

/// Makes the data folder in `home`, whose administrator has `password`.
async fn init(
    programs: &PostgresPrograms,
    account: Option<Account>,
    home: &Path,
    password: &str,
    logs: &Path,
    supervisor: &Supervisor,
) -> Result<PathBuf, ServersError> {
    let (data, secret) = (home.join("data"), home.join("password"));
    let mut file = fs::OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&secret)
        .map_err(failed("making", &secret))?;
    writeln!(file, "{password}").map_err(failed("writing", &secret))?;
    if let Some(account) = account {
        account.own(&secret).map_err(failed("changing the owner of", &secret))?;
    }
    let child = ChildSpec::new("initdb", &programs.initdb, logs.join("initdb.log"))
        .args(["--username", ADMIN, "--auth", "scram-sha-256", "--encoding", "UTF8"])
        .args(["--locale", "C", "--pwfile"])
        .args([&secret])
        .args(["--pgdata"])
        .args([&data])
        .account(account)
        .dir(home)
        .unannounced();
    let ended = supervisor.spawn(plain(child))?.ended().await;
    let _ = fs::remove_file(&secret);
    if !ended.success() {
        return Err(ServersError::Initdb { how: ended.to_string(), log_tail: ended.log_tail });
    }
    Ok(data)
}

/// Without what the environment would have PostgreSQL do.
fn plain(child: ChildSpec) -> ChildSpec {
    ["PGDATA", "PGPORT", "PGHOST", "PGOPTIONS", "PGUSER", "PGDATABASE"]
        .into_iter()
        .fold(child, ChildSpec::env_remove)
}

/// Lets whoever has a password come from anywhere; by itself, initdb lets in this machine
/// alone.
fn admit_all(file: &Path) -> Result<(), ServersError> {
    let opened = fs::OpenOptions::new().append(true).open(file);
    opened
        .and_then(|mut file| writeln!(file, "host all all all scram-sha-256"))
        .map_err(failed("writing", file))
}

fn command_line(data: &Path, (host, port): (IpAddr, u16), spec: &PostgresSpec) -> Vec<String> {
    let (host, port) = (host.to_string(), port.to_string());
    let own = [
        ("listen_addresses", host.as_str()),
        ("port", port.as_str()),
        ("unix_socket_directories", ""),
        ("log_destination", "stderr"),
        ("logging_collector", "off"),
        // In the data folder, which goes away with the lab, however that ends.
        ("dynamic_shared_memory_type", "mmap"),
    ];
    [vec!["-D".to_owned(), data.display().to_string()], arguments(spec, &own)].concat()
}

/// The settings that `spec` wants, and those of `own`, as arguments of the server.
pub(super) fn arguments(spec: &PostgresSpec, own: &[(&str, &str)]) -> Vec<String> {
    let more = spec.settings.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let settings = DURABLE.into_iter().chain(more).chain(own.iter().copied());
    settings.flat_map(|(name, value)| ["-c".to_owned(), format!("{name}={value}")]).collect()
}

/// A folder that only `account` may enter; or kab, if there is none.
fn private_folder(path: &Path, account: Option<Account>) -> Result<(), ServersError> {
    DirBuilder::new().mode(0o700).create(path).map_err(failed("making", path))?;
    account
        .map_or(Ok(()), |account| account.own(path).map_err(failed("changing the owner of", path)))
}

fn is_address_in_use(error: &ServersError) -> bool {
    match error {
        ServersError::Died { ended, .. } => {
            ended.log_tail.iter().any(|line| line.contains("Address already in use"))
        }
        _ => false,
    }
}
