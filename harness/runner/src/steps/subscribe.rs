//! `subscribe`: listen for changes until the end of the cell.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_backend::client::{config, connect};
use kab_backend::conventional::Ground;
use kab_backend::conventional::broker::Feed;
use kab_backend::deploy::DeployError;
use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_backend::peer::peer;
use kab_lab::kind::Kind;
use kab_load::Subscriber;
use kab_scenario::condition::Condition;
use kab_scenario::model::{Resource, Subscribe, SubscribeClient};
use kab_watch::{Stall, WatchSpec, Watchers, nats, raw, runtime};
use kab_wire::Protocol;
use serde_json::json;

use super::{StepError, results};
use crate::cell::{Cell, locked};
use crate::plane::ControlPlane;
use crate::reconciled::Observer;
use crate::recorder::StepResults;

/// There are no objects to wait for.
const NO_ENTITY: &str = "the scenario has no `entity`";

/// How long all watchers together may take to open their streams, and so much
/// more for each.
const OPENING: Duration = Duration::from_secs(30);
const EACH: Duration = Duration::from_millis(20);

/// JetStream consumers that are created at a time.
const MAX_CONCURRENT: usize = 8;

pub async fn run(name: &str, step: &Subscribe, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    if let Some(when) = &step.when {
        cell.add_conditional_subscriber(when).await?;
        return Ok(results([("subscribers", json!(1)), ("when", json!(when))]));
    }
    if step.count == 0 {
        return Ok(results([("subscribers", json!(0)), ("watchers", json!(0))]));
    }
    let spec = spec(name, step, cell).await;
    let is_conventional = cell.system().await.database().is_some();
    // Bare watchers may read the system's entities and nothing else.
    let account = async || match step.resource {
        Resource::Entity => cell.system().await.watch_account().await,
        _ => cell.system().await.load_account(0).await,
    };
    let group = match step.client {
        SubscribeClient::Informer => {
            for _ in 0..step.count {
                cell.add_subscriber(step.replicas).await?;
            }
            return Ok(results([("subscribers", json!(step.count))]));
        }
        SubscribeClient::Raw if is_conventional => {
            let stop = cell.stop();
            tokio::select! {
                () = stop.wait() => return Ok(StepResults::new()),
                group = nats_subscribers(&spec, cell) => group?,
            }
        }
        SubscribeClient::Raw => raw::start(&spec, peer(&account().await?, Protocol::Auto).await?)?,
        SubscribeClient::Runtime => runtime::start(&spec, &config(&account().await?).await?)?,
        SubscribeClient::Typed => runtime::start_typed(&spec, &config(&account().await?).await?)?,
    };
    let opened = opened(&group, step.count, cell).await;
    // Nobody waits for those that hear of other things, or stop reading for good.
    let awaited = step.resource.is_entity() && step.stall.is_none_or(|stall| stall.time.is_some());
    let before = awaited.then(|| locked(&cell.acknowledged).len());
    cell.watchers.write().await.push((before, group));
    Ok(results([
        // Nobody is notified by these.
        ("subscribers", json!(0)),
        ("watchers", json!(step.count)),
        ("opened", json!(opened)),
    ]))
}

/// Starts plain NATS subscribers, and a JetStream consumer for each.
async fn nats_subscribers(spec: &WatchSpec, cell: &Cell<'_>) -> Result<Watchers, StepError> {
    let system = cell.system().await;
    let (servers, database) =
        cell.servers.as_ref().zip(system.database()).ok_or(StepError::NoDatabase)?;
    let (broker, tenant) = (Ground::from(servers).broker, system.namespace());
    // In this order, the feed has every change above the revision.
    let feed = Feed::open(&broker, tenant).await.map_err(DeployError::from)?;
    let after = database.next_revision().await.map_err(DeployError::from)?;
    let subject = |index| format!("_INBOX.{:x}.{}.{index}", cell.nonce, spec.step);
    let subjects: Vec<String> = (0..spec.count).map(subject).collect();
    let source = nats::Source {
        address: servers.broker().address,
        user: broker.user,
        password: broker.password,
        subjects: subjects.clone(),
        after,
    };
    let group = nats::start(spec, source)?;
    group.await_opened(OPENING).await;
    let consumers = stream::iter(subjects).map(|subject| feed.push_to(subject));
    let created = consumers.buffer_unordered(MAX_CONCURRENT).try_collect::<()>().await;
    created.map_err(DeployError::from)?;
    Ok(group)
}

async fn spec(name: &str, step: &Subscribe, cell: &Cell<'_>) -> WatchSpec {
    let own = cell.entity.as_ref();
    let (group, version, plural, kind) = match (step.resource, own) {
        // A change of the status is one of its object.
        (Resource::Entity | Resource::Status, Some(own)) => {
            (own.group.as_str(), own.version.as_str(), own.plural.as_str(), own.kind.as_str())
        }
        (Resource::Entity | Resource::Status, None) => (GROUP, VERSION, PLURAL, KIND),
        (Resource::ConfigMap, _) => ("", "v1", "configmaps", "ConfigMap"),
        (Resource::Lease, _) => ("coordination.k8s.io", "v1", "leases", "Lease"),
    };
    let in_cluster = step.resource.is_entity() && own.is_some_and(|own| !own.namespaced);
    let namespace = cell.system().await.namespace().to_owned();
    WatchSpec {
        step: name.to_owned(),
        watch_dir: cell.folder().watch_dir(),
        group: group.to_owned(),
        version: version.to_owned(),
        plural: plural.to_owned(),
        kind: kind.to_owned(),
        namespace: Some(namespace).filter(|_| !in_cluster),
        count: step.count,
        stall: step.stall.map(|stall| Stall {
            after: stall.after.duration(),
            time: stall.time.map(|time| time.duration()),
        }),
    }
}

/// How many have a stream. That some have none is no failure of the run: what
/// they were due is accounted for.
async fn opened(group: &Watchers, count: u32, cell: &Cell<'_>) -> u32 {
    let stop = cell.stop();
    let opened = tokio::select! {
        () = stop.wait() => return group.progress().opened_watchers(),
        opened = group.await_opened(OPENING + EACH * count) => opened,
    };
    if opened < count {
        cell.warn(format!("only {opened} of {count} watchers are connected"));
    }
    cell.say(&format!("{opened} watchers are connected"));
    opened
}

impl Cell<'_> {
    /// This machine's address, as the system's processes see it.
    fn host(&self) -> Result<IpAddr, StepError> {
        let kind = self.plane.as_ref().and_then(ControlPlane::kind);
        Ok(kind.map_or(Ok(Ipv4Addr::LOCALHOST.into()), Kind::host_address)?)
    }

    /// Starts one more subscriber, and an informer of so many replicas that
    /// notifies it.
    pub async fn add_subscriber(&self, replicas: u32) -> Result<(), StepError> {
        let mut subscribers = self.subscribers.write().await;
        let index = u32::try_from(subscribers.len()).unwrap_or(u32::MAX);
        let subscriber = Subscriber::start(index, self.host()?, &self.folder.spans_dir()).await?;
        let url = format!("http://{}", subscriber.address());
        let mut system = self.system.write().await;
        system.add_informer(self.supervisor, index, replicas, &url).await?;
        subscribers.push(subscriber);
        self.note_processes();
        Ok(())
    }

    /// Starts one more subscriber, to whom a write counts as delivered when `when` holds for its
    /// object.
    pub async fn add_conditional_subscriber(&self, when: &str) -> Result<(), StepError> {
        let when = Condition::compile(when).map_err(StepError::Condition)?;
        let Some(entity) = &self.entity else { return Err(StepError::Condition(NO_ENTITY.into())) };
        let system = self.system().await;
        let client = connect(&system.watch_account().await?).await?;
        let namespace = system.namespace().to_owned();
        drop(system);
        let mut subscribers = self.subscribers.write().await;
        let index = u32::try_from(subscribers.len()).unwrap_or(u32::MAX);
        let subscriber = Subscriber::start(index, self.host()?, &self.folder.spans_dir()).await?;
        let receipts = subscriber.receipts();
        let observer = Observer::start(client, entity, &namespace, when, receipts).await;
        let observer =
            observer.ok_or_else(|| StepError::InVain("the objects can be watched".into()))?;
        locked(&self.observers).push(observer);
        subscribers.push(subscriber);
        Ok(())
    }
}
