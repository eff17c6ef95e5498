//! `report.json`: the verdicts and all measurements of a run, for other programs.

use std::borrow::Cow;

use kab_evidence::event::Event;
use kab_evidence::record::{RunRecord, SchemaVersion};
use kab_scenario::model::{Claim, System};
use kab_verdict::risk::Risk;
use kab_verdict::side_by_side::SideBySide;
use kab_verdict::threshold::Threshold;
use kab_verdict::{CellMeasurements, Evaluation};
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use crate::picture::Picture;
use crate::rounds::{self, RepeatedNumber};

/// The version of [`Document`]'s format that this build of kab writes.
pub const REPORT_VERSION: SchemaVersion = SchemaVersion(1);

/// `report.json`: the run record as evaluated for this report, and all measurements.
/// Durations are in nanoseconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Document<'a> {
    /// Format of this file.
    pub schema_version: SchemaVersion,
    /// Version of the kab that evaluated the run and wrote this file.
    pub rendered_by: Cow<'a, str>,
    /// The run record, with verdicts.
    pub record: Cow<'a, RunRecord>,
    /// What was measured in each cell, in the order of the record.
    pub measurements: Cow<'a, [CellMeasurements]>,
    /// Comparison of the systems by step; none if there is only one system.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub side_by_side: Cow<'a, [SideBySide]>,
    /// Result for the risk that the scenario tests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risk: Option<Cow<'a, Risk>>,
    /// The highest values that work, if kab searched them.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub thresholds: Cow<'a, [Threshold]>,
    /// The points of the picture at the top of the report. They are derived from `measurements`, and their format may change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "serde_json::Value")]
    pub picture: Option<serde_json::Value>,
    /// The main numbers of a repeated run. `measurements` has only those of the round that the record names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repeated: Vec<RepeatedNumber>,
    /// The claims that were evaluated.
    pub claims: Cow<'a, [Claim]>,
    /// Events of the run, such as process starts, faults and warnings.
    pub events: Cow<'a, [Event]>,
    /// Caveats about the evaluation.
    pub notes: Cow<'a, [String]>,
}

/// The JSON schema of [`Document`].
pub fn schema() -> Schema {
    let mut generator = SchemaSettings::draft2020_12().into_generator();
    // schemars refers to the type of a map's keys without defining it.
    generator.subschema_for::<System>();
    generator.into_root_schema_for::<Document<'static>>()
}

/// Renders `report.json`.
pub fn json(evaluation: &Evaluation) -> Result<String, serde_json::Error> {
    let document = Document {
        schema_version: REPORT_VERSION,
        rendered_by: env!("CARGO_PKG_VERSION").into(),
        record: Cow::Borrowed(&evaluation.record),
        measurements: Cow::Borrowed(&evaluation.cells),
        side_by_side: Cow::Borrowed(&evaluation.side_by_side),
        risk: evaluation.risk.as_ref().map(Cow::Borrowed),
        thresholds: Cow::Borrowed(&evaluation.thresholds),
        picture: Picture::of(evaluation).map(serde_json::to_value).transpose()?,
        repeated: rounds::numbers(evaluation),
        claims: Cow::Borrowed(&evaluation.claims),
        events: Cow::Borrowed(&evaluation.events),
        notes: Cow::Borrowed(&evaluation.notes),
    };
    serde_json::to_string_pretty(&document).map(|text| text + "\n")
}
