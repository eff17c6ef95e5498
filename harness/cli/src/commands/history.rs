//! `kab history`: finds stored suites, and charts their headline numbers over time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use kab_evidence::error::with_causes;
use kab_evidence::folder::replace;
use kab_evidence::suite::{SuiteFolder, SuiteRecord};
use kab_report::history::History;
use kab_report::past;
use kab_report::publish::Publication;
use kab_verdict::results::RunResults;

use super::{print, read_json};
use crate::args::History as Args;
use crate::exit::{Exit, Failure, OrExit};

/// Keyed by start time and path, which sorts the suites and removes duplicates.
type Suites = BTreeMap<(i128, PathBuf), SuiteRecord>;

pub fn run(args: &Args) -> Result<Exit, Failure> {
    let (files, dirs): (Vec<_>, Vec<_>) = args.dirs.iter().partition(|path| path.is_file());
    let mut history = match files[..] {
        [] => History::default(),
        [file] => read_json(file, "a folder or the output of `kab history --json`")?,
        _ => return Err(Failure::usage("kab can continue only one history; name one JSON file")),
    };
    let mut suites = Suites::new();
    for dir in dirs {
        collect_suites(dir, &mut suites)?;
    }
    if let Some(first) = suites.values().next() {
        history.truncate(first.began.wall);
    }
    for ((_, path), record) in &suites {
        match results(path) {
            Ok(runs) => history.add(path.display().to_string(), record, &runs),
            Err(error) => warn_skipped(path, &with_causes(&*error)),
        }
    }
    if history.suites.is_empty() {
        let dirs: Vec<_> = args.dirs.iter().map(|dir| dir.display().to_string()).collect();
        return Err(Failure::usage(format!(
            "there is no suite in {}; `kab run suite:NAME` creates one and prints its folder",
            dirs.join(", ")
        )));
    }
    if args.json {
        print(&serde_json::to_string_pretty(&history).or_exit(Exit::Environment)?)?;
    } else {
        let page = history.html().or_exit(Exit::Environment)?;
        replace(&args.out, page.as_bytes()).or_exit(Exit::Environment)?;
        print(&args.out.display().to_string())?;
    }
    Ok(Exit::AsExpected)
}

fn results(path: &Path) -> anyhow::Result<Vec<RunResults>> {
    if SuiteFolder::exists(path) {
        let (folder, record) = SuiteFolder::open(path)?;
        return Ok(past::runs(&folder, &record)?);
    }
    Ok(Publication::read(path)?
        .map(|pages| pages.results(kab_verdict::reevaluate))
        .unwrap_or_default())
}

fn warn_skipped(path: &Path, why: &str) {
    anstream::eprintln!("skipped {}: {why}", path.display());
}

/// Adds the suite in `dir`, or else the suites in its subfolders. Warns about other subfolders.
fn collect_suites(dir: &Path, suites: &mut Suites) -> Result<(), Failure> {
    if add(dir, suites) {
        return Ok(());
    }
    let fail = |error| anyhow::anyhow!("cannot read the folder {}: {error}", dir.display());
    let entries = std::fs::read_dir(dir).map_err(fail).or_exit(Exit::Usage)?;
    let paths = entries.filter_map(|entry| Some(entry.ok()?.path()));
    let mut folders: Vec<PathBuf> = paths.filter(|path| path.is_dir()).collect();
    folders.sort();
    for folder in folders {
        if !add(&folder, suites) {
            warn_skipped(&folder, "not a suite");
        }
    }
    Ok(())
}

/// Returns true if `path` has a suite or published pages. Adds the suite, or warns if it is unreadable.
fn add(path: &Path, suites: &mut Suites) -> bool {
    match Publication::read_record(path) {
        Ok(Some(record)) => {
            // Published pages must not name the folders of this machine.
            let full = path.canonicalize().ok().filter(|_| SuiteFolder::exists(path));
            let path = full.unwrap_or_else(|| path.to_owned());
            suites.insert((record.began.wall.as_nanosecond(), path), record);
        }
        Ok(None) => return false,
        Err(error) => warn_skipped(path, &with_causes(&error)),
    }
    true
}
