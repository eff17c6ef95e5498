//! Runs, resumes and reports a repeated run. Its rounds are ordinary runs, whose exit codes combine as in a suite.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::Context;
use kab_evidence::folder::RunFolder;
use kab_evidence::record::{RoundPlace, RunState};
use kab_evidence::rounds::{RoundsFolder, round_name};
use kab_evidence::suite::SuiteEntry;
use kab_report::publish::RunData;
use kab_report::{Rendered, past};
use kab_runner::{Request, check_resumable};
use kab_scenario::load::sha256;
use kab_scenario::model::Provider;
use kab_scenario::{Loaded, Plan};

use super::one_run::{
    InSuite, Reuse, announce, execute, exit_of, failed_before_steps, print_round, print_summary,
    record_exit, request, resume_run, write_reports,
};
use super::operator_args::with_own_credentials;
use super::print;
use super::resume::warn_if_other_version;
use crate::args::{AssetArgs, Gate, Resume, Run};
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::is_verbose;

/// Rejects several rounds on a kept cluster, and warns where kab cannot start a cluster at all.
pub fn check_cluster(name: &str, plan: &Plan, args: &Run) -> Result<(), Failure> {
    if args.cluster.keep || args.cluster.lab.is_some() {
        return Err(Failure::usage(format!(
            "cannot repeat {name} on a kept cluster, because each round needs a new one; omit --lab and --keep, or use --repeat 1"
        )));
    }
    if plan.cells.iter().any(|cell| cell.spec.cluster.provider == Provider::Existing) {
        anstream::eprintln!(
            "warning: all rounds of {name} use your cluster, so one round can affect the next"
        );
    }
    Ok(())
}

/// Runs the rounds of `entry` in the new folder `out`.
pub fn start(
    entry: &SuiteEntry,
    loaded: &Loaded,
    out: &Path,
    assets: &AssetArgs,
) -> Result<Exit, Failure> {
    let folder = RoundsFolder::create(out, entry, &loaded.stored().0).or_exit(Exit::Usage)?;
    let args = Resume {
        run: out.to_owned(),
        force: false,
        reference: None,
        gate: Gate::default(),
        assets: assets.clone(),
    };
    run_remaining(&folder, loaded, &args)
}

pub fn resume(args: &Resume) -> Result<Exit, Failure> {
    let folder = RoundsFolder::open(&args.run).or_exit(Exit::Usage)?;
    let mut versions = BTreeSet::new();
    for (name, round) in past::started(&folder.entry.name, folder.path()).or_exit(Exit::Usage)? {
        let theirs = round.read_record().or_exit(Exit::Usage)?.kab_version;
        if !args.force {
            check_resumable(&name, &theirs).or_exit(Exit::Usage)?;
        }
        versions.insert(theirs);
    }
    for theirs in versions {
        warn_if_other_version("these rounds", &theirs);
    }
    run_remaining(&folder, &scenario(&folder)?, args)
}

/// Evaluates each round again, and regenerates all reports.
pub fn report(path: &Path) -> Result<Exit, Failure> {
    let folder = RoundsFolder::open(path).or_exit(Exit::Usage)?;
    let mut exits = Vec::new();
    for (_, round) in past::started(&folder.entry.name, path).or_exit(Exit::Usage)? {
        exits.push(print_round(&write_reports(&round)?));
    }
    finish(&folder, &exits)
}

/// Loads the scenario as the first round had it. Only the user's own file has its credentials, so that one is used
/// unless it has changed.
fn scenario(folder: &RoundsFolder) -> Result<Loaded, Failure> {
    let path = folder.scenario_path();
    let text = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()));
    let text = text.or_exit(Exit::Usage)?;
    let sets = with_own_credentials(&folder.entry.set);
    match kab_scenario::load(&folder.entry.scenario, &sets) {
        Ok(loaded) if loaded.stored().0 == text => Ok(loaded),
        _ => kab_scenario::load_stored(text.clone(), &sets, &sha256(&text)).or_exit(Exit::Usage),
    }
}

fn run_remaining(folder: &RoundsFolder, loaded: &Loaded, args: &Resume) -> Result<Exit, Failure> {
    let _lock = folder.lock().or_exit(Exit::Usage)?;
    let count = folder.rounds().count();
    let mut exits = Vec::new();
    for (index, (round, path)) in folder.rounds().enumerate() {
        let name = format!("{}/{}", folder.entry.name, round_name(round.number));
        if let Some(exit) = earlier_exit(&path)? {
            anstream::eprintln!("{} of {count}: {name} has run already", round.number);
            exits.push(exit);
            continue;
        }
        // If kab is killed in this round, the report has the earlier ones.
        render(folder)?;
        let place = announce(index, count, &name);
        let args = Resume { run: path, ..args.clone() };
        let outcome = match RunFolder::open(&args.run) {
            Ok(_) => resume_run(&args, &Reuse::default(), Some(place)),
            Err(_) => start_round(loaded, folder.entry.seed, round, place, &args),
        };
        if !record_exit(&name, outcome, &mut exits) {
            break;
        }
    }
    finish(folder, &exits)
}

/// Returns the exit code of a round that has ended. A round whose steps failed has ended, too, because a second
/// attempt would hide that.
fn earlier_exit(path: &Path) -> Result<Option<Exit>, Failure> {
    let Ok(run) = RunFolder::open(path) else { return Ok(None) };
    let state = run.read_record().or_exit(Exit::Usage)?.state;
    if matches!(state, RunState::Running | RunState::Interrupted) || failed_before_steps(path) {
        return Ok(None);
    }
    let record = match past::reported(&run) {
        Some(record) => record,
        None => write_reports(&run)?.evaluation.record,
    };
    Ok(Some(exit_of(&record)))
}

fn start_round(
    loaded: &Loaded,
    first_seed: u64,
    round: RoundPlace,
    place: InSuite<'_>,
    args: &Resume,
) -> Result<Exit, Failure> {
    let seed = first_seed.wrapping_add(u64::from(round.number - 1));
    let mut plan = Plan::new(loaded, seed).or_exit(Exit::Usage)?;
    plan.rotate_for_round(round.number);
    let request = request(loaded.clone(), plan, args.run.clone(), &Reuse::default(), &args.assets)?;
    execute(&Request { round: Some(round), ..request }, None, Some(place))
}

/// Writes the report of all rounds, unless none of them has a report yet.
fn render(folder: &RoundsFolder) -> Result<Option<Rendered>, Failure> {
    let data = RunData::read(folder.path()).or_exit(Exit::Environment)?;
    let evaluation = data.map(|data| data.evaluated_by(kab_verdict::reevaluate));
    let rendered = evaluation.map(|evaluation| kab_report::render_in(folder.path(), evaluation));
    rendered.transpose().or_exit(Exit::Environment)
}

fn finish(folder: &RoundsFolder, exits: &[Exit]) -> Result<Exit, Failure> {
    let count = folder.rounds().count();
    let path = folder.path().display().to_string();
    if is_verbose() {
        anstream::eprintln!("\n== all rounds of {}", folder.entry.name);
    }
    if let Some(rendered) = render(folder)? {
        print_summary(&rendered);
    } else {
        anstream::eprintln!("No round has started. To run them: kab resume {path}");
    }
    print(&path)?;
    Ok(Exit::worst(exits, count))
}
