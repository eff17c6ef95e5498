//! How long the published runs took. A test generates `durations.json` from them.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use kab_scenario::Loaded;
use kab_scenario::suite::{FAMILIES, Listed, NIGHTLY, list_suite};

/// By suite and run, because another suite can run the same scenario with other settings.
static SECONDS: LazyLock<BTreeMap<String, BTreeMap<String, u64>>> =
    LazyLock::new(|| serde_json::from_str(include_str!("durations.json")).unwrap_or_default());

/// Its published run compared two versions of Kubernetes, which the suite's file does not say.
const UPGRADE: &str = "upgrade";

static RUNS: LazyLock<Vec<(Listed, u64)>> = LazyLock::new(|| {
    let suites = SECONDS.iter().filter(|(suite, _)| *suite != UPGRADE);
    let runs = suites.flat_map(|(suite, seconds)| {
        let runs = list_suite(suite).unwrap_or_default().into_iter();
        runs.filter_map(|run| seconds.get(&run.name).map(|seconds| (run, *seconds)))
    });
    runs.collect()
});

/// Returns the duration of a published run of the same built-in scenario with the same settings.
pub(super) fn recorded(loaded: &Loaded) -> Option<Duration> {
    if !loaded.is_built_in() {
        return None;
    }
    let name = &loaded.scenario.metadata.name;
    let (_, seconds) =
        RUNS.iter().find(|(run, _)| run.scenario == *name && run.sets == loaded.sets)?;
    Some(Duration::from_secs(*seconds))
}

/// Returns the minutes of these runs of `suite` together, unless more than a fifth of them were never published.
pub(super) fn minutes<'a>(suite: &str, runs: impl IntoIterator<Item = &'a str>) -> Option<u64> {
    let published: &[&str] =
        if FAMILIES.contains(&suite) { &[NIGHTLY, "details"] } else { &[suite] };
    let seconds =
        |run: &str| published.iter().find_map(|suite| SECONDS.get(*suite)?.get(run).copied());
    let all: Vec<_> = runs.into_iter().map(seconds).collect();
    let known: Vec<u64> = all.iter().flatten().copied().collect();
    (!known.is_empty() && known.len() * 5 >= all.len() * 4)
        .then(|| known.iter().sum::<u64>().div_ceil(60))
}

pub(super) fn of_suite<'a>(suite: &str, runs: impl IntoIterator<Item = &'a str>) -> Option<String> {
    Some(format!(
        "With its own settings, this suite takes about {} min on two cores.",
        minutes(suite, runs)?
    ))
}
