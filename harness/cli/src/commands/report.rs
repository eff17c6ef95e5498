//! `kab report`: judge and draw a run, offline.

use std::path::Path;

use anyhow::anyhow;
use kab_evidence::clock::ClockAnchor;
use kab_evidence::folder::RunFolder;
use kab_evidence::suite::SuiteFolder;
use kab_report::publish::{Publication, RunData};

use super::one_run::{conclude, default_out, show};
use super::{print, suite};
use crate::args::Report;
use crate::exit::{Exit, Failure, OrExit};

pub fn run(args: &Report) -> Result<Exit, Failure> {
    if SuiteFolder::is_one(&args.run) {
        return suite::report(&args.run);
    }
    if Publication::is_in(&args.run) {
        let pages = args.run.display();
        let error = anyhow!(
            "{pages} contains published pages; name the folder of one run in it, or draw all again with \
             `kab publish {pages} {pages}`"
        );
        return Err(Failure { exit: Exit::Usage, error });
    }
    if let Some(data) = RunData::read_published(&args.run).or_exit(Exit::Usage)? {
        return draw_published(&data);
    }
    let folder = RunFolder::open(&args.run).or_exit(Exit::Usage)?;
    // A record of a newer kab, or none at all, is a wrong argument.
    folder.read_record().or_exit(Exit::Usage)?;
    let exit = conclude(&folder)?;
    print(&format!("{}", folder.path().display()))?;
    Ok(exit)
}

/// Writes the full report to a new folder, because published files are usually committed.
fn draw_published(data: &RunData) -> Result<Exit, Failure> {
    // The data may be a download, so its name must not choose the folder.
    let name = Path::new(&data.report.record.scenario.name).file_name().unwrap_or_default();
    let out = default_out(&name.to_string_lossy(), &ClockAnchor::now());
    let folder = RunFolder::create(&out).or_exit(Exit::Environment)?;
    let exit = show(&kab_report::write(&folder, data.judged()).or_exit(Exit::Environment)?);
    print(&folder.path().display().to_string())?;
    Ok(exit)
}
