//! Decides which steps can disrupt a shared cluster, and therefore need `--allow-disruptive`.

use std::time::Duration;

use serde_json::json;

use crate::model::cost::{Cost, format_size};
use crate::model::steps::load::MAX_SAFE_RATE;
use crate::model::steps::{Step, Verb, VerbKind};
use crate::parse::tree::Node;

/// A step that writes more is disruptive: all users of a cluster share etcd's 2 GiB.
const MAX_SAFE_BYTES: u64 = 100_000_000;
const MAX_SAFE_BYTES_PER_SECOND: f64 = 1e6;

/// Returns the reason why the step can disrupt a shared cluster, if it can.
pub(crate) fn disruption(verb: VerbKind, node: &Node) -> Option<String> {
    let mut step = parsed(verb, node)?;
    // kab cannot write to the etcd of such a cluster.
    if let Verb::Seed(seed) = &mut step.verb {
        seed.bulk = false;
    }
    let Cost { bytes, expected, .. } = Cost::of_step(&step);
    let per_second = per_second(bytes, expected);
    let large = || {
        let is_large = bytes > MAX_SAFE_BYTES || per_second > MAX_SAFE_BYTES_PER_SECOND;
        is_large.then(|| format!("it writes {}", format_size(bytes)))
    };
    step.verb.disruption().or_else(large)
}

/// Requests per second of the step `verb`, if it sends them at a rate.
pub(crate) fn rate(verb: VerbKind, node: &Node) -> f64 {
    let step = parsed(verb, node).filter(|_| [VerbKind::Load, VerbKind::Request].contains(&verb));
    step.map_or(0.0, |step| {
        let Cost { requests, expected, .. } = Cost::of_step(&step);
        per_second(requests, expected)
    })
}

/// Returns `None` for an invalid step, which other checks report.
fn parsed(verb: VerbKind, node: &Node) -> Option<Step> {
    serde_json::from_value(json!({ "name": "step", verb.name(): node.to_json() })).ok()
}

// Counts are far below 2^53.
#[allow(clippy::cast_precision_loss)]
fn per_second(count: u64, expected: Duration) -> f64 {
    count as f64 / expected.as_secs_f64().max(1.0)
}

/// Returns a reason if the combined request rate of parallel steps is disruptive.
pub(crate) fn too_fast(total_rate: f64) -> Option<String> {
    (total_rate > MAX_SAFE_RATE).then(|| {
        format!("it and the steps in parallel send more than {MAX_SAFE_RATE} requests a second")
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::diagnostic::source::Source;
    use crate::parse::yaml::parse;
    use crate::testing::{load_errors, scenario};

    fn disruption_of(step: &str) -> String {
        let source: Arc<Source> = Source::new("step", step);
        let root = parse(&source).0.unwrap();
        let (verb, node) = &root.entries()[0];
        let verb = VerbKind::ALL.into_iter().find(|kind| kind.name() == verb.name).unwrap();
        disruption(verb, node).unwrap_or_default()
    }

    #[test]
    fn steps_in_parallel_are_added_up() {
        let problems = |parallel: bool| {
            let load = |name: &str| {
                format!(
                    "{{ name: {name}, parallel: {parallel}, load: {{ rate: 60/s, duration: 9s }} }}"
                )
            };
            let text = scenario(&format!(
                "systems: [naive], cluster: {{ provider: existing, context: x }}, \
                 steps: [{{ name: s, load: {{ rate: 60/s, duration: 9s }} }}, {}]",
                load("t")
            ));
            load_errors(text)
        };
        assert_eq!(problems(false), "");
        assert!(problems(true).contains("the steps in parallel send more than 100"));
    }

    #[test]
    fn high_rates_counts_and_sizes_are_disruptive() {
        for (step, why) in [
            ("load: { rate: 100/s, duration: 30s }", ""),
            ("load: { rate: 101/s, duration: 30s }", "more than 100 operations"),
            ("load: { rate: 100/s, duration: 30s, payload: { size: 1MiB } }", "writes 3145 MB"),
            ("load: { rate: 1/s, duration: 3h, payload: { size: 100kB } }", "writes 1080 MB"),
            (
                "load: { rate: 100/s, duration: 30s, payload: { size: 1MiB }, mix: { get: 1 }, keys: { of: a } }",
                "",
            ),
            (
                "load: { arrivals: { closed: { clients: 1, until: { operations: 9 } } } }",
                "not constant",
            ),
            ("seed: { count: 1000 }", ""),
            ("seed: { count: 1001 }", "more than 1000 objects"),
            ("seed: { count: 1000, payload: { size: 1MiB } }", "writes 1048 MB"),
            ("request: { path: /a, repeat: 1000 }", ""),
            ("request: { path: /a, repeat: 1001 }", "more than 1000 requests"),
            ("request: { path: /a, repeat: 501, twice: 1s }", "more than 1000 requests"),
            ("request: { path: /a, repeat: 200, rate: 200/s }", "more than 100 requests a second"),
            (
                "request: { path: /a, method: POST, body: '{filler}', filler: 1MiB, repeat: 1000 }",
                "writes 1048 MB",
            ),
            ("request: { path: /a, method: POST, body: a, as: admin }", "administrator"),
            ("request: { path: /a, as: admin }", ""),
        ] {
            let found = disruption_of(step);
            assert!(found.contains(why) && found.is_empty() == why.is_empty(), "{step}: {found}");
        }
    }
}
