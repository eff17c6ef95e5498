//! Results of the steps that send individual requests or SQL statements.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Layer;
use crate::attempt::Selected;
use crate::measure::{ByVariant, Measure};

/// Results of a `request` step. All fields but `attempts` describe its last request.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RequestResults {
    /// Requests that were sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempts: Option<u64>,
    /// The name of the outcome, such as `applied` or `conflict`.
    pub class: String,
    /// How long the request took.
    pub milliseconds: f64,
    /// Size of the response body.
    pub bytes: u64,
    /// The HTTP status; `None` without a response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The value that `select` found in the response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selected: Option<Selected>,
}

/// Results of an `apply` step, which creates, changes or deletes objects from manifests.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct ApplyResults {
    /// Objects that were applied or deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Total)]
    pub objects: Option<u64>,
    /// Total size of the request bodies.
    #[schemars(transform = Measure::Bytes)]
    pub bytes: u64,
    /// In nanoseconds.
    #[schemars(transform = Measure::Duration)]
    pub took: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready: Option<ReadyTimes>,
}

/// Nanoseconds from the acknowledgement of an object until it met the step's `until`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ReadyTimes {
    #[schemars(transform = Measure::Duration)]
    pub p50: u64,
    #[schemars(transform = Measure::Duration)]
    pub max: u64,
}

/// Results of a `boundary` step: the size at which requests start to fail.
/// The step varies the size with *filler*, a repeated text in the request.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct BoundaryResults {
    pub requests: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Higher)]
    pub accepted: Option<LargestAccepted>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused: Option<SmallestRejected>,
    /// The smallest body that each component rejected, in bytes, in ascending order.
    #[schemars(with = "ByVariant<Layer, u64>", transform = Measure::Bytes, transform = Measure::Higher)]
    pub layers: Map<String, Value>,
    /// Whether the largest accepted size failed when kab tried it again.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = Measure::Hidden)]
    pub failed_again: bool,
}

impl BoundaryResults {
    /// Returns true if a request of any size could have got the first rejection.
    pub fn may_have_other_cause(&self) -> bool {
        let Some(rejected) = &self.refused else { return false };
        let has_accepted_size = self.accepted.is_some() && !self.failed_again;
        rejected.is_unrelated_to_content() || !(has_accepted_size || rejected.names_a_size())
    }
}

/// The largest request below the first rejection.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct LargestAccepted {
    /// Bytes of filler.
    #[schemars(transform = Measure::Bytes)]
    pub filler: Option<u64>,
    /// Bytes of the whole body.
    #[schemars(transform = Measure::Bytes)]
    pub body: u64,
    /// Whether `select` found a value in the response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub found: Option<bool>,
    /// Number of entries, if that value is a list or a map.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
}

/// The smallest request that failed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct SmallestRejected {
    /// Bytes of filler.
    #[schemars(transform = Measure::Bytes, transform = Measure::Higher)]
    pub filler: Option<u64>,
    /// Bytes of the whole body.
    #[schemars(transform = Measure::Bytes, transform = Measure::Higher)]
    pub body: u64,
    pub status: Option<u16>,
    /// The name of the outcome, such as `invalid`.
    pub class: String,
    /// The component that rejected the request.
    pub by: Option<String>,
    /// The error message of the rejection.
    #[serde(rename = "says")]
    pub message: String,
}

impl SmallestRejected {
    pub fn names_a_size(&self) -> bool {
        let message = self.message.to_lowercase();
        let words = ["too long", "too large", "larger than", "longer than", "length limit"];
        matches!(self.status, Some(413 | 414 | 431))
            || words.iter().any(|word| message.contains(word))
    }

    pub fn is_unrelated_to_content(&self) -> bool {
        match Layer::of(self.status, &self.message) {
            Some(Layer::NoResponse) => true,
            // A policy that limits the size also responds with 403, but only the authorizer says "cannot".
            Some(Layer::Other) if self.status == Some(403) => self.message.contains(" cannot "),
            Some(Layer::Other) => matches!(self.status, Some(401 | 404..=412 | 415 | 429 | 500..)),
            _ => false,
        }
    }
}

/// Results of an `sql` step, which sends statements to PostgreSQL.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct SqlResults {
    /// True if PostgreSQL returned no error.
    pub ok: bool,
    /// The SQLSTATE of an error; otherwise empty.
    pub state: String,
    /// Rows that the last statement returned or changed.
    pub rows: u64,
    /// In nanoseconds.
    #[schemars(transform = Measure::Duration)]
    pub took: u64,
    /// The first column of the first row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// `value`, if it is a finite number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<f64>,
    /// Successful executions during `repeat`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Higher)]
    pub repeated: Option<u64>,
}

impl SqlResults {
    /// Returns false if the connection failed (class 08), or the server was stopping (57P).
    pub fn has_response(&self) -> bool {
        let is_unavailable = ["08", "57P"].iter().any(|class| self.state.starts_with(class));
        self.ok || !(self.state.is_empty() || is_unavailable)
    }
}
