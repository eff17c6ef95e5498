//! Describes a wrong state for the terminal and the report.

use std::time::Duration;

use kab_evidence::results::OperatorBug;

use super::state::{NAME, State};

/// The most differences or objects that a bug lists.
const MAX_ITEMS: usize = 10;

/// The first of `differences` becomes part of the title. `object` is the name of the life's object,
/// which the user can look up in the operator's log.
/// `case` names the tested fault (`kill-2`), and `cause` describes it. `seen` says when and for how
/// long the `state` was wrong.
pub fn bug(
    (case, cause): (&str, &str),
    differences: &[String],
    seen: String,
    state: &State,
    object: &str,
) -> OperatorBug {
    let mut differences = differences.iter().cloned();
    let title = format!("{cause}: {}", differences.next().unwrap_or_default());
    let mut details = first_items(differences);
    details.push(seen);
    let objects =
        state.objects().map(|one| format!("{} {}", one.kind, one.name.replace(NAME, object)));
    let objects = first_items(objects).join(", ");
    details.extend((!objects.is_empty()).then(|| format!("Objects: {objects}")));
    OperatorBug { case: case.to_owned(), title, details }
}

/// `action` is what kab did last, and `idle` is how long the operator did nothing in `state`.
pub fn seen_twice(action: &str, idle: Duration, state: &State) -> String {
    match &state.endless {
        Some(endless) => format!("Seen twice after kab {action}. {}", endless.evidence),
        None => format!(
            "Seen twice after kab {action}. The second time, the operator was idle for {} s.",
            idle.as_secs_f64()
        ),
    }
}

fn first_items(mut items: impl Iterator<Item = String>) -> Vec<String> {
    let mut first: Vec<_> = items.by_ref().take(MAX_ITEMS).collect();
    let more = items.count();
    first.extend((more > 0).then(|| format!("and {more} more")));
    first
}
