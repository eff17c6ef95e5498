//! Implements `Store::changes` with a Kubernetes watch.

use std::borrow::Cow;

use futures::Stream;
use http_body_util::{BodyDataStream, BodyExt};
use kube::client::Body;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::object::{StoredTodo, unreadable};
use super::upstream::Upstream;
use crate::store::lines::Lines;
use crate::store::{Change, ChangeKind, Revision, StoreError, Timed};

/// One line of a watch response.
#[derive(Deserialize)]
struct Event<'a> {
    #[serde(borrow, rename = "type")]
    kind: Cow<'a, str>,
    #[serde(borrow)]
    object: &'a RawValue,
}

/// The resourceVersion of a bookmark, or of a list.
#[derive(Deserialize)]
pub(super) struct Versioned<'a> {
    #[serde(borrow)]
    pub(super) metadata: Version<'a>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Version<'a> {
    #[serde(borrow)]
    pub(super) resource_version: Cow<'a, str>,
}

/// A watch that reconnects when the API server closes it, which happens about once an hour.
struct Watch {
    upstream: Upstream,
    collection: String,
    /// The resourceVersion from which to resume.
    position: String,
    body: Lines<BodyDataStream<Body>>,
    /// Whether the current response has delivered a line.
    received_any: bool,
    failed: bool,
}

/// Streams the changes in `collection` after the resourceVersion `position`.
pub(super) async fn changes(
    upstream: &Upstream,
    collection: &str,
    position: String,
) -> Timed<impl Stream<Item = Result<Change, StoreError>> + use<>> {
    let opened = upstream.open(&path(collection, &position)).await;
    let (upstream, collection) = (upstream.clone(), collection.to_owned());
    opened.map(|body| {
        let body = Lines::new(body.into_data_stream());
        let watch =
            Watch { upstream, collection, position, body, received_any: false, failed: false };
        futures::stream::unfold(watch, |mut watch| async {
            let next = watch.next().await?;
            watch.failed = next.is_err();
            Some((next, watch))
        })
    })
}

fn path(collection: &str, position: &str) -> String {
    format!("{collection}?watch=1&allowWatchBookmarks=true&resourceVersion={position}")
}

impl Watch {
    async fn next(&mut self) -> Option<Result<Change, StoreError>> {
        while !self.failed {
            match self.body.next().await {
                Some(Ok(line)) => {
                    self.received_any = true;
                    match self.decode(&line) {
                        Ok(Some(change)) => return Some(Ok(change)),
                        Ok(None) => {}
                        Err(reason) => return Some(Err(reason)),
                    }
                }
                None | Some(Err(_)) if self.received_any => {
                    if let Err(reason) = self.reopen().await {
                        return Some(Err(reason));
                    }
                }
                Some(Err(reason)) => return Some(Err(StoreError::Unavailable(reason))),
                // The watch closed without any event. End the stream, because reconnecting could
                // loop forever. The client can resume.
                None => return None,
            }
        }
        None
    }

    async fn reopen(&mut self) -> Result<(), StoreError> {
        let opened = self.upstream.open(&path(&self.collection, &self.position)).await;
        self.body = Lines::new(opened.result?.into_data_stream());
        self.received_any = false;
        Ok(())
    }

    /// Advances the position. Returns `None` for bookmarks and status writes.
    fn decode(&mut self, line: &[u8]) -> Result<Option<Change>, StoreError> {
        let Event { kind, object } = serde_json::from_slice(line).map_err(unreadable)?;
        let kind = match &*kind {
            "ADDED" => ChangeKind::Created,
            "MODIFIED" => ChangeKind::Updated,
            "DELETED" => ChangeKind::Deleted,
            "BOOKMARK" => {
                let bookmark: Versioned<'_> =
                    serde_json::from_str(object.get()).map_err(unreadable)?;
                self.position = bookmark.metadata.resource_version.into_owned();
                return Ok(None);
            }
            _ => return Err(failure(object)),
        };
        let todo: StoredTodo<'_, Value> = serde_json::from_str(object.get()).map_err(unreadable)?;
        let version = &*todo.metadata.resource_version;
        self.position.clear();
        self.position.push_str(version);
        if kind == ChangeKind::Updated && todo.revision() != version {
            // Only the status changed.
            return Ok(None);
        }
        let mut entity = todo.entity_lossy();
        entity.revision = Revision(version.to_owned());
        Ok(Some(Change { kind, entity }))
    }
}

/// Converts the `Status` of an `ERROR` event.
fn failure(status: &RawValue) -> StoreError {
    #[derive(Default, Deserialize)]
    struct Failure {
        #[serde(default)]
        message: String,
        #[serde(default)]
        code: u16,
    }
    let Failure { message, code } = serde_json::from_str(status.get()).unwrap_or_default();
    match code {
        410 => StoreError::Expired(message),
        _ => StoreError::Unavailable(message),
    }
}
