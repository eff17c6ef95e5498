//! Builds the Services and the Ingress that route traffic to an instance's pods.

use serde_json::json;

use super::workload::{APP, APP_PORT, WEBHOOK, WEBHOOK_PORT};
use super::{Desired, InstancePlan};
use crate::controller::kinds;

impl InstancePlan<'_> {
    /// Returns the gateway's Service.
    pub(super) fn app_service(&self) -> Desired {
        self.service(APP, "http", 80, APP_PORT)
    }

    /// Returns the webhook's Service, on the port that the API server calls by default.
    pub(super) fn webhook_service(&self) -> Desired {
        self.service(WEBHOOK, "https", 443, WEBHOOK_PORT)
    }

    fn service(&self, component: &str, port_name: &str, port: u16, target: u16) -> Desired {
        let body = json!({ "spec": {
            "selector": self.names.selector(component),
            "ports": [{
                "name": port_name, "protocol": "TCP", "port": port, "targetPort": target,
            }],
        } });
        self.own(&kinds::SERVICE, self.names.local(component), component, body)
    }

    /// Returns the Ingress that exposes the gateway under the instance's host name.
    pub(super) fn ingress(&self) -> Desired {
        let service =
            json!({ "service": { "name": self.names.local(APP), "port": { "name": "http" } } });
        let body = json!({ "spec": { "rules": [{
            "host": format!("{}.{}.example.com", self.names.instance, self.names.namespace),
            "http": { "paths": [{ "path": "/", "pathType": "Prefix", "backend": service }] },
        }] } });
        self.own(&kinds::INGRESS, self.names.local(APP), APP, body)
    }
}
