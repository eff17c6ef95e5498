//! The settings of a local control plane, and the validation of user-supplied flags.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::{AggregatedSpec, LabError};
use crate::apiserver::{self, Features};
use crate::assets::{Asset, Component};
use crate::disk::DiskSpec;

/// Flags without the leading dashes, and their values.
pub type Flags = BTreeMap<String, String>;

/// Settings for a local control plane.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LocalSpec {
    pub etcd: EtcdSpec,
    /// Runs kine instead of etcd.
    pub kine: Option<KineSpec>,
    pub apiserver: ComponentSpec,
    pub features: Features,
    /// The number of API servers in addition to the first.
    pub more_apiservers: u32,
    /// Puts a load balancer in front of the API servers. The kubeconfigs then have its address.
    pub load_balancer: bool,
    /// Lets the API servers forward requests to an aggregated one.
    pub front_proxy: bool,
    /// Makes this the control plane of an aggregated API server.
    pub aggregated: Option<AggregatedSpec>,
    /// `None` runs no controller manager.
    pub controller_manager: Option<ComponentSpec>,
    /// The log folder. Defaults to `logs` in the lab's folder.
    pub logs: Option<PathBuf>,
    /// `GOGC` of all processes. With `None`, which measurements need, they inherit kab's environment.
    pub gc_percent: Option<u32>,
}

/// Settings for kine, which serves etcd's API on top of another database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KineSpec {
    pub program: Asset,
    /// The name and version of the database, for the run record.
    pub database: String,
    /// The database URL with credentials. `None` selects SQLite in the lab's folder.
    pub endpoint: Option<String>,
}

/// Settings for etcd.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EtcdSpec {
    /// Either 1 or 3.
    pub members: u32,
    /// The database size at which etcd rejects writes.
    pub quota_bytes: u64,
    pub fsync: bool,
    /// Gives each member an in-memory disk, instead of using the host's disk.
    pub disk: Option<DiskSpec>,
    /// Extra flags, which override kab's defaults.
    pub flags: Flags,
}

impl Default for EtcdSpec {
    /// etcd's own defaults: 2 GiB, fsync on.
    fn default() -> Self {
        Self { members: 1, quota_bytes: 2 << 30, fsync: true, disk: None, flags: Flags::new() }
    }
}

/// Settings for the API server or the controller manager.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ComponentSpec {
    /// Extra flags, which override kab's defaults.
    pub flags: Flags,
}

/// Flags that users cannot set. kab chooses addresses and folders. Quota and fsync must go through
/// [`EtcdSpec`], so that the run record is accurate.
const RESERVED_FLAGS: [(Component, &[&str]); 3] = [
    (
        Component::Etcd,
        &[
            "advertise-client-urls",
            "data-dir",
            "initial-advertise-peer-urls",
            "initial-cluster",
            "listen-client-urls",
            "listen-peer-urls",
            "quota-backend-bytes",
            "unsafe-no-fsync",
        ],
    ),
    (Component::Apiserver, &["bind-address", "etcd-servers", "secure-port"]),
    (Component::ControllerManager, &["bind-address", "kubeconfig", "secure-port"]),
];

/// The number of ports that a control plane without replicas needs.
pub(super) const PORTS: usize = 4;

/// Returns the name of a replica: `etcd`, `etcd-1`, `etcd-2`.
pub(crate) fn numbered(name: &str, index: usize) -> String {
    if index == 0 { name.to_owned() } else { format!("{name}-{index}") }
}

impl LocalSpec {
    /// Returns the settings for a control plane that nothing measures. It does not fsync, and uses more memory
    /// to save CPU time.
    pub fn unmeasured() -> Self {
        let etcd = EtcdSpec { fsync: false, ..EtcdSpec::default() };
        Self { etcd, gc_percent: Some(400), ..Self::default() }
    }

    /// Returns true if members connect through relays, which allow network faults.
    pub(super) const fn has_links(&self) -> bool {
        self.etcd.members > 1 || self.more_apiservers > 0
    }

    /// Returns the names of the etcd members.
    pub(super) fn etcd_names(&self) -> impl Iterator<Item = String> {
        let members = usize::try_from(self.etcd.members).unwrap_or(1).max(1);
        (0..members).map(|index| numbered("etcd", index))
    }

    /// Parses a value such as `etcd,etcd-2` of the `etcd-servers` flag into member indexes. Returns
    /// `None` if the flag is unset or contains anything else.
    pub(super) fn chosen_etcds(&self) -> Option<Vec<usize>> {
        let names = self.apiserver.flags.get("etcd-servers")?.split(',');
        names.map(|name| self.etcd_names().position(|member| member == name)).collect()
    }

    /// Returns the number of ports needed.
    pub(super) fn ports(&self) -> usize {
        let more = 2 * self.etcd.members.saturating_sub(1) + self.more_apiservers;
        PORTS + usize::try_from(more).unwrap_or_default()
    }

    /// Rejects flags that kab must set itself.
    pub fn check(&self) -> Result<(), LabError> {
        let none = Flags::new();
        for (component, own) in RESERVED_FLAGS {
            let flags = match component {
                Component::Etcd => &self.etcd.flags,
                Component::Apiserver => &self.apiserver.flags,
                Component::ControllerManager => {
                    self.controller_manager.as_ref().map_or(&none, |manager| &manager.flags)
                }
            };
            let own_flags: &[&str] =
                if component == Component::Apiserver { &apiserver::FLAGS } else { &[] };
            let is_own = |flag: &str| own.contains(&flag) || own_flags.contains(&flag);
            let names_members =
                |flag: &str| flag == "etcd-servers" && self.chosen_etcds().is_some();
            if let Some(flag) = flags.keys().find(|flag| is_own(flag) && !names_members(flag)) {
                return Err(LabError::ReservedFlag { component, flag: flag.clone() });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn etcd_servers_may_name_members_and_nothing_else() {
        let mut spec = LocalSpec::default();
        spec.etcd.members = 3;
        spec.apiserver.flags.insert("etcd-servers".into(), "etcd,etcd-2".into());
        assert_eq!(spec.chosen_etcds(), Some(vec![0, 2]));
        assert!(spec.check().is_ok());
        spec.etcd.members = 1;
        assert!(spec.check().is_err());
    }

    #[test]
    fn rejects_only_reserved_flags() {
        let mut spec = LocalSpec::default();
        spec.etcd.flags.insert("snapshot-count".into(), "1000".into());
        spec.controller_manager = Some(ComponentSpec::default());
        assert!(spec.check().is_ok());
        spec.apiserver.flags.insert("secure-port".into(), "6443".into());
        let error = spec.check().unwrap_err().to_string();
        assert!(error.contains("--secure-port") && error.contains("kube-apiserver"), "{error}");
    }
}
