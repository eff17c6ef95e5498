//! Paths of `--set` that built-in scenarios no longer have, and what they mean now.

use crate::path::Path;
use crate::source::{Place, Source};
use crate::tree::Node;

enum Now {
    /// The value belongs at this path.
    At(&'static str),
    /// These arguments add the axis again.
    Axis(&'static [&'static str]),
    /// The value only had to match that at `source`, as the value at `target` must now.
    Matches { source: &'static str, target: &'static str },
}

/// By scenario and old path.
const MOVED: [(&str, &str, Now); 7] = [
    ("workload", "steps.consumers.subscribe.count", Now::At("steps.watchers.subscribe.count")),
    (
        "crd-count-cost",
        "steps.last.apply.first",
        Now::Matches { source: "steps.many.apply.count", target: "steps.objects.request.repeat" },
    ),
    ("defrag-stall", "steps.fill3.seed.count", Now::At("steps.more.seed.count")),
    ("entity-count-cost", "steps.more.seed.count", Now::At("steps.more.copy.count")),
    (
        "no-cross-resource-order",
        "matrix.pause",
        Now::Axis(&[
            "steps.orders.subscribe.stall={after: 3s, for: 1ms}",
            "matrix.pause={path: steps.orders.subscribe.stall.for, values: [1ms, 1s]}",
        ]),
    ),
    (
        "restore-time-travel",
        "matrix.restore",
        Now::Axis(&[
            "matrix.restore={path: steps.restored.etcd, values: [restore, restoreBumped]}",
            "remedies=[]",
            "claims.0.expect={}",
            "claims.1.expect={}",
        ]),
    ),
    (
        "revision-growth",
        "matrix.interval",
        Now::Axis(&[
            "matrix.interval={path: cluster.apiserver.flags.etcd-compaction-interval, values: [5m, 5s]}",
            "remedies=[]",
            "claims.0.expect={}",
            "claims.1.expect={}",
        ]),
    ),
];

/// `sets` for the document `root` as it is now. The scenario of a stored run still has the old paths, and
/// keeps its `sets`.
pub(crate) fn current(root: &Node, sets: &[String]) -> Vec<String> {
    let name = root.get("metadata").and_then(|metadata| metadata.text_at("name"));
    let mut sets = sets.to_vec();
    for (_, old, now) in MOVED.iter().filter(|(scenario, ..)| Some(*scenario) == name) {
        let separator = if matches!(now, Now::Axis(_)) { '.' } else { '=' };
        let prefix = format!("{old}{separator}");
        let is_old = |set: &str| set.starts_with(&prefix);
        let source = Source::new("--set", *old);
        let place = |range| Place::new(&source, range);
        if !sets.iter().any(|set| is_old(set)) || Path::parse(old, place).is_in(root) {
            continue;
        }
        match now {
            Now::At(path) => {
                for set in sets.iter_mut().filter(|set| is_old(set)) {
                    set.replace_range(..old.len(), path);
                }
            }
            Now::Axis(first) => {
                sets = first.iter().map(|set| (*set).to_owned()).chain(sets).collect();
            }
            Now::Matches { source, target } => {
                sets.retain(|set| !is_old(set));
                let value = sets.iter().rev().find_map(|set| set.strip_prefix(source));
                let matching = value.map(|value| format!("{target}{value}"));
                sets.extend(matching);
            }
        }
    }
    sets
}
