//! Checks the definitions in `spec.remedies`, and the `arms` of steps and claims that refer to
//! them.

use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::model::System;
use crate::model::remedy::PROBLEM_ARM;
use crate::parse::tree::Node;

/// Reports invalid remedies, and `arms` that name an unknown remedy.
pub(crate) fn problems(spec: &Node) -> Vec<Problem> {
    let remedies = spec.items_at("/remedies");
    // `--set remedies=[]` switches them off.
    if remedies.is_empty() && spec.get("remedies").is_some() {
        return Vec::new();
    }
    let arms = |list: &str| spec.items_at(list).iter().flat_map(|item| item.items_at("/arms"));
    let names = || remedies.iter().filter_map(|remedy| remedy.text_at("name")).chain([PROBLEM_ARM]);
    let unknown = arms("/steps").chain(arms("/claims")).filter_map(|arm| {
        let name = arm.text().filter(|name| names().all(|known| known != *name))?;
        let problem = arm.problem(format!("no remedy is named {}", quoted(name)));
        Some(problem.maybe_help(suggestion(name, names())))
    });
    let axes = spec.entries_of("matrix");
    let mistakes = remedies.iter().filter_map(|remedy| {
        let name = remedy.get("name")?;
        let has = |key| remedy.get(key).is_some();
        let has_steps = arms("/steps").any(|arm| arm.text() == name.text());
        let (message, help) = if name.text() == Some(PROBLEM_ARM) {
            ("a remedy cannot be named `problem`", "in `arms`, this word means: without a remedy")
        } else if remedy.text_at("system") == Some(System::Conventional.name()) {
            (
                "a remedy must run on Kubernetes",
                "if only another system helps, say why in `noRemedy`",
            )
        } else if !has("set") && !has("system") && !has_steps {
            (
                "this remedy changes nothing",
                "add `set` or `system`, or name it in the `arms` of a step",
            )
        } else if has("reducesBy") && spec.get("headline").is_none() {
            ("`reducesBy` needs a number to compare", "add a `headline` to the scenario")
        } else if axes.iter().any(|(_, axis)| axis.get("search").is_some()) {
            (
                "a scenario that searches an axis cannot have remedies",
                "make the remedy a second axis",
            )
        } else {
            return None;
        };
        Some(name.problem(message).help(help))
    });
    unknown.chain(mistakes).collect()
}

/// Returns false if only remedies run `step`. A provider that cannot run it loses only these remedies.
pub(crate) fn runs_without_remedy(step: &Node) -> bool {
    let arms = step.items_at("/arms");
    arms.is_empty() || arms.iter().any(|arm| arm.text() == Some(PROBLEM_ARM))
}
