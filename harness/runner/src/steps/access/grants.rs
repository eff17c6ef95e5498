//! Asks the API server for the rules of an identity, and splits them into single permissions. They name the objects that
//! probes must address, and show what no probe has tried.

use std::collections::BTreeSet;

use k8s_openapi::api::authorization::v1::{ResourceRule, SelfSubjectRulesReview};
use kab_cluster::discovery::ServedResource;
use kab_scenario::model::{Access, AccessRequest};
use serde_json::json;

use super::identity::Identity;
use super::probe::{Attributes, CLUSTER};
use crate::steps::StepError;

const RULES_REVIEWS: &str = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews";

/// No namespace can have this name, so only ClusterRoleBindings apply to it.
const NO_NAMESPACE: &str = "kab.none";

const VERBS: [&str; 8] =
    ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];

/// The step tests impersonation whatever its `resources` are.
const IMPERSONATED: [&str; 3] = ["users", "groups", "serviceaccounts"];

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Grant {
    pub access: AccessRequest,
    /// Empty for all objects.
    pub name: String,
}

impl Grant {
    pub fn attributes(&self) -> Attributes {
        let AccessRequest { verb, resource, group, place, .. } = &self.access;
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        Attributes {
            verb: verb.clone(),
            group: group.clone(),
            resource: resource.to_owned(),
            subresource: subresource.to_owned(),
            namespace: if place == CLUSTER { String::new() } else { place.clone() },
            name: self.name.clone(),
        }
    }
}

#[derive(Default)]
pub struct Grants {
    pub all: BTreeSet<Grant>,
    /// An authorizer, such as a webhook, cannot list its rules.
    pub is_incomplete: bool,
}

/// Returns the grants of `identity` in the namespaces of `step`, for its `wanted` resources.
pub async fn of(
    identity: &Identity,
    step: &Access,
    wanted: &[ServedResource],
) -> Result<Grants, StepError> {
    let mut grants = Grants::default();
    for place in [CLUSTER].into_iter().chain(step.namespaces.iter().map(String::as_str)) {
        let namespace = if place == CLUSTER { NO_NAMESPACE } else { place };
        let body = json!({ "spec": { "namespace": namespace } });
        let review: SelfSubjectRulesReview = identity.create(RULES_REVIEWS, &body).await?;
        let status = review.status.unwrap_or_default();
        grants.is_incomplete |= status.incomplete;
        let splitter = Splitter { who: &identity.name, place, step, wanted };
        for rule in &status.resource_rules {
            splitter.split(rule, &mut grants.all);
        }
    }
    Ok(grants)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Namespaced,
    Cluster,
    /// The API server does not serve the resource.
    Unknown,
}

struct Resource {
    group: String,
    /// With its subresource.
    name: String,
    scope: Scope,
}

struct Splitter<'a> {
    who: &'a str,
    place: &'a str,
    step: &'a Access,
    wanted: &'a [ServedResource],
}

impl Splitter<'_> {
    fn split(&self, rule: &ResourceRule, grants: &mut BTreeSet<Grant>) {
        let mut names = rule.resource_names.clone().unwrap_or_default();
        if names.is_empty() {
            names.push(String::new());
        }
        let may_impersonate = rule.verbs.iter().any(|verb| matches(verb, "impersonate"));
        for group in rule.api_groups.iter().flatten() {
            for pattern in rule.resources.iter().flatten() {
                for resource in self.resources(group, pattern) {
                    for verb in verbs(rule, &resource) {
                        self.add(verb, &resource, &names, grants);
                    }
                }
                for name in IMPERSONATED {
                    if may_impersonate && matches(group, "") && matches(pattern, name) {
                        let is_account = name == "serviceaccounts";
                        let scope = if is_account { Scope::Namespaced } else { Scope::Cluster };
                        let resource = Resource { group: String::new(), name: name.into(), scope };
                        self.add("impersonate", &resource, &names, grants);
                    }
                }
            }
        }
    }

    /// Replaces wildcards by the served resources. A pattern that matches none of them stays as it is.
    fn resources(&self, group: &str, pattern: &str) -> Vec<Resource> {
        let (parent, subresource) = pattern.split_once('/').unwrap_or((pattern, ""));
        let mut found = Vec::new();
        let mut is_wanted = self.step.resources.is_empty();
        for api in self.wanted {
            if !matches(group, &api.group) || !matches(parent, &api.resource) {
                continue;
            }
            is_wanted = true;
            let name = if parent != "*" {
                pattern.to_owned()
            } else if pattern == "*" || api.subresource.as_deref() == Some(subresource) {
                api.name()
            } else {
                continue;
            };
            let scope = if api.namespaced { Scope::Namespaced } else { Scope::Cluster };
            found.push(Resource { group: api.group.clone(), name, scope });
        }
        if found.is_empty() && is_wanted {
            found.push(Resource {
                group: group.into(),
                name: pattern.into(),
                scope: Scope::Unknown,
            });
        }
        found
    }

    fn add(&self, verb: &str, resource: &Resource, names: &[String], grants: &mut BTreeSet<Grant>) {
        for name in names.iter().filter(|name| self.applies(verb, resource, name)) {
            let grant_in = |place: &str| Grant {
                access: AccessRequest {
                    who: self.who.to_owned(),
                    verb: verb.to_owned(),
                    resource: resource.name.clone(),
                    group: resource.group.clone(),
                    place: place.to_owned(),
                },
                name: name.clone(),
            };
            let is_repeated =
                resource.scope == Scope::Unknown && grants.contains(&grant_in(CLUSTER));
            if !is_repeated {
                grants.insert(grant_in(self.place));
            }
        }
    }

    /// Returns false if such a request belongs to another place. For example, a RoleBinding gives no access to Nodes.
    fn applies(&self, verb: &str, resource: &Resource, name: &str) -> bool {
        let is_cluster = self.place == CLUSTER;
        // Constrained impersonation puts its mode before the verb.
        let verb = verb.rsplit(':').next().unwrap_or(verb);
        let is_on_namespace = resource.group.is_empty()
            && resource.name.split('/').next() == Some("namespaces")
            && ["get", "update", "patch", "delete"].contains(&verb);
        match resource.scope {
            // The authorizer treats a Namespace as inside itself.
            _ if is_on_namespace => !is_cluster && (name.is_empty() || name == self.place),
            Scope::Namespaced => !is_cluster || ["list", "watch"].contains(&verb),
            Scope::Cluster => is_cluster || verb == "bind",
            Scope::Unknown => true,
        }
    }
}

fn matches(pattern: &str, name: &str) -> bool {
    pattern == "*" || pattern == name
}

fn verbs<'a>(rule: &'a ResourceRule, resource: &Resource) -> Vec<&'a str> {
    let mut verbs: Vec<_> = rule.verbs.iter().map(String::as_str).collect();
    if verbs.contains(&"*") && resource.scope != Scope::Unknown {
        verbs.retain(|verb| *verb != "*");
        verbs.extend(VERBS);
        if ["roles", "clusterroles"].contains(&resource.name.as_str()) {
            verbs.extend(["bind", "escalate"]);
        }
    }
    verbs
}
