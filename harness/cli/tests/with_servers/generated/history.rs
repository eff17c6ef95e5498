//! The independent client: it reads from etcd's own history what a run has stored.

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};
use tokio::sync::Notify;

use crate::with_servers::existing::Cluster;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Create,
    Update,
    Delete,
}

#[derive(Debug)]
pub struct Change {
    pub action: Action,
    pub key: String,
    /// Null after a delete, and for built-in kinds, which are stored as protobuf.
    pub object: Value,
}

pub fn revision(cluster: &Cluster) -> u64 {
    cluster.runtime.block_on(cluster.local.etcd().status()).unwrap().revision
}

/// Returns the changes after the revision `start`, up to that of the key that ends with `last`.
pub fn changes(cluster: &Cluster, start: u64, last: &str) -> Vec<Change> {
    let [key, end] = ["/registry/", "/registry0"].map(|key| BASE64_STANDARD.encode(key));
    let request =
        json!({ "create_request": { "key": key, "range_end": end, "start_revision": start + 1 } });
    let client = cluster.local.etcd().client().unwrap();
    let complete = Notify::new();
    let mut changes = Vec::new();
    let mut unread = Vec::new();
    let watch = client.post("/v3/watch", &request, Duration::from_secs(120), |chunk| {
        unread.extend_from_slice(chunk);
        while let Some(end) = memchr::memchr(b'\n', &unread) {
            let message: Value = serde_json::from_slice(unread.drain(..=end).as_slice()).unwrap();
            changes
                .extend(message["result"]["events"].as_array().into_iter().flatten().map(change));
        }
        if let Some(position) = changes.iter().position(|change| change.key.ends_with(last)) {
            changes.truncate(position + 1);
            complete.notify_one();
        }
    });
    cluster.runtime.block_on(async {
        tokio::select! {
            ended = watch => panic!("etcd has no change of {last}: {ended:?}"),
            () = complete.notified() => {}
        }
    });
    changes
}

fn change(event: &Value) -> Change {
    let decoded =
        |field| BASE64_STANDARD.decode(event["kv"][field].as_str().unwrap_or_default()).unwrap();
    Change {
        action: match (event["type"].as_str(), event["kv"]["version"].as_str()) {
            (Some("DELETE"), _) => Action::Delete,
            (_, Some("1")) => Action::Create,
            _ => Action::Update,
        },
        key: String::from_utf8(decoded("key")).unwrap(),
        object: serde_json::from_slice(&decoded("value")).unwrap_or_default(),
    }
}
