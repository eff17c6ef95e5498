//! Receives the API server's trace spans, which it exports with OTLP some time after they end.
//!
//! Spans are stored as they arrive; `kab_evidence::join` matches them with operations later. Their
//! wall-clock times are converted to the run's monotonic clock. The offset is measured for each
//! message, so the error is at most the drift since the previous one.
//!
//! Kubernetes 1.36 continues a client's trace only for `system:masters` and `system:monitoring`.
//! For other accounts it starts a new trace with a link to the client's, and samples it at its own
//! rate. That rate must therefore be 100 %, which costs CPU time, as the report notes.

mod grpc;
mod spans;
#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use http::Request;
use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use kab_cluster::client::connect;
use kab_evidence::clock::WallOffset;
use kab_evidence::id::{OpId, TRACEPARENT};
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::record::TracingRecord;
use kab_evidence::span::Span;
use kab_lab::apiserver::SPANS_SOCKET;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;

use grpc::{GrpcError, GrpcResponse, INVALID_ARGUMENT};

use crate::sync::locked;

/// Time limit for the last spans, which usually arrive within half a second.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// The pause after a failed `accept`.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// The receiver could not be started.
#[derive(Debug, thiserror::Error)]
pub enum OtlpError {
    #[error("cannot listen in {} for the API server's spans: {source}", folder.display())]
    Listen { folder: PathBuf, source: io::Error },
    #[error(transparent)]
    Spans(#[from] JsonlError),
}

/// An OTLP server that runs until it is finished or dropped.
#[derive(Debug)]
pub struct Receiver {
    shared: Arc<Shared>,
    /// Closes the connections when it is set or dropped.
    shutdown: watch::Sender<bool>,
    server: JoinHandle<()>,
}

#[derive(Debug)]
struct Shared {
    spans: JsonlWriter<Span>,
    state: Mutex<State>,
    arrived: Notify,
}

#[derive(Debug)]
struct State {
    record: TracingRecord,
    first: WallOffset,
    last: WallOffset,
    /// Awaited traces that have not arrived yet.
    awaited: HashSet<OpId>,
}

impl Receiver {
    /// Listens on the socket in the API server's `folder`, and writes spans to `apiserver.jsonl` in
    /// `spans_dir`.
    pub fn start(folder: &Path, spans_dir: &Path) -> Result<Self, OtlpError> {
        let listener = listen(folder)
            .map_err(|source| OtlpError::Listen { folder: folder.to_owned(), source })?;
        let spans = JsonlWriter::append_to(&spans_dir.join("apiserver.jsonl"))?;
        let first = WallOffset::measure();
        let record = TracingRecord { clock_error: first.error, ..TracingRecord::default() };
        let state = State { record, first, last: first, awaited: HashSet::new() };
        let state = Mutex::new(state);
        let shared = Arc::new(Shared { spans, state, arrived: Notify::new() });
        let (shutdown, closed) = watch::channel(false);
        let server = tokio::spawn(serve(listener, Arc::clone(&shared), closed));
        Ok(Self { shared, shutdown, server })
    }

    /// Returns true once a span of `trace` has arrived, or false after `at_most`. The trace must be
    /// added to `awaited` before it can arrive.
    async fn await_trace(&self, trace: OpId, at_most: Duration) -> bool {
        let came = async {
            loop {
                let arrived = self.shared.arrived.notified();
                if !self.shared.lock().awaited.contains(&trace) {
                    break;
                }
                arrived.await;
            }
        };
        tokio::time::timeout(at_most, came).await.is_ok()
    }

    /// Waits for the API server's remaining spans, and stops. Spans are exported in order, so this
    /// sends one last request and waits for its span.
    /// `nonce` is the prefix of operation ids; the last request's trace id derives from it. Returns
    /// the statistics of the tracing, and the result of writing the spans.
    pub async fn finish(
        self,
        kubeconfig: &Path,
        nonce: u64,
    ) -> (TracingRecord, Result<(), JsonlError>) {
        let last = OpId::new(!nonce, 0);
        self.shared.lock().awaited.insert(last);
        let send = async {
            let request = Request::get("/version").header(TRACEPARENT, last.traceparent());
            connect(kubeconfig).await.ok()?.request_text(request.body(Vec::new()).ok()?).await.ok()
        };
        let sent =
            tokio::time::timeout(SHUTDOWN_TIMEOUT, send).await.is_ok_and(|text| text.is_some());
        let complete = sent && self.await_trace(last, SHUTDOWN_TIMEOUT).await;
        self.end(complete).await
    }

    async fn end(mut self, complete: bool) -> (TracingRecord, Result<(), JsonlError>) {
        self.shutdown.send_replace(true);
        self.server.abort();
        // The error only reports the abort.
        let _ = (&mut self.server).await;
        let mut record = {
            let mut state = self.shared.lock();
            state.read_clock();
            state.record.clock_drift = state.last.ahead.saturating_sub(state.first.ahead);
            state.record.clone()
        };
        record.complete = complete;
        // Flush instead of closing: a connection may hold the writer a little longer.
        (record, self.shared.spans.flush())
    }
}

fn listen(folder: &Path) -> io::Result<UnixListener> {
    fs::create_dir_all(folder)?;
    // The real path can be too long for the address of a socket.
    let opened = File::open(folder)?;
    UnixListener::bind(format!("/proc/self/fd/{}/{SPANS_SOCKET}", opened.as_raw_fd()))
}

impl Drop for Receiver {
    fn drop(&mut self) {
        self.server.abort();
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    /// Stores the spans of one message.
    fn export(&self, message: Result<bytes::Bytes, GrpcError>) -> Result<(), GrpcError> {
        let found = message.and_then(|message| {
            spans::decode(&message)
                .map_err(|_| GrpcError(INVALID_ARGUMENT, "the message does not contain spans"))
        });
        let mut state = self.lock();
        state.record.exports += 1;
        let found = found.inspect_err(|GrpcError(status, why)| {
            state.record.refused += 1;
            tracing::warn!(status, why, "rejected spans of the API server");
        })?;
        let clock = state.read_clock();
        state.record.spans += found.len() as u64;
        for span in found {
            state.awaited.retain(|trace| !span.belongs_to(*trace));
            self.spans.append(span.to_evidence(clock));
        }
        drop(state);
        self.arrived.notify_waiters();
        Ok(())
    }
}

impl State {
    /// Measures the offset between the clocks, and updates the error bound.
    fn read_clock(&mut self) -> WallOffset {
        let now = WallOffset::measure();
        let error = now.ahead.abs_diff(self.last.ahead).saturating_add(now.error);
        self.record.clock_error = self.record.clock_error.max(error);
        self.last = now;
        now
    }
}

async fn serve(listener: UnixListener, shared: Arc<Shared>, closed: watch::Receiver<bool>) {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                tokio::spawn(connection(stream, Arc::clone(&shared), closed.clone()));
            }
            // Without free file descriptors, an immediate retry would spin.
            Err(_) => tokio::time::sleep(ACCEPT_RETRY_DELAY).await,
        }
    }
}

async fn connection(stream: UnixStream, shared: Arc<Shared>, mut closed: watch::Receiver<bool>) {
    let service = service_fn(move |request| call(Arc::clone(&shared), request));
    let builder = http2::Builder::new(TokioExecutor::new());
    let serving = builder.serve_connection(TokioIo::new(stream), service);
    tokio::select! {
        // The receiver has stopped.
        _ = closed.changed() => {}
        served = serving => {
            if let Err(error) = served {
                tracing::debug!(%error, "a connection with spans ended");
            }
        }
    }
}

async fn call(
    shared: Arc<Shared>,
    request: Request<Incoming>,
) -> Result<GrpcResponse, std::convert::Infallible> {
    let message = grpc::message(request).await;
    Ok(grpc::response(shared.export(message)))
}
