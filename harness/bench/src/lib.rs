//! `kab bench`: compares kab's load generator with other load tools, which take turns running the
//! same tasks against the same server.
//!
//! All tools are measured from outside: the kernel reports CPU time, and the server counts the
//! created objects. Each result also shows the CPU time of other processes. Unless that is near
//! zero, only large ratios within one run are meaningful.
//!
//! [`compare`] starts the [`server`]s, builds a command for each [`task`] and [`tool`], and
//! [`measure`]s it. The [`worker`] is the command for kab's own client and for hyper's. [`table`]
//! renders the results, and [`change`] compares them with earlier ones.

pub mod change;
mod hyper_client;
pub mod measure;
pub mod server;
pub mod table;
pub mod task;
pub mod tool;
pub mod worker;

use std::path::PathBuf;

use async_recursion::async_recursion as boxed;
use kab_calibrate::null::{NullError, NullServer, Program};
use kab_calibrate::server::ServerConfig;
use kab_lab::assets::Assets;
use kab_lab::process::{ProcessError, Supervisor};
use kab_lab::progress::Progress;

use server::{Cluster, Endpoint, SetupError};
use table::Row;
use task::Task;
use tool::{ALL, Round};

/// Settings of a comparison.
#[derive(Debug)]
pub struct Comparison {
    pub tasks: Vec<Task>,
    /// Runs per tool and task.
    pub rounds: u32,
    /// Folders to search for the tools' binaries, in order.
    pub folders: Vec<PathBuf>,
    /// Path of the `kab` binary.
    pub own: PathBuf,
    /// Working folder.
    pub dir: PathBuf,
}

/// The comparison could not run.
#[derive(Debug, thiserror::Error)]
pub enum BenchError {
    #[error(transparent)]
    Setup(#[from] SetupError),
    #[error(transparent)]
    Null(#[from] NullError),
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("cannot create {}: {source}", path.display())]
    Folder { path: PathBuf, source: std::io::Error },
    #[error("kab's worker failed with {exit}: {output}")]
    Worker { exit: String, output: String },
}

/// Runs the comparison. Returns one table per task, with one row per installed tool.
///
/// # Errors
/// If a server does not start, or kab's warm-up run fails. Later failures are counted in the rows.
#[boxed(?Send)]
pub async fn compare(
    comparison: &Comparison,
    assets: &Assets,
    progress: &dyn Progress,
) -> Result<Vec<Vec<Row>>, BenchError> {
    let supervisor = Supervisor::new()?;
    let cluster = Cluster::start(assets, &comparison.dir, &supervisor, progress).await?;
    let null_dir = comparison.dir.join("null");
    let config = ServerConfig { tls: true, ..ServerConfig::default() };
    let program = Program::kab(comparison.own.clone());
    let null = NullServer::start(&program, &config, &null_dir, &supervisor).await?;
    let null_endpoint = Endpoint::null(&null, &null_dir)?;
    let mut tables = Vec::new();
    let mut seed = 0;
    let dir = |name: &str| {
        let path = comparison.dir.join(name);
        match std::fs::create_dir_all(&path) {
            Ok(()) => Ok(path),
            Err(source) => Err(BenchError::Folder { path, source }),
        }
    };
    // Warm up the server, and create the objects for the read tasks.
    let warm_up = Task::Create { count: 500, in_flight: 8 };
    let round = Round { dir: dir("warm")?, seed, existing: String::new() };
    let existing =
        kab_load::Todos::new("bench", 0, 1).map(|todos| todos.code(0)).unwrap_or_default();
    if let Some(command) =
        tool::Tool::Kab.command(comparison.own.clone(), warm_up, &cluster.endpoint, &round)?
    {
        let run = measure::run(&command, &cluster.endpoint, &round, &supervisor).await?;
        if let Some(exit) = run.failed {
            return Err(BenchError::Worker { exit, output: run.output.join("\n") });
        }
    }
    for &task in &comparison.tasks {
        let endpoint = match task {
            Task::NullGet { .. } => &null_endpoint,
            _ => &cluster.endpoint,
        };
        let installed = ALL
            .into_iter()
            .filter_map(|tool| Some((tool, tool.find(&comparison.folders, &comparison.own)?)));
        let mut rows: Vec<(Row, tool::Tool, PathBuf)> =
            installed.map(|(tool, program)| (Row::new(tool, task), tool, program)).collect();
        for turn in 0..comparison.rounds {
            // Rotate the order, so that no tool always runs first.
            let count = rows.len().max(1);
            let first = usize::try_from(turn).unwrap_or(0) % count;
            for index in (0..rows.len()).map(|i| (i + first) % count) {
                seed += 1;
                let (row, tool, program) = &mut rows[index];
                let name = format!("run-{seed}");
                let round = Round { dir: dir(&name)?, seed, existing: existing.clone() };
                let Some(command) = tool.command(program.clone(), task, endpoint, &round)? else {
                    continue;
                };
                progress.status(&format!("{}: {}", task.title(), tool.name()));
                row.runs.push(measure::run(&command, endpoint, &round, &supervisor).await?);
            }
        }
        tables.push(rows.into_iter().map(|(row, ..)| row).filter(|r| !r.runs.is_empty()).collect());
    }
    null.stop().await?;
    cluster.local.stop_now().await;
    Ok(tables)
}
