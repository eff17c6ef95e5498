//! The command line, defined with clap. Doc comments in this module are the text of `--help` and of
//! `docs/commands.md`.

mod cluster;
mod inspect;
mod results;
mod run;
mod self_test;

use std::path::PathBuf;

use clap::{Parser, Subcommand};

pub use cluster::{
    AssetArgs, Assets, Clean, ClusterArgs, Down, ServerArgs, Servers, Up, UpProvider,
};
pub use inspect::{ApiServer, Inspect};
pub use results::{Compare, Export, FailOn, History, Publish, Report};
pub use run::{GateArgs, Init, List, Resume, Run};
pub use self_test::{Bench, Calibrate};

/// Tests Kubernetes as an application backend, and reports where it fails and what it costs.
#[derive(Debug, Parser)]
#[command(
    name = "kab",
    version = env!("BUILD_VERSION"),
    after_help = "\
Examples:
  kab list
  kab run suite:quick
  kab run quickstart
  kab run quickstart --dry-run
  kab run quickstart --system naive,hardened,conventional
  kab run quickstart --set steps.write.load.rate=80/s --out reports/fast
  kab report reports/fast
  kab compare reports/slow reports/fast

Test your own CRD:
  kab init crd.yaml --sample object.yaml --out test.yaml
  kab run suite:your-crd --crd test.yaml --set objects=2000

Exit codes:
  0    all claims pass, or find only the problems that the scenario intends
  1    a test found a problem, a claim differs from its `expect`, or --fail-on has found something
  2    wrong arguments, or a mistake in the scenario
  3    inconclusive, or the measurements are not reliable
  4    the cluster did not start, a step failed, or kab could not clean up your cluster
  130  interrupted"
)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Print every step and verdict of a run to stderr; repeat the option for debug messages.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub verbose: u8,
}

/// The subcommands. Hidden ones are started only by kab itself.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the suites to start with, and all scenarios.
    List(List),
    /// Write a scenario for your CRD.
    Init(Init),
    /// Find known risks in your cluster, in CRD files, or in a change of a CRD.
    Inspect(Box<Inspect>),
    /// Run a scenario or a suite, and create a report.
    Run(Box<Run>),
    /// Resume a killed, interrupted, or failed run.
    Resume(Resume),
    /// Re-evaluate a past run and regenerate its report, without a cluster.
    Report(Report),
    /// Copy the pages of a suite for others, without evidence files and names of local folders.
    Publish(Publish),
    /// Compare two past runs or suites: which verdicts and numbers changed.
    Compare(Compare),
    /// Draw the most important numbers of past suites over time.
    History(History),
    /// Write what a run or suite measured as CSV or Prometheus text.
    Export(Export),
    /// Start a cluster that keeps running, empty or with a system to try, and print the path of its kubeconfig.
    Up(Up),
    /// Stop a cluster that `kab up` started.
    Down(Down),
    /// Remove files, containers and objects that a killed kab left behind.
    Clean(Clean),
    /// Check kab's measurements against a test server, and find its maximum load rate.
    Calibrate(Calibrate),
    /// Show which etcd and kube-apiserver kab uses, and download or build them if missing.
    Assets(Assets),
    /// Compare kab's load generator with other load tools on the same server.
    Bench(Bench),
    /// Print a JSON schema.
    Schema {
        /// The file format.
        #[arg(value_enum)]
        of: FileFormat,
    },
    /// Print a completion script for your shell.
    Completions {
        /// The shell.
        #[arg(value_enum)]
        shell: clap_complete::Shell,
    },
    /// Run one process of the system under test.
    #[command(hide = true)]
    App {
        /// The process: gateway, webhook, informer or null.
        name: String,
        /// Its configuration, a JSON file.
        #[arg(long)]
        config: PathBuf,
    },
    /// Send a part of a load; reads and writes messages as lines of JSON.
    #[command(hide = true)]
    Worker {
        /// Exchange messages with this address instead of stdin and stdout.
        #[arg(long, value_name = "ADDRESS")]
        connect: Option<std::net::SocketAddr>,
        /// Serve loads and watchers on this port of the loopback interface.
        #[arg(long, value_name = "PORT", conflicts_with = "connect")]
        listen: Option<u16>,
    },
    /// Run one task of `kab bench`, and print its result as JSON.
    #[command(hide = true)]
    BenchWorker {
        /// Its configuration, a JSON file.
        #[arg(long)]
        config: PathBuf,
    },
    /// Start the container that stdin describes as JSON.
    #[command(hide = true)]
    StartContainer,
    /// Keep the cluster of `kab up` running.
    #[command(hide = true)]
    Hold(Up),
}

/// The published schemas.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum FileFormat {
    /// Scenario files.
    Scenario,
    /// Suite files.
    Suite,
    /// record.json of a run.
    Record,
    /// report.json of a run.
    Report,
}
