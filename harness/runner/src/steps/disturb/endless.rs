//! Notices during a wait that the operator will not finish: it keeps writing, or keeps exiting.
//!
//! A state does not show that, because it has no times, and a write of only a time leaves it as it is.

use std::collections::BTreeMap;
use std::time::Duration;

use kab_evidence::clock::Mono;

use super::compare::{Difference, Ignored};
use super::traffic::Change;
use crate::steps::changed_fields::listed;

/// Changes of one field, without a pause, that make a loop.
const LOOP_CHANGES: usize = 10;

/// Exits without any progress that make a crash loop. Fewer are a valid reaction to errors.
pub const LOOP_EXITS: usize = 3;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endless {
    pub is_crash: bool,
    /// `the operator keeps changing status.checked of the Coupon`.
    pub text: String,
    /// A sentence with the object and the numbers.
    pub evidence: String,
}

impl Endless {
    pub fn crash() -> Self {
        Self {
            is_crash: true,
            text: "the operator keeps exiting".to_owned(),
            evidence: format!(
                "It exited {LOOP_EXITS} times without changing an object; see logs/operator.log."
            ),
        }
    }

    pub fn difference(&self) -> Difference {
        let place = if self.is_crash { "exits" } else { "writes" };
        Difference { place: place.to_owned(), text: self.text.clone() }
    }
}

/// The operator's changes since its last pause.
pub struct Streak {
    started: Mono,
    changes: BTreeMap<Change, usize>,
}

impl Streak {
    pub const fn new(started: Mono) -> Self {
        Self { started, changes: BTreeMap::new() }
    }

    /// Returns false if all of `changes` are `ignored`.
    pub fn add(&mut self, changes: Vec<Change>, ignored: &Ignored) -> bool {
        let mut counts = false;
        for change in changes {
            let field = change.field.as_deref().unwrap_or_default();
            if !ignored.covers(&format!("{}.{field}", change.kind)) {
                *self.changes.entry(change).or_default() += 1;
                counts = true;
            }
        }
        counts
    }

    /// Returns the loop, if there is one, and the streak has lasted for `at_least`.
    pub fn endless(&self, now: Mono, at_least: Duration) -> Option<Endless> {
        let lasted = Some(now.since(self.started)).filter(|lasted| *lasted >= at_least)?.as_secs();
        let loops = || self.changes.iter().filter(|(_, times)| **times >= LOOP_CHANGES);
        let (Change { kind, name, field }, times) = loops().max_by_key(|(_, times)| **times)?;
        let own = loops().filter(|(other, _)| other.kind == *kind && other.name == *name);
        let fields: Vec<_> = own.filter_map(|(other, _)| other.field.clone()).collect();
        let (text, evidence) = match field {
            Some(_) => (
                format!("the operator keeps changing {} of the {kind}", listed(&fields)),
                format!("It changed {kind} {name} {times} times in {lasted} s."),
            ),
            None => (
                format!("the operator keeps creating the {kind}"),
                format!("It created {kind} {name} {times} times in {lasted} s."),
            ),
        };
        Some(Endless { is_crash: false, text, evidence })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loop_has_many_changes_of_one_field_for_a_long_time() {
        let (start, long) = (Mono::from_nanos(0), Duration::from_secs(16));
        let found = |names: &[&str], ignored: &str, lasted| {
            let mut streak = Streak::new(start);
            let field = Some("status.at".to_owned());
            let change = |name: &&str| Change {
                kind: "Lamp".into(),
                name: (*name).into(),
                field: field.clone(),
            };
            streak.add(names.iter().map(change).collect(), &Ignored([ignored.to_owned()].into()));
            streak.endless(start.plus(lasted), long)
        };
        let Endless { text, evidence, .. } = found(&["a"; 10], "Lamp.spec", long).unwrap();
        assert_eq!(text, "the operator keeps changing status.at of the Lamp");
        assert_eq!(evidence, "It changed Lamp a 10 times in 16 s.");
        assert_eq!(found(&["a"; 10], "Lamp.status", long), None);
        assert_eq!(found(&["a"; 10], "Lamp.spec", long / 2), None);
        assert_eq!(found(&[["a"; 9], ["b"; 9]].concat(), "Lamp.spec", long), None);
    }
}
