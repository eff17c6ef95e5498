//! Detects that a server is ready by following its log output.

use std::time::Duration;

use super::ServersError;
use crate::process::{Child, Lines};

/// How long a server may take to become ready.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

/// The pause between checks for changes that the log does not show.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Passes each output line of `child` to `is_ready` until it returns true. Later lines still reach the
/// log.
///
/// # Errors
/// Fails if the child exits first. On timeout, it also kills the child.
pub(super) async fn ready(
    child: &Child,
    mut is_ready: impl FnMut(&str) -> bool,
) -> Result<(), ServersError> {
    let wait = async {
        let mut lines: Lines = child.take_lines()?;
        while let Some(line) = lines.recv().await {
            if is_ready(&line) {
                return Some(());
            }
        }
        // The output ended, so the child is exiting.
        None
    };
    match tokio::time::timeout(TIMEOUT, wait).await {
        Ok(Some(())) => Ok(()),
        Ok(None) => {
            let (name, log) = (child.name().to_owned(), child.log().to_owned());
            Err(ServersError::Exited { name, ended: child.ended().await, log })
        }
        Err(_) => {
            child.kill();
            let (name, log) = (child.name().to_owned(), child.log().to_owned());
            Err(ServersError::NotReady { name, after: TIMEOUT, log })
        }
    }
}
