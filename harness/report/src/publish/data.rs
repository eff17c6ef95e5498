//! `data.json.gz`: the scenario and the measurements of a published run. They are enough to evaluate its claims
//! and to draw its pages again, without the much larger evidence.

use std::fs;
use std::io::{self, BufReader, Write};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use kab_scenario::{Loaded, Plan, load_text};
use kab_verdict::{Judged, judge_again};
use serde::{Deserialize, Serialize};

use super::redact::without_folders;
use super::{PublishError, failed};
use crate::document::Document;
use crate::past;

pub(super) const FILE: &str = "data.json.gz";

const REVISED: &str = "Texts or claims of the scenario were revised after this run. Its steps and measurements are unchanged.";

/// A run without its evidence.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RunData {
    /// The text of the scenario.
    pub scenario: String,
    /// `report.json`, with the verdicts at the time of the run.
    pub report: Document<'static>,
}

impl RunData {
    /// Reads the folder of a run, or of a published one; none if the run has no report.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn read(folder: &Path) -> Result<Option<Self>, PublishError> {
        let path = folder.join(FILE);
        if path.exists() {
            let read = |file| Ok(serde_json::from_reader(BufReader::new(GzDecoder::new(file)))?);
            return Ok(fs::File::open(&path).and_then(read).map_err(failed("reading", &path))?);
        }
        let Some(report) = past::report(folder)? else { return Ok(None) };
        let above = folder.join("..").canonicalize().map_err(failed("reading", folder))?;
        let report = serde_json::to_string(&report)
            .and_then(|json| {
                serde_json::from_str(&without_folders(&json, &above.display().to_string()))
            })
            .map_err(crate::ReportError::from)?;
        // Without its scenario, a run keeps the verdicts of its report.
        let scenario = fs::read_to_string(folder.join("scenario.yaml")).unwrap_or_default();
        Ok(Some(Self { scenario, report }))
    }

    pub(super) fn compressed(&self) -> io::Result<Vec<u8>> {
        let mut file = GzEncoder::new(Vec::new(), Compression::best());
        file.write_all(&serde_json::to_vec(self)?)?;
        file.finish()
    }

    fn plan(&self) -> Option<Plan> {
        let of = &self.report.record.scenario;
        Plan::new(&load_text("scenario.yaml", self.scenario.clone(), None, &of.set).ok()?, of.seed)
            .ok()
    }

    /// Takes the texts and claims of `current`. Returns false, and changes nothing, if `current` has other steps
    /// or settings than the run had.
    pub(super) fn revise(&mut self, current: &Loaded) -> bool {
        let plans = self.plan().zip(Plan::new(current, self.report.record.scenario.seed).ok());
        let Some((then, now)) = plans.filter(|(then, now)| then.runs_like(now)) else {
            return false;
        };
        if then.scenario != now.scenario && self.report.notes.iter().all(|note| note != REVISED) {
            self.report.notes.to_mut().push(REVISED.to_owned());
        }
        self.scenario.clone_from(&current.text);
        let of = &mut self.report.record.to_mut().scenario;
        (of.sha256, of.set, of.question) = (now.sha256, now.sets, now.scenario.spec.question);
        true
    }

    /// Evaluates the claims of the scenario with the stored measurements.
    pub fn judged(&self) -> Judged {
        let report = self.report.clone();
        let stored = Judged {
            record: report.record.into_owned(),
            cells: report.measurements.into_owned(),
            claims: report.claims.into_owned(),
            curves: Vec::new(),
            events: report.events.into_owned(),
            notes: report.notes.into_owned(),
            risk: report.risk.map(|risk| risk.into_owned()),
            tests_operator: false,
            side_by_side: report.side_by_side.into_owned(),
            thresholds: report.thresholds.into_owned(),
        };
        match self.plan() {
            Some(plan) => judge_again(stored, plan),
            None => stored,
        }
    }
}
