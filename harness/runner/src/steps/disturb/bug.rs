//! Describes a wrong state for the terminal and the report.

use std::time::Duration;

use kab_evidence::results::OperatorBug;

use super::case::Phase;
use super::state::{NAME, State};

/// The most differences or objects that a bug lists.
const MAX_ITEMS: usize = 10;

/// The first of `differences` becomes part of the title. `object` is the name of the life's object,
/// which the user can look up in the operator's log.
/// `case` names the tested fault (`kill-2`), and `cause` describes it. `idle` is how long the
/// operator did nothing in the wrong `state`.
pub fn bug(
    (case, cause): (&str, &str),
    differences: &[String],
    phase: Phase,
    idle: Duration,
    state: &State,
    object: &str,
) -> OperatorBug {
    let mut differences = differences.iter().cloned();
    let title = format!("{cause}: {}", differences.next().unwrap_or_default());
    let mut details = first_items(differences);
    details.push(format!(
        "Seen twice after kab {}. The second time, the operator was idle for {} s.",
        phase.action(),
        idle.as_secs_f64()
    ));
    let objects =
        state.objects().map(|one| format!("{} {}", one.kind, one.name.replace(NAME, object)));
    let objects = first_items(objects).join(", ");
    details.extend((!objects.is_empty()).then(|| format!("Objects: {objects}")));
    OperatorBug { case: case.to_owned(), title, details }
}

fn first_items(mut items: impl Iterator<Item = String>) -> Vec<String> {
    let mut first: Vec<_> = items.by_ref().take(MAX_ITEMS).collect();
    let more = items.count();
    first.extend((more > 0).then(|| format!("and {more} more")));
    first
}
