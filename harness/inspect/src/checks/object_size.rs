//! Objects near etcd's limit for one request, or near the limit for annotations.

use kab_report::display::numbers::byte_size;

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

/// etcd's default for `--max-request-bytes`.
pub const MAX_OBJECT_BYTES: u64 = 1536 << 10;
const LARGE_OBJECT_BYTES: u64 = 1 << 20;

/// An object with less room than this has probably stopped growing because writes fail.
const MIN_ROOM_BYTES: u64 = 48 << 10;

const MAX_ANNOTATION_BYTES: u64 = 256 << 10;
const LARGE_ANNOTATION_BYTES: u64 = 200 << 10;

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    for kind in kinds(snapshot, out, |kind| kind.custom.is_some() || kind.name == CRDS) {
        let Kind { name, objects, .. } = kind;
        out.examined(objects.read);
        if let Some(large) = objects.sizes.at_least(LARGE_OBJECT_BYTES) {
            // A CRD does not grow by itself.
            let is_full =
                kind.custom.is_some() && objects.sizes.max() + MIN_ROOM_BYTES > MAX_OBJECT_BYTES;
            let (size, limit) = (byte_size(objects.sizes.max()), byte_size(MAX_OBJECT_BYTES));
            let title =
                format!("The largest object of {name} has {size}, and the limit is {limit}");
            out.add(Severity::problem_if(is_full), name, title)
                .detail("By default, etcd rejects each write that takes an object above the limit.")
                .objects(large)
                .remedy("Limit lists that grow, or keep large data elsewhere and store a link.");
        }
        if let Some(large) = objects.annotation_sizes.at_least(LARGE_ANNOTATION_BYTES) {
            let size = byte_size(objects.annotation_sizes.max());
            let limit = byte_size(MAX_ANNOTATION_BYTES);
            let title =
                format!("An object of {name} has {size} of annotations, and the limit is {limit}");
            out.warning(&format!("{name}/annotations"), title)
                .detail("`kubectl apply` copies the whole object into an annotation, and fails at the limit.")
                .objects(large)
                .remedy("Use `kubectl apply --server-side`, and remove the large annotation.");
        }
    }
}
