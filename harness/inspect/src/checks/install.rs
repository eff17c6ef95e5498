//! CRDs in files that an API server rejects. The check of a change uses it, too.

use crate::evidence;
use crate::inspection::{About, Findings};
use crate::seen::Seen;
use crate::trial::Validation;

pub const ABOUT: About = About {
    id: "install",
    looks_for: "CRDs that an API server rejects",
    evidence: evidence::SCHEMA_EVOLUTION_LOSS,
};

/// `validation` is `None` if there was no server, and the user does not require one.
pub fn check(name: &str, validation: Option<&Seen<Validation>>, out: &mut Findings<'_>) {
    out.examined(1);
    let Some(validation) = validation else { return out.leave_incomplete() };
    if let Some(Validation::Rejected(causes)) = out.seen(validation) {
        let finding = out.problem(name, format!("The API server rejects the new CRD {name}"));
        finding.details.extend(
            causes.iter().map(|cause| format!("It responds: {}.", cause.trim_end_matches('.'))),
        );
        finding.remedy(match causes.iter().any(|cause| cause.contains("storedVersions")) {
            true => "Keep the stored versions in the CRD until you have migrated their objects.",
            false => "Correct these fields of the CRD.",
        });
    }
}
