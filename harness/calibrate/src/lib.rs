//! `kab calibrate`: checks kab's measurements against a "null server", which does no work and
//! follows a script, so that the correct results are known.
//!
//! The [`suite`] runs one [`trial`] after another. Each trial:
//!
//! 1. starts the [`server`] as a child process ([`null`]),
//! 2. sends load ([`engine`]) while it monitors the [`machine`],
//! 3. reads the logs of both sides ([`observed`]), which a [`check`] turns into a finding.
//!
//! Finally, [`ceiling`] finds the highest rate that kab can generate.

pub mod ceiling;
pub mod check;
pub mod engine;
mod error;
pub mod machine;
pub mod null;
pub mod observed;
pub mod server;
pub mod suite;
pub mod trial;

use async_recursion::async_recursion as boxed;
use kab_evidence::calibration::Calibration;
use kab_evidence::clock;
use kab_lab::progress::Progress;

use ceiling::SearchResult;
pub use error::CalibrateError;
pub use null::{NullServer, Program};
pub use suite::Suite;
pub use trial::TrialContext;

/// Checks the running kab binary on this machine, with `program` as the null server.
///
/// # Errors
/// If a trial cannot run. Failed checks are part of the result.
#[boxed]
pub async fn calibrate(
    program: Program,
    suite: Suite,
    progress: &dyn Progress,
) -> Result<Calibration, CalibrateError> {
    let at = clock::wall();
    let context = TrialContext::new(program)?;
    let mut findings = suite.findings(&context, progress).await?;
    let SearchResult { ceiling, finding } =
        ceiling::search(&context, suite.trial_duration(ceiling::TRIAL_DURATION), progress).await?;
    findings.push(finding);
    Ok(Calibration {
        kab_version: env!("CARGO_PKG_VERSION").to_owned(),
        optimised: !cfg!(debug_assertions),
        at,
        quick: suite.quick,
        host: kab_lab::local::host(&std::env::temp_dir()),
        findings,
        ceiling,
    })
}
