//! An informer's cache of all Todos, with an index by due date. It answers queries without a request
//! to the API server, and so can be stale.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem::take;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::TryStreamExt;
use kab_evidence::clock::Mono;
use kube::Api;
use kube::runtime::watcher::{self, Config, DefaultBackoff, Event};
use serde_json::Value;
use tokio::sync::Notify;

use super::object::{StoredTodo, unreadable};
use crate::entity::Todo;
use crate::store::{Entity, Page, Query, StoreError};

#[derive(Debug, Clone, Default)]
pub(super) struct Index {
    state: Arc<Mutex<State>>,
    restart: Arc<Notify>,
}

impl Index {
    /// Starts the informer, which runs until the process ends.
    pub(super) fn start(todos: Api<Todo>) -> Self {
        let index = Self::default();
        tokio::spawn(index.clone().follow(todos));
        index
    }

    /// Lists again at once, because after an outage the watch may hang, or wait in a long backoff.
    pub(super) fn restart(&self) {
        self.state().is_watching = false;
        self.restart.notify_one();
    }

    /// Notes that the control plane worked at `time`. A quiet watch alone does not show that.
    pub(super) fn confirm(&self, time: Mono) {
        let mut state = self.state();
        if state.is_watching {
            state.current_at = state.current_at.max(Some(time));
        }
    }

    pub(super) fn age(&self) -> Option<Duration> {
        self.state().current_at.map(|time| Mono::now().since(time))
    }

    /// Removes a Todo that the gateway has deleted, because an outage can begin before the watch reports that.
    pub(super) fn forget(&self, name: &str, deleted: &Entity) {
        let state = &mut *self.state();
        if let Some(cache) = &mut state.cache {
            let is_cached = cache.by_name.get(name).is_some_and(|todo| uid(todo) == deleted.id);
            let has_seen_it =
                deleted.revision.0.parse().is_ok_and(|version: u64| version <= cache.version);
            if has_seen_it && !is_cached {
                // The watch was faster, so no event would remove an entry of `deleted`.
                return;
            }
            cache.remove(name);
        }
        state.deleted.insert(deleted.id.clone(), Mono::now());
    }

    /// Returns the Todos with the due date of `query`. The continue token is the last returned name.
    pub(super) fn find(&self, query: &Query) -> Result<Page, StoreError> {
        let Some(when) = &query.when else {
            return Err(StoreError::Invalid("a query of the cache needs `when`".to_owned()));
        };
        self.page(Some(when), query.from.as_deref().unwrap_or_default(), query.page_size())
    }

    pub(super) fn get(&self, name: &str) -> Option<Entity> {
        entity(self.state().cache.as_ref()?.by_name.get(name)?).ok()
    }

    /// Returns the Todos whose names follow `after`.
    pub(super) fn page(
        &self,
        when: Option<&str>,
        after: &str,
        limit: u32,
    ) -> Result<Page, StoreError> {
        match &self.state().cache {
            Some(cache) => cache.page(when, after, limit),
            None => Err(StoreError::Unavailable("the cache is still loading".to_owned())),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lists again after each error, because kube's watcher does not report that it has resumed.
    async fn follow(self, todos: Api<Todo>) {
        let mut backoff = DefaultBackoff::default();
        loop {
            let attempt = async {
                if let Err(error) = self.list_and_watch(todos.clone()).await {
                    tracing::warn!(%error, "the watch of the cache failed");
                }
                self.state().is_watching = false;
                tokio::time::sleep(backoff.next().unwrap_or_default()).await;
            };
            tokio::select! {
                () = attempt => {}
                () = self.restart.notified() => backoff = DefaultBackoff::default(),
            }
        }
    }

    async fn list_and_watch(&self, todos: Api<Todo>) -> Result<(), watcher::Error> {
        let mut events = pin!(watcher::watcher(todos, Config::default()));
        while let Some(event) = events.try_next().await? {
            self.state().apply(event);
        }
        Ok(())
    }
}

#[derive(Debug, Default)]
struct State {
    /// `None` until the first LIST is complete.
    cache: Option<Cache>,
    /// What the running LIST has returned so far.
    listed: Vec<Todo>,
    list_began: Option<Mono>,
    is_watching: bool,
    /// When the cache was last up to date, apart from the watch's delivery latency.
    current_at: Option<Mono>,
    /// The UID and the time of each delete of the gateway that the informer has not yet received.
    deleted: HashMap<String, Mono>,
}

impl State {
    fn apply(&mut self, event: Event<Todo>) {
        match event {
            Event::Init => {
                self.listed.clear();
                self.list_began = Some(Mono::now());
                self.is_watching = false;
            }
            Event::InitApply(todo) => self.listed.push(todo),
            Event::InitDone => {
                // The LIST shows the outcome of earlier deletes.
                self.deleted.retain(|_, time| Some(*time) >= self.list_began);
                self.cache = Some(Cache::default());
                for todo in take(&mut self.listed) {
                    self.apply(Event::Apply(todo));
                }
                self.current_at = self.list_began;
                self.is_watching = true;
            }
            Event::Apply(todo) => {
                if let Some(cache) = &mut self.cache
                    && !self.deleted.contains_key(uid(&todo))
                {
                    cache.insert(todo);
                }
            }
            Event::Delete(todo) => {
                self.deleted.remove(uid(&todo));
                if let Some(cache) = &mut self.cache {
                    cache.remove(todo.name());
                }
            }
        }
    }
}

/// Whole objects, as the informers of client-go and kube-rs keep them by default.
#[derive(Debug, Default)]
struct Cache {
    by_name: BTreeMap<String, Todo>,
    /// Due date and name.
    by_date: BTreeSet<(String, String)>,
    /// The highest resourceVersion that was inserted.
    version: u64,
}

impl Cache {
    fn insert(&mut self, todo: Todo) {
        let version = todo.metadata.resource_version.as_ref().and_then(|text| text.parse().ok());
        self.version = self.version.max(version.unwrap_or_default());
        self.remove(todo.name());
        self.by_date.insert(date_key(&todo));
        self.by_name.insert(todo.name().to_owned(), todo);
    }

    fn remove(&mut self, name: &str) {
        if let Some(old) = self.by_name.remove(name) {
            self.by_date.remove(&date_key(&old));
        }
    }

    fn page(&self, when: Option<&str>, after: &str, limit: u32) -> Result<Page, StoreError> {
        let names: &mut dyn Iterator<Item = &String> = match when {
            Some(when) => &mut self
                .by_date
                .range((when.to_owned(), after.to_owned())..)
                .take_while(move |(date, _)| date == when)
                .map(|(_, name)| name),
            None => &mut self.by_name.range(after.to_owned()..).map(|(name, _)| name),
        };
        let mut names = names.filter(|name| *name != after);
        let page: Vec<&String> = names.by_ref().take(limit as usize).collect();
        let next = names.next().and(page.last()).map(|name| (*name).clone());
        let todos = page.iter().filter_map(|name| self.by_name.get(*name));
        Ok(Page { items: todos.map(entity).collect::<Result<_, _>>()?, next, revision: None })
    }
}

fn uid(todo: &Todo) -> &str {
    todo.metadata.uid.as_deref().unwrap_or_default()
}

fn date_key(todo: &Todo) -> (String, String) {
    let when = todo.spec.get("when").and_then(Value::as_str).unwrap_or_default();
    (when.to_owned(), todo.name().to_owned())
}

fn entity(todo: &Todo) -> Result<Entity, StoreError> {
    let json = serde_json::to_vec(todo).map_err(unreadable)?;
    let stored: StoredTodo<'_> = serde_json::from_slice(&json).map_err(unreadable)?;
    stored.entity()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns a version of the Todo `a`.
    fn todo(uid: &str, version: &str) -> Todo {
        let metadata = json!({ "name": "a", "uid": uid, "resourceVersion": version });
        let todo = json!({ "metadata": metadata, "spec": { "message": "m", "when": "1" } });
        serde_json::from_value(todo).unwrap()
    }

    #[test]
    fn no_late_event_brings_back_a_deleted_todo_and_its_successor_stays() {
        let events = [
            Event::Init,
            Event::InitApply(todo("old", "1")),
            Event::InitDone,
            Event::Apply(todo("old", "2")),
            Event::Delete(todo("old", "3")),
            Event::Apply(todo("new", "4")),
        ];
        for received in 1..=events.len() {
            let index = Index::default();
            let (early, late) = events.split_at(received);
            early.iter().for_each(|event| index.state().apply(event.clone()));
            index.forget("a", &entity(&todo("old", "2")).unwrap());
            for event in late {
                assert_eq!(index.get("a"), None, "after {received} events");
                index.state().apply(event.clone());
            }
            assert_eq!(index.get("a").unwrap().id, "new");
            assert!(index.state().deleted.is_empty());
        }
    }

    #[test]
    fn a_later_list_corrects_a_delete_that_was_not_stored() {
        let index = Index::default();
        index.state().deleted.insert("kept".to_owned(), Mono::from_nanos(0));
        for event in [Event::Init, Event::InitApply(todo("kept", "1")), Event::InitDone] {
            index.state().apply(event);
        }
        assert!(index.get("a").is_some());
    }

    #[test]
    fn a_probe_makes_the_cache_younger_only_while_it_watches() {
        let index = Index::default();
        let [first, second] =
            [1, 2].map(|hours| Mono::now().plus(Duration::from_secs(hours * 3600)));
        index.state().apply(Event::Init);
        index.state().apply(Event::InitDone);
        index.confirm(first);
        index.restart();
        index.confirm(second);
        assert_eq!(index.state().current_at, Some(first));
    }

    #[test]
    fn the_index_follows_updates_and_deletes_and_returns_pages() {
        let mut cache = Cache::default();
        for (name, when) in [("a", "1"), ("b", "1"), ("c", "1"), ("d", "1"), ("e", "2"), ("b", "2")]
        {
            let metadata = json!({ "name": name, "uid": name, "resourceVersion": "1" });
            let todo = json!({ "metadata": metadata, "spec": { "message": "m", "when": when } });
            cache.insert(serde_json::from_value(todo).unwrap());
        }
        cache.remove("e");
        let find = |when, from: Option<&str>| {
            let page = cache.page(Some(when), from.unwrap_or_default(), 2).unwrap();
            (page.items.into_iter().map(|item| item.code).collect::<String>(), page.next)
        };
        assert_eq!(find("1", None), ("ac".to_owned(), Some("c".to_owned())));
        assert_eq!(find("1", Some("c")), ("d".to_owned(), None));
        assert_eq!(find("2", None), ("b".to_owned(), None));
    }
}
