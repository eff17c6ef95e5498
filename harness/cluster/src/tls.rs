//! The TLS settings of a kubeconfig. kube reports each problem with a client certificate as "invalid private key".

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::Config;
use kube::client::{ConfigExt, RustlsTlsError};
use kube::config::AuthInfo;
use rustls::ClientConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use secrecy::ExposeSecret;

use crate::route::RouteError;

pub fn client_config(config: &Config) -> Result<ClientConfig, RouteError> {
    match config.rustls_client_config() {
        Err(kube::Error::RustlsTls(RustlsTlsError::InvalidPrivateKey(cause))) => match cause {
            rustls::Error::InvalidCertificate(_) => with_unparsed_certificate(config),
            rustls::Error::InconsistentKeys(_) => Err(RouteError::KeyMismatch),
            _ => Err(RouteError::KeyType),
        },
        other => Ok(other?),
    }
}

/// rustls cannot parse a certificate of X.509 version 1, which MicroK8s issues. A client only has to send it.
fn with_unparsed_certificate(config: &Config) -> Result<ClientConfig, RouteError> {
    let mut anonymous = config.clone();
    anonymous.auth_info = AuthInfo::default();
    let mut tls = anonymous.rustls_client_config()?;
    let (chain, key) = identity(&config.auth_info).ok_or(RouteError::PluginCertificate)?;
    let key = tls
        .crypto_provider()
        .key_provider
        .load_private_key(key)
        .map_err(|_| RouteError::KeyType)?;
    tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(CertifiedKey::new(chain, key)));
    Ok(tls)
}

fn identity(user: &AuthInfo) -> Option<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)> {
    let read = |data: Option<&str>, file: &Option<String>| match data {
        Some(data) => STANDARD.decode(data).ok(),
        None => std::fs::read(file.as_ref()?).ok(),
    };
    let chain = read(user.client_certificate_data.as_deref(), &user.client_certificate)?;
    let key =
        read(user.client_key_data.as_ref().map(ExposeSecret::expose_secret), &user.client_key)?;
    Some((
        CertificateDer::pem_slice_iter(&chain).flatten().collect(),
        PrivateKeyDer::from_pem_slice(&key).ok()?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(certificate: &[u8], key: &[u8]) -> Result<ClientConfig, RouteError> {
        crate::client::install_tls_provider();
        let data = |label: &str, der: &[u8]| {
            STANDARD.encode(format!(
                "-----BEGIN {label}-----\n{}\n-----END {label}-----\n",
                STANDARD.encode(der)
            ))
        };
        let mut config = Config::new("https://localhost".parse().unwrap());
        config.root_cert = Some(Vec::new());
        config.auth_info.client_certificate_data = Some(data("CERTIFICATE", certificate));
        config.auth_info.client_key_data = Some(data("PRIVATE KEY", key).into());
        client_config(&config)
    }

    #[test]
    fn an_old_certificate_is_sent_and_a_wrong_key_is_named() {
        let [own, other] = [(); 2].map(|()| rcgen::generate_simple_self_signed([]).unwrap());
        let (mut certificate, key) = (own.cert.der().to_vec(), own.signing_key.serialize_der());
        assert!(matches!(
            config(&certificate, &other.signing_key.serialize_der()),
            Err(RouteError::KeyMismatch)
        ));
        assert!(matches!(config(&certificate, &key[..20]), Err(RouteError::KeyType)));
        let version = certificate.windows(5).position(|bytes| bytes == [0xa0, 3, 2, 1, 2]).unwrap();
        certificate[version + 4] = 0;
        assert!(config(&certificate, &key).unwrap().client_auth_cert_resolver.has_certs());
    }
}
