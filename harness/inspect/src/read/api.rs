//! The only way to the inspected cluster. It sends nothing but GET requests, never requests Secrets,
//! and backs off after 429.
//!
//! A message of the API server can quote objects, so a [`Failure`] keeps no text of a response.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use http::header::{ACCEPT, CONNECTION, RETRY_AFTER};
use http::{Method, Request, Response, StatusCode, Uri};
use http_body_util::BodyExt;
use kube::Client;
use kube::client::Body;
use percent_encoding::percent_decode_str;
use serde::de::DeserializeOwned;
use tokio::time::{sleep, timeout};
use tower::BoxError;

/// Longer than the 30 s for which the API server waits for a webhook.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(40);

/// The pauses after each 429, unless `Retry-After` is longer.
const BACKOFF_SECONDS: [u64; 4] = [1, 2, 4, 8];
const MAX_RETRY_AFTER_SECONDS: u64 = 60;

pub const JSON: &str = "application/json";
pub const METADATA: &str = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1";

/// Why a request returned nothing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    #[error("your account lacks the permission; `kab inspect --print-role` prints the role")]
    Forbidden,
    #[error("the API server rejects your credentials (401)")]
    Unauthorized,
    #[error("the API server returns 404")]
    NotFound,
    #[error("the API server still returned 429 after kab had backed off")]
    Throttled,
    #[error("the request timed out after {} s", REQUEST_TIMEOUT.as_secs())]
    Timeout,
    #[error("the connection failed ({0})")]
    Connection(String),
    /// Contains one of [`CONVERSION_CAUSES`].
    #[error("its conversion webhook {0}")]
    Conversion(&'static str),
    #[error("the API server cannot decode a stored object")]
    Undecodable,
    #[error("the API server returns {0}")]
    Status(u16),
    #[error("the response has an unexpected format")]
    Malformed,
}

/// Parts of the API server's messages about a conversion webhook, and what kab prints instead.
const CONVERSION_CAUSES: [(&str, &str); 8] = [
    ("no endpoints available", "has no ready endpoint"),
    ("\" not found", "has no Service"),
    ("x509:", "has a certificate that the API server rejects"),
    ("unable to load root certificates", "has an invalid `caBundle`"),
    ("connection refused", "accepts no connections"),
    ("no such host", "has an unknown host name"),
    ("deadline exceeded", "does not respond in time"),
    ("", "returns an error"),
];

const DECODE_ERRORS: [&str; 4] =
    ["invalid group/version", "not decodable", "corrupt object", "failed to decode"];

impl Failure {
    fn of_response(status: StatusCode, body: &[u8]) -> Self {
        let text = String::from_utf8_lossy(body);
        let cause = CONVERSION_CAUSES.iter().find(|(part, _)| text.contains(part));
        match (status.as_u16(), cause) {
            (401, _) => Self::Unauthorized,
            (403, _) => Self::Forbidden,
            (404, _) => Self::NotFound,
            (_, Some((_, cause))) if text.contains("conversion webhook") => Self::Conversion(cause),
            _ if DECODE_ERRORS.iter().any(|part| text.contains(part)) => Self::Undecodable,
            (429, _) => Self::Throttled,
            (code, _) => Self::Status(code),
        }
    }
}

impl From<kube::Error> for Failure {
    fn from(error: kube::Error) -> Self {
        match &error {
            kube::Error::Api(status) => {
                let code = StatusCode::from_u16(status.code).unwrap_or_default();
                Self::of_response(code, status.message.as_bytes())
            }
            kube::Error::SerdeError(_) => Self::Malformed,
            _ => {
                let mut cause: &dyn std::error::Error = &error;
                while let Some(source) = cause.source() {
                    cause = source;
                }
                match cause.is::<tokio::time::error::Elapsed>() {
                    true => Self::Timeout,
                    false => Self::Connection(cause.to_string()),
                }
            }
        }
    }
}

/// serde's messages quote the input.
impl From<serde_json::Error> for Failure {
    fn from(_: serde_json::Error) -> Self {
        Self::Malformed
    }
}

pub struct Api {
    /// Enforces the rules of this module, also for discovery.
    pub(super) client: Client,
    requests: Arc<AtomicU64>,
}

impl Api {
    pub fn new(unrestricted: Client) -> Self {
        let requests = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&requests);
        let service = tower::service_fn(move |request| {
            forward(unrestricted.clone(), Arc::clone(&counter), request)
        });
        Self { client: Client::new(service, "default"), requests }
    }

    pub fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }

    /// Returns the body of a successful response, before it has arrived.
    pub async fn open(&self, path: &str, accept: &str) -> Result<Body, Failure> {
        self.send(Request::get(path).header(ACCEPT, accept)).await
    }

    /// Like [`Self::open`], but the next request uses another connection, which can reach another API server.
    pub async fn open_and_disconnect(&self, path: &str, accept: &str) -> Result<Body, Failure> {
        self.send(Request::get(path).header(ACCEPT, accept).header(CONNECTION, "close")).await
    }

    async fn send(&self, request: http::request::Builder) -> Result<Body, Failure> {
        let request = request.body(Body::empty());
        let response = self.client.send(request.map_err(|_| Failure::Malformed)?).await?;
        let (status, body) = (response.status(), response.into_body());
        match status.is_success() {
            true => Ok(body),
            false => Err(Failure::of_response(status, &read_all(body).await?)),
        }
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str, accept: &str) -> Result<T, Failure> {
        Ok(serde_json::from_slice(&read_all(self.open(path, accept).await?).await?)?)
    }
}

/// Calls `each` with the chunks of `body`. Fails if the server sends nothing for `silence`.
pub async fn read_chunks(
    mut body: Body,
    silence: Duration,
    mut each: impl FnMut(&[u8]),
) -> Result<(), Failure> {
    while let Some(frame) = timeout(silence, body.frame()).await.map_err(|_| Failure::Timeout)? {
        if let Some(chunk) = frame?.data_ref() {
            each(chunk);
        }
    }
    Ok(())
}

pub async fn read_all(body: Body) -> Result<Vec<u8>, Failure> {
    let mut all = Vec::new();
    read_chunks(body, REQUEST_TIMEOUT, |chunk| all.extend_from_slice(chunk)).await?;
    Ok(all)
}

async fn forward(
    client: Client,
    requests: Arc<AtomicU64>,
    request: Request<Body>,
) -> Result<Response<Body>, BoxError> {
    let (head, _) = request.into_parts();
    if head.method != Method::GET || is_for_secrets(&head.uri) {
        return Err("kab sends only GET requests, and none for Secrets".into());
    }
    let mut pauses = BACKOFF_SECONDS.into_iter();
    loop {
        requests.fetch_add(1, Ordering::Relaxed);
        let request = Request::from_parts(head.clone(), Body::empty());
        let response = timeout(REQUEST_TIMEOUT, client.send(request)).await??;
        let is_throttled = response.status() == StatusCode::TOO_MANY_REQUESTS;
        let Some(pause) = pauses.next().filter(|_| is_throttled) else { return Ok(response) };
        let retry_after = response.headers().get(RETRY_AFTER);
        let retry_after = retry_after.and_then(|value| value.to_str().ok()?.parse().ok());
        let seconds = pause.max(retry_after.unwrap_or(0)).min(MAX_RETRY_AFTER_SECONDS);
        sleep(Duration::from_secs(seconds)).await;
    }
}

fn is_for_secrets(uri: &Uri) -> bool {
    let path = percent_decode_str(uri.path()).decode_utf8_lossy();
    let segments: Vec<_> = path.split('/').filter(|segment| !segment.is_empty()).collect();
    segments.contains(&"..")
        || matches!(
            segments[..],
            ["api", _, "secrets", ..] | ["api", _, "namespaces", _, "secrets", ..]
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An API that returns `statuses` in order.
    fn scripted(statuses: &'static [u16]) -> Api {
        let mut statuses = statuses.iter();
        let server = tower::service_fn(move |_: Request<Body>| {
            let response = Response::builder().status(*statuses.next().unwrap());
            async move { response.body(Body::from(b"{}".to_vec())) }
        });
        Api::new(Client::new(server, "default"))
    }

    #[tokio::test]
    async fn a_429_is_repeated_and_other_errors_are_not() {
        let api = scripted(&[429, 200, 503]);
        assert!(api.open("/apis", JSON).await.is_ok());
        assert_eq!(api.requests(), 2);
        assert_eq!(api.open("/apis", JSON).await.err(), Some(Failure::Status(503)));
        assert_eq!(api.requests(), 3);
    }

    #[tokio::test]
    async fn writes_and_requests_for_secrets_are_never_sent() {
        let api = scripted(&[200]);
        for path in [
            "/api/v1/secrets?limit=1",
            "/api/v1/namespaces/a/secrets/b",
            "/api/v1/namespaces/a%2Fsecrets%2Fb/services/c",
            "/api/v1/namespaces/a/services/../secrets/b",
        ] {
            assert!(api.open(path, JSON).await.is_err(), "{path}");
        }
        let delete = Request::delete("/api/v1/namespaces/a").body(Body::empty()).unwrap();
        assert!(api.client.send(delete).await.is_err());
        assert_eq!(api.requests(), 0);
        assert!(api.open("/api/v1/namespaces/secrets/services/secrets", JSON).await.is_ok());
    }

    #[test]
    fn a_failure_quotes_no_message() {
        let message = b"conversion webhook for a/v1, Kind=B failed: bad password hunter2";
        let failure = Failure::of_response(StatusCode::INTERNAL_SERVER_ERROR, message);
        assert_eq!(failure.to_string(), "its conversion webhook returns an error");
    }
}
