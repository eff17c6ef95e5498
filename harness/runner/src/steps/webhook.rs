//! `webhook`: starts and registers an admission or conversion webhook that works, or that fails in
//! a chosen way, such as an expired certificate.

use std::time::Duration;

use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_backend::app::Readiness;
use kab_backend::app::hook::{HookConfig, Responds};
use kab_backend::deploy::DeployError;
use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::results::StepResults;
use kab_lab::certificate::for_hosts;
use kab_lab::process::ChildSpec;
use kab_scenario::model::{Webhook, WebhookBehaviour};
use kube::Client;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use super::StepError;
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;

/// An address that refuses connections.
const CLOSED_PORT: &str = "https://127.0.0.1:1";

/// How long the API server may take to call a new webhook.
const TIMEOUT: Duration = Duration::from_secs(20);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A write that takes this long has waited for the webhook.
const NOTICEABLE: Duration = Duration::from_millis(500);

pub async fn run(
    name: &str,
    step: &Webhook,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<StepResults, StepError> {
    let client = connect(cluster.admin()?).await?;
    let (url, authority) = start(name, step.behaves, cluster, recorder).await?;
    if let Some(name) = &step.converts {
        convert(&client, name, &url, &authority).await?;
    }
    if step.fail.is_empty() && step.ignore.is_empty() {
        return Ok(StepResults::default());
    }
    let webhooks = [("Fail", &step.fail), ("Ignore", &step.ignore)];
    let webhooks = webhooks.into_iter().filter(|(_, namespaces)| !namespaces.is_empty());
    let webhooks = webhooks.map(|(policy, namespaces)| {
        json!({
            "name": format!("{}.{}.kab.dev", policy.to_lowercase(), name.to_lowercase()),
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "failurePolicy": policy,
            "timeoutSeconds": step.timeout.duration().as_secs().max(1),
            "clientConfig": { "url": url, "caBundle": ByteString(authority.clone().into_bytes()) },
            "namespaceSelector": { "matchExpressions": [
                { "key": "kubernetes.io/metadata.name", "operator": "In", "values": namespaces },
            ] },
            // The selector alone would not spare nodes and other cluster-scoped objects.
            "rules": [{
                "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"],
                "scope": "Namespaced",
            }, {
                "apiGroups": [""], "apiVersions": ["*"], "operations": ["*"],
                "resources": ["namespaces", "namespaces/*"],
            }],
        })
    });
    let registration: Result<ValidatingWebhookConfiguration, _> = serde_json::from_value(json!({
        "metadata": { "name": format!("{}.kab.dev", name.to_lowercase()) },
        "webhooks": webhooks.collect::<Vec<Value>>(),
    }));
    let registration = registration.map_err(|error| StepError::Condition(with_causes(&error)))?;
    let all: Api<ValidatingWebhookConfiguration> = Api::all(client.clone());
    let made = all.create(&PostParams::default(), &registration).await;
    made.map_err(StepError::api("registering the webhook"))?;
    if let (Some(namespace), true) = (step.fail.first(), step.behaves != WebhookBehaviour::Allows) {
        await_called(&client, namespace).await?;
    }
    Ok(StepResults::default())
}

/// Registers the webhook for conversions of the CRD `name`.
async fn convert(client: &Client, name: &str, url: &str, authority: &str) -> Result<(), StepError> {
    let patch = json!({ "spec": { "conversion": { "strategy": "Webhook", "webhook": {
        "conversionReviewVersions": ["v1"],
        "clientConfig": { "url": url, "caBundle": ByteString(authority.as_bytes().to_vec()) },
    } } } });
    let all: Api<CustomResourceDefinition> = Api::all(client.clone());
    let changed = all.patch(name, &PatchParams::default(), &Patch::Merge(patch)).await;
    changed.map_err(StepError::api("registering the conversion webhook"))?;
    Ok(())
}

/// Starts the webhook. Returns its URL, and the CA certificate to register for it.
async fn start(
    name: &str,
    behaves: WebhookBehaviour,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<(String, String), StepError> {
    let host = cluster.host()?;
    let made = |expired: bool| {
        let last_day = expired.then(|| jiff::civil::date(2020, 1, 1));
        let made = for_hosts(name, vec![host.to_string()], last_day);
        made.map_err(|error| StepError::System(DeployError::from(error)))
    };
    let responds = match behaves {
        WebhookBehaviour::Refused => return Ok((CLOSED_PORT.to_owned(), made(false)?.authority)),
        WebhookBehaviour::Silent => Responds::Never,
        WebhookBehaviour::Slow => Responds::Late,
        WebhookBehaviour::Garbage => Responds::Garbage,
        WebhookBehaviour::Allows | WebhookBehaviour::Expired | WebhookBehaviour::Untrusted => {
            Responds::Allows
        }
    };
    let own = made(behaves == WebhookBehaviour::Expired)?;
    let authority = match behaves {
        WebhookBehaviour::Untrusted => made(false)?.authority,
        _ => own.authority,
    };
    let config = HookConfig { responds, host, certificate: own.certificate, key: own.key };
    let file = tempfile::NamedTempFile::new().and_then(|file| {
        serde_json::to_writer(&file, &config)?;
        Ok(file)
    });
    let file = file.map_err(|source| StepError::Config { path: std::env::temp_dir(), source })?;
    let log = recorder.folder.log_path(name);
    let child = ChildSpec::new(name, cluster.program, log)
        .args(["app", "hook", "--config"])
        .args([file.path()])
        .lines()
        .unannounced();
    let child = cluster.supervisor.spawn(child).map_err(|error| StepError::System(error.into()))?;
    let mut lines = child.take_lines();
    while let Some(line) = match &mut lines {
        Some(lines) => lines.recv().await,
        None => None,
    } {
        let ready = serde_json::from_str::<Readiness>(&line).ok();
        if let Some(address) = ready.and_then(|ready| ready.ready.address) {
            return Ok((format!("https://{address}"), authority));
        }
    }
    let ended = child.ended().await;
    Err(StepError::Condition(format!(
        "the webhook exited before it was ready ({ended}): {}",
        ended.log_tail.join(" | ")
    )))
}

/// Waits until the webhook makes writes in `namespace` fail or slow.
async fn await_called(client: &Client, namespace: &str) -> Result<(), StepError> {
    let all: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
    let mut object = ConfigMap::default();
    object.metadata.generate_name = Some("kab-".to_owned());
    let dry = PostParams { dry_run: true, ..PostParams::default() };
    let began = Mono::now();
    loop {
        let sent = Mono::now();
        let made = all.create(&dry, &object).await;
        if made.is_err() || Mono::now().since(sent) >= NOTICEABLE {
            return Ok(());
        }
        if Mono::now().since(began) >= TIMEOUT {
            return Err(StepError::Timeout("the API server calls the webhook".to_owned()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
