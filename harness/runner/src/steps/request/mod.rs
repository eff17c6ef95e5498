//! `request`: sends one HTTP request, possibly repeated, and logs each response. Values that it
//! selects from a response become placeholders for later steps.

mod objects;
mod pages;

use std::cell::{Cell, OnceCell};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use kab_cluster::client::{connect, connect_anonymously, connect_at};
use kab_evidence::attempt::{AttemptRecord, Selected};
use kab_evidence::clock::Mono;
use kab_evidence::credentials::registered;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::RequestResults;
use kab_scenario::model::{CopyChoice, Identity, Method, SingleRequest, Via, fill_placeholders};
use kube::Client;
use serde_json::Value;

use super::{StepError, deletes};
use crate::api::{self, HttpRequest, HttpResponse, send, send_and_stall, send_truncated};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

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
    let namespace = system.namespace().await;
    let file = JsonlWriter::append_to(&recorder.folder.attempts_path())?;
    let filler = "x".repeat(step.filler.map_or(0, |size| usize::try_from(size.get()).unwrap_or(0)));
    let copies = locked(&workload.copies).clone().zip(step.copies);
    let items = step.items_of.as_ref().map(|list| objects::listed(list, workload)).transpose()?;
    let repeat = match (&copies, &items) {
        (Some((all, CopyChoice::Each)), _) => all.end() - all.start() + 1,
        (_, Some(items)) => u32::try_from(items.len()).unwrap_or(u32::MAX),
        _ => step.repeat,
    };

    let start = Mono::now();
    let gave_up = Cell::new(0);
    let send_one = async |(number, turn): (u32, u32), due: Option<Mono>, after: Duration| {
        if !after.is_zero() {
            tokio::time::sleep(after).await;
        }
        let i = match &copies {
            Some((all, CopyChoice::Each)) => all.start() + number,
            Some((all, CopyChoice::Random)) => random(all, (workload.seed, name, number)),
            None => number,
        };
        let item = items.as_ref().and_then(|items| items.get(number as usize));
        let missing_field = OnceCell::new();
        let resolve = |word: &str| match word {
            "i" => Some(item.and_then(objects::name).unwrap_or_else(|| i.to_string())),
            "turn" => Some(turn.to_string()),
            "filler" => Some(filler.clone()),
            word => match item.zip(step.item_field(word)) {
                Some((item, path)) => objects::field(item, path).or_else(|| {
                    missing_field.get_or_init(|| path.to_owned());
                    None
                }),
                None => workload
                    .placeholder(&selection_key(word, step.paired.then_some(number)), &namespace),
            },
        };
        let mut request = build_request(step, resolve);
        if let Some(path) = &step.body_from {
            let object = objects::read(&fill_placeholders(path, resolve), &client, step).await?;
            request = objects::as_body(object, request, step);
        } else if let Some(item) = item
            && step.sends_items()
        {
            request = objects::as_body(item.clone(), request, step);
        }
        let earlier = step.until.as_ref().and_then(|until| until.other_than.as_ref());
        let earlier = earlier.map(|text| fill_placeholders(text, resolve));
        if let Some(field) = missing_field.into_inner() {
            let object = item.and_then(objects::name).unwrap_or_default();
            return Err(StepError::NoField { object, field });
        }
        // With `until`, the response time includes all polls.
        let due = due.or_else(|| step.until.as_ref().map(|_| Mono::now()));
        let (response, is_awaited) =
            send_until(&client, &request, step, earlier.as_deref()).await?;
        deletes::note(&request, &response, system, workload);
        objects::keep_list(name, &response, workload);
        // Later steps get the value itself, also if it is a credential that the record lacks.
        let selected = select(step, &request, &response);
        let text = selected.as_ref().and_then(api::as_text);
        let record =
            AttemptRecord { is_awaited, ..record(name, step, &request, &response, selected, due) };
        gave_up.set(gave_up.get() + u32::from(is_awaited == Some(false)));
        file.append(record.clone());
        if let Some(text) = text {
            locked(&workload.selected).insert(selection_key(name, Some(number)), text);
        }
        Ok::<_, StepError>((number, record))
    };
    let mut last: Option<(u32, AttemptRecord)> = None;
    let mut begun = 0u32;
    let mut in_flight = FuturesUnordered::new();
    let within = step.within.map_or(Duration::MAX, |within| within.duration());
    for number in 0..repeat {
        // The first request is always sent.
        if number > 0 && Mono::now().since(start) >= within {
            break;
        }
        let due = step.rate.map(|rate| {
            let after = f64::from(number) / rate.per_second();
            start.plus(Duration::try_from_secs_f64(after).unwrap_or(Duration::MAX))
        });
        let limit = if due.is_some() { MAX_IN_FLIGHT } else { step.in_flight as usize };
        let until = async move {
            match due {
                Some(due) => tokio::time::sleep(due.since(Mono::now())).await,
                // Any sleep lasts until the timer's next millisecond. That staggers the start of the parallel
                // requests, but would limit the later ones to 1,000 per second.
                None if number < step.in_flight => tokio::time::sleep(Duration::ZERO).await,
                None => {}
            }
        };
        tokio::pin!(until);
        loop {
            tokio::select! {
                () = &mut until, if in_flight.len() < limit => break,
                Some(finished) = in_flight.next() => keep_last(&mut last, finished?),
            }
        }
        if is_slower(step, last.as_ref()) || number > 0 && step.while_others_run && is_alone() {
            break;
        }
        in_flight.push(send_one((number, 0), due, Duration::ZERO));
        if let Some(after) = step.twice.map(|after| after.duration()) {
            let due = due.map(|due| due.plus(after));
            in_flight.push(send_one((number, 1), due, after));
            begun += 1;
        }
        begun += 1;
    }
    while let Some(finished) = in_flight.next().await {
        keep_last(&mut last, finished?);
    }
    drop(in_flight);
    file.finish()?;
    let Some((number, last)) = last else {
        recorder.notice(&format!("{name}: the list is empty, so kab sent no request"));
        return Ok(RequestResults { attempts: Some(0), ..RequestResults::default() });
    };
    print_outcome(name, &last, recorder);
    if let Some(until) = &step.until
        && gave_up.get() > 0
    {
        let requests = if begun > 1 {
            format!(" for {} of {begun} requests", gave_up.get())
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
        attempts: Some(begun.into()),
        class: last.class.name().to_owned(),
        milliseconds: last.done.since(last.sent).as_secs_f64() * 1e3,
        bytes: last.bytes_in,
        status: last.status,
        selected: last.selected,
    })
}

/// One of `numbers`, each equally likely; the same one for the same `seed`.
fn random(numbers: &RangeInclusive<u32>, seed: impl Hash) -> u32 {
    let mut hasher = DefaultHasher::new();
    seed.hash(&mut hasher);
    let count = u64::from(numbers.end() - numbers.start()) + 1;
    numbers.start() + u32::try_from(hasher.finish() % count).unwrap_or_default()
}

/// Whether `last` took longer than the step allows.
fn is_slower(step: &SingleRequest, last: Option<&(u32, AttemptRecord)>) -> bool {
    let took = last.map(|(_, last)| last.done.since(last.sent));
    took.zip(step.until_slower).is_some_and(|(took, limit)| took > limit.duration())
}

/// Keeps the request with the highest number, regardless of the order of completion.
fn keep_last(last: &mut Option<(u32, AttemptRecord)>, finished: (u32, AttemptRecord)) {
    if last.as_ref().is_none_or(|(number, _)| *number < finished.0) {
        *last = Some(finished);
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
    fn random_numbers_reach_every_copy_and_no_other() {
        let found: std::collections::BTreeSet<_> = (0..500).map(|n| random(&(5..=9), n)).collect();
        assert!(found.into_iter().eq(5..=9));
    }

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
