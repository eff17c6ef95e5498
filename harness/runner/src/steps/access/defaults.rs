//! Finds the permissions that Kubernetes grants by default, such as creating a SelfSubjectReview.
//! The `access` step does not count them as leaks.

use std::collections::{BTreeMap, HashMap, HashSet};

use futures::stream::{self, StreamExt, TryStreamExt};
use k8s_openapi::api::rbac::v1::ClusterRoleBinding;
use kab_scenario::model::{AccessRequest, Permission};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt};

use super::MAX_CONCURRENT;
use super::identity::Identity;
use super::probe::Attributes;
use super::review::review;
use crate::steps::StepError;

/// Selects the bindings that every API server creates at startup.
const DEFAULTS: &str = "kubernetes.io/bootstrapping=rbac-defaults";

/// A user without any binding of its own.
const UNBOUND_USER: &str = "kab-nobody";

/// Returns those of the `candidates` that `identities` have through their automatic groups. Each comes with the
/// permissions that it requires.
///
/// Only default bindings count. Otherwise a custom role for `system:authenticated` would hide its
/// own leaks.
pub async fn allowed(
    client: &Client,
    identities: &[Identity],
    candidates: &[(&AccessRequest, Vec<Attributes>)],
) -> Result<Vec<Permission>, StepError> {
    let bindings: Api<ClusterRoleBinding> = Api::all(client.clone());
    let defaults = bindings.list_metadata(&ListParams::default().labels(DEFAULTS)).await;
    let defaults = defaults.map_err(StepError::api("listing the default ClusterRoleBindings"))?;
    let defaults: HashSet<String> = defaults.iter().map(ResourceExt::name_any).collect();
    let mut kinds: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
    for identity in identities {
        kinds.entry(identity.common_groups()).or_default().push(identity.name.clone());
    }
    let mut permissions = Vec::new();
    for (groups, who) in &kinds {
        let required: HashSet<_> = candidates.iter().flat_map(|(_, requires)| requires).collect();
        let reviews = stream::iter(required).map(|attributes| async move {
            let status = review(client, UNBOUND_USER, groups, attributes).await?;
            Ok::<_, StepError>((attributes, status.reason.filter(|_| status.allowed)))
        });
        let reviews: HashMap<_, _> = reviews.buffer_unordered(MAX_CONCURRENT).try_collect().await?;
        let default = |reason: &Option<String>| {
            reason.as_deref().and_then(binding).is_some_and(|name| defaults.contains(name))
        };
        let mut accesses: BTreeMap<&AccessRequest, bool> = BTreeMap::new();
        for (access, requires) in candidates {
            let all =
                requires.iter().all(|attributes| reviews.get(attributes).is_some_and(default));
            *accesses.entry(access).or_insert(true) &= all && !requires.is_empty();
        }
        let common = accesses.into_iter().filter(|(_, common)| *common);
        permissions.extend(common.map(|(access, _)| permission(who, access)));
    }
    Ok(permissions)
}

/// Extracts the name from a reason such as `RBAC: allowed by ClusterRoleBinding "NAME" of ...`.
fn binding(reason: &str) -> Option<&str> {
    let (_, named) = reason.split_once("by ClusterRoleBinding \"")?;
    named.split_once('"').map(|(name, _)| name)
}

/// Returns a permission that allows exactly `access` to all of `who`.
fn permission(who: &[String], access: &AccessRequest) -> Permission {
    let (resource, subresource) = access.resource.split_once('/').unwrap_or((&access.resource, ""));
    let subresource =
        if subresource.is_empty() { String::new() } else { format!("/{subresource}") };
    Permission {
        who: who.to_vec(),
        may: vec![access.verb.clone()],
        what: vec![format!("{resource}.{}{subresource}", access.group)],
        within: vec![access.place.clone()],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_names_the_binding() {
        let reason = "RBAC: allowed by ClusterRoleBinding \"system:basic-user\" of ClusterRole \
                      \"system:basic-user\" to Group \"system:authenticated\"";
        assert_eq!(binding(reason), Some("system:basic-user"));
        assert_eq!(binding("RBAC: allowed by RoleBinding \"a/b\" of Role \"c\""), None);
        assert_eq!(binding(""), None);
    }

    #[test]
    fn a_default_permission_covers_exactly_its_access() {
        let access = |resource: &str, group: &str| {
            let [who, verb, resource, group, place] =
                ["n/a", "get", resource, group, "n"].map(str::to_owned);
            AccessRequest { who, verb, resource, group, place }
        };
        for same in
            [access("pods", ""), access("pods/log", ""), access("deployments/scale", "apps")]
        {
            assert!(permission(&["n/a".into()], &same).covers(&same), "{same:?}");
            assert!(!permission(&["n/b".into()], &same).covers(&same));
        }
        assert!(
            !permission(&["n/a".into()], &access("pods", "")).covers(&access("pods", "metrics"))
        );
    }
}
