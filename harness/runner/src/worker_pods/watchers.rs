//! A group of watchers that is split across the worker pods. Its evidence becomes one file, like that of
//! a group in kab's own process.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::watch::{WatchGroup, WatchLine};
use kab_scenario::model::SubscribeClient;
use kab_watch::WatchSpec;
use tokio::sync::Mutex;

use super::protocol::Request;
use super::{PodsError, Session, WorkerPods};

/// A worker handles no other request while it waits, so it waits only this long at a time.
const WAIT_SLICE: Duration = Duration::from_secs(1);
use crate::load::job::part;

pub struct PodWatchers {
    pods: Arc<WorkerPods>,
    spec: WatchSpec,
    /// How many watchers opened their stream.
    pub opened: u32,
    /// By the index of the worker.
    parts: Vec<Mutex<Part>>,
}

struct Part {
    session: Session,
    count: u32,
    /// How many of the expected writes the worker knows.
    known_writes: usize,
}

impl PodWatchers {
    /// Starts the watchers with the account in `kubeconfig`, and waits up to `timeout` for their streams.
    pub async fn start(
        pods: &Arc<WorkerPods>,
        spec: &WatchSpec,
        client: SubscribeClient,
        kubeconfig: &str,
        timeout: Duration,
    ) -> Result<Self, PodsError> {
        let workers = pods.count().min(spec.count);
        let start = |worker| async move {
            let count = part(spec.count, worker, workers);
            let mut session = pods.session(worker).await?;
            let (spec, kubeconfig) =
                (Box::new(WatchSpec { count, ..spec.clone() }), pods.kubeconfig(kubeconfig));
            match session.count(&Request::Watch { spec, client, kubeconfig, timeout }).await {
                Ok(opened) => Ok((opened, Mutex::new(Part { session, count, known_writes: 0 }))),
                Err(error) => Err(PodsError::Lost(pods.lose(worker, &error).await)),
            }
        };
        let (opened, parts): (Vec<u64>, _) =
            try_join_all((0..workers).map(start)).await?.into_iter().unzip();
        let opened = u32::try_from(opened.iter().sum::<u64>()).unwrap_or(u32::MAX);
        Ok(Self { pods: Arc::clone(pods), spec: spec.clone(), opened, parts })
    }

    /// See [`kab_watch::Watchers::await_delivered`]. Each call must repeat the `writes` of the one before.
    pub async fn await_delivered(&self, writes: &[OpId], at_most: Duration) -> usize {
        let end = Mono::now().plus(at_most);
        let missing = async |part: &Mutex<Part>| loop {
            let mut part = part.lock().await;
            let new = writes.get(part.known_writes..).unwrap_or_default().to_vec();
            part.known_writes += new.len();
            let left = end.since(Mono::now());
            let request = Request::Await { writes: new, timeout: left.min(WAIT_SLICE) };
            match part.session.count(&request).await {
                Ok(missing) if missing > 0 && left > WAIT_SLICE => {}
                Ok(missing) => return usize::try_from(missing).unwrap_or(usize::MAX),
                // `stop` reports the lost worker.
                Err(_) => return writes.len() * part.count as usize,
            }
        };
        join_all(self.parts.iter().map(missing)).await.into_iter().sum()
    }

    /// Stops the watchers, and fetches their evidence. The pods record the workers that failed.
    pub async fn stop(self) -> Result<(), JsonlError> {
        let pods = &self.pods;
        let mut parts: Vec<_> = self.parts.into_iter().map(Mutex::into_inner).collect();
        let stop = async |worker, session: &mut Session| {
            session.count(&Request::StopWatchers).await?;
            pods.check_clock(worker, session).await
        };
        let stops = (0..).zip(&mut parts).map(|(worker, part)| async move {
            if let Err(error) = stop(worker, &mut part.session).await {
                pods.lose(worker, &error).await;
            }
        });
        join_all(stops).await;
        let path = self.spec.watch_dir.join(format!("{}.jsonl", self.spec.step));
        let file = JsonlWriter::append_to(&path)?;
        let mut merge = Merge::new(self.spec.count);
        for (worker, part) in (0..).zip(&mut parts) {
            let offset = part.session.offset;
            let append = |line| {
                if let Some(line) = merge.convert(line, |at| offset.on_own_clock(at)) {
                    file.append(line);
                }
            };
            if let Err(error) = part.session.fetch(append).await {
                pods.lose(worker, &error).await;
            }
            merge.end_file(part.count);
        }
        file.finish().map(drop)
    }
}

/// Renumbers the watchers, events and lists of several files, so that they form one.
#[derive(Default)]
struct Merge {
    /// The watchers of all files, until the group's line is written.
    total: Option<u32>,
    /// The first numbers of the current file.
    watcher: u32,
    event: u32,
    list: u32,
    /// Written so far.
    events: u32,
    lists: u32,
}

impl Merge {
    fn new(watchers: u32) -> Self {
        Self { total: Some(watchers), ..Self::default() }
    }

    fn convert(&mut self, mut line: WatchLine, clock: impl Fn(Mono) -> Mono) -> Option<WatchLine> {
        let add = |numbers: &mut [u32], first| numbers.iter_mut().for_each(|one| *one += first);
        match &mut line {
            WatchLine::Group(WatchGroup { count, .. }) => *count = self.total.take()?,
            WatchLine::Event(change) => {
                change.e += self.event;
                self.events += 1;
            }
            WatchLine::List { list, e, .. } => {
                *list += self.list;
                self.lists += 1;
                add(e, self.event);
            }
            WatchLine::Got { at, e, w } => {
                *at = clock(*at);
                add(e, self.event);
                add(w, self.watcher);
            }
            WatchLine::Listed { w, at, list } => {
                (*w, *at, *list) = (*w + self.watcher, clock(*at), *list + self.list);
            }
            WatchLine::Asked { w, at, .. }
            | WatchLine::Opened { w, at }
            | WatchLine::Bookmark { w, at, .. }
            | WatchLine::Unlisted { w, at, .. }
            | WatchLine::Ended { w, at, .. } => (*w, *at) = (*w + self.watcher, clock(*at)),
        }
        Some(line)
    }

    fn end_file(&mut self, watchers: u32) {
        (self.watcher, self.event, self.list) = (self.watcher + watchers, self.events, self.lists);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_file_continues_the_numbers_of_the_first() {
        let file = [
            r#"{"group":{"step":"s","client":"raw","count":2,"path":"/a","bookmarks":true}}"#,
            r#"{"event":{"e":0,"rv":7,"kind":"added","uid":"u","name":"n"}}"#,
            r#"{"list":{"list":0,"rv":7,"e":[0]}}"#,
            r#"{"listed":{"w":0,"at":5,"list":0}}"#,
            r#"{"got":{"at":6,"e":[0],"w":[0,1]}}"#,
        ];
        let (mut merge, mut merged) = (Merge::new(4), Vec::new());
        for shift in [0, 100] {
            let clock = |at: Mono| at.plus(Duration::from_nanos(shift));
            let lines = file.iter().map(|line| serde_json::from_str(line).unwrap());
            let lines = lines.filter_map(|line| merge.convert(line, clock));
            merged.extend(lines.map(|line| serde_json::to_string(&line).unwrap()));
            merge.end_file(2);
        }
        assert_eq!(merged[0], file[0].replace('2', "4"));
        assert_eq!(merged[1..5], file[1..]);
        let second = [
            r#"{"event":{"e":1,"rv":7,"kind":"added","uid":"u","name":"n"}}"#,
            r#"{"list":{"list":1,"rv":7,"e":[1]}}"#,
            r#"{"listed":{"w":2,"at":105,"list":1}}"#,
            r#"{"got":{"at":106,"e":[1],"w":[2,3]}}"#,
        ];
        assert_eq!(merged[5..], second);
    }
}
