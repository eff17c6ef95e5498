//! Finds who has a permission in the whole cluster, for the checks of access. It leaves out the
//! accounts of Kubernetes itself and of the cluster's provider, and the administrators that every cluster has.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::rbac::v1::{PolicyRule, Subject};
use kab_report::display::numbers::counted;

use super::code_list;
use crate::crd::Crd;
use crate::inspection::Findings;
use crate::names::MAX_NAMES;
use crate::read::Snapshot;

/// Users and groups of the control plane and its installer.
const BUILT_IN_PREFIXES: [&str; 3] = ["system:", "kubeadm:", "eks:"];

/// Names with such a prefix that include other clients.
const OTHER_CLIENTS: [&str; 4] =
    ["system:anonymous", "system:authenticated", "system:serviceaccount", "system:unauthenticated"];

/// The users that AKS binds, with bindings whose names start with `aks-`.
const AKS_USERS: [&str; 4] = ["aks-service", "aks-support", "clusterAdmin", "clusterUser"];

/// Namespaces of OpenShift in which users install their own operators.
const OPENSHIFT_ADD_ONS: [&str; 2] = ["openshift-gitops", "openshift-operators"];

/// A rule that applies in all namespaces.
pub struct Grant<'a> {
    pub binding: &'a str,
    pub role: &'a str,
    pub rule: &'a PolicyRule,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Account {
    /// `User`, `Group` or `ServiceAccount`.
    pub kind: String,
    pub name: String,
}

impl Grant<'_> {
    pub fn allows(&self, verb: &str, group: &str, resource: &str) -> bool {
        let has = |all: &[String], name| all.iter().any(|one| one == "*" || one == name);
        has(&self.rule.verbs, verb)
            && has(self.rule.api_groups.as_deref().unwrap_or_default(), group)
            && has(self.rule.resources.as_deref().unwrap_or_default(), resource)
    }

    /// The objects to which the rule is limited; empty for all.
    pub fn names(&self) -> &[String] {
        self.rule.resource_names.as_deref().unwrap_or_default()
    }
}

pub fn grants<'a>(
    snapshot: &'a Snapshot,
    out: &mut Findings<'_>,
) -> BTreeMap<Account, Vec<Grant<'a>>> {
    let mut grants = BTreeMap::<_, Vec<_>>::new();
    let (Some(roles), Some(bindings)) = (out.seen(&snapshot.roles), out.seen(&snapshot.bindings))
    else {
        return grants;
    };
    let mut providers = BTreeSet::new();
    for bound in bindings {
        let binding = bound.metadata.name.as_deref().unwrap_or_default();
        let role = bound.role_ref.name.as_str();
        let found = roles.iter().find(|one| one.metadata.name.as_deref() == Some(role));
        let rules = found.and_then(|role| role.rules.as_deref()).unwrap_or_default();
        for subject in bound.subjects.iter().flatten().filter(|one| !is_built_in(one, binding)) {
            let name = match &subject.namespace {
                Some(namespace) if subject.kind == "ServiceAccount" => {
                    format!("{namespace}/{}", subject.name)
                }
                _ => subject.name.clone(),
            };
            if is_of_provider(subject, binding) {
                providers.insert(name);
                continue;
            }
            let account = grants.entry(Account { kind: subject.kind.clone(), name }).or_default();
            account.extend(rules.iter().map(|rule| Grant { binding, role, rule }));
        }
    }
    if !providers.is_empty() {
        out.note(format!(
            "The checks of access skipped {} of the cluster's provider, such as {}.",
            counted(providers.len() as u64, "account"),
            code_list(providers.iter().take(MAX_NAMES))
        ));
    }
    grants
}

/// Recognises the accounts of AKS, of the Helm controller of k3s, and of OpenShift's operators.
fn is_of_provider(subject: &Subject, binding: &str) -> bool {
    match subject.namespace.as_deref().filter(|_| subject.kind == "ServiceAccount") {
        Some("kube-system") => {
            subject.name.starts_with("helm-") && binding.starts_with("helm-kube-system-")
        }
        Some(namespace) => {
            namespace.starts_with("openshift-") && !OPENSHIFT_ADD_ONS.contains(&namespace)
        }
        None => {
            subject.kind == "User"
                && AKS_USERS.contains(&subject.name.as_str())
                && binding.starts_with("aks-")
        }
    }
}

fn is_built_in(subject: &Subject, binding: &str) -> bool {
    if subject.kind == "ServiceAccount" {
        return subject.namespace.as_deref() == Some("kube-system")
            && binding.starts_with("system:");
    }
    let starts_with_any = |all: &[&str]| all.iter().any(|start| subject.name.starts_with(start));
    starts_with_any(&BUILT_IN_PREFIXES) && !starts_with_any(&OTHER_CLIENTS)
}

/// Returns the CRDs with objects, each with the number of namespaces that have some.
pub fn crds_in_use<'a>(snapshot: &'a Snapshot, out: &mut Findings<'_>) -> Vec<(&'a Crd, usize)> {
    let crds = super::crds(snapshot, out);
    let kinds = super::kinds(snapshot, out, |kind| kind.custom.is_some());
    let in_use = kinds.into_iter().filter(|kind| kind.objects.read > 0).filter_map(|kind| {
        Some((crds.iter().find(|crd| crd.name() == kind.name)?, kind.objects.per_namespace.len()))
    });
    in_use.collect()
}
