//! Arguments of the commands that find, write and run scenarios.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use kab_scenario::suite::MAX_ROUNDS;

use super::{AssetArgs, ClusterArgs, ServerArgs};

/// Arguments of `kab list`.
#[derive(Debug, Args)]
pub struct List {
    /// List the scenarios in this folder [default: ./scenarios and the built-in ones]
    #[arg(long, value_name = "DIR")]
    pub scenarios: Option<PathBuf>,
    /// Print the scenarios as JSON.
    #[arg(long)]
    pub json: bool,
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
    /// Copy the template from your object in this file or folder [default: config/samples of a project]
    #[arg(long, value_name = "PATH")]
    pub sample: Option<PathBuf>,
    /// Test your operator, too: the command that starts it, with its arguments.
    #[arg(long, value_name = "COMMAND")]
    pub operator: Option<String>,
    /// File or folder with roles and bindings, or with all manifests of the operator; repeatable.
    #[arg(long, value_name = "PATH")]
    pub manifests: Vec<PathBuf>,
    /// Condition on a reconciled object, in CEL [default: from the CRD's schema]
    #[arg(long, value_name = "CEL")]
    pub ready: Option<String>,
    /// Print each CRD in FILE as a line of JSON, and write no scenario.
    #[arg(long, conflicts_with_all = ["name", "out", "operator", "manifests", "ready"])]
    pub list: bool,
}

/// Arguments of `kab run`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "The last line of stdout is the path of the run folder. Progress goes to stderr.\n\nExamples:\n  \
                  kab run quickstart\n  kab run suite:nightly --dry-run\n  kab run ./my-scenario.yaml --seed 7\n  \
                  kab run quickstart --system naive,hardened,conventional\n  \
                  kab run three-backends --repeat 5\n  \
                  kab run suite:your-crd --crd certificates.yaml --set objects=2000\n  \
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
    /// Run N rounds, each on a new cluster, and report their median and range [default: 1, or `repeat` in a suite]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_ROUNDS)))]
    pub repeat: Option<u32>,
    /// Test these systems and compare them in one report [default: from the scenario]
    #[arg(long = "system", value_name = "NAME", value_delimiter = ',')]
    pub systems: Vec<String>,
    /// Test the operator of this scenario, with its CRD (`kab init --operator` writes one), or of this
    /// Kubebuilder project.
    #[arg(long, value_name = "PATH")]
    pub operator: Option<String>,
    /// Test the CRD of this scenario (`kab init` writes one), or the only CRD in this file.
    #[arg(long, value_name = "PATH", conflicts_with = "operator")]
    pub crd: Option<String>,
    /// Split each load across N processes [default: from the scenario]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=64))]
    pub workers: Option<u32>,
    /// Run the --workers as pods of this image of kab, inside the existing cluster. They send the loads
    /// and run the watchers [default: on this machine]
    #[arg(long, value_name = "IMAGE", requires = "workers")]
    pub worker_image: Option<String>,
    /// Write the run to this new folder [default: reports/NAME-TIME]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Selects what ends with 1.
    #[command(flatten)]
    pub gate: GateArgs,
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

/// Arguments of `kab resume`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "kab keeps finished matrix cells. It runs an unfinished cell again from the start, and moves \
                  its old files to set-aside/ in the run folder."
)]
pub struct Resume {
    /// Folder of a run or suite, as printed by `kab run`.
    pub run: PathBuf,
    /// Resume even if an incompatible version of kab started the run; the report mentions it.
    #[arg(long)]
    pub force: bool,
    /// Selects what ends with 1.
    #[command(flatten)]
    pub gate: GateArgs,
    /// Selects the binaries of the control plane.
    #[command(flatten)]
    pub assets: AssetArgs,
}

/// The options that decide which findings fail a CI job.
#[derive(Debug, Clone, Default, Args)]
pub struct GateArgs {
    /// Compare a suite with the accepted runs in this folder, repeat what looks worse, and end with 1 only for an
    /// alarm. kab adds the runs that the folder lacks.
    #[arg(long, value_name = "DIR")]
    pub reference: Option<PathBuf>,
    /// Also end with 1 for this, and make it a failure in a suite's JUnit report.
    #[arg(long, value_name = "WHAT", conflicts_with = "reference")]
    pub fail_on: Option<RunFailure>,
    /// Let the setup with this remedy decide the claims that it runs, because you use it: for example, `streamed-lists`;
    /// repeatable [default: the setup without a remedy]
    #[arg(long, value_name = "NAME", value_delimiter = ',', conflicts_with = "reference")]
    pub with_remedy: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum RunFailure {
    /// A problem on Kubernetes, even if the scenario intends it or a remedy works.
    Problem,
}
