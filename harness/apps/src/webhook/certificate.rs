//! Loads the webhook's TLS certificate and reloads it when its files change, so that rotation needs
//! no restart.

use std::path::{Path, PathBuf};
use std::time::Duration;

use axum_server::tls_rustls::RustlsConfig;

use crate::{AppError, io_error};

/// Polling is fast enough: the kubelet takes much longer to update a mounted Secret.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Contents of the certificate file and the key file.
type PemPair = (Vec<u8>, Vec<u8>);

/// Loads the certificate and starts a task that reloads it. Open connections keep the old one.
pub(super) async fn load(certificate: &Path, key: &Path) -> Result<RustlsConfig, AppError> {
    let (certificate_pem, key_pem) = (read(certificate)?, read(key)?);
    let tls = RustlsConfig::from_pem(certificate_pem.clone(), key_pem.clone())
        .await
        .map_err(io_error(format!("using the certificate {}", certificate.display())))?;
    let paths = (certificate.to_owned(), key.to_owned());
    tokio::spawn(reload_on_change(tls.clone(), paths, (certificate_pem, key_pem)));
    Ok(tls)
}

/// Polls the files. If only one has changed so far, rustls rejects the pair, and the next poll
/// retries.
async fn reload_on_change(tls: RustlsConfig, paths: (PathBuf, PathBuf), mut current: PemPair) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let on_disk = match (read(&paths.0), read(&paths.1)) {
            (Ok(certificate), Ok(key)) => (certificate, key),
            (Err(error), _) | (_, Err(error)) => {
                tracing::warn!(%error, "cannot check the certificate file");
                continue;
            }
        };
        if on_disk == current {
            continue;
        }
        match tls.reload_from_pem(on_disk.0.clone(), on_disk.1.clone()).await {
            Ok(()) => {
                tracing::info!("using a new certificate");
                current = on_disk;
            }
            Err(error) => tracing::warn!(%error, "cannot use the new certificate"),
        }
    }
}

fn read(path: &Path) -> Result<Vec<u8>, AppError> {
    std::fs::read(path).map_err(io_error(format!("reading {}", path.display())))
}
