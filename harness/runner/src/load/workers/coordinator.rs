//! The coordinator: sends the job to every worker, starts them together, and merges their reports.

use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use futures::future::join_all;
use futures::stream::{BoxStream, SelectAll, StreamExt};
use kab_evidence::clock::{Mono, origin};
use kab_evidence::error::with_causes;
use kab_load::workers::{CoordinatorMessage, Merged, Next, WorkerMessage, WorkerPool, read, write};
use serde::Serialize;
use tokio::io::{AsyncWrite, AsyncWriteExt};

/// Lets the start message reach every worker before the schedule begins.
const START_DELAY: Duration = Duration::from_millis(100);

/// A worker that is not ready within this time counts as failed.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// The connection to one worker.
pub struct Link {
    /// Lines from the worker. The stream ends when the worker exits.
    pub from_worker: BoxStream<'static, String>,
    pub to_worker: Box<dyn AsyncWrite + Send + Unpin>,
}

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
pub async fn coordinate<J: Serialize>(
    job: &J,
    mut links: Vec<Link>,
    stop: impl Future<Output = ()>,
) -> Coordinated {
    let workers = u32::try_from(links.len()).unwrap_or(u32::MAX);
    let mut pool = WorkerPool::new(workers, origin());
    let mut lost_at = vec![None; links.len()];
    let mut incoming = SelectAll::new();
    let mut to_worker = Vec::with_capacity(links.len());
    for (worker, link) in (0..).zip(links.drain(..)) {
        let lines = link.from_worker.map(Some).chain(futures::stream::iter([None]));
        incoming.push(lines.map(move |line| (worker, line)).boxed());
        to_worker.push(link.to_worker);
    }
    let assigned = (0..).zip(&mut to_worker).map(|(worker, to)| async move {
        send(to, &CoordinatorMessage::Assign { worker, of: workers, job }).await;
    });
    join_all(assigned).await;

    let (mut stop, mut stopped, mut start) = (pin!(stop), false, None);
    let mut ready_timeout = pin!(tokio::time::sleep(READY_TIMEOUT));
    loop {
        let (worker, line) = tokio::select! {
            biased;
            () = &mut stop, if !stopped => {
                stopped = true;
                broadcast(&mut to_worker, &CoordinatorMessage::<()>::Stop).await;
                continue;
            }
            () = &mut ready_timeout, if start.is_none() => {
                pool.lose_unready("timed out after 60 s waiting for it");
                broadcast(&mut to_worker, &CoordinatorMessage::<()>::Stop).await;
                break;
            }
            Some(incoming) = incoming.next() => incoming,
            // All streams have ended.
            else => break,
        };
        let next = match line.as_deref().map(read::<WorkerMessage>) {
            Some(Ok(message)) => pool.on_message(worker, message),
            Some(Err(error)) => pool.lose(worker, with_causes(&error)),
            None => pool.lose(worker, "it exited before it reported"),
        };
        note_losses(&pool, &mut lost_at);
        match next {
            Next::Wait => {}
            Next::Start if stopped => break,
            Next::Start => {
                let at = Mono::now().plus(START_DELAY);
                start = Some(at);
                broadcast(&mut to_worker, &CoordinatorMessage::<()>::Start { at }).await;
            }
            Next::Abort => {
                broadcast(&mut to_worker, &CoordinatorMessage::<()>::Stop).await;
                break;
            }
            Next::Over => break,
        }
    }
    Coordinated { merged: pool.merged(), start, lost_at }
}

fn note_losses(pool: &WorkerPool, lost_at: &mut [Option<Mono>]) {
    for (worker, at) in (0..).zip(lost_at) {
        if at.is_none() && pool.is_lost(worker) {
            *at = Some(Mono::now());
        }
    }
}

async fn broadcast(
    to_worker: &mut [Box<dyn AsyncWrite + Send + Unpin>],
    message: &CoordinatorMessage<()>,
) {
    join_all(to_worker.iter_mut().map(|to| send(to, message))).await;
}

/// Ignores write errors: the end of the worker's own stream reveals that it exited.
async fn send<J: Serialize>(
    to: &mut (dyn AsyncWrite + Send + Unpin),
    message: &CoordinatorMessage<J>,
) {
    if let Ok(line) = write(message)
        && to.write_all(line.as_bytes()).await.is_ok()
    {
        let _ = to.flush().await;
    }
}
