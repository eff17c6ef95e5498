//! Runs the conventional system's apps in pods. PostgreSQL and NATS run outside the cluster,
//! as managed services would.

use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use kab_apps::gateway::GatewayConfig;
use kab_cluster::client::connect;
use kab_evidence::store::StoredEntity;
use kube::Client;
use serde_json::json;

use super::PodsSpec;
use super::node_port::{await_open, expose};
use super::run::{App, labels, run, stop_all};
use crate::conventional::{Database, Endpoints, gateway_config};
use crate::defect::Defects;
use crate::deploy::{DeployError, apply_namespace};

/// The gateway's container port.
const PORT: u16 = 8080;

/// A deployed conventional system whose apps run in pods.
pub struct ConventionalPods {
    spec: PodsSpec,
    client: Client,
    database: Database,
    endpoints: Endpoints,
    gateway: SocketAddr,
}

impl fmt::Debug for ConventionalPods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConventionalPods").field("spec", &self.spec).finish_non_exhaustive()
    }
}

impl ConventionalPods {
    /// Creates the database and starts relay and gateway. Pods must be able to reach `endpoints`.
    pub async fn deploy(spec: &PodsSpec, endpoints: &Endpoints) -> Result<Self, DeployError> {
        let client = connect(&spec.deploy.kubeconfig).await?;
        let namespace = &spec.deploy.namespace;
        let database = endpoints.prepare(&spec.deploy).await?;
        apply_namespace(&client, namespace).await?;
        let relay = endpoints.relay_config(&database);
        let gateway = GatewayConfig {
            pod_name: "$(POD_NAME)".to_owned(),
            listen: SocketAddr::from(([0, 0, 0, 0], PORT)),
            ..gateway_config(&spec.deploy, &database)
        };
        run(&App::single("relay", &relay), spec, &client).await?;
        run(&App::single("gateway", &gateway), spec, &client).await?;
        let port = expose(&labels("gateway"), &json!(PORT), namespace, &client).await?;
        let gateway = SocketAddr::new(spec.node, port);
        await_open(gateway).await?;
        Ok(Self { spec: spec.clone(), client, database, endpoints: endpoints.clone(), gateway })
    }

    /// Returns the gateway's NodePort address.
    pub const fn gateway(&self) -> SocketAddr {
        self.gateway
    }

    /// Returns the namespace, which is also the tenant.
    pub fn namespace(&self) -> &str {
        &self.spec.deploy.namespace
    }

    /// Returns the deliberate flaws that this system was deployed with.
    pub const fn defects(&self) -> &Defects {
        &self.spec.deploy.defects
    }

    pub const fn database(&self) -> &Database {
        &self.database
    }

    /// Runs `replicas` consumers for subscriber `index`, which the cluster reaches at
    /// `subscriber_url`.
    pub async fn add_informer(
        &self,
        index: u32,
        replicas: u32,
        subscriber_url: &str,
    ) -> Result<(), DeployError> {
        let config = self.endpoints.consumer_config(self.namespace(), index, subscriber_url);
        let name = &format!("consumer-{index}");
        let consumer = App { app: "consumer", name, config: &config, replicas, account: None };
        run(&consumer, &self.spec, &self.client).await
    }

    /// Lists all stored entities.
    pub async fn stored(&self) -> Result<Vec<StoredEntity>, DeployError> {
        Ok(self.database.stored(self.namespace()).await?)
    }

    /// Stops the apps, allowing `grace` to exit, and drops the database if its server is external.
    pub async fn stop(self, grace: Duration) {
        if let Err(error) = stop_all(self.namespace(), &self.spec, &self.client, grace).await {
            tracing::warn!(%error, "cannot stop the system's pods properly");
        }
        self.endpoints.clean_up(self.database).await;
    }
}
