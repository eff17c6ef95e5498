//! CRDs whose preferred version needs the conversion webhook for every object.

use crate::crd::Crd;
use crate::evidence;
use crate::inspection::{About, Findings};

pub const ABOUT: About = About {
    id: "storage-version",
    looks_for: "a preferred version that depends on the conversion webhook",
    evidence: evidence::CONVERSION_OUTAGE,
};

pub fn check(crd: &Crd, out: &mut Findings<'_>) {
    let (Some(storage), Some(preferred)) = (crd.storage(), crd.preferred()) else { return };
    out.examined(crd.conversion_webhook().iter().count());
    if preferred.storage || crd.conversion_webhook().is_none() {
        return;
    }
    let (name, storage, preferred) = (crd.name(), &storage.name, &preferred.name);
    out.warning(
        name,
        format!("{name} stores {storage}, but the cluster's controllers read {preferred}"),
    )
    .detail("If its conversion webhook fails, that can block the deletion of all namespaces.")
    .remedy(format!("Make {preferred} the storage version, and migrate the objects."));
}
