//! Names the cell that a setup shows. A scenario's labels fit the run that its author had in mind, but a suite or
//! `--set` can add systems and axes, or replace etcd.

use kab_evidence::record::CellRecord;
use kab_scenario::axis::{KUBERNETES, REMEDY};
use kab_scenario::model::picture::Setup;
use kab_scenario::model::{Datastore, System};
use kab_verdict::Evaluation;
use kab_verdict::axes::{axis, plain};

use crate::display::labels;

/// Returns the label of `setup`, followed by what else tells `cell` from the other cells and from the usual cluster.
pub(super) fn label(evaluation: &Evaluation, setup: &Setup, cell: &CellRecord) -> String {
    let record = &evaluation.record;
    let curve =
        evaluation.picture.as_ref().and_then(|picture| picture.curve.as_ref()?.over.as_deref());
    let is_rival = |other: &CellRecord| {
        other.system != cell.system
            && (setup.label.is_empty() || !is_kubernetes(cell) || is_kubernetes(other))
    };
    let has_rivals = setup.arm.is_none() && record.cells.iter().any(is_rival);
    let mut parts = Vec::from_iter(has_rivals.then(|| labels::system(&cell.system).to_owned()));
    let is_named =
        |name: &str| name == REMEDY || Some(name) == curve || setup.only.contains_key(name);
    parts.extend(cell.axes.iter().filter(|(name, _)| !is_named(name)).map(|(name, value)| match (
        name.as_str(),
        value.as_str().and_then(Datastore::from_name),
    ) {
        (_, Some(store)) => labels::datastore(store),
        (KUBERNETES, _) => format!("Kubernetes {}", plain(value)),
        _ => axis(name, value),
    }));
    if datastore_axis(cell).is_none() {
        parts.extend(kine(evaluation, cell));
    }
    let mut sets = record.scenario.set.iter().rev().filter(|_| is_kubernetes(cell));
    let members = sets.find_map(|set| set.strip_prefix("cluster.etcd.members="));
    parts
        .extend(members.filter(|count| *count != "1").map(|count| format!("{count} etcd members")));
    let parts = parts.join(", ");
    match setup.label.as_str() {
        label if parts.is_empty() => label.to_owned(),
        label if parts.starts_with(label) => parts,
        label => format!("{label} ({parts})"),
    }
}

/// Returns the `label` of a period for `cell`. A fault that a step aims at etcd hits kine, if that replaces etcd.
pub(super) fn period(evaluation: &Evaluation, label: &str, cell: &CellRecord) -> String {
    if kine(evaluation, cell).is_some() { label.replace("etcd", "kine") } else { label.to_owned() }
}

fn is_kubernetes(cell: &CellRecord) -> bool {
    cell.system != System::Conventional.name()
}

/// Returns the datastore that an axis chooses for `cell`. A scenario can give that axis any name.
fn datastore_axis(cell: &CellRecord) -> Option<Datastore> {
    let mut axes = cell.axes.iter().filter(|(name, _)| *name != REMEDY);
    axes.find_map(|(_, value)| Datastore::from_name(value.as_str()?))
}

/// Returns a name such as `kine on NATS`, unless `cell` has etcd.
fn kine(evaluation: &Evaluation, cell: &CellRecord) -> Option<String> {
    if let Some(store) = datastore_axis(cell) {
        return (!store.is_etcd()).then(|| labels::datastore(store));
    }
    // The versions are those of all cells together.
    let versions = &evaluation.record.conditions.versions;
    // As in `v0.18.0 on NATS 2.15.4`.
    let database = versions.get("kine")?.split(' ').nth(2)?;
    (is_kubernetes(cell) && !versions.contains_key("etcd")).then(|| format!("kine on {database}"))
}
