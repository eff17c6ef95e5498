//! A serializable description of a load. It is self-contained, so that a worker in another process
//! or in a pod can send the load.

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_backend::app::gateway::{TODO_PATH, classify};
use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_backend::peer::{PeerError, peer_of};
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::tenant;
use kab_load::workers::Indices;
use kab_load::workload::Action;
use kab_load::{
    Arrivals, BuiltIn, CustomResource, Dialect, Gateway, LoadSpec, Mix, Spread, Template, Work,
};
use kab_scenario::model::{Load, Outline, Payload, Protocol, Resource};
use kab_wire::Peer;
use serde::{Deserialize, Serialize};

use crate::load::{InvalidLoad, arrivals, deadlines, identities, mix, todos, waiting};
use crate::workload::Write;

/// How many clients are prepared at a time.
const MAX_CONCURRENT: usize = 8;

/// Everything that is needed to send the load of one step.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Job {
    /// The name of the step.
    pub step: String,
    /// Replaces `step` in the operation log, for a probe of a search.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    pub load: Load,
    /// Seeds all random choices.
    pub seed: u64,
    /// The first half of every operation id.
    pub nonce: u64,
    /// Sequence number of operation 0.
    pub first_sequence: u64,
    pub endpoint: Endpoint,
    /// The entities that gets, updates, patches and deletes refer to.
    pub existing: Option<Existing>,
    /// The scenario's own entity, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entity: Option<Outline>,
    /// The path of each worker's operation log, with `{}` for the worker's index.
    pub oplog: PathBuf,
}

/// The server that receives the requests.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Endpoint {
    Gateway {
        address: SocketAddr,
        /// Whether the gateway uses the same status for all errors.
        one_status: bool,
    },
    Apiserver {
        namespace: String,
        /// The content of one kubeconfig per identity.
        kubeconfigs: Vec<String>,
    },
}

/// The entities that a seed step created.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Existing {
    /// The name of the seed step, from which the names of its entities derive.
    pub step: String,
    pub payload: Payload,
    pub count: u64,
    /// Set if the step has labelled this many shares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shares: Option<u32>,
    /// The entities that earlier loads have deleted and that this one skips, in ascending order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deleted: Vec<u64>,
}

/// A job is invalid, or its clients cannot be created.
#[derive(Debug, thiserror::Error)]
pub enum JobError {
    #[error(transparent)]
    Invalid(#[from] InvalidLoad),
    #[error(transparent)]
    Peer(#[from] PeerError),
    #[error("invalid part {worker} of a load with {workers} parts, numbered from 0")]
    Part { worker: u32, workers: u32 },
}

impl Job {
    /// Returns the part of the arrivals that belongs to `worker`.
    pub fn arrivals(&self, worker: u32, workers: u32) -> Result<Arrivals, JobError> {
        let error = JobError::Part { worker, workers };
        let parts = NonZeroU32::new(workers).filter(|_| worker < workers);
        let Some(parts) = parts else { return Err(error) };
        Ok(match arrivals(&self.step, self.seed, &self.load.arrivals)? {
            Arrivals::Open(whole) => Arrivals::Open(
                whole.slice(worker.into(), workers.into()).map_err(InvalidLoad::from)?,
            ),
            Arrivals::Closed { closed, .. } => {
                Arrivals::Closed { closed, slice: worker, of: parts }
            }
        })
    }

    /// Returns the generator's input for the part that belongs to `worker`.
    pub async fn spec(&self, worker: u32, workers: u32, start: Mono) -> Result<LoadSpec, JobError> {
        let traffic = &self.load.traffic;
        Ok(LoadSpec {
            work: self.work().await?,
            arrivals: self.arrivals(worker, workers)?,
            start,
            max_in_flight: part(traffic.max_in_flight, worker, workers),
            connections: traffic.connections.map(|all| part(all, worker, workers)),
            waiting: waiting(traffic.wait),
            must_succeed: false,
            retries: traffic.retries,
        })
    }

    /// Returns the path of the operation log of `worker`.
    pub fn oplog_of(&self, worker: u32) -> PathBuf {
        PathBuf::from(self.oplog.to_string_lossy().replace("{}", &worker.to_string()))
    }

    /// Returns the operations at the `indices` of a worker's report.
    pub fn operations(&self, indices: &Indices) -> Vec<OpId> {
        let id = |index| OpId::new(self.nonce, self.first_sequence.wrapping_add(index));
        indices.iter().map(id).collect()
    }

    /// Returns each of `ops` with the tenant whose object it addressed.
    pub fn with_tenants(&self, ops: &[OpId]) -> Result<Vec<Write>, InvalidLoad> {
        let mix = self.mix()?;
        let write = |&op: &OpId| {
            let index = op.number().wrapping_sub(self.first_sequence);
            let tenant = self.load.traffic.namespaces.map(|tenants| {
                let entity = mix.action(index).entity().or_else(|| mix.added(index));
                tenant::of_number(entity.unwrap_or(index), tenants)
            });
            Write { op, tenant, status_revision: None }
        };
        Ok(ops.iter().map(write).collect())
    }

    /// Returns, for each create among `ops`, the step after which its entity is named.
    pub fn steps_of_creates(
        &self,
        ops: &[OpId],
    ) -> Result<impl Iterator<Item = &str>, InvalidLoad> {
        let mix = self.mix()?;
        Ok(ops.iter().filter_map(move |op| {
            let index = op.number().wrapping_sub(self.first_sequence);
            match mix.action(index) {
                _ if mix.added(index).is_some() => Some(self.existing.as_ref()?.step.as_str()),
                Action::Create => Some(self.step.as_str()),
                _ => None,
            }
        }))
    }

    /// Returns the entities that the deletes `ops` addressed.
    pub fn deleted_by(&self, ops: &[OpId]) -> Result<Vec<u64>, InvalidLoad> {
        let mix = self.mix()?;
        let deleted = |op: &OpId| match mix.action(op.number().wrapping_sub(self.first_sequence)) {
            Action::Delete(entity) => Some(entity),
            _ => None,
        };
        Ok(ops.iter().filter_map(deleted).collect())
    }

    pub fn mix(&self) -> Result<Mix, InvalidLoad> {
        let existing = self.existing.as_ref().map_or(0, |existing| existing.count);
        let deleted = self.existing.as_ref().map_or(&[][..], |existing| &existing.deleted);
        mix(&self.step, self.seed, &self.load.traffic, existing, deleted)
    }

    /// Builds the request mix, the payloads and the clients.
    pub async fn work(&self) -> Result<Work, JobError> {
        let (name, traffic) = (&self.step, &self.load.traffic);
        let existing = self.existing.as_ref();
        let (peers, dialect): (Vec<Peer>, Arc<dyn Dialect>) = match &self.endpoint {
            Endpoint::Gateway { address, one_status } => {
                (vec![gateway_peer(*address)], Arc::new(gateway(*one_status)))
            }
            Endpoint::Apiserver { namespace, kubeconfigs } => (
                self.accounts(kubeconfigs).await?,
                match existing.and_then(|existing| existing.shares) {
                    Some(shares) => dialect_with_shares(
                        traffic.resource,
                        self.entity.as_ref(),
                        namespace,
                        shares,
                    ),
                    None => spread_dialect(
                        traffic.resource,
                        self.entity.as_ref(),
                        namespace,
                        traffic.namespaces,
                    ),
                },
            ),
        };
        Ok(Work {
            step: self.label.as_ref().unwrap_or(name).clone(),
            mix: self.mix()?,
            todos: todos(name, self.seed, &traffic.payload)?,
            existing: existing
                .map(|made| todos(&made.step, self.seed, &made.payload))
                .transpose()?,
            deadlines: deadlines(traffic),
            identities: identities(traffic),
            peers,
            dialect,
            nonce: self.nonce,
            first_sequence: self.first_sequence,
        })
    }

    async fn accounts(&self, kubeconfigs: &[String]) -> Result<Vec<Peer>, JobError> {
        let protocol = self.load.traffic.protocol;
        let accept = self.load.traffic.encoding.accept();
        let account = |(index, text): (usize, String)| async move {
            let name = format!("of account {index} of the load");
            Ok::<_, JobError>(peer_of(Path::new(&name), &text, protocol, accept).await?)
        };
        let texts = kubeconfigs.iter().cloned().enumerate();
        stream::iter(texts).map(account).buffered(MAX_CONCURRENT).try_collect().await
    }
}

/// Returns the request format for `resource` at the API server. `custom` is the scenario's own
/// entity, if it has one.
pub fn dialect(resource: Resource, custom: Option<&Outline>, namespace: &str) -> Arc<dyn Dialect> {
    dialect_with_shares(resource, custom, namespace, 1)
}

/// Like [`dialect`], for objects that a `seed` step has divided into `shares`.
fn dialect_with_shares(
    resource: Resource,
    custom: Option<&Outline>,
    namespace: &str,
    shares: u32,
) -> Arc<dyn Dialect> {
    let with_shares = |resource| Arc::new(CustomResource { shares, ..resource });
    match (resource, custom) {
        (Resource::Entity, None) => with_shares(todo_resource(namespace)),
        (Resource::Entity, Some(custom)) => {
            let template = Template::new(&custom.template, &custom.patch);
            with_shares(custom_resource(custom, namespace).with_template(template))
        }
        (Resource::Status, custom) => {
            // Only scenarios with an entity have a status.
            let custom = custom.cloned().unwrap_or_default().of_status();
            let template = Template::new(&custom.template, &custom.patch);
            let resource = custom_resource(&custom, namespace).with_template(template);
            with_shares(if custom.status_is_field { resource } else { resource.status() })
        }
        (Resource::ConfigMap, _) => Arc::new(BuiltIn::config_maps(namespace)),
        (Resource::Lease, _) => Arc::new(BuiltIn::leases(namespace)),
    }
}

/// Like [`dialect`], but with `namespaces`, for that many tenants instead of the namespace `home`.
pub fn spread_dialect(
    resource: Resource,
    custom: Option<&Outline>,
    home: &str,
    namespaces: Option<u32>,
) -> Arc<dyn Dialect> {
    let Some(tenants) = namespaces else { return dialect(resource, custom, home) };
    Arc::new(Spread::new(tenants, |tenant| {
        dialect(resource, custom, &tenant::namespace(home, tenant))
    }))
}

pub fn todo_resource(namespace: &str) -> CustomResource {
    CustomResource::namespaced(&format!("{GROUP}/{VERSION}"), KIND, namespace, PLURAL)
}

fn custom_resource(custom: &Outline, namespace: &str) -> CustomResource {
    let api_version = format!("{}/{}", custom.group, custom.version);
    match custom.namespaced {
        true => CustomResource::namespaced(&api_version, &custom.kind, namespace, &custom.plural),
        false => CustomResource::in_cluster(&api_version, &custom.kind, &custom.plural),
    }
}

/// Returns the request format of the gateway.
pub fn gateway(one_status: bool) -> Gateway {
    let classify = match one_status {
        true => |status| classify(true, status),
        false => |status| classify(false, status),
    };
    Gateway { path: TODO_PATH.to_owned(), classify }
}

/// The gateway uses HTTP/1.1 and does not distinguish clients.
pub fn gateway_peer(address: SocketAddr) -> Peer {
    Peer::plain(address, Protocol::Http1)
}

/// Divides `all` evenly among the workers, but gives each at least one.
pub fn part(all: u32, worker: u32, workers: u32) -> u32 {
    let workers = workers.max(1);
    (all / workers + u32::from(worker < all % workers)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_add_up_to_the_whole() {
        for (all, workers) in [(500, 1), (500, 3), (7, 4), (4, 4)] {
            assert_eq!((0..workers).map(|worker| part(all, worker, workers)).sum::<u32>(), all);
        }
        assert_eq!(part(1, 3, 4), 1, "nobody is left without");
    }
}
