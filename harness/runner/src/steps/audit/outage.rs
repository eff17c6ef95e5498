//! Notices an outage of the API server, during which even a busy account has no requests in the audit log.

use std::time::Duration;

use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kab_evidence::event::EventKind;

use crate::api::{HttpRequest, send};
use crate::cluster::Cluster;
use crate::recorder::Recorder;
use crate::steps::StepError;

/// This read needs etcd, too.
const PROBE_PATH: &str = "/api/v1/namespaces/default";
const PROBE_INTERVAL: Duration = Duration::from_secs(2);
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// Waits for `time`, and describes the first outage in it.
pub async fn during(time: Duration, cluster: &Cluster<'_>) -> Result<Option<String>, StepError> {
    let client = connect(cluster.admin()?).await?;
    let end = Mono::now().plus(time);
    loop {
        let response = send(&client, &HttpRequest::new("GET", PROBE_PATH), PROBE_TIMEOUT).await?;
        let left = end.since(Mono::now());
        if response.status != Some(200) {
            tokio::time::sleep(left).await;
            let error = response.excerpt;
            return Ok(Some(format!("the API server was not available during the count: {error}")));
        }
        if left.is_zero() {
            return Ok(None);
        }
        tokio::time::sleep(left.min(PROBE_INTERVAL)).await;
    }
}

/// Returns the parts of the control plane that had a fault, or came back from one, from `since` until now. A restart can
/// fit between two probes.
pub fn faults_since(since: Mono, recorder: &Recorder) -> Result<Vec<String>, StepError> {
    let mut parts = Vec::new();
    for event in recorder.events_of_steps_since(since)? {
        let (EventKind::Fault { target: name, .. }
        | EventKind::ChildStarted { name, .. }
        | EventKind::ChildDied { name, .. }
        | EventKind::OutOfMemory { name, .. }) = event.what
        else {
            continue;
        };
        if ["apiserver", "etcd", "kine", "control-plane"].iter().any(|part| name.contains(part)) {
            parts.push(name);
        }
    }
    Ok(parts)
}
