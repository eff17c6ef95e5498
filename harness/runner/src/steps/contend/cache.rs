//! A cache of the counters that a watch fills, like that of a controller. It can lag behind its client's own writes.

use std::time::Duration;

use futures::StreamExt;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject};
use kube::runtime::reflector::{self, ObjectRef, Store};
use kube::runtime::{WatchStreamExt, watcher};
use serde_json::Value;
use tokio::task::JoinHandle;

use crate::steps::StepError;

pub struct Cache {
    store: Store<DynamicObject>,
    resource: ApiResource,
    namespace: Option<String>,
    watch: JoinHandle<()>,
}

impl Cache {
    /// Returns when the cache has all objects that exist now.
    pub async fn start(
        client: Client,
        resource: ApiResource,
        namespace: Option<String>,
        deadline: Duration,
    ) -> Result<Self, StepError> {
        let api = match &namespace {
            Some(namespace) => Api::namespaced_with(client, namespace, &resource),
            None => Api::all_with(client, &resource),
        };
        let writer = reflector::store::Writer::<DynamicObject>::new(resource.clone());
        let store = writer.as_reader();
        let events = watcher(api, watcher::Config::default()).default_backoff().reflect(writer);
        let watch = tokio::spawn(events.for_each(|_| std::future::ready(())));
        let cache = Self { store, resource, namespace, watch };
        match tokio::time::timeout(deadline, cache.store.wait_until_ready()).await {
            Ok(Ok(())) => Ok(cache),
            _ => Err(StepError::Timeout("the cache has the counters".into())),
        }
    }

    pub fn get(&self, name: &str) -> Option<Value> {
        let mut key = ObjectRef::new_with(name, self.resource.clone());
        key.namespace.clone_from(&self.namespace);
        serde_json::to_value(&*self.store.get(&key)?).ok()
    }
}

impl Drop for Cache {
    fn drop(&mut self) {
        self.watch.abort();
    }
}
