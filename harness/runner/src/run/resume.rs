//! Resumes a killed, interrupted or failed run: keeps the finished cells, and runs the others.
//!
//! A run has one part at first; each `kab resume` adds another.

use std::path::Path;

use async_recursion::async_recursion as boxed;
use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::lock::RunLock;
use kab_evidence::record::{CellRecord, Resumption, RunRecord, RunState, SetAside};
use kab_lab::progress::Progress;
use kab_scenario::plan::PlanError;
use kab_scenario::{Loaded, Plan, Problems};
use kab_verdict::unfinished::is_finished;

use super::{Part, draw_nonce, run_part};
use crate::error::RunError;
use crate::recorder::Recorder;
use crate::request::Request;
use crate::stop::Stop;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// This version resumes the runs of these without `--force`.
const COMPATIBLE_VERSIONS: [&str; 4] = ["0.1.0", "0.2.0", "0.3.0", VERSION];

/// An unfinished run, locked against other kab processes.
#[derive(Debug)]
pub struct Reopened {
    pub folder: RunFolder,
    pub record: RunRecord,
    /// The scenario that is stored in the run folder.
    pub loaded: Loaded,
    /// The same plan as at the start of the run.
    pub plan: Plan,
    _lock: RunLock,
}

/// A run cannot be resumed.
#[derive(Debug, thiserror::Error)]
pub enum ResumeError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error("{0} is complete; to evaluate it again, use `kab report`")]
    Complete(String),
    #[error(
        "cannot resume {folder}: kab {theirs} started it, and this is kab {VERSION}, so its cells may \
         not be comparable. Use the same version, or --force (the report will mention it)"
    )]
    OtherVersion { folder: String, theirs: String },
    #[error("cannot read {path}: {source}")]
    Unreadable { path: String, source: std::io::Error },
    #[error("{path} is not a valid scenario:\n{problems}")]
    BadScenario { path: String, problems: Problems },
    #[error("{0} has changed since the run (its SHA-256 differs); start a new run with `kab run`")]
    OtherScenario(String),
    #[error(transparent)]
    Plan(#[from] PlanError),
}

/// Fails unless this version can continue what the version `theirs` has started in `folder`.
pub fn check_resumable(folder: &str, theirs: &str) -> Result<(), ResumeError> {
    if COMPATIBLE_VERSIONS.contains(&theirs) {
        return Ok(());
    }
    Err(ResumeError::OtherVersion { folder: folder.to_owned(), theirs: theirs.to_owned() })
}

impl Reopened {
    /// Opens the run in `path`. With `force`, any version of kab may have started it.
    ///
    /// `original_sets` gets the stored `--set` arguments, and returns them with the credentials that it can restore.
    ///
    /// Fails if the run is complete or locked, or if its scenario has changed.
    pub fn open(
        path: &Path,
        force: bool,
        original_sets: fn(&[String]) -> Vec<String>,
    ) -> Result<Self, ResumeError> {
        let folder = RunFolder::open(path)?;
        let lock = RunLock::take(&folder)?;
        let record = folder.read_record()?;
        let name = folder.path().display().to_string();
        if record.state == RunState::Complete {
            return Err(ResumeError::Complete(name));
        }
        if !force {
            let versions = record.resumed.iter().map(|part| &part.kab_version);
            for theirs in versions.chain([&record.kab_version]) {
                check_resumable(&name, theirs)?;
            }
        }
        let path = folder.scenario_path().display().to_string();
        let text = std::fs::read_to_string(folder.scenario_path())
            .map_err(|source| ResumeError::Unreadable { path: path.clone(), source })?;
        let loaded = kab_scenario::load_stored(text, &record.scenario.set, &record.scenario.sha256)
            .map_err(|problems| ResumeError::BadScenario { path: path.clone(), problems })?;
        if loaded.sha256 != record.scenario.sha256 {
            return Err(ResumeError::OtherScenario(path));
        }
        let loaded =
            with_credentials(&folder, &loaded, &original_sets(&loaded.sets)).unwrap_or(loaded);
        let mut plan = Plan::new(&loaded, record.scenario.seed)?;
        plan.rotate_for_round(record.round.map_or(1, |round| round.number));
        Ok(Self { folder, record, loaded, plan, _lock: lock })
    }
}

/// Loads the user's own file again. Returns `None` unless it differs from the `stored` scenario only in its credentials.
fn with_credentials(folder: &RunFolder, stored: &Loaded, sets: &[String]) -> Option<Loaded> {
    let original = match std::fs::read_to_string(folder.original_path()) {
        Ok(path) => kab_scenario::load(&path, sets),
        Err(_) if sets == stored.sets => return None,
        Err(_) => kab_scenario::load_stored(stored.text.clone(), sets, &stored.sha256),
    };
    original.ok().filter(|original| original.stored() == stored.stored())
}

/// Runs the unfinished cells of `reopened`; otherwise like [`run`](crate::run()).
#[boxed(?Send)]
pub async fn resume(
    request: &Request,
    reopened: Reopened,
    stop: &Stop,
    progress: &dyn Progress,
) -> Result<RunState, RunError> {
    let Reopened { folder, mut record, _lock, .. } = reopened;
    let nonce = draw_nonce();
    let (done, set_aside) = set_aside_unfinished(&folder, &mut record, &request.plan)?;
    progress.status(&match request.plan.scenario.spec.searched() {
        Some(_) => format!("{} values are already tested", done.len()),
        None => format!("{} of {} cells are complete", done.len(), request.plan.cells.len()),
    });
    for left in &set_aside {
        if let Some(place) = &left.folder {
            progress
                .status(&format!("{} is not complete; its old files are in {place}", left.cell.id));
        }
    }
    begin_part(&mut record, request, nonce, set_aside);
    let part = Part { number: record.last_part(), nonce, done };
    let recorder = Recorder::resume(folder, record)?;
    run_part(request, &part, &recorder, stop, progress).await
}

fn begin_part(record: &mut RunRecord, request: &Request, nonce: u64, set_aside: Vec<SetAside>) {
    let found = std::mem::replace(&mut record.state, RunState::Running);
    record.schema_version = kab_evidence::record::SCHEMA_VERSION;
    record.ended = None;
    record.events = None;
    // The verdicts derive from evidence that is about to change.
    record.verdicts.clear();
    record.resumed.push(Resumption {
        kab_version: VERSION.to_owned(),
        kab_commit: Some(request.commit.clone()),
        clock: request.asked,
        nonce: format!("{nonce:016x}"),
        found,
        conditions: None,
        set_aside,
    });
}

/// Removes unfinished cells from `record`, and moves their files aside, like those of unrecorded
/// cells. Returns the ids of the finished cells, and the removed cells.
fn set_aside_unfinished(
    folder: &RunFolder,
    record: &mut RunRecord,
    plan: &Plan,
) -> Result<(Vec<String>, Vec<SetAside>), FolderError> {
    let is_done = |cell: &CellRecord| {
        let planned = plan.planned(&cell.id, &cell.system, &cell.axes);
        cell.limit.is_some() || planned.is_some_and(|planned| is_finished(cell, planned))
    };
    let (kept, left): (Vec<_>, Vec<_>) = record.cells.drain(..).partition(is_done);
    let ids: Vec<String> = kept.iter().map(|cell| cell.id.clone()).collect();
    record.cells = kept;
    // If kab is killed before it saves the record, the next resume finds these cells without
    // evidence.
    let mut set_aside = Vec::with_capacity(left.len());
    for cell in left {
        set_aside.push(SetAside { folder: folder.set_aside(&cell.id)?, cell });
    }
    for planned in plan.cells.iter().filter(|planned| !ids.contains(&planned.id)) {
        folder.set_aside(&planned.id)?;
    }
    Ok((ids, set_aside))
}
