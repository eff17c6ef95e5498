//! Runs a subscriber's informer as a Deployment, so that node faults affect notifications.

use kab_apps::informer::InformerConfig;

use super::KubernetesPods;
use super::run::{App, run};
use crate::controller::short_name;
use crate::deploy::DeployError;
use crate::operator::FIRST;

impl KubernetesPods {
    /// Starts informer pods for subscriber `index`, which the cluster reaches at `subscriber_url`.
    /// On return, one is watching, and the others are watching or on standby.
    pub async fn add_informer(
        &self,
        index: u32,
        replicas: u32,
        subscriber_url: &str,
    ) -> Result<(), DeployError> {
        let deploy = &self.spec.deploy;
        let config = InformerConfig {
            // An empty path selects the pod's service account.
            kubeconfig: std::path::PathBuf::new(),
            namespace: deploy.namespace.clone(),
            subscriber: index,
            subscriber_url: subscriber_url.to_owned(),
            replica: 0,
            identity: Some("$(POD_NAME)".to_owned()),
            defects: deploy.defects.clone(),
            delivery: deploy.limits.delivery,
        };
        let informer = App {
            app: "informer",
            name: &format!("informer-{index}"),
            config: &config,
            replicas,
            // The operator has created this account.
            account: Some(short_name(&deploy.namespace, FIRST, "informer")),
        };
        run(&informer, &self.spec, &self.client).await
    }
}
