//! Waits until objects meet a condition, and counts those that do not.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures::stream::select_all;
use futures::{Stream, StreamExt};
use kab_scenario::condition::Condition;
use kab_watch::text::ObjectText;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, ResourceExt};
use tokio::time::{sleep, timeout};

use super::conditions::RETRY_INTERVAL;

/// Time limit for each page of the last list.
const PAGE_TIMEOUT: Duration = Duration::from_secs(20);

/// kab does not know how many objects met the condition in time.
#[derive(Debug, thiserror::Error)]
pub enum Unreadable {
    #[error("cannot read the objects: {0}")]
    Failed(#[source] Box<watcher::Error>),
    #[error("cannot read the objects: no response within {} s", PAGE_TIMEOUT.as_secs())]
    NoResponse,
    #[error("kab could read the objects only after `atMost` had passed; increase it")]
    TooLate,
}

pub struct Awaited<'a> {
    pub collections: Vec<Api<ObjectText>>,
    pub when: &'a Condition,
    /// Selects objects by their names.
    pub is_wanted: &'a dyn Fn(&str) -> bool,
    /// Returns how many wanted objects should exist, at least 1. Those that have vanished count as missing.
    pub expected: &'a dyn Fn() -> usize,
    /// Returns the names of those among them that the scenario has deleted, so that they need not exist.
    pub deleted: &'a dyn Fn() -> Vec<String>,
}

/// What the watches have shown so far.
#[derive(Default)]
struct View {
    /// Whether each wanted object meets the condition, by the index of its collection and its name.
    objects: HashMap<(usize, String), bool>,
    /// The collections whose list has ended.
    listed: HashSet<usize>,
}

impl Awaited<'_> {
    /// Returns 0 as soon as all wanted objects meet the condition.
    pub async fn missing_after(&self, at_most: Duration) -> Result<usize, Unreadable> {
        let mut view = View::default();
        if timeout(at_most, self.follow(&mut view)).await.is_ok() {
            return Ok(0);
        }
        // A watch on a server that hangs looks like one without changes, so only a new list shows that the view was current.
        let now = self.missing(&self.list().await?);
        match self.is_whole(&view) {
            true => Ok(now.max(self.missing(&view))),
            false if now > 0 => Ok(now),
            false => Err(Unreadable::TooLate),
        }
    }

    /// Updates `view` until nothing is missing.
    async fn follow(&self, view: &mut View) {
        let mut events = self.events();
        while !self.is_whole(view)
            || self.vanished(view) > 0
            || !view.objects.values().all(|is_met| *is_met)
        {
            match events.next().await {
                Some((collection, Ok(event))) => self.apply(event, collection, view),
                // The API server may be down for a while.
                _ => sleep(RETRY_INTERVAL).await,
            }
        }
    }

    async fn list(&self) -> Result<View, Unreadable> {
        let mut view = View::default();
        let mut events = self.events();
        while !self.is_whole(&view) {
            match timeout(PAGE_TIMEOUT, events.next()).await {
                Ok(Some((collection, Ok(event)))) => self.apply(event, collection, &mut view),
                Ok(Some((_, Err(error)))) => return Err(Unreadable::Failed(Box::new(error))),
                Ok(None) | Err(_) => return Err(Unreadable::NoResponse),
            }
        }
        Ok(view)
    }

    fn events(&self) -> impl Stream<Item = (usize, watcher::Result<Event<ObjectText>>)> + Unpin {
        let watch = |(index, objects)| {
            watcher(objects, watcher::Config::default()).map(move |event| (index, event)).boxed()
        };
        select_all(self.collections.iter().cloned().enumerate().map(watch))
    }

    fn apply(&self, event: Event<ObjectText>, collection: usize, view: &mut View) {
        match event {
            Event::InitApply(object) | Event::Apply(object) => {
                let name = object.name_any();
                if (self.is_wanted)(&name) {
                    view.objects.insert((collection, name), self.when.holds(object.json()));
                }
            }
            Event::Delete(object) => drop(view.objects.remove(&(collection, object.name_any()))),
            Event::Init => {
                view.objects.retain(|(other, _), _| *other != collection);
                view.listed.remove(&collection);
            }
            Event::InitDone => drop(view.listed.insert(collection)),
        }
    }

    fn is_whole(&self, view: &View) -> bool {
        view.listed.len() == self.collections.len()
    }

    fn missing(&self, view: &View) -> usize {
        self.vanished(view) + view.objects.values().filter(|is_met| !**is_met).count()
    }

    fn vanished(&self, view: &View) -> usize {
        // A deleted object can wait for a finalizer, or have been created again.
        let is_absent = |name: &String| {
            let mut collections = 0..self.collections.len();
            !collections.any(|collection| view.objects.contains_key(&(collection, name.clone())))
        };
        let excused = (self.deleted)().into_iter().filter(is_absent).count();
        (self.expected)().saturating_sub(excused).max(1).saturating_sub(view.objects.len())
    }
}
