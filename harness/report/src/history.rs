//! The output of `kab history`: the headline number of each scenario over a series of suite runs, as HTML or JSON.

use std::collections::BTreeMap;

use askama::Template;
use kab_evidence::suite::SuiteRecord;
use kab_verdict::number::{Number, Unit};
use kab_verdict::results::RunResults;
use kab_verdict::tone::Tone;
use serde::{Deserialize, Serialize};

use crate::display::html::render;
use crate::display::labels::{self, Status};
use crate::ordered;
use crate::plot::{Curve, CurveLine, Drawing, Point};

/// Keeps the page below 1 MB, at up to 250 bytes per point.
const MAX_POINTS: usize = 3_200;

/// Past suites, and the headline number of each of their scenarios.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct History {
    /// The suites, the oldest first.
    pub suites: Vec<PastSuite>,
    pub scenarios: Vec<Scenario>,
}

/// One run of a suite.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PastSuite {
    pub began: jiff::Timestamp,
    pub folder: String,
    pub suite: String,
    /// Version of the kab that ran it.
    pub kab_version: String,
    /// The version of each tested component.
    pub versions: BTreeMap<String, String>,
}

/// The headline number of one scenario.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Scenario {
    pub name: String,
    /// The name of the headline number.
    pub what: String,
    pub unit: Unit,
    /// One series for each matrix cell.
    pub series: Vec<Series>,
}

/// The number of one matrix cell over time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Series {
    pub system: String,
    pub cell: String,
    /// One for each suite that has it.
    pub points: Vec<PastNumber>,
}

/// The number in one suite.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PastNumber {
    /// An index into [`History::suites`].
    pub suite: usize,
    /// Whether that run found the problem.
    pub tone: Tone,
    #[serde(flatten)]
    pub number: Number,
}

impl History {
    /// Appends a suite. Suites must be added in chronological order.
    pub fn add(&mut self, folder: String, record: &SuiteRecord, runs: &[RunResults]) {
        let suite = self.suites.len();
        let mut versions = BTreeMap::new();
        for run in runs {
            versions.extend(run.record.conditions.versions.clone());
            let Some(headline) = &run.headline else { continue };
            for found in run.headline_numbers() {
                let unit = found.number.unit;
                let scenario = self.scenario(&run.name, &headline.what, unit);
                let point = PastNumber { suite, tone: found.tone, number: found.number };
                scenario.series(&found.cell.system, &found.cell.cell).points.push(point);
            }
        }
        self.suites.push(PastSuite {
            began: record.began.wall,
            folder,
            suite: record.suite.clone(),
            kab_version: record.kab_version.clone(),
            versions,
        });
    }

    /// Removes the suites that began at `time` or later.
    pub fn truncate(&mut self, time: jiff::Timestamp) {
        let count = self.suites.iter().take_while(|suite| suite.began < time).count();
        self.suites.truncate(count);
        for scenario in &mut self.scenarios {
            scenario
                .series
                .iter_mut()
                .for_each(|series| series.points.retain(|point| point.suite < count));
            scenario.series.retain(|series| !series.points.is_empty());
        }
        self.scenarios.retain(|scenario| !scenario.series.is_empty());
    }

    /// Finds or inserts a scenario. A headline with a different unit gets a separate entry.
    fn scenario(&mut self, name: &str, what: &str, unit: Unit) -> &mut Scenario {
        let same = |known: &Scenario| known.name == name && known.unit == unit;
        let at = self.scenarios.iter().position(same).unwrap_or_else(|| {
            let (name, what) = (name.to_owned(), what.to_owned());
            self.scenarios.push(Scenario { name, what, unit, series: Vec::new() });
            self.scenarios.len() - 1
        });
        let found = &mut self.scenarios[at];
        // The latest wording wins.
        what.clone_into(&mut found.what);
        found
    }

    /// Renders the page. Omits the oldest suites if there are too many points.
    pub fn html(&self) -> Result<String, askama::Error> {
        let series = self
            .scenarios
            .iter()
            .map(|scenario| scenario.charted_series().len())
            .sum::<usize>()
            .max(1);
        let first = self.suites.len().saturating_sub((MAX_POINTS / series).max(2));
        let figures = self.scenarios.iter().filter_map(|scenario| self.figure(scenario, first));
        render(&Page {
            suites: &self.suites[first..],
            older: first,
            figures: figures.collect(),
            style: include_str!("../templates/style.css"),
            rendered_by: env!("CARGO_PKG_VERSION"),
        })
    }

    /// Charts `scenario` from the suite at index `first` on. Returns `None` if those suites have no value for it.
    fn figure(&self, scenario: &Scenario, first: usize) -> Option<Figure> {
        let suites = &self.suites[first..];
        let charted_series = scenario.charted_series();
        let lines: Vec<_> = charted_series
            .iter()
            .map(|series| {
                let mut points: Vec<_> =
                    (0..suites.len()).map(|at| Point::new(at as f64, None)).collect();
                for past in series.points.iter().filter(|past| past.suite >= first) {
                    let point = &mut points[past.suite - first];
                    *point = Point {
                        is_problem: past.tone == Tone::Bad,
                        ..Point::new(point.at, past.number.value)
                    };
                }
                CurveLine {
                    name: labels::system(&series.system).to_owned(),
                    tone: None,
                    result: None,
                    points,
                }
            })
            .collect();
        if lines.iter().flat_map(|line| &line.points).all(|point| point.value.is_none()) {
            return None;
        }
        let latest = |series: &&Series| {
            let past = series.points.last()?;
            let system = labels::system(&series.system).to_owned();
            Some(Latest { system, status: Status::of(past.tone), number: past.number.text.clone() })
        };
        let what = scenario.what.replace('`', "");
        let curves = Curve {
            over: "suite started (UTC)".to_owned(),
            names: suites.iter().map(PastSuite::label).collect(),
            what: match scenario.unit {
                Unit::Seconds => "time",
                Unit::Bytes => "size",
                Unit::Number => "",
            }
            .to_owned(),
            unit: scenario.unit,
            limit: None,
            lines,
        };
        Some(Figure {
            name: scenario.name.clone(),
            what: kab_verdict::axes::sentence(&what),
            drawing: curves.draw(380),
            latest: charted_series.iter().filter_map(latest).collect(),
        })
    }
}

impl PastSuite {
    /// Formats the start time for a chart axis.
    fn label(&self) -> String {
        self.began.strftime("%m-%d %H:%M").to_string()
    }

    /// Formats the start time with the year.
    fn start(&self) -> String {
        self.began.strftime("%Y-%m-%d %H:%M").to_string()
    }

    /// Lists the tested versions.
    fn tested(&self) -> String {
        labels::versions(&self.versions)
    }
}

impl Scenario {
    fn series(&mut self, system: &str, cell: &str) -> &mut Series {
        let same = |known: &Series| known.system == system && known.cell == cell;
        let at = self.series.iter().position(same).unwrap_or_else(|| {
            let (system, cell) = (system.to_owned(), cell.to_owned());
            self.series.push(Series { system, cell, points: Vec::new() });
            self.series.len() - 1
        });
        &mut self.series[at]
    }

    /// Picks one series per system: the first matrix cell in which the latest suite found the problem, or else the
    /// last cell, which is the most demanding.
    fn charted_series(&self) -> Vec<&Series> {
        let latest = self.series.iter().filter_map(|cell| Some(cell.points.last()?.suite)).max();
        let tone = |cell: &Series| {
            let past = cell.points.last().filter(|past| Some(past.suite) == latest);
            past.map(|past| past.tone)
        };
        let systems = ordered::unique(self.series.iter().map(|series| series.system.as_str()));
        let of_system = |system: &str| {
            let all = || self.series.iter().filter(|cell| cell.system == system);
            let bad = all().find(|cell| tone(cell) == Some(Tone::Bad));
            bad.or_else(|| all().rfind(|cell| tone(cell).is_some())).or_else(|| all().next_back())
        };
        systems.into_iter().filter_map(of_system).collect()
    }
}

#[derive(Template)]
#[template(path = "history.html")]
struct Page<'a> {
    suites: &'a [PastSuite],
    /// The number of omitted suites.
    older: usize,
    figures: Vec<Figure>,
    style: &'static str,
    rendered_by: &'static str,
}

struct Figure {
    name: String,
    what: String,
    drawing: Drawing,
    latest: Vec<Latest>,
}

/// The latest number of one system.
struct Latest {
    system: String,
    status: Status,
    number: String,
}
