//! `kab publish`: writes the pages of a suite to a folder that can be shared.
//!
//! The starting point is the first argument if that is a suite, or else the pages already in the target folder.
//! The other arguments are single runs, which replace runs of that suite. Without any suite, the pages list just these runs.

use kab_evidence::clock::ClockAnchor;
use kab_report::publish::{Publication, PublishError};
use kab_scenario::load_suite;
use kab_scenario::suite::PREFIX;

use super::{print, print_problems, suite};
use crate::args::Publish;
use crate::exit::{Exit, Failure, OrExit};

pub fn run(args: &Publish) -> Result<Exit, Failure> {
    let current =
        args.suite.as_ref().map(|name| load_suite(name.trim_start_matches(PREFIX), &[], &[]));
    let Ok(current) = current.transpose().inspect_err(print_problems) else {
        return Ok(Exit::Usage);
    };
    let (mut base, runs) = match Publication::read(&args.from[0]).or_exit(Exit::Usage)? {
        Some(whole) => (Some(whole), &args.from[1..]),
        None => (Publication::read(&args.to).or_exit(Exit::Usage)?, &args.from[..]),
    };
    if let Some(current) = &current {
        let began = base.as_ref().map_or_else(ClockAnchor::now, |base| base.record.began);
        let record = suite::record(current, began, 0);
        match &mut base {
            Some(base) if base.record.suite != record.suite => {
                let (published, named) = (&base.record.suite, &record.suite);
                return Err(Failure::usage(format!(
                    "these runs belong to the suite `{published}`, not `{named}`; correct `--suite`"
                )));
            }
            Some(base) => base.record = record,
            None => base = Some(Publication::new(record)),
        }
    }
    let mut publication = base.unwrap_or_else(Publication::without_suite);
    // Only another whole suite replaces the pages that are there.
    let is_target = args.from[0].canonicalize().ok() == args.to.canonicalize().ok();
    publication.keeps_all_pages = runs.len() == args.from.len() || (is_target && !runs.is_empty());
    runs.iter().try_for_each(|run| publication.replace(run)).or_exit(Exit::Usage)?;
    if let Some(suite) = &current {
        for name in publication.revise(suite).or_exit(Exit::Usage)? {
            anstream::eprintln!(
                "warning: the steps or settings of {name} have changed since its published run, and its page says so; \
                 to replace it, run it again and name its folder"
            );
        }
    }
    match publication.write(&args.to, kab_verdict::reevaluate) {
        Err(error @ (PublishError::Occupied(_) | PublishError::WouldDelete { .. })) => {
            return Err(error).or_exit(Exit::Usage);
        }
        written => written.or_exit(Exit::Environment)?,
    };
    print(&args.to.display().to_string())?;
    Ok(Exit::AsExpected)
}
