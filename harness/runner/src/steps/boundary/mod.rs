//! `boundary`: finds the exact size at which a request is rejected, and which component rejects it.
//! The request grows by copies of a filler text.

mod bisect;

use std::collections::BTreeMap;

use kab_evidence::attempt::{AttemptRecord, Selected};
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::{BoundaryResults, LargestAccepted, Layer, SmallestRejected};
use kab_scenario::model::{Boundary, SingleRequest};
use kube::Client;
use serde::Serialize;

use super::StepError;
use super::request::{build_request, client, record, select};
use crate::api::{as_text, send};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::system::System;
use crate::workload::Workload;
use bisect::{SizeRange, bisect};

/// One line of `boundaries.jsonl`: a sized request, or the request that prepared it.
#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct SizedRequest {
    /// Bytes of filler; `None` for a preparation.
    #[serde(skip_serializing_if = "Option::is_none")]
    filler: Option<u64>,
    /// The component that rejected the request, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    refused_by: Option<&'static str>,
    #[serde(flatten)]
    request: AttemptRecord,
}

/// The status and the rejecting component. Responses are compared by these alone.
type Signature = (Option<u16>, Option<Layer>);

pub async fn run(
    name: &str,
    step: &Boundary,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<BoundaryResults, StepError> {
    let request = step.request();
    let sender = Sender {
        name,
        step,
        workload,
        client: client(&request, cluster, system).await?,
        namespace: system.namespace().await,
        file: JsonlWriter::append_to(&recorder.folder.boundaries_path())?,
        preparation: step.preparation(),
        request,
    };
    let copy = step.filler.copy_len();
    let (from, to) = (step.filler.from.get() / copy, step.filler.up_to.get() / copy);
    let mut tried = BTreeMap::new();
    let found = bisect(from, to, async |copies| {
        let number = tried.len();
        let one = sender.one(number, copies).await?;
        let kind = (one.0.request.status, one.1);
        tried.insert(copies, one.0);
        Ok::<Signature, StepError>(kind)
    })
    .await?;
    let mut results = results(&found, &tried);
    // A quota or an immutable field rejects each later request, which looks like a limit.
    if let (Some(accepted), Some(rejected)) = (&results.accepted, &results.refused)
        && !rejected.names_a_size()
        && !rejected.is_unrelated_to_content()
    {
        let (_, rejected_by) = sender.one(tried.len(), accepted.filler.unwrap_or(0) / copy).await?;
        results.failed_again = rejected_by.is_some();
    }
    sender.file.finish()?;
    for range in &found {
        recorder.notice(&format!("{name}: {}", describe(range, copy)));
    }
    Ok(results)
}

fn describe(range: &SizeRange<Signature>, copy: u64) -> String {
    let (status, layer) = range.response;
    let status = status.map_or_else(|| "no response".to_owned(), |status| status.to_string());
    let by = layer.map_or_else(String::new, |layer| format!(", rejected by {}", layer.name()));
    format!("{} to {} bytes of filler: {status}{by}", range.first * copy, range.last * copy)
}

/// Builds the results from the ranges, and from the requests by their number of filler copies.
fn results(found: &[SizeRange<Signature>], tried: &BTreeMap<u64, SizedRequest>) -> BoundaryResults {
    let refused = found.iter().position(|range| range.response.1.is_some());
    // Sizes that are accepted above the first rejection are not reliable, and do not count.
    let before = refused.unwrap_or(found.len()).checked_sub(1);
    let accepted = before.and_then(|at| tried.get(&found[at].last)).map(|largest| {
        let selected = largest.request.selected.as_ref();
        LargestAccepted {
            filler: largest.filler,
            body: largest.request.bytes_out,
            found: selected.map(|selected| *selected != Selected::Absent),
            count: match selected {
                Some(Selected::Entries(count)) => Some(*count),
                _ => None,
            },
        }
    });
    let refused =
        refused.and_then(|at| tried.get(&found[at].first)).map(|smallest| SmallestRejected {
            filler: smallest.filler,
            body: smallest.request.bytes_out,
            status: smallest.request.status,
            class: smallest.request.class.name().to_owned(),
            by: smallest.refused_by.map(str::to_owned),
            message: smallest.request.excerpt.clone(),
        });
    let mut layers = serde_json::Map::new();
    for range in found {
        if let (Some(layer), Some(first)) = (range.response.1, tried.get(&range.first)) {
            layers.entry(layer.name()).or_insert(first.request.bytes_out.into());
        }
    }
    BoundaryResults { requests: tried.len(), accepted, refused, layers, failed_again: false }
}

/// Sends and logs the requests of one `boundary` step.
struct Sender<'a> {
    name: &'a str,
    step: &'a Boundary,
    workload: &'a Workload,
    client: Client,
    namespace: String,
    file: JsonlWriter<SizedRequest>,
    preparation: Option<SingleRequest>,
    request: SingleRequest,
}

impl Sender<'_> {
    /// Sends the preparation, if any, and then the request with `copies` of the filler.
    async fn one(
        &self,
        number: usize,
        copies: u64,
    ) -> Result<(SizedRequest, Option<Layer>), StepError> {
        let mut before = None;
        if let Some(preparation) = &self.preparation {
            let (prepared, _) = self.send(preparation, number, None, None).await?;
            before = prepared.request.selected.as_ref().and_then(as_text);
        }
        self.send(&self.request, number, Some(copies), before.as_deref()).await
    }

    async fn send(
        &self,
        what: &SingleRequest,
        number: usize,
        copies: Option<u64>,
        before: Option<&str>,
    ) -> Result<(SizedRequest, Option<Layer>), StepError> {
        let filler = copies.map(|copies| self.step.filler.copies(copies));
        let request = build_request(what, |word| match word {
            "i" => Some(format!("{number:04}")),
            "filler" => filler.clone(),
            "before" => before.map(str::to_owned),
            word => self.workload.placeholder(word, &self.namespace),
        });
        let response = send(&self.client, &request, self.step.deadline.duration()).await?;
        let text = String::from_utf8_lossy(&response.body);
        let refused = Layer::of(response.status, &text);
        let tried = SizedRequest {
            filler: filler.map(|filler| filler.len() as u64),
            refused_by: refused.map(Layer::name),
            request: record(
                self.name,
                what,
                &request,
                &response,
                select(what, &request, &response),
                None,
            ),
        };
        self.file.append(tried.clone());
        Ok((tried, refused))
    }
}
