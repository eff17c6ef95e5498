//! The null server's configuration file: its address, script, object sizes and watch events.

use std::net::SocketAddr;
use std::path::PathBuf;

use kab_evidence::clock::Mono;
use kab_scenario::unit::{Rate, Span};
use serde::{Deserialize, Serialize};

use super::script::Script;

/// The server's configuration, a JSON file. Everything has a default.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct ServerConfig {
    /// Defaults to a free loopback port.
    pub address: SocketAddr,
    /// Whether to use TLS, with a newly generated CA.
    pub tls: bool,
    /// Maximum concurrent streams per HTTP/2 connection.
    pub max_streams: u32,
    /// JSONL file to which the server writes its events on shutdown.
    pub evidence: Option<PathBuf>,
    /// Time zero of the script. Defaults to when the server is ready.
    pub origin: Option<Mono>,
    /// The delays and failures to apply to requests.
    pub script: Script,
    pub objects: Objects,
    pub watch: Watch,
}

impl Default for ServerConfig {
    fn default() -> Self {
        Self {
            address: SocketAddr::from(([127, 0, 0, 1], 0)),
            tls: false,
            max_streams: 1 << 20,
            evidence: None,
            origin: None,
            script: Script::default(),
            objects: Objects::default(),
            watch: Watch::default(),
        }
    }
}

/// The generated objects in responses. The server does not store written objects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct Objects {
    /// Number of objects in a LIST.
    pub listed: u32,
    /// JSON size of each object, unless its metadata alone is larger.
    pub bytes: usize,
}

impl Default for Objects {
    fn default() -> Self {
        Self { listed: 100, bytes: 1024 }
    }
}

/// The generated events that every watcher receives.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct Watch {
    /// `None` for no events.
    pub rate: Option<Rate>,
    /// Offset of the first event from [`ServerConfig::origin`].
    pub at: Option<Span>,
    /// Total number of events; `None` for no limit.
    pub count: Option<u64>,
    /// Interval of bookmarks for watchers that request them; `None` for no bookmarks.
    pub bookmark_every: Option<Span>,
    /// Number of buffered events. A watcher that falls further behind gets a 410 and is
    /// disconnected, as by an API server.
    pub kept: usize,
}

impl Default for Watch {
    fn default() -> Self {
        Self { rate: None, at: None, count: None, bookmark_every: None, kept: 4096 }
    }
}
