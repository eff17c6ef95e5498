//! The null server: imitates an API server at almost no CPU cost, delays or fails requests exactly
//! as its [`script`] says, and logs what it receives.
//!
//! It serves HTTP/1.1 and HTTP/2, with or without TLS, on one thread. When ready, it prints one
//! line to stdout: `{"ready":{"address":"127.0.0.1:41001"}}`. On SIGTERM it writes its [`evidence`]
//! and exits.

use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlError;
use serde::{Deserialize, Serialize};
use tokio::signal::unix::{SignalKind, signal};

mod accept;
pub mod config;
mod events;
pub mod evidence;
mod response;
pub mod script;
mod serve;
mod status;
mod timer;
mod tls;
mod watch;

pub use config::ServerConfig;

/// How often shutdown yields to let connection tasks drop their streams, which logs their end.
const MAX_SHUTDOWN_YIELDS: u32 = 100_000;

/// The null server failed to start, or to write its log.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    #[error("cannot read the configuration {}: {source}", path.display())]
    Config { path: PathBuf, source: io::Error },
    #[error("the configuration {} is invalid for the test server: {source}", path.display())]
    BadConfig { path: PathBuf, source: serde_json::Error },
    #[error("{action} failed: {source}")]
    Io { action: String, source: io::Error },
    #[error("cannot create the test server's certificate: {0}")]
    Certificate(#[from] kab_lab::certificate::Error),
    #[error("cannot use the test server's certificate: {0}")]
    Tls(#[from] rustls::Error),
    #[error("cannot write the test server's log: {0}")]
    Evidence(#[from] JsonlError),
}

impl ServerError {
    fn io(action: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        let action = action.into();
        move |source| Self::Io { action, source }
    }
}

/// The JSON line that the server prints when it is ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readiness {
    pub ready: Ready,
}

/// How to connect to the server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ready {
    pub address: SocketAddr,
    /// CA certificate (PEM); `None` without TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
    /// When the server became ready.
    pub at: Mono,
}

/// Runs the server with the configuration file `config` until SIGTERM.
pub fn run(config: &Path) -> Result<(), ServerError> {
    let text = std::fs::read(config)
        .map_err(|source| ServerError::Config { path: config.to_owned(), source })?;
    let config = serde_json::from_slice(&text)
        .map_err(|source| ServerError::BadConfig { path: config.to_owned(), source })?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(ServerError::io("starting the runtime"))?;
    runtime.block_on(serve_until_sigterm(config))
}

async fn serve_until_sigterm(config: ServerConfig) -> Result<(), ServerError> {
    let mut term =
        signal(SignalKind::terminate()).map_err(ServerError::io("listening for SIGTERM"))?;
    let evidence = config.evidence.clone();
    let server = serve::Server::start(config)?;
    print_readiness(&Readiness { ready: server.ready.clone() })
        .map_err(ServerError::io("reporting on stdout that the test server is ready"))?;
    tokio::select! {
        ended = accept::listen(&server) => ended?,
        () = events::publish(&server) => {}
        _ = term.recv() => {}
    }
    let mut yields = 0;
    while yields < MAX_SHUTDOWN_YIELDS && server.has_clients() {
        tokio::task::yield_now().await;
        yields += 1;
    }
    evidence.map_or(Ok(()), |path| server.log.write(&path)).map_err(Into::into)
}

fn print_readiness(readiness: &Readiness) -> io::Result<()> {
    let line = serde_json::to_string(readiness)?;
    let mut out = io::stdout().lock();
    writeln!(out, "{line}")?;
    out.flush()
}

/// Makes hyper reset the connection or stream instead of responding.
#[derive(Debug, thiserror::Error)]
#[error("disconnected, as scripted")]
struct Disconnect;
