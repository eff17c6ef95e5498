//! The format of `cluster.datastore`: etcd, or another database through kine.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The database in which the API server stores its objects.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Datastore {
    /// etcd.
    #[default]
    Etcd,
    /// SQLite, through kine, as in k3s with one server.
    Sqlite,
    /// PostgreSQL, through kine.
    Postgres,
    /// NATS JetStream, through kine.
    Nats,
}

impl Datastore {
    pub const ALL: [Self; 4] = [Self::Etcd, Self::Sqlite, Self::Postgres, Self::Nats];

    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Sqlite => "sqlite",
            Self::Postgres => "postgres",
            Self::Nats => "nats",
        }
    }

    pub const fn is_etcd(&self) -> bool {
        matches!(self, Self::Etcd)
    }

    /// Returns true if kine needs a separate server process for this database.
    pub const fn is_server(self) -> bool {
        matches!(self, Self::Postgres | Self::Nats)
    }

    /// Returns the product name, for messages and reports.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Sqlite => "SQLite",
            Self::Postgres => "PostgreSQL",
            Self::Nats => "NATS",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|one| one.name() == name)
    }
}
