//! Fills the table of who can reach each kind, and warns of accounts that cross the boundary between tenants.

use std::collections::{BTreeMap, BTreeSet};

use super::access_table;
use super::code_list;
use super::rbac::{Account, Grants, RoleId, crds_in_use};
use super::reach::{self, Reach, Verbs};
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::names::{Examples, MAX_NAMES};
use crate::read::Snapshot;
use crate::read::kinds::Kind;

pub const ABOUT: About = About {
    id: "tenant-access",
    looks_for: "accounts that can reach the objects of other tenants",
    evidence: evidence::RBAC_LEAK,
};

/// These roles collect the rules of all applications.
const GENERAL_ROLES: [&str; 3] = ["admin", "edit", "view"];

/// Why an account gets a warning, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Exposure {
    Everyone,
    AllNamespaces,
    OtherTenants,
}

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let in_use = crds_in_use(snapshot, out);
    out.examined(in_use.len());
    let crds = super::crds(snapshot, out);
    let grants = Grants::everywhere(snapshot, out);
    let direct = reach::direct(&grants.reported, crds);
    let indirect = reach::indirect(&grants, crds, &direct);
    out.access(access_table::rows(&[direct.as_slice(), &indirect].concat()));

    let shared_roles = shared_roles(&direct);
    for reaches in direct.chunk_by(|a, b| a.account == b.account) {
        let mut exposed = Vec::new();
        for (crd, kind) in &in_use {
            let of_kind = reaches.iter().filter(|reach| reach.crd.name() == crd.name());
            let mut of_kind: Vec<_> = of_kind.copied().collect();
            let all = verbs(&of_kind);
            let is_tenant = of_kind.iter().any(|reach| has_tenants_role(reach, &shared_roles));
            of_kind.retain(|reach| {
                reach.is_for_all_objects()
                    && reach.verbs.affects_existing()
                    && (is_tenant || !is_operator(reach, all, kind, &shared_roles))
            });
            exposed.extend(exposure(&of_kind, kind).map(|exposure| (exposure, of_kind)));
        }
        if let Some(worst) = exposed.iter().map(|(exposure, _)| *exposure).min() {
            exposed.retain(|(exposure, _)| *exposure == worst);
            let kinds: Vec<_> = exposed.into_iter().map(|(_, reaches)| reaches).collect();
            warn(reaches[0].account, worst, &kinds, out);
        }
    }
}

fn verbs(reaches: &[Reach<'_>]) -> Verbs {
    reaches.iter().fold(Verbs::default(), |all, reach| all.with(reach.verbs))
}

/// Returns the roles that several accounts have, at least one through a RoleBinding. The accounts of an operator can
/// share a role, too, but they have it in the whole cluster.
fn shared_roles<'a>(reaches: &[Reach<'a>]) -> BTreeSet<RoleId<'a>> {
    let mut holders = BTreeMap::<_, BTreeSet<_>>::new();
    for reach in reaches {
        holders.entry(reach.grant.role).or_default().insert(reach.account);
    }
    let namespaced = reaches.iter().filter(|reach| reach.grant.namespace.is_some());
    namespaced.map(|reach| reach.grant.role).filter(|role| holders[role].len() > 1).collect()
}

fn has_tenants_role(reach: &Reach<'_>, shared: &BTreeSet<RoleId<'_>>) -> bool {
    let Reach { account, grant, .. } = reach;
    grant.namespace.is_some_and(|namespace| account.home() == Some(namespace))
        && shared.contains(&grant.role)
        && !GENERAL_ROLES.contains(&grant.role.name)
}

/// Guesses that a service account is the CRD's operator if a role of its own names the group. `all` is everything that
/// the account may do with the kind.
fn is_operator(reach: &Reach<'_>, all: Verbs, kind: &Kind, shared: &BTreeSet<RoleId<'_>>) -> bool {
    let Reach { account, crd, grant, .. } = reach;
    let Some((home, _)) = account.service_account() else { return false };
    let is_reading_tenant = grant.namespace.is_some()
        && kind.objects.per_namespace.contains_key(home)
        && !all.changes();
    grant.rule.api_groups.iter().flatten().any(|group| *group == crd.spec.group)
        && !GENERAL_ROLES.contains(&grant.role.name)
        && !shared.contains(&grant.role)
        && !is_reading_tenant
}

/// `reaches` are those of one account for `kind`.
fn exposure(reaches: &[Reach<'_>], kind: &Kind) -> Option<Exposure> {
    let Reach { account, crd, .. } = reaches.first()?;
    if !crd.is_namespaced() {
        // Operators often let everyone read their cluster-wide settings.
        let all = verbs(reaches);
        return (account.is_broad() && (all.changes() || all.deletes()))
            .then_some(Exposure::Everyone);
    }
    let tenants = &kind.objects.per_namespace;
    let is_cluster_wide = reaches.iter().any(|reach| reach.grant.namespace.is_none());
    let bound: BTreeSet<_> = reaches.iter().filter_map(|reach| reach.grant.namespace).collect();
    let reached: Vec<_> = tenants
        .keys()
        .filter(|tenant| is_cluster_wide || bound.contains(tenant.as_str()))
        .collect();
    if account.is_broad() {
        return (!reached.is_empty()).then_some(Exposure::Everyone);
    }
    if is_cluster_wide {
        return (tenants.len() > 1).then_some(Exposure::AllNamespaces);
    }
    let crosses = match account.home() {
        Some(home) if tenants.contains_key(home) => reached.iter().any(|tenant| *tenant != home),
        Some(_) => reached.len() > 1,
        // People often work in several namespaces.
        None => reached.len() > 1 && reached.len() == tenants.len(),
    };
    crosses.then_some(Exposure::OtherTenants)
}

/// `kinds` has what the account can do with each exposed kind.
fn warn(account: &Account, exposure: Exposure, kinds: &[Vec<Reach<'_>>], out: &mut Findings<'_>) {
    let reaches = kinds.concat();
    let all = verbs(&reaches);
    let does = match (all.reads(), all.changes(), all.deletes()) {
        (true, true, true) => "read, change and delete",
        (true, true, false) => "read and change",
        (true, false, true) => "read and delete",
        (true, false, false) => "read",
        (false, true, true) => "change and delete",
        (false, true, false) => "change",
        (false, false, _) => "delete",
    };
    let (title, detail, remedy) = match exposure {
        Exposure::Everyone => (
            format!("{account} can {does} custom resources"),
            "This group includes the pods of all namespaces, or clients that have not logged in.",
            "Replace the group in the binding with the accounts that need the objects.",
        ),
        Exposure::AllNamespaces => (
            format!("{account} can {does} custom resources in all namespaces"),
            "If the namespaces belong to different tenants, this account reaches the data of all.",
            "If the account needs only one namespace, give it a RoleBinding there, and then remove it from the \
             ClusterRoleBinding. A controller that watches all namespaces needs the binding; accept the finding for it.",
        ),
        Exposure::OtherTenants => (
            format!("{account} can {does} the custom resources of other namespaces"),
            "If the namespaces belong to different tenants, this account crosses the boundary between them.",
            "Remove the account from the RoleBindings of other tenants. If the namespaces belong together, accept the finding.",
        ),
    };
    let bindings: BTreeSet<_> = reaches.iter().map(|reach| reach.grant.source()).collect();
    let names: Examples = kinds.iter().map(|reaches| reaches[0].crd.name()).collect();
    out.warning(&format!("{}/{}", account.kind, account.name), title)
        .detail(detail)
        .detail(format!("Bindings: {}.", code_list(bindings.iter().take(MAX_NAMES))))
        .objects(names)
        .remedy(remedy);
}
