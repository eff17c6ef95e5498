//! The `disturb` step: looks for bugs in an operator, with a fault at each of its writes.
//!
//! A *life* is create, update, delete and create again of one object. A *case* is a life with one
//! fault. The objects that the operator creates are *children*.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Action, Context, NonZeroRules, Support};
use crate::diagnostic::problem::Problem;
use crate::model::Payload;
use crate::model::Provider;
use crate::model::cost::Cost;
use crate::model::unit::Span;
use crate::parse::tree::Node;

/// Creates, updates, deletes and recreates an object. Repeats that with a fault at each write of
/// your operator, beside other objects and with changed children, and compares the resulting objects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Disturb {
    /// Runs only these cases [default: all]. `kill-2` kills the operator after its second write, and
    /// `undisturbed` is the life without a fault; docs/operator-bugs.md lists all cases.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub only: Vec<String>,
    /// Cases that do not apply to your operator, such as `same-name`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
    /// Maximum number of cases.
    pub max_cases: u32,
    /// No case starts after this time [default: 60 s, and 20 s for each write of the operator; from
    /// 260 s to 15 min].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_within: Option<Span>,
    /// The operator has finished when it is idle and no object changes for this time.
    pub quiet: Span,
    /// The longest pause of the operator before it retries. kab waits this long before it reports
    /// that an object is not reconciled or not deleted.
    pub retries_within: Span,
    /// A case has no result if the operator is busy for this long. Each wait adds twice its idle
    /// time.
    pub busy_timeout: Span,
    /// Makes it a bug if the operator does not repair a child that another client deletes or edits.
    /// Otherwise that is only a note.
    pub repairs_children: bool,
    /// Kinds and fields that may differ, such as `ControllerRevision` or `Coupon.status.attempts`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignore: Vec<String>,
    /// Content of the object.
    pub payload: Payload,
}

impl Default for Disturb {
    fn default() -> Self {
        Self {
            only: Vec::new(),
            except: Vec::new(),
            max_cases: 150,
            start_within: None,
            quiet: Duration::from_secs(4).into(),
            // kopf retries a failed handler after 60 s.
            retries_within: Duration::from_secs(65).into(),
            // The garbage collector needs up to 30 s to notice a new CRD.
            busy_timeout: Duration::from_secs(120).into(),
            repairs_children: false,
            ignore: Vec::new(),
            payload: Payload::default(),
        }
    }
}

impl Disturb {
    /// The name of the life without a fault.
    pub const UNDISTURBED: &str = "undisturbed";

    /// Returns the time after which no case starts, for an operator with this many `writes`.
    pub fn time_limit(&self, writes: usize) -> Duration {
        // A write has up to four cases, which take about 3 s each. The other cases take a minute.
        let default = Duration::from_secs((writes as u64).saturating_mul(20).clamp(200, 840) + 60);
        self.start_within.map_or(default, Span::duration)
    }
}

fn is_case(name: &str) -> bool {
    match name.split_once('-') {
        Some(("kill" | "lost" | "conflict" | "stale" | "bounds", number)) => {
            number.parse::<u32>().is_ok_and(|number| number > 0)
        }
        Some(("delete" | "edit", kind)) => kind.starts_with(|c: char| c.is_ascii_uppercase()),
        Some(("skip", change)) => ["update", "delete"].contains(&change),
        _ => ["late-gc", "same-namespace", "same-name", Disturb::UNDISTURBED].contains(&name),
    }
}

impl Action for Disturb {
    const SUPPORT: Support = Support::on(
        &[Provider::Local, Provider::Kind, Provider::K3s],
        "the step deletes all objects that the operator creates; use `--provider local` or `kind`",
    );
    const ALWAYS_DISRUPTIVE: bool = true;
    const ALWAYS_NEEDS_API_SERVER: bool = true;
    const NONZERO: NonZeroRules = &[
        ("/maxCases", "to run no case, write `only: [undisturbed]`"),
        ("/startWithin", "to run no case, write `only: [undisturbed]`"),
        ("/quiet", "the operator needs time to react; write a duration such as 4s"),
        ("/retriesWithin", "the operator needs time to retry; write a duration such as 65s"),
        ("/busyTimeout", "the operator needs time to work; write a duration such as 2m"),
    ];

    fn summary(&self) -> String {
        match self.only.is_empty() {
            true => {
                format!("disturb each write of the operator, in at most {} cases", self.max_cases)
            }
            false => format!("disturb the operator: {}", self.only.join(", ")),
        }
    }

    fn cost(&self) -> Cost {
        // The undisturbed lives, or one case with its repetition.
        let lives = self.quiet.duration().saturating_mul(8);
        let expected = if self.only.is_empty() { lives.max(self.time_limit(0) / 2) } else { lives };
        let last_case = lives.saturating_add(self.retries_within.duration());
        Cost::between(expected, self.time_limit(usize::MAX).saturating_add(last_case))
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        let names = step.items_of("only").iter().chain(step.items_of("except"));
        let unknown = names.filter(|name| name.text().is_some_and(|name| !is_case(name)));
        let help = "write `kill-N`, `lost-N`, `conflict-N` or `stale-N` for write N, \
                    `delete-KIND` or `edit-KIND` for a child, or `bounds-N`, `skip-update`, \
                    `skip-delete`, `late-gc`, `same-namespace`, `same-name` or `undisturbed`";
        let mut problems: Vec<_> =
            unknown.map(|name| name.problem("this is not a case").help(help)).collect();
        match context.spec.get("operator").map(|operator| operator.get("inCluster")) {
            None => {
                let help = "add `operator` to the scenario";
                problems.push(step.problem("there is no operator to disturb").help(help));
            }
            Some(Some(flag)) if flag.to_json() == true => {
                let problem = step.problem("kab cannot disturb an operator that runs in a pod");
                problems.push(problem.help("replace `inCluster` with `command`").unsupported());
            }
            Some(_) => {}
        }
        let cluster = context.spec.get("cluster");
        let provider = cluster.and_then(|cluster| cluster.text_at("provider"));
        if provider.is_none_or(|provider| provider == "local")
            && cluster.and_then(|cluster| cluster.get("controllerManager")).is_none()
        {
            let help = "add `cluster: { controllerManager: {} }`";
            problems.push(step.problem("this step needs the garbage collector").help(help));
        }
        problems
    }
}
