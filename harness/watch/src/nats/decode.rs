//! Decodes the frames that a NATS server sends to a subscriber. It borrows from the read buffer and
//! extracts only what the evidence needs, to keep the cost per message low.

use std::io;

use kab_evidence::id::{OpId, RESOURCE_VERSION, TRACEPARENT};
use kab_evidence::watch::{Revision, WatchKind, Watcher};
use memchr::{memchr, memmem};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Frame<'a> {
    Message(Message<'a>),
    Ping,
    Pong,
    Info,
}

/// One change, as the relay of the conventional system publishes it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Message<'a> {
    /// The id of the subscription.
    pub watcher: Watcher,
    /// The last token of the subject.
    pub uid: &'a str,
    headers: &'a str,
    body: &'a [u8],
}

impl Message<'_> {
    pub fn revision(&self) -> Option<Revision> {
        self.header(RESOURCE_VERSION)?.parse().ok()
    }

    /// Returns the load operation that caused the change, from the `traceparent` header.
    pub fn op(&self) -> Option<OpId> {
        OpId::from_traceparent(self.header(TRACEPARENT)?)
    }

    /// Returns `Deleted` for a delete, and `Applied` for any other change.
    pub fn kind(&self) -> WatchKind {
        match memmem::find(self.body, br#""change":"deleted""#) {
            Some(_) => WatchKind::Deleted,
            None => WatchKind::Applied,
        }
    }

    fn header(&self, name: &str) -> Option<&str> {
        let mut lines = self.headers.lines();
        lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).map(str::trim)
    }
}

/// Returns the first frame of `bytes` and its length, or `None` if it is incomplete.
///
/// # Errors
/// If the server sent an error or an unknown frame. The message quotes the line.
pub(super) fn first(bytes: &[u8]) -> io::Result<Option<(Frame<'_>, usize)>> {
    let Some(end) = memchr(b'\n', bytes) else { return Ok(None) };
    let (line, rest) = bytes.split_at(end + 1);
    let line = std::str::from_utf8(line).map_err(io::Error::other)?;
    let unexpected = || io::Error::other(format!("nats-server sent: {}", line.trim_end()));
    let mut words = line.split_ascii_whitespace();
    let (frame, payload) = match words.next() {
        Some("PING") => (Frame::Ping, 0),
        Some("PONG") => (Frame::Pong, 0),
        Some("INFO") => (Frame::Info, 0),
        // HMSG <subject> <subscription> [reply subject] <header bytes> <total bytes>
        Some("HMSG") => {
            let uid = words.next().and_then(|all| all.rsplit('.').next()).ok_or_else(unexpected)?;
            let number = |word: Option<&str>| {
                word.and_then(|word| word.parse::<u32>().ok()).ok_or_else(unexpected)
            };
            let watcher = number(words.next())?;
            let total = number(words.next_back())? as usize + "\r\n".len();
            let headers = number(words.next_back())? as usize;
            let Some(payload) = rest.get(..total) else { return Ok(None) };
            let (headers, body) = payload.split_at_checked(headers).ok_or_else(unexpected)?;
            let headers = std::str::from_utf8(headers).map_err(io::Error::other)?;
            (Frame::Message(Message { watcher, uid, headers, body }), total)
        }
        _ => return Err(unexpected()),
    };
    Ok(Some((frame, line.len() + payload)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_decoded_only_when_it_is_complete() {
        let op = OpId::new(1, 2);
        let trace = op.traceparent();
        let headers =
            format!("NATS/1.0\r\n{RESOURCE_VERSION}: 9\r\n{TRACEPARENT}: {trace}\r\n\r\n");
        for (change, kind) in [("updated", WatchKind::Applied), ("deleted", WatchKind::Deleted)] {
            let all = format!(r#"{headers}{{"change":"{change}"}}"#);
            let sent =
                format!("HMSG todo.a.u 7 reply {} {}\r\n{all}\r\n", headers.len(), all.len());
            for cut in 0..sent.len() {
                assert_eq!(first(&sent.as_bytes()[..cut]).unwrap(), None);
            }
            let more = format!("{sent}PING\r\n");
            let Ok(Some((Frame::Message(got), length))) = first(more.as_bytes()) else { panic!() };
            assert_eq!((got.watcher, got.uid, got.kind()), (7, "u", kind));
            assert_eq!((got.revision(), got.op()), (Some(9), Some(op)));
            assert_eq!(first(&more.as_bytes()[length..]).unwrap(), Some((Frame::Ping, 6)));
        }
    }

    #[test]
    fn an_error_quotes_the_server() {
        for line in ["-ERR 'Slow Consumer'", "HMSG a 1", "HMSG a 1 9 0"] {
            let error = first(format!("{line}\r\n\r\n").as_bytes()).unwrap_err();
            assert!(error.to_string().ends_with(line), "{error}");
        }
    }
}
