//! The `webhook` step: starts a webhook that works, or fails in one way.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, NonZeroRules, Support};
use crate::model::cost::Cost;
use crate::model::defaults::two_seconds;
use crate::model::unit::Span;

/// Starts a webhook like that of another application: one that checks the writes of all kinds in some
/// namespaces, or one that converts the objects of a CRD between its versions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Webhook {
    /// How it responds.
    pub behaves: WebhookBehaviour,
    /// Namespaces in which the API server rejects writes if the webhook fails (`failurePolicy: Fail`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub fail: Vec<String>,
    /// Namespaces in which it then accepts them (`failurePolicy: Ignore`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub ignore: Vec<String>,
    /// Name of the CRD whose objects it converts, such as `orders.shop.example.com`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub converts: Option<String>,
    /// Time that the API server waits for a response to a write.
    #[serde(default = "two_seconds")]
    pub timeout: Span,
}

/// How a webhook responds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum WebhookBehaviour {
    /// It allows or converts everything.
    Allows,
    /// Nothing listens at its address.
    Refused,
    /// It never responds.
    Silent,
    /// It responds after 1 s.
    Slow,
    /// Its certificate has expired.
    Expired,
    /// The API server does not trust its certificate.
    Untrusted,
    /// Its response is neither an `AdmissionReview` nor a `ConversionReview`.
    Garbage,
}

impl WebhookBehaviour {
    /// Describes the behaviour for `--dry-run`.
    const fn description(self) -> &'static str {
        match self {
            Self::Allows => "allows everything",
            Self::Refused => "refuses all connections",
            Self::Silent => "never responds",
            Self::Slow => "responds after 1 s",
            Self::Expired => "has an expired certificate",
            Self::Untrusted => "has an untrusted certificate",
            Self::Garbage => "returns something else than a review",
        }
    }
}

impl Action for Webhook {
    const SUPPORT: Support = Support::MANAGED;
    const ALWAYS_NEEDS_API_SERVER: bool = true;
    const ALWAYS_DISRUPTIVE: bool = true;
    const NONZERO: NonZeroRules = &[("/timeout", "write a duration, such as 2s")];

    fn summary(&self) -> String {
        let of = |namespaces: &[String], policy: &str| match namespaces {
            [] => String::new(),
            some => format!("; policy {policy} in {}", some.join(", ")),
        };
        let (fail, ignore) = (of(&self.fail, "Fail"), of(&self.ignore, "Ignore"));
        let converts = self.converts.iter().map(|name| format!("; converts {name}"));
        let converts: String = converts.collect();
        format!("a webhook that {}{fail}{ignore}{converts}", self.behaves.description())
    }

    fn cost(&self) -> Cost {
        Cost::between(Duration::from_secs(1), Duration::from_secs(20))
    }
}
