//! Builds and sends the informer's Kubernetes Events, which `kubectl describe` shows for a Todo.

use k8s_openapi::api::core::v1::{Event, EventSource, ObjectReference};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use k8s_openapi::jiff::Timestamp;
use kab_evidence::clock;
use kab_evidence::error::with_causes;
use kab_evidence::span::Change;
use kube::api::{Api, PostParams};
use tokio::sync::mpsc;

use super::EVENT_SOURCE;
use crate::entity::{API_VERSION, KIND, Todo};

/// Sends Events one by one in the background, like client-go's recorder. Rejected Events are lost.
pub(super) async fn record_all(mut recorded: mpsc::UnboundedReceiver<Event>, events: Api<Event>) {
    while let Some(event) = recorded.recv().await {
        if let Err(e) = events.create(&PostParams::default(), &event).await {
            tracing::warn!(cause = with_causes(&e), "cannot record the Event");
        }
    }
}

/// Builds the Event that the naive informer records for each change.
pub(super) fn changed(todo: &Todo, change: Change) -> Event {
    let action = match change {
        Change::Listed => "add",
        Change::Applied if todo.metadata.generation.is_none_or(|first| first == 1) => "add",
        Change::Applied => "update",
        Change::Deleted => "delete",
    };
    let message = format!("Todo CRD {} has been {action}", todo.name());
    event(todo, "Normal", "Todo CRD changed", message)
}

/// Builds the warning Event for a dead letter.
pub(super) fn undelivered(todo: &Todo, attempts: u32, cause: &str) -> Event {
    let revision = todo.revision();
    let message = format!(
        "revision {revision} was not delivered after {attempts} attempts; last error: \
                 {cause}"
    );
    event(todo, "Warning", "DeliveryFailed", message)
}

fn event(todo: &Todo, kind: &str, reason: &str, message: String) -> Event {
    let now = clock::wall().as_nanosecond();
    let time = Timestamp::from_nanosecond(now).ok().map(Time);
    Event {
        metadata: ObjectMeta {
            name: Some(format!("{}.{now:x}", todo.name())),
            namespace: todo.metadata.namespace.clone(),
            ..ObjectMeta::default()
        },
        involved_object: ObjectReference {
            api_version: Some(API_VERSION.to_owned()),
            kind: Some(KIND.to_owned()),
            name: todo.metadata.name.clone(),
            namespace: todo.metadata.namespace.clone(),
            uid: todo.metadata.uid.clone(),
            resource_version: todo.metadata.resource_version.clone(),
            ..ObjectReference::default()
        },
        type_: Some(kind.to_owned()),
        reason: Some(reason.to_owned()),
        message: Some(message),
        source: Some(EventSource { component: Some(EVENT_SOURCE.to_owned()), host: None }),
        count: Some(1),
        first_timestamp: time.clone(),
        last_timestamp: time,
        ..Event::default()
    }
}
