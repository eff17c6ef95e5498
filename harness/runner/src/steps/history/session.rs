//! The connections and the log of a history. Each request is sent once, and logged whatever happens:
//! a retry or a missing write would look like a fault of the database.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::time::Duration;

use kab_backend::system::Deployed;
use kab_cluster::client::{connect, connect_at};
use kab_evidence::attempt::Class;
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_history::{Consistency, Key, Operation, Precondition, Request, Response};
use kab_scenario::model::History;
use kube::Client;
use tokio::time::sleep;

use super::gateway;
use super::generator::Features;
use super::kubernetes::{Objects, default_kind};
use crate::api::{HttpRequest, HttpResponse, plain, send};
use crate::cluster::Cluster;
use crate::steps::StepError;
use crate::system::System;

/// The pause after a failure. Without it, refused connections would fill the history.
pub const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A paged LIST has about this many pages.
const PAGES: usize = 3;

struct Server {
    name: String,
    client: Client,
    acknowledged_writes: Cell<u64>,
}

pub struct Session {
    label: String,
    servers: Vec<Server>,
    /// `None` at the gateway.
    objects: Option<Objects>,
    log: JsonlWriter<Operation>,
    last_id: Cell<u64>,
    last_list_length: Cell<usize>,
    last_error: RefCell<String>,
}

impl Session {
    /// Connects to all servers. The names of the objects begin with `label`.
    pub async fn open(
        label: &str,
        log: &Path,
        cluster: &Cluster<'_>,
        system: &System,
    ) -> Result<Self, StepError> {
        let deployed = system.read().await;
        let objects = deployed.database().is_none().then(|| {
            let has_todos = !matches!(*deployed, Deployed::Bare(_));
            let kind = system.entity.clone().unwrap_or_else(|| default_kind(has_todos));
            Objects::new(kind, deployed.namespace(), label)
        });
        Ok(Self {
            label: label.to_owned(),
            servers: servers(cluster, &deployed).await?,
            objects,
            log: JsonlWriter::append_to(log)?,
            last_id: Cell::default(),
            last_list_length: Cell::default(),
            last_error: RefCell::default(),
        })
    }

    /// Returns the builder of Kubernetes requests, or `None` if requests go to the gateway.
    pub const fn objects(&self) -> Option<&Objects> {
        self.objects.as_ref()
    }

    /// Returns which requests the servers support.
    pub fn features(&self) -> Features {
        self.objects().map_or(Features::Gateway, Objects::features)
    }

    pub fn server_count(&self) -> u32 {
        u32::try_from(self.servers.len()).unwrap_or(u32::MAX)
    }

    pub fn server_names(&self) -> Vec<String> {
        self.servers.iter().map(|server| server.name.clone()).collect()
    }

    /// For each server.
    pub fn acknowledged_writes(&self) -> Vec<u64> {
        self.servers.iter().map(|server| server.acknowledged_writes.get()).collect()
    }

    /// Returns the number of operations begun so far.
    pub fn sent(&self) -> u64 {
        self.last_id.get()
    }

    pub fn last_error(&self) -> String {
        self.last_error.borrow().clone()
    }

    pub fn client_of(&self, operation: &Operation) -> &Client {
        &self.servers[usize::from(operation.server)].client
    }

    /// Starts an operation. Pass it to [`Self::end`] with its response.
    pub fn begin(&self, client: u32, key: Option<Key>, request: Request) -> Operation {
        self.last_id.set(self.last_id.get() + 1);
        let server = u8::try_from(client % self.server_count()).unwrap_or_default();
        let (id, start) = (self.last_id.get(), Mono::now().nanos());
        Operation {
            id,
            client,
            server,
            start,
            end: start,
            key,
            request,
            response: Response::Unknown,
        }
    }

    /// Completes `operation` with `response` and the current time, logs it, and returns it.
    pub fn end(&self, operation: Operation, response: Response) -> Operation {
        let operation = Operation { end: Mono::now().nanos(), response, ..operation };
        self.log.append(operation.clone());
        operation
    }

    /// Sends and logs a request other than a watch.
    pub async fn call(
        &self,
        client: u32,
        key: Option<Key>,
        request: Request,
        deadline: Duration,
    ) -> Result<Operation, StepError> {
        self.log.check()?;
        let operation = self.begin(client, key, request);
        let server = &self.servers[usize::from(operation.server)];
        let response = match (request, self.objects()) {
            (Request::List(consistency), Some(objects)) => {
                let is_paged = operation.id.is_multiple_of(2);
                let limit = if is_paged { self.last_list_length.get().div_ceil(PAGES) } else { 0 };
                self.list(server, objects, consistency, limit, deadline).await?
            }
            _ => {
                self.single(server, operation.id, key.unwrap_or_default(), request, deadline)
                    .await?
            }
        };
        if request.is_write() && matches!(response, Response::Object(_) | Response::Removed { .. })
        {
            server.acknowledged_writes.set(server.acknowledged_writes.get() + 1);
        }
        Ok(self.end(operation, response))
    }

    /// Repeats a read until it succeeds. Each attempt is an operation of its own.
    pub async fn read_with_retries(
        &self,
        client: u32,
        key: Option<Key>,
        request: Request,
    ) -> Result<Option<Response>, StepError> {
        let give_up = Mono::now().plus(History::WAIT_TIMEOUT);
        while Mono::now() < give_up {
            match self.call(client, key, request, give_up.since(Mono::now())).await?.response {
                Response::Rejected | Response::Unknown => sleep(RETRY_DELAY).await,
                response => return Ok(Some(response)),
            }
        }
        Ok(None)
    }

    async fn single(
        &self,
        server: &Server,
        id: u64,
        key: Key,
        request: Request,
        deadline: Duration,
    ) -> Result<Response, StepError> {
        let name = format!("{}-{key}", self.label);
        let http = match self.objects() {
            Some(objects) => objects.request(id, &name, request),
            None => gateway::request(id, &name, request),
        };
        let http = self.exchange(server, http, deadline).await?;
        Ok(match (http.status, self.objects()) {
            (Some(status), Some(objects)) => objects.response(&name, request, status, &http.body),
            (Some(status), None) => gateway::response(request, status, &http.body),
            (None, _) => failure(&http),
        })
    }

    /// Reads all pages. The first one gives the revision.
    async fn list(
        &self,
        server: &Server,
        objects: &Objects,
        consistency: Consistency,
        limit: usize,
        deadline: Duration,
    ) -> Result<Response, StepError> {
        let (mut first_revision, mut items, mut token) = (None, Vec::new(), String::new());
        let give_up = Mono::now().plus(deadline);
        loop {
            // The objects may be many more than in the last LIST.
            let limit = limit.max(items.len() / PAGES);
            let request = objects.list(consistency, limit, &token);
            let http = self.exchange(server, request, give_up.since(Mono::now())).await?;
            let Some(page) = objects.page(&http.body).filter(|_| http.status == Some(200)) else {
                return Ok(failure(&http));
            };
            let revision = *first_revision.get_or_insert(page.revision);
            items.extend(page.items);
            token = page.next;
            if token.is_empty() {
                self.last_list_length.set(items.len());
                return Ok(Response::List { revision, items });
            }
        }
    }

    async fn exchange(
        &self,
        server: &Server,
        request: HttpRequest,
        deadline: Duration,
    ) -> Result<HttpResponse, StepError> {
        let response = send(&server.client, &request.accept_json(), deadline).await?;
        if response.class != Class::Applied {
            self.last_error.replace(format!("{}: {}", server.name, response.excerpt));
        }
        Ok(response)
    }

    /// Removes the finalizers that would block the deletion of the namespace, outside the history.
    /// Returns true if none is left.
    pub async fn remove_finalizers(&self) -> Result<bool, StepError> {
        let (Some(objects), Some(server)) = (self.objects(), self.servers.first()) else {
            return Ok(true);
        };
        let list =
            self.list(server, objects, Consistency::Latest, 0, History::WAIT_TIMEOUT).await?;
        let Response::List { items, .. } = list else { return Ok(false) };
        let patch = Request::Patch { precondition: Precondition::None, finalizer: Some(false) };
        let mut are_removed = true;
        for (key, version) in items.into_iter().filter(|(_, version)| version.finalizer) {
            let response =
                self.single(server, version.write, key, patch, History::WAIT_TIMEOUT).await?;
            are_removed &= !matches!(response, Response::Rejected | Response::Unknown);
        }
        Ok(are_removed)
    }

    /// Closes the log, and returns the number of operations in it.
    pub fn finish(self) -> Result<u64, StepError> {
        Ok(self.log.finish()?)
    }
}

fn failure(http: &HttpResponse) -> Response {
    match (http.status, http.class) {
        (Some(400..500), _) | (None, Class::Unavailable) => Response::Rejected,
        _ => Response::Unknown,
    }
}

async fn servers(cluster: &Cluster<'_>, deployed: &Deployed) -> Result<Vec<Server>, StepError> {
    let server = |name, client| Server { name, client, acknowledged_writes: Cell::default() };
    if deployed.database().is_some() {
        return Ok(vec![server("gateway".to_owned(), plain(&deployed.gateway_url()?)?)]);
    }
    let account = deployed.load_account(0).await?;
    // A history names the server of each request, so it bypasses a load balancer.
    let first = match cluster.local() {
        Some(local) => connect_at(&account, local.server()).await?,
        None => connect(&account).await?,
    };
    let mut all = vec![server("kube-apiserver".to_owned(), first)];
    while let Some(url) = cluster.local().and_then(|local| local.server_of(all.len())) {
        all.push(server(format!("kube-apiserver-{}", all.len()), connect_at(&account, url).await?));
    }
    Ok(all)
}
