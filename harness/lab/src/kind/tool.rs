//! Gets the `kind` binary, so that users need not install it.

use std::path::PathBuf;

use super::KindError;
use crate::assets::{GoProgram, ServerFinder};
use crate::progress::{Progress, run_blocking};

/// Returns the binary and a description of its origin.
pub(super) async fn find(progress: &dyn Progress) -> Result<(PathBuf, String), KindError> {
    let find =
        |progress: &dyn Progress| GoProgram::kind().find(&ServerFinder::from_env()?, progress);
    let kind =
        run_blocking(progress, find).await.map_err(|error| KindError::NoKind(Box::new(error)))?;
    Ok((kind.program, kind.origin))
}
