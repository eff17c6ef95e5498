//! Inspects objects, Events and spans for assertions. It uses API discovery instead of the
//! operator's list of types, so it also finds objects that the operator overlooks.

use std::pin::pin;

use futures::{StreamExt, TryStreamExt};
use k8s_openapi::api::events::v1::Event;
use kab_backend::controller::{INSTANCE_LABEL, NAMESPACE_LABEL};
use kab_evidence::jsonl;
use kab_evidence::span::Span;
use kube::ResourceExt;
use kube::api::{Api, DynamicObject, ListParams};
use kube::core::discovery::verbs;
use kube::discovery::Discovery;
use kube::runtime::{WatchStreamExt, watcher};

use super::fixture::{Fixture, TIMEOUT};

/// Kinds that Kubernetes derives from an instance's objects, and garbage-collects later.
const DERIVED: [&str; 4] = ["Endpoints", "EndpointSlice", "Pod", "ReplicaSet"];

impl Fixture {
    /// Returns the API for a resource, in the test's namespace if it is namespaced.
    pub async fn api(&self, group: &str, plural: &str) -> Api<DynamicObject> {
        // A new CRD appears in discovery after a short delay.
        let discovered = async {
            loop {
                if let Ok(group) = kube::discovery::group(&self.admin, group).await
                    && let Some(found) = group
                        .recommended_resources()
                        .into_iter()
                        .find(|(resource, _)| resource.plural == plural)
                {
                    return found;
                }
            }
        };
        let discovered = tokio::time::timeout(TIMEOUT, discovered).await;
        let (resource, capabilities) = discovered.expect("the apiserver tells of it");
        match capabilities.scope {
            kube::discovery::Scope::Cluster => Api::all_with(self.admin.clone(), &resource),
            kube::discovery::Scope::Namespaced => {
                Api::namespaced_with(self.admin.clone(), &self.spec.namespace, &resource)
            }
        }
    }

    /// Returns all objects that the operator created for an instance, as sorted `Kind name`.
    pub async fn managed_objects(&self, namespace: &str, name: &str) -> Vec<String> {
        let mut found = self.labelled_objects(namespace, name).await;
        let derived =
            |object: &String| DERIVED.iter().any(|kind| object.split(' ').next() == Some(kind));
        found.retain(|object| !derived(object));
        found
    }

    /// Asserts that the operator's objects are deleted, and waits until derived objects are too.
    pub async fn assert_removed(&self, namespace: &str, name: &str) {
        assert_eq!(self.managed_objects(namespace, name).await, Vec::<String>::new());
        let deletion = async { while !self.labelled_objects(namespace, name).await.is_empty() {} };
        tokio::time::timeout(TIMEOUT, deletion).await.expect("its pods do not go");
    }

    async fn labelled_objects(&self, namespace: &str, name: &str) -> Vec<String> {
        let labels = format!("{INSTANCE_LABEL}={name},{NAMESPACE_LABEL}={namespace}");
        // Retry if discovery lists a type that was just deleted (404), or one whose storage is
        // still initializing (429).
        let found = async {
            loop {
                match self.find(&labels).await {
                    Ok(found) => return found,
                    Err(kube::Error::Api(status)) if matches!(status.code, 404 | 429) => {}
                    Err(error) => panic!("{error}"),
                }
            }
        };
        tokio::time::timeout(TIMEOUT, found).await.expect("discovery settles")
    }

    async fn find(&self, labels: &str) -> Result<Vec<String>, kube::Error> {
        let params = ListParams::default().labels(labels);
        let discovery = Discovery::new(self.admin.clone()).run().await?;
        let mut found = Vec::new();
        for group in discovery.groups() {
            for (resource, capabilities) in group.recommended_resources() {
                if !capabilities.supports_operation(verbs::LIST) {
                    continue;
                }
                let all: Api<DynamicObject> = Api::all_with(self.admin.clone(), &resource);
                for object in all.list_metadata(&params).await? {
                    found.push(format!("{} {}", resource.kind, object.name_any()));
                }
            }
        }
        found.sort();
        Ok(found)
    }

    /// Waits until the object exists and satisfies `condition`, which `what` describes.
    pub async fn await_object(
        &self,
        api: &Api<DynamicObject>,
        name: &str,
        what: &str,
        condition: impl Fn(&DynamicObject) -> bool,
    ) -> DynamicObject {
        let mut states = pin!(kube::runtime::watcher::watch_object(api.clone(), name));
        let found = async {
            while let Some(state) = states.try_next().await.unwrap() {
                if let Some(object) = state
                    && condition(&object)
                {
                    return object;
                }
            }
            panic!("the watch ended")
        };
        match tokio::time::timeout(TIMEOUT, found).await {
            Ok(object) => object,
            Err(_) => panic!("{name} did not become {what}\n{}", self.logs().await),
        }
    }

    /// Waits for an Event with this reason whose note contains `part`.
    pub async fn await_event(&self, reason: &str, part: &str) -> Event {
        self.await_event_for(reason, part, None).await
    }

    /// Like [`Self::await_event`], but the related object must have this UID.
    pub async fn await_event_for(&self, reason: &str, part: &str, uid: Option<&str>) -> Event {
        let events: Api<Event> = Api::namespaced(self.admin.clone(), &self.spec.namespace);
        let mut events = pin!(watcher(events, watcher::Config::default()).applied_objects());
        let found = async {
            while let Some(event) = events.next().await {
                let event = event.unwrap();
                let note_matches = event.note.as_ref().is_some_and(|note| note.contains(part));
                let related = event.related.as_ref().and_then(|related| related.uid.as_deref());
                let uid_matches = uid.is_none() || related == uid;
                if event.reason.as_deref() == Some(reason) && note_matches && uid_matches {
                    return event;
                }
            }
            panic!("the watch ended")
        };
        match tokio::time::timeout(TIMEOUT, found).await {
            Ok(event) => event,
            Err(_) => {
                let all = self.notes().await.join("\n");
                panic!(
                    "no Event {reason} of {uid:?} says {part}, but\n{all}\n{}",
                    self.logs().await
                )
            }
        }
    }

    /// Returns all Events with this reason.
    pub async fn events(&self, reason: &str) -> Vec<Event> {
        let mut events = self.all_events().await;
        events.retain(|event| event.reason.as_deref() == Some(reason));
        events
    }

    async fn all_events(&self) -> Vec<Event> {
        let events: Api<Event> = Api::namespaced(self.admin.clone(), &self.spec.namespace);
        events.list(&ListParams::default()).await.unwrap().items
    }

    /// Describes all Events, for failure messages.
    async fn notes(&self) -> Vec<String> {
        let note = |event: Event| {
            let uid = event.related.and_then(|related| related.uid);
            let (reason, note) = (event.reason.unwrap_or_default(), event.note.unwrap_or_default());
            format!("{reason} of {uid:?}: {note}")
        };
        self.all_events().await.into_iter().map(note).collect()
    }

    /// Returns the spans of the processes named `name`. They are complete only after exit.
    pub fn spans(&self, name: &str) -> Vec<Span> {
        let files = std::fs::read_dir(&self.spec.spans_dir).into_iter().flatten().flatten();
        let matching = files.map(|file| file.path()).filter(|path| {
            let file = path.file_name().unwrap().to_str().unwrap();
            file.starts_with(&format!("{}{name}-", self.spec.prefix))
        });
        matching.flat_map(|path| jsonl::read(&path).unwrap().values).collect()
    }
}
