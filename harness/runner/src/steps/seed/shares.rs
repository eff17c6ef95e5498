//! Labels those objects of a `seed` step with `shares` that requests have created. The gateway and the templates lack that label.

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_cluster::client::connect;
use kab_load::{Work, share};
use kab_scenario::model::Seed;
use kube::api::{Patch, PatchParams, Request};
use serde_json::json;

use crate::cluster::Cluster;
use crate::steps::StepError;

/// Labels the first `count` objects of `work`. `collection` is their path.
pub(super) async fn label(
    count: u64,
    step: &Seed,
    work: &Work,
    cluster: &Cluster<'_>,
    collection: &str,
) -> Result<(), StepError> {
    if step.shares == 1 {
        return Ok(());
    }
    let client = connect(cluster.admin()?).await?;
    let objects = Request::new(collection);
    let patches = stream::iter(0..count).map(async |index| {
        let name = work.todos.code(index);
        let label = Patch::Merge(
            json!({ "metadata": { "labels": { share::LABEL: share::of(&name, step.shares) } } }),
        );
        let request = objects.patch(&name, &PatchParams::default(), &label);
        client.request_text(request.map_err(kube::Error::BuildRequest)?).await.map(drop)
    });
    let labelled = patches.buffer_unordered(step.in_flight as usize).try_collect().await;
    labelled.map_err(StepError::api("labelling the shares of the objects"))
}
