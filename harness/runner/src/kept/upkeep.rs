//! Lets a system run for days: restarts its processes, renews its tokens, and limits its files. On kind, the
//! kubelets do the first two for the pods.

use std::error::Error;
use std::time::Duration;

use kab_backend::operator::{Options, start_operator};
use kab_evidence::clock::wall;
use kab_evidence::error::with_causes;
use kab_evidence::folder::CellFolder;
use kab_lab::process::Child;
use kab_lab::state::Expiry;

use super::files;
use crate::cluster::Cluster;
use crate::error::CellError;
use crate::system::System;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Far below the lifetime of a token, so that a pod also recovers if a user deletes its service account.
const RENEW_INTERVAL: Duration = Duration::from_secs(60);

/// Never returns.
pub async fn run(
    cluster: &Cluster<'_>,
    system: &System,
    folder: &CellFolder,
    expiry: Option<Expiry>,
) {
    let mut operator = cluster.operator.as_ref().map(|operator| operator.operator().clone());
    tokio::join!(
        repeat("restart a server", POLL_INTERVAL, async || restart_servers(cluster).await),
        repeat("restart an application", POLL_INTERVAL, async || restart_apps(
            cluster,
            system,
            &mut operator
        )
        .await),
        repeat("limit the logs and spans", POLL_INTERVAL, async || files::limit(
            folder,
            cluster.kind()
        )),
        repeat("renew a token", RENEW_INTERVAL, async || {
            if let Some(expiry) = expiry.filter(|expiry| expiry.time() < wall()) {
                tracing::warn!("{expiry}");
            }
            match &cluster.operator {
                Some(operator) => operator.standin().renew_tokens().await,
                None => Ok(()),
            }
        }),
    );
}

async fn repeat<E: Error + 'static>(
    action: &str,
    interval: Duration,
    mut task: impl AsyncFnMut() -> Result<(), E>,
) {
    loop {
        tokio::time::sleep(interval).await;
        if let Err(error) = task().await {
            tracing::warn!("cannot {action}: {}", with_causes(&error));
        }
    }
}

/// Logs the exit, if there was one.
fn needs_restart(child: &Child) -> bool {
    let Some(exit) = child.has_ended() else { return false };
    tracing::warn!("{} exited ({exit}), so kab starts it again", child.name());
    true
}

async fn restart_servers(cluster: &Cluster<'_>) -> Result<(), CellError> {
    if let Some(local) = cluster.local() {
        for child in local.children().into_iter().filter(needs_restart) {
            local.restart(child.name(), cluster.supervisor).await?;
        }
    }
    let Some(servers) = &cluster.servers else { return Ok(()) };
    if let Some(postgres) = servers.postgres().filter(|server| needs_restart(&server.child())) {
        postgres.restart(cluster.supervisor).await?;
    }
    if let Some(nats) = servers.nats().filter(|server| needs_restart(&server.child())) {
        nats.restart(cluster.supervisor).await?;
    }
    Ok(())
}

/// The stand-in for the kubelet restarts what the operator has deployed.
async fn restart_apps(
    cluster: &Cluster<'_>,
    system: &System,
    operator: &mut Option<Child>,
) -> Result<(), CellError> {
    if let (Some(deployed), Some(child)) = (&cluster.operator, operator)
        && needs_restart(child)
    {
        *child = start_operator(deployed.spec(), &Options::default(), cluster.supervisor).await?;
    }
    let mut deployed = system.first.write().await;
    let exited: Vec<_> =
        deployed.children().iter().filter(|child| needs_restart(child)).cloned().collect();
    for child in exited {
        deployed.restart(cluster.supervisor, child.name()).await?;
    }
    Ok(())
}
