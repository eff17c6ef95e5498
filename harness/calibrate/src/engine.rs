//! Runs kab's load generator against the null server, through the same code as a scenario's load.

use std::error::Error;
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::folder::CellFolder;
use kab_evidence::jsonl::JsonlWriter;
use kab_load::draw::Draws;
use kab_load::{
    Arrivals, Closed, CustomResource, Deadlines, Identities, LoadSpec, LoadSummary, Mix, Schedule,
    ThinkTime, Todos, Until, Waiting, Work, run_load,
};
use kab_wire::{Peer, Protocol};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use crate::error::CalibrateError;
use crate::observed::STEP;
use crate::server::Ready;

/// Timeout of an operation: longer than any scripted delay.
const DEADLINE: Duration = Duration::from_secs(30);

const PAYLOAD_BYTES: usize = 1024;

/// The protocol between the generator and the null server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// HTTP/1.1 without TLS: one operation at a time on a connection.
    Http1,
    /// HTTP/2 over TLS, as with an API server.
    Http2,
}

impl Transport {
    /// Returns the name for reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Http1 => "HTTP/1.1",
            Self::Http2 => "HTTP/2 over TLS",
        }
    }
}

/// The load of a trial, which consists of create requests.
#[derive(Debug, Clone)]
pub struct Load {
    /// When operations start: on a schedule, or in a closed loop.
    pub arrivals: Arrivals,
    /// Maximum number of operations in flight.
    pub in_flight: u32,
    pub transport: Transport,
    /// Maximum number of connections; `None` lets the generator choose.
    pub connections: Option<u32>,
}

impl Load {
    /// Returns an open loop with practically no limit in flight.
    pub const fn open(schedule: Schedule, transport: Transport) -> Self {
        let arrivals = Arrivals::Open(schedule);
        Self { arrivals, in_flight: 100_000, transport, connections: None }
    }

    /// Returns a closed loop whose `clients` pause for `think` between requests.
    pub fn closed(
        clients: NonZeroU32,
        think: Duration,
        duration: Duration,
        transport: Transport,
    ) -> Self {
        let closed = Closed {
            clients,
            think: ThinkTime::Fixed(think),
            until: Until::Elapsed(duration),
            draws: Draws::new(1, STEP),
        };
        let arrivals = Arrivals::closed(closed);
        Self { arrivals, in_flight: clients.get(), transport, connections: None }
    }
}

/// Sends `load` to the server from `start` on, and writes the operation log to `folder`.
pub(crate) async fn drive(
    load: &Load,
    server: &Ready,
    start: Mono,
    folder: &CellFolder,
) -> Result<LoadSummary, CalibrateError> {
    let failed = |error: &dyn Error| CalibrateError::Load(with_causes(error));
    let oplog = Arc::new(JsonlWriter::append_to(&folder.ops_path())?);
    let spec = LoadSpec {
        work: Work {
            step: STEP.to_owned(),
            mix: Mix::creates(),
            todos: Todos::new(STEP, 1, PAYLOAD_BYTES).map_err(|error| failed(&error))?,
            existing: None,
            deadlines: Deadlines::all(DEADLINE),
            identities: Identities::ONE,
            peers: vec![peer(load.transport, server)?],
            dialect: Arc::new(CustomResource::namespaced("kab.dev/v1", "Todo", "kab", "todos")),
            nonce: start.nanos(),
            first_sequence: 0,
        },
        arrivals: load.arrivals.clone(),
        start,
        max_in_flight: load.in_flight,
        connections: load.connections,
        waiting: Waiting::Timer,
        must_succeed: false,
        retries: 0,
    };
    let summary =
        run_load(&spec, &oplog, std::future::pending()).await.map_err(|error| failed(&error))?;
    if let Some(oplog) = Arc::into_inner(oplog) {
        oplog.finish()?;
    }
    Ok(summary)
}

/// Returns the generator's connection settings for the server.
fn peer(transport: Transport, server: &Ready) -> Result<Peer, CalibrateError> {
    let Some(ca) = &server.ca else {
        let protocol = match transport {
            Transport::Http1 => Protocol::Http1,
            Transport::Http2 => Protocol::Http2,
        };
        return Ok(Peer::plain(server.address, protocol));
    };
    tls_peer(server.address, Protocol::Auto, ca).map_err(|e| CalibrateError::Load(e.to_string()))
}

/// Returns the connection settings for a null server with TLS, given its CA certificate (PEM).
#[expect(deprecated, reason = "see rustls in Cargo.toml")]
pub fn tls_peer(address: SocketAddr, protocol: Protocol, ca: &str) -> Result<Peer, Box<dyn Error>> {
    let mut roots = rustls::RootCertStore::empty();
    let ca = CertificateDer::from_pem_slice(ca.as_bytes())?;
    roots.add(ca)?;
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Peer::plain(address, protocol).with_tls(Arc::new(config)))
}
