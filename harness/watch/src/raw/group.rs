//! The state machines of a group of raw watchers, without network I/O. They decide which request
//! each watcher sends next, and turn responses into evidence.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::watch::{EXPIRED, Revision, StreamEnd, WatchKind, WatchLine, WatchLog, Watcher};
use kab_wire::{Aborted, Event, Head};

use super::decode::{BadBody, EventType, LineCache, Lines, List, Metadata, Object, WatchEvent};
use super::request::{PendingRequest, RequestKind};
use crate::progress::Progress;
use crate::watchers::WatchError;

/// Limits memory, because each LIST response is buffered completely.
const MAX_CONCURRENT_LISTS: usize = 8;
/// The base delay before retrying a failed request. It doubles up to [`MAX_BACKOFF`].
const INITIAL_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(10);
const CACHED_LINES: usize = 32;
const MAX_ERROR_BYTES: usize = 4 << 10;

/// What a watcher is doing.
#[derive(Debug, Default)]
enum Phase {
    /// Waits for a connection, or for a retry timer.
    #[default]
    Idle,
    /// Waits for the response headers.
    Requested(RequestKind),
    /// Buffers a LIST response or an error response.
    Reading {
        verb: RequestKind,
        head: Head,
        body: Vec<u8>,
    },
    Streaming,
}

#[derive(Debug, Default)]
struct WatcherState {
    phase: Phase,
    /// The pool slot of its connection.
    slot: usize,
    lines: Lines,
    /// The revision to resume from.
    reached: Revision,
    failures: u32,
}

/// The watchers of one step, and their queued requests.
pub(super) struct Group {
    path: String,
    /// The last entry is not a watcher: it only fetches the start revision.
    watchers: Vec<WatcherState>,
    streams: VecDeque<(Watcher, RequestKind)>,
    lists: VecDeque<Watcher>,
    listing: usize,
    timers: BinaryHeap<Reverse<(Mono, Watcher, RequestKind)>>,
    cancelled: Vec<(usize, u64)>,
    cache: LineCache<(u32, Revision)>,
    log: WatchLog,
    progress: Arc<Progress>,
    opened: Option<Mono>,
}

impl Group {
    /// Creates `count` watchers of the collection at `path`, and queues the request for their start
    /// revision.
    pub fn new(path: String, count: u32, log: WatchLog, progress: Arc<Progress>) -> Self {
        let watchers = (0..=count).map(|_| WatcherState::default()).collect();
        Self {
            path,
            watchers,
            streams: VecDeque::from([(count, RequestKind::StartRevision)]),
            lists: VecDeque::new(),
            listing: 0,
            timers: BinaryHeap::new(),
            cancelled: Vec::new(),
            cache: LineCache::new(CACHED_LINES),
            log,
            progress,
            opened: None,
        }
    }

    /// Returns when the last watcher opened its first stream, or `None` if some have not yet.
    pub const fn all_opened(&self) -> Option<Mono> {
        self.opened
    }

    /// How many requests wait to be sent.
    pub fn waiting(&self) -> usize {
        self.streams.len() + self.lists.len().min(MAX_CONCURRENT_LISTS.saturating_sub(self.listing))
    }

    /// Events received so far.
    pub fn events(&self) -> u64 {
        self.progress.events()
    }

    /// Returns when the next retry timer expires.
    pub fn next_due(&self) -> Option<Mono> {
        self.timers.peek().map(|Reverse((at, ..))| *at)
    }

    /// Queues the requests whose retry timers have expired.
    pub fn wake(&mut self, now: Mono) {
        while let Some(Reverse((at, w, verb))) = self.timers.peek().copied() {
            if at > now {
                break;
            }
            self.timers.pop();
            self.enqueue(w, verb);
        }
    }

    fn enqueue(&mut self, w: Watcher, verb: RequestKind) {
        match verb {
            RequestKind::List => self.lists.push_back(w),
            _ => self.streams.push_back((w, verb)),
        }
    }

    /// Takes the next queued request.
    pub fn next_request(&mut self, now: Mono) -> Option<PendingRequest> {
        let list = if self.listing < MAX_CONCURRENT_LISTS { self.lists.pop_front() } else { None };
        let (w, verb) =
            list.map(|w| (w, RequestKind::List)).or_else(|| self.streams.pop_front())?;
        let rv = self.watchers.get(w as usize)?.reached;
        Some(PendingRequest::new(w, verb, &self.path, rv, now))
    }

    /// Records that `pending` was sent on the connection in `slot`.
    pub fn on_sent(&mut self, pending: &PendingRequest, slot: usize) {
        let PendingRequest { w, verb, at, .. } = *pending;
        self.listing += usize::from(verb == RequestKind::List);
        let Some(watcher) = self.watchers.get_mut(w as usize) else { return };
        (watcher.phase, watcher.slot) = (Phase::Requested(verb), slot);
        watcher.lines = Lines::default();
        if verb == RequestKind::Watch {
            let rv = Some(watcher.reached);
            self.log.line(WatchLine::Asked { w, at, rv, initial: false });
        }
    }

    /// Records a failed connect. The queued requests stay queued.
    pub fn on_connect_error(&mut self, at: Mono, message: &str) {
        if let Some((w, RequestKind::Watch)) = self.streams.front() {
            let (w, detail) = (*w, message.to_owned());
            let how = StreamEnd::Unconnected;
            self.log.line(WatchLine::Ended { w, at, how, status: None, detail });
        }
    }

    /// Records that the request with `tag` lost its connection, and schedules a retry.
    pub fn on_connection_lost(&mut self, at: Mono, tag: u64, message: &str) {
        self.ended(at, tag, StreamEnd::Lost, None, message.to_owned());
    }

    /// Takes the requests that the pool must cancel, as (slot, tag).
    pub fn take_cancelled(&mut self) -> Vec<(usize, u64)> {
        std::mem::take(&mut self.cancelled)
    }

    /// Flushes the evidence, and wakes waiting steps.
    pub fn flush(&mut self) {
        self.log.flush();
        self.progress.notify();
    }

    /// Handles a response event of the request with `tag`.
    pub fn on_event(&mut self, at: Mono, tag: u64, event: Event<'_>) {
        let Ok(w) = Watcher::try_from(tag) else { return };
        let Some(watcher) = self.watchers.get_mut(w as usize) else { return };
        match (event, &mut watcher.phase) {
            (Event::Head(head), Phase::Requested(RequestKind::Watch)) if head.status == 200 => {
                watcher.phase = Phase::Streaming;
                self.progress.opened(w);
                let all = self.progress.opened_watchers() as usize == self.watchers.len() - 1;
                self.opened = self.opened.or_else(|| all.then_some(at));
                self.log.line(WatchLine::Opened { w, at });
            }
            (Event::Head(head), Phase::Requested(verb)) => {
                watcher.phase = Phase::Reading { verb: *verb, head, body: Vec::new() };
            }
            (Event::Data(chunk), Phase::Reading { head, body, .. }) => {
                let space = MAX_ERROR_BYTES.saturating_sub(body.len());
                let taken = if head.status == 200 { chunk.len() } else { chunk.len().min(space) };
                body.extend_from_slice(&chunk[..taken]);
            }
            (Event::Data(chunk), Phase::Streaming) => {
                let mut lines = std::mem::take(&mut watcher.lines);
                let result = lines.feed(chunk, |line| self.on_line(w, at, line));
                let Some(watcher) = self.watchers.get_mut(w as usize) else { return };
                watcher.lines = lines;
                if let Err(error) = result {
                    self.cancel(w);
                    self.ended(at, tag, StreamEnd::Malformed, None, error.to_string());
                }
            }
            (Event::End, Phase::Reading { .. }) => self.on_complete(w, at),
            (Event::End, Phase::Streaming | Phase::Requested(_)) => {
                let cut = watcher.lines.is_partial().then(|| "in the middle of a line".to_owned());
                self.ended(at, tag, StreamEnd::Closed, None, cut.unwrap_or_default());
            }
            (
                Event::Aborted(reason),
                Phase::Streaming | Phase::Requested(_) | Phase::Reading { .. },
            ) => {
                let detail = match reason {
                    Aborted::Unprocessed => "not processed".to_owned(),
                    Aborted::Reset(code) => format!("HTTP/2 error {code}"),
                };
                self.ended(at, tag, StreamEnd::Reset, None, detail);
            }
            // Late events of a cancelled stream.
            _ => {}
        }
    }

    /// Handles one line of the stream of `w`.
    fn on_line(&mut self, w: Watcher, at: Mono, line: &[u8]) -> Result<(), BadBody> {
        // Ignore lines after an error event.
        if !matches!(
            self.watchers.get(w as usize),
            Some(WatcherState { phase: Phase::Streaming, .. })
        ) {
            return Ok(());
        }
        if let Some((e, rv)) = self.cache.find(line) {
            self.on_change(w, at, e, rv);
            return Ok(());
        }
        let event: WatchEvent<'_> = serde_json::from_slice(line)?;
        let meta = &event.object.metadata;
        let kind = match event.kind {
            EventType::Added => WatchKind::Added,
            EventType::Modified => WatchKind::Modified,
            EventType::Deleted => WatchKind::Deleted,
            EventType::Bookmark => {
                let rv = revision(meta)?;
                self.advance(w, rv);
                self.log.line(WatchLine::Bookmark { w, at, rv });
                return Ok(());
            }
            EventType::Error => {
                self.on_error_event(w, at, &event.object);
                return Ok(());
            }
        };
        let rv = revision(meta)?;
        let e = self.describe(kind, meta, rv);
        self.cache.insert(line, (e, rv));
        self.on_change(w, at, e, rv);
        Ok(())
    }

    fn describe(&mut self, kind: WatchKind, meta: &Metadata<'_>, rv: Revision) -> u32 {
        let op = meta.annotations.op;
        // A delete event carries the id of the previous write.
        if let Some(op) = op.filter(|_| kind != WatchKind::Deleted) {
            self.progress.seen(op, rv);
        }
        self.log.describe(rv, kind, &meta.uid, &meta.name, op)
    }

    fn on_change(&mut self, w: Watcher, at: Mono, e: u32, rv: Revision) {
        self.log.got(w, at, e);
        self.progress.count_event();
        self.advance(w, rv);
    }

    /// Sets the resume point to the last received revision, even if it is lower, as real clients
    /// do.
    fn advance(&mut self, w: Watcher, rv: Revision) {
        self.progress.reached(w, rv);
        if let Some(watcher) = self.watchers.get_mut(w as usize) {
            watcher.reached = rv;
            watcher.failures = 0;
        }
    }

    fn on_error_event(&mut self, w: Watcher, at: Mono, status: &Object<'_>) {
        let parts = [status.reason.as_deref(), status.message.as_deref()];
        let detail = parts.into_iter().flatten().collect::<Vec<_>>().join(": ");
        self.cancel(w);
        self.ended(at, u64::from(w), StreamEnd::Failed, status.code, detail);
    }

    fn cancel(&mut self, w: Watcher) {
        if let Some(watcher) = self.watchers.get(w as usize) {
            self.cancelled.push((watcher.slot, u64::from(w)));
        }
    }

    /// Handles a complete LIST response or error response.
    fn on_complete(&mut self, w: Watcher, at: Mono) {
        let Some(watcher) = self.watchers.get_mut(w as usize) else { return };
        let Phase::Reading { verb, head, body } = std::mem::take(&mut watcher.phase) else {
            return;
        };
        if head.status != 200 {
            watcher.phase = Phase::Requested(verb);
            let message = serde_json::from_slice::<Object<'_>>(&body).ok();
            let message =
                message.and_then(|status| status.message.map(std::borrow::Cow::into_owned));
            let message = message.unwrap_or_else(|| String::from_utf8_lossy(&body).into_owned());
            self.on_rejected(at, w, head, message);
            return;
        }
        watcher.phase = Phase::Requested(verb);
        match serde_json::from_slice::<List<'_>>(&body) {
            Ok(list) => match list.metadata.revision() {
                Some(rv) => self.on_list(w, verb, at, rv, &list),
                None => self.on_bad_list(at, w, "the list has no resourceVersion".to_owned()),
            },
            Err(error) => self.on_bad_list(at, w, format!("not a list: {error}")),
        }
    }

    fn on_bad_list(&mut self, at: Mono, w: Watcher, message: String) {
        self.ended(at, u64::from(w), StreamEnd::Malformed, Some(200), message);
    }

    fn on_list(&mut self, w: Watcher, verb: RequestKind, at: Mono, rv: Revision, list: &List<'_>) {
        if verb == RequestKind::StartRevision {
            let last = self.watchers.len().saturating_sub(1);
            for (w, watcher) in (0..).zip(self.watchers.iter_mut().take(last)) {
                watcher.reached = rv;
                self.progress.reached(w, rv);
                self.streams.push_back((w, RequestKind::Watch));
            }
        } else {
            self.listing -= 1;
            let items = list.items.iter().flatten().filter_map(|item| {
                let rv = item.metadata.revision()?;
                Some((rv, &item.metadata))
            });
            let items: Vec<_> = items.collect();
            let events =
                items.into_iter().map(|(rv, meta)| self.describe(WatchKind::Listed, meta, rv));
            let events = events.collect();
            self.log.listed(w, at, rv, events);
            self.advance(w, rv);
            self.streams.push_back((w, RequestKind::Watch));
        }
        if let Some(watcher) = self.watchers.get_mut(w as usize) {
            watcher.phase = Phase::Idle;
        }
    }

    fn on_rejected(&mut self, at: Mono, w: Watcher, head: Head, message: String) {
        let min_delay = head.retry_after.unwrap_or_default();
        self.retry(at, w, StreamEnd::Refused, Some(head.status), message, min_delay);
    }

    fn ended(&mut self, at: Mono, tag: u64, how: StreamEnd, status: Option<u16>, detail: String) {
        let Ok(w) = Watcher::try_from(tag) else { return };
        self.retry(at, w, how, status, detail, Duration::ZERO);
    }

    /// Records the end of the current request of `w`, and schedules the next one.
    fn retry(
        &mut self,
        at: Mono,
        w: Watcher,
        how: StreamEnd,
        status: Option<u16>,
        detail: String,
        min_delay: Duration,
    ) {
        let Some(watcher) = self.watchers.get_mut(w as usize) else { return };
        let verb = match std::mem::take(&mut watcher.phase) {
            Phase::Idle => return,
            Phase::Requested(verb) | Phase::Reading { verb, .. } => verb,
            Phase::Streaming => RequestKind::Watch,
        };
        watcher.lines = Lines::default();
        let clean = how == StreamEnd::Closed && watcher.failures == 0;
        watcher.failures = watcher.failures.saturating_add(1);
        let wait =
            (INITIAL_BACKOFF * 2_u32.saturating_pow(watcher.failures.min(10))).min(MAX_BACKOFF);
        // Up to 50 % jitter, so that watchers do not retry at the same moment.
        let jitter = wait * (w % 64) / 128;
        let expired = status == Some(EXPIRED);
        let wait = if clean || expired { Duration::ZERO } else { (wait + jitter).max(min_delay) };
        match verb {
            RequestKind::Watch => self.log.line(WatchLine::Ended { w, at, how, status, detail }),
            RequestKind::List => {
                self.listing -= 1;
                self.log.line(WatchLine::Unlisted { w, at, status, detail });
            }
            RequestKind::StartRevision => {
                self.log.line(WatchLine::Unlisted { w: 0, at, status, detail });
            }
        }
        let next = if expired { RequestKind::List } else { verb };
        if wait.is_zero() {
            self.enqueue(w, next);
        } else {
            self.timers.push(Reverse((at.plus(wait), w, next)));
        }
    }

    /// Records the end of all open streams, and closes the log. Returns its number of lines.
    pub fn finish(mut self) -> Result<u64, WatchError> {
        let at = Mono::now();
        for (w, watcher) in (0..).zip(&self.watchers) {
            if matches!(watcher.phase, Phase::Streaming | Phase::Requested(RequestKind::Watch)) {
                let (how, detail) = (StreamEnd::Ours, String::new());
                self.log.line(WatchLine::Ended { w, at, how, status: None, detail });
            }
        }
        self.flush();
        Ok(self.log.finish()?)
    }
}

fn revision(meta: &Metadata<'_>) -> Result<Revision, BadBody> {
    meta.revision().ok_or(BadBody::Revision)
}
