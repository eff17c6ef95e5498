//! Finds the periods of injected faults and etcd maintenance, which charts mark on their time axis.

use kab_evidence::clock::Mono;
use kab_evidence::event::{Event, EventKind};
use kab_evidence::kinds::{FaultKind, StepVerb};
use kab_evidence::record::CellRecord;
use kab_scenario::renamed::current;
use kab_verdict::Nanos;

use crate::plot::FaultWindow;

/// Returns the faults and the maintenance within `cell`, relative to `origin`.
pub(super) fn windows(events: &[Event], cell: &CellRecord, origin: Mono) -> Vec<FaultWindow> {
    let since = |at: Mono| Nanos(at.signed_since(origin));
    let maintenance =
        cell.steps.iter().filter(|step| step.verb == StepVerb::Etcd).map(|step| FaultWindow {
            name: format!("etcd: {}", step.name),
            from: since(step.started),
            to: step.ended.map(since),
        });
    injected(events, cell, origin).into_iter().chain(maintenance).collect()
}

/// Like [`windows`], without the maintenance.
pub(crate) fn injected(events: &[Event], cell: &CellRecord, origin: Mono) -> Vec<FaultWindow> {
    let since = |at: Mono| Nanos(at.signed_since(origin));
    let Some(first) = cell.steps.first() else { return Vec::new() };
    let last = cell.steps.last().and_then(|step| step.ended);
    let in_cell =
        |event: &&Event| event.at >= first.started && last.is_none_or(|last| event.at <= last);
    let faults = || {
        events.iter().filter(in_cell).filter_map(|event| match &event.what {
            EventKind::Fault { fault, target, .. } => Some((event.at, fault, target)),
            _ => None,
        })
    };
    let injected = faults().filter(|(_, fault, _)| !fault.is_revert());
    injected
        .map(|(at, fault, target)| {
            let later = faults().find(|(then, _, other)| *then > at && *other == target);
            // A kill without a later event for the same target is an instant. Other faults last until the cell ends.
            let end = later.map(|(then, ..)| then).or(last.filter(|_| *fault != FaultKind::Kill));
            FaultWindow {
                name: format!("{target}: {}", current(fault.name())),
                from: since(at),
                to: end.map(since),
            }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use kab_evidence::record::StepRecord;

    use super::*;

    #[test]
    fn a_fault_lasts_until_it_is_undone_and_a_kill_is_an_instant() {
        let step = |verb: &str, from, to| StepRecord {
            name: verb.into(),
            verb: verb.into(),
            started: Mono::from_nanos(from),
            ended: Some(Mono::from_nanos(to)),
            results: Default::default(),
        };
        let cell = CellRecord {
            steps: vec![step("load", 100, 190), step("etcd", 190, 200)],
            ..CellRecord::default()
        };
        let fault = |at, fault: &str, target: &str| Event {
            at: Mono::from_nanos(at),
            what: EventKind::Fault { fault: fault.into(), target: target.into(), pid: None },
        };
        let events = [
            fault(50, "stop", "webhook"),
            fault(110, "stop", "webhook"),
            fault(120, "kill", "etcd"),
            fault(130, "continue", "webhook"),
            fault(140, "frozen", "worker"),
        ];
        let found = windows(&events, &cell, Mono::from_nanos(100));
        let actual: Vec<_> =
            found.iter().map(|w| (w.name.as_str(), w.from.0, w.to.map(|to| to.0))).collect();
        assert_eq!(
            actual,
            [
                ("webhook: pause", 10, Some(30)),
                ("etcd: kill", 20, None),
                ("worker: frozen", 40, Some(100)),
                ("etcd: etcd", 90, Some(100)),
            ]
        );
    }
}
