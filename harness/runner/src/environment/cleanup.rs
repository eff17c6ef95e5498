//! Removes kab's objects from a cluster that outlives the run. If the cluster has no controller
//! manager, kab empties and finalizes its namespaces itself.

use std::path::Path;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Namespace, ServiceAccount};
use kab_backend::controller::MANAGED_SELECTOR;
use kab_backend::deploy::{DeployError, LAB_LABEL};
use kab_backend::sweep::sweep;
use kab_cluster::client::{ClientError, config, connect};
use kab_cluster::discovery::discover;
use kab_evidence::error::with_causes;
use kab_lab::progress::Progress;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, PostParams};
use kube::{Client, ResourceExt};

use super::blockers::await_blocked;

/// Time limit for the check that the API server is reachable.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a new controller manager may take to create the `default` service account.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(5);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// How many of the deleted objects are named.
const MAX_LISTED: usize = 20;

/// Some of kab's objects remain in the cluster.
#[derive(Debug, thiserror::Error)]
pub enum CleanupError {
    #[error("the cluster at {server} does not respond: {why}")]
    Unreachable { server: String, why: String },
    #[error("the deletion has not finished after {} s:\n  - {}", waited.as_secs(), blockers.join("\n  - "))]
    Blocked { waited: Duration, blockers: Vec<String> },
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Cluster(#[from] DeployError),
}

/// Deletes all of kab's objects from the cluster of `kubeconfig`, and prints their names. After an
/// error, `kab clean` tries again.
pub async fn clean_up(kubeconfig: &Path, progress: &dyn Progress) -> Result<(), CleanupError> {
    progress.status("deleting all objects of kab from the cluster");
    let client = connect(kubeconfig).await?;
    let response = tokio::time::timeout(RESPONSE_TIMEOUT, client.apiserver_version()).await;
    let why = match response {
        Ok(Err(kube::Error::Api(_)) | Ok(_)) => None,
        Ok(Err(error)) => Some(with_causes(&error)),
        Err(_) => Some(format!("no response within {} s", RESPONSE_TIMEOUT.as_secs())),
    };
    if let Some(why) = why {
        let server = config(kubeconfig).await?.cluster_url.to_string();
        return Err(CleanupError::Unreachable { server, why });
    }
    let lacks_controllers =
        tokio::time::timeout(RESPONSE_TIMEOUT * 3, lacks_controllers(&client)).await;
    // If the API server is too slow to tell, `await_blocked` reports that.
    let lacks_controllers = lacks_controllers.unwrap_or(Ok(false))?;
    let swept = tokio::select! {
        swept = sweep(&client) => swept?,
        failed = finalize(&client), if lacks_controllers => return Err(failed.into()),
        blocked = await_blocked(&client, !lacks_controllers, progress) => return Err(blocked),
    };
    progress.status(&describe_deleted(&swept.deleted));
    if !swept.unlisted.is_empty() {
        progress.alert(&format!(
            "warning: kab cannot list {}; if a step applied such objects, delete those with the label {LAB_LABEL}",
            swept.unlisted.join(", ")
        ));
    }
    Ok(())
}

fn describe_deleted(names: &[String]) -> String {
    let listed = names[..names.len().min(MAX_LISTED)].join(", ");
    match names.len().saturating_sub(MAX_LISTED) {
        _ if names.is_empty() => "no objects of kab were left in the cluster".to_owned(),
        0 => format!("deleted from the cluster: {listed}"),
        more => format!("deleted from the cluster: {listed} and {more} more"),
    }
}

/// Detects a controller manager by the `default` service account that it creates in `namespace`.
pub async fn has_controllers(client: &Client, namespace: &str) -> Result<bool, DeployError> {
    let accounts: Api<ServiceAccount> = Api::namespaced(client.clone(), namespace);
    let there = accounts.get_metadata_opt("default").await;
    there.map(|there| there.is_some()).map_err(DeployError::api("searching a controller manager"))
}

/// Like [`has_controllers`], but gives a controller manager time to start.
pub async fn await_controllers(client: &Client) -> Result<bool, DeployError> {
    let made = async {
        while !has_controllers(client, "default").await? {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(true)
    };
    tokio::time::timeout(CONTROLLER_TIMEOUT, made).await.unwrap_or(Ok(false))
}

/// Returns true if no controller manager handles one of kab's namespaces.
async fn lacks_controllers(client: &Client) -> Result<bool, DeployError> {
    for name in namespaces(client).await?.iter().map(ResourceExt::name_any) {
        if !has_controllers(client, &name).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Lists the namespaces of kab and its operator.
pub(super) async fn namespaces(client: &Client) -> Result<Vec<Namespace>, DeployError> {
    let all: Api<Namespace> = Api::all(client.clone());
    let mut found = Vec::new();
    for ours in [LAB_LABEL, MANAGED_SELECTOR] {
        let listed = all.list(&ListParams::default().labels(ours)).await;
        found.extend(listed.map_err(DeployError::api("searching the namespaces of kab"))?);
    }
    Ok(found)
}

/// Empties and finalizes kab's terminating namespaces in a loop. Returns only on an error.
async fn finalize(client: &Client) -> DeployError {
    let all: Api<Namespace> = Api::all(client.clone());
    let finalized = async || -> Result<(), DeployError> {
        for mut namespace in namespaces(client).await? {
            if namespace.metadata.deletion_timestamp.is_none() {
                continue;
            }
            let name = namespace.name_any();
            empty(client, &name).await?;
            namespace.spec.get_or_insert_default().finalizers = None;
            let params = PostParams::default();
            match all.replace_subresource("finalize", &name, &params, &namespace).await {
                // Changed or deleted in the meantime; the next pass checks again.
                Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => {}
                done => drop(done.map_err(DeployError::api(format!("finalizing {name}")))?),
            }
        }
        Ok(())
    };
    loop {
        if let Err(error) = finalized().await {
            return error;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Deletes everything in `namespace`.
async fn empty(client: &Client, namespace: &str) -> Result<(), DeployError> {
    let apis = discover(client).await;
    // The run has created nothing in API groups whose own API servers do not respond.
    let apis = apis.map_err(DeployError::api("reading the API server's resources"))?;
    for kind in apis.supporting("deletecollection").filter(|kind| kind.namespaced) {
        let all: Api<DynamicObject> = Api::namespaced_with(client.clone(), namespace, &kind.api());
        match all.delete_collection(&DeleteParams::default(), &ListParams::default()).await {
            // The run created none of these, or the permission check would have failed.
            Err(kube::Error::Api(status)) if status.code == 403 => {}
            deleted => {
                let action = || format!("deleting all {} in {namespace}", kind.resource);
                deleted.map_err(|error| DeployError::api(action())(error))?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_list_of_deleted_objects_is_a_sentence() {
        assert_eq!(describe_deleted(&[]), "no objects of kab were left in the cluster");
        assert_eq!(describe_deleted(&["a".into(), "b".into()]), "deleted from the cluster: a, b");
    }
}
