//! The `history` step: records random requests under random faults, for the consistency checks.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, HELP_ZERO_TIMEOUT, NonZeroRules, REQUEST_TIME, Support};
use crate::diagnostic::problem::Problem;
use crate::model::Provider;
use crate::model::cost::Cost;
use crate::model::defaults::{eight, one, two_seconds, yes};
use crate::model::random_fault::RandomFault;
use crate::model::unit::{Bytes, Span};
use crate::parse::tree::Node;

/// Expected time from the end of a fault to the start of the next.
const RECOVERY_TIME: Duration = Duration::from_secs(3);

/// About this share of mixed requests are writes; see the `Generator` of the runner.
const WRITE_SHARE: f64 = 0.6;

/// Sends random requests to all API servers, injects faults in a random order, and records every
/// response. kab then checks whether a correct database could have returned these responses.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct History {
    /// Minimum number of requests. The clients continue until the last fault is over.
    #[schemars(range(min = 1, max = 1_000_000))]
    pub operations: u32,
    /// Number of clients. Each sends one request at a time, always to the same server.
    #[serde(default = "eight")]
    #[schemars(range(min = 3, max = 64))]
    pub clients: u32,
    /// Number of objects that all clients write.
    #[serde(default = "eight")]
    #[schemars(range(min = 1, max = 1_000))]
    pub keys: u32,
    /// What the clients send.
    #[serde(default)]
    pub requests: HistoryRequests,
    /// Creates deleted objects again under the same name. Always off in the conventional system.
    #[serde(default = "yes")]
    pub reuse_names: bool,
    /// Faults to inject, one at a time [default: none].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<RandomFault>,
    /// How often each fault is injected.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 1_000))]
    pub rounds: u32,
    /// Minimum duration of a fault. It lasts until kab has seen its effect.
    #[serde(default = "two_seconds")]
    pub fault_duration: Span,
    /// Timeout of each request. After it, a write has an unknown outcome.
    #[serde(default = "two_seconds")]
    pub deadline: Span,
}

/// What the clients of a history send.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum HistoryRequests {
    /// All kinds of reads and writes. Only objects with a single writer get finalizers.
    #[default]
    All,
    /// The same, but all clients add and remove finalizers of the same objects.
    FinalizerRaces,
    /// Only creates, each with a new name.
    Creates,
}

impl History {
    /// How long the step waits for a fault to take effect, and for servers to work again.
    pub const WAIT_TIMEOUT: Duration = Duration::from_secs(120);
}

impl Action for History {
    const SUPPORT: Support = Support::EVERYWHERE;
    const ALWAYS_DISRUPTIVE: bool = true;
    const NONZERO: NonZeroRules = &[
        ("/faultDuration", "write a duration such as 2s, or remove the field"),
        ("/deadline", HELP_ZERO_TIMEOUT),
    ];

    fn support(step: &Node) -> Support {
        let help = "random faults need `--provider local`; or remove `faults`";
        let has_faults = !step.items_of("faults").is_empty();
        if has_faults { Support::on(&[Provider::Local], help) } else { Self::SUPPORT }
    }

    fn summary(&self) -> String {
        let Self { clients, operations, rounds, fault_duration, .. } = self;
        let load = format!("{clients} clients record at least {operations} requests");
        if self.faults.is_empty() {
            return load;
        }
        let faults: Vec<_> = self.faults.iter().map(|fault| fault.name()).collect();
        format!("{load}; faults: {} ({rounds} x {fault_duration} each)", faults.join(", "))
    }

    fn cost(&self) -> Cost {
        let kinds = self.faults.iter().map(|fault| fault.expected_count()).sum::<u32>();
        let each = self.fault_duration.duration().saturating_add(RECOVERY_TIME);
        let faults = each.saturating_mul(kinds.saturating_mul(self.rounds));
        let time = faults.max(REQUEST_TIME.saturating_mul(self.operations / self.clients.max(1)));
        let cost = Cost::between(time, time.saturating_add(Self::WAIT_TIMEOUT));
        let writes = if self.requests == HistoryRequests::Creates { 1.0 } else { WRITE_SHARE };
        cost.sending(self.operations.into(), writes, &Bytes::from(0).into())
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let message = "a history must contain all writes, but the operator can write, too";
        let problem = |_| Problem::new(step.head(), message).help("run it without `operator`");
        context.spec.get("operator").map(problem).into_iter().collect()
    }

    fn needs_api_server(step: &Node) -> Option<&Node> {
        step.get("requests").filter(|requests| requests.text() == Some("finalizerRaces"))
    }
}
