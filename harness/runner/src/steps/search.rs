//! `search`: finds the highest rate that meets an objective.
//!
//! Each probe is a load at one rate, beginning with a warm-up. Its operation log is closed and read
//! back before the next rate is chosen, so the search decides on the same data as `kab report`.

use std::sync::Arc;

use kab_evidence::capacity::{CapacityRecord, ProbeRecord, ProbeResult};
use kab_evidence::clock::Mono;
use kab_evidence::join::Joined;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::SearchResults;
use kab_load::Schedule;
use kab_load::capacity::{
    Capacity, Probe, ProbeOutcome, Purpose, Search as RateSearch, SearchSpec,
};
use kab_scenario::model::{self, Load, Search, Steady};
use kab_scenario::unit::{Rate, Span};
use kab_verdict::measure::probe as measured;
use kab_verdict::objective::{self, Objective};

use super::load::send_from_this_process;
use super::{StepError, target, wait};
use crate::cluster::Cluster;
use crate::load::InvalidLoad;
use crate::load::job::Job;
use crate::load::workers::distribute_to_pods;
use crate::recorder::CellRecorder;
use crate::stop::Stop;
use crate::system::System;
use crate::worker_pods::WorkerPods;
use crate::workload::Workload;

pub async fn run(
    name: &str,
    step: &Search,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
    stop: &Stop,
) -> Result<SearchResults, StepError> {
    let objective = Objective::new(&step.hold, step.late_at_most.duration())?;
    let prober = Prober { name, step, objective, cluster, system, workload, recorder, stop };
    let mut search = RateSearch::new(spec(step))?;
    let mut probes = Vec::new();
    while let Some(probe) = search.next() {
        let Some(tested) = prober.run(probe, probes.len()).await? else {
            break;
        };
        search.record(outcome(&tested));
        probes.push(tested);
    }
    let capacity = search.capacity();
    recorder.notice(&format!("step {name:?}: {capacity}"));
    Ok(SearchResults { capacity: Some(record(step, &capacity, probes)) })
}

fn spec(step: &Search) -> SearchSpec {
    SearchSpec {
        from: step.rate.from.per_second(),
        up_to: step.rate.up_to.per_second(),
        resolution: step.rate.resolution,
        repeats: step.repeats,
    }
}

/// Runs the probes of one search.
struct Prober<'a> {
    name: &'a str,
    step: &'a Search,
    objective: Objective,
    cluster: &'a Cluster<'a>,
    system: &'a System,
    workload: &'a Workload,
    recorder: &'a CellRecorder<'a>,
    stop: &'a Stop,
}

impl Prober<'_> {
    /// Runs the load of a probe and evaluates it. Returns `None` if the run was stopped.
    async fn run(&self, probe: Probe, index: usize) -> Result<Option<ProbeRecord>, StepError> {
        let Self { name, step, ref objective, cluster, system, workload, recorder, stop } = *self;
        let (warm_up, measure) = (step.warm_up.duration(), step.measure.duration());
        // Each probe has its own job name, so that the names of its entities are unique.
        let duration = Span::from(warm_up.saturating_add(measure));
        let rate = Rate::of(probe.rate).unwrap_or(step.rate.from);
        let arrivals = model::Arrivals::Constant(Steady { rate, duration });
        let load = Load { arrivals, traffic: step.load.traffic() };
        let count = load.arrivals.operations();
        let job = target::job(
            &format!("{name}P{index}"),
            &load,
            count,
            cluster,
            system,
            workload,
            recorder,
        )
        .await?;
        let step_name = format!("{name}@{}#{}", probe.rate, probe.number);
        let part = format!("{name}-{index:03}{}", if workload.pods.is_some() { "-{}" } else { "" });
        let oplog = recorder.folder.ops_part_path(&part);
        let job = Job { label: Some(step_name.clone()), oplog, ..job };
        let before = Schedule::constant(probe.rate, warm_up).map_err(InvalidLoad::from)?.count();
        let scheduled = job.arrivals(0, 1)?.count().unwrap_or(0).saturating_sub(before);
        let Some(start) = self.send(&job).await?.filter(|_| !stop.requested()) else {
            return Ok(None);
        };
        let counted_from = start.plus(warm_up);
        let workers = 0..workload.pods.as_deref().map_or(1, WorkerPods::count);
        let logs: Vec<_> = workers.map(|worker| job.oplog_of(worker)).collect();
        let joined = Joined::from_oplogs(&logs)?;
        let (outcome, reason) =
            match objective.evaluate(&measured(&step_name, counted_from, scheduled, &joined)) {
                objective::ProbeOutcome::Passed => (ProbeResult::Passed, String::new()),
                objective::ProbeOutcome::Failed(reason) => (ProbeResult::Failed, reason),
                objective::ProbeOutcome::Invalid(reason) => (ProbeResult::Invalid, reason),
            };
        recorder.notice(&describe(&step_name, outcome, &reason));
        // All requests have completed, but their notifications may still be in flight.
        if let Some(settle) = &step.settle {
            stop.interrupt(wait::run(settle, cluster, system, workload, recorder))
                .await
                .transpose()?;
        }
        let purpose = match probe.purpose {
            Purpose::Climb => "climb",
            Purpose::Halve => "halve",
            Purpose::Confirm => "confirm",
            Purpose::Recheck => "recheck",
        };
        Ok(Some(ProbeRecord {
            step: step_name,
            rate: probe.rate,
            counted_from,
            scheduled,
            purpose: purpose.to_owned(),
            outcome,
            reason,
        }))
    }

    /// Sends the load of a probe, and returns when its schedule began.
    async fn send(&self, job: &Job) -> Result<Option<Mono>, StepError> {
        let Self { workload, recorder, stop, .. } = *self;
        if let Some(pods) = &workload.pods {
            let outcome = distribute_to_pods(job, pods, recorder, stop).await?;
            pods.fetch_logs().await?;
            // The search must not choose its next rate from an incomplete load.
            pods.check()?;
            let Some(outcome) = outcome else { return Ok(None) };
            workload
                .subscriptions
                .acknowledge(job.with_tenants(&job.operations(&outcome.report.acked))?);
            return Ok(Some(outcome.start));
        }
        let oplog = Arc::new(JsonlWriter::append_to(&job.oplog)?);
        let (start, summary) = send_from_this_process(job, &oplog, recorder.progress, stop).await?;
        if let Some(oplog) = Arc::into_inner(oplog) {
            oplog.finish()?;
        }
        workload.subscriptions.acknowledge(job.with_tenants(&summary.acked)?);
        Ok(Some(start))
    }
}

fn describe(step: &str, outcome: ProbeResult, reason: &str) -> String {
    match outcome {
        ProbeResult::Passed => format!("{step}: passed"),
        ProbeResult::Failed => format!("{step}: failed: {reason}"),
        ProbeResult::Invalid => format!("{step}: no valid measurement: {reason}"),
    }
}

fn outcome(tested: &ProbeRecord) -> ProbeOutcome {
    let reason = tested.reason.clone();
    match tested.outcome {
        ProbeResult::Passed => ProbeOutcome::Passed,
        ProbeResult::Failed => ProbeOutcome::Failed { reason },
        ProbeResult::Invalid => ProbeOutcome::Invalid { reason },
    }
}

fn record(step: &Search, capacity: &Capacity, probes: Vec<ProbeRecord>) -> CapacityRecord {
    CapacityRecord {
        hold: step.hold.clone(),
        late_at_most: step.late_at_most.duration(),
        probes,
        passed: capacity.passed,
        failed: capacity.failed,
        ceiling: capacity.ceiling,
        contradictions: capacity.contradictions.iter().map(|c| (c.failed, c.passed)).collect(),
        split: capacity.split.clone(),
        complete: capacity.complete,
        summary: capacity.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// `--dry-run` must predict the number of probes.
    #[test]
    fn a_plan_counts_as_many_probes_as_the_search_makes() {
        for (from, up_to, resolution, repeats) in
            [(10, 10, 0.1, 1), (10, 5000, 0.1, 3), (3, 100, 0.01, 2), (50, 800, 1.0, 5)]
        {
            let step: Search = serde_json::from_value(json!({
                "rate": {
                    "from": format!("{from}/s"), "upTo": format!("{up_to}/s"),
                    "resolution": resolution,
                },
                "hold": "ops.failed == 0",
                "repeats": repeats,
            }))
            .unwrap();
            let search = RateSearch::new(spec(&step)).unwrap();
            assert_eq!(search.planned_probes(), step.probes());
        }
    }
}
