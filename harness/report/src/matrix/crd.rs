//! What the front page adds for a suite that describes one CRD: its remedy, and the calculator with the user's numbers.

use kab_evidence::suite::TestedCrd;
use kab_verdict::cost::{Shape, Structure};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::{Matrix, calculator};

pub const NO_SAMPLE: &str = "kab had no sample, and generated objects are smaller than real ones, so \
    these results can be too good. Copy a real object with `kab init CRD --sample FILE`, and give that scenario to `--crd`.";

/// Each parameter, and its field in the calculator.
const FIELDS: [(&str, &str); 5] = [
    ("objects", "objects"),
    ("writes", "writes"),
    ("watchers", "subscribers"),
    ("memory", "memory"),
    ("quota", "quota"),
];

impl Matrix {
    /// Has the size of an object only after a run has measured it.
    pub(super) fn calculator_link(&self, crd: &TestedCrd) -> String {
        let mut values = vec![("versions", crd.versions.to_string())];
        for parameter in &crd.parameters {
            if let Some((_, field)) = FIELDS.iter().find(|(name, _)| *name == parameter.name) {
                values.push((field, parameter.value.clone()));
            }
        }
        if let Some(Shape { bytes, fields, structure }) = self.rows().find_map(|row| row.shape) {
            let Structure { maps, managed_keys, managed_bytes } = structure;
            values.push(("size", format!("{bytes} B")));
            values.push(("fields", fields.to_string()));
            values.push(("structure", format!("{maps}-{managed_keys}-{managed_bytes}")));
        }
        let pairs = values.iter().map(|(name, value)| {
            format!("{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC))
        });
        format!("{}?{}", calculator::FILE, Vec::from_iter(pairs).join("&"))
    }
}

pub(super) fn remedy(crd: &TestedCrd) -> String {
    format!(
        "kab's Helm chart rejects the deletion of this CRD, and changes of it that lose data. In kab's repository, run \
         `helm install guards release/chart --set group={}`. It also has the priority level, and \
         `docs/design.md` has the other values.",
        crd.group
    )
}
