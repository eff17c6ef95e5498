//! Lets slow operations report progress without depending on how it is displayed.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Receives progress updates.
pub trait Progress: Send + Sync {
    /// Reports the current activity to the user.
    fn status(&self, message: &str);

    /// Like [`Self::status`], for a part of a long step. A log gets each of them, also that of a suite.
    fn milestone(&self, message: &str) {
        self.status(message);
    }

    /// Reports an event that does not replace the current activity.
    fn notice(&self, message: &str) {
        self.status(message);
    }

    /// Like [`Self::notice`], for an event that the user must see even if kab prints only results.
    fn alert(&self, message: &str) {
        self.notice(message);
    }

    /// Reports that `done` of `total` bytes of the download `what` have arrived.
    fn bytes(&self, what: &str, done: u64, total: Option<u64>);

    /// Reports the state of a step's load, or `None` at its end. Several loads can run at a time.
    fn load(&self, _step: &str, _status: Option<LoadStatus>) {}
}

/// The state of a running load. The counts are totals since its start.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct LoadStatus {
    /// `None` while kab cannot estimate it.
    pub left: Option<Duration>,
    /// The operations that ended in the last second, without dropped ones.
    pub per_second: f64,
    /// The mean response time of these operations.
    pub latency: Option<Duration>,
    pub failed: u64,
    pub unknown: u64,
    pub dropped: u64,
}

/// Discards all updates.
#[derive(Debug, Clone, Copy, Default)]
pub struct Silent;

impl Progress for Silent {
    fn status(&self, _: &str) {}
    fn bytes(&self, _: &str, _: u64, _: Option<u64>) {}
}

/// Collects the messages, for tests.
#[derive(Debug, Default)]
pub struct Collected(Mutex<Vec<String>>);

impl Collected {
    pub fn messages(&self) -> Vec<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Progress for Collected {
    fn status(&self, message: &str) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(message.to_owned());
    }

    fn bytes(&self, _: &str, _: u64, _: Option<u64>) {}
}

/// Runs `work` on its own thread, and forwards its messages. A download or build blocks for
/// minutes, and the caller must still be able to react to a signal.
pub async fn run_blocking<T: Send + 'static>(
    progress: &dyn Progress,
    work: impl FnOnce(&dyn Progress) -> T + Send + 'static,
) -> T {
    let (sender, mut messages) = tokio::sync::mpsc::unbounded_channel();
    // The receiver is dropped when the run is stopped.
    let forwarder = Forwarder(move |message| drop(sender.send(message)));
    let task = tokio::task::spawn_blocking(move || work(&forwarder));
    while let Some(message) = messages.recv().await {
        message.print(progress);
    }
    task.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
}

/// A progress message from another thread or process.
#[derive(Debug, Serialize, Deserialize)]
pub enum ProgressMessage {
    Status(String),
    Alert(String),
    Bytes(String, u64, Option<u64>),
}

impl ProgressMessage {
    pub(crate) fn print(self, progress: &dyn Progress) {
        match self {
            Self::Status(text) => progress.status(&text),
            Self::Alert(text) => progress.alert(&text),
            Self::Bytes(what, done, total) => progress.bytes(&what, done, total),
        }
    }
}

/// Passes each message to a function.
pub struct Forwarder<F>(pub F);

impl<F: Fn(ProgressMessage) + Send + Sync> Progress for Forwarder<F> {
    fn status(&self, text: &str) {
        self.0(ProgressMessage::Status(text.to_owned()));
    }

    fn alert(&self, text: &str) {
        self.0(ProgressMessage::Alert(text.to_owned()));
    }

    fn bytes(&self, what: &str, done: u64, total: Option<u64>) {
        self.0(ProgressMessage::Bytes(what.to_owned(), done, total));
    }
}
