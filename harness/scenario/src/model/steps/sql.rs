//! The `sql` step: queries the conventional system's database.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, REQUEST_TIME, Support};
use crate::model::cost::Cost;
use crate::model::defaults::ten_seconds;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// Queries PostgreSQL with a role of the conventional system. An error does not stop the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Sql {
    /// Database role.
    #[serde(default, rename = "as")]
    pub role: SqlRole,
    /// One or several statements, by default in one transaction; `{namespace}` is the tenant.
    pub statement: String,
    /// Timeout of each request.
    #[serde(default = "ten_seconds")]
    pub deadline: Span,
    /// Repeats the statement as a load, if it succeeds once. `repeated` counts the successes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "SqlRepeat")]
    pub repeat: Option<SqlRepeat>,
}

/// A closed loop: each client sends the statement again when it has the response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SqlRepeat {
    /// Number of clients, each with its own connection. A client stops at its first error.
    #[schemars(range(min = 1, max = 64))]
    pub clients: u32,
    /// Duration.
    #[serde(rename = "for")]
    pub time: Span,
}

/// A role of the conventional system's database.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum SqlRole {
    /// The gateway's role, which works for one tenant at a time.
    #[default]
    Gateway,
    /// The relay's role, which reads the outbox table.
    Relay,
    /// An administrator with all permissions.
    Admin,
}

impl SqlRole {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Gateway => "gateway",
            Self::Relay => "relay",
            Self::Admin => "admin",
        }
    }
}

impl Action for Sql {
    const SUPPORT: Support = Support::EVERYWHERE;

    fn summary(&self) -> String {
        let repeat = self.repeat.as_ref().map_or_else(String::new, |repeat| {
            format!(", {} in parallel for {}", repeat.clients, repeat.time)
        });
        format!("query PostgreSQL as {}{repeat}: {}", self.role.name(), self.statement.trim())
    }

    fn cost(&self) -> Cost {
        let load = self.repeat.as_ref().map(|repeat| repeat.time.duration()).unwrap_or_default();
        Cost::between(
            REQUEST_TIME.saturating_add(load),
            self.deadline.duration().saturating_add(load),
        )
    }

    fn needs_database(step: &Node) -> Option<&Node> {
        Some(step)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_plan_names_a_load_only_if_the_statement_is_repeated() {
        let summary = |step| serde_json::from_value::<Sql>(step).unwrap().summary();
        let load = json!({ "statement": "SELECT 1", "repeat": { "clients": 4, "for": "5s" } });
        assert!(summary(load).contains("4 in parallel for 5"));
        assert!(!summary(json!({ "statement": "SELECT 1" })).contains("parallel"));
    }
}
