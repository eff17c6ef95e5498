//! The minor versions of Kubernetes and etcd that a scenario can select.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A minor version of Kubernetes that kab supports.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub enum Minor {
    /// Kubernetes 1.34.
    #[serde(rename = "1.34")]
    V34,
    /// Kubernetes 1.35.
    #[serde(rename = "1.35")]
    V35,
    /// Kubernetes 1.36.
    #[serde(rename = "1.36")]
    V36,
    /// Kubernetes 1.37.
    #[serde(rename = "1.37")]
    V37,
    /// Kubernetes 1.38.
    #[serde(rename = "1.38")]
    V38,
}

impl Minor {
    /// Oldest first.
    pub const ALL: [Self; 5] = [Self::V34, Self::V35, Self::V36, Self::V37, Self::V38];

    /// Returns the version as text, such as `1.34`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::V34 => "1.34",
            Self::V35 => "1.35",
            Self::V36 => "1.36",
            Self::V37 => "1.37",
            Self::V38 => "1.38",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|minor| minor.name() == name)
    }
}

/// A minor version of etcd that kab supports.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub enum EtcdMinor {
    /// etcd 3.6.
    #[serde(rename = "3.6")]
    V6,
    /// etcd 3.7, with Kubernetes 1.36 or later.
    #[serde(rename = "3.7")]
    V7,
}

impl EtcdMinor {
    /// Oldest first.
    pub const ALL: [Self; 2] = [Self::V6, Self::V7];

    /// Returns the version as text, such as `3.6`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::V6 => "3.6",
            Self::V7 => "3.7",
        }
    }
}

/// JSON pointers to the Kubernetes version and the etcd version in a scenario.
pub(crate) const VERSION_POINTERS: [&str; 2] =
    ["/spec/cluster/kubernetes", "/spec/cluster/etcd/version"];
