//! Tests that a stricter claim never gets a better verdict: only a bound of the gap itself decides an undecided one.

use std::sync::LazyLock;
use std::time::Duration;

use kab_evidence::oplog::Outcome;
use kab_evidence::record::Verdict::{self, Confirmed, Inconclusive};
use kab_evidence::results::{AccessResults, AuditResults, SqlResults};
use kab_scenario::model::Claim;
use kab_verdict::claim::evaluate_claim;
use kab_verdict::expression::{Expression, Truth};
use kab_verdict::objective::{Objective, ProbeOutcome};
use kab_verdict::path::Paths;
use kab_verdict::{CellMeasurements, Value};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::json;

use crate::blind_spots::{with_step, writes};
use crate::support::*;

struct Case {
    cell: CellMeasurements,
    /// True, but only because of the gap.
    condition: &'static str,
    /// Each accepts the gap.
    bounds: &'static [&'static str],
    /// True conditions that would be true with any size of the gap.
    others: Vec<String>,
}

/// `gap` has the ends of the paths that show it.
fn case(
    cell: CellMeasurements,
    condition: &'static str,
    gap: &[&str],
    bounds: &'static [&'static str],
) -> Case {
    let mut others = sums(&cell);
    for (path, value) in Paths::of(&cell).iter() {
        let Some(Value::Count(count)) = value else { continue };
        // Most counts are far from any gap, and would crowd out the others.
        let is_near = ["write.ops.", "write.classes.deadline", "last.", "other.status"];
        if !is_near.iter().any(|start| path.starts_with(start)) {
            continue;
        }
        others.push(format!("{path} >= 0"));
        if !gap.iter().any(|end| path.ends_with(end)) {
            others.extend(["==", ">=", "<="].map(|operator| format!("{path} {operator} {count}")));
        }
    }
    Case { cell, condition, bounds, others }
}

/// The counts that add up to a total, whatever has happened.
const PARTITIONS: [(&[&str], &str); 6] = [
    (&["write.ops.ok", "write.ops.failed", "write.ops.indeterminate"], "write.ops.sent"),
    (
        &["write.ops.ok", "write.ops.failed", "write.ops.indeterminate", "write.ops.missed"],
        "write.ops.scheduled",
    ),
    (&["write.classes['http-201']", "write.classes.deadline"], "write.ops.sent"),
    (&["write.classes['http-201']", "write.classes['http-400']"], "write.ops.sent"),
    (
        &["last.outcomes.applied", "last.outcomes.denied", "last.outcomes.indeterminate"],
        "last.attempts",
    ),
    (&["last.denied", "last.allowed", "last.undecided"], "last.requests"),
];

/// Returns each way to write the sums that are true in `cell`.
fn sums(cell: &CellMeasurements) -> Vec<String> {
    let mut sums = Vec::new();
    for (parts, total) in PARTITIONS {
        for operator in ["==", ">=", "<="] {
            sums.push(format!("{} {operator} {total}", parts.join(" + ")));
            for part in parts {
                let others = Vec::from_iter(parts.iter().copied().filter(|other| other != part));
                sums.push(format!("{part} {operator} {total} - {}", others.join(" - ")));
            }
        }
    }
    let paths = Paths::of(cell);
    sums.retain(|sum| Expression::compile(sum).unwrap().evaluate(&paths) == Truth::True);
    sums
}

fn requests(last: serde_json::Value) -> CellMeasurements {
    let summary = |step, mut fields: serde_json::Value| {
        let common = json!({ "step": step, "who": "", "method": "GET", "path": "/", "bytes": 300, "attempts": 4, "answered": 4 });
        fields.as_object_mut().unwrap().extend(common.as_object().unwrap().clone());
        serde_json::from_value(fields).unwrap()
    };
    let other = summary("other", json!({ "status": 200, "outcomes": { "applied": 4 } }));
    CellMeasurements { attempts: vec![summary("last", last), other], ..Default::default() }
}

static CASES: LazyLock<Vec<Case>> = LazyLock::new(|| {
    let errors =
        |outcome| measured(&writes(&[(2, search::SLOW, Outcome::Ok), (18, PLAIN, outcome)]));
    let unknown = ["indeterminate", "deadline"];
    let bounds = &[
        "write.ops.indeterminate <= 18",
        "write.classes.deadline > 0",
        "write.ops.ok * 10 >= write.ops.sent",
    ];
    let is_fast = "write.response.p50 < duration('100ms')";
    let access = |results: AccessResults| measured(&with_step("access", results));
    vec![
        case(errors(Outcome::Indeterminate), "write.ops.failed == 0", &unknown, bounds),
        case(errors(Outcome::Indeterminate), is_fast, &unknown, bounds),
        case(errors(Outcome::Failed), is_fast, &["failed"], &["write.ops.failed < 19"]),
        case(
            access(AccessResults { untried: 2, ..Default::default() }),
            "last.leaks == 0",
            &["untried"],
            &["last.untried == 2"],
        ),
        case(
            access(AccessResults { undecided: 2, ..Default::default() }),
            "last.leaks == 0",
            &["undecided"],
            &["last.undecided < 3"],
        ),
        case(
            measured(&with_step("audit", AuditResults { interrupted: true, ..Default::default() })),
            "last.writes < 5",
            &[],
            &["last.interrupted"],
        ),
        case(
            measured(&with_step("sql", SqlResults { state: "42501".into(), ..Default::default() })),
            "last.rows == 0",
            &[],
            &["!last.ok", "last.state == '42501'"],
        ),
        case(
            requests(
                json!({ "status": 403, "class": "denied", "outcomes": { "applied": 1, "denied": 3 } }),
            ),
            "last.bytes < 1000",
            &["last.status", "denied"],
            &["last.status == 403", "last.class == 'denied'"],
        ),
        case(
            requests(
                json!({ "status": 500, "class": "indeterminate", "outcomes": { "applied": 1, "indeterminate": 3 } }),
            ),
            "last.outcomes.applied <= 1",
            &["indeterminate"],
            &["last.outcomes.indeterminate == 3"],
        ),
    ]
});

impl Case {
    fn verdict(&self, in_confirmed: &[&str], in_needs: &[&str]) -> Verdict {
        let confirmed = [&[self.condition], in_confirmed].concat().join(" && ");
        let stricter = Claim {
            needs: in_needs.iter().map(|need| (*need).to_owned()).collect(),
            ..claim(&confirmed, &format!("!({})", self.condition))
        };
        evaluate_claim(&stricter, &self.cell, &[]).verdict
    }

    /// Returns `None` unless the case is about a load.
    fn passes_as_probe(&self, added: &[&str]) -> Option<bool> {
        self.condition.strip_prefix("write.")?;
        let hold = [&[self.condition], added].concat().join(" && ").replace("write.", "");
        let objective = Objective::new(&hold, Duration::from_secs(1)).unwrap();
        Some(objective.evaluate(self.cell.step("write").unwrap()) == ProbeOutcome::Passed)
    }
}

proptest! {
    #[test]
    fn no_other_condition_turns_an_undecided_claim_into_a_pass(case: Index, added in vec(any::<Index>(), 0..5), split: Index) {
        let case = case.get(&CASES);
        let added = Vec::from_iter(added.iter().map(|index| index.get(&case.others).as_str()));
        let (in_confirmed, in_needs) = added.split_at(split.index(added.len() + 1));
        prop_assert_eq!(case.verdict(in_confirmed, in_needs), Inconclusive, "{} with {:?}", case.condition, added);
        prop_assert_ne!(case.passes_as_probe(&added), Some(true), "{} with {:?}", case.condition, added);
    }
}

#[test]
fn no_sum_is_a_bound() {
    let mut tried = 0;
    for case in CASES.iter() {
        for sum in sums(&case.cell) {
            assert_eq!(case.verdict(&[&sum], &[]), Inconclusive, "{} with {sum}", case.condition);
            tried += 1;
        }
    }
    assert!(tried > 100, "{tried}");
}

#[test]
fn a_bound_of_the_gap_does() {
    for case in CASES.iter() {
        for bound in case.bounds {
            assert_eq!(
                [case.verdict(&[bound], &[]), case.verdict(&[], &[bound])],
                [Confirmed; 2],
                "{bound}"
            );
            assert_ne!(case.passes_as_probe(&[bound]), Some(false), "{bound}");
        }
    }
}

#[test]
fn a_claim_without_problem_is_protected_too() {
    let manual = Claim {
        problem: None,
        ..claim("write.ops.failed == 0 && write.ops.ok > 0", "write.ops.failed > 0")
    };
    assert_eq!(evaluate_claim(&manual, &CASES[0].cell, &[]).verdict, Inconclusive);
}
