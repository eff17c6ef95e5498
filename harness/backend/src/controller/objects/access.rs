//! Builds the service accounts and RBAC objects for an instance's pods.

use serde_json::{Value, json};

use super::{Desired, InstancePlan};
use crate::controller::kinds;
use crate::controller::objects::workload::{APP, WEBHOOK};
use crate::defect::Defect;
use crate::deploy::access::Rule;
use crate::kubernetes::objects::roles::{GATEWAY, INFORMER};

impl InstancePlan<'_> {
    /// Returns the accounts, role and binding in creation order.
    pub(super) fn accounts(&self) -> Vec<Desired> {
        let mut all = vec![self.account(APP, true), self.binding()];
        if !self.has(Defect::ClusterAdmin) {
            // The role must exist before its binding.
            all.insert(1, self.role());
        }
        if self.webhook() {
            all.push(self.account(WEBHOOK, false));
        }
        all
    }

    /// `token` mounts the API token. The webhook needs none, because it calls only the gateway.
    fn account(&self, component: &str, token: bool) -> Desired {
        let body = json!({ "automountServiceAccountToken": token });
        self.own(&kinds::SERVICE_ACCOUNT, self.names.local(component), component, body)
    }

    /// Combines the permissions of gateway and informer, which share a pod.
    fn role(&self) -> Desired {
        let rules: Vec<Value> = GATEWAY.iter().chain(INFORMER).map(Rule::json).collect();
        self.own(&kinds::ROLE, self.names.local(APP), APP, json!({ "rules": rules }))
    }

    /// Binds the app's role, or `cluster-admin` with [`Defect::ClusterAdmin`].
    fn binding(&self) -> Desired {
        let (kind, role) = if self.has(Defect::ClusterAdmin) {
            ("ClusterRole", "cluster-admin".to_owned())
        } else {
            ("Role", self.names.local(APP))
        };
        let body = json!({
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role },
            "subjects": [{
                "kind": "ServiceAccount",
                "name": self.names.local(APP),
                "namespace": self.names.namespace,
            }],
        });
        // `roleRef` is immutable, so each role needs a binding with its own name.
        let name = format!("{}-{}", self.names.local(APP), kind.to_lowercase());
        self.own(&kinds::ROLE_BINDING, name, APP, body)
    }
}
