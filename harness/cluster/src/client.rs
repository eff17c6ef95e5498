//! Builds the `kube::Client` that all crates use to reach an API server.
//!
//! kube's default client distorts measurements in two ways. It retries 429, 503 and 504, which
//! turns overload into latency, and it leaves Nagle's algorithm on. These clients do neither.

use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use http::{Uri, Version};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use kube::Client;
use kube::client::{Body, ConfigExt};
use kube::config::{AuthInfo, Config, KubeConfigOptions, Kubeconfig, KubeconfigError};
use tower::{BoxError, Layer, ServiceExt};

use crate::credentials::{ReadError, authenticated};
use crate::route::{Route, RouteError};

/// Failed to create a client.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error(
        "cannot read kubeconfig {}: {source}; check that it has a current context", path.display())]
    Kubeconfig { path: PathBuf, source: ReadError },
    #[error(
        "no kubeconfig is set, and this process does not run in a pod with a service account: {0}; \
         set one in the configuration or in KUBECONFIG"
    )]
    NotInPod(Box<kube::config::InClusterError>),
    /// The credentials, certificates or proxy in the kubeconfig are unusable.
    #[error("cannot use kubeconfig {}: {source}", path.display())]
    Credentials { path: PathBuf, source: Box<RouteError> },
}

/// Creates a client for the current context of the kubeconfig at `path`. If `path` is empty, uses
/// `KUBECONFIG`, or else the pod's service account. Call [`install_tls_provider`] first.
///
/// The client uses HTTP/1.1, with one connection per request in flight. hyper's HTTP/2 client uses
/// a single connection, so requests above the server's stream limit would queue in this process and
/// make it look slow. Neither protocol was faster with 1, 16 or 200 requests in flight, though the
/// test machine was too busy to show small differences.
#[boxed]
pub async fn connect(path: &Path) -> Result<Client, ClientError> {
    if path.as_os_str().is_empty() {
        return match std::env::var_os("KUBECONFIG") {
            Some(named) => Box::pin(connect_to(Path::new(&named))).await,
            None => in_cluster(),
        };
    }
    connect_to(path).await
}

/// Like [`connect`], but all requests share one HTTP/2 connection, as those of client-go do.
#[boxed]
pub async fn connect_with_http2(path: &Path) -> Result<Client, ClientError> {
    client(&config(path).await?, Version::HTTP_2).map_err(unusable(path))
}

/// Creates a client with the service account of this pod.
fn in_cluster() -> Result<Client, ClientError> {
    let config = Config::incluster().map_err(|e| ClientError::NotInPod(Box::new(e)))?;
    let path = Path::new("the pod's service account");
    client_for(path, &config)
}

async fn connect_to(path: &Path) -> Result<Client, ClientError> {
    let config = config(path).await?;
    client_for(path, &config)
}

/// Creates a client for the API server at `server`, with the credentials in the kubeconfig.
#[boxed]
pub async fn connect_at(path: &Path, server: &str) -> Result<Client, ClientError> {
    let mut config = config(path).await?;
    if let Ok(server) = server.parse() {
        config.cluster_url = server;
    }
    client_for(path, &config)
}

/// Creates a client for the cluster in the kubeconfig, without credentials.
#[boxed]
pub async fn connect_anonymously(path: &Path) -> Result<Client, ClientError> {
    let mut config = config(path).await?;
    config.auth_info = AuthInfo::default();
    client_for(path, &config)
}

/// Creates a client for the cluster in the kubeconfig that authenticates with `token`.
#[boxed]
pub async fn connect_with_token(path: &Path, token: String) -> Result<Client, ClientError> {
    let mut config = config(path).await?;
    config.auth_info = AuthInfo { token: Some(token.into()), ..AuthInfo::default() };
    client_for(path, &config)
}

/// Creates a client for the current context of `kubeconfig`, which [`crate::kubeconfig::select`]
/// returned.
#[boxed]
pub async fn connect_with(kubeconfig: Kubeconfig) -> Result<Client, ClientError> {
    let name = format!("context {:?}", kubeconfig.current_context.as_deref().unwrap_or_default());
    let config = current_context(kubeconfig).await.map_err(unreadable(Path::new(&name)))?;
    client_for(Path::new(&name), &config)
}

/// Creates a client for the plain HTTP server at `base`. Fails if no TLS provider is installed.
pub fn connect_plain(base: Uri) -> Result<Client, RouteError> {
    client(&Config::new(base), Version::HTTP_11)
}

/// Loads the current context of the kubeconfig at `path`.
#[boxed]
pub async fn config(path: &Path) -> Result<Config, ClientError> {
    current_context(read(path)?).await.map_err(unreadable(path))
}

/// Reads the whole kubeconfig at `path`.
pub fn read(path: &Path) -> Result<Kubeconfig, ClientError> {
    Kubeconfig::read_from(path).map_err(unreadable(path))
}

/// Parses the current context of the kubeconfig `text`. Errors call the file `name`.
#[boxed]
pub async fn config_of(name: &Path, text: &str) -> Result<Config, ClientError> {
    let kubeconfig = Kubeconfig::from_yaml(text).map_err(unreadable(name))?;
    current_context(kubeconfig).await.map_err(unreadable(name))
}

fn unreadable(path: &Path) -> impl FnOnce(KubeconfigError) -> ClientError {
    |source| ClientError::Kubeconfig { path: path.to_owned(), source: source.into() }
}

/// Resolves the current context, with a proxy only if `proxy-url` sets one. kube would also apply
/// `HTTPS_PROXY` to kab's own clusters. For a user's cluster, [`crate::kubeconfig`] writes that proxy
/// into its copy of the kubeconfig.
async fn current_context(kubeconfig: Kubeconfig) -> Result<Config, KubeconfigError> {
    let clusters = kubeconfig.clusters.iter().filter_map(|named| named.cluster.as_ref());
    let proxies: Vec<Uri> =
        clusters.filter_map(|cluster| cluster.proxy_url.as_ref()?.parse().ok()).collect();
    let mut config =
        Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
    config.proxy_url = config.proxy_url.filter(|proxy| proxies.contains(proxy));
    Ok(config)
}

/// Builds a client. Errors name `path` as the source of `config`.
fn client_for(path: &Path, config: &Config) -> Result<Client, ClientError> {
    client(config, Version::HTTP_11).map_err(unusable(path))
}

fn unusable(path: &Path) -> impl FnOnce(RouteError) -> ClientError {
    |source| ClientError::Credentials { path: path.to_owned(), source: Box::new(source) }
}

/// `version` is the highest that the client offers.
fn client(config: &Config, version: Version) -> Result<Client, RouteError> {
    let route = Route::of(config)?;
    let https = match version {
        Version::HTTP_2 => {
            route.https().enable_http1().enable_http2().wrap_connector(route.dialer())
        }
        _ => route.https().enable_http1().wrap_connector(route.dialer()),
    };
    let http = hyper_util::client::legacy::Client::builder(TokioExecutor::new())
        .pool_timer(TokioTimer::new())
        .build::<_, Body>(https);
    let stack = authenticated(config, http.map_err(BoxError::from))?;
    // Adds the impersonation headers that the kubeconfig sets.
    let stack = config.extra_headers_layer()?.layer(stack);
    let stack = config.base_uri_layer().layer(stack);
    Ok(Client::new(stack, config.default_namespace.clone()))
}

/// Makes *ring* the process's TLS provider. Does nothing if there is one.
#[expect(deprecated, reason = "see rustls in Cargo.toml")]
pub fn install_tls_provider() {
    // The only error is that a provider is installed already.
    let _ = rustls::crypto::ring::default_provider().install_default();
}
