//! What every app does as a process: set up logging, read its configuration, listen, report
//! readiness, and wait for SIGTERM.

use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use futures::future::{BoxFuture, Shared};
use kab_cluster::client::install_tls_provider;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::signal::unix::{SignalKind, signal};
use tracing_subscriber::filter::{EnvFilter, LevelFilter};

use crate::error::{AppError, io_error};

/// A cloneable future that resolves on SIGTERM.
pub(crate) type Stop = Shared<BoxFuture<'static, ()>>;

/// How long requests in flight can continue after SIGTERM.
pub(crate) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// Length of the accept queue: the kernel's default maximum.
const BACKLOG: u32 = 4096;

/// The JSON line that an app prints when it is ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readiness {
    pub ready: Ready,
}

/// Content of the readiness line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ready {
    /// The listening address, if the app is a server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<SocketAddr>,
}

/// Returns the default listening address: loopback, with a port that the kernel chooses.
pub fn any_loopback_port() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 0))
}

/// Sets up TLS and logging to stderr. Every app calls this first.
pub fn prepare() {
    install_tls_provider();
    // The only error is that the caller has installed a subscriber already.
    let _ = tracing_subscriber::fmt()
        .with_env_filter(log_filter())
        .with_writer(std::io::stderr)
        .with_ansi(false)
        .try_init();
}

/// Warnings and errors, unless `RUST_LOG` says otherwise.
fn log_filter() -> EnvFilter {
    EnvFilter::builder().with_default_directive(LevelFilter::WARN.into()).from_env_lossy()
}

/// Reads and parses the JSON configuration at `path`.
pub fn read<C: DeserializeOwned>(path: &Path) -> Result<C, AppError> {
    let config = |source| AppError::Config { path: path.to_owned(), source };
    let text = std::fs::read_to_string(path).map_err(config)?;
    let bad = |source| AppError::BadConfig { path: path.to_owned(), source };
    serde_json::from_str(&expand_pod_name(text, std::env::var("POD_NAME").ok().as_deref()))
        .map_err(bad)
}

/// Replaces `$(POD_NAME)`, so that all pods of a Deployment can share one configuration.
fn expand_pod_name(text: String, pod: Option<&str>) -> String {
    match pod {
        Some(pod) => text.replace("$(POD_NAME)", pod),
        None => text,
    }
}

/// Binds a listener. Replicas can share a fixed port: the kernel then distributes connections among
/// them, as a Service does among pods.
pub(crate) fn listen(address: SocketAddr) -> std::io::Result<tokio::net::TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => tokio::net::TcpSocket::new_v4()?,
        SocketAddr::V6(_) => tokio::net::TcpSocket::new_v6()?,
    };
    socket.set_reuseaddr(true)?;
    socket.set_reuseport(address.port() != 0)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Prints the [`Readiness`] line to stdout.
pub fn announce(address: Option<SocketAddr>) -> Result<(), AppError> {
    print_json(&Readiness { ready: Ready { address } })
        .map_err(io_error("reporting on stdout that the application is ready"))
}

/// Prints one JSON line to stdout and flushes it, so that the parent process sees it at once.
pub(crate) fn print_json(value: &impl Serialize) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    writeln!(out, "{}", serde_json::to_string(value)?)?;
    out.flush()
}

/// Installs a SIGTERM handler, and returns a future that resolves on the signal.
pub fn terminated() -> Result<impl Future<Output = ()> + Send + 'static, AppError> {
    let mut term = signal(SignalKind::terminate()).map_err(io_error("listening for SIGTERM"))?;
    Ok(async move {
        let _ = term.recv().await;
        tracing::info!("received SIGTERM");
    })
}

/// Appends `path` to the URL `base`.
pub(crate) fn endpoint(base: &str, path: &str) -> Result<http::Uri, AppError> {
    let url = format!("{}{path}", base.trim_end_matches('/'));
    url.parse().map_err(|source| AppError::BadUrl { url: url.clone(), source })
}
