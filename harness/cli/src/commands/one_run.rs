//! Executes or resumes a single run, evaluates it and writes its report. `kab run`, `kab resume`, `kab report`
//! and suites share this code.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use kab_evidence::clock::{ClockAnchor, Mono};
use kab_evidence::error::with_causes;
use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::record::{Commit, RunRecord, RunState};
use kab_lab::state::Labs;
use kab_report::Rendered;
use kab_report::output::terminal::round_line;
use kab_runner::{PendingCleanup, Reopened, Request, RunError, SharedCluster};
use kab_scenario::load::credentials::lacks_credentials;
use kab_scenario::{Loaded, Plan};
use kab_verdict::RunOutcome;

use super::assets::finder;
use super::clean::{clean_after_run, clean_before_run};
use super::operator_args::with_own_credentials;
use super::{block_on, print};
use crate::args::{AssetArgs, Gate, Resume};
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::{StderrProgress, is_verbose};
use crate::signals;

/// Returns the default output folder, `reports/NAME-TIME`.
pub fn default_out(name: &str, start: &ClockAnchor) -> PathBuf {
    PathBuf::from("reports").join(format!("{name}-{}", start.wall.strftime("%Y%m%dT%H%M%S%3fZ")))
}

/// After an interruption, prints the command that resumes the run. Uses stderr, because the last line of stdout
/// must be the run folder.
pub fn suggest_resume(outcome: &Result<Exit, Failure>, folder: &Path, gate: &Gate) {
    if matches!(outcome, Ok(Exit::Interrupted)) {
        anstream::eprintln!(
            "interrupted; to run the rest: kab resume {}{}",
            folder.display(),
            gate.options()
        );
    }
}

/// The clusters that a run uses instead of new ones, where they fit.
#[derive(Debug, Clone, Default)]
pub struct Reuse {
    /// The name of a cluster of `kab up`.
    pub lab: Option<String>,
    pub shared: Option<Arc<SharedCluster>>,
}

impl Reuse {
    /// The runs of a suite share a kind cluster, unless the user has given them one.
    pub fn for_suite(lab: Option<String>) -> Self {
        Self { shared: lab.is_none().then(Arc::default), lab }
    }
}

/// The place of a run in its suite, or among the rounds of a repeated run.
#[derive(Debug, Clone, Copy)]
pub struct InSuite<'a> {
    pub index: usize,
    pub count: usize,
    pub name: &'a str,
}

impl InSuite<'_> {
    fn position(self) -> String {
        format!("{}/{}", self.index + 1, self.count)
    }

    pub fn print_heading(self) {
        anstream::eprintln!("\n== {} of {}: {}", self.index + 1, self.count, self.name);
    }
}

pub fn announce(index: usize, count: usize, name: &str) -> InSuite<'_> {
    let place = InSuite { index, count, name };
    if is_verbose() {
        place.print_heading();
    }
    place
}

/// Adds a run's exit code to `exits`. Returns false if the next run must not start: a signal prevents that, a failed run does not.
pub fn record_exit(name: &str, outcome: Result<Exit, Failure>, exits: &mut Vec<Exit>) -> bool {
    let exit = outcome.unwrap_or_else(|Failure { exit, error }| {
        anstream::eprintln!("{name} could not be run: {}", with_causes(&*error));
        exit
    });
    exits.push(exit);
    exit != Exit::Interrupted
}

/// For a repeated run, this must be true of each round that has started.
pub fn failed_before_steps(run: &Path) -> bool {
    let rounds = kab_report::past::started("", run).unwrap_or_default();
    let has_failed = |record: RunRecord| {
        matches!(record.state, RunState::Failed { .. })
            && record.cells.iter().all(|cell| cell.steps.is_empty())
    };
    !rounds.is_empty() && rounds.iter().all(|(_, round)| round.read_record().is_ok_and(has_failed))
}

/// Runs `plan`, and writes evidence and report to `out`.
pub fn start_run(
    loaded: Loaded,
    plan: Plan,
    out: PathBuf,
    reuse: &Reuse,
    assets: &AssetArgs,
    in_suite: Option<InSuite<'_>>,
) -> Result<Exit, Failure> {
    execute(&request(loaded, plan, out, reuse, assets)?, None, in_suite)
}

/// Completes a request with the environment: kab's own path, the state folder and the latest calibration.
pub fn request(
    loaded: Loaded,
    plan: Plan,
    out: PathBuf,
    reuse: &Reuse,
    assets: &AssetArgs,
) -> Result<Request, Failure> {
    if plan.cells.iter().any(|cell| lacks_credentials(&cell.spec)) {
        return Err(Failure::usage(
            "this is the scenario of a stored run, from which kab has removed the credentials; start a new run \
             from your own files and arguments",
        ));
    }
    Ok(Request {
        profile: env!("BUILD_PROFILE"),
        commit: Commit {
            id: option_env!("BUILD_COMMIT").unwrap_or("unknown").to_owned(),
            changed: option_env!("BUILD_IS_CHANGED").map(|is_changed| is_changed == "true"),
        },
        round: None,
        lab: reuse.lab.clone(),
        shared: reuse.shared.clone(),
        cleanup: PendingCleanup::default(),
        out,
        program: std::env::current_exe().or_exit(Exit::Environment)?,
        finder: finder(assets)?,
        labs: Labs::from_env().or_exit(Exit::Environment)?,
        loaded,
        plan,
        asked: ClockAnchor::now(),
        binaries_ready: OnceLock::new(),
        calibration: super::calibrate::latest(),
    })
}

/// Runs the unfinished matrix cells of a single run.
pub fn resume_run(
    args: &Resume,
    reuse: &Reuse,
    in_suite: Option<InSuite<'_>>,
) -> Result<Exit, Failure> {
    let asked = ClockAnchor::now();
    let reopened =
        Reopened::open(&args.run, args.force, with_own_credentials).or_exit(Exit::Usage)?;
    // A suite and a repeated run have warned already.
    if in_suite.is_none() {
        super::resume::warn_if_other_version("the run", &reopened.record.kab_version);
    }
    let out = reopened.folder.path().to_owned();
    let request =
        request(reopened.loaded.clone(), reopened.plan.clone(), out, reuse, &args.assets)?;
    execute(&Request { asked, ..request }, Some(reopened), in_suite)
}

/// Runs `request`, or resumes `reopened`, until it ends or a signal arrives.
pub fn execute(
    request: &Request,
    reopened: Option<Reopened>,
    in_suite: Option<InSuite<'_>>,
) -> Result<Exit, Failure> {
    let start = Mono::now();
    let label = in_suite.map(|run| format!("{} {}", run.position(), run.name));
    let outcome = block_on(async {
        let stop = signals::listen().or_exit(Exit::Environment)?;
        let progress = StderrProgress::of_run(label.as_deref());
        clean_before_run(request, &progress).await;
        Ok(match reopened {
            Some(reopened) => kab_runner::resume(request, reopened, &stop, &progress).await,
            None => kab_runner::run(request, &stop, &progress).await,
        })
    })?;
    // A first build of the servers is no part of the time of a scenario.
    let start = request.binaries_ready.get().copied().unwrap_or(start);
    let exit = finish(request, outcome, in_suite.filter(|_| !is_verbose()), start);
    // Deleting the cluster is quicker than cleaning it, and it may be the cause of an error.
    if matches!(exit, Err(_) | Ok(Exit::Interrupted)) {
        request.release_shared_cluster();
    }
    clean_after_run(request)?;
    exit
}

/// Writes the report and prints the run folder, even if the run failed or was interrupted. A run of a suite that is
/// `briefly` shown prints all verdicts only if something was unexpected, and a round prints one line.
fn finish(
    request: &Request,
    outcome: Result<RunState, RunError>,
    briefly: Option<InSuite<'_>>,
    start: Mono,
) -> Result<Exit, Failure> {
    if let Err(RunError::Folder(error @ (FolderError::Occupied(_) | FolderError::Busy(_)))) =
        outcome
    {
        return Err(Failure { exit: Exit::Usage, error: error.into() });
    }
    let reported = RunFolder::open(&request.out).or_exit(Exit::Environment).and_then(|folder| {
        let rendered = write_reports(&folder)?;
        // A run that failed before its first step has no verdicts worth printing.
        let began = rendered.evaluation.record.cells.iter().any(|cell| !cell.steps.is_empty());
        let exit = match briefly.zip(rendered.brief.as_ref()) {
            _ if briefly.is_some() && rendered.evaluation.record.round.is_some() => {
                print_round(&rendered)
            }
            Some((run, brief)) => {
                anstream::eprint!("\n{}", brief.text(&run.position(), Mono::now().since(start)));
                Exit::AsExpected
            }
            None if outcome.is_ok() || began => {
                briefly.into_iter().for_each(InSuite::print_heading);
                print_summary(&rendered)
            }
            None => Exit::Environment,
        };
        if briefly.is_none() || !std::io::stdout().is_terminal() {
            print(&format!("{}", folder.path().display()))?;
        }
        Ok(exit)
    });
    match outcome {
        Ok(RunState::Interrupted) => reported.map(|_| Exit::Interrupted),
        Ok(_) => reported,
        // The run's error takes precedence over a later error in the report.
        Err(error) => Err(Failure { exit: Exit::Environment, error: error.into() }),
    }
}

/// Evaluates a stored run again, writes its reports, and prints the summary.
pub fn report_run(folder: &RunFolder) -> Result<Exit, Failure> {
    Ok(print_summary(&write_reports(folder)?))
}

/// Evaluates the run, stores the verdicts in its record, and renders its reports.
pub fn write_reports(folder: &RunFolder) -> Result<Rendered, Failure> {
    let evaluation = kab_verdict::evaluate(folder).or_exit(Exit::Environment)?;
    // Another kab process may still be writing a record in the state `running`.
    if evaluation.record.state != RunState::Running {
        folder.write_record(&evaluation.record).or_exit(Exit::Environment)?;
    }
    kab_report::render(folder, evaluation).or_exit(Exit::Environment)
}

/// Prints the verdicts to stderr, and returns the exit code that they imply.
pub fn print_summary(rendered: &Rendered) -> Exit {
    anstream::eprintln!("\n{}", rendered.verdicts);
    for note in &rendered.evaluation.notes {
        anstream::eprintln!("note: {note}");
    }
    if !rendered.side_by_side.is_empty() {
        anstream::eprintln!("\n{}", rendered.side_by_side);
    }
    anstream::eprintln!("report: {}", rendered.html.display());
    exit_of(&rendered.evaluation.record)
}

/// Like [`print_summary`], for one round of a repeated run.
pub fn print_round(rendered: &Rendered) -> Exit {
    if let Some(line) = round_line(&rendered.evaluation) {
        anstream::eprintln!("{line}");
    }
    exit_of(&rendered.evaluation.record)
}

pub fn exit_of(record: &RunRecord) -> Exit {
    match RunOutcome::of(record) {
        RunOutcome::AsExpected => Exit::AsExpected,
        RunOutcome::Unexpected => Exit::Unexpected,
        RunOutcome::Inconclusive => Exit::Inconclusive,
    }
}
