//! When a prediction counts as a risk. The calculator and `kab inspect` read these rules, and a test holds the alerts to
//! them. `docs/costs.md` explains them.

use serde::Serialize;

use super::Restart;

/// Sizes are in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Rules {
    /// A prediction of memory can be wrong by a factor of 1.5, so only this share of a limit is safe.
    pub memory_share: f64,
    /// A prediction can be too high by this factor, so a "No" must exceed the limit by it.
    pub model_error: f64,
    /// The memory of a small API server. `kab inspect` passes no higher need without knowing the limit.
    pub assumed_memory: f64,
    /// The API server's default for the sum of `--max-requests-inflight` and `--max-mutating-requests-inflight`.
    pub default_seats: f64,
    /// The seats of a large EKS cluster, which the calculator assumes for each managed one.
    pub managed_seats: f64,
    /// This share of etcd's quota is safe, because its file also has free pages.
    pub etcd_share: f64,
    /// The share of the quota that one application gets in a shared cluster.
    pub application_share: f64,
    /// The most data that passed each search for a limit.
    pub tested_etcd: f64,
    /// The highest quota that etcd advises.
    pub max_quota: f64,
    /// The CPU cores of the machine on which the limits were tested.
    pub machine_cores: f64,
    /// The predicted CPU cores of the largest published load of the recommended design. The calculator says "Yes" up to it.
    pub published_cores: f64,
    /// The predicted CPU cores of the highest load beside which a recovery was tested there.
    pub tested_cores: f64,
    /// Nothing carries a load that needs more cores.
    pub max_cores: f64,
    /// The longest predicted recovery that is safe. It leaves a margin to the five minutes that the tests allow.
    pub recovery_seconds: f64,
    /// Those five minutes. Some recoveries with a longer prediction did not end.
    pub tested_recovery_seconds: f64,
    /// The longest predicted LIST that is safe: Kubernetes' own objective, and half of the timeout.
    pub list_seconds: f64,
    /// The API server ends a LIST after this time, which is the default of `--request-timeout`.
    pub list_timeout: f64,
    /// In `watch-storm`, streamed lists passed with this many watchers, whose LISTs would need almost this many times the
    /// memory.
    pub streamed_watchers: f64,
    pub streamed_lists_per_memory: f64,
    /// Growth is planned for this time.
    pub planned_days: f64,
    /// etcd's default for `--max-request-bytes`.
    pub max_object: u64,
    /// A larger object has so little room that its next update can fail.
    pub full_object: u64,
    pub large_object: u64,
    /// The API server's limit for all annotations of an object.
    pub max_annotations: u64,
    pub large_annotations: u64,
}

pub const RULES: Rules = Rules {
    memory_share: 2.0 / 3.0,
    model_error: 1.4,
    assumed_memory: 4e9,
    default_seats: 600.0,
    managed_seats: 2000.0,
    etcd_share: 0.5,
    application_share: 0.5,
    tested_etcd: 0.5e9,
    max_quota: 8_589_934_592.0,
    machine_cores: 2.0,
    published_cores: 0.52,
    tested_cores: 1.14,
    max_cores: 32.0,
    recovery_seconds: 180.0,
    tested_recovery_seconds: 300.0,
    list_seconds: 30.0,
    list_timeout: 60.0,
    streamed_watchers: 50.0,
    streamed_lists_per_memory: 3.0,
    planned_days: 730.0,
    max_object: 1536 << 10,
    full_object: (1536 - 48) << 10,
    large_object: 1 << 20,
    max_annotations: 256 << 10,
    large_annotations: 200 << 10,
};

impl Rules {
    pub fn fits_memory(&self, peak: f64, limit: f64) -> bool {
        peak <= self.memory_share * limit
    }

    /// Returns how much of etcd one application in a shared cluster can use without a risk.
    pub fn safe_in_etcd(&self, quota: f64) -> f64 {
        (self.etcd_share * self.application_share * quota).min(self.tested_etcd)
    }

    pub fn is_quick(&self, restart: &Restart) -> bool {
        restart.seconds <= self.recovery_seconds && restart.list_seconds <= self.list_seconds
    }

    /// Returns how many of the `cores` are left for a recovery, while the writes keep `busy` ones in use. A higher load
    /// than the tested one is a risk of its own.
    pub fn idle_cores(&self, cores: f64, busy: f64) -> f64 {
        cores - busy.min(self.tested_cores * cores / self.machine_cores)
    }
}
