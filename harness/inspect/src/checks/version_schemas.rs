//! Served versions with different fields, and no webhook that converts between them.

use crate::change::Harm;
use crate::change::schema::compare;
use crate::crd::Crd;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::names::Examples;

pub const ABOUT: About = About {
    id: "version-schemas",
    looks_for: "served versions that lose each other's fields",
    evidence: evidence::SCHEMA_EVOLUTION_LOSS,
};

pub fn check(crd: &Crd, out: &mut Findings<'_>) {
    let Some(storage) = crd.storage().filter(|_| crd.conversion_webhook().is_none()) else {
        return;
    };
    for version in crd.served().filter(|version| !version.storage) {
        out.examined(1);
        let (stored, served) = (storage.schema(), version.schema());
        let changes = compare(&stored, &served).into_iter().chain(compare(&served, &stored));
        let lost = changes.filter(|change| change.difference.harm() == Harm::Loses);
        let lost: Examples = lost.map(|change| change.path).collect();
        if lost.count == 0 {
            continue;
        }
        let (name, version, storage) = (crd.name(), &version.name, &storage.name);
        let title = format!("Clients that write {name} as {version} can lose fields");
        out.warning(&format!("{name}/{version}"), title)
            .detail(format!(
                "Without a conversion webhook, such a write drops each field that only {version} or \
                 only {storage} has."
            ))
            .objects(lost)
            .remedy(format!("Move the clients to {storage}, and set `served: false` for {version}."));
    }
}
