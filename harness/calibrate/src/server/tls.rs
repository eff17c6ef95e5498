//! TLS setup of the null server, with a new CA at each start.

use std::sync::Arc;

use kab_lab::certificate;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::TlsAcceptor;

use super::ServerError;

/// Returns an acceptor that prefers HTTP/2, and the CA certificate (PEM) that clients must trust.
#[expect(deprecated, reason = "see rustls in Cargo.toml")]
pub(super) fn acceptor() -> Result<(TlsAcceptor, String), ServerError> {
    let hosts = vec!["localhost".to_owned(), "127.0.0.1".to_owned()];
    let issued = certificate::for_hosts("kab null server", hosts, None)?;
    let invalid = |error: pem::Error| rustls::Error::General(error.to_string());
    let cert = CertificateDer::from_pem_slice(issued.certificate.as_bytes()).map_err(invalid)?;
    let key = PrivateKeyDer::from_pem_slice(issued.key.as_bytes()).map_err(invalid)?;
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let mut config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![cert], key)?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok((TlsAcceptor::from(Arc::new(config)), issued.authority))
}
