//! `kab export`: writes the measurements of a run or suite as CSV files or Prometheus text.

use kab_evidence::folder::RunFolder;
use kab_evidence::rounds::RoundsFolder;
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

/// Opens the given run, or all started runs and rounds in the given folder. Returns each with its name.
fn runs(args: &Export) -> Result<Vec<(String, RunFolder)>, Failure> {
    let mut runs = Vec::new();
    if SuiteFolder::exists(&args.dir) {
        let (folder, record) = SuiteFolder::open(&args.dir).or_exit(Exit::Usage)?;
        for entry in record.runs {
            runs.extend(past::started(&entry.name, &folder.run(&entry.name)).or_exit(Exit::Usage)?);
        }
    } else if RoundsFolder::exists(&args.dir) {
        let folder = RoundsFolder::open(&args.dir).or_exit(Exit::Usage)?;
        runs = past::started(&folder.entry.name, folder.path()).or_exit(Exit::Usage)?;
    } else {
        let run = RunFolder::open(&args.dir).or_exit(Exit::Usage)?;
        runs.push((run.read_record().or_exit(Exit::Usage)?.scenario.name, run));
    }
    if runs.is_empty() {
        let dir = args.dir.display();
        return Err(Failure::usage(format!(
            "{dir} has no run yet; continue it with `kab resume {dir}`"
        )));
    }
    Ok(runs)
}
