//! Entries in `managedFields` for a version that was removed, or is about to be.

use super::{code_list, crds, kinds};
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;

pub const ABOUT: About = About {
    id: "managed-fields",
    looks_for: "old versions in `managedFields`",
    evidence: evidence::APPLY_AFTER_VERSION_REMOVAL,
};

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let crds = crds(snapshot, out);
    for kind in kinds(snapshot, out, |kind| kind.custom.is_some()) {
        let name = &kind.name;
        out.examined(kind.objects.read);
        let Some(crd) = crds.iter().find(|crd| crd.name() == name) else { continue };
        for (version, used) in &kind.objects.managed_versions {
            let subject = format!("{name}/{version}");
            let finding = match crd.version(version) {
                None => out
                    .problem(&subject, format!("Server-side apply fails for objects of {name}"))
                    .detail(format!("Their `managedFields` name {version}, which the CRD no longer has."))
                    .remedy(format!(
                        "Reset the field of each object: `kubectl patch {name} NAME --type merge -p \
                         '{{\"metadata\":{{\"managedFields\":[{{}}]}}}}'`. Clients must then force \
                         their next change."
                    )),
                Some(old) if !old.storage && (old.deprecated || !old.served) => out
                    .warning(&subject, format!("Objects of {name} still name {version} in `managedFields`"))
                    .detail("After you remove this version from the CRD, server-side apply fails for them.")
                    .remedy("Before the removal, let each field manager apply its fields in the new version."),
                Some(_) => continue,
            };
            finding.detail(format!("Field managers: {}.", code_list(&used.managers)));
            finding.objects(used.objects.clone());
        }
    }
}
