//! The coordinator: sends the job to every worker, starts them together, and merges their reports.

use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use kab_evidence::clock::{Mono, origin};
use kab_evidence::error::with_causes;
use kab_load::Sample;
use kab_load::workers::{CoordinatorMessage, Merged, Next, WorkerMessage, WorkerPool, read};
use serde::Serialize;

use crate::link::Link;
use crate::worker_pods::Offset;

/// Why a worker is lost whose link has ended.
pub const EXITED: &str = "it exited before it reported";

/// Lets the start message reach every worker before the schedule begins.
const START_DELAY: Duration = Duration::from_millis(100);

/// The same across a network, in addition to two round trips.
const REMOTE_START_DELAY: Duration = Duration::from_millis(500);

/// A worker that is not ready within this time counts as failed.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// The outcome of [`coordinate`].
#[derive(Debug)]
pub struct Coordinated {
    /// The merged reports, and the workers that failed.
    pub merged: Merged,
    /// When the schedule began; `None` if the load was cancelled before.
    pub start: Option<Mono>,
    /// When each worker failed, by its index.
    pub lost_at: Vec<Option<Mono>>,
}

/// Runs `job` on the workers until each has reported or failed. Stops them when `stop` completes.
/// Without the `offsets` of their clocks, the workers must have the clock of this process.
pub async fn coordinate<J: Serialize>(
    job: &J,
    mut links: Vec<&mut Link>,
    offsets: Option<&[Offset]>,
    stop: impl Future<Output = ()>,
    mut on_sample: impl FnMut(u32, Sample),
) -> Coordinated {
    let workers = u32::try_from(links.len()).unwrap_or(u32::MAX);
    let mut pool = match offsets {
        Some(_) => WorkerPool::with_any_clock(workers),
        None => WorkerPool::new(workers, origin()),
    };
    let (mut lost_at, mut ended) = (vec![None; links.len()], Vec::new());
    for (worker, link) in (0..).zip(&links) {
        link.send(&CoordinatorMessage::Assign { worker, of: workers, job });
    }
    let (mut stop, mut stopped, mut start) = (pin!(stop), false, None);
    let mut ready_timeout = pin!(tokio::time::sleep(READY_TIMEOUT));
    loop {
        let (worker, line) = tokio::select! {
            biased;
            () = &mut stop, if !stopped => {
                stopped = true;
                stop_all(&links);
                continue;
            }
            () = &mut ready_timeout, if start.is_none() => {
                pool.lose_unready("timed out after 60 s waiting for it");
                note_losses(&pool, &mut lost_at);
                stop_all(&links);
                break;
            }
            incoming = next_line(&mut links, &ended) => match incoming {
                Some(incoming) => incoming,
                None => break,
            },
        };
        ended.extend(line.is_none().then_some(worker));
        let next = match line.as_deref().map(read::<WorkerMessage>) {
            Some(Ok(WorkerMessage::Progress { sample })) => {
                on_sample(worker, sample);
                Next::Wait
            }
            Some(Ok(message)) => pool.on_message(worker, message),
            Some(Err(error)) => pool.lose(worker, with_causes(&error)),
            None => pool.lose(worker, EXITED),
        };
        note_losses(&pool, &mut lost_at);
        match next {
            Next::Wait => {}
            Next::Start if stopped => break,
            Next::Start => start = Some(start_all(&links, offsets.unwrap_or_default())),
            Next::Abort => {
                stop_all(&links);
                break;
            }
            Next::Over => break,
        }
    }
    Coordinated { merged: pool.merged(), start, lost_at }
}

/// Returns a worker with its next line, which is `None` if its link ends. Returns `None` if all have `ended`.
async fn next_line(links: &mut [&mut Link], ended: &[u32]) -> Option<(u32, Option<String>)> {
    let open = (0..).zip(links).filter(|(worker, _)| !ended.contains(worker));
    let lines = open.map(|(worker, link)| async move { (worker, link.next().await) });
    lines.collect::<FuturesUnordered<_>>().next().await
}

/// Sends each worker the start on its own clock, and returns the start on this one.
fn start_all(links: &[&mut Link], offsets: &[Offset]) -> Mono {
    // The error of an offset is half a round trip.
    let remote = offsets.iter().map(|offset| REMOTE_START_DELAY + offset.error() * 4).max();
    let start = Mono::now().plus(remote.unwrap_or(START_DELAY));
    for (worker, link) in links.iter().enumerate() {
        let at = offsets.get(worker).map_or(start, |offset| offset.on_other_clock(start));
        link.send(&CoordinatorMessage::<()>::Start { at, progress: true });
    }
    start
}

fn stop_all(links: &[&mut Link]) {
    links.iter().for_each(|link| link.send(&CoordinatorMessage::<()>::Stop));
}

fn note_losses(pool: &WorkerPool, lost_at: &mut [Option<Mono>]) {
    for (worker, at) in (0..).zip(lost_at) {
        if at.is_none() && pool.is_lost(worker) {
            *at = Some(Mono::now());
        }
    }
}
