//! Warns before a run of its ties to the world outside the lab: the hosts that it will call, and the settings that it inherits.

use std::collections::BTreeSet;

use kab_lab::process::inherited::go_warning;
use kab_scenario::{Loaded, Plan};

pub(super) fn warn<'a>(runs: impl IntoIterator<Item = (&'a Loaded, &'a Plan)>) {
    let mut warnings = BTreeSet::new();
    for (loaded, plan) in runs {
        warnings.extend(loaded.calls_to_other_hosts());
        if plan.cells.iter().any(|cell| cell.spec.cluster.provider.is_local()) {
            warnings.extend(go_warning());
        }
    }
    for warning in warnings {
        anstream::eprintln!("warning: {warning}");
    }
}
