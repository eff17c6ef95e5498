//! The command line's words.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use kab_bench::task::Task;
use kab_scenario::model::{Datastore, EtcdMinor, Minor};

/// Tests Kubernetes as an application backend, and reports where it fails and what it costs.
#[derive(Debug, Parser)]
#[command(
    name = "kab",
    version,
    after_help = "\
Examples:
  kab list
  kab run quickstart
  kab run quickstart --dry-run
  kab run quickstart --system naive,hardened,conventional
  kab run suite:quick
  kab run quickstart --set steps.write.load.rate=80/s --out reports/fast
  kab report reports/fast
  kab compare reports/slow reports/fast

Exit codes:
  0    all claims have the expected result
  1    a claim has another result than the scenario expects
  2    wrong arguments, or a mistake in the scenario
  3    inconclusive, or the measurements are not reliable
  4    the cluster did not start, or the run failed
  130  interrupted"
)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Print more details to stderr; repeat the option for even more.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    pub verbose: u8,
}

/// What kab can do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the scenarios.
    List(List),
    /// Write a scenario for your CRD.
    Init(Init),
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
    /// Start a cluster that keeps running, and print the path of its kubeconfig.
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
        of: SchemaOf,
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
    },
    /// Run one task of `kab bench`, and print its result as JSON.
    #[command(hide = true)]
    BenchWorker {
        /// Its configuration, a JSON file.
        #[arg(long)]
        config: PathBuf,
    },
    /// Keep the cluster of `kab up` running.
    #[command(hide = true)]
    Hold(Up),
}

/// Arguments of `kab list`.
#[derive(Debug, Args)]
pub struct List {
    /// List the scenarios in this folder [default: ./scenarios and the built-in ones]
    #[arg(long, value_name = "DIR")]
    pub scenarios: Option<PathBuf>,
    /// Print JSON instead of a table.
    #[arg(long)]
    pub json: bool,
}

/// Arguments of `kab run`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "The last line of stdout is the path of the run folder. Progress goes to stderr.\n\nExamples:\n  \
                  kab run quickstart\n  kab run suite:nightly --dry-run\n  kab run ./my-scenario.yaml --seed 7\n  \
                  kab run quickstart --system naive,hardened,conventional\n  \
                  kab run quickstart --provider kind\n  \
                  kab run quickstart --set steps.write.load.duration=60s --set cluster.etcd.fsync=false"
)]
pub struct Run {
    /// Name of a scenario (see `kab list`) or path of its file; `suite:NAME` for a suite.
    pub scenario: String,
    /// Print the plan and start nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Change a field of the scenario by its path below `spec`, or a parameter by its name;
    /// repeatable.
    #[arg(long = "set", value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Repeat the random choices of an earlier run by its seed [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Test these systems and compare them in one report [default: from the scenario]
    #[arg(long = "system", value_name = "NAME", value_delimiter = ',')]
    pub systems: Vec<String>,
    /// Test the operator of this scenario, with its CRD (`kab init --operator` writes one), or of this
    /// Kubebuilder project.
    #[arg(long, value_name = "PATH")]
    pub operator: Option<String>,
    /// Split each load across N processes [default: from the scenario]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=64))]
    pub workers: Option<u32>,
    /// Write the run to this new folder [default: reports/NAME-TIME]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Selects the cluster.
    #[command(flatten)]
    pub cluster: ClusterArgs,
    /// Selects how PostgreSQL and NATS run.
    #[command(flatten)]
    pub servers: ServerArgs,
    /// Selects the binaries of the control plane.
    #[command(flatten)]
    pub assets: AssetArgs,
}

/// Selects the cluster, instead of the scenario.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Cluster")]
pub struct ClusterArgs {
    /// Select the cluster provider [default: from the scenario, or local]
    #[arg(long, value_enum)]
    pub provider: Option<Provider>,
    /// Use this minor version of Kubernetes; several are compared [default: 1.37]
    #[arg(long, value_name = "MINOR", value_delimiter = ',', value_parser = Minor::ALL.map(Minor::name))]
    pub kubernetes: Vec<String>,
    /// Use this minor version of etcd; several are compared [default: chosen by the Kubernetes version]
    #[arg(long, value_name = "MINOR", value_delimiter = ',', value_parser = EtcdMinor::ALL.map(EtcdMinor::name))]
    pub etcd: Vec<String>,
    /// Store the API server's objects in this database; several are compared [default: etcd]
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = Datastore::ALL.map(Datastore::name))]
    pub datastore: Vec<String>,
    /// Use this image for the nodes of kind, or for k3s [default: chosen by kab]
    #[arg(long, value_name = "IMAGE")]
    pub node_image: Option<String>,
    /// Use this kind configuration file; kab adds its own settings.
    #[arg(long, value_name = "FILE")]
    pub kind_config: Option<PathBuf>,
    /// Use the kind cluster that `kab up --provider kind --name NAME` started.
    #[arg(long, value_name = "NAME")]
    pub lab: Option<String>,
    /// Keep the kind cluster for the next run with --keep; `kab down --name kept` deletes it.
    #[arg(long, conflicts_with = "lab")]
    pub keep: bool,
    /// Use the existing cluster of this kubeconfig context; needs --provider existing.
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,
    /// Allow steps that can disrupt an existing cluster; repeat the `--context` name to confirm.
    #[arg(long, value_name = "NAME", alias = "consent")]
    pub allow_disruptive: Option<String>,
}

/// Selects how the conventional system's PostgreSQL and NATS run, instead of the scenario.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "PostgreSQL and NATS")]
pub struct ServerArgs {
    /// Run PostgreSQL and NATS as processes or containers [default: processes]
    #[arg(long, value_enum, value_name = "IN")]
    pub servers: Option<Servers>,
    /// Use this PostgreSQL image, with its tag [default: the official image]
    #[arg(long, value_name = "IMAGE", requires = "servers")]
    pub postgres_image: Option<String>,
    /// Use this NATS image, with its tag [default: the official image]
    #[arg(long, value_name = "IMAGE", requires = "servers")]
    pub nats_image: Option<String>,
}

/// How servers run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Servers {
    /// Processes on this machine, from binaries that kab finds or downloads.
    Processes,
    /// Containers. Needs root, and Docker or Podman.
    Containers,
}

/// A cluster provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Provider {
    /// Processes on this machine; nothing to install.
    Local,
    /// kind: nodes in containers, applications in pods. Needs root, and Docker or Podman.
    Kind,
    /// k3s in a container. Needs root, and Docker or Podman.
    K3s,
    /// Your own cluster, selected by --context.
    Existing,
}

/// Arguments of `kab resume`.
#[derive(Debug, Args)]
#[command(
    after_help = "kab keeps finished matrix cells. It runs an unfinished cell again from the start, and moves \
                  its old files to set-aside/ in the run folder."
)]
pub struct Resume {
    /// Folder of a run or suite, as printed by `kab run`.
    pub run: PathBuf,
    /// Resume even if another version of kab started the run; the report mentions it.
    #[arg(long)]
    pub force: bool,
    /// Selects the binaries of the control plane.
    #[command(flatten)]
    pub assets: AssetArgs,
}

/// Selects the binaries of the control plane.
#[derive(Debug, Clone, Default, Args)]
pub struct AssetArgs {
    /// Search this folder first for etcd and kube-apiserver.
    #[arg(long = "assets", value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// Arguments of `kab assets`.
#[derive(Debug, Args)]
pub struct Assets {
    /// Select this minor version of Kubernetes [default: 1.37]
    #[arg(long, value_name = "MINOR", value_parser = Minor::ALL.map(Minor::name))]
    pub kubernetes: Option<String>,
    /// Selects the binaries of the control plane.
    #[command(flatten)]
    pub assets: AssetArgs,
}

/// Arguments of `kab bench`.
#[derive(Debug, Args)]
#[command(
    after_help = "kab searches --tools and then PATH for h2load, oha, wrk and cgbench (a client-go program), \
                  and skips missing tools.\n\nExamples:\n  kab bench\n  \
                  kab bench --only create --rounds 5 --json"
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
    /// The tasks that are wanted.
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

/// Arguments of `kab report`.
#[derive(Debug, Args)]
pub struct Report {
    /// Folder of a run or suite, as printed by `kab run`, or of a published run.
    pub run: PathBuf,
}

/// Arguments of `kab publish`.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  kab publish reports/nightly pages          # a whole suite\n  \
                  kab publish reports/stale-reads pages      # one scenario that ran again\n  \
                  kab publish pages pages --suite nightly    # corrected texts, without a run"
)]
pub struct Publish {
    /// Publish this folder of a suite, draw these published pages again, or replace single scenarios with these runs.
    #[arg(value_name = "FOLDER", required = true)]
    pub from: Vec<PathBuf>,
    /// Take the list of scenarios, their texts and their claims from this suite as it is now [default: as they ran]
    #[arg(long, value_name = "NAME")]
    pub suite: Option<String>,
    /// Write the pages to this folder, and replace those that kab published there before.
    #[arg(value_name = "DIR")]
    pub to: PathBuf,
}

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

/// Arguments of `kab compare`.
#[derive(Debug, Args)]
#[command(
    after_help = "A and B are two runs or two suites. Without --fail-on, the exit code is 0 whatever changed. With \
                  it, a verdict that went from good to bad, or a number that became worse beyond noise, ends kab \
                  with 1. A number that is worse on another, busier or slower machine does not count.\n\nIf a single \
                  run is not valid, kab compares nothing, and the exit code is 3.\n\nExamples:\n  \
                  kab compare reports/before reports/after\n  \
                  kab compare reports/main reports/pull-request --fail-on regression > comment.md"
)]
pub struct Compare {
    /// Folder of the first run or suite.
    #[arg(value_name = "A")]
    pub a: PathBuf,
    /// Folder of the second one; kab reports how it differs from the first.
    #[arg(value_name = "B")]
    pub b: PathBuf,
    /// Print JSON instead of Markdown.
    #[arg(long)]
    pub json: bool,
    /// Write the result for a CI server to this file, too, as JUnit XML.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// End with exit code 1 if this is found [default: never]
    #[arg(long, value_enum, value_name = "WHAT")]
    pub fail_on: Option<FailOn>,
}

/// What `kab compare` fails on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum FailOn {
    /// A verdict or a number that became worse.
    Regression,
}

/// Arguments of `kab init`.
#[derive(Debug, Clone, Default, Args)]
#[command(
    after_help = "kab reads the schema of the CRD, and writes a template with valid values. It starts no cluster. The \
                  last line of stdout is the path of the scenario.\n\nExamples:\n  \
                  kab init config/crd/bases/shop.example.com_orders.yaml\n  \
                  kubectl get crd orders.shop.example.com -o yaml | kab init -\n  \
                  kab init release.yaml --name Certificate\n  \
                  kab init crd.yaml --operator bin/manager --manifests rbac/ --ready 'object.status.phase == \"Ready\"'\n  \
                  kab init .                                     # a Kubebuilder or Operator SDK project"
)]
pub struct Init {
    /// File with the CRD, or the folder of a Kubebuilder or Operator SDK project; `-` reads from stdin.
    pub file: PathBuf,
    /// Select a CRD, if the file contains several: by its kind or its full name.
    #[arg(long)]
    pub name: Option<String>,
    /// Write the scenario to this file [default: NAME.yaml, where NAME is the plural of the kind]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Test your operator, too: the command that starts it, with its arguments.
    #[arg(long, value_name = "COMMAND")]
    pub operator: Option<String>,
    /// File or folder with the operator's service account and roles; repeatable.
    #[arg(long, value_name = "PATH")]
    pub manifests: Vec<PathBuf>,
    /// Condition on a reconciled object, in CEL [default: has(object.status)]
    #[arg(long, value_name = "CEL")]
    pub ready: Option<String>,
}

/// Arguments of `kab history`.
#[derive(Debug, Args)]
#[command(
    after_help = "The last line of stdout is the path of the page.\n\nExample:\n  kab history reports"
)]
pub struct History {
    /// Folders of suites, or folders that contain them.
    #[arg(value_name = "DIR", required = true)]
    pub dirs: Vec<PathBuf>,
    /// Write the page to this file.
    #[arg(long, value_name = "FILE", default_value = "history.html")]
    pub out: PathBuf,
    /// Print JSON instead of writing a page.
    #[arg(long, conflicts_with = "out")]
    pub json: bool,
}

/// Arguments of `kab export`.
#[derive(Debug, Args)]
#[command(
    after_help = "docs/data.md describes all columns, with examples in SQL. The last line of stdout is the path \
                  of the tables.\n\nExamples:\n  kab export reports/fast\n  \
                  kab export reports/nightly --prometheus > /var/lib/node_exporter/kab.prom"
)]
pub struct Export {
    /// Folder of a run or suite.
    pub dir: PathBuf,
    /// Write operations.csv, traces.csv and series.csv to this folder [default: DIR/csv]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Print the most important number of each scenario as Prometheus text instead.
    #[arg(long, conflicts_with = "out")]
    pub prometheus: bool,
}

/// Arguments of `kab up`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Example:\n  export KUBECONFIG=$(kab up)\n  kubectl get namespaces\n  kab down\n\n  \
                  kab up --provider kind --name nodes --workers 2\n  \
                  kab run quickstart --lab nodes\n  kab down --name nodes"
)]
pub struct Up {
    /// Name the cluster, so that several can run.
    #[arg(long, default_value = "default")]
    pub name: String,
    /// Select the cluster provider.
    #[arg(long, value_enum, default_value = "local")]
    pub provider: KeptBy,
    /// Add N worker nodes to a kind cluster.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..=9))]
    pub workers: u32,
    /// Use this minor version of Kubernetes [default: 1.37]
    #[arg(long, value_name = "MINOR", value_parser = Minor::ALL.map(Minor::name))]
    pub kubernetes: Option<String>,
    /// Use this image for the nodes of kind [default: chosen by kab]
    #[arg(long, value_name = "IMAGE")]
    pub node_image: Option<String>,
    /// Use this kind configuration file; kab adds its own settings.
    #[arg(long, value_name = "FILE")]
    pub kind_config: Option<PathBuf>,
    /// Selects the binaries of the control plane.
    #[command(flatten)]
    pub assets: AssetArgs,
}

/// A provider for clusters that keep running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum KeptBy {
    /// Processes on this machine.
    Local,
    /// kind: nodes in containers. Needs root, and Docker or Podman.
    Kind,
}

/// Arguments of `kab down`.
#[derive(Debug, Args)]
pub struct Down {
    /// Name of the cluster.
    #[arg(long, default_value = "default")]
    pub name: String,
}

/// Arguments of `kab clean`.
#[derive(Debug, Args)]
pub struct Clean {
    /// Remove only the local files of LAB, because its cluster or container engine no longer
    /// exists; can be repeated.
    #[arg(long, value_name = "LAB")]
    pub forget: Vec<String>,
}

/// The published schemas.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum SchemaOf {
    /// Scenario files.
    Scenario,
    /// Suite files.
    Suite,
    /// record.json of a run.
    Record,
    /// report.json of a run.
    Report,
}
