//! The identities that the `access` step tests: service accounts, users and groups.

use std::path::Path;

use http::Request;
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use kab_backend::deploy::access::client_of;
use kab_cluster::client::connect;
use kab_scenario::model::Subject;
use kube::Client;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::probe::{IMPERSONATE, WHO_AM_I, who_am_i};
use crate::steps::StepError;

/// Groups that the API server assigns automatically.
const AUTOMATIC_GROUPS: [&str; 3] =
    ["system:authenticated", "system:unauthenticated", "system:serviceaccounts"];

/// The user name with which a group is tested. It has no permissions of its own.
const GROUP_MEMBER: &str = "kab-member";

/// An identity under test, and a client that acts as it.
#[derive(Clone)]
pub struct Identity {
    /// As written in the scenario.
    pub name: String,
    pub client: Client,
    /// Impersonation headers. kab has no credentials for users and groups, so it impersonates them.
    pub headers: Vec<(&'static str, String)>,
    /// The user name that the API server sees.
    pub user: String,
    pub groups: Vec<String>,
}

impl Identity {
    /// Connects as `identity`, such as `shop/manager` or `user:jane`, using the kubeconfig `admin`.
    pub async fn new(admin: &Path, identity: &str) -> Result<Self, StepError> {
        let subject = Subject::parse(identity);
        let subject = subject.ok_or_else(|| StepError::NotAnAccount(identity.to_owned()))?;
        let (client, headers) = match subject {
            Subject::ServiceAccount { namespace, name } => {
                (client_of(admin, namespace, name).await?, Vec::new())
            }
            Subject::User(name) => (connect(admin).await?, vec![(IMPERSONATE, name.to_owned())]),
            Subject::Group(name) => {
                let headers = vec![
                    (IMPERSONATE, GROUP_MEMBER.to_owned()),
                    ("impersonate-group", name.to_owned()),
                ];
                (connect(admin).await?, headers)
            }
        };
        let name = identity.to_owned();
        let mut identity = Self { name, client, headers, user: String::new(), groups: Vec::new() };
        let review: SelfSubjectReview = identity.create(WHO_AM_I, &who_am_i()).await?;
        let seen = review.status.and_then(|status| status.user_info).unwrap_or_default();
        identity.user = seen.username.unwrap_or_default();
        identity.groups = seen.groups.unwrap_or_default();
        Ok(identity)
    }

    pub async fn create<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &Value,
    ) -> Result<T, StepError> {
        let mut request = Request::post(path).header("content-type", "application/json");
        for (name, value) in &self.headers {
            request = request.header(*name, value);
        }
        let request = request.body(body.to_string().into_bytes()).map_err(kube::Error::HttpError);
        let response = async { self.client.request(request?).await };
        response.await.map_err(StepError::api(&format!("sending a request as {}", self.name)))
    }

    /// Returns true if kab impersonates this identity, which then cannot impersonate another.
    pub fn is_impersonated(&self) -> bool {
        !self.headers.is_empty()
    }

    /// Returns those of its groups that the API server assigns automatically.
    pub fn common_groups(&self) -> Vec<String> {
        self.groups
            .iter()
            .filter(|group| AUTOMATIC_GROUPS.contains(&group.as_str()))
            .cloned()
            .collect()
    }
}
