//! The one table of old names. Stored scenarios can have them, and the files of a run still use them. Everything
//! else has the names of the manual.

use crate::parse::tree::{Data, Node};

struct Renamed {
    /// Path in the document; `*` matches any key or item.
    place: &'static [&'static str],
    old: &'static str,
    new: &'static str,
}

const STEP: &[&str] = &["spec", "steps", "*"];
const FAULT: &[&str] = &["spec", "steps", "*", "fault"];
const STATE: &[&str] = &["spec", "steps", "*", "fault", "node", "becomes"];

const KEYS: [Renamed; 6] = [
    Renamed { place: &["spec"], old: "mayDie", new: "toleratedExits" },
    Renamed { place: &["spec", "cluster"], old: "consent", new: "allowDisruptive" },
    Renamed { place: STEP, old: "attempt", new: "request" },
    Renamed { place: STEP, old: "canary", new: "scanFiles" },
    Renamed { place: FAULT, old: "stop", new: "pause" },
    Renamed { place: FAULT, old: "continue", new: "resume" },
];

const VALUES: [Renamed; 2] = [
    Renamed { place: STATE, old: "well", new: "healthy" },
    Renamed { place: STATE, old: "cut", new: "isolated" },
];

/// The old and the new end of a measurement's path.
const MEASUREMENTS: [(&str, &str); 5] = [
    ("ops.missed", "ops.dropped"),
    ("capacity.held", "capacity.passed"),
    ("capacity.broke", "capacity.failed"),
    ("host.foreignCores", "host.backgroundCores"),
    ("away", "disconnected"),
];

/// The keys of `cluster` that a fault can use in place of the process's name.
const PROCESSES: [(&str, &str); 2] =
    [("apiserver", "kube-apiserver"), ("controllerManager", "kube-controller-manager")];

/// Translates a name in scenarios to the name in kab's JSON output.
pub fn recorded(new: &str) -> &str {
    KEYS.iter().chain(&VALUES).find(|renamed| renamed.new == new).map_or(new, |found| found.old)
}

/// Translates a name in kab's JSON output to the name in scenarios.
pub fn current(recorded: &str) -> &str {
    let mut all = KEYS.iter().chain(&VALUES);
    all.find(|renamed| renamed.old == recorded).map_or(recorded, |found| found.new)
}

/// Returns the path of a measurement with its current name.
pub fn current_path(path: &str) -> String {
    MEASUREMENTS
        .iter()
        .find_map(|(old, new)| with_end(path, old, new))
        .unwrap_or_else(|| path.to_owned())
}

/// Returns the path of a measurement with its name in the files of a run.
pub fn recorded_path(path: &str) -> String {
    MEASUREMENTS
        .iter()
        .find_map(|(old, new)| with_end(path, new, old))
        .unwrap_or_else(|| path.to_owned())
}

fn with_end(path: &str, end: &str, replacement: &str) -> Option<String> {
    let start = path.strip_suffix(end)?;
    (start.is_empty() || start.ends_with('.')).then(|| format!("{start}{replacement}"))
}

/// Replaces all old names in `root`.
pub(crate) fn normalize(root: &mut Node) {
    for renamed in &KEYS {
        visit(root, renamed.place, &mut |node| {
            let Data::Map(entries) = &mut node.data else { return };
            // If both names are present, the schema check reports the old one.
            if entries.iter().all(|(key, _)| key.name != renamed.new) {
                let old = entries.iter_mut().find(|(key, _)| key.name == renamed.old);
                old.into_iter().for_each(|(key, _)| renamed.new.clone_into(&mut key.name));
            }
        });
    }
    for renamed in &VALUES {
        visit(root, renamed.place, &mut |node| {
            if node.text() == Some(renamed.old) {
                node.data = Data::String(renamed.new.to_owned());
            }
        });
    }
    visit(root, &[FAULT, &["*"]].concat(), &mut |node| {
        if let Some((_, process)) = PROCESSES.iter().find(|(key, _)| node.text() == Some(key)) {
            node.data = Data::String((*process).to_owned());
        }
    });
}

/// Returns the current name of the key `name` under `parent`, a path in `spec`.
pub(crate) fn key<'a>(parent: &[&str], name: &'a str) -> &'a str {
    let here = |place: &[&str]| {
        place.len() == parent.len() + 1
            && place[1..].iter().zip(parent).all(|(wanted, is)| *wanted == "*" || wanted == is)
    };
    let found = KEYS.iter().find(|renamed| renamed.old == name && here(renamed.place));
    found.map_or(name, |renamed| renamed.new)
}

/// Calls `change` on every node that matches `place`.
fn visit(node: &mut Node, place: &[&str], change: &mut dyn FnMut(&mut Node)) {
    let Some((part, rest)) = place.split_first() else { return change(node) };
    match &mut node.data {
        Data::List(items) if *part == "*" => {
            items.iter_mut().for_each(|item| visit(item, rest, change));
        }
        Data::Map(entries) => {
            let entries = entries.iter_mut().filter(|(key, _)| *part == "*" || key.name == *part);
            entries.for_each(|(_, value)| visit(value, rest, change));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_renamed_where_the_format_has_the_name_and_nowhere_else() {
        assert_eq!(key(&["steps", "ask"], "attempt"), "request");
        assert_eq!(key(&["steps", "3", "fault"], "stop"), "pause");
        assert_eq!(key(&[], "mayDie"), "toleratedExits");
        // A step of that name, and a field of an object in a template.
        assert_eq!(key(&["steps"], "attempt"), "attempt");
        assert_eq!(key(&["entity", "template", "spec"], "attempt"), "attempt");
    }

    #[test]
    fn only_whole_parts_of_a_measurement_are_translated() {
        assert_eq!(current_path("write.ops.missed"), "write.ops.dropped");
        assert_eq!(recorded_path("capacity.failed"), "capacity.broke");
        for other in ["write.ops.failed", "write.stops.missed", "missed.ops.ok"] {
            assert_eq!([current_path(other), recorded_path(other)], [other; 2]);
        }
    }

    #[test]
    fn files_keep_the_names_that_they_had() {
        for renamed in KEYS.iter().chain(&VALUES) {
            assert_eq!(recorded(renamed.new), renamed.old);
            assert_eq!(current(renamed.old), renamed.new);
        }
        assert_eq!((recorded("load"), current("load")), ("load", "load"));
    }
}
