//! State that all reconciliations share: the client, the configuration, and retry backoff.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use kube::Client;
use kube::runtime::events::Recorder;
use kube::runtime::reflector::Store;

use super::OperatorConfig;
use super::resource::K8sAsBackend;

/// Bounds of the exponential backoff after a failed reconciliation.
const MIN_BACKOFF: Duration = Duration::from_millis(500);
const MAX_BACKOFF: Duration = Duration::from_secs(60);

pub(super) struct Context {
    pub(super) client: Client,
    pub(super) config: OperatorConfig,
    /// Publishes Kubernetes Events.
    pub(super) recorder: Recorder,
    /// Cache of all watched instances.
    pub(super) instances: Store<K8sAsBackend>,
    /// Consecutive failures, by instance UID.
    failures: Mutex<HashMap<String, u32>>,
    writes: AtomicU32,
}

impl Context {
    pub(super) fn new(
        client: Client,
        config: OperatorConfig,
        recorder: Recorder,
        instances: Store<K8sAsBackend>,
    ) -> Self {
        Self {
            client,
            config,
            recorder,
            instances,
            failures: Mutex::default(),
            writes: AtomicU32::new(0),
        }
    }

    /// Counts a create, update or delete. Aborts the process at [`OperatorConfig::die_after`],
    /// without writing a status or an Event.
    pub(super) fn count_write(&self) {
        let writes = self.writes.fetch_add(1, Ordering::Relaxed) + 1;
        if self.config.die_after == Some(writes) {
            std::process::abort();
        }
    }

    /// Resets the instance's backoff.
    pub(super) fn succeeded(&self, uid: &str) {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).remove(uid);
    }

    /// Counts a failure and returns the delay before the next attempt.
    pub(super) fn failed(&self, uid: &str) -> Duration {
        let mut failures = self.failures.lock().unwrap_or_else(PoisonError::into_inner);
        let count = failures.entry(uid.to_owned()).or_default();
        let wait = MIN_BACKOFF.saturating_mul(1 << (*count).min(16));
        *count += 1;
        wait.min(MAX_BACKOFF)
    }
}
