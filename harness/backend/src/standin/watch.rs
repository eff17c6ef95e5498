//! Watches the operator's Deployments and Secrets, and passes changes on to the local pods.

use std::collections::{HashMap, HashSet};
use std::pin::pin;
use std::sync::Arc;

use futures::StreamExt;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::Api;
use kube::runtime::{WatchStreamExt, watcher};
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::{Shared, locked, volumes, workload};
use crate::controller::MANAGED_SELECTOR;

type Key = (String, String);

/// Runs each Deployment in its own task, and sends it every update.
pub(super) async fn deployments(shared: Arc<Shared>) {
    let api: Api<Deployment> = Api::all(shared.client.clone());
    let selected = watcher::Config::default().labels(MANAGED_SELECTOR);
    let mut events = pin!(watcher(api, selected).default_backoff());
    let mut senders: HashMap<Key, watch::Sender<Option<Arc<Deployment>>>> = HashMap::new();
    let mut listed: HashSet<Key> = HashSet::new();
    let mut running = JoinSet::new();
    while let Some(event) = events.next().await {
        // Reap finished tasks.
        while running.try_join_next().is_some() {}
        match event {
            Ok(watcher::Event::Init) => listed.clear(),
            Ok(watcher::Event::InitApply(deployment) | watcher::Event::Apply(deployment)) => {
                let key = key(&deployment);
                listed.insert(key.clone());
                let deployment = Some(Arc::new(deployment));
                match senders.get(&key) {
                    Some(sender) => drop(sender.send_replace(deployment)),
                    None => {
                        let (sender, receiver) = watch::channel(deployment);
                        senders.insert(key.clone(), sender);
                        running.spawn(workload::run(Arc::clone(&shared), key, receiver));
                    }
                }
            }
            // Dropping a sender stops that Deployment's task.
            Ok(watcher::Event::InitDone) => senders.retain(|key, _| listed.contains(key)),
            Ok(watcher::Event::Delete(deployment)) => drop(senders.remove(&key(&deployment))),
            Err(error) => tracing::warn!(%error, "the watch of Deployments ended with an error"),
        }
    }
}

fn key(deployment: &Deployment) -> Key {
    (deployment.namespace().unwrap_or_default(), deployment.name_any())
}

/// Rewrites mounted Secrets when they change.
pub(super) async fn secrets(shared: Arc<Shared>) {
    let api: Api<Secret> = Api::all(shared.client.clone());
    let selected = watcher::Config::default().labels(MANAGED_SELECTOR);
    let mut changed = pin!(watcher(api, selected).default_backoff().applied_objects());
    while let Some(secret) = changed.next().await {
        match secret {
            Ok(secret) => refresh(&shared, &secret),
            Err(error) => tracing::warn!(%error, "the watch of Secrets ended with an error"),
        }
    }
}

fn refresh(shared: &Shared, secret: &Secret) {
    let key = (secret.namespace().unwrap_or_default(), secret.name_any());
    let folders = locked(&shared.mounts).get(&key).cloned().unwrap_or_default();
    for folder in folders {
        if let Err(error) = volumes::write_secret(&folder, secret) {
            tracing::warn!(%error, "cannot update the Secret of a pod");
        }
    }
}
