//! Measures `request` steps, which record each request in `attempts.jsonl` instead of the operation
//! log. Run records call the verb `attempt`.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use kab_evidence::attempt::{AttemptRecord, Class, Selected};
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::measure::Measure;
use kab_evidence::record::{CellRecord, StepRecord};
use kab_evidence::results::RequestResults;
use kab_scenario::model::{Step, Verb};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::measure::marks::{Mark, StepMarks};
use crate::values::distribution::{Summary, summarise};
use crate::values::value::Nanos;

/// Result of one `request` step. Fields describe its last request, unless stated otherwise.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Attempted")]
pub struct RequestSummary {
    /// The step.
    #[schemars(transform = Measure::Hidden)]
    pub step: String,
    /// Client and server of the request: `load at the apiserver`.
    #[schemars(transform = Measure::Hidden)]
    pub who: String,
    /// The method.
    #[schemars(transform = Measure::Hidden)]
    pub method: String,
    /// Path and query.
    #[schemars(transform = Measure::Hidden)]
    pub path: String,
    /// The status; none without a response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The outcome that the status stands for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<Class>,
    /// From sending until the response was read, or the deadline passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub took: Option<Nanos>,
    /// The same for all requests, with or without a response; from the scheduled start,
    /// if there was a schedule.
    #[serde(default)]
    pub response: Summary,
    /// Size of the response body, in bytes.
    #[schemars(transform = Measure::Bytes)]
    pub bytes: u64,
    /// The value selected from the response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub selected: Option<Selected>,
    /// The pointer of `select`, if it was applied to the body of an error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub pointer_in_error: Option<String>,
    /// The lowest number selected from any response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Measure::Hidden)]
    pub lowest: Option<f64>,
    /// The start of the response.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(transform = Measure::Hidden)]
    pub excerpt: String,
    /// How many requests there were.
    #[schemars(transform = Measure::Total)]
    pub attempts: u64,
    /// Number of requests with a response.
    pub answered: u64,
    /// Number of requests whose `until` was not met within `atMost`.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[schemars(transform = Measure::Lower)]
    pub gave_up: u64,
    /// Whether each request has met its `until`. That can ask for an error, such as 404.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = Measure::Hidden)]
    pub is_awaited: bool,
    /// Number of requests by outcome.
    pub outcomes: BTreeMap<String, u64>,
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl RequestSummary {
    /// Returns true if the step's times are only those of errors that it did not wait for.
    pub fn all_failed(&self) -> bool {
        self.attempts > 0 && self.succeeded() == 0 && !self.is_awaited
    }

    /// Before 0.3.0, kab did not record whether a request had met its `until`. The last response tells that.
    pub(crate) fn infer_until(&mut self, steps: &[Step]) {
        let step = steps.iter().find(|step| step.name == self.step);
        let Some(Verb::Request(request)) = step.map(|step| &step.verb) else { return };
        if let Some(until) = &request.until
            && !self.is_awaited
            && self.gave_up == 0
        {
            let is_met =
                self.status == Some(until.status) && (!until.found || self.selected.is_some());
            self.gave_up = u64::from(!is_met);
            self.is_awaited = is_met && self.outcomes.len() == 1;
        }
    }

    pub(crate) fn succeeded(&self) -> u64 {
        self.count(Class::Applied)
    }

    /// Counts the requests that reached no server, or whose outcome is unknown.
    pub(crate) fn without_result(&self) -> u64 {
        self.attempts.saturating_sub(self.answered).max(self.count(Class::Indeterminate))
    }

    pub fn count(&self, class: Class) -> u64 {
        self.outcomes.get(class.name()).copied().unwrap_or(0)
    }
}

/// Summarises the requests in the file `path` by step, and adds them to `marks`. The flag is true if
/// the last line is incomplete. A missing file counts as empty.
///
/// # Errors
/// If the file cannot be read, or is malformed.
pub(crate) fn read(
    path: &Path,
    marks: &mut Vec<StepMarks>,
) -> Result<(Vec<RequestSummary>, bool), JsonlError> {
    if !path.is_file() {
        return Ok((Vec::new(), false));
    }
    let lines = jsonl::read::<AttemptRecord>(path)?;
    let mut summaries: Vec<RequestSummary> = Vec::new();
    let mut times: HashMap<String, Vec<Mark>> = HashMap::new();
    for line in lines.values {
        let due = line.intended.unwrap_or(line.sent);
        let mark = Mark::new(
            due,
            line.done,
            line.class == Class::Applied,
            line.class == Class::Indeterminate,
        );
        times.entry(line.step.clone()).or_default().push(mark);
        let before = summaries.iter().rposition(|known| known.step == line.step);
        let before = before.map(|place| summaries.remove(place));
        summaries.push(accumulate(line, before));
    }
    for attempted in &mut summaries {
        let mut all = times.remove(&attempted.step).unwrap_or_default();
        // Concurrent requests are logged in the order in which they end.
        all.sort_by_key(|mark| mark.at);
        attempted.response = summarise(&all.iter().map(|mark| mark.took.0).collect::<Vec<_>>()).0;
        marks.push(StepMarks::new(&attempted.step, all));
    }
    Ok((summaries, lines.truncated))
}

/// Returns a summary for each step whose `itemsOf` was empty, so that the file has no line of it.
pub(crate) fn without_items(cell: &CellRecord) -> impl Iterator<Item = RequestSummary> {
    let sent_none = |step: &&StepRecord| {
        step.results_of::<RequestResults>().is_some_and(|results| results.attempts == Some(0))
    };
    let steps = cell.steps.iter().filter(sent_none);
    steps.map(|step| RequestSummary { step: step.name.clone(), ..RequestSummary::default() })
}

/// Adds the request `line` to the summary of the requests `before` it in the same step.
fn accumulate(line: AttemptRecord, before: Option<RequestSummary>) -> RequestSummary {
    let number =
        if let Some(Selected::Number(number)) = line.selected { Some(number) } else { None };
    let lowest = before.iter().filter_map(|a| a.lowest).chain(number).reduce(f64::min);
    let gave_up = before.as_ref().map_or(0, |earlier| earlier.gave_up)
        + u64::from(line.is_awaited == Some(false));
    let (attempts, answered, mut outcomes) =
        before.map_or_else(Default::default, |a| (a.attempts, a.answered, a.outcomes));
    *outcomes.entry(line.class.name().to_owned()).or_default() += 1;
    RequestSummary {
        who: match line.via.as_str() {
            "gateway" => "any client at the gateway".to_owned(),
            via => format!("{} at the {via}", line.identity),
        },
        step: line.step,
        method: line.method,
        path: line.path,
        status: line.status,
        class: Some(line.class),
        took: Some(Nanos(line.done.signed_since(line.sent))),
        response: Summary::default(),
        bytes: line.bytes_in,
        selected: line.selected,
        pointer_in_error: line.pointer_in_error,
        lowest,
        excerpt: line.excerpt,
        attempts: attempts + 1,
        answered: answered + u64::from(line.status.is_some()),
        gave_up,
        is_awaited: line.is_awaited.is_some() && gave_up == 0,
        outcomes,
    }
}

/// Reports each step of `cell` that sent a different number of requests than the file contains.
pub(crate) fn validity_problems<'a>(
    steps: impl IntoIterator<Item = &'a StepRecord>,
    summaries: &[RequestSummary],
) -> Vec<String> {
    let finished = steps.into_iter().filter(|step| step.ended.is_some());
    finished
        .filter_map(|step| {
            let sent = step.results_of::<RequestResults>()?.attempts;
            let logged = summaries.iter().find(|a| a.step == step.name).map_or(0, |a| a.attempts);
            (sent != Some(logged)).then(|| match sent {
                Some(sent) => {
                    format!(
                        "Step {} sent {sent} requests, but the run folder has records of {logged}.",
                        step.name
                    )
                }
                None => format!("Step {} did not record how many requests it sent.", step.name),
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use kab_evidence::clock::Mono;
    use kab_evidence::jsonl::JsonlWriter;

    use super::*;

    fn line(step: &str, status: Option<u16>, selected: Option<Selected>) -> AttemptRecord {
        AttemptRecord {
            step: step.into(),
            via: "apiserver".into(),
            identity: "load".into(),
            method: "GET".into(),
            path: "/x".into(),
            intended: None,
            is_awaited: None,
            sent: Mono::from_nanos(10),
            done: Mono::from_nanos(30),
            status,
            class: status.map_or(Class::Indeterminate, Class::of_status),
            bytes_out: 0,
            bytes_in: 7,
            selected,
            pointer_in_error: None,
            excerpt: String::new(),
        }
    }

    fn round_trip(lines: Vec<AttemptRecord>) -> Vec<RequestSummary> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("attempts.jsonl");
        let file = JsonlWriter::append_to(&path).unwrap();
        lines.into_iter().for_each(|line| file.append(line));
        file.finish().unwrap();
        read(&path, &mut Vec::new()).unwrap().0
    }

    #[test]
    fn summary_has_the_last_request_and_counts_all() {
        let summaries = round_trip(vec![
            line("a", Some(409), None),
            line("b", None, None),
            line("a", Some(200), Some(Selected::Entries(3))),
        ]);
        assert_eq!(summaries.iter().map(|a| a.step.as_str()).collect::<Vec<_>>(), ["b", "a"]);
        let a = &summaries[1];
        assert_eq!((a.status, a.attempts, a.answered), (Some(200), 2, 2));
        assert_eq!(a.outcomes, BTreeMap::from([("conflict".into(), 1), ("applied".into(), 1)]));
        assert_eq!((a.took, &a.selected), (Some(Nanos(20)), &Some(Selected::Entries(3))));
        assert_eq!((summaries[0].status, summaries[0].answered), (None, 0));
    }

    #[test]
    fn the_lowest_number_is_kept() {
        let numbers = [Some(5.0), Some(3.0), None, Some(4.0)];
        let lines = numbers.map(|number| line("a", Some(200), number.map(Selected::Number)));
        assert_eq!(round_trip(lines.into())[0].lowest, Some(3.0));
    }

    #[test]
    fn an_unlogged_request_invalidates_the_cell() {
        let step = |sent: u64| StepRecord {
            name: "a".into(),
            verb: "attempt".into(),
            started: Mono::from_nanos(1),
            ended: Some(Mono::from_nanos(2)),
            results: RequestResults { attempts: Some(sent), ..Default::default() }.into(),
        };
        let summaries = round_trip(vec![line("a", Some(200), None)]);
        assert_eq!(validity_problems(&[step(1)], &summaries), Vec::<String>::new());
        assert_eq!(validity_problems(&[step(2)], &summaries).len(), 1);
        assert_eq!(validity_problems(&[step(1)], &[]).len(), 1);
    }
}
