//! Builds the objects that validate an instance's writes: a webhook configuration or a policy.

use k8s_openapi::ByteString;
use kab_apps::webhook::{BUDGET_PATH, VALIDATION_PATH};
use serde_json::{Value, json};

use super::workload::WEBHOOK;
use super::{Desired, InstancePlan, SHARED_WEBHOOK, body};
use crate::controller::kinds;
use crate::controller::names::MANAGED_BY;
use crate::defect::Defect;
use crate::entity::GROUP;
use crate::kubernetes::objects::policy::{binding, policy};
use crate::kubernetes::objects::webhook::{at_url, budget_beside, webhook};

impl InstancePlan<'_> {
    /// Returns the webhook configuration, which calls `address` if given, and otherwise the
    /// Service.
    pub(in crate::controller) fn registration(
        &self,
        address: Option<&str>,
        authorities: &str,
    ) -> Desired {
        let client = |path: &str| match address {
            Some(address) => at_url(&format!("https://{address}{path}"), authorities),
            None => json!({
                "service": {
                    "namespace": self.names.namespace, "name": self.names.local(WEBHOOK),
                    "path": path, "port": 443,
                },
                "caBundle": ByteString(authorities.as_bytes().to_vec()),
            }),
        };
        let mut hooks = vec![self.hook(client(VALIDATION_PATH))];
        if self.spec.write_budget.is_some() {
            hooks.extend(budget_beside(&hooks[0], &self.names.namespace, &client(BUDGET_PATH)));
        }
        let body = json!({ "webhooks": hooks });
        if self.has(Defect::SharedWebhook) {
            let labels = json!({ "app.kubernetes.io/managed-by": MANAGED_BY });
            let (kind, name) = (&kinds::WEBHOOK, SHARED_WEBHOOK.to_owned());
            return Desired { kind, name, body, labels, shared: true };
        }
        self.own(&kinds::WEBHOOK, self.names.global(), WEBHOOK, body)
    }

    fn hook(&self, client: Value) -> Value {
        let (instance, namespace) = (&self.names.instance, &self.names.namespace);
        let mut hook = webhook(instance, namespace, &self.defects, client);
        hook["name"] = json!(format!("{instance}.{namespace}.{GROUP}"));
        hook
    }

    /// Returns the ValidatingAdmissionPolicy and its binding.
    pub(in crate::controller) fn policies(&self) -> [Desired; 2] {
        let (instance, namespace) = (&self.names.instance, &self.names.namespace);
        let policy = body(policy(instance, &self.defects));
        let mut binding = body(binding(instance, namespace, &self.defects));
        binding["spec"]["policyName"] = json!(self.names.global());
        [
            self.own(&kinds::POLICY, self.names.global(), WEBHOOK, policy),
            self.own(&kinds::POLICY_BINDING, self.names.global(), WEBHOOK, binding),
        ]
    }
}
