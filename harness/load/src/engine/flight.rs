//! Tracks operations from their start until they are logged, and turns response events into
//! outcomes. Slots and buffers are reused, to avoid allocations per operation.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome, RETRIED};
use kab_wire::{Aborted, Event, Media};

use super::retry;
use crate::dialect::{Dialect, RequestBuffer};
use crate::summary::Ended;
use crate::work::Prepared;

/// The limit for buffering a response. Further bytes are only counted.
const MAX_BODY_BYTES: usize = 4 << 20;
/// The limit for the excerpt of an error response in the operation log.
const MAX_DETAIL_CHARS: usize = 200;

/// How often a request that the server did not process is sent again, as in Go's HTTP/2 client.
const MAX_RESENDS: u8 = 7;

/// Where the request of an operation currently is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Location {
    /// It waits for a connection.
    Waiting,
    /// Queued on connection `link` of its pool, at output position `mark`.
    Assigned { link: usize, mark: u64 },
}

/// One operation in flight.
pub(crate) struct Flight {
    /// The operation's number within its load.
    pub index: u64,
    pub kind: OpKind,
    /// The index of the account that sends it, and of that account's connection pool.
    pub peer: usize,
    pub location: Location,
    /// Its line for the operation log, completed when it ends.
    pub record: OpRecord,
    pub request: RequestBuffer,
    /// The sending client, in a closed loop.
    pub client: Option<u32>,
    /// How often it moved to another connection, because one failed before sending it.
    pub requeues: u8,
    /// Whether it waits because the connection pool is at its limit.
    pub queued: bool,
    pub was_assigned: bool,
    resends: u8,
    retried: u32,
    deadline: Mono,
    status: Option<u16>,
    media: Media,
    body: Vec<u8>,
}

/// The outcome, class and detail for the operation log.
pub(crate) type End = (Outcome, Cow<'static, str>, Option<String>);

/// The state of an operation after a response event.
pub(crate) enum Progress {
    /// The response is incomplete.
    Pending,
    /// The first response is complete, and the follow-up request is ready to send.
    FollowUp(Media),
    /// The server did not process the request, so it is safe to send it again (RFC 9113, section 8.7).
    Resend,
    /// The server rejected the request, and the operation starts again after this pause.
    Retry(Media, Duration),
    /// The operation has ended. The media type is set if the response was complete.
    Ended(Option<Media>, End),
}

/// The operations in flight. Each has a slot, which also tags its requests.
#[derive(Default)]
pub(crate) struct Flights {
    slots: Vec<Option<Flight>>,
    free: Vec<usize>,
    /// Entries of finished operations are removed lazily.
    deadlines: BinaryHeap<Reverse<(Mono, usize, OpId)>>,
    bodies: Vec<Vec<u8>>,
}

impl Flights {
    pub(crate) fn count(&self) -> usize {
        self.slots.len() - self.free.len()
    }

    /// Adds a started operation, and returns its slot.
    pub(crate) fn begin(
        &mut self,
        prepared: Prepared,
        client: Option<u32>,
        deadline: Mono,
    ) -> usize {
        let Prepared { index, kind, peer, record, request } = prepared;
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        self.deadlines.push(Reverse((deadline, slot, record.op)));
        let body = self.bodies.pop().unwrap_or_default();
        self.slots[slot] = Some(Flight {
            index,
            kind,
            peer,
            location: Location::Waiting,
            record,
            request,
            client,
            requeues: 0,
            resends: 0,
            retried: 0,
            queued: false,
            was_assigned: false,
            deadline,
            status: None,
            media: Media::Unspecified,
            body,
        });
        slot
    }

    pub(crate) fn get(&mut self, slot: usize) -> Option<&mut Flight> {
        self.slots.get_mut(slot)?.as_mut()
    }

    /// Removes an operation, and frees its slot.
    pub(crate) fn end(&mut self, slot: usize) -> Option<Flight> {
        let flight = self.slots.get_mut(slot)?.take()?;
        self.free.push(slot);
        Some(flight)
    }

    /// Keeps a response buffer for reuse.
    pub(crate) fn recycle(&mut self, mut body: Vec<u8>) {
        // Free the buffers of unusually large responses.
        if body.capacity() <= 64 * 1024 {
            body.clear();
            self.bodies.push(body);
        }
    }

    /// Returns the earliest deadline, which may belong to a finished operation.
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines.peek().map(|Reverse((at, ..))| *at)
    }

    /// Returns the slot of the next operation that has passed its deadline.
    pub(crate) fn expired(&mut self, now: Mono) -> Option<usize> {
        while let Some(&Reverse((at, slot, op))) = self.deadlines.peek() {
            let is_active = self.slots[slot].as_ref().is_some_and(|f| f.record.op == op);
            if is_active && at > now {
                return None;
            }
            self.deadlines.pop();
            if is_active {
                return Some(slot);
            }
        }
        None
    }

    /// Returns all occupied slots.
    pub(crate) fn all(&self) -> Vec<usize> {
        (0..self.slots.len()).filter(|&slot| self.slots[slot].is_some()).collect()
    }
}

impl Flight {
    /// Handles one event of the response.
    pub(crate) fn on_event(
        &mut self,
        event: Event<'_>,
        dialect: &dyn Dialect,
        retries: u32,
    ) -> Progress {
        match event {
            Event::Head(head) => (self.status, self.media) = (Some(head.status), head.media),
            Event::Data(data) => {
                self.record.bytes_in += data.len() as u64;
                let ok = self.status.is_some_and(|status| status < 300);
                let limit = if ok && self.kind != OpKind::List {
                    MAX_BODY_BYTES
                } else {
                    4 * MAX_DETAIL_CHARS
                };
                let space = limit.saturating_sub(self.body.len()).min(data.len());
                self.body.extend_from_slice(&data[..space]);
            }
            Event::End => return self.complete(dialect, retries),
            Event::Aborted(Aborted::Unprocessed)
                if self.resends < MAX_RESENDS && self.status.is_none() =>
            {
                self.resends += 1;
                self.location = Location::Waiting;
                return Progress::Resend;
            }
            Event::Aborted(Aborted::Unprocessed) => {
                let detail = "the server did not process the request".to_owned();
                return Progress::Ended(
                    None,
                    (Outcome::Failed, "not-processed".into(), Some(detail)),
                );
            }
            Event::Aborted(Aborted::Reset(code)) => {
                let detail =
                    format!("the stream ended with error code {code}{}", self.status_suffix());
                let end = (self.outcome_without_response(), "stream-reset".into(), Some(detail));
                return Progress::Ended(None, end);
            }
        }
        Progress::Pending
    }

    fn complete(&mut self, dialect: &dyn Dialect, retries: u32) -> Progress {
        let (status, media) = (self.status.unwrap_or(0), self.media);
        let outcome = dialect.classify(self.kind, status);
        if outcome == Outcome::Failed
            && self.retried < retries
            && let Some(pause) =
                retry::pause(self.kind, status, &self.body, self.index, self.retried)
            && Mono::now().plus(pause) < self.deadline
        {
            self.retried += 1;
            self.await_next_request();
            return Progress::Retry(media, pause);
        }
        if outcome != Outcome::Ok {
            let decoded = dialect.error_message(media, &self.body);
            let detail =
                decoded.map_or_else(|| excerpt(&self.body), |decoded| excerpt(decoded.as_bytes()));
            let outcome = if self.only_read() { Outcome::Failed } else { outcome };
            return Progress::Ended(Some(media), (outcome, http_class(status), Some(detail)));
        }
        let decoded = dialect.read(self.kind, media, &self.body);
        if !self.request.has_follow_up {
            (self.record.uid, self.record.rv) = (decoded.uid, decoded.rv);
            let class = match (self.retried, self.resends) {
                (0, 0) => http_class(status),
                (0, _) => format!("http-{status}-resent").into(),
                _ => format!("http-{status}{RETRIED}").into(),
            };
            return Progress::Ended(Some(media), (outcome, class, None));
        }
        if !dialect.compose_follow_up(&decoded, &mut self.request) {
            let detail = format!(
                "the read before the write returned no version (status {status}): {}",
                excerpt(&self.body)
            );
            let end = (Outcome::Failed, "no-version".into(), Some(detail));
            return Progress::Ended(Some(media), end);
        }
        self.await_next_request();
        Progress::FollowUp(media)
    }

    fn await_next_request(&mut self) {
        self.body.clear();
        (self.status, self.media) = (None, Media::Unspecified);
        (self.location, self.requeues) = (Location::Waiting, 0);
    }

    /// Returns true if only the read of a read-modify-write can have been sent.
    const fn only_read(&self) -> bool {
        let waits = matches!((self.kind, self.location), (OpKind::Update, Location::Waiting));
        self.request.has_follow_up || waits
    }

    /// Returns the outcome if the request was sent but no complete response arrives.
    pub(crate) const fn outcome_without_response(&self) -> Outcome {
        if self.only_read() { Outcome::Failed } else { Outcome::Indeterminate }
    }

    /// Returns the result for a connection that was lost.
    pub(crate) fn lost(&self, cause: &str) -> End {
        let detail = format!("{cause}{}", self.status_suffix());
        (self.outcome_without_response(), "connection-lost".into(), Some(detail))
    }

    fn status_suffix(&self) -> String {
        self.status.map(|status| format!(", after status {status}")).unwrap_or_default()
    }

    pub(crate) const fn deadline(&self) -> Mono {
        self.deadline
    }

    /// Returns the log record, the data for the summary, and the two buffers for reuse.
    pub(crate) fn close(
        mut self,
        outcome: Outcome,
        class: Cow<'static, str>,
        detail: Option<String>,
    ) -> (OpRecord, Ended, RequestBuffer, Vec<u8>) {
        let ended = Ended {
            op: self.record.op,
            kind: self.kind,
            outcome,
            send_delay: self.record.send_delay_nanos(),
            class,
        };
        self.record.outcome = outcome;
        self.record.class = ended.class.as_ref().to_owned();
        self.record.detail = detail;
        (self.record, ended, self.request, self.body)
    }
}

fn http_class(status: u16) -> Cow<'static, str> {
    match status {
        // Avoid an allocation for the common statuses.
        200 => "http-200".into(),
        201 => "http-201".into(),
        status => format!("http-{status}").into(),
    }
}

fn excerpt(body: &[u8]) -> String {
    String::from_utf8_lossy(body).chars().take(MAX_DETAIL_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn details_are_short_and_never_split_a_character() {
        assert_eq!(excerpt("é".repeat(1000).as_bytes()).chars().count(), MAX_DETAIL_CHARS);
        assert_eq!(excerpt(b"\xff\xfe"), "\u{fffd}\u{fffd}");
    }
}
