//! Entry point of `kab app NAME`, which runs one component of a system as a process.
//!
//! Most components are in `kab-apps`. The operator is in this crate, because it deploys the others.

use std::path::Path;

pub use kab_apps::{
    AppError, Readiness, Ready, any_loopback_port, consumer, gateway, hook, informer, outbound,
    relay, transfer, webhook,
};

use crate::controller;

/// Runs the app called `name` with the configuration at `config` until SIGTERM.
///
/// # Errors
/// Fails if the app cannot start or hits a fatal error.
pub async fn run(name: &str, config: &Path) -> Result<(), AppError> {
    if name != "operator" {
        return kab_apps::run(name, config).await;
    }
    kab_apps::prepare();
    // The operator is not on the path of any operation, so it records no spans.
    controller::run(kab_apps::read(config)?).await
}
