//! Runs nats-server with JetStream as a child process, as the broker of the conventional system.

use std::collections::BTreeMap;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_evidence::error::with_causes;
use rustix::process::Signal;

use super::ServersError;
use super::error::failed;
use super::ready::{POLL_INTERVAL, TIMEOUT, ready};
use crate::assets::Asset;
use crate::local::client::Client;
use crate::process::{Child, ChildSpec, KILL_TIMEOUT, Supervisor, locked};
use crate::secrets::write_with_mode;

/// The user with all permissions.
pub(super) const USER: &str = "kab";

/// The user of the consumers. It has the same password, but can lose its permissions.
pub const SUBSCRIBER: &str = "subscriber";

/// Its permissions in the configuration, before and after a revocation.
const ALLOWED: &str = r#"{ publish: ">", subscribe: ">" }"#;
const DENIED: &str = r#"{ publish: { deny: ">" }, subscribe: { deny: ">" } }"#;

/// How long a graceful shutdown may take.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// Settings for nats-server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NatsSpec {
    /// When JetStream calls fsync: `always` (before each acknowledgement), or an interval.
    ///
    /// kab defaults to `always`, to match the durability of PostgreSQL and etcd. With the NATS
    /// default of `2m`, a power failure can lose messages that the outbox has marked as published
    /// and never resends. Only the outbox relay waits for this fsync; clients do not.
    pub sync_interval: String,
}

impl NatsSpec {
    /// Returns the default of NATS itself, with which no acknowledgement waits for the disk.
    pub fn without_fsync() -> Self {
        Self { sync_interval: "2m".to_owned() }
    }
}

impl Default for NatsSpec {
    fn default() -> Self {
        Self { sync_interval: "always".to_owned() }
    }
}

/// The address and credentials of a broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NatsAccess {
    pub address: SocketAddr,
    pub user: String,
    pub password: String,
}

/// A running nats-server. Dropping it kills the process.
#[derive(Debug)]
pub struct Nats {
    child: Mutex<Child>,
    process: ChildSpec,
    config_file: PathBuf,
    access: NatsAccess,
    monitor: SocketAddr,
    data: PathBuf,
    command_line: Vec<String>,
    settings: BTreeMap<String, String>,
}

impl Nats {
    /// Starts a server on `host` with its files in `dir`, and waits until it is ready.
    pub(super) async fn start(
        (spec, host): (&NatsSpec, IpAddr),
        program: &Asset,
        dir: &Path,
        logs: &Path,
        supervisor: &Supervisor,
    ) -> Result<Self, ServersError> {
        let home = dir.join("nats");
        fs::create_dir_all(&home).map_err(failed("making", &home))?;
        let password = super::secret();
        let file = home.join("nats.conf");
        let host = match host {
            IpAddr::V4(host) => host.to_string(),
            IpAddr::V6(host) => format!("[{host}]"),
        };
        let ports = (format!("{host}:-1"), "127.0.0.1:-1".to_owned());
        write_secret(&file, &config(spec, ports, &home.join("jetstream"), &password))?;
        let command_line = vec!["-c".to_owned(), file.display().to_string()];
        let process = ChildSpec::new("nats-server", &program.program, logs.join("nats-server.log"))
            .args(&command_line)
            .lines_of_stderr()
            .unannounced();
        let child = supervisor.spawn(process.clone())?;
        // With port -1, the server picks free ports and logs them.
        let (mut client, mut monitor) = (None, None);
        ready(&child, |line| {
            client = client.or_else(|| address(line, "Listening for client connections on "));
            monitor = monitor.or_else(|| address(line, "Starting http monitor on "));
            line.ends_with("Server is ready")
        })
        .await?;
        let (Some(address), Some(monitor)) = (client, monitor) else {
            child.kill();
            let reason = "it did not report its address".to_owned();
            return Err(ServersError::Varz { address: String::new(), reason });
        };
        child.announce(supervisor);
        let settings = settings(monitor).await?;
        let access = NatsAccess { address, user: USER.to_owned(), password };
        let data = home.join("jetstream");
        Ok(Self {
            child: Mutex::new(child),
            process,
            config_file: file,
            access,
            monitor,
            data,
            command_line,
            settings,
        })
    }

    pub const fn access(&self) -> &NatsAccess {
        &self.access
    }

    /// Returns the JetStream storage folder.
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// Returns the current process, which changes on restart.
    pub fn child(&self) -> Child {
        locked(&self.child).clone()
    }

    /// Restarts the server with the same data and ports, and waits until it is ready.
    #[boxed]
    pub async fn restart(&self, supervisor: &Supervisor) -> Result<(), ServersError> {
        let before = self.child();
        // A paused process cannot shut down.
        before.resume();
        before.stop(SHUTDOWN_TIMEOUT).await;
        // Pin the ports only now: a reload fails if they differ from the startup configuration.
        self.edit_config(|text| {
            let fix = |text: String, port: u16| text.replacen(":-1\"", &format!(":{port}\""), 1);
            fix(fix(text, self.access.address.port()), self.monitor.port())
        })?;
        let child = supervisor.spawn(self.process.clone())?;
        *locked(&self.child) = child.clone();
        ready(&child, |line| line.ends_with("Server is ready")).await?;
        child.announce(supervisor);
        Ok(())
    }

    /// Removes all permissions of [`SUBSCRIBER`], and waits until the server has reloaded them.
    ///
    /// # Errors
    /// If it does not reload its configuration.
    #[boxed]
    pub async fn revoke_subscribers(&self) -> Result<(), ServersError> {
        const LOADED: &str = "config_load_time";
        let before = varz(self.monitor).await?;
        self.edit_config(|text| text.replace(ALLOWED, DENIED))?;
        self.child().signal(Signal::HUP);
        let reloaded = async {
            while varz(self.monitor).await?.get(LOADED) == before.get(LOADED) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            Ok(())
        };
        tokio::time::timeout(TIMEOUT, reloaded).await.map_err(|_| ServersError::NotReady {
            name: "nats-server to reload its configuration".to_owned(),
            after: TIMEOUT,
            log: self.child().log().to_owned(),
        })?
    }

    fn edit_config(&self, edit: impl FnOnce(String) -> String) -> Result<(), ServersError> {
        let file = &self.config_file;
        write_secret(file, &edit(fs::read_to_string(file).map_err(failed("reading", file))?))
    }

    /// Returns the arguments, without the program name.
    pub fn command_line(&self) -> &[String] {
        &self.command_line
    }

    /// Returns the settings that the server reported at startup.
    pub const fn settings(&self) -> &BTreeMap<String, String> {
        &self.settings
    }

    /// Kills the server and waits for it to exit.
    #[boxed]
    pub async fn stop_now(&self) {
        self.child().kill();
        self.child().ended().await;
    }
}

impl Drop for Nats {
    fn drop(&mut self) {
        self.child().kill();
        if self.child().wait_blocking(KILL_TIMEOUT).is_none() {
            ::tracing::error!(
                pid = self.child().pid(),
                "nats-server was killed, but is still running"
            );
        }
    }
}

/// Returns a configuration file with the given listen addresses and JetStream folder.
pub(super) fn config(
    spec: &NatsSpec,
    (clients, monitor): (String, String),
    store: &Path,
    password: &str,
) -> String {
    format!(
        "listen: \"{clients}\"\nhttp: \"{monitor}\"\nserver_name: \"kab\"\n\
         jetstream {{\n  store_dir: \"{}\"\n  sync_interval: \"{}\"\n}}\n\
         authorization {{\n  users: [\n    {{ user: \"{USER}\", password: \"{password}\" }}\n    \
         {{ user: \"{SUBSCRIBER}\", password: \"{password}\", permissions: {ALLOWED} }}\n  ]\n}}\n",
        store.display(),
        spec.sync_interval,
    )
}

/// Parses the address that follows `words` in a log line.
fn address(line: &str, words: &str) -> Option<SocketAddr> {
    line.split_once(words)?.1.trim().parse().ok()
}

/// Reads the settings for the run record, with keys such as `jetstream.config.sync_interval`.
pub(super) async fn settings(
    monitor: SocketAddr,
) -> Result<BTreeMap<String, String>, ServersError> {
    let reported = varz(monitor).await?;
    let wanted = [
        "/version",
        "/max_connections",
        "/max_payload",
        "/jetstream/config/max_memory",
        "/jetstream/config/max_storage",
        "/jetstream/config/sync_interval",
        "/jetstream/config/sync_always",
    ];
    let text = |value: &serde_json::Value| match value.as_str() {
        Some(text) => text.to_owned(),
        None => value.to_string(),
    };
    let found = |path: &&str| {
        let name = path.trim_start_matches('/').replace('/', ".");
        Some((name, text(reported.pointer(path)?)))
    };
    Ok(wanted.iter().filter_map(found).collect())
}

async fn varz(monitor: SocketAddr) -> Result<serde_json::Value, ServersError> {
    let read = async { Client::plain(monitor)?.json("/varz").await };
    read.await.map_err(|error| ServersError::Varz {
        address: monitor.to_string(),
        reason: with_causes(&error),
    })
}

fn write_secret(path: &Path, text: &str) -> Result<(), ServersError> {
    write_with_mode(path, text, 0o600).map_err(failed("writing", path))
}
