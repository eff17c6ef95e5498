//! Groups the scenarios by family, for `kab list` and for `scenarios/README.md`.
//!
//! A scenario's family is its part of `suite:nightly`, or else the first other suite that runs it.

use std::path::Path;

use kab_scenario::Entry;
use kab_scenario::suite::{FAMILIES, Listed, NIGHTLY, PREFIX, list_suite, suites};

use super::durations::minutes;

pub(super) struct Family<'a> {
    /// Its title, and the suite that runs it, with the duration of that.
    pub heading: String,
    pub members: Vec<Member<'a>>,
}

pub(super) struct Member<'a> {
    pub entry: &'a Entry,
    /// `None` if no run is published.
    pub minutes: Option<u64>,
}

/// Returns the duration of a whole suite, if it is published.
pub(super) fn suite_minutes(suite: &str) -> Option<u64> {
    minutes(suite, list_suite(suite).ok()?.iter().map(|run| run.name.as_str()))
}

/// Returns each suite with its runs, the five families and the night first.
fn all_suites(folder: &Path) -> Vec<(String, Vec<Listed>)> {
    let mut all: Vec<(String, Vec<Listed>)> = suites(folder)
        .into_iter()
        .filter_map(|name| Some((name.clone(), list_suite(&name).ok()?)))
        .collect();
    all.sort_by_key(|(name, _)| {
        FAMILIES.iter().chain(&[NIGHTLY]).position(|first| first == name).unwrap_or(usize::MAX)
    });
    all
}

pub(super) fn families<'a>(folder: &Path, entries: &'a [Entry]) -> Vec<Family<'a>> {
    let mut families: Vec<Family<'a>> = Vec::new();
    let mut add = |heading: String, duration: Option<u64>, entry: &'a Entry| {
        if families
            .iter()
            .flat_map(|family| &family.members)
            .any(|member| member.entry.name == entry.name)
        {
            return;
        }
        let member = Member { entry, minutes: duration };
        match families.iter_mut().find(|family| family.heading == heading) {
            Some(family) => family.members.push(member),
            None => families.push(Family { heading, members: vec![member] }),
        }
    };
    for (suite, runs) in &all_suites(folder) {
        let duration = minutes(suite, runs.iter().map(|run| run.name.as_str()));
        let duration = duration.map(|minutes| format!(", {minutes} min")).unwrap_or_default();
        for run in runs {
            let heading = match suite.as_str() {
                NIGHTLY => format!("{}: part of {PREFIX}{NIGHTLY}", run.part),
                family if FAMILIES.contains(&family) => {
                    format!("{}: {PREFIX}{suite}{duration}", run.part)
                }
                _ => format!("{PREFIX}{suite}{duration}"),
            };
            if let Some(entry) = entries.iter().find(|entry| entry.name == run.scenario) {
                add(heading, minutes(suite, [run.name.as_str()]), entry);
            }
        }
    }
    for entry in entries {
        add("In no suite".to_owned(), None, entry);
    }
    families
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTRODUCTION: &str = "# Scenarios\n\n\
        <!-- Generated: just regenerate -->\n\n\
        Run one with `just run-scenario NAME`, or a whole family with `just run-scenario suite:NAME`. The durations are\n\
        those of the published runs, on two cores. The folders `design*` have the manifests of\n\
        [the recommended design](../docs/design.md).\n";

    #[test]
    fn the_index_of_the_scenarios_is_up_to_date() {
        let folder = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios"));
        let (entries, mut page) = (kab_scenario::catalogue(folder), INTRODUCTION.to_owned());
        let all = all_suites(folder);
        for Family { heading, members } in families(folder, &entries) {
            page += &format!(
                "\n## {heading}\n\n| scenario | question | takes | suites |\n|---|---|---:|---|\n"
            );
            for Member { entry, minutes } in members {
                let duration = minutes.map(|minutes| format!("{minutes} min")).unwrap_or_default();
                let containing = all
                    .iter()
                    .filter(|(_, runs)| runs.iter().any(|run| run.scenario == entry.name));
                let suites = Vec::from_iter(containing.map(|(name, _)| name.as_str())).join(", ");
                let (name, summary) = (&entry.name, &entry.about.as_ref().unwrap().summary);
                page += &format!("| [{name}]({name}.yaml) | {summary} | {duration} | {suites} |\n");
            }
        }
        assert_eq!(page.matches(".yaml)").count(), entries.len());
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(folder.join("README.md"), &page).unwrap();
        }
        assert!(
            std::fs::read_to_string(folder.join("README.md")).unwrap() == page,
            "run `just regenerate`"
        );
    }
}
