//! Reads the labels that decide whether a webhook guards its own pods, or those of kube-system.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::api::Failure;
use super::cluster::Cluster;
use super::list::{Content, encoded};
use super::webhooks::{Admission, each};
use crate::seen::{Seen, Unseen};

pub const KUBE_SYSTEM: &str = "kube-system";

pub type Labels = BTreeMap<String, String>;

#[derive(Default)]
pub struct NamespaceLabels {
    pub own: Labels,
    /// kab reads them only if a webhook has an `objectSelector`.
    pub pods: BTreeSet<Labels>,
}

/// Returns them by the name of the namespace.
pub async fn read(
    cluster: &Cluster,
    admission: &Admission,
) -> BTreeMap<String, Seen<NamespaceLabels>> {
    let mut needs_pods = BTreeMap::<&str, bool>::new();
    for webhook in each(admission).filter(|webhook| webhook.guards_pods()) {
        let own = webhook.client_config.service.iter().map(|service| service.namespace.as_str());
        for namespace in own.chain([KUBE_SYSTEM]) {
            *needs_pods.entry(namespace).or_default() |=
                webhook.object_selector != Default::default();
        }
    }
    let mut all = BTreeMap::new();
    for (namespace, needs_pods) in needs_pods {
        all.insert(
            namespace.to_owned(),
            read_namespace(cluster, &encoded(namespace), needs_pods).await,
        );
    }
    all
}

async fn read_namespace(cluster: &Cluster, name: &str, needs_pods: bool) -> Seen<NamespaceLabels> {
    let namespace = format!("/api/v1/namespaces?fieldSelector=metadata.name%3D{name}");
    let own = list(cluster, "namespaces", &namespace).await?.pop_first().unwrap_or_default();
    let pods = match needs_pods {
        true => list(cluster, "pods", &format!("/api/v1/namespaces/{name}/pods")).await?,
        false => BTreeSet::new(),
    };
    Ok(NamespaceLabels { own, pods })
}

async fn list(cluster: &Cluster, resource: &str, path: &str) -> Seen<BTreeSet<Labels>> {
    #[derive(Deserialize)]
    struct Object {
        metadata: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        #[serde(default)]
        labels: Labels,
    }
    let mut all = BTreeSet::new();
    let mut keep = |json: &str| -> Result<(), Failure> {
        all.insert(serde_json::from_str::<Object>(json)?.metadata.labels);
        Ok(())
    };
    let listed = cluster.list(path, Content::Metadata, None, &mut keep).await;
    listed.map(|_| all).map_err(|why| Unseen::new(resource, why))
}
