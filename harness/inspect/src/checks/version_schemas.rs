//! Served versions with different fields, and no webhook that converts between them.

use serde_json::Value;

use crate::change::schema::compare;
use crate::change::{Difference, FieldChange, Harm};
use crate::crd::Crd;
use crate::evidence;
use crate::inspection::{About, Findings};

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
        let (not_stored, not_served) = (lost(&served, &stored), lost(&stored, &served));
        let (name, version, storage) = (crd.name(), &version.name, &storage.name);
        let dropped = match (not_stored.is_empty(), not_served.is_empty()) {
            (true, true) => continue,
            (false, true) => format!("only the fields that {storage} does not declare"),
            (true, false) => format!("only the fields that {version} does not declare"),
            (false, false) => format!("each field that only {version} or only {storage} has"),
        };
        let title = format!("Clients that write {name} as {version} can lose fields");
        out.warning(&format!("{name}/{version}"), title)
            .detail(format!("Without a conversion webhook, such a write drops {dropped}."))
            .objects(not_stored.into_iter().chain(not_served).collect())
            .remedy(format!(
                "Move the clients to {storage}, and set `served: false` for {version}."
            ));
    }
}

/// Names the fields that `from` keeps, and `to` drops.
fn lost(from: &Value, to: &Value) -> Vec<String> {
    let name = |FieldChange { path, difference, .. }| match difference {
        Difference::Prunes if path.is_empty() => {
            Some("undeclared fields at the top level".to_owned())
        }
        Difference::Prunes | Difference::DeclaredAndPruned => {
            Some(format!("undeclared fields in {path}"))
        }
        _ => (difference.harm() == Harm::Loses).then_some(path),
    };
    compare(from, to).into_iter().filter_map(name).collect()
}
