//! A load worker: receives a job, sends its part of the load, and reports the result. It needs only
//! two streams, so it works over both pipes and TCP.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use kab_evidence::clock::origin;
use kab_evidence::error::with_causes;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_load::workers::{CoordinatorMessage, ProtocolError, Report, WorkerMessage, read, write};
use kab_load::{LoadError, run_load};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncWrite, AsyncWriteExt, Lines};

use crate::load::job::{Job, JobError};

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
    #[error("cannot write a message: {0}")]
    Message(#[from] serde_json::Error),
}

/// Runs a load worker that reads the coordinator's messages from `input` and responds on `output`.
///
/// Returns when the coordinator closes `input`. Errors are also sent to the coordinator if
/// possible.
pub async fn run_worker(
    input: impl AsyncBufRead + Unpin,
    mut output: impl AsyncWrite + Unpin,
) -> Result<(), WorkerError> {
    let mut input = input.lines();
    let done = run_job(&mut input, &mut output).await;
    let last = match &done {
        Ok(report) => WorkerMessage::Done { report: Box::new(report.clone()) },
        Err(error) => WorkerMessage::Failed { reason: with_causes(&error) },
    };
    let sent = send(&mut output, &last).await;
    // An error of the load matters more than a failure to report it.
    done?;
    sent?;
    // Wait for the coordinator: an earlier exit would look like a crash.
    while input.next_line().await?.is_some() {}
    Ok(())
}

async fn run_job(
    input: &mut Lines<impl AsyncBufRead + Unpin>,
    output: &mut (impl AsyncWrite + Unpin),
) -> Result<Report, WorkerError> {
    let first = tokio::time::timeout(TIMEOUT, next(input)).await;
    let (worker, workers, job) = match first.unwrap_or(Ok(None))? {
        Some(CoordinatorMessage::Assign { worker, of: workers, job }) => (worker, workers, job),
        Some(other) => return Err(unexpected(&other, "a job")),
        None => return Err(WorkerError::Cancelled),
    };
    // Prepare everything before reporting readiness; only the start time is set later.
    let mut spec = job.spec(worker, workers, kab_evidence::clock::Mono::from_nanos(0)).await?;
    let oplog = Arc::new(JsonlWriter::append_to(&job.oplog_of(worker))?);
    let scheduled = spec.arrivals.count().unwrap_or(0);
    send(output, &WorkerMessage::Ready { clock: origin(), scheduled }).await?;
    spec.start = match next(input).await? {
        Some(CoordinatorMessage::Start { at }) => at,
        Some(CoordinatorMessage::Stop) | None => return Err(WorkerError::Cancelled),
        Some(other) => return Err(unexpected(&other, "the start")),
    };
    let summary = run_load(&spec, &oplog, stopped(input)).await?;
    let lines = Arc::into_inner(oplog).map_or(Ok(0), JsonlWriter::finish)?;
    Ok(Report::of(&summary, job.first_sequence, workers, lines))
}

/// Waits until the coordinator sends a stop or disconnects.
async fn stopped(input: &mut Lines<impl AsyncBufRead + Unpin>) {
    match next(input).await {
        Ok(Some(CoordinatorMessage::Stop) | None) | Err(_) => {}
        Ok(Some(_)) => pending().await,
    }
}

async fn next(
    input: &mut Lines<impl AsyncBufRead + Unpin>,
) -> Result<Option<CoordinatorMessage<Job>>, WorkerError> {
    Ok(input.next_line().await?.map(|line| read(&line)).transpose()?)
}

async fn send(
    to: &mut (impl AsyncWrite + Unpin),
    message: &WorkerMessage,
) -> Result<(), WorkerError> {
    to.write_all(write(message)?.as_bytes()).await?;
    Ok(to.flush().await?)
}

fn unexpected(got: &CoordinatorMessage<Job>, wanted: &'static str) -> WorkerError {
    let got = match got {
        CoordinatorMessage::Assign { .. } => "a job",
        CoordinatorMessage::Start { .. } => "a start",
        CoordinatorMessage::Stop => "a stop",
    };
    WorkerError::UnexpectedMessage { got: got.to_owned(), wanted }
}
