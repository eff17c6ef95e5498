//! Measures whether events of different kinds arrive in the order in which they happened.
//!
//! A *consumer* consists of the watchers with the same index, one per collection, like an
//! application that watches Orders and Payments. Kubernetes orders each stream, but not one stream
//! against another. The resourceVersions give the true order, because one etcd uses one sequence
//! for all kinds.

use std::collections::BTreeMap;

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::measure::Measure;
use kab_evidence::watch::{Revision, WatchLine, Watcher};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::files::WatchFile;
use crate::values::value::Nanos;

/// Limits memory use: all events of these consumers are loaded at once.
const MAX_CONSUMERS: Watcher = 10;

/// Order of events across kinds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Across")]
pub struct CrossKindOrder {
    /// Received events.
    pub received: u64,
    /// Events that arrived after a newer event of another kind.
    #[schemars(transform = Measure::Lower)]
    pub inverted: u64,
    /// The longest time by which a newer event came first.
    pub longest: Nanos,
}

/// One event, as a consumer received it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Receipt {
    at: Mono,
    rv: Revision,
    /// Index of the collection.
    collection: usize,
}

/// Compares the order of arrival with the order of revisions. Returns `None` if only one collection
/// was watched.
pub(super) fn across(files: &[WatchFile]) -> Result<Option<CrossKindOrder>, JsonlError> {
    let mut kinds: Vec<&str> = files.iter().map(kind).collect();
    kinds.sort_unstable();
    kinds.dedup();
    if kinds.len() < 2 {
        return Ok(None);
    }
    let mut consumers: BTreeMap<Watcher, Vec<Receipt>> = BTreeMap::new();
    for file in files {
        let collection = kinds.partition_point(|other| *other < kind(file));
        jsonl::for_each(&file.path, |line| {
            let WatchLine::Got { at, e, w } = line else { return };
            for w in w.into_iter().filter(|w| *w < MAX_CONSUMERS) {
                let events = e.iter().filter_map(|e| file.events.get(*e as usize));
                let receipts = events.map(|event| Receipt { at, rv: event.rv, collection });
                consumers.entry(w).or_default().extend(receipts);
            }
        })?;
    }
    let mut inversions = CrossKindOrder::default();
    consumers.into_values().for_each(|receipts| inversions.add(receipts));
    Ok(Some(inversions))
}

/// Returns the plural of the watched kind, which is the same in each namespace.
fn kind(file: &WatchFile) -> &str {
    file.group.path.rsplit('/').next().unwrap_or_default()
}

impl CrossKindOrder {
    fn add(&mut self, mut receipts: Vec<Receipt>) {
        // Events with the same arrival time count as ordered.
        receipts.sort_unstable();
        // Per collection: each new highest revision, and when it arrived.
        let mut highest: BTreeMap<usize, Vec<(Revision, Mono)>> = BTreeMap::new();
        for Receipt { at, rv, collection } in receipts {
            self.received += 1;
            let others = highest.iter().filter(|(other, _)| **other != collection);
            let first_later = others.filter_map(|(_, seen)| {
                seen.get(seen.partition_point(|(earlier, _)| *earlier <= rv))
            });
            if let Some(since) = first_later.map(|(_, since)| *since).min() {
                self.inverted += 1;
                self.longest = self.longest.max(Nanos(at.signed_since(since)));
            }
            let own = highest.entry(collection).or_default();
            if own.last().is_none_or(|(latest, _)| rv > *latest) {
                own.push((rv, at));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inversions(receipts: &[(u64, Revision, usize)]) -> CrossKindOrder {
        let receipts = receipts.iter().map(|(at, rv, collection)| Receipt {
            at: Mono::from_nanos(*at),
            rv: *rv,
            collection: *collection,
        });
        let mut inversions = CrossKindOrder::default();
        inversions.add(receipts.collect());
        inversions
    }

    #[test]
    fn an_effect_before_its_cause_is_an_inversion() {
        // Payment 11 arrives before order 10.
        let seen = inversions(&[(5, 9, 0), (20, 11, 1), (50, 10, 0), (60, 12, 0)]);
        assert_eq!(seen, CrossKindOrder { received: 4, inverted: 1, longest: Nanos(30) });
    }

    #[test]
    fn an_inversion_lasts_from_the_first_newer_event() {
        assert_eq!(
            inversions(&[(5, 9, 0), (20, 11, 1), (40, 12, 1), (50, 10, 0)]).longest,
            Nanos(30)
        );
    }

    #[test]
    fn simultaneous_and_same_kind_events_are_not_inversions() {
        assert_eq!(inversions(&[(1, 10, 0), (2, 11, 1), (3, 12, 0)]).inverted, 0);
        assert_eq!(inversions(&[(1, 11, 1), (1, 10, 0)]).inverted, 0);
        // Out of order within one kind: that breaks a guarantee of its stream.
        assert_eq!(inversions(&[(1, 11, 0), (2, 10, 0)]).inverted, 0);
    }
}
