//! Compares the results of a suite across Kubernetes versions, or across databases below the API server. Both use
//! the same types, so a "version" here can also be a database.

use kab_scenario::axis::{DATASTORE, KUBERNETES};
use kab_scenario::describe::counted;
use kab_scenario::model::Datastore;
use kab_verdict::change::{Changes, NumberChange, Trend, VerdictChange, changes};
use kab_verdict::results::RunResults;
use kab_verdict::tone::Tone;
use serde::Serialize;

use super::outcomes::{self, OutcomeRow};
use crate::changes::{cell_label, ratio_suffix};
use crate::display::labels::Status;

/// What a suite compares.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ComparedAxis {
    /// Each version of Kubernetes is compared with the previous one.
    #[default]
    Kubernetes,
    /// Each database is compared with etcd.
    Datastore,
}

impl ComparedAxis {
    /// The axis that `--kubernetes` or `--datastore` adds.
    const fn axis(self) -> &'static str {
        match self {
            Self::Kubernetes => KUBERNETES,
            Self::Datastore => DATASTORE,
        }
    }

    const fn noun(self) -> &'static str {
        match self {
            Self::Kubernetes => "version",
            Self::Datastore => "database",
        }
    }

    /// Returns the index of the version that the version at index `at` is compared with.
    const fn baseline_index(self, at: usize) -> usize {
        match self {
            Self::Kubernetes => at - 1,
            Self::Datastore => 0,
        }
    }
}

/// The comparison of several Kubernetes versions or databases.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct VersionComparison {
    #[serde(skip)]
    pub compared: ComparedAxis,
    /// The versions, the oldest first.
    pub versions: Vec<String>,
    /// Answers and headline numbers that changed beyond noise, in the order of the versions.
    pub changes: Vec<VersionChange>,
    /// Other numbers that changed.
    pub others: Vec<VersionChange>,
    /// Scenarios in which no version changed an answer or a headline number.
    pub unchanged: Vec<String>,
    /// Every problem that was examined, with each version.
    pub problems: Vec<OutcomeRow>,
    /// What a request costs with each version.
    pub costs: Vec<OutcomeRow>,
}

/// A result that a version changed.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct VersionChange {
    /// The first version with the new result.
    pub version: String,
    /// The version before it.
    pub before: String,
    /// The scenario.
    pub run: String,
    /// The system under test and its axis values.
    pub system: String,
    /// The claim, or the name of the measurement.
    pub what: String,
    /// The old result.
    pub from: String,
    /// The new result.
    pub to: String,
    /// Whether the new result is better, worse or only different.
    pub trend: Trend,
}

impl VersionComparison {
    /// Compares the cells of `runs` along one axis. Returns `None` if the axis has fewer than two values.
    pub fn of(runs: &[RunResults], compared: ComparedAxis) -> Option<Self> {
        let axis = compared.axis();
        let mut versions: Vec<String> = runs.iter().flat_map(|run| run.values(axis)).collect();
        versions.sort();
        versions.dedup();
        if versions.len() < 2 {
            return None;
        }
        let at = |version: &String| runs.iter().map(|run| run.at(axis, version)).collect();
        let by_version: Vec<Vec<RunResults>> = versions.iter().map(at).collect();
        let (mut found, mut others) = (Vec::new(), Vec::new());
        for at in 1..versions.len() {
            let before = compared.baseline_index(at);
            let Some(Changes { verdicts, numbers, .. }) =
                changes(&by_version[before], &by_version[at])
            else {
                continue;
            };
            let between = (versions[before].as_str(), versions[at].as_str());
            found.extend(verdicts.iter().map(|change| verdict(change, between)));
            // Skip changes that a slower machine could explain.
            for change in numbers.iter().filter(|change| change.machine.is_none()) {
                let into = if change.headline { &mut found } else { &mut others };
                into.push(number(change, between));
            }
        }
        let same = |run: &&RunResults| !found.iter().any(|change| change.run == run.name);
        let unchanged = runs.iter().filter(same).map(|run| run.name.clone()).collect();
        let changes = found;
        let problems = outcomes::problems(&by_version);
        let costs = outcomes::costs(&by_version);
        Some(Self { compared, versions, changes, others, unchanged, problems, costs })
    }

    /// Returns the display name, such as `kine on PostgreSQL` for `postgres`.
    pub fn name(&self, version: &str) -> String {
        let store =
            Datastore::from_name(version).filter(|_| self.compared == ComparedAxis::Datastore);
        store.map_or_else(|| version.to_owned(), crate::display::labels::datastore)
    }

    /// Returns the section title: `What changes from Kubernetes 1.34 to 1.37`.
    pub fn title(&self) -> String {
        match self.compared {
            ComparedAxis::Kubernetes => format!("What changes from Kubernetes {}", self.range()),
            ComparedAxis::Datastore => "What changes with another database than etcd".to_owned(),
        }
    }

    /// Returns the heading of the front page.
    pub fn question(&self) -> String {
        match self.compared {
            ComparedAxis::Kubernetes => format!("{}?", self.title()),
            ComparedAxis::Datastore => {
                "Does another database below the API server solve the problems?".to_owned()
            }
        }
    }

    /// Explains the method and its limits.
    pub fn method(&self) -> &'static str {
        match self.compared {
            ComparedAxis::Kubernetes => {
                "Each version ran once, in a new cluster, and was compared with the one before it. \
                 By default, each has the etcd that its installers choose, so etcd can be the cause \
                 of a difference."
            }
            ComparedAxis::Datastore => {
                "Each database ran once, without replicas, and was compared with etcd. The others \
                 run behind kine, with its default settings. Durability differs: by default, kab \
                 runs etcd, PostgreSQL and NATS with fsync before each acknowledgement. SQLite \
                 does not wait for the disk: this favours its speed, and a power failure can lose \
                 its last writes. A problem counts once for each row of the table."
            }
        }
    }

    /// Returns the column headers for the version, the old result and the new result.
    pub fn heads(&self) -> [&'static str; 3] {
        match self.compared {
            ComparedAxis::Kubernetes => ["since", "before", "since then"],
            ComparedAxis::Datastore => ["with", "etcd", "instead"],
        }
    }

    /// `1.34 to 1.37`.
    fn range(&self) -> String {
        let ends = [self.versions.first(), self.versions.last()];
        ends.into_iter().flatten().cloned().collect::<Vec<_>>().join(" to ")
    }

    /// Returns the non-empty tables of changes, with their titles.
    pub fn tables(&self) -> Vec<(&'static str, &[VersionChange])> {
        let all =
            [("Answers and headline numbers", &self.changes), ("Other numbers", &self.others)];
        let all = all.map(|(title, changes)| (title, changes.as_slice()));
        all.into_iter().filter(|(_, changes)| !changes.is_empty()).collect()
    }

    /// Counts, for each other database, which of etcd's problems remain and which are new.
    fn datastore_answer(&self) -> String {
        let names = || self.versions.iter().map(|version| self.name(version));
        let others = || names().enumerate().skip(1);
        let count = |at: usize, before: Tone, then: Tone| {
            let tone = |row: &OutcomeRow, at: usize| row.found.get(at).map(|found| found.tone);
            let matches =
                |row: &&OutcomeRow| (tone(row, 0), tone(row, at)) == (Some(before), Some(then));
            self.problems.iter().filter(matches).count()
        };
        let remaining = |at| count(at, Tone::Bad, Tone::Bad);
        let new = |at| count(at, Tone::Good, Tone::Bad);
        let undecided =
            |at| count(at, Tone::Bad, Tone::Neutral) + count(at, Tone::Good, Tone::Neutral);
        let list = |number: &dyn Fn(usize) -> usize, least: usize| {
            let some = others().filter(|(at, _)| number(*at) >= least);
            some.map(|(at, name)| format!("{} with {name}", number(at)))
                .collect::<Vec<_>>()
                .join(", ")
        };
        let solving = others().filter(|(at, _)| remaining(*at) + new(*at) + undecided(*at) == 0);
        let solving: Vec<_> = solving.map(|(_, name)| name).collect();
        let found = match solving.is_empty() {
            true => "No other database solves all problems.".to_owned(),
            false => format!("All problems disappear with {}.", solving.join(" and ")),
        };
        let all = self
            .problems
            .iter()
            .filter(|row| row.found.first().map(|row| row.tone) == Some(Tone::Bad));
        let mut answer = format!(
            "{found} Of {} found with etcd, these stay: {}.",
            all.count(),
            list(&remaining, 0)
        );
        for (what, number) in
            [("New", &new as &dyn Fn(usize) -> usize), ("Not decided", &undecided)]
        {
            let some = list(number, 1);
            if !some.is_empty() {
                answer.push_str(&format!(" {what}: {some}."));
            }
        }
        answer
    }

    /// Returns the table rows: problems that differ between versions, then the other problems, then request costs.
    pub fn side_by_side(&self) -> Vec<&OutcomeRow> {
        let is_same = |row: &OutcomeRow| row.found.windows(2).all(|two| two[0].tone == two[1].tone);
        let tone = |row: &OutcomeRow| row.found.iter().map(|found| found.tone).min();
        let mut problems: Vec<_> = self.problems.iter().collect();
        problems.sort_by_key(|row| (is_same(row), tone(row)));
        problems.into_iter().chain(&self.costs).collect()
    }

    /// Summarizes the comparison for the top of the page.
    pub fn answer(&self) -> String {
        if self.compared == ComparedAxis::Datastore {
            return self.datastore_answer();
        }
        let same =
            format!("{} without such a change", counted(self.unchanged.len() as u64, "scenario"));
        match self.changes.len() {
            0 => {
                let noun = self.compared.noun();
                format!("No {noun} changed an answer or a headline number beyond noise: {same}.")
            }
            1 => format!("1 answer or headline number changed beyond noise; {same}."),
            count => format!("{count} answers or headline numbers changed beyond noise; {same}."),
        }
    }
}

impl VersionChange {
    /// Returns the symbol and colour of the trend.
    pub fn status(&self) -> Status {
        Status::of(match self.trend {
            Trend::Worse => Tone::Bad,
            Trend::Better => Tone::Good,
            Trend::Changed => Tone::Neutral,
        })
    }
}

fn verdict(change: &VerdictChange, (before, version): (&str, &str)) -> VersionChange {
    let [from, to] = change.texts();
    VersionChange {
        run: change.run.clone(),
        system: cell_label(&change.system, &change.cell),
        what: change.statement.clone(),
        from,
        to,
        trend: change.trend,
        version: version.to_owned(),
        before: before.to_owned(),
    }
}

fn number(change: &NumberChange, (before, version): (&str, &str)) -> VersionChange {
    VersionChange {
        run: change.run.clone(),
        system: cell_label(&change.system, &change.cell),
        what: change.what.clone(),
        from: change.a.text.clone(),
        to: format!("{}{}", change.b.text, ratio_suffix(change.ratio)),
        trend: change.trend,
        version: version.to_owned(),
        before: before.to_owned(),
    }
}
