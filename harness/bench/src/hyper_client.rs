//! The peer "hyper": a load tool on hyper's client, which shows what kab's own client saves.
//!
//! It sends the same requests as kab's worker, over as many connections, with the same protocol and
//! TLS settings, with `TCP_NODELAY`, and on one thread. It uses hyper's cheapest interface, without a
//! connection pool. Unlike kab, it keeps no deadlines, reads no clock, parses no response and writes
//! no operation log, so the comparison favours hyper.
//!
//! One cost is inherent in hyper: over HTTP/2 it encodes the `authorization` header again for each
//! request, while kab's client sends a reference to it.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, Response, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use kab_evidence::id::{OpId, TRACEPARENT};
use kab_evidence::oplog::OpKind;
use kab_load::dialect::{OpInput, RequestBuffer};
use kab_load::{CustomResource, Dialect, Todos};
use kab_wire::{Peer, Protocol};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;

/// A connection or a request failed.
pub type HyperError = Box<dyn Error + Send + Sync>;

/// The largest flow-control window of HTTP/2, which kab's client announces too.
const MAX_WINDOW: u32 = (1 << 31) - 1;

/// A closed loop of creates, or of reads of one object.
pub(crate) struct ClosedLoop {
    pub peer: Peer,
    pub dialect: CustomResource,
    pub todos: Todos,
    pub kind: OpKind,
    pub nonce: u64,
    pub count: u64,
    pub in_flight: u32,
    /// For HTTP/2. HTTP/1.1 needs one connection for each request in flight.
    pub connections: u32,
}

enum Sender {
    Http1(http1::SendRequest<Full<Bytes>>),
    Http2(http2::SendRequest<Full<Bytes>>),
}

impl ClosedLoop {
    /// Sends all requests, and returns how many succeeded. Needs a single-threaded runtime.
    pub(crate) async fn run(self) -> Result<u64, HyperError> {
        let (load, next) = (Arc::new(self), Arc::new(AtomicU64::new(0)));
        let mut senders = Vec::new();
        let connections = usize::try_from(load.connections)?;
        for client in 0..usize::try_from(load.in_flight)? {
            let shared = client.checked_sub(connections).and_then(|earlier| senders.get(earlier));
            let sender = match shared {
                Some(Sender::Http2(shared)) => Sender::Http2(shared.clone()),
                _ => connect(&load.peer).await?,
            };
            senders.push(sender);
        }
        let mut clients = JoinSet::new();
        for sender in senders {
            let (load, next) = (Arc::clone(&load), Arc::clone(&next));
            clients.spawn(async move { load.client(sender, &next).await });
        }
        clients.join_all().await.into_iter().sum()
    }

    /// Sends one request after the other, until `next` has counted all.
    async fn client(&self, mut sender: Sender, next: &AtomicU64) -> Result<u64, HyperError> {
        let mut headers = HeaderMap::new();
        for (name, value) in &self.peer.headers {
            headers.insert(HeaderName::try_from(name)?, HeaderValue::try_from(value)?);
        }
        let origin = match sender {
            Sender::Http1(_) => {
                headers.insert(header::HOST, HeaderValue::try_from(&self.peer.authority)?);
                String::new()
            }
            Sender::Http2(_) => format!("https://{}", self.peer.authority),
        };
        let (mut buffer, mut fields, mut ok) = (RequestBuffer::default(), Vec::new(), 0);
        let (mut name, mut method) = (self.todos.code(0), Method::GET);
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            if index >= self.count {
                return Ok(ok);
            }
            if self.kind == OpKind::Create {
                (name, method) = (self.todos.code(index), Method::POST);
                fields.clear();
                self.todos.write_fields(index, &mut fields);
            }
            let op = OpId::new(self.nonce, index);
            let input = OpInput { op, kind: self.kind, name: &name, fields: &fields };
            self.dialect.compose(&input, &mut buffer);

            let mut request = Request::new(Full::new(Bytes::copy_from_slice(&buffer.body)));
            *request.method_mut() = method.clone();
            *request.uri_mut() = [origin.as_str(), &buffer.path].concat().try_into()?;
            let own = request.headers_mut();
            own.clone_from(&headers);
            let trace = HeaderValue::from_str(op.traceparent_text().as_str())?;
            own.insert(const { HeaderName::from_static(TRACEPARENT) }, trace);
            if !buffer.body.is_empty() {
                own.insert(header::CONTENT_TYPE, HeaderValue::from_static(buffer.content_type));
            }
            let (head, mut body) = sender.send(request).await?.into_parts();
            while body.frame().await.transpose()?.is_some() {}
            ok += u64::from(head.status.is_success());
        }
    }
}

impl Sender {
    async fn send(&mut self, request: Request<Full<Bytes>>) -> hyper::Result<Response<Incoming>> {
        match self {
            Self::Http1(sender) => {
                sender.ready().await?;
                sender.send_request(request).await
            }
            Self::Http2(sender) => sender.send_request(request).await,
        }
    }
}

/// Opens a connection. A task drives it, and its errors reach the requests.
async fn connect(peer: &Peer) -> Result<Sender, HyperError> {
    let (tls, server_name) = peer.tls.clone().ok_or("the server does not use TLS")?;
    let is_http2 = peer.protocol == Protocol::Http2;
    let mut tls = Arc::unwrap_or_clone(tls);
    tls.alpn_protocols = vec![if is_http2 { b"h2".to_vec() } else { b"http/1.1".to_vec() }];
    let tcp = TcpStream::connect(peer.address).await?;
    tcp.set_nodelay(true)?;
    let stream = TokioIo::new(TlsConnector::from(Arc::new(tls)).connect(server_name, tcp).await?);
    if is_http2 {
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder.initial_stream_window_size(MAX_WINDOW).initial_connection_window_size(MAX_WINDOW);
        let (sender, connection) = builder.handshake(stream).await?;
        tokio::spawn(connection);
        return Ok(Sender::Http2(sender));
    }
    let (sender, connection) = http1::handshake(stream).await?;
    tokio::spawn(connection);
    Ok(Sender::Http1(sender))
}
