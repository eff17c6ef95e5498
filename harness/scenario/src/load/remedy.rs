//! Applies each remedy to the scenario and validates the result, so that an invalid remedy is
//! reported before the run.

use crate::check::{self, schema};
use crate::diagnostic::problem::Problem;
use crate::expand::normalize;
use crate::expand::path::Path;
use crate::model::remedy::PROBLEM_ARM;
use crate::model::{Remedy, Spec, System};
use crate::parse::tree::Node;

/// Fields that a remedy must not change, so that all cells answer the same question.
const FIXED_FIELDS: [&str; 6] =
    ["claims", "headline", "matrix", "parameters", "remedies", "systems"];

/// Returns `root` with the changes of `remedy`, and with `system` as its only system.
pub(crate) fn applied(root: &Node, remedy: &Remedy, system: System) -> Result<Node, Problem> {
    let mut remedies = root.items_at("/spec/remedies").iter();
    let written = remedies.find(|one| one.text_at("name") == Some(&remedy.name));
    let mut changed = root.clone();
    for (key, value) in written.and_then(|one| one.get("set")).map_or(&[][..], Node::entries) {
        let path = Path::parse(&key.name, |_| key.place.clone());
        if let Some(field) =
            path.first().filter(|first| FIXED_FIELDS.contains(&first.name.as_str()))
        {
            let message = format!("a remedy cannot change `{}`", field.name);
            return Err(Problem::new(key.place.clone(), message)
                .help("all arms answer the same question; change steps or settings"));
        }
        path.assign(&mut changed, value.clone())?;
    }
    // Mark the remedy's steps as ordinary steps, so that the provider checks include them.
    for index in 0..changed.items_at("/spec/steps").len() {
        if let Some(arms) = changed.at_mut(&format!("/spec/steps/{index}/arms"))
            && arms.items().iter().any(|arm| arm.text() == Some(&remedy.name))
        {
            let names: Vec<_> =
                arms.items().iter().filter_map(Node::text).chain([PROBLEM_ARM]).collect();
            *arms = Node::from_json(&serde_json::json!(names), &arms.place);
        }
    }
    if let Some(systems) = changed.at_mut("/spec/systems") {
        *systems = Node::from_json(&serde_json::json!([system]), &systems.place);
    }
    normalize(&mut changed);
    Ok(changed)
}

/// Checks the scenario with each remedy applied. Returns the remedies that get cells of their own, and
/// the problems. A remedy that the provider cannot do is left out with a warning.
pub(crate) fn runnable(root: &Node, spec: &Spec) -> (Vec<(System, Remedy)>, Vec<Problem>) {
    let (mut remedies, mut problems) = (Vec::new(), Vec::new());
    for remedy in
        spec.remedies.iter().filter(|remedy| remedy.has_own_cells(spec) && remedy.is_possible(root))
    {
        let Some(system) = remedy.system_in(spec) else { continue };
        let found = match applied(root, remedy, system) {
            Ok(cell) => {
                [schema::problems(&cell, schema::Document::Scenario), check::problems(&cell)]
                    .concat()
            }
            Err(problem) => vec![problem],
        };
        let name = format!("the remedy `{}`", remedy.name);
        if found.is_empty() {
            remedies.push((system, remedy.clone()));
        } else if found.iter().all(Problem::is_unsupported) {
            problems.extend(found.into_iter().map(|problem| problem.leaves_out(&name)));
        } else {
            // A stored run ignores these problems, and has the remedy's cells.
            remedies.push((system, remedy.clone()));
            problems.extend(found.into_iter().map(|problem| problem.when(format!("with {name}"))));
        }
    }
    (remedies, problems)
}
