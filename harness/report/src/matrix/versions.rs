//! What changes from one version of Kubernetes to the next, or with another database than etcd, where a suite
//! tested several.

use kab_scenario::axis::{DATASTORE, KUBERNETES};
use kab_scenario::describe::counted;
use kab_scenario::model::Datastore;
use kab_verdict::change::{Changes, NumberChange, Trend, VerdictChange, changes};
use kab_verdict::results::RunResults;
use kab_verdict::tone::Tone;
use schemars::JsonSchema;
use serde::Serialize;

use super::outcomes::{self, Outcomes};
use crate::changes::{by, of_cell};
use crate::words::Status;

/// What a suite compares.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Compared {
    /// Versions of Kubernetes, each with the one before it.
    #[default]
    Kubernetes,
    /// Databases below the API server, each with etcd.
    Datastore,
}

impl Compared {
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

    /// Where the value is that number `at` is compared with.
    const fn before(self, at: usize) -> usize {
        match self {
            Self::Kubernetes => at - 1,
            Self::Datastore => 0,
        }
    }
}

/// Versions of Kubernetes, or databases, compared.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Versions {
    /// What they are.
    #[serde(skip)]
    pub compared: Compared,
    /// The versions, the oldest first.
    pub versions: Vec<String>,
    /// Answers and headline numbers that changed beyond noise, in the order of the versions.
    pub changes: Vec<VersionChange>,
    /// Other numbers that changed.
    pub others: Vec<VersionChange>,
    /// Scenarios in which no version changed an answer or a headline number.
    pub unchanged: Vec<String>,
    /// Every problem that was examined, with each version.
    pub problems: Vec<Outcomes>,
    /// What a request costs with each version.
    pub costs: Vec<Outcomes>,
}

/// A result that a version changed.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VersionChange {
    /// The first version with the new result.
    pub version: String,
    /// The version before it.
    pub before: String,
    /// The scenario.
    pub run: String,
    /// The system under test, and its place in the matrix.
    pub system: String,
    /// The claim, or what the number is.
    pub what: String,
    /// The old result.
    pub from: String,
    /// The new result.
    pub to: String,
    /// Whether that is better or worse.
    pub trend: Trend,
}

impl Versions {
    /// What `runs` say; none if they are all of one version.
    pub fn of(runs: &[RunResults], compared: Compared) -> Option<Self> {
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
            let before = compared.before(at);
            let Some(Changes { verdicts, numbers, .. }) =
                changes(&by_version[before], &by_version[at])
            else {
                continue;
            };
            let between = (versions[before].as_str(), versions[at].as_str());
            found.extend(verdicts.iter().map(|change| verdict(change, between)));
            // What a slower machine accounts for says nothing of the version.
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
}

impl Versions {
    /// What `version` is called: `PostgreSQL`.
    pub fn name<'v>(&self, version: &'v str) -> &'v str {
        match Datastore::called(version) {
            Some(store) if self.compared == Compared::Datastore => store.title(),
            _ => version,
        }
    }

    /// `What changes from Kubernetes 1.34 to 1.37`.
    pub fn title(&self) -> String {
        match self.compared {
            Compared::Kubernetes => format!("What changes from Kubernetes {}", self.range()),
            Compared::Datastore => "What changes with another database than etcd".to_owned(),
        }
    }

    /// What a reader wants to know.
    pub fn question(&self) -> String {
        match self.compared {
            Compared::Kubernetes => format!("{}?", self.title()),
            Compared::Datastore => {
                "Does another database below the API server solve the problems?".to_owned()
            }
        }
    }

    /// What was compared with what.
    pub fn method(&self) -> &'static str {
        match self.compared {
            Compared::Kubernetes => {
                "Each version ran once, in a new cluster, and was compared with the one before it. \
                 By default, each has the etcd that its installers choose, so etcd can be the cause \
                 of a difference."
            }
            Compared::Datastore => {
                "Each database ran once, without replicas, and was compared with etcd. The others \
                 run behind kine, with its default settings. Durability differs: by default, kab \
                 runs etcd, PostgreSQL and NATS with fsync before each acknowledgement. SQLite \
                 does not wait for the disk: this favours its speed, and a power failure can lose \
                 its last writes. A problem counts once for each row of the table."
            }
        }
    }

    /// What the columns are called that say where, what was and what is.
    pub fn heads(&self) -> [&'static str; 3] {
        match self.compared {
            Compared::Kubernetes => ["since", "before", "since then"],
            Compared::Datastore => ["with", "etcd", "instead"],
        }
    }

    /// `1.34 to 1.37`.
    fn range(&self) -> String {
        let ends = [self.versions.first(), self.versions.last()];
        ends.into_iter().flatten().cloned().collect::<Vec<_>>().join(" to ")
    }

    /// Its tables that are not empty, with their titles.
    pub fn tables(&self) -> Vec<(&'static str, &[VersionChange])> {
        let all =
            [("Answers and headline numbers", &self.changes), ("Other numbers", &self.others)];
        let all = all.map(|(title, changes)| (title, changes.as_slice()));
        all.into_iter().filter(|(_, changes)| !changes.is_empty()).collect()
    }

    /// What becomes of the problems with etcd, for each other database.
    fn fates(&self) -> String {
        let names = || self.versions.iter().map(|version| self.name(version));
        let others = || names().enumerate().skip(1);
        let count = |at: usize, before: Tone, then: Tone| {
            let tone = |of: &Outcomes, at: usize| of.found.get(at).map(|found| found.tone);
            let is_it = |of: &&Outcomes| (tone(of, 0), tone(of, at)) == (Some(before), Some(then));
            self.problems.iter().filter(is_it).count()
        };
        let stay = |at| count(at, Tone::Bad, Tone::Bad);
        let new = |at| count(at, Tone::Good, Tone::Bad);
        let open = |at| count(at, Tone::Bad, Tone::Neutral) + count(at, Tone::Good, Tone::Neutral);
        let list = |number: &dyn Fn(usize) -> usize, least: usize| {
            let some = others().filter(|(at, _)| number(*at) >= least);
            some.map(|(at, name)| format!("{} with {name}", number(at)))
                .collect::<Vec<_>>()
                .join(", ")
        };
        let solving = others().filter(|(at, _)| stay(*at) + new(*at) + open(*at) == 0);
        let solving: Vec<_> = solving.map(|(_, name)| name).collect();
        let found = match solving.is_empty() {
            true => "No other database solves all problems.".to_owned(),
            false => format!("All problems disappear with {}.", solving.join(" and ")),
        };
        let all =
            self.problems.iter().filter(|of| of.found.first().map(|of| of.tone) == Some(Tone::Bad));
        let mut said =
            format!("{found} Of {} found with etcd, these stay: {}.", all.count(), list(&stay, 0));
        for (what, number) in [("New", &new as &dyn Fn(usize) -> usize), ("Not decided", &open)] {
            let some = list(number, 1);
            if !some.is_empty() {
                said.push_str(&format!(" {what}: {some}."));
            }
        }
        said
    }

    /// Every problem, those first that not all versions have, and what a request costs.
    pub fn side_by_side(&self) -> Vec<&Outcomes> {
        let is_same = |of: &Outcomes| of.found.windows(2).all(|two| two[0].tone == two[1].tone);
        let tone = |of: &Outcomes| of.found.iter().map(|found| found.tone).min();
        let mut problems: Vec<_> = self.problems.iter().collect();
        problems.sort_by_key(|of| (is_same(of), tone(of)));
        problems.into_iter().chain(&self.costs).collect()
    }

    /// What it all comes to.
    pub fn answer(&self) -> String {
        if self.compared == Compared::Datastore {
            return self.fates();
        }
        let same =
            format!("{} without such a change", counted(self.unchanged.len() as u64, "scenario"));
        match self.changes.len() as u64 {
            0 => {
                let noun = self.compared.noun();
                format!("No {noun} changed an answer or a headline number beyond noise: {same}.")
            }
            count => {
                let results = counted(count, "answer or headline number");
                format!("{results} changed beyond noise; {same}.")
            }
        }
    }
}

impl VersionChange {
    /// How it is marked.
    pub fn status(&self) -> Status {
        Status::of(match self.trend {
            Trend::Worse => Tone::Bad,
            Trend::Better => Tone::Good,
            Trend::Changed => Tone::Neutral,
        })
    }
}

fn verdict(of: &VerdictChange, (before, version): (&str, &str)) -> VersionChange {
    VersionChange {
        run: of.run.clone(),
        system: of_cell(&of.system, &of.cell),
        what: of.statement.clone(),
        from: of.a.to_string(),
        to: of.b.to_string(),
        trend: of.trend,
        version: version.to_owned(),
        before: before.to_owned(),
    }
}

fn number(of: &NumberChange, (before, version): (&str, &str)) -> VersionChange {
    VersionChange {
        run: of.run.clone(),
        system: of_cell(&of.system, &of.cell),
        what: of.what.clone(),
        from: of.a.text.clone(),
        to: format!("{}{}", of.b.text, by(of.ratio)),
        trend: of.trend,
        version: version.to_owned(),
        before: before.to_owned(),
    }
}
