//! `request`: sends one HTTP request, possibly repeated, and logs each response. Values that it
//! selects from a response become placeholders for later steps.

mod objects;
mod pages;
mod sender;

use std::pin::pin;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use kab_cluster::client::{connect, connect_anonymously, connect_at};
use kab_evidence::attempt::{AttemptRecord, Selected};
use kab_evidence::clock::Mono;
use kab_evidence::credentials::registered;
use kab_evidence::results::RequestResults;
use kab_scenario::model::{Identity, Method, SingleRequest, Via, fill_placeholders};
use kube::Client;
use serde_json::Value;

use super::StepError;
use crate::api::{self, HttpRequest, HttpResponse, send, send_and_stall, send_truncated};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;
use sender::Sender;

/// The pause between polls with `until`.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Limits concurrent requests with `rate`, which do not wait for earlier responses. More would be a
/// load rather than a probe.
const MAX_IN_FLIGHT: usize = 1_000;

pub async fn run(
    name: &str,
    step: &SingleRequest,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
    is_alone: impl Fn() -> bool,
) -> Result<RequestResults, StepError> {
    let client = client(step, cluster, system).await?;
    let sender = Sender::new(name, step, client, system, workload, recorder).await?;
    let sent = send_all(&sender, step, is_alone).await?;
    sender.finish()?;
    let Some((number, last)) = sent.last else {
        recorder.notice(&format!("{name}: the list is empty, so kab sent no request"));
        return Ok(RequestResults { attempts: Some(0), ..RequestResults::default() });
    };
    print_outcome(name, &last, recorder);
    if let Some(until) = &step.until
        && sent.gave_up > 0
    {
        let requests = if sent.count > 1 {
            format!(" for {} of {} requests", sent.gave_up, sent.count)
        } else {
            String::new()
        };
        recorder.warn(format!(
            "{name}: kab gave up waiting{requests}, because `until` was not met within {}",
            until.at_most
        ));
    }
    let mut selected = locked(&workload.selected);
    if let Some(text) = selected.get(&selection_key(name, Some(number))).cloned() {
        selected.insert(name.to_owned(), text);
    }
    Ok(RequestResults {
        attempts: Some(sent.count.into()),
        class: last.class.name().to_owned(),
        milliseconds: last.done.since(last.sent).as_secs_f64() * 1e3,
        bytes: last.bytes_in,
        status: last.status,
        selected: last.selected,
    })
}

/// The requests of a step that have ended.
#[derive(Default)]
struct Sent {
    count: u32,
    /// Those whose `until` was not met.
    gave_up: u32,
    /// The request with the highest number, regardless of the order of completion.
    last: Option<(u32, AttemptRecord)>,
}

impl Sent {
    fn add(&mut self, (number, record): (u32, AttemptRecord)) {
        self.count += 1;
        self.gave_up += u32::from(record.is_awaited == Some(false));
        if self.last.as_ref().is_none_or(|(highest, _)| *highest < number) {
            self.last = Some((number, record));
        }
    }

    fn last_is_slower_than(&self, limit: Duration) -> bool {
        self.last.as_ref().is_some_and(|(_, last)| last.done.since(last.sent) > limit)
    }
}

/// Starts each request when it is due and when fewer than the limit are in flight, and awaits all responses.
async fn send_all(
    sender: &Sender<'_>,
    step: &SingleRequest,
    is_alone: impl Fn() -> bool,
) -> Result<Sent, StepError> {
    let start = Mono::now();
    let within = step.within.map_or(Duration::MAX, |within| within.duration());
    let limit = if step.rate.is_some() { MAX_IN_FLIGHT } else { step.in_flight as usize };
    let mut sent = Sent::default();
    let mut in_flight = FuturesUnordered::new();
    for number in 0..sender.count() {
        let is_first = number == 0;
        if !is_first && Mono::now().since(start) >= within {
            break;
        }
        let due = step.rate.map(|rate| {
            let after = f64::from(number) / rate.per_second();
            start.plus(Duration::try_from_secs_f64(after).unwrap_or(Duration::MAX))
        });
        let mut pause = pin!(pause_before(number, due, step));
        loop {
            tokio::select! {
                () = &mut pause, if in_flight.len() < limit => break,
                Some(finished) = in_flight.next() => sent.add(finished?),
            }
        }
        let is_too_slow =
            step.until_slower.is_some_and(|limit| sent.last_is_slower_than(limit.duration()));
        if is_too_slow || (!is_first && step.while_others_run && is_alone()) {
            break;
        }
        in_flight.push(sender.send(number, None, due));
        if let Some(delay) = step.twice {
            in_flight.push(sender.send(number, Some(delay.duration()), due));
        }
    }
    while let Some(finished) = in_flight.next().await {
        sent.add(finished?);
    }
    Ok(sent)
}

async fn pause_before(number: u32, due: Option<Mono>, step: &SingleRequest) {
    if let Some(due) = due {
        tokio::time::sleep(due.since(Mono::now())).await;
    } else if number < step.in_flight {
        // Any sleep lasts until the timer's next millisecond. That staggers the start of the parallel
        // requests, but would limit the later ones to 1,000 per second.
        tokio::time::sleep(Duration::ZERO).await;
    }
}

fn print_outcome(name: &str, last: &AttemptRecord, recorder: &CellRecorder<'_>) {
    let outcome = last.class.with_status(last.status);
    let why = if last.status.is_none() { format!(": {}", last.excerpt) } else { String::new() };
    recorder.notice(&format!("{name}: {} {}: {outcome}{why}", last.method, last.path));
}

/// Sends the request, and repeats it until the step's `until` is met or times out. `earlier` is the
/// value of `until.otherThan`. With `until`, also returns whether it was met.
async fn send_until(
    client: &Client,
    request: &HttpRequest,
    step: &SingleRequest,
    earlier: Option<&str>,
) -> Result<(HttpResponse, Option<bool>), StepError> {
    let deadline = step.deadline.duration();
    if let Some(stall) = step.stall {
        return Ok((send_and_stall(client, request, deadline, stall.duration()).await?, None));
    }
    let began = Mono::now();
    loop {
        let response = match step.select {
            _ if step.all_pages => pages::all(client, request, deadline).await?,
            Some(_) => send(client, request, deadline).await?,
            // The response lists the objects if it deletes a whole collection.
            None if step.method == Method::Delete => send(client, request, deadline).await?,
            None => send_truncated(client, request, deadline).await?,
        };
        let Some(until) = &step.until else { return Ok((response, None)) };
        let over = Mono::now().since(began) >= until.at_most.duration();
        let is_met = response.status == Some(until.status)
            && is_awaited(step, earlier, || select(step, request, &response));
        if is_met || over {
            return Ok((response, Some(is_met)));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns false if `until` asks for a selected value that is absent, different, or still the `earlier` one.
fn is_awaited(
    step: &SingleRequest,
    earlier: Option<&str>,
    select: impl Fn() -> Option<Selected>,
) -> bool {
    let Some(until) = step.until.as_ref().filter(|_| step.select.is_some()) else { return true };
    if !until.found && until.value.is_none() && earlier.is_none() {
        return true;
    }
    select().as_ref().and_then(api::as_text).is_some_and(|text| {
        until.value.as_ref().is_none_or(|value| *value == text) && earlier != Some(&text)
    })
}

/// Connects to the server that `step` addresses, as its identity.
pub(super) async fn client(
    step: &SingleRequest,
    cluster: &Cluster<'_>,
    system: &System,
) -> Result<Client, StepError> {
    if step.via == Via::Gateway {
        return Ok(api::plain(&system.read().await.gateway_url()?)?);
    }
    let admin = cluster.admin()?;
    let account = match step.effective_identity() {
        Identity::Anonymous => return Ok(connect_anonymously(admin).await?),
        Identity::Admin => admin.to_owned(),
        Identity::Gateway | Identity::Informer => {
            system.read().await.app_account(step.effective_identity().name())?
        }
        Identity::Load => system.read().await.load_account(0).await?,
        Identity::Watcher => system.read().await.watch_account().await?,
    };
    let (Some(number), Some(local)) = (step.server, cluster.local()) else {
        return Ok(connect(&account).await?);
    };
    let server = usize::try_from(number).ok().and_then(|number| local.server_of(number));
    let server = server.ok_or(StepError::NoServer(number))?;
    Ok(connect_at(&account, server).await?)
}

/// Builds the HTTP request of `step`. `resolve` returns the value of a `{placeholder}`.
pub(super) fn build_request(
    step: &SingleRequest,
    resolve: impl Fn(&str) -> Option<String>,
) -> HttpRequest {
    let fill = |text: &str| fill_placeholders(text, &resolve);
    let mut request = HttpRequest::new(&step.method.to_string(), &fill(&step.path));
    request.headers.extend(step.headers.iter().map(|(key, text)| (key.to_lowercase(), fill(text))));
    let body = match &step.body {
        None => return request.accept_json(),
        Some(Value::String(text)) => fill(text),
        Some(body) => map_strings(body, &fill).to_string(),
    };
    request.accept_json().with_body(content_type(step), body)
}

fn content_type(step: &SingleRequest) -> &'static str {
    if step.method == Method::Patch { "application/merge-patch+json" } else { "application/json" }
}

/// Returns the key of the value that the step `name` selected in request `number`, or else in its
/// last request. Namespaces are the same for all requests.
fn selection_key(name: &str, number: Option<u32>) -> String {
    match number {
        Some(number) if !name.starts_with("namespace") => format!("{name}/{number}"),
        _ => name.to_owned(),
    }
}

/// Applies `fill` to every string in `value`, including keys.
pub(super) fn map_strings(value: &Value, fill: &impl Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => fill(text).into(),
        Value::Array(items) => items.iter().map(|item| map_strings(item, fill)).collect(),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| (fill(name), map_strings(value, fill)));
            Value::Object(fields.collect())
        }
        other => other.clone(),
    }
}

/// Returns the value in `response` that `step` selects.
pub(super) fn select(
    step: &SingleRequest,
    request: &HttpRequest,
    response: &HttpResponse,
) -> Option<Selected> {
    let pointer = step.select.as_ref().filter(|_| response.status.is_some())?;
    api::select(&response.body, pointer, is_watch(&request.path))
}

/// Builds the line that logs a request and its response, without credentials.
pub(super) fn record(
    name: &str,
    step: &SingleRequest,
    request: &HttpRequest,
    response: &HttpResponse,
    selected: Option<Selected>,
    intended: Option<Mono>,
) -> AttemptRecord {
    let (via, identity) = match step.via {
        Via::Gateway => ("gateway", "anonymous"),
        Via::Apiserver => ("apiserver", step.effective_identity().name()),
    };
    AttemptRecord {
        step: name.to_owned(),
        via: via.to_owned(),
        identity: identity.to_owned(),
        method: request.method.clone(),
        path: registered().redact_assignments(&request.path),
        intended,
        is_awaited: None,
        sent: response.sent,
        done: response.done,
        status: response.status,
        class: response.class,
        bytes_out: request.body.len() as u64,
        bytes_in: response.size,
        selected: selected
            .zip(step.select.as_ref())
            .map(|(selected, pointer)| api::without_credentials(selected, &request.path, pointer)),
        pointer_in_error: if response.status >= Some(400) { step.select.clone() } else { None },
        excerpt: response.excerpt.clone(),
    }
}

/// Returns true if the response to `path` is a stream of watch events.
fn is_watch(path: &str) -> bool {
    let query = path.split_once('?').map_or("", |(_, query)| query);
    query.split('&').any(|part| ["watch=1", "watch=true", "watch"].contains(&part))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_paired_requests_have_their_own_values_and_all_share_the_namespace() {
        assert_ne!(selection_key("made", Some(1)), selection_key("made", Some(2)));
        assert_ne!(selection_key("made", Some(11)), selection_key("made1", Some(1)));
        assert_eq!(selection_key("made", None), "made");
        assert_eq!(selection_key("namespace2", Some(1)), "namespace2");
    }

    #[test]
    fn until_waits_for_any_value_for_a_given_one_or_for_another_one() {
        let ends = |mut until: Value, earlier| {
            (until["status"], until["atMost"]) = (200.into(), "1s".into());
            let step = json!({ "path": "/", "select": "/a", "until": until });
            let step = serde_json::from_value(step).unwrap();
            [Selected::Absent, Selected::Entries(0), Selected::Text("a".into())]
                .map(|selected| is_awaited(&step, earlier, || Some(selected.clone())))
        };
        assert_eq!(ends(json!({}), None), [true, true, true]);
        assert_eq!(ends(json!({ "found": true }), None), [false, true, true]);
        assert_eq!(ends(json!({ "value": "0" }), None), [false, true, false]);
        assert_eq!(ends(json!({}), Some("0")), [false, false, true]);
    }

    #[test]
    fn every_text_of_a_manifest_is_filled_in() {
        let manifest = json!({ "kind": "K{i}", "metadata": { "labels": { "l{i}": ["{i}", 1] } } });
        let filled = map_strings(&manifest, &|text| text.replace("{i}", "7"));
        assert_eq!(filled, json!({ "kind": "K7", "metadata": { "labels": { "l7": ["7", 1] } } }));
    }
}
