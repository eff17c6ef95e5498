//! Runs the steps of a scenario, with one module per verb.
//!
//! [`Steps::run_verb`] passes each verb only the parts of the cell that it uses. Parallel steps
//! share these parts, and hold no lock while they measure.
//!
//! A verb is the type of a step, such as `load` or `fault`.

mod access;
pub(crate) mod apply;
pub mod audit;
mod boundary;
mod changed_fields;
mod check;
mod contend;
mod copy;
mod deletes;
pub(crate) mod disturb;
mod etcd;
mod fault;
mod history;
mod load;
mod request;
mod scan_files;
mod search;
mod seed;
mod servers;
mod sql;
mod subscribe;
mod target;
mod tenants;
pub(crate) mod test_object;
mod transfer;
mod wait;
mod webhook;

use std::cell::{Cell, RefCell};
use std::time::Duration;

use futures::TryFutureExt;
use futures::future::{LocalBoxFuture, try_join_all};
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::jsonl::{Health, JsonlError};
use kab_evidence::record::RunState;
use kab_evidence::results::StepResults;
use kab_scenario::cost::Cost;
use kab_scenario::model::{Start, Step, Verb};
use kab_scenario::plan;
use kab_scenario::renamed::recorded;

use self::fault::Injector;
use crate::cluster::{Cluster, outages};
use crate::metrics::Metrics;
use crate::recorder::CellRecorder;
use crate::recorder::RecorderError;
use crate::stop::Stop;
use crate::system::System;
use crate::workload::Workload;

/// How often to check that the operation log is still being written.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Each verb is boxed. Otherwise all verbs compile into one function, which takes minutes.
type StepFuture<'a> = LocalBoxFuture<'a, Result<StepResults, StepError>>;

/// Runs the steps of one cell.
pub struct Steps<'a> {
    planned: &'a plan::Cell,
    cluster: &'a Cluster<'a>,
    system: &'a System,
    workload: &'a Workload,
    recorder: &'a CellRecorder<'a>,
    stop: &'a Stop,
    injector: Injector<'a>,
    /// How many steps of the current group have not ended, without those that only accompany the others.
    unfinished: Cell<usize>,
}

impl<'a> Steps<'a> {
    pub fn new(
        planned: &'a plan::Cell,
        cluster: &'a Cluster<'a>,
        system: &'a System,
        workload: &'a Workload,
        recorder: &'a CellRecorder<'a>,
        stop: &'a Stop,
    ) -> Self {
        let injector = Injector::new(cluster, system, recorder);
        Self {
            planned,
            cluster,
            system,
            workload,
            recorder,
            stop,
            injector,
            unfinished: Cell::new(0),
        }
    }

    /// Runs `steps` until one fails or a stop is requested. A failure cancels parallel steps.
    pub async fn run_all(&self, steps: &[Step], metrics: &Metrics) -> RunState {
        for group in Step::groups(steps) {
            if self.stop.requested() {
                return RunState::Interrupted;
            }
            outages::end_if_ready(self.cluster, self.recorder).await;
            let names: Vec<_> = group.iter().map(|step| step.name.as_str()).collect();
            self.unfinished.set(group.iter().filter(|step| !accompanies(step)).count());
            let running = &RefCell::new(names);
            let after_the_group = &RefCell::new(None);
            let parallel = group.iter().map(|step| async move {
                let result = self.run_step(step, metrics).await;
                self.unfinished.set(self.unfinished.get() - usize::from(!accompanies(step)));
                // The status is repeated during a silence, so it must not name a finished step.
                let status = still_running(&mut running.borrow_mut(), &step.name);
                if let Some(status) = status.filter(|_| result.is_ok() && !self.stop.requested()) {
                    self.recorder.status(&status);
                }
                let Err(error) = result else { return Ok(()) };
                if self.workload.pods.as_ref().is_none_or(|pods| pods.check().is_ok()) {
                    return Err((step, error));
                }
                // Cancelling the parallel steps would lose what the remaining workers measure.
                after_the_group.borrow_mut().get_or_insert((step, error));
                Ok(())
            });
            if let Some((step, error)) =
                try_join_all(parallel).await.err().or(after_the_group.take())
            {
                return self.end_after_failure(&step.name, &error, metrics).await;
            }
        }
        if self.stop.requested() { RunState::Interrupted } else { RunState::Complete }
    }

    /// A step that fails while a server is down for lack of memory ends only its cell, because the kill is a result.
    async fn end_after_failure(
        &self,
        step: &str,
        error: &StepError,
        metrics: &Metrics,
    ) -> RunState {
        let reason = with_causes(error);
        self.recorder.warn(format!("step {step:?}: {reason}"));
        // On kind, this notices a kill by the kernel.
        self.cluster.track_processes();
        if !self.is_due_to_outage(step, error).await {
            return RunState::Failed { reason: format!("step {step:?}: {reason}") };
        }
        self.recorder.notice("a server was down for lack of memory during this step, so kab takes that for the cause, and skips the remaining steps");
        self.stop.interrupt(metrics.read()).await;
        match self.recorder.run.cut_short(step, &reason) {
            Ok(()) => RunState::Complete,
            Err(error) => RunState::Failed { reason: with_causes(&error) },
        }
    }

    async fn is_due_to_outage(&self, step: &str, error: &StepError) -> bool {
        let since = match error.status() {
            Some(400 | 405 | 413 | 415 | 422) => return false,
            // A server that is starting gives these responses, too.
            Some(401 | 403 | 404 | 409) => {
                outages::end_if_ready(self.cluster, self.recorder).await;
                Mono::now()
            }
            // A timeout can end later than the outage that caused it.
            _ => self.recorder.run.started(step).unwrap_or_else(Mono::now),
        };
        !error.is_independent_of_servers() && self.cluster.outages.any_since(since)
    }

    /// Reverts the node faults that the steps have left active.
    pub async fn revert_faults(self) {
        self.injector.revert_all().await;
    }

    /// Runs one step, and records its start, end and results.
    async fn run_step(&self, step: &Step, metrics: &Metrics) -> Result<(), StepError> {
        let Self { cluster, recorder, stop, .. } = *self;
        if let Start::Parallel(delay) = step.start
            && stop.interrupt(tokio::time::sleep(delay.duration())).await.is_none()
        {
            return Ok(());
        }
        let expected = Cost::of_step(step).expected.as_secs();
        // Steps of unknown duration are estimated at one second.
        let estimate = if expected > 1 { format!(", about {expected} s") } else { String::new() };
        recorder.status(&format!("running step {:?} ({}{estimate})", step.name, step.verb.name()));
        recorder.run.step_started(&step.name, recorded(step.verb.name()).into())?;
        let oplog = recorder.oplog.health();
        let results = tokio::select! {
            results = self.run_verb(step) => results?,
            error = await_write_error(&oplog) => return Err(error.into()),
        };
        if let Some(why) = results.why_unreadable() {
            recorder.warn(format!("step {:?} has no result: {why}", step.name));
        }
        oplog.check()?;
        cluster.report_pod_exits(recorder.progress);
        // Kubelets start and stop processes on their own.
        cluster.track_processes();
        cluster.limit_disks(self.planned.spec.cluster.disk_limit)?;
        recorder.run.check()?;
        // An interrupted step has neither an end nor results in the record.
        if !stop.requested() {
            recorder.run.step_ended(&step.name, results)?;
            stop.interrupt(metrics.read()).await;
        }
        Ok(())
    }

    fn run_verb<'s>(&'s self, step: &'s Step) -> StepFuture<'s> {
        let Self { cluster, system, workload, recorder, stop, .. } = *self;
        let name = step.name.as_str();
        match &step.verb {
            Verb::Seed(spec) => boxed(seed::run(name, spec, self)),
            Verb::Subscribe(spec) => boxed(subscribe::run(name, spec, self)),
            Verb::Load(spec) => {
                boxed(load::run(name, spec, cluster, system, workload, recorder, stop))
            }
            Verb::Search(spec) => {
                boxed(search::run(name, spec, cluster, system, workload, recorder, stop))
            }
            Verb::History(spec) => boxed(history::run(name, spec, self)),
            Verb::ScanFiles(spec) => boxed(scan_files::run(name, spec, cluster, recorder)),
            Verb::Access(spec) => {
                self.abortable(access::run(name, spec, cluster, system, workload, recorder))
            }
            Verb::Apply(spec) => self
                .abortable(apply::run(name, spec, cluster, system, workload, recorder).err_into()),
            Verb::Audit(spec) => {
                self.abortable(audit::run(name, spec, cluster, system, workload, recorder))
            }
            Verb::Boundary(spec) => {
                self.abortable(boundary::run(name, spec, cluster, system, workload, recorder))
            }
            Verb::Check(spec) => self.abortable(check::run(spec, system, workload, recorder)),
            Verb::Contend(spec) => self.abortable(contend::run(name, spec, self)),
            Verb::Copy(spec) => {
                self.abortable(copy::run(spec, cluster, system, workload, recorder))
            }
            Verb::Disturb(spec) => {
                self.abortable(disturb::run(name, spec, cluster, system, workload, recorder))
            }
            Verb::Etcd(spec) => {
                self.abortable(etcd::run(name, *spec, cluster, system, workload, recorder))
            }
            Verb::Request(spec) => {
                let is_alone = || self.unfinished.get() == 0;
                self.abortable(request::run(
                    name, spec, cluster, system, workload, recorder, is_alone,
                ))
            }
            Verb::Servers(spec) => self.abortable(servers::run(spec, cluster, workload)),
            Verb::Sql(spec) => self.abortable(sql::run(name, spec, system, recorder)),
            Verb::Transfer(spec) => {
                self.abortable(transfer::run(name, spec, cluster, system, workload, recorder))
            }
            Verb::Wait(spec) => {
                self.abortable(wait::run(spec, cluster, system, workload, recorder))
            }
            Verb::Webhook(spec) => self.abortable(webhook::run(name, spec, cluster, recorder)),
            Verb::Fault(spec) => {
                let all = &self.planned.spec.steps;
                let later = all
                    .iter()
                    .position(|step| step.name == *name)
                    .map_or(&[][..], |own| &all[own + 1..]);
                self.abortable(fault::run(spec, later, &self.injector, &workload.subscriptions))
            }
        }
    }

    /// Boxes a verb that needs no orderly end, and drops it when a stop is requested.
    fn abortable<'s, T: Into<StepResults> + 's>(
        &'s self,
        verb: impl Future<Output = Result<T, StepError>> + 's,
    ) -> StepFuture<'s> {
        let verb = boxed(verb);
        Box::pin(async move {
            self.stop.interrupt(verb).await.unwrap_or_else(|| Ok(StepResults::default()))
        })
    }
}

const fn accompanies(step: &Step) -> bool {
    matches!(&step.verb, Verb::Request(request) if request.while_others_run)
}

/// Removes the step that `ended` from the `running` steps of its group, and names the others.
fn still_running(running: &mut Vec<&str>, ended: &str) -> Option<String> {
    running.retain(|name| *name != ended);
    let steps = if running.len() == 1 { "step" } else { "steps" };
    let names: Vec<_> = running.iter().map(|name| format!("{name:?}")).collect();
    (!running.is_empty()).then(|| format!("waiting for {steps} {}", names.join(", ")))
}

fn boxed<'a, T: Into<StepResults> + 'a>(
    verb: impl Future<Output = Result<T, StepError>> + 'a,
) -> StepFuture<'a> {
    Box::pin(verb.map_ok(Into::into))
}

/// Waits until the operation log cannot be written: a run without evidence is useless.
async fn await_write_error(oplog: &Health) -> JsonlError {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if let Err(error) = oplog.check() {
            return error;
        }
    }
}

/// Converts a duration to the unit of step results.
fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

/// A step failed, which ends its cell.
#[derive(Debug, thiserror::Error)]
pub enum StepError {
    #[error(transparent)]
    Load(#[from] kab_load::LoadError),
    #[error(transparent)]
    Seed(#[from] kab_load::SeedError),
    #[error(transparent)]
    Bulk(#[from] seed::BulkError),
    #[error(transparent)]
    Invalid(#[from] crate::load::InvalidLoad),
    #[error(transparent)]
    Peer(#[from] kab_backend::peer::PeerError),
    #[error("cannot read the kubeconfig {} that kab wrote: {source}", path.display())]
    Kubeconfig { path: std::path::PathBuf, source: std::io::Error },
    #[error(transparent)]
    Job(#[from] crate::load::job::JobError),
    #[error(transparent)]
    Workers(#[from] crate::load::workers::WorkersError),
    #[error(transparent)]
    Pods(#[from] crate::worker_pods::PodsError),
    #[error(transparent)]
    Watchers(#[from] crate::load::watchers::WatchersError),
    #[error(transparent)]
    Search(#[from] kab_load::capacity::BadSearch),
    #[error(transparent)]
    Objective(#[from] kab_verdict::expression::BadExpression),
    #[error(transparent)]
    Subscriber(#[from] kab_load::SubscriberError),
    #[error(transparent)]
    Watch(#[from] kab_watch::WatchError),
    #[error(transparent)]
    Account(#[from] kab_cluster::client::ClientError),
    /// An HTTP request or its client could not be built.
    #[error(transparent)]
    Ask(#[from] crate::api::RequestError),
    #[error(transparent)]
    Apply(#[from] apply::ApplyError),
    #[error(transparent)]
    Fault(#[from] fault::error::FaultError),
    #[error(transparent)]
    Copy(#[from] copy::CopyError),
    #[error(transparent)]
    Disturb(#[from] disturb::DisturbError),
    #[error(transparent)]
    Lab(#[from] kab_lab::local::LabError),
    #[error(transparent)]
    Servers(#[from] kab_lab::servers::ServersError),
    #[error(transparent)]
    Kind(#[from] kab_lab::kind::KindError),
    #[error(transparent)]
    Container(#[from] kab_lab::container::ContainerError),
    #[error(transparent)]
    System(#[from] kab_backend::deploy::DeployError),
    #[error(
        "the API server did not accept {what} of step `{step}`: {why}; check the templates in `entity`"
    )]
    NotSeeded { what: &'static str, step: String, status: Option<u16>, why: String },
    #[error("cannot create the counter {name} for the writers: {message}")]
    NoCounter { name: String, message: String },
    #[error("the first requests of the history failed at {0}; check the template and the logs")]
    HistoryNotStarted(String),
    #[error("cannot create the account {code} for the transfers: {message}")]
    NoAccount { code: String, message: String },
    #[error("cannot write the client's configuration {}: {source}", path.display())]
    Config { path: std::path::PathBuf, source: std::io::Error },
    #[error("{action} failed: {source}")]
    Api { action: String, source: Box<kube::Error> },
    #[error(
        "no API server has number {0} (numbered from 0); `cluster.apiserver.replicas` sets how \
         many there are"
    )]
    NoServer(u32),
    #[error("cannot read the object {path}: {why}; correct `bodyFrom`")]
    NoBody { path: String, why: String },
    #[error(
        "the step {0} has not received the list that `itemsOf` needs; see its response in attempts.jsonl"
    )]
    NoList(String),
    #[error(
        "the object {object} has no text, number or boolean at {field}; correct `{{item:{field}}}`, or list only objects that have it"
    )]
    NoField { object: String, field: String },
    #[error(transparent)]
    DiskLimit(#[from] crate::cluster::disk_limits::DiskLimitError),
    #[error("the API server does not serve {0:?}; `kubectl api-resources` lists what it serves")]
    NotServed(String),
    #[error(
        "{0:?} is not a service account, user or group; write `namespace/name`, `user:jane` or \
         `group:developers`"
    )]
    NotAnAccount(String),
    #[error(
        "timed out waiting until {0}; check the logs of the API server and of the system under \
         test"
    )]
    Timeout(String),
    #[error("cannot search {}: {source}", path.display())]
    Unreadable { path: std::path::PathBuf, source: std::io::Error },
    #[error(transparent)]
    Process(#[from] kab_lab::process::ProcessError),
    /// A CEL condition is invalid, or another precondition of the step is not met.
    #[error("{0}")]
    Condition(String),
    #[error(
        "this cluster has no audit log that kab can read; use the provider `local` with \
         `cluster.apiserver.audit: metadata`"
    )]
    NotAudited,
    #[error("{action} for the writers in PostgreSQL failed: {message}")]
    Counters { action: &'static str, message: String },
    #[error(
        "only the system `conventional` has a database; add `systems: [conventional]` to the step"
    )]
    NoDatabase,
    #[error("cannot connect to PostgreSQL as {role}: {source}")]
    Database { role: &'static str, source: tokio_postgres::Error },
    #[error(transparent)]
    Evidence(#[from] kab_evidence::jsonl::JsonlError),
    #[error(transparent)]
    Record(#[from] RecorderError),
}

impl StepError {
    /// Returns the status with which the API server rejected the step's request.
    fn status(&self) -> Option<u16> {
        match self {
            Self::Api { source, .. } => match &**source {
                kube::Error::Api(status) => Some(status.code),
                _ => None,
            },
            Self::Apply(apply::ApplyError::Rejected { status, .. })
            | Self::NotSeeded { status, .. } => *status,
            _ => None,
        }
    }

    /// Returns true for mistakes in the scenario, and for failures of kab itself.
    const fn is_independent_of_servers(&self) -> bool {
        use apply::ApplyError::{Evidence, Foreign, NotACrd};
        matches!(
            self,
            Self::Apply(Evidence(_) | Foreign(_) | NotACrd { .. })
                | Self::Ask(_)
                | Self::Bulk(_)
                | Self::Condition(_)
                | Self::Evidence(_)
                | Self::Invalid(_)
                | Self::NoDatabase
                | Self::NoServer(_)
                | Self::NotAnAccount(_)
                | Self::NotAudited
                | Self::Objective(_)
                | Self::Pods(_)
                | Self::Record(_)
                | Self::Search(_)
        )
    }

    /// Returns a function for `map_err` that adds the failed `action` to an API error.
    pub(crate) fn api(action: &str) -> impl FnOnce(kube::Error) -> Self + use<> {
        let action = action.to_owned();
        move |source| Self::Api { action, source: Box::new(source) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_knows_each_verb() {
        for verb in Verb::NAMES {
            let stored = recorded(verb).into();
            assert!(!matches!(stored, kab_evidence::kinds::StepVerb::Unknown(_)), "{verb}");
        }
    }

    #[test]
    fn the_status_names_only_steps_that_still_run() {
        let mut running = vec!["a", "b", "c"];
        let statuses = ["b", "c", "a"].map(|ended| still_running(&mut running, ended));
        let expected =
            [Some(r#"waiting for steps "a", "c""#), Some(r#"waiting for step "a""#), None];
        assert_eq!(statuses.each_ref().map(Option::as_deref), expected);
    }
}
