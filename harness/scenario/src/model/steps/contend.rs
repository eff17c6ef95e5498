//! The `contend` step: updates the same objects concurrently.

use std::collections::BTreeSet;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, HELP_ZERO_TIMEOUT, NonZeroRules, Support};
use crate::diagnostic::problem::Problem;
use crate::model::cost::Cost;
use crate::model::defaults::{is_one, one, ten_seconds};
use crate::model::traffic::{Pick, one_key};
use crate::model::unit::{Bytes, Span};
use crate::parse::tree::Node;

/// Expected attempts per second to change the same few objects.
const ATTEMPT_RATE: f64 = 200.0;

/// Lets writers increment counters as fast as they can. Each writer reads a counter, writes it back
/// plus one, and retries after a conflict. In the end, kab compares the counters with the
/// acknowledged increments.
///
/// Each number of writers is a separate round with its own counters.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Contend {
    /// How a counter is written.
    pub strategy: Strategy,
    /// Numbers of concurrent writers, with one round for each.
    #[schemars(length(min = 1, max = 20), inner(range(min = 1, max = 256)))]
    pub writers: Vec<u32>,
    /// Number of counters.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 10_000))]
    pub keys: u32,
    /// How a writer selects the next counter.
    #[serde(default)]
    pub pick: Pick,
    /// Kind of object that contains the counter.
    #[serde(default, skip_serializing_if = "Counter::is_todo")]
    pub counter: Counter,
    /// Duration of each round.
    #[serde(rename = "for")]
    pub time: Span,
    /// Maximum number of attempts for each increment. client-go's `retry.RetryOnConflict` uses 5.
    #[serde(default = "five")]
    #[schemars(range(min = 1, max = 1_000))]
    pub attempts: u32,
    /// How long a writer waits before its next attempt.
    #[serde(default, skip_serializing_if = "Retry::is_immediate")]
    pub retry: Retry,
    /// Lets all writers start together, again and again [default: each writes without a pause].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Bursts")]
    pub bursts: Option<Bursts>,
    /// Reads the counters from a cache that a watch fills, as a controller does [default: from the server].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cached: bool,
    /// Timeout of each request.
    #[serde(default = "ten_seconds")]
    pub deadline: Span,
}

const fn five() -> u32 {
    5
}

/// How long a writer waits before its next attempt.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Retry {
    /// Not at all.
    #[default]
    Immediate,
    /// 10 to 11 ms, as client-go's `RetryOnConflict` does with `DefaultRetry`. It repeats only conflicts.
    ClientGo,
    /// 10 to 20 ms, then twice as long each time, up to 1 to 2 s. It repeats only conflicts.
    Exponential,
}

impl Retry {
    pub const fn is_immediate(&self) -> bool {
        matches!(self, Self::Immediate)
    }

    /// Returns the delay after the failed `attempt`, counted from 1. `random` is from 0 to 1.
    pub fn delay(self, attempt: u32, random: f64) -> Duration {
        const FIRST: Duration = Duration::from_millis(10);
        const LONGEST: Duration = Duration::from_secs(1);
        match self {
            Self::Immediate => Duration::ZERO,
            Self::ClientGo => FIRST.mul_f64(1.0 + 0.1 * random),
            Self::Exponential => {
                let factor = 2u32.saturating_pow(attempt.saturating_sub(1));
                FIRST.saturating_mul(factor).min(LONGEST).mul_f64(1.0 + random)
            }
        }
    }
}

/// In a burst, all writers start at the same time. The next burst begins when all have finished, and after a pause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Bursts {
    /// Increments of each writer in one burst.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 1_000))]
    pub updates: u32,
    /// Time between two bursts.
    pub pause: Span,
}

/// How a counter is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Strategy {
    /// PUT with the resourceVersion that was read; rejected if the object has changed.
    Put,
    /// PUT without a resourceVersion.
    BlindPut,
    /// A JSON merge patch (RFC 7386) of the one field.
    MergePatch,
    /// A JSON patch (RFC 6902) that first tests the value that was read.
    JsonPatch,
    /// Server-side apply, with a separate field manager for each writer.
    Apply,
    /// Server-side apply with `force`, which takes over the field from other writers.
    ForceApply,
    /// `UPDATE ... SET n = n + 1`, without reading first.
    SqlIncrement,
    /// `UPDATE ... WHERE version = ...`, with the version that was read.
    SqlVersion,
    /// `UPDATE ... SET n = ...`, without a version check.
    SqlBlind,
}

impl Strategy {
    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::BlindPut => "blindPut",
            Self::MergePatch => "mergePatch",
            Self::JsonPatch => "jsonPatch",
            Self::Apply => "apply",
            Self::ForceApply => "forceApply",
            Self::SqlIncrement => "sqlIncrement",
            Self::SqlVersion => "sqlVersion",
            Self::SqlBlind => "sqlBlind",
        }
    }

    /// Returns true if the counters are rows of the conventional system's database.
    pub const fn is_sql(self) -> bool {
        matches!(self, Self::SqlIncrement | Self::SqlVersion | Self::SqlBlind)
    }

    /// Returns true if the write fails when the counter has changed since it was read. Only then
    /// does the model of optimistic concurrency apply.
    pub const fn is_optimistic(self) -> bool {
        matches!(self, Self::Put | Self::JsonPatch | Self::SqlVersion)
    }
}

/// Kind of object that contains the counter.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = one_key)]
pub enum Counter {
    /// A Todo, which is validated like all Todos. Its message contains the counter.
    #[default]
    Todo,
    /// A ConfigMap, a built-in kind without validation.
    ConfigMap,
    /// An annotation of your own objects, which works with any CRD.
    Annotation,
    /// An integer field of your own objects: `{field: spec.replicas}`, or `{field: status.replicas}` in the
    /// status subresource.
    Field(String),
}

impl Counter {
    const fn is_todo(&self) -> bool {
        matches!(self, Self::Todo)
    }
}

impl Contend {
    /// Returns true if the model of optimistic concurrency describes these writers.
    pub const fn fits_model(&self) -> bool {
        self.strategy.is_optimistic()
            && self.retry.is_immediate()
            && self.bursts.is_none()
            && !self.cached
    }

    /// Returns the time of all rounds together.
    pub fn total_duration(&self) -> Duration {
        let rounds = u32::try_from(self.writers.len()).unwrap_or(u32::MAX);
        self.time.duration().saturating_mul(rounds)
    }
}

impl Action for Contend {
    const SUPPORT: Support = Support::EVERYWHERE;
    const ALWAYS_DISRUPTIVE: bool = true;
    const NONZERO: NonZeroRules = &[
        ("/for", "the writers need time; write a duration for each round"),
        ("/deadline", HELP_ZERO_TIMEOUT),
    ];

    fn summary(&self) -> String {
        let writers: Vec<_> = self.writers.iter().map(ToString::to_string).collect();
        let counters = match self.keys {
            1 => "one counter".to_owned(),
            keys => format!("{keys} counters"),
        };
        let place = match &self.counter {
            Counter::Todo => String::new(),
            Counter::ConfigMap => " (ConfigMap)".to_owned(),
            Counter::Annotation => " in an annotation".to_owned(),
            Counter::Field(field) => format!(" in {field}"),
        };
        let bursts = if self.bursts.is_some() { ", in bursts" } else { "" };
        let cache = if self.cached { ", reading from a cache" } else { "" };
        let retry = match self.retry {
            Retry::Immediate => "",
            Retry::ClientGo => ", with client-go's delay",
            Retry::Exponential => ", with exponential backoff",
        };
        format!(
            "{} writers on {counters}{place} with {}{bursts}{cache}, {} each; at most {} attempts per increment{retry}",
            writers.join(", then "),
            self.strategy.name(),
            self.time,
            self.attempts
        )
    }

    fn cost(&self) -> Cost {
        // The last request of a round may end after the round.
        let rounds = u32::try_from(self.writers.len()).unwrap_or(u32::MAX);
        let late = self.deadline.duration().saturating_mul(rounds);
        let time = self.total_duration();
        // The cast saturates, so the plan still rejects an oversized step.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let attempts = (time.as_secs_f64() * ATTEMPT_RATE) as u64;
        Cost::between(time, time.saturating_add(late)).sending(
            attempts,
            1.0,
            &Bytes::from(0).into(),
        )
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        wrong_counter(step, context)
            .into_iter()
            .chain(cached_rows(step))
            .chain(repeated_round(step))
            .collect()
    }

    fn needs_api_server(step: &Node) -> Option<&Node> {
        step.get("strategy").filter(|_| !is_sql(step))
    }

    fn needs_database(step: &Node) -> Option<&Node> {
        step.get("strategy").filter(|_| is_sql(step))
    }
}

fn is_sql(step: &Node) -> bool {
    step.text_at("strategy").is_some_and(|strategy| strategy.starts_with("sql"))
}

/// Reports `cached` with a strategy for PostgreSQL.
fn cached_rows(step: &Node) -> Option<Problem> {
    let cached = step.get("cached").filter(|cached| cached.to_json() == true)?;
    is_sql(step).then(|| cached.problem("kab has no cache for rows").help("remove `cached`"))
}

/// The counters and the measurements of a round are named after its number of writers.
fn repeated_round(step: &Node) -> Option<Problem> {
    let mut numbers = BTreeSet::new();
    let repeated = step
        .items_at("/writers")
        .iter()
        .find(|writers| writers.count().is_some_and(|number| !numbers.insert(number)))?;
    Some(
        repeated
            .problem("two rounds have this number of writers")
            .help("to repeat a round, add a second step"),
    )
}

/// Reports a counter that the scenario's objects do not have.
fn wrong_counter(step: &Node, context: &Context<'_>) -> Option<Problem> {
    let counter = step.get("counter");
    let field = counter.and_then(|counter| counter.get("field"));
    let has_entity = context.spec.get("entity").is_some();
    let help = "write a field of your objects, such as `counter: {field: spec.replicas}`, or `counter: annotation`";
    match field {
        Some(field) if !has_entity => {
            let message = "only your own objects have this field";
            Some(field.problem(message).help("add `entity` with your CRD"))
        }
        Some(field) => {
            let path = field.text().unwrap_or_default();
            let known = path.starts_with("spec.") || path.starts_with("status.");
            let message = "the path of the field must start with `spec.` or `status.`";
            (!known).then(|| field.problem(message).help(help))
        }
        None if !has_entity && step.text_at("counter") == Some("annotation") => {
            let problem = counter?.problem("this counter is for your own objects");
            Some(problem.help("add `entity` with your CRD"))
        }
        None if has_entity && counter.is_none_or(|counter| counter.text() == Some("todo")) => {
            let place = counter.map_or_else(|| step.head(), Node::head);
            Some(Problem::new(place, "this scenario has no Todos").help(help))
        }
        None => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{load_errors, scenario};

    #[test]
    fn client_go_keeps_its_delay_and_the_exponential_backoff_doubles_it_up_to_a_second() {
        let millis = |retry: Retry, random| {
            [1, 2, 4, 8, 1_000].map(|attempt| retry.delay(attempt, random).as_millis())
        };
        assert_eq!(millis(Retry::Immediate, 1.0), [0; 5]);
        assert_eq!(
            (millis(Retry::ClientGo, 0.0), millis(Retry::ClientGo, 1.0)),
            ([10; 5], [11; 5])
        );
        assert_eq!(millis(Retry::Exponential, 0.0), [10, 20, 80, 1_000, 1_000]);
        assert_eq!(millis(Retry::Exponential, 1.0), [20, 40, 160, 2_000, 2_000]);
    }

    #[test]
    fn each_round_has_its_own_number_of_writers() {
        let errors = |writers: &str| {
            let step = format!("{{ strategy: put, writers: {writers}, for: 1s }}");
            load_errors(scenario(&format!(
                "systems: [naive], steps: [{{ name: s, contend: {step} }}]"
            )))
        };
        assert_eq!(errors("[2, 1]"), "");
        assert!(errors("[2, 1, 2]").contains("two rounds"));
    }

    #[test]
    fn only_objects_have_a_cache() {
        let errors = |system: &str, strategy: &str| {
            let step = format!("{{ strategy: {strategy}, writers: [1], for: 1s, cached: true }}");
            load_errors(scenario(&format!(
                "systems: [{system}], steps: [{{ name: s, contend: {step} }}]"
            )))
        };
        assert_eq!(errors("naive", "put"), "");
        assert!(errors("conventional", "sqlVersion").contains("no cache for rows"));
    }
}
