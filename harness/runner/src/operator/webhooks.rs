//! Routes webhook calls to an operator that runs as a process.
//!
//! Each webhook Service becomes an ExternalName for this machine. The server names do not change,
//! so certificates that the operator issues for its Services stay valid.

use std::collections::BTreeMap;
use std::net::IpAddr;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

/// The default webhook port of controller-runtime.
const DEFAULT_PORT: u16 = 9443;

/// The default port of a webhook's Service.
const HTTPS: u64 = 443;

/// Services of webhooks by namespace and name, and the port where the operator listens for each.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Webhooks(BTreeMap<(String, String), u16>);

impl Webhooks {
    /// Finds the Services that the webhooks in `objects` refer to.
    pub fn of(objects: &[Value]) -> Self {
        let clients = objects.iter().flat_map(|object| {
            clients(object).into_iter().filter_map(|pointer| object.pointer(&pointer))
        });
        let services = clients.filter_map(service);
        let listens = |(service, port)| {
            let port = target(objects, &service, port).unwrap_or(DEFAULT_PORT);
            (service, port)
        };
        Self(services.map(listens).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether `object` is one of the Services.
    pub fn has_service(&self, object: &Value) -> bool {
        object["kind"] == "Service" && self.0.keys().any(|service| is_service(object, service))
    }

    /// Returns the DNS names that the certificate must cover.
    pub fn hosts(&self) -> Vec<String> {
        self.0.keys().map(|(namespace, name)| format!("{name}.{namespace}.svc")).collect()
    }

    /// Sets `authority` as the `caBundle` of each webhook that has none.
    pub fn trust(&self, objects: &mut [Value], authority: &str) {
        self.each_client(objects, |client, _| {
            if !has_ca_bundle(client) {
                client["caBundle"] = BASE64_STANDARD.encode(authority).into();
            }
        });
    }

    /// Calls `to` with each `clientConfig` that refers to a Service, and with the operator's port.
    fn each_client(&self, objects: &mut [Value], to: impl Fn(&mut Value, u16)) {
        for object in objects {
            for pointer in clients(object) {
                let Some(client) = object.pointer_mut(&pointer) else { continue };
                let listens = service(client).and_then(|(service, _)| self.0.get(&service));
                if let Some(port) = listens {
                    to(client, *port);
                }
            }
        }
    }

    /// Points the webhooks at `host`, and adds the ExternalName Services to `objects`.
    pub fn redirect(&self, objects: &mut Vec<Value>, host: IpAddr) {
        self.each_client(objects, |client, port| client["service"]["port"] = port.into());
        objects.extend(self.0.keys().map(|(namespace, name)| {
            json!({
                "apiVersion": "v1", "kind": "Service",
                "metadata": { "name": name, "namespace": namespace },
                "spec": { "type": "ExternalName", "externalName": host.to_string() },
            })
        }));
    }
}

/// Returns JSON pointers to the `clientConfig` fields of `object`.
fn clients(object: &Value) -> Vec<String> {
    match object["kind"].as_str() {
        Some("CustomResourceDefinition") => {
            vec!["/spec/conversion/webhook/clientConfig".to_owned()]
        }
        Some("ValidatingWebhookConfiguration" | "MutatingWebhookConfiguration") => {
            let count = object["webhooks"].as_array().map_or(0, Vec::len);
            (0..count).map(|at| format!("/webhooks/{at}/clientConfig")).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the Service and port of a `clientConfig`; `None` if it has a URL.
fn service(client: &Value) -> Option<((String, String), u64)> {
    let service = client.get("service")?;
    let text = |key: &str| Some(service[key].as_str()?.to_owned());
    Some(((text("namespace")?, text("name")?), service["port"].as_u64().unwrap_or(HTTPS)))
}

/// Kubebuilder writes a newline as a placeholder, which does not count.
fn has_ca_bundle(client: &Value) -> bool {
    let bundle = client["caBundle"].as_str().and_then(|text| BASE64_STANDARD.decode(text).ok());
    bundle.is_some_and(|bundle| !bundle.trim_ascii().is_empty())
}

/// Whether `object` is `service`. Manifests may leave their namespace to kustomize.
fn is_service(object: &Value, (namespace, name): &(String, String)) -> bool {
    let metadata = &object["metadata"];
    metadata["name"] == name.as_str()
        && metadata["namespace"].as_str().is_none_or(|own| own == namespace)
}

/// Resolves `port` of `service` to a container port.
fn target(objects: &[Value], service: &(String, String), port: u64) -> Option<u16> {
    let found =
        objects.iter().find(|object| object["kind"] == "Service" && is_service(object, service))?;
    let mut ports = found["spec"]["ports"].as_array()?.iter();
    let target = &ports.find(|known| known["port"] == port)?["targetPort"];
    let number = target.as_u64().or_else(|| {
        let containers = objects.iter().filter_map(|object| {
            object.pointer("/spec/template/spec/containers").and_then(Value::as_array)
        });
        let ports = containers.flatten().filter_map(|container| container["ports"].as_array());
        ports.flatten().find(|port| port["name"] == *target)?["containerPort"].as_u64()
    });
    u16::try_from(number?).ok()
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    fn manifests() -> Vec<Value> {
        let client = |path: &str, bundle: &str| {
            let service = json!({ "namespace": "shop", "name": "hooks", "path": path });
            json!({ "service": service, "caBundle": bundle })
        };
        vec![
            json!({ "kind": "ValidatingWebhookConfiguration", "webhooks": [
                { "clientConfig": client("/validate", "") },
                { "clientConfig": { "url": "https://elsewhere.example.com" } },
            ] }),
            json!({ "kind": "CustomResourceDefinition", "spec": { "conversion": { "webhook": {
                "clientConfig": client("/convert", "Cg=="),
            } } } }),
            json!({ "kind": "MutatingWebhookConfiguration", "webhooks": [
                { "clientConfig": client("/mutate", &BASE64_STANDARD.encode("theirs")) },
            ] }),
            json!({ "kind": "Service", "metadata": { "name": "hooks", "namespace": "shop" },
                "spec": { "ports": [{ "port": 443, "targetPort": "webhooks" }] } }),
            json!({ "kind": "Deployment", "spec": { "template": { "spec": { "containers": [
                { "ports": [{ "name": "webhooks", "containerPort": 10_250 }] },
            ] } } } }),
        ]
    }

    #[test]
    fn webhooks_are_found_where_the_container_listens() {
        let webhooks = Webhooks::of(&manifests());
        assert_eq!(webhooks.0, BTreeMap::from([(("shop".into(), "hooks".into()), 10_250)]));
        assert_eq!(webhooks.hosts(), ["hooks.shop.svc"]);
        let without_service = Webhooks::of(&manifests()[..3]);
        assert_eq!(without_service.0.into_values().collect::<Vec<_>>(), [DEFAULT_PORT]);
        assert!(Webhooks::of(&manifests()[3..]).is_empty());
    }

    #[test]
    fn webhooks_are_redirected_and_keep_their_own_ca() {
        let (mut objects, webhooks) = (manifests(), Webhooks::of(&manifests()));
        assert!(webhooks.has_service(&objects[3]) && !webhooks.has_service(&objects[4]));
        objects.truncate(3);
        webhooks.trust(&mut objects, "ours");
        webhooks.redirect(&mut objects, Ipv4Addr::LOCALHOST.into());
        let client = |pointer: &str, object: usize| objects[object].pointer(pointer).unwrap();
        let (ours, theirs) = (BASE64_STANDARD.encode("ours"), BASE64_STANDARD.encode("theirs"));
        let first = client("/webhooks/0/clientConfig", 0);
        assert_eq!((&first["service"]["port"], &first["caBundle"]), (&json!(10_250), &json!(ours)));
        let elsewhere = json!({ "url": "https://elsewhere.example.com" });
        assert_eq!(client("/webhooks/1/clientConfig", 0), &elsewhere);
        assert_eq!(client("/spec/conversion/webhook/clientConfig/caBundle", 1), &json!(ours));
        assert_eq!(client("/webhooks/0/clientConfig/caBundle", 2), &json!(theirs));
        assert_eq!(objects[3]["spec"]["externalName"], "127.0.0.1");
    }
}
