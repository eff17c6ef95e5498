//! Builds the kube clients of the runtime watchers, with HTTP/2 and `TCP_NODELAY`.
//!
//! kube's default connector uses HTTP/1.1 with Nagle's algorithm. hyper's HTTP/2 client uses one
//! connection, and silently queues streams above the server's limit. So each batch of watchers gets
//! its own hyper client. kube's retries of 429, 503 and 504 are left out.

use std::sync::Arc;

use hyper_rustls::HttpsConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use kab_cluster::credentials::authenticated;
use kab_cluster::route::{Dialer, Route};
use kab_evidence::error::with_causes;
use kab_evidence::watch::Watcher;
use kube::Client;
use kube::client::{Body, ConfigExt};
use kube::config::Config;
use tower::util::Either;
use tower::{BoxError, Layer, ServiceExt};

use super::observe::{Recorder, RecordingService};
use crate::watchers::WatchError;

/// An API server allows at least 100 streams per connection.
const WATCHERS_PER_CONNECTION: u32 = 80;

type Http = hyper_util::client::legacy::Client<HttpsConnector<Dialer>, Body>;

/// Creates clients for one API server.
pub(super) struct Connector {
    config: Config,
    tls: HttpsConnector<Dialer>,
    http: std::sync::Mutex<Vec<Http>>,
}

impl Connector {
    pub fn new(config: &Config) -> Result<Self, WatchError> {
        let route = Route::of(config).map_err(|e| WatchError::Config(with_causes(&e)))?;
        let tls = route.https().enable_http2().wrap_connector(route.dialer());
        let connector = Self { config: config.clone(), tls, http: std::sync::Mutex::default() };
        // Report bad credentials now, before the thread starts.
        authenticated(config, connector.http(0).map_err(BoxError::from))
            .map_err(|e| WatchError::Config(with_causes(&e)))?;
        Ok(connector)
    }

    /// Returns a client for watcher `w` that reports its requests to `recorder`.
    pub fn client(&self, w: Watcher, recorder: &Arc<Recorder>) -> Client {
        let stack = self.http(w).map_err(BoxError::from);
        // `new` has already checked this for errors.
        let stack = match authenticated(&self.config, stack.clone()) {
            Ok(stack) => Either::Left(stack),
            Err(_) => Either::Right(stack),
        };
        let stack = self.config.base_uri_layer().layer(stack);
        let stack = RecordingService { inner: stack, recorder: Arc::clone(recorder) };
        Client::new(stack, self.config.default_namespace.clone())
    }

    fn http(&self, w: Watcher) -> Http {
        let mut clients = self.http.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        let index = (w / WATCHERS_PER_CONNECTION) as usize;
        while clients.len() <= index {
            let http = hyper_util::client::legacy::Client::builder(TokioExecutor::new())
                .pool_timer(TokioTimer::new())
                .http2_only(true)
                .build(self.tls.clone());
            clients.push(http);
        }
        clients[index].clone()
    }
}
