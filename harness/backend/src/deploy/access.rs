//! Creates service accounts with their RBAC roles, tokens and kubeconfig files.

use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use k8s_openapi::api::authentication::v1::{TokenRequest, TokenRequestSpec};
use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec,
};
use k8s_openapi::api::core::v1::ServiceAccount;
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, Role, RoleBinding};
use kab_cluster::client::{connect, connect_with_token};
use kube::Client;
use kube::api::{Api, ApiResource, Patch, PatchParams, PostParams};
use serde_json::json;

use super::{DeployError, DeploySpec, MANAGER, apply, delete, poll_until, write_json};
use crate::entity::INSTANCE_LABEL;

/// Token lifetime, longer than any run.
const TOKEN_SECONDS: i64 = 7 * 24 * 3600;

/// An RBAC rule for one resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rule {
    /// The API group; empty for the core group.
    pub group: &'static str,
    pub resource: &'static str,
    pub verbs: &'static [&'static str],
}

impl Rule {
    /// Returns the rule as an entry of a Role's `rules`.
    pub(crate) fn json(&self) -> serde_json::Value {
        json!({ "apiGroups": [self.group], "resources": [self.resource], "verbs": self.verbs })
    }
}

/// All verbs on all resources.
pub(crate) const FULL_ACCESS: &[Rule] = &[Rule { group: "*", resource: "*", verbs: &["*"] }];

/// Creates the service account `name` with exactly these permissions, and waits until they take
/// effect. Returns the path of its kubeconfig. `manager` is the field manager.
#[boxed(?Send)]
pub async fn grant(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    name: &str,
    rules: &[Rule],
) -> Result<PathBuf, DeployError> {
    let namespace = &spec.namespace;
    let roles: Api<Role> = Api::namespaced(client.clone(), namespace);
    let bindings: Api<RoleBinding> = Api::namespaced(client.clone(), namespace);
    let role = role(namespace, name, rules);
    let binding = binding(namespace, name, name, "Role", name);
    // Only an administrator may bind a role before it exists.
    apply(&roles, manager, name, &role).await?;
    // An earlier deployment may have bound the same account to `cluster-admin`.
    let admin_binding = admin_binding_name(name);
    tokio::try_join!(apply(&bindings, manager, name, &binding), delete(&bindings, &admin_binding))?;
    create_account(spec, client, manager, name, rules).await
}

/// Gives the service accounts `accounts` of the system's namespace these permissions in the namespace `other`, too, and
/// waits until they take effect. The role and its binding are called `name`.
#[boxed(?Send)]
pub(crate) async fn grant_in(
    other: &str,
    spec: &DeploySpec,
    client: &Client,
    name: &str,
    accounts: &[String],
    rules: &[Rule],
) -> Result<(), DeployError> {
    let Some(first) = accounts.first() else { return Ok(()) };
    let home = &spec.namespace;
    let roles: Api<Role> = Api::namespaced(client.clone(), other);
    let bindings: Api<RoleBinding> = Api::namespaced(client.clone(), other);
    let mut binding = binding(home, name, first, "Role", name);
    binding["subjects"] = accounts.iter().map(|account| subject(home, account)).collect();
    apply(&roles, MANAGER, name, &role(home, name, rules)).await?;
    apply(&bindings, MANAGER, name, &binding).await?;
    await_authorized(spec, client, &user(home, first), other, rules).await
}

/// Like [`grant`], but binds `cluster-admin` within the namespace.
pub async fn grant_namespace_admin(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    name: &str,
) -> Result<PathBuf, DeployError> {
    let bindings: Api<RoleBinding> = Api::namespaced(client.clone(), &spec.namespace);
    let admin_binding = admin_binding_name(name);
    let binding = binding(&spec.namespace, &admin_binding, name, "ClusterRole", CLUSTER_ADMIN);
    apply(&bindings, manager, &admin_binding, &binding).await?;
    create_account(spec, client, manager, name, FULL_ACCESS).await
}

/// Like [`grant`], but binds `cluster-admin` in the whole cluster, for cluster-scoped resources.
pub async fn grant_cluster_admin(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    name: &str,
) -> Result<PathBuf, DeployError> {
    bind_in_cluster(spec, client, manager, name, CLUSTER_ADMIN).await?;
    create_account(spec, client, manager, name, FULL_ACCESS).await
}

/// Creates the service account `name`, which may read `resource` in all namespaces, and returns the path of its kubeconfig.
/// Does not wait until the permission takes effect.
pub(crate) async fn grant_cluster_reader(
    spec: &DeploySpec,
    client: &Client,
    name: &str,
    resource: &ApiResource,
) -> Result<PathBuf, DeployError> {
    let role_name = format!("{}-{name}", spec.namespace);
    let mut role = role(&spec.namespace, &role_name, &[]);
    role["kind"] = "ClusterRole".into();
    role["rules"] = json!([{ "apiGroups": [resource.group], "resources": [resource.plural], "verbs": ["get", "list", "watch"] }]);
    apply(&Api::<ClusterRole>::all(client.clone()), MANAGER, &role_name, &role).await?;
    bind_in_cluster(spec, client, MANAGER, name, &role_name).await?;
    create_account(spec, client, MANAGER, name, &[]).await
}

async fn bind_in_cluster(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    account: &str,
    role: &str,
) -> Result<(), DeployError> {
    let binding_name = format!("{}-{account}", spec.namespace);
    let mut binding = binding(&spec.namespace, &binding_name, account, "ClusterRole", role);
    binding["kind"] = "ClusterRoleBinding".into();
    let bindings: Api<ClusterRoleBinding> = Api::all(client.clone());
    apply(&bindings, manager, &binding_name, &binding).await?;
    Ok(())
}

const CLUSTER_ADMIN: &str = "cluster-admin";

/// `roleRef` is immutable, so the `cluster-admin` binding needs its own name.
fn admin_binding_name(account: &str) -> String {
    format!("{account}-{CLUSTER_ADMIN}")
}

/// Returns a client for a service account, which is created without roles if it is missing.
/// `admin` is the path of an administrator's kubeconfig.
#[boxed]
pub async fn client_of(admin: &Path, namespace: &str, name: &str) -> Result<Client, DeployError> {
    let token = ensure_account(admin, namespace, name).await?;
    Ok(connect_with_token(admin, token).await?)
}

/// Like [`client_of`], but writes a kubeconfig to the file `to`.
#[boxed]
pub async fn write_kubeconfig(
    admin: &Path,
    namespace: &str,
    name: &str,
    to: &Path,
) -> Result<(), DeployError> {
    let token = ensure_account(admin, namespace, name).await?;
    write_json(to, &kubeconfig(admin, namespace, name, &token)?)
}

/// Creates a service account if it is missing, and returns a token for it.
async fn ensure_account(admin: &Path, namespace: &str, name: &str) -> Result<String, DeployError> {
    let accounts: Api<ServiceAccount> = Api::namespaced(connect(admin).await?, namespace);
    let existing = accounts.get_metadata_opt(name).await;
    let existing = existing.map_err(DeployError::api(format!("searching account {name}")))?;
    if existing.is_none() {
        apply(&accounts, MANAGER, name, &account(namespace, name)).await?;
    }
    token(&accounts, name).await
}

async fn create_account(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    name: &str,
    rules: &[Rule],
) -> Result<PathBuf, DeployError> {
    let namespace = &spec.namespace;
    let accounts: Api<ServiceAccount> = Api::namespaced(client.clone(), namespace);
    apply(&accounts, manager, name, &account(namespace, name)).await?;
    let token = token(&accounts, name).await?;
    await_authorized(spec, client, &user(namespace, name), namespace, rules).await?;
    let path = kubeconfig_path(spec, name);
    write_json(&path, &kubeconfig(&spec.kubeconfig, namespace, name, &token)?)?;
    Ok(path)
}

pub(super) fn kubeconfig_path(spec: &DeploySpec, account: &str) -> PathBuf {
    spec.work_dir.join(format!("{account}.kubeconfig"))
}

fn account(namespace: &str, name: &str) -> serde_json::Value {
    json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata(namespace, name) })
}

fn role(namespace: &str, name: &str, rules: &[Rule]) -> serde_json::Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
        "metadata": metadata(namespace, name),
        "rules": rules.iter().map(Rule::json).collect::<Vec<_>>(),
    })
}

/// Returns a RoleBinding for `account`. `kind` is `Role` or `ClusterRole`.
fn binding(
    namespace: &str,
    name: &str,
    account: &str,
    kind: &str,
    role: &str,
) -> serde_json::Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
        "metadata": metadata(namespace, name),
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role },
        "subjects": [subject(namespace, account)],
    })
}

fn subject(namespace: &str, account: &str) -> serde_json::Value {
    json!({ "kind": "ServiceAccount", "name": account, "namespace": namespace })
}

pub(super) fn user(namespace: &str, account: &str) -> String {
    format!("system:serviceaccount:{namespace}:{account}")
}

fn metadata(namespace: &str, name: &str) -> serde_json::Value {
    json!({ "name": name, "labels": { INSTANCE_LABEL: namespace } })
}

/// Requests a token for the service account `name`.
pub(crate) async fn token(
    accounts: &Api<ServiceAccount>,
    name: &str,
) -> Result<String, DeployError> {
    let request = TokenRequest {
        spec: Some(TokenRequestSpec {
            expiration_seconds: Some(TOKEN_SECONDS),
            ..TokenRequestSpec::default()
        }),
        ..TokenRequest::default()
    };
    let result = accounts.create_token_request(name, &PostParams::default(), &request).await;
    let response =
        result.map_err(DeployError::api(format!("requesting a token of ServiceAccount {name}")))?;
    Ok(response.status.and_then(|status| status.token).unwrap_or_default())
}

/// Waits until the authorizer, which sees new roles after a short delay, allows all `rules`.
async fn await_authorized(
    spec: &DeploySpec,
    client: &Client,
    user: &str,
    namespace: &str,
    rules: &[Rule],
) -> Result<(), DeployError> {
    for client in spec.with_replicas(client).await? {
        for (what, review) in reviews(user, namespace, rules) {
            poll_until(what, async || is_allowed(&client, &review).await).await?;
        }
    }
    Ok(())
}

pub(super) async fn is_allowed(client: &Client, review: &SubjectAccessReview) -> bool {
    let result = Api::all(client.clone()).create(&PostParams::default(), review).await;
    result.is_ok_and(|review| review.status.is_some_and(|status| status.allowed))
}

/// Returns a review for each verb of `rules`, with what it asks in words.
pub(super) fn reviews(
    user: &str,
    namespace: &str,
    rules: &[Rule],
) -> Vec<(String, SubjectAccessReview)> {
    let mut all = Vec::new();
    for rule in rules {
        for verb in rule.verbs {
            let what = format!("{user} may {verb} {}", rule.resource);
            all.push((what, review(user, namespace, rule, verb)));
        }
    }
    all
}

fn review(user: &str, namespace: &str, rule: &Rule, verb: &str) -> SubjectAccessReview {
    SubjectAccessReview {
        spec: SubjectAccessReviewSpec {
            user: Some(user.to_owned()),
            resource_attributes: Some(ResourceAttributes {
                namespace: Some(namespace.to_owned()),
                group: Some(rule.group.to_owned()),
                resource: Some(rule.resource.to_owned()),
                verb: Some(verb.to_owned()),
                ..ResourceAttributes::default()
            }),
            ..SubjectAccessReviewSpec::default()
        },
        ..SubjectAccessReview::default()
    }
}

/// Returns a kubeconfig with `token` for the current cluster of the kubeconfig at `path`.
/// It is JSON, which is valid YAML.
pub(crate) fn kubeconfig(
    path: &Path,
    namespace: &str,
    user: &str,
    token: &str,
) -> Result<serde_json::Value, DeployError> {
    let admin = kab_cluster::client::read(path)?;
    let current = admin.contexts.iter().find(|c| Some(&c.name) == admin.current_context.as_ref());
    let name = current.and_then(|named| Some(&named.context.as_ref()?.cluster));
    let cluster = admin.clusters.iter().find(|cluster| Some(&cluster.name) == name);
    let (Some(name), Some(cluster)) = (name, cluster) else {
        return Err(DeployError::NoCluster(path.to_owned()));
    };
    Ok(json!({
        "apiVersion": "v1", "kind": "Config",
        "clusters": [cluster],
        "users": [{ "name": user, "user": { "token": token } }],
        "contexts": [{
            "name": user,
            "context": { "cluster": name, "user": user, "namespace": namespace },
        }],
        "current-context": user,
    }))
}

/// Returns the API server's reason if `client` may not grant `rules`, and otherwise `None`.
///
/// Applies a Role in a dry run. An access review is not enough, because a client may grant only
/// the permissions that it has through RBAC.
#[boxed]
pub async fn grant_denial(client: &Client, rules: &[Rule]) -> Result<Option<String>, DeployError> {
    let (namespace, name) = ("default", "kab-probe");
    let roles: Api<Role> = Api::namespaced(client.clone(), namespace);
    let params = PatchParams { dry_run: true, ..PatchParams::apply(MANAGER).force() };
    match roles.patch(name, &params, &Patch::Apply(&role(namespace, name, rules))).await {
        Ok(_) => Ok(None),
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(Some(status.message.clone())),
        Err(error) => Err(DeployError::api("reading which permissions you can grant")(error)),
    }
}
