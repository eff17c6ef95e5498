//! Converts measurements to JSON with the names that claims use. Most types already serialise that
//! way; this module renames fields, and omits values that would mislead.

use kab_evidence::attempt::{Class, Selected};
use kab_history::Validity;
use kab_scenario::measure::{HISTORY, Kind};
use serde_json::{Map, Value as Json, json};

use crate::measure::history::CheckedHistory;
use crate::measure::measurements::{Capacity, Metered, StepMeasurements};
use crate::measure::operations::apiserver_time::ApiServerTime;
use crate::measure::operations::kinds::KindMeasurements;
use crate::measure::operations::outcome::Ops;
use crate::measure::operations::waterfall::{Chain, Segment};
use crate::measure::requests::RequestSummary;
use crate::measure::watch::{EventCounts, Standing, Streams, Watch, Watched, WatchedGroup};

/// Converts a step that sends operations.
pub(super) fn step(step: &StepMeasurements) -> Json {
    // For a closed loop there is no intended rate.
    let rate = step.rate.map(|rate| match rate.closed {
        true => json!({ "achieved": rate.achieved }),
        false => json!({ "intended": rate.intended, "achieved": rate.achieved }),
    });
    let kinds = step.kinds.iter().map(|of| (of.kind.name().to_owned(), kind(of)));
    let phases = step.phases.iter().map(|phase| (phase.name.clone(), json!(phase)));
    let waterfall = step.waterfall.as_ref();
    json!({
        "ops": step.ops.as_ref().map(ops),
        "classes": step.classes,
        "media": step.media,
        "rate": rate,
        "response": step.response,
        "service": step.service,
        "lateness": step.lateness,
        "kinds": kinds.collect::<Map<_, _>>(),
        "delivery": step.delivery,
        "phases": phases.collect::<Map<_, _>>(),
        "watched": step.watched.as_ref().map(watched),
        "coverage": step.coverage,
        "stored": step.stored,
        "deletes": step.deletes,
        "reviews": step.reviews,
        "apiserver": step.apiserver.as_ref().map(apiserver_time),
        "waterfall": {
            "acknowledgement": waterfall.and_then(|waterfall| chain(&waterfall.acknowledgement)),
            "delivery": waterfall.and_then(|waterfall| chain(&waterfall.delivery)),
        },
        "capacity": step.capacity.as_ref().map(capacity),
        "server": step.servers,
        "cost": step.cost,
    })
}

fn kind(of: &KindMeasurements) -> Json {
    json!({ "ops": ops(&of.ops), "response": of.response, "service": of.service })
}

/// Without a single line in the operation log, its counts mean nothing.
fn ops(of: &Ops) -> Json {
    match of.recorded {
        0 => json!({ "scheduled": of.scheduled }),
        _ => merged([json!(of), json!({ "dropped": of.missed })]),
    }
}

fn apiserver_time(of: &ApiServerTime) -> Json {
    let (count, coverage, outside) = (of.count, of.coverage, of.outside);
    let found = json!({ "count": count, "coverage": coverage, "outside": outside });
    // Without a single request, the durations would be 0.
    if count == 0 { found } else { merged([found, segments(&of.segments, &of.whole)]) }
}

fn chain(of: &Chain) -> Option<Json> {
    let count = json!({ "count": of.count });
    (of.count > 0).then(|| merged([count, segments(&of.segments, &of.whole)]))
}

fn segments(parts: &[Segment], whole: &Segment) -> Json {
    let parts = parts.iter().map(|part| (part.name.clone(), json!(part)));
    parts.chain([("whole".to_owned(), json!(whole))]).collect::<Map<_, _>>().into()
}

fn capacity(of: &Capacity) -> Json {
    let found = &of.found;
    // If a complete search found no rate that passes, the capacity is 0.
    let finished = found.complete && !found.probes.is_empty();
    json!({
        "passed": found.held.or(finished.then_some(0.0)),
        "failed": found.broke,
        "probes": found.probes.len(),
        "contradictions": found.contradictions.len(),
        "generatorLimited": found.ceiling.is_some(),
        "complete": found.complete,
    })
}

/// Whether a search ended without a rate that failed, so that the limit is above every rate. JSON
/// has no number for that.
pub(super) fn never_failed(of: &Capacity) -> bool {
    let found = &of.found;
    found.complete && !found.probes.is_empty() && found.ceiling.is_none() && found.broke.is_none()
}

/// Converts a `request` step.
pub(super) fn attempt(of: &RequestSummary) -> Json {
    let selected = of.selected.as_ref();
    let count = |class: Class| of.outcomes.get(class.name()).copied().unwrap_or(0);
    let outcomes = Class::ALL.map(|class| (class.name().to_owned(), count(class).into()));
    json!({
        "status": of.status,
        "class": of.class.name(),
        "took": of.took,
        "response": of.response,
        "bytes": of.bytes,
        "found": selected.map(|selected| *selected != Selected::Absent),
        "value": selected.and_then(|selected| match selected {
            Selected::Text(text) => Some(text.clone()),
            Selected::Number(number) => Some(number.to_string()),
            Selected::Flag(flag) => Some(flag.to_string()),
            Selected::Absent | Selected::Entries(_) => None,
        }),
        "number": selected.and_then(|selected| match selected {
            Selected::Number(number) => Some(*number),
            _ => None,
        }),
        "count": selected.and_then(|selected| match selected {
            Selected::Entries(count) => Some(*count),
            _ => None,
        }),
        "attempts": of.attempts,
        "answered": of.answered,
        "outcomes": outcomes.into_iter().collect::<Map<_, _>>(),
    })
}

/// Converts a `history` step. If it is undecided, "not violated" and "0 violations" would mislead.
pub(super) fn history(of: &CheckedHistory) -> Json {
    let is_undecided = of.validity() == Validity::Undecided;
    let count = |name: &str| {
        of.anomalies
            .iter()
            .find(|found| json!(found.anomaly) == name)
            .map_or(0, |found| found.count)
    };
    let names = HISTORY.get("anomalies").into_iter().flat_map(Kind::names);
    let result = json!({
        "valid": of.validity() == Validity::Valid,
        "violated": of.validity() == Validity::Violated,
        "violations": of.violations(),
        "anomalies": names.map(|name| (name.to_owned(), count(name).into())).collect::<Map<_, _>>(),
    });
    let faults = of.faults();
    let mut times: Vec<_> = faults.iter().filter_map(|fault| fault.recovery).collect();
    times.sort_unstable();
    let unrecovered = faults.len() - times.len();
    let recovery =
        json!({ "p50": times.get(times.len().saturating_sub(1) / 2), "max": times.last() });
    let effective = faults.iter().filter(|fault| fault.effect.is_some()).count();
    let counts = of.availability.as_ref().map(|availability| {
        json!({
            "ops": of.ops,
            "objects": of.objects,
            "faults": { "injected": faults.len(), "effective": effective, "unrecovered": unrecovered },
            "availability": availability,
            "recovery": (unrecovered == 0).then_some(recovery),
        })
    });
    merged(
        [Some(json!({ "undecided": is_undecided })), counts, (!is_undecided).then_some(result)]
            .into_iter()
            .flatten(),
    )
}

/// Converts the server metrics of a step without an operation log.
pub(super) fn metered(of: &Metered) -> Json {
    json!({ "server": of.servers, "cost": of.cost })
}

/// Converts the totals over all watchers.
pub(super) fn watch(of: &Watch) -> Json {
    let kept = of.guarantees.iter().filter_map(|result| {
        let kept = match result.standing {
            Standing::Held => true,
            Standing::Broken => false,
            Standing::NotCheckable => return None,
        };
        Some((result.guarantee.name().to_owned(), kept.into()))
    });
    let kept: Map<_, _> = kept.collect();
    // If nothing was checked, "0 violations" would mislead.
    let checked = !kept.is_empty() && of.account.expected > 0;
    let violations: u64 = of.guarantees.iter().map(|result| result.broken).sum();
    let more = json!({
        "violations": checked.then_some(violations),
        "coverage": of.coverage(),
        "lag": of.lag,
        "disconnected": of.away,
        "across": of.across.as_ref().filter(|across| across.received > 0),
    });
    merged([events(of, &of.account, &of.streams), kept.into(), more])
}

/// Converts the watchers of one `subscribe` step.
pub(super) fn watchers(all: &Watch, of: &WatchedGroup) -> Json {
    merged([
        events(all, &of.account, &of.streams),
        json!({ "lag": of.lag, "disconnected": of.away }),
    ])
}

fn events(all: &Watch, account: &EventCounts, streams: &Streams) -> Json {
    if all.rollback.is_some() {
        return merged([json!(streams), json!({ "silentWatchers": null })]);
    }
    // Where no event was expected, no count of them means anything.
    let account = match account.expected {
        0 => json!({ "expected": 0 }),
        _ => json!(account),
    };
    merged([account, json!(streams)])
}

fn watched(of: &Watched) -> Json {
    merged([json!(of), json!({ "received": of.lag.count, "disconnected": of.away })])
}

/// Merges the fields of `objects` into one object.
pub(super) fn merged(objects: impl IntoIterator<Item = Json>) -> Json {
    let fields = objects.into_iter().flat_map(|one| match one {
        Json::Object(fields) => fields,
        _ => Map::new(),
    });
    fields.collect::<Map<_, _>>().into()
}
