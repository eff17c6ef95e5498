//! kube clients over HTTP/2 with `TCP_NODELAY`.
//!
//! kube's own connector speaks HTTP/1.1 and leaves Nagle's algorithm on.
//! hyper's HTTP/2 client keeps to one connection, where streams beyond the
//! server's limit would wait unseen; so every so many watchers get one of
//! their own. kube's retries of 429, 503 and 504 are not in this stack.

use std::sync::Arc;

use hyper_rustls::HttpsConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use kab_evidence::watch::Watcher;
use kab_route::{Dialer, Route};
use kube::Client;
use kube::client::{Body, ConfigExt};
use kube::config::Config;
use tower::util::option_layer;
use tower::{BoxError, Layer, ServiceExt};

use super::observe::{Observed, Observing};
use crate::watchers::WatchError;

/// Watchers on one connection. An apiserver allows at least 100 streams.
const ON_ONE: u32 = 80;

type Http = hyper_util::client::legacy::Client<HttpsConnector<Dialer>, Body>;

/// Makes clients of one apiserver.
pub(super) struct Connector {
    config: Config,
    tls: HttpsConnector<Dialer>,
    http: std::sync::Mutex<Vec<Http>>,
}

impl Connector {
    pub fn new(config: &Config) -> Result<Self, WatchError> {
        let route = Route::of(config).map_err(|e| WatchError::Config(e.to_string()))?;
        let tls = route.https().enable_http2().wrap_connector(route.dialer());
        let connector = Self { config: config.clone(), tls, http: std::sync::Mutex::default() };
        // What cannot be used is found now, not in a thread.
        connector.config.auth_layer().map_err(|e| WatchError::Config(e.to_string()))?;
        Ok(connector)
    }

    /// The client of watcher `w`, whose requests `seat` sees.
    pub fn client(&self, w: Watcher, seat: &Arc<Observed>) -> Client {
        let stack = self.http(w).map_err(BoxError::from);
        // Tried when the connector was made.
        let auth = self.config.auth_layer().ok().flatten();
        let stack = option_layer(auth).layer(stack);
        let stack = self.config.base_uri_layer().layer(stack);
        let stack = Observing { inner: stack, seat: Arc::clone(seat) };
        Client::new(stack, self.config.default_namespace.clone())
    }

    fn http(&self, w: Watcher) -> Http {
        let mut all = self.http.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        let wanted = (w / ON_ONE) as usize;
        while all.len() <= wanted {
            let http = hyper_util::client::legacy::Client::builder(TokioExecutor::new())
                .pool_timer(TokioTimer::new())
                .http2_only(true)
                .build(self.tls.clone());
            all.push(http);
        }
        all[wanted].clone()
    }
}
