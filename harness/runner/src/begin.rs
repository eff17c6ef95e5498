//! From nothing to a system on trial in a lab of its own, through its steps,
//! and back to nothing.
//!
//! Its parts are awaited as boxes: otherwise the compiler makes one function of all of them.

use std::net::Ipv4Addr;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::FutureExt;
use futures::future::try_join_all;
use kab_backend::bare::Own;
use kab_backend::conventional::Ground;
use kab_backend::defect::Defects;
use kab_backend::deploy::{DeployError, DeploySpec, Limits};
use kab_backend::system::{Deployed, System, differences};
use kab_evidence::event::Happening;
use kab_evidence::jsonl::{Health, JsonlError, JsonlWriter};
use kab_evidence::record::{CellRecord, Pressure, RunState};
use kab_lab::keep::LabDir;
use kab_lab::process::Supervisor;
use kab_scenario::cost::Cost;
use kab_scenario::model::{DeployedBy, Entity, Outline, ProcessKind, Provider, Start, Step};
use kab_scenario::plan;
use kab_scenario::renamed::recorded;
use serde::Serialize;
use tokio::sync::RwLock;

use crate::apiserver;
use crate::cell::{Cell, into_inner};
use crate::deaths;
use crate::environment;
use crate::environment::leave::leave;
use crate::instances;
use crate::meters::Meters;
use crate::otlp::Receiver;
use crate::own_operator::{self, running::keep_running};
use crate::plane::ControlPlane;
use crate::preflight;
use crate::sampler::Pids;
use crate::setting::{BeginError, NAMESPACE, Setting};
use crate::steps;
use crate::stop::Stop;

/// How long apps may take to write out their spans and end.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// How often it is looked whether evidence still reaches the disk.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Runs one cell: how it ended.
pub async fn cell(setting: &Setting<'_>, planned: &plan::Cell) -> Result<RunState, BeginError> {
    let Setting { recorder, progress, stop, .. } = *setting;
    let variant = planned.system;
    let defects = Defects::switched(variant, &planned.spec.defects);
    recorder.update(|record| {
        record.cells.push(CellRecord {
            id: planned.id.clone(),
            part: setting.part,
            system: planned.system.to_string(),
            axes: planned.axes.clone(),
            defects: defects.names(),
            differences: names(&differences(variant, &defects)),
            may_die: planned
                .spec
                .tolerated_exits
                .iter()
                .map(|kind| kind.name().to_owned())
                .collect(),
            ..CellRecord::default()
        });
    })?;
    let supervisor = Supervisor::new()?;
    let mut deaths = supervisor.deaths();
    let ended = tokio::select! {
        biased;
        () = deaths::report(&mut deaths, recorder, progress) => Ok(unreachable_end()),
        ended = supervised(setting, planned, &supervisor, stop) => ended,
    };
    deaths::report_rest(&mut deaths, recorder, progress);
    // From here on every death is asked for.
    supervisor.stop_all(Duration::ZERO).await;
    ended
}

/// What looks after processes goes on for as long as there are any.
fn unreachable_end() -> RunState {
    RunState::Failed {
        reason:
            "internal error: the thread that supervises child processes exited; please report it"
                .into(),
    }
}

async fn supervised(
    setting: &Setting<'_>,
    planned: &plan::Cell,
    supervisor: &Supervisor,
    stop: &Stop,
) -> Result<RunState, BeginError> {
    // Dropped, and so removed, after the processes that use it were stopped.
    let dir = setting.request.labs.create(None)?;
    let ended = in_lab(setting, planned, supervisor, stop, &dir).boxed_local().await;
    // However far it came: somebody's own cluster is to be as it was.
    if let Some(kubeconfig) = dir.visits_now() {
        match leave(&kubeconfig, setting.progress).await {
            Ok(()) => dir.has_left(),
            // What was measured until then is as good as it was.
            Err(error) => {
                let text = format!(
                    "kab could not remove all its objects from the cluster: {error}; run `kab clean` to \
                     remove the rest"
                );
                setting.progress.say(&format!("warning: {text}"));
                setting.recorder.event(Happening::Warning { text });
            }
        }
    }
    ended
}

async fn in_lab(
    setting: &Setting<'_>,
    planned: &plan::Cell,
    supervisor: &Supervisor,
    stop: &Stop,
    dir: &LabDir,
) -> Result<RunState, BeginError> {
    let cell = tokio::select! {
        biased;
        () = stop.wait() => return Ok(RunState::Interrupted),
        cell = bring_up(setting, planned, supervisor, dir).boxed_local() => cell?,
    };
    let meters = Meters::start(&cell).boxed_local().await?;
    let prepared = tokio::select! {
        () = stop.wait() => Ok(()),
        prepared = prepare(planned, &cell, dir).boxed_local() => prepared,
    };
    let ended = match prepared {
        Ok(()) => tokio::select! {
            ended = go_through(planned, &cell, &meters).boxed_local() => ended,
            () = keep_running(&cell) => unreachable_end(),
            () = apiserver::keep_running(&cell, &planned.spec.tolerated_exits) => unreachable_end(),
        },
        Err(reason) => {
            cell.warn(reason.clone());
            RunState::Failed { reason }
        }
    };
    cell.wake();
    if let Err(error) = cell.revert(|_| true).await {
        cell.warn(format!("cannot revert a fault on a node: {error}"));
    }
    let (pressure, series) = meters.stop().await;
    take_down(cell, &planned.spec.tolerated_exits, pressure, series).boxed_local().await?;
    Ok(ended)
}

/// Starts the user's own operator, if the scenario has one, and checks what the steps need; why they cannot
/// begin, if they cannot.
async fn prepare(planned: &plan::Cell, cell: &Cell<'_>, dir: &LabDir) -> Result<(), String> {
    let spec = &planned.spec;
    if let Some(operator) = &spec.operator {
        let folder = dir.path().join("apps");
        let started = own_operator::start(operator, spec, cell, &folder).await;
        started.map_err(|error| format!("cannot start the operator: {error}"))?;
    }
    preflight::check(spec, cell).await.map_err(|error| error.to_string())
}

async fn bring_up<'a>(
    setting: &Setting<'a>,
    planned: &plan::Cell,
    supervisor: &'a Supervisor,
    dir: &LabDir,
) -> Result<Cell<'a>, BeginError> {
    let Setting { request, nonce, recorder, stop, progress, .. } = *setting;
    let folder = recorder.folder().cell(&planned.id);
    let variant = planned.system;
    let (mut receiver, mut plane, mut servers) = (None, None, None);
    // Where others have a cluster with nodes, the conventional system's apps run there, too.
    let in_pods = planned.spec.cluster.provider == Provider::Kind;
    // The API server's own database must run before it.
    if variant.has_apiserver() && planned.spec.cluster.datastore.is_server() {
        let below = environment::servers(setting, planned, supervisor, dir, &folder, None);
        servers = Some(below.boxed_local().await?);
    }
    if variant.has_apiserver() || in_pods {
        if planned.spec.cluster.apiserver.tracing {
            receiver = Some(Receiver::start(&folder.spans_dir()).await?);
        }
        let tracing = receiver.as_ref().map(Receiver::address);
        plane = Some(
            environment::plane(
                setting,
                planned,
                supervisor,
                dir,
                &folder,
                tracing,
                servers.as_ref(),
            )
            .boxed_local()
            .await?,
        );
    }
    let kind = plane.as_ref().and_then(ControlPlane::kind);
    if !variant.has_apiserver() {
        servers = Some(
            environment::servers(setting, planned, supervisor, dir, &folder, kind)
                .boxed_local()
                .await?,
        );
    }
    let spec = DeploySpec {
        variant,
        defects: Defects::switched(variant, &planned.spec.defects),
        limits: Limits { unique_messages: planned.spec.unique_messages, ..Limits::default() },
        // A system without a cluster does not look at it.
        kubeconfig: plane.as_ref().map(|plane| plane.kubeconfig().to_owned()).unwrap_or_default(),
        host: plane.as_ref().map_or(Ipv4Addr::LOCALHOST.into(), ControlPlane::host),
        namespace: NAMESPACE.to_owned(),
        prefix: String::new(),
        program: request.program.clone(),
        leading_args: Vec::new(),
        work_dir: dir.path().join("apps"),
        spans_dir: folder.spans_dir(),
        logs_dir: folder.logs_dir(),
    };
    let count = planned.spec.instances;
    let own = planned.spec.entity.as_ref();
    let ground = servers.as_ref().filter(|_| !variant.has_apiserver()).map(Ground::from);
    let (operator, system, others) = match (kind, planned.spec.deployed_by) {
        _ if variant == System::Bare => (None, bare(&spec, own).boxed_local().await?, Vec::new()),
        (Some(kind), _) => (
            None,
            instances::in_pods(&spec, count, kind, ground.as_ref()).boxed_local().await?,
            Vec::new(),
        ),
        (None, DeployedBy::Operator) if variant.on_kubernetes() => {
            let (operator, system) =
                instances::by_operator(&spec, count, supervisor).boxed_local().await?;
            (Some(operator), system, Vec::new())
        }
        _ => {
            let system = Deployed::deploy(&spec, ground.as_ref(), supervisor).boxed_local().await?;
            (None, system, instances::beside(&spec, count, supervisor).boxed_local().await?)
        }
    };
    recorder.event(Happening::Ready { what: planned.system.to_string() });
    let gateway = system.gateway().map(|gateway| format!(": gateway {gateway}"));
    progress.say(&format!("system {} ready{}", planned.system, gateway.unwrap_or_default()));
    let ledger = Arc::new(JsonlWriter::append_to(&folder.ops_path())?);
    let pids = Pids::default();
    pids.add("kab", std::process::id());
    let cell = Cell {
        folder,
        recorder,
        progress,
        supervisor,
        stop: stop.clone(),
        program: &request.program,
        plane,
        on_nodes: Mutex::default(),
        harmed: Mutex::default(),
        servers,
        system: RwLock::new(system),
        entity: own.map(Entity::outline),
        others: RwLock::new(others),
        pod_deaths: Mutex::new(operator.as_ref().map(|operator| operator.standin().deaths())),
        operator,
        ledger,
        pids,
        seed: request.plan.seed,
        nonce,
        next_sequence: AtomicU64::new(0),
        seeded: Mutex::default(),
        subscribers: RwLock::default(),
        observers: Mutex::default(),
        own_operator: Mutex::default(),
        watchers: RwLock::default(),
        acknowledged: Mutex::default(),
        selected: Mutex::default(),
        copies: Mutex::default(),
        receiver,
    };
    cell.note_processes();
    Ok(cell)
}

/// Puts the scenario's own entity into the apiserver, if it has one.
async fn bare(spec: &DeploySpec, entity: Option<&Entity>) -> Result<Deployed, DeployError> {
    let own = entity.map(|entity| {
        let Outline { group, version, kind, plural, namespaced, .. } = entity.outline();
        (Own { group, version, kind, plural, namespaced }, &entity.manifest)
    });
    let own = own.as_ref().map(|(own, manifest)| (own, *manifest));
    let system = kab_backend::bare::Deployed::deploy(spec, own).await?;
    Ok(Deployed::Bare(Box::new(system)))
}

/// The names in `of`, a list of what has names.
fn names(of: &impl Serialize) -> Vec<String> {
    let listed = serde_json::to_value(of).and_then(serde_json::from_value);
    listed.unwrap_or_default()
}

/// Goes through the steps, until one fails or the run is to stop.
async fn go_through(planned: &plan::Cell, cell: &Cell<'_>, meters: &Meters) -> RunState {
    for group in Step::groups(&planned.spec.steps) {
        if cell.stop.requested() {
            return RunState::Interrupted;
        }
        // One that fails ends those beside it.
        let done = try_join_all(group.iter().map(|step| async move {
            if let Start::Beside(after) = step.start {
                tokio::select! {
                    () = cell.stop.wait() => return Ok(()),
                    () = tokio::time::sleep(after.duration()) => {}
                }
            }
            let done = go(step, cell, meters).await;
            done.map_err(|error| format!("step {}: {error}", step.name))
        }));
        if let Err(reason) = done.await {
            cell.warn(reason.clone());
            return RunState::Failed { reason };
        }
    }
    if cell.stop.requested() { RunState::Interrupted } else { RunState::Complete }
}

/// Does `step`, and writes down when, and what it found.
async fn go(step: &Step, cell: &Cell<'_>, meters: &Meters) -> Result<(), steps::StepError> {
    let expected = Cost::of_step(step).expected.as_secs();
    // A second is what steps have whose duration is unknown.
    let takes = if expected > 1 { format!(", about {expected} s") } else { String::new() };
    cell.say(&format!("step {}: {}{takes}", step.name, step.verb.name()));
    cell.recorder.step_started(&step.name, recorded(step.verb.name()))?;
    let ledger = cell.ledger.health();
    let results = tokio::select! {
        results = steps::run(step, cell) => results?,
        error = failing(&ledger) => return Err(error.into()),
    };
    ledger.check()?;
    cell.tell_pod_deaths();
    // On nodes, others start and end them.
    cell.note_processes();
    cell.recorder.check()?;
    // A step that was stopped has not ended: the record says so.
    if !cell.stop.requested() {
        cell.recorder.step_ended(&step.name, results)?;
        tokio::select! {
            () = cell.stop.wait() => {}
            () = meters.read() => {}
        }
    }
    Ok(())
}

/// Waits until evidence does not reach the disk any more: a run without it is
/// not worth its time.
async fn failing(ledger: &Health) -> JsonlError {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if let Err(error) = ledger.check() {
            return error;
        }
    }
}

/// Ends the system in an order in which each can still write down what it saw,
/// and writes down who could not.
async fn take_down(
    cell: Cell<'_>,
    may_die: &[ProcessKind],
    pressure: Pressure,
    series: Result<(), JsonlError>,
) -> Result<(), BeginError> {
    let Cell {
        folder,
        recorder,
        subscribers,
        observers,
        own_operator,
        watchers,
        ledger,
        system,
        others,
        operator,
        plane,
        servers,
        receiver,
        nonce,
        ..
    } = cell;
    let mut lost = Vec::new();
    // Before anything they watch goes away, which would look like a fault.
    for (_, group) in watchers.into_inner() {
        lost.extend(group.stop().await.err().map(|error| error.to_string()));
    }
    for (name, ended) in
        instances::stop(system.into_inner(), others.into_inner(), may_die, SHUTDOWN_TIMEOUT).await
    {
        // By a signal: killed, which is told elsewhere.
        if ended.status.is_some_and(|status| status != 0) {
            lost.push(format!("{name} did not shut down cleanly ({ended}); see its log"));
        }
    }
    if let Some(operator) = operator {
        operator.stop(SHUTDOWN_TIMEOUT).await;
    }
    if let Some(operator) = into_inner(own_operator) {
        operator.child.stop(SHUTDOWN_TIMEOUT).await;
    }
    for observer in into_inner(observers) {
        observer.stop().await;
    }
    for subscriber in subscribers.into_inner() {
        lost.extend(subscriber.stop().await.err().map(|error| error.to_string()));
    }
    let mut tracing = None;
    if let (Some(receiver), Some(local)) = (receiver, plane.as_ref().and_then(ControlPlane::local))
    {
        let (record, written) = receiver.finish(local, nonce).await;
        lost.extend(written.err().map(|error| error.to_string()));
        if !record.complete {
            let text =
                "the API server's last spans did not arrive, so the trace coverage is too low";
            recorder.event(Happening::Warning { text: text.into() });
        }
        tracing = Some(record);
    }
    if let Some(kind) = plane.as_ref().and_then(ControlPlane::kind) {
        lost.extend(kind.collect(&folder.spans_dir()).err().map(|error| error.to_string()));
    }
    // Every generator has ended, and with it its share of the ledger.
    let ledger = Arc::into_inner(ledger).map_or(Ok(0), JsonlWriter::finish);
    let errors = [ledger.as_ref().err(), series.as_ref().err()];
    lost.extend(errors.into_iter().flatten().map(ToString::to_string));
    let evidence = folder.inventory();
    // The lab is thrown away with its data: there is nothing to end in order.
    // A cluster in containers goes with the lab's folder.
    if let Some(ControlPlane::Local(local)) = plane {
        local.stop_now().await;
    }
    if let Some(servers) = servers {
        servers.stop_now().await;
    }
    let kept = recorder.update_cell(|cell| {
        cell.pressure = Some(pressure);
        cell.lost = lost;
        cell.tracing = tracing;
        cell.evidence = evidence.as_ref().ok().cloned();
    });
    // What went wrong first is what is to be mended.
    ledger?;
    series?;
    kept?;
    evidence?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use kab_backend::defect::Defect;

    use super::*;

    #[test]
    fn what_is_wrong_with_a_system_and_what_it_cannot_do_are_written_by_name() {
        let of = |system| names(&differences(system, &Defects::of(system)));
        assert!(of(System::Naive).contains(&"oneRefusal".to_owned()));
        assert!(!of(System::Naive).contains(&"noPrecondition".to_owned()));
        assert!(of(System::Hardened).contains(&"smallEntities".to_owned()));
        assert_eq!(of(System::Conventional), Vec::<String>::new());
        // A defect that is mended takes its difference along.
        let mended = Defects::all().with(Defect::UnboundedList, false);
        assert!(!names(&differences(System::Naive, &mended)).contains(&"noPage".to_owned()));
    }
}
