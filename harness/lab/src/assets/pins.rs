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
//! - Node images: the release notes of kind v0.33.0, and for 1.38 the default in the source of v0.34.0.
//!
//! For a file without a digest here, kab reads the release's checksum file at each download.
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

pub(super) const KIND_VERSION: &str = "v0.34.0";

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
pub const RELEASES: [Release; 5] = [
    Release {
        kubernetes: "v1.34.5",
        etcd: "v3.6.18",
        node_image: "kindest/node:v1.34.11@sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d",
    },
    Release {
        kubernetes: "v1.35.12",
        etcd: "v3.6.18",
        node_image: "kindest/node:v1.35.8@sha256:07b2536e30b803ed61d1677a79df6115f798ce64c80f9e22f6ed45afd09323c0",
    },
    Release {
        kubernetes: "v1.36.8",
        etcd: "v3.6.18",
        node_image: "kindest/node:v1.36.4@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed",
    },
    Release {
        kubernetes: "v1.37.4",
        etcd: "v3.7.5",
        node_image: "kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5",
    },
    Release {
        kubernetes: "v1.38.0",
        etcd: "v3.7.5",
        node_image: "kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010",
    },
];

const DIGESTS: [(&str, Component, Digests); 10] = [
    (
        "v3.6.18",
        Etcd,
        [
            "3482439e0971c6f538b477356fc86825c3a792d2a8d5e67b15550b552e35f3cb",
            "99804bec39d07ab315e28e37c0428d6da995908d81b8a21a5cfd91b2f3a5c577",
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
        "v1.34.5",
        Apiserver,
        [
            "e3d32f6785528ced1c20ab7381d8b85208688bf12c08e304b6fdc80c1e421120",
            "53b7d1933f8184ebfdd4c446ec009c29576e6d1da3a4b8549977a79e7a573cd3",
        ],
    ),
    (
        "v1.34.5",
        ControllerManager,
        [
            "c787ede1ebbed796ea8a5475705ca092c98dd17e86967bd64813503d12ac6518",
            "d8bc82a3009056b0a2a713ac6c224e60fabdeff3fd547322d540a85ee52e61c9",
        ],
    ),
    (
        "v1.35.12",
        Apiserver,
        [
            "57d75da7387441efaef8ccd590da49d15631743c194cd1898f72072260dab9a7",
            "9d75538b46472a6f6496a145a31251908ad00b9fcddf3ba715a7947ca70b27a8",
        ],
    ),
    (
        "v1.35.12",
        ControllerManager,
        [
            "c2675eef59704cb567105c51c3a83299aa330578dd6a48526d5749f726e117dc",
            "8b82c9e6525b5ab3bd603c1bbe3f0c9eabdf55416a5bf1873cb10d4159fe0dc3",
        ],
    ),
    (
        "v1.36.8",
        Apiserver,
        [
            "d2a2d144a856a4cba0fdd1e590f22428103699df538c6dd56c9054c4369e95ee",
            "44a0b659a75972ecdf6700b589091d77c921c76b0ef752bae19577504b290514",
        ],
    ),
    (
        "v1.36.8",
        ControllerManager,
        [
            "ab956130a9abbd208c3d826844286f55dd66a0800e0ca2ad9c97a596e30cd02d",
            "fd9ffd3e268b06c3cf403e15e27ada9a947a3c8f6f6e770234abf9352486fc7f",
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
    /// The newest release whose digests are pinned. The published results are from it.
    pub const DEFAULT: Self = RELEASES[3];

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

/// Returns the release file of `component`. `arch` is Go's name of the CPU architecture, here and below.
pub(super) fn pin(release: Release, component: Component, arch: &str) -> ReleaseFile {
    let name = component.name();
    let version = release.version(component);
    match component {
        Etcd => in_etcd_archive(name, version, arch),
        Apiserver | ControllerManager => {
            of_kubernetes(name, version, arch, component_digest(component, version, arch))
        }
    }
}

pub(super) fn etcdutl(version: &str, arch: &str) -> ReleaseFile {
    in_etcd_archive("etcdutl", version, arch)
}

pub(super) fn apiextensions(version: &str, arch: &str) -> ReleaseFile {
    of_kubernetes(kab_evidence::process::AGGREGATED_APISERVER, version, arch, None)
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
    let checksum = Checksum::ListedIn(format!("{path}.sha256sum"));
    ReleaseFile { name: "kind", site: Site::KIND, path, checksum, content: Content::Binary }
}

pub(super) fn kine(arch: &str) -> ReleaseFile {
    let path = format!("{KINE_VERSION}/kine-{arch}");
    let checksum = Checksum::ListedIn(format!("{KINE_VERSION}/sha256sum-{arch}.txt"));
    ReleaseFile { name: "kine", site: Site::KINE, path, checksum, content: Content::Binary }
}

fn of_kubernetes(
    name: &'static str,
    version: &str,
    arch: &str,
    pinned: Option<Checksum>,
) -> ReleaseFile {
    let path = format!("{version}/bin/linux/{arch}/{name}");
    let checksum = pinned.unwrap_or_else(|| Checksum::ListedIn(format!("{path}.sha256")));
    ReleaseFile { name, site: Site::KUBERNETES, path, checksum, content: Content::Binary }
}

fn in_etcd_archive(name: &'static str, version: &str, arch: &str) -> ReleaseFile {
    let checksum = component_digest(Etcd, version, arch)
        .unwrap_or_else(|| Checksum::ListedIn(format!("{version}/SHA256SUMS")));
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
    fn each_file_up_to_the_default_release_has_a_digest_of_its_own() {
        let mut paths_by_digest = std::collections::BTreeMap::new();
        let default = RELEASES.iter().position(|release| *release == Release::DEFAULT).unwrap();
        for release in &RELEASES[..=default] {
            for component in [Etcd, Apiserver, ControllerManager] {
                for arch in ["amd64", "arm64"] {
                    let pin = pin(*release, component, arch);
                    let version = release.version(component);
                    assert!(pin.path.contains(arch) && pin.path.starts_with(version));
                    let Checksum::Pinned(sha256) = pin.checksum else { panic!("{pin:?}") };
                    assert_eq!(sha256.len(), 64);
                    assert!(sha256.bytes().all(|b| b.is_ascii_hexdigit()));
                    let first = paths_by_digest.entry(sha256).or_insert_with(|| pin.path.clone());
                    assert_eq!(*first, pin.path, "two files have the same digest");
                }
            }
        }
        assert_eq!(paths_by_digest.len(), 2 * DIGESTS.len());
    }

    #[test]
    fn a_file_without_a_pinned_digest_is_checked_against_the_release_s_checksum_file() {
        let checksum =
            |minor, component, arch| pin(Release::of(minor).unwrap(), component, arch).checksum;
        let listed_in = |path: &str| Checksum::ListedIn(path.to_owned());
        assert_eq!(
            checksum("1.38", Apiserver, "amd64"),
            listed_in("v1.38.0/bin/linux/amd64/kube-apiserver.sha256")
        );
        assert_eq!(checksum("1.37", Etcd, "s390x"), listed_in("v3.7.5/SHA256SUMS"));
    }

    #[test]
    fn the_node_image_is_built_for_the_default_release() {
        let script = include_str!("../../../../kind-config/node-image/build-node-image.sh");
        let minor = minor_version(Release::DEFAULT.kubernetes);
        assert!(script.contains(&format!("controlplane/{minor}/go.mod")));
    }

    #[test]
    fn finds_release_by_etcd_version() {
        let etcd = |kubernetes: &str, minor: &str| {
            Some(Release::of(kubernetes).unwrap().with_etcd(minor)?.etcd)
        };
        assert_eq!(etcd("1.37", "3.6"), Some("v3.6.18"));
        assert_eq!(etcd("1.34", "3.6"), Some("v3.6.18"));
        assert_eq!(etcd("1.36", "3.7"), Some("v3.7.5"));
        assert_eq!(etcd("1.38", "3.7"), Some("v3.7.5"));
        assert_eq!(etcd("1.36", "3.4"), None);
    }
}
