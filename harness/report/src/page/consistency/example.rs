//! Shows one violation: the operations that cannot all be true, as text and on a timeline with the faults.

use kab_history::{Operation, Request};
use kab_verdict::history::{CheckedHistory, FoundAnomaly};
use kab_verdict::value::grouped;

use super::{between, wording};
use crate::page::widgets::Figure;
use crate::plot::{self, Period};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Example {
    /// The anomaly and its count.
    pub title: String,
    /// Explains this kind of anomaly.
    pub sentence: &'static str,
    /// The object, the time and the last fault.
    pub context: String,
    /// By start: the request with its response; and its id, server and times.
    pub operations: Vec<(String, String)>,
    pub timeline: Figure,
}

impl Example {
    pub(super) fn new(history: &CheckedHistory, found: &FoundAnomaly) -> Self {
        let (name, sentence) = wording::anomaly(found.anomaly);
        let mut sorted: Vec<_> = found.example.iter().collect();
        sorted.sort_by_key(|operation| operation.start);
        let start = sorted.first().map_or(0, |operation| operation.start);
        let end = sorted.iter().map(|operation| operation.end).fold(start, u64::max);
        let period = |label, from, to: u64, class| Period {
            label,
            from: between(start, from),
            to: between(start, to.min(end)),
            class,
        };

        let (mut operations, mut periods) = (Vec::new(), Vec::new());
        for (letter, operation) in ('A'..).zip(sorted) {
            let (request, response) = (
                wording::request(operation.request),
                wording::response(operation, found.key, &history.name_prefix),
            );
            let other = operation.key.filter(|key| Some(*key) != found.key);
            let other =
                other.map(|key| format!(" ({}{key})", history.name_prefix)).unwrap_or_default();
            operations.push((
                format!("{letter}: {request}{other} → {response}"),
                source(history, operation, start),
            ));
            let class = if found.example.first() == Some(operation) { "bad" } else { "s1" };
            periods.push(period(
                format!("{letter}: {}", wording::verb(operation.request)),
                operation.start,
                operation.end,
                class,
            ));
        }
        let faults =
            history.faults().iter().filter(|fault| fault.start <= end && start <= fault.end);
        periods.extend(
            faults.map(|fault| period(fault.fault.clone(), fault.start, fault.end, "open")),
        );

        let legend = [("bad", "suspect operation"), ("s1", "other operation"), ("open", "fault")]
            .into_iter();
        let legend =
            legend.filter(|(class, _)| periods.iter().any(|period| period.class == *class));
        let times: Vec<_> = periods
            .iter()
            .map(|period| format!("{} from {} to {}", period.label, period.from, period.to))
            .collect();
        Self {
            title: format!("{name}: {} found", grouped(found.count)),
            sentence,
            context: context(history, found),
            operations,
            timeline: Figure {
                title: format!("{name}: each request, from sending to response"),
                description: times.join("; "),
                caption: String::new(),
                legend: legend.map(|(class, label)| (class, label.to_owned())).collect(),
                plot: plot::operations(&periods),
            },
        }
    }
}

fn source(history: &CheckedHistory, operation: &Operation, origin: u64) -> String {
    let server = history
        .servers
        .get(usize::from(operation.server))
        .map_or("an unknown server", String::as_str);
    let (start, end) = (between(origin, operation.start), between(origin, operation.end));
    let time = match operation.request {
        Request::Watch { .. } if start == end => format!("at {end}"),
        _ => format!("from {start} to {end}"),
    };
    format!("operation {}, client {} on {server}, {time}", operation.id, operation.client)
}

fn context(history: &CheckedHistory, found: &FoundAnomaly) -> String {
    let Some(suspect) = found.example.first() else { return String::new() };
    let object =
        found.key.map(|key| format!("object {}{key}, ", history.name_prefix)).unwrap_or_default();
    let fault = match history.faults().iter().rfind(|fault| fault.start <= suspect.end) {
        None if history.faults().is_empty() => "without any fault".to_owned(),
        None => "before the first fault".to_owned(),
        Some(fault) if suspect.start <= fault.end => {
            format!("during the fault {}", wording::fault(fault))
        }
        Some(fault) => format!(
            "{} after the fault {}",
            between(fault.end, suspect.start),
            wording::fault(fault)
        ),
    };
    format!("Example: {object}{} into the step, {fault}.", between(history.start, suspect.start))
}
