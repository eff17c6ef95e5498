//! Prints the last lines of a sequence, and turns the judgements of its runs into its exit code.

use std::path::Path;

use kab_evidence::suite::{Gate, SuiteFolder, SuiteRecord};
use kab_report::matrix::{Matrix, RenderedMatrix, render_matrix};
use kab_report::output::{exit_reasons, terminal};
use kab_scenario::Plan;
use kab_verdict::Evaluation;
use kab_verdict::judgement::Judged;

use super::alarms::Reviewed;
use crate::args::{AssetArgs, GateArgs};
use crate::commands::print;
use crate::commands::requirements::Requirements;
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::is_verbose;

pub const NO_BASELINE: &str =
    "The comparison with PostgreSQL and NATS is left out, because kab could not get them.";

const AS_EXPECTED: &str = "All verdicts are as expected, and all control checks passed.\n\
    kab provoked each fault on purpose, so the numbers show what can happen, not how often.";

pub struct Ending<'a> {
    pub folder: &'a Path,
    pub gate: &'a GateArgs,
    /// The exit codes that no judgement has.
    pub stops: &'a [Exit],
}

impl Ending<'_> {
    /// Ends a single or repeated run, which has printed its own summary.
    pub fn of_single(&self, name: &str, evaluation: Option<&Evaluation>) -> Exit {
        let gate = self.gate.gate();
        let judged = evaluation.map(|evaluation| evaluation.judge(&gate)).unwrap_or_default();
        let exit = self.exit(&judged, &gate);
        print_lines(&exit_reasons::problems(name, &judged, &gate));
        self.suggest_resume(exit);
        exit
    }

    /// Writes the front page, and prints the overall answer. If the suite was `reviewed`, that decides.
    pub fn of_suite(
        &self,
        folder: &SuiteFolder,
        record: &SuiteRecord,
        reviewed: Option<Reviewed>,
    ) -> Result<Exit, Failure> {
        let RenderedMatrix { matrix, html } =
            render_matrix(folder, record).or_exit(Exit::Environment)?;
        print_answer(&matrix, record);
        let judged = Vec::from_iter(matrix.rows().flat_map(|row| row.judged.clone()));
        let mut exit = self.exit(&judged, &record.gate);
        if !record.alarms.is_empty() {
            exit = exit.min(Exit::Unexpected);
        }
        for row in matrix.rows().filter(|row| row.not_run.is_none()) {
            print_lines(&exit_reasons::others(&row.name, &row.judged, exit == Exit::Inconclusive));
            print_lines(&exit_reasons::problems(&row.name, &row.judged, &record.gate));
        }
        if exit == Exit::AsExpected && matrix.rows().any(|row| row.risk.is_some()) {
            anstream::eprintln!("{AS_EXPECTED}");
        }
        anstream::eprintln!("findings: {}", html.display());
        if matrix.crd.is_none()
            && let Some(page) = matrix.published.and(folder.path().parent())
        {
            anstream::eprintln!("your case: {}", page.join("published/calculator.html").display());
        }
        if let Some(reviewed) = reviewed {
            anstream::eprintln!("\n{}", reviewed.message);
            // No repeat removes what a run has left in the user's cluster.
            let has_left_objects = self.stops.contains(&Exit::LeftObjects);
            exit = if has_left_objects { Exit::LeftObjects } else { reviewed.exit };
        }
        print(&folder.path().display().to_string())?;
        self.suggest_resume(exit);
        Ok(exit)
    }

    fn exit(&self, judged: &[Judged], gate: &Gate) -> Exit {
        for remedy in &gate.remedies {
            if judged.iter().all(|result| result.remedy.as_ref() != Some(remedy)) {
                anstream::eprintln!("warning: no setup with the remedy `{remedy}` has run");
            }
        }
        let judgement = Judged::worst(judged);
        self.stops.iter().copied().fold(judgement.into(), Exit::min)
    }

    /// Returns the arguments that continue this sequence with the same options.
    fn resume_arguments(&self) -> Vec<String> {
        [vec!["resume".to_owned(), self.folder.display().to_string()], self.gate.arguments()]
            .concat()
    }

    /// Uses stderr, because the last line of stdout must be the folder.
    fn suggest_resume(&self, exit: Exit) {
        if exit == Exit::Interrupted
            && let Ok(arguments) =
                shlex::try_join(self.resume_arguments().iter().map(String::as_str))
        {
            anstream::eprintln!("interrupted; to run the rest: kab {arguments}");
        }
    }

    /// Prints the command that runs the scenarios which were left out for lack of privileges.
    pub fn suggest_privileges(
        &self,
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
        let requirements =
            Requirements::of(plans.iter().map(|(name, plan)| (*name, plan)), assets)?;
        print_lines(requirements.advice_to_resume(&self.resume_arguments()).as_slice());
        Ok(())
    }
}

fn print_answer(matrix: &Matrix, record: &SuiteRecord) {
    anstream::eprintln!();
    print_lines(matrix.sample_warning().as_slice());
    // The results of a short suite are still on the screen.
    if is_verbose() || matrix.overview().is_empty() {
        anstream::eprint!("{}", terminal::problems(matrix));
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
}

fn print_lines(lines: &[impl std::fmt::Display]) {
    for line in lines {
        anstream::eprintln!("{line}");
    }
}
