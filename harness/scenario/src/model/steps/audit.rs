//! The `audit` step: counts the requests of an account.
//!
//! The *smallest role* is an RBAC role that kab derives from the operator's recorded requests.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, NonZeroRules, Support};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::Payload;
use crate::model::cost::Cost;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// Counts the requests that your operator sent, from the API server's audit log.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AuditCount {
    /// Counts since the start of this step [default: since the operator started].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub since: Option<String>,
    /// Counts for this time from now on instead, for example to measure an idle operator.
    #[serde(default, rename = "for", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub time: Option<Span>,
    /// With `for`: first waits until the account sends no request for this time, so that the rest of
    /// its work queue is not counted. Waits at most 3 min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub after_quiet: Option<Span>,
    /// Account to count [default: your operator], such as
    /// `system:serviceaccount:kube-system:generic-garbage-collector`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub user: Option<String>,
    /// Then tests the smallest role: restarts the operator with only this role, and creates, updates
    /// and deletes an object. Afterwards the operator restarts with its own roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "RoleTest")]
    pub test_role: Option<RoleTest>,
}

/// A test of the smallest role. Each part of it may take as long as `operator.atMost`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RoleTest {
    /// Content of the object.
    #[serde(default)]
    pub payload: Payload,
}

impl AuditCount {
    /// The longest wait for `after_quiet`.
    pub const QUIET_TIMEOUT: Duration = Duration::from_secs(180);
}

impl Action for AuditCount {
    const SUPPORT: Support = Support::EVERYWHERE;
    const ALWAYS_NEEDS_API_SERVER: bool = true;
    const NONZERO: NonZeroRules = &[
        ("/for", "remove `for` to count past requests"),
        ("/afterQuiet", "remove `afterQuiet` to count at once"),
    ];

    fn summary(&self) -> String {
        let who = self.user.as_deref().unwrap_or("the operator");
        let when = match (self.time, &self.since) {
            (Some(time), _) => format!(" in {time}"),
            (None, Some(step)) => format!(" since step {step}"),
            (None, None) => String::new(),
        };
        let test = if self.test_role.is_some() { ", and test the smallest role" } else { "" };
        format!("count the requests of {who}{when}{test}")
    }

    fn cost(&self) -> Cost {
        let Some(time) = self.time.map(Span::duration) else { return Cost::trivial() };
        match self.after_quiet {
            Some(quiet) => {
                let least = time.saturating_add(quiet.duration());
                Cost::between(least, least.saturating_add(Self::QUIET_TIMEOUT))
            }
            None => Cost::between(time, time),
        }
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let mut problems = Vec::new();
        if let (Some(since), Some(time)) = (step.get("since"), step.get("for")) {
            problems.push(
                since
                    .problem("these exclude each other")
                    .also(time.head(), "the other")
                    .help("remove one of the two"),
            );
        }
        if let (Some(quiet), None) = (step.get("afterQuiet"), step.get("for")) {
            let help = "add `for` with the time to count, such as 60s";
            problems.push(quiet.problem("a count of past requests cannot wait").help(help));
        }
        if let Some(since) = step.get("since") {
            let name = since.text().unwrap_or_default();
            let known = || context.earlier.iter().filter_map(|step| step.name);
            if !known().any(|known| known == name) {
                let message = format!("no earlier step is named {}", quoted(name));
                problems.push(since.problem(message).maybe_help(suggestion(name, known())));
            }
        }
        if let Some(test) = step.get("testRole")
            && let Some(key) =
                ["user", "since", "for"].into_iter().find(|key| step.get(key).is_some())
        {
            let message = "the smallest role needs all requests of the operator";
            problems.push(test.problem(message).help(format!("remove `{key}`")));
        }
        if step.get("user").is_none() && context.spec.get("operator").is_none() {
            let help = "name the account with `user`, or add `operator` to the scenario";
            problems.push(step.problem("whose requests?").help(help));
        }
        problems
    }
}
