//! The errors that prevent a calibration from running.
//!
//! A calibration checks kab's measurements against a scripted test server, the null server.

use std::time::Duration;

use kab_evidence::folder::FolderError;
use kab_evidence::jsonl::JsonlError;
use kab_lab::process::ProcessError;

use crate::null::NullError;

/// A calibration could not run. A failed check is a finding, not an error.
#[derive(Debug, thiserror::Error)]
pub enum CalibrateError {
    #[error(transparent)]
    Null(#[from] NullError),
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("cannot send load to the test server: {0}")]
    Load(String),
    #[error(transparent)]
    Evidence(#[from] JsonlError),
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error("{action} failed: {source}")]
    Io { action: &'static str, source: std::io::Error },
    #[error(
        "timed out after {} s waiting for the test server; check the load of this machine",
        .0.as_secs_f64()
    )]
    StartTimeout(Duration),
}
