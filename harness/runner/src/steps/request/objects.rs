//! Stored objects as the bodies of requests: one that `bodyFrom` reads, or those of the list in `itemsOf`.

use kab_evidence::credentials::redact;
use kab_scenario::model::SingleRequest;
use kube::Client;
use serde::Deserialize;
use serde_json::Value;

use super::content_type;
use crate::api::{HttpRequest, HttpResponse, send};
use crate::steps::StepError;
use crate::sync::locked;
use crate::workload::Workload;

pub(super) async fn read(
    path: &str,
    client: &Client,
    step: &SingleRequest,
) -> Result<Value, StepError> {
    let request = HttpRequest::new("GET", path).accept_json();
    let response = send(client, &request, step.deadline.duration()).await?;
    match (response.status, serde_json::from_slice(&response.body)) {
        (Some(200), Ok(object)) => Ok(object),
        _ => Err(StepError::NoBody { path: redact(path), why: response.excerpt }),
    }
}

/// Keeps the objects in `response`, if a later step needs those of `step`.
pub(super) fn keep_list(step: &str, response: &HttpResponse, workload: &Workload) {
    #[derive(Deserialize)]
    struct List {
        items: Vec<Value>,
    }
    if let Some(kept) = locked(&workload.lists).get_mut(step) {
        *kept = serde_json::from_slice(&response.body).ok().map(|List { items }| items);
    }
}

pub(super) fn listed(step: &str, workload: &Workload) -> Result<Vec<Value>, StepError> {
    let items = locked(&workload.lists).get(step).cloned().flatten();
    items.ok_or_else(|| StepError::NoList(step.to_owned()))
}

pub(super) fn name(object: &Value) -> Option<String> {
    field(object, "metadata.name")
}

/// Returns the text, number or boolean at `path`, whose parts are separated by dots.
pub(super) fn field(object: &Value, path: &str) -> Option<String> {
    match object.pointer(&format!("/{}", path.replace('.', "/")))? {
        Value::String(text) => Some(text.clone()),
        value @ (Value::Number(_) | Value::Bool(_)) => Some(value.to_string()),
        _ => None,
    }
}

/// Applies the body of `request` to `object` as a merge patch, and makes the result the body.
pub(super) fn as_body(
    mut object: Value,
    request: HttpRequest,
    step: &SingleRequest,
) -> HttpRequest {
    if let Ok(patch) = serde_json::from_slice(&request.body) {
        json_patch::merge(&mut object, &patch);
    }
    request.with_body(content_type(step), object.to_string())
}
