//! Records the operator's actions as Kubernetes Events on the instance.

use k8s_openapi::api::core::v1::ObjectReference;
use kube::runtime::events::{Event, EventType};
use kube::{Resource, ResourceExt};

use super::context::Context;
use super::pass::{ChangeKind, Failure, Pass, cause};
use super::resource::K8sAsBackend;

/// Records the changes and failures of a pass. An Event that cannot be written is only logged.
pub(super) async fn record_pass(backend: &K8sAsBackend, pass: &Pass<'_>) {
    let all = |kind: ChangeKind| pass.changes.iter().filter(move |change| change.kind == kind);
    for (kind, reason, action, verb) in [
        (ChangeKind::Created, "Created", "Create", "created"),
        (ChangeKind::Changed, "Changed", "Change", "changed"),
    ] {
        // The recorder merges similar Events and keeps only the first note. Naming the first
        // object keeps the Events apart.
        let Some(first) = all(kind).next() else { continue };
        let titles = all(kind).map(|change| change.title.as_str()).collect::<Vec<_>>().join(", ");
        let (note, object) = (format!("{verb} {titles}"), Some(first.object.clone()));
        publish(pass.context, backend, reason, action, note, object).await;
    }
    for change in &pass.changes {
        // The actions differ, or the recorder would merge a repair with a recreation.
        let (action, description) = match change.kind {
            ChangeKind::Repaired => {
                ("Repair", "was changed by another client; the operator restored it")
            }
            ChangeKind::Recreated => {
                ("Recreate", "was deleted by another client; the operator created it again")
            }
            ChangeKind::Created | ChangeKind::Changed => continue,
        };
        let note = format!("{} {description}", change.title);
        let object = Some(change.object.clone());
        publish(pass.context, backend, "DriftRepaired", action, note, object).await;
    }
    for failure in &pass.failures {
        failed(pass.context, backend, failure).await;
    }
}

/// Records that all replicas run the new version.
pub(super) async fn upgraded(context: &Context, backend: &K8sAsBackend, from: &str) {
    let note = format!("upgraded from {from} to {}", backend.spec.product_version);
    publish(context, backend, "Upgraded", "Upgrade", note, None).await;
}

async fn failed(context: &Context, backend: &K8sAsBackend, failure: &Failure) {
    // The related object keeps this Event apart from those of other failures.
    let reference = ObjectReference { name: Some(failure.object.clone()), ..Default::default() };
    let note = failure.to_string();
    send(context, backend, EventType::Warning, "Failed", failure.action, note, Some(reference))
        .await;
}

async fn publish(
    context: &Context,
    backend: &K8sAsBackend,
    reason: &str,
    action: &str,
    note: String,
    object: Option<ObjectReference>,
) {
    send(context, backend, EventType::Normal, reason, action, note, object).await;
}

async fn send(
    context: &Context,
    backend: &K8sAsBackend,
    type_: EventType,
    reason: &str,
    action: &str,
    note: String,
    secondary: Option<ObjectReference>,
) {
    // The API server rejects notes longer than 1 kB.
    let note = note.chars().take(900).collect();
    let event = Event {
        type_,
        reason: reason.to_owned(),
        note: Some(note),
        action: action.to_owned(),
        secondary,
    };
    // The recorder merges Events with the same reason and objects. The resource version keeps
    // those of different passes apart.
    let mut reference = backend.object_ref(&());
    reference.resource_version = backend.resource_version();
    if let Err(error) = context.recorder.publish(&event, &reference).await {
        tracing::warn!(reason, cause = cause(&error), "cannot record the Event");
    }
}
