//! Finds what accounts can reach by acting as one other account: with its token, in its pod, or by impersonation.

use std::collections::BTreeMap;

use super::rbac::{Account, Grant, Grants};
use super::reach::{Detour, Reach, Verbs, direct};
use crate::crd::Crd;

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

/// Constrained impersonation has a verb for each kind of identity, with resources in this group.
const AUTHENTICATION: &str = "authentication.k8s.io";

/// `own` is what the accounts can do themselves.
pub fn indirect<'a>(grants: &'a Grants<'a>, crds: &'a [Crd], own: &[Reach<'a>]) -> Vec<Reach<'a>> {
    let mut by_account = BTreeMap::<_, Vec<_>>::new();
    for reach in own.iter().copied().chain(direct(&grants.skipped, crds)) {
        by_account.entry(reach.account).or_default().push(reach);
    }
    let mut found = Vec::new();
    for (account, rules) in &grants.reported {
        let mut candidates = Vec::new();
        let useful: Vec<_> = rules.iter().copied().filter(can_act).collect();
        for (&other, reaches) in by_account.iter().filter(|(other, _)| **other != account) {
            let through = |detour| {
                reaches.iter().map(move |reach| Reach { account, detour: Some(detour), ..*reach })
            };
            let mode = if other.home().is_some() { "serviceaccount" } else { "user-info" };
            if let Some(detour) = unconstrained(other, &useful) {
                candidates.extend(through(detour));
            } else if let Some(detour) =
                impersonation(other, &useful, &format!("impersonate:{mode}"), AUTHENTICATION)
            {
                candidates
                    .extend(through(detour).flat_map(|reach| constrained(reach, rules, mode)));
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
        if !reach.only_named {
            abilities.insert(places[1], before.with(reach.verbs));
        }
        before.with(reach.verbs).abilities() != before.abilities()
    };
    for reach in known {
        add(reach);
    }
    candidates.sort_by_key(|reach| {
        let missing = reach.verbs.abilities().into_iter().filter(|has| !has).count();
        (reach.only_named, reach.grant.namespace.is_some(), missing)
    });
    candidates.retain(|reach| add(reach));
    candidates
}

fn starts_pods(grant: &Grant<'_>) -> bool {
    let writes = |(group, resource): &(&str, &str)| {
        // A create has the empty name when it is authorized.
        grant.covers("") && grant.allows("create", group, resource)
            || ["update", "patch"].iter().any(|verb| grant.allows(verb, group, resource))
    };
    WORKLOADS.iter().any(writes) || grant.allows("create", "", "pods/exec")
}

/// Sorts out most rules, before kab tries the others with each account.
fn can_act(grant: &Grant<'_>) -> bool {
    grant.rule.verbs.iter().any(|verb| verb == "*" || verb.starts_with("impersonate"))
        || grant.allows("create", "", "serviceaccounts/token")
        || starts_pods(grant)
}

/// Returns a way in which `grants` let their account do all that `other` can.
fn unconstrained<'a>(other: &'a Account, grants: &[Grant<'a>]) -> Option<Detour<'a>> {
    let at_home = || grants.iter().copied().filter(|grant| applies_at_home(grant, other));
    let token = at_home()
        .find(|grant| names(grant, other) && grant.allows("create", "", "serviceaccounts/token"));
    token
        .map(|grant| Detour { other, way: "token", grant })
        .or_else(|| impersonation(other, grants, "impersonate", ""))
        .or_else(|| at_home().find(starts_pods).map(|grant| Detour { other, way: "pod", grant }))
}

fn applies_at_home(grant: &Grant<'_>, other: &Account) -> bool {
    other.home().is_some_and(|home| grant.namespace.is_none_or(|namespace| namespace == home))
}

/// Any service account of a namespace has the permissions of its group.
fn names(grant: &Grant<'_>, other: &Account) -> bool {
    other.service_account().is_none_or(|(_, name)| grant.covers(name))
}

fn impersonation<'a>(
    other: &'a Account,
    grants: &[Grant<'a>],
    verb: &str,
    group: &str,
) -> Option<Detour<'a>> {
    let on = |resource: &'static str| {
        let is_namespaced = resource == "serviceaccounts";
        grants.iter().copied().filter(move |grant| {
            (is_namespaced || grant.namespace.is_none()) && grant.allows(verb, group, resource)
        })
    };
    let grant = if other.home().is_some() {
        on("serviceaccounts").find(|grant| applies_at_home(grant, other) && names(grant, other))?
    } else if other.kind == "Group" {
        // The API server rejects a group without a user.
        on("users").chain(on("serviceaccounts")).next()?;
        on("groups").find(|grant| grant.covers(&other.name))?
    } else {
        on("users").find(|grant| grant.covers(&other.name))?
    };
    Some(Detour { other, way: "impersonation", grant })
}

/// Returns the parts of `reach` for which one of `rules` has a verb such as `impersonate-on:serviceaccount:list`.
fn constrained<'a>(reach: Reach<'a>, rules: &[Grant<'a>], mode: &str) -> Vec<Reach<'a>> {
    let mut parts = Vec::new();
    for rule in rules {
        let namespace = match (reach.grant.namespace, rule.namespace) {
            (Some(reached), Some(allowed)) if reached != allowed => continue,
            (reached, allowed) => reached.or(allowed),
        };
        for (verbs, only_named) in Verbs::of(rule, reach.crd, &format!("impersonate-on:{mode}:")) {
            parts.push(Reach {
                verbs: reach.verbs.shared_with(verbs),
                only_named: reach.only_named || only_named,
                grant: Grant { namespace, ..reach.grant },
                ..reach
            });
        }
    }
    parts
}
