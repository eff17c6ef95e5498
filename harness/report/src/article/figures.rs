//! Checks the article's tests against the runs, and fills in their figures.

use std::collections::BTreeSet;

use kab_verdict::number::Number;
use kab_verdict::ratio::Ratio;
use kab_verdict::results::RunResults;

use super::source::{SOURCE, SpeedGroup};
use crate::display::labels;
use crate::display::markdown::escape;
use crate::display::numbers::{ratio_with_range, rough, with_extremes};
use crate::display::prose::filled;
use crate::needs::backends::postgres_version;
use crate::needs::{Evidence, Test};
use crate::plot::{Strip, StripGroup};

/// The sentences name the scenarios' defaults, so a run with any other setting supports none of them.
const HARMLESS_SETTINGS: [&str; 3] = ["systems=", "cluster.provider=", "cluster.image="];

pub(super) struct Figures<'a> {
    runs: Vec<&'a RunResults>,
}

impl<'a> Figures<'a> {
    pub fn new(runs: &'a [RunResults]) -> Self {
        let is_harmless = |set: &String| HARMLESS_SETTINGS.iter().any(|key| set.starts_with(key));
        let has_defaults = |run: &&RunResults| run.record.scenario.set.iter().all(is_harmless);
        Self { runs: runs.iter().filter(has_defaults).collect() }
    }

    pub fn all_pass(&self, tests: &[String]) -> bool {
        tests.iter().all(|name| self.passed(name).is_some())
    }

    /// Returns `None` if a placeholder has no value, or its test does not pass.
    pub fn fill(&self, text: &str) -> Option<String> {
        filled(text, |placeholder| Some(escape(&self.value(placeholder)?)))
    }

    pub fn strips(&self, group: &SpeedGroup, tests: &[String]) -> Option<StripGroup> {
        let strip = |name: &String| {
            let number = self.number(name, Some(&group.value))?;
            let rounds = match number.rounds.is_empty() {
                true => vec![number.value],
                false => number.rounds.iter().map(|round| round.as_ref()?.value).collect(),
            };
            Some(Strip {
                name: labels::system(&self.passed(name)?.cell).to_owned(),
                median: number.value?,
                text: with_extremes(&number),
                rounds,
            })
        };
        let strips = tests.iter().map(strip).collect::<Option<_>>()?;
        Some(StripGroup { title: group.title.clone(), strips })
    }

    fn value(&self, placeholder: &str) -> Option<String> {
        match placeholder {
            "cores" => return self.cores(),
            "cpus" => return self.cpus(),
            "version" => return self.kubernetes_versions(),
            "dates" => return self.dates(),
            "postgresVersion" => {
                let benchmark = self.passed("postgres")?.run.as_ref()?;
                let run = self.runs.iter().find(|run| run.name == *benchmark)?;
                return postgres_version(run).map(str::to_owned);
            }
            _ => {}
        }
        let (tests, path) = match placeholder.split_once(':') {
            Some((tests, path)) => (tests, Some(path)),
            None => (placeholder, None),
        };
        let Some((dividend, divisor)) = tests.split_once('/') else {
            let number = self.number(tests, path)?;
            // A picture beside a headline can show another round than the median.
            return Some(if path.is_none() { with_extremes(&number) } else { rough(&number) });
        };
        let ratio = Ratio::of(&self.number(dividend, path)?, &self.number(divisor, path)?)?;
        Some(ratio_with_range(&Ratio { lowest: ratio.median, highest: ratio.median, ..ratio }))
    }

    fn cores(&self) -> Option<String> {
        let cores = || self.runs.iter().map(|run| run.record.conditions.host.cores);
        let fewest = cores().min()?;
        let most = cores().max()?;
        Some(if fewest == most { most.to_string() } else { format!("{fewest} to {most}") })
    }

    fn cpus(&self) -> Option<String> {
        let models: BTreeSet<String> =
            self.runs.iter().map(|run| labels::cpu(&run.record.conditions.host.cpu)).collect();
        (!models.is_empty()).then(|| Vec::from_iter(models).join(" or "))
    }

    fn dates(&self) -> Option<String> {
        let days = self.runs.iter().map(|run| run.record.clock.wall.strftime("%F").to_string());
        let days: BTreeSet<_> = days.collect();
        let first = days.first()?;
        let last = days.last()?;
        Some(if first == last { first.clone() } else { format!("{first} to {last}") })
    }

    fn kubernetes_versions(&self) -> Option<String> {
        let versions: BTreeSet<&str> = self
            .runs
            .iter()
            .filter_map(|run| run.record.conditions.versions.get("kubernetes"))
            .map(|version| version.trim_start_matches('v'))
            .collect();
        (!versions.is_empty()).then(|| Vec::from_iter(versions).join(" or "))
    }

    fn number(&self, test: &str, path: Option<&str>) -> Option<Number> {
        self.evidence().number(self.passed(test)?, path)
    }

    fn passed(&self, name: &str) -> Option<&'static Test> {
        SOURCE.tests.get(name).filter(|test| self.evidence().is_met(test) == Some(true))
    }

    fn evidence(&self) -> Evidence<'_> {
        Evidence { runs: &self.runs, default: "" }
    }
}
