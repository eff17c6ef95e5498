//! The minimum version of each third-party binary, as found by testing.
//!
//! Checking it up front gives a clear error instead of an obscure failure at startup.

use super::Component;
use super::probe::Unusable;

/// The oldest version of a program that works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct MinVersion {
    /// Major, minor and patch.
    version: [u32; 3],
    /// Why older versions do not work, for the error message.
    limitation: &'static str,
}

/// 2.9.10 exits with `unknown field "sync_interval"`.
pub(super) const NATS: MinVersion = MinVersion {
    version: [2, 10, 0],
    limitation: "older versions do not have the setting `sync_interval`",
};

/// Supports the settings that kab uses.
pub(super) const KINE: MinVersion =
    MinVersion { version: [0, 15, 0], limitation: "older versions were not tested" };

/// Supports the schema of the conventional system.
pub(super) const POSTGRES: MinVersion =
    MinVersion { version: [15, 0, 0], limitation: "older versions were not tested" };

/// The pinned node images have containerd 2.3, whose configuration has version 4.
pub(super) const KIND: MinVersion = MinVersion {
    version: [0, 32, 0],
    limitation: "older versions cannot load images into nodes with containerd 2.3",
};

pub(super) const GO: MinVersion = MinVersion {
    version: [1, 21, 0],
    limitation: "older versions do not download the version that the sources need",
};

/// An optional control plane feature that raises the minimum version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Feature {
    /// etcd runs without fsync.
    NoFsync,
    /// The API server traces requests.
    Tracing,
    /// The API server has the APIs that the hardened systems use.
    Hardening,
}

impl Feature {
    const fn minimum(self) -> (Component, MinVersion) {
        let (component, version, limitation) = match self {
            Self::NoFsync => (
                Component::Etcd,
                [3, 5, 0],
                "older versions do not have the flag `--unsafe-no-fsync`, which `fsync: false` needs",
            ),
            Self::Tracing => (
                Component::Apiserver,
                [1, 34, 0],
                "older versions cannot read the tracing configuration `apiserver.config.k8s.io/v1`",
            ),
            Self::Hardening => (
                Component::Apiserver,
                [1, 30, 0],
                "older versions do not have `selectableFields` and `ValidatingAdmissionPolicy` v1, \
                 which the hardened systems use",
            ),
        };
        (component, MinVersion { version, limitation })
    }
}

impl Component {
    /// The oldest version with which the control plane starts.
    const fn minimum(self) -> MinVersion {
        match self {
            Self::Etcd => {
                MinVersion { version: [3, 4, 0], limitation: "older versions were not tested" }
            }
            Self::Apiserver => MinVersion {
                version: [1, 28, 0],
                limitation: "kube-controller-manager 1.28, the oldest that works, does not support older \
                        versions",
            },
            Self::ControllerManager => MinVersion {
                version: [1, 28, 0],
                limitation: "older versions have other names for the controllers that kab selects",
            },
        }
    }

    /// Rejects an etcd without reliable progress requests.
    pub(super) fn check_for_measurements(self, version: &str) -> Result<(), Unusable> {
        let minimum = match (self, numbers(version)) {
            (Self::Etcd, [3, 4, _]) => [3, 4, 31],
            (Self::Etcd, _) => [3, 5, 13],
            _ => return Ok(()),
        };
        let limitation =
            "with older versions, the API server serves no consistent LIST from its cache";
        MinVersion { version: minimum, limitation }.check(version)
    }

    /// Rejects a version that is too old to start, or to support `features`.
    pub(super) fn check(self, version: &str, features: &[Feature]) -> Result<(), Unusable> {
        let of_features = features.iter().map(|feature| feature.minimum());
        let ours = of_features.filter(|(component, _)| *component == self);
        let mut all = ours.map(|(_, minimum)| minimum).chain([self.minimum()]);
        all.try_for_each(|minimum| minimum.check(version))
    }
}

impl MinVersion {
    /// Rejects older versions. Understands `v2.9.10`, `15.18` and `go1.19.8`.
    pub(super) fn check(&self, version: &str) -> Result<(), Unusable> {
        if numbers(version) >= self.version {
            return Ok(());
        }
        let [major, minor, patch] = self.version;
        let minimum = format!("{major}.{minor}.{patch}");
        let minimum = minimum.trim_end_matches(".0").to_owned();
        Err(Unusable::TooOld { version: version.to_owned(), minimum, limitation: self.limitation })
    }
}

/// The first three numbers of a version.
fn numbers(version: &str) -> [u32; 3] {
    let mut parts = version.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty());
    [(); 3].map(|()| parts.next().and_then(|part| part.parse().ok()).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_required_features_raise_minimum() {
        let (etcd, apiserver) = (Component::Etcd, Component::Apiserver);
        assert!(etcd.check("v3.4.23", &[Feature::Hardening, Feature::Tracing]).is_ok());
        assert!(etcd.check("v3.5.0", &[Feature::NoFsync]).is_ok());
        assert!(apiserver.check("v1.28.0", &[Feature::NoFsync]).is_ok());
        assert!(apiserver.check("v1.30.0", &[Feature::Hardening]).is_ok());
        for (component, version, feature, reason) in [
            (
                etcd,
                "v3.4.23",
                Feature::NoFsync,
                "3.5 or later: older versions do not have the flag",
            ),
            (apiserver, "v1.29.6", Feature::Hardening, "1.30 or later: older versions do not have"),
            (apiserver, "v1.33.13", Feature::Tracing, "1.34 or later: older versions cannot read"),
            (etcd, "v3.3.25", Feature::Tracing, "3.4 or later"),
        ] {
            let output = component.check(version, &[feature]).unwrap_err().to_string();
            assert!(output.contains(reason), "{output}");
        }
    }

    #[test]
    fn versions_are_compared_by_their_numbers() {
        for (version, is_new_enough) in [
            ("v2.9.10", false),
            ("v2.10.0", true),
            ("v2.10.0-beta.1", true),
            ("v2.15.2", true),
            ("v3.0", true),
            ("unknown", false),
        ] {
            assert_eq!(NATS.check(version).is_ok(), is_new_enough, "{version}");
        }
        assert!(KIND.check("0.31.0").is_err() && KIND.check("0.32.0").is_ok());
        assert!(POSTGRES.check("15.18").is_ok() && POSTGRES.check("18beta1").is_ok());
        assert!(GO.check("go1.19.8").is_err() && GO.check("go1.26").is_ok());
        let output = NATS.check("v2.9.10").unwrap_err().to_string();
        assert!(
            output.starts_with("version v2.9.10 is too old, kab needs 2.10 or later: "),
            "{output}"
        );
    }
}
