//! Tracks the live position of each watcher, so that a step can wait until all watchers are
//! connected or have caught up.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use kab_evidence::id::OpId;
use kab_evidence::watch::{Revision, Watcher};
use tokio::sync::Notify;

/// The API server accepts a watch before it rejects its revision, so a stream counts only after this time.
const SETTLE_TIME: Duration = Duration::from_secs(1);

/// Updated by the watchers' thread, and awaited by steps.
#[derive(Debug)]
pub struct Progress {
    /// The highest revision of each watcher.
    reached: Vec<AtomicU64>,
    opened: Vec<AtomicBool>,
    opened_count: AtomicU32,
    /// Whether each watcher has a stream now, and how often one has lost it. Only raw watchers report that.
    connected: Vec<AtomicBool>,
    disconnects: AtomicU64,
    /// How many steps wait until the watchers are current, and how many watchers have a server that ignores pings.
    waiting_steps: AtomicU32,
    silent: AtomicUsize,
    events: AtomicU64,
    /// The revision of each operation that any watcher has seen.
    ops: Mutex<HashMap<OpId, Revision>>,
    ignores_ops: AtomicBool,
    changed: Notify,
}

impl Progress {
    pub(crate) fn new(count: u32) -> Self {
        Self {
            reached: (0..count).map(|_| AtomicU64::new(0)).collect(),
            opened: (0..count).map(|_| AtomicBool::new(false)).collect(),
            opened_count: AtomicU32::new(0),
            connected: (0..count).map(|_| AtomicBool::new(false)).collect(),
            disconnects: AtomicU64::new(0),
            waiting_steps: AtomicU32::new(0),
            silent: AtomicUsize::new(0),
            events: AtomicU64::new(0),
            ops: Mutex::default(),
            ignores_ops: AtomicBool::new(false),
            changed: Notify::new(),
        }
    }

    /// Records that watcher `w` has opened a stream.
    pub(crate) fn opened(&self, w: Watcher) {
        let first = self.opened.get(w as usize).is_some_and(|was| !was.swap(true, Relaxed));
        self.opened_count.fetch_add(u32::from(first), Relaxed);
        self.connected.get(w as usize).inspect(|is| is.store(true, Relaxed));
    }

    pub(crate) fn disconnected(&self, w: Watcher) {
        self.connected.get(w as usize).inspect(|is| is.store(false, Relaxed));
        self.disconnects.fetch_add(1, Relaxed);
    }

    pub(crate) fn is_awaited(&self) -> bool {
        self.waiting_steps.load(Relaxed) > 0
    }

    pub(crate) fn set_silent(&self, watchers: usize) {
        if self.silent.swap(watchers, Relaxed) != watchers {
            self.notify();
        }
    }

    /// Records that watcher `w` has reached `rv`, through an event, a bookmark or a list.
    pub(crate) fn reached(&self, w: Watcher, rv: Revision) {
        if let Some(reached) = self.reached.get(w as usize) {
            reached.fetch_max(rv, Relaxed);
        }
    }

    pub(crate) fn count_event(&self) {
        self.events.fetch_add(1, Relaxed);
    }

    /// Records the revision at which `op` first appeared.
    pub fn seen(&self, op: OpId, rv: Revision) {
        if !self.ignores_ops.load(Relaxed) {
            self.ops.lock().unwrap_or_else(PoisonError::into_inner).entry(op).or_insert(rv);
        }
    }

    /// Saves memory in a long run. [`Self::await_delivered`] then counts all later operations as missing.
    pub fn ignore_operations(&self) {
        self.ignores_ops.store(true, Relaxed);
    }

    /// Wakes all waiting steps. Call it after each batch of updates.
    pub(crate) fn notify(&self) {
        self.changed.notify_waiters();
    }

    /// Returns how many watchers have opened a stream at least once.
    pub fn opened_watchers(&self) -> u32 {
        self.opened_count.load(Relaxed)
    }

    /// Returns the events received by all watchers, including duplicates.
    pub fn events(&self) -> u64 {
        self.events.load(Relaxed)
    }

    /// Waits up to `timeout` for all watchers to open a stream. Returns how many have.
    pub async fn await_opened(&self, timeout: Duration) -> u32 {
        self.wait_until(timeout, || self.opened_watchers() as usize == self.opened.len()).await;
        self.opened_watchers()
    }

    /// Waits up to `timeout` for all watchers to pass the revisions of `ops`. Returns the number of
    /// (operation, watcher) pairs still missing.
    ///
    /// Passing a revision does not prove that its event arrived. `kab-verdict` checks that later.
    pub async fn await_delivered(&self, ops: &[OpId], timeout: Duration) -> usize {
        self.wait_until(timeout, || self.missing(ops) == 0).await;
        self.missing(ops)
    }

    /// Waits up to `timeout` until all watchers have a watch on a server that responds. Returns how many have none.
    pub async fn await_current(&self, timeout: Duration) -> usize {
        let behind = || {
            let disconnected = self.connected.iter().filter(|is| !is.load(Relaxed)).count();
            (disconnected + self.silent.load(Relaxed)).min(self.connected.len())
        };
        let settled = async {
            loop {
                self.wait_until(timeout, || behind() == 0).await;
                let before = self.disconnects.load(Relaxed);
                self.wait_until(SETTLE_TIME, || self.disconnects.load(Relaxed) != before).await;
                if behind() == 0 && self.disconnects.load(Relaxed) == before {
                    return;
                }
            }
        };
        self.waiting_steps.fetch_add(1, Relaxed);
        let _ = tokio::time::timeout(timeout, settled).await;
        self.waiting_steps.fetch_sub(1, Relaxed);
        behind()
    }

    fn missing(&self, ops: &[OpId]) -> usize {
        let seen = self.ops.lock().unwrap_or_else(PoisonError::into_inner);
        let mut revisions: Vec<Revision> =
            ops.iter().filter_map(|op| seen.get(op).copied()).collect();
        drop(seen);
        revisions.sort_unstable();
        let unseen = (ops.len() - revisions.len()) * self.reached.len();
        let behind = self.reached.iter().map(|reached| {
            let reached = reached.load(Relaxed);
            revisions.len() - revisions.partition_point(|rv| *rv <= reached)
        });
        unseen + behind.sum::<usize>()
    }

    async fn wait_until(&self, timeout: Duration, condition: impl Fn() -> bool) {
        let waiting = async {
            loop {
                let changed = self.changed.notified();
                let mut changed = std::pin::pin!(changed);
                // Register before checking, so that no notification is lost.
                changed.as_mut().enable();
                if condition() {
                    return;
                }
                changed.await;
            }
        };
        // A timeout is not an error: the caller reports what is missing.
        let _ = tokio::time::timeout(timeout, waiting).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NO_WAIT: Duration = Duration::ZERO;

    #[tokio::test]
    async fn counts_missing_operations_per_watcher() {
        let progress = Progress::new(3);
        let ops = [OpId::new(1, 1), OpId::new(1, 2)];
        assert_eq!(progress.await_delivered(&ops, NO_WAIT).await, 6);
        progress.seen(ops[0], 10);
        progress.seen(ops[1], 12);
        progress.reached(0, 12);
        progress.reached(1, 11);
        assert_eq!(progress.await_delivered(&ops, NO_WAIT).await, 3);
        assert_eq!(progress.await_delivered(&[], NO_WAIT).await, 0);
    }

    #[tokio::test]
    async fn wait_ends_when_all_have_opened() {
        let progress = Progress::new(2);
        let minute = Duration::from_secs(60);
        let waits = progress.await_opened(minute);
        let opens = async {
            progress.opened(0);
            progress.opened(0);
            progress.notify();
            tokio::task::yield_now().await;
            progress.opened(1);
            progress.notify();
        };
        assert_eq!(futures::future::join(waits, opens).await.0, 2);
    }
}
