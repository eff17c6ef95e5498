//! `subscribe`: starts clients that receive changes until the end of the cell.
//!
//! A *subscriber* is an HTTP endpoint that the system's informer notifies. A *watcher* reads a
//! stream directly from the API server or from NATS.

use std::net::{IpAddr, Ipv4Addr};
use std::num::NonZeroU32;
use std::time::Duration;

use futures::future::join_all;
use futures::stream::{self, StreamExt, TryStreamExt};
use kab_backend::conventional::Endpoints;
use kab_backend::conventional::broker::Feed;
use kab_backend::deploy::DeployError;
use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_backend::system::Deployed;
use kab_cluster::client::connect;
use kab_evidence::results::SubscribeResults;
use kab_evidence::tenant;
use kab_lab::local::Local;
use kab_load::{Subscriber, share};
use kab_scenario::condition::Condition;
use kab_scenario::describe::counted;
use kab_scenario::model::{self, Provider, Relist, Resource, Subscribe, SubscribeClient};
use kab_watch::{Stall, WatchSpec, Watchers, nats};

use super::target::read_kubeconfig;
use super::{StepError, Steps, tenants};
use crate::cluster::Cluster;
use crate::load::job::part;
use crate::load::watchers;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::worker_pods::PodWatchers;
use crate::workload::conditions::Observer;
use crate::workload::{Scope, WatcherGroup, Workload};

const NO_ENTITY: &str = "the scenario has no `entity`";

/// Time limit for opening all streams, which grows with the number of watchers.
const OPEN_TIMEOUT: Duration = Duration::from_secs(30);
const OPEN_TIMEOUT_PER_WATCHER: Duration = Duration::from_millis(20);

/// JetStream consumers that are created at a time.
const MAX_CONCURRENT: usize = 8;

/// On a user's cluster, this many watchers of a group may list at the same time.
const MAX_GENTLE_LISTS: usize = 8;

pub async fn run(
    name: &str,
    step: &Subscribe,
    steps: &Steps<'_>,
) -> Result<SubscribeResults, StepError> {
    let Steps { planned, cluster, system, workload, recorder, stop, .. } = *steps;
    let started = |count| SubscribeResults { subscribers: Some(count), ..Default::default() };
    if let Some(when) = &step.when {
        add_conditional_subscriber(when, cluster, system, workload, recorder).await?;
        return Ok(SubscribeResults { when: Some(when.clone()), ..started(1) });
    }
    if step.replace
        && let Some(error) = workload.subscriptions.stop_watchers().await.pop()
    {
        return Err(StepError::Condition(format!("cannot stop the earlier watchers: {error}")));
    }
    if step.count == 0 {
        return Ok(SubscribeResults { watchers: Some(0), ..started(0) });
    }
    let is_conventional = system.read().await.database().is_some();
    let is_raw = step.client == SubscribeClient::Raw && !is_conventional;
    let is_gentle = is_raw && is_protected(&planned.spec.cluster);
    let relist = if is_gentle { Relist::Metadata } else { step.relist.unwrap_or_default() };
    let mut spec = spec(name, step, relist, system, recorder).await;
    spec.own_connections = cluster.local().is_some_and(Local::has_load_balancer);
    if is_gentle {
        spec.max_concurrent_lists = Some(MAX_GENTLE_LISTS);
        if step.relist != Some(relist) {
            recorder.warn(format!(
                "to protect your cluster, the watchers of step {name:?} list only metadata, {MAX_GENTLE_LISTS} at a \
                 time, which costs less than real informers do; `--allow-disruptive` lifts that"
            ));
        }
    }
    // The watch account may read only the system's entities.
    let kubeconfig = async || {
        let path = match (&*system.read().await, step.resource) {
            (Deployed::Bare(bare), _) if step.all_namespaces => {
                bare.cluster_watch_account().await?
            }
            (system, Resource::Entity) => system.watch_account().await?,
            (system, _) => system.load_account(0).await?,
        };
        read_kubeconfig(path).await
    };
    let timeout = OPEN_TIMEOUT + OPEN_TIMEOUT_PER_WATCHER * step.count;
    tenants::prepare(step.namespaces, 1, cluster, system).await?;
    let mut groups = Vec::new();
    match (step.client, &workload.pods) {
        (SubscribeClient::Informer, _) => {
            for _ in 0..step.count {
                add_subscriber(step.replicas, cluster, system, workload, recorder).await?;
            }
            return Ok(started(step.count));
        }
        (SubscribeClient::Raw, _) if is_conventional => {
            let group = stop.interrupt(nats_subscribers(&spec, cluster, system, workload)).await;
            groups.extend(group.transpose()?.map(|group| (WatcherGroup::Here(group), None)));
        }
        (client, Some(pods)) => {
            let kubeconfig = kubeconfig().await?;
            let group = PodWatchers::start(pods, &spec, client, &kubeconfig, timeout);
            let group = stop.interrupt(group).await.transpose()?;
            groups.extend(group.map(|group| (WatcherGroup::InPods(Box::new(group)), None)));
        }
        (client, None) => {
            let kubeconfig = kubeconfig().await?;
            for spec in by_tenant(spec, step.namespaces) {
                let group = watchers::start(&spec, client, &kubeconfig).await?;
                groups.push((WatcherGroup::Here(group), spec.tenant));
            }
        }
    }
    if groups.is_empty() {
        return Ok(SubscribeResults::default());
    }
    let opened = groups.iter().map(async |(group, _)| match group {
        WatcherGroup::Here(group) => {
            let opened = stop.interrupt(group.await_opened(timeout)).await;
            opened.unwrap_or_else(|| group.progress().opened_watchers())
        }
        WatcherGroup::InPods(group) => group.opened,
    });
    let opened: u32 = join_all(opened).await.into_iter().sum();
    // Fewer are no error: the evaluation accounts for the events that the others miss.
    if opened < step.count && !stop.requested() {
        recorder.warn(format!("only {opened} of {} watchers are connected", step.count));
    }
    recorder.notice(&format!("{} connected", counted(opened.into(), "watcher")));
    // `wait` ignores watchers of other resources, those with a selector, and those that stall forever.
    let awaited = step.resource.is_entity()
        && step.selector.is_none()
        && step.shares == 1
        && step.stall.is_none_or(|stall| stall.time.is_some());
    for (group, tenant) in groups {
        if let WatcherGroup::Here(group) = &group
            && !workload.awaits_deliveries
        {
            group.progress().ignore_operations();
        }
        let scope =
            if step.all_namespaces { Scope::AllNamespaces } else { Scope::Namespace(tenant) };
        workload.subscriptions.add_watchers(group, scope, awaited).await;
    }
    let relist = is_raw.then(|| relist.name().to_owned());
    Ok(SubscribeResults { watchers: Some(step.count), opened: Some(opened), relist, ..started(0) })
}

/// Divides the watchers of `spec` among the namespaces of the tenants, if the step has `namespaces`.
fn by_tenant(spec: WatchSpec, namespaces: Option<u32>) -> Vec<WatchSpec> {
    let Some(tenants) = namespaces else { return vec![spec] };
    let share = |tenant| WatchSpec {
        namespace: spec.namespace.as_ref().map(|home| tenant::namespace(home, tenant)),
        tenant: Some(tenant),
        count: part(spec.count, tenant, tenants),
        max_concurrent_lists: spec.max_concurrent_lists.map(|all| all.div_ceil(tenants as usize)),
        ..spec.clone()
    };
    (0..tenants).map(share).collect()
}

fn is_protected(cluster: &model::Cluster) -> bool {
    cluster.provider == Provider::Existing && cluster.allow_disruptive != cluster.context
}

/// Starts plain NATS subscribers, and a JetStream consumer for each.
async fn nats_subscribers(
    spec: &WatchSpec,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
) -> Result<Watchers, StepError> {
    let system = system.read().await;
    let (servers, database) =
        cluster.servers.as_ref().zip(system.database()).ok_or(StepError::NoDatabase)?;
    let (broker, tenant) = (Endpoints::from(servers).broker, system.namespace());
    // In this order, the feed has every change above the revision.
    let feed = Feed::open(&broker, tenant).await.map_err(DeployError::from)?;
    let after = database.next_revision().await.map_err(DeployError::from)?;
    let subject = |index| format!("_INBOX.{:x}.{}.{index}", workload.nonce, spec.step);
    let subjects: Vec<String> = (0..spec.count).map(subject).collect();
    let source = nats::Source {
        address: servers.broker().address,
        user: broker.user,
        password: broker.password,
        subjects: subjects.clone(),
        after,
    };
    let group = nats::start(spec, source)?;
    group.await_opened(OPEN_TIMEOUT).await;
    let consumers = stream::iter(subjects).map(|subject| feed.push_to(subject));
    let created = consumers.buffer_unordered(MAX_CONCURRENT).try_collect::<()>().await;
    created.map_err(DeployError::from)?;
    Ok(group)
}

async fn spec(
    name: &str,
    step: &Subscribe,
    relist: Relist,
    system: &System,
    recorder: &CellRecorder<'_>,
) -> WatchSpec {
    let custom = system.entity.as_ref();
    let (group, version, plural, kind) = match (step.resource, custom) {
        // Status changes appear in the watch of their object.
        (Resource::Entity | Resource::Status, Some(custom)) => (
            custom.group.as_str(),
            custom.version.as_str(),
            custom.plural.as_str(),
            custom.kind.as_str(),
        ),
        (Resource::Entity | Resource::Status, None) => (GROUP, VERSION, PLURAL, KIND),
        (Resource::ConfigMap, _) => ("", "v1", "configmaps", "ConfigMap"),
        (Resource::Lease, _) => ("coordination.k8s.io", "v1", "leases", "Lease"),
    };
    let in_cluster = step.resource.is_entity() && custom.is_some_and(|custom| !custom.namespaced);
    let namespace = system.namespace().await;
    WatchSpec {
        step: name.to_owned(),
        watch_dir: recorder.folder.watch_dir(),
        group: group.to_owned(),
        version: version.to_owned(),
        plural: plural.to_owned(),
        kind: kind.to_owned(),
        namespace: if in_cluster || step.all_namespaces { None } else { Some(namespace) },
        tenant: None,
        count: step.count,
        relist: match relist {
            Relist::Stream => kab_watch::Relist::Stream,
            Relist::List => kab_watch::Relist::List,
            Relist::Metadata => kab_watch::Relist::Metadata,
        },
        max_concurrent_lists: None,
        selector: match step.shares {
            1 => step.selector.clone(),
            _ => Some(format!("{}={{i}}", share::LABEL)),
        },
        shares: NonZeroU32::new(step.shares).filter(|shares| shares.get() > 1),
        own_connections: false,
        stall: step.stall.map(|stall| Stall {
            after: stall.after.duration(),
            time: stall.time.map(|time| time.duration()),
        }),
    }
}

/// This machine's address, as the system's processes see it. Only on kind do they run elsewhere.
fn host(cluster: &Cluster<'_>) -> Result<IpAddr, StepError> {
    Ok(if cluster.kind().is_some() { cluster.host()? } else { Ipv4Addr::LOCALHOST.into() })
}

/// Starts a subscriber, and an informer with `replicas` that notifies it.
async fn add_subscriber(
    replicas: u32,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<(), StepError> {
    let mut subscribers = workload.subscriptions.subscribers.write().await;
    let index = u32::try_from(subscribers.len()).unwrap_or(u32::MAX);
    let subscriber = Subscriber::start(index, host(cluster)?, &recorder.folder.spans_dir()).await?;
    let url = format!("http://{}", subscriber.address());
    let mut system = system.first.write().await;
    system.add_informer(cluster.supervisor, index, replicas, &url).await?;
    subscribers.push(subscriber);
    cluster.track_processes();
    Ok(())
}

/// Starts a subscriber for which a write counts as delivered once its object meets `when`.
async fn add_conditional_subscriber(
    when: &str,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<(), StepError> {
    let when = Condition::compile(when).map_err(StepError::Condition)?;
    let Some(entity) = &system.entity else { return Err(StepError::Condition(NO_ENTITY.into())) };
    let system = system.read().await;
    let client = connect(&system.watch_account().await?).await?;
    let namespace = system.namespace().to_owned();
    drop(system);
    let mut subscribers = workload.subscriptions.subscribers.write().await;
    let index = u32::try_from(subscribers.len()).unwrap_or(u32::MAX);
    let subscriber = Subscriber::start(index, host(cluster)?, &recorder.folder.spans_dir()).await?;
    let receipts = subscriber.receipts();
    let observer = Observer::start(client, entity, &namespace, when, receipts).await;
    let observer =
        observer.ok_or_else(|| StepError::Timeout("the objects can be watched".into()))?;
    locked(&workload.subscriptions.observers).push(observer);
    subscribers.push(subscriber);
    Ok(())
}
