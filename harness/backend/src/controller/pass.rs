//! Applies desired objects, and records whether each was created, updated or repaired.
//!
//! An annotation holds the hash of the last applied state. If an apply changes an object whose
//! hash is current, another client has modified it.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::ObjectReference;
use kab_evidence::error::with_causes;
use kube::Resource;
use kube::api::{DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};

use super::context::Context;
use super::hash::hash;
use super::kinds;
use super::names::MANAGED_BY;
use super::objects::{Desired, InstancePlan};
use super::resource::{GROUP, K8sAsBackend};
use crate::defect::Defect;
use crate::deploy::stuck_deletion;

/// Attempts to apply an object that keeps changing concurrently. After that, a later pass retries.
const MAX_ATTEMPTS: u32 = 8;

/// Why an object had to be written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Created,
    /// The desired state changed.
    Changed,
    /// Another client had changed it.
    Repaired,
    /// Another client had deleted it.
    Recreated,
}

/// A write to one object, to be reported as an Event.
#[derive(Debug)]
pub(super) struct Change {
    pub(super) kind: ChangeKind,
    /// The object as `Kind name`.
    pub(super) title: String,
    pub(super) object: ObjectReference,
}

/// A failed operation on one object.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{action} {object} failed: {cause}")]
pub(super) struct Failure {
    /// What failed, such as `applying`.
    pub(super) action: &'static str,
    /// Usually `Kind name`.
    pub(super) object: String,
    pub(super) cause: String,
}

impl Failure {
    /// Returns a `map_err` adapter that names the failed action and its object.
    pub(super) fn of(
        action: &'static str,
        object: impl Into<String>,
    ) -> impl FnOnce(kube::Error) -> Self {
        let object = object.into();
        move |error| Self { action, object, cause: cause(&error) }
    }
}

/// Why one attempt to apply an object failed.
#[derive(Debug)]
enum ApplyError {
    /// The object changed after it was read.
    Conflict(kube::Error),
    Failed(Failure),
}

impl From<Failure> for ApplyError {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// Returns the API server's message, or else the error with its causes.
pub(super) fn cause(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) => format!("{} ({})", status.message, status.code),
        other => with_causes(other),
    }
}

/// One reconciliation of one instance, with its results so far.
pub(super) struct Pass<'a> {
    pub(super) context: &'a Context,
    /// Builds the instance's desired objects.
    pub(super) plan: InstancePlan<'a>,
    /// The objects that existed after the previous pass, as `Kind name`.
    known: BTreeSet<&'a str>,
    /// The objects that exist now, in creation order.
    pub(super) present: Vec<String>,
    pub(super) changes: Vec<Change>,
    pub(super) failures: Vec<Failure>,
}

impl<'a> Pass<'a> {
    pub(super) fn new(
        context: &'a Context,
        backend: &'a K8sAsBackend,
        plan: InstancePlan<'a>,
    ) -> Self {
        let objects = backend.status.iter().flat_map(|status| &status.objects);
        Self {
            context,
            plan,
            known: objects.map(String::as_str).collect(),
            present: Vec::new(),
            changes: Vec::new(),
            failures: Vec::new(),
        }
    }

    /// Applies one object. On failure, records it and returns `None`, so that the pass can
    /// continue.
    pub(super) async fn put(&mut self, desired: &Desired) -> Option<DynamicObject> {
        self.put_regenerated(desired, false).await
    }

    /// Like [`Self::put`]. `tampered` means that the content was regenerated because another client
    /// modified it, so the write counts as a repair.
    pub(super) async fn put_regenerated(
        &mut self,
        desired: &Desired,
        tampered: bool,
    ) -> Option<DynamicObject> {
        match self.apply(desired, tampered).await {
            Ok((object, kind)) => {
                if let Some(kind) = kind {
                    self.context.count_write();
                    let object = reference(desired, &object);
                    self.changes.push(Change { kind, title: desired.title(), object });
                }
                self.present.push(desired.title());
                Some(object)
            }
            Err(failure) => {
                self.failures.push(failure);
                // Keep the object listed. Otherwise the next pass would treat it as new, and would
                // not report that another client deleted it.
                if self.known.contains(desired.title().as_str()) {
                    self.present.push(desired.title());
                }
                None
            }
        }
    }

    /// Returns the object's current state, or `None` if it cannot be read.
    pub(super) async fn live(&self, desired: &Desired) -> Option<DynamicObject> {
        self.read(desired).await.ok().flatten()
    }

    /// Reads and applies the object. Starts over on a conflict, because the change is classified
    /// by comparison with the state that was read.
    async fn apply(
        &self,
        desired: &Desired,
        tampered: bool,
    ) -> Result<(DynamicObject, Option<ChangeKind>), Failure> {
        let mut attempts_left = MAX_ATTEMPTS;
        loop {
            attempts_left -= 1;
            let before = self.read(desired).await?;
            match self.attempt(desired, before, tampered).await {
                Ok(applied) => return Ok(applied),
                Err(ApplyError::Conflict(_)) if attempts_left > 0 => {}
                Err(ApplyError::Conflict(error)) => {
                    return Err(Failure::of("applying", desired.title())(error));
                }
                Err(ApplyError::Failed(failure)) => return Err(failure),
            }
        }
    }

    async fn read(&self, desired: &Desired) -> Result<Option<DynamicObject>, Failure> {
        let api = desired.kind.api(&self.context.client, &self.plan.names.namespace);
        let found = api.get_opt(&desired.name).await;
        found.map_err(Failure::of("reading", desired.title()))
    }

    async fn attempt(
        &self,
        desired: &Desired,
        before: Option<DynamicObject>,
        tampered: bool,
    ) -> Result<(DynamicObject, Option<ChangeKind>), ApplyError> {
        let (title, names) = (desired.title(), &self.plan.names);
        let api = desired.kind.api(&self.context.client, &names.namespace);
        if before.as_ref().is_some_and(|object| object.metadata.deletion_timestamp.is_some()) {
            if desired.kind == &kinds::DEFINITION {
                let retried = stuck_deletion::retry(&self.context.client, &desired.name).await;
                retried.map_err(Failure::of("deleting", &title))?;
            }
            let cause = "the object is still being deleted; the operator creates it again \
                         afterwards"
                .to_owned();
            return Err(Failure { action: "applying", object: title, cause }.into());
        }
        let mut desired = desired.clone();
        if let Some(before) = &before
            && self.plan.has(Defect::MakeOnceOperator)
        {
            // With this defect, only the replica count of an existing object is updated.
            if desired.kind != &kinds::DEPLOYMENT {
                return Ok((before.clone(), None));
            }
            desired.body["spec"]["template"] = before.data["spec"]["template"].clone();
        }
        let (manager, hash_key) = if desired.shared && desired.kind == &kinds::WEBHOOK {
            (names.manager(), format!("{GROUP}/applied-{}", hash(&json!(names.manager()))))
        } else {
            (MANAGED_BY.to_owned(), format!("{GROUP}/applied"))
        };
        let hash = hash(&json!([desired.body, desired.labels]));
        let mut object = self.plan.object(&desired, &json!({ hash_key.as_str(): hash }));
        if let Some(before) = &before {
            object["metadata"]["uid"] = json!(before.metadata.uid);
            object["metadata"]["resourceVersion"] = json!(before.metadata.resource_version);
        }
        let params = PatchParams::apply(&manager).force();
        let after = match api.patch(&desired.name, &params, &Patch::Apply(&object)).await {
            Err(kube::Error::Api(status)) if status.code == 409 => {
                return Err(ApplyError::Conflict(kube::Error::Api(status)));
            }
            after => after.map_err(Failure::of("applying", &title))?,
        };
        let known = self.known.contains(title.as_str());
        let hash_is_current = before.as_ref().map(|before| {
            before.metadata.annotations.as_ref().and_then(|all| all.get(&hash_key)) == Some(&hash)
        });
        let kind = match hash_is_current {
            None if known => Some(ChangeKind::Recreated),
            None => Some(ChangeKind::Created),
            Some(_) if before.as_ref().map(content) == Some(content(&after)) => None,
            Some(true) => Some(ChangeKind::Repaired),
            Some(false) if tampered => Some(ChangeKind::Repaired),
            Some(false) if known && lacks_annotation(before.as_ref(), &hash_key) => {
                Some(ChangeKind::Repaired)
            }
            Some(false) => Some(ChangeKind::Changed),
        };
        Ok((after, kind))
    }
}

/// Returns true if the hash annotation was removed.
fn lacks_annotation(object: Option<&DynamicObject>, hash_key: &str) -> bool {
    let annotations = object.and_then(|object| object.metadata.annotations.as_ref());
    annotations.is_none_or(|all| !all.contains_key(hash_key))
}

/// Returns the object without its status and the API server's bookkeeping fields.
pub(super) fn content(object: &DynamicObject) -> Value {
    let mut value = serde_json::to_value(object).unwrap_or_default();
    if let Some(object) = value.as_object_mut() {
        object.remove("status");
    }
    if let Some(metadata) = value["metadata"].as_object_mut() {
        for key in ["managedFields", "resourceVersion", "generation"] {
            metadata.remove(key);
        }
    }
    value
}

fn reference(desired: &Desired, object: &DynamicObject) -> ObjectReference {
    object.object_ref(&desired.kind.resource())
}

#[cfg(test)]
mod with_servers;
