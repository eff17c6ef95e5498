//! Keeps `record.json` and `events.jsonl` up to date during a run.
//!
//! Every change replaces the whole record, so a killed run leaves a valid record of its progress.
//!
//! A run has one part at first; each `kab resume` adds another.

use std::sync::{Arc, Mutex, MutexGuard};

use kab_evidence::clock::Mono;
use kab_evidence::credentials::{redact, registered};
use kab_evidence::event::{Event, EventKind};
use kab_evidence::folder::{CellFolder, FolderError, RunFolder};
use kab_evidence::jsonl::{self, JsonlError, JsonlWriter};
use kab_evidence::kinds::StepVerb;
use kab_evidence::oplog::OpRecord;
use kab_evidence::record::{CellRecord, Conditions, CutShort, RunRecord, RunState, StepRecord};
use kab_evidence::results::StepResults;
use kab_lab::progress::Progress;
use kab_scenario::model::remedy_of;

use crate::sync::locked;

/// Writes a run's record and events. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Recorder {
    folder: RunFolder,
    record: Arc<Mutex<RunRecord>>,
    events: Arc<JsonlWriter<Event>>,
}

impl Recorder {
    /// Begins the record of a run in `folder`.
    pub fn begin(folder: RunFolder, record: RunRecord) -> Result<Self, RecorderError> {
        folder.write_record(&record)?;
        let events = Arc::new(JsonlWriter::append_to(&folder.events_path())?);
        Ok(Self { folder, record: Arc::new(Mutex::new(record)), events })
    }

    /// Continues the record in `folder` with the next part of the run.
    pub fn resume(folder: RunFolder, record: RunRecord) -> Result<Self, RecorderError> {
        // A kab that was killed may have left half a line.
        jsonl::remove_partial_line(&folder.events_path())?;
        let recorder = Self::begin(folder, record)?;
        let part = recorder.lock().last_part();
        recorder.event(EventKind::Resumed { part });
        // Flushed at once: this line separates the events of the two parts.
        recorder.events.flush()?;
        Ok(recorder)
    }

    fn lock(&self) -> MutexGuard<'_, RunRecord> {
        locked(&self.record)
    }

    /// Returns an error if events could not be written to disk.
    pub fn check(&self) -> Result<(), RecorderError> {
        Ok(self.events.check()?)
    }

    /// Merges the current cell's conditions into the run's: other cells may use other servers.
    pub fn conditions(&self, mut conditions: Conditions) -> Result<(), RecorderError> {
        let credentials = registered();
        for word in
            conditions.command_lines.values_mut().flatten().filter(|_| !credentials.is_empty())
        {
            *word = credentials.redact_assignments(word);
        }
        self.update(|record| {
            if let Some(cell) = record.cells.last_mut() {
                cell.settings.extend(conditions.settings.clone());
                if let Some(remedy) = remedy_of(&cell.axes) {
                    conditions.fidelity =
                        changed_by(remedy, &conditions.fidelity, &record.conditions.fidelity);
                }
            }
            match record.resumed.last_mut() {
                Some(resumption) => {
                    resumption.conditions.get_or_insert_default().merge(conditions);
                }
                None => record.conditions.merge(conditions),
            }
        })
    }

    pub const fn folder(&self) -> &RunFolder {
        &self.folder
    }

    /// Appends an event with the current time.
    pub fn event(&self, what: EventKind) {
        self.events.append(what.now());
    }

    /// Changes the record and saves it.
    pub fn update(&self, change: impl FnOnce(&mut RunRecord)) -> Result<(), RecorderError> {
        let mut record = self.lock();
        change(&mut record);
        Ok(self.folder.write_record(&record)?)
    }

    /// Changes the current cell's record and saves it.
    pub fn update_cell(&self, change: impl FnOnce(&mut CellRecord)) -> Result<(), RecorderError> {
        self.update(|record| {
            if let Some(cell) = record.cells.last_mut() {
                change(cell);
            }
        })
    }

    /// Records that the step `name` starts now.
    pub fn step_started(&self, name: &str, verb: StepVerb) -> Result<(), RecorderError> {
        self.event(EventKind::StepStarted { step: name.to_owned() });
        self.update_cell(|cell| {
            cell.steps.push(StepRecord {
                name: name.to_owned(),
                verb,
                started: Mono::now(),
                ended: None,
                results: StepResults::default(),
            });
        })
    }

    /// Returns a copy of the record of the cell `id`.
    pub fn cell(&self, id: &str) -> Option<CellRecord> {
        self.lock().cells.iter().find(|cell| cell.id == id).cloned()
    }

    /// Returns the start time of a step of the current cell.
    pub fn started(&self, name: &str) -> Option<Mono> {
        let record = self.lock();
        let steps = &record.cells.last()?.steps;
        steps.iter().find(|step| step.name == name).map(|step| step.started)
    }

    /// Returns the end of a step of the current cell, if it has injected a fault.
    pub fn end_of_fault(&self, name: &str) -> Option<Mono> {
        let record = self.lock();
        let steps = &record.cells.last()?.steps;
        steps.iter().find(|step| step.name == name && step.verb == StepVerb::Fault)?.ended
    }

    /// Returns the events from `since` on, but none from before the first step of the current cell.
    pub fn events_of_steps_since(&self, since: Mono) -> Result<Vec<Event>, JsonlError> {
        let first_step =
            self.lock().cells.last().and_then(|cell| Some(cell.steps.first()?.started));
        let since = since.max(first_step.unwrap_or(since));
        self.events.flush()?;
        let events = jsonl::read::<Event>(&self.folder.events_path())?.values;
        Ok(events.into_iter().rev().take_while(|event| event.at >= since).collect())
    }

    pub fn step_ended(&self, name: &str, mut results: StepResults) -> Result<(), RecorderError> {
        results.redact();
        self.event(EventKind::StepEnded { step: name.to_owned() });
        self.update_cell(|cell| {
            if let Some(step) = cell.steps.iter_mut().find(|step| step.name == name) {
                step.ended = Some(Mono::now());
                step.results = results;
            }
        })
    }

    /// Records that `step` failed after a kill for exceeding the memory limit, and ends the steps that still run.
    pub fn cut_short(&self, step: &str, reason: &str) -> Result<(), RecorderError> {
        self.update_cell(|cell| {
            for step in &mut cell.steps {
                step.ended.get_or_insert_with(Mono::now);
            }
            cell.cut_short = Some(CutShort { step: step.to_owned(), reason: redact(reason) });
        })
    }

    /// Flushes the events and saves the final state of the run.
    pub fn end(&self, state: RunState) -> Result<(), RecorderError> {
        let flushed = self.events.flush();
        let state = match &flushed {
            Err(error) if state == RunState::Complete => {
                RunState::Failed { reason: error.to_string() }
            }
            _ => state,
        };
        let events = jsonl::read::<Event>(&self.folder.events_path());
        self.update(|record| {
            record.state = state;
            record.events = events.ok().map(|events| events.values.len() as u64);
            record.ended = Some(Mono::now());
        })?;
        Ok(flushed?)
    }
}

/// Returns the sentences of `fidelity` that `known` lacks, each with the name of the remedy. A remedy can
/// change the servers, and a report joins the texts of all cells.
fn changed_by(remedy: &str, fidelity: &str, known: &str) -> String {
    let known = Vec::from_iter(sentences(known));
    let new = sentences(fidelity).filter(|sentence| !known.contains(sentence));
    Vec::from_iter(new.map(|sentence| format!("With remedy {remedy}: {sentence}"))).join(" ")
}

fn sentences(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive(". ").map(str::trim_end)
}

/// The outputs of one cell: its evidence folder, its operation log, and messages to the user.
pub struct CellRecorder<'a> {
    /// The recorder of the whole run.
    pub run: &'a Recorder,
    pub progress: &'a dyn Progress,
    pub folder: CellFolder,
    /// The operation log, with one line for each operation of a load.
    pub oplog: Arc<JsonlWriter<OpRecord>>,
}

impl CellRecorder<'_> {
    /// Prints what kab is doing now. The message is repeated during a silence, so results are notices.
    pub fn status(&self, message: &str) {
        self.progress.status(message);
    }

    /// Prints a message about something that happens during a step.
    pub fn notice(&self, message: &str) {
        self.progress.notice(message);
    }

    /// Prints a warning, and records it for the report.
    pub fn warn(&self, text: String) {
        self.progress.alert(&format!("warning: {text}"));
        self.event(EventKind::Warning { text: redact(&text) });
    }

    pub fn event(&self, event: EventKind) {
        self.run.event(event);
    }
}

/// The record or the events could not be written.
#[derive(Debug, thiserror::Error)]
pub enum RecorderError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Events(#[from] JsonlError),
}

#[cfg(test)]
mod tests {
    use super::changed_by;

    #[test]
    fn only_what_a_remedy_changes_has_its_name() {
        let known = "One machine. etcd has 1 member.";
        assert_eq!(changed_by("quota", known, known), "");
        let changed = changed_by("three", "One machine. etcd has 3 members.", known);
        assert_eq!(changed, "With remedy three: etcd has 3 members.");
        let both = format!("{known} {changed}");
        let second = changed_by("other", "One machine. etcd has 3 members.", &both);
        assert_eq!(second, "With remedy other: etcd has 3 members.");
    }
}
