//! JUnit XML with a test case for each check. A problem fails it, and a gap makes it skipped.

use quick_junit::{NonSuccessKind, Report, SerializeError, TestCase, TestCaseStatus, TestSuite};

use super::terminal;
use crate::Inspection;
use crate::inspection::{CheckStatus, Severity};

pub fn junit(inspection: &Inspection) -> Result<String, SerializeError> {
    let mut suite = TestSuite::new(&inspection.target);
    for check in &inspection.checks {
        let findings: Vec<_> =
            inspection.open_findings().filter(|one| one.check == check.id).collect();
        let problem = findings.iter().find(|finding| finding.severity == Severity::Problem);
        let gap = inspection.not_seen.iter().find(|gap| gap.checks.contains(&check.id));
        let mut status = TestCaseStatus::success();
        if let Some(problem) = problem {
            status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_message(&problem.title);
        } else if let Some(gap) = gap {
            status = TestCaseStatus::skipped();
            let state = if gap.is_undecided { "undecided" } else { "not seen" };
            status.set_message(format!("{state}: {} ({})", gap.subject, gap.why));
        } else if check.status == CheckStatus::Incomplete {
            status = TestCaseStatus::skipped();
            status.set_message(match inspection.is_validated {
                Some(false) => "no API server validated the files",
                _ => "incomplete; see the notes in the report",
            });
        }
        let mut case = TestCase::new(check.id, status);
        if !findings.is_empty() {
            let texts: Vec<_> = findings.into_iter().map(terminal::finding).collect();
            case.set_system_out(texts.join("\n"));
        }
        suite.add_test_case(case);
    }
    let mut report = Report::new("kab inspect");
    report.add_test_suite(suite);
    report.to_string()
}
