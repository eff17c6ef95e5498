//! `kab run`: loads a scenario, applies the options, and runs its plan. Suites are passed on to [`suite`].

use kab_evidence::clock::ClockAnchor;
use kab_scenario::problem::Problem;
use kab_scenario::suite::PREFIX;
use kab_scenario::{Loaded, Plan, SuiteRun};

use super::crd_args::crd_override;
use super::one_run::{Reuse, default_out, start_run, suggest_resume};
use super::operator_args::operator_overrides;
use super::requirements::Requirements;
use super::scenario_args::{load, seed};
use super::{alarms, durations, print, print_problems, problem_style, rounds, suite};
use crate::args::Run;
use crate::exit::{Exit, Failure, OrExit};

pub fn run(args: &Run) -> Result<Exit, Failure> {
    let mut args = args.clone();
    if let Some(file) = args.operator.as_ref().or(args.crd.as_ref()) {
        // A large CRD takes seconds.
        anstream::eprintln!("reading {file}");
    }
    if let Some(file) = &args.operator {
        // `--set` can replace the command.
        let runs_its_command =
            !args.dry_run && !args.set.iter().any(|set| set.starts_with("operator"));
        args.set.splice(0..0, operator_overrides(file, runs_its_command).or_exit(Exit::Usage)?);
    }
    if let Some(file) = &args.crd {
        args.set.insert(0, crd_override(file).or_exit(Exit::Usage)?);
    }
    args.set.extend(args.cluster.sets()?);
    args.set.extend(args.servers.sets());
    if let Some((count, image)) = args.workers.zip(args.worker_image.as_ref()) {
        let pods = [format!("count={count}"), format!("image={image:?}")];
        args.set.extend(pods.map(|field| format!("cluster.workerPods.{field}")));
    }
    let args = &args;
    if let Some(suite) = args.scenario.strip_prefix(PREFIX) {
        return suite::run(suite, args);
    }
    alarms::reject_for_single_run(args.reference.as_deref())?;
    let started = ClockAnchor::now();
    let Some((loaded, plan)) = load_and_plan(args)? else { return Ok(Exit::Usage) };
    super::surroundings::warn([(&loaded, &plan)], args.dry_run);
    args.gate.check([&plan])?;
    let name = &loaded.scenario.metadata.name;
    let rounds = args.repeat.unwrap_or(1);
    if rounds > 1 {
        rounds::check_cluster(name, &plan, args)?;
    }
    if !args.dry_run {
        args.cluster.check_lab()?;
    }
    let requirements = Requirements::of([(name, &plan)], &args.assets)?;
    let advice = requirements.advice_to_run([&loaded]);
    if args.dry_run {
        let text = plan.describe_with(durations::recorded(&loaded));
        let credentials = &loaded.credentials;
        print(&if credentials.is_empty() { text } else { credentials.redact_assignments(&text) })?;
        if rounds > 1 {
            print(&format!(
                "That is one of {rounds} rounds. Each starts with the next system, and adds 1 to the seed."
            ))?;
        }
        print(&requirements.describe())?;
        advice.as_deref().map(print).transpose()?;
        return Ok(Exit::AsExpected);
    }
    if let Some(reason) = requirements.unmet(name) {
        let advice = advice.map(|advice| format!("\n{advice}")).unwrap_or_default();
        return Err(anyhow::anyhow!("cannot run {name}. {reason}{advice}"))
            .or_exit(Exit::Environment);
    }
    requirements.announce();
    let out = args.out.clone().unwrap_or_else(|| default_out(name, &started));
    let outcome = if rounds > 1 {
        let run = SuiteRun { part: String::new(), name: name.clone(), loaded, rounds };
        rounds::start(&suite::entry(&run, plan.seed), &run.loaded, &out, &args.assets)
    } else {
        let reuse = Reuse { lab: args.cluster.lab()?, shared: None };
        start_run(loaded, plan, out.clone(), &reuse, &args.assets, None)
    };
    let outcome = outcome.and_then(|exit| args.gate.apply(exit, &out));
    suggest_resume(&outcome, &out, &args.gate);
    outcome
}

/// Loads and plans the scenario. If it is invalid, prints the errors and returns `None`.
fn load_and_plan(args: &Run) -> Result<Option<(Loaded, Plan)>, Failure> {
    let loaded = match load(args) {
        Ok(loaded) => loaded,
        Err(problems) => {
            // The scenario has no mistake then, and one reason is enough.
            let is_valid = problems.iter().all(Problem::is_unsupported);
            match problems.iter().next().filter(|_| is_valid) {
                Some(first) => {
                    anstream::eprintln!("kab: cannot run {}: {}", args.scenario, first.line());
                }
                None => print_problems(&problems),
            }
            return Ok(None);
        }
    };
    if !loaded.warnings.is_empty() {
        anstream::eprint!("{}", kab_scenario::problem::render(&loaded.warnings, problem_style()));
    }
    let plan = Plan::new(&loaded, seed(args)).or_exit(Exit::Usage)?;
    for cell in plan.cells.iter().filter(|cell| cell.spec.cluster.provider.is_local()) {
        kab_runner::check_cluster(&cell.spec.cluster).or_exit(Exit::Usage)?;
    }
    kab_runner::check_size(&plan).or_exit(Exit::Environment)?;
    Ok(Some((loaded, plan)))
}
