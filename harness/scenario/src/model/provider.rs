//! The format of `cluster.provider`, which selects how kab gets a cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// How kab gets the cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Provider {
    /// etcd and kube-apiserver as processes on this machine; nothing to install.
    #[default]
    Local,
    /// kind: nodes in containers, with kubelets, a scheduler and a pod network. The system's
    /// operator deploys the applications in pods.
    Kind,
    /// k3s in one container. The applications run beside it.
    K3s,
    /// Your existing cluster. The applications run on this machine.
    Existing,
}

impl Provider {
    pub const ALL: [Self; 4] = [Self::Local, Self::Kind, Self::K3s, Self::Existing];

    pub const fn is_local(&self) -> bool {
        matches!(self, Self::Local)
    }

    /// Returns the name used in scenario files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Kind => "kind",
            Self::K3s => "k3s",
            Self::Existing => "existing",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|provider| provider.name() == name)
    }
}

/// The providers on which a verb or a setting works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Support {
    pub providers: &'static [Provider],
    /// Tells the user of another provider why, and what to do.
    pub help: &'static str,
}

impl Support {
    pub const EVERYWHERE: Self = Self::on(&Provider::ALL, "");

    /// The providers whose control plane kab configures.
    pub const MANAGED: Self = Self::on(
        &[Provider::Local, Provider::Kind],
        "kab does not manage its control plane; use `--provider local` or `kind`",
    );

    pub const LOCAL: Self =
        Self::on(&[Provider::Local], "only the provider `local` does; remove `--provider`");

    pub const fn on(providers: &'static [Provider], help: &'static str) -> Self {
        Self { providers, help }
    }

    pub fn includes(self, provider: Provider) -> bool {
        self.providers.contains(&provider)
    }
}

/// Additional settings, as in kind's configuration files
/// (<https://kind.sigs.k8s.io/docs/user/configuration/>).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct KindConfig(pub Map<String, Value>);

/// Returns true if `name` is a process of the control plane.
pub(crate) fn is_control_plane_process(name: &str) -> bool {
    ["etcd", "kube-", "apiextensions-"].iter().any(|start| name.starts_with(start))
}
