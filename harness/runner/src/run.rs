//! A whole plan, cell by cell.
//!
//! Each cell has a control plane of its own, so that none inherits a full or compacted etcd.

use std::hash::{BuildHasher, RandomState};

use async_recursion::async_recursion as boxed;
use futures::FutureExt;
use kab_evidence::folder::{FolderError, RunFolder, replace};
use kab_evidence::lock::RunLock;
use kab_evidence::record::{
    Conditions, RunRecord, RunState, SCHEMA_VERSION, ScenarioRef, Validity,
};
use kab_lab::assets::{AssetError, ServerError};
use kab_lab::progress::Progress;
use kab_scenario::{PlanError, plan};

use crate::begin;
use crate::programs;
use crate::recorder::{Recorder, RecorderError};
use crate::request::Request;
use crate::setting::{BeginError, Setting};
use crate::stop::Stop;
use crate::threshold;

/// A run could not be begun or kept. What was gathered until then is in the
/// run folder.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The run folder.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The record.
    #[error(transparent)]
    Record(#[from] RecorderError),
    /// The control plane's programs.
    #[error(transparent)]
    Assets(#[from] AssetError),
    /// The programs of PostgreSQL and the broker.
    #[error(transparent)]
    Servers(#[from] ServerError),
    /// A value on an axis that is searched.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// The lab, or the system in it, did not come up.
    #[error(transparent)]
    Begin(#[from] BeginError),
}

/// Runs `request` to its end, or until `stop` is asked for; the state that the
/// record was left in. Steps that fail end their cell and leave the record
/// failed, which is no error here.
///
/// # Errors
/// If the run could not be begun or kept.
#[boxed(?Send)]
pub async fn run(
    request: &Request,
    stop: &Stop,
    progress: &dyn Progress,
) -> Result<RunState, RunError> {
    let folder = RunFolder::create(&request.out)?;
    let _lock = RunLock::take(&folder)?;
    // Of several kabs that want the folder, one may have been through meanwhile.
    RunFolder::create(&request.out)?;
    // The record last: with it, everything is there that a report needs.
    replace(&folder.scenario_path(), request.loaded.text.as_bytes())?;
    let part = Part { number: 0, nonce: draw_nonce(), done: Vec::new() };
    let recorder = Recorder::begin(folder, new_record(request, part.nonce))?;
    carry_out(request, &part, &recorder, stop, progress).await
}

/// A stretch of a run, from one start of kab to its end.
pub(crate) struct Part {
    /// 0, or the number of the resumption.
    pub number: u32,
    /// Marks its operation ids. Each cell adds its place in the plan, so that
    /// no id occurs twice in a run.
    pub nonce: u64,
    /// Cells that earlier parts have done, by id.
    pub done: Vec<String>,
}

pub(crate) fn draw_nonce() -> u64 {
    RandomState::new().hash_one(std::process::id())
}

/// Runs the cells of `part`, and closes the record.
pub(crate) async fn carry_out(
    request: &Request,
    part: &Part,
    recorder: &Recorder,
    stop: &Stop,
    progress: &dyn Progress,
) -> Result<RunState, RunError> {
    let ended = cells(request, part, recorder, stop, progress).await;
    let state = match &ended {
        Ok(state) => state.clone(),
        Err(error) => RunState::Failed { reason: error.to_string() },
    };
    let closed = recorder.end(state);
    // What went wrong first is what is to be mended.
    let ended = ended?;
    closed?;
    Ok(ended)
}

async fn cells(
    request: &Request,
    part: &Part,
    recorder: &Recorder,
    stop: &Stop,
    progress: &dyn Progress,
) -> Result<RunState, RunError> {
    // Of an axis that is searched, the plan has only the first value.
    let searched = request.loaded.searched();
    let todo = |cell: &plan::Cell| searched.is_some() || !part.done.contains(&cell.id);
    if !request.plan.cells.iter().any(todo) {
        return Ok(RunState::Complete);
    }
    let Some(programs) = programs::find(request, stop, progress, todo).await? else {
        return Ok(RunState::Interrupted);
    };
    for (index, planned) in request.plan.cells.iter().enumerate().filter(|(_, cell)| todo(cell)) {
        if request.plan.cells.len() > 1 {
            progress.say(&format!(
                "cell {} of {}: {}",
                index + 1,
                request.plan.cells.len(),
                planned.id
            ));
        }
        let setting = Setting {
            request,
            programs: &programs,
            part: part.number,
            nonce: part.nonce.wrapping_add(index as u64),
            recorder,
            stop,
            progress,
        };
        let ended = match searched {
            Some(axis) => {
                threshold::find(&setting, planned, axis, &part.done).boxed_local().await?
            }
            None => begin::cell(&setting, planned).boxed_local().await?,
        };
        match ended {
            RunState::Complete => {}
            other => return Ok(other),
        }
    }
    Ok(RunState::Complete)
}

fn new_record(request: &Request, nonce: u64) -> RunRecord {
    let Request { loaded, plan, asked, .. } = request;
    let scenario = &loaded.scenario;
    RunRecord {
        schema_version: SCHEMA_VERSION,
        kab_version: env!("CARGO_PKG_VERSION").to_owned(),
        run: format!(
            "{}-{}-{nonce:016x}",
            scenario.metadata.name,
            asked.wall.strftime("%Y%m%dT%H%M%SZ")
        ),
        scenario: ScenarioRef {
            name: scenario.metadata.name.clone(),
            question: scenario.spec.question.clone(),
            risk: scenario.spec.risk.clone(),
            sha256: loaded.sha256.clone(),
            set: loaded.sets.clone(),
            seed: plan.seed,
        },
        state: RunState::Running,
        clock: *asked,
        ended: None,
        events: None,
        conditions: Conditions {
            calibration: request.calibration.clone(),
            settings: [("build of kab and the apps".to_owned(), build())].into(),
            ..Conditions::default()
        },
        resumed: Vec::new(),
        validity: Validity::default(),
        cells: Vec::new(),
        verdicts: Vec::new(),
    }
}

/// How this program was built, of which the apps are parts: servers that are
/// not, are optimised always.
fn build() -> String {
    match cfg!(debug_assertions) {
        true => "debug: the applications are slower than in a release build",
        false => "release",
    }
    .to_owned()
}
