//! Runs `apiextensions-apiserver` in place of kube-apiserver, as a second API server of another cluster.
//!
//! That cluster authenticates and authorizes its clients, and provides its namespaces, policies and priority levels.

use std::net::IpAddr;
use std::path::PathBuf;

use super::Flags;
use super::flags::merged;
use super::plan::{Plan, text};
use crate::assets::Asset;

/// The Service in kube-system through which the cluster reaches the server.
pub const AGGREGATED_SERVICE: &str = "kab-aggregated";

/// Settings of an aggregated API server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AggregatedSpec {
    pub program: Asset,
    /// An administrator's kubeconfig of the cluster.
    pub cluster: PathBuf,
    /// The address at which the cluster reaches this machine.
    pub host: IpAddr,
}

impl AggregatedSpec {
    /// The names that its certificate needs.
    pub(super) fn hosts(&self) -> Vec<String> {
        vec![self.host.to_string(), format!("{AGGREGATED_SERVICE}.kube-system.svc")]
    }
}

impl Plan<'_> {
    pub(super) fn aggregated_apiserver(&self, spec: &AggregatedSpec) -> Flags {
        let server = &self.pki.apiserver;
        let etcd = &self.pki.etcd_client;
        let cluster = text(spec.cluster.clone());
        let flags = [
            ("etcd-servers", self.etcd_url()),
            ("etcd-cafile", text(etcd.ca_file())),
            ("etcd-certfile", text(etcd.cert_file())),
            ("etcd-keyfile", text(etcd.key_file())),
            // The prefix of kube-apiserver, which kab's direct access to etcd expects.
            ("etcd-prefix", "/registry".to_owned()),
            ("bind-address", spec.host.to_string()),
            ("secure-port", self.server_addresses()[0].port().to_string()),
            ("tls-cert-file", text(server.cert_file())),
            ("tls-private-key-file", text(server.key_file())),
            ("client-ca-file", text(server.ca_file())),
            ("kubeconfig", cluster.clone()),
            ("authentication-kubeconfig", cluster.clone()),
            ("authorization-kubeconfig", cluster),
        ];
        merged(flags, &Flags::new())
    }

    /// The flags with which kube-apiserver tells an aggregated server who the client is.
    pub(super) fn front_proxy(&self) -> Flags {
        let proxy = &self.pki.front_proxy;
        let flags = [
            ("requestheader-client-ca-file", text(proxy.ca_file())),
            ("requestheader-allowed-names", "front-proxy-client".to_owned()),
            ("requestheader-username-headers", "X-Remote-User".to_owned()),
            ("requestheader-group-headers", "X-Remote-Group".to_owned()),
            ("requestheader-extra-headers-prefix", "X-Remote-Extra-".to_owned()),
            ("proxy-client-cert-file", text(proxy.cert_file())),
            ("proxy-client-key-file", text(proxy.key_file())),
        ];
        merged(flags, &Flags::new())
    }
}
