//! Exposes the gateway through a NodePort Service, in place of a load balancer or Ingress.

use std::net::{IpAddr, SocketAddr};

use k8s_openapi::api::core::v1::Service;
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};
use tokio::net::TcpStream;

use crate::deploy::{DeployError, MANAGER, apply, retry_until_ok};

pub(super) const SERVICE_NAME: &str = "entry";

/// Exposes port `target` of the pods that match `selector`, and returns the node port.
pub(super) async fn expose(
    selector: &Value,
    target: &Value,
    namespace: &str,
    client: &Client,
) -> Result<u16, DeployError> {
    let services: Api<Service> = Api::namespaced(client.clone(), namespace);
    let service = json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": { "name": SERVICE_NAME, "namespace": namespace },
        "spec": {
            "type": "NodePort",
            "selector": selector,
            "ports": [{ "name": "http", "protocol": "TCP", "port": 80, "targetPort": target }],
        },
    });
    apply(&services, MANAGER, SERVICE_NAME, &service).await?;
    let applied = services.get(SERVICE_NAME).await;
    let applied = applied.map_err(DeployError::api("reading the gateway's Service"))?;
    node_port(&applied, "http").ok_or_else(|| DeployError::NoAddress { name: "gateway".to_owned() })
}

/// Waits until kube-proxy has opened a new node port. Before that, the node rejects connections.
pub(super) async fn await_open(address: SocketAddr) -> Result<(), DeployError> {
    let what = format!("the gateway's node port {address} accepts connections");
    retry_until_ok(what, async || TcpStream::connect(address).await).await
}

/// Waits until `node` routes traffic to the pods that are ready now.
///
/// kube-proxy updates its rules at most once a second. It can see a short outage after the pod
/// has recovered, and then refuse connections that worked before. So this adds a temporary second
/// port to the Service: once that accepts connections, the node has the current endpoints.
pub(super) async fn await_routing(
    node: IpAddr,
    namespace: &str,
    client: &Client,
) -> Result<(), DeployError> {
    let services: Api<Service> = Api::namespaced(client.clone(), namespace);
    let entry = services.get(SERVICE_NAME).await;
    let entry = entry.map_err(DeployError::api("reading the gateway's Service"))?;
    let mut ports = entry.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
    let first = ports.find(|port| port.name.as_deref() == Some("http"));
    let set_ports = async |ports: Value| {
        let patch = Patch::Merge(json!({ "spec": { "ports": ports } }));
        let patched = services.patch(SERVICE_NAME, &PatchParams::default(), &patch).await;
        patched.map_err(DeployError::api("opening another port of the gateway's Service"))
    };
    let target = first.and_then(|port| port.target_port.clone());
    let probe = json!({ "name": "sign", "protocol": "TCP", "port": 81, "targetPort": target });
    let opened = set_ports(json!([first, probe])).await?;
    let port = node_port(&opened, "sign");
    let port = port.ok_or_else(|| DeployError::NoAddress { name: "gateway".to_owned() })?;
    await_open(SocketAddr::new(node, port)).await?;
    set_ports(json!([first])).await.map(drop)
}

/// Returns the node port of the Service port `name`.
fn node_port(service: &Service, name: &str) -> Option<u16> {
    let mut ports = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
    let port = ports.find(|port| port.name.as_deref() == Some(name))?;
    u16::try_from(port.node_port?).ok()
}
