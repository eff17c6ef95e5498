//! Runs k3s, PostgreSQL and nats-server in containers.
//!
//! Like kind, this module uses the engine's CLI, so both reach the same engine whatever its
//! contexts, sockets and variables are. Containers carry the lab's name as a label, and are removed
//! with the lab's folder.

use std::path::{Path, PathBuf};
use std::time::Duration;

use async_recursion::async_recursion as boxed;

use crate::engine::{Engine, EngineError, LAB_LABEL};
use crate::kind::{KindError, Node};
use crate::process::{ChildSpec, Ended, KillOnDrop, ProcessError, Supervisor};
use crate::state::{LabDir, StateError};

/// The mount point of an anonymous volume. Each server stores its data in a subfolder.
pub const DATA: &str = "/var/lib/kab";

const NATS_CONFIG: &str = "/kab-nats.conf";

/// An environment variable with a random value per container. It proves that the reported PID is
/// the container's, and not an unrelated local process while the engine is remote.
const MARKER_VARIABLE: &str = "KAB_CONTAINER";

/// Does not include the time to pull the image.
const READY_TIMEOUT: Duration = Duration::from_secs(180);

/// An error from starting a container.
#[derive(Debug, thiserror::Error)]
pub enum ContainerError {
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(
        "{name} did not start in a container ({ended}): {}\nIf the engine cannot pull the image, \
         select a local one with {option}", ended.log_tail.join("\n  ")
    )]
    Exited {
        name: &'static str,
        ended: Ended,
        /// The command-line option that selects the image.
        option: &'static str,
    },
    #[error("{name} was not ready in its container after {} s; check its log {}", READY_TIMEOUT.as_secs(), log.display())]
    NotReady { name: &'static str, log: PathBuf },
    #[error(
        "the container engine runs {name} on another machine, where kab cannot measure it; use an \
         engine on this machine (KAB_ENGINE, docker context use), or run the servers as processes"
    )]
    Remote { name: &'static str },
    #[error(transparent)]
    Container(#[from] KindError),
    #[error(transparent)]
    Keep(#[from] StateError),
    #[error(transparent)]
    Process(#[from] ProcessError),
}

/// A server to run in a container, with its settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Server {
    K3s {
        /// The host folder that receives the kubeconfig.
        folder: PathBuf,
    },
    Postgres {
        /// The password of the superuser `postgres`.
        password: String,
        args: Vec<String>,
    },
    Nats {
        /// The text of its configuration file.
        config: String,
    },
}

/// How to start a server's image, and how to detect that it is ready.
struct LaunchSpec {
    /// Options for the engine's `create` command.
    options: Vec<String>,
    /// Passed through the environment, to keep them out of process listings.
    secrets: Vec<(&'static str, String)>,
    /// Arguments after the image name.
    args: Vec<String>,
    /// The log text that signals readiness.
    ready: &'static str,
    /// How many times that text must appear.
    times: usize,
}

impl Server {
    /// Returns the process name, which is the same as without containers.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::K3s { .. } => "k3s",
            Self::Postgres { .. } => "postgres",
            Self::Nats { .. } => "nats-server",
        }
    }

    /// The option of `kab run` that names its image.
    const fn option(&self) -> &'static str {
        match self {
            Self::K3s { .. } => "--node-image",
            Self::Postgres { .. } => "--postgres-image",
            Self::Nats { .. } => "--nats-image",
        }
    }

    fn launch_spec(&self) -> LaunchSpec {
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        match self {
            Self::K3s { folder } => {
                let mut options: Vec<_> = owned(&["--privileged", "--userns", "host"]);
                options.push(format!("--volume={}:/etc/rancher/k3s/", folder.display()));
                options.push("--env=K3S_KUBECONFIG_MODE=644".to_owned());
                LaunchSpec {
                    options,
                    secrets: Vec::new(),
                    args: owned(&["server", "--snapshotter=native"]),
                    ready: "Node controller sync successful",
                    times: 1,
                }
            }
            Self::Postgres { password, args } => LaunchSpec {
                options: vec![
                    format!("--volume={DATA}"),
                    format!("--env=PGDATA={DATA}/postgres"),
                    // The same settings as for PostgreSQL without a container.
                    "--env=POSTGRES_INITDB_ARGS=--encoding=UTF8 --locale=C".to_owned(),
                ],
                secrets: vec![("POSTGRES_PASSWORD", password.clone())],
                args: args.clone(),
                // The image starts a temporary server first, to initialize the database.
                ready: "database system is ready to accept connections",
                times: 2,
            },
            Self::Nats { .. } => LaunchSpec {
                options: vec![format!("--volume={DATA}")],
                secrets: Vec::new(),
                args: owned(&["--config", NATS_CONFIG]),
                ready: "Server is ready",
                times: 1,
            },
        }
    }
}

/// Starts containers of one lab.
pub struct Starter<'a> {
    engine: Engine,
    owner: String,
    logs: &'a Path,
    supervisor: &'a Supervisor,
    /// The network to join. `None` means the engine's default.
    pub network: Option<String>,
}

impl<'a> Starter<'a> {
    /// Finds the container engine, and registers the containers in `dir` for cleanup.
    pub fn new(
        dir: &LabDir,
        logs: &'a Path,
        supervisor: &'a Supervisor,
    ) -> Result<Self, ContainerError> {
        let engine = Engine::find()?;
        let owner = format!("kab-{}", dir.name());
        dir.register_containers(&engine, &owner)?;
        Ok(Self { engine, owner, logs, supervisor, network: None })
    }

    pub const fn engine(&self) -> &Engine {
        &self.engine
    }

    /// Starts `server` from `image` and waits until it is ready. Fails if the engine is remote.
    #[boxed]
    pub async fn start(&self, server: &Server, image: &str) -> Result<Node, ContainerError> {
        let LaunchSpec { options, secrets, args, ready, times } = server.launch_spec();
        let marker = crate::secrets::secret();
        let mut create = vec!["create".to_owned(), format!("--label={LAB_LABEL}={}", self.owner)];
        create.push(format!("--env={MARKER_VARIABLE}={marker}"));
        create.extend(self.network.iter().map(|network| format!("--network={network}")));
        create.extend(options);
        create.extend(secrets.iter().map(|(name, _)| format!("--env={name}")));
        create.push(image.to_owned());
        create.extend(args);
        let spec = secrets
            .into_iter()
            .fold(self.engine_command(server, create), |spec, (name, value)| spec.env(name, value));
        let id = self.last_line(server, spec.lines()).await?;
        if let Server::Nats { config } = server {
            // The file contains a password, so it exists only until it is copied.
            let folder = tempfile::tempdir().map_err(KindError::io("making", Path::new("/tmp")))?;
            let file = folder.path().join("nats.conf");
            std::fs::write(&file, config).map_err(KindError::io("writing", &file))?;
            let (from, to) = (file.display().to_string(), format!("{id}:{NATS_CONFIG}"));
            self.last_line(server, self.engine_command(server, vec!["cp".to_owned(), from, to]))
                .await?;
        }
        self.last_line(server, self.engine_command(server, vec!["start".to_owned(), id.clone()]))
            .await?;
        self.ready(server, &id, ready, times).await?;
        let node = Node::of(&self.engine, &id)?;
        if !has_marker(node.pid, &marker) {
            return Err(ContainerError::Remote { name: server.name() });
        }
        Ok(node)
    }

    /// Describes an engine command. It may pull an image for a long time, so it must die with kab.
    fn engine_command(&self, server: &Server, args: Vec<String>) -> ChildSpec {
        let name = format!("kab-starts-{}", server.name());
        self.child(name, &self.engine.kind().to_string(), server).args(args)
    }

    /// Describes a process that has the engine's environment and writes to the log of `server`.
    fn child(&self, name: String, program: &str, server: &Server) -> ChildSpec {
        let spec = ChildSpec::new(name, program, self.log(server.name())).unannounced();
        let environment = self.engine.environment().into_iter();
        environment.fold(spec, |spec, (name, value)| spec.env(name, value))
    }

    /// Runs a command and returns its last line of output, such as the ID of a new container.
    async fn last_line(&self, server: &Server, spec: ChildSpec) -> Result<String, ContainerError> {
        let KillOnDrop(child) = &KillOnDrop(self.supervisor.spawn(spec)?);
        let mut last = String::new();
        if let Some(mut lines) = child.take_lines() {
            while let Some(line) = lines.recv().await {
                last = line;
            }
        }
        let ended = child.ended().await;
        if !ended.success() {
            let (name, option) = (server.name(), server.option());
            return Err(ContainerError::Exited { name, ended, option });
        }
        Ok(last)
    }

    /// Follows the container's log until `line` has appeared `times` times.
    async fn ready(
        &self,
        server: &Server,
        id: &str,
        line: &str,
        times: usize,
    ) -> Result<(), ContainerError> {
        // Some images log to stdout, some to stderr, and one to both.
        let script = format!("exec {} logs --follow {id} 2>&1", self.engine.kind());
        let follow = self.child("kab-reads-a-log".to_owned(), "sh", server);
        let follow = follow.args(["-c".to_owned(), script]).lines();
        let KillOnDrop(child) = &KillOnDrop(self.supervisor.spawn(follow)?);
        let wait = async {
            let mut lines = child.take_lines()?;
            let mut left = times;
            while left > 0 {
                left -= usize::from(lines.recv().await?.contains(line));
            }
            Some(())
        };
        let name = server.name();
        match tokio::time::timeout(READY_TIMEOUT, wait).await {
            Ok(Some(())) => Ok(()),
            // The log ends when the container exits.
            Ok(None) => {
                let (ended, option) = (child.ended().await, server.option());
                Err(ContainerError::Exited { name, ended, option })
            }
            Err(_) => Err(ContainerError::NotReady { name, log: self.log(name) }),
        }
    }

    /// Returns the log file of the server `name`.
    pub fn log(&self, name: &str) -> PathBuf {
        self.logs.join(format!("{name}.log"))
    }
}

/// Returns true if the local process `pid` has this value for [`MARKER_VARIABLE`].
fn has_marker(pid: u32, marker: &str) -> bool {
    let environment = std::fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
    let wanted = format!("{MARKER_VARIABLE}={marker}");
    environment.split(|byte| *byte == 0).any(|variable| variable == wanted.as_bytes())
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::process::{Child, Command, Stdio};

    use super::*;

    /// Starts `cat` and waits for an echo. Before that, its environment may still be empty.
    fn running(marker: &str) -> Child {
        let (stdin, stdout) = (Stdio::piped(), Stdio::piped());
        let mut child = Command::new("cat")
            .env(MARKER_VARIABLE, marker)
            .stdin(stdin)
            .stdout(stdout)
            .spawn()
            .unwrap();
        child.stdin.as_mut().unwrap().write_all(b"x").unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        child
    }

    #[test]
    fn identifies_process_by_marker() {
        let (mut ours, mut other) = (running("one"), running("two"));
        let found = [&ours, &other].map(|child| has_marker(child.id(), "one"));
        for child in [&mut ours, &mut other] {
            child.kill().unwrap();
            child.wait().unwrap();
        }
        assert_eq!(found, [true, false]);
        assert!(!has_marker(0, "one"));
    }
}
