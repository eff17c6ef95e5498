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
    let outcome = outcome.and_then(|exit| args.gate.apply(exit, &args.run));
    suggest_resume(&outcome, &args.run, &args.gate);
    outcome
}

/// `theirs` is the version that has started `what`.
pub(super) fn warn_if_other_version(what: &str, theirs: &str) {
    let ours = env!("CARGO_PKG_VERSION");
    if theirs != ours {
        anstream::eprintln!(
            "warning: kab {theirs} started {what}, and this is kab {ours}, so the earlier results may not be \
             comparable with the new ones"
        );
    }
}
