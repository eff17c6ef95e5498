//! Checks a scenario with its own entity before the steps begin: the API server must accept its
//! objects, and the operator under test must reconcile one. Otherwise the steps would measure only
//! a mistake in the setup.

use std::time::Duration;

use futures::future::join_all;
use kab_backend::pods::describe_unready;
use kab_cluster::client::connect;
use kab_evidence::oplog::OpKind;
use kab_lab::process::{Child, TAIL_LINES, log_tail};
use kab_scenario::model::{Operator, Payload, Resource, Spec, Verb};

use super::first_object::Objects;
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::steps::StepError;
use crate::steps::audit::denied_permissions;
use crate::steps::disturb::DisturbError;
use crate::steps::test_object::{TestObject, TestObjectError};
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// Before a `disturb` step, kab deletes the first object by force after this time.
const DELETE_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs the checks. Does nothing unless the scenario has its own entity.
pub async fn check(
    spec: &Spec,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<(), TestObjectError> {
    if system.entity.is_none() {
        return Ok(());
    }
    let checked = check_objects(spec, cluster, system, workload, recorder).await;
    let Some(operator) = &spec.operator else { return checked };
    let process = locked(&system.operator).as_ref().map(|operator| operator.child.clone());
    match (&checked, process.as_ref()) {
        (Err(TestObjectError::NotReconciled { .. }), process) => {
            recorder.progress.alert(&diagnose(operator, process, cluster).await);
            let names = locked(&system.operator).as_ref().map(|own| own.own_namespace.clone());
            if let Some(name) = names.iter().flatten().next() {
                recorder.warn(format!(
                    "kab's objects are not in the namespace of the operator's Deployment; if the operator serves \
                     only that one, add `--set 'operator.env.{name}={{namespace}}'`"
                ));
            }
        }
        // The report of the exit has the end of the log.
        (Err(TestObjectError::Exited), Some(process))
            if expects_a_pod(&log_tail(process.log(), TAIL_LINES)) =>
        {
            recorder.warn(
                "the operator looks for the credentials of a pod; pass it kab's kubeconfig in \
                 `operator.command`, for example with `--kubeconfig={kubeconfig}`"
                    .to_owned(),
            );
        }
        _ => {}
    }
    if let Some(step) = unobserved_updates(spec) {
        recorder.warn(format!(
            "step {step:?} updates objects, and the old status can already meet the condition; add \
             `object.status.observedGeneration == object.metadata.generation` to the condition"
        ));
    }
    let Err(failure @ (TestObjectError::NotReconciled { .. } | TestObjectError::Exited)) = &checked
    else {
        return checked;
    };
    match denied_permissions(cluster, system).await {
        Some(permissions) => {
            Err(TestObjectError::Denied { failure: failure.to_string(), permissions })
        }
        None => checked,
    }
}

async fn check_objects(
    spec: &Spec,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<(), TestObjectError> {
    let written = spec.steps.iter().filter(|step| step.is_for(kab_scenario::model::System::Bare));
    let mut first = None;
    for (step, payload) in written.filter_map(|step| Some((&step.name, payload(&step.verb)?))) {
        let object = TestObject::new("kab-preflight", step, payload, system, workload).await?;
        object.await_accepted().await?;
        first.get_or_insert(object);
    }
    let (Some(object), Some(operator)) = (first, &spec.operator) else { return Ok(()) };
    let is_disturbed = spec.steps.iter().any(|step| matches!(step.verb, Verb::Disturb(_)));
    let admin =
        connect(cluster.admin().map_err(StepError::from)?).await.map_err(StepError::from)?;
    // On a user's cluster, kab lists no other objects.
    let before = match is_disturbed || cluster.local().is_some() {
        true => Some(Objects::list(&admin).await?),
        false => None,
    };
    let without_nodes = before.as_ref().filter(|_| cluster.local().is_some());
    let creation = object.create(operator.condition(), operator.timeout());
    // Other steps do not mark children as ready, so they would only time out later.
    let is_only_disturbed = spec.steps.iter().all(|step| matches!(step.verb, Verb::Disturb(_)));
    let created = match without_nodes.filter(|_| is_only_disturbed) {
        Some(before) => tokio::select! {
            created = creation => created,
            Err(error) = before.act_as_controllers(&admin) => Err(error.into()),
        },
        None => creation.await,
    };
    if let (Err(TestObjectError::NotReconciled { .. }), Some(before)) = (&created, without_nodes) {
        let waiting = Objects::list(&admin).await?.since(before).waiting(&admin).await?;
        if !waiting.is_empty() {
            recorder.warn(format!(
                "`local` has no nodes, so these cannot become ready: {}; if the operator waits for that, use \
                 `--provider kind`, or set `operator.reconciled` to a condition that is true without it",
                waiting.join(", ")
            ));
        }
    }
    object.delete().await?;
    created?;
    // A finalizer that stays is a finding for the steps.
    let Some(before) = before.filter(|_| is_disturbed) else {
        if !object.await_deleted(operator.timeout()).await? {
            recorder.warn(TestObjectError::NotDeleted.to_string());
        }
        return Ok(());
    };
    object.await_deleted(operator.timeout().min(DELETE_TIMEOUT)).await?;
    let left = Objects::list(&admin).await?.since(&before);
    left.delete(&admin).await?;
    let names = left.iter().filter(|one| !one.has_owner).map(ToString::to_string);
    let names = Vec::from_iter(names).join(", ");
    if !names.is_empty() {
        recorder.notice(&format!("kab deleted what was left of the first object: {names}"));
        // The operator creates again what it needs for itself. A `disturb` step restarts it anyway.
        let starts_disturbed = matches!(spec.steps[0].verb, Verb::Disturb(_));
        if let Some(operator) = locked(&system.operator).as_mut().filter(|_| !starts_disturbed) {
            operator
                .restart(cluster)
                .map_err(|error| StepError::from(DisturbError::from(error)))?;
        }
    }
    Ok(())
}

/// Returns a step whose updates a claim evaluates by a condition that reads only the status.
fn unobserved_updates(spec: &Spec) -> Option<&str> {
    let condition = spec.operator.as_ref()?.condition();
    if ["object.metadata", "object.spec"].iter().any(|field| condition.contains(field)) {
        return None;
    }
    spec.steps.iter().find_map(|step| {
        let Verb::Load(load) = &step.verb else { return None };
        let updates = [OpKind::Update, OpKind::Patch]
            .iter()
            .any(|kind| load.traffic.mix.get(kind).is_some_and(|weight| *weight > 0));
        let delivery = format!("{}.delivery.", step.name);
        let is_claimed = spec.claims.iter().any(|claim| claim.confirmed.contains(&delivery));
        (updates && is_claimed && load.traffic.resource == Resource::Entity)
            .then_some(step.name.as_str())
    })
}

/// Whether `log` has the message with which a Go or Python client fails outside a pod.
fn expects_a_pod(log: &[String]) -> bool {
    let messages = ["KUBERNETES_SERVICE_HOST", "Service host/port is not set"];
    log.iter().any(|line| messages.iter().any(|message| line.contains(message)))
}

/// Returns the end of the operator's log, or the state of its pods.
async fn diagnose(own: &Operator, process: Option<&Child>, cluster: &Cluster<'_>) -> String {
    if let Some(process) = process {
        let lines = log_tail(process.log(), TAIL_LINES).join("\n           ");
        return format!(
            "the end of the operator's log {}:\n           {lines}",
            process.log().display()
        );
    }
    let Ok(admin) = cluster.admin() else { return String::new() };
    let Ok(client) = connect(admin).await else { return String::new() };
    let pods = own.manifests.iter().filter(|manifest| manifest.kind == "Deployment");
    let namespaces = pods.filter_map(|manifest| manifest.metadata.rest.get("namespace")?.as_str());
    let states = namespaces.map(|namespace| describe_unready(&client, namespace));
    format!("operator: {}", join_all(states).await.join("; "))
}

/// Returns the payload of the entities that `verb` creates, if it creates any.
fn payload(verb: &Verb) -> Option<&Payload> {
    match verb {
        Verb::Seed(seed) if seed.resource == Resource::Entity => Some(&seed.payload),
        Verb::Disturb(disturb) => Some(&disturb.payload),
        Verb::Load(load) => {
            let traffic = &load.traffic;
            let creates = traffic.mix.get(&OpKind::Create).is_some_and(|weight| *weight > 0);
            (creates && traffic.resource == Resource::Entity).then_some(&traffic.payload)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_pod_is_recognized_in_the_log() {
        let go = "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be defined";
        assert!(expects_a_pod(&["starting".to_owned(), go.to_owned()]));
        assert!(!expects_a_pod(&["address already in use".to_owned()]));
    }

    #[test]
    fn claims_about_updates_need_a_condition_that_sees_them() {
        let is_unobserved = |sets: &[&str]| {
            let sets: Vec<_> = sets.iter().map(|set| (*set).to_owned()).collect();
            let loaded = kab_scenario::load("operator-outage", &sets).unwrap();
            unobserved_updates(&loaded.scenario.spec).is_some()
        };
        let (mix, keys) = ("steps.write.load.mix={update: 1}", "steps.write.load.keys={of: fill}");
        let current = "operator.reconciled=object.status.turn == object.metadata.generation";
        assert!(is_unobserved(&[mix, keys]));
        assert!(!is_unobserved(&[]) && !is_unobserved(&[mix, keys, current]));
    }
}
