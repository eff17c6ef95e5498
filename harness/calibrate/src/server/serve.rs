//! The null server's shared state and request handler, which reads a request, waits as scripted,
//! and responds.

use std::hash::{BuildHasher, RandomState};
use std::net::TcpListener;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use http::{Method, Request, Response, StatusCode};
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use kab_evidence::clock::Mono;
use kab_evidence::id::{OpId, TRACEPARENT};
use tokio_rustls::TlsAcceptor;

use super::config::ServerConfig;
use super::evidence::{EventLog, ReceivedRequest, ServerEvent};
use super::response::{ObjectFactory, ResponseBody, json, rejection};
use super::script::{Action, Model};
use super::timer::Timer;
use super::watch::{Feed, WatchParams};
use super::{Disconnect, Ready, ServerError, tls};

/// State that all connections share.
pub(super) struct Server {
    pub config: ServerConfig,
    /// The address and CA certificate that the server reports at its start.
    pub ready: Ready,
    /// Time zero of the script.
    pub origin: Mono,
    pub tls: Option<TlsAcceptor>,
    pub timer: Timer,
    /// The recent watch events, from which all watches read.
    pub feed: Arc<Feed>,
    /// The record of requests, outages and watches.
    pub log: Arc<EventLog>,
    /// Generates the objects in responses.
    pub factory: ObjectFactory,
    /// The initial listener, until the accept loop takes it.
    pub listener: Mutex<Option<TcpListener>>,
    /// Number of open connections.
    pub connections: AtomicU64,
    model: Mutex<Model>,
    /// Whether requests are logged.
    keeps_evidence: bool,
}

impl Server {
    /// Binds the listener and sets up the state. Does not accept connections yet.
    pub(super) fn start(config: ServerConfig) -> Result<Arc<Self>, ServerError> {
        let (tls, ca) = match config.tls.then(tls::acceptor).transpose()? {
            Some((acceptor, ca)) => (Some(acceptor), Some(ca)),
            None => (None, None),
        };
        let listening = || format!("listening on {}", config.address);
        let listener = TcpListener::bind(config.address).map_err(ServerError::io(listening()))?;
        let address = listener.local_addr().map_err(ServerError::io(listening()))?;
        let timer = Timer::start().map_err(ServerError::io("making a timer"))?;
        let at = Mono::now();
        let origin = config.origin.unwrap_or(at);
        let log = Arc::new(EventLog::default());
        log.record(ServerEvent::Began { origin });
        let identity = RandomState::new().hash_one(std::process::id()) >> 32;
        Ok(Arc::new(Self {
            ready: Ready { address, ca, at },
            origin,
            tls,
            timer,
            feed: Arc::new(Feed::new(config.watch.kept, Arc::clone(&log))),
            log,
            factory: ObjectFactory::new(&config.objects, u32::try_from(identity).unwrap_or(0)),
            listener: Mutex::new(Some(listener)),
            connections: AtomicU64::new(0),
            model: Mutex::new(Model::new(config.script.clone(), origin)),
            keeps_evidence: config.evidence.is_some(),
            config,
        }))
    }

    /// Returns true while a connection or watch is open.
    pub(super) fn has_clients(&self) -> bool {
        self.connections.load(Ordering::Acquire) > 0 || self.feed.open_streams() > 0
    }

    /// Waits until `at`, or until the end of the stall that covers `at`.
    pub(super) async fn wait_until(&self, at: Mono) {
        let at = self.model.lock().unwrap_or_else(PoisonError::into_inner).finish(at, 0);
        self.timer.wait_until(at).await;
    }

    /// Handles one request according to the script.
    pub(super) async fn handle(
        &self,
        request: Request<Incoming>,
    ) -> Result<Response<ResponseBody>, Disconnect> {
        let (head, mut body) = request.into_parts();
        while !body.is_end_stream() {
            match body.frame().await {
                Some(Ok(_)) => {}
                // The client disconnected.
                Some(Err(_)) => return Err(Disconnect),
                None => break,
            }
        }
        let received = Mono::now();
        let header = head.headers.get(TRACEPARENT).and_then(|value| value.to_str().ok());
        let op = header.and_then(OpId::from_traceparent);
        let query = head.uri.query().unwrap_or_default();
        if head.method == Method::GET
            && let Some(params) = WatchParams::of(query, op)
        {
            let stream = self.feed.open(params);
            return Ok(json(StatusCode::OK, ResponseBody::Watch(Box::new(stream))));
        }
        let record = |logged| self.log.record(ServerEvent::Request(logged));
        let logged = ReceivedRequest { op, received, answered: None, status: None };
        let index = self.keeps_evidence.then(|| record(logged));
        let (action, due) =
            self.model.lock().unwrap_or_else(PoisonError::into_inner).arrive(received);
        if due > received {
            self.timer.wait_until(due).await;
        }
        let response = match action {
            Action::Respond => Some(self.success(&head.method, head.uri.path())),
            Action::Reject(status) => Some(rejection(status)),
            Action::Reset => None,
        };
        if let Some(index) = index {
            let status = response.as_ref().map(|response| response.status().as_u16());
            self.log.answered(index, Mono::now(), status);
        }
        response.ok_or(Disconnect)
    }

    /// Builds the successful response of a custom resource endpoint.
    fn success(&self, method: &Method, path: &str) -> Response<ResponseBody> {
        let last = path.rsplit('/').next().unwrap_or_default();
        match *method {
            Method::POST => self.factory.one(StatusCode::CREATED, "created", self.feed.next_rv()),
            Method::PUT | Method::PATCH | Method::DELETE => {
                self.factory.one(StatusCode::OK, last, self.feed.next_rv())
            }
            // Object names contain a digit, and the name of the collection does not.
            _ if last.bytes().any(|b| b.is_ascii_digit()) => {
                self.factory.one(StatusCode::OK, last, self.feed.rv())
            }
            _ => self.factory.list(self.feed.rv()),
        }
    }
}
