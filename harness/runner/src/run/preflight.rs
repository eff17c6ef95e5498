//! Checks a scenario with its own entity before the steps begin: the API server must accept its
//! objects, and the operator under test must reconcile one. Otherwise the steps would measure only
//! a mistake in the setup.

use std::time::Duration;

use futures::future::join_all;
use kab_backend::client::connect;
use kab_backend::pods::describe_unready;
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::oplog::OpKind;
use kab_lab::process::{Child, TAIL_LINES, log_tail};
use kab_load::dialect::{OpInput, RequestBuffer};
use kab_scenario::condition::Condition;
use kab_scenario::model::{Operator, Payload, Resource, Spec, Verb};
use kube::Client;

use crate::api::{HttpRequest, HttpResponse, send};
use crate::cluster::Cluster;
use crate::load::job::dialect;
use crate::load::todos;
use crate::recorder::CellRecorder;
use crate::steps::StepError;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// Time limit for webhooks to become reachable, and by default for the first reconciliation.
const TIMEOUT: Duration = Duration::from_secs(60);

/// How long a request may take.
const DEADLINE: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The API server's message for a webhook with side effects.
const NO_DRY_RUN: &str = "does not support dry run";

/// The scenario's entity or operator does not work.
#[derive(Debug, thiserror::Error)]
pub enum PreflightError {
    #[error(
        "the API server rejects the objects of step `{step}`: {why}; correct `entity.template`, or the \
         size in `payload`"
    )]
    Rejected { step: String, why: String },
    #[error(
        "the operator did not reconcile a first object within {} s: `{condition}` was never true; see its log",
        at_most.as_secs()
    )]
    NotReconciled { condition: String, at_most: Duration },
    #[error("the operator exited before it reconciled a first object")]
    Exited,
    #[error(transparent)]
    Step(#[from] StepError),
}

/// Runs the checks. Does nothing unless the scenario has its own entity.
pub async fn check(
    spec: &Spec,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<(), PreflightError> {
    if system.entity.is_none() {
        return Ok(());
    }
    let client =
        connect(&system.read().await.load_account(0).await.map_err(StepError::from)?).await;
    let client = client.map_err(StepError::from)?;
    let written = spec.steps.iter().filter(|step| step.is_for(kab_scenario::model::System::Bare));
    let mut first = None;
    for (step, payload) in written.filter_map(|step| Some((&step.name, payload(&step.verb)?))) {
        let object = object(step, payload, system, workload).await?;
        accepted(step, &client, &object).await?;
        first.get_or_insert(object);
    }
    let operator = locked(&system.operator).as_ref().map(|operator| operator.child.clone());
    if let (Some(object), Some(own)) = (first, &spec.operator) {
        let condition = own.reconciled.as_deref().unwrap_or("has(object.status)");
        let at_most = own.at_most.map_or(TIMEOUT, |span| span.duration());
        let operator = operator.as_ref();
        let done = reconciled(condition, at_most, &client, &object, operator).await;
        if done.is_err() {
            recorder.status(&diagnose(own, operator, cluster).await);
        }
        done?;
    }
    Ok(())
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
        Verb::Load(load) => {
            let traffic = &load.traffic;
            let creates = traffic.mix.get(&OpKind::Create).is_some_and(|weight| *weight > 0);
            (creates && traffic.resource == Resource::Entity).then_some(&traffic.payload)
        }
        _ => None,
    }
}

/// The request that creates an object as `step` does.
async fn object(
    step: &str,
    payload: &Payload,
    system: &System,
    workload: &Workload,
) -> Result<HttpRequest, StepError> {
    let todos = todos(step, workload.seed, payload)?;
    let mut fields = Vec::new();
    todos.write_fields(0, &mut fields);
    let op = OpId::new(workload.nonce, workload.reserve_ids(1));
    let input = OpInput { op, kind: OpKind::Create, name: "kab-preflight", fields: &fields };
    let mut request = RequestBuffer::default();
    let namespace = system.namespace().await;
    dialect(Resource::Entity, system.entity.as_ref(), &namespace).compose(&input, &mut request);
    Ok(HttpRequest::new("POST", &request.path).with_body(request.content_type, request.body))
}

/// Creates `object` as a dry run with strict field validation. Retries server errors, because a
/// webhook may not be reachable yet.
async fn accepted(step: &str, client: &Client, object: &HttpRequest) -> Result<(), PreflightError> {
    let path = format!("{}?dryRun=All&fieldValidation=Strict", object.path);
    let request = HttpRequest { path, ..object.clone() };
    let until = Mono::now().plus(TIMEOUT);
    loop {
        let response = send(client, &request, DEADLINE).await.map_err(StepError::from)?;
        let refused = response.status.is_some_and(|status| (400..500).contains(&status));
        match response.status {
            Some(200..300) => return Ok(()),
            Some(400) if response.excerpt.contains(NO_DRY_RUN) => return Ok(()),
            _ if refused || Mono::now() > until => {
                return Err(PreflightError::Rejected {
                    step: step.to_owned(),
                    why: status_message(&response),
                });
            }
            _ => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Returns the message of a Status response, or else an excerpt.
fn status_message(response: &HttpResponse) -> String {
    let status: serde_json::Value = serde_json::from_slice(&response.body).unwrap_or_default();
    status["message"].as_str().map_or_else(|| response.excerpt.clone(), str::to_owned)
}

/// Creates `object`, waits until it meets `condition`, and deletes it.
async fn reconciled(
    condition: &str,
    at_most: Duration,
    client: &Client,
    object: &HttpRequest,
    operator: Option<&Child>,
) -> Result<(), PreflightError> {
    let has_ended = || operator.is_some_and(|operator| operator.has_ended().is_some());
    let when = Condition::compile(condition).map_err(StepError::Condition)?;
    let send = async |method: &str, path: &str, body: &[u8]| {
        let (method, path, body) = (method.to_owned(), path.to_owned(), body.to_vec());
        let request = HttpRequest { method, path, body, headers: object.headers.clone() };
        send(client, &request, DEADLINE).await.map_err(StepError::from)
    };
    let made = send("POST", &object.path, &object.body).await?;
    let created: serde_json::Value = serde_json::from_slice(&made.body).unwrap_or_default();
    let path = format!("{}/{}", object.path, created["metadata"]["name"].as_str().unwrap_or("?"));
    let until = Mono::now().plus(at_most);
    let is_met = loop {
        let found = send("GET", &path, &[]).await?;
        if str::from_utf8(&found.body).is_ok_and(|object| when.holds(object)) {
            break true;
        }
        if has_ended() || Mono::now() > until {
            break false;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    send("DELETE", &path, &[]).await?;
    if !is_met && has_ended() {
        // The report of its exit already includes the end of its log.
        return Err(PreflightError::Exited);
    }
    if !is_met {
        let condition = condition.to_owned();
        return Err(PreflightError::NotReconciled { condition, at_most });
    }
    // A finalizer may keep it for a while.
    while send("GET", &path, &[]).await?.status != Some(404) && Mono::now() < until {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
