//! Monitors kab's own connection to an existing cluster. If a proxy, the network, a certificate or
//! the credentials fail, failed requests say nothing about the cluster, so the run must end with an
//! error. A server that is slow, or that refuses or closes connections, remains a result.

use std::io::{self, ErrorKind};
use std::iter::successors;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use http::Uri;
use kab_backend::deploy::access::client_of;
use kab_cluster::client::{ClientError, config, connect};
use kab_cluster::route::Route;
use kab_evidence::error::with_causes;
use kube::Client;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsConnector;
use tower::ServiceExt;

use super::{Cluster, ControlPlane};
use crate::error::{CellError, ExistingClusterError};
use crate::system::NAMESPACE;

const PROBE_INTERVAL: Duration = Duration::from_secs(1);

const PROBE_TIMEOUT: Duration = Duration::from_secs(20);

/// Runs `work`, and cancels it if the connection fails. Clusters that kab started are not monitored.
pub async fn monitored<T>(
    cluster: &Cluster<'_>,
    work: impl Future<Output = T>,
) -> Result<T, CellError> {
    let kubeconfig: &Path = match &cluster.plane {
        Some(plane @ ControlPlane::ApiOnlyCluster(_)) if plane.outlives_run() => plane.kubeconfig(),
        _ => return Ok(work.await),
    };
    if is_unauthorized(&client_of(kubeconfig, NAMESPACE, "watcher").await?).await {
        return Err(ExistingClusterError::TokensRejected.into());
    }
    let config = config(kubeconfig).await?;
    let route = Route::of(&config).map_err(|source| ClientError::Credentials {
        path: kubeconfig.to_owned(),
        source: Box::new(source),
    })?;
    let probe =
        async || probe(&route, &config.cluster_url).await.map_err(ExistingClusterError::Connection);
    let first_fault = async {
        loop {
            sleep(PROBE_INTERVAL).await;
            if let Err(fault) = probe().await {
                return fault;
            }
        }
    };
    let result = tokio::select! {
        result = work => result,
        fault = first_fault => return Err(fault.into()),
    };
    probe().await?;
    if is_unauthorized(&connect(kubeconfig).await?).await {
        return Err(ExistingClusterError::CredentialsExpired.into());
    }
    Ok(result)
}

async fn is_unauthorized(client: &Client) -> bool {
    let response = timeout(PROBE_TIMEOUT, client.apiserver_version()).await;
    matches!(response, Ok(Err(kube::Error::Api(status))) if status.code == 401)
}

/// Opens a TLS connection. Sends no request, which would count in the API server's metrics.
async fn probe(route: &Route, server: &Uri) -> Result<(), String> {
    let stream = match timeout(PROBE_TIMEOUT, route.dialer().oneshot(server.clone())).await {
        Ok(Ok(stream)) => stream.into_inner(),
        Ok(Err(error)) if route.proxy.is_none() && is_refused(&*error) => return Ok(()),
        Ok(Err(error)) => return Err(with_causes(&*error)),
        Err(_) => return Err(format!("no connection within {} s", PROBE_TIMEOUT.as_secs())),
    };
    let tls = TlsConnector::from(Arc::new(route.tls.clone()));
    match timeout(PROBE_TIMEOUT, tls.connect(route.server_name.clone(), stream)).await {
        // tokio-rustls gives this kind to errors of TLS itself, such as a wrong certificate.
        Ok(Err(error)) if error.kind() == ErrorKind::InvalidData => Err(error.to_string()),
        _ => Ok(()),
    }
}

fn is_refused(error: &(dyn std::error::Error + 'static)) -> bool {
    successors(Some(error), |error| error.source())
        .filter_map(|error| error.downcast_ref::<io::Error>())
        .any(|error| error.kind() == ErrorKind::ConnectionRefused)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_refusing_proxy_is_a_fault_but_a_refusing_server_is_not() {
        kab_cluster::client::install_tls_provider();
        let closed = tokio::net::TcpSocket::new_v4().unwrap();
        closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let url =
            |scheme| format!("{scheme}://{}", closed.local_addr().unwrap()).parse::<Uri>().unwrap();
        let mut config = kube::Config::new(url("https"));
        config.root_cert = Some(Vec::new());
        let mut route = Route::of(&config).unwrap();
        assert_eq!(probe(&route, &url("https")).await, Ok(()));
        route.proxy = Some(url("http"));
        assert!(probe(&route, &url("https")).await.unwrap_err().contains("proxy"));
    }
}
