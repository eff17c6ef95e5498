//! Finds the `kind` binary, or builds it so that users need not install it.

use std::env;
use std::path::PathBuf;

use super::KindError;
use crate::assets::go_tool::GoTool;
use crate::assets::on_path;
use crate::process::Supervisor;
use crate::progress::Progress;

/// The version to build.
const VERSION: &str = "v0.33.0";

/// Tries `PATH`, the cache, and a build with Go. Returns the binary and a description of its
/// origin.
pub(super) async fn find(
    supervisor: &Supervisor,
    progress: &dyn Progress,
) -> Result<(PathBuf, String), KindError> {
    if let Some(kind) = on_path("kind", &env::var_os("PATH").unwrap_or_default()) {
        match crate::assets::check_kind(&kind) {
            Ok(()) => return Ok((kind, "found on PATH".to_owned())),
            Err(reason) => progress.status(&format!("ignoring {}: {reason}", kind.display())),
        }
    }
    let tool = GoTool { name: "kind", package: "sigs.k8s.io/kind", version: VERSION.to_owned() };
    let origin = format!("built with Go: {}", tool.source());
    let kind = tool.find(supervisor, progress).await.map_err(KindError::NoKind)?;
    Ok((kind, origin))
}
