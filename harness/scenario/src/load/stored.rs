//! Loads the scenario of a stored run, with its `--set` arguments as they were typed.

use super::read::{self, Written};
use super::{Loaded, accept, check, sha256};
use crate::diagnostic::problem::Problems;
use crate::expand::{moved, path};

/// Loads the scenario of a stored run. If `text` still has the `recorded` SHA-256, the kab that ran it
/// has accepted it, and today's checks do not apply: a stricter one must not cost the run its verdicts.
///
/// # Errors
/// If `text` cannot be read as a scenario, or has changed and is invalid.
pub fn load_stored(text: String, sets: &[String], recorded: &str) -> Result<Loaded, Problems> {
    let has_run = sha256(&text) == recorded;
    let written = read::parse("scenario.yaml", text, None, sets)?;
    let load = |applied: &[String]| {
        if has_run {
            accept(written.clone(), applied, sets)
        } else {
            check(written.clone(), applied, sets, None)
        }
    };
    let translated = moved::translate(&written.root, sets);
    load(&translated).or_else(|_| load(&without_dead_paths(&written, &translated)))
}

/// Up to 0.3.0, kab ignored the `--set` arguments for the parts that a built-in scenario had lost.
///
/// A path that the file lacks can also name a field with a default, or a new axis. So a part counts as lost only
/// if its arguments make the scenario unreadable.
fn without_dead_paths(written: &Written, sets: &[String]) -> Vec<String> {
    let missing_part = |set: &String| path::parse(set).ok()?.0.first_missing(&written.root);
    let parts: Vec<_> = sets.iter().map(missing_part).collect();
    let without = |excluded: &[&String]| -> Vec<String> {
        let is_kept =
            |part: &Option<String>| part.as_ref().is_none_or(|part| !excluded.contains(&part));
        sets.iter()
            .zip(&parts)
            .filter(|(_, part)| is_kept(part))
            .map(|(set, _)| set.clone())
            .collect()
    };
    let mut dead: Vec<_> = parts.iter().flatten().collect();
    for part in parts.iter().flatten() {
        let others: Vec<_> = dead.iter().copied().filter(|other| *other != part).collect();
        if accept(written.clone(), &without(&others), sets).is_ok() {
            dead = others;
        }
    }
    without(&dead)
}
