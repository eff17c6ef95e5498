//! Objects near etcd's limit for one request, or near the limit for annotations.

use kab_report::display::numbers::byte_size;
use kab_verdict::cost::RULES;

use super::kinds;
use crate::evidence;
use crate::inspection::{About, Findings, Severity};
use crate::read::Snapshot;
use crate::read::kinds::{CRDS, Kind};

pub const ABOUT: About = About {
    id: "object-size",
    looks_for: "objects and annotations near their size limits",
    evidence: evidence::OBJECT_SIZE_CEILING,
};

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    for kind in kinds(snapshot, out, |kind| kind.custom.is_some() || kind.name == CRDS) {
        let Kind { name, objects, .. } = kind;
        out.examined(objects.read);
        if let Some(large) = objects.sizes.at_least(RULES.large_object) {
            // A CRD does not grow by itself.
            let is_full = kind.custom.is_some() && objects.sizes.max() > RULES.full_object;
            let (size, limit) = (byte_size(objects.sizes.max()), byte_size(RULES.max_object));
            let title =
                format!("The largest object of {name} has {size}, and the limit is {limit}");
            out.add(Severity::problem_if(is_full), name, title)
                .detail("By default, etcd rejects each write that takes an object above the limit.")
                .objects(large)
                .remedy("Limit lists that grow, or keep large data elsewhere and store a link.");
        }
        if let Some(large) = objects.annotation_sizes.at_least(RULES.large_annotations) {
            let size = byte_size(objects.annotation_sizes.max());
            let limit = byte_size(RULES.max_annotations);
            let title =
                format!("An object of {name} has {size} of annotations, and the limit is {limit}");
            out.warning(&format!("{name}/annotations"), title)
                .detail("`kubectl apply` copies the whole object into an annotation, and fails at the limit.")
                .objects(large)
                .remedy("Use `kubectl apply --server-side`, and remove the large annotation.");
        }
    }
}
