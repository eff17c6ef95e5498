//! Checks `cluster.memory`.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::diagnostic::problem::Problem;
use crate::model::unit::{Bytes, Span};
use crate::parse::tree::Node;

/// An API server without objects needs about half of this.
const MIN_LIMIT: u64 = 512 << 20;

/// What a kubelet accepts as `maxContainerRestartPeriod`.
const BACKOFFS: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(300);

pub(crate) fn problems(root: &Node) -> Vec<Problem> {
    let Some(memory) = root.at("/spec/cluster/memory").map(|found| found.node) else {
        return Vec::new();
    };
    let limit = memory.get("limit").filter(|limit| {
        limit
            .text()
            .and_then(|text| text.parse().ok())
            .is_some_and(|of: Bytes| of.get() < MIN_LIMIT)
    });
    let backoff = memory.get("maxBackoff").filter(|backoff| {
        let parsed = backoff.text().and_then(|text| text.parse().ok());
        parsed.is_some_and(|of: Span| !BACKOFFS.contains(&of.duration()))
    });
    let limit = limit.map(|limit| {
        limit.problem("an API server cannot work with this limit").help("write at least 512MiB")
    });
    let backoff = backoff.map(|backoff| {
        backoff.problem("a kubelet does not accept this backoff").help("write a time from 1s to 5m")
    });
    limit.into_iter().chain(backoff).collect()
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario};

    fn errors(memory: &str) -> String {
        load_errors(scenario(&format!(
            "systems: [naive], cluster: {{ memory: {memory} }}, steps: [{{ name: s, seed: {{ count: 1 }} }}]"
        )))
    }

    #[test]
    fn a_limit_must_let_the_server_start_and_a_backoff_must_suit_a_kubelet() {
        assert_eq!(errors("{ limit: 512MiB, maxBackoff: 1s }"), "");
        assert!(errors("{ limit: 4MiB }").contains("at least 512MiB"));
        assert!(errors("{ limit: 1GiB, maxBackoff: 100ms }").contains("from 1s to 5m"));
    }
}
