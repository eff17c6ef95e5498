//! The handle to a running group of watchers. It is the same for all client types, so steps can
//! wait for and stop any group.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use kab_evidence::id::OpId;
use kab_evidence::jsonl::JsonlError;
use kab_wire::Waker;
use tokio::sync::oneshot;

use crate::progress::Progress;

/// An error while starting or running watchers, or writing their evidence.
#[derive(Debug, thiserror::Error)]
pub enum WatchError {
    #[error("cannot connect to the API server with the kubeconfig: {0}")]
    Config(String),
    #[error("cannot start watchers: {0}; check the limit of open files (`ulimit -n`)")]
    Start(#[source] io::Error),
    #[error("cannot read the watchers' sockets: {0}")]
    Wait(#[source] io::Error),
    #[error(transparent)]
    Evidence(#[from] JsonlError),
    #[error("internal error: the watchers' thread exited without a result; please report it")]
    ThreadExited,
}

/// The totals of a stopped group of watchers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Summary {
    /// Events received, over all watchers.
    pub events: u64,
    /// CPU time of the thread that drove them.
    pub cpu: Duration,
    /// Lines of evidence written.
    pub lines: u64,
}

/// A group of watchers that runs on its own thread. Dropping it stops the thread, and keeps the
/// evidence.
#[derive(Debug)]
pub struct Watchers {
    pub(crate) progress: Arc<Progress>,
    pub(crate) stop: Stop,
    pub(crate) thread: Option<thread::JoinHandle<()>>,
    /// Receives the totals or the error when the thread ends.
    pub(crate) result: Option<oneshot::Receiver<Result<Summary, WatchError>>>,
}

/// The signal that stops the thread.
#[derive(Debug)]
pub(crate) enum Stop {
    /// Sets the flag, and wakes the thread's event loop.
    Raw { stop: Arc<AtomicBool>, waker: Waker, thread: thread::Thread },
    /// Dropping the sender stops the thread's async tasks.
    Async(Option<oneshot::Sender<()>>),
}

impl Stop {
    fn signal(&mut self) {
        match self {
            Self::Raw { stop, waker, thread } => {
                stop.store(true, Relaxed);
                waker.wake();
                // During a stall, the thread is parked.
                thread.unpark();
            }
            Self::Async(sender) => drop(sender.take()),
        }
    }
}

impl Watchers {
    /// Returns the live counts of connected watchers and received events.
    pub fn progress(&self) -> &Progress {
        &self.progress
    }

    /// See [`Progress::await_opened`].
    pub async fn await_opened(&self, timeout: Duration) -> u32 {
        self.progress.await_opened(timeout).await
    }

    /// See [`Progress::await_delivered`].
    pub async fn await_delivered(&self, ops: &[OpId], timeout: Duration) -> usize {
        self.progress.await_delivered(ops, timeout).await
    }

    /// Closes all streams, and flushes the evidence. Returns any error of the thread.
    pub async fn stop(mut self) -> Result<Summary, WatchError> {
        self.stop.signal();
        match self.result.take() {
            Some(result) => result.await.unwrap_or(Err(WatchError::ThreadExited)),
            None => Err(WatchError::ThreadExited),
        }
    }
}

impl Drop for Watchers {
    fn drop(&mut self) {
        self.stop.signal();
        if let Some(thread) = self.thread.take() {
            // The panic hook has already reported a panic.
            let _ = thread.join();
        }
    }
}
