//! Labels the Todos of a `seed` step with `shares` that went through the gateway, which sets no labels.

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_cluster::client::connect;
use kab_load::{Work, share};
use kab_scenario::model::Seed;
use kube::api::{Patch, PatchParams, Request};
use serde_json::json;

use crate::cluster::Cluster;
use crate::load::job::todo_resource;
use crate::steps::StepError;

/// Labels the first `count` Todos of `work`.
pub(super) async fn label(
    count: u64,
    step: &Seed,
    work: &Work,
    cluster: &Cluster<'_>,
    namespace: &str,
) -> Result<(), StepError> {
    if step.shares == 1 {
        return Ok(());
    }
    let client = connect(cluster.admin()?).await?;
    let todos = Request::new(todo_resource(namespace).path);
    let patches = stream::iter(0..count).map(async |index| {
        let name = work.todos.code(index);
        let label = Patch::Merge(
            json!({ "metadata": { "labels": { share::LABEL: share::of(&name, step.shares) } } }),
        );
        let request = todos.patch(&name, &PatchParams::default(), &label);
        client.request_text(request.map_err(kube::Error::BuildRequest)?).await.map(drop)
    });
    let labelled = patches.buffer_unordered(step.in_flight as usize).try_collect().await;
    labelled.map_err(StepError::api("labelling the shares of the objects"))
}
