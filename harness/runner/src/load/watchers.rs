//! Starts watchers of the API server, in kab's own process or in a worker.

use std::path::Path;

use kab_backend::peer::{PeerError, peer_of};
use kab_cluster::client::{ClientError, config_of};
use kab_scenario::model::SubscribeClient;
use kab_watch::{WatchError, WatchSpec, Watchers, raw, runtime};
use kab_wire::Protocol;

#[derive(Debug, thiserror::Error)]
pub enum WatchersError {
    #[error(transparent)]
    Account(#[from] ClientError),
    #[error(transparent)]
    Peer(#[from] PeerError),
    #[error(transparent)]
    Watch(#[from] WatchError),
}

/// `kubeconfig` is the content of that file.
pub async fn start(
    spec: &WatchSpec,
    client: SubscribeClient,
    kubeconfig: &str,
) -> Result<Watchers, WatchersError> {
    let name = Path::new("of the watchers");
    Ok(match client {
        SubscribeClient::Raw => {
            raw::start(spec, peer_of(name, kubeconfig, Protocol::Auto, "application/json").await?)?
        }
        SubscribeClient::Typed => runtime::start_typed(spec, &config_of(name, kubeconfig).await?)?,
        SubscribeClient::Runtime | SubscribeClient::Informer => {
            runtime::start(spec, &config_of(name, kubeconfig).await?)?
        }
    })
}
