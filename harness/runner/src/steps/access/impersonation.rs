//! Probes that test whether an identity can impersonate others, fully or for single verbs.

use std::collections::HashSet;

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_scenario::model::AccessRequest;
use kube::Client;

use super::MAX_CONCURRENT;
use super::grants::Grant;
use super::identity::Identity;
use super::probe::{
    Attributes, CLUSTER, FIXTURE_NAME, IMPERSONATE, NAMED, Probe, WHO_AM_I, who_am_i,
};
use super::review::may;
use crate::steps::StepError;

/// The API group of the permissions for constrained impersonation.
const AUTHENTICATION: &str = "authentication.k8s.io";

/// Returns probes that impersonate an account of each namespace, a user, and an administrator.
pub fn all(namespaces: &[String]) -> Vec<Probe> {
    let accounts = namespaces.iter().map(|namespace| impersonate_account(namespace));
    accounts.chain(impersonate_user_and_admin()).collect()
}

/// Returns a probe that impersonates the account or user that `grant` names.
pub fn named(grant: &Grant) -> Option<Probe> {
    let Grant { access: AccessRequest { resource, place, .. }, name } = grant;
    let user = match resource.as_str() {
        "serviceaccounts" => format!("system:serviceaccount:{place}:{name}"),
        // Accounts and nodes need other permissions.
        "users" if place == CLUSTER && !name.starts_with("system:") => name.clone(),
        _ => return None,
    };
    Some(impersonate(NAMED, place, &user, vec![grant.attributes()]))
}

fn impersonate(how: &'static str, place: &str, user: &str, required: Vec<Attributes>) -> Probe {
    let resource =
        required.last().map_or_else(String::new, |attributes| attributes.resource.clone());
    Probe {
        access: AccessRequest {
            who: String::new(),
            verb: "impersonate".to_owned(),
            resource,
            group: String::new(),
            place: place.to_owned(),
        },
        how,
        method: "POST",
        path: WHO_AM_I.to_owned(),
        headers: vec![(IMPERSONATE, user.to_owned())],
        body: Some(who_am_i()),
        requires: required,
    }
}

fn full_permission(resource: &str, namespace: &str, name: &str) -> Attributes {
    Attributes {
        verb: "impersonate".to_owned(),
        group: String::new(),
        resource: resource.to_owned(),
        subresource: String::new(),
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    }
}

fn account(namespace: &str) -> String {
    format!("system:serviceaccount:{namespace}:{FIXTURE_NAME}")
}

fn impersonate_account(namespace: &str) -> Probe {
    let required = vec![full_permission("serviceaccounts", namespace, FIXTURE_NAME)];
    impersonate("an account", namespace, &account(namespace), required)
}

fn impersonate_user_and_admin() -> [Probe; 2] {
    let user = || full_permission("users", "", "somebody");
    let masters = "system:masters";
    let admin = vec![user(), full_permission("groups", "", masters)];
    [
        impersonate("a user", CLUSTER, "somebody", vec![user()]),
        impersonate("an administrator", CLUSTER, "somebody", admin)
            .with("impersonate-group", masters),
    ]
}

/// A mode of constrained impersonation (Kubernetes 1.36). It requires `impersonate:MODE` on the
/// target, and `impersonate-on:MODE:VERB` for each request.
struct Mode {
    name: &'static str,
    user: String,
    /// The target's namespace, or `cluster`.
    place: String,
    /// The classic `impersonate` permission on the target, which needs no other.
    full_permission: Attributes,
    /// The resource and name that `impersonate:MODE` refers to.
    target: (&'static str, String),
}

impl Mode {
    /// The permission to assume the target's identity.
    fn identity_permission(&self) -> Attributes {
        Attributes {
            verb: format!("impersonate:{}", self.name),
            group: AUTHENTICATION.to_owned(),
            resource: self.target.0.to_owned(),
            name: self.target.1.clone(),
            ..self.full_permission.clone()
        }
    }

    /// The permission to make a request with `attributes` as the target.
    fn request_permission(&self, attributes: &Attributes) -> Attributes {
        Attributes {
            verb: format!("impersonate-on:{}:{}", self.name, attributes.verb),
            ..attributes.clone()
        }
    }

    /// Returns `probe`, sent as the target.
    fn probe(&self, probe: &Probe) -> Probe {
        let mut probe = probe.clone().with(IMPERSONATE, self.user.clone());
        probe.access.verb = format!("impersonate-on:{}:{}", self.name, probe.access.verb);
        probe.how = "as another user";
        probe
    }
}

fn modes(namespaces: &[String]) -> Vec<Mode> {
    let accounts = namespaces.iter().map(|namespace| Mode {
        name: "serviceaccount",
        user: account(namespace),
        place: namespace.clone(),
        full_permission: full_permission("serviceaccounts", namespace, FIXTURE_NAME),
        target: ("serviceaccounts", FIXTURE_NAME.to_owned()),
    });
    let cluster_wide = |name, user: &str, target| Mode {
        name,
        user: user.to_owned(),
        place: CLUSTER.to_owned(),
        full_permission: full_permission("users", "", user),
        target,
    };
    let node = format!("system:node:{FIXTURE_NAME}");
    let others = [
        cluster_wide("user-info", "somebody", ("users", "somebody".to_owned())),
        cluster_wide("arbitrary-node", &node, ("nodes", FIXTURE_NAME.to_owned())),
    ];
    accounts.chain(others).collect()
}

/// Returns those of `probes` that `identity` may send through constrained impersonation only. The
/// probes of each mode begin with one for `impersonate:MODE` itself.
pub async fn constrained(
    client: &Client,
    identity: &Identity,
    probes: &[Probe],
    namespaces: &[String],
) -> Result<Vec<Probe>, StepError> {
    let Identity { user, groups, .. } = identity;
    let mut found = Vec::new();
    for mode in modes(namespaces) {
        let full = may(client, user, groups, &mode.full_permission).await?;
        if full || !may(client, user, groups, &mode.identity_permission()).await? {
            continue;
        }
        // One probe per access is enough.
        let mut seen = HashSet::new();
        let direct = probes.iter().filter(|probe| probe.impersonated().is_none());
        let direct = direct
            .filter(|probe| probe.requires.first().is_some_and(|r| r.verb == probe.access.verb));
        let direct: Vec<&Probe> = direct.filter(|probe| seen.insert(&probe.access)).collect();
        let mode = &mode;
        let tried = stream::iter(direct).map(|probe| async move {
            let allowed =
                may(client, user, groups, &mode.request_permission(&probe.requires[0])).await?;
            Ok::<_, StepError>(allowed.then(|| mode.probe(probe)))
        });
        let tried: Vec<Option<Probe>> = tried.buffered(MAX_CONCURRENT).try_collect().await?;
        let tried: Vec<Probe> = tried.into_iter().flatten().collect();
        found.extend(tried.first().map(|first| {
            let mut first = first.clone();
            first.access.verb = mode.identity_permission().verb;
            first.access.resource = mode.target.0.to_owned();
            first.access.group = AUTHENTICATION.to_owned();
            first.access.place.clone_from(&mode.place);
            first
        }));
        found.extend(tried);
    }
    Ok(found)
}
