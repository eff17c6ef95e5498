//! `kab resume`: continues an unfinished run or suite.

use kab_evidence::rounds::RoundsFolder;
use kab_evidence::suite::SuiteFolder;

use super::one_run::{Reuse, resume_run, suggest_resume};
use super::{alarms, rounds, suite};
use crate::args::Resume;
use crate::exit::{Exit, Failure};

pub fn run(args: &Resume) -> Result<Exit, Failure> {
    if SuiteFolder::exists(&args.run) {
        return suite::resume(args);
    }
    alarms::reject_for_single_run(args.reference.as_deref())?;
    let outcome = match RoundsFolder::exists(&args.run) {
        true => rounds::resume(args),
        false => resume_run(args, &Reuse::default(), None),
    };
    suggest_resume(&outcome, &args.run);
    outcome
}
