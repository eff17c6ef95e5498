//! Computes the permissions that kab needs to deploy and remove a system, so that it can check
//! them before it changes an existing cluster.

use k8s_openapi::Resource;
use k8s_openapi::api::admissionregistration::v1::{
    ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use k8s_openapi::api::core::v1::{Namespace, ResourceQuota, ServiceAccount};
use k8s_openapi::api::flowcontrol::v1::{FlowSchema, PriorityLevelConfiguration};
use k8s_openapi::api::rbac::v1::{ClusterRole, Role, RoleBinding};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_scenario::model::{Admission, System};

use super::objects::roles::{GATEWAY, INFORMER, LOAD, WATCHER};
use super::prerequisites::has_limits;
use crate::defect::{Defect, Defects};
use crate::deploy::access::{FULL_ACCESS, Rule};
use crate::entity::{GROUP, PLURAL};

/// Verbs of [`crate::deploy::apply`].
const APPLY: &[&str] = &["create", "patch"];

/// Verbs of [`crate::sweep`].
const SWEEP: &[&str] = &["list", "delete"];

/// A service account that a scenario needs in addition to those of the apps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Account {
    Load,
    Watcher,
}

/// The properties of a deployment that determine the required permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Needs {
    /// The system under test to deploy.
    pub variant: System,
    /// The system's deliberate flaws. They decide which roles its processes get.
    pub defects: Defects,
    /// Whether an operator deploys it.
    pub by_operator: bool,
    pub accounts: Vec<Account>,
    /// Whether the cluster has a controller manager, which empties deleted namespaces.
    pub controllers: bool,
}

impl Needs {
    /// Returns all required permissions, unordered and possibly with duplicates.
    pub fn all(&self) -> Vec<Rule> {
        // The operator can grant any permission to its instances.
        if self.by_operator || self.variant == System::Bare {
            return FULL_ACCESS.to_vec();
        }
        let granted = self.granted();
        let mut cluster = vec![kind::<Namespace>(), kind::<CustomResourceDefinition>()];
        let mut namespaced = vec![kind::<ServiceAccount>(), kind::<RoleBinding>()];
        let mut rules = vec![
            // To see whether they exist.
            kind::<Namespace>().allow(&["get"]),
            kind::<CustomResourceDefinition>().allow(&["get", "watch"]),
            kind::<ServiceAccount>().allow(&["get"]),
            GroupResource("", "serviceaccounts/token").allow(&["create"]),
            kind::<SubjectAccessReview>().allow(&["create"]),
            // Dry runs, and the check of what is stored.
            GroupResource(GROUP, PLURAL).allow(&["create", "list"]),
        ];
        if self.defects.has(Defect::ClusterAdmin) {
            rules.push(kind::<ClusterRole>().allow(&["bind"]));
        }
        if !granted.is_empty() {
            namespaced.push(kind::<Role>());
            rules.push(kind::<RoleBinding>().allow(&["delete"]));
        }
        if has_limits(self.variant) {
            cluster.extend([kind::<FlowSchema>(), kind::<PriorityLevelConfiguration>()]);
            namespaced.push(kind::<ResourceQuota>());
            rules.extend([
                kind::<FlowSchema>().allow(&["get"]),
                kind::<ResourceQuota>().allow(&["get"]),
                GroupResource("", "resourcequotas/status").allow(&["patch"]),
            ]);
        }
        match self.variant.admission() {
            Some(Admission::Webhook) => cluster.push(kind::<ValidatingWebhookConfiguration>()),
            Some(Admission::Policy) => cluster.extend([
                kind::<ValidatingAdmissionPolicy>(),
                kind::<ValidatingAdmissionPolicyBinding>(),
            ]),
            None => {}
        }
        rules.extend(cluster.iter().chain(&namespaced).map(|kind| kind.allow(APPLY)));
        rules.extend(cluster.iter().map(|kind| kind.allow(SWEEP)));
        if !self.controllers {
            // Objects that the accounts create. Todos are deleted with their CRD.
            let created = [GATEWAY, INFORMER, &self.account_rules()].concat().into_iter();
            let created =
                created.filter(|rule| rule.group != GROUP && rule.verbs.contains(&"create"));
            namespaced.extend(created.map(|rule| GroupResource(rule.group, rule.resource)));
            rules.extend(namespaced.iter().map(|kind| kind.allow(&["deletecollection"])));
            rules.push(GroupResource("", "namespaces/finalize").allow(&["update"]));
        }
        rules.extend(granted);
        rules
    }

    /// Returns the permissions that kab grants to the system's accounts. Kubernetes lets a client
    /// grant only permissions that it has.
    pub fn granted(&self) -> Vec<Rule> {
        match self.variant {
            System::Bare => FULL_ACCESS.to_vec(),
            // The apps are bound to the existing `cluster-admin` role.
            _ if self.defects.has(Defect::ClusterAdmin) => self.account_rules(),
            _ => [GATEWAY, INFORMER, &self.account_rules()].concat(),
        }
    }

    fn account_rules(&self) -> Vec<Rule> {
        let rules = self.accounts.iter().map(|account| match account {
            Account::Load => LOAD,
            Account::Watcher => WATCHER,
        });
        rules.flatten().copied().collect()
    }
}

/// API group and resource.
#[derive(Debug, Clone, Copy)]
struct GroupResource(&'static str, &'static str);

const fn kind<K: Resource>() -> GroupResource {
    GroupResource(K::GROUP, K::URL_PATH_SEGMENT)
}

impl GroupResource {
    const fn allow(self, verbs: &'static [&'static str]) -> Rule {
        Rule { group: self.0, resource: self.1, verbs }
    }
}
