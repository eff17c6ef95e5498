//! Reconciles one instance: applies its objects, prunes obsolete ones, and writes Events and
//! status.
//!
//! The stand-in runs pods as local processes, in clusters without nodes.

use std::collections::BTreeSet;
use std::sync::Arc;

use kab_evidence::error::with_causes;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use kube::runtime::controller::Action;
use kube::runtime::finalizer::{self, Event, finalizer};
use kube::{Resource, ResourceExt};
use serde_json::json;

use super::cleanup::{clean_up, prune};
use super::context::Context;
use super::names::{ADDRESS_ANNOTATION, InvalidName, Names};
use super::objects::{APP, Desired, InstancePlan, WEBHOOK};
use super::pass::{Failure, Pass, cause};
use super::resource::{GROUP, K8sAsBackend};
use super::rotation::TlsState;
use super::status::{Observed, pending_rollout, status};
use super::{Addressing, RESYNC_INTERVAL, events, kinds, quota, tls};
use crate::defect::Defect;

/// Blocks the deletion of an instance until its objects are deleted.
pub(super) const FINALIZER: &str = "k8s-as-backend.example.com/cleanup";

#[derive(Debug, thiserror::Error)]
pub(super) enum ReconcileError {
    /// Some objects could not be applied or deleted.
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Objects(Vec<Failure>),
    #[error(transparent)]
    Name(#[from] InvalidName),
    /// The finalizer could not be added or removed.
    #[error("cannot remove the finalizer yet: {0}")]
    Finalizer(String),
}

impl From<finalizer::Error<Self>> for ReconcileError {
    fn from(error: finalizer::Error<Self>) -> Self {
        match error {
            finalizer::Error::ApplyFailed(error) | finalizer::Error::CleanupFailed(error) => error,
            finalizer::Error::AddFinalizer(error) | finalizer::Error::RemoveFinalizer(error) => {
                Self::Finalizer(cause(&error))
            }
            other => Self::Finalizer(other.to_string()),
        }
    }
}

/// Applies the instance's objects, or deletes them if the instance is being deleted. Returns when
/// to reconcile again.
pub(super) async fn reconcile(
    backend: Arc<K8sAsBackend>,
    context: Arc<Context>,
) -> Result<Action, ReconcileError> {
    let uid = backend.uid().unwrap_or_default();
    let namespace = backend.namespace().unwrap_or_default();
    let api: Api<K8sAsBackend> = Api::namespaced(context.client.clone(), &namespace);
    let has_finalizer = backend.finalizers().iter().any(|finalizer| finalizer == FINALIZER);
    // With this defect, the operator sets no finalizer and cleans up nothing.
    if backend.spec.defects().has(Defect::MakeOnceOperator) && !has_finalizer {
        if backend.metadata.deletion_timestamp.is_some() {
            return Ok(Action::await_change());
        }
        let action = apply_instance(&context, &backend).await?;
        context.succeeded(&uid);
        return Ok(action);
    }
    let handled = finalizer(&api, FINALIZER, backend, async |event| match event {
        Event::Apply(backend) => apply_instance(&context, &backend).await,
        Event::Cleanup(backend) => {
            // An instance with an invalid name has no objects.
            if let Ok(names) = Names::of(&backend) {
                let cleaned = clean_up(&context, &backend, &names).await;
                cleaned.map_err(|failure| ReconcileError::Objects(vec![failure]))?;
            }
            Ok(Action::await_change())
        }
    });
    let action = handled.await?;
    context.succeeded(&uid);
    Ok(action)
}

/// Logs a failed reconciliation, and schedules the next one with backoff.
pub(super) fn retry(
    backend: Arc<K8sAsBackend>,
    error: &ReconcileError,
    context: Arc<Context>,
) -> Action {
    let wait = context.failed(&backend.uid().unwrap_or_default());
    let (namespace, name) = (backend.namespace().unwrap_or_default(), backend.name_any());
    tracing::warn!(namespace, name, %error, ?wait, "differs from the desired state");
    Action::requeue(wait)
}

async fn apply_instance(
    context: &Context,
    backend: &K8sAsBackend,
) -> Result<Action, ReconcileError> {
    let names = match Names::of(backend) {
        Ok(names) => names,
        Err(error) => {
            let (object, cause) = (backend.name_any(), with_causes(&error));
            let failures = vec![Failure { action: "naming", object, cause }];
            write_status(context, backend, Observed { failures, ..Observed::default() }).await?;
            return Ok(Action::await_change());
        }
    };
    let plan = InstancePlan::new(backend, names).with_spans(context.config.spans.as_deref());
    let mut pass = Pass::new(context, backend, plan);
    let mut requeue_after = RESYNC_INTERVAL;
    if is_oldest(context, backend) {
        let definition = pass.plan.definition();
        pass.put(&definition).await;
    }
    put_all(&mut pass, InstancePlan::prerequisites).await;
    if let Err(failure) = quota::initialize_status(context, &pass.plan).await {
        pass.failures.push(failure);
    }
    let certificates = if pass.plan.webhook() {
        let (certificates, wait) = tls::reconcile(&mut pass).await;
        requeue_after = requeue_after.min(wait);
        certificates
    } else {
        None
    };
    let deployments = put_all(&mut pass, InstancePlan::workloads).await;
    let mut observed = Observed::default();
    let address = |component: &str| {
        let name = pass.plan.names.local(component);
        let object = deployments.iter().find(|object| object.name_any() == name)?;
        object.annotations().get(ADDRESS_ANNOTATION).cloned()
    };
    let (app, server) = (address(APP), address(WEBHOOK));
    observed.address = match context.config.reach {
        Addressing::Service => Some(format!("http://{}", pass.plan.names.host(APP))),
        Addressing::Annotated => app.map(|address| format!("http://{address}")),
    };
    // The stand-in reports ready pods just before it annotates their address.
    if observed.address.is_none() && backend.spec.size > 0 {
        observed.waiting.push(no_address_message(&pass, APP));
    }
    for desired in admission_objects(&pass, certificates.as_ref(), server, &mut observed.waiting) {
        pass.put(&desired).await;
    }
    observed.waiting.extend(deployments.iter().filter_map(pending_rollout));

    let observed_generation = backend.status.as_ref().map(|status| status.observed_generation);
    let complete = pass.failures.is_empty() && observed.waiting.is_empty();
    let make_once = pass.plan.has(Defect::MakeOnceOperator);
    // Prune old objects only after their replacements are ready.
    if complete
        && !make_once
        && (observed_generation != backend.metadata.generation || !backend.is_ready())
    {
        let desired: BTreeSet<&str> = pass.present.iter().map(String::as_str).collect();
        if let Err(failure) = prune(context, &pass.plan.names, &desired).await {
            pass.failures.push(failure);
        }
    }
    events::record_pass(backend, &pass).await;
    observed.present = pass.present;
    observed.failures.clone_from(&pass.failures);
    write_status(context, backend, observed).await?;
    if pass.failures.is_empty() {
        Ok(Action::requeue(requeue_after))
    } else {
        Err(ReconcileError::Objects(pass.failures))
    }
}

/// Applies one part of the plan and returns its Deployments. If an update fails, returns the
/// existing Deployment, which keeps serving at its address.
async fn put_all<'a>(
    pass: &mut Pass<'a>,
    part: impl Fn(&InstancePlan<'a>) -> Vec<Desired>,
) -> Vec<DynamicObject> {
    let mut deployments = Vec::new();
    for desired in part(&pass.plan) {
        let object = pass.put(&desired).await;
        if desired.kind == &kinds::DEPLOYMENT {
            deployments.extend(match object {
                Some(object) => Some(object),
                None => pass.live(&desired).await,
            });
        }
    }
    deployments
}

/// Returns true for the oldest instance. Only it applies the shared CRD, because instances with
/// different schemas would overwrite each other forever.
fn is_oldest(context: &Context, backend: &K8sAsBackend) -> bool {
    let age = |backend: &K8sAsBackend| {
        (backend.creation_timestamp(), backend.namespace(), backend.name_any())
    };
    let mine = age(backend);
    let alive = context.instances.state().into_iter();
    let mut others = alive.filter(|other| other.metadata.deletion_timestamp.is_none());
    !others.any(|other| age(&other) < mine)
}

/// Returns the policy or webhook configuration, or nothing if the webhook cannot be registered yet.
fn admission_objects(
    pass: &Pass<'_>,
    certificates: Option<&TlsState>,
    server: Option<String>,
    waiting: &mut Vec<String>,
) -> Vec<Desired> {
    if !pass.plan.webhook() {
        return pass.plan.policies().into();
    }
    // The missing certificate is already recorded as a failure.
    let Some(certificates) = certificates else { return Vec::new() };
    match (pass.context.config.reach, server) {
        (Addressing::Service, _) => vec![pass.plan.registration(None, &certificates.authorities)],
        (Addressing::Annotated, Some(server)) => {
            vec![pass.plan.registration(Some(&server), &certificates.authorities)]
        }
        (Addressing::Annotated, None) => {
            waiting.push(no_address_message(pass, WEBHOOK));
            Vec::new()
        }
    }
}

fn no_address_message(pass: &Pass<'_>, component: &str) -> String {
    format!("Deployment {} has no address yet", pass.plan.names.local(component))
}

/// Writes the instance's status if it has changed.
async fn write_status(
    context: &Context,
    backend: &K8sAsBackend,
    observed: Observed,
) -> Result<(), ReconcileError> {
    let status = status(backend, observed);
    if backend.status.as_ref() == Some(&status) {
        return Ok(());
    }
    let (namespace, name) = (backend.namespace().unwrap_or_default(), backend.name_any());
    let api: Api<K8sAsBackend> = Api::namespaced(context.client.clone(), &namespace);
    let patch = json!({
        "apiVersion": K8sAsBackend::api_version(&()), "kind": K8sAsBackend::kind(&()),
        "status": status,
    });
    let params = PatchParams { field_manager: Some(GROUP.to_owned()), ..Default::default() };
    match api.patch_status(&name, &params, &Patch::Merge(&patch)).await {
        Ok(_) => {}
        // The instance had no finalizer and was just deleted.
        Err(kube::Error::Api(response)) if response.code == 404 => return Ok(()),
        Err(error) => {
            let failure = Failure::of("writing the status of", format!("K8sAsBackend {name}"));
            return Err(ReconcileError::Objects(vec![failure(error)]));
        }
    }
    let before = backend.status.as_ref().and_then(|status| status.product_version.as_ref());
    if let Some(before) = before
        && status.product_version.as_ref() != Some(before)
    {
        events::upgraded(context, backend, before).await;
    }
    Ok(())
}
