//! Accepts and serves the null server's connections, and closes all of them during scripted
//! outages.

use std::io;
use std::net::TcpListener as StdListener;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use kab_evidence::clock::Mono;
use rustix::net::sockopt::set_socket_linger;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use super::ServerError;
use super::evidence::{Outage, ServerEvent};
use super::script::nanos;
use super::serve::Server;

/// HTTP/2 receive windows in bytes, large enough that a client never waits for them.
const STREAM_WINDOW: u32 = 1 << 20;
const CONNECTION_WINDOW: u32 = 1 << 26;

/// Alternates between serving and scripted outages. Returns only on an error.
pub(super) async fn listen(server: &Arc<Server>) -> Result<(), ServerError> {
    let mut down: Vec<(Mono, Mono)> = server
        .config
        .script
        .down
        .iter()
        .map(|window| {
            let from = server.origin.plus(window.at.duration());
            (from, Mono::from_nanos(from.nanos().saturating_add(nanos(window.lasts))))
        })
        .collect();
    down.sort();
    let first = server.listener.lock().unwrap_or_else(PoisonError::into_inner).take();
    let mut listener = first.map_or_else(|| bind(server), Ok)?;
    for (from, until) in down {
        let left = tokio::select! {
            ended = accept_loop(server, listener) => return ended,
            left = wake_at(server, from) => left,
        };
        // Dropping the future closed the listener and aborted the connection tasks. Their sockets
        // close when the runtime next runs them.
        while server.connections.load(Ordering::Acquire) > 0 {
            tokio::task::yield_now().await;
        }
        let closed = Mono::now();
        server.timer.wait_until(until).await;
        let back = Mono::now();
        listener = bind(server)?;
        server.log.record(ServerEvent::Gone(Outage { left, closed, back }));
    }
    accept_loop(server, listener).await
}

/// Waits until `at`, and returns the actual wake-up time.
async fn wake_at(server: &Server, at: Mono) -> Mono {
    server.timer.wait_until(at).await;
    Mono::now()
}

/// Counts a connection as open until dropped.
struct ConnectionGuard<'a>(&'a AtomicU64);

impl<'a> ConnectionGuard<'a> {
    fn new(open: &'a AtomicU64) -> Self {
        open.fetch_add(1, Ordering::Release);
        Self(open)
    }
}

impl Drop for ConnectionGuard<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Release);
    }
}

fn bind(server: &Server) -> Result<StdListener, ServerError> {
    let address = server.ready.address;
    StdListener::bind(address).map_err(ServerError::io(format!("listening on {address} again")))
}

/// Accepts and serves connections until the future is dropped.
async fn accept_loop(server: &Arc<Server>, listener: StdListener) -> Result<(), ServerError> {
    let listening = |error| ServerError::io("listening")(error);
    listener.set_nonblocking(true).map_err(listening)?;
    let listener = TcpListener::from_std(listener).map_err(listening)?;
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            biased;
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => {
                    let server = Arc::clone(server);
                    connections.spawn(async move {
                        if let Err(error) = connection(&server, stream).await {
                            tracing::debug!(%error, "a connection ended");
                        }
                    });
                }
                // For example, no free file descriptor. Existing connections continue.
                Err(error) => {
                    tracing::error!(%error, "accepting a connection");
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn connection(server: &Arc<Server>, stream: TcpStream) -> io::Result<()> {
    // Dropped after the stream, which moves into the calls below.
    let _guard = ConnectionGuard::new(&server.connections);
    stream.set_nodelay(true)?;
    if server.config.script.reset.is_some() || !server.config.script.down.is_empty() {
        // With a linger time of zero, closing sends a TCP reset.
        set_socket_linger(&stream, Some(Duration::ZERO))?;
    }
    match &server.tls {
        Some(acceptor) => serve_http(server, acceptor.accept(stream).await?).await,
        None => serve_http(server, stream).await,
    }
}

/// Serves HTTP/1.1 or HTTP/2, whichever the client uses.
async fn serve_http<S>(server: &Arc<Server>, stream: S) -> io::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().keep_alive(true).pipeline_flush(true).auto_date_header(false);
    builder
        .http2()
        .auto_date_header(false)
        .max_concurrent_streams(server.config.max_streams)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        // Lift hyper's protection against floods of resets: a load generator can cancel many
        // requests.
        .max_pending_accept_reset_streams(1 << 20)
        .max_local_error_reset_streams(None);
    let service = service_fn(|request| {
        let server = Arc::clone(server);
        async move { server.handle(request).await }
    });
    builder.serve_connection(TokioIo::new(stream), service).await.map_err(io::Error::other)
}
