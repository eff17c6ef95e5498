//! The label with which watchers select one share of the objects of a `seed` step.

use kab_evidence::tenant;

pub const LABEL: &str = "kab.dev/share";

/// Returns the label's value for the object `name`. Objects go to the shares in turn, as they go to tenants.
pub fn of(name: &str, shares: u32) -> Option<String> {
    if shares < 2 {
        return None;
    }
    Some(tenant::of_name(name, shares)?.to_string())
}
