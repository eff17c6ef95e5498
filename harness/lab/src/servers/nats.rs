//! nats-server with JetStream as a child process on loopback.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use bytes::Bytes;
use http_body_util::{BodyExt, Empty};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use rustix::process::Signal;

use super::ServersError;
use super::error::failed;
use super::postgres::POLL_INTERVAL;
use super::ready::{TIMEOUT, ready};
use crate::assets::Asset;
use crate::process::{Child, ChildSpec, Supervisor};

/// The user with all permissions.
pub(super) const USER: &str = "kab";

/// The user of the consumers. It has the same password, but can lose its permissions.
pub const SUBSCRIBER: &str = "subscriber";

/// Its permissions in the configuration, before and after a revocation.
const ALLOWED: &str = r#"{ publish: ">", subscribe: ">" }"#;
const DENIED: &str = r#"{ publish: { deny: ">" }, subscribe: { deny: ">" } }"#;

/// How long it may take over its orderly end.
const GRACE: Duration = Duration::from_secs(10);

/// How long a drop waits for a killed server to be gone.
const DROP_TIMEOUT: Duration = Duration::from_secs(10);

/// What nats-server is to be like.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NatsSpec {
    /// When JetStream's files are brought to the disk: `always` for before every
    /// acknowledgement, else a duration such as `2m`, its own default.
    ///
    /// `always` here. With the default, an acknowledged message may be lost by a
    /// power cut for two minutes; the outbox has marked it as published by then,
    /// so that nobody sends it again. PostgreSQL and etcd wait for the disk; of
    /// a single broker without replicas the same must be asked. No client waits
    /// for it: only the relay does.
    pub sync_interval: String,
}

impl Default for NatsSpec {
    fn default() -> Self {
        Self { sync_interval: "always".to_owned() }
    }
}

/// How to reach a broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NatsAccess {
    /// `127.0.0.1:41001`.
    pub address: SocketAddr,
    /// Who comes.
    pub user: String,
    /// With which password.
    pub password: String,
}

/// A nats-server that is ready. Dropping it kills it.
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
    /// Starts one that listens at an address of this machine, with its files in `dir`, and
    /// waits until it is ready.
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
        // It takes any free port, and says which.
        let (mut client, mut monitor) = (None, None);
        ready(&child, |line| {
            client = client.or_else(|| address(line, "Listening for client connections on "));
            monitor = monitor.or_else(|| address(line, "Starting http monitor on "));
            line.ends_with("Server is ready")
        })
        .await?;
        let (Some(address), Some(monitor)) = (client, monitor) else {
            child.kill();
            let why = "it did not report its address".to_owned();
            return Err(ServersError::Varz { address: String::new(), why });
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

    /// How to reach it.
    pub const fn access(&self) -> &NatsAccess {
        &self.access
    }

    /// Where it tells of itself, over HTTP.
    pub const fn monitor(&self) -> SocketAddr {
        self.monitor
    }

    /// The folder in which it keeps its streams.
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// Its process.
    pub fn child(&self) -> Child {
        self.child.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Stops it if it still runs, starts it with the same data and ports, and waits until it is ready.
    ///
    /// # Errors
    /// If it does not become ready.
    #[boxed]
    pub async fn restart(&self, supervisor: &Supervisor) -> Result<(), ServersError> {
        let before = self.child();
        // A paused process cannot shut down.
        before.go_on();
        before.stop(GRACE).await;
        // Not earlier: a reload fails if the file names other ports than at the start.
        self.edit_config(|text| {
            let fix = |text: String, port: u16| text.replacen(":-1\"", &format!(":{port}\""), 1);
            fix(fix(text, self.access.address.port()), self.monitor.port())
        })?;
        let child = supervisor.spawn(self.process.clone())?;
        *self.child.lock().unwrap_or_else(PoisonError::into_inner) = child.clone();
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

    /// Its command line, without the program.
    pub fn command_line(&self) -> &[String] {
        &self.command_line
    }

    /// What it says its settings are, by name.
    pub const fn settings(&self) -> &BTreeMap<String, String> {
        &self.settings
    }

    /// Ends it in order.
    #[boxed]
    pub async fn stop(self) {
        self.child().stop(GRACE).await;
    }

    /// Ends it at once, when its data is not needed any more.
    #[boxed]
    pub async fn stop_now(&self) {
        self.child().kill();
        self.child().ended().await;
    }
}

impl Drop for Nats {
    fn drop(&mut self) {
        self.child().kill();
        if self.child().wait_blocking(DROP_TIMEOUT).is_none() {
            ::tracing::error!(
                pid = self.child().pid(),
                "nats-server was killed, but is still running"
            );
        }
    }
}

/// The configuration of a server that listens for clients and for who monitors it, and keeps
/// its streams in `store`.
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

/// The address behind `words` in a line of its log.
fn address(line: &str, words: &str) -> Option<SocketAddr> {
    line.split_once(words)?.1.trim().parse().ok()
}

/// What it says of itself, flattened: `jetstream.config.sync_interval`.
pub(super) async fn settings(
    monitor: SocketAddr,
) -> Result<BTreeMap<String, String>, ServersError> {
    let told = varz(monitor).await?;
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
        Some((name, text(told.pointer(path)?)))
    };
    Ok(wanted.iter().filter_map(found).collect())
}

async fn varz(monitor: SocketAddr) -> Result<serde_json::Value, ServersError> {
    let read = async {
        let url =
            format!("http://{monitor}/varz").parse::<http::Uri>().map_err(|e| e.to_string())?;
        let client = Client::builder(TokioExecutor::new()).build_http::<Empty<Bytes>>();
        let answer = client.get(url).await.map_err(|e| e.to_string())?;
        let body = answer.into_body().collect().await.map_err(|e| e.to_string())?.to_bytes();
        serde_json::from_slice(&body).map_err(|e| e.to_string())
    };
    read.await.map_err(|why| ServersError::Varz { address: monitor.to_string(), why })
}

fn write_secret(path: &Path, text: &str) -> Result<(), ServersError> {
    fs::OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(path)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(failed("writing", path))
}
