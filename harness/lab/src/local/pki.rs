//! Creates the certificate and key files of a local control plane.
//!
//! Kubernetes and etcd have separate CAs, so that API server clients cannot access etcd.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::certificate::{self, Authority, Certificate};
use crate::secrets::write_with_mode;

/// An error from creating or writing credentials.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    #[error("cannot create a certificate for {name}: {source}")]
    Generate { name: String, source: certificate::Error },
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
}

/// TLS credentials: a certificate, its key and the CA to trust, in memory and as files.
#[derive(Debug, Clone)]
pub struct Identity {
    folder: PathBuf,
    ca_name: &'static str,
    name: &'static str,
    pub(super) pem: Certificate,
}

impl Identity {
    /// Returns the file with the CA certificate that verifies the peer.
    pub fn ca_file(&self) -> PathBuf {
        self.folder.join(format!("{}.crt", self.ca_name))
    }

    /// Returns that CA certificate, as PEM.
    pub fn authority(&self) -> &str {
        &self.pem.authority
    }

    pub fn cert_file(&self) -> PathBuf {
        self.folder.join(format!("{}.crt", self.name))
    }

    /// Returns the private key file, which only its owner can read.
    pub fn key_file(&self) -> PathBuf {
        self.folder.join(format!("{}.key", self.name))
    }
}

/// All credentials of a control plane.
#[derive(Debug)]
pub(super) struct Pki {
    pub etcd_server: Identity,
    pub etcd_client: Identity,
    pub apiserver: Identity,
    pub controller_manager: Identity,
    pub admin: Identity,
    /// With it, the API server forwards requests to an aggregated one.
    pub front_proxy: Identity,
    /// The private key that signs service account tokens.
    pub service_accounts: PathBuf,
    /// The public key that verifies them.
    pub service_accounts_public: PathBuf,
}

impl Pki {
    /// Generates the credentials and writes them to `folder`. `hosts` are further names of the API server.
    pub(super) fn generate(folder: &Path, hosts: &[String]) -> Result<Self, PkiError> {
        fs::create_dir_all(folder)
            .map_err(|source| PkiError::Write { path: folder.to_owned(), source })?;
        let etcd = Issuer::new(folder, "etcd-ca")?;
        let cluster = Issuer::new(folder, "ca")?;
        let service_accounts = folder.join("service-accounts.key");
        let service_accounts_public = folder.join("service-accounts.pub");
        let (private, public) =
            certificate::signing_keys().map_err(cannot_create("service accounts"))?;
        write_secret(&service_accounts, &private)?;
        write(&service_accounts_public, &public, 0o644)?;
        let loopback = ["localhost", "127.0.0.1"];
        let mut apiserver = vec![
            "localhost",
            "127.0.0.1",
            "kubernetes",
            "kubernetes.default",
            "kubernetes.default.svc",
            "kubernetes.default.svc.cluster.local",
        ];
        apiserver.extend(hosts.iter().map(String::as_str));
        let proxies = Issuer::new(folder, "front-proxy-ca")?;
        Ok(Self {
            // Members also use this as their client certificate for peers.
            etcd_server: etcd.issue("etcd", "etcd", None, &loopback)?,
            etcd_client: etcd.issue("etcd-client", "kab", None, &[])?,
            apiserver: cluster.issue("kube-apiserver", "kube-apiserver", None, &apiserver)?,
            controller_manager: cluster.issue(
                "kube-controller-manager",
                "system:kube-controller-manager",
                None,
                &loopback,
            )?,
            admin: cluster.issue("admin", "kab-admin", Some("system:masters"), &[])?,
            front_proxy: proxies.issue("front-proxy-client", "front-proxy-client", None, &[])?,
            service_accounts,
            service_accounts_public,
        })
    }
}

/// A CA that writes the credentials it issues to `folder`.
struct Issuer<'a> {
    folder: &'a Path,
    name: &'static str,
    authority: Authority,
}

impl<'a> Issuer<'a> {
    fn new(folder: &'a Path, name: &'static str) -> Result<Self, PkiError> {
        Ok(Self {
            folder,
            name,
            authority: Authority::new(name, None).map_err(cannot_create(name))?,
        })
    }

    /// Writes `NAME.crt`, `NAME.key` and the CA's certificate. See [`Authority::issue`].
    fn issue(
        &self,
        name: &'static str,
        user: &str,
        group: Option<&str>,
        hosts: &[&str],
    ) -> Result<Identity, PkiError> {
        let pem = self.authority.issue(user, group, hosts).map_err(cannot_create(name))?;
        let identity = Identity { folder: self.folder.to_owned(), ca_name: self.name, name, pem };
        write(&identity.ca_file(), &identity.pem.authority, 0o644)?;
        write(&identity.cert_file(), &identity.pem.certificate, 0o644)?;
        write_secret(&identity.key_file(), &identity.pem.key)?;
        Ok(identity)
    }
}

fn cannot_create(name: &str) -> impl FnOnce(certificate::Error) -> PkiError {
    let name = name.to_owned();
    move |source| PkiError::Generate { name, source }
}

/// Writes a file that only its owner may read.
pub(super) fn write_secret(path: &Path, text: &str) -> Result<(), PkiError> {
    write(path, text, 0o600)
}

fn write(path: &Path, text: &str, mode: u32) -> Result<(), PkiError> {
    write_with_mode(path, text, mode)
        .map_err(|source| PkiError::Write { path: path.to_owned(), source })
}
