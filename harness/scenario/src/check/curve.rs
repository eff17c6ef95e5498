//! Checks that `spec.curves` refers to existing axes and measurements.
//!
//! A curve is a chart of measurements over an axis: a field that the scenario varies.

use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::measure::{self, Kind, measured};
use crate::model::step_view::StepView;
use crate::parse::tree::Node;

/// Reports curves with an unknown axis or measurement.
pub(crate) fn problems(spec: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let axes: Vec<&str> =
        spec.entries_of("matrix").iter().map(|(key, _)| key.name.as_str()).collect();
    let curves = spec.items_of("curves");
    let mut problems = Vec::new();
    for curve in curves {
        if let Some(over) = curve.get("over")
            && let Some(name) = over.text().filter(|name| !axes.contains(name))
        {
            let message = format!("the matrix has no axis {}", quoted(name));
            problems.push(over.problem(message).maybe_help(suggestion(name, axes.iter().copied())));
        }
        let shown = curve.items_of("show");
        problems.extend(shown.iter().filter_map(|path| unknown_measurement(path, steps)));
    }
    problems
}

/// Reports a path that does not name a single measurement.
pub(crate) fn unknown_measurement(value: &Node, steps: &[StepView<'_>]) -> Option<Problem> {
    let path = value.text()?;
    let mut parts = path.split('.');
    let root = parts.next()?;
    let step = steps.iter().find(|step| step.name == Some(root));
    let known = measure::ROOTS.iter().find(|(name, _)| *name == root).map(|(_, kind)| *kind);
    let of_step = step.and_then(|step| measured(step.verb?.0.name()));
    let problem = |message| value.problem(message);
    let Some(mut kind) = known.or(of_step) else {
        let names = steps.iter().filter_map(|step| step.name);
        return Some(
            problem(format!("{} has no measurements", quoted(root)))
                .maybe_help(suggestion(root, names)),
        );
    };
    for part in parts {
        let Some(below) = kind.get(part) else {
            return Some(
                problem(format!("{} has no {}", quoted(path), quoted(part)))
                    .maybe_help(suggestion(part, kind.names())),
            );
        };
        kind = below;
    }
    matches!(kind, Kind::Group(_) | Kind::Each(_)).then(|| {
        problem(format!("{} is a group of measurements", quoted(path)))
            .maybe_help(suggestion("", kind.names()))
    })
}
