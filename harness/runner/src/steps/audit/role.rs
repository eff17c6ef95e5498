//! The smallest role for an account: the permissions that it used, and those that it needs although
//! the audit log shows no request for them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

/// A permission: API group, resource and verb.
pub type Permission = (String, String, String);

/// Verbs that the API server checks as a part of other requests.
const INDIRECT_VERBS: [&str; 6] = ["bind", "escalate", "impersonate", "use", "approve", "sign"];

/// With these, a metrics server checks its clients. kab does not request the metrics.
const REVIEWS: [&str; 2] = ["tokenreviews", "subjectaccessreviews"];

/// Why a permission is in the role.
#[derive(Debug, Clone, Copy)]
enum Reason {
    Requests(u64),
    Other(&'static str),
}

#[derive(Debug)]
pub struct SmallestRole {
    permissions: BTreeMap<Permission, Reason>,
    /// What the account's own roles name, with wildcards as `*`.
    granted: BTreeSet<Permission>,
}

impl SmallestRole {
    /// Starts with the permissions in the account's `roles` that a run cannot show to be unused.
    pub fn new(roles: &[Value]) -> Self {
        let mut role = Self { permissions: BTreeMap::new(), granted: granted(roles) };
        for permission in role.granted.clone() {
            let (group, resource, verb) = (&permission.0, &permission.1, permission.2.as_str());
            if resource == "leases" {
                for needed in ["get", "create", "update"]
                    .into_iter()
                    .filter(|one| [*one, "*"].contains(&verb))
                {
                    role.keep(
                        (group.clone(), resource.clone(), needed.to_owned()),
                        "for leader election",
                    );
                }
            } else if resource.ends_with("/finalizers") && verb == "update" {
                role.keep(permission, "for owner references");
            } else if REVIEWS.contains(&resource.as_str()) && verb == "create" {
                role.keep(permission, "for protected metrics");
            } else if INDIRECT_VERBS.contains(&verb) {
                role.keep(permission, "for checks that the audit log does not show");
            }
        }
        role
    }

    /// Adds the `used` permissions with their number of requests, and the `implied` creates.
    pub fn add(&mut self, used: &BTreeMap<Permission, u64>, implied: &BTreeSet<Permission>) {
        for (permission, count) in used {
            match self.permissions.get_mut(permission) {
                Some(Reason::Requests(total)) => *total += count,
                _ => {
                    self.permissions.insert(permission.clone(), Reason::Requests(*count));
                }
            }
            let (group, resource, verb) = permission.clone();
            // Informers that start with a watch fall back to a list.
            if verb == "watch" {
                self.keep((group, resource, "list".to_owned()), "for informers");
            }
        }
        for permission in implied {
            self.keep(permission.clone(), "for a patch or update that creates");
        }
    }

    /// Adds `permission` if it is missing, with the comment `why`.
    pub fn keep(&mut self, permission: Permission, why: &'static str) {
        self.permissions.entry(permission).or_insert(Reason::Other(why));
    }

    pub fn permissions(&self) -> impl Iterator<Item = &Permission> {
        self.permissions.keys()
    }

    /// Whether the role has permissions for leader election, and no request used them.
    pub fn has_idle_leases(&self) -> bool {
        let mut leases = self.permissions.iter().filter(|(one, _)| one.1 == "leases").peekable();
        leases.peek().is_some() && leases.all(|(_, reason)| matches!(reason, Reason::Other(_)))
    }

    /// Returns the granted permissions that this role does not need. Wildcards cannot be counted
    /// and are ignored; `None` if nothing else is granted.
    pub fn unused(&self) -> Option<BTreeSet<Permission>> {
        let is_named =
            |one: &&Permission| ![&one.0, &one.1, &one.2].iter().any(|part| part.contains('*'));
        let mut named = self.granted.iter().filter(is_named).peekable();
        named.peek()?;
        Some(named.filter(|one| !self.permissions.contains_key(*one)).cloned().collect())
    }

    /// The `rules` of a ClusterRole.
    pub fn rules(&self) -> Value {
        let rules = rules(self.permissions()).into_iter();
        rules.map(|((group, resource), verbs)| json!({ "apiGroups": [group], "resources": [resource], "verbs": verbs })).collect()
    }

    /// The ClusterRole as YAML, with the reason for each permission in a comment.
    pub fn yaml(&self) -> String {
        let mut text = "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\n\
                        metadata: { name: smallest }\nrules:\n"
            .to_owned();
        for ((group, resource), verbs) in rules(self.permissions()) {
            let own =
                self.permissions.iter().filter(|(one, _)| one.0 == group && one.1 == resource);
            let reasons = own.map(|((_, _, verb), reason)| match reason {
                Reason::Requests(count) => format!("{count} {verb}"),
                Reason::Other(why) => format!("{verb} {why}"),
            });
            let (verbs, reasons) = (verbs.join(", "), reasons.collect::<Vec<_>>().join(", "));
            text += &format!(
                "  # {reasons}\n  - {{ apiGroups: [\"{group}\"], resources: [\"{resource}\"], verbs: [{verbs}] }}\n"
            );
        }
        text
    }
}

fn granted(roles: &[Value]) -> BTreeSet<Permission> {
    let texts = |list: &Value| -> Vec<String> {
        list.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
    };
    let mut granted = BTreeSet::new();
    for rule in roles.iter().flat_map(|role| role["rules"].as_array()).flatten() {
        for group in texts(&rule["apiGroups"]) {
            for resource in texts(&rule["resources"]) {
                let verbs = texts(&rule["verbs"]).into_iter();
                granted.extend(verbs.map(|verb| (group.clone(), resource.clone(), verb)));
            }
        }
    }
    granted
}

/// Groups the verbs of `permissions` by API group and resource.
fn rules<'a>(
    permissions: impl IntoIterator<Item = &'a Permission>,
) -> BTreeMap<(&'a str, &'a str), Vec<&'a str>> {
    let mut rules = BTreeMap::<_, Vec<_>>::new();
    for (group, resource, verb) in permissions {
        rules.entry((group.as_str(), resource.as_str())).or_default().push(verb.as_str());
    }
    rules
}

/// Formats permissions as `get, list pods; watch orders.shop.io`; `None` if there are none.
pub fn describe(permissions: &BTreeSet<Permission>) -> Option<String> {
    let rules = rules(permissions).into_iter().map(|((group, resource), verbs)| {
        let dot = if group.is_empty() { "" } else { "." };
        format!("{} {resource}{dot}{group}", verbs.join(", "))
    });
    let rules: Vec<_> = rules.collect();
    (!rules.is_empty()).then(|| rules.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn role(resource: &str, verbs: &[&str]) -> Value {
        json!({ "rules": [{ "apiGroups": [""], "resources": [resource], "verbs": verbs }] })
    }

    fn of(resource: &str, verb: &str) -> Permission {
        (String::new(), resource.to_owned(), verb.to_owned())
    }

    #[test]
    fn permissions_are_unused_unless_they_are_needed_without_a_request() {
        let mut smallest = SmallestRole::new(&[
            role("pods", &["get", "list", "watch", "create"]),
            role("pods/finalizers", &["update"]),
            role("leases", &["update", "delete"]),
            role("tokenreviews", &["create"]),
            role("*", &["*"]),
        ]);
        smallest.add(&[(of("pods", "watch"), 2)].into(), &[of("pods", "create")].into());
        assert_eq!(describe(&smallest.unused().unwrap()).unwrap(), "delete leases; get pods");
        let text = smallest.yaml();
        assert!(
            text.contains("list for informers, 2 watch") && text.contains("[create, list, watch]"),
            "{text}"
        );
        assert!(smallest.has_idle_leases());
        smallest.add(&[(of("leases", "update"), 1)].into(), &BTreeSet::new());
        assert!(!smallest.has_idle_leases());
        assert_eq!(SmallestRole::new(&[role("*", &["*"])]).unused(), None);
    }
}
