//! Rewrites Service names, container ports and mount paths in a pod's configuration to local ones,
//! because local processes have no cluster network or mounts.

use std::net::SocketAddr;
use std::path::PathBuf;

use http::Uri;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::Value;

use super::{Shared, StandInError};

/// A pod's namespace and port mapping.
pub(super) struct PodNetwork<'a> {
    pub(super) namespace: &'a str,
    /// Each container port with its local address.
    pub(super) ports: Vec<(u16, SocketAddr)>,
}

impl PodNetwork<'_> {
    /// Rewrites all addresses and paths in the JSON `text`. Returns other text unchanged.
    pub(super) async fn rewrite_config(
        &self,
        shared: &Shared,
        text: &str,
        mounted: &[(String, PathBuf)],
    ) -> Result<String, StandInError> {
        let Ok(mut config) = serde_json::from_str::<Value>(text) else {
            return Ok(text.to_owned());
        };
        let mut strings = Vec::new();
        collect(&mut config, &mut strings);
        for string in strings {
            let local = local_path(string, mounted);
            *string = match local {
                Some(local) => local,
                None => self.address(shared, string).await?,
            };
        }
        Ok(config.to_string())
    }

    /// Rewrites `host:port` or a URL if it points to a Service or to the pod itself.
    async fn address(&self, shared: &Shared, string: &str) -> Result<String, StandInError> {
        let uri = string.parse::<Uri>().unwrap_or_default();
        let (Some(host), Some(port)) = (uri.host(), uri.port_u16()) else {
            return Ok(string.to_owned());
        };
        let local = match host.split('.').collect::<Vec<_>>()[..] {
            [service, namespace, "svc"] => Some(resolve(shared, namespace, service, port).await?),
            _ if host == "0.0.0.0" || host == "127.0.0.1" => {
                self.ports.iter().find(|(own, _)| *own == port).map(|(_, address)| *address)
            }
            _ => None,
        };
        let rewrite =
            |local: SocketAddr| string.replacen(&format!("{host}:{port}"), &local.to_string(), 1);
        Ok(local.map_or_else(|| string.to_owned(), rewrite))
    }
}

fn collect<'a>(value: &'a mut Value, into: &mut Vec<&'a mut String>) {
    match value {
        Value::String(string) => into.push(string),
        Value::Array(items) => items.iter_mut().for_each(|item| collect(item, into)),
        Value::Object(fields) => fields.values_mut().for_each(|field| collect(field, into)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Maps a path in a mounted volume to the local file. Returns `None` for other paths.
pub(super) fn local_path(path: &str, mounted: &[(String, PathBuf)]) -> Option<String> {
    mounted.iter().find_map(|(from, to)| {
        let below = path.strip_prefix(from.as_str())?.strip_prefix('/')?;
        Some(to.join(below).to_string_lossy().into_owned())
    })
}

/// Returns the local address of the pods behind a Service port.
async fn resolve(
    shared: &Shared,
    namespace: &str,
    name: &str,
    port: u16,
) -> Result<SocketAddr, StandInError> {
    let services: Api<Service> = Api::namespaced(shared.client.clone(), namespace);
    let action = format!("reading Service {namespace}/{name}");
    let service = services.get_opt(name).await.map_err(StandInError::api(action))?;
    let missing = || StandInError::Missing(format!("Service {namespace}/{name}"));
    let spec = service.and_then(|service| service.spec).ok_or_else(missing)?;
    let ports = spec.ports.unwrap_or_default();
    let exposed = ports.into_iter().find(|candidate| candidate.port == i32::from(port));
    let target = match exposed.and_then(|exposed| exposed.target_port) {
        Some(IntOrString::Int(target)) => u16::try_from(target).ok(),
        _ => None,
    };
    let target = target.ok_or_else(|| {
        StandInError::Unsupported(format!("Service {name} has no numeric target for port {port}"))
    })?;
    let selector = spec.selector.unwrap_or_default();
    let deployments: Api<Deployment> = Api::namespaced(shared.client.clone(), namespace);
    let all = deployments.list(&ListParams::default()).await;
    let all = all.map_err(StandInError::api(format!("listing Deployments in {namespace}")))?;
    let selected = all.into_iter().find(|deployment| {
        let template = deployment.spec.as_ref().and_then(|spec| spec.template.metadata.as_ref());
        let labels = template.and_then(|metadata| metadata.labels.as_ref());
        let has = |(key, value): (&String, &String)| {
            labels.is_some_and(|labels| labels.get(key) == Some(value))
        };
        !selector.is_empty() && selector.iter().all(has)
    });
    let missing = || StandInError::Missing(format!("a Deployment behind Service {name}"));
    let deployment = selected.ok_or_else(missing)?;
    shared.address(namespace, &deployment.name_any(), target)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_paths_below_a_mount_are_local() {
        let mounted = [("/etc/kab".to_owned(), PathBuf::from("here"))];
        let local = |path| local_path(path, &mounted);
        assert_eq!(local("/etc/kab/gateway.json").as_deref(), Some("here/gateway.json"));
        assert_eq!(local("/etc/kab-tls/tls.crt"), None);
        assert_eq!(local("/etc/kab"), None);
    }
}
