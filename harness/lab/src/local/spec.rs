//! What a local control plane is to be like.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use super::plan::{PORTS, numbered};
use super::{LabError, encryption_and_audit};
use crate::assets::{Asset, Component};

/// Flags without the leading dashes, and their values.
pub type Flags = BTreeMap<String, String>;

/// What a local control plane is to be like.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LocalSpec {
    /// The store.
    pub etcd: EtcdSpec,
    /// What is in etcd's place, if anything is.
    pub kine: Option<KineSpec>,
    /// The API server.
    pub apiserver: ComponentSpec,
    /// How many CPU cores each apiserver can use; none for all.
    pub apiserver_cpus: Option<u32>,
    /// How many apiservers there are beside the first.
    pub more_apiservers: u32,
    /// The controller manager; none for a control plane without.
    pub controller_manager: Option<ComponentSpec>,
    /// Where the apiserver is to send spans of all its requests (OTLP over
    /// gRPC, without TLS); none for no tracing.
    pub tracing: Option<SocketAddr>,
    /// Whether the apiserver encrypts everything before etcd has it.
    pub encryption: bool,
    /// At which level the apiserver writes every request into its audit log, in the
    /// words of an audit policy: `Metadata`; none for no log.
    pub audit: Option<String>,
    /// Of changes by service accounts, the audit log has the responses, too, unless they are in this group.
    pub audit_changes_except: Option<String>,
    /// Folder for the components' logs; by default `logs` in the lab's own.
    pub logs: Option<PathBuf>,
}

/// kine, which offers etcd's API over another database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KineSpec {
    /// The program.
    pub program: Asset,
    /// What the database is called, with its version.
    pub database: String,
    /// Its address with name and password; none for SQLite in the lab's folder.
    pub endpoint: Option<String>,
}

/// What etcd is to be like.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EtcdSpec {
    /// How many members it has: 1 or 3.
    pub members: u32,
    /// Size at which it refuses writes, in bytes.
    pub quota_bytes: u64,
    /// Whether it waits for the disk before it acknowledges.
    pub fsync: bool,
    /// The size of a disk of its own for each member, in memory, in bytes; none if the data
    /// are on this machine's.
    pub disk_bytes: Option<u64>,
    /// Flags that add to the lab's, or replace them.
    pub flags: Flags,
}

impl Default for EtcdSpec {
    /// etcd's own defaults: 2 GiB, fsync on.
    fn default() -> Self {
        Self {
            members: 1,
            quota_bytes: 2 << 30,
            fsync: true,
            disk_bytes: None,
            flags: Flags::new(),
        }
    }
}

/// What another component is to be like.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ComponentSpec {
    /// Flags that add to the lab's, or replace them.
    pub flags: Flags,
}

/// Flags that are the lab's own: it chooses addresses and folders, and two of
/// etcd's settings have fields, so that the record of conditions is true.
const OWN: [(Component, &[&str]); 3] = [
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
    (Component::Apiserver, &["bind-address", "etcd-servers", "secure-port", "tracing-config-file"]),
    (Component::ControllerManager, &["bind-address", "kubeconfig", "secure-port"]),
];

impl LocalSpec {
    /// Whether members reach each other by links that can be cut.
    pub(super) const fn has_links(&self) -> bool {
        self.etcd.members > 1 || self.more_apiservers > 0
    }

    /// What each member of etcd is called.
    pub(super) fn etcds(&self) -> impl Iterator<Item = String> {
        let members = usize::try_from(self.etcd.members).unwrap_or(1).max(1);
        (0..members).map(|index| numbered("etcd", index))
    }

    /// The numbers of the members that the API server's flag `etcd-servers` names, such as
    /// `etcd,etcd-2`; none without the flag, or if it contains anything else.
    pub(super) fn chosen_etcds(&self) -> Option<Vec<usize>> {
        let names = self.apiserver.flags.get("etcd-servers")?.split(',');
        names.map(|name| self.etcds().position(|member| member == name)).collect()
    }

    /// How many ports it takes.
    pub(super) fn ports(&self) -> usize {
        let more = 2 * self.etcd.members.saturating_sub(1) + self.more_apiservers;
        PORTS + usize::try_from(more).unwrap_or_default()
    }

    /// Refuses flags that are the lab's own.
    ///
    /// # Errors
    /// If there is one.
    pub fn check(&self) -> Result<(), LabError> {
        let none = Flags::new();
        for (component, own) in OWN {
            let flags = match component {
                Component::Etcd => &self.etcd.flags,
                Component::Apiserver => &self.apiserver.flags,
                Component::ControllerManager => {
                    self.controller_manager.as_ref().map_or(&none, |manager| &manager.flags)
                }
            };
            let own_flags: &[&str] =
                if component == Component::Apiserver { &encryption_and_audit::OWN } else { &[] };
            let is_own = |flag: &str| own.contains(&flag) || own_flags.contains(&flag);
            let names_members =
                |flag: &str| flag == "etcd-servers" && self.chosen_etcds().is_some();
            if let Some(flag) = flags.keys().find(|flag| is_own(flag) && !names_members(flag)) {
                return Err(LabError::OwnFlag { component, flag: flag.clone() });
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
    fn the_labs_own_flags_are_refused_and_others_are_not() {
        let mut spec = LocalSpec::default();
        spec.etcd.flags.insert("snapshot-count".into(), "1000".into());
        spec.controller_manager = Some(ComponentSpec::default());
        assert!(spec.check().is_ok());
        spec.apiserver.flags.insert("secure-port".into(), "6443".into());
        let error = spec.check().unwrap_err().to_string();
        assert!(error.contains("--secure-port") && error.contains("kube-apiserver"), "{error}");
    }
}
