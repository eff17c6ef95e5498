//! The life of one matrix cell: start, deploy, run the steps, collect, stop. See [`lifecycle`].
//!
//! The phases are boxed futures. Otherwise they compile into one huge function, which is slow.
//!
//! The record also lists the system's limitations (`differences`): what it cannot do, such as
//! transactions.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use kab_backend::defect::Defects;
use kab_backend::system::differences;
use kab_cluster::client::connect;
use kab_evidence::credentials::registered;
use kab_evidence::error::with_causes;
use kab_evidence::event::EventKind;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::record::{CellRecord, RunState, TracingRecord};
use kab_lab::process::Supervisor;
use kab_lab::progress::Progress;
use kab_lab::state::LabDir;
use kab_scenario::plan;
use serde::Serialize;

use super::{credentials, preflight};
use crate::cluster::Cluster;
use crate::cluster::{connection, exits, memory, restart};
use crate::environment::{self, CellContext};
use crate::error::CellError;
use crate::metrics::Metrics;
use crate::metrics::otlp::Receiver;
use crate::operator;
use crate::recorder::{CellRecorder, Recorder};
use crate::steps::Steps;
use crate::system::operator_process;
use crate::system::{NAMESPACE, System};
use crate::worker_pods::WorkerPods;
use crate::workload::Workload;

/// Runs one cell. However it ends, none of its processes remain. Its objects in a cluster that
/// outlives the run are left to [`crate::Request::cleanup`].
pub async fn run(cx: &CellContext<'_>, planned: &plan::Cell) -> Result<RunState, CellError> {
    let CellContext { recorder, progress, .. } = *cx;
    environment::shared::release_unless_fit(cx, planned);
    // The cell before this one may have used the same cluster.
    if let Some(text) = cx.request.clean_up(progress).await {
        recorder.event(EventKind::Warning { text });
    }
    let variant = planned.system;
    let defects = Defects::switched(variant, &planned.spec.defects);
    recorder.update(|record| {
        record.cells.push(CellRecord {
            id: planned.id.clone(),
            part: cx.part,
            system: planned.system.to_string(),
            axes: planned.axes.clone(),
            defects: defects.names(),
            differences: names(&differences(variant, &defects)),
            tolerated_exits: planned
                .spec
                .tolerated_exits
                .iter()
                .map(|kind| kind.name().to_owned())
                .collect(),
            memory_limit: planned.spec.cluster.memory.map(|memory| memory.limit.get()),
            ..CellRecord::default()
        });
    })?;
    let supervisor = Supervisor::new()?;
    let mut deaths = supervisor.deaths();
    let supervised = async {
        // Removed on drop, after the processes that use it have stopped.
        let dir = cx.request.labs.create(None)?;
        let state = lifecycle(cx, planned, &supervisor, &dir).boxed_local().await;
        cx.request.cleanup.defer(dir);
        state
    };
    let state = tokio::select! {
        biased;
        () = exits::report(&mut deaths, recorder, progress) => Ok(unreachable_end()),
        state = supervised => state,
    };
    exits::report_pending(&mut deaths, recorder, progress);
    // From here on, every exit is expected.
    supervisor.stop_all(Duration::ZERO).await;
    remove_credentials(planned, recorder, progress);
    state
}

fn remove_credentials(planned: &plan::Cell, recorder: &Recorder, progress: &dyn Progress) {
    let folder = recorder.folder().cell(&planned.id);
    if let Err(error) = credentials::remove_from(&folder, &registered()) {
        let text = format!(
            "cannot remove the credentials from the files in {}: {error}; do not share them",
            folder.path().display()
        );
        progress.alert(&format!("warning: {text}"));
        recorder.event(EventKind::Warning { text });
    }
}

async fn lifecycle(
    cx: &CellContext<'_>,
    planned: &plan::Cell,
    supervisor: &Supervisor,
    dir: &LabDir,
) -> Result<RunState, CellError> {
    let CellContext { request, nonce, recorder: run, stop, progress, .. } = *cx;
    let (spec, folder) = (&planned.spec, run.folder().cell(&planned.id));
    let (tolerated, work_dir) = (&spec.tolerated_exits, dir.path().join("apps"));

    // 1. Start the cluster.
    let start = environment::start(cx, planned, supervisor, dir, &folder).boxed_local();
    let Some(started) = stop.interrupt(start).await else { return Ok(RunState::Interrupted) };
    let (mut cluster, receiver) = started?;

    // 2. Deploy the system, and start measuring.
    if cluster.kind().is_some() {
        progress.status("checking the cluster's network, and starting the system's pods");
    }
    let deploy = System::deploy(planned, &mut cluster, &folder, &work_dir, None).boxed_local();
    let Some(system) = stop.interrupt(deploy).await.transpose()? else {
        return Ok(RunState::Interrupted);
    };
    run.event(EventKind::Ready { what: planned.system.to_string() });
    let gateway = system.read().await.gateway().map(|gateway| format!(": gateway {gateway}"));
    progress.status(&format!("system {} ready{}", planned.system, gateway.unwrap_or_default()));
    let mut workload = Workload::new(request.plan.seed, nonce, &spec.steps);
    if let Some(wanted) = &spec.cluster.worker_pods {
        let pods = WorkerPods::start(wanted, connect(cluster.admin()?).await?, NAMESPACE, progress);
        let Some(pods) = stop.interrupt(pods.boxed_local()).await else {
            return Ok(RunState::Interrupted);
        };
        workload.pods = Some(Arc::new(pods?));
    }
    let oplog = Arc::new(JsonlWriter::append_to(&folder.ops_path())?);
    let recorder = CellRecorder { run, progress, folder, oplog };
    if !cluster.children().is_empty()
        && let Some(warning) = environment::loopback::warning()
    {
        recorder.warn(warning.to_owned());
    }
    planned.inactive_quotas().into_iter().for_each(|warning| recorder.warn(warning));
    if let Some(warning) = environment::size::too_few_cores(spec, kab_lab::cores()) {
        recorder.warn(warning);
    }
    cluster.track_processes();
    let metrics = Metrics::start(&cluster, &recorder).boxed_local().await?;

    // 3. Start the user's operator, and check that the scenario's entity works.
    let mut certificates = Vec::new();
    let prepare = async {
        cluster.limit_disks(spec.cluster.disk_limit).map_err(|error| error.to_string())?;
        if let Some(tested) = &spec.operator {
            let started =
                operator::start(tested, spec, &cluster, &system, &recorder, &work_dir).await;
            certificates = started
                .map_err(|error| format!("cannot start the operator: {}", with_causes(&error)))?;
        }
        let checked = preflight::check(spec, &cluster, &system, &workload, &recorder).await;
        checked.map_err(|error| with_causes(&error))
    };
    let prepared = stop.interrupt(prepare.boxed_local()).await;

    // 4. Run the steps, while restarting the processes that may crash.
    let steps = Steps::new(planned, &cluster, &system, &workload, &recorder, stop);
    let state = if let Some(Err(reason)) = prepared {
        recorder.warn(reason.clone());
        Ok(RunState::Failed { reason })
    } else {
        let all = steps.run_all(&spec.steps, &metrics).boxed_local();
        let limit = spec.cluster.memory;
        tokio::select! {
            state = connection::monitored(&cluster, all).boxed_local() => state,
            () = operator_process::keep_running(&cluster, &system, &recorder) => Ok(unreachable_end()),
            () = restart::keep_running(&cluster, &recorder, tolerated), if limit.is_none() => Ok(unreachable_end()),
            () = memory::enforce(&cluster, &recorder, limit).boxed_local() => Ok(unreachable_end()),
            reason = memory::await_shortage(&cluster).boxed_local() => {
                recorder.warn(reason.clone());
                Ok(RunState::Failed { reason })
            }
        }
    };
    progress.status("collecting the evidence and cleaning up");
    steps.revert_faults().boxed_local().await;

    // 5. Collect the evidence, which each component writes when it stops. Watchers go first: the
    // end of what they watch would look like a fault.
    let (pressure, series) = metrics.stop().await;
    let mut lost = workload.subscriptions.stop_watchers().boxed_local().await;
    if let Some(pods) = &workload.pods {
        lost.extend(pods.fetch_logs().boxed_local().await.err().map(|error| with_causes(&error)));
    }
    // The watchers have stopped, so this is the last reference.
    let worker_pods =
        workload.pods.take().and_then(Arc::into_inner).map(WorkerPods::stop).unwrap_or_default();
    lost.extend(system.stop(&mut cluster, tolerated).boxed_local().await);
    drop(certificates);
    lost.extend(workload.subscriptions.stop_subscribers().await);
    let tracing =
        collect_spans(receiver, &cluster, &recorder, nonce, &mut lost).boxed_local().await;
    // All load generators have ended, so this is the last reference.
    let oplog = Arc::into_inner(recorder.oplog).map_or(Ok(0), JsonlWriter::finish);
    let errors = [oplog.as_ref().err(), series.as_ref().err()];
    lost.extend(errors.into_iter().flatten().map(|error| with_causes(error)));
    let evidence = recorder.folder.inventory();

    // 6. Stop the cluster, and complete the record.
    cluster.stop().boxed_local().await;
    // After a connection fault the cell stays unfinished, so that it gets no verdicts.
    let state = state?;
    let saved = run.update_cell(|cell| {
        cell.pressure = Some(pressure);
        cell.lost = lost;
        cell.worker_pods = worker_pods;
        cell.tracing = tracing;
        cell.evidence = evidence.as_ref().ok().cloned();
    });
    // Report the earliest error.
    oplog?;
    series?;
    saved?;
    evidence?;
    Ok(state)
}

/// Fetches the remaining spans from the API server and the nodes. Errors are added to `lost`.
async fn collect_spans(
    receiver: Option<Receiver>,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
    nonce: u64,
    lost: &mut Vec<String>,
) -> Option<TracingRecord> {
    if let Some(kind) = cluster.kind() {
        lost.extend(
            kind.collect(&recorder.folder.spans_dir(), &recorder.folder.watch_dir())
                .err()
                .map(|error| with_causes(&error)),
        );
    }
    let (record, written) = receiver?.finish(cluster.admin().ok()?, nonce).await;
    lost.extend(written.err().map(|error| with_causes(&error)));
    if !record.complete {
        let text = "the API server's last spans did not arrive, so the trace coverage is too low";
        recorder.event(EventKind::Warning { text: text.into() });
    }
    Some(record)
}

/// The state after a supervision loop has ended, which should never happen.
fn unreachable_end() -> RunState {
    RunState::Failed {
        reason:
            "internal error: the thread that supervises child processes exited; please report it"
                .into(),
    }
}

/// Returns the serialized names of a list of enum values.
fn names(of: &impl Serialize) -> Vec<String> {
    let listed = serde_json::to_value(of).and_then(serde_json::from_value);
    listed.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use kab_backend::defect::Defect;
    use kab_backend::system::System;

    use super::*;

    #[test]
    fn limitations_are_recorded_by_name() {
        let of = |system| names(&differences(system, &Defects::of(system)));
        assert!(of(System::Naive).contains(&"oneRefusal".to_owned()));
        assert!(!of(System::Naive).contains(&"noPrecondition".to_owned()));
        assert!(of(System::Hardened).contains(&"smallEntities".to_owned()));
        assert_eq!(of(System::Conventional), Vec::<String>::new());
        // Switching a defect off removes its limitation.
        let mended = Defects::all().with(Defect::UnboundedList, false);
        assert!(!names(&differences(System::Naive, &mended)).contains(&"noPage".to_owned()));
    }
}
