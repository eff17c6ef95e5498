//! Watches objects until they meet a CEL condition, which shows that an operator reconciled them.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures::StreamExt;
use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_load::Receipts;
use kab_scenario::condition::Condition;
use kab_scenario::model::Outline;
use kab_watch::text::ObjectText;
use kube::api::{Api, ApiResource};
use kube::core::GroupVersionKind;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Client, ResourceExt};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// How long the first list may take.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// The pause after a failed watch.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A background watch that records when each write is reconciled.
#[derive(Debug)]
pub struct Observer(JoinHandle<()>);

impl Observer {
    /// Watches `entity`, and records in `receipts` when an object first meets `when` after each
    /// write, even if a later write has replaced it by then. Returns `None` if the watch does not start in time.
    pub async fn start(
        client: Client,
        entity: &Outline,
        namespace: &str,
        when: Condition,
        receipts: Receipts,
    ) -> Option<Self> {
        let objects = objects(client, Some(entity), namespace);
        let (ready, begun) = oneshot::channel();
        let observer = Self(tokio::spawn(observe(objects, when, receipts, ready)));
        let begun = tokio::time::timeout(READY_TIMEOUT, begun).await;
        begun.is_ok_and(|begun| begun.is_ok()).then_some(observer)
    }

    pub async fn stop(self) {
        self.0.abort();
        // The error only reports the abort.
        let _ = self.0.await;
    }
}

/// An operator reconciles only the newest version of an object, which settles all earlier writes.
#[derive(Default)]
struct Writes {
    seen: HashSet<OpId>,
    /// Writes that are not reconciled yet, by uid.
    pending: HashMap<String, Vec<OpId>>,
}

impl Writes {
    /// Adds a version of the object `uid` whose last write is `op`. Returns the writes that it settles.
    fn reconciled(&mut self, uid: &str, op: OpId, is_met: impl FnOnce() -> bool) -> Vec<OpId> {
        if self.seen.insert(op) {
            self.pending.entry(uid.to_owned()).or_default().push(op);
        }
        match self.pending.contains_key(uid) && is_met() {
            true => self.pending.remove(uid).unwrap_or_default(),
            false => Vec::new(),
        }
    }
}

async fn observe(
    objects: Api<ObjectText>,
    when: Condition,
    receipts: Receipts,
    ready: oneshot::Sender<()>,
) {
    let mut events = std::pin::pin!(watcher(objects, watcher::Config::default()));
    let (mut ready, mut writes) = (Some(ready), Writes::default());
    while let Some(event) = events.next().await {
        let at = Mono::now();
        match event {
            Ok(Event::InitApply(object) | Event::Apply(object)) => {
                let Some(op) = object.op() else { continue };
                let uid = object.uid().unwrap_or_default();
                for op in writes.reconciled(&uid, op, || when.holds(object.json())) {
                    receipts.note(op, uid.clone(), at);
                }
            }
            Ok(Event::InitDone) => {
                // After the timeout, the receiver is gone.
                let _ = ready.take().map(|ready| ready.send(()));
            }
            Ok(_) => {}
            // The API server may be down for a while.
            Err(_) => tokio::time::sleep(RETRY_INTERVAL).await,
        }
    }
}

/// The objects of the system: Todos, unless the scenario has an entity of its own.
pub fn objects(client: Client, own: Option<&Outline>, namespace: &str) -> Api<ObjectText> {
    let Some(own) = own else {
        let gvk = GroupVersionKind::gvk(GROUP, VERSION, KIND);
        let todos = ApiResource::from_gvk_with_plural(&gvk, PLURAL);
        return Api::namespaced_with(client, namespace, &todos);
    };
    let gvk = GroupVersionKind::gvk(&own.group, &own.version, &own.kind);
    let resource = ApiResource::from_gvk_with_plural(&gvk, &own.plural);
    match own.namespaced {
        true => Api::namespaced_with(client, namespace, &resource),
        false => Api::all_with(client, &resource),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_is_reconciled_with_a_later_one_of_the_same_object() {
        let [first, other, second] = [1, 2, 3].map(|number| OpId::new(7, number));
        let mut writes = Writes::default();
        assert!(writes.reconciled("a", first, || false).is_empty());
        assert!(writes.reconciled("b", other, || false).is_empty());
        assert_eq!(writes.reconciled("a", second, || true), [first, second]);
        assert!(writes.reconciled("a", second, || true).is_empty());
    }
}
