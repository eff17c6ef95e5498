//! Finds who can reach the objects of each CRD: with its own permissions, or by acting as another account.

use std::collections::BTreeMap;

use super::rbac::{Account, Grant, Grants};
use crate::crd::Crd;

/// The requests that kab considers: a verb, and whether it is for the status.
const REQUESTS: [(&str, bool); 11] = [
    ("get", false),
    ("list", false),
    ("watch", false),
    ("create", false),
    ("update", false),
    ("patch", false),
    ("delete", false),
    ("deletecollection", false),
    ("get", true),
    ("update", true),
    ("patch", true),
];

/// The resources whose writers can start a pod with any service account of the namespace.
const WORKLOADS: [(&str, &str); 9] = [
    ("", "pods"),
    ("", "pods/ephemeralcontainers"),
    ("", "replicationcontrollers"),
    ("apps", "daemonsets"),
    ("apps", "deployments"),
    ("apps", "replicasets"),
    ("apps", "statefulsets"),
    ("batch", "cronjobs"),
    ("batch", "jobs"),
];

/// A set of [`REQUESTS`], with one bit for each.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Verbs(u16);

impl Verbs {
    fn of(grant: &Grant<'_>, crd: &Crd) -> Self {
        let (group, plural) = (&crd.spec.group, &crd.spec.names.plural);
        if !grant.rule.api_groups.iter().flatten().any(|name| name == "*" || name == group) {
            return Self::default();
        }
        let status = format!("{plural}/status");
        let allowed = REQUESTS.iter().enumerate().filter(|(_, (verb, is_status))| {
            grant.allows(verb, group, if *is_status { &status } else { plural })
        });
        Self(allowed.map(|(bit, _)| 1 << bit).sum())
    }

    pub const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    fn requests(self) -> impl Iterator<Item = (&'static str, bool)> {
        let all = REQUESTS.into_iter().enumerate();
        all.filter(move |(bit, _)| self.0 & (1 << bit) != 0).map(|(_, request)| request)
    }

    fn has_any(self, verbs: &[&str]) -> bool {
        self.requests().any(|(verb, _)| verbs.contains(&verb))
    }

    /// The responses to a patch and to the deletion of a collection contain the objects.
    pub fn reads(self) -> bool {
        self.has_any(&["get", "list", "watch", "patch", "deletecollection"])
    }

    pub fn changes(self) -> bool {
        self.has_any(&["create", "update", "patch"])
    }

    pub fn deletes(self) -> bool {
        self.has_any(&["delete", "deletecollection"])
    }

    /// Returns true unless the account can only create objects.
    pub fn affects_existing(self) -> bool {
        self.requests().any(|(verb, _)| verb != "create")
    }

    fn abilities(self) -> [bool; 3] {
        [self.reads(), self.changes(), self.deletes()]
    }

    /// Returns names such as `patch` and `patch status`.
    pub fn names(self) -> Vec<String> {
        let name = |(verb, is_status): (&str, bool)| {
            if is_status { format!("{verb} status") } else { verb.to_string() }
        };
        self.requests().map(name).collect()
    }
}

/// What one rule lets an account do with the objects of one CRD.
#[derive(Clone, Copy)]
pub struct Reach<'a> {
    pub account: &'a Account,
    pub crd: &'a Crd,
    pub verbs: Verbs,
    /// The rule for the objects. With a detour, it is that of the other account.
    pub grant: Grant<'a>,
    pub detour: Option<Detour<'a>>,
}

/// How an account acts as another one.
#[derive(Clone, Copy)]
pub struct Detour<'a> {
    pub other: &'a Account,
    /// `token`, `impersonation` or `pod`.
    pub way: &'static str,
    pub grant: Grant<'a>,
}

impl Reach<'_> {
    pub fn is_for_all_objects(&self) -> bool {
        self.grant.names().is_empty()
    }
}

pub fn direct<'a>(
    accounts: &'a BTreeMap<Account, Vec<Grant<'a>>>,
    crds: &'a [Crd],
) -> Vec<Reach<'a>> {
    let mut found = Vec::new();
    for (account, grants) in accounts {
        for &grant in grants {
            let in_scope =
                crds.iter().filter(|crd| crd.is_namespaced() || grant.namespace.is_none());
            for crd in in_scope {
                let verbs = Verbs::of(&grant, crd);
                if verbs != Verbs::default() {
                    found.push(Reach { account, crd, verbs, grant, detour: None });
                }
            }
        }
    }
    found
}

/// Returns what accounts gain by acting as one other account. `own` is what they can do themselves.
pub fn indirect<'a>(grants: &'a Grants<'a>, crds: &'a [Crd], own: &[Reach<'a>]) -> Vec<Reach<'a>> {
    let mut by_account = BTreeMap::<_, Vec<_>>::new();
    for reach in own.iter().copied().chain(direct(&grants.skipped, crds)) {
        by_account.entry(reach.account).or_default().push(reach);
    }
    let mut found = Vec::new();
    for (account, rules) in &grants.reported {
        let mut candidates = Vec::new();
        let useful: Vec<_> = rules.iter().filter(|grant| can_act(grant)).collect();
        for (&other, reaches) in by_account.iter().filter(|(other, _)| **other != account) {
            let detour = useful
                .iter()
                .find_map(|&&grant| Some(Detour { other, way: way_to(other, &grant)?, grant }));
            if detour.is_some() {
                candidates.extend(reaches.iter().map(|reach| Reach { account, detour, ..*reach }));
            }
        }
        let known = by_account.get(account).map_or(&[][..], Vec::as_slice);
        found.extend(gains(known, candidates));
    }
    found
}

/// Keeps the candidates that add an ability, the widest first. A user who can start a pod in kube-system can act as
/// hundreds of accounts, and one of them is enough to show it.
fn gains<'a>(known: &[Reach<'a>], mut candidates: Vec<Reach<'a>>) -> Vec<Reach<'a>> {
    let mut abilities = BTreeMap::<_, Verbs>::new();
    let mut add = |reach: &Reach<'a>| {
        let places = [None, reach.grant.namespace].map(|place| (reach.crd.name(), place));
        let before = places.iter().filter_map(|place| abilities.get(place));
        let before = before.fold(Verbs::default(), |all, verbs| all.with(*verbs));
        if reach.is_for_all_objects() {
            abilities.insert(places[1], before.with(reach.verbs));
        }
        before.with(reach.verbs).abilities() != before.abilities()
    };
    for reach in known {
        add(reach);
    }
    candidates.sort_by_key(|reach| {
        let missing = reach.verbs.abilities().into_iter().filter(|has| !has).count();
        (!reach.is_for_all_objects(), reach.grant.namespace.is_some(), missing)
    });
    candidates.retain(|reach| add(reach));
    candidates
}

fn starts_pods(grant: &Grant<'_>) -> bool {
    // A create has no name when it is authorized, so a rule with names never allows it.
    let is_unnamed = grant.names().is_empty();
    let writes = |(group, resource): &(&str, &str)| {
        is_unnamed && grant.allows("create", group, resource)
            || ["update", "patch"].iter().any(|verb| grant.allows(verb, group, resource))
    };
    WORKLOADS.iter().any(writes) || grant.allows("create", "", "pods/exec")
}

fn can_act(grant: &Grant<'_>) -> bool {
    let impersonates = |resource: &&str| grant.allows("impersonate", "", resource);
    ["serviceaccounts", "users", "groups"].iter().any(impersonates)
        || grant.allows("create", "", "serviceaccounts/token")
        || starts_pods(grant)
}

/// Returns how `grant` lets its account act as `other`.
fn way_to(other: &Account, grant: &Grant<'_>) -> Option<&'static str> {
    let covers =
        |name: &str| grant.names().is_empty() || grant.names().iter().any(|named| named == name);
    let Some(home) = other.home() else {
        let resource = if other.kind == "Group" { "groups" } else { "users" };
        let is_allowed = grant.namespace.is_none() && grant.allows("impersonate", "", resource);
        return (is_allowed && covers(&other.name)).then_some("impersonation");
    };
    if grant.namespace.is_some_and(|namespace| namespace != home) {
        return None;
    }
    // Any service account of the namespace has the permissions of its group.
    let is_covered = other.service_account().is_none_or(|(_, name)| covers(name));
    if is_covered && grant.allows("create", "", "serviceaccounts/token") {
        Some("token")
    } else if is_covered && grant.allows("impersonate", "", "serviceaccounts") {
        Some("impersonation")
    } else {
        starts_pods(grant).then_some("pod")
    }
}
