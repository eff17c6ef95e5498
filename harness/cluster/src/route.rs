//! Derives the proxy and TLS settings for an API server from a kubeconfig, as kubectl does.
//!
//! All of kab's clients use this module, so that none bypasses a proxy or verifies a different
//! server name.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderValue, Uri};
use hyper_rustls::builderstates::WantsProtocols1;
use hyper_rustls::{FixedServerNameResolver, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::rt::TokioIo;
use kube::Config;
use percent_encoding::percent_decode_str;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceExt};

use crate::tls;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Opens TCP connections for hyper.
pub type Dialer = BoxCloneSyncService<Uri, TokioIo<TcpStream>, BoxError>;

/// A kubeconfig setting is invalid or unsupported.
#[derive(Debug, thiserror::Error)]
pub enum RouteError {
    /// Contains only the scheme, because the proxy URL can include a password.
    #[error(
        "kab supports only http:// proxies, not {0}://; change `proxy-url` or HTTPS_PROXY, or add the server to NO_PROXY"
    )]
    ProxyScheme(String),
    #[error("{0:?} is no valid host name; correct `server` or `tls-server-name`")]
    ServerName(String),
    #[error(
        "kab cannot use the type of the client key; it supports RSA from 2,048 bits, ECDSA with P-256 or P-384, and \
         Ed25519, so use a token or another key"
    )]
    KeyType,
    #[error("the client key does not belong to the client certificate; correct the user")]
    KeyMismatch,
    #[error(
        "kab cannot use the client certificate of a credential plugin if it has X.509 version 1; use a token"
    )]
    PluginCertificate,
    /// The certificates or credentials are unusable.
    #[error(transparent)]
    Credentials(BoxError),
}

impl From<kube::Error> for RouteError {
    fn from(error: kube::Error) -> Self {
        Self::Credentials(Box::new(error))
    }
}

/// How to connect to one API server.
pub struct Route {
    /// The trusted CAs and the client certificate.
    pub tls: ClientConfig,
    /// The name that the server's certificate must have.
    pub server_name: ServerName<'static>,
    /// An HTTP proxy that tunnels each connection with CONNECT.
    pub proxy: Option<Uri>,
}

impl Route {
    /// Reads the route from `config`.
    pub fn of(config: &Config) -> Result<Self, RouteError> {
        let scheme = config.proxy_url.as_ref().and_then(Uri::scheme_str);
        if let Some(scheme) = scheme.filter(|scheme| *scheme != "http") {
            return Err(RouteError::ProxyScheme(scheme.to_owned()));
        }
        let name = config.tls_server_name.as_deref().filter(|name| !name.is_empty());
        let name = name.unwrap_or_else(|| host(&config.cluster_url));
        Ok(Self {
            server_name: name
                .to_owned()
                .try_into()
                .map_err(|_| RouteError::ServerName(name.to_owned()))?,
            tls: tls::client_config(config)?,
            proxy: config.proxy_url.clone(),
        })
    }

    /// The `Proxy-Authorization` header, if the proxy's URL names a user.
    pub fn proxy_authorization(&self) -> Option<String> {
        let (user, _) = self.proxy.as_ref()?.authority()?.as_str().rsplit_once('@')?;
        let pair = if user.contains(':') { user.to_owned() } else { format!("{user}:") };
        Some(format!("Basic {}", STANDARD.encode(percent_decode_str(&pair).collect::<Vec<_>>())))
    }

    /// The TLS layer for [`Self::dialer`]; the caller chooses the HTTP version.
    pub fn https(&self) -> HttpsConnectorBuilder<WantsProtocols1> {
        HttpsConnectorBuilder::new()
            .with_tls_config(self.tls.clone())
            .https_or_http()
            .with_server_name_resolver(FixedServerNameResolver::new(self.server_name.clone()))
    }

    /// Connects without Nagle's algorithm, through the proxy if there is one.
    pub fn dialer(&self) -> Dialer {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        let Some(proxy) = &self.proxy else { return Dialer::new(tcp.map_err(BoxError::from)) };
        let mut tunnel = Tunnel::new(proxy.clone(), tcp);
        if let Some(header) =
            self.proxy_authorization().and_then(|text| HeaderValue::try_from(text).ok())
        {
            tunnel = tunnel.with_auth(header);
        }
        let name = host(proxy).to_owned();
        Dialer::new(tunnel.map_err(move |error| {
            BoxError::from(format!("proxy {name}: {error}; check `proxy-url` and HTTPS_PROXY"))
        }))
    }
}

/// The host of `url`, without the brackets of an IPv6 address.
pub fn host(url: &Uri) -> &str {
    url.host().unwrap_or_default().trim_matches(['[', ']'])
}
