//! Records changes that could not be delivered in the Todo's status, where `kubectl` shows them.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, PoisonError};

use k8s_openapi::api::core::v1::Event;
use kab_evidence::clock;
use kab_evidence::error::with_causes;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::notify::Notifier;
use super::recorder::undelivered;
use super::reflector::ReceivedChange;
use crate::entity::{API_VERSION, KIND, Todo};
use crate::store::ChangeKind;

const MAX_CAUSE_CHARS: usize = 1024;

/// Writes and clears the dead letters of one subscriber.
pub(super) struct DeadLetters {
    notifier: Arc<Notifier>,
    recorder: mpsc::UnboundedSender<Event>,
    /// UIDs of the Todos for which this process wrote a dead letter.
    marked: Mutex<HashSet<String>>,
}

impl DeadLetters {
    pub(super) fn new(notifier: &Arc<Notifier>, recorder: mpsc::UnboundedSender<Event>) -> Self {
        Self { notifier: Arc::clone(notifier), recorder, marked: Mutex::default() }
    }

    /// Each subscriber has its own field manager, so it changes only its own dead letters.
    fn manager(&self) -> String {
        format!("kab-informer-{}", self.notifier.config.subscriber)
    }

    /// Records in the log, an Event and the status that the delivery of `seen` failed for good.
    pub(super) async fn dead_letter(&self, seen: &ReceivedChange, attempts: u32, cause: &str) {
        let (todo, kind) = (&seen.delta.todo, seen.delta.kind);
        let cause: String = cause.chars().take(MAX_CAUSE_CHARS).collect();
        tracing::error!(
            name = todo.name(),
            uid = todo.uid(),
            revision = todo.revision(),
            ?kind,
            cause,
            "the subscriber cannot be notified; the notification is now a dead letter"
        );
        let _ = self.recorder.send(undelivered(todo, attempts, &cause));
        if kind == ChangeKind::Deleted {
            // A deleted Todo has no status to write.
            return;
        }
        let subscriber = self.notifier.config.subscriber;
        let now = clock::wall().to_string();
        let message = format!("revision {} failed {attempts} times: {cause}", todo.revision());
        let status = json!({
            "conditions": [self.condition("False", "DeliveryFailed", &message)],
            "deadLetters": [{
                "subscriber": subscriber, "change": kind, "revision": todo.revision(),
                "attempts": attempts, "cause": cause, "at": now,
            }],
        });
        if self.write(todo, status).await {
            self.with_marked(|marked| {
                marked.insert(todo.uid().to_owned());
            });
        }
    }

    /// Removes the Todo's dead letter, if any, after a later change was delivered.
    pub(super) async fn clear(&self, seen: &ReceivedChange) {
        let todo = &seen.delta.todo;
        let mut ours = self.is_marked(todo);
        self.with_marked(|marked| ours |= marked.remove(todo.uid()));
        if ours && seen.delta.kind != ChangeKind::Deleted {
            let message = format!("revision {} is delivered", todo.revision());
            let condition = self.condition("True", "Delivered", &message);
            self.write(todo, json!({ "conditions": [condition], "deadLetters": [] })).await;
        }
    }

    /// Builds the status condition that shows whether this subscriber is up to date.
    fn condition(&self, status: &str, reason: &str, message: &str) -> Value {
        json!({
            "type": format!("Subscriber{}Told", self.notifier.config.subscriber),
            "status": status, "reason": reason, "message": message,
            "lastTransitionTime": clock::wall().to_string(),
        })
    }

    fn with_marked(&self, update: impl FnOnce(&mut HashSet<String>)) {
        update(&mut self.marked.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Returns true if the status has a dead letter of this subscriber, perhaps from an earlier
    /// process.
    fn is_marked(&self, todo: &Todo) -> bool {
        let letters = todo.status.as_ref().and_then(|status| status.get("deadLetters")?.as_array());
        letters.is_some_and(|letters| {
            letters.iter().any(|letter| letter["subscriber"] == self.notifier.config.subscriber)
        })
    }

    /// Applies this subscriber's part of the status. Returns true on success.
    async fn write(&self, todo: &Todo, mut status: Value) -> bool {
        status["of"] = observed_version(todo);
        let object = json!({
            "apiVersion": API_VERSION, "kind": KIND,
            // The UID protects a newer Todo with the same name.
            "metadata": { "name": todo.name(), "uid": todo.uid() },
            "status": status,
        });
        let params = PatchParams::apply(&self.manager()).force();
        let written =
            self.notifier.todos.patch_status(todo.name(), &params, &Patch::Apply(&object)).await;
        match written {
            Ok(_) => true,
            Err(e) => {
                let name = todo.name();
                tracing::error!(name, cause = with_causes(&e), "cannot write the status");
                false
            }
        }
    }
}

/// Builds `status.of`, which names the version of `todo` that the status describes. A status write
/// changes the resourceVersion, and readers must not mistake that for a change of the Todo.
fn observed_version(todo: &Todo) -> Value {
    let (generation, op) = (todo.metadata.generation, todo.op());
    let known = todo.status.as_ref().and_then(|status| status.get("of"));
    let same = |of: &&Value| of["generation"] == json!(generation) && of["op"] == json!(op);
    match known.filter(same) {
        Some(of) => of.clone(),
        None => {
            let mut of = json!({ "generation": generation, "revision": todo.revision() });
            if let Some(op) = op {
                of["op"] = json!(op);
            }
            of
        }
    }
}
