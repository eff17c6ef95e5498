//! Lists and watches Todos for the informer, imitating client-go's reflector.
//!
//! The naive system behaves like client-go 1.16, which the original application uses. The hardened
//! system also resumes at a stored position, streams its lists, and resyncs periodically.
//!
//! Changes go to an unbounded channel, so that a slow handler does not make the API server close
//! the watch. Each change is sent once; retries are up to the receiver.

use std::time::Duration;

use futures::{Stream, StreamExt, pin_mut};
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::watch::{StreamEnd, WatchKind};
use kube::api::{Api, ListParams, VersionMatch, WatchEvent, WatchParams};
use tokio::sync::{mpsc, oneshot};

use super::cache::{Cache, Delta};
use super::watch_recorder::WatchRecorder;
use crate::entity::Todo;
use crate::store::ChangeKind;

/// How long client-go's reflector waits before it tries again.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// client-go lists again if a watch ends sooner than this without any event.
const MIN_WATCH_DURATION: Duration = Duration::from_secs(1);

const PAGE_SIZE: u32 = 500;

/// Annotation on the bookmark that ends a streamed list.
const INITIAL_EVENTS_END: &str = "k8s.io/initial-events-end";

/// A change, and when it was decoded.
#[derive(Debug)]
pub(super) struct ReceivedChange {
    pub(super) delta: Delta,
    pub(super) at: Mono,
}

/// The reflector's output, in order.
#[derive(Debug)]
pub(super) enum Update {
    Change(Box<ReceivedChange>),
    /// All changes up to this revision have been sent.
    Reached(u64),
}

/// Where the reflector starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    /// With a list.
    Listing,
    /// After this revision.
    After(u64),
}

/// Why a watch ended.
enum WatchEnd {
    /// Resume from the last revision.
    Closed,
    /// The watch cannot resume: list again.
    Lost,
}

/// Selects how the reflector lists and resumes.
#[derive(Debug, Clone, Copy)]
pub(super) struct ReflectorOptions {
    pub(super) start: Start,
    /// List from the watch cache in one response, like the original application.
    pub(super) from_watch_cache: bool,
    /// Interval between lists that look for changes that the watch missed.
    pub(super) resync: Option<Duration>,
}

/// Feeds lists and watch events into the cache, and sends the resulting changes to a channel.
pub(super) struct Reflector {
    todos: Api<Todo>,
    options: ReflectorOptions,
    out: mpsc::UnboundedSender<Update>,
    /// Signalled when the first watch is open.
    established: Option<oneshot::Sender<()>>,
    cache: Cache,
    log: WatchRecorder,
}

impl Reflector {
    /// Creates a reflector that sends changes to `out`. It signals `established` when the first
    /// watch is open.
    pub(super) fn new(
        todos: Api<Todo>,
        options: ReflectorOptions,
        cache: Cache,
        out: mpsc::UnboundedSender<Update>,
        established: oneshot::Sender<()>,
        log: WatchRecorder,
    ) -> Self {
        Self { todos, options, out, established: Some(established), cache, log }
    }

    /// Runs until the receiver of the changes is dropped.
    pub(super) async fn run(mut self) {
        if let Start::After(position) = self.options.start {
            self.restore(position).await;
            self.watch_from(position.to_string()).await;
            tracing::warn!(
                position,
                "part of the history is no longer available: subscribers get the current objects, \
                 but not all deletes made in the meantime"
            );
        }
        while !self.out.is_closed() {
            match self.list().await {
                Ok(revision) => self.watch_from(revision).await,
                Err(e) => {
                    self.log.list_failed(&e);
                    tracing::warn!(cause = with_causes(&e), "the list failed");
                }
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Fills the cache with the Todos at `position`, unless that revision is compacted. Later
    /// events are compared with them.
    async fn restore(&mut self, position: u64) {
        let then = position.to_string();
        let exact = ListParams::default().at(&then).matching(VersionMatch::Exact).limit(PAGE_SIZE);
        let todos = match self.list_paged(exact).await {
            Ok((todos, _)) => {
                self.log.listed(Mono::now(), &then, &todos);
                Some(todos)
            }
            Err(e) => {
                tracing::warn!(cause = with_causes(&e), position, "cannot list the history");
                None
            }
        };
        self.cache.restore(position, todos);
        self.emit(Vec::new(), Mono::now());
    }

    async fn list(&mut self) -> Result<String, kube::Error> {
        let (todos, revision) = if self.options.from_watch_cache {
            // From the watch cache, however old that is.
            let list = self.todos.list(&ListParams::default().match_any()).await?;
            (list.items, list.metadata.resource_version.unwrap_or_default())
        } else {
            self.list_current().await?
        };
        let at = Mono::now();
        self.log.listed(at, &revision, &todos);
        let deltas = self.cache.on_list(revision.parse().unwrap_or_default(), todos);
        self.emit(deltas, at);
        Ok(revision)
    }

    /// Lists the current Todos. Prefers a stream, which uses less API server memory, and falls back
    /// to pages.
    async fn list_current(&self) -> Result<(Vec<Todo>, String), kube::Error> {
        match self.list_streamed().await {
            Ok(Some(listed)) => Ok(listed),
            Ok(None) => self.list_paged(ListParams::default().limit(PAGE_SIZE)).await,
            Err(kube::Error::Api(status)) if status.code == 422 || status.code == 400 => {
                self.list_paged(ListParams::default().limit(PAGE_SIZE)).await
            }
            Err(e) => Err(e),
        }
    }

    /// Returns `None` if the stream ends before the list is complete.
    async fn list_streamed(&self) -> Result<Option<(Vec<Todo>, String)>, kube::Error> {
        let stream = self.todos.watch(&WatchParams::streaming_lists(), "").await?;
        pin_mut!(stream);
        let mut todos = Vec::new();
        while let Some(event) = stream.next().await {
            match event? {
                WatchEvent::Added(todo) => todos.push(todo),
                WatchEvent::Bookmark(mark)
                    if mark.metadata.annotations.contains_key(INITIAL_EVENTS_END) =>
                {
                    return Ok(Some((todos, mark.metadata.resource_version)));
                }
                WatchEvent::Bookmark(_) => {}
                _ => return Ok(None),
            }
        }
        Ok(None)
    }

    async fn list_paged(&self, mut page: ListParams) -> Result<(Vec<Todo>, String), kube::Error> {
        let mut todos = Vec::new();
        loop {
            let list = self.todos.list(&page).await?;
            todos.extend(list.items);
            match list.metadata.continue_.filter(|token| !token.is_empty()) {
                Some(token) => {
                    // The token already contains the revision.
                    page.resource_version = None;
                    page.version_match = None;
                    page.continue_token = Some(token);
                }
                None => return Ok((todos, list.metadata.resource_version.unwrap_or_default())),
            }
        }
    }

    /// Watches from `revision`, and reconnects until a new list is needed.
    async fn watch_from(&mut self, mut revision: String) {
        loop {
            self.log.requested(&revision);
            let stream = match self.todos.watch(&WatchParams::default(), &revision).await {
                Ok(stream) => stream,
                // The API server is overloaded or still starting. Like client-go, retry from the
                // same revision.
                Err(kube::Error::Api(status)) if status.code == 429 => {
                    self.log.ended(StreamEnd::Refused, Some(status.code), &status.message);
                    tokio::time::sleep(RETRY_DELAY).await;
                    continue;
                }
                Err(kube::Error::Api(status)) => {
                    self.log.ended(StreamEnd::Refused, Some(status.code), &status.message);
                    tracing::warn!(code = status.code, message = status.message, "no watch");
                    return;
                }
                // The API server is unreachable, but may still have this revision when it returns.
                Err(e) => {
                    self.log.ended(StreamEnd::Unconnected, None, &with_causes(&e));
                    tracing::warn!(cause = with_causes(&e), "no watch");
                    tokio::time::sleep(RETRY_DELAY).await;
                    continue;
                }
            };
            self.log.opened();
            if let Some(established) = self.established.take() {
                let _ = established.send(());
            }
            match self.drain(stream, &mut revision).await {
                WatchEnd::Closed => {}
                WatchEnd::Lost => return,
            }
        }
    }

    async fn drain(
        &mut self,
        stream: impl Stream<Item = Result<WatchEvent<Todo>, kube::Error>>,
        revision: &mut String,
    ) -> WatchEnd {
        pin_mut!(stream);
        let began = Mono::now();
        let mut last_resync = began;
        let mut events = 0_u64;
        let mut broken = false;
        loop {
            let next = tokio::select! {
                next = stream.next() => next,
                () = next_resync(self.options.resync, last_resync) => {
                    last_resync = Mono::now();
                    self.resync().await;
                    continue;
                }
            };
            let Some(event) = next else { break };
            let at = Mono::now();
            events += 1;
            let (kind, change, todo) = match event {
                Ok(WatchEvent::Added(todo)) => (WatchKind::Added, ChangeKind::Created, todo),
                Ok(WatchEvent::Modified(todo)) => (WatchKind::Modified, ChangeKind::Updated, todo),
                Ok(WatchEvent::Deleted(todo)) => (WatchKind::Deleted, ChangeKind::Deleted, todo),
                Ok(WatchEvent::Bookmark(bookmark)) => {
                    revision.clone_from(&bookmark.metadata.resource_version);
                    self.log.bookmark(at, revision);
                    let deltas = self.cache.on_bookmark(revision.parse().unwrap_or_default());
                    self.emit_missed(deltas, at);
                    continue;
                }
                // 410: the revision was compacted away.
                Ok(WatchEvent::Error(status)) => {
                    self.log.ended(StreamEnd::Failed, Some(status.code), &status.message);
                    tracing::warn!(code = status.code, message = status.message, "watch ended");
                    return WatchEnd::Lost;
                }
                Err(e) => {
                    self.log.ended(StreamEnd::Lost, None, &with_causes(&e));
                    tracing::warn!(cause = with_causes(&e), "the watch ended with an error");
                    broken = true;
                    break;
                }
            };
            self.log.event(at, kind, &todo);
            revision.clear();
            revision.push_str(todo.revision());
            let deltas = self.cache.on_event(change, todo);
            self.emit(deltas, at);
        }
        if !broken {
            self.log.ended(StreamEnd::Closed, None, "");
        }
        let too_short = events == 0 && Mono::now().since(began) < MIN_WATCH_DURATION;
        if too_short { WatchEnd::Lost } else { WatchEnd::Closed }
    }

    /// Lists while the watch stays open, to find missed changes.
    async fn resync(&mut self) {
        match self.list_current().await {
            Ok((todos, revision)) => {
                let revision = revision.parse().unwrap_or_default();
                let deltas = self.cache.on_resync(revision, todos);
                self.emit_missed(deltas, Mono::now());
            }
            Err(e) => tracing::warn!(cause = with_causes(&e), "the list for the resync failed"),
        }
    }

    fn emit_missed(&self, deltas: Vec<Delta>, at: Mono) {
        if !deltas.is_empty() {
            tracing::warn!(changes = deltas.len(), "the watch missed changes");
        }
        self.emit(deltas, at);
    }

    fn emit(&self, deltas: Vec<Delta>, at: Mono) {
        let changes =
            deltas.into_iter().map(|delta| Update::Change(Box::new(ReceivedChange { delta, at })));
        for update in changes.chain(self.cache.position().map(Update::Reached)) {
            // The receiver is only dropped on shutdown.
            let _ = self.out.send(update);
        }
    }
}

/// Sleeps until the next resync; forever if resyncs are off.
async fn next_resync(every: Option<Duration>, last: Mono) {
    match every {
        Some(every) => tokio::time::sleep(every.saturating_sub(Mono::now().since(last))).await,
        None => std::future::pending().await,
    }
}
