//! One run, from its plan to its report: what commands and suites share.

use std::path::{Path, PathBuf};

use kab_evidence::clock::ClockAnchor;
use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::record::RunState;
use kab_lab::keep::Labs;
use kab_report::Rendered;
use kab_runner::{Reopened, Request, RunError};
use kab_scenario::{Loaded, Plan};

use super::assets::finder;
use super::clean::tidy;
use super::{block_on, print};
use crate::args::{AssetArgs, Resume};
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::StderrProgress;
use crate::signals;

/// `reports/NAME-TIME`.
pub fn default_out(name: &str, asked: &ClockAnchor) -> PathBuf {
    PathBuf::from("reports").join(format!("{name}-{}", asked.wall.strftime("%Y%m%dT%H%M%S%3fZ")))
}

/// After an interruption, says how to run the rest; on stderr, because the last line on
/// stdout is the run's folder.
pub fn suggest_resume(ended: &Result<Exit, Failure>, folder: &Path) {
    if matches!(ended, Ok(Exit::Interrupted)) {
        anstream::eprintln!("interrupted; to run the rest: kab resume {}", folder.display());
    }
}

/// Runs `plan` into the folder `out`, judges it and draws it. The cluster is that of the
/// lab `lab`, if one is named.
pub fn carry_out(
    loaded: Loaded,
    plan: Plan,
    out: PathBuf,
    lab: Option<String>,
    assets: &AssetArgs,
) -> Result<Exit, Failure> {
    let request = Request {
        lab,
        out,
        program: std::env::current_exe().or_exit(Exit::Environment)?,
        finder: finder(assets)?,
        labs: Labs::from_env().or_exit(Exit::Environment)?,
        loaded,
        plan,
        asked: ClockAnchor::now(),
        calibration: super::calibrate::latest(),
    };
    execute(&request, None)
}

/// Runs what a run lacks that is no suite.
pub fn run_rest(args: &Resume) -> Result<Exit, Failure> {
    let asked = ClockAnchor::now();
    let reopened = Reopened::open(&args.run, args.force).or_exit(Exit::Usage)?;
    let request = Request {
        out: reopened.folder.path().to_owned(),
        program: std::env::current_exe().or_exit(Exit::Environment)?,
        finder: finder(&args.assets)?,
        labs: Labs::from_env().or_exit(Exit::Environment)?,
        loaded: reopened.loaded.clone(),
        plan: reopened.plan.clone(),
        lab: None,
        calibration: super::calibrate::latest(),
        asked,
    };
    execute(&request, Some(reopened))
}

/// Runs `request`, or what `reopened` lacks of it, until a signal comes.
fn execute(request: &Request, reopened: Option<Reopened>) -> Result<Exit, Failure> {
    let ended = block_on(async {
        let stop = signals::listen().or_exit(Exit::Environment)?;
        let progress = StderrProgress::new();
        tidy(&request.labs, &progress).await;
        Ok(match reopened {
            Some(reopened) => kab_runner::resume(request, reopened, &stop, &progress).await,
            None => kab_runner::run(request, &stop, &progress).await,
        })
    })?;
    finish(request, ended)
}

/// Whatever came of the run: what was gathered is judged, drawn and named.
fn finish(request: &Request, ended: Result<RunState, RunError>) -> Result<Exit, Failure> {
    if let Err(RunError::Folder(error @ (FolderError::Occupied(_) | FolderError::Busy(_)))) = ended
    {
        return Err(Failure { exit: Exit::Usage, error: error.into() });
    }
    let judged = RunFolder::open(&request.out).or_exit(Exit::Environment).and_then(|folder| {
        let rendered = judge(&folder)?;
        // Of a run that failed before its first step there is only the error to show.
        let began = rendered.judged.record.cells.iter().any(|cell| !cell.steps.is_empty());
        let exit = match ended.is_ok() || began {
            true => show(&rendered),
            false => Exit::Environment,
        };
        print(&format!("{}", folder.path().display()))?;
        Ok(exit)
    });
    match ended {
        Ok(RunState::Interrupted) => judged.map(|_| Exit::Interrupted),
        Ok(_) => judged,
        // The error that came first is the one to mend.
        Err(error) => Err(Failure { exit: Exit::Environment, error: error.into() }),
    }
}

/// Judges the run, keeps the verdicts in its record, writes the reports, and
/// prints what was found on stderr.
pub fn conclude(folder: &RunFolder) -> Result<Exit, Failure> {
    Ok(show(&judge(folder)?))
}

/// Judges the run, keeps the verdicts in its record, and writes the reports.
fn judge(folder: &RunFolder) -> Result<Rendered, Failure> {
    let rendered = kab_report::render(folder).or_exit(Exit::Environment)?;
    let record = &rendered.judged.record;
    // A record that still says `running` may be another kab's to write.
    if record.state != RunState::Running {
        folder.write_record(record).or_exit(Exit::Environment)?;
    }
    Ok(rendered)
}

/// Prints what was found on stderr.
pub fn show(rendered: &Rendered) -> Exit {
    anstream::eprintln!("\n{}", rendered.verdicts);
    for note in &rendered.judged.notes {
        anstream::eprintln!("note: {note}");
    }
    if !rendered.side_by_side.is_empty() {
        anstream::eprintln!("\n{}", rendered.side_by_side);
    }
    anstream::eprintln!("report: {}", rendered.html.display());
    match kab_verdict::exit_code(&rendered.judged.record) {
        0 => Exit::AsExpected,
        1 => Exit::Unexpected,
        _ => Exit::Inconclusive,
    }
}
