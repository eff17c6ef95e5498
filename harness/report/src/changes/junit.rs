//! Changes as JUnit XML: a test case for each run and system, which fails if anything became worse.

use kab_verdict::change::Gap;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::Compared;
use super::markdown::{number, verdict};

pub(super) fn junit(compared: &Compared) -> Result<String, quick_junit::SerializeError> {
    let mut report = Report::new("kab compare");
    let mut suite = TestSuite::new(format!("{} after {}", compared.b, compared.a));
    for pair in &compared.changes.compared {
        let verdicts = compared.changes.verdicts.iter();
        let verdicts = verdicts.filter(|c| c.run == pair.run && c.system == pair.system);
        let numbers = compared.changes.numbers.iter();
        let numbers = numbers.filter(|c| c.run == pair.run && c.system == pair.system);
        let changes: Vec<(bool, String)> = verdicts
            .map(|change| (change.is_regression(), verdict(change)))
            .chain(numbers.map(|change| (change.is_regression(), number(change))))
            .collect();
        let worse: Vec<_> = changes.iter().filter(|(worse, _)| *worse).collect();
        let mut status = TestCaseStatus::success();
        if let Some((_, first)) = worse.first() {
            status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_message(match worse.len() {
                1 => first.clone(),
                all => format!("{first} (and {} more)", all - 1),
            });
        }
        let mut case = TestCase::new(format!("{} [{}]", pair.run, pair.system), status);
        let lines: Vec<_> = changes.into_iter().map(|(_, lines)| lines).collect();
        if !lines.is_empty() {
            case.set_system_out(lines.join("\n"));
        }
        suite.add_test_case(case);
    }
    let numbers =
        compared.changes.not_compared.iter().filter(|number| number.gap != Gap::NoInterval);
    let numbers =
        numbers.map(|number| format!("{} / {}: {}", number.run, number.cell, number.what));
    for missing in compared.changes.unmatched.iter().cloned().chain(numbers) {
        let mut status = TestCaseStatus::skipped();
        status.set_message(missing.clone());
        suite.add_test_case(TestCase::new(missing, status));
    }
    report.add_test_suite(suite);
    report.to_string()
}
