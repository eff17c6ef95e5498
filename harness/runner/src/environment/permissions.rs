//! Checks that the user's account in an existing cluster has every permission that the run needs,
//! before anything is created. The error lists the missing rules.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use k8s_openapi::api::authorization::v1::{
    NonResourceAttributes, ResourceAttributes, SelfSubjectAccessReview, SelfSubjectAccessReviewSpec,
};
use kab_backend::defect::Defects;
use kab_backend::deploy::DeployError;
use kab_backend::deploy::access::{Rule, grant_denial};
use kab_backend::kubernetes::needs::{Account, Needs};
use kab_lab::progress::Progress;
use kab_scenario::model::{Apply, Identity, Manifest, SubscribeClient, Verb, Via};
use kab_scenario::plan;
use kube::Client;
use kube::api::{Api, ApiResource, PostParams};
use kube::core::GroupVersionKind;
use kube::discovery::pinned_kind;

use crate::error::CellError;
use crate::error::ExistingClusterError;

/// A run works without this rule, but its report has no metrics of the API server.
const METRICS_RULE: &str = r#"- { nonResourceURLs: ["/metrics"], verbs: ["get"] }"#;

/// Fails if the account lacks a permission that one of `cells` needs. `controllers` is true if the
/// cluster has a controller manager.
pub async fn check<'a>(
    client: &Client,
    context: &str,
    cells: impl Iterator<Item = &'a plan::Cell>,
    controllers: bool,
    progress: &dyn Progress,
) -> Result<(), CellError> {
    let (mut all, mut granted) = (BTreeSet::new(), BTreeSet::new());
    let (mut manifests, mut copied) = (BTreeSet::new(), BTreeSet::new());
    for cell in cells {
        copied.extend(cell.spec.steps.iter().filter_map(|step| match &step.verb {
            Verb::Copy(copies) => resource_at(&copies.of),
            _ => None,
        }));
        manifests.extend(cell.spec.steps.iter().flat_map(|step| match &step.verb {
            Verb::Apply(apply) => kinds(apply, controllers),
            _ => Vec::new(),
        }));
        let variant = cell.system;
        if !variant.has_apiserver() {
            continue;
        }
        let needs = Needs {
            variant,
            defects: Defects::switched(variant, &cell.spec.defects),
            by_operator: !cell.spec.deployed_by.is_lab(),
            accounts: cell.spec.steps.iter().filter_map(|step| account(&step.verb)).collect(),
            controllers,
        };
        all.extend(needs.all());
        granted.extend(needs.granted());
    }
    let context = context.to_owned();
    let applied = applied(client, manifests).await;
    let mut rules = missing(client, &all, &applied, &copied).await?;
    let lacks_metrics = !may_read_metrics(client).await?;
    if !rules.is_empty() {
        rules.extend(lacks_metrics.then(|| METRICS_RULE.to_owned()));
        return Err(ExistingClusterError::Forbidden { context, rules }.into());
    }
    if lacks_metrics {
        progress.alert(&format!(
            "warning: your account may not read /metrics, so the report will have no metrics of the \
             API server. Add this rule to a ClusterRole of the account:\n  {METRICS_RULE}"
        ));
    }
    // Empty if the applications use an existing role.
    let granted: Vec<_> = granted.into_iter().collect();
    if !granted.is_empty()
        && let Some(why) = grant_denial(client, &granted).await?
    {
        return Err(ExistingClusterError::MayNotGrant { context, why }.into());
    }
    Ok(())
}

/// Returns the service account that kab must create for a step, if any.
fn account(verb: &Verb) -> Option<Account> {
    let (via, identity) = match verb {
        Verb::Seed(seed) if seed.resource.is_entity() => return None,
        Verb::Seed(_) | Verb::Contend(_) | Verb::History(_) => (Via::Apiserver, Identity::Load),
        Verb::Subscribe(step) if step.client == SubscribeClient::Informer => return None,
        Verb::Subscribe(step) if step.resource.is_entity() => (Via::Apiserver, Identity::Watcher),
        Verb::Subscribe(_) => (Via::Apiserver, Identity::Load),
        Verb::Load(load) => (load.traffic.via, Identity::Load),
        Verb::Search(search) => (search.load.via, Identity::Load),
        Verb::Request(request) => (request.via, request.effective_identity()),
        Verb::Boundary(step) => (step.via, step.identity.unwrap_or(Identity::Load)),
        _ => return None,
    };
    match identity {
        _ if via == Via::Gateway => None,
        Identity::Load => Some(Account::Load),
        Identity::Watcher => Some(Account::Watcher),
        _ => None,
    }
}

/// Group and resource of the object at `path`.
fn resource_at(path: &str) -> Option<(&str, &str)> {
    let mut parts = path.split('/').skip(1);
    let group = if parts.next()? == "apis" { parts.next()? } else { "" };
    Some((group, path.rsplit('/').nth(1)?))
}

/// An `apiVersion`, a kind, and the verbs that a step needs on it.
type Applied = (String, String, &'static [&'static str]);

/// Returns the verbs needed for each manifest. Without a controller manager, kab also has to empty
/// its namespace.
fn kinds(apply: &Apply, controllers: bool) -> Vec<Applied> {
    let verbs: &[&str] = match (apply.delete, controllers) {
        (true, _) => &["get", "delete"],
        (false, true) => &["get", "create", "patch"],
        (false, false) => &["get", "create", "patch", "deletecollection"],
    };
    let kind = |manifest: &Manifest| (manifest.api_version.clone(), manifest.kind.clone(), verbs);
    apply.manifests.iter().map(kind).collect()
}

/// Resolves the kinds of `manifests` to resources. Skips kinds that the run has yet to define.
async fn applied(
    client: &Client,
    manifests: BTreeSet<Applied>,
) -> Vec<(ApiResource, &'static [&'static str])> {
    let mut found = Vec::new();
    for (api_version, kind, verbs) in manifests {
        let (group, version) = api_version.split_once('/').unwrap_or(("", &api_version));
        let kind = GroupVersionKind::gvk(group, version, &kind);
        if let Ok((resource, _)) = pinned_kind(client, &kind).await {
            found.push((resource, verbs));
        }
    }
    found
}

/// Returns the permissions that the account of `client` lacks, as YAML rules of a role.
async fn missing(
    client: &Client,
    needed: &BTreeSet<Rule>,
    applied: &[(ApiResource, &'static [&'static str])],
    copied: &BTreeSet<(&str, &str)>,
) -> Result<Vec<String>, DeployError> {
    let mut kinds: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
    for (resource, verbs) in applied {
        kinds.entry((&resource.group, &resource.plural)).or_default().extend(*verbs);
    }
    for kind in copied {
        kinds.entry(*kind).or_default().extend(["create", "get"]);
    }
    for rule in needed {
        kinds.entry((rule.group, rule.resource)).or_default().extend(rule.verbs);
    }
    let rules = try_join_all(kinds.into_iter().map(|(kind, verbs)| async move {
        let mut missing = Vec::new();
        for verb in verbs {
            if !may(client, kind, verb).await? {
                missing.push(verb);
            }
        }
        let (group, resource) = kind;
        let rule = format!(
            "- {{ apiGroups: [{group:?}], resources: [{resource:?}], verbs: {missing:?} }}"
        );
        Ok::<_, DeployError>((!missing.is_empty()).then_some(rule))
    }));
    Ok(rules.await?.into_iter().flatten().collect())
}

async fn may(
    client: &Client,
    (group, resource): (&str, &str),
    verb: &str,
) -> Result<bool, DeployError> {
    let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
    let resource_attributes = Some(ResourceAttributes {
        group: Some(group.to_owned()),
        resource: Some(resource.to_owned()),
        subresource: Some(subresource.to_owned()).filter(|subresource| !subresource.is_empty()),
        verb: Some(verb.to_owned()),
        ..ResourceAttributes::default()
    });
    is_allowed(client, SelfSubjectAccessReviewSpec { resource_attributes, ..Default::default() })
        .await
}

async fn may_read_metrics(client: &Client) -> Result<bool, DeployError> {
    let non_resource_attributes =
        Some(NonResourceAttributes { path: Some("/metrics".into()), verb: Some("get".into()) });
    is_allowed(
        client,
        SelfSubjectAccessReviewSpec { non_resource_attributes, ..Default::default() },
    )
    .await
}

async fn is_allowed(
    client: &Client,
    spec: SelfSubjectAccessReviewSpec,
) -> Result<bool, DeployError> {
    let reviews: Api<SelfSubjectAccessReview> = Api::all(client.clone());
    let review = SelfSubjectAccessReview { spec, ..SelfSubjectAccessReview::default() };
    let response = reviews.create(&PostParams::default(), &review).await;
    let response = response.map_err(DeployError::api("reading your permissions"))?;
    Ok(response.status.is_some_and(|status| status.allowed))
}
