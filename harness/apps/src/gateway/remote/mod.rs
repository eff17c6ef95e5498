//! A client of the gateway's REST API that implements [`Store`], so that the same conformance tests
//! cover a store and the gateway in front of it.
//!
//! With the naive gateway, all errors are [`StoreError::Indeterminate`], because they share one
//! status. Listed entities have an empty revision there.

use bytes::Bytes;
use futures::stream::StreamExt;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::id::{OpId, TRACEPARENT};
use serde::Serialize;
use serde_json::json;

use crate::defect::{Defect, Defects};
use crate::gateway::messages::{PageView, TodoView, WrittenView};
use crate::gateway::precondition::revision;
use crate::gateway::{CHANGES_PATH, TODO_PATH, TRANSACTIONS_PATH};
use crate::outbound::HttpClient;
use crate::store::url::escaped;
use crate::store::{
    ChangeStream, Draft, Entity, Limitation, Page, Position, Query, Revision, Store, StoreError,
    Timed, Write,
};

mod errors;
mod stream;

use errors::classify;

/// A [`Store`] that sends each request to a gateway.
#[derive(Debug, Clone)]
pub struct RemoteStore {
    outbound: HttpClient,
    /// Base URL, such as `http://127.0.0.1:41001`.
    url: String,
    limitations: Vec<Limitation>,
}

/// Returns the features that a gateway with `defects` lacks. `of_store` lists those that its store
/// lacks.
pub fn limitations(of_store: &[Limitation], defects: &Defects) -> Vec<Limitation> {
    let mut limitations = of_store.to_vec();
    if defects.has(Defect::OneStatus) {
        limitations.push(Limitation::OneRefusal);
    }
    limitations
}

/// A fully read response.
struct Reply {
    headers: HeaderMap,
    body: Bytes,
}

impl RemoteStore {
    /// Creates a client for the gateway at `url`, which has these `limitations`.
    pub fn new(url: &str, limitations: Vec<Limitation>) -> Self {
        let url = url.trim_end_matches('/').to_owned();
        Self { outbound: HttpClient::new(), url, limitations }
    }

    fn request(
        &self,
        method: Method,
        path: &str,
        op: Option<OpId>,
        expected: Option<&Revision>,
        body: Vec<u8>,
    ) -> Result<Request<Full<Bytes>>, StoreError> {
        let json = HeaderValue::from_static("application/json");
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url))
            .header(header::CONTENT_TYPE, json);
        if let Some(op) = op {
            request = request.header(TRACEPARENT, op.traceparent());
        }
        if let Some(expected) = expected {
            request = request.header(header::IF_MATCH, format!("\"{expected}\""));
        }
        request.body(Full::from(body)).map_err(|e| StoreError::Invalid(e.to_string()))
    }

    async fn send(&self, request: Result<Request<Full<Bytes>>, StoreError>) -> Timed<Reply> {
        let request = match request {
            Ok(request) => request,
            Err(reason) => return Timed::unsent(reason),
        };
        let sent = Mono::now();
        let (status, result) = match self.exchange(request).await {
            Ok((status, reply)) if status.is_success() => (Some(status), Ok(reply)),
            Ok((status, Reply { headers, body })) => {
                (Some(status), Err(classify(status, &headers, &body)))
            }
            Err(reason) => (None, Err(reason)),
        };
        Timed { result, sent, done: Mono::now(), status: status.map(|status| status.as_u16()) }
    }

    async fn exchange(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<(StatusCode, Reply), StoreError> {
        let is_read = request.method() == Method::GET;
        let lost = |reason: String| match is_read {
            true => StoreError::Unavailable(reason),
            false => StoreError::Indeterminate(reason),
        };
        let response = self.outbound.send(request).await.map_err(|e| {
            let reason = with_causes(&e);
            // Without a connection, nothing was sent.
            if e.is_connect() { StoreError::Unavailable(reason) } else { lost(reason) }
        })?;
        let (head, body) = response.into_parts();
        let body = body.collect().await.map_err(|e| lost(with_causes(&e)))?.to_bytes();
        Ok((head.status, Reply { headers: head.headers, body }))
    }

    async fn entity_request(
        &self,
        method: Method,
        code: &str,
        op: Option<OpId>,
        expected: Option<&Revision>,
        body: Vec<u8>,
    ) -> Timed<Entity> {
        let path = format!("{TODO_PATH}/{}", escaped(code));
        let request = self.request(method, &path, op, expected, body);
        self.send(request).await.and_then(|reply| reply.entity())
    }
}

impl Reply {
    fn entity(&self) -> Result<Entity, StoreError> {
        let view: TodoView<'_> = self.json()?;
        let mut entity = entity(view);
        if entity.revision.0.is_empty()
            && let Some(tag) = self.headers.get(header::ETAG).and_then(revision)
        {
            entity.revision = tag;
        }
        Ok(entity)
    }

    fn json<'a, T: serde::Deserialize<'a>>(&'a self) -> Result<T, StoreError> {
        serde_json::from_slice(&self.body).map_err(|e| unreadable(&e))
    }
}

/// Returns the error for a successful response that cannot be decoded.
fn unreadable(error: &serde_json::Error) -> StoreError {
    StoreError::Indeterminate(format!("cannot read the gateway's response: {error}"))
}

fn entity(view: TodoView<'_>) -> Entity {
    Entity {
        records: view.records,
        id: view.id.into_owned(),
        code: view.code.into_owned(),
        message: view.message.into_owned(),
        when: view.when.into_owned(),
        revision: Revision(view.revision.unwrap_or_default().into_owned()),
        op: None,
    }
}

fn to_json<T: Serialize>(value: &T) -> Vec<u8> {
    // Serializing strings cannot fail.
    serde_json::to_vec(value).unwrap_or_default()
}

fn list_path(query: &Query) -> String {
    let limit = query.limit.map(|limit| ("limit", limit.to_string()));
    let from = query.from.as_ref().map(|from| ("continue", escaped(from)));
    let when = query.when.as_ref().map(|when| ("when", escaped(when)));
    let params = [limit, from, when].into_iter().flatten();
    let params: Vec<_> = params.map(|(name, value)| format!("{name}={value}")).collect();
    match params.is_empty() {
        true => TODO_PATH.to_owned(),
        false => format!("{TODO_PATH}?{}", params.join("&")),
    }
}

/// Decodes a list: a bare array from the naive gateway, or else a page.
fn page(reply: &Reply) -> Result<Page, StoreError> {
    if let Ok(items) = serde_json::from_slice::<Vec<TodoView<'_>>>(&reply.body) {
        let items = items.into_iter().map(entity).collect();
        return Ok(Page { items, next: None, revision: None });
    }
    let page: PageView<'_> = reply.json()?;
    Ok(Page {
        items: page.items.into_iter().map(entity).collect(),
        next: page.next.map(|next| next.into_owned()),
        revision: page.revision.map(|revision| Revision(revision.into_owned())),
    })
}

impl Store for RemoteStore {
    fn limitations(&self) -> Vec<Limitation> {
        self.limitations.clone()
    }

    async fn create(&self, op: Option<OpId>, draft: &Draft<'_>) -> Timed<Entity> {
        let request = self.request(Method::POST, TODO_PATH, op, None, to_json(draft));
        self.send(request).await.and_then(|reply| reply.entity())
    }

    async fn get(&self, op: Option<OpId>, code: &str) -> Timed<Entity> {
        self.entity_request(Method::GET, code, op, None, Vec::new()).await
    }

    async fn list(&self, op: Option<OpId>, query: &Query) -> Timed<Page> {
        let request = self.request(Method::GET, &list_path(query), op, None, Vec::new());
        self.send(request).await.and_then(|reply| page(&reply))
    }

    async fn update(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        self.entity_request(Method::PUT, &draft.code, op, expected, to_json(draft)).await
    }

    async fn delete(
        &self,
        op: Option<OpId>,
        code: &str,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        self.entity_request(Method::DELETE, code, op, expected, Vec::new()).await
    }

    async fn transact(&self, op: Option<OpId>, writes: &[Write<'_>]) -> Timed<Vec<Entity>> {
        let body = to_json(&json!({ "writes": writes }));
        let request = self.request(Method::POST, TRANSACTIONS_PATH, op, None, body);
        self.send(request).await.and_then(|reply| {
            let written: WrittenView<'_> = reply.json()?;
            Ok(written.entities.into_iter().map(entity).collect())
        })
    }

    async fn changes(&self, from: Position) -> Timed<ChangeStream> {
        let path = match from {
            Position::Now => CHANGES_PATH.to_owned(),
            Position::After(revision) => format!("{CHANGES_PATH}?after={}", escaped(&revision.0)),
        };
        let request = match self.request(Method::GET, &path, None, None, Vec::new()) {
            Ok(request) => request,
            Err(reason) => return Timed::unsent(reason),
        };
        let sent = Mono::now();
        let (status, result) = self.open(request).await;
        let result = result.map(|body| stream::changes(body).boxed());
        Timed { result, sent, done: Mono::now(), status: status.map(|status| status.as_u16()) }
    }
}

impl RemoteStore {
    /// Starts a streaming request, and returns once the response headers arrive.
    async fn open(
        &self,
        request: Request<Full<Bytes>>,
    ) -> (Option<StatusCode>, Result<Incoming, StoreError>) {
        let response = match self.outbound.send(request).await {
            Ok(response) => response,
            Err(e) => return (None, Err(StoreError::Unavailable(with_causes(&e)))),
        };
        let (head, body) = response.into_parts();
        let result = match head.status.is_success() {
            true => Ok(body),
            false => Err(match body.collect().await {
                Ok(body) => classify(head.status, &head.headers, &body.to_bytes()),
                Err(e) => StoreError::Unavailable(with_causes(&e)),
            }),
        };
        (Some(head.status), result)
    }
}
