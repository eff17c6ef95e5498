//! Lets slow operations report progress without depending on how it is displayed.

use std::sync::{Mutex, PoisonError};

/// Receives progress updates.
pub trait Progress: Send + Sync {
    /// Reports the current activity to the user.
    fn status(&self, message: &str);

    /// Reports an event that does not replace the current activity.
    fn notice(&self, message: &str) {
        self.status(message);
    }

    /// Reports that `done` of `total` bytes of the download `what` have arrived.
    fn bytes(&self, what: &str, done: u64, total: Option<u64>);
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
