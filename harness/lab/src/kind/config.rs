//! Generates the kind and kubeadm configuration, by adding kab's settings to the user's.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::network::IpFamily;
use super::{DATA, KindError};
use crate::assets::Release;
use crate::disk::Disk;
use crate::local::Flags;

/// The path at which each node mounts [`KindSpec::shared`].
pub const SHARED: &str = "/kab-evidence";

/// Settings for a kind cluster.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct KindSpec {
    /// The Kubernetes version. `None` selects the default.
    pub release: Option<Release>,
    /// The user's own node image.
    pub image: Option<String>,
    /// The minimum number of worker nodes.
    pub workers: u32,
    /// The user's kind configuration, which kab extends.
    pub config: Option<Value>,
    /// Extra flags for the control plane.
    pub components: Components,
    /// The size in bytes of an in-memory disk for the first node's etcd.
    pub disk: Option<u64>,
    /// The host folder that all nodes mount at [`SHARED`].
    pub shared: PathBuf,
    /// The folder for kind's log, and for the node logs if creation fails.
    pub logs: PathBuf,
}

impl KindSpec {
    /// Returns the user's image, the one that `kind-config/node-image` built, or the published one.
    /// It is never kind's default, whose Kubernetes version depends on the version of kind.
    pub(super) fn node_image(&self, exists: impl FnOnce(&String) -> bool) -> String {
        let release = self.release.unwrap_or(Release::DEFAULT);
        let built = || Some(format!("localhost/kind-node:{}", release.kubernetes)).filter(exists);
        self.image.clone().or_else(built).unwrap_or_else(|| release.node_image.to_owned())
    }
}

/// Extra flags for each control plane component.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Components {
    pub etcd: Flags,
    pub apiserver: Flags,
    pub controller_manager: Flags,
}

/// Returns the configuration for `kind create cluster`. JSON works, because it is valid YAML.
pub(super) fn config(
    spec: &KindSpec,
    image: &str,
    disk: Option<&Disk>,
) -> Result<Value, KindError> {
    let mut config = spec.config.clone().unwrap_or_else(|| json!({}));
    check(&config)?;
    config["kind"] = json!("Cluster");
    config["apiVersion"] = json!("kind.x-k8s.io/v1alpha4");
    let own = config["nodes"].as_array().cloned();
    let mut nodes = own.unwrap_or_else(|| vec![json!({ "role": "control-plane" })]);
    let workers = nodes.iter().filter(|node| node["role"] == "worker").count();
    let wanted = usize::try_from(spec.workers).unwrap_or_default();
    nodes.extend((workers..wanted).map(|_| json!({ "role": "worker" })));
    for node in &mut nodes {
        if node["image"].is_null() {
            node["image"] = json!(image);
        }
        push(node, "extraMounts", mount(&spec.shared, SHARED));
    }
    let plane = nodes.iter_mut().find(|node| node["role"] != "worker");
    if let (Some(disk), Some(plane)) = (disk, plane) {
        push(plane, "extraMounts", mount(disk.path(), DATA));
    }
    config["nodes"] = json!(nodes);
    push(&mut config, "kubeadmConfigPatches", json!(patch(spec).to_string()));
    Ok(config)
}

/// Validates only the parts that kab extends. kind validates the rest.
fn check(config: &Value) -> Result<(), KindError> {
    let bad = |problem: &str| Err(KindError::BadConfig(problem.to_owned()));
    let list = |value: &Value| value.is_null() || value.is_array();
    if !config.is_object() {
        return bad("it must be a mapping");
    }
    if !list(&config["nodes"]) || !list(&config["kubeadmConfigPatches"]) {
        return bad("`nodes` and `kubeadmConfigPatches` must be lists");
    }
    let mut nodes = config["nodes"].as_array().into_iter().flatten();
    if !nodes.all(|node| node.is_object() && list(&node["extraMounts"])) {
        return bad("each item of `nodes` must be a mapping, such as `- role: worker`");
    }
    Ok(())
}

fn mount(host_path: &Path, node_path: &str) -> Value {
    json!({ "hostPath": host_path, "containerPath": node_path })
}

fn push(of: &mut Value, list: &str, item: Value) {
    match of[list].as_array_mut() {
        Some(items) => items.push(item),
        None => of[list] = json!([item]),
    }
}

/// Returns a patch for kubeadm's ClusterConfiguration. kind merges these flags with its own and the
/// user's, for any kubeadm version.
fn patch(KindSpec { components, config, .. }: &KindSpec) -> Value {
    // etcd serves metrics on loopback by default, where the API server's proxy cannot reach them.
    let anywhere = match IpFamily::of(config.as_ref()) {
        IpFamily::Ipv4 | IpFamily::Dual => "http://0.0.0.0:2381",
        IpFamily::Ipv6 => "http://[::]:2381",
    };
    let mut etcd = Flags::from([("listen-metrics-urls".into(), anywhere.into())]);
    etcd.extend(components.etcd.clone());
    json!({
        "kind": "ClusterConfiguration",
        "etcd": { "local": { "extraArgs": etcd } },
        "apiServer": { "extraArgs": components.apiserver },
        "controllerManager": { "extraArgs": components.controller_manager },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_have_the_default_version_of_kab() {
        let spec = KindSpec::default();
        assert_eq!(spec.node_image(|_| false), Release::DEFAULT.node_image);
        assert!(spec.node_image(|_| true).starts_with("localhost/kind-node:"));
        assert_eq!(KindSpec { image: Some("mine".into()), ..spec }.node_image(|_| true), "mine");
    }

    #[test]
    fn extends_user_config() {
        let quota = Flags::from([("quota-backend-bytes".to_owned(), "1000".to_owned())]);
        let spec = KindSpec {
            workers: 2,
            config: Some(json!({
                "featureGates": { "X": true },
                "nodes": [{ "role": "control-plane", "image": "mine" }, { "role": "worker" }],
                "kubeadmConfigPatches": ["theirs"],
            })),
            components: Components { etcd: quota, ..Components::default() },
            shared: "/run/spans".into(),
            ..KindSpec::default()
        };
        let made = config(&spec, "built", None).unwrap();
        let config = &made;
        assert_eq!(config["featureGates"]["X"], true);
        let nodes = config["nodes"].as_array().unwrap();
        let images: Vec<_> = nodes.iter().map(|node| node["image"].as_str().unwrap()).collect();
        assert_eq!(images, ["mine", "built", "built"]);
        assert!(nodes.iter().all(|node| node["extraMounts"][0]["containerPath"] == SHARED));
        let patches = config["kubeadmConfigPatches"].as_array().unwrap();
        let patch: Value = serde_json::from_str(patches[1].as_str().unwrap()).unwrap();
        assert_eq!(patches[0], "theirs");
        assert_eq!(patch["etcd"]["local"]["extraArgs"]["quota-backend-bytes"], "1000");
    }

    #[test]
    fn etcd_metrics_address_matches_ip_family() {
        let patch_of = |family: &str| {
            let config = Some(json!({ "networking": { "ipFamily": family } }));
            patch(&KindSpec { config, ..KindSpec::default() }).to_string()
        };
        assert!(patch_of("dual").contains("http://0.0.0.0:2381"));
        assert!(patch_of("ipv6").contains("http://[::]:2381"));
    }

    #[test]
    fn rejects_malformed_config() {
        let texts = json!({ "nodes": ["control-plane", "worker"] });
        let patch = json!({ "kubeadmConfigPatches": "text" });
        for bad in [texts, patch, json!("text")] {
            let spec = KindSpec { config: Some(bad), ..KindSpec::default() };
            assert!(matches!(config(&spec, "built", None), Err(KindError::BadConfig(_))));
        }
    }
}
