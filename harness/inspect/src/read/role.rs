//! The ClusterRole that an inspection needs.

use std::collections::BTreeSet;

use super::Cluster;
use super::kinds::BUILT_IN;
use crate::InspectError;
use crate::crd::{self, Crd};

const HEAD: &str = "\
# The permissions of `kab inspect`. It lists what it could not see without one of them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kab-inspect
rules:
  - { nonResourceURLs: [/metrics], verbs: [get] }
  - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, list] }
  - apiGroups: [admissionregistration.k8s.io]
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
      - validatingadmissionpolicies
      - validatingadmissionpolicybindings
    verbs: [list]
  - { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles, clusterrolebindings], verbs: [list] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list] }
  - { apiGroups: [\"\"], resources: [services], verbs: [get] }
  - { apiGroups: [\"\"], resources: [resourcequotas], verbs: [list] }
  # For finalizers and owner references. kab needs only metadata, but RBAC cannot limit a role to it.
";

/// Returns the role as YAML. It names the groups of the custom resources, because `*` would include
/// Secrets.
pub async fn role(cluster: Option<&Cluster>) -> Result<String, InspectError> {
    let mut text = HEAD.to_owned();
    for (group, resources) in BUILT_IN {
        let resources = resources.join(", ");
        text +=
            &format!("  - {{ apiGroups: [{group:?}], resources: [{resources}], verbs: [list] }}\n");
    }
    let rule = |groups: &str| {
        format!("- {{ apiGroups: [{groups}], resources: [\"*\"], verbs: [get, list, watch] }}")
    };
    let Some(cluster) = cluster else {
        let example = rule("shop.example.com");
        return Ok(text
            + "  # Add the groups of your CRDs, or add `--context` to let kab fill them in.\n"
            + &format!("  # {example}"));
    };
    let groups = custom_groups(cluster).await?;
    text += "  # The custom resources of this cluster.";
    text.extend(groups.iter().map(|group| format!("\n  {}", rule(&format!("{group:?}")))));
    Ok(text)
}

async fn custom_groups(cluster: &Cluster) -> Result<BTreeSet<String>, InspectError> {
    if let Ok(crds) = cluster.list_all::<Crd>(crd::COLLECTION).await {
        return Ok(crds.into_iter().map(|crd| crd.spec.group).collect());
    }
    // Every account may use discovery. Only it does not say which groups are built in.
    let is_custom = |group: &String| {
        group.contains('.')
            && (!group.ends_with(".k8s.io") || group.matches('.').count() > 2)
            && group != "rbac.authorization.k8s.io"
            && !group.ends_with(".apiserver.k8s.io")
    };
    let served = cluster.discover().await?.served;
    Ok(served.into_iter().map(|resource| resource.group).filter(is_custom).collect())
}
