//! Finds the Docker API of the engine that the command line uses.
//!
//! kind uses the command line, and testcontainers the API. testcontainers knows neither Docker's
//! contexts nor Podman, so by itself it could select another engine.

use super::ContainerError;
use crate::engine::{Engine, EngineKind};

/// Returns a value for `DOCKER_HOST`, or `None` for a Podman that works without a service.
pub(super) fn address(engine: &Engine) -> Result<Option<String>, ContainerError> {
    let address = match engine.kind() {
        EngineKind::Nerdctl => return Err(ContainerError::NoApi),
        EngineKind::Docker => {
            Some(engine.run(["context", "inspect", "--format", "{{.Endpoints.docker.Host}}"])?)
        }
        EngineKind::Podman => of_podman(engine)?,
    };
    address.map(|address| check(address.trim())).transpose()
}

fn of_podman(engine: &Engine) -> Result<Option<String>, ContainerError> {
    let uses_service = engine.run(["info", "--format", "{{.Host.ServiceIsRemote}}"])?;
    let address = || std::env::var("CONTAINER_HOST").unwrap_or_else(|_| "podman --remote".into());
    Ok((uses_service.trim() == "true").then(address))
}

fn check(address: &str) -> Result<String, ContainerError> {
    match address.split_once("://") {
        Some(("unix" | "tcp", _)) => Ok(address.to_owned()),
        _ => Err(ContainerError::ApiAddress(address.to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_engines_that_testcontainers_cannot_use() {
        assert!(check("unix:///run/engine.sock").is_ok());
        assert!(matches!(check("ssh://builder.invalid"), Err(ContainerError::ApiAddress(_))));
        assert!(matches!(address(&Engine::of(EngineKind::Nerdctl)), Err(ContainerError::NoApi)));
    }
}
