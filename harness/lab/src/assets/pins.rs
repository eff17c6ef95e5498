//! The releases that kab downloads, with the digests that their downloads must match.
//!
//! Sources of the digests:
//!
//! - kube-apiserver, kube-controller-manager: `pkg/assets/assetdata/k8s-1.*.yaml` in
//!   kubernetes/kops at 207335779c22d197270b36678e782661b3166013, which lists the `.sha256` files
//!   of dl.k8s.io.
//! - etcd: the release's SHA256SUMS, as quoted by kubernetes-sigs/kubespray
//!   (`etcd_binary_checksums`).
//! - nats-server: the Dockerfile of the official Alpine image, in nats-io/nats-docker.
//! - kind: the release's `.sha256sum` files, as quoted identically by several unrelated projects.
//! - kine, apiextensions-apiserver, and etcdutl for an etcd that the user installed: the release's checksum file, which kab
//!   reads at each download.
//! - Node images: the release notes of kind v0.33.0.
//!
//! To update a version, change it here and in `harness/lab/controlplane/` (see its README). Take
//! the digests from the same sources, or from etcd's SHA256SUMS and
//! `https://dl.k8s.io/VERSION/bin/linux/ARCH/PROGRAM.sha256`.

use super::Component::{self, Apiserver, ControllerManager, Etcd};
use super::mirrors::Site;
use super::probe::minor_version;
use super::release_file::{Checksum, Content, ReleaseFile};

/// The nats-server version that kab is tested with.
pub const NATS_VERSION: &str = "v2.15.4";
const NATS_DIGESTS: Digests = [
    "f18e89a0646174fef4eae3ba9f6e8bec96f277657f089f1c2e6b51d3f37b9d85",
    "8ce448e40add804c5ed7be3fffe6d0e821d62afe4206c3241dad5c1266434d93",
];

pub(super) const KIND_VERSION: &str = "v0.33.0";
const KIND_DIGESTS: Digests = [
    "aee6151561422756b764a4ae28e7f44cda5af5a9eead3cc9985112b1de8d8e0d",
    "20022bee6cfcd5086cb7234d218e3454e6090022f2a8f55d1fa7fcf42c3867a2",
];

pub(super) const KINE_VERSION: &str = "v0.18.0";

/// SHA-256 of a release file as it is served, in hex, for amd64 and arm64.
type Digests = [&'static str; 2];

/// A Kubernetes version, with a release of the minor version of etcd that its installers use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Release {
    /// For example, `v1.36.3`.
    pub kubernetes: &'static str,
    pub etcd: &'static str,
    /// The published kind node image of the same minor version.
    pub node_image: &'static str,
}

/// One release of each minor version that kab supports, the oldest first.
pub const RELEASES: [Release; 4] = [
    Release {
        kubernetes: "v1.34.4",
        etcd: "v3.6.5",
        node_image: "kindest/node:v1.34.11@sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d",
    },
    Release {
        kubernetes: "v1.35.11",
        etcd: "v3.6.6",
        node_image: "kindest/node:v1.35.8@sha256:07b2536e30b803ed61d1677a79df6115f798ce64c80f9e22f6ed45afd09323c0",
    },
    Release {
        kubernetes: "v1.36.3",
        etcd: "v3.6.8",
        node_image: "kindest/node:v1.36.4@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed",
    },
    Release {
        kubernetes: "v1.37.4",
        etcd: "v3.7.5",
        node_image: "kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5",
    },
];

const DIGESTS: [(&str, Component, Digests); 12] = [
    (
        "v3.6.5",
        Etcd,
        [
            "66bad39ed920f6fc15fd74adcb8bfd38ba9a6412f8c7852d09eb11670e88cac3",
            "7010161787077b07de29b15b76825ceacbbcedcb77fe2e6832f509be102cab6b",
        ],
    ),
    (
        "v3.6.6",
        Etcd,
        [
            "887afaa4a99f22d802ccdfbe65730a5e79aa5c9ce2c8799c67e9d804c50ecedb",
            "8a15f5427c111ff4692753682374970fb68878401d946c2c28bdad6857db652f",
        ],
    ),
    (
        "v3.6.8",
        Etcd,
        [
            "cf9cfe91a4856cb90eed9c99e6aee4b708db2c7888b88a6f116281f04b0ea693",
            "438f56a700d17ce761510a3e63e6fa5c1d587b2dd4d7a22c179c09a649366760",
        ],
    ),
    (
        "v3.7.5",
        Etcd,
        [
            "c94423a71b2fd7ce4f291968ae7d7bc76194ee16b99d2d8a83001f25f64712b4",
            "f213bf7cad661ff125d07dae8f9453425861a214e27946eab7d71babba20b9db",
        ],
    ),
    (
        "v1.34.4",
        Apiserver,
        [
            "9da2739e1cb9981986e181e9104be1863ef1d54c497e3c0232b41e1171582180",
            "6920f4b3e83521bc0fa591eb266f462c3c95b2a681f39aa6fea3daf6141882fe",
        ],
    ),
    (
        "v1.34.4",
        ControllerManager,
        [
            "089a7b944b1cd46f5e61d12dfe27ff769ebb6c11a1d671cfaae140a4174c039d",
            "9c44a983b516eb5741aa1cf9d5c38a0180893fb17bd464bf2f03c84ce000a29d",
        ],
    ),
    (
        "v1.35.11",
        Apiserver,
        [
            "3998b421beaab9cba4ab8146f9e761ac371a76d974a0aa6334aaac1fe0b9957e",
            "c4359ac5cf19bbe20470f39f598a2677bcf2cd3317f6ce2ef4c6497b7dae16a8",
        ],
    ),
    (
        "v1.35.11",
        ControllerManager,
        [
            "0874e38ed7d21d1fc4fabf9d8cad02f34ebf0481dc58e189a0f7b201efe9e7b8",
            "f8e584f22cc253c74ed578cd7c87b38182c80c320f9b9026f8f5dff7f37f0e57",
        ],
    ),
    (
        "v1.36.3",
        Apiserver,
        [
            "1f217d397234a6d065da663c6e086fdb02c0f0de97a0758ff3e6f3956f4ef8ab",
            "16001b9d35d23634c361a1e2b7b0fc7abe186984af697ef7a869c8c8cded78b7",
        ],
    ),
    (
        "v1.36.3",
        ControllerManager,
        [
            "7edfe976d5a06c7a702d653e914095f4a732a04bb2139115b6a6eba6a9b781c7",
            "27868a5c822824945b93f2d8a724a5dcd99affc68b47230ae766bff8795bbb84",
        ],
    ),
    (
        "v1.37.4",
        Apiserver,
        [
            "e577946745b75dde78963ea034a0bc5928226af7be96523cc6ce1e0bac134715",
            "684a9d943383e94eaf83c04883949faa83d7e1b8cf1ddbad747ff67cd66e6d41",
        ],
    ),
    (
        "v1.37.4",
        ControllerManager,
        [
            "eaffef3cd536741b6d55575d729dc5e58613a62079efdc727e92c165e3689099",
            "d8778af88420ee83fdfcc9641e35b04d87b305efbe9b2361e8940d7946e3533f",
        ],
    ),
];

impl Release {
    /// The newest supported release.
    pub const DEFAULT: Self = RELEASES[RELEASES.len() - 1];

    /// Looks up a release by its minor version, such as `1.34`.
    pub fn of(minor: &str) -> Option<Self> {
        RELEASES.into_iter().find(|release| minor_version(release.kubernetes) == minor)
    }

    /// Finds a release with this etcd minor version, such as `3.6`. Prefers `self`, then the
    /// newest.
    pub fn with_etcd(self, etcd: &str) -> Option<Self> {
        let all = std::iter::once(self).chain(RELEASES.into_iter().rev());
        all.into_iter().find(|release| minor_version(release.etcd) == etcd)
    }

    pub const fn version(self, component: Component) -> &'static str {
        match component {
            Etcd => self.etcd,
            Apiserver | ControllerManager => self.kubernetes,
        }
    }
}

/// Returns the release file of `component` for `arch`, if its digest is pinned.
pub(super) fn pin(release: Release, component: Component, arch: &str) -> Option<ReleaseFile> {
    let (name, version) = (component.name(), release.version(component));
    let checksum = component_digest(component, version, arch)?;
    Some(match component {
        Etcd => in_etcd_archive(name, version, arch, checksum),
        Apiserver | ControllerManager => {
            let path = format!("{version}/bin/linux/{arch}/{name}");
            ReleaseFile { name, site: Site::KUBERNETES, path, checksum, content: Content::Binary }
        }
    })
}

/// Returns the release archive of etcd `version` that contains etcdutl. `arch` is Go's name of the
/// CPU architecture, here and below.
pub(super) fn etcdutl(version: &str, arch: &str) -> ReleaseFile {
    let checksum = component_digest(Etcd, version, arch)
        .unwrap_or_else(|| Checksum::ListedIn(format!("{version}/SHA256SUMS")));
    in_etcd_archive("etcdutl", version, arch, checksum)
}

pub(super) fn apiextensions(version: &str, arch: &str) -> ReleaseFile {
    let name = kab_evidence::process::AGGREGATED_APISERVER;
    let path = format!("{version}/bin/linux/{arch}/{name}");
    let checksum = Checksum::ListedIn(format!("{path}.sha256"));
    ReleaseFile { name, site: Site::KUBERNETES, path, checksum, content: Content::Binary }
}

pub(super) fn nats(arch: &str) -> ReleaseFile {
    let folder = format!("nats-server-{NATS_VERSION}-linux-{arch}");
    ReleaseFile {
        name: "nats-server",
        site: Site::NATS,
        path: format!("{NATS_VERSION}/{folder}.tar.gz"),
        checksum: digest(NATS_DIGESTS, arch)
            .unwrap_or_else(|| Checksum::ListedIn(format!("{NATS_VERSION}/SHA256SUMS"))),
        content: Content::Member(format!("{folder}/nats-server")),
    }
}

pub(super) fn kind(arch: &str) -> ReleaseFile {
    let path = format!("{KIND_VERSION}/kind-linux-{arch}");
    let checksum = digest(KIND_DIGESTS, arch)
        .unwrap_or_else(|| Checksum::ListedIn(format!("{path}.sha256sum")));
    ReleaseFile { name: "kind", site: Site::KIND, path, checksum, content: Content::Binary }
}

pub(super) fn kine(arch: &str) -> ReleaseFile {
    let path = format!("{KINE_VERSION}/kine-{arch}");
    let checksum = Checksum::ListedIn(format!("{KINE_VERSION}/sha256sum-{arch}.txt"));
    ReleaseFile { name: "kine", site: Site::KINE, path, checksum, content: Content::Binary }
}

fn in_etcd_archive(
    name: &'static str,
    version: &str,
    arch: &str,
    checksum: Checksum,
) -> ReleaseFile {
    let folder = format!("etcd-{version}-linux-{arch}");
    let path = format!("{version}/{folder}.tar.gz");
    let content = Content::Member(format!("{folder}/{name}"));
    ReleaseFile { name, site: Site::ETCD, path, checksum, content }
}

fn component_digest(component: Component, version: &str, arch: &str) -> Option<Checksum> {
    let pinned = DIGESTS.iter().find(|(of, what, _)| (*of, *what) == (version, component))?;
    digest(pinned.2, arch)
}

fn digest(digests: Digests, arch: &str) -> Option<Checksum> {
    let index = ["amd64", "arm64"].iter().position(|known| *known == arch)?;
    Some(Checksum::Pinned(digests[index].to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_release_has_a_digest_of_its_own_for_each_file() {
        let mut seen = std::collections::BTreeSet::new();
        for release in RELEASES {
            for component in [Etcd, Apiserver, ControllerManager] {
                for arch in ["amd64", "arm64"] {
                    let pin = pin(release, component, arch).unwrap();
                    let version = release.version(component);
                    assert!(pin.path.contains(arch) && pin.path.starts_with(version));
                    let Checksum::Pinned(sha256) = pin.checksum else { panic!("{pin:?}") };
                    assert_eq!(sha256.len(), 64);
                    assert!(sha256.bytes().all(|b| b.is_ascii_hexdigit()));
                    assert!(seen.insert(sha256), "{component} {version} repeats a digest");
                }
                assert_eq!(pin(release, component, "riscv64"), None);
            }
        }
        assert_eq!(seen.len(), 2 * DIGESTS.len());
    }

    #[test]
    fn finds_release_by_etcd_version() {
        let etcd = |kubernetes: &str, minor: &str| {
            Some(Release::of(kubernetes).unwrap().with_etcd(minor)?.etcd)
        };
        assert_eq!(etcd("1.37", "3.6"), Some("v3.6.8"));
        assert_eq!(etcd("1.34", "3.6"), Some("v3.6.5"));
        assert_eq!(etcd("1.36", "3.7"), Some("v3.7.5"));
        assert_eq!(etcd("1.36", "3.4"), None);
    }
}
