//! Restarts a local API server after a crash, as a kubelet would, if the scenario tolerates that.

use std::future::pending;
use std::time::Duration;

use futures::FutureExt;
use futures::future::select_all;
use kab_evidence::error::with_causes;
use kab_evidence::process::{APISERVER, kind_of};
use kab_scenario::model::ProcessKind;

use crate::cluster::Cluster;
use crate::recorder::CellRecorder;

/// How often to check whether a step has restarted a process that it stopped.
pub const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Restarts each API server at once when it exits unexpectedly, if `tolerated`. Never returns.
pub async fn keep_running(
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
    tolerated: &[ProcessKind],
) {
    let local = cluster.local().filter(|_| tolerated.contains(&ProcessKind::Apiserver));
    while let Some(local) = local {
        let servers = local.children().into_iter();
        let servers = servers.filter(|child| kind_of(child.name()) == Some(APISERVER));
        let ended = servers.map(|child| {
            async move {
                child.ended().await;
                child
            }
            .boxed()
        });
        let (child, ..) = select_all(ended).await;
        if child.stop_requested() {
            // A step stopped it, and a later step may restart it.
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }
        match local.restart(child.name(), cluster.supervisor).await {
            Ok(_) => {
                cluster.track_processes();
                recorder.notice(&format!("{} started again", child.name()));
            }
            Err(error) => recorder.warn(format!(
                "cannot start {} again: {}",
                child.name(),
                with_causes(&error)
            )),
        }
    }
    pending::<()>().await;
}
