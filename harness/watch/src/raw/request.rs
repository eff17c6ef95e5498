//! Builds the HTTP requests of raw watchers, with client-go's parameters.

use kab_evidence::clock::Mono;
use kab_evidence::watch::{Revision, Watcher};
use kab_wire::{Method, Request};
use percent_encoding::{NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};

use crate::spec::{Relist, WatchSpec};

const JSON: &str = "application/json";
const METADATA_LIST: &str =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/// The server ends each watch after a random time in this range.
const WATCH_SECONDS: std::ops::Range<u32> = 300..600;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RequestKind {
    /// A LIST with `limit=1`, which finds the revision at which all watchers start.
    StartRevision,
    Watch,
    List,
    /// A watch that begins with all objects (KEP-3157).
    StreamedList,
}

impl RequestKind {
    pub const fn is_list(self) -> bool {
        matches!(self, Self::List | Self::StreamedList)
    }
}

/// Where a request starts.
#[derive(Debug, Clone, Copy)]
pub(super) enum Position<'a> {
    Revision(Revision),
    Latest,
    /// The `continue` token of the previous page.
    Page(&'a str),
}

/// A request of watcher `w`, created at time `at`.
pub(super) struct PendingRequest {
    pub w: Watcher,
    pub kind: RequestKind,
    pub at: Mono,
    path: String,
    accept: &'static str,
}

impl PendingRequest {
    pub fn new(
        spec: &WatchSpec,
        w: Watcher,
        kind: RequestKind,
        from: Position<'_>,
        at: Mono,
    ) -> Self {
        let watch = || {
            let seconds = rand::random_range(WATCH_SECONDS);
            format!("watch=true&allowWatchBookmarks=true&timeoutSeconds={seconds}")
        };
        let mut query = match (kind, from) {
            (RequestKind::StartRevision, _) => vec!["limit=1".to_owned()],
            // Without a limit, the watch cache serves it.
            (RequestKind::List, Position::Revision(_)) => Vec::new(),
            (RequestKind::List, _) => vec!["limit=500".to_owned()],
            (RequestKind::Watch, _) => vec![watch()],
            (RequestKind::StreamedList, _) => {
                vec![watch(), "sendInitialEvents=true&resourceVersionMatch=NotOlderThan".to_owned()]
            }
        };
        if kind != RequestKind::StartRevision {
            query.extend(match from {
                Position::Revision(rv) => Some(format!("resourceVersion={rv}")),
                Position::Page(token) => Some(format!("continue={}", escaped(token))),
                Position::Latest => None,
            });
        }
        query.extend(spec.selector.as_ref().map(|selector| {
            let number = spec.shares.map_or(w, |shares| w % shares);
            format!("labelSelector={}", escaped(&selector.replace("{i}", &number.to_string())))
        }));
        let accept = match kind {
            RequestKind::StartRevision => METADATA_LIST,
            RequestKind::List if spec.relist == Relist::Metadata => METADATA_LIST,
            _ => JSON,
        };
        Self { w, kind, at, path: format!("{}?{}", spec.path(), query.join("&")), accept }
    }

    /// Returns the tag that routes the response back to the watcher.
    pub fn tag(&self) -> u64 {
        u64::from(self.w)
    }

    /// Calls `send` with the HTTP request, which borrows its headers from this call.
    pub fn with_request<T>(&self, send: impl FnOnce(&Request<'_>) -> T) -> T {
        let headers = [("accept", self.accept), ("accept-encoding", "gzip")];
        send(&Request { method: Method::Get, path: &self.path, headers: &headers, body: &[] })
    }
}

fn escaped(text: &str) -> PercentEncode<'_> {
    utf8_percent_encode(text, NON_ALPHANUMERIC)
}
