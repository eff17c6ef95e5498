//! Tracks the outage that follows a kill for lack of memory. It lasts until the server is ready again, and only a
//! failure in that time can be a result of the kill.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kab_evidence::event::EventKind;
use kab_evidence::process::{APISERVER, kind_of};
use tokio::time::{sleep, timeout};

use super::Cluster;
use crate::api::{HttpRequest, send};
use crate::recorder::CellRecorder;
use crate::sync::locked;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub struct Outages(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The servers that have not been ready since their kill.
    down: BTreeSet<String>,
    last_start: Option<Mono>,
    last_end: Option<Mono>,
}

impl Outages {
    pub(super) fn begin(&self, server: &str) {
        let mut state = locked(&self.0);
        state.down.insert(server.to_owned());
        state.last_start = Some(Mono::now());
    }

    /// Returns true if a server was down at any time from `since` until now.
    pub fn any_since(&self, since: Mono) -> bool {
        let state = locked(&self.0);
        !state.down.is_empty() || state.last_end > Some(since)
    }
}

pub(super) async fn observe(cluster: &Cluster<'_>, recorder: &CellRecorder<'_>) {
    loop {
        sleep(POLL_INTERVAL).await;
        end_if_ready(cluster, recorder).await;
    }
}

/// Asks each API server that is down whether it is ready. Sends nothing outside of an outage.
pub async fn end_if_ready(cluster: &Cluster<'_>, recorder: &CellRecorder<'_>) {
    let down = locked(&cluster.outages.0).down.clone();
    for server in down {
        let asked = Mono::now();
        let was_ready = timeout(PROBE_TIMEOUT, is_ready(&server, cluster)).await == Ok(true);
        // It may have been killed again after its response.
        if was_ready && locked(&cluster.outages.0).last_start < Some(asked) {
            end(&server, cluster, recorder);
        }
    }
}

pub(super) fn end(server: &str, cluster: &Cluster<'_>, recorder: &CellRecorder<'_>) {
    // An exit has the time at which kab notices it, which must be within the outage.
    cluster.report_pod_exits(recorder.progress);
    let mut state = locked(&cluster.outages.0);
    if state.down.remove(server) {
        state.last_end = Some(Mono::now());
        recorder.event(EventKind::Ready { what: server.to_owned() });
    }
}

async fn is_ready(server: &str, cluster: &Cluster<'_>) -> bool {
    if let Some(local) = cluster.owner_of(server) {
        return local.is_ready(server).await;
    }
    let status_on_node = async {
        let client = connect(cluster.admin().ok()?).await.ok()?;
        send(&client, &HttpRequest::new("GET", "/readyz"), PROBE_TIMEOUT).await.ok()?.status
    };
    kind_of(server) == Some(APISERVER) && status_on_node.await == Some(200)
}
