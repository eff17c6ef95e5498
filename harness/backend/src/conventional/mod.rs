//! The conventional system, which is the baseline: the same gateway, with entities in PostgreSQL
//! and notifications through NATS.
//!
//! ```text
//! gateway ── SQL ──> todo ── trigger ──> outbox <── relay ──> JetStream ──> consumer ── POST ──> subscriber
//! ```

use std::fmt;
use std::net::SocketAddr;

use async_recursion::async_recursion as boxed;
use kab_apps::any_loopback_port;
use kab_apps::broker::BrokerConfig;
use kab_apps::consumer::{ConsumerConfig, IN_FLIGHT, MAX_DELIVER};
use kab_apps::gateway::{GatewayConfig, StoreConfig};
use kab_apps::relay::RelayConfig;
use kab_evidence::store::StoredEntity;
use kab_lab::process::Supervisor;
use kab_lab::servers::{SUBSCRIBER, Servers};

use crate::defect::Defects;
use crate::deploy::process::{Processes, start};
use crate::deploy::{DeployError, DeploySpec, GRACE};

mod database;

pub use crate::store::postgres::POOL_SIZE;
pub use database::Database;
pub use kab_apps::broker;

/// How to reach the running PostgreSQL and NATS servers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoints {
    /// The administrator's connection URL.
    pub postgres: String,
    /// True if kab does not own PostgreSQL's data, and so must drop its database after the run.
    pub external: bool,
    pub broker: BrokerConfig,
}

impl From<&Servers> for Endpoints {
    fn from(servers: &Servers) -> Self {
        let access = servers.broker();
        Self {
            postgres: servers.postgres_url().to_owned(),
            external: servers.data("postgres").is_none(),
            broker: BrokerConfig {
                url: format!("nats://{}", access.address),
                user: access.user.clone(),
                password: access.password.clone(),
            },
        }
    }
}

impl Endpoints {
    /// Creates the database and the NATS streams, which must exist before any app starts.
    pub(crate) async fn prepare(&self, spec: &DeploySpec) -> Result<Database, DeployError> {
        let database = Database::create(&self.postgres).await?;
        if spec.limits.unique_messages {
            database.make_messages_unique().await?;
        }
        broker::connect(&self.broker, "deploy").await?;
        Ok(database)
    }

    pub(crate) fn relay_config(&self, database: &Database) -> RelayConfig {
        RelayConfig { database: database.relay_url().to_owned(), broker: self.broker.clone() }
    }

    /// Configures a consumer that posts the changes of `tenant` to subscriber `index` at `url`.
    pub(crate) fn consumer_config(&self, tenant: &str, index: u32, url: &str) -> ConsumerConfig {
        ConsumerConfig {
            broker: BrokerConfig { user: SUBSCRIBER.to_owned(), ..self.broker.clone() },
            tenant: tenant.to_owned(),
            subscriber: index,
            subscriber_url: url.to_owned(),
            max_deliver: MAX_DELIVER,
            in_flight: IN_FLIGHT,
        }
    }

    /// Drops `database` from an external server. Only logs a failure, which affects no measurement.
    pub(crate) async fn clean_up(&self, database: Database) {
        if self.external
            && let Err(error) = database.drop().await
        {
            tracing::warn!(%error, "cannot delete a database");
        }
    }
}

/// A deployed conventional system whose apps are local processes. They stop with the supervisor.
pub struct ConventionalSystem {
    spec: DeploySpec,
    database: Database,
    endpoints: Endpoints,
    gateway: SocketAddr,
    /// The relay, gateway and consumers.
    pub processes: Processes,
}

impl ConventionalSystem {
    /// Creates the database, and starts relay and gateway. Ignores `spec.kubeconfig`.
    pub async fn deploy(
        spec: &DeploySpec,
        endpoints: &Endpoints,
        supervisor: &Supervisor,
    ) -> Result<Self, DeployError> {
        let database = endpoints.prepare(spec).await?;
        let config = endpoints.relay_config(&database);
        let relay = start(spec, supervisor, "relay", "relay", &config).await?;
        let config = gateway_config(spec, &database);
        let gateway = start(spec, supervisor, "gateway", "gateway", &config).await?;
        Ok(Self {
            spec: spec.clone(),
            database,
            endpoints: endpoints.clone(),
            gateway: gateway.address()?,
            processes: Processes::new(spec, vec![relay.child, gateway.child]),
        })
    }

    pub const fn gateway(&self) -> SocketAddr {
        self.gateway
    }

    /// Returns the gateway's base URL, such as `http://127.0.0.1:41001`.
    pub fn gateway_url(&self) -> String {
        format!("http://{}", self.gateway)
    }

    /// Returns the tenant, which takes the place of a Kubernetes namespace.
    pub fn namespace(&self) -> &str {
        &self.spec.namespace
    }

    /// Returns the deliberate flaws that this system was deployed with.
    pub const fn defects(&self) -> &Defects {
        &self.spec.defects
    }

    pub const fn database(&self) -> &Database {
        &self.database
    }

    /// Starts consumers that post every later change to subscriber `index`.
    ///
    /// The replicas (`consumer-<index>`, `consumer-<index>-1` and so on) share one position in the
    /// broker. They replace the subscriber's earlier consumers, and resume where those stopped.
    pub async fn add_informer(
        &mut self,
        supervisor: &Supervisor,
        index: u32,
        replicas: u32,
        subscriber_url: &str,
    ) -> Result<(), DeployError> {
        let name = |replica: u32| match replica {
            0 => format!("consumer-{index}"),
            replica => format!("consumer-{index}-{replica}"),
        };
        self.processes.remove_replicas(&name(0)).await;
        let config = self.endpoints.consumer_config(self.namespace(), index, subscriber_url);
        for replica in 0..replicas.max(1) {
            let name = name(replica);
            let running = start(&self.spec, supervisor, "consumer", &name, &config).await?;
            self.processes.push(running.child);
        }
        Ok(())
    }

    /// Lists all stored entities.
    pub async fn stored(&self) -> Result<Vec<StoredEntity>, DeployError> {
        Ok(self.database.stored(&self.spec.namespace).await?)
    }

    /// Drops the database if its server is external.
    pub(crate) async fn clean_up(self) {
        self.endpoints.clean_up(self.database).await;
    }

    /// Stops the apps and drops the database.
    #[boxed]
    pub async fn teardown(self) -> Result<(), DeployError> {
        self.processes.stop(GRACE).await;
        Ok(self.database.drop().await?)
    }
}

/// Returns the configuration of a local gateway that stores entities in `database`.
pub(crate) fn gateway_config(spec: &DeploySpec, database: &Database) -> GatewayConfig {
    GatewayConfig {
        store: StoreConfig::Postgres {
            url: database.gateway_url().to_owned(),
            tenant: spec.namespace.clone(),
            pool: POOL_SIZE,
        },
        // A unique index enforces this rule instead.
        unique_messages: false,
        defects: spec.defects.clone(),
        pod_name: "gateway-0".to_owned(),
        listen: any_loopback_port(),
    }
}

// Not derived, because the endpoints contain passwords.
impl fmt::Debug for ConventionalSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConventionalSystem").field("spec", &self.spec).finish_non_exhaustive()
    }
}
