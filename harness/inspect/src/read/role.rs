//! The ClusterRole that an inspection needs.

use std::collections::BTreeSet;

use kab_cluster::discovery::ServedResource;

use super::cluster::Cluster;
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
  - { apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles, clusterrolebindings, roles, rolebindings], verbs: [list] }
  - { apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [get] }
  - { apiGroups: [flowcontrol.apiserver.k8s.io], resources: [flowschemas, prioritylevelconfigurations], verbs: [list] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list] }
  - { apiGroups: [\"\"], resources: [services], verbs: [get] }
  - { apiGroups: [\"\"], resources: [resourcequotas], verbs: [list] }
  # For finalizers, owner references and the API server's memory limit. RBAC cannot limit a role to metadata.
";

const CUSTOM_VERBS: &str = "get, list, watch";

/// OpenShift serves these groups through aggregated APIs, whose resources include tokens.
const OPENSHIFT: &str = ".openshift.io";

/// The groups of custom resources that Kubernetes' own projects define directly below `k8s.io`.
const CUSTOM_K8S_GROUPS: [&str; 1] = ["autoscaling.k8s.io"];

const GUESSED: &str = "\
  # A guess, because you may not list CRDs: these resources look custom. Some may belong to an
  # aggregated API and contain credentials, so check the list, or print it again with this role.";

/// Returns the role as YAML. It names each custom resource, because `*` also matches subresources and
/// aggregated APIs, which can return Secrets.
pub async fn role(cluster: Option<&Cluster>) -> Result<String, InspectError> {
    let mut text = HEAD.to_owned();
    for (group, resources) in BUILT_IN {
        text += &format!("  {}\n", rule(group, resources.iter().copied(), "list"));
    }
    let Some(cluster) = cluster else {
        let example = rule("shop.example.com", ["orders"], CUSTOM_VERBS);
        return Ok(text
            + "  # Add your custom resources, or add `--context` to let kab fill them in.\n"
            + &format!("  # {example}"));
    };
    let (comment, resources) = match cluster.list_all::<Crd>(crd::COLLECTION).await {
        Ok(crds) => {
            let names = crds.into_iter().map(|crd| (crd.spec.group, crd.spec.names.plural));
            (
                "# The custom resources of this cluster. Print the role again after you add a CRD.",
                names.collect(),
            )
        }
        // Every account may use discovery, but it does not say which groups are built in.
        Err(_) => (GUESSED, guess_custom(cluster.discover().await?.served)),
    };
    Ok(format!("{text}  {comment}{}", custom_rules(&resources)))
}

/// Pairs of a group and a resource.
type Resources = BTreeSet<(String, String)>;

/// Returns the resources whose groups are not those of Kubernetes itself.
pub(super) fn guess_custom(served: Vec<ServedResource>) -> Resources {
    let is_custom = |group: &str| {
        let is_built_in = !group.contains('.')
            || (group.ends_with(".k8s.io") && group.matches('.').count() <= 2)
            || group == "rbac.authorization.k8s.io"
            || group.ends_with(".apiserver.k8s.io")
            || group.ends_with(OPENSHIFT);
        !is_built_in || CUSTOM_K8S_GROUPS.contains(&group)
    };
    let custom = served.into_iter().filter(|served| {
        is_custom(&served.group) && served.subresource.is_none() && served.resource != "*"
    });
    custom.map(|served| (served.group, served.resource)).collect()
}

fn custom_rules(resources: &Resources) -> String {
    let resources: Vec<_> = resources.iter().collect();
    let rules = resources.chunk_by(|a, b| a.0 == b.0).map(|group| {
        let names = group.iter().map(|(_, name)| name.as_str());
        format!("\n  {}", rule(&group[0].0, names, CUSTOM_VERBS))
    });
    rules.collect()
}

fn rule<'a>(group: &str, resources: impl IntoIterator<Item = &'a str>, verbs: &str) -> String {
    let resources = resources.into_iter().collect::<Vec<_>>().join(", ");
    format!("- {{ apiGroups: [{group:?}], resources: [{resources}], verbs: [{verbs}] }}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guess_names_custom_resources_and_nothing_that_returns_secrets() {
        let served = [
            ("shop.example.com", "orders", None),
            ("shop.example.com", "carts", None),
            ("shop.example.com", "carts", Some("secrets")),
            ("autoscaling.k8s.io", "verticalpodautoscalers", None),
            ("custom.metrics.k8s.io", "*", None),
            ("oauth.openshift.io", "oauthaccesstokens", None),
            ("storage.k8s.io", "storageclasses", None),
            ("", "secrets", None),
        ];
        let served = served.map(|(group, resource, subresource): (&str, &str, Option<&str>)| {
            ServedResource {
                group: group.to_owned(),
                version: "v1".to_owned(),
                resource: resource.to_owned(),
                subresource: subresource.map(str::to_owned),
                kind: String::new(),
                body_api_version: String::new(),
                namespaced: true,
                verbs: Vec::new(),
            }
        });
        assert_eq!(
            custom_rules(&guess_custom(served.into())),
            r#"
  - { apiGroups: ["autoscaling.k8s.io"], resources: [verticalpodautoscalers], verbs: [get, list, watch] }
  - { apiGroups: ["shop.example.com"], resources: [carts, orders], verbs: [get, list, watch] }"#
        );
    }
}
