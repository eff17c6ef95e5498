//! `request`: single requests, and what came of them.

mod pages;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use kab_backend::client::{connect, connect_as_nobody, connect_at};
use kab_evidence::attempt::{AttemptRecord, Selected};
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_scenario::model::{CopyChoice, Identity, Method, SingleRequest, Via, filled};
use kube::Client;
use serde_json::{Value, json};

use super::{StepError, results};
use crate::ask::{self, Answer, Question, ask, glance};
use crate::cell::{Cell, locked};
use crate::instances;
use crate::recorder::StepResults;

/// How long after an answer that is not the one awaited it is asked again.
const PAUSE: Duration = Duration::from_millis(100);

/// Requests on a schedule are not held up by those before them; beyond this many
/// under way, what comes is no answer to a probe any more.
const MOST_PROBES: usize = 1_000;

pub async fn run(
    name: &str,
    step: &SingleRequest,
    cell: &Cell<'_>,
) -> Result<StepResults, StepError> {
    let client = client(step, cell).await?;
    let namespace = cell.system().await.namespace().to_owned();
    let file = JsonlWriter::append_to(&cell.folder().attempts_path())?;
    let filler = "x".repeat(step.filler.map_or(0, |size| usize::try_from(size.get()).unwrap_or(0)));
    let copies = locked(&cell.copies).clone().zip(step.copies);
    let repeat = match &copies {
        Some((all, CopyChoice::Each)) => all.end() - all.start() + 1,
        _ => step.repeat,
    };
    let stop = cell.stop();
    let start = Mono::now();
    let one = async |(number, turn): (u32, u32), due: Option<Mono>, after: Duration| {
        if !after.is_zero() {
            tokio::time::sleep(after).await;
        }
        let i = match &copies {
            Some((all, CopyChoice::Each)) => all.start() + number,
            Some((all, CopyChoice::Random)) => random(all, (cell.seed, name, number)),
            None => number,
        };
        let question = question(step, |word| match word {
            "i" => Some(i.to_string()),
            "turn" => Some(turn.to_string()),
            "filler" => Some(filler.clone()),
            word => meaning(&selection_key(word, step.paired.then_some(number)), &namespace, cell),
        });
        // What is awaited takes as long as it was waited for.
        let due = due.or_else(|| step.until.as_ref().map(|_| Mono::now()));
        let answer = patiently(&client, &question, step).await?;
        let record = record(name, step, &question, &answer, due);
        file.append(record.clone());
        if let Some(text) = record.selected.as_ref().and_then(ask::as_text) {
            locked(&cell.selected).insert(selection_key(name, Some(number)), text);
        }
        Ok::<_, StepError>((number, record))
    };
    let mut last: Option<(u32, AttemptRecord)> = None;
    let mut begun = 0u32;
    let made = async {
        let mut flying = FuturesUnordered::new();
        let within = step.within.map_or(Duration::MAX, |within| within.duration());
        for number in 0..repeat {
            // The first is made, however late it is.
            if number > 0 && Mono::now().since(start) >= within {
                break;
            }
            let due = step.rate.map(|rate| {
                let after = f64::from(number) / rate.per_second();
                start.plus(Duration::try_from_secs_f64(after).unwrap_or(Duration::MAX))
            });
            let most = if due.is_some() { MOST_PROBES } else { step.in_flight as usize };
            let until =
                tokio::time::sleep(due.map_or(Duration::ZERO, |due| due.since(Mono::now())));
            tokio::pin!(until);
            loop {
                tokio::select! {
                    () = &mut until, if flying.len() < most => break,
                    Some(made) = flying.next() => later(&mut last, made?),
                }
            }
            if is_slower(step, last.as_ref()) {
                break;
            }
            flying.push(one((number, 0), due, Duration::ZERO));
            if let Some(after) = step.twice.map(|after| after.duration()) {
                let due = due.map(|due| due.plus(after));
                flying.push(one((number, 1), due, after));
                begun += 1;
            }
            begun += 1;
        }
        while let Some(made) = flying.next().await {
            later(&mut last, made?);
        }
        Ok::<_, StepError>(())
    };
    tokio::select! {
        () = stop.wait() => return Ok(StepResults::new()),
        made = made => made?,
    }
    file.finish()?;
    let Some((_, last)) = last else { return Ok(StepResults::new()) };
    tell(name, &last, cell);
    if let Some(text) = last.selected.as_ref().and_then(ask::as_text) {
        locked(&cell.selected).insert(name.to_owned(), text);
    }
    let took = last.done.since(last.sent).as_secs_f64() * 1e3;
    let mut found = results([
        ("class", json!(last.class.name())),
        ("milliseconds", json!(took)),
        ("bytes", json!(last.bytes_in)),
        ("attempts", json!(begun)),
    ]);
    found.extend(last.status.map(|status| ("status".to_owned(), json!(status))));
    found.extend(last.selected.map(|selected| ("selected".to_owned(), json!(selected))));
    Ok(found)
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
    took.zip(step.until_slower).is_some_and(|(took, most)| took > most.duration())
}

/// Keeps the one with the higher number: the last, whichever ended first.
fn later(last: &mut Option<(u32, AttemptRecord)>, made: (u32, AttemptRecord)) {
    if last.as_ref().is_none_or(|(number, _)| *number < made.0) {
        *last = Some(made);
    }
}

fn tell(name: &str, last: &AttemptRecord, cell: &Cell<'_>) {
    let status = last.status.map_or_else(|| last.excerpt.clone(), |status| status.to_string());
    cell.say(&format!("{name}: {} {}: {status}, {}", last.method, last.path, last.class));
}

/// Asks, and asks again as long as another status is awaited.
async fn patiently(
    client: &Client,
    question: &Question,
    step: &SingleRequest,
) -> Result<Answer, StepError> {
    let deadline = step.deadline.duration();
    let began = Mono::now();
    loop {
        let answer = match step.select {
            _ if step.all_pages => pages::all(client, question, deadline).await?,
            Some(_) => ask(client, question, deadline).await?,
            None => glance(client, question, deadline).await?,
        };
        let Some(until) = &step.until else { return Ok(answer) };
        let over = Mono::now().since(began) >= until.at_most.duration();
        if (answer.status == Some(until.status) && is_found(step, question, &answer)) || over {
            return Ok(answer);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Whether the response has what is awaited in it, if anything is.
fn is_found(step: &SingleRequest, question: &Question, answer: &Answer) -> bool {
    let awaited = step.select.as_ref().filter(|_| step.until.as_ref().is_some_and(|of| of.found));
    awaited.is_none_or(|pointer| {
        let found = ask::select(&answer.body, pointer, is_watch(&question.path));
        found.is_some_and(|found| found != Selected::Absent)
    })
}

pub(super) async fn client(step: &SingleRequest, cell: &Cell<'_>) -> Result<Client, StepError> {
    if step.via == Via::Gateway {
        return Ok(ask::plain(&cell.system().await.gateway_url()?)?);
    }
    let admin = cell.admin()?;
    let account = match step.asker() {
        Identity::Anonymous => return Ok(connect_as_nobody(admin).await?),
        Identity::Admin => admin.to_owned(),
        Identity::Gateway | Identity::Informer => {
            cell.system().await.app_account(step.asker().name())?
        }
        Identity::Load => cell.system().await.load_account(0).await?,
        Identity::Watcher => cell.system().await.watch_account().await?,
    };
    if step.server == 0 {
        return Ok(connect(&account).await?);
    }
    let server = usize::try_from(step.server).ok().and_then(|n| cell.local()?.server_of(n));
    let server = server.ok_or_else(|| StepError::NoServer(step.server))?;
    Ok(connect_at(&account, server).await?)
}

/// The request of `step`, with words in brackets filled in by `meaning`.
pub(super) fn question(step: &SingleRequest, meaning: impl Fn(&str) -> Option<String>) -> Question {
    let fill = |text: &str| filled(text, &meaning);
    let body = match &step.body {
        None => Vec::new(),
        Some(Value::String(text)) => fill(text).into_bytes(),
        // A value without any key that is no text: this cannot fail.
        Some(body) => serde_json::to_vec(&with_texts(body, &fill)).unwrap_or_default(),
    };
    let mut headers: Vec<_> =
        step.headers.iter().map(|(name, value)| (name.to_lowercase(), fill(value))).collect();
    let mut default = |name: &str, value: &str| {
        if headers.iter().all(|(there, _)| there != name) {
            headers.push((name.to_owned(), value.to_owned()));
        }
    };
    default("accept", "application/json");
    if step.body.is_some() {
        let patch = step.method == Method::Patch;
        let kind = if patch { "application/merge-patch+json" } else { "application/json" };
        default("content-type", kind);
    }
    Question { method: step.method.to_string(), path: fill(&step.path), headers, body }
}

/// The key of the value that request `number` of the step `name` selected, or else its last request.
/// A namespace is the same for all requests.
fn selection_key(name: &str, number: Option<u32>) -> String {
    match number {
        Some(number) if !name.starts_with("namespace") => format!("{name}/{number}"),
        _ => name.to_owned(),
    }
}

/// What `{name}` stands for.
pub(super) fn meaning(name: &str, namespace: &str, cell: &Cell<'_>) -> Option<String> {
    if let Some(number) = name.strip_prefix("namespace") {
        return match number {
            "" => Some(namespace.to_owned()),
            number => number.parse().ok().map(instances::name),
        };
    }
    locked(&cell.selected).get(name).cloned()
}

/// `value` with every text in it filled in, also the names of fields.
pub(super) fn with_texts(value: &Value, fill: &impl Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => fill(text).into(),
        Value::Array(items) => items.iter().map(|item| with_texts(item, fill)).collect(),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| (fill(name), with_texts(value, fill)));
            Value::Object(fields.collect())
        }
        other => other.clone(),
    }
}

pub(super) fn record(
    name: &str,
    step: &SingleRequest,
    question: &Question,
    answer: &Answer,
    intended: Option<Mono>,
) -> AttemptRecord {
    let (via, identity) = match step.via {
        Via::Gateway => ("gateway", "anonymous"),
        Via::Apiserver => ("apiserver", step.asker().name()),
    };
    AttemptRecord {
        step: name.to_owned(),
        via: via.to_owned(),
        identity: identity.to_owned(),
        method: question.method.clone(),
        path: question.path.clone(),
        intended,
        sent: answer.sent,
        done: answer.done,
        status: answer.status,
        class: answer.class,
        bytes_out: question.body.len() as u64,
        bytes_in: answer.size,
        selected: step
            .select
            .as_ref()
            .filter(|_| answer.status.is_some())
            .and_then(|pointer| ask::select(&answer.body, pointer, is_watch(&question.path))),
        excerpt: answer.excerpt.clone(),
    }
}

/// Whether what comes is a list of events, one after the other.
fn is_watch(path: &str) -> bool {
    let query = path.split_once('?').map_or("", |(_, query)| query);
    query.split('&').any(|part| ["watch=1", "watch=true", "watch"].contains(&part))
}

#[cfg(test)]
mod tests {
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
    fn every_text_of_a_manifest_is_filled_in() {
        let manifest = json!({ "kind": "K{i}", "metadata": { "labels": { "l{i}": ["{i}", 1] } } });
        let filled = with_texts(&manifest, &|text| text.replace("{i}", "7"));
        assert_eq!(filled, json!({ "kind": "K7", "metadata": { "labels": { "l7": ["7", 1] } } }));
    }
}
