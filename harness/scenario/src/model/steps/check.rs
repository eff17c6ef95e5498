//! The `check` step: checks that acknowledged writes are stored.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::load::uncheckable_resource;
use super::{Action, Context, Support};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::step_view::StepView;
use crate::parse::tree::Node;

/// Compares the acknowledged writes of a step with the stored objects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Check {
    /// The load or seed step to check.
    pub stored: String,
}

impl Action for Check {
    const SUPPORT: Support = Support::EVERYWHERE;

    fn summary(&self) -> String {
        format!("check that every write of `{}` is stored", self.stored)
    }

    fn problems(step: &Node, context: &Context<'_>) -> Vec<Problem> {
        nothing_to_check(step, context).into_iter().collect()
    }
}

/// Reports a checked step that is unknown, runs later, or writes none of the system's objects.
fn nothing_to_check(check: &Node, context: &Context<'_>) -> Option<Problem> {
    let Context { earlier, later, .. } = context;
    let stored = check.get("stored")?;
    let name = stored.text()?;
    let named = |step: &&StepView<'_>| step.name == Some(name);
    let names = earlier.iter().filter(|step| step.writes()).filter_map(|step| step.name);
    let place = stored.place.first_line();
    Some(match earlier.iter().find(named) {
        Some(step) if step.writes() => {
            return step.verb.and_then(|(_, verb)| uncheckable_resource(verb, place, name));
        }
        Some(step) => {
            let verb = step.verb.map_or("nothing", |(verb, _)| verb.name());
            Problem::new(place, format!("`{name}` writes nothing: it is a `{verb}` step"))
                .maybe_help(suggestion(name, names))
        }
        None if later.iter().any(|step| step.writes() && named(&step)) => Problem::new(
            place,
            format!("`{name}` runs later than this step, which checks its writes"),
        )
        .help(format!("move this step after `{name}`")),
        None => Problem::new(place, format!("no earlier step is named {}", quoted(name)))
            .maybe_help(suggestion(name, names)),
    })
}
