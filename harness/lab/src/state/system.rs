//! Records the system that `kab up --system` keeps in a lab, for other kab processes.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::{fmt, fs, io};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{LabDir, LabEntry, StateError, failed};

const SYSTEM_FILE: &str = "system.json";

#[derive(Debug, Serialize, Deserialize)]
pub struct SystemRecord {
    /// The options of `kab up` that selected the system and its cluster.
    pub options: Vec<String>,
    /// `None` during the start.
    pub access: Option<SystemAccess>,
}

/// How a user reaches a system.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SystemAccess {
    pub gateway: SocketAddr,
    /// `None` if the system has no cluster.
    pub kubeconfig: Option<PathBuf>,
    /// The only context of that kubeconfig.
    pub context: String,
    pub logs: PathBuf,
    /// The subscriber's log.
    pub notifications: PathBuf,
    pub expiry: Option<Expiry>,
}

/// The first certificate that expires, because nothing renews it.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub enum Expiry {
    Webhook(Timestamp),
    Kind(Timestamp),
}

impl Expiry {
    /// Returns the time until which the certificate is certainly valid.
    pub const fn time(self) -> Timestamp {
        let (Self::Webhook(time) | Self::Kind(time)) = self;
        time
    }
}

impl fmt::Display for Expiry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let date = self.time().strftime("%F");
        match self {
            Self::Webhook(_) => write!(
                f,
                "The original design never renews its webhook's certificate, so use this system only until {date}."
            ),
            Self::Kind(_) => write!(
                f,
                "kind never renews the cluster's certificates, so use this system only until {date}."
            ),
        }
    }
}

impl LabDir {
    pub fn record_system(&self, record: &SystemRecord) -> Result<(), StateError> {
        let path = self.path.join(SYSTEM_FILE);
        let text = serde_json::to_vec_pretty(record)
            .map_err(|error| failed("writing", &path)(error.into()))?;
        kab_evidence::folder::replace(&path, &text)
            .map_err(|error| failed("writing", &path)(io::Error::other(error)))
    }
}

impl LabEntry {
    pub fn system(&self) -> Option<SystemRecord> {
        serde_json::from_slice(&fs::read(self.path.join(SYSTEM_FILE)).ok()?).ok()
    }
}
