//! Finds who can reach the objects of each CRD with its own permissions.

use std::collections::BTreeMap;

use super::rbac::{Account, Grant, UNNAMED_VERBS};
use crate::crd::Crd;

/// The requests that kab considers: a verb, and its subresource if it has one.
const REQUESTS: [(&str, &str); 13] = [
    ("get", ""),
    ("list", ""),
    ("watch", ""),
    ("create", ""),
    ("update", ""),
    ("patch", ""),
    ("delete", ""),
    ("deletecollection", ""),
    ("get", "status"),
    ("update", "status"),
    ("patch", "status"),
    ("update", "scale"),
    ("patch", "scale"),
];

/// A set of [`REQUESTS`], with one bit for each.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Verbs(u16);

impl Verbs {
    /// Returns what `grant` allows for all objects, and what it allows only for named ones, which the flag marks. Leaves out
    /// an empty set. Each verb needs `prefix` in the rule.
    pub fn of(grant: &Grant<'_>, crd: &Crd, prefix: &str) -> Vec<(Self, bool)> {
        let group = &crd.spec.group;
        let is_in_scope = crd.is_namespaced() || grant.namespace.is_none();
        if !is_in_scope
            || !grant.rule.api_groups.iter().flatten().any(|name| name == "*" || name == group)
        {
            return Vec::new();
        }
        let has_scale =
            crd.spec.versions.iter().any(|version| version.subresources["scale"].is_object());
        let mut for_all = Self::default();
        let mut for_named = Self::default();
        for (bit, (verb, subresource)) in REQUESTS.into_iter().enumerate() {
            let resource = format!("{}/{subresource}", crd.spec.names.plural);
            let is_served = subresource != "scale" || has_scale;
            if !is_served
                || !grant.allows(&format!("{prefix}{verb}"), group, resource.trim_end_matches('/'))
            {
                continue;
            }
            if grant.names().is_empty() || (UNNAMED_VERBS.contains(&verb) && grant.covers("")) {
                for_all.0 |= 1 << bit;
            } else if grant.names().iter().any(|name| !name.is_empty()) {
                for_named.0 |= 1 << bit;
            }
        }
        [(for_all, false), (for_named, true)]
            .into_iter()
            .filter(|(verbs, _)| verbs.0 != 0)
            .collect()
    }

    pub const fn shared_with(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    pub const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    fn requests(self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let all = REQUESTS.into_iter().enumerate();
        all.filter(move |(bit, _)| self.0 & (1 << bit) != 0).map(|(_, request)| request)
    }

    fn has_any(self, verbs: &[&str]) -> bool {
        self.requests().any(|(verb, _)| verbs.contains(&verb))
    }

    /// The responses to a patch and to a deletion can contain the objects, also in a dry run. That of `scale` does not.
    pub fn reads(self) -> bool {
        self.requests().any(|(verb, subresource)| {
            subresource != "scale" && !["create", "update"].contains(&verb)
        })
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

    pub fn abilities(self) -> [bool; 3] {
        [self.reads(), self.changes(), self.deletes()]
    }

    /// Returns names such as `patch` and `patch status`.
    pub fn names(self) -> Vec<String> {
        let name = |(verb, subresource)| format!("{verb} {subresource}").trim_end().to_owned();
        self.requests().map(name).collect()
    }
}

/// What one rule lets an account do with the objects of one CRD.
#[derive(Clone, Copy)]
pub struct Reach<'a> {
    pub account: &'a Account,
    pub crd: &'a Crd,
    pub verbs: Verbs,
    /// The verbs apply only to the objects that a rule names.
    pub only_named: bool,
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

pub fn direct<'a>(
    accounts: &'a BTreeMap<Account, Vec<Grant<'a>>>,
    crds: &'a [Crd],
) -> Vec<Reach<'a>> {
    let mut found = Vec::new();
    for (account, grants) in accounts {
        for &grant in grants {
            for crd in crds {
                for (verbs, only_named) in Verbs::of(&grant, crd, "") {
                    found.push(Reach { account, crd, verbs, only_named, grant, detour: None });
                }
            }
        }
    }
    found
}
