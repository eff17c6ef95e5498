//! The null server's own log of requests, outages and watches. Checks use it as the truth to
//! compare the load generator's log with.

use std::path::Path;
use std::sync::{Mutex, PoisonError};

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::jsonl::{self, JsonlError, JsonlWriter};
use serde::{Deserialize, Serialize};

/// A request that the server has read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ReceivedRequest {
    /// From the `traceparent` header.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub op: Option<OpId>,
    /// When its last byte had been read.
    pub received: Mono,
    /// When the response or reset was handed to the connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answered: Option<Mono>,
    /// `None` after a reset, or if the connection closed first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
}

/// The actual times of an outage. On a busy machine they are later than scripted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Outage {
    /// When the server began to close its sockets.
    pub left: Mono,
    /// When the listener and all connections were closed.
    pub closed: Mono,
    /// Just before the server listened again.
    pub back: Mono,
}

/// One line of the server's log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "what", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum ServerEvent {
    /// The script started at `origin`.
    Began {
        origin: Mono,
    },
    /// The server did not listen for a time.
    Gone(Outage),
    Request(ReceivedRequest),
    /// A watch event with the resourceVersion `rv` was published.
    Event {
        rv: u64,
        at: Mono,
    },
    WatchOpened {
        /// Number of the watch, counted from 0.
        stream: u64,
        /// From the `traceparent` header.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        op: Option<OpId>,
        at: Mono,
        /// The resourceVersion after which the watch starts.
        after: u64,
    },
    /// The client or the server ended a watch.
    WatchEnded {
        stream: u64,
        at: Mono,
        /// Number of events handed to the connection.
        sent: u64,
        /// The resourceVersion of the last event or bookmark.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        last: Option<u64>,
        why: WatchEnd,
    },
}

/// Why a watch ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum WatchEnd {
    /// The client disconnected, or the server shut down.
    Dropped,
    /// The client's `timeoutSeconds` expired.
    TimedOut,
    /// The watcher fell behind the event buffer and received a 410.
    Behind,
}

/// Buffers events in memory until shutdown, so that disk writes cannot delay responses.
#[derive(Debug, Default)]
pub(super) struct EventLog(Mutex<Vec<ServerEvent>>);

impl EventLog {
    /// Appends an event, and returns its index for [`Self::answered`].
    pub(super) fn record(&self, line: ServerEvent) -> usize {
        let mut lines = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        lines.push(line);
        lines.len() - 1
    }

    /// Adds the response to the request at `index`.
    pub(super) fn answered(&self, index: usize, at: Mono, status: Option<u16>) {
        let mut lines = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(ServerEvent::Request(request)) = lines.get_mut(index) {
            request.answered = Some(at);
            request.status = status;
        }
    }

    /// Writes everything to `path`.
    pub(super) fn write(&self, path: &Path) -> Result<(), JsonlError> {
        let lines = std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner));
        let writer = JsonlWriter::append_to(path)?;
        lines.into_iter().for_each(|line| writer.append(line));
        writer.finish().map(drop)
    }
}

/// Reads the log that a stopped server wrote to `path`.
pub fn read(path: &Path) -> Result<Vec<ServerEvent>, JsonlError> {
    jsonl::read(path).map(|lines| lines.values)
}
