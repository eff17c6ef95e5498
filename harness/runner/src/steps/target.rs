//! Connects `load`, `search` and `seed` steps to their target: the gateway, or the API server with
//! the load's service accounts.

use std::path::PathBuf;

use std::sync::Arc;

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_backend::defect::Defect;
use kab_backend::peer::peer;
use kab_backend::system::Deployed;
use kab_evidence::oplog::OpKind;
use kab_load::{Deadlines, Dialect, Identities, Mix, Todos, Work};
use kab_scenario::model::{Load, Resource, Seed, Via};
use kab_wire::Peer;

use crate::cluster::Cluster;
use crate::load::job::{Endpoint, Existing, Job, gateway, gateway_peer, spread_dialect};
use crate::load::todos;
use crate::recorder::CellRecorder;
use crate::steps::StepError;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// How many accounts are created at a time.
const MAX_CONCURRENT: usize = 8;

/// Operation ids to reserve for a load with an unknown number of operations.
const UNKNOWN_COUNT_IDS: u64 = 1 << 40;

/// Builds the job of the step `name`, and reserves ids for its `count` operations.
pub async fn job(
    name: &str,
    load: &Load,
    count: Option<u64>,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<Job, StepError> {
    let traffic = &load.traffic;
    let endpoint = match traffic.via {
        Via::Gateway => {
            let system = system.read().await;
            Endpoint::Gateway { address: system.gateway()?, one_status: one_status(&system) }
        }
        Via::Apiserver => Endpoint::Apiserver {
            namespace: system.namespace().await,
            kubeconfigs: kubeconfigs(traffic.identities, cluster, system).await?,
        },
    };
    let made = |keys: &kab_scenario::model::Keys| {
        let Seed { payload, count, shares, .. } = locked(&workload.seeded).get(&keys.of)?.clone();
        let count = count + locked(&workload.added).get(&keys.of).copied().unwrap_or(0);
        // Only a load that rolls or deletes skips them: another one may test what reading a deleted object does.
        let skips =
            keys.rolling || traffic.mix.get(&OpKind::Delete).is_some_and(|weight| *weight > 0);
        let deleted = match locked(&workload.deleted).get(&keys.of) {
            Some(deleted) if skips && (deleted.len() as u64) < count => {
                Vec::from_iter(deleted.clone())
            }
            _ => Vec::new(),
        };
        Some(Existing {
            step: keys.of.clone(),
            payload,
            count,
            shares: (shares > 1).then_some(shares),
            deleted,
        })
    };
    Ok(Job {
        step: name.to_owned(),
        label: None,
        load: load.clone(),
        seed: workload.seed,
        nonce: workload.nonce,
        endpoint,
        existing: traffic.keys.as_ref().and_then(made),
        entity: system.entity.clone(),
        oplog: recorder.folder.ops_part_path(&format!("{name}-{{}}")),
        first_sequence: workload.reserve_ids(count.unwrap_or(UNKNOWN_COUNT_IDS)),
    })
}

/// Builds the creates of the seed step `name`, and registers its entities for later steps.
pub async fn seed_work(
    name: &str,
    step: &Seed,
    deadline: std::time::Duration,
    system: &System,
    workload: &Workload,
) -> Result<Work, StepError> {
    let (count, resource) = (step.count, step.resource);
    let todos: Todos = todos(name, workload.seed, &step.payload)?;
    locked(&workload.seeded).insert(name.to_owned(), step.clone());
    let (via, entity) = (seeded_via(resource, system), system.entity.as_ref());
    let system = system.read().await;
    let (peers, dialect): (Vec<Peer>, Arc<dyn Dialect>) = match via {
        Via::Gateway => {
            let gateway = gateway(one_status(&system));
            (vec![gateway_peer(system.gateway()?)], Arc::new(gateway))
        }
        Via::Apiserver => {
            let account = system.load_account(0).await?;
            let peer = peer(&account, kab_wire::Protocol::Auto).await?;
            (vec![peer], spread_dialect(resource, entity, system.namespace(), step.namespaces))
        }
    };
    Ok(Work {
        step: name.to_owned(),
        mix: Mix::creates(),
        todos,
        existing: None,
        deadlines: Deadlines::all(deadline),
        identities: Identities::ONE,
        peers,
        dialect,
        nonce: workload.nonce,
        first_sequence: workload.reserve_ids(count),
    })
}

/// Returns the target of a seed step. The gateway handles only Todos.
pub fn seeded_via(resource: Resource, system: &System) -> Via {
    match resource.is_entity() && system.entity.is_none() {
        true => Via::Gateway,
        false => Via::Apiserver,
    }
}

/// Returns true if the gateway uses the same status for all errors.
fn one_status(system: &Deployed) -> bool {
    system.defects().has(Defect::OneStatus)
}

/// Returns the content of a kubeconfig for each of the load's service accounts. Several API servers get
/// the accounts in turn.
async fn kubeconfigs(
    identities: u16,
    cluster: &Cluster<'_>,
    system: &System,
) -> Result<Vec<String>, StepError> {
    let system = &system.read().await;
    let account = |index: u16| async move {
        let text = read_kubeconfig(system.load_account(index).await?).await?;
        Ok::<_, StepError>(match cluster.local() {
            Some(local) => text.replace(local.server(), local.server_in_turn(index.into())),
            None => text,
        })
    };
    stream::iter(0..identities.max(1)).map(account).buffered(MAX_CONCURRENT).try_collect().await
}

pub async fn read_kubeconfig(path: PathBuf) -> Result<String, StepError> {
    tokio::fs::read_to_string(&path).await.map_err(|source| StepError::Kubeconfig { path, source })
}

/// Returns the name of `via` in records.
pub fn via_name(via: Via) -> String {
    match via {
        Via::Gateway => "gateway",
        Via::Apiserver => "apiserver",
    }
    .to_owned()
}

/// Returns the name of `resource`, unless it is the system's entity.
pub fn other_resource(resource: Resource) -> Option<String> {
    (!resource.is_entity()).then(|| resource.name().to_owned())
}
