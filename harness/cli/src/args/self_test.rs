//! Arguments of the commands that measure kab itself.

use std::path::PathBuf;

use clap::Args;
use kab_bench::task::Task;

use super::AssetArgs;

/// Arguments of `kab calibrate`.
#[derive(Debug, Args)]
#[command(
    after_help = "Reports of later runs show the result.\n\nExit codes: 0 all checks passed, 1 a check \
                  failed, 3 the machine was too busy."
)]
pub struct Calibrate {
    /// Print JSON instead of text.
    #[arg(long)]
    pub json: bool,
    /// Run all checks in a third of the time, with less precision.
    #[arg(long)]
    pub quick: bool,
}

/// Arguments of `kab bench`.
#[derive(Debug, Args)]
#[command(
    after_help = "hyper's client is built in. kab searches --tools and then PATH for h2load, oha, wrk and \
                  cgbench (a client-go program), and skips missing tools.\n\nExit codes with --against: 0 no \
                  ratio is worse, 1 a ratio is worse, 3 a ratio could not be compared.\n\nExamples:\n  \
                  kab bench\n  kab bench --only create --rounds 5 --json\n  \
                  kab bench --out new.json --against old.json"
)]
pub struct Bench {
    /// Run only these tasks [default: all]
    #[arg(long, value_enum, value_delimiter = ',')]
    pub only: Vec<BenchTask>,
    /// Repeat each task N times with each tool.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    pub rounds: u32,
    /// Search this folder for tools; repeatable.
    #[arg(long, value_name = "DIR")]
    pub tools: Vec<PathBuf>,
    /// Print all results as JSON instead of a table.
    #[arg(long)]
    pub json: bool,
    /// Also write all results to this JSON file.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Compare kab's CPU time, as a ratio to each other tool, with this earlier JSON file.
    #[arg(long, value_name = "FILE")]
    pub against: Option<PathBuf>,
    /// Selects the binaries of the control plane.
    #[command(flatten)]
    pub assets: AssetArgs,
}

/// A task of `kab bench`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum BenchTask {
    /// 5,000 creates, 32 in flight.
    Create,
    /// 200 creates a second for 30 s.
    Rate,
    /// 20,000 reads of one object, 32 in flight.
    Get,
    /// 200,000 reads of kab's own null server, 32 in flight.
    Null,
}

impl Bench {
    /// Returns the tasks that `--only` selects.
    pub fn tasks(&self) -> Vec<Task> {
        let all = [
            (BenchTask::Create, Task::Create { count: 5_000, in_flight: 32 }),
            (BenchTask::Rate, Task::Rate { per_second: 200.0, seconds: 30 }),
            (BenchTask::Get, Task::Get { count: 20_000, in_flight: 32 }),
            (BenchTask::Null, Task::NullGet { count: 200_000, in_flight: 32 }),
        ];
        let wanted = |name: &BenchTask| self.only.is_empty() || self.only.contains(name);
        all.into_iter().filter(|(name, _)| wanted(name)).map(|(_, task)| task).collect()
    }
}
