//! Runs one calibration trial: starts a scripted null server, sends load, and collects the results.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::folder::RunFolder;
use kab_lab::process::Supervisor;

use crate::engine::{self, Load, Transport};
use crate::error::CalibrateError;
use crate::machine::MachineMonitor;
use crate::null::{NullServer, Program};
use crate::observed::Observed;
use crate::server::ServerConfig;
use crate::server::script::Script;

/// Time that the server gets to start before the load begins.
const START_DELAY: Duration = Duration::from_millis(300);

/// The server must be ready this long before the load begins.
const SETTLE_TIME: Duration = Duration::from_millis(50);

/// Attempts to start the server in time. The delay doubles with each one.
const MAX_START_ATTEMPTS: u32 = 6;

/// What all trials share: the server's command, a process supervisor and a temporary folder.
pub struct TrialContext {
    program: Program,
    supervisor: Supervisor,
    dir: tempfile::TempDir,
    trials: std::sync::atomic::AtomicU32,
}

impl TrialContext {
    /// Creates a context whose trials run `program` as the null server.
    pub fn new(program: Program) -> Result<Self, CalibrateError> {
        let dir =
            tempfile::Builder::new().prefix("kab-calibrate-").tempdir().map_err(|source| {
                CalibrateError::Io { action: "creating a temporary folder", source }
            })?;
        let supervisor = Supervisor::new()?;
        Ok(Self { program, supervisor, dir, trials: Default::default() })
    }

    /// Runs `load` against a new server with `script`. Returns their common start time and the
    /// results. Failed operations are part of the results, not an error.
    pub async fn run(
        &self,
        script: &Script,
        load: &Load,
    ) -> Result<(Mono, Observed), CalibrateError> {
        let dir = self.fresh_dir();
        let evidence = dir.join("seen.jsonl");
        let (server, start) = self.start(script, load.transport, &dir, &evidence).await?;
        let folder = RunFolder::create(&dir.join("run"))?.cell("only");
        let monitor = MachineMonitor::start(server.pid())
            .map_err(|source| CalibrateError::Io { action: "starting a thread", source })?;
        let summary = engine::drive(load, server.ready(), start, &folder).await;
        let machine = monitor.stop();
        server.stop().await?;
        // A closed loop has no schedule, so use the generator's count.
        let scheduled = load.arrivals.count().unwrap_or(summary?.scheduled);
        let observed = Observed::read(&folder, &evidence, scheduled, machine)?;
        // Free the disk space now, because logs at high rates are large.
        let _ = std::fs::remove_dir_all(&dir);
        Ok((start, observed))
    }

    fn fresh_dir(&self) -> PathBuf {
        let number = self.trials.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        self.dir.path().join(number.to_string())
    }

    /// Starts the server so that it is ready before its script begins.
    async fn start(
        &self,
        script: &Script,
        transport: Transport,
        dir: &Path,
        evidence: &Path,
    ) -> Result<(NullServer, Mono), CalibrateError> {
        let mut delay = START_DELAY;
        for _ in 0..MAX_START_ATTEMPTS {
            let start = Mono::now().plus(delay);
            let config = ServerConfig {
                evidence: Some(evidence.to_owned()),
                origin: Some(start),
                script: script.clone(),
                tls: transport == Transport::Http2,
                ..ServerConfig::default()
            };
            let server = NullServer::start(&self.program, &config, dir, &self.supervisor).await?;
            if Mono::now().plus(SETTLE_TIME) < start {
                return Ok((server, start));
            }
            server.stop().await?;
            let _ = std::fs::remove_file(evidence);
            delay *= 2;
        }
        Err(CalibrateError::StartTimeout(delay / 2))
    }
}
