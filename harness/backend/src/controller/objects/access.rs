//! Builds the service accounts and RBAC objects for an instance's pods.

use serde_json::{Value, json};

use super::{Desired, InstancePlan};
use crate::controller::kinds;
use crate::controller::objects::workload::{APP, INFORMER, WEBHOOK};
use crate::defect::Defect;
use crate::deploy::access::Rule;
use crate::kubernetes::objects::roles;

impl InstancePlan<'_> {
    /// Returns the accounts, roles and bindings in creation order.
    pub(super) fn accounts(&self) -> Vec<Desired> {
        let mut all = Vec::new();
        for (component, rules) in [(APP, roles::GATEWAY), (INFORMER, roles::INFORMER)] {
            all.push(self.account(component, true));
            // The role must exist before its binding.
            if !self.has(Defect::ClusterAdmin) {
                all.push(self.role(component, rules));
            }
            all.push(self.binding(component));
        }
        if self.webhook() {
            all.push(self.account(WEBHOOK, false));
        }
        all
    }

    /// Returns the account of the pods of `component`, which is named after the app in them.
    pub(super) fn account_name(&self, component: &str) -> String {
        self.names.short(if component == APP { "gateway" } else { component })
    }

    /// `token` mounts the API token. The webhook needs none, because it calls only the gateway.
    fn account(&self, component: &str, token: bool) -> Desired {
        let body = json!({ "automountServiceAccountToken": token });
        self.own(&kinds::SERVICE_ACCOUNT, self.account_name(component), component, body)
    }

    fn role(&self, component: &str, rules: &[Rule]) -> Desired {
        let rules: Vec<Value> = rules.iter().map(Rule::json).collect();
        self.own(&kinds::ROLE, self.account_name(component), component, json!({ "rules": rules }))
    }

    /// Binds the component's role, or `cluster-admin` with [`Defect::ClusterAdmin`].
    fn binding(&self, component: &str) -> Desired {
        let account = self.account_name(component);
        let (kind, role) = match self.has(Defect::ClusterAdmin) {
            true => ("ClusterRole", "cluster-admin"),
            false => ("Role", account.as_str()),
        };
        let body = json!({
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role },
            "subjects": [
                { "kind": "ServiceAccount", "name": account, "namespace": self.names.namespace },
            ],
        });
        // `roleRef` is immutable, so each role needs a binding with its own name.
        let name = format!("{account}-{}", kind.to_lowercase());
        self.own(&kinds::ROLE_BINDING, name, component, body)
    }
}
