//! The error type for starting, finding and signalling containers.

use std::io;
use std::path::{Path, PathBuf};

use crate::engine::EngineError;
use crate::process::ProcessError;
use crate::state::StateError;

const USE_LOCAL_ENGINE: &str = "use an engine that runs as root on this machine; see \"Container engines\" in docs/clusters.md";

#[derive(Debug, thiserror::Error)]
pub enum ContainerError {
    #[error(
        "nerdctl cannot start k3s, PostgreSQL or NATS, because it has no Docker API; set \
         KAB_ENGINE to docker or podman"
    )]
    NoApi,
    #[error(
        "cannot use the container engine at {0:?}; set DOCKER_HOST, or CONTAINER_HOST for Podman, \
         to a socket on this machine: unix://PATH"
    )]
    ApiAddress(String),
    #[error("`podman system service` exited before the container started:\n  {}", .0.join("\n  "))]
    Service(Vec<String>),
    #[error(
        "{name} did not start from the image {image}:\n  {}\nSelect another image with {option}",
        output.join("\n  ")
    )]
    NotStarted { name: &'static str, image: String, output: Vec<String>, option: &'static str },
    #[error("container {0} has exited, or has no network address; {USE_LOCAL_ENGINE}")]
    NoAddress(String),
    #[error("kab cannot see the processes of container {0} in /proc; {USE_LOCAL_ENGINE}")]
    NotLocal(String),
    #[error("container {0} has no volume for its data; please report it")]
    NoVolume(String),
    #[error("process {0} is not in a container that kab can signal; select another process")]
    ForeignProcess(u32),
    #[error("the signal had no effect on process {pid} in container {name}; check its log")]
    NoEffect { name: String, pid: u32 },
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    State(#[from] StateError),
    #[error(transparent)]
    Process(#[from] ProcessError),
}

impl ContainerError {
    /// Returns a `map_err` adapter that adds the path to an I/O error.
    pub(crate) fn write(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Write { path: path.to_owned(), source }
    }
}
