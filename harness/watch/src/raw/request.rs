//! Builds the HTTP requests of raw watchers: WATCH, and the LIST requests that find a revision to
//! watch from.

use kab_evidence::clock::Mono;
use kab_evidence::watch::{Revision, Watcher};
use kab_wire::{Method, Request};

/// Requests only the metadata of listed objects.
const LIST_ACCEPT: &str =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RequestKind {
    /// A LIST with `limit=1`, which finds the revision at which all watchers start.
    StartRevision,
    Watch,
    List,
}

/// A request of watcher `w`, created at time `at`.
pub(super) struct PendingRequest {
    pub w: Watcher,
    pub verb: RequestKind,
    path: String,
    pub at: Mono,
}

impl PendingRequest {
    /// Builds a request for the collection at `path`. A watch resumes from `rv`.
    pub fn new(w: Watcher, verb: RequestKind, path: &str, rv: Revision, at: Mono) -> Self {
        let path = match verb {
            RequestKind::StartRevision => format!("{path}?limit=1"),
            RequestKind::List => path.to_owned(),
            RequestKind::Watch => {
                format!("{path}?watch=true&allowWatchBookmarks=true&resourceVersion={rv}")
            }
        };
        Self { w, verb, path, at }
    }

    /// Returns the tag that routes the response back to the watcher.
    pub fn tag(&self) -> u64 {
        u64::from(self.w)
    }

    /// Calls `send` with the HTTP request, which borrows its headers from this call.
    pub fn with_request<T>(&self, send: impl FnOnce(&Request<'_>) -> T) -> T {
        let accept = if self.verb == RequestKind::Watch { "application/json" } else { LIST_ACCEPT };
        let headers = [("accept", accept)];
        send(&Request { method: Method::Get, path: &self.path, headers: &headers, body: &[] })
    }
}
