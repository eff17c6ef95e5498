//! Stores the last notification of each Todo in its status, where all gateway replicas can read it.

use std::borrow::Cow;

use http::Method;
use serde::Serialize;
use serde_json::Value;

use super::object::{Status, StoredTodo, unreadable};
use super::{KubernetesStore, List, MAX_ATTEMPTS, RETRY_DELAY, escaped};
use crate::store::{MAX_PAGE_SIZE, Notice, NoticeStore, StoreError};

impl NoticeStore for KubernetesStore {
    async fn save_notice(&self, notice: &Notice, code: Option<&str>) -> Result<(), StoreError> {
        let found = match code {
            Some(code) => Some(self.path(code)?),
            None => self.find(&notice.todo_id).await?,
        };
        let Some(path) = found else { return Ok(()) };
        let mut outcome = Ok(());
        for attempt in 1..=MAX_ATTEMPTS {
            outcome = self.patch_status(&path, notice).await;
            match outcome {
                Err(StoreError::Conflict(_)) => tokio::time::sleep(RETRY_DELAY * attempt).await,
                Err(StoreError::NotFound(_)) => return Ok(()),
                _ => break,
            }
        }
        outcome
    }

    async fn notices(&self) -> Result<Vec<Notice>, StoreError> {
        let mut notices = Vec::new();
        self.scan(|todo| {
            let at = todo.status.as_ref().and_then(|status| status.last_notified.as_deref());
            notices.extend(at.map(|at| Notice {
                todo_id: todo.metadata.uid.to_string(),
                issued_at: at.to_owned(),
            }));
            true
        })
        .await?;
        notices.sort_by(|a, b| a.todo_id.cmp(&b.todo_id));
        Ok(notices)
    }
}

/// A merge patch, which preserves the status fields of other writers.
#[derive(Serialize)]
struct StatusPatch<'a> {
    metadata: PatchMetadata<'a>,
    status: Status<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PatchMetadata<'a> {
    resource_version: &'a str,
}

impl KubernetesStore {
    /// Reads the Todo at `path`, and writes the notice into its status unless it changed in
    /// between.
    async fn patch_status(&self, path: &str, notice: &Notice) -> Result<(), StoreError> {
        let body = self.read(path, None).await.result?;
        let todo: StoredTodo<'_, Value> = serde_json::from_slice(&body).map_err(unreadable)?;
        if todo.metadata.uid != notice.todo_id {
            // The Todo was deleted, and a new one has the same code.
            return Ok(());
        }
        let patch = StatusPatch {
            metadata: PatchMetadata { resource_version: &todo.metadata.resource_version },
            status: Status {
                last_notified: Some(Cow::Borrowed(&notice.issued_at)),
                of: Some(todo.observed_version()),
            },
        };
        let patch = serde_json::to_vec(&patch).map_err(unreadable)?;
        let path = format!("{path}/status");
        self.request(Method::PATCH, &path, patch, None).await.result.map(drop)
    }

    /// Returns the path of the Todo with this UID. Kubernetes has no index for it, so this scans
    /// all.
    async fn find(&self, id: &str) -> Result<Option<String>, StoreError> {
        let mut found = None;
        self.scan(|todo| {
            let matches = todo.metadata.uid == id;
            if matches {
                found = Some(format!("{}/{}", self.collection, todo.metadata.name));
            }
            !matches
        })
        .await?;
        Ok(found)
    }

    /// Calls `visit` for each Todo until it returns false.
    async fn scan(
        &self,
        mut visit: impl FnMut(&StoredTodo<'_, Value>) -> bool + Send,
    ) -> Result<(), StoreError> {
        let first = format!("{}?limit={MAX_PAGE_SIZE}", self.collection);
        let mut path = first.clone();
        loop {
            let body = self.read(&path, None).await.result?;
            let list: List<'_, StoredTodo<'_, Value>> =
                serde_json::from_slice(&body).map_err(unreadable)?;
            if !list.items.iter().all(&mut visit) {
                return Ok(());
            }
            match list.metadata.next.filter(|next| !next.is_empty()) {
                Some(next) => path = format!("{first}&continue={}", escaped(&next)),
                None => return Ok(()),
            }
        }
    }
}
