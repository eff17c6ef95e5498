//! Ignores, with a warning, the `--set` arguments for parts that a built-in scenario has lost.

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::expand::path::Path;
use crate::parse::tree::Node;

/// Each line has a scenario and the paths that it has lost. An explanation can follow after a colon.
const REMOVED: &str = include_str!("removed.txt");

const HELP: &str = "remove the setting; `--dry-run` shows the current steps and claims";

/// Drops those of `sets` whose target is gone, and returns a warning for each target.
pub(crate) fn drop_sets(root: &Node, sets: &mut Vec<String>) -> Vec<Problem> {
    let name = root.get("metadata").and_then(|metadata| metadata.text_at("name"));
    let lines = REMOVED.lines().filter_map(|line| line.strip_prefix(name?)?.strip_prefix(' '));
    let mut warnings = Vec::new();
    for line in lines {
        let (paths, help) = line.split_once(": ").unwrap_or((line, HELP));
        for path in paths.split(' ') {
            let is_for_path = |set: &String| is_within(target(set), path);
            // A new value for a parent can have the part again.
            let is_for_parent = |set: &String| target(set) != path && is_within(path, target(set));
            if !sets.iter().any(is_for_path) || sets.iter().any(is_for_parent) {
                continue;
            }
            let source = Source::new("--set", path);
            let place = |range| Place::new(&source, range);
            if !Path::parse(path, place).is_in(root) {
                sets.retain(|set| !is_for_path(set));
                let message =
                    format!("kab ignores this setting, because `{path}` no longer exists");
                warnings.push(Problem::new(place(0..path.len()), message).help(help).warning());
            }
        }
    }
    warnings
}

fn target(set: &str) -> &str {
    set.split_once('=').map_or(set, |(path, _)| path)
}

fn is_within(path: &str, ancestor: &str) -> bool {
    path.strip_prefix(ancestor).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_setting_without_a_target_is_ignored() {
        let ignored = |sets: &[&str]| {
            let sets: Vec<_> = sets.iter().map(|set| (*set).to_owned()).collect();
            let warnings = crate::load("read-mix", &sets).ok()?.warnings;
            Some(warnings.iter().any(|warning| warning.to_string().contains("no longer exists")))
        };
        assert_eq!(ignored(&["steps.rows.seed.count=5"]), Some(true));
        assert_eq!(ignored(&["tier=quick"]), Some(false));
        assert_eq!(ignored(&["steps.rowsAgain.seed.count=5"]), None);
    }
}
