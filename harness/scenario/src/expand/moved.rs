//! Translates the `--set` paths of stored runs. Up to 0.3.0, kab accepted these former paths of built-in scenarios, and
//! a run stored them as they were typed. The list is complete, because new runs get no translation.

use crate::diagnostic::source::{Place, Source};
use crate::expand::path::{self, Path};
use crate::parse::tree::Node;

enum Replacement {
    /// The field moved to this path.
    At(&'static str),
    /// The axis was removed; these arguments add it again.
    Axis(&'static [&'static str]),
    /// The field was removed. Its value had to equal that of `source`, which is now copied to
    /// `target`.
    Matches { source: &'static str, target: &'static str },
    /// The axis had more values, with these names.
    Names(&'static [&'static str]),
}

/// Scenario name, old path, and replacement.
const MOVED: [(&str, &str, Replacement); 10] = [
    ("threshold-list", "matrix.cores.values", Replacement::Names(&["one", "all"])),
    ("threshold-watchers", "matrix.cores.values", Replacement::Names(&["one", "all"])),
    ("threshold-writes", "matrix.cores.values", Replacement::Names(&["one", "all"])),
    (
        "workload",
        "steps.consumers.subscribe.count",
        Replacement::At("steps.watchers.subscribe.count"),
    ),
    (
        "crd-count-cost",
        "steps.last.apply.first",
        Replacement::Matches {
            source: "steps.many.apply.count",
            target: "steps.objects.request.repeat",
        },
    ),
    ("defrag-stall", "steps.fill3.seed.count", Replacement::At("steps.more.seed.count")),
    ("entity-count-cost", "steps.more.seed.count", Replacement::At("steps.more.copy.count")),
    (
        "no-cross-resource-order",
        "matrix.pause",
        Replacement::Axis(&[
            "steps.orders.subscribe.stall={after: 3s, for: 1ms}",
            "matrix.pause={path: steps.orders.subscribe.stall.for, values: [1ms, 1s]}",
        ]),
    ),
    (
        "restore-time-travel",
        "matrix.restore",
        Replacement::Axis(&[
            "matrix.restore={path: steps.restored.etcd, values: [restore, restoreBumped]}",
            "remedies=[]",
            "claims.0.expect={}",
            "claims.1.expect={}",
        ]),
    ),
    (
        "revision-growth",
        "matrix.interval",
        Replacement::Axis(&[
            "matrix.interval={path: cluster.apiserver.flags.etcd-compaction-interval, values: [5m, 5s]}",
            "remedies=[]",
            "claims.0.expect={}",
            "claims.1.expect={}",
        ]),
    ),
];

/// Translates old paths in `sets`. Leaves them unchanged if `root` is so old that it still has them.
pub(crate) fn translate(root: &Node, sets: &[String]) -> Vec<String> {
    let name = root.get("metadata").and_then(|metadata| metadata.text_at("name"));
    let mut sets = sets.to_vec();
    for (_, old, replacement) in MOVED.iter().filter(|(scenario, ..)| Some(*scenario) == name) {
        let separator = if matches!(replacement, Replacement::Axis(_)) { '.' } else { '=' };
        let prefix = format!("{old}{separator}");
        let is_old = |set: &str| set.starts_with(&prefix);
        let source = Source::new("--set", *old);
        let place = |range| Place::new(&source, range);
        let is_current =
            || !matches!(replacement, Replacement::Names(_)) && Path::parse(old, place).is_in(root);
        if !sets.iter().any(|set| is_old(set)) || is_current() {
            continue;
        }
        match replacement {
            Replacement::At(path) => {
                for set in sets.iter_mut().filter(|set| is_old(set)) {
                    set.replace_range(..old.len(), path);
                }
            }
            Replacement::Axis(first) => {
                sets = first.iter().map(|set| (*set).to_owned()).chain(sets).collect();
            }
            Replacement::Names(names) => {
                let last =
                    sets.iter().rfind(|set| is_old(set)).and_then(|set| path::parse(set).ok());
                if last.is_some_and(|(_, values)| values.items().len() == names.len()) {
                    sets.insert(
                        0,
                        format!("{}=[{}]", old.replace(".values", ".names"), names.join(", ")),
                    );
                }
            }
            Replacement::Matches { source, target } => {
                sets.retain(|set| !is_old(set));
                let value = sets.iter().rev().find_map(|set| set.strip_prefix(source));
                let matching = value.map(|value| format!("{target}{value}"));
                sets.extend(matching);
            }
        }
    }
    sets
}
