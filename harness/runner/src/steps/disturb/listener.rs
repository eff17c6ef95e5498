//! Serves the proxy on loopback, and points the operator's kubeconfig at it. It uses TLS, because
//! client-go sends no token without.

use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use kab_lab::certificate;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::{JoinHandle, JoinSet};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::proxy::{BoxError, Proxy};

/// Dropping it closes all connections and restores the kubeconfig.
pub struct Listener {
    task: JoinHandle<()>,
    kubeconfig: PathBuf,
    original: Vec<u8>,
}

impl Listener {
    pub async fn start(proxy: Arc<Proxy>, kubeconfig: &Path) -> Result<Self, BoxError> {
        let issued =
            certificate::for_hosts("kab proxy", vec![Ipv4Addr::LOCALHOST.to_string()], None)?;
        let chain = vec![CertificateDer::from_pem_slice(issued.certificate.as_bytes())?];
        let key = PrivateKeyDer::from_pem_slice(issued.key.as_bytes())?;
        #[expect(deprecated, reason = "see rustls in Cargo.toml")]
        let tls = ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key)?;
        let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;

        let original = fs::read(kubeconfig)?;
        let mut config: Value = serde_json::from_slice(&original)?;
        *config.pointer_mut("/clusters/0/cluster").ok_or("the kubeconfig has no cluster")? = json!({
            "server": format!("https://{}", socket.local_addr()?),
            "certificate-authority-data": BASE64_STANDARD.encode(issued.authority),
        });
        fs::write(kubeconfig, config.to_string())?;
        let task = tokio::spawn(serve(socket, Arc::new(tls).into(), proxy));
        Ok(Self { task, kubeconfig: kubeconfig.to_owned(), original })
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.task.abort();
        if let Err(error) = fs::write(&self.kubeconfig, &self.original) {
            tracing::warn!(%error, "cannot restore the operator's kubeconfig");
        }
    }
}

/// Reads the operator's token from its kubeconfig.
pub fn token(kubeconfig: &Path) -> Result<String, BoxError> {
    let config: Value = serde_json::from_slice(&fs::read(kubeconfig)?)?;
    let token = config["users"][0]["user"]["token"].as_str();
    Ok(token.ok_or("the kubeconfig has no token")?.to_owned())
}

async fn serve(socket: TcpListener, tls: TlsAcceptor, proxy: Arc<Proxy>) {
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = socket.accept().await {
        let (tls, proxy) = (tls.clone(), Arc::clone(&proxy));
        // Errors are expected: each kill breaks the connections.
        connections.spawn(async move {
            stream.set_nodelay(true).ok()?;
            let stream = TokioIo::new(tls.accept(stream).await.ok()?);
            let service = service_fn(move |request| Arc::clone(&proxy).handle(request));
            http1::Builder::new().serve_connection(stream, service).await.ok()
        });
        while connections.try_join_next().is_some() {}
    }
}
