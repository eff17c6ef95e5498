//! Tests the measurements of a history under the names that claims use.

use kab_evidence::results::FaultWindow;
use kab_history::{Consistency, Version};
use serde_json::json;

use super::*;
use crate::path::Paths;
use crate::{CellMeasurements, Nanos, Value};

const TICK: u64 = 100_000_000;

/// Two servers take turns with one create each tick, for 100 ticks. A fault lasts from tick 20 to 40,
/// and the creates from tick 25 to 48 time out.
fn check(change: impl FnOnce(&mut HistoryResults, &mut Vec<Operation>)) -> CellMeasurements {
    let create = |tick: u8| {
        let id = u64::from(tick) + 1;
        let version =
            Version { revision: id, write: id, uid: id, finalizer: false, deleting: false };
        let response =
            if (25..49).contains(&tick) { Response::Unknown } else { Response::Object(version) };
        let (key, request) = (Some(tick.into()), Request::Create { finalizer: false });
        Operation {
            id,
            client: 0,
            server: tick % 2,
            start: (id - 1) * TICK,
            end: id * TICK,
            key,
            request,
            response,
        }
    };
    let mut operations = (0..100).map(create).collect();
    let fault = FaultWindow {
        start: 20 * TICK,
        end: 40 * TICK,
        effect: Some("seen".into()),
        ..FaultWindow::default()
    };
    let mut results = HistoryResults {
        operations: 100,
        end: 100 * TICK,
        settled: true,
        faults: vec![fault],
        ..HistoryResults::default()
    };
    change(&mut results, &mut operations);
    CellMeasurements {
        histories: vec![CheckedHistory::new("h", &results, &operations)],
        ..CellMeasurements::default()
    }
}

#[track_caller]
fn assert_values<const N: usize>(cell: &CellMeasurements, expected: [(&str, Value); N]) {
    for (name, value) in expected {
        assert_eq!(Paths::of(cell).get(&format!("h.{name}")), Some(value), "{name}");
    }
}

#[test]
fn a_valid_history_has_all_measurements() {
    let cell = check(|_, _| ());
    assert_eq!(
        Paths::of(&cell).iter().find(|(path, value)| path.starts_with("h.") && value.is_none()),
        None
    );
    assert_values(
        &cell,
        [
            ("valid", Value::Flag(true)),
            ("ops.writes", Value::Count(76)),
            ("ops.unknown", Value::Count(24)),
            ("availability.overall", Value::Ratio(0.75)),
            ("availability.duringFaults", Value::Ratio(0.25)),
            ("recovery.max", Value::Duration(Nanos(1_100_000_000))),
        ],
    );
    let fault = &cell.histories[0].faults()[0];
    assert_eq!(
        (fault.writes, fault.longest_gap),
        (Answered { sent: 20, answered: 5 }, Nanos(2_500_000_000))
    );
}

#[test]
fn a_violation_counts_even_if_the_history_did_not_settle() {
    let cell = check(|results, operations| {
        results.settled = false;
        let (request, response) = (Request::Get(Consistency::Latest), Response::NotFound);
        operations[99] = Operation { key: Some(0), request, response, ..operations[99] };
    });
    assert_values(
        &cell,
        [
            ("valid", Value::Flag(false)),
            ("violated", Value::Flag(true)),
            ("anomalies.lostWrite", Value::Count(1)),
        ],
    );
}

#[test]
fn a_history_that_shows_too_little_is_neither_valid_nor_violated() {
    for (cell, limitation) in [
        (check(|_, operations| operations.truncate(99)), Limitation::IncompleteFile),
        (
            check(|_, operations| {
                operations.iter_mut().for_each(|one| one.response = Response::Rejected);
            }),
            Limitation::NoWrites,
        ),
        (check(|results, _| results.settled = false), Limitation::NotSettled),
        (check(|results, _| results.faults[0].effect = None), Limitation::FaultWithoutEffect),
    ] {
        assert_values(&cell, [("undecided", Value::Flag(true))]);
        for path in ["h.valid", "h.violated", "h.violations", "h.anomalies.lostWrite"] {
            assert_eq!(Paths::of(&cell).get(path), None);
            assert!(cell.why_unchecked(path).unwrap().ends_with(limitation.reason()));
        }
    }
}

#[test]
fn there_is_no_recovery_while_one_server_is_down() {
    let cell = check(|_, operations| {
        operations[50..].iter_mut().step_by(2).for_each(|one| one.response = Response::Rejected);
    });
    assert_values(&cell, [("faults.unrecovered", Value::Count(1))]);
    assert_eq!(Paths::of(&cell).get("h.recovery.max"), None);
}

#[test]
fn claims_can_name_every_anomaly() {
    let schema = json!(schemars::schema_for!(Anomaly));
    let names: Vec<_> = schema["oneOf"]
        .as_array()
        .unwrap()
        .iter()
        .map(|variant| variant["const"].as_str().unwrap())
        .collect();
    assert_eq!(names, kab_scenario::measured("history").unwrap().get("anomalies").unwrap().names());
}
