//! Finds out why the deletion of kab's namespaces and CRDs does not finish, and when to give up.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_backend::deploy::{DeployError, LAB_LABEL};
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_lab::progress::Progress;
use kube::api::{Api, DynamicObject, ListParams};
use kube::{Client, ResourceExt};
use tokio::time::{sleep, timeout};

use super::cleanup::{CleanupError, namespaces};
use kab_cluster::discovery::discover;

/// Most deletions have finished by then, and need no diagnosis.
const FIRST_CHECK: Duration = Duration::from_secs(10);

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// For an API that fails at each check. Kubernetes deletes a namespace only if all APIs work.
const BROKEN_API_TIMEOUT: Duration = Duration::from_secs(15);

/// For a condition of a namespace that does not change, such as the number of finalizers.
const NO_PROGRESS_TIMEOUT: Duration = Duration::from_secs(120);

/// For everything else. Generous, because a deletion of many objects shows no progress.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(900);

const CHECK_TIMEOUT: Duration = Duration::from_secs(30);

const MAX_CONCURRENT: usize = 8;

/// A reason why kab is still waiting.
struct Blocker {
    /// Identifies it from one check to the next.
    what: String,
    /// The latest error, whose text can vary.
    error: Option<String>,
    /// How long it may stay unchanged.
    timeout: Duration,
}

impl Blocker {
    const fn new(what: String, timeout: Duration) -> Self {
        Self { what, error: None, timeout }
    }

    fn text(&self) -> String {
        let Self { what, error, .. } = self;
        error.as_ref().map_or_else(|| what.clone(), |error| format!("{what}: {error}"))
    }
}

/// Reports what the cleanup waits for, and returns when more waiting is pointless.
pub(super) async fn await_blocked(
    client: &Client,
    has_controllers: bool,
    progress: &dyn Progress,
) -> CleanupError {
    let (began, mut first_seen) = (Mono::now(), BTreeMap::new());
    sleep(FIRST_CHECK).await;
    loop {
        let unknown = |error| {
            let what = "kab cannot read the state of its objects".to_owned();
            vec![Blocker { what, error: Some(error), timeout: NO_PROGRESS_TIMEOUT }]
        };
        let blockers = match timeout(CHECK_TIMEOUT, find(client, has_controllers)).await {
            Ok(Ok(blockers)) => blockers,
            Ok(Err(error)) => unknown(with_causes(&error)),
            Err(_) => unknown(format!("no response within {} s", CHECK_TIMEOUT.as_secs())),
        };
        let (now, earlier) = (Mono::now(), std::mem::take(&mut first_seen));
        let mut is_blocked = now.since(began) >= CLEANUP_TIMEOUT;
        for blocker in &blockers {
            let since = earlier.get(&blocker.what).copied().unwrap_or_else(|| {
                progress.alert(&format!("still waiting: {}", blocker.what));
                now
            });
            is_blocked |= now.since(since) >= blocker.timeout;
            first_seen.insert(blocker.what.clone(), since);
        }
        if is_blocked {
            let blockers = blockers.iter().map(Blocker::text).collect();
            return CleanupError::Blocked { waited: now.since(began), blockers };
        }
        sleep(CHECK_INTERVAL).await;
    }
}

async fn find(client: &Client, has_controllers: bool) -> Result<Vec<Blocker>, DeployError> {
    let mut blockers = terminating_crds(client).await?;
    let mut namespaces = namespaces(client).await?;
    namespaces.retain(|namespace| namespace.metadata.deletion_timestamp.is_some());
    blockers.extend(namespaces.iter().flat_map(conditions));
    // Without a controller manager, kab empties the namespace itself, and gets the errors directly.
    if let Some(namespace) = namespaces.first().filter(|_| has_controllers) {
        blockers.extend(broken_apis(client, &namespace.name_any()).await?);
    }
    Ok(blockers)
}

async fn terminating_crds(client: &Client) -> Result<Vec<Blocker>, DeployError> {
    let all: Api<CustomResourceDefinition> = Api::all(client.clone());
    let ours = match all.list_metadata(&ListParams::default().labels(LAB_LABEL)).await {
        // An account that cannot list CRDs has created none.
        Err(kube::Error::Api(status)) if status.code == 403 => return Ok(Vec::new()),
        listed => listed.map_err(DeployError::api("searching the CRDs of kab"))?,
    };
    // One is enough: a scenario can create hundreds of copies.
    let terminating = ours.iter().find(|crd| crd.metadata.deletion_timestamp.is_some());
    let what = terminating
        .map(|crd| format!("CRD {} still has objects, which may have finalizers", crd.name_any()));
    Ok(what.map(|what| Blocker::new(what, CLEANUP_TIMEOUT)).into_iter().collect())
}

/// Returns the namespace itself, and what its controller reports about it.
fn conditions(namespace: &Namespace) -> Vec<Blocker> {
    let name = namespace.name_any();
    let conditions = namespace.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let reported = conditions.filter(|condition| condition.status == "True").map(|condition| {
        let message = condition.message.as_deref().unwrap_or(&condition.type_);
        Blocker::new(format!("namespace {name}: {message}"), NO_PROGRESS_TIMEOUT)
    });
    let terminating = Blocker::new(format!("namespace {name} is Terminating"), CLEANUP_TIMEOUT);
    std::iter::once(terminating).chain(reported).collect()
}

/// Lists each kind in `namespace`, as the namespace controller must. That controller reports a
/// failure only after minutes of retries.
async fn broken_apis(client: &Client, namespace: &str) -> Result<Vec<Blocker>, DeployError> {
    let apis = discover(client).await;
    let apis = apis.map_err(DeployError::api("reading the API server's resources"))?;
    // With a selector, the watch cache serves the request, as it does for the controller.
    let none = ListParams::default().labels(LAB_LABEL).limit(1);
    let mut lists = Vec::new();
    for kind in apis.supporting("delete").filter(|kind| kind.namespaced) {
        let all: Api<DynamicObject> = Api::namespaced_with(client.clone(), namespace, &kind.api());
        let none = &none;
        lists.push(async move {
            match all.list_metadata(none).await {
                Err(kube::Error::Api(status)) if status.code == 429 || status.code >= 500 => {
                    let (resource, version) = (&kind.resource, kind.api_version());
                    let what = format!("the API server cannot list {resource} of {version}");
                    Some(Blocker { what, error: Some(status.message), timeout: BROKEN_API_TIMEOUT })
                }
                _ => None,
            }
        });
    }
    let failed: Vec<_> = stream::iter(lists).buffered(MAX_CONCURRENT).collect().await;
    let unavailable = apis.unavailable.iter().map(|api| {
        Blocker::new(format!("an aggregated API is unavailable: {api}"), BROKEN_API_TIMEOUT)
    });
    Ok(failed.into_iter().flatten().chain(unavailable).collect())
}
