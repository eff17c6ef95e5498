//! Accounts that can read the custom resources of all namespaces.

use std::collections::BTreeSet;

use super::code_list;
use super::rbac::{Account, Grant, crds_in_use, grants};
use crate::crd::Crd;
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::names::Examples;
use crate::read::Snapshot;

pub const ABOUT: About = About {
    id: "tenant-access",
    looks_for: "accounts that can read the objects of all tenants",
    evidence: evidence::RBAC_LEAK,
};

/// These roles collect the rules of all applications.
const GENERAL_ROLES: [&str; 3] = ["admin", "edit", "view"];

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let mut shared = crds_in_use(snapshot, out);
    shared.retain(|(_, namespaces)| *namespaces > 1);
    out.examined(shared.len());
    for (Account { kind, name }, grants) in grants(snapshot, out) {
        let can_read = |grant: &Grant<'_>, crd: &Crd| {
            let (group, plural) = (&crd.spec.group, &crd.spec.names.plural);
            // A service account whose own role names the group is the CRD's operator.
            let is_operator = kind == "ServiceAccount"
                && grant.rule.api_groups.iter().flatten().any(|named| named == group)
                && !GENERAL_ROLES.contains(&grant.role);
            let may_read =
                ["get", "list", "watch"].iter().any(|verb| grant.allows(verb, group, plural));
            may_read && grant.names().is_empty() && !is_operator
        };
        let exposed = shared.iter().filter(|(crd, _)| grants.iter().any(|one| can_read(one, crd)));
        let exposed: Examples = exposed.map(|(crd, _)| crd.name()).collect();
        if exposed.count == 0 {
            continue;
        }
        let used = grants.iter().filter(|grant| shared.iter().any(|(crd, _)| can_read(grant, crd)));
        let bindings: BTreeSet<_> = used.map(|grant| grant.binding).collect();
        let title = format!("{kind} {name} can read custom resources in all namespaces");
        out.warning(&format!("{kind}/{name}"), title)
            .detail("If the namespaces belong to different tenants, this account sees the data of all.")
            .detail(format!("ClusterRoleBindings: {}.", code_list(bindings)))
            .objects(exposed)
            .remedy("If the account needs only some namespaces, give it a RoleBinding in each, and then remove it from the ClusterRoleBinding. A controller that watches all namespaces needs the binding; accept the finding for it.");
    }
}
