//! Removes one instance from a cluster, and leaves other instances running.

use std::fmt::Debug;

use async_recursion::async_recursion as boxed;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::admissionregistration::v1::{
    ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{Event, Namespace, ResourceQuota, ServiceAccount};
use k8s_openapi::api::flowcontrol::v1::{FlowSchema, PriorityLevelConfiguration};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_apps::informer::EVENT_SOURCE;
use kab_scenario::model::Admission;
use kube::Resource;
use kube::api::{Api, DeleteParams, ListParams};
use serde::de::DeserializeOwned;

use super::objects::{INSTANCE_LABEL, cluster_name, webhook};
use super::{KubernetesSystem, manager, prerequisites};
use crate::defect::Defect;
use crate::deploy::{DeployError, GRACE, apply, delete, poll_until};
use crate::entity::{CRD_NAME, Todo};

impl KubernetesSystem {
    /// Stops the processes and deletes the instance's objects, including load and watcher accounts.
    ///
    /// Deletes the namespace and the CRD only if this instance created them. The CRD takes all
    /// Todos with it, so it also stays while another instance has a webhook or policy.
    ///
    /// # Errors
    /// Stops at the first failed request, and leaves the remaining objects.
    #[boxed(?Send)]
    pub async fn teardown(self) -> Result<(), DeployError> {
        // Stop informers first, or they would notify subscribers of the deletions below.
        for child in self.processes.children().iter().rev() {
            child.stop(GRACE).await;
        }
        let is_last = self.remove_admission().await?;
        let (client, namespace) = (&self.client, &self.spec.namespace);
        self.delete_todos().await?;
        self.delete_labelled::<RoleBinding>().await?;
        self.delete_labelled::<Role>().await?;
        self.delete_labelled::<ServiceAccount>().await?;
        self.delete_labelled::<ResourceQuota>().await?;
        self.delete_labelled::<Lease>().await?;
        let informer_events = ListParams::default().fields(&format!("source={EVENT_SOURCE}"));
        self.delete_all::<Event>(&informer_events).await?;
        if prerequisites::has_limits(self.spec.variant) {
            let name = cluster_name(namespace);
            delete::<FlowSchema>(&Api::all(client.clone()), &name).await?;
            delete::<PriorityLevelConfiguration>(&Api::all(client.clone()), &name).await?;
        }
        if self.created.definition && is_last {
            delete::<CustomResourceDefinition>(&Api::all(client.clone()), CRD_NAME).await?;
        }
        if self.created.namespace {
            delete::<Namespace>(&Api::all(client.clone()), namespace).await?;
        }
        Ok(())
    }

    /// Retries while the API server still calls the removed webhook. A fail-closed webhook that
    /// also matches deletes blocks them for that short time.
    async fn delete_todos(&self) -> Result<(), DeployError> {
        let namespace = &self.spec.namespace;
        let todos: Api<Todo> = Api::namespaced(self.client.clone(), namespace);
        let action = format!("deleting the Todos in {namespace}");
        let mut outcome = Ok(());
        poll_until(
            format!("the API server no longer calls the webhook of {namespace}"),
            async || {
                let (params, selector) = (DeleteParams::default(), ListParams::default());
                let deleted = todos.delete_collection(&params, &selector).await;
                let webhook_called = matches!(&deleted, Err(kube::Error::Api(status))
                if status.message.contains("failed calling webhook"));
                outcome = deleted.map(drop).map_err(DeployError::api(&action));
                !webhook_called
            },
        )
        .await?;
        outcome
    }

    async fn delete_labelled<K>(&self) -> Result<(), DeployError>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
            + Clone
            + DeserializeOwned
            + Debug,
    {
        let label = format!("{INSTANCE_LABEL}={}", self.spec.namespace);
        self.delete_all::<K>(&ListParams::default().labels(&label)).await
    }

    async fn delete_all<K>(&self, selector: &ListParams) -> Result<(), DeployError>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
            + Clone
            + DeserializeOwned
            + Debug,
    {
        let namespace = &self.spec.namespace;
        let all: Api<K> = Api::namespaced(self.client.clone(), namespace);
        let deleted = all.delete_collection(&DeleteParams::default(), selector).await;
        let action = || format!("deleting each {} of kab in {namespace}", K::kind(&()));
        deleted.map(drop).map_err(|e| DeployError::api(action())(e))
    }

    /// Deletes the instance's webhook or policy. Returns true if no other instance has one.
    async fn remove_admission(&self) -> Result<bool, DeployError> {
        let (client, name) = (&self.client, cluster_name(&self.spec.namespace));
        let configurations: Api<ValidatingWebhookConfiguration> = Api::all(client.clone());
        let policies: Api<ValidatingAdmissionPolicy> = Api::all(client.clone());
        match self.spec.variant.admission() {
            Some(Admission::Webhook) if self.spec.defects.has(Defect::SharedWebhook) => {
                self.leave_shared(&configurations).await?;
            }
            Some(Admission::Webhook) => delete(&configurations, &name).await?,
            Some(Admission::Policy) => {
                let bindings: Api<ValidatingAdmissionPolicyBinding> = Api::all(client.clone());
                delete(&bindings, &name).await?;
                delete(&policies, &name).await?;
            }
            None => {}
        }
        let everything = ListParams::default();
        let (webhooks, policies) = tokio::try_join!(
            configurations.list_metadata(&everything),
            policies.list_metadata(&everything)
        )
        .map_err(DeployError::api("searching webhooks of other instances"))?;
        let validators = webhooks.items.iter().map(|object| &object.metadata);
        let mut validators = validators.chain(policies.items.iter().map(|object| &object.metadata));
        Ok(!validators
            .any(|other| other.name.as_ref().is_some_and(|name| name.ends_with(webhook::SHARED))))
    }

    /// Removes the instance's webhook from the shared configuration, and deletes that if it is
    /// empty.
    async fn leave_shared(
        &self,
        configurations: &Api<ValidatingWebhookConfiguration>,
    ) -> Result<(), DeployError> {
        let name = webhook::SHARED;
        let empty = webhook::configuration(name, &[]);
        apply(configurations, &manager(&self.spec), name, &empty).await?;
        let remaining = configurations.get(name).await;
        let remaining = remaining.map_err(DeployError::api("reading the remaining webhooks"))?;
        if remaining.webhooks.is_none_or(|webhooks| webhooks.is_empty()) {
            delete(configurations, name).await?;
        }
        Ok(())
    }
}
