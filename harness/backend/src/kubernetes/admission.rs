//! Installs the webhook or policy that validates writes, and waits until it is active.
//!
//! The API server loads admission configuration after a short delay. Until then, it accepts
//! writes without validation.

use std::net::SocketAddr;
use std::path::PathBuf;

use k8s_openapi::api::admissionregistration::v1::{
    ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding, ValidatingWebhookConfiguration,
};
use kab_apps::webhook::{BUDGET_PATH, VALIDATION_PATH};
use kab_evidence::clock::Mono;
use kab_evidence::id::{OP_ANNOTATION, OpId};
use kab_evidence::jsonl;
use kab_evidence::span::Span;
use kube::Client;
use kube::api::{Api, PostParams};
use serde_json::json;

use super::objects::policy::{self, PROBE_ANNOTATION, PROBE_MESSAGE};
use super::objects::{cluster_name, webhook};
use crate::deploy::{
    DeployError, DeploySpec, POLL_INTERVAL, TIMEOUT, apply, poll_until, retry_until_ok,
};
use crate::entity::Todo;

/// Registers the instance's webhook, in its own configuration or in the shared one.
pub(super) async fn register_webhook(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
    address: SocketAddr,
    authority: &str,
) -> Result<(), DeployError> {
    let (namespace, defects) = (&spec.namespace, &spec.defects);
    let client_config = |path| webhook::at_url(&format!("https://{address}{path}"), authority);
    let mut hook = webhook::webhook(namespace, namespace, defects, client_config(VALIDATION_PATH));
    if let Some(seconds) = spec.limits.webhook_seconds {
        hook["timeoutSeconds"] = seconds.into();
    }
    let mut hooks = vec![hook];
    if spec.limits.write_budget.is_some() {
        hooks.extend(webhook::budget_beside(&hooks[0], namespace, &client_config(BUDGET_PATH)));
    }
    let name = webhook::configuration_name(namespace, defects);
    let configurations: Api<ValidatingWebhookConfiguration> = Api::all(client.clone());
    apply(&configurations, manager, &name, &webhook::configuration(&name, &hooks)).await
}

/// Applies the instance's ValidatingAdmissionPolicy and its binding.
pub(super) async fn apply_policy(
    spec: &DeploySpec,
    client: &Client,
    manager: &str,
) -> Result<(), DeployError> {
    let (namespace, defects) = (&spec.namespace, &spec.defects);
    let name = cluster_name(namespace);
    let policies: Api<ValidatingAdmissionPolicy> = Api::all(client.clone());
    let bindings: Api<ValidatingAdmissionPolicyBinding> = Api::all(client.clone());
    apply(&policies, manager, &name, &policy::policy(namespace, defects)).await?;
    apply(&bindings, manager, &name, &policy::binding(namespace, namespace, defects)).await
}

/// Part of the API server's error message while a quota has no status.
pub(super) const QUOTA_NOT_READY: &str = "status unknown";

/// Returns a valid Todo for dry runs.
pub(super) fn probe() -> Todo {
    let mut probe = Todo::default();
    probe.metadata.name = Some("kab-probe".to_owned());
    probe.spec = json!({ "message": "probe", "when": "2030-01-01T00:00:00Z" });
    probe
}

fn annotated(key: &str, value: String) -> Todo {
    let mut probe = probe();
    probe.metadata.annotations = Some([(key.to_owned(), value)].into());
    probe
}

/// Waits until the API server calls the webhook: sends dry-run creates with unique operation IDs
/// until one appears in the webhook's spans. `listening` is its address, if it runs beside kab.
pub(crate) async fn await_webhook_active(
    spec: &DeploySpec,
    client: &Client,
    listening: Option<SocketAddr>,
) -> Result<(), DeployError> {
    let todos: Api<Todo> = Api::namespaced(client.clone(), &spec.namespace);
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let nonce = Mono::now().nanos();
    // Go writes "connect: " before errors such as "no route to host". Waiting does not help then.
    let is_final = |message: &str| {
        message.contains("connect: ")
            && listening.is_some_and(|address| message.contains(&format!("https://{address}/")))
    };
    let mut rejection = None;
    let probing = async {
        for sequence in 0.. {
            let op = OpId::new(nonce, sequence);
            let probe = annotated(OP_ANNOTATION, op.to_string());
            match todos.create(&dry_run, &probe).await {
                Err(kube::Error::Api(status)) if is_final(&status.message) => {
                    return Err(DeployError::WebhookUnreachable(status.message));
                }
                // Creates fail until the quota has a status, and until the nodes have routes to
                // the webhook and the gateway.
                Err(kube::Error::Api(status))
                    if status.message.contains(QUOTA_NOT_READY) || status.code == 500 =>
                {
                    rejection = Some(status.message);
                    tokio::time::sleep(POLL_INTERVAL * 10).await;
                    continue;
                }
                created => created.map_err(DeployError::api("creating a Todo in a dry run"))?,
            };
            rejection = None;
            // The webhook writes its span shortly after it responds.
            tokio::time::sleep(POLL_INTERVAL).await;
            let mut seen = false;
            for spans in webhook_spans(spec) {
                jsonl::for_each(&spans, |span: Span| {
                    let probes = |op: OpId| (0..=sequence).any(|n| op == OpId::new(nonce, n));
                    seen |= matches!(span, Span::Webhook { op: Some(op), .. } if probes(op));
                })?;
            }
            if seen {
                break;
            }
        }
        Ok(())
    };
    if let Ok(probed) = tokio::time::timeout(TIMEOUT, probing).await {
        return probed;
    }
    Err(match rejection {
        Some(message) if message.contains("failed calling webhook") => {
            DeployError::WebhookUnreachable(message)
        }
        Some(message) => {
            DeployError::Timeout { what: format!("a Todo can be created ({message})") }
        }
        // With `failurePolicy: Ignore`, the API server hides the error.
        None => {
            let at = listening.map(|address| format!(" at {address}")).unwrap_or_default();
            DeployError::WebhookUnreachable(format!(
                "no call arrived{at} within {} s",
                TIMEOUT.as_secs()
            ))
        }
    })
}

/// Returns the span files of the instance's webhook processes.
fn webhook_spans(spec: &DeploySpec) -> Vec<PathBuf> {
    let prefix = format!("{}webhook-", spec.prefix);
    let files = std::fs::read_dir(&spec.spans_dir).into_iter().flatten().flatten();
    let matching = files.filter(|file| file.file_name().to_string_lossy().starts_with(&prefix));
    matching.map(|file| file.path()).collect()
}

/// Waits until the policy rejects an invalid dry-run create and accepts a valid one.
pub(crate) async fn await_policy_active(
    spec: &DeploySpec,
    client: &Client,
) -> Result<(), DeployError> {
    let todos: Api<Todo> = Api::namespaced(client.clone(), &spec.namespace);
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let forbidden = annotated(PROBE_ANNOTATION, "true".to_owned());
    poll_until(format!("the policy of {} is active", spec.namespace), async || {
        let created = todos.create(&dry_run, &forbidden).await;
        matches!(created, Err(kube::Error::Api(status)) if status.message.contains(PROBE_MESSAGE))
    })
    .await?;
    // This also waits for the quota's first status.
    retry_until_ok("a Todo that breaks no rule can be created".to_owned(), async || {
        todos.create(&dry_run, &probe()).await
    })
    .await
}
