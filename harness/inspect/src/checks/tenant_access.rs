//! Fills the table of who can reach each kind, and warns of accounts that cross the boundary between tenants.
//!
//! An account that crosses it without a warning has an [`Excuse`], which a note names. No excuse may come from having a
//! permission, because more permissions would then give a milder answer.

use std::collections::{BTreeMap, BTreeSet};

use super::access_table;
use super::code_list;
use super::detours;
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

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Excuse {
    Operator,
    Person,
    Limited,
    Detour,
}

impl Excuse {
    fn note(self, accounts: &str) -> String {
        match self {
            Self::Operator => format!(
                "kab took these service accounts for operators, so their access to several tenants gets no warning: \
                 {accounts}. Each has a role of its own that names the kind's group, and its namespace has no objects of the kind."
            ),
            Self::Person => format!(
                "These users and groups reach several tenants, but not all: {accounts}. They get no warning, because people \
                 often work in several namespaces."
            ),
            Self::Limited => format!(
                "These accounts get no warning for other tenants, because there they can only create objects, or reach \
                 those that a rule names: {accounts}."
            ),
            Self::Detour => format!(
                "These accounts get no warning, because they reach other tenants only by acting as another account: \
                 {accounts}."
            ),
        }
    }
}

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let in_use = crds_in_use(snapshot, out);
    out.examined(in_use.len());
    let crds = super::crds(snapshot, out);
    let grants = Grants::everywhere(snapshot, out);
    let direct = reach::direct(&grants.reported, crds);
    let indirect = detours::indirect(&grants, crds, &direct);
    let mut all = [direct.as_slice(), &indirect].concat();
    out.access(access_table::rows(&all));

    let shared_roles = shared_roles(&direct);
    let mut excused = BTreeMap::<Excuse, BTreeSet<&Account>>::new();
    all.sort_by_key(|reach| reach.account);
    for reaches in all.chunk_by(|a, b| a.account == b.account) {
        let account = reaches[0].account;
        let mut exposed = Vec::new();
        for (crd, kind) in &in_use {
            let of_kind = reaches.iter().filter(|reach| reach.crd.name() == crd.name());
            let mut of_kind: Vec<_> = of_kind.copied().collect();
            if let Some(excuse) = drop_excused(&mut of_kind, kind, &shared_roles) {
                excused.entry(excuse).or_default().insert(account);
            }
            exposed.extend(exposure(&of_kind, kind).map(|exposure| (exposure, of_kind)));
        }
        if let Some(worst) = exposed.iter().map(|(exposure, _)| *exposure).min() {
            exposed.retain(|(exposure, _)| *exposure == worst);
            let kinds: Vec<_> = exposed.into_iter().map(|(_, reaches)| reaches).collect();
            warn(account, worst, &kinds, out);
        }
    }
    for (excuse, accounts) in excused {
        out.note(excuse.note(&code_list(accounts.iter().map(|account| &account.name))));
    }
}

/// Removes what has an excuse from the `reaches` of one account for `kind`. If that saves the account a warning, returns
/// the excuse that decided it.
fn drop_excused(
    reaches: &mut Vec<Reach<'_>>,
    kind: &Kind,
    shared: &BTreeSet<RoleId<'_>>,
) -> Option<Excuse> {
    exposure(reaches, kind)?;
    [Excuse::Detour, Excuse::Limited, Excuse::Operator, Excuse::Person].into_iter().find(|excuse| {
        match excuse {
            Excuse::Detour => reaches.retain(|reach| reach.detour.is_none()),
            Excuse::Limited => {
                reaches.retain(|reach| !reach.only_named && reach.verbs.affects_existing());
            }
            Excuse::Operator if reaches.iter().any(|reach| has_tenants_role(reach, shared)) => {}
            Excuse::Operator => reaches.retain(|reach| !is_operator(reach, kind, shared)),
            Excuse::Person if is_person_in_some_tenants(reaches, kind) => reaches.clear(),
            Excuse::Person => {}
        }
        exposure(reaches, kind).is_none()
    })
}

fn is_person_in_some_tenants(reaches: &[Reach<'_>], kind: &Kind) -> bool {
    reaches.iter().all(|reach| reach.account.home().is_none() && !reach.account.is_broad())
        && reached_tenants(reaches, kind).len() < kind.objects.per_namespace.len()
}

fn reached_tenants<'k>(reaches: &[Reach<'_>], kind: &'k Kind) -> Vec<&'k String> {
    let bound: BTreeSet<_> = reaches.iter().map(|reach| reach.grant.namespace).collect();
    let tenants = kind.objects.per_namespace.keys();
    tenants
        .filter(|tenant| bound.contains(&None) || bound.contains(&Some(tenant.as_str())))
        .collect()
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

fn is_operator(reach: &Reach<'_>, kind: &Kind, shared: &BTreeSet<RoleId<'_>>) -> bool {
    let Reach { account, grant, .. } = reach;
    account
        .service_account()
        .is_some_and(|(home, _)| !kind.objects.per_namespace.contains_key(home))
        && grant.rule.api_groups.iter().flatten().all(|group| group != "*")
        && !GENERAL_ROLES.contains(&grant.role.name)
        && !shared.contains(&grant.role)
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
    let reached = reached_tenants(reaches, kind);
    if account.is_broad() {
        return (!reached.is_empty()).then_some(Exposure::Everyone);
    }
    if is_cluster_wide {
        return (tenants.len() > 1).then_some(Exposure::AllNamespaces);
    }
    let crosses = match account.home() {
        Some(home) if tenants.contains_key(home) => reached.iter().any(|tenant| *tenant != home),
        _ => reached.len() > 1,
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
        (false, ..) => "change",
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
