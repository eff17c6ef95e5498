//! The clients that read a page of metrics.

use std::path::PathBuf;
use std::time::Duration;

use http::{Request, StatusCode};
use http_body_util::BodyExt;
use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kube::client::Body;

const TIMEOUT: Duration = Duration::from_secs(5);

type Error = Box<dyn std::error::Error + Send + Sync>;

pub enum Source {
    /// A process of a local control plane, with a client certificate.
    Direct(Box<kab_lab::local::Client>),
    /// Any API server, with the proxy and credentials of a kubeconfig. The client is created at the
    /// first request, so that its tasks run on the scraper's thread.
    Kubeconfig(PathBuf, Option<kube::Client>),
}

impl Source {
    /// Passes each piece of the body to `each`, with the time at which the response began.
    pub async fn get_in_pieces(
        &mut self,
        path: &str,
        mut each: impl FnMut(Mono, &[u8]) + Send,
    ) -> Result<StatusCode, Error> {
        let client = match self {
            Self::Direct(client) => return Ok(client.get_in_pieces(path, each).await?),
            Self::Kubeconfig(_, Some(client)) => client,
            Self::Kubeconfig(file, client) => client.insert(connect(file).await?),
        };
        let exchange = async {
            let request = Request::get(path).body(Body::empty())?;
            let (head, mut body) = client.send(request).await?.into_parts();
            let began = Mono::now();
            while let Some(frame) = body.frame().await {
                frame?.data_ref().into_iter().for_each(|piece| each(began, piece));
            }
            Ok::<_, Error>(head.status)
        };
        tokio::time::timeout(TIMEOUT, exchange)
            .await
            .map_err(|_| format!("no response within {TIMEOUT:?}"))?
    }
}

impl std::fmt::Debug for Source {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Source").finish_non_exhaustive()
    }
}
