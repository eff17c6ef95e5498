//! Translates `--operator` into `--set` overrides of the scenario.

use std::env;
use std::path::Path;

use kab_evidence::credentials::REDACTED;
use kab_lab::assets::{is_executable, on_path};
use serde_json::{Value, json};

use super::crd_args::crd_override;
use super::problem_style;

/// Returns the `--set` arguments that copy the operator and its CRD from the scenario or project `file`.
pub(super) fn operator_overrides(
    file: &str,
    runs_its_command: bool,
) -> anyhow::Result<[String; 2]> {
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

/// Returns the stored `sets` of a run with `--operator` or `--crd`, with the credentials from that file.
pub(super) fn with_own_credentials(sets: &[String]) -> Vec<String> {
    let of_crd = || {
        let (entity, rest) = sets.split_first().filter(|(entity, _)| entity.contains(REDACTED))?;
        let stored: Value = serde_json::from_str(entity.strip_prefix("entity=")?).ok()?;
        Some([&[crd_override(stored["source"].as_str()?).ok()?], rest].concat())
    };
    let of_operator = || {
        let [entity, operator, rest @ ..] = sets else { return None };
        let stored: Value = serde_json::from_str(operator.strip_prefix("operator=")?).ok()?;
        let lacks_any = [entity, operator].iter().any(|set| set.contains(REDACTED));
        let file = stored["source"].as_str().filter(|_| lacks_any)?;
        Some([&operator_overrides(file, false).ok()?[..], rest].concat())
    };
    of_operator().or_else(of_crd).unwrap_or_else(|| sets.to_vec())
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
