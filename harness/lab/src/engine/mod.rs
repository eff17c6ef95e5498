//! A wrapper around the CLI of the container engine: docker, podman or nerdctl.
//!
//! It detects the engine, runs commands, and removes a lab's containers. All calls block the
//! thread.

mod fit;
mod podman_config;

use std::ffi::OsStr;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::str::FromStr;

/// The label that kind puts on the nodes of a cluster.
const KIND_LABEL: &str = "io.x-k8s.kind.cluster";

/// The label on a lab's other containers.
pub const LAB_LABEL: &str = "dev.kab.lab";

/// The option of a Docker network that sets its MTU.
pub(crate) const MTU_OPTION: &str = "com.docker.network.driver.mtu";

/// The engines that kind supports. Displays as the name of the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EngineKind {
    Docker,
    Podman,
    Nerdctl,
}

/// In the order in which they are tried.
const ALL: [EngineKind; 3] = [EngineKind::Docker, EngineKind::Podman, EngineKind::Nerdctl];

impl fmt::Display for EngineKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Docker => "docker",
            Self::Podman => "podman",
            Self::Nerdctl => "nerdctl",
        })
    }
}

impl FromStr for EngineKind {
    type Err = EngineError;

    fn from_str(name: &str) -> Result<Self, EngineError> {
        let named = ALL.into_iter().find(|kind| kind.to_string() == name);
        named.ok_or_else(|| EngineError::Unknown(name.to_owned()))
    }
}

/// An error from finding or calling the container engine.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    #[error("{0:?} is not a supported container engine; use docker, podman or nerdctl")]
    Unknown(String),
    #[error(
        "no container engine responds ({}); install or start Docker or Podman, join the group \
         `docker`, or select an engine with KAB_ENGINE; the provider `local` needs none",
        .0.join("; ")
    )]
    None(Vec<String>),
    #[error(transparent)]
    Unfit(#[from] fit::Unfit),
    #[error("cannot run {command}: {source}")]
    Spawn { command: String, source: io::Error },
    #[error("{command}: {stderr}")]
    Failed { command: String, stderr: String },
}

/// A handle for running engine commands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Engine {
    kind: EngineKind,
    /// A generated `containers.conf`, if Podman would fail with its defaults.
    podman_config: Option<PathBuf>,
}

impl Engine {
    /// Returns the engine named by `$KAB_ENGINE`, or else the first one that responds and that
    /// kab can use.
    pub fn find() -> Result<Self, EngineError> {
        let named = std::env::var("KAB_ENGINE").ok().filter(|name| !name.is_empty());
        let kinds = match named {
            Some(name) => vec![name.parse()?],
            None => ALL.to_vec(),
        };
        let (mut reasons, mut unfit) = (Vec::new(), None);
        for kind in kinds {
            let engine = Self::of(kind).unwrapped();
            match engine.run(["info", "--format", "{{json .}}"]) {
                Ok(info) => match fit::check(&engine, &info) {
                    Ok(()) => return Ok(engine),
                    Err(error) => unfit = unfit.or(Some(error)),
                },
                Err(error) => reasons.push(first_line(&error.to_string())),
            }
        }
        Err(unfit.map_or(EngineError::None(reasons), EngineError::Unfit))
    }

    /// Returns Podman if the command `docker` is a wrapper around it, because kind must then
    /// create the nodes differently.
    fn unwrapped(self) -> Self {
        let is_wrapper = self.kind == EngineKind::Docker
            && self.run(["--version"]).is_ok_and(|version| version.contains("podman"));
        if is_wrapper { Self::of(EngineKind::Podman) } else { self }
    }

    /// Creates a handle without checking that the engine responds.
    pub fn of(kind: EngineKind) -> Self {
        let podman_config = (kind == EngineKind::Podman).then(podman_config::file).flatten();
        Self { kind, podman_config }
    }

    pub const fn kind(&self) -> EngineKind {
        self.kind
    }

    /// Returns the environment for programs that call this engine, such as `kind`.
    pub fn environment(&self) -> Vec<(&'static str, PathBuf)> {
        let podman_config =
            self.podman_config.iter().map(|file| (podman_config::VARIABLE, file.clone()));
        podman_config.collect()
    }

    /// Runs an engine command and returns its stdout.
    pub fn run<A: AsRef<OsStr>>(
        &self,
        args: impl IntoIterator<Item = A>,
    ) -> Result<String, EngineError> {
        self.output(args).map(|stdout| String::from_utf8_lossy(&stdout).into_owned())
    }

    /// Like [`Self::run`], for output that is no text.
    pub(crate) fn output<A: AsRef<OsStr>>(
        &self,
        args: impl IntoIterator<Item = A>,
    ) -> Result<Vec<u8>, EngineError> {
        let mut command = self.command(args);
        let args: Vec<_> = command.get_args().map(OsStr::to_string_lossy).collect();
        let command_line = format!("{} {}", self.kind, args.join(" "));
        let output = command
            .output()
            .map_err(|source| EngineError::Spawn { command: command_line.clone(), source })?;
        if output.status.success() {
            return Ok(output.stdout);
        }
        let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        Err(EngineError::Failed { command: command_line, stderr })
    }

    fn command<A: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = A>) -> Command {
        let mut command = Command::new(self.kind.to_string());
        command.args(args).envs(self.environment()).stdin(Stdio::null());
        command
    }

    /// Writes the container's output so far to the file `log`.
    pub fn save_log(&self, container: &str, log: &Path) -> io::Result<()> {
        let file = std::fs::File::create(log)?;
        let copy = file.try_clone()?;
        let status = self.command(["logs", container]).stdout(file).stderr(copy).status()?;
        status.success().then_some(()).ok_or_else(|| io::Error::other(status.to_string()))
    }

    /// Returns the fields of a container that the Go template `format` selects.
    pub fn inspect(&self, container: &str, format: &str) -> Result<String, EngineError> {
        self.run(["inspect", "--type", "container", "--format", format, container])
    }

    /// Returns the MTU of Docker's default network, if that has one.
    pub(crate) fn bridge_mtu(&self) -> Option<u32> {
        self.bridge()?["Options"][MTU_OPTION].as_str()?.parse().ok()
    }

    /// Returns the description of Docker's default network. Other engines have none.
    fn bridge(&self) -> Option<serde_json::Value> {
        let inspect = ["network", "inspect", "bridge", "--format", "{{json .}}"];
        let text = (self.kind == EngineKind::Docker).then(|| self.run(inspect))?.ok()?;
        serde_json::from_str(&text).ok()
    }

    /// Returns true if the image is available locally.
    pub fn has_image(&self, name: &str) -> bool {
        self.run(["image", "inspect", "--format", "{{.Id}}", name]).is_ok()
    }

    /// Returns true if a container or network belongs to `owner`.
    pub fn has_any_of(&self, owner: &str) -> Result<bool, EngineError> {
        Ok(!self.containers_of(owner)?.is_empty() || self.has_network(owner)?)
    }

    fn containers_of(&self, owner: &str) -> Result<Vec<String>, EngineError> {
        let mut ids = Vec::new();
        for label in [KIND_LABEL, LAB_LABEL] {
            let filter = format!("label={label}={owner}");
            let found = self.run(["ps", "--all", "--quiet", "--filter", &filter])?;
            ids.extend(found.split_whitespace().map(str::to_owned));
        }
        Ok(ids)
    }

    fn has_network(&self, name: &str) -> Result<bool, EngineError> {
        let networks = self.run(["network", "ls", "--format", "{{.Name}}"])?;
        Ok(networks.lines().any(|line| line == name))
    }

    /// Removes all containers, volumes and networks of `owner`, which is a kind cluster name or a
    /// value of [`LAB_LABEL`]. Succeeds if there are none.
    pub fn remove_all_of(&self, owner: &str) -> Result<(), EngineError> {
        let ids = self.containers_of(owner)?;
        if !ids.is_empty() {
            let rm = ["rm", "--force", "--volumes"].map(str::to_owned);
            self.run(rm.iter().chain(&ids))?;
        }
        // Podman labels a node's volume with the node name, and creates it before the node.
        if self.kind == EngineKind::Podman {
            let found = self.run(["volume", "ls", "--format", "{{.Name}} {{.Labels}}"])?;
            let ours =
                |line: &&str| line.split([' ', '[', ',', ':', '=']).any(|l| is_node(owner, l));
            for volume in found.lines().filter(ours).filter_map(|line| line.split(' ').next()) {
                self.run(["volume", "rm", volume])?;
            }
        }
        if self.has_network(owner)? {
            self.run(["network", "rm", owner])?;
        }
        Ok(())
    }
}

/// Returns true for node names of `cluster`, such as `CLUSTER-worker2`, but not for those of
/// another cluster with the same prefix.
fn is_node(cluster: &str, name: &str) -> bool {
    let role = name.strip_prefix(cluster).and_then(|rest| rest.strip_prefix('-'));
    let role = role.map(|role| role.trim_end_matches(|c: char| c.is_ascii_digit()));
    role.is_some_and(|role| ["control-plane", "worker", "external-load-balancer"].contains(&role))
}

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn volumes_of_another_cluster_are_not_ours() {
        assert!(is_node("kab-a", "kab-a-worker2") && is_node("kab-a", "kab-a-control-plane"));
        assert!(!is_node("kab-a", "kab-a-2-control-plane") && !is_node("kab-a", "kab-a"));
    }

    #[test]
    fn parses_engine_names() {
        for kind in ALL {
            assert_eq!(kind.to_string().parse::<EngineKind>().unwrap(), kind);
        }
        let error = "rkt".parse::<EngineKind>().unwrap_err().to_string();
        assert!(error.contains("rkt") && error.contains("podman"), "{error}");
    }
}
