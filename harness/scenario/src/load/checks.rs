//! The checks that a new scenario must pass, in their order.

use std::path::Path;

use super::optional;
use super::read::Document;
use crate::check::{self, schema};
use crate::diagnostic::problem::Problem;
use crate::expand::axis::{ResolvedAxis, display_value};
use crate::expand::normalize;
use crate::model::Spec;
use crate::parse::tree::Node;

/// Limit for the values of all axes together, because each value is validated separately.
const MAX_AXIS_VALUES: usize = 1_000;

/// Returns the errors that show in the syntax tree.
pub(super) fn of_document(document: &Document) -> Vec<Problem> {
    // `--set` may remove what these two refer to.
    let mut errors = optional::problems(&document.before_sets);
    errors.extend(check::picture::problems(&document.before_sets));
    errors.extend(document.file_errors.iter().cloned());
    errors.extend(schema::problems(&document.with_optional_parts, schema::Document::Scenario));
    errors.extend(check::problems(&document.root));
    errors.extend(check::claims(&document.root));
    errors
}

/// Returns the errors and warnings that need the typed scenario.
pub(super) fn of_spec(root: &Node, spec: &Spec) -> Vec<Problem> {
    let mut problems = Vec::from_iter(check::direction::warning(root, spec));
    problems.extend(check::template::problems(root, spec));
    problems.extend(check::list_keys::problems(root, spec));
    problems.extend(check::crd_references::problems(root, spec));
    problems.extend(check::other_hosts::problem(root));
    problems.extend(check::requests::warnings(root));
    problems.extend(check::bulk::warnings(root, spec));
    problems.extend(check::unwatched::warnings(root, spec));
    problems.extend(check::possible_typos(root));
    problems.extend(check::idle_writes::warnings(root, spec));
    problems
}

/// Validates the scenario with each value of each axis. Drops values that the provider does not
/// support, with a warning, if at least one value remains.
pub(super) fn of_axis_values(root: &Node, axes: &mut [ResolvedAxis]) -> Vec<Problem> {
    let count: usize = axes.iter().map(|axis| axis.values.len()).sum();
    if count > MAX_AXIS_VALUES {
        let place = root.at("/spec/matrix").map_or_else(|| root.place.clone(), |f| f.head());
        let message = format!("the axes have {count} values; the maximum is {MAX_AXIS_VALUES}");
        return vec![Problem::new(place, message)];
    }
    let mut problems = Vec::new();
    for axis in axes {
        let mut unsupported = Vec::new();
        for (index, value) in axis.values_to_check().into_iter().enumerate() {
            let mut cell = root.clone();
            problems.extend(axis.path.assign(&mut cell, value.clone()).err());
            normalize(&mut cell);
            let mut found = schema::problems(&cell, schema::Document::Scenario);
            found.extend(check::problems(&cell));
            // CEL takes by far the longest, and rarely depends on an axis.
            let in_claims = axis.path.first().is_some_and(|part| part.name == "claims");
            if in_claims || !check::same_for_claims(root, &cell) {
                found.extend(check::claims(&cell));
            }
            if !found.is_empty() && found.iter().all(Problem::is_unsupported) {
                unsupported.push((index, value, found));
            } else {
                problems.extend(found.into_iter().map(|problem| axis.when(&value, problem)));
            }
        }
        let has_supported = axis.search.is_none() && unsupported.len() < axis.values.len();
        for (index, value, found) in unsupported.into_iter().rev() {
            let left_out = has_supported.then(|| {
                format!("`{}` = {}", axis.name, display_value(&axis.values.remove(index).1))
            });
            problems.extend(found.into_iter().map(|problem| match &left_out {
                Some(value) => problem.leaves_out(value),
                None => axis.when(&value, problem),
            }));
        }
    }
    problems
}

/// Warns if the scenario's name differs from its file name. kab itself names the copy in a run's folder `scenario.yaml`.
pub(super) fn misnamed(root: &Node, path: Option<&Path>) -> Option<Problem> {
    let name = root.get("metadata")?.get("name")?;
    let stem = path?.file_stem()?.to_str()?;
    if name.text() == Some(stem) || stem == "scenario" {
        return None;
    }
    let message = format!("this scenario is named `{}`, but its file `{stem}`", name.text()?);
    let help = "`kab run` finds scenarios by their file name; use the same name for both";
    Some(name.problem(message).warning().help(help))
}
