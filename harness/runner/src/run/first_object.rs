//! Finds and removes what the operator has created for kab's first object. A child with a fixed name would otherwise
//! exist before each life of a `disturb` step, so that no life could show a bug in it.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt;
use std::time::Duration;

use kab_cluster::discovery::discover;
use kab_evidence::clock::Mono;
use kube::Client;
use serde_json::{Value, json};

use crate::api::{HttpRequest, send};
use crate::steps::StepError;
use crate::steps::disturb::{needs_controller, work};

/// For a request, and for the end of a deletion. A namespace needs at least 5 s.
const TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

const CONTROLLER_INTERVAL: Duration = Duration::from_secs(2);

const METADATA: &str = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";

/// These record what happens, or belong to the operator's installation.
const IGNORED_KINDS: [&str; 3] = ["Event", "Lease", "CustomResourceDefinition"];

/// The field managers of Kubernetes itself.
const BUILT_IN: [&str; 6] = ["kube-", "kubelet", "k3s", "api-priority", "clusterrole-", "deploy@"];

/// The objects in the cluster that Kubernetes did not create, by their path.
#[derive(Default)]
pub struct Objects(BTreeMap<String, Object>);

pub struct Object {
    kind: String,
    name: String,
    pub has_owner: bool,
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.name)
    }
}

impl Objects {
    pub async fn list(admin: &Client) -> Result<Self, StepError> {
        let mut all = BTreeMap::new();
        let served = discover(admin).await.map_err(StepError::api("listing the kinds"))?;
        let kinds =
            served.supporting("list").filter(|one| one.verbs.iter().any(|verb| verb == "delete"));
        for resource in kinds.filter(|one| !IGNORED_KINDS.contains(&one.kind.as_str())) {
            let mut request = HttpRequest::new("GET", &resource.collection(None));
            request.headers.extend([("accept".to_owned(), METADATA.to_owned())]);
            let list: Value = serde_json::from_slice(&send(admin, &request, TIMEOUT).await?.body)
                .unwrap_or_default();
            for metadata in
                list["items"].as_array().into_iter().flatten().map(|item| &item["metadata"])
            {
                let is_own = |entry: &Value| {
                    entry["manager"]
                        .as_str()
                        .is_some_and(|name| !BUILT_IN.iter().any(|start| name.starts_with(start)))
                };
                // A ServiceAccount without any field has no manager.
                let is_unmanaged =
                    metadata["managedFields"].is_null() && metadata["name"] != "default";
                if is_unmanaged
                    || metadata["managedFields"]
                        .as_array()
                        .is_some_and(|all| all.iter().any(is_own))
                {
                    let name = metadata["name"].as_str().unwrap_or_default().to_owned();
                    let path =
                        format!("{}/{name}", resource.collection(metadata["namespace"].as_str()));
                    let has_owner = metadata["ownerReferences"].is_array();
                    all.insert(path, Object { kind: resource.kind.clone(), name, has_owner });
                }
            }
        }
        Ok(Self(all))
    }

    /// Returns those that `earlier` lacks.
    pub fn since(mut self, earlier: &Self) -> Self {
        self.0.retain(|path, _| !earlier.0.contains_key(path));
        self
    }

    pub fn iter(&self) -> impl Iterator<Item = &Object> {
        self.0.values()
    }

    /// Returns those that would change in a cluster with nodes, each with the request for that change.
    async fn work(&self, admin: &Client) -> Result<Vec<(&Object, HttpRequest)>, StepError> {
        let mut all = Vec::new();
        for (path, object) in self.0.iter().filter(|(_, one)| needs_controller(&one.kind)) {
            let response = send(admin, &HttpRequest::new("GET", path), TIMEOUT).await?;
            let child = serde_json::from_slice(&response.body).unwrap_or_default();
            let Some((method, path, body)) = work(&child).map(|work| work.request(path)) else {
                continue;
            };
            all.push((object, HttpRequest::new(method, &path).with_json(body.to_string())));
        }
        Ok(all)
    }

    /// Names those that cannot become ready without nodes.
    pub async fn waiting(&self, admin: &Client) -> Result<Vec<String>, StepError> {
        Ok(self.work(admin).await?.iter().map(|(object, _)| object.to_string()).collect())
    }

    /// Marks each later object as ready, as a `disturb` step does. Returns only an error.
    pub async fn act_as_controllers(&self, admin: &Client) -> Result<Infallible, StepError> {
        loop {
            tokio::time::sleep(CONTROLLER_INTERVAL).await;
            for (_, request) in Self::list(admin).await?.since(self).work(admin).await? {
                send(admin, &request, TIMEOUT).await?;
            }
        }
    }

    /// Deletes them without regard to finalizers, and waits for the end of that. The operator may create one again.
    pub async fn delete(&self, admin: &Client) -> Result<(), StepError> {
        let options = json!({ "propagationPolicy": "Background" }).to_string();
        let no_finalizers = json!({ "metadata": { "finalizers": null } }).to_string();
        for path in self.0.keys() {
            let delete = HttpRequest::new("DELETE", path).with_json(options.clone());
            send(admin, &delete, TIMEOUT).await?;
            let patch = HttpRequest::new("PATCH", path).with_json(no_finalizers.clone());
            send(admin, &patch, TIMEOUT).await?;
        }
        let until = Mono::now().plus(TIMEOUT);
        for path in self.0.keys() {
            while Mono::now() < until {
                let response = send(admin, &HttpRequest::new("GET", path), TIMEOUT).await?;
                let object: Value = serde_json::from_slice(&response.body).unwrap_or_default();
                if !object["metadata"]["deletionTimestamp"].is_string() {
                    break;
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }
}
