//! Pure functions that build a system's Kubernetes objects. Both kab and the operator apply them.
//!
//! Each object depends on the system's defects. If a defect is off, its mitigation takes its place.
//! `tests/kubernetes/defects.rs` tests both settings.

pub(crate) mod definition;
pub(crate) mod fairness;
pub(crate) mod policy;
pub(crate) mod quota;
pub(crate) mod roles;
pub(crate) mod webhook;

use crate::entity::CRD_NAME;
pub(crate) use crate::entity::INSTANCE_LABEL;

/// Returns the name of the instance's cluster-scoped objects.
pub(crate) fn cluster_name(instance: &str) -> String {
    format!("{instance}.{CRD_NAME}")
}
