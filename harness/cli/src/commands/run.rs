//! `kab run`: loads a scenario, applies the options, and runs its plan. Suites are passed on to [`suite`].

use std::env;
use std::path::Path;

use kab_evidence::clock::ClockAnchor;
use kab_evidence::credentials::REDACTED;
use kab_lab::assets::{is_executable, on_path};
use kab_scenario::problem::Problem;
use kab_scenario::suite::PREFIX;
use kab_scenario::{Loaded, Plan};
use serde_json::{Value, json};

use super::one_run::{Reuse, default_out, start_run, suggest_resume};
use super::requirements::Requirements;
use super::scenario_args::{load, seed};
use super::{alarms, print, print_problems, problem_style, suite};
use crate::args::Run;
use crate::exit::{Exit, Failure, OrExit};

pub fn run(args: &Run) -> Result<Exit, Failure> {
    let mut args = args.clone();
    if let Some(file) = &args.operator {
        // `--set` can replace the command.
        let runs_its_command =
            !args.dry_run && !args.set.iter().any(|set| set.starts_with("operator"));
        args.set.splice(0..0, operator_overrides(file, runs_its_command).or_exit(Exit::Usage)?);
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
    let name = &loaded.scenario.metadata.name;
    let requirements = Requirements::of([(name, &plan)], &args.assets)?;
    if args.dry_run {
        let (text, credentials) = (plan.describe(), &loaded.credentials);
        print(&if credentials.is_empty() { text } else { credentials.redact_assignments(&text) })?;
        print(&requirements.describe())?;
        return Ok(Exit::AsExpected);
    }
    if let Some(reason) = requirements.unmet(name) {
        return Err(anyhow::anyhow!("cannot run {name}. {reason}")).or_exit(Exit::Environment);
    }
    requirements.announce();
    let out = args.out.clone().unwrap_or_else(|| default_out(name, &started));
    let reuse = Reuse { lab: args.cluster.lab()?, shared: None };
    let outcome = start_run(loaded, plan, out.clone(), &reuse, &args.assets, None);
    suggest_resume(&outcome, &out);
    outcome
}

/// Returns the `--set` arguments that copy the operator and its CRD from the scenario or project `file`.
fn operator_overrides(file: &str, runs_its_command: bool) -> anyhow::Result<[String; 2]> {
    let loaded = match Path::new(file).is_dir() {
        true => {
            let (text, path) = super::init::scenario_for_project(Path::new(file))?;
            let name = path.display().to_string();
            kab_scenario::load_text(&name, text, Some(path), &[])
        }
        false => kab_scenario::load(file, &[]),
    };
    let loaded = loaded.map_err(|problems| {
        let problems = problems.render(problem_style());
        anyhow::anyhow!(
            "`--operator` needs a project's folder, or a valid scenario from `kab init CRD --operator \
             COMMAND`:\n{problems}"
        )
    })?;
    let spec = loaded.scenario.spec;
    let (Some(entity), Some(operator)) = (&spec.entity, &spec.operator) else {
        anyhow::bail!("{file} has no `operator`; write one with `kab init CRD --operator COMMAND`");
    };
    // Otherwise each scenario of a suite would start a cluster to find that out.
    if runs_its_command && !operator.env.contains_key("PATH") {
        operator.command.iter().take(1).try_for_each(|program| check_program(program))?;
    }
    let operator =
        kab_scenario::model::Operator { source: Some(file.to_owned()), ..operator.clone() };
    Ok([format!("entity={}", json!(entity)), format!("operator={}", json!(operator))])
}

/// Returns the stored `sets` of a run with `--operator`, with the credentials from the operator's own file.
pub(super) fn with_operator_credentials(sets: &[String]) -> Vec<String> {
    let original = || {
        let [entity, operator, rest @ ..] = sets else { return None };
        let stored: Value = serde_json::from_str(operator.strip_prefix("operator=")?).ok()?;
        let lacks_any = [entity, operator].iter().any(|set| set.contains(REDACTED));
        let file = stored["source"].as_str().filter(|_| lacks_any)?;
        Some([&operator_overrides(file, false).ok()?[..], rest].concat())
    };
    original().unwrap_or_else(|| sets.to_vec())
}

/// Checks that the first word of `operator.command` can be executed.
fn check_program(program: &str) -> anyhow::Result<()> {
    let is_on_path = || on_path(program, &env::var_os("PATH").unwrap_or_default()).is_some();
    let path = Path::new(program);
    let problem = match program.contains('/') {
        // A placeholder.
        _ if program.contains('{') => return Ok(()),
        true if !path.exists() => "does not exist; build it, or correct `operator.command`",
        true if !is_executable(path) => "is not an executable file; use `chmod +x`",
        false if !is_on_path() => "is not on PATH; write its path, and variables in `operator.env`",
        _ => return Ok(()),
    };
    anyhow::bail!("the operator's binary {program} {problem}")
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
    Ok(Some((loaded, plan)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_must_exist_and_be_executable() {
        for program in ["sh", "/bin/sh", "{kab}"] {
            check_program(program).unwrap();
        }
        for (program, why) in [("./no", "not exist"), ("./Cargo.toml", "chmod"), ("A=1", "PATH")] {
            assert!(check_program(program).unwrap_err().to_string().contains(why), "{program}");
        }
    }
}
