//! The null server's watches. Each event is encoded once into a bounded buffer, from which every
//! stream reads at its own position.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use tokio::time::Sleep;

use super::evidence::{EventLog, ServerEvent, WatchEnd};
use super::status::expired;

/// The resourceVersion before the first event.
const FIRST_RV: u64 = 1000;

/// A stream that is behind gets its events in chunks of about this size.
const CHUNK_BYTES: usize = 64 * 1024;

/// The buffer of recent events, and the streams that wait for the next one.
#[derive(Debug)]
pub(super) struct Feed {
    state: Mutex<State>,
    log: Arc<EventLog>,
    capacity: usize,
}

#[derive(Debug, Default)]
struct State {
    events: VecDeque<Event>,
    /// Number of events removed from the buffer.
    evicted: u64,
    /// The resourceVersion of the last removed event.
    evicted_rv: u64,
    rv: u64,
    waiting: Vec<Waker>,
    /// Streams ever opened.
    streams: u64,
    /// Streams that have not ended.
    open: u64,
}

#[derive(Debug)]
struct Event {
    rv: u64,
    bookmark: bool,
    line: Bytes,
}

/// The parameters of a watch request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct WatchParams {
    /// Start after this resourceVersion; `None` to start now.
    pub after: Option<u64>,
    pub bookmarks: bool,
    pub timeout: Option<Duration>,
    /// The operation id in the `traceparent` header.
    pub op: Option<OpId>,
}

impl WatchParams {
    /// Parses a query string. Returns `None` unless it requests a watch.
    pub(super) fn of(query: &str, op: Option<OpId>) -> Option<Self> {
        let (mut params, mut watch) = (Self { op, ..Self::default() }, false);
        for (name, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
            match name {
                "watch" => watch = matches!(value, "1" | "true"),
                "resourceVersion" => params.after = value.parse().ok().filter(|rv| *rv > 0),
                "allowWatchBookmarks" => params.bookmarks = matches!(value, "1" | "true"),
                "timeoutSeconds" => params.timeout = value.parse().ok().map(Duration::from_secs),
                _ => {}
            }
        }
        watch.then_some(params)
    }
}

impl Feed {
    pub(super) fn new(capacity: usize, log: Arc<EventLog>) -> Self {
        let state = State { rv: FIRST_RV, ..State::default() };
        Self { state: Mutex::new(state), log, capacity }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The newest resourceVersion.
    pub(super) fn rv(&self) -> u64 {
        self.state().rv
    }

    pub(super) fn open_streams(&self) -> u64 {
        self.state().open
    }

    /// Allocates a resourceVersion for a write, which causes no watch event.
    pub(super) fn next_rv(&self) -> u64 {
        let mut state = self.state();
        state.rv += 1;
        state.rv
    }

    /// Publishes an event. `line` encodes it, given its resourceVersion.
    pub(super) fn publish(&self, line: impl FnOnce(u64) -> Vec<u8>) {
        self.push(false, line);
    }

    /// Publishes a bookmark to the streams that requested bookmarks.
    pub(super) fn bookmark(&self, line: impl FnOnce(u64) -> Vec<u8>) {
        self.push(true, line);
    }

    fn push(&self, bookmark: bool, line: impl FnOnce(u64) -> Vec<u8>) {
        let mut state = self.state();
        state.rv += u64::from(!bookmark);
        let rv = state.rv;
        let line = Bytes::from(line(rv));
        state.events.push_back(Event { rv, bookmark, line });
        while state.events.len() > self.capacity {
            state.evicted_rv = state.events.pop_front().map_or(state.evicted_rv, |event| event.rv);
            state.evicted += 1;
        }
        let waiting = std::mem::take(&mut state.waiting);
        drop(state);
        if !bookmark {
            self.log.record(ServerEvent::Event { rv, at: Mono::now() });
        }
        waiting.into_iter().for_each(Waker::wake);
    }

    /// Opens a stream, and logs it.
    pub(super) fn open(self: &Arc<Self>, params: WatchParams) -> Stream {
        let mut state = self.state();
        let number = state.streams;
        state.streams += 1;
        state.open += 1;
        let after = params.after.unwrap_or(state.rv);
        let skipped = state.events.partition_point(|event| event.rv <= after) as u64;
        // Events after the requested position were already evicted.
        let behind = after < state.evicted_rv;
        let next = state.evicted + skipped;
        drop(state);
        let opened =
            ServerEvent::WatchOpened { stream: number, op: params.op, at: Mono::now(), after };
        self.log.record(opened);
        Stream {
            feed: Arc::clone(self),
            number,
            next: if behind { None } else { Some(next) },
            bookmarks: params.bookmarks,
            timeout: params.timeout.map(|after| Box::pin(tokio::time::sleep(after))),
            waits_for: None,
            sent: 0,
            last: None,
            end: None,
        }
    }
}

/// The response body of one watch. Logs its end when dropped.
#[derive(Debug)]
pub(super) struct Stream {
    feed: Arc<Feed>,
    number: u64,
    /// Index of the next event among all events ever published; `None` if it is evicted.
    next: Option<u64>,
    bookmarks: bool,
    timeout: Option<Pin<Box<Sleep>>>,
    /// The event that its waker is registered for.
    waits_for: Option<u64>,
    sent: u64,
    last: Option<u64>,
    end: Option<WatchEnd>,
}

impl Stream {
    /// Returns the next chunk of events, or `None` once the watch has ended.
    pub(super) fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Bytes>> {
        if self.end.is_some() {
            return Poll::Ready(None);
        }
        if self.timeout.as_mut().is_some_and(|timeout| timeout.as_mut().poll(cx).is_ready()) {
            self.end = Some(WatchEnd::TimedOut);
            return Poll::Ready(None);
        }
        let feed = Arc::clone(&self.feed);
        let mut state = feed.state();
        let behind = self.next.is_none_or(|next| next < state.evicted);
        let Some(next) = self.next.filter(|_| !behind) else {
            self.end = Some(WatchEnd::Behind);
            return Poll::Ready(Some(expired().into()));
        };
        let first = usize::try_from(next - state.evicted).unwrap_or(usize::MAX);
        let mut lines: Vec<Bytes> = Vec::new();
        let (mut size, mut taken) = (0, 0);
        for event in state.events.range(first..) {
            if size >= CHUNK_BYTES {
                break;
            }
            taken += 1;
            if event.bookmark && !self.bookmarks {
                continue;
            }
            self.sent += u64::from(!event.bookmark);
            self.last = Some(event.rv);
            size += event.line.len();
            lines.push(event.line.clone());
        }
        self.next = Some(next + taken);
        match lines.len() {
            0 => {
                if self.waits_for != self.next {
                    self.waits_for = self.next;
                    state.waiting.push(cx.waker().clone());
                }
                Poll::Pending
            }
            // Shared with all other streams, not copied.
            1 => Poll::Ready(lines.pop()),
            _ => Poll::Ready(Some(lines.concat().into())),
        }
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.feed.state().open -= 1;
        self.feed.log.record(ServerEvent::WatchEnded {
            stream: self.number,
            at: Mono::now(),
            sent: self.sent,
            last: self.last,
            why: self.end.unwrap_or(WatchEnd::Dropped),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn feed(capacity: usize) -> Arc<Feed> {
        Arc::new(Feed::new(capacity, Arc::default()))
    }

    fn publish(feed: &Feed, count: u64) {
        (0..count).for_each(|_| feed.publish(|rv| format!("{rv}\n").into_bytes()));
    }

    fn next(stream: &mut Stream) -> Option<String> {
        let mut cx = Context::from_waker(Waker::noop());
        match stream.poll_next(&mut cx) {
            Poll::Ready(data) => data.map(|data| String::from_utf8(data.to_vec()).unwrap()),
            Poll::Pending => Some("nothing yet".into()),
        }
    }

    fn from(after: u64) -> WatchParams {
        WatchParams { after: Some(after), ..WatchParams::default() }
    }

    #[test]
    fn each_stream_reads_from_its_own_position() {
        let feed = feed(10);
        let mut early = feed.open(WatchParams::default());
        assert_eq!(next(&mut early).unwrap(), "nothing yet");
        publish(&feed, 2);
        let mut resumed = feed.open(from(1001));
        assert_eq!(next(&mut early).unwrap(), "1001\n1002\n");
        assert_eq!(next(&mut resumed).unwrap(), "1002\n");
        assert_eq!(next(&mut resumed).unwrap(), "nothing yet");
    }

    #[test]
    fn a_slow_stream_ends_with_410() {
        let feed = feed(2);
        let mut slow = feed.open(WatchParams::default());
        publish(&feed, 2);
        let mut in_time = feed.open(from(1000));
        assert_eq!(next(&mut in_time).unwrap(), "1001\n1002\n");
        publish(&feed, 1);
        assert!(next(&mut slow).unwrap().contains("410"));
        assert_eq!(next(&mut slow), None);
        // A new watch can start at the oldest buffered event, but not before it.
        assert!(next(&mut feed.open(from(1000))).unwrap().contains("410"));
        assert_eq!(next(&mut feed.open(from(1001))).unwrap(), "1002\n1003\n");
    }

    #[test]
    fn bookmarks_are_sent_only_on_request() {
        let feed = feed(10);
        let mut plain = feed.open(WatchParams::default());
        let mut marked = feed.open(WatchParams { bookmarks: true, ..WatchParams::default() });
        feed.bookmark(|rv| format!("mark {rv}\n").into_bytes());
        assert_eq!(next(&mut plain).unwrap(), "nothing yet");
        assert_eq!(next(&mut marked).unwrap(), "mark 1000\n");
        publish(&feed, 1);
        assert_eq!(next(&mut plain).unwrap(), "1001\n");
    }

    #[test]
    fn parses_watch_queries() {
        let params =
            WatchParams::of("watch=1&resourceVersion=77&allowWatchBookmarks=true", None).unwrap();
        assert_eq!((params.after, params.bookmarks), (Some(77), true));
        assert_eq!(WatchParams::of("watch=true&resourceVersion=0", None).unwrap().after, None);
        assert_eq!(WatchParams::of("limit=500", None), None);
    }
}
