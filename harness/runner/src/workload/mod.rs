//! The client-side state that steps pass on to later steps: operation ids, created objects,
//! selected values and subscribers.

pub mod awaited;
pub mod conditions;
mod subscriptions;

use std::collections::{BTreeSet, HashMap};
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use kab_scenario::model::{Condition, Seed, Step, Verb};
use serde_json::Value;

pub use self::subscriptions::{Scope, Subscriptions, WatcherGroup, Write};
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
    /// The `seed` steps that have started, by name.
    pub seeded: Mutex<HashMap<String, Seed>>,
    /// How many entities rolling loads have added to each `seed` step.
    pub added: Mutex<HashMap<String, u64>>,
    /// The acknowledged creates of loads, by the step after which their entities are named.
    pub created: Mutex<HashMap<String, u64>>,
    /// The entities of each `seed` step that loads have deleted.
    pub deleted: Mutex<HashMap<String, BTreeSet<u64>>>,
    deleted_at_backup: Mutex<HashMap<String, BTreeSet<u64>>>,
    /// The names of the entities that `request` and `apply` steps have deleted.
    pub deleted_by_request: Mutex<BTreeSet<String>>,
    deleted_by_request_at_backup: Mutex<BTreeSet<String>>,
    /// The values that `request` steps selected, by placeholder name.
    pub selected: Mutex<HashMap<String, String>>,
    /// The objects that `request` steps listed. Only the steps that an `itemsOf` names have an entry.
    pub lists: Mutex<HashMap<String, Option<Vec<Value>>>>,
    /// The numbers of the copies that the last `copy` step wrote.
    pub copies: Mutex<Option<RangeInclusive<u32>>>,
    pub subscriptions: Subscriptions,
    /// If set, they send all loads and run all watchers.
    pub pods: Option<Arc<WorkerPods>>,
    /// True if a load with several workers runs in parallel with another step.
    pub has_parallel_workers: bool,
    /// Without a step that waits for deliveries, kab need not keep each write in memory.
    pub awaits_deliveries: bool,
}

impl Workload {
    pub fn new(seed: u64, nonce: u64, steps: &[Step]) -> Self {
        let has_workers =
            |step: &Step| matches!(&step.verb, Verb::Load(load) if load.traffic.workers > 1);
        let has_parallel_workers =
            Step::groups(steps).any(|group| group.len() > 1 && group.iter().any(has_workers));
        let lists = steps.iter().filter_map(|step| match &step.verb {
            Verb::Request(request) => Some((request.items_of.clone()?, None)),
            _ => None,
        });
        Self {
            seed,
            nonce,
            lists: Mutex::new(lists.collect()),
            has_parallel_workers,
            awaits_deliveries: steps.iter().any(
                |step| matches!(&step.verb, Verb::Wait(wait) if wait.until == Condition::Delivered),
            ),
            ..Self::default()
        }
    }

    /// Returns how many entities the step `name` has created, after loads have added and deleted some.
    pub fn expected_objects(&self, name: &str) -> u64 {
        let created = locked(&self.created).get(name).copied().unwrap_or(0);
        let seeded = locked(&self.seeded).get(name).map_or(0, |seed| seed.count);
        let deleted = locked(&self.deleted).get(name).map_or(0, BTreeSet::len);
        (seeded + created).saturating_sub(deleted as u64)
    }

    /// Returns the names of the entities of the step `name` that a single request has deleted, and no load.
    pub fn deleted_by_request_of(&self, name: &str) -> Vec<String> {
        let prefix = kab_load::payload::prefix(name, self.seed);
        let deleted = locked(&self.deleted);
        let by_load = |index: u64| deleted.get(name).is_some_and(|all| all.contains(&index));
        let is_of_step = |object: &&String| {
            let index = object.strip_prefix(&prefix).and_then(|index| index.parse().ok());
            index.is_some_and(|index| !by_load(index))
        };
        locked(&self.deleted_by_request).iter().filter(is_of_step).cloned().collect()
    }

    pub fn note_backup(&self) {
        let deleted = locked(&self.deleted).clone();
        *locked(&self.deleted_at_backup) = deleted;
        let names = locked(&self.deleted_by_request).clone();
        *locked(&self.deleted_by_request_at_backup) = names;
    }

    /// A restore brings back the entities that steps have deleted since the backup.
    pub fn note_restore(&self) {
        let deleted = locked(&self.deleted_at_backup).clone();
        *locked(&self.deleted) = deleted;
        let names = locked(&self.deleted_by_request_at_backup).clone();
        *locked(&self.deleted_by_request) = names;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workers_are_parallel_only_beside_another_step() {
        let are_parallel = |scenario, sets: &[String]| {
            let steps = kab_scenario::load(scenario, sets).unwrap().scenario.spec.steps;
            Workload::new(1, 1, &steps).has_parallel_workers
        };
        assert!(are_parallel("tenant-against-tenant", &[]) && are_parallel("noisy-neighbour", &[]));
        assert!(!are_parallel("quickstart", &["steps.write.load.workers=2".to_owned()]));
        assert!(!are_parallel("crash-durability", &[]));
    }
}
