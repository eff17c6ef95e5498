//! The result of `kab calibrate`, which checks kab's measurements against a test server with known
//! behaviour. Runs embed the latest result, so that reports can cite it.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::host::HostRecord;

/// The result of `kab calibrate`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Calibration {
    /// Version of the kab that was calibrated.
    pub kab_version: String,
    /// Whether that kab was an optimised build. A debug build is slower.
    pub optimised: bool,
    /// When the calibration ran, in UTC.
    #[schemars(with = "String")]
    pub at: jiff::Timestamp,
    /// Whether this was a quick calibration.
    pub quick: bool,
    /// The machine.
    pub host: HostRecord,
    /// One finding for each checked property.
    pub findings: Vec<Finding>,
    /// The highest load that kab sustained; none if it was not measured, or kab
    /// sustained none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceiling: Option<Ceiling>,
}

/// The result of checking one property of kab's measurements.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// The name of the property.
    pub property: String,
    /// The setup: the script of the test server, and the load.
    pub set: String,
    /// The expected measurement.
    pub truth: String,
    /// The actual measurement.
    pub observed: String,
    /// The allowed difference, and the reason for it.
    pub tolerance: String,
    /// The result of the check.
    pub status: Status,
    /// Why the check did not pass; empty if it passed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub because: Vec<String>,
}

/// The result of a calibration check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Status {
    /// The measurement is within the tolerance.
    Pass,
    /// The measurement is outside the tolerance.
    Fail,
    /// The machine was too slow or too busy for a reliable result.
    Invalid,
}

/// The highest load that kab can send on schedule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Ceiling {
    /// The highest tested rate at which send delay and achieved rate were within their
    /// limits, in operations per second.
    pub per_second: f64,
    /// The lowest higher rate that exceeded these limits; none if all tested rates passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_kept: Option<f64>,
    /// Operations per second of kab's own CPU time, at `per_second`.
    pub per_core_second: f64,
    /// The protocol that the load used.
    pub transport: String,
}

impl Calibration {
    /// Returns the names of the properties whose check ended with `status`.
    pub fn with(&self, status: Status) -> Vec<&str> {
        let matching = self.findings.iter().filter(|finding| finding.status == status);
        matching.map(|finding| finding.property.as_str()).collect()
    }

    /// Returns true if this calibration was made with the same kab version, build type and machine.
    /// Memory size and file system are ignored.
    pub fn applies_to(&self, kab_version: &str, optimised: bool, host: &HostRecord) -> bool {
        let machine = |host: &HostRecord| (host.cores, host.cpu.clone(), host.kernel.clone());
        self.kab_version == kab_version
            && self.optimised == optimised
            && machine(&self.host) == machine(host)
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Pass => "pass",
            Self::Fail => "fail",
            Self::Invalid => "invalid",
        })
    }
}
