//! An HTTP server that plays the application which informers notify of changes.
//!
//! It records a delivery span for each notification, and lets steps wait for deliveries. Scenarios
//! can inject faults through its [`Behaviour`].

use std::collections::HashSet;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use http::{Method, Request, Response, StatusCode};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use kab_evidence::clock::Mono;
use kab_evidence::id::{OpId, RESOURCE_VERSION, TRACEPARENT};
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::span::Span;
use serde::Deserialize;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, watch};
use tokio::task::{JoinHandle, JoinSet};

/// The path that informers POST notifications to.
pub const NOTIFICATIONS_PATH: &str = "/api/todonotifications";

/// Generous: a notification has only a few short fields.
pub const MAX_BODY_BYTES: usize = 64 * 1024;

/// How long running requests may take during shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// The delay after a failed bind or accept.
const RETRY_DELAY: Duration = Duration::from_millis(10);

/// What a subscriber does with notifications.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Behaviour {
    /// Records them, and returns 200.
    #[default]
    Normal,
    /// Discards them, and returns this status.
    Refuse(StatusCode),
    /// Never responds. Closes the waiting connections when the behaviour changes.
    Silent,
    /// Stops listening, and closes all connections.
    Down,
}

/// A subscriber could not be started or stopped properly.
#[derive(Debug, thiserror::Error)]
pub enum SubscriberError {
    #[error("cannot listen on {host} for subscriber {index}: {source}")]
    Listen { index: u32, host: IpAddr, source: io::Error },
    #[error(transparent)]
    Spans(#[from] JsonlError),
}

/// A running subscriber. Dropping it stops the server, and keeps the recorded spans.
#[derive(Debug)]
pub struct Subscriber {
    address: SocketAddr,
    shared: Arc<Shared>,
    /// Sending true, or dropping the sender, stops the server.
    shutdown: watch::Sender<bool>,
    server: JoinHandle<()>,
    listens: watch::Receiver<bool>,
}

#[derive(Debug)]
struct Shared {
    index: u32,
    spans: JsonlWriter<Span>,
    /// Operations in order of arrival, including duplicates. Append-only, so that waiters read only
    /// new entries.
    delivered: Mutex<Vec<OpId>>,
    arrived: Notify,
    /// The current behaviour, and a generation that counts its changes.
    behaviour: watch::Sender<(Behaviour, u64)>,
}

impl Subscriber {
    /// Starts a subscriber on a free port of the local address `host`. It writes its spans to
    /// `subscriber-<index>.jsonl` in `spans_dir`.
    #[boxed]
    pub async fn start(
        index: u32,
        host: IpAddr,
        spans_dir: &Path,
    ) -> Result<Self, SubscriberError> {
        let listen = |source| SubscriberError::Listen { index, host, source };
        let listener = TcpListener::bind((host, 0)).await.map_err(listen)?;
        let address = listener.local_addr().map_err(listen)?;
        let spans = JsonlWriter::append_to(&spans_dir.join(format!("subscriber-{index}.jsonl")))?;
        let shared = Arc::new(Shared {
            index,
            spans,
            delivered: Mutex::default(),
            arrived: Notify::new(),
            behaviour: watch::Sender::default(),
        });
        let (shutdown, stopped) = watch::channel(false);
        let (listening, listens) = watch::channel(true);
        let server =
            tokio::spawn(serve(listener, address, Arc::clone(&shared), stopped, listening));
        Ok(Self { address, shared, shutdown, server, listens })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the URL that informers POST notifications to.
    pub fn url(&self) -> String {
        format!("http://{}{NOTIFICATIONS_PATH}", self.address)
    }

    /// Changes the behaviour, and waits until it is in effect. After `time`, if given, the
    /// subscriber returns to normal, unless the behaviour was changed again.
    pub async fn set_behaviour(&self, behaviour: Behaviour, time: Option<Duration>) {
        let generation = self.shared.set_behaviour(behaviour);
        let mut listens = self.listens.clone();
        let up = behaviour != Behaviour::Down;
        // An error means that the server has ended.
        let _ = listens.wait_for(|listens| *listens == up).await;
        if let Some(time) = time {
            let behaviour = self.shared.behaviour.clone();
            tokio::spawn(async move {
                tokio::time::sleep(time).await;
                recover(&behaviour, generation);
            });
        }
    }

    /// Returns a handle for recording deliveries without HTTP.
    pub fn receipts(&self) -> Receipts {
        Receipts(Arc::clone(&self.shared))
    }

    /// Returns the number of notifications with an operation id, including duplicates.
    pub fn notifications(&self) -> usize {
        self.shared.delivered.lock().unwrap_or_else(PoisonError::into_inner).len()
    }

    /// Waits up to `timeout` for a notification of each of `ops`. Returns how many are missing.
    pub async fn await_delivered(&self, ops: &[OpId], timeout: Duration) -> usize {
        let mut missing: HashSet<OpId> = ops.iter().copied().collect();
        let all_delivered = async {
            let mut seen = 0;
            loop {
                let arrived = self.shared.arrived.notified();
                seen = self.remove_delivered(&mut missing, seen);
                if missing.is_empty() {
                    break;
                }
                arrived.await;
            }
        };
        // A timeout is not an error: the caller gets the missing count.
        let _ = tokio::time::timeout(timeout, all_delivered).await;
        missing.len()
    }

    /// Removes the deliveries from position `seen` onwards from `missing`. Returns the new
    /// position.
    fn remove_delivered(&self, missing: &mut HashSet<OpId>, seen: usize) -> usize {
        let delivered = self.shared.delivered.lock().unwrap_or_else(PoisonError::into_inner);
        for op in &delivered[seen..] {
            missing.remove(op);
        }
        delivered.len()
    }

    /// Shuts down gracefully, and flushes the spans. Returns their number.
    pub async fn stop(self) -> Result<u64, SubscriberError> {
        // Release the requests that `Silent` blocks.
        self.shared.set_behaviour(Behaviour::Normal);
        let _ = self.shutdown.send(true);
        let _ = self.server.await;
        match Arc::try_unwrap(self.shared) {
            Ok(shared) => Ok(shared.spans.finish()?),
            // Only if a `Receipts` handle still exists.
            Err(_) => Ok(0),
        }
    }
}

async fn serve(
    listener: TcpListener,
    address: SocketAddr,
    shared: Arc<Shared>,
    shutdown: watch::Receiver<bool>,
    listening: watch::Sender<bool>,
) {
    let mut stopped = shutdown.clone();
    let mut behaviour = shared.behaviour.subscribe();
    let mut connections = JoinSet::new();
    let mut open = Some(listener);
    loop {
        let Some(listener) = &open else {
            tokio::select! {
                biased;
                () = until_shutdown(&mut stopped) => break,
                up = listen_again(&mut behaviour, address) => open = Some(up),
            }
            listening.send_replace(true);
            continue;
        };
        tokio::select! {
            biased;
            () = until_shutdown(&mut stopped) => break,
            () = until_down(&mut behaviour) => {
                open = None;
                connections.shutdown().await;
                listening.send_replace(false);
            }
            Some(_) = connections.join_next(), if !connections.is_empty() => {}
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => {
                    connections.spawn(serve_connection(stream, Arc::clone(&shared), shutdown.clone()));
                }
                // Possibly temporary: no free file descriptors, or the peer disconnected.
                Err(_) => tokio::time::sleep(RETRY_DELAY).await,
            },
        }
    }
    drop(open);
    let all = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(SHUTDOWN_TIMEOUT, all).await.is_err() {
        connections.shutdown().await;
    }
}

async fn until_down(behaviour: &mut watch::Receiver<(Behaviour, u64)>) {
    // The sender lives as long as the server.
    let _ = behaviour.wait_for(|(now, _)| *now == Behaviour::Down).await;
}

/// Waits until the behaviour is no longer `Down`, then binds the same address again.
async fn listen_again(
    behaviour: &mut watch::Receiver<(Behaviour, u64)>,
    address: SocketAddr,
) -> TcpListener {
    let _ = behaviour.wait_for(|(now, _)| *now != Behaviour::Down).await;
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => return listener,
            // Another socket is using the port temporarily.
            Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }
}

async fn until_shutdown(shutdown: &mut watch::Receiver<bool>) {
    // A dropped sender also means shutdown.
    let _ = shutdown.wait_for(|shutdown| *shutdown).await;
}

async fn serve_connection(
    stream: TcpStream,
    shared: Arc<Shared>,
    mut stopped: watch::Receiver<bool>,
) {
    // Avoids a 40 ms delay of responses. The socket also works without it.
    let _ = stream.set_nodelay(true);
    let service = service_fn(|request| {
        let shared = Arc::clone(&shared);
        async move { shared.receive(request).await }
    });
    let connection = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
    let mut connection = std::pin::pin!(connection);
    tokio::select! {
        _ = connection.as_mut() => return,
        () = until_shutdown(&mut stopped) => connection.as_mut().graceful_shutdown(),
    }
    // A failed connection shows as missing notifications, and in the informer's spans.
    let _ = connection.await;
}

/// Returned to hyper to close a connection without a response.
#[derive(Debug, thiserror::Error)]
#[error("the subscriber does not respond")]
struct NoResponse;

/// The body of a notification. A missing or empty id is accepted here, and reported by the
/// evaluation.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Notification {
    #[serde(default)]
    todo_id: Option<String>,
}

/// Restores `Normal`, unless the behaviour has changed since `generation`.
fn recover(behaviour: &watch::Sender<(Behaviour, u64)>, generation: u64) {
    behaviour.send_if_modified(|(now, current)| {
        let same = *current == generation;
        if same {
            *now = Behaviour::Normal;
        }
        same
    });
}

impl Shared {
    /// Sets the behaviour, and returns the new generation.
    fn set_behaviour(&self, behaviour: Behaviour) -> u64 {
        self.behaviour.send_modify(|(now, generation)| {
            *now = behaviour;
            *generation += 1;
        });
        self.behaviour.borrow().1
    }

    async fn receive(
        &self,
        request: Request<Incoming>,
    ) -> Result<Response<Empty<Bytes>>, NoResponse> {
        let behaviour = self.behaviour.borrow().0;
        match behaviour {
            Behaviour::Normal | Behaviour::Down => Ok(self.accept_notification(request).await),
            Behaviour::Refuse(code) => {
                // Read the body first, as a real application would.
                let _ = Limited::new(request.into_body(), MAX_BODY_BYTES).collect().await;
                Ok(status(code))
            }
            Behaviour::Silent => {
                let mut behaviour = self.behaviour.subscribe();
                let _ = behaviour.wait_for(|(now, _)| *now != Behaviour::Silent).await;
                Err(NoResponse)
            }
        }
    }

    async fn accept_notification(&self, request: Request<Incoming>) -> Response<Empty<Bytes>> {
        if request.uri().path() != NOTIFICATIONS_PATH {
            return status(StatusCode::NOT_FOUND);
        }
        if request.method() != Method::POST {
            return status(StatusCode::METHOD_NOT_ALLOWED);
        }
        let (head, body) = request.into_parts();
        let Ok(body) = Limited::new(body, MAX_BODY_BYTES).collect().await else {
            return status(StatusCode::BAD_REQUEST);
        };
        let received = Mono::now();
        let Ok(notification) = serde_json::from_slice::<Notification>(&body.to_bytes()) else {
            return status(StatusCode::BAD_REQUEST);
        };
        let header = |name| head.headers.get(name).and_then(|value| value.to_str().ok());
        let op = header(TRACEPARENT).and_then(OpId::from_traceparent);
        let version = header(RESOURCE_VERSION).map(str::to_owned);
        self.note(op, notification.todo_id.unwrap_or_default(), version, received);
        status(StatusCode::OK)
    }

    fn note(&self, op: Option<OpId>, uid: String, rv: Option<String>, received: Mono) {
        self.spans.append(Span::Delivery { op, subscriber: self.index, uid, rv, received });
        if let Some(op) = op {
            self.delivered.lock().unwrap_or_else(PoisonError::into_inner).push(op);
            self.arrived.notify_waiters();
        }
    }
}

/// Records deliveries for a subscriber without HTTP. Drop it before the subscriber stops.
#[derive(Debug, Clone)]
pub struct Receipts(Arc<Shared>);

impl Receipts {
    /// Records that the result of operation `op` on object `uid` arrived. It stores no
    /// resourceVersion, because the result may arrive in a later version.
    pub fn note(&self, op: OpId, uid: String, received: Mono) {
        self.0.note(Some(op), uid, None, received);
    }
}

fn status(status: StatusCode) -> Response<Empty<Bytes>> {
    let mut response = Response::new(Empty::new());
    *response.status_mut() = status;
    response
}
