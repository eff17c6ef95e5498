//! The format of `spec.picture`: the timeline, curve, bars or table of steps that leads a report.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::HeadlineUnit;
use super::unit::Span;

/// In `says`, the name of the cell's headline number.
pub const HEADLINE: &str = "headline";

/// In `says`, the name of the sentence of the cell's first claim, as its verdict chooses it.
pub const VERDICT: &str = "verdict";

/// The picture at the top of the report. It has one of `timeline`, `curve`, `bars` and `steps`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Picture {
    /// The workload, in a sentence that is true for every verdict. It stands below the report's verdict, and can name a
    /// value as `{parameter:NAME}`.
    pub shows: String,
    /// The conditions that a reader must know, below the picture.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// The matrix cells to compare: the panels of a timeline, the lines of a curve, the bars of a group, or the
    /// columns of a table [default: the cell of the finding].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 5))]
    pub setups: Vec<Setup>,
    /// Rows on one time axis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "TimelineForm")]
    pub timeline: Option<TimelineForm>,
    /// A measurement over a quantity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "CurveForm")]
    pub curve: Option<CurveForm>,
    /// Measurements to compare, each with a bar for each setup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 6))]
    pub bars: Vec<BarRow>,
    /// The rows of a table of steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 20))]
    pub steps: Vec<TableRow>,
}

/// A matrix cell in a picture. The picture leaves it out if it did not run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Setup {
    /// Its name in the picture.
    pub label: String,
    /// A system or a remedy [default: the system of the finding, without a remedy].
    #[serde(default, rename = "in", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub arm: Option<String>,
    /// Values of the matrix's axes.
    #[serde(default, rename = "where", skip_serializing_if = "BTreeMap::is_empty")]
    pub only: BTreeMap<String, serde_json::Value>,
    /// In a timeline, replaces its `during`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub during: Vec<String>,
    /// In a timeline or a curve, a result beside the label, with measurements, `headline` or `verdict` in braces:
    /// `{watch.relists} listed again` [default in a timeline: the headline].
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub says: String,
}

/// Rows on one time axis. Steps that a cell does not have are skipped, so a list can name those of several systems.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TimelineForm {
    /// The axis reaches from the start of the first of these steps to the end of the last [default: all steps].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub during: Vec<String>,
    /// The rows, from top to bottom.
    #[schemars(length(min = 1, max = 6))]
    pub rows: Vec<TimelineRow>,
    /// The periods to shade in red [default: all faults].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    pub shade: Vec<Period>,
    /// Other periods to name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    pub phases: Vec<Period>,
}

/// A row of a timeline. It has one of `requests`, `latency`, `p99`, `level`, `watches` and `lists`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TimelineRow {
    /// Its name; not needed if it is the only row.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// The outcomes of these steps: a mark for each request, or counts for a load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requests: Vec<String>,
    /// The response times of these steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub latency: Vec<String>,
    /// The 99th percentile of the response times of these loads, for each interval with at least 100 requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub p99: Vec<String>,
    /// A metric of the servers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Level")]
    pub level: Option<Level>,
    /// How many watchers of these `subscribe` steps have a working watch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watches: Vec<String>,
    /// The LISTs that the watchers of these steps need after a watch has ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lists: Vec<String>,
    /// Draws each of `requests` from its start to its end, with a lane for each client.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lanes: bool,
    /// Which of `requests` are red [default: those that fail].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "RequestHarm")]
    pub harm: Option<RequestHarm>,
    /// The words for `requests` without and with the harm [default: succeeded, failed].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 2, max = 2))]
    pub words: Vec<String>,
    /// The objective of `latency` or `p99`, drawn as a dashed line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub limit: Option<Span>,
}

/// A metric of the servers over time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Level {
    /// The size of etcd's file, and its quota if the size comes near it.
    EtcdSize,
    /// The memory (RSS) of the API server.
    ApiServerMemory,
    /// The CPU cores that all servers and kab use, and those of the machine.
    Cpu,
    /// The watch events that the API server sends per second.
    EventsSent,
}

/// The outcome of a request that is bad news.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum RequestHarm {
    /// It succeeds.
    Works,
    /// It fails, or its outcome is unknown.
    Fails,
    /// It is a write of a load that succeeds, but no subscriber is notified.
    Undelivered,
    /// It succeeds, but another request of its `request` step has succeeded earlier.
    Duplicate,
}

/// A named part of a timeline.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Period {
    /// What happens.
    pub label: String,
    /// It reaches from the start of the first of these steps to the end of the last.
    #[schemars(length(min = 1))]
    pub steps: Vec<String>,
    /// Shortens it to the time from the first failed request of these steps to the last.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub while_failing: bool,
}

/// A measurement over a quantity. It has one of `points`, `over` and `search`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CurveForm {
    /// The title of the horizontal axis, with its unit.
    pub x: String,
    /// The title of the vertical axis.
    pub y: String,
    /// Measurements of one cell as points.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 2, max = 20))]
    pub points: Vec<CurvePoint>,
    /// An axis of the matrix, with the headline number of each cell as a point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub over: Option<String>,
    /// A `search` step, with the latency of each probe as a point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub search: Option<String>,
    /// The objective of a latency, drawn as a dashed line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub limit: Option<Span>,
}

/// A point of a curve.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CurvePoint {
    /// Its place on the horizontal axis.
    pub at: f64,
    /// The measurement, as in claims.
    pub value: String,
}

/// A measurement that is drawn as a bar for each setup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct BarRow {
    /// What is counted or measured, in a few words.
    pub label: String,
    /// The measurement, as in claims.
    pub value: String,
    /// The total that the value is a part of. The bar then shows that share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub of: Option<String>,
    /// Unit of arithmetic that gives a duration, a size or a share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "HeadlineUnit")]
    pub unit: Option<HeadlineUnit>,
    /// The result that is bad news: `above 0` or `below 200` [default: none].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", regex(pattern = r"^(above|below) [0-9]+(\.[0-9]+)?$"))]
    pub harm: Option<String>,
}

/// A row of a table of steps. Without a `value`, it is a band that marks a turning point.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TableRow {
    /// What a client does or finds.
    pub label: String,
    /// A `request`, `load` or `sql` step, to show whether it worked; or a measurement, as in claims.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub value: Option<String>,
    /// Unit of arithmetic that gives a duration, a size or a share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "HeadlineUnit")]
    pub unit: Option<HeadlineUnit>,
    /// Another `value` for a system or a remedy, by its name.
    #[serde(default, rename = "for", skip_serializing_if = "BTreeMap::is_empty")]
    pub overrides: BTreeMap<String, String>,
    /// The result that is bad news: `works`, `fails`, `above 0`, `below 200` or `is TEXT` [default: none].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(
        with = "String",
        regex(pattern = r"^(works|fails|(above|below) [0-9]+(\.[0-9]+)?|is .+)$")
    )]
    pub harm: Option<String>,
    /// Words to show instead of values or HTTP statuses, such as `"404": deleted`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub words: BTreeMap<String, String>,
    /// Leaves out the ratio between the systems in a repeated run, because their values cannot be compared.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_ratio: bool,
}
