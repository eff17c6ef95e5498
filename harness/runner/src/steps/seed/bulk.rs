//! Writes the Todos of a `seed` step directly into etcd or PostgreSQL.
//!
//! The first Todo went through the gateway. The others get the names and contents that the gateway
//! would have received, so later steps can use them as keys.

use kab_backend::deploy::DeployError;
use kab_backend::entity::{GROUP, PLURAL, VERSION};
use kab_cluster::client::connect;
use kab_evidence::id::{OP_ANNOTATION, OpId};
use kab_lab::cgroup;
use kab_lab::etcd::Etcd;
use kab_lab::local::LabError;
use kab_load::{Work, share};
use kab_scenario::model::Seed;
use kab_verdict::cost::Shape;
use serde_json::{Value, json};

use super::shares;
use crate::cluster::Cluster;
use crate::steps::StepError;
use crate::steps::copy::{Original, await_visible, numbered_uid};
use crate::system::System;

/// Resident memory of the API server and etcd for each Todo, and for each byte of its message. Both
/// are low estimates: they only stop runs that cannot succeed.
const MEMORY_PER_OBJECT: f64 = 8_000.0;
const MEMORY_PER_BYTE: f64 = 2.0;

/// The objects do not fit into memory or into etcd.
#[derive(Debug, thiserror::Error)]
pub enum BulkError {
    #[error(
        "the API server and etcd need at least {:.1} GB of memory for these objects, and {:.1} GB \
         are available; use fewer or smaller objects, or a larger machine",
        .needed / 1e9,
        .available / 1e9
    )]
    Memory { needed: f64, available: f64 },
    /// Not checked in advance: etcd's pages are larger than their content.
    #[error(
        "etcd reached its quota before all objects were stored; use fewer or smaller objects, or \
         raise the quota with `--set cluster.etcd.quota=SIZE`"
    )]
    Quota,
    #[error(
        "the API server does not store these objects as JSON, so kab cannot copy them; remove `bulk`"
    )]
    NotJson,
}

/// Writes all Todos of `work` but the first.
pub(super) async fn write_rest(
    step: &Seed,
    work: &Work,
    cluster: &Cluster<'_>,
    system: &System,
) -> Result<(), StepError> {
    let system = system.read().await;
    let (database, namespace) = (system.database().cloned(), system.namespace().to_owned());
    drop(system);
    if let Some(database) = database {
        let todos = (1..step.count).map(|index| todo(work, index));
        return Ok(database.insert_all(&namespace, todos).await.map_err(DeployError::from)?);
    }
    if let Some(memory) = cgroup::memory() {
        check_memory(step, memory.available as f64)?;
    }
    let etcd = cluster.etcd().ok_or(DeployError::NoApiserver)?;
    let collection = format!("/apis/{GROUP}/{VERSION}/namespaces/{namespace}/{PLURAL}");
    let path = |index| format!("{collection}/{}", work.todos.code(index));
    let client = connect(cluster.admin()?).await?;
    let original = Original::read(&path(0), etcd).await?;
    shares::label(1, step, work, cluster, &collection).await?;
    into_etcd(original, step, work, etcd).await?;
    await_visible(path(step.count - 1), cluster, &client).await
}

/// The shape of the first Todo, for the cost model.
pub(super) fn shape(work: &Work) -> Shape {
    Shape::of(&json!({ "spec": spec(todo(work, 0)) }))
}

fn spec(mut todo: Value) -> Value {
    if let Some(fields) = todo.as_object_mut() {
        fields.retain(|name, _| !["code", "op"].contains(&name.as_str()));
    }
    todo
}

/// The body of create `index`, with the id of this operation as `op`.
fn todo(work: &Work, index: u64) -> Value {
    let mut todo: Value = serde_json::from_slice(&work.todos.todo(index).body).unwrap_or_default();
    todo["op"] = json!(OpId::new(work.nonce, work.first_sequence + index));
    todo
}

/// Each object has the metadata that the API server stored for the first.
async fn into_etcd(
    first: Original,
    step: &Seed,
    work: &Work,
    etcd: &Etcd,
) -> Result<(), StepError> {
    let Original { key, value } = first;
    let folder = key.rsplit_once('/').unwrap_or_default().0;
    let mut object: Value = serde_json::from_slice(&value).unwrap_or_default();
    let uid = object["metadata"]["uid"].as_str().unwrap_or_default().to_owned();
    let entries = (1..step.count).map(|index| {
        if let Some(share) = share::of(&work.todos.code(index), step.shares) {
            object["metadata"]["labels"][share::LABEL] = share.into();
        }
        let mut todo = todo(work, index);
        object["metadata"]["name"] = todo["code"].take();
        object["metadata"]["uid"] = numbered_uid(&uid, index).into();
        object["metadata"]["annotations"][OP_ANNOTATION] = todo["op"].take();
        object["spec"] = spec(todo);
        (format!("{folder}/{}", work.todos.code(index)), format!("{object}\n").into_bytes())
    });
    store(entries, etcd).await
}

pub(super) async fn store(
    entries: impl Iterator<Item = (String, Vec<u8>)>,
    etcd: &Etcd,
) -> Result<(), StepError> {
    etcd.store_values(entries).await.map_err(|error| {
        match error.to_string().contains("database space exceeded") {
            true => BulkError::Quota.into(),
            false => LabError::from(error).into(),
        }
    })
}

fn check_memory(step: &Seed, available: f64) -> Result<(), BulkError> {
    let each = MEMORY_PER_OBJECT + MEMORY_PER_BYTE * step.payload.total().mean();
    let needed = step.count as f64 * each;
    if needed > available { Err(BulkError::Memory { needed, available }) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_million_objects_need_a_large_machine() {
        let step: Seed = serde_json::from_value(json!({ "count": 1_000_000 })).unwrap();
        assert!(check_memory(&step, 32e9).is_ok());
        let error = check_memory(&step, 4e9).unwrap_err().to_string();
        assert!(error.contains("4.0 GB are available"), "{error}");
    }
}
