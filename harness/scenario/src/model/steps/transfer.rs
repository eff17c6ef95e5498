//! The `transfer` step: kills clients during a change of two objects.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Support, TRIVIAL_TIME};
use crate::model::cost::Cost;
use crate::model::defaults::yes;
use crate::model::unit::Bytes;

/// Expected time and writes of a client.
const TIME_PER_CLIENT: Duration = Duration::from_millis(500);
const WRITES_PER_CLIENT: u64 = 6;

/// Starts clients that transfer money between two accounts, and kills them during a transfer.
/// Clients use transactions if the system has them. One second after the last client was killed,
/// each pair of accounts must have its original total.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Transfer {
    /// Number of clients, one after the other, each with its own accounts.
    #[schemars(range(min = 1, max = 1_000))]
    pub clients: u32,
    /// Kills each client at a random time. Otherwise, each client makes five transfers.
    #[serde(default = "yes")]
    pub killed: bool,
    /// Stores each transfer in a third object first. After the last client has ended, kab reads
    /// these objects and sends the missing writes, as a controller would.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub intent: bool,
}

impl Action for Transfer {
    const SUPPORT: Support = Support::EVERYWHERE;

    fn summary(&self) -> String {
        let end = match self.killed {
            true => "and are killed during a transfer",
            false => "and are not killed",
        };
        let intent = if self.intent { "; kab completes their stored intents" } else { "" };
        format!("{} clients transfer money between two accounts {end}{intent}", self.clients)
    }

    fn cost(&self) -> Cost {
        let time = TIME_PER_CLIENT.saturating_mul(self.clients).saturating_add(TRIVIAL_TIME);
        let writes = u64::from(self.clients) * WRITES_PER_CLIENT;
        Cost::between(time, time).sending(writes, 1.0, &Bytes::from(0).into())
    }
}
