//! Starts the containers of a lab, on the same engine as kind.
//!
//! testcontainers reads the engine's address from the environment, which a process with threads
//! cannot change safely. So it runs in a child, `kab start-container`. Passwords reach that child
//! through a pipe. Containers carry the lab's name as a label, and are removed with its folder.

use std::fs::{DirBuilder, File};
use std::os::fd::AsRawFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use tokio::net::UnixStream;

use super::{Container, ContainerError, Prefer, Request, Server, api};
use crate::engine::Engine;
use crate::process::{ChildSpec, Ended, KillOnDrop, Supervisor, TAIL_LINES, log_tail};
use crate::state::LabDir;

/// The socket of kab's own Podman service. Its real path may exceed the limit of 107 bytes, so all
/// processes reach its folder through `/proc/self`.
const SOCKET: &str = "podman.sock";

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Starts servers in containers that are removed with one lab.
pub struct Starter<'a> {
    engine: Engine,
    /// `None` if kab must start a Podman service.
    api: Option<String>,
    owner: String,
    kab: &'a Path,
    dir: PathBuf,
    logs: &'a Path,
    supervisor: &'a Supervisor,
    /// The network to join. `None` means the engine's default.
    pub network: Option<String>,
}

impl<'a> Starter<'a> {
    /// Finds the container engine, and registers the containers in `dir` for cleanup.
    pub fn new(
        kab: &'a Path,
        dir: &LabDir,
        logs: &'a Path,
        supervisor: &'a Supervisor,
    ) -> Result<Self, ContainerError> {
        let engine = Engine::find()?;
        let api = api::address(&engine)?;
        let owner = format!("kab-{}", dir.name());
        dir.register_containers(&engine, &owner)?;
        let dir = dir.path().to_owned();
        Ok(Self { engine, api, owner, kab, dir, logs, supervisor, network: None })
    }

    /// Starts `server` from `image`, and waits until it is ready.
    #[boxed]
    pub(crate) async fn start(
        &self,
        server: Server,
        image: &str,
    ) -> Result<Container, ContainerError> {
        let (name, option) = (server.name(), server.option());
        let request = Request {
            server,
            image: image.to_owned(),
            name: format!("{}-{name}", self.owner),
            owner: self.owner.clone(),
            network: self.network.clone(),
        };
        let ended = self.run(&request).await?;
        let log = self.log(name);
        std::fs::create_dir_all(self.logs).map_err(ContainerError::write(self.logs))?;
        let has_log = self.engine.save_log(&request.name, &log).is_ok();
        if ended.success() {
            return Container::find(&self.engine, &request.name, Prefer::Ipv4);
        }
        let mut output = if has_log { log_tail(&log, TAIL_LINES) } else { Vec::new() };
        output.extend(ended.log_tail);
        Err(ContainerError::NotStarted { name, image: request.image, output, option })
    }

    /// Returns the log file of the server `name`.
    pub(crate) fn log(&self, name: &str) -> PathBuf {
        self.logs.join(format!("{name}.log"))
    }

    /// Runs `kab start-container` until it exits.
    async fn run(&self, request: &Request) -> Result<Ended, ContainerError> {
        let folder = self.dir.join(&request.name);
        // Private, because the socket gives control over the engine.
        DirBuilder::new().mode(0o700).create(&folder).map_err(ContainerError::write(&folder))?;
        let spec = ChildSpec::new("start-container", self.kab, folder.join("start.log"))
            .args(["start-container"])
            .env("TESTCONTAINERS_COMMAND", "keep")
            .input()
            .unannounced();
        let (spec, service) = match &self.api {
            Some(address) => (spec.env("DOCKER_HOST", address), None),
            None => {
                let address = format!("unix:///proc/self/cwd/{SOCKET}");
                let service = self.start_service(&folder, &address).await?;
                (spec.env("DOCKER_HOST", address).dir(&folder), Some(service))
            }
        };
        let KillOnDrop(child) = &KillOnDrop(self.supervisor.spawn(spec)?);
        if let Some(input) = child.take_input() {
            // Fails only if the child has exited, and then its log has the reason.
            let _ = serde_json::to_writer(input, request);
        }
        let ended = child.ended().await;
        if let Some(KillOnDrop(service)) = &service {
            service.kill();
            service.ended().await;
        }
        Ok(ended)
    }

    /// Serves Podman's API in `folder`. Containers keep running without the service.
    async fn start_service(
        &self,
        folder: &Path,
        address: &str,
    ) -> Result<KillOnDrop, ContainerError> {
        let program = self.engine.kind().to_string();
        let spec = ChildSpec::new("podman-service", program, folder.join("service.log"))
            .args(["system", "service", "--time", "0", address])
            .dir(folder)
            .unannounced();
        let environment = self.engine.environment().into_iter();
        let spec = environment.fold(spec, |spec, (name, value)| spec.env(name, value));
        let service = KillOnDrop(self.supervisor.spawn(spec)?);
        let folder = File::open(folder).map_err(ContainerError::write(folder))?;
        let socket = format!("/proc/self/fd/{}/{SOCKET}", folder.as_raw_fd());
        while UnixStream::connect(&socket).await.is_err() {
            if let Some(ended) = service.0.has_ended() {
                return Err(ContainerError::Service(ended.log_tail));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(service)
    }
}
