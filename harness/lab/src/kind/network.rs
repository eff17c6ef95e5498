//! Creates the container network of a kind cluster, for IPv4, IPv6 and dual stack.

use std::net::Ipv6Addr;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::container::Prefer;
use crate::engine::{EngineKind, MTU_OPTION};

/// The value of `networking.ipFamily` in kind's configuration.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum IpFamily {
    #[default]
    Ipv4,
    Ipv6,
    Dual,
}

impl IpFamily {
    /// Reads it from the user's configuration. Invalid values are left for kind to report.
    pub(super) fn of(config: Option<&Value>) -> Self {
        let family = config.map(|config| config["networking"]["ipFamily"].clone());
        family.and_then(|family| serde_json::from_value(family).ok()).unwrap_or_default()
    }

    /// Selects the node address that is in the API server's certificate.
    pub(super) const fn address(self) -> Prefer {
        match self {
            Self::Ipv4 | Self::Dual => Prefer::Ipv4,
            Self::Ipv6 => Prefer::Ipv6,
        }
    }

    /// Returns the commands that must each receive a firewall rule.
    pub(super) const fn firewalls(self) -> &'static [&'static str] {
        match self {
            Self::Ipv4 => &["iptables"],
            // Nodes always have an IPv4 address, too.
            Self::Ipv6 | Self::Dual => &["iptables", "ip6tables"],
        }
    }
}

/// Returns the name of the cluster's network.
pub(super) fn name(kind: EngineKind, cluster: &str) -> &str {
    match kind {
        EngineKind::Docker | EngineKind::Podman => cluster,
        // With nerdctl, kind always uses this network, and creates it itself.
        EngineKind::Nerdctl => "kind",
    }
}

/// Returns the engine arguments that create the network, or `None` if kind creates it.
pub(super) fn create(
    kind: EngineKind,
    cluster: &str,
    family: IpFamily,
    mtu: Option<u32>,
) -> Option<Vec<String>> {
    if name(kind, cluster) != cluster {
        return None;
    }
    let mut args = vec!["network".to_owned(), "create".to_owned()];
    // A VPN can need a lower one, or image pulls in the nodes hang.
    args.extend(mtu.map(|mtu| format!("--opt={MTU_OPTION}={mtu}")));
    if family != IpFamily::Ipv4 {
        // Docker before version 27 needs an explicit subnet. Pick a random local one (RFC 4193).
        let random = (rand::random::<u128>() >> 8) & !u128::from(u64::MAX);
        let prefix = (0xfd << 120) | random;
        args.extend(["--ipv6".to_owned(), format!("--subnet={}/64", Ipv6Addr::from(prefix))]);
    }
    args.push(cluster.to_owned());
    Some(args)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn network_arguments_match_ip_family() {
        let family =
            |name: &str| IpFamily::of(Some(&json!({ "networking": { "ipFamily": name } })));
        let made = |kind, family| create(kind, "kab-a", family, None).map(|args| args.join(" "));
        assert_eq!(made(EngineKind::Docker, IpFamily::of(None)).unwrap(), "network create kab-a");
        assert_eq!(made(EngineKind::Podman, family("ipv4")).unwrap(), "network create kab-a");
        for name in ["ipv6", "dual"] {
            let made = made(EngineKind::Docker, family(name)).unwrap();
            assert!(made.starts_with("network create --ipv6 --subnet=fd"), "{made}");
            assert!(made.ends_with("::/64 kab-a"), "{made}");
        }
        let lowered = create(EngineKind::Docker, "kab-a", IpFamily::Ipv4, Some(1400)).unwrap();
        assert_eq!(lowered[2], "--opt=com.docker.network.driver.mtu=1400");
        assert_eq!(made(EngineKind::Nerdctl, family("ipv4")), None);
        assert_eq!(name(EngineKind::Nerdctl, "kab-a"), "kind");
    }
}
