//! The `wait` step: waits for deliveries, or for a fixed time.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::{Action, Context, NonZeroRules, Support, TRIVIAL_TIME, VerbKind};
use crate::condition;
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::cost::Cost;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// Waits for a condition, for at most `atMost`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Wait {
    /// `delivered`: subscribers have received all acknowledged writes; `current`: each plain watcher of the API server
    /// has a working watch; `elapsed`: the time has elapsed; or a condition on objects in CEL, such as `object.status.phase == "Ready"`.
    pub until: Condition,
    /// Step whose objects must meet the condition in CEL [default: all objects of the system].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub of: Option<String>,
    /// Name of the only object that must meet it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub object: Option<String>,
    /// Maximum time. Reaching it does not stop the run.
    pub at_most: Span,
}

/// The condition that ends a `wait` step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Condition {
    /// All subscribers have received all acknowledged writes.
    Delivered,
    /// Each plain watcher has a working watch.
    Current,
    /// The time has elapsed.
    Elapsed,
    /// Objects meet a condition in CEL.
    Met(String),
}

impl From<String> for Condition {
    fn from(text: String) -> Self {
        match text.as_str() {
            DELIVERED => Self::Delivered,
            CURRENT => Self::Current,
            ELAPSED => Self::Elapsed,
            _ => Self::Met(text),
        }
    }
}

impl From<Condition> for String {
    fn from(condition: Condition) -> Self {
        match condition {
            Condition::Delivered => DELIVERED.to_owned(),
            Condition::Current => CURRENT.to_owned(),
            Condition::Elapsed => ELAPSED.to_owned(),
            Condition::Met(text) => text,
        }
    }
}

impl JsonSchema for Condition {
    fn schema_name() -> Cow<'static, str> {
        "WaitCondition".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "string", "examples": [DELIVERED, CURRENT, ELAPSED] })
    }
}

const DELIVERED: &str = "delivered";
const CURRENT: &str = "current";
const ELAPSED: &str = "elapsed";

impl Action for Wait {
    const SUPPORT: Support = Support::EVERYWHERE;
    const NONZERO: NonZeroRules = &[("/atMost", "remove the step if it does not need to wait")];

    fn summary(&self) -> String {
        match &self.until {
            Condition::Delivered => format!(
                "until subscribers have received every acknowledged write, at most {}",
                self.at_most
            ),
            Condition::Current => {
                format!("until each watcher has a working watch, at most {}", self.at_most)
            }
            Condition::Elapsed => format!("for {}", self.at_most),
            Condition::Met(condition) => {
                let of = self.object.as_ref().or(self.of.as_ref());
                let of = of.map_or_else(|| "every object".to_owned(), |of| format!("`{of}`"));
                format!("until {condition} for {of}, at most {}", self.at_most)
            }
        }
    }

    fn cost(&self) -> Cost {
        let timeout = self.at_most.duration();
        let expected = match self.until {
            Condition::Elapsed => timeout,
            Condition::Delivered | Condition::Current | Condition::Met(_) => {
                timeout.min(TRIVIAL_TIME)
            }
        };
        Cost::between(expected, timeout)
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let mut problems: Vec<_> = no_subscriber(step, context).into_iter().collect();
        problems.extend(no_plain_watchers(step, context));
        problems.extend(wrong_condition(step));
        problems.extend(unknown_step(step, context));
        problems
    }

    fn needs_api_server(step: &Node) -> Option<&Node> {
        step.get("until").filter(|until| is_on_objects(step) || until.text() == Some(CURRENT))
    }
}

/// Returns true if `until` is a CEL condition on objects.
fn is_on_objects(wait: &Node) -> bool {
    wait.text_at("until").is_some_and(|until| ![DELIVERED, CURRENT, ELAPSED].contains(&until))
}

fn wrong_condition(wait: &Node) -> Option<Problem> {
    let until = wait.get("until")?;
    if !is_on_objects(wait) {
        let other = wait.get("of").or_else(|| wait.get("object"))?;
        let message = "only a condition in CEL is about certain objects";
        return Some(other.problem(message).help("remove this field"));
    }
    let text = until.text().unwrap_or_default();
    let why = condition::Condition::compile(text).err()?;
    let help =
        "write `delivered`, `elapsed`, or a condition such as object.status.phase == \"Ready\"";
    let problem = until.problem(why);
    Some(match suggestion(text, [DELIVERED, CURRENT, ELAPSED]) {
        Some(similar) => problem.help(similar),
        None => problem.help(help),
    })
}

/// Reports an `of` that names no earlier `seed` or `load` step.
fn unknown_step(wait: &Node, context: &Context<'_>) -> Option<Problem> {
    let of = wait.get("of")?;
    let writers = context.earlier.iter().filter(|step| step.is(&[VerbKind::Seed, VerbKind::Load]));
    let names: Vec<_> = writers.filter_map(|step| step.name).collect();
    let name = of.text().unwrap_or_default();
    (!names.contains(&name)).then(|| {
        of.problem(format!("no earlier step creates objects as {}", quoted(name)))
            .maybe_help(suggestion(name, names))
    })
}

/// Reports a wait for deliveries without a subscriber.
pub(super) fn no_subscriber(wait: &Node, context: &Context<'_>) -> Option<Problem> {
    let until = wait.get("until").filter(|until| until.text() == Some("delivered"))?;
    if context.earlier.iter().any(|step| step.is(&[VerbKind::Subscribe])) {
        return None;
    }
    let message = "this step waits for deliveries, but there is no subscriber";
    let help = "add an earlier step: {name: listen, subscribe: {count: 1}}";
    Some(until.problem(message).help(help))
}

/// Reports a wait for watchers that do not tell when they are disconnected.
fn no_plain_watchers(wait: &Node, context: &Context<'_>) -> Option<Problem> {
    let until = wait.get("until").filter(|until| until.text() == Some(CURRENT))?;
    let subscribes = context
        .earlier
        .iter()
        .filter_map(|step| step.verb)
        .filter(|(verb, _)| *verb == VerbKind::Subscribe);
    let watchers =
        subscribes.filter(|(_, subscribe)| !super::subscribe::starts_informers(subscribe));
    let clients = Vec::from_iter(watchers.map(|(_, subscribe)| subscribe.text_at("client")));
    let is_in_pods = context.spec.at("/cluster/workerPods").is_some();
    (clients.is_empty() || clients.iter().any(|client| *client != Some("raw")) || is_in_pods).then(|| {
        let message = "`current` needs watchers with `client: raw` on this machine, and no other watchers";
        until.problem(message).help("for others, write something, and wait until it is `delivered`")
    })
}
