//! Fills in the placeholders of one request of a step, sends it, and logs its response.

use std::cell::OnceCell;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;
use std::time::Duration;

use kab_evidence::attempt::AttemptRecord;
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_scenario::model::{CopyChoice, SingleRequest, fill_placeholders};
use kube::Client;
use serde_json::Value;

use super::{build_request, objects, record, select, selection_key, send_until};
use crate::api::{self, HttpRequest};
use crate::recorder::CellRecorder;
use crate::steps::{StepError, deletes};
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// What all requests of a step share.
pub(super) struct Sender<'a> {
    name: &'a str,
    step: &'a SingleRequest,
    client: Client,
    system: &'a System,
    workload: &'a Workload,
    namespace: String,
    filler: String,
    /// The numbers of the copies that `{i}` stands for, and how a request chooses one.
    copies: Option<(RangeInclusive<u32>, CopyChoice)>,
    /// The objects of `itemsOf`, one for each request.
    items: Option<Vec<Value>>,
    log: JsonlWriter<AttemptRecord>,
}

/// A request without placeholders.
struct Prepared {
    request: HttpRequest,
    /// The value of `until.otherThan`.
    other_than: Option<String>,
}

impl<'a> Sender<'a> {
    pub async fn new(
        name: &'a str,
        step: &'a SingleRequest,
        client: Client,
        system: &'a System,
        workload: &'a Workload,
        recorder: &CellRecorder<'_>,
    ) -> Result<Self, StepError> {
        let namespace = system.namespace().await;
        let log = JsonlWriter::append_to(&recorder.folder.attempts_path())?;
        let filler =
            "x".repeat(step.filler.map_or(0, |size| usize::try_from(size.get()).unwrap_or(0)));
        let copies = locked(&workload.copies).clone().zip(step.copies);
        let items =
            step.items_of.as_ref().map(|list| objects::listed(list, workload)).transpose()?;
        Ok(Self { name, step, client, system, workload, namespace, filler, copies, items, log })
    }

    /// Returns how many requests the step has, without the second ones of `twice`.
    pub fn count(&self) -> u32 {
        match (&self.copies, &self.items) {
            (Some((all, CopyChoice::Each)), _) => all.end() - all.start() + 1,
            (_, Some(items)) => u32::try_from(items.len()).unwrap_or(u32::MAX),
            _ => self.step.repeat,
        }
    }

    /// Sends the request `number`, which is `due` at that time if the step has a rate. With `again_after`, it is
    /// the second request of `twice`.
    pub async fn send(
        &self,
        number: u32,
        again_after: Option<Duration>,
        due: Option<Mono>,
    ) -> Result<(u32, AttemptRecord), StepError> {
        let Self { name, step, workload, .. } = *self;
        let delay = again_after.unwrap_or_default();
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
        let turn = u32::from(again_after.is_some());
        let Prepared { request, other_than } = self.prepare(number, turn).await?;
        let due = match due {
            Some(due) => Some(due.plus(delay)),
            // With `until`, the response time includes all polls.
            None if step.until.is_some() => Some(Mono::now()),
            None => None,
        };
        let (response, is_awaited) =
            send_until(&self.client, &request, step, other_than.as_deref()).await?;
        deletes::note(&request, &response, self.system, workload);
        objects::keep_list(name, &response, workload);
        let selected = select(step, &request, &response);
        // Later steps get the value itself, also if it is a credential that the record lacks.
        if let Some(text) = selected.as_ref().and_then(api::as_text) {
            locked(&workload.selected).insert(selection_key(name, Some(number)), text);
        }
        let record =
            AttemptRecord { is_awaited, ..record(name, step, &request, &response, selected, due) };
        self.log.append(record.clone());
        Ok((number, record))
    }

    pub fn finish(self) -> Result<(), StepError> {
        self.log.finish()?;
        Ok(())
    }

    async fn prepare(&self, number: u32, turn: u32) -> Result<Prepared, StepError> {
        let step = self.step;
        let item = self.items.as_ref().and_then(|items| items.get(number as usize));
        let missing_field = OnceCell::new();
        let resolve = |word: &str| match word {
            "i" => {
                Some(item.and_then(objects::name).unwrap_or_else(|| self.index(number).to_string()))
            }
            "turn" => Some(turn.to_string()),
            "filler" => Some(self.filler.clone()),
            _ => {
                let Some((item, path)) = item.zip(step.item_field(word)) else {
                    let key = selection_key(word, step.paired.then_some(number));
                    return self.workload.placeholder(&key, &self.namespace);
                };
                let value = objects::field(item, path);
                if value.is_none() {
                    missing_field.get_or_init(|| path.to_owned());
                }
                value
            }
        };
        let mut request = build_request(step, resolve);
        if let Some(path) = &step.body_from {
            let object =
                objects::read(&fill_placeholders(path, resolve), &self.client, step).await?;
            request = objects::as_body(object, request, step);
        } else if let Some(item) = item
            && step.sends_items()
        {
            request = objects::as_body(item.clone(), request, step);
        }
        let other_than = step.until.as_ref().and_then(|until| until.other_than.as_ref());
        let other_than = other_than.map(|text| fill_placeholders(text, resolve));
        if let Some(field) = missing_field.into_inner() {
            let object = item.and_then(objects::name).unwrap_or_default();
            return Err(StepError::NoField { object, field });
        }
        Ok(Prepared { request, other_than })
    }

    /// Returns the value of `{i}` in the request `number`.
    fn index(&self, number: u32) -> u32 {
        match &self.copies {
            Some((all, CopyChoice::Each)) => all.start() + number,
            Some((all, CopyChoice::Random)) => random(all, (self.workload.seed, self.name, number)),
            None => number,
        }
    }
}

/// One of `numbers`, each equally likely; the same one for the same `seed`.
fn random(numbers: &RangeInclusive<u32>, seed: impl Hash) -> u32 {
    let mut hasher = DefaultHasher::new();
    seed.hash(&mut hasher);
    let count = u64::from(numbers.end() - numbers.start()) + 1;
    numbers.start() + u32::try_from(hasher.finish() % count).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_numbers_reach_every_copy_and_no_other() {
        let found: std::collections::BTreeSet<_> = (0..500).map(|n| random(&(5..=9), n)).collect();
        assert!(found.into_iter().eq(5..=9));
    }
}
