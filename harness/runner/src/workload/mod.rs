//! The client-side state that steps pass on to later steps: operation ids, created objects,
//! selected values and subscribers.

pub mod conditions;
mod subscriptions;

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use kab_scenario::model::Payload;

pub use self::subscriptions::{Subscriptions, WatcherGroup};
use crate::sync::locked;
use crate::system::instances;
use crate::worker_pods::WorkerPods;

#[derive(Default)]
pub struct Workload {
    /// Seeds all random choices.
    pub seed: u64,
    /// The first half of every operation id. The second half is a sequence number.
    pub nonce: u64,
    next_sequence: AtomicU64,
    /// The payload and the number of entities of each `seed` step.
    pub seeded: Mutex<HashMap<String, (Payload, u64)>>,
    /// The values that `request` steps selected, by placeholder name.
    pub selected: Mutex<HashMap<String, String>>,
    /// The numbers of the copies that the last `copy` step wrote.
    pub copies: Mutex<Option<RangeInclusive<u32>>>,
    pub subscriptions: Subscriptions,
    /// If set, they send all loads and run all watchers.
    pub pods: Option<WorkerPods>,
}

impl Workload {
    pub fn new(seed: u64, nonce: u64) -> Self {
        Self { seed, nonce, ..Self::default() }
    }

    /// Reserves `count` operation ids, and returns the sequence number of the first.
    pub fn reserve_ids(&self, count: u64) -> u64 {
        self.next_sequence.fetch_add(count, Ordering::Relaxed)
    }

    /// Resolves `{name}`: `{namespace}`, that of another instance as in `{namespace2}`, or a
    /// selected value.
    pub fn placeholder(&self, name: &str, namespace: &str) -> Option<String> {
        match name.strip_prefix("namespace") {
            Some("") => Some(namespace.to_owned()),
            Some(number) => number.parse().ok().map(instances::name),
            None => locked(&self.selected).get(name).cloned(),
        }
    }
}
