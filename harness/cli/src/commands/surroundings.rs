//! Warns before a run of its ties to the world outside the lab: the hosts that it will call, and the settings that it inherits.
//! A dry run also warns of the controllers that the lab lacks.

use std::collections::BTreeSet;

use kab_lab::process::inherited::go_warning;
use kab_scenario::{Cell, Loaded, Plan};

pub(super) fn warn<'a>(runs: impl IntoIterator<Item = (&'a Loaded, &'a Plan)>, is_dry_run: bool) {
    let mut warnings = BTreeSet::new();
    for (loaded, plan) in runs {
        warnings.extend(loaded.calls_to_other_hosts());
        // A run warns in each cell, so that its report has the warning, too.
        if is_dry_run {
            warnings.extend(plan.cells.iter().flat_map(Cell::inactive_quotas));
        }
        if plan.cells.iter().any(|cell| cell.spec.cluster.provider.is_local()) {
            warnings.extend(go_warning());
        }
    }
    for warning in warnings {
        anstream::eprintln!("warning: {warning}");
    }
}
