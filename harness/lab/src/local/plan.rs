//! Turns a [`LocalSpec`] into the ports, paths and command line of each control plane process.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use kab_evidence::process::{AGGREGATED_APISERVER, AGGREGATED_ETCD};

use super::flags::{command_line, merged};
use super::pki::Pki;
use super::spec::{PORTS, numbered};
use super::{Flags, KineSpec, LabError, LocalSpec};
use crate::apiserver;
use crate::assets::{Asset, Assets, Component};
use crate::disk;
use crate::process::ChildSpec;
use crate::process::inherited::PROXY_VARIABLES;

/// The API server calls a webhook at the address of its Service. Outside loopback, that could be another machine's.
const SERVICE_RANGE: &str = "127.77.0.0/24";

/// The address of the `kubernetes` Service.
pub(super) const SERVICE_IP: &str = "127.77.0.1";

/// The folder of [`apiserver::Features`], as the API server sees it. The real path can be too long
/// for the address of a socket.
pub(super) const SEEN_FOLDER: &str = "/proc/self/cwd/apiserver";

/// The inputs for one attempt to start a control plane.
#[derive(Debug)]
pub(super) struct Plan<'a> {
    pub spec: &'a LocalSpec,
    /// The binaries to run.
    pub assets: &'a Assets,
    /// The folder for data and configuration files.
    pub dir: &'a Path,
    pub logs: PathBuf,
    /// The certificates and keys.
    pub pki: &'a Pki,
    /// In order: etcd client, etcd peer, API server, controller manager; then two per extra etcd
    /// member; then one per extra API server.
    pub ports: Vec<u16>,
    /// The client and peer relay ports of each etcd member. Empty without relays.
    pub relay_ports: Vec<(u16, u16)>,
}

/// A process to start.
#[derive(Debug)]
pub(super) struct PlannedProcess<'a> {
    /// The component name, with a number for replicas.
    pub name: String,
    /// Its binary.
    pub asset: &'a Asset,
    pub args: Vec<String>,
}

impl Plan<'_> {
    /// Returns the client URL of the first etcd member.
    pub(super) fn etcd_url(&self) -> String {
        format!("https://127.0.0.1:{}", self.ports[0])
    }

    /// Returns the direct client URL of each etcd member, bypassing the relays.
    pub(super) fn etcd_urls(&self) -> Vec<String> {
        let ports = (0..self.members()).map(|index| self.etcd_ports(index).0);
        ports.map(|port| format!("https://127.0.0.1:{port}")).collect()
    }

    /// Returns the URL of the first API server.
    pub(super) fn server(&self) -> String {
        self.servers()[0].clone()
    }

    /// Returns the URL of each API server.
    pub(super) fn servers(&self) -> Vec<String> {
        self.server_addresses().iter().map(|address| format!("https://{address}")).collect()
    }

    pub(super) fn server_addresses(&self) -> Vec<SocketAddr> {
        let host =
            self.spec.aggregated.as_ref().map_or(Ipv4Addr::LOCALHOST.into(), |spec| spec.host);
        let more = self.ports.iter().skip(PORTS + 2 * (self.members() - 1));
        std::iter::once(&self.ports[2])
            .chain(more)
            .map(|port| SocketAddr::new(host, *port))
            .collect()
    }

    fn members(&self) -> usize {
        usize::try_from(self.spec.etcd.members).unwrap_or(1).max(1)
    }

    /// Returns the client and peer port of an etcd member.
    pub(super) fn etcd_ports(&self, index: usize) -> (u16, u16) {
        let first = if index == 0 { 0 } else { PORTS + 2 * (index - 1) };
        (self.ports[first], self.ports[first + 1])
    }

    /// Returns the ports that other members connect to: those of the relays, if there are any.
    fn advertised_ports(&self, index: usize) -> (u16, u16) {
        self.relay_ports.get(index).copied().unwrap_or_else(|| self.etcd_ports(index))
    }

    pub(super) fn controller_manager_url(&self) -> String {
        format!("https://127.0.0.1:{}", self.ports[3])
    }

    /// Returns the data folder of the etcd member `name`.
    pub(super) fn etcd_data(&self, name: &str) -> PathBuf {
        match (&self.spec.kine, self.spec.etcd.disk) {
            // kine's default folder for SQLite.
            (Some(_), _) => self.dir.join("db"),
            (None, Some(_)) => disk::mount_point(self.dir, name).join("data"),
            (None, None) => self.dir.join(name),
        }
    }

    pub(super) fn kubeconfig(&self) -> PathBuf {
        self.dir.join("kubeconfig")
    }

    pub(super) fn controller_manager_kubeconfig(&self) -> PathBuf {
        self.dir.join("kube-controller-manager.kubeconfig")
    }

    /// Returns all processes in start order.
    pub(super) fn processes(&self) -> Result<Vec<PlannedProcess<'_>>, LabError> {
        if let Some(spec) = &self.spec.aggregated {
            let both = [
                (AGGREGATED_ETCD, &self.assets.etcd, self.etcd(0)),
                (AGGREGATED_APISERVER, &spec.program, self.aggregated_apiserver(spec)),
            ];
            return Ok(Vec::from(both.map(|(name, asset, flags)| PlannedProcess {
                name: name.to_owned(),
                args: command_line(&asset.leading_args, &flags),
                asset,
            })));
        }
        let mut all = Vec::new();
        match &self.spec.kine {
            Some(kine) => all.push((0, &kine.program, self.kine())),
            None => all.extend((0..self.members()).map(|n| (n, &self.assets.etcd, self.etcd(n)))),
        }
        for (index, server) in self.servers().iter().enumerate() {
            all.push((index, &self.assets.apiserver, self.apiserver(server, index)));
        }
        if let Some(manager) = &self.spec.controller_manager {
            let asset = self.assets.controller_manager.as_ref();
            let asset = asset.ok_or(LabError::NoControllerManager)?;
            all.push((0, asset, self.controller_manager(&manager.flags)));
        }
        let mut processes = Vec::new();
        for (index, asset, flags) in all {
            let name = numbered(&asset.name, index);
            processes.push(PlannedProcess {
                name,
                args: command_line(&asset.leading_args, &flags),
                asset,
            });
        }
        Ok(processes)
    }

    /// Returns the spec to spawn. Exits are reported to the supervisor only once the lab is ready.
    pub(super) fn child(&self, process: &PlannedProcess<'_>) -> ChildSpec {
        let PlannedProcess { name, asset, args } = process;
        let log = self.logs.join(format!("{name}.log"));
        let mut child =
            ChildSpec::new(name, &asset.program, log).args(args).dir(self.dir).unannounced();
        for name in PROXY_VARIABLES {
            child = child.env_remove(name);
        }
        if let Some(percent) = self.spec.gc_percent {
            child = child.env("GOGC", percent.to_string());
        }
        if let Some(KineSpec { program, endpoint: Some(endpoint), .. }) = &self.spec.kine
            && asset.name == program.name
        {
            // A flag would expose the password in process listings.
            return child.env("KINE_ENDPOINT", endpoint);
        }
        if ![Component::Apiserver.name(), AGGREGATED_APISERVER].contains(&asset.name.as_str()) {
            return child;
        }
        let environment = self.spec.features.environment().into_iter();
        environment.fold(child, |child, (name, value)| child.env(name, value))
    }

    /// Returns true for kube-controller-manager.
    pub(super) fn is_manager(asset: &Asset) -> bool {
        asset.name == Component::ControllerManager.name()
    }

    fn etcd(&self, index: usize) -> Flags {
        let at = |port: u16| format!("https://127.0.0.1:{port}");
        let name = |index: usize| format!("etcd-{index}");
        let ((client, peer), (_, advertised_peer)) =
            (self.etcd_ports(index), self.advertised_ports(index));
        let (server, url) = (&self.pki.etcd_server, at(client));
        let members =
            (0..self.members()).map(|i| format!("{}={}", name(i), at(self.advertised_ports(i).1)));
        let (ca, cert, key) =
            (text(server.ca_file()), text(server.cert_file()), text(server.key_file()));
        let mut flags = merged(
            [
                ("name", name(index)),
                ("data-dir", text(self.etcd_data(&numbered("etcd", index)))),
                ("listen-client-urls", url.clone()),
                ("advertise-client-urls", url),
                ("listen-peer-urls", at(peer)),
                ("initial-advertise-peer-urls", at(advertised_peer)),
                ("initial-cluster", members.collect::<Vec<_>>().join(",")),
                ("cert-file", cert.clone()),
                ("key-file", key.clone()),
                ("trusted-ca-file", ca.clone()),
                ("client-cert-auth", "true".into()),
                ("peer-cert-file", cert),
                ("peer-key-file", key),
                ("peer-trusted-ca-file", ca),
                ("peer-client-cert-auth", "true".into()),
                ("quota-backend-bytes", self.spec.etcd.quota_bytes.to_string()),
            ],
            &self.spec.etcd.flags,
        );
        if !self.spec.etcd.fsync {
            flags.insert("unsafe-no-fsync".into(), "true".into());
        }
        flags
    }

    /// kine uses etcd's ports and certificate.
    fn kine(&self) -> Flags {
        let (listen, metrics) = self.etcd_ports(0);
        let server = &self.pki.etcd_server;
        let flags = [
            ("listen-address", format!("127.0.0.1:{listen}")),
            ("metrics-bind-address", format!("127.0.0.1:{metrics}")),
            ("server-cert-file", text(server.cert_file())),
            ("server-key-file", text(server.key_file())),
            ("trusted-ca-file", text(server.ca_file())),
        ];
        merged(flags, &Flags::new())
    }

    fn apiserver(&self, at: &str, index: usize) -> Flags {
        let port = at.rsplit(':').next().unwrap_or_default();
        let members = self.spec.chosen_etcds().unwrap_or_else(|| (0..self.members()).collect());
        let etcd_urls = members
            .into_iter()
            .map(|i| format!("https://127.0.0.1:{}", self.advertised_ports(i).0));
        let (server, etcd) = (&self.pki.apiserver, &self.pki.etcd_client);
        let mut flags = merged(
            [
                ("etcd-cafile", text(etcd.ca_file())),
                ("etcd-certfile", text(etcd.cert_file())),
                ("etcd-keyfile", text(etcd.key_file())),
                ("bind-address", "127.0.0.1".into()),
                ("secure-port", port.to_owned()),
                ("tls-cert-file", text(server.cert_file())),
                ("tls-private-key-file", text(server.key_file())),
                ("client-ca-file", text(server.ca_file())),
                ("cert-dir", text(self.dir.join("apiserver-certs"))),
                ("authorization-mode", "RBAC".into()),
                ("service-account-issuer", "https://kubernetes.default.svc".into()),
                ("service-account-key-file", text(self.pki.service_accounts_public.clone())),
                ("service-account-signing-key-file", text(self.pki.service_accounts.clone())),
                ("service-cluster-ip-range", SERVICE_RANGE.into()),
                // Service endpoints cannot be loopback addresses, and an offline machine has no
                // other. So the `kubernetes` Service gets no endpoints.
                ("advertise-address", "127.0.0.1".into()),
                ("endpoint-reconciler-type", "none".into()),
            ],
            &self.spec.apiserver.flags,
        );
        flags.insert("etcd-servers".into(), etcd_urls.collect::<Vec<_>>().join(","));
        if self.spec.front_proxy {
            flags.extend(self.front_proxy());
        }
        // Each API server needs its own file, or they would overwrite each other's entries.
        let audit_log = self.logs.join(format!("{}.log", numbered(apiserver::AUDIT, index)));
        flags.extend(self.spec.features.flags(&apiserver::folder(self.dir), &audit_log));
        flags
    }

    fn controller_manager(&self, user_flags: &Flags) -> Flags {
        let identity = &self.pki.controller_manager;
        let kubeconfig = text(self.controller_manager_kubeconfig());
        merged(
            [
                ("kubeconfig", kubeconfig.clone()),
                ("authentication-kubeconfig", kubeconfig.clone()),
                ("authorization-kubeconfig", kubeconfig),
                ("bind-address", "127.0.0.1".into()),
                ("secure-port", self.ports[3].to_string()),
                ("tls-cert-file", text(identity.cert_file())),
                ("tls-private-key-file", text(identity.key_file())),
                ("client-ca-file", text(identity.ca_file())),
                ("root-ca-file", text(identity.ca_file())),
                ("service-account-private-key-file", text(self.pki.service_accounts.clone())),
                ("controllers", kab_evidence::controllers::DEFAULT.into()),
                // Only the controllers' service accounts have the necessary permissions.
                ("use-service-account-credentials", "true".into()),
                ("leader-elect", "false".into()),
            ],
            user_flags,
        )
    }
}

pub(super) fn text(path: PathBuf) -> String {
    path.to_string_lossy().into_owned()
}
