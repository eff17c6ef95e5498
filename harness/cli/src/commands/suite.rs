//! Runs, resumes and reports suites. The scenarios run one after another, and the front page is updated after each.
//!
//! A scenario that this machine cannot run is listed as not run, and counts as inconclusive.

use std::path::Path;

use kab_evidence::clock::ClockAnchor;
use kab_evidence::error::with_causes;
use kab_evidence::folder::RunFolder;
use kab_evidence::record::RunState;
use kab_evidence::rounds::RoundsFolder;
use kab_evidence::suite::{SUITE_VERSION, SuiteEntry, SuiteFolder, SuiteRecord};
use kab_report::matrix::{RenderedMatrix, render_matrix};
use kab_report::output::terminal;
use kab_report::past;
use kab_scenario::cost::Cost;
use kab_scenario::describe::counted;
use kab_scenario::model::{Provider, System};
use kab_scenario::{Loaded, LoadedSuite, Plan, Problems, SuiteRun, load_suite};

use super::alarms::{self, Reviewed};
use super::assets::finder;
use super::one_run::{
    InSuite, Reuse, announce, default_out, exit_of, failed_before_steps, record_exit, report_run,
    resume_run, start_run, suggest_resume,
};
use super::operator_args::with_own_credentials;
use super::requirements::Requirements;
use super::scenario_args::{seed, source, with_workers};
use super::{durations, print, print_problems, rounds, tested_crd};
use crate::args::{AssetArgs, Gate, Resume, Run};
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::{StderrProgress, is_verbose};

const NO_BASELINE: &str =
    "The comparison with PostgreSQL and NATS is left out, because kab could not get them.";

const ONE_ROUND: &str =
    "--reference runs one round of each scenario, and repeats only what looks worse";

const SLOWER_ON_KIND: &str = " On kind, expect a few minutes more for each scenario.";

const AS_EXPECTED: &str = "All verdicts are as expected, and all control checks passed.\n\
    kab provoked each fault on purpose, so the numbers show what can happen, not how often.";

/// A suite whose runs are all planned, so that an invalid one is reported before anything starts.
struct PlannedSuite {
    suite: LoadedSuite,
    plans: Vec<Plan>,
    seed: u64,
    /// The baseline is optional, and kab could not get its servers.
    lacks_baseline: bool,
}

/// Runs the suite `name`, or prints its plan with `--dry-run`.
pub fn run(name: &str, args: &Run) -> Result<Exit, Failure> {
    let started = ClockAnchor::now();
    let Ok(mut suite) = load(name, args).inspect_err(print_problems) else {
        return Ok(Exit::Usage);
    };
    for line in suite.left_out_lines() {
        anstream::eprintln!("{line}");
    }
    if let Some(reference) = &args.reference {
        alarms::check_reference(reference, &suite.suite.metadata.name)?;
    }
    choose_rounds(&mut suite, args)?;
    let planned = plan(suite, args)?;
    for (run, plan) in
        planned.suite.runs.iter().zip(&planned.plans).filter(|(run, _)| run.rounds > 1)
    {
        rounds::check_cluster(&run.name, plan, args)?;
    }
    args.gate.check(&planned.plans)?;
    planned.plans.iter().try_for_each(kab_runner::check_size).or_exit(Exit::Environment)?;
    for note in tested_crd::of(&planned.suite).iter().flat_map(|crd| &crd.notes) {
        anstream::eprintln!("note: {note}");
    }
    let (metadata, runs) = (&planned.suite.suite.metadata, &planned.suite.runs);
    let names = runs.iter().map(|run| &run.name);
    if !args.dry_run {
        args.cluster.check_lab()?;
    }
    let requirements = Requirements::of(names.zip(&planned.plans), &args.assets)?;
    super::surroundings::warn(runs.iter().map(|run| &run.loaded).zip(&planned.plans), args.dry_run);
    if args.dry_run {
        print(&format!("suite {}: {}\n", metadata.name, metadata.summary))?;
        print_plans(runs, &planned.plans)?;
        print(&requirements.describe())?;
        let advice = requirements.advice_to_run(runs.iter().map(|run| &run.loaded));
        advice.as_deref().map(print).transpose()?;
        return Ok(Exit::AsExpected);
    }
    anstream::eprintln!("suite:{}: {}", metadata.name, metadata.summary);
    let each_round = runs.iter().flat_map(|run| (0..run.rounds).map(|_| run.name.as_str()));
    if let Some(duration) = durations::of_suite(name, each_round) {
        let is_slower = args.cluster.provider == Some(Provider::Kind);
        anstream::eprintln!("{duration}{}", if is_slower { SLOWER_ON_KIND } else { "" });
    }
    requirements.announce();
    let out = args.out.clone().unwrap_or_else(|| default_out(&metadata.name, &started));
    let mut record = planned.record(started, &requirements);
    record.fail_on_problem = args.gate.settings();
    let folder = SuiteFolder::create(&out, &record).or_exit(Exit::Usage)?;
    // The record of the suite lacks their credentials, which a repeat needs.
    let scenarios = planned.suite.runs.clone();
    let mut exits = run_all(planned, &folder, &mut record, args)?;
    let again = Resume {
        run: out,
        force: false,
        reference: args.reference.clone(),
        gate: args.gate.clone(),
        assets: args.assets.clone(),
    };
    let reviewed = review(&folder, &record, &scenarios, &mut exits, args.cluster.lab()?, &again)?;
    let outcome = finish(&folder, &record, &exits, reviewed, &args.gate);
    suggest_privileges(&folder, &record, &args.assets)?;
    outcome
}

/// `--repeat` replaces the members' own `repeat`. With `--reference`, kab repeats only what looks worse.
fn choose_rounds(suite: &mut LoadedSuite, args: &Run) -> Result<(), Failure> {
    if args.reference.is_some() && args.repeat.is_some_and(|rounds| rounds > 1) {
        return Err(Failure::usage(format!("{ONE_ROUND}; omit --repeat or --reference")));
    }
    for run in &mut suite.runs {
        run.rounds = args.repeat.unwrap_or(run.rounds);
        if args.reference.is_some() && run.rounds > 1 {
            anstream::eprintln!(
                "note: `repeat` of {} does not apply, because {ONE_ROUND}",
                run.name
            );
            run.rounds = 1;
        }
    }
    Ok(())
}

/// With `--reference`, repeats the runs that look worse, and decides the exit code. It loads those again that
/// `scenarios` lacks.
fn review(
    folder: &SuiteFolder,
    record: &SuiteRecord,
    scenarios: &[SuiteRun],
    exits: &mut Vec<Exit>,
    lab: Option<String>,
    args: &Resume,
) -> Result<Option<Reviewed>, Failure> {
    let Some(reference) = args.reference.as_ref().filter(|_| !exits.contains(&Exit::Interrupted))
    else {
        return Ok(None);
    };
    let reuse = Reuse::for_suite(lab);
    let reviewed = alarms::review(folder, record, reference, |entry, path| {
        if earlier_exit(path, args).is_some() {
            return true;
        }
        let place = announce(0, 1, &entry.name);
        let outcome = match scenarios.iter().find(|run| run.name == entry.name) {
            Some(run) => start_entry(
                &mut entry.clone(),
                run.loaded.clone(),
                place,
                path,
                &reuse,
                &args.assets,
            ),
            None => resume_entry(path, &mut entry.clone(), place, &reuse, args),
        };
        record_exit(&entry.name, outcome, &mut Vec::new())
    })?;
    exits.extend(reviewed.is_none().then_some(Exit::Interrupted));
    Ok(reviewed)
}

fn plan(mut suite: LoadedSuite, args: &Run) -> Result<PlannedSuite, Failure> {
    let seed = seed(args);
    let mut plans = plan_all(&suite, seed)?;
    let lacks_baseline = suite.suite.spec.baseline_is_optional
        && !args.dry_run
        && !can_get_baseline(&plans, &args.assets)?;
    if lacks_baseline {
        drop_baseline(&mut suite)?;
        plans = plan_all(&suite, seed)?;
    }
    Ok(PlannedSuite { suite, plans, seed, lacks_baseline })
}

impl PlannedSuite {
    /// Builds `suite.json`, with the reason for each run that this machine cannot start.
    fn record(&self, began: ClockAnchor, requirements: &Requirements) -> SuiteRecord {
        let mut record = record(&self.suite, began, self.seed);
        record.lacks_baseline = self.lacks_baseline;
        for (entry, run) in record.runs.iter_mut().zip(&self.suite.runs) {
            let lacks_servers = self.lacks_baseline
                && run.loaded.scenario.spec.systems.contains(&System::Conventional);
            entry.not_run = requirements
                .unmet(&entry.name)
                .or_else(|| lacks_servers.then(|| "It needs PostgreSQL and NATS.".to_owned()));
        }
        record
    }
}

/// Returns the exit code of each run. The shared cluster is deleted by then, because its messages must
/// not follow the results.
fn run_all(
    planned: PlannedSuite,
    folder: &SuiteFolder,
    record: &mut SuiteRecord,
    args: &Run,
) -> Result<Vec<Exit>, Failure> {
    let mut exits = Vec::new();
    let reuse = Reuse::for_suite(args.cluster.lab()?);
    // If the user's operator or CRD fails before the steps of one run, it would do so in the others, too.
    let subjects = Vec::from_iter(planned.suite.runs.iter().map(|run| {
        let spec = &run.loaded.scenario.spec;
        let has_crd = spec.entity.as_ref().is_some_and(|entity| entity.source.is_some());
        (has_crd || spec.operator.is_some()).then(|| (spec.operator.clone(), spec.entity.clone()))
    }));
    let mut broken = Vec::new();
    for (index, (run, plan)) in planned.suite.runs.into_iter().zip(planned.plans).enumerate() {
        if let Some((_, first)) = broken.iter().find(|(subject, _)| *subject == &subjects[index]) {
            let has_operator = run.loaded.scenario.spec.operator.is_some();
            let what = if has_operator { "The operator" } else { "The test of this CRD" };
            record.runs[index].not_run =
                Some(format!("{what} already failed before the first step of {first}."));
            folder.write_record(record).or_exit(Exit::Environment)?;
            exits.push(Exit::Inconclusive);
            continue;
        }
        let place = announce(index, record.runs.len(), &run.name);
        let outcome = match &record.runs[index].not_run {
            Some(reason) => Ok(skip(place, reason)),
            None => start(
                &record.runs[index],
                run.loaded,
                plan,
                place,
                &folder.run(&run.name),
                &reuse,
                &args.assets,
            ),
        };
        if outcome.is_ok()
            && subjects[index].is_some()
            && failed_before_steps(&folder.run(&run.name))
        {
            broken.push((&subjects[index], run.name.clone()));
        }
        if !record_exit(&run.name, outcome, &mut exits) {
            break;
        }
        render_matrix(folder, record).or_exit(Exit::Environment)?;
    }
    Ok(exits)
}

fn load(name: &str, args: &Run) -> Result<LoadedSuite, Problems> {
    let mut suite = load_suite(name, &args.set, &args.systems)?;
    for run in &mut suite.runs {
        run.loaded = with_workers(run.loaded.clone(), args.workers)?;
    }
    Ok(suite)
}

fn plan_all(suite: &LoadedSuite, seed: u64) -> Result<Vec<Plan>, Failure> {
    let plans = suite.runs.iter().map(|run| Plan::new(&run.loaded, seed));
    plans.collect::<Result<_, _>>().or_exit(Exit::Usage)
}

/// Gets PostgreSQL and NATS, or prints why that failed.
fn can_get_baseline(plans: &[Plan], assets: &AssetArgs) -> Result<bool, Failure> {
    let cells: Vec<_> = plans.iter().flat_map(|plan| &plan.cells).collect();
    let servers = kab_runner::get_servers(
        &cells,
        &finder(assets)?,
        &StderrProgress::of_run(Some("PostgreSQL and NATS")),
    );
    if let Err(error) = &servers {
        anstream::eprintln!("{}\n{NO_BASELINE}", with_causes(error));
    }
    Ok(servers.is_ok())
}

/// Removes the conventional system from all runs, and notes that in the summary.
fn drop_baseline(suite: &mut LoadedSuite) -> Result<(), Failure> {
    suite.suite.metadata.summary += &format!(" {NO_BASELINE}");
    for SuiteRun { loaded, .. } in &mut suite.runs {
        let systems = &loaded.scenario.spec.systems;
        let others = systems.iter().filter(|system| **system != System::Conventional);
        let others: Vec<_> = others.map(System::to_string).collect();
        if !others.is_empty() && others.len() < systems.len() {
            let sets = [&loaded.sets[..], &[format!("systems=[{}]", others.join(", "))]].concat();
            *loaded = kab_scenario::load(&source(loaded), &sets).or_exit(Exit::Usage)?;
        }
    }
    Ok(())
}

/// Builds `suite.json`, which has all that is needed to resume the suite.
pub(super) fn record(suite: &LoadedSuite, began: ClockAnchor, seed: u64) -> SuiteRecord {
    SuiteRecord {
        schema_version: SUITE_VERSION,
        kab_version: env!("CARGO_PKG_VERSION").to_owned(),
        suite: suite.suite.metadata.name.clone(),
        summary: suite.suite.metadata.summary.clone(),
        began,
        lacks_baseline: false,
        without_needs: suite.suite.spec.without_needs,
        moved: suite.moved.clone(),
        crd: tested_crd::of(suite),
        fail_on_problem: None,
        runs: suite.runs.iter().map(|run| entry(run, seed)).collect(),
    }
}

pub(super) fn entry(run: &SuiteRun, seed: u64) -> SuiteEntry {
    let loaded = &run.loaded;
    SuiteEntry {
        part: run.part.clone(),
        name: run.name.clone(),
        question: loaded.credentials.redact(&loaded.scenario.spec.question),
        scenario: source(loaded),
        set: loaded.stored().1,
        seed,
        repeat: (run.rounds > 1).then_some(run.rounds),
        not_run: None,
    }
}

fn skip(place: InSuite<'_>, reason: &str) -> Exit {
    if !is_verbose() {
        place.print_heading();
    }
    anstream::eprintln!("Not run. {reason}");
    Exit::Inconclusive
}

/// Writes the front page, prints the overall answer, and returns the exit code of the review, or else the worst one.
fn finish(
    folder: &SuiteFolder,
    record: &SuiteRecord,
    exits: &[Exit],
    reviewed: Option<Reviewed>,
    gate: &Gate,
) -> Result<Exit, Failure> {
    let RenderedMatrix { matrix, html } =
        render_matrix(folder, record).or_exit(Exit::Environment)?;
    anstream::eprintln!();
    if let Some(warning) = matrix.sample_warning() {
        anstream::eprintln!("{warning}");
    }
    // The results of a short suite are still on the screen.
    if is_verbose() || matrix.overview().is_empty() {
        anstream::eprint!("{}", terminal::problems(&matrix));
    }
    let answer = matrix.answer();
    for sentence in [answer.verdict, answer.reason] {
        if !sentence.is_empty() {
            anstream::eprintln!("{sentence}");
        }
    }
    for row in matrix.rows() {
        if let Some(reason) = &row.not_run {
            anstream::eprintln!("Not run: {}. {reason}", row.name);
        }
    }
    if record.lacks_baseline {
        anstream::eprintln!("{NO_BASELINE}");
    }
    let exit = Exit::worst(exits, record.runs.len());
    let started = record
        .runs
        .iter()
        .filter_map(|entry| past::started(&entry.name, &folder.run(&entry.name)).ok());
    for (name, run) in started.flatten() {
        let Ok(run) = run.read_record() else { continue };
        anstream::eprint!("{}", terminal::exit_reasons(&name, &run, exit == Exit::Inconclusive));
    }
    let exit = gate.apply(exit, folder.path())?;
    if exit == Exit::AsExpected && matrix.rows().any(|row| row.risk.is_some()) {
        anstream::eprintln!("{AS_EXPECTED}");
    }
    anstream::eprintln!("findings: {}", html.display());
    if matrix.crd.is_none()
        && let Some(page) = matrix.published.and(folder.path().parent())
    {
        anstream::eprintln!("your case: {}#case", page.join("published/index.html").display());
    }
    if let Some(reviewed) = &reviewed {
        anstream::eprintln!("\n{}", reviewed.message);
    }
    print(&folder.path().display().to_string())?;
    let outcome = Ok(reviewed.map_or(exit, |reviewed| reviewed.exit));
    suggest_resume(&outcome, folder.path(), gate);
    outcome
}

fn print_plans(runs: &[SuiteRun], plans: &[Plan]) -> Result<(), Failure> {
    let width = runs.iter().map(|run| run.name.len()).max().unwrap_or(0);
    let mut part = "";
    let mut all = Cost::default();
    let mut published = 0;
    for (run, plan) in runs.iter().zip(plans) {
        if run.part != part {
            part = &run.part;
            print(part)?;
        }
        let cells = plan.cells.len();
        let cells = counted(cells as u64, "cell");
        let mut cost = plan.cost();
        if let Some(recorded) = durations::recorded(&run.loaded) {
            cost.expected = recorded;
            published += 1;
        }
        all = all + (0..run.rounds).map(|_| cost).sum();
        let rounds = if run.rounds > 1 {
            format!(", in each of {} rounds", run.rounds)
        } else {
            String::new()
        };
        print(&format!("  {:width$}  {cells:>8}, {}{rounds}", run.name, cost.summary()))?;
    }
    let cells: usize =
        runs.iter().zip(plans).map(|(run, plan)| run.rounds as usize * plan.cells.len()).sum();
    let note = match published {
        0 => "starting a cluster takes more time in each cell",
        _ if published == runs.len() => "the times are those of the published runs on two cores",
        _ => {
            "the times are those of the published runs on two cores, or else estimates without the start of a cluster"
        }
    };
    print(&format!("\n{cells} cells in all, {}; {note}", all.summary()))
}

/// Regenerates the reports and the front page of a stored suite.
pub fn report(path: &Path) -> Result<Exit, Failure> {
    let (folder, record) = SuiteFolder::open(path).or_exit(Exit::Usage)?;
    let mut exits = Vec::new();
    for entry in &record.runs {
        let run = folder.run(&entry.name);
        if RoundsFolder::exists(&run) {
            exits.push(rounds::report(&run)?);
        } else if let Ok(run) = RunFolder::open(&run) {
            exits.push(report_run(&run)?);
        }
    }
    finish(&folder, &record, &exits, None, &Gate::default())
}

/// Continues an unfinished suite, and keeps its completed runs.
pub fn resume(args: &Resume) -> Result<Exit, Failure> {
    let (folder, mut record) = SuiteFolder::open(&args.run).or_exit(Exit::Usage)?;
    if let Some(reference) = &args.reference {
        alarms::check_reference(reference, &record.suite)?;
        if let Some(entry) = record.runs.iter().find(|entry| entry.repeat.is_some()) {
            let name = &entry.name;
            return Err(Failure::usage(format!(
                "{name} has several rounds, but {ONE_ROUND}; omit --reference"
            )));
        }
    }
    super::resume::warn_if_other_version("the suite", &record.kab_version);
    if record.fail_on_problem != args.gate.settings() {
        record.fail_on_problem = args.gate.settings();
        folder.write_record(&record).or_exit(Exit::Environment)?;
    }
    let mut exits = Vec::new();
    let (count, reuse) = (record.runs.len(), Reuse::for_suite(None));
    for index in 0..count {
        let entry = &mut record.runs[index];
        let name = entry.name.clone();
        if let Some(exit) = earlier_exit(&folder.run(&name), args) {
            anstream::eprintln!("{} of {count}: {name} has run already", index + 1);
            exits.push(exit);
            continue;
        }
        let outcome =
            resume_entry(&folder.run(&name), entry, announce(index, count, &name), &reuse, args);
        let continues = record_exit(&entry.name, outcome, &mut exits);
        folder.write_record(&record).or_exit(Exit::Environment)?;
        if !continues {
            break;
        }
        render_matrix(&folder, &record).or_exit(Exit::Environment)?;
    }
    drop(reuse);
    let reviewed = review(&folder, &record, &[], &mut exits, None, args)?;
    let outcome = finish(&folder, &record, &exits, reviewed, &args.gate);
    suggest_privileges(&folder, &record, &args.assets)?;
    outcome
}

/// Prints the command that runs the scenarios which were left out for lack of privileges.
fn suggest_privileges(
    folder: &SuiteFolder,
    record: &SuiteRecord,
    assets: &AssetArgs,
) -> Result<(), Failure> {
    let left_out = record.runs.iter().filter(|entry| entry.not_run.is_some());
    let plans: Vec<_> = left_out
        .filter_map(|entry| {
            let loaded = kab_scenario::load(&entry.scenario, &entry.set).ok()?;
            Some((&entry.name, Plan::new(&loaded, entry.seed).ok()?))
        })
        .collect();
    let requirements = Requirements::of(plans.iter().map(|(name, plan)| (*name, plan)), assets)?;
    if let Some(advice) = requirements.advice_to_resume(folder.path()) {
        anstream::eprintln!("{advice}");
    }
    Ok(())
}

/// Returns the exit code of a run that has ended and has its report. With `--reference`, that includes a run that
/// failed, because continuing it would hide the crash.
fn earlier_exit(path: &Path, args: &Resume) -> Option<Exit> {
    let record = past::reported(&RunFolder::open(path).ok()?)?;
    match record.state {
        RunState::Complete => Some(exit_of(&record)),
        RunState::Failed { .. } if args.reference.is_some() => Some(Exit::Environment),
        _ => None,
    }
}

fn resume_entry(
    path: &Path,
    entry: &mut SuiteEntry,
    place: InSuite<'_>,
    reuse: &Reuse,
    args: &Resume,
) -> Result<Exit, Failure> {
    if RoundsFolder::exists(path) {
        before_rounds(place, reuse);
        return rounds::resume(&Resume { run: path.to_owned(), ..args.clone() });
    }
    let Ok(run) = RunFolder::open(path) else {
        let loaded = kab_scenario::load(&entry.scenario, &with_own_credentials(&entry.set))
            .or_exit(Exit::Usage)?;
        return start_entry(entry, loaded, place, path, reuse, &args.assets);
    };
    let record = run.read_record().or_exit(Exit::Usage)?;
    if record.state == RunState::Complete {
        if !is_verbose() {
            place.print_heading();
        }
        return report_run(&run);
    }
    resume_run(&Resume { run: path.to_owned(), ..args.clone() }, reuse, Some(place))
}

/// Starts a repeat, or a run that the suite had not reached or could not run.
fn start_entry(
    entry: &mut SuiteEntry,
    loaded: Loaded,
    place: InSuite<'_>,
    out: &Path,
    reuse: &Reuse,
    assets: &AssetArgs,
) -> Result<Exit, Failure> {
    let plan = Plan::new(&loaded, entry.seed).or_exit(Exit::Usage)?;
    entry.not_run = Requirements::of([(&entry.name, &plan)], assets)?.unmet(&entry.name);
    match &entry.not_run {
        Some(reason) => Ok(skip(place, reason)),
        None => start(entry, loaded, plan, place, out, reuse, assets),
    }
}

fn start(
    entry: &SuiteEntry,
    loaded: Loaded,
    plan: Plan,
    place: InSuite<'_>,
    out: &Path,
    reuse: &Reuse,
    assets: &AssetArgs,
) -> Result<Exit, Failure> {
    if entry.repeat.is_none() {
        return start_run(loaded, plan, out.to_owned(), reuse, assets, Some(place));
    }
    before_rounds(place, reuse);
    rounds::start(entry, &loaded, out, assets)
}

/// Rounds start their own clusters, which must not compete with the suite's for the CPU.
fn before_rounds(place: InSuite<'_>, reuse: &Reuse) {
    if !is_verbose() {
        place.print_heading();
    }
    if let Some(shared) = &reuse.shared {
        shared.release();
    }
}
