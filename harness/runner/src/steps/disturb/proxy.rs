//! The proxy between the operator and the API server. It records writes and injects faults.
//!
//! It forwards the operator's own token, so permissions stay as they are. Each fault is one that a
//! real cluster produces: a conflict comes from the API server after a real change, and a watch
//! skips events only when it expires.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures::stream;
use http::header::{
    ACCEPT, ACCEPT_ENCODING, AUTHORIZATION, CONTENT_TYPE, HOST, TRANSFER_ENCODING, UPGRADE,
};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::{Frame, Incoming};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};
use tokio::sync::{OwnedMutexGuard, watch};
use tokio::time::timeout;

use super::call::Call;
use super::case::WriteFault;
use super::controllers::MISSING_RESOURCES;
use super::state::CONFLICT_ANNOTATION;
use super::traffic::{Injection, Traffic};
use crate::sync::locked;

pub type BoxError = Box<dyn std::error::Error + Send + Sync>;
type ProxyBody = UnsyncBoxBody<Bytes, BoxError>;

/// kab's write can itself wait for the operator's, if the operator's webhook sends one.
const OWN_WRITE_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Proxy {
    /// Has no credentials of its own.
    upstream: Client,
    admin: Client,
    /// The `Authorization` header of the operator.
    authorization: String,
    traffic: Mutex<Traffic>,
    gate: watch::Sender<Gate>,
    own_write: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug, Default)]
struct Gate {
    /// The resource whose watch events are held back.
    held: Option<String>,
    /// How often held events were discarded.
    expirations: u64,
}

impl Proxy {
    /// `upstream` forwards the requests of the operator, which has `token`. `admin` changes objects
    /// to cause conflicts.
    pub fn new(upstream: Client, token: &str, admin: Client) -> Self {
        let (traffic, gate, own_write) = Default::default();
        Self { upstream, admin, authorization: format!("Bearer {token}"), traffic, gate, own_write }
    }

    /// Locks the record of the operator's requests and of the pending fault.
    pub fn traffic(&self) -> MutexGuard<'_, Traffic> {
        locked(&self.traffic)
    }

    /// Keeps the operator's writes from being recorded until the result is dropped. The operator can react to a
    /// write of kab before kab has the response, with which it must compare the operator's.
    pub async fn begin_own_write(&self) -> OwnedMutexGuard<()> {
        Arc::clone(&self.own_write).lock_owned().await
    }

    /// Holds back the watch events of `resource`, until they are released or discarded.
    pub fn hold_events(&self, resource: &str) {
        self.gate.send_modify(|gate| gate.held = Some(resource.to_owned()));
    }

    pub fn held_resource(&self) -> Option<String> {
        self.gate.borrow().held.clone()
    }

    pub fn release_events(&self) {
        self.gate.send_modify(|gate| gate.held = None);
    }

    /// Discards the held events, and ends their watches with `410 Gone`.
    pub fn expire_watches(&self) {
        self.gate
            .send_modify(|gate| *gate = Gate { held: None, expirations: gate.expirations + 1 });
    }

    /// Forwards in a task of its own, so that a write is recorded even if the operator disconnects.
    pub async fn handle(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> Result<Response<ProxyBody>, BoxError> {
        let task = tokio::spawn(async move {
            self.traffic().in_flight += 1;
            let (head, body) = request.into_parts();
            let response = match body.collect().await {
                Ok(body) => self.forward(head, body.to_bytes()).await,
                Err(error) => Err(error.into()),
            };
            self.traffic().in_flight -= 1;
            response
        });
        task.await?
    }

    async fn forward(&self, mut head: Parts, body: Bytes) -> Result<Response<ProxyBody>, BoxError> {
        for name in [HOST, ACCEPT_ENCODING, TRANSFER_ENCODING] {
            head.headers.remove(name);
        }
        let call = Call::parse(&head.method, &head.uri);
        if let Some(call) = call.as_ref().filter(|call| call.verb == "watch")
            && head.headers.contains_key(UPGRADE)
        {
            // A server without WebSockets responds like this, and fabric8 then watches with HTTP.
            self.traffic().declined.insert(call.resource.clone());
            return Ok(Response::new(whole(Bytes::new())));
        }
        self.traffic().reads_missing |=
            call.as_ref().is_some_and(|call| MISSING_RESOURCES.contains(&&*call.resource));
        if call.as_ref().is_some_and(|call| call.changes_state() || call.verb == "watch") {
            accept_only_json(&mut head.headers)?;
        }
        let request = Request::from_parts(head, body);
        if let Some(call) = call.as_ref().filter(|call| call.changes_state()) {
            return self.write(call, request).await;
        }
        let response = self.upstream.send(request.map(Body::from)).await?;
        if let Some(call) = call.filter(|_| response.status().is_success()) {
            let mut traffic = self.traffic();
            match call.verb {
                "update" | "patch" if call.is_lease() => traffic.leases.extend(call.object_path()),
                "list" => traffic.listed.extend([call.resource]),
                "watch" => {
                    traffic.listed.insert(call.resource.clone());
                    traffic.watched.insert(call.resource.clone());
                    return Ok(
                        response.map(|body| gated(body, call.resource, self.gate.subscribe()))
                    );
                }
                _ => {}
            }
        }
        Ok(response.map(|body| body.map_err(BoxError::from).boxed_unsync()))
    }

    async fn write(
        &self,
        call: &Call,
        request: Request<Bytes>,
    ) -> Result<Response<ProxyBody>, BoxError> {
        let has_version = memchr::memmem::find(request.body(), b"resourceVersion").is_some();
        let is_conditional = call.name.is_some() && (call.verb == "update" || has_version);
        // Any local user can connect, and the API server has not yet checked this request.
        let is_operator =
            request.headers().get(AUTHORIZATION).is_some_and(|sent| *sent == self.authorization);
        let before = self.traffic().life.fault_at(call).filter(|_| is_operator);
        match (before, call.object_path()) {
            (Some(WriteFault::Conflict), Some(path)) if is_conditional => self.touch(&path).await?,
            (Some(WriteFault::StaleCache), _) => self.hold_events(&call.resource),
            _ => {}
        }
        let (head, body) = self.upstream.send(request.map(Body::from)).await?.into_parts();
        let body = body.collect_bytes().await?;
        drop(timeout(OWN_WRITE_TIMEOUT, self.own_write.lock()).await);

        let mut traffic = self.traffic();
        // Concurrent writes are numbered by their responses.
        let after = traffic.life.fault_at(call);
        let is_applied =
            traffic.record(call, is_conditional, head.status, &String::from_utf8_lossy(&body));
        match (before, after) {
            (_, Some(WriteFault::Kill)) if is_applied => {
                traffic.life.injection = Injection::Done;
                traffic.operator.iter().for_each(|operator| operator.kill());
                return Err("the operator was killed".into());
            }
            (_, Some(WriteFault::LostResponse)) if is_applied => {
                traffic.life.injection = Injection::Done;
                let status = failure(504, "Timeout", "kab dropped the response to this request");
                let response = Response::builder().status(StatusCode::GATEWAY_TIMEOUT);
                let response = response.header(CONTENT_TYPE, "application/json");
                return Ok(response.body(whole(status.to_string().into()))?);
            }
            // A failed `test` of a JSON patch returns 422.
            (Some(WriteFault::Conflict), _) if matches!(head.status.as_u16(), 409 | 422) => {
                traffic.life.injection = Injection::Done;
            }
            (Some(WriteFault::Conflict), _) if is_applied => {
                traffic.life.injection = Injection::Overwritten;
            }
            (Some(WriteFault::StaleCache), _) => traffic.life.injection = Injection::Done,
            _ => {}
        }
        Ok(Response::from_parts(head, whole(body)))
    }

    /// Gives the object a new resourceVersion, and leaves its content as it is.
    async fn touch(&self, path: &str) -> Result<(), BoxError> {
        for value in [json!("true"), Value::Null] {
            let patch = json!({ "metadata": { "annotations": { CONFLICT_ANNOTATION: value } } });
            let request = Request::patch(path).header(CONTENT_TYPE, "application/merge-patch+json");
            self.admin.send(request.body(patch.to_string().into_bytes().into())?).await?;
        }
        Ok(())
    }
}

/// Removes Protobuf and CBOR from `Accept`. Clients decode a response by its content type.
fn accept_only_json(headers: &mut HeaderMap) -> Result<(), BoxError> {
    let accepted = headers.get(ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let types = accepted.split(',').map(str::trim);
    let variants = types.filter(|one| one.starts_with("application/json;"));
    let json: Vec<_> = variants.chain(["application/json"]).collect();
    headers.insert(ACCEPT, HeaderValue::try_from(json.join(","))?);
    Ok(())
}

/// Passes on the events of a watch, in whole lines, while the gate is open for `resource`.
fn gated(body: Body, resource: String, gate: watch::Receiver<Gate>) -> ProxyBody {
    let open = Some((body, BytesMut::new(), resource, gate));
    let lines = stream::unfold(open, |open| async move {
        let (mut body, mut buffer, resource, mut gate) = open?;
        let lines = loop {
            if let Some(end) = memchr::memrchr(b'\n', &buffer) {
                break buffer.split_to(end + 1).freeze();
            }
            buffer.extend_from_slice(&body.frame().await?.ok()?.into_data().ok()?);
        };
        let before = gate.borrow().expirations;
        let is_open = |gate: &Gate| gate.held.as_ref() != Some(&resource);
        let after = gate.wait_for(is_open).await.ok()?.expirations;
        if after != before {
            let status = failure(410, "Expired", "too old resource version");
            let event = format!("{}\n", json!({ "type": "ERROR", "object": status }));
            return Some((Ok(Frame::data(event.into())), None));
        }
        Some((Ok(Frame::data(lines)), Some((body, buffer, resource, gate))))
    });
    StreamBody::new(lines).boxed_unsync()
}

fn failure(code: u16, reason: &str, message: &str) -> Value {
    json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure",
        "message": message, "reason": reason, "code": code,
    })
}

fn whole(body: Bytes) -> ProxyBody {
    Full::new(body).map_err(BoxError::from).boxed_unsync()
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::super::case::{Phase, WriteId};
    use super::*;

    /// Returns a client whose server responds with `status`, and counts its requests in `count`.
    fn client(status: StatusCode, count: Arc<Mutex<usize>>) -> Client {
        let respond = move |_: Request<Body>| {
            *locked(&count) += 1;
            let response = Response::builder().status(status).body(Body::empty()).unwrap();
            std::future::ready(Ok::<_, Infallible>(response))
        };
        Client::new(tower::service_fn(respond), "default")
    }

    #[tokio::test]
    async fn a_watch_must_use_http() {
        let forwarded = Arc::default();
        let upstream = client(StatusCode::OK, Arc::clone(&forwarded));
        let proxy = Proxy::new(upstream.clone(), "own", upstream);
        let watch = || Request::get("/api/v1/secrets?watch=true");
        for (request, expected) in [(watch().header(UPGRADE, "websocket"), 0), (watch(), 1)] {
            let (head, ()) = request.body(()).unwrap().into_parts();
            assert_eq!(proxy.forward(head, Bytes::new()).await.unwrap().status(), StatusCode::OK);
            let traffic = proxy.traffic();
            let counts = (*locked(&forwarded), traffic.watched.len(), traffic.declined.len());
            assert_eq!(counts, (expected, expected, 1));
        }
    }

    #[tokio::test]
    async fn only_the_operator_can_trigger_a_conflict() {
        let patches = Arc::default();
        let admin = client(StatusCode::OK, Arc::clone(&patches));
        let proxy = Proxy::new(client(StatusCode::CONFLICT, Arc::default()), "own", admin);
        let (resource, phase) = ("configmaps".to_owned(), Phase::Create);
        let write = WriteId { phase, verb: "update", resource, subresource: None, repeats: 0 };
        proxy.traffic().life.fault = Some((write, WriteFault::Conflict));
        for (token, expected) in [("other", (0, Injection::Pending)), ("own", (2, Injection::Done))]
        {
            let request = Request::put("/api/v1/namespaces/a/configmaps/b");
            let request = request.header(AUTHORIZATION, format!("Bearer {token}"));
            let request = request.body(Bytes::new()).unwrap();
            let call = Call::parse(request.method(), request.uri()).unwrap();
            proxy.write(&call, request).await.unwrap();
            assert_eq!((*locked(&patches), proxy.traffic().life.injection), expected, "{token}");
        }
    }
}
