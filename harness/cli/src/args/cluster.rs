//! Arguments of the commands that manage clusters and binaries, and the option groups that select them for a run.

use std::path::PathBuf;

use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use kab_scenario::model::{Datastore, EtcdMinor, Minor, Provider, System};

/// Selects the cluster, instead of the scenario.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Cluster")]
pub struct ClusterArgs {
    /// Select the cluster provider [default: from the scenario, or local]
    #[arg(long, value_parser = provider_parser())]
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
    #[arg(long, value_name = "NAME")]
    pub allow_disruptive: Option<String>,
    /// Test this CRD as the existing cluster has it; kab never changes or deletes it.
    #[arg(long, value_name = "NAME")]
    pub use_installed_crd: Option<String>,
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
    /// Containers. Needs Docker or Podman.
    Containers,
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

/// Arguments of `kab up`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Example:\n  export KUBECONFIG=$(kab up)\n  kubectl get namespaces\n  kab down\n\n  \
                  eval \"$(kab up --system hardened --env)\"\n  curl $KAB_GATEWAY/api/todo\n  kab down\n\n  \
                  kab up --provider kind --name nodes --workers 2\n  \
                  kab run quickstart --lab nodes\n  kab down --name nodes"
)]
pub struct Up {
    /// Name the cluster, so that several can run.
    #[arg(long, default_value = "default")]
    pub name: String,
    /// Deploy this system with a subscriber, and wait until it serves [default: an empty cluster]
    #[arg(long, value_name = "NAME", value_parser = system_parser())]
    pub system: Option<System>,
    /// Print shell commands that export KUBECONFIG, KAB_GATEWAY and KAB_LOGS, instead of the kubeconfig's path.
    #[arg(long, requires = "system")]
    pub env: bool,
    /// Select the cluster provider.
    #[arg(long, value_enum, default_value = "local")]
    pub provider: UpProvider,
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
pub enum UpProvider {
    /// Processes on this machine.
    Local,
    /// kind: nodes in containers. Needs Docker or Podman.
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

/// Accepts the systems that have a gateway.
fn system_parser() -> impl TypedValueParser<Value = System> {
    let systems = System::ALL.into_iter().filter(|system| *system != System::Bare);
    PossibleValuesParser::new(systems.map(System::name))
        .try_map(|name| System::from_name(&name).ok_or("unknown system"))
}

/// Parses `--provider`. The scenario crate does not depend on clap, so the help for each value is here.
fn provider_parser() -> impl TypedValueParser<Value = Provider> {
    let values = [
        (Provider::Local, "Processes on this machine; nothing to install"),
        (Provider::Kind, "kind: nodes in containers, applications in pods. Needs Docker or Podman"),
        (Provider::K3s, "k3s in a container. Needs Docker or Podman"),
        (Provider::Existing, "Your own cluster, selected by --context"),
    ];
    let values = values.map(|(provider, help)| PossibleValue::new(provider.name()).help(help));
    PossibleValuesParser::new(values)
        .try_map(|name| Provider::from_name(&name).ok_or("unknown provider"))
}
