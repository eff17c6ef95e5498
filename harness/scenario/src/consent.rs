//! What a step must have consent for in a cluster that others use.

use std::time::Duration;

use serde_json::json;

use crate::cost::{Cost, rough_size};
use crate::steps::load::MAX_SAFE_RATE;
use crate::steps::{Step, Verb};
use crate::tree::Node;

/// Bytes, also per second, that a step writes without consent: etcd stores 2 GiB for all users
/// together.
const MAX_SAFE_BYTES: u64 = 100_000_000;
const MAX_SAFE_BYTES_PER_SECOND: f64 = 1e6;

/// Why the step `verb`, written as `node`, may disruption a cluster that others use, if it may.
pub(crate) fn disruption(verb: &str, node: &Node) -> Option<String> {
    let mut step = parsed(verb, node)?;
    // kab cannot write to the etcd of such a cluster.
    if let Verb::Seed(seed) = &mut step.verb {
        seed.bulk = false;
    }
    let Cost { bytes, expected, .. } = Cost::of_step(&step);
    let per_second = per_second(bytes, expected);
    let large = || {
        let much = bytes > MAX_SAFE_BYTES || per_second > MAX_SAFE_BYTES_PER_SECOND;
        much.then(|| format!("it writes {}", rough_size(bytes)))
    };
    step.verb.disruption().or_else(large)
}

/// Requests per second of the step `verb`, if it sends them at a rate.
pub(crate) fn rate(verb: &str, node: &Node) -> f64 {
    let step = parsed(verb, node).filter(|_| ["load", "request"].contains(&verb));
    step.map_or(0.0, |step| {
        let Cost { requests, expected, .. } = Cost::of_step(&step);
        per_second(requests, expected)
    })
}

/// The step, if it is one: other problems are reported elsewhere.
fn parsed(verb: &str, node: &Node) -> Option<Step> {
    serde_json::from_value(json!({ "name": "step", verb: node.to_json() })).ok()
}

// What a step sends is far below 2^53.
#[allow(clippy::cast_precision_loss)]
fn per_second(count: u64, expected: Duration) -> f64 {
    count as f64 / expected.as_secs_f64().max(1.0)
}

/// Why steps that send `together` requests per second at the same time need consent, if they do.
pub(crate) fn too_fast(together: f64) -> Option<String> {
    (together > MAX_SAFE_RATE).then(|| {
        format!("it and the steps in parallel send more than {MAX_SAFE_RATE} requests a second")
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::source::Source;
    use crate::yaml::parse;

    fn harm_of(step: &str) -> String {
        let source: Arc<Source> = Source::new("step", step);
        let root = parse(&source).0.unwrap();
        let (verb, node) = &root.entries()[0];
        disruption(&verb.name, node).unwrap_or_default()
    }

    #[test]
    fn steps_in_parallel_are_added_up() {
        let problems = |parallel: bool| {
            let load = |name: &str| {
                format!(
                    "{{ name: {name}, parallel: {parallel}, load: {{ rate: 60/s, duration: 9s }} }}"
                )
            };
            let text = format!(
                "{{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: {{ name: a, summary: b }}, \
                 spec: {{ question: c, systems: [naive], cluster: {{ provider: existing, context: x }}, \
                 steps: [{{ name: s, load: {{ rate: 60/s, duration: 9s }} }}, {}], \
                 claims: [{{ id: d, statement: e, confirmed: run.valid, refuted: '!run.valid' }}] }} }}",
                load("t")
            );
            match crate::load_text("a.yaml", text, None, &[]) {
                Ok(_) => String::new(),
                Err(problems) => problems.render(crate::Style::Plain),
            }
        };
        assert_eq!(problems(false), "");
        assert!(problems(true).contains("the steps in parallel send more than 100"));
    }

    #[test]
    fn what_is_much_needs_consent_whatever_it_is_much_of() {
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
            let found = harm_of(step);
            assert!(found.contains(why) && found.is_empty() == why.is_empty(), "{step}: {found}");
        }
    }
}
