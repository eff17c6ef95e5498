//! A load worker: receives a job, sends its part of the load, and reports the result.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_evidence::clock::{Mono, origin};
use kab_evidence::error::with_causes;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_load::workers::{CoordinatorMessage, ProtocolError, Report, WorkerMessage, read};
use kab_load::{LoadError, run_sampled_load};

use crate::link::{Link, lines_of};
use crate::load::job::{Job, JobError};
use crate::load::watchers::WatchersError;

/// How long a worker waits for its job.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A worker could not do its part.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    #[error("cannot communicate with the coordinator: {0}")]
    Stream(#[from] std::io::Error),
    #[error(transparent)]
    Protocol(#[from] ProtocolError),
    #[error("the coordinator sent {got} instead of {wanted}")]
    UnexpectedMessage { got: String, wanted: &'static str },
    #[error("the coordinator cancelled the load")]
    Cancelled,
    #[error(transparent)]
    Job(#[from] JobError),
    #[error(transparent)]
    OpLog(#[from] JsonlError),
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(transparent)]
    Watchers(#[from] WatchersError),
    #[error("cannot read the evidence in the pod: {0}")]
    Evidence(std::io::Error),
}

/// Runs a load worker whose coordinator is at the other end of stdin and stdout.
#[boxed(?Send)]
pub async fn run_process_worker() -> Result<(), WorkerError> {
    run_worker(Link::new(lines_of(tokio::io::stdin()), tokio::io::stdout())).await
}

/// Runs a worker for one load. Returns when the coordinator closes `link`. Errors are also sent to the
/// coordinator if possible.
pub(super) async fn run_worker(mut link: Link) -> Result<(), WorkerError> {
    let done = match tokio::time::timeout(TIMEOUT, next(&mut link)).await.unwrap_or(Ok(None)) {
        Ok(Some(CoordinatorMessage::Assign { worker, of, job })) => {
            send_part(&job, worker, of, &mut link).await
        }
        Ok(Some(other)) => Err(unexpected(&other, "a job")),
        Ok(None) => Err(WorkerError::Cancelled),
        Err(error) => Err(error),
    };
    match done {
        Ok(report) => link.send(&WorkerMessage::Done { report: Box::new(report) }),
        Err(error) => {
            link.send(&WorkerMessage::Failed { reason: with_causes(&error) });
            link.close().await;
            return Err(error);
        }
    }
    // Wait for the coordinator: an earlier exit would look like a crash.
    while link.next().await.is_some() {}
    Ok(())
}

/// Reports readiness, and sends the part of `worker` from the start that the coordinator sets.
pub(super) async fn send_part(
    job: &Job,
    worker: u32,
    workers: u32,
    link: &mut Link,
) -> Result<Report, WorkerError> {
    let mut spec = job.spec(worker, workers, Mono::from_nanos(0)).await?;
    let oplog = Arc::new(JsonlWriter::append_to(&job.oplog_of(worker))?);
    let scheduled = spec.arrivals.count().unwrap_or(0);
    link.send(&WorkerMessage::Ready { clock: origin(), scheduled });
    let (start, sends_progress) = match next(link).await? {
        Some(CoordinatorMessage::Start { at, progress }) => (at, progress),
        Some(CoordinatorMessage::Stop) | None => return Err(WorkerError::Cancelled),
        Some(other) => return Err(unexpected(&other, "the start")),
    };
    spec.start = start;
    let send = link.sender::<WorkerMessage>();
    let on_sample = move |sample| {
        if sends_progress {
            send(&WorkerMessage::Progress { sample });
        }
    };
    let summary = run_sampled_load(&spec, &oplog, stopped(link), on_sample).await?;
    let lines = Arc::into_inner(oplog).map_or(Ok(0), JsonlWriter::finish)?;
    Ok(Report::of(&summary, job.first_sequence, workers, lines))
}

/// Waits until the coordinator sends a stop or disconnects.
async fn stopped(link: &mut Link) {
    match next(link).await {
        Ok(Some(CoordinatorMessage::Stop) | None) | Err(_) => {}
        Ok(Some(_)) => pending().await,
    }
}

async fn next(link: &mut Link) -> Result<Option<CoordinatorMessage<Job>>, WorkerError> {
    Ok(link.next().await.map(|line| read(&line)).transpose()?)
}

fn unexpected(got: &CoordinatorMessage<Job>, wanted: &'static str) -> WorkerError {
    let got = match got {
        CoordinatorMessage::Assign { .. } => "a job",
        CoordinatorMessage::Start { .. } => "a start",
        CoordinatorMessage::Stop => "a stop",
    };
    WorkerError::UnexpectedMessage { got: got.to_owned(), wanted }
}
