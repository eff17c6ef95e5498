//! The systems under test, and the kinds of their processes.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A system under test.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum System {
    /// The reference backend as the original project built it, with its known defects.
    Naive,
    /// The same architecture with Kubernetes' best practice.
    Hardened,
    /// Like `hardened`, with an admission policy instead of the webhook.
    HardenedPolicy,
    /// PostgreSQL and NATS behind the same gateway.
    Conventional,
    /// Only the API server, with your own CRD.
    Bare,
}

impl System {
    pub const ALL: [Self; 5] =
        [Self::Naive, Self::Hardened, Self::HardenedPolicy, Self::Conventional, Self::Bare];

    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Naive => "naive",
            Self::Hardened => "hardened",
            Self::HardenedPolicy => "hardenedPolicy",
            Self::Conventional => "conventional",
            Self::Bare => "bare",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|system| system.name() == name)
    }

    /// Returns the admission control that validates writes, or `None` if the system does not store
    /// Todos as custom resources.
    pub const fn admission(self) -> Option<Admission> {
        match self {
            Self::Naive | Self::Hardened => Some(Admission::Webhook),
            Self::HardenedPolicy => Some(Admission::Policy),
            Self::Conventional | Self::Bare => None,
        }
    }

    /// Returns true if an admission webhook validates writes.
    pub const fn has_webhook(self) -> bool {
        matches!(self.admission(), Some(Admission::Webhook))
    }

    /// Returns true if the system stores Todos as custom resources.
    pub const fn on_kubernetes(self) -> bool {
        self.admission().is_some()
    }

    /// Returns true if the system needs a control plane.
    pub const fn has_apiserver(self) -> bool {
        !matches!(self, Self::Conventional)
    }
}

impl fmt::Display for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The mechanism that enforces business rules on writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    /// A webhook that calls the gateway.
    Webhook,
    /// A ValidatingAdmissionPolicy in the API server.
    Policy,
}

/// A process that may exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum ProcessKind {
    /// A gateway.
    Gateway,
    /// An admission webhook.
    Webhook,
    /// An informer.
    Informer,
    /// An operator.
    Operator,
    /// The relay, which sends changes from the outbox to the broker.
    Relay,
    /// The consumer, which sends the broker's messages to a subscriber.
    Consumer,
    /// The API server.
    Apiserver,
}

impl ProcessKind {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Gateway => "gateway",
            Self::Webhook => "webhook",
            Self::Informer => "informer",
            Self::Operator => "operator",
            Self::Relay => "relay",
            Self::Consumer => "consumer",
            Self::Apiserver => "apiserver",
        }
    }
}
