//! Runs one container as a local process, and restarts it with exponential backoff.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::span::{SPANS_DIR_ENV, SPANS_PREFIX_ENV};
use kab_lab::process::{Child, ChildSpec};

use super::{Shared, StandInError};
use crate::deploy::process::readiness;
use crate::deploy::{DeployError, TIMEOUT};

/// Bounds of the restart backoff. A kubelet uses ten seconds and five minutes.
const MIN_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The command line, environment and log file of a container's process.
#[derive(Debug)]
pub(super) struct Launch {
    /// The container's name in the pod template.
    pub(super) name: String,
    pub(super) namespace: String,
    /// `pod/container`, for messages.
    pub(super) title: String,
    pub(super) args: Vec<OsString>,
    pub(super) env: Vec<(String, OsString)>,
    pub(super) log: PathBuf,
}

/// A container's process and its restart backoff.
#[derive(Debug)]
pub(super) struct ContainerProcess {
    pub(super) launch: Launch,
    pub(super) child: Child,
    started: Mono,
    backoff: Duration,
}

impl ContainerProcess {
    /// Starts the process and waits until it is ready.
    pub(super) async fn start(shared: &Shared, launch: Launch) -> Result<Self, StandInError> {
        let child = spawn(shared, &launch).await?;
        Ok(Self { launch, child, started: Mono::now(), backoff: MIN_BACKOFF })
    }

    pub(super) fn is_running(&self) -> bool {
        self.child.has_ended().is_none()
    }

    /// Returns the earliest time for a restart.
    pub(super) fn due(&self) -> Mono {
        self.started.plus(self.backoff)
    }

    /// Restarts the process. The backoff doubles, or resets if the last start was long ago.
    pub(super) async fn restart(&mut self, shared: &Shared) -> Result<(), StandInError> {
        if let Some(exit) = self.child.has_ended() {
            // No warning, because scenarios kill containers on purpose.
            tracing::info!(target: "kab::restarts", "{} exited ({exit}), so kab starts it again", self.launch.title);
        }
        let was_stable = Mono::now().since(self.started) > MAX_BACKOFF;
        let doubled = self.backoff.saturating_mul(2).min(MAX_BACKOFF);
        self.backoff = if was_stable { MIN_BACKOFF } else { doubled };
        self.started = Mono::now();
        self.child = spawn(shared, &self.launch).await?;
        Ok(())
    }
}

async fn spawn(shared: &Shared, launch: &Launch) -> Result<Child, StandInError> {
    let (spec, namespace) = (&shared.spec, &launch.namespace);
    // The span files of the first instance have no prefix.
    let prefix = if *namespace == spec.namespace { String::new() } else { format!("{namespace}-") };
    let mut child = ChildSpec::new(&launch.title, &spec.program, &launch.log)
        .args(&spec.leading_args)
        .args(&launch.args)
        .env(SPANS_DIR_ENV, &spec.spans_dir)
        .env(SPANS_PREFIX_ENV, prefix)
        .env_remove("KUBECONFIG")
        .lines()
        .unannounced();
    for (name, value) in &launch.env {
        child = child.env(name, value);
    }
    let child = shared.supervisor.spawn(child).map_err(DeployError::from)?;
    match tokio::time::timeout(TIMEOUT, readiness(&child)).await {
        Ok(Ok(_)) => {
            child.announce(&shared.supervisor);
            Ok(child)
        }
        Ok(Err(error)) => Err(error.into()),
        Err(_) => {
            child.kill();
            let what = format!("{} is ready", launch.title);
            Err(DeployError::Timeout { what }.into())
        }
    }
}
