//! Splits a load across workers, for rates that one process cannot send.
//!
//! Workers are child processes, `pods` on kind, or the worker pods of an existing cluster: `in_cluster`
//! and `server`. `coordinator` and `worker` are the two ends of the protocol that `kab_load` defines.
//! `lost` accounts for workers that fail.

mod coordinator;
mod in_cluster;
mod lost;
mod pods;
mod server;
#[cfg(test)]
mod tests;
mod worker;

use std::time::Duration;

use futures::stream;
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlError;
use kab_lab::process::{Child, ChildSpec, ProcessError};
use kab_load::workers::{Lost, Report};

pub use pods::run_pod_worker;
pub use server::run_worker_server;
pub use worker::{WorkerError, run_process_worker};

use super::job::{Job, JobError};
use super::meter::meter;
use crate::cluster::Cluster;
use crate::link::Link;
use crate::recorder::CellRecorder;
use crate::stop::Stop;
use crate::system::System;
use crate::worker_pods::{PodsError, WorkerPods};
use crate::workload::Workload;
use coordinator::{Coordinated, coordinate};
use pods::Pods;

/// How long a worker may take to exit after its report.
const GRACE: Duration = Duration::from_secs(2);

/// A load could not be split across workers.
#[derive(Debug, thiserror::Error)]
pub enum WorkersError {
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("cannot communicate with {name}: {source}")]
    Streams { name: String, source: std::io::Error },
    #[error("the load was cancelled before its start: worker {} failed: {}", .0.worker, .0.why)]
    Cancelled(Lost),
    #[error(transparent)]
    Cluster(#[from] kab_backend::deploy::DeployError),
    #[error(transparent)]
    Pods(#[from] PodsError),
    #[error(transparent)]
    Job(#[from] JobError),
    #[error(transparent)]
    OpLog(#[from] JsonlError),
}

/// The result of a distributed load.
#[derive(Debug)]
pub struct Outcome {
    /// Covers all workers, including the failed ones.
    pub report: Report,
    /// Workers that did not report. Any entry makes the measurements invalid.
    pub lost: Vec<Lost>,
    /// When the schedule began.
    pub start: Mono,
}

/// Like [`distribute`], with the worker pods of an existing cluster.
pub async fn distribute_to_pods(
    job: &Job,
    pods: &WorkerPods,
    recorder: &CellRecorder<'_>,
    stop: &Stop,
) -> Result<Option<Outcome>, WorkersError> {
    outcome(
        in_cluster::send(job, pods, recorder.progress, stop).await?,
        job,
        pods.count(),
        recorder,
        stop,
    )
    .await
}

/// Runs `job` on several workers. Returns `None` if the run was stopped before the load began.
///
/// A worker that fails after the start is no error: it appears in [`Outcome::lost`].
pub async fn distribute(
    job: &Job,
    workers: u32,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
    stop: &Stop,
) -> Result<Option<Outcome>, WorkersError> {
    let on_sample = meter(job, workers, recorder.progress);
    // On a busy node, pods can start after the parallel steps have ended. The scenario's other loads
    // use processes too, so that they take the same path and can be compared.
    if let Some(kind) = cluster.kind().filter(|_| !workload.has_parallel_workers) {
        let (pods, mut links) = Pods::start(job, workers, kind, cluster, system, stop).await?;
        cluster.track_processes();
        recorder.status(&format!("the load is split across {workers} pods"));
        let coordinated = coordinate(
            &pods.job_for_pods(job),
            links.iter_mut().collect(),
            None,
            stop.wait(),
            on_sample,
        )
        .await;
        drop(links);
        pods.end(job, workers).await?;
        return outcome(coordinated, job, workers, recorder, stop).await;
    }
    let mut children = Vec::new();
    let mut links = Vec::new();
    for worker in 0..workers {
        let (child, link) = start(&format!("{}-worker-{worker}", job.step), cluster, recorder)?;
        children.push(child);
        links.push(link);
    }
    cluster.track_processes();
    recorder.status(&format!("the load is split across {workers} processes"));
    let coordinated =
        coordinate(job, links.iter_mut().collect(), None, stop.wait(), on_sample).await;
    drop(links);
    // Only the exit of a worker that did not report is unexpected.
    for lost in &coordinated.merged.lost {
        let child = usize::try_from(lost.worker).ok().and_then(|worker| children.get(worker));
        child.into_iter().for_each(|child| child.announce(cluster.supervisor));
    }
    futures::future::join_all(children.iter().map(|child| child.stop(GRACE))).await;
    outcome(coordinated, job, workers, recorder, stop).await
}

/// Completes the merged report with the operations of failed workers.
async fn outcome(
    coordinated: Coordinated,
    job: &Job,
    workers: u32,
    recorder: &CellRecorder<'_>,
    stop: &Stop,
) -> Result<Option<Outcome>, WorkersError> {
    let Coordinated { merged, start, lost_at } = coordinated;
    let Some(start) = start else {
        return match merged.lost.into_iter().next() {
            Some(lost) if !stop.requested() => Err(WorkersError::Cancelled(lost)),
            _ => Ok(None),
        };
    };
    let mut report = merged.report;
    for lost in &merged.lost {
        let index = usize::try_from(lost.worker).unwrap_or(usize::MAX);
        let at = lost_at.get(index).copied().flatten().unwrap_or(start);
        let spec = job.spec(lost.worker, workers, start).await?;
        let worker_log = job.oplog_of(lost.worker);
        report.merge(&lost::account_for(&spec, workers, &worker_log, at, &recorder.oplog)?);
    }
    Ok(Some(Outcome { report, lost: merged.lost, start }))
}

/// Starts a worker process, linked through its stdin and stdout.
fn start(
    name: &str,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<(Child, Link), WorkersError> {
    let log = recorder.folder.log_path(name);
    let spec =
        ChildSpec::new(name, cluster.program, log).args(["worker"]).input().lines().unannounced();
    let child = cluster.supervisor.spawn(spec)?;
    let missing = || WorkersError::Streams {
        name: name.to_owned(),
        source: std::io::Error::other("the load started without them"),
    };
    let lines = child.take_lines().ok_or_else(missing)?;
    let input = child.take_input().ok_or_else(missing)?;
    let input = tokio::process::ChildStdin::from_std(input)
        .map_err(|source| WorkersError::Streams { name: name.to_owned(), source })?;
    let from_worker =
        stream::unfold(
            lines,
            |mut lines| async move { lines.recv().await.map(|line| (line, lines)) },
        );
    Ok((child, Link::new(from_worker, input)))
}
