//! Sets up the servers that the tools send load to: a local control plane with the Todo CRD and one
//! ordinary service account, and the null server.
//!
//! The null server is kab's own test server, which stores nothing.

use std::path::{Path, PathBuf};

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kab_backend::defect::Defects;
use kab_backend::deploy::access::{Rule, grant};
use kab_backend::deploy::{DeployError, DeploySpec, Limits, apply, await_served};
use kab_backend::entity::{CRD_NAME, GROUP, KIND, PLURAL, Todo, VERSION};
use kab_backend::system::System;
use kab_calibrate::null::NullServer;
use kab_cluster::client::connect;
use kab_lab::assets::Assets;
use kab_lab::local::{LabError, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Progress;
use kube::Client;
use kube::api::{Api, ListParams};

use crate::worker::Target;

const NAMESPACE: &str = "bench";

/// Permissions of the account. It is not an administrator, because administrators are exempt from
/// API Priority and Fairness, unlike real applications.
const RULES: &[Rule] = &[Rule {
    group: GROUP,
    resource: PLURAL,
    verbs: &["create", "get", "list", "watch", "patch", "delete"],
}];

/// A server could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    #[error(transparent)]
    Lab(#[from] LabError),
    #[error(transparent)]
    Deploy(#[from] DeployError),
    #[error(transparent)]
    Client(#[from] kab_cluster::client::ClientError),
    #[error("the kubeconfig {} has no token", .0.display())]
    NoToken(PathBuf),
    #[error("cannot write {}: {source}", path.display())]
    File { path: PathBuf, source: std::io::Error },
}

/// A running control plane that is prepared for the tasks.
pub struct Cluster {
    /// The control plane, as processes on this machine.
    pub local: Local,
    pub endpoint: Endpoint,
}

/// Everything that a tool needs to send load to one server.
pub struct Endpoint {
    /// URL of the collection.
    pub url: String,
    /// The account's token, if one is needed.
    pub token: Option<String>,
    /// File with the body of a create request, which uses `generateName`.
    pub body: PathBuf,
    /// Address and credentials for kab's worker.
    pub target: Target,
    /// The server's processes, for CPU accounting.
    pub pids: Vec<u32>,
    /// Counts the objects. `None` for the null server, which stores nothing.
    client: Option<Client>,
}

impl Endpoint {
    /// The kubeconfig of the account, if there is one.
    pub fn kubeconfig(&self) -> Option<&Path> {
        match &self.target {
            Target::Cluster { kubeconfig, .. } => Some(kubeconfig),
            Target::Null { .. } => None,
        }
    }

    /// Describes a running null server, and writes the request body to `dir`.
    pub fn null(server: &NullServer, dir: &Path) -> Result<Self, SetupError> {
        let ready = server.ready();
        let body = dir.join("body.json");
        std::fs::write(&body, new_todo())
            .map_err(|source| SetupError::File { path: body.clone(), source })?;
        let address = ready.address;
        Ok(Self {
            url: format!(
                "https://{address}/apis/{GROUP}/{VERSION}/namespaces/{NAMESPACE}/{PLURAL}"
            ),
            token: None,
            body,
            target: Target::Null {
                address,
                ca: ready.ca.clone().unwrap_or_default(),
                namespace: NAMESPACE.to_owned(),
            },
            pids: vec![server.pid()],
            client: None,
        })
    }

    /// Returns the number of stored Todos, if the server can report it.
    pub async fn entities(&self) -> Option<u64> {
        let todos: Api<Todo> = Api::namespaced(self.client.clone()?, NAMESPACE);
        let list = todos.list(&ListParams::default().limit(1)).await.ok()?;
        let listed = list.items.len() as u64;
        Some(listed + u64::try_from(list.metadata.remaining_item_count.unwrap_or(0)).unwrap_or(0))
    }
}

impl Cluster {
    /// Starts the control plane in `dir`, and creates the namespace, CRD and service account.
    pub async fn start(
        assets: &Assets,
        dir: &Path,
        supervisor: &Supervisor,
        progress: &dyn Progress,
    ) -> Result<Self, SetupError> {
        let local = Local::start(&LocalSpec::default(), assets, dir, supervisor, progress).await?;
        let client = connect(local.kubeconfig()).await?;
        let spec = DeploySpec {
            host: std::net::Ipv4Addr::LOCALHOST.into(),
            variant: System::Naive,
            defects: Defects::all(),
            limits: Limits::default(),
            kubeconfig: local.kubeconfig().to_owned(),
            namespace: NAMESPACE.to_owned(),
            prefix: String::new(),
            program: PathBuf::new(),
            leading_args: Vec::new(),
            replicas: Vec::new(),
            work_dir: dir.join("bench"),
            spans_dir: dir.join("bench"),
            logs_dir: dir.join("bench"),
        };
        let namespaces = Api::<k8s_openapi::api::core::v1::Namespace>::all(client.clone());
        let namespace = serde_json::json!({
            "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": NAMESPACE },
        });
        apply(&namespaces, "kab-bench", NAMESPACE, &namespace).await?;
        let crds = Api::<CustomResourceDefinition>::all(client.clone());
        apply(&crds, "kab-bench", CRD_NAME, &crd()).await?;
        await_served(&client, NAMESPACE).await?;
        let kubeconfig = grant(&spec, &client, "kab-bench", "bench", RULES).await?;
        let token = token(&kubeconfig)?;
        let url =
            format!("{}/apis/{GROUP}/{VERSION}/namespaces/{NAMESPACE}/{PLURAL}", local.server());
        let body = dir.join("bench/body.json");
        std::fs::write(&body, new_todo())
            .map_err(|source| SetupError::File { path: body.clone(), source })?;
        let endpoint = Endpoint {
            url,
            token: Some(token),
            body,
            target: Target::Cluster { kubeconfig, namespace: NAMESPACE.to_owned() },
            pids: local.pids().into_values().collect(),
            client: Some(client),
        };
        Ok(Self { local, endpoint })
    }
}

fn token(kubeconfig: &Path) -> Result<String, SetupError> {
    use secrecy::ExposeSecret;
    let config = kab_cluster::client::read(kubeconfig)?;
    let user = config.auth_infos.into_iter().next().and_then(|user| user.auth_info);
    let token = user.and_then(|user| user.token.map(|token| token.expose_secret().to_owned()));
    token.ok_or_else(|| SetupError::NoToken(kubeconfig.to_owned()))
}

/// The Todo CRD with a structural schema, as a real application would have.
fn crd() -> serde_json::Value {
    serde_json::json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": { "name": CRD_NAME },
        "spec": {
            "group": GROUP, "scope": "Namespaced",
            "names": {
                "plural": PLURAL, "singular": "todo", "kind": KIND, "listKind": "TodoList",
            },
            "versions": [{
                "name": VERSION, "served": true, "storage": true,
                "schema": { "openAPIV3Schema": {
                    "type": "object",
                    "properties": { "spec": {
                        "type": "object",
                        "properties": {
                            "message": { "type": "string" }, "when": { "type": "string" },
                        },
                    } },
                } },
            }],
        },
    })
}

fn new_todo() -> String {
    serde_json::json!({
        "apiVersion": format!("{GROUP}/{VERSION}"), "kind": KIND,
        "metadata": {
            "generateName": "peer-",
            "annotations": { "kab.dev/op": "0123456789abcdef0123456789abcdef" },
        },
        "spec": { "message": "m".repeat(crate::task::MESSAGE_BYTES), "when": "2030-01-01T00:00:00Z" },
    })
    .to_string()
}
