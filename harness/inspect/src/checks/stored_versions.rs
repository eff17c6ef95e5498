//! Old versions in `status.storedVersions`, which block an upgrade that removes them.

use serde_json::json;

use super::crds;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;

pub const ABOUT: About = About {
    id: "stored-versions",
    looks_for: "old versions in `storedVersions`",
    evidence: evidence::APPLY_AFTER_VERSION_REMOVAL,
};

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let migration = snapshot.apis.served.iter().find(|one| one.kind == "StorageVersionMigration");
    let migration =
        migration.filter(|one| one.group == "storagemigration.k8s.io" && one.version != "v1alpha1");
    for crd in crds(snapshot, out) {
        let (name, Some(storage)) = (crd.name(), crd.storage()) else { continue };
        out.examined(1);
        let mut old = crd.stored_versions().to_vec();
        old.retain(|version| *version != storage.name);
        if old.is_empty() {
            continue;
        }
        let old = old.join(", ");
        let finding = out.warning(name, format!("Objects of {name} can still be stored as {old}"));
        finding
            .detail("The API server rejects an upgrade of the CRD that removes a stored version.");
        finding.remedy(format!(
            "Write each object once, so that it is stored as {0}. Only then run `kubectl patch crd {name} \
             --subresource status --type merge -p '{{\"status\":{{\"storedVersions\":[\"{0}\"]}}}}'`.",
            storage.name
        ));
        if let Some(migration) = migration {
            let manifest = json!({
                "apiVersion": migration.api_version(),
                "kind": migration.kind,
                "metadata": { "name": name },
                "spec": { "resource": { "group": crd.spec.group, "resource": crd.spec.names.plural } },
            });
            finding.remedy += " The manifest lets Kubernetes do both.";
            finding.manifest(&format!("migrate-{name}"), &[manifest]);
        }
    }
}
