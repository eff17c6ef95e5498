//! The sites that kab downloads from, and the environment variables that replace or disable them.

use std::collections::BTreeMap;
use std::env;

/// The place where a project publishes its releases.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Site {
    /// The environment variable that selects a mirror.
    pub variable: &'static str,
    /// The base URL if no mirror is set.
    pub official: &'static str,
}

impl Site {
    pub(super) const KUBERNETES: Self =
        Self { variable: "KAB_MIRROR_KUBERNETES", official: "https://dl.k8s.io" };
    pub(super) const ETCD: Self = Self {
        variable: "KAB_MIRROR_ETCD",
        official: "https://github.com/etcd-io/etcd/releases/download",
    };
    pub(super) const NATS: Self = Self {
        variable: "KAB_MIRROR_NATS",
        official: "https://github.com/nats-io/nats-server/releases/download",
    };
    pub(super) const KINE: Self = Self {
        variable: "KAB_MIRROR_KINE",
        official: "https://github.com/k3s-io/kine/releases/download",
    };
    pub(super) const KIND: Self = Self {
        variable: "KAB_MIRROR_KIND",
        official: "https://github.com/kubernetes-sigs/kind/releases/download",
    };
    pub(super) const POSTGRES: Self =
        Self { variable: "KAB_MIRROR_POSTGRES", official: "https://repo1.maven.org/maven2" };

    const ALL: [Self; 6] =
        [Self::KUBERNETES, Self::ETCD, Self::NATS, Self::KINE, Self::KIND, Self::POSTGRES];
}

/// The base URL of each site whose downloads are enabled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mirrors(BTreeMap<Site, String>);

impl Mirrors {
    /// No downloads at all.
    pub const NONE: Self = Self(BTreeMap::new());

    /// Reads the variable of each site. The value `none` disables its downloads.
    pub fn from_env() -> Self {
        let mirror = |site: Site| match env::var(site.variable) {
            Ok(none) if none == "none" => None,
            Ok(base) if !base.is_empty() => Some((site, base)),
            _ => Some((site, site.official.to_owned())),
        };
        Self(Site::ALL.into_iter().filter_map(mirror).collect())
    }

    #[cfg(test)]
    pub(super) fn only(site: Site, base: &str) -> Self {
        Self([(site, base.to_owned())].into())
    }

    pub(super) fn is_enabled(&self, site: Site) -> bool {
        self.0.contains_key(&site)
    }

    /// Returns the URL of a file. The error is a message for the user.
    pub(super) fn url(&self, site: Site, path: &str) -> Result<String, String> {
        match self.0.get(&site) {
            Some(base) => Ok(format!("{}/{path}", base.trim_end_matches('/'))),
            None => Err(format!("downloads are disabled by {}=none", site.variable)),
        }
    }
}
