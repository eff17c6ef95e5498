//! Imitates the Deployment controller: scales and rolls one Deployment's pods, and writes its
//! status.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, select_all};
use k8s_openapi::api::apps::v1::Deployment;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kube::ResourceExt;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::pod::Pod;
use super::{Shared, StandInError, locked};
use crate::controller::ADDRESS_ANNOTATION;
use crate::controller::hash::hash;

/// Bounds of the backoff after a pod fails to start.
const MIN_BACKOFF: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(10);

/// When to take the next step.
enum Next {
    Immediately,
    /// After a change, or at the given time if that is earlier.
    Wait(Option<Mono>),
}

struct Workload {
    shared: Arc<Shared>,
    api: Api<Deployment>,
    name: String,
    pods: Vec<Pod>,
    /// Consecutive failed pod starts.
    failures: u32,
    /// The end of the current backoff.
    not_before: Mono,
    /// The Deployment's UID and the status that was last written.
    written: Option<Value>,
}

/// Runs a Deployment until it is deleted.
pub(super) async fn run(
    shared: Arc<Shared>,
    (namespace, name): (String, String),
    mut desired: watch::Receiver<Option<Arc<Deployment>>>,
) {
    let api = Api::namespaced(shared.client.clone(), &namespace);
    let mut workload = Workload {
        shared,
        api,
        name,
        pods: Vec::new(),
        failures: 0,
        not_before: Mono::now(),
        written: None,
    };
    loop {
        let deployment = desired.borrow_and_update().clone();
        let Some(deployment) = deployment else { break };
        // Report an exited container before replacing it, as a kubelet does.
        workload.write_status(&deployment).await;
        let next = workload.step(&deployment).await;
        workload.write_status(&deployment).await;
        let wake = match next {
            Next::Immediately => {
                // A closed channel means that the Deployment was deleted.
                if desired.has_changed().is_err() {
                    break;
                }
                continue;
            }
            Next::Wait(wake) => wake,
        };
        tokio::select! {
            changed = desired.changed() => if changed.is_err() { break },
            () = workload.await_exit() => {}
            () = sleep_until(wake) => {}
        }
    }
    let Workload { pods, shared, name, .. } = workload;
    join_all(pods.into_iter().map(|pod| pod.stop(&shared))).await;
    locked(&shared.problems).remove(&name);
}

async fn sleep_until(wake: Option<Mono>) {
    match wake {
        Some(wake) => tokio::time::sleep(wake.since(Mono::now())).await,
        None => std::future::pending().await,
    }
}

impl Workload {
    /// Starts, stops or restarts a pod. New pods start before old ones stop, one at a time, as with
    /// `maxUnavailable: 0`.
    async fn step(&mut self, deployment: &Deployment) -> Next {
        let Some(spec) = &deployment.spec else { return Next::Wait(None) };
        let template = serde_json::to_value(&spec.template).unwrap_or_default();
        let template = hash(&template);
        let replicas = usize::try_from(spec.replicas.unwrap_or(1)).unwrap_or(0);
        let new = self.pods.iter().filter(|pod| pod.template == template).count();
        if new < replicas {
            return self.add(deployment, template).await;
        }
        let old = self.pods.iter().position(|pod| pod.template != template);
        let surplus = old.or_else(|| (new > replicas).then(|| self.pods.len() - 1));
        if let Some(index) = surplus {
            self.pods.remove(index).stop(&self.shared).await;
            return Next::Immediately;
        }
        self.restart(deployment).await
    }

    async fn add(&mut self, deployment: &Deployment, template: String) -> Next {
        if Mono::now() < self.not_before {
            return Next::Wait(Some(self.not_before));
        }
        match Pod::start(&self.shared, deployment, template).await {
            Ok(pod) => {
                self.pods.push(pod);
                self.succeeded();
                Next::Immediately
            }
            Err(error) => Next::Wait(Some(self.failed(&error))),
        }
    }

    async fn restart(&mut self, deployment: &Deployment) -> Next {
        let due = |pods: &[Pod]| pods.iter().filter_map(Pod::due).min();
        let Some(first) = due(&self.pods) else { return Next::Wait(None) };
        if first > Mono::now() {
            return Next::Wait(Some(first));
        }
        // Report the pod as unready, however fast it restarts.
        self.write_status(deployment).await;
        let shared = Arc::clone(&self.shared);
        for pod in self.pods.iter_mut().filter(|pod| !pod.is_ready()) {
            if let Err(error) = pod.restart(&shared).await {
                let trouble = format!("Deployment {}: {}", self.name, with_causes(&error));
                tracing::warn!(trouble, "cannot restart a container");
                locked(&shared.problems).insert(self.name.clone(), trouble);
            }
        }
        Next::Immediately
    }

    fn succeeded(&mut self) {
        self.failures = 0;
        locked(&self.shared.problems).remove(&self.name);
    }

    /// Records the error and returns the time of the next attempt.
    fn failed(&mut self, error: &StandInError) -> Mono {
        let wait = MIN_BACKOFF.saturating_mul(1 << self.failures.min(16)).min(MAX_BACKOFF);
        self.failures += 1;
        self.not_before = Mono::now().plus(wait);
        let trouble = format!("Deployment {}: {}", self.name, with_causes(&error));
        tracing::warn!(trouble, "cannot start a pod");
        locked(&self.shared.problems).insert(self.name.clone(), trouble);
        self.not_before
    }

    async fn await_exit(&self) {
        let exits: Vec<_> = self.pods.iter().map(|pod| Box::pin(pod.await_exit())).collect();
        if exits.is_empty() {
            std::future::pending::<()>().await;
        }
        select_all(exits).await;
    }

    /// Writes the status and the address annotation if they have changed.
    async fn write_status(&mut self, deployment: &Deployment) {
        let template = deployment.spec.as_ref().map(|spec| &spec.template);
        let template = hash(&serde_json::to_value(template).unwrap_or_default());
        let ready = self.pods.iter().filter(|pod| pod.is_ready()).count();
        let updated = self.pods.iter().filter(|pod| pod.template == template).count();
        let desired = deployment.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
        let status = json!({
            "observedGeneration": deployment.metadata.generation,
            "replicas": self.pods.len(),
            "updatedReplicas": updated,
            "readyReplicas": ready,
            "availableReplicas": ready,
            "unavailableReplicas":
                usize::try_from(desired).unwrap_or(0).saturating_sub(ready),
        });
        let current = json!([deployment.uid(), status]);
        if self.written.as_ref() != Some(&current) {
            let patch = Patch::Merge(json!({ "status": status }));
            let patched = self.api.patch_status(&self.name, &PatchParams::default(), &patch).await;
            self.written = patched.map(|_| current).map_err(|e| self.log_write_error(&e)).ok();
        }
        if ready > 0
            && let Some(address) = self.address(deployment)
            && deployment.annotations().get(ADDRESS_ANNOTATION) != Some(&address)
        {
            let patch = json!({ "metadata": { "annotations": { ADDRESS_ANNOTATION: address } } });
            let patch = Patch::Merge(patch);
            let patched = self.api.patch(&self.name, &PatchParams::default(), &patch).await;
            let _ = patched.map_err(|e| self.log_write_error(&e));
        }
    }

    fn log_write_error(&self, error: &kube::Error) {
        tracing::warn!(%error, name = self.name, "cannot write the status of the Deployment");
    }

    /// Returns the local address of the Deployment's first container port.
    fn address(&self, deployment: &Deployment) -> Option<String> {
        let spec = deployment.spec.as_ref()?.template.spec.as_ref()?;
        let mut ports = spec.containers.iter().flat_map(|one| one.ports.iter().flatten());
        let port = u16::try_from(ports.next()?.container_port).ok()?;
        let namespace = deployment.namespace().unwrap_or_default();
        let address = self.shared.address(&namespace, &self.name, port);
        address.ok().map(|address| address.to_string())
    }
}
