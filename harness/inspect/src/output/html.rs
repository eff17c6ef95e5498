//! `report.html`: a page without scripts or network requests. The template escapes every name.

use askama::Template;
use kab_report::display::html::render;
use kab_report::display::numbers::{amount, byte_size};
use kab_report::display::prose::{Prose, prose};
use kab_report::output::html::STYLE;
use kab_report::plot::{self, Bar, Plot};
use kab_verdict::value::grouped;

use super::{access, evidence_file, name_list, totals};
use crate::inspection::{CheckResult, CheckStatus, Finding, Gap, KindUsage, Severity, Storage};
use crate::names::MAX_NAMES;
use crate::{Inspection, Outcome};

const MAX_BARS: usize = 10;
const MAX_ROWS: usize = 25;
const MAX_ACCESS_ROWS: usize = 200;
const MAX_NAMES_IN_CELL: usize = 4;

#[derive(Template)]
#[template(path = "inspection.html")]
struct Page<'a> {
    inspection: &'a Inspection,
    style: &'a str,
}

pub fn html(inspection: &Inspection) -> Result<String, askama::Error> {
    render(&Page { inspection, style: STYLE })
}

impl Page<'_> {
    fn headline(&self) -> &'static str {
        match self.inspection.outcome() {
            Outcome::Problem => "kab found a problem",
            Outcome::Incomplete => "kab found no problem, but could not see or decide everything",
            Outcome::NoProblem if self.lacks_server() => {
                "kab found no problem, but no API server validated the files"
            }
            Outcome::NoProblem => "kab found no problem",
        }
    }

    fn lacks_server(&self) -> bool {
        self.inspection.is_validated == Some(false)
    }

    /// Returns the headings that have gaps, with these.
    fn gaps(&self) -> Vec<(&'static str, Vec<&Gap>)> {
        let (undecided, unseen): (Vec<_>, _) =
            self.inspection.not_seen.iter().partition(|gap| gap.is_undecided);
        let groups = [("Undecided changes", undecided), ("What kab could not see", unseen)];
        groups.into_iter().filter(|(_, gaps)| !gaps.is_empty()).collect()
    }

    fn totals(&self) -> String {
        totals(self.inspection)
    }

    fn prose(&self, text: &str) -> Prose {
        prose(text)
    }

    /// Returns the CSS class and the label of a finding.
    fn status(&self, finding: &Finding) -> (&'static str, &'static str) {
        match (finding.severity, finding.accepted.is_some()) {
            (Severity::Problem, false) => ("bad", "✗ Problem"),
            (Severity::Warning, false) => ("warning", "! Warning"),
            (Severity::Problem, true) => ("neutral", "Accepted problem"),
            (Severity::Warning, true) => ("neutral", "Accepted warning"),
        }
    }

    fn check_status(&self, check: &CheckResult) -> (&'static str, &'static str) {
        match check.status {
            CheckStatus::Passed if check.had_nothing_to_check() => {
                ("neutral", "nothing to look at")
            }
            CheckStatus::Passed if self.lacks_server() => ("neutral", "no finding"),
            CheckStatus::Passed => ("good", "✓ passed"),
            CheckStatus::Found => ("", "see the findings"),
            CheckStatus::Incomplete => ("neutral", "? incomplete"),
        }
    }

    /// The open findings, and then the accepted ones.
    fn findings(&self) -> Vec<&Finding> {
        let mut findings: Vec<_> = self.inspection.findings.iter().collect();
        findings.sort_by_key(|finding| finding.accepted.is_some());
        findings
    }

    fn names(&self, finding: &Finding) -> String {
        name_list(&finding.objects, MAX_NAMES)
    }

    fn evidence(&self, finding: &Finding) -> String {
        evidence_file(finding.evidence.scenario)
    }

    const fn access_headings(&self) -> [&'static str; 5] {
        access::HEADINGS
    }

    fn access_rows(&self) -> Vec<[String; 5]> {
        let rows = self.inspection.access.iter().take(MAX_ACCESS_ROWS);
        rows.map(|row| access::cells(row, MAX_NAMES_IN_CELL)).collect()
    }

    fn describe(&self, storage: &Storage) -> String {
        let quota = byte_size(storage.quota_bytes);
        match (storage.file_bytes.map(byte_size), storage.is_quota_assumed) {
            (Some(file), _) if storage.is_quota_disproved => {
                format!("etcd's file has {file}, and kab does not know its quota.")
            }
            (Some(file), true) => {
                format!("etcd's file has {file}. kab assumes a quota of {quota}.")
            }
            (Some(file), false) => format!("etcd's file has {file}, and its quota is {quota}."),
            (None, _) => "kab could not see the size of etcd's file.".to_owned(),
        }
    }

    fn chart(&self, storage: &Storage) -> Plot {
        let mut parts: Vec<_> =
            storage.kinds.iter().map(|kind| (kind.name.clone(), kind.bytes)).collect();
        for kind in &storage.kinds {
            let old = kind.old_version_bytes.filter(|bytes| *bytes > 0);
            parts.extend(old.map(|bytes| (format!("old versions of {}", kind.name), bytes)));
        }
        parts.sort_by_key(|(_, bytes)| std::cmp::Reverse(*bytes));
        let rest: u64 = parts.iter().skip(MAX_BARS).map(|(_, bytes)| bytes).sum();
        parts.truncate(MAX_BARS);
        parts.extend((rest > 0).then(|| ("all others".to_owned(), rest)));
        let bar = |(name, bytes): (String, u64)| Bar {
            name,
            value: bytes as f64,
            text: byte_size(bytes),
        };
        plot::bars(&parts.into_iter().map(bar).collect::<Vec<_>>())
    }

    fn rows<'s>(&self, storage: &'s Storage) -> Vec<(&'s str, [String; 5])> {
        let row = |kind: &'s KindUsage| {
            let approximately = if kind.is_estimate { "≈ " } else { "" };
            let cells = [
                kind.objects.map(grouped),
                Some(format!("{approximately}{}", byte_size(kind.bytes))),
                kind.created_last_day.map(grouped),
                kind.writes_per_second.map(amount),
                kind.old_version_bytes.map(byte_size),
            ];
            (kind.name.as_str(), cells.map(|cell| cell.unwrap_or_else(|| "–".to_owned())))
        };
        storage.kinds.iter().take(MAX_ROWS).map(row).collect()
    }
}
