//! `load`: sends operations on a schedule or in a closed loop, from this process or from workers.

use std::sync::Arc;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::join::oplog_files;
use kab_evidence::jsonl::{self, JsonlWriter};
use kab_evidence::oplog::{self, OpRecord};
use kab_evidence::results::{LoadResults, Media};
use kab_lab::progress::Progress;
use kab_load::LoadSummary;
use kab_load::workers::{Lost, Report};
use kab_load::{Arrivals, EncodingCounts, run_sampled_load};
use kab_scenario::describe::counted;
use kab_scenario::model::{Encoding, Load, Resource};

use super::StepError;
use super::{target, tenants};
use crate::cluster::Cluster;
use crate::load::arrivals;
use crate::load::job::Job;
use crate::load::meter::meter;
use crate::load::workers::{Outcome, distribute, distribute_to_pods};
use crate::recorder::CellRecorder;
use crate::stop::Stop;
use crate::sync::locked;
use crate::system::System;
use crate::workload::{Workload, Write};

/// Delays the first operation, so that the generator's setup does not make it late.
const START_DELAY: Duration = Duration::from_millis(20);

pub async fn run(
    name: &str,
    step: &Load,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
    stop: &Stop,
) -> Result<LoadResults, StepError> {
    let arrivals = arrivals(name, workload.seed, &step.arrivals)?;
    let count = arrivals.count();
    tenants::prepare(step.traffic.namespaces, step.traffic.identities, cluster, system).await?;
    let job = target::job(name, step, count, cluster, system, workload, recorder).await?;
    let results = match (&workload.pods, step.traffic.workers) {
        (Some(pods), _) => {
            let outcome = distribute_to_pods(&job, pods, recorder, stop).await?;
            results_of_workers(outcome, &job, pods.count(), workload, recorder)?
        }
        (None, 0 | 1) => run_in_process(&job, workload, recorder, stop).await?,
        (None, workers) => {
            let outcome =
                distribute(&job, workers, cluster, system, workload, recorder, stop).await?;
            results_of_workers(outcome, &job, workers, workload, recorder)?
        }
    };
    if let Some((existing, count)) = job.existing.as_ref().zip(count) {
        let added = job.mix()?.added_in(count);
        *locked(&workload.added).entry(existing.step.clone()).or_default() += added;
    }
    if workload.awaits_deliveries && step.traffic.resource == Resource::Status {
        workload.subscriptions.acknowledge(status_writes(&job, recorder)?);
    }
    Ok(LoadResults {
        intended_rate: step.arrivals.mean_rate(),
        open_loop: Some(matches!(arrivals, Arrivals::Open(_))),
        via: Some(target::via_name(step.traffic.via)),
        resource: target::other_resource(step.traffic.resource),
        namespaces: step.traffic.namespaces,
        ..results
    })
}

/// Sends all of `job`. Returns the start of its schedule, and what happened.
pub async fn send_from_this_process(
    job: &Job,
    oplog: &Arc<JsonlWriter<OpRecord>>,
    progress: &dyn Progress,
    stop: &Stop,
) -> Result<(Mono, LoadSummary), StepError> {
    let mut spec = job.spec(0, 1, Mono::now()).await?;
    spec.start = Mono::now().plus(START_DELAY);
    let mut meter = meter(job, 1, progress);
    Ok((spec.start, run_sampled_load(&spec, oplog, stop.wait(), |sample| meter(0, sample)).await?))
}

async fn run_in_process(
    job: &Job,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
    stop: &Stop,
) -> Result<LoadResults, StepError> {
    let (_, summary) =
        send_from_this_process(job, &recorder.oplog, recorder.progress, stop).await?;
    if let Some(failure) = &summary.first_failure {
        let message = failure.detail.as_deref().unwrap_or("no details");
        recorder
            .notice(&format!("the first operation that was not ok: {}: {message}", failure.class));
    }
    remember(&summary.acked, &summary.deletes, job, workload)?;
    let waited = (summary.waited.count() > 0).then(|| {
        let (count, p99) = (summary.waited.count(), summary.waited.quantile(0.99));
        let millis = p99.unwrap_or_default().as_secs_f64() * 1e3;
        format!("{count} of them, p99 {millis:.1} ms")
    });
    let report = Report::of(&summary, job.first_sequence, 1, summary.reached);
    Ok(LoadResults { waited_for_connection: waited, ..summarize(&report, job, recorder) })
}

fn results_of_workers(
    outcome: Option<Outcome>,
    job: &Job,
    workers: u32,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<LoadResults, StepError> {
    let Some(Outcome { report, lost, .. }) = outcome else { return Ok(LoadResults::default()) };
    remember(&job.operations(&report.acked), &job.operations(&report.deletes), job, workload)?;
    let results = summarize(&report, job, recorder);
    let lost = lost.iter().map(|Lost { worker, why, .. }| format!("worker {worker}: {why}"));
    let lost_workers: Vec<_> = lost.collect();
    if !lost_workers.is_empty() {
        recorder.warn(format!("some workers failed: {}", lost_workers.join("; ")));
    }
    Ok(LoadResults { workers: Some(workers), lost_workers, ..results })
}

/// Remembers deletes for later loads, and creates and other writes for `wait`. Only the system's own entity causes notifications.
fn remember(
    acked: &[OpId],
    deletes: &[OpId],
    job: &Job,
    workload: &Workload,
) -> Result<(), StepError> {
    if let Some(existing) = &job.existing {
        let deleted = job.deleted_by(deletes)?;
        locked(&workload.deleted).entry(existing.step.clone()).or_default().extend(deleted);
    }
    for step in job.steps_of_creates(acked)? {
        *locked(&workload.created).entry(step.to_owned()).or_default() += 1;
    }
    if workload.awaits_deliveries && job.load.traffic.resource.is_entity() {
        workload.subscriptions.acknowledge(job.with_tenants(acked)?);
    }
    Ok(())
}

/// Reads the acknowledged writes of `job` from the operation log, which has their revisions.
fn status_writes(job: &Job, recorder: &CellRecorder<'_>) -> Result<Vec<Write>, StepError> {
    recorder.oplog.flush()?;
    let mut ops = Vec::new();
    let mut revisions = Vec::new();
    for file in oplog_files(&recorder.folder)? {
        jsonl::for_each(&file, |line: OpRecord| {
            if line.step == job.step
                && line.kind.has_payload()
                && line.outcome == oplog::Outcome::Ok
                && let Some(revision) = line.rv.and_then(|text| text.parse().ok())
            {
                ops.push(line.op);
                revisions.push(revision);
            }
        })?;
    }
    let writes = job.with_tenants(&ops)?.into_iter().zip(revisions);
    Ok(writes.map(|(write, revision)| Write { status_revision: Some(revision), ..write }).collect())
}

/// Prints a summary of the load, and returns its results.
fn summarize(report: &Report, job: &Job, recorder: &CellRecorder<'_>) -> LoadResults {
    let Report { ok, failed, indeterminate, dropped, .. } = report;
    recorder.notice(&format!(
        "{}: {ok} ok, {failed} failed, {indeterminate} with an unknown outcome, \
         {dropped} dropped",
        counted(report.reached, "operation")
    ));
    if let Some(warning) = encoding_warning(job.load.traffic.encoding, report.media) {
        recorder.warn(format!("step {:?}: {warning}", job.step));
    }
    let EncodingCounts { json, cbor, protobuf, other } = report.media;
    LoadResults {
        scheduled: Some(report.scheduled),
        not_reached: report.scheduled.saturating_sub(report.reached),
        in_flight_peak: report.in_flight_peak,
        process_cpu_seconds: report.cpu.as_secs_f64(),
        generator_cpu_seconds: report.generator_cpu.as_secs_f64(),
        media: Some(Media { json, cbor, protobuf, other }),
        ..Default::default()
    }
}

/// Returns a warning if most responses were JSON instead of the requested encoding.
fn encoding_warning(requested: Encoding, received: EncodingCounts) -> Option<String> {
    let granted = match requested {
        Encoding::Json => return None,
        Encoding::Cbor => received.cbor,
        Encoding::Protobuf => received.protobuf,
    };
    (received.json > granted).then(|| {
        format!(
            "for requests with format {}, the API server responded {} times in this format and {} \
             times in JSON",
            requested.name(),
            granted,
            received.json
        )
    })
}
