//! Checks the fields that describe a scenario's risk in reports, such as the headline number. They
//! must refer to existing measurements, remedies and matrix cells.

use crate::check::curve::{self, unknown_measurement};
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::{quoted, suggestion};
use crate::expand::axis::labels;
use crate::measure::is_arithmetic;
use crate::model::step_view::StepView;
use crate::model::system::System;
use crate::parse::tree::{Data, Key, Node};

/// Checks headlines, curves, `affects`, and the `where` and `problem` fields of claims.
pub(crate) fn problems(spec: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let paths = numbers(spec).filter(|number| !number.text().is_some_and(is_arithmetic));
    let headline =
        paths.filter_map(|path| unknown_measurement(path, steps)).chain(unknown_arms(spec));
    let claims = spec.items_of("claims");
    let limited = claims.iter().chain(remedies(spec));
    let unknown_cells = limited.flat_map(|item| unknown_cells(item, spec.get("matrix")));
    let curves = curve::problems(spec, steps);
    let personal_data_false =
        spec.at("/affects/personalData").and_then(|found| personal_data_false(found.node));
    let control_with_problem = claims.iter().filter_map(control_with_problem);
    headline
        .chain(unknown_cells)
        .chain(curves)
        .chain(personal_data_false)
        .chain(control_with_problem)
        .chain(claims.iter().filter_map(misplaced_variant))
        .collect()
}

fn remedies(spec: &Node) -> &[Node] {
    spec.items_of("remedies")
}

/// The headline of `spec`, the overhead of each remedy, and the number that each claim shows.
fn headlines(spec: &Node) -> impl Iterator<Item = &Node> {
    let overheads = remedies(spec).iter().filter_map(|remedy| remedy.get("overhead"));
    let claims = spec.items_of("claims");
    let shown = claims.iter().filter_map(|claim| claim.get("shows"));
    spec.get("headline").into_iter().chain(overheads).chain(shown)
}

/// Returns every expression in the headlines, overheads and `shows` of `spec`.
pub(crate) fn numbers(spec: &Node) -> impl Iterator<Item = &Node> {
    headlines(spec).flat_map(|headline| {
        let overrides = headline.get("for").into_iter().flat_map(Node::entries);
        let own = ["value", "of"].into_iter().filter_map(|key| headline.get(key));
        own.chain(overrides.map(|(_, value)| value))
    })
}

/// Keys of `for` that name neither a system nor a remedy, unless the remedies are switched off.
fn unknown_arms(spec: &Node) -> Vec<Problem> {
    if spec.get("remedies").is_some_and(|list| list.items().is_empty()) {
        return Vec::new();
    }
    let names = remedies(spec).iter().filter_map(|remedy| remedy.text_at("name"));
    let names: Vec<&str> = names.chain(System::ALL.map(System::name)).collect();
    let keys = headlines(spec).filter_map(|headline| headline.get("for")).flat_map(Node::entries);
    keys.filter(|(key, _)| !names.contains(&key.name.as_str()))
        .map(|(key, _)| {
            let message = format!("no system or remedy is named {}", quoted(&key.name));
            Problem::new(key.place.clone(), message)
                .maybe_help(suggestion(&key.name, names.iter().copied()))
        })
        .collect()
}

fn personal_data_false(personal: &Node) -> Option<Problem> {
    matches!(personal.data, Data::Bool(false)).then(|| {
        let message = "`personalData` can only be `true`";
        personal
            .problem(message)
            .help("a risk that has nothing to do with personal data says `scale` or `when`")
    })
}

fn control_with_problem(claim: &Node) -> Option<Problem> {
    let problem = claim.get("problem")?;
    matches!(claim.get("control")?.data, Data::Bool(true)).then(|| {
        let message = "a control check has no `problem`";
        problem
            .problem(message)
            .help("it checks the scenario, and not the system; remove one of the two keys")
    })
}

fn misplaced_variant(claim: &Node) -> Option<Problem> {
    let variant = claim.get("baselineVariant")?;
    let systems: Vec<_> = claim.items_of("systems").iter().filter_map(Node::text).collect();
    let is_control = claim.get("control").is_some_and(|is| matches!(is.data, Data::Bool(true)));
    (is_control || systems != [System::Conventional.name()]).then(|| {
        variant
            .problem("`baselineVariant` names a result of PostgreSQL and NATS")
            .help("use it in a claim with `systems: [conventional]` that is not a control check")
    })
}

/// Reports axes and values in `where` that the matrix does not have.
pub(super) fn unknown_cells(claim: &Node, matrix: Option<&Node>) -> Vec<Problem> {
    let wanted = claim.entries_of("where");
    let missing = |(axis, value): &(Key, Node)| {
        let found = matrix.and_then(|matrix| matrix.get(&axis.name));
        let Some((found, values)) = found.and_then(|found| Some((found, found.get("values")?)))
        else {
            let axes = matrix.map(Node::entries).unwrap_or_default();
            let names = axes.iter().map(|(key, _)| key.name.as_str());
            return Some(
                Problem::new(
                    axis.place.first_line(),
                    format!("the matrix has no axis {}", quoted(&axis.name)),
                )
                .maybe_help(suggestion(&axis.name, names)),
            );
        };
        let json = value.to_json();
        (!labels(found).contains(&json)).then(|| {
            let message = format!("axis {} does not have this value", quoted(&axis.name));
            value.problem(message).also(values.place.first_line(), "its values")
        })
    };
    wanted.iter().filter_map(missing).collect()
}
