//! The [`Store`] that keeps each Todo in a custom resource.
//!
//! A write of the status changes the resourceVersion, but not the entity. So the status names the
//! revision that it describes: ETags stay valid, and subscribers are not notified again.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use http::Method;
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kube::{Api, Client};
use serde::Deserialize;
use serde_json::Value;

use super::url::escaped;
use super::{
    ChangeStream, Draft, Entity, Limitation, Page, Position, Query, Revision, Stale, Store,
    StoreError, Timed, Write,
};
use crate::defect::{Defect, Defects};
use crate::entity::{Todo, is_name, name_of};

mod breaker;
mod changes;
mod index;
mod notices;
mod object;
mod status;
mod upstream;

use breaker::{Breaker, Verb};
use changes::Versioned;
use index::Index;
use object::{StoredMetadata, StoredTodo, unreadable};
use upstream::{ApiRequest, Upstream};

/// Shorter than the API server's own limit of a minute, which no client of a gateway waits for.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Timeout in the original application: the default of .NET's `HttpClient`.
const NAIVE_REQUEST_TIMEOUT: Duration = Duration::from_secs(100);

/// Attempts of a write that conflicts with another writer.
const MAX_ATTEMPTS: u32 = 5;

/// Delay before a retry, multiplied by the number of failed attempts.
const RETRY_DELAY: Duration = Duration::from_millis(5);

/// Marks the continue token of a stale page, which the API server cannot continue.
const STALE_TOKEN: &str = "stale:";

/// Stores Todos as the custom resources of one namespace.
#[derive(Clone)]
pub struct KubernetesStore {
    upstream: Upstream,
    /// Path of the collection.
    collection: String,
    /// Whether codes that are not valid object names are hashed.
    hash_names: bool,
    /// Whether lists support paging and filters.
    paged: bool,
    /// Attempts of an update that conflicts with another writer.
    max_attempts: u32,
    limitations: Vec<Limitation>,
    todos: Api<Todo>,
    /// Started by the first query of the cache, or for stale reads.
    index: Arc<OnceLock<Index>>,
    /// Only with stale reads.
    breaker: Option<Breaker>,
}

/// Returns the features that this store lacks in a system with `defects`.
pub fn limitations(defects: &Defects) -> Vec<Limitation> {
    let mut limitations =
        vec![Limitation::NoTransaction, Limitation::PositionsExpire, Limitation::SmallEntities];
    if defects.has(Defect::NoSchema) {
        limitations.push(Limitation::PlainCodes);
        if defects.has(Defect::AlwaysValid) {
            limitations.push(Limitation::NoRules);
        }
    } else {
        limitations.push(Limitation::OwnOrder);
    }
    if defects.has(Defect::UnboundedList) {
        limitations.extend([Limitation::NoQuery, Limitation::NoPage]);
    }
    limitations
}

impl KubernetesStore {
    /// Creates the store for `namespace`, which behaves according to `defects`.
    pub fn new(client: Client, namespace: &str, defects: &Defects) -> Self {
        let naive = defects.has(Defect::OneStatus);
        Self {
            todos: Api::namespaced(client.clone(), namespace),
            index: Arc::default(),
            breaker: None,
            upstream: Upstream {
                client,
                timeout: if naive { NAIVE_REQUEST_TIMEOUT } else { REQUEST_TIMEOUT },
            },
            collection: <Todo as kube::Resource>::url_path(&(), Some(namespace)),
            hash_names: !defects.has(Defect::NoSchema),
            paged: !defects.has(Defect::UnboundedList),
            max_attempts: if naive { 1 } else { MAX_ATTEMPTS },
            limitations: limitations(defects),
        }
    }

    /// Starts the cache and the probes that stale reads need.
    pub fn enable_stale_reads(&mut self) {
        self.breaker = Some(Breaker::start(&self.upstream, &self.collection, self.index()));
    }

    fn index(&self) -> &Index {
        self.index.get_or_init(|| Index::start(self.todos.clone()))
    }

    fn stale_index(&self, verb: Verb) -> Option<&Index> {
        self.breaker.as_ref()?.allows(verb).then(|| self.index())
    }

    fn name<'a>(&self, code: &'a str) -> Cow<'a, str> {
        if self.hash_names { name_of(code) } else { Cow::Borrowed(code) }
    }

    /// Returns the URL path of a Todo, or `NotFound` if no object can have this code.
    fn path(&self, code: &str) -> Result<String, StoreError> {
        let name = self.name(code);
        if is_name(&name) {
            Ok(format!("{}/{name}", self.collection))
        } else {
            Err(not_found(code))
        }
    }

    async fn request(
        &self,
        method: Method,
        path: &str,
        body: Vec<u8>,
        op: Option<OpId>,
    ) -> Timed<Bytes> {
        let request = ApiRequest { method, path, body, op };
        match &self.breaker {
            // Boxed, so that it does not enlarge the futures of all requests.
            Some(breaker) => Box::pin(breaker.request(&self.upstream, request)).await,
            None => self.upstream.request(request).await,
        }
    }

    async fn read(&self, path: &str, op: Option<OpId>) -> Timed<Bytes> {
        self.request(Method::GET, path, Vec::new(), op).await
    }

    /// Returns the current resourceVersion if only the status has changed since `expected`.
    async fn version_if_unchanged(&self, path: &str, expected: &Revision) -> Option<String> {
        let found = self.read(path, None).await.result.ok()?;
        let todo: StoredTodo<'_, Value> = serde_json::from_slice(&found).ok()?;
        let now = &todo.metadata.resource_version;
        (todo.revision() == expected.0 && **now != expected.0).then(|| now.to_string())
    }

    fn list_path(&self, query: &Query) -> String {
        let mut path = self.collection.clone();
        if !self.paged {
            return path;
        }
        let limit = query.page_size();
        path.push_str(&format!("?limit={limit}"));
        if let Some(when) = &query.when {
            // Escape the characters that have a meaning in a field selector.
            let when = when.replace('\\', r"\\").replace(',', r"\,").replace('=', r"\=");
            path.push_str("&fieldSelector=");
            path.push_str(&escaped(&format!("spec.when={when}")));
        }
        if let Some(from) = &query.from {
            path.push_str("&continue=");
            path.push_str(&escaped(from));
        }
        path
    }
}

/// Whether `text` can be a resourceVersion of an object.
fn is_version(text: &str) -> bool {
    !text.is_empty() && !text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn not_found(code: &str) -> StoreError {
    StoreError::NotFound(format!("no Todo has the code {code:?}"))
}

fn revision_mismatch(code: &str, expected: &Revision) -> StoreError {
    StoreError::Conflict(format!("the Todo {code:?} no longer has revision {expected}"))
}

fn too_many_conflicts(code: &str) -> StoreError {
    StoreError::Conflict(format!("too many concurrent writes to the Todo {code:?}"))
}

/// Parses the entity in `body` and checks that it has the `expected` revision. Also returns the
/// `DeleteOptions` that delete exactly this version.
fn entity_to_delete(
    body: &[u8],
    code: &str,
    expected: Option<&Revision>,
) -> Result<(Entity, Vec<u8>), StoreError> {
    let todo: StoredTodo<'_, Value> = serde_json::from_slice(body).map_err(unreadable)?;
    let entity = todo.entity_lossy();
    match expected {
        Some(expected) if *expected != entity.revision => Err(revision_mismatch(code, expected)),
        _ => Ok((entity, object::delete_body(&todo.metadata.resource_version))),
    }
}

/// Builds the written entity from `draft` and the metadata in the response.
fn written_entity(body: &[u8], draft: &Draft<'_>, op: Option<OpId>) -> Result<Entity, StoreError> {
    #[derive(Deserialize)]
    struct Written<'a> {
        #[serde(borrow)]
        metadata: StoredMetadata<'a>,
    }
    let Written { metadata } = serde_json::from_slice(body).map_err(|e| {
        StoreError::Indeterminate(format!("cannot read the response to a write: {e}"))
    })?;
    Ok(Entity {
        records: draft.records.clone(),
        id: metadata.uid.into_owned(),
        code: draft.code.clone().into_owned(),
        message: draft.message.clone().into_owned(),
        when: draft.when.clone().into_owned(),
        revision: Revision(metadata.resource_version.into_owned()),
        op,
    })
}

/// A list response.
#[derive(Deserialize)]
struct List<'a, Item> {
    #[serde(borrow, default)]
    metadata: ListMetadata<'a>,
    items: Vec<Item>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ListMetadata<'a> {
    #[serde(borrow, default)]
    resource_version: Option<Cow<'a, str>>,
    #[serde(borrow, default, rename = "continue")]
    next: Option<Cow<'a, str>>,
}

impl Store for KubernetesStore {
    fn limitations(&self) -> Vec<Limitation> {
        self.limitations.clone()
    }

    async fn create(&self, op: Option<OpId>, draft: &Draft<'_>) -> Timed<Entity> {
        match object::create_body(&self.name(&draft.code), draft, op) {
            Ok(body) => {
                let result = self.request(Method::POST, &self.collection, body, op).await;
                result.and_then(|body| written_entity(&body, draft, op))
            }
            Err(e) => Timed::unsent(StoreError::Invalid(e.to_string())),
        }
    }

    async fn get(&self, op: Option<OpId>, code: &str) -> Timed<Entity> {
        let path = match self.path(code) {
            Ok(path) => path,
            Err(reason) => return Timed::unsent(reason),
        };
        self.read(&path, op).await.and_then(|body| {
            let todo: StoredTodo<'_> = serde_json::from_slice(&body).map_err(unreadable)?;
            let entity = todo.entity()?;
            // Another writer may have used this name for a different code.
            if entity.code == code { Ok(entity) } else { Err(not_found(code)) }
        })
    }

    async fn list(&self, op: Option<OpId>, query: &Query) -> Timed<Page> {
        if query.cached {
            let sent = Mono::now();
            let result = self.index().find(query);
            return Timed { result, sent, done: Mono::now(), status: None };
        }
        let mut response = self.read(&self.list_path(query), op).await;
        let continues_stale_page =
            query.from.as_ref().is_some_and(|from| from.starts_with(STALE_TOKEN));
        if continues_stale_page && matches!(response.result, Err(StoreError::Invalid(_))) {
            response.result = Err(StoreError::Expired("the earlier pages were stale".to_owned()));
        }
        response.and_then(|body| {
            let list: List<'_, StoredTodo<'_>> =
                serde_json::from_slice(&body).map_err(unreadable)?;
            let items = list.items.iter().map(StoredTodo::entity).collect::<Result<_, _>>()?;
            let text = |text: Cow<'_, str>| text.into_owned();
            Ok(Page {
                items,
                next: list.metadata.next.filter(|next| !next.is_empty()).map(text),
                revision: list.metadata.resource_version.map(text).map(Revision),
            })
        })
    }

    fn get_stale(&self, code: &str) -> Option<Stale<Entity>> {
        let index = self.stale_index(Verb::Get)?;
        let age = index.age()?;
        let value = index.get(&self.name(code)).filter(|entity| entity.code == code)?;
        Some(Stale { value, age })
    }

    fn list_stale(&self, query: &Query) -> Option<Stale<Page>> {
        let after = match &query.from {
            Some(token) => token.strip_prefix(STALE_TOKEN)?,
            None => "",
        };
        let limit = if self.paged { query.page_size() } else { u32::MAX };
        let index = self.stale_index(Verb::List)?;
        let age = index.age()?;
        let page = index.page(query.when.as_deref(), after, limit).ok()?;
        let next = page.next.map(|name| format!("{STALE_TOKEN}{name}"));
        Some(Stale { value: Page { next, ..page }, age })
    }

    async fn update(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        let path = match self.path(&draft.code) {
            Ok(path) => path,
            Err(reason) => return Timed::unsent(reason),
        };
        if let Some(expected) = expected.filter(|revision| !is_version(&revision.0)) {
            return Timed::unsent(revision_mismatch(&draft.code, expected));
        }
        let mut version = expected.map(|revision| revision.0.clone());
        let mut sent = None;
        for attempt in 1.. {
            let body = match object::update_body(draft, op, version.as_deref()) {
                Ok(body) => body,
                Err(e) => return Timed::unsent(StoreError::Invalid(e.to_string())),
            };
            let mut response = self.request(Method::PATCH, &path, body, op).await;
            response.sent = *sent.get_or_insert(response.sent);
            let retry = matches!(response.result, Err(StoreError::Conflict(_)))
                && attempt < self.max_attempts;
            if !retry {
                return response.and_then(|body| written_entity(&body, draft, op));
            }
            match expected {
                None => tokio::time::sleep(RETRY_DELAY * attempt).await,
                Some(expected) => match self.version_if_unchanged(&path, expected).await {
                    None => return response.and_then(|body| written_entity(&body, draft, op)),
                    now => version = now,
                },
            }
        }
        Timed::unsent(too_many_conflicts(&draft.code))
    }

    async fn delete(
        &self,
        op: Option<OpId>,
        code: &str,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        let path = match self.path(code) {
            Ok(path) => path,
            Err(reason) => return Timed::unsent(reason),
        };
        let mut sent = None;
        for attempt in 1.. {
            let found =
                self.read(&path, op).await.and_then(|body| entity_to_delete(&body, code, expected));
            let first_sent = *sent.get_or_insert(found.sent);
            let Timed { result, done, status, .. } = found;
            let (entity, options) = match result {
                Ok(found) => found,
                Err(reason) => {
                    return Timed { result: Err(reason), sent: first_sent, done, status };
                }
            };
            let mut removed = self.request(Method::DELETE, &path, options, op).await;
            removed.sent = first_sent;
            let may_be_deleted = matches!(
                removed.result,
                Ok(_) | Err(StoreError::NotFound(_) | StoreError::Indeterminate(_))
            );
            if may_be_deleted && self.breaker.is_some() {
                self.index().forget(&self.name(code), &entity);
            }
            // A conflict means that the Todo or its status changed after the read.
            let retry =
                matches!(removed.result, Err(StoreError::Conflict(_))) && attempt < MAX_ATTEMPTS;
            if !retry {
                return removed.map(|_| entity);
            }
            tokio::time::sleep(RETRY_DELAY * attempt).await;
        }
        Timed::unsent(too_many_conflicts(code))
    }

    async fn transact(&self, _: Option<OpId>, _: &[Write<'_>]) -> Timed<Vec<Entity>> {
        let reason = "Kubernetes writes one object at a time, and has no transactions";
        Timed::unsent(StoreError::Unsupported(reason.to_owned()))
    }

    async fn changes(&self, from: Position) -> Timed<ChangeStream> {
        let at = match from {
            Position::After(revision) if is_version(&revision.0) => revision.0,
            Position::After(revision) => {
                let reason = format!("{revision:?} is not a valid revision");
                return Timed::unsent(StoreError::Invalid(reason));
            }
            Position::Now => {
                let now = self.read(&format!("{}?limit=1", self.collection), None).await;
                let now = now.and_then(|body| {
                    let now: Versioned<'_> = serde_json::from_slice(&body).map_err(unreadable)?;
                    Ok(now.metadata.resource_version.into_owned())
                });
                match now.result {
                    Ok(version) => version,
                    Err(reason) => {
                        let Timed { sent, done, status, .. } = now;
                        return Timed { result: Err(reason), sent, done, status };
                    }
                }
            }
        };
        changes::changes(&self.upstream, &self.collection, at).await.map(StreamExt::boxed)
    }
}
