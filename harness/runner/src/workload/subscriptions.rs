//! The subscribers and watchers of a cell, and the writes that they should receive.
//!
//! A subscriber is an endpoint that the system under test notifies. A watcher reads changes
//! directly from the API server or from NATS.

use std::sync::Mutex;
use std::time::Duration;

use futures::future::{join, join_all};
use kab_evidence::error::with_causes;
use kab_evidence::id::OpId;
use kab_load::Subscriber;
use kab_watch::Watchers;
use tokio::sync::RwLock;

use super::conditions::Observer;
use crate::sync::{into_inner, locked};
use crate::worker_pods::PodWatchers;

/// A write that subscribers and watchers should receive.
#[derive(Debug, Clone, Copy)]
pub struct Write {
    pub op: OpId,
    /// `None` for the system's own namespace.
    pub tenant: Option<u32>,
    /// Set for a write of a status, whose event lacks `op`. Only the watchers on this machine wait for it.
    pub status_revision: Option<u64>,
}

fn ops_without_statuses(writes: &[Write]) -> Vec<OpId> {
    writes.iter().filter(|write| write.status_revision.is_none()).map(|write| write.op).collect()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// That of a tenant, or else the system's own.
    Namespace(Option<u32>),
    AllNamespaces,
}

/// A group of watchers, and which writes it should receive.
struct Watching {
    group: WatcherGroup,
    /// The index of its first write in `acknowledged`; `None` if it is not awaited.
    first: Option<usize>,
    scope: Scope,
}

/// The watchers of one `subscribe` step in one namespace.
pub enum WatcherGroup {
    Here(Watchers),
    InPods(Box<PodWatchers>),
}

impl WatcherGroup {
    async fn await_delivered(&self, writes: &[Write], at_most: Duration) -> usize {
        match self {
            Self::Here(group) => {
                for write in writes {
                    if let Some(revision) = write.status_revision {
                        group.progress().seen(write.op, revision);
                    }
                }
                let ops: Vec<_> = writes.iter().map(|write| write.op).collect();
                group.await_delivered(&ops, at_most).await
            }
            Self::InPods(group) => {
                group.await_delivered(&ops_without_statuses(writes), at_most).await
            }
        }
    }
}

#[derive(Default)]
pub struct Subscriptions {
    pub subscribers: RwLock<Vec<Subscriber>>,
    /// The watches that notify the subscribers with a `when` condition.
    pub observers: Mutex<Vec<Observer>>,
    watchers: RwLock<Vec<Watching>>,
    acknowledged: Mutex<Vec<Write>>,
}

impl Subscriptions {
    /// Adds writes that should be delivered.
    pub fn acknowledge(&self, writes: impl IntoIterator<Item = Write>) {
        locked(&self.acknowledged).extend(writes);
    }

    /// Adds watchers. If `awaited`, they should receive every write in their `scope` from now on.
    pub async fn add_watchers(&self, group: WatcherGroup, scope: Scope, awaited: bool) {
        let first = awaited.then(|| locked(&self.acknowledged).len());
        self.watchers.write().await.push(Watching { group, first, scope });
    }

    /// Waits up to `at_most` for all deliveries, and returns how many are still missing.
    pub async fn undelivered(&self, at_most: Duration) -> usize {
        let (subscribers, watchers) = (self.subscribers.read().await, self.watchers.read().await);
        let writes = locked(&self.acknowledged).clone();
        let writes_of = |first: usize, scope: Scope| -> Vec<Write> {
            let writes = writes.iter().skip(first).filter(|write| {
                [Scope::AllNamespaces, Scope::Namespace(write.tenant)].contains(&scope)
            });
            writes.copied().collect()
        };
        let own = ops_without_statuses(&writes_of(0, Scope::Namespace(None)));
        let notifications = subscribers.iter().map(|one| one.await_delivered(&own, at_most));
        let events = watchers.iter().filter_map(|Watching { group, first, scope }| {
            let writes = writes_of((*first)?, *scope);
            Some(async move { group.await_delivered(&writes, at_most).await })
        });
        let (notifications, events) = join(join_all(notifications), join_all(events)).await;
        notifications.into_iter().chain(events).sum()
    }

    /// Waits up to `at_most` until each watcher on this machine has a working watch, and returns how many have none.
    pub async fn behind(&self, at_most: Duration) -> usize {
        let watchers = self.watchers.read().await;
        let groups = watchers.iter().filter_map(|watching| match &watching.group {
            WatcherGroup::Here(group) => Some(group.progress().await_current(at_most)),
            WatcherGroup::InPods(_) => None,
        });
        join_all(groups).await.into_iter().sum()
    }

    /// Stops the watchers, and returns the errors of writing their evidence.
    pub async fn stop_watchers(&self) -> Vec<String> {
        let mut errors = Vec::new();
        let groups = std::mem::take(&mut *self.watchers.write().await);
        for Watching { group, .. } in groups {
            errors.extend(match group {
                WatcherGroup::Here(group) => group.stop().await.err().map(|e| with_causes(&e)),
                WatcherGroup::InPods(group) => group.stop().await.err().map(|e| with_causes(&e)),
            });
        }
        errors
    }

    /// Stops the subscribers, and returns the errors of writing their evidence.
    pub async fn stop_subscribers(self) -> Vec<String> {
        for observer in into_inner(self.observers) {
            observer.stop().await;
        }
        let mut errors = Vec::new();
        for subscriber in self.subscribers.into_inner() {
            errors.extend(subscriber.stop().await.err().map(|error| with_causes(&error)));
        }
        errors
    }
}
