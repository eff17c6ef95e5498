//! `--fail-on problem`: turns the problems that runs have found into exit code 1.

use std::collections::BTreeSet;
use std::path::Path;

use kab_evidence::folder::RunFolder;
use kab_evidence::rounds::RoundsFolder;
use kab_evidence::suite::{FailOnProblem, SuiteFolder};
use kab_report::past;
use kab_scenario::Plan;
use kab_scenario::model::remedy_of;
use kab_verdict::problems::FoundProblem;
use kab_verdict::results::RunResults;

use crate::args::Gate;
use crate::exit::{Exit, Failure, OrExit};

impl Gate {
    /// Returns what a suite must store for its JUnit report.
    pub(super) fn settings(&self) -> Option<FailOnProblem> {
        self.fail_on.map(|_| FailOnProblem { remedies: self.with_remedy.clone() })
    }

    /// Returns the same options for another command, each with a space before it.
    pub(super) fn options(&self) -> String {
        let fail_on = if self.fail_on.is_some() { " --fail-on problem" } else { "" };
        let remedies = self.with_remedy.iter().map(|name| format!(" --with-remedy {name}"));
        fail_on.to_owned() + &String::from_iter(remedies)
    }

    /// Rejects a remedy that none of `plans` has a setup for.
    pub(super) fn check<'a>(
        &self,
        plans: impl IntoIterator<Item = &'a Plan>,
    ) -> Result<(), Failure> {
        let cells = plans.into_iter().flat_map(|plan| &plan.cells);
        let tested: BTreeSet<_> = cells.filter_map(|cell| remedy_of(&cell.axes)).collect();
        let Some(unknown) = self.with_remedy.iter().find(|name| !tested.contains(name.as_str()))
        else {
            return Ok(());
        };
        let advice = match tested.is_empty() {
            true => "omit `--with-remedy`".to_owned(),
            false => format!("choose from `{}`", Vec::from_iter(tested).join("`, `")),
        };
        Err(Failure::usage(format!("no setup has the remedy `{unknown}`; {advice}")))
    }

    /// Prints the problems of the run, the rounds or the suite in `folder`, and adds them to its `exit` code.
    pub(super) fn apply(&self, exit: Exit, folder: &Path) -> Result<Exit, Failure> {
        if self.fail_on.is_none() || exit == Exit::Interrupted {
            return Ok(exit);
        }
        let runs = results(folder).or_exit(Exit::Environment)?;
        for remedy in &self.with_remedy {
            if !runs.iter().any(|run| run.has_remedy(remedy)) {
                anstream::eprintln!("warning: no setup with the remedy `{remedy}` has run");
            }
        }
        let mut exits = vec![exit];
        for run in &runs {
            let problems = run.problems(&self.with_remedy);
            if problems.is_empty() && !run.problems(&[]).is_empty() {
                anstream::eprintln!(
                    "--fail-on problem: {} has a problem only without your remedy",
                    run.name
                );
            }
            for FoundProblem { system, remedy, sentence } in problems {
                let remedy = remedy.map(|name| format!(", {name}")).unwrap_or_default();
                anstream::eprintln!(
                    "--fail-on problem: {} [{system}{remedy}]: {sentence}",
                    run.name
                );
                exits.push(Exit::Unexpected);
            }
        }
        Ok(Exit::worst(&exits, 1))
    }
}

fn results(folder: &Path) -> anyhow::Result<Vec<RunResults>> {
    if SuiteFolder::exists(folder) {
        let (suite, record) = SuiteFolder::open(folder)?;
        return Ok(past::runs(&suite, &record)?);
    }
    let run = if RoundsFolder::exists(folder) {
        past::repeated(&RoundsFolder::open(folder)?.entry.name, folder)?
    } else {
        let run = RunFolder::open(folder)?;
        past::run(&run.read_record()?.scenario.name, &run)?
    };
    Ok(Vec::from_iter(run))
}
