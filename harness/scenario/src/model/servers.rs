//! The format of `spec.servers`: how PostgreSQL and NATS run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// PostgreSQL and NATS, for the conventional system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Servers {
    /// How they run; `--servers` overrides it.
    #[serde(default, rename = "in", skip_serializing_if = "RunIn::is_processes")]
    pub run_in: RunIn,
    /// Image of PostgreSQL in a container, with its tag [default: the official image].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub postgres: Option<String>,
    /// Image of NATS in a container, with its tag [default: the official image].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub nats: Option<String>,
    /// Whether NATS waits for the disk after each message. With `false`, it has its own default, which is an fsync
    /// every two minutes [default: true].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "bool")]
    pub nats_fsync: Option<bool>,
}

/// How servers run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum RunIn {
    /// Processes on this machine; containers if a binary is missing but both images are available.
    #[default]
    Processes,
    /// Containers, with Docker or Podman.
    Containers,
}

impl RunIn {
    pub const fn is_processes(&self) -> bool {
        matches!(self, Self::Processes)
    }
}

impl Servers {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
