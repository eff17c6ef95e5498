//! Notices during a wait that the operator will not finish: it keeps writing, or keeps exiting.
//!
//! A state does not show that, because it has no times, and a write of only a time leaves it as it is.

use std::collections::BTreeMap;
use std::time::Duration;

use kab_evidence::clock::Mono;

use super::compare::{Difference, Ignored};
use super::state::Endless;
use super::traffic::Change;
use crate::steps::changed_fields::listed;

/// Changes of one field, without a pause, that make a loop.
const LOOP_CHANGES: usize = 10;

/// Exits without any progress that make a crash loop. Fewer are a valid reaction to errors.
pub const LOOP_EXITS: usize = 3;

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

/// The times of the operator's changes since its last pause.
#[derive(Default)]
pub struct Streak(BTreeMap<Change, Vec<Mono>>);

impl Streak {
    /// Returns false if all of `changes` are `ignored`.
    pub fn add(&mut self, changes: Vec<Change>, now: Mono, ignored: &Ignored) -> bool {
        let mut counts = false;
        for change in changes {
            let field = change.field.as_deref().unwrap_or_default();
            if !ignored.covers(&format!("{}.{field}", change.kind)) {
                self.0.entry(change).or_default().push(now);
                counts = true;
            }
        }
        counts
    }

    /// Returns a loop that has lasted for `at_least`.
    pub fn endless(&self, at_least: Duration) -> Option<Endless> {
        let loops = || {
            self.0.iter().filter_map(move |(change, times)| {
                let lasted = times.last()?.since(*times.first()?);
                let is_loop = times.len() >= LOOP_CHANGES && lasted >= at_least;
                is_loop.then_some((change, times.len(), lasted.as_secs()))
            })
        };
        let (Change { kind, name, field }, times, lasted) = loops().max_by_key(|one| one.1)?;
        let own = loops().filter(|(other, ..)| other.kind == *kind && other.name == *name);
        let fields: Vec<_> = own.filter_map(|(other, ..)| other.field.clone()).collect();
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
        // Each letter is a change of the object with this name, two seconds after the last.
        let found = |names: &str, ignored: &str, at_least| {
            let mut streak = Streak::default();
            for (name, index) in names.chars().zip(0..) {
                let field = Some("status.at".to_owned());
                let change = Change { kind: "Lamp".into(), name: name.into(), field };
                let now = Mono::from_nanos(0).plus(Duration::from_secs(2 * index));
                streak.add(vec![change], now, &Ignored([ignored.to_owned()].into()));
            }
            streak.endless(Duration::from_secs(at_least))
        };
        let Endless { text, evidence, .. } = found("aaaaaaaaaa", "Lamp.spec", 16).unwrap();
        assert_eq!(text, "the operator keeps changing status.at of the Lamp");
        assert_eq!(evidence, "It changed Lamp a 10 times in 18 s.");
        assert_eq!(found("aaaaaaaaaa", "Lamp.status", 16), None);
        assert_eq!(found("aaaaaaaaaabbb", "Lamp.spec", 20), None);
        assert_eq!(found("ababababababababab", "Lamp.spec", 16), None);
    }
}
