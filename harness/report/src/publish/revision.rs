//! `revision.json`: what has changed in the scenario of a run since its `data.json.gz` was written. Git stores each
//! version of a compressed file almost whole, so a corrected sentence must not rewrite that one.

use std::path::Path;
use std::{fs, io};

use kab_evidence::folder::FolderError;
use kab_evidence::record::ScenarioRef;
use serde::{Deserialize, Serialize};

use super::{RunData, io_error};
use crate::page::OUTDATED_NOTE;

pub(super) const FILE: &str = "revision.json";

/// Marks the data of a revised run. Pages name the revised claims instead.
pub(super) const REVISION_NOTE: &str = "Texts or claims of the scenario were revised after this run. Its steps and measurements are unchanged.";

/// The part of a run's data that a later version of its scenario can change. All rounds have the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Revision {
    /// The ID of the run, or of its first round.
    run: String,
    /// Texts or claims differ from those at the time of the run.
    revised: bool,
    /// Steps or settings have changed, so `scenario` is the last version that fits the run.
    outdated: bool,
    question: String,
    set: Vec<String>,
    sha256: String,
    /// The lines of the scenario, so that a diff shows the changed ones.
    scenario: Vec<String>,
}

impl Revision {
    pub(super) fn of(data: &RunData) -> Self {
        let has_note = |text| data.report.notes.iter().any(|note| note == text);
        let ScenarioRef { question, set, sha256, .. } = data.report.record.scenario.clone();
        Self {
            run: data.report.record.run.clone(),
            revised: has_note(REVISION_NOTE),
            outdated: has_note(OUTDATED_NOTE),
            question,
            set,
            sha256,
            scenario: data.scenario.split('\n').map(str::to_owned).collect(),
        }
    }

    /// Returns `None` if `folder` has no revision of `run`. An interrupted publication can leave that of a replaced run.
    pub(super) fn read(folder: &Path, run: &str) -> Result<Option<Self>, FolderError> {
        let path = folder.join(FILE);
        if !path.exists() {
            return Ok(None);
        }
        let revision: Self = fs::read(&path)
            .and_then(|json| Ok(serde_json::from_slice(&json)?))
            .map_err(io_error("reading", &path))?;
        Ok((revision.run == run).then_some(revision))
    }

    pub(super) fn to_json(&self) -> io::Result<Vec<u8>> {
        Ok((serde_json::to_string_pretty(self)? + "\n").into_bytes())
    }

    /// Revises one round, whose scenario must not be loaded yet.
    pub(super) fn apply(&self, round: &mut RunData) {
        round.scenario = self.scenario.join("\n");
        let recorded = &mut round.report.record.to_mut().scenario;
        recorded.question.clone_from(&self.question);
        recorded.set.clone_from(&self.set);
        recorded.sha256.clone_from(&self.sha256);
        let notes = round.report.notes.to_mut();
        for (text, applies) in [(REVISION_NOTE, self.revised), (OUTDATED_NOTE, self.outdated)] {
            notes.retain(|note| note != text);
            notes.extend(applies.then(|| text.to_owned()));
        }
    }
}
