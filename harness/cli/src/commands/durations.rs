//! How long the published runs took. A test generates `durations.json` from them.

use std::collections::BTreeMap;
use std::sync::LazyLock;

static SECONDS: LazyLock<BTreeMap<String, u64>> =
    LazyLock::new(|| serde_json::from_str(include_str!("durations.json")).unwrap_or_default());

/// Returns the minutes of these runs together, unless more than a fifth of them were never published.
pub(super) fn minutes<'a>(runs: impl IntoIterator<Item = &'a str>) -> Option<u64> {
    let all: Vec<_> = runs.into_iter().map(|name| SECONDS.get(name)).collect();
    let known: Vec<u64> = all.iter().flatten().copied().copied().collect();
    (!known.is_empty() && known.len() * 5 >= all.len() * 4)
        .then(|| known.iter().sum::<u64>().div_ceil(60))
}

pub(super) fn of_suite<'a>(runs: impl IntoIterator<Item = &'a str>) -> Option<String> {
    Some(format!(
        "With their own settings, these scenarios take about {} min on two cores. With --provider kind, expect two to three times as long.",
        minutes(runs)?
    ))
}
