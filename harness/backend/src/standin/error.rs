//! Errors from running a pod as local processes. The stand-in logs them and retries.

use crate::deploy::DeployError;

/// A pod could not be run from its template.
#[derive(Debug, thiserror::Error)]
pub enum StandInError {
    /// An object that the pod needs could not be read.
    #[error("{action} failed: {source}")]
    Api { action: String, source: Box<kube::Error> },
    #[error("{action} failed: {source}")]
    Io { action: String, source: std::io::Error },
    /// The template uses a feature that needs a real node.
    #[error("{0}; kab's replacement for pods does not support this")]
    Unsupported(String),
    /// An object that the pod refers to does not exist yet.
    #[error("{0} does not exist")]
    Missing(String),
    /// A token could not be issued, or a process could not be started.
    #[error(transparent)]
    Deploy(#[from] DeployError),
}

impl StandInError {
    /// Returns a `map_err` adapter that names the failed request.
    pub(super) fn api(action: impl Into<String>) -> impl FnOnce(kube::Error) -> Self {
        let action = action.into();
        move |source| Self::Api { action, source: Box::new(source) }
    }

    /// Returns a `map_err` adapter that names the failed I/O action.
    pub(super) fn io(action: impl Into<String>) -> impl FnOnce(std::io::Error) -> Self {
        let action = action.into();
        move |source| Self::Io { action, source }
    }
}
