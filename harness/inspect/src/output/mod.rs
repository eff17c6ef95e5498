//! Writes an inspection as terminal text, and into a folder:
//!
//! ```text
//! report.html       the page
//! inspection.json   everything, for scripts
//! junit.xml         one test case for each check
//! remedies/         manifests that the user can apply
//! evidence/         the published reports that the page links to
//! ```

mod access;
mod html;
mod junit;
mod terminal;

use std::fs;
use std::path::{Path, PathBuf};

use kab_evidence::folder::{RunFolder, replace};
use kab_report::display::numbers::counted;
use kab_report::output::html::{STYLE, STYLE_FILE};
use kab_verdict::value::grouped;
pub use terminal::terminal;

use crate::inspection::{CheckResult, CheckStatus, Severity};
use crate::names::Examples;
use crate::{InspectError, Inspection};

const JSON_FILE: &str = "inspection.json";

/// The output folder. If nothing is written, dropping it removes the folder that it has created.
pub struct Folder {
    path: PathBuf,
    is_new: bool,
}

impl Folder {
    /// Creates the folder. Fails if it contains a run or an inspection.
    pub fn create(path: &Path) -> Result<Self, InspectError> {
        let is_new = !path.exists();
        let path = RunFolder::create(path)?.path().to_owned();
        match path.join(JSON_FILE).exists() {
            true => Err(InspectError::Occupied(path)),
            false => Ok(Self { path, is_new }),
        }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// `reports` has the published page of each scenario in [`crate::with_evidence`].
    pub fn write(
        &self,
        inspection: &Inspection,
        reports: &[(&str, &str)],
    ) -> Result<(), InspectError> {
        let mut files = std::collections::BTreeMap::new();
        for finding in &inspection.findings {
            files.extend(finding.manifest.iter().map(|one| (one.file.clone(), one.text.clone())));
            for (scenario, html) in
                reports.iter().filter(|(name, _)| *name == finding.evidence.scenario)
            {
                // A published page links to the front page of its suite, which is not here.
                let page = || html.replace("\"../index.html\"", "\"../../report.html\"");
                files.entry(evidence_file(scenario)).or_insert_with(page);
            }
            files.entry(format!("evidence/{STYLE_FILE}")).or_insert_with(|| STYLE.to_owned());
        }
        files.iter().try_for_each(|(file, text)| self.write_file(file, Ok::<_, String>(text)))?;
        self.write_file("report.html", html::html(inspection))?;
        self.write_file("junit.xml", junit::junit(inspection))?;
        self.write_file(JSON_FILE, serde_json::to_string_pretty(inspection))
    }

    fn write_file(
        &self,
        file: &str,
        text: Result<impl AsRef<str>, impl ToString>,
    ) -> Result<(), InspectError> {
        let path = self.path.join(file);
        let failed = |why| InspectError::Output { file: path.display().to_string(), why };
        let text = text.map_err(|error| failed(error.to_string()))?;
        let parent = path.parent().unwrap_or(&self.path);
        fs::create_dir_all(parent).map_err(|error| failed(error.to_string()))?;
        Ok(replace(&path, text.as_ref().as_bytes())?)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if self.is_new {
            // Fails, as intended, unless the folder is empty.
            let _ = fs::remove_dir(&self.path);
        }
    }
}

fn evidence_file(scenario: &str) -> String {
    format!("evidence/{scenario}/report.html")
}

/// Lists the first `max` names, and counts the rest.
fn name_list(objects: &Examples, max: usize) -> String {
    let shown = &objects.names[..objects.names.len().min(max)];
    match objects.count - shown.len() as u64 {
        0 => shown.join(", "),
        more => format!("{}, and {} more", shown.join(", "), grouped(more)),
    }
}

/// The last line: "2 problems, 1 warning, 1 undecided change, 9 checks passed, 1 incomplete."
fn totals(inspection: &Inspection) -> String {
    let open = |severity| inspection.open_findings().filter(|one| one.severity == severity).count();
    let checks = |is_counted: &dyn Fn(&CheckResult) -> bool| {
        inspection.checks.iter().filter(|check| is_counted(check)).count()
    };
    let undecided = inspection.open_gaps().filter(|gap| gap.is_undecided).count() as u64;
    let empty = checks(&CheckResult::had_nothing_to_check) as u64;
    let passed = checks(&|check| check.status == CheckStatus::Passed) as u64 - empty;
    let incomplete = checks(&|check| {
        let mut gaps =
            inspection.not_seen.iter().filter(|gap| gap.checks.contains(&check.id)).peekable();
        let is_only_undecided = gaps.peek().is_some() && gaps.all(|gap| gap.is_undecided);
        check.status == CheckStatus::Incomplete && !is_only_undecided
    }) as u64;
    let accepted = inspection.findings.len() - inspection.open_findings().count()
        + (inspection.not_seen.len() - inspection.open_gaps().count());
    let optional = [
        (undecided, counted(undecided, "undecided change")),
        (passed, format!("{} passed", counted(passed, "check"))),
        (empty, format!("{} had nothing to look at", counted(empty, "check"))),
        (incomplete, format!("{incomplete} incomplete")),
        (accepted as u64, format!("{accepted} accepted")),
    ];
    let mut parts = vec![
        counted(open(Severity::Problem) as u64, "problem"),
        counted(open(Severity::Warning) as u64, "warning"),
    ];
    parts.extend(optional.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text));
    parts.join(", ") + "."
}

/// Groups what kab could not see by its reason, without what the user has accepted.
fn unseen_by_reason(inspection: &Inspection) -> Vec<(&str, Examples)> {
    let mut groups: Vec<(&str, Examples)> = Vec::new();
    for gap in inspection.open_gaps().filter(|gap| !gap.is_undecided) {
        match groups.iter_mut().find(|(why, _)| *why == gap.why) {
            Some((_, subjects)) => subjects.add(|| gap.subject.clone()),
            None => groups.push((&gap.why, Examples::from_iter([&gap.subject]))),
        }
    }
    groups
}
