//! `kab run suite:NAME`: scenarios one after the other, answered on one page.

use std::path::Path;

use kab_evidence::clock::ClockAnchor;
use kab_evidence::folder::RunFolder;
use kab_evidence::record::RunState;
use kab_evidence::suite::{SUITE_VERSION, SuiteEntry, SuiteFolder, SuiteRecord};
use kab_report::matrix::{RenderedMatrix, render_matrix};
use kab_scenario::cost::Cost;
use kab_scenario::describe::counted;

use kab_scenario::{LoadedSuite, Plan, Problems, SuiteRun, load_suite};

use super::one_run::{carry_out, conclude as conclude_run, default_out, run_rest, suggest_resume};
use super::scenario_args::{seed, shared, source};
use super::{print, show, style};
use crate::args::{AssetArgs, Resume, Run};
use crate::exit::{Exit, Failure, OrExit};

pub fn run(name: &str, args: &Run) -> Result<Exit, Failure> {
    let asked = ClockAnchor::now();
    let suite = match load(name, args) {
        Ok(suite) => suite,
        Err(problems) => {
            show(&problems);
            return Ok(Exit::Usage);
        }
    };
    anstream::eprint!("{}", kab_scenario::problem::render(&suite.left_out, style()));
    let seed = seed(args);
    // All of them before the first starts: a plan that cannot be is told at once.
    let plans = suite.runs.iter().map(|run| Plan::new(&run.loaded, seed));
    let plans: Vec<_> = plans.collect::<Result<_, _>>().or_exit(Exit::Usage)?;
    let metadata = &suite.suite.metadata;
    if args.dry_run {
        print(&format!("suite {}: {}\n", metadata.name, metadata.summary))?;
        return describe(&suite.runs, &plans);
    }
    let out = args.out.clone().unwrap_or_else(|| default_out(&metadata.name, &asked));
    let record = record(&suite, asked, seed);
    let folder = SuiteFolder::create(&out, &record).or_exit(Exit::Usage)?;
    let work = suite.runs.into_iter().zip(plans);
    let mut exits = Vec::new();
    let lab = args.cluster.lab()?;
    for (index, (run, plan)) in work.enumerate() {
        told(index, &run.name, record.runs.len());
        let ended = carry_out(run.loaded, plan, folder.run(&run.name), lab.clone(), &args.assets);
        if !go_on(&run.name, ended, &mut exits) {
            break;
        }
        render_matrix(&folder, &record).or_exit(Exit::Environment)?;
    }
    conclude(&folder, &record, &exits)
}

fn load(name: &str, args: &Run) -> Result<LoadedSuite, Problems> {
    let mut suite = load_suite(name, &args.set, &args.systems)?;
    for run in &mut suite.runs {
        run.loaded = shared(run.loaded.clone(), args.workers)?;
    }
    Ok(suite)
}

pub(super) fn record(suite: &LoadedSuite, began: ClockAnchor, seed: u64) -> SuiteRecord {
    SuiteRecord {
        schema_version: SUITE_VERSION,
        kab_version: env!("CARGO_PKG_VERSION").to_owned(),
        suite: suite.suite.metadata.name.clone(),
        summary: suite.suite.metadata.summary.clone(),
        began,
        runs: suite.runs.iter().map(|run| entry(run, seed)).collect(),
    }
}

fn entry(run: &SuiteRun, seed: u64) -> SuiteEntry {
    let loaded = &run.loaded;
    SuiteEntry {
        part: run.part.clone(),
        name: run.name.clone(),
        question: loaded.scenario.spec.question.clone(),
        scenario: source(loaded),
        set: loaded.sets.clone(),
        seed,
    }
}

fn told(index: usize, name: &str, all: usize) {
    anstream::eprintln!("\n== {} of {all}: {name}", index + 1);
}

/// Notes how a run ended; whether the next is to begin. One that could not be
/// brought up does not keep the others from being run.
fn go_on(name: &str, ended: Result<Exit, Failure>, exits: &mut Vec<Exit>) -> bool {
    let exit = ended.unwrap_or_else(|Failure { exit, error }| {
        anstream::eprintln!("{name} could not be run: {error:#}");
        exit
    });
    exits.push(exit);
    exit != Exit::Interrupted
}

/// Draws the matrix, and says what came of it all: the worst of it.
fn conclude(folder: &SuiteFolder, record: &SuiteRecord, exits: &[Exit]) -> Result<Exit, Failure> {
    let RenderedMatrix { matrix, html } =
        render_matrix(folder, record).or_exit(Exit::Environment)?;
    let answer = matrix.answer();
    for sentence in [answer.verdict, answer.reason] {
        if !sentence.is_empty() {
            anstream::eprintln!("{sentence}");
        }
    }
    anstream::eprintln!("findings: {}", html.display());
    print(&folder.path().display().to_string())?;
    let worst = [Exit::Interrupted, Exit::Environment, Exit::Unexpected, Exit::Inconclusive];
    let missing = exits.len() < record.runs.len();
    let open = if missing { Exit::Inconclusive } else { Exit::AsExpected };
    let ended = Ok(worst.into_iter().find(|exit| exits.contains(exit)).unwrap_or(open));
    suggest_resume(&ended, folder.path());
    ended
}

fn describe(runs: &[SuiteRun], plans: &[Plan]) -> Result<Exit, Failure> {
    let width = runs.iter().map(|run| run.name.len()).max().unwrap_or(0);
    let mut part = "";
    for (run, plan) in runs.iter().zip(plans) {
        if run.part != part {
            part = &run.part;
            print(part)?;
        }
        let cells = plan.cells.len();
        let cells = counted(cells as u64, "cell");
        print(&format!("  {:width$}  {cells:>8}, {}", run.name, plan.cost().told()))?;
    }
    let all: Cost = plans.iter().map(Plan::cost).sum();
    let cells: usize = plans.iter().map(|plan| plan.cells.len()).sum();
    print(&format!(
        "\n{cells} cells in all, {}; starting a cluster takes more time in each cell",
        all.told()
    ))?;
    Ok(Exit::AsExpected)
}

/// Draws the matrix of a past suite again.
pub fn report(path: &Path) -> Result<Exit, Failure> {
    let (folder, record) = SuiteFolder::open(path).or_exit(Exit::Usage)?;
    let mut exits = Vec::new();
    for entry in &record.runs {
        let run = folder.run(&entry.name);
        if let Ok(run) = RunFolder::open(&run) {
            exits.push(conclude_run(&run)?);
        }
    }
    conclude(&folder, &record, &exits)
}

/// Goes on with a suite that did not end: what was done is kept.
pub fn resume(args: &Resume) -> Result<Exit, Failure> {
    let (folder, record) = SuiteFolder::open(&args.run).or_exit(Exit::Usage)?;
    let mut exits = Vec::new();
    for (index, entry) in record.runs.iter().enumerate() {
        told(index, &entry.name, record.runs.len());
        let ended = go_on_with(&folder, entry, args);
        if !go_on(&entry.name, ended, &mut exits) {
            break;
        }
        render_matrix(&folder, &record).or_exit(Exit::Environment)?;
    }
    conclude(&folder, &record, &exits)
}

fn go_on_with(folder: &SuiteFolder, entry: &SuiteEntry, args: &Resume) -> Result<Exit, Failure> {
    let path = folder.run(&entry.name);
    let Ok(run) = RunFolder::open(&path) else { return begin(entry, &path, &args.assets) };
    let record = run.read_record().or_exit(Exit::Usage)?;
    if record.state == RunState::Complete {
        return conclude_run(&run);
    }
    run_rest(&Resume { run: path, force: args.force, assets: args.assets.clone() })
}

/// A run that was never begun.
fn begin(entry: &SuiteEntry, out: &Path, assets: &AssetArgs) -> Result<Exit, Failure> {
    let loaded = kab_scenario::load(&entry.scenario, &entry.set).or_exit(Exit::Usage)?;
    let plan = Plan::new(&loaded, entry.seed).or_exit(Exit::Usage)?;
    carry_out(loaded, plan, out.to_owned(), None, assets)
}
