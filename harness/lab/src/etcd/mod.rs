//! Direct access to the etcd of a `local` or `kind` cluster, which bypasses the API server.

mod grpc;
mod keys;
mod maintenance;
mod members;
mod restore;

pub use maintenance::EtcdStatus;
pub use members::Leadership;
pub(crate) use restore::Restore;

use crate::certificate::Certificate;
use crate::local::{Client, ClientError};

/// The addresses of an etcd cluster, and credentials for it.
#[derive(Debug, Clone)]
pub struct Etcd {
    /// The client URL of each member. There is at least one.
    urls: Vec<String>,
    credentials: Certificate,
}

impl Etcd {
    pub(crate) const fn new(urls: Vec<String>, credentials: Certificate) -> Self {
        Self { urls, credentials }
    }

    /// Returns the client URL of the first member.
    pub fn url(&self) -> &str {
        &self.urls[0]
    }

    /// Returns a client for the first member.
    pub fn client(&self) -> Result<Client, ClientError> {
        self.client_of(self.url())
    }

    /// Returns a client with etcd's credentials for any `url`.
    pub fn client_of(&self, url: &str) -> Result<Client, ClientError> {
        Client::with_credentials(url, &self.credentials)
    }

    /// Returns the client URL of each member.
    pub fn urls(&self) -> &[String] {
        &self.urls
    }
}
