//! Renders the results of a suite as JUnit XML for CI servers, with a test case for each run and system.

use kab_evidence::record::RoundOutcome;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::{Matrix, Row};
use crate::ReportError;

pub(super) fn junit(matrix: &Matrix) -> Result<String, ReportError> {
    let mut report = Report::new(format!("kab suite {}", matrix.suite));
    for part in &matrix.parts {
        let mut suite = TestSuite::new(part.title.clone());
        suite.add_test_cases(part.rows.iter().flat_map(cases));
        suite.add_test_cases(part.rows.iter().flat_map(round_cases));
        report.add_test_suite(suite);
    }
    Ok(report.to_string()?)
}

/// An unexpected verdict is a JUnit failure, and with `--fail-on problem`, so is a problem. A missing or inconclusive verdict is a JUnit error.
fn cases(row: &Row) -> Vec<TestCase> {
    if row.cases.is_empty() {
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
        status
            .set_message(row.not_run.as_deref().or(row.gap()).unwrap_or("no claim was evaluated"));
        return vec![TestCase::new(row.name.clone(), status)];
    }
    let case = |cell: &super::SystemResult| {
        let problems = row.problems.iter().filter(|problem| problem.system == cell.system);
        let problems = problems.map(|problem| problem.sentence.as_str());
        let failure = Vec::from_iter(problems.chain(cell.surprise.as_deref())).join(" ");
        let status = match cell.verdict.as_str() {
            _ if !failure.is_empty() => {
                let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
                status.set_message(failure);
                status
            }
            "inconclusive" => {
                let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
                status.set_message(&cell.reason);
                status
            }
            _ => TestCaseStatus::success(),
        };
        let mut case = TestCase::new(format!("{} [{}]", row.name, cell.system), status);
        case.set_system_out(format!(
            "{}: {}\n{}",
            cell.verdict,
            cell.reason,
            cell.headline.join("; ")
        ));
        case
    };
    row.cases.iter().map(case).collect()
}

/// The worst verdict of a repeated run can be an expected problem, which must not hide a round that went wrong.
fn round_cases(row: &Row) -> impl Iterator<Item = TestCase> {
    row.rounds.iter().zip(1..).filter_map(|(outcome, number)| {
        let (kind, message) = match outcome {
            RoundOutcome::AsExpected => return None,
            RoundOutcome::Unexpected => {
                (NonSuccessKind::Failure, "a claim did not come out as expected")
            }
            RoundOutcome::Inconclusive => (NonSuccessKind::Error, "the round is inconclusive"),
            RoundOutcome::Failed => (NonSuccessKind::Error, "the round failed"),
            RoundOutcome::NoReport => (NonSuccessKind::Error, "the round has no report"),
        };
        let mut status = TestCaseStatus::non_success(kind);
        status.set_message(message);
        Some(TestCase::new(format!("{} [round {number}]", row.name), status))
    })
}

#[cfg(test)]
mod tests {
    use kab_evidence::suite::SuiteEntry;
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn an_unexpected_verdict_does_not_fail_a_system_with_a_similar_name() {
        let record = include_str!("../../tests/fixtures/version-1/record.json");
        let mut record: Value = serde_json::from_str(record).unwrap();
        record["verdicts"] = json!([{
            "claim": "c", "statement": "", "system": "hardenedPolicy", "cell": "hardenedPolicy",
            "verdict": "refuted", "expected": "confirmed", "reason": "", "measurements": {},
        }]);
        let of = |verdict: &str| json!({ "verdict": verdict, "reason": "" });
        let risk = json!({
            "question": "", "statement": "", "controls": 0, "controlsHeld": 0,
            "systems": { "hardened": of("confirmed"), "hardenedPolicy": of("refuted") },
        });
        let report = serde_json::from_value(json!({ "record": record, "risk": risk })).unwrap();
        let text = String::new;
        let (part, name, question, scenario) = (text(), text(), text(), text());
        let entry = SuiteEntry {
            part,
            name,
            question,
            scenario,
            set: Vec::new(),
            seed: 1,
            repeat: None,
            not_run: None,
        };
        let cases = cases(&Row::read(&entry, &Some(report)));
        let failed = |case: &TestCase| matches!(case.status, TestCaseStatus::NonSuccess { .. });
        assert_eq!(cases.iter().map(failed).collect::<Vec<_>>(), [false, true]);
    }
}
