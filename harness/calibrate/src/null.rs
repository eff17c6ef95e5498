//! Starts and stops the null server ([`crate::server`]) as a child process.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kab_lab::process::{Child, ChildSpec, ProcessError, Supervisor};

use crate::server::{Readiness, Ready, ServerConfig};

/// How long the server may take to write its evidence.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);

/// The command that runs a null server. The path of the configuration file is appended.
#[derive(Debug, Clone)]
pub struct Program {
    pub path: PathBuf,
    /// The arguments before the path of the configuration file.
    pub leading_args: Vec<OsString>,
}

impl Program {
    /// Returns the command `kab app null --config`, for the `kab` binary at `path`.
    pub fn kab(path: PathBuf) -> Self {
        Self { path, leading_args: ["app", "null", "--config"].map(OsString::from).to_vec() }
    }
}

/// The null server failed to start or to stop.
#[derive(Debug, thiserror::Error)]
pub enum NullError {
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("cannot write the test server's configuration {}: {source}", path.display())]
    Config { path: PathBuf, source: io::Error },
    #[error("the test server exited before it was ready: {exit}; its log: {log}")]
    NotReady { exit: String, log: String },
    /// The server crashed, ignored SIGTERM, or could not write its log.
    #[error("the test server failed: {exit}; its log: {log}")]
    Failed { exit: String, log: String },
}

/// A running null server. If dropped without [`Self::stop`], its supervisor ends it.
#[derive(Debug)]
pub struct NullServer {
    child: Child,
    ready: Ready,
}

impl NullServer {
    /// Starts the server and waits until it is ready. Its configuration and log go to `dir`.
    pub async fn start(
        program: &Program,
        config: &ServerConfig,
        dir: &Path,
        supervisor: &Supervisor,
    ) -> Result<Self, NullError> {
        let path = dir.join("null.json");
        let written = std::fs::create_dir_all(dir)
            .and_then(|()| serde_json::to_vec(config).map_err(io::Error::from))
            .and_then(|text| std::fs::write(&path, text));
        written.map_err(|source| NullError::Config { path: path.clone(), source })?;
        let mut args = program.leading_args.clone();
        args.push(path.into_os_string());
        let spec = ChildSpec::new("null server", &program.path, dir.join("null.log"))
            .args(args)
            .lines()
            .unannounced();
        let child = supervisor.spawn(spec)?;
        let mut lines = child.take_lines();
        let ready = async {
            let lines = lines.as_mut()?;
            while let Some(line) = lines.recv().await {
                if let Ok(readiness) = serde_json::from_str::<Readiness>(&line) {
                    return Some(readiness.ready);
                }
            }
            None
        };
        match ready.await {
            Some(ready) => Ok(Self { child, ready }),
            None => {
                child.kill();
                let ended = child.ended().await;
                let (exit, log) = (ended.to_string(), ended.log_tail.join("; "));
                Err(NullError::NotReady { exit, log })
            }
        }
    }

    /// Returns the address and CA certificate that the server reported.
    pub const fn ready(&self) -> &Ready {
        &self.ready
    }

    pub fn pid(&self) -> u32 {
        self.child.pid()
    }

    /// Stops the server, and waits until it has written its evidence. Fails unless it exits
    /// cleanly.
    pub async fn stop(self) -> Result<(), NullError> {
        let ended = self.child.stop(SHUTDOWN_TIMEOUT).await;
        if ended.success() {
            return Ok(());
        }
        Err(NullError::Failed { exit: ended.to_string(), log: ended.log_tail.join("; ") })
    }
}
