//! `kab export`: writes the measurements of a run or suite as CSV files or Prometheus text.

use kab_evidence::folder::{FolderError, RunFolder};
use kab_evidence::suite::SuiteFolder;
use kab_report::export::{prometheus, tables};
use kab_report::past;

use super::print;
use crate::args::Export;
use crate::exit::{Exit, Failure, OrExit};

pub fn run(args: &Export) -> Result<Exit, Failure> {
    let runs = runs(args)?;
    if args.prometheus {
        let results = runs.iter().filter_map(|(name, run)| past::run(name, run).transpose());
        let results: Vec<_> = results.collect::<Result<_, _>>().or_exit(Exit::Usage)?;
        if results.is_empty() {
            let dir = args.dir.display();
            return Err(Failure::usage(format!(
                "{dir} has no report; create it with `kab report {dir}`"
            )));
        }
        print(prometheus::text(&results).trim_end())?;
        return Ok(Exit::AsExpected);
    }
    let out = args.out.clone().unwrap_or_else(|| args.dir.join("csv"));
    let rows = tables(&runs, &out).or_exit(Exit::Environment)?;
    anstream::eprintln!(
        "{} operations, {} parts of traces, {} readings",
        rows.operations,
        rows.traces,
        rows.series
    );
    print(&out.display().to_string())?;
    Ok(Exit::AsExpected)
}

/// Opens the given run, or all started runs of the given suite. Returns each with its name.
fn runs(args: &Export) -> Result<Vec<(String, RunFolder)>, Failure> {
    if !SuiteFolder::exists(&args.dir) {
        let run = RunFolder::open(&args.dir).or_exit(Exit::Usage)?;
        let name = run.read_record().or_exit(Exit::Usage)?.scenario.name;
        return Ok(vec![(name, run)]);
    }
    let (folder, record) = SuiteFolder::open(&args.dir).or_exit(Exit::Usage)?;
    let mut runs = Vec::new();
    for entry in record.runs {
        match RunFolder::open(&folder.run(&entry.name)) {
            // The suite has not started this run.
            Err(FolderError::NotARun(_)) => {}
            run => runs.push((entry.name, run.or_exit(Exit::Usage)?)),
        }
    }
    if runs.is_empty() {
        let dir = args.dir.display();
        return Err(Failure::usage(format!(
            "{dir} has no run yet; continue the suite with `kab resume {dir}`"
        )));
    }
    Ok(runs)
}
