//! Sends single HTTP requests, and selects values from their responses.
//!
//! Error statuses, timeouts and broken connections are ordinary responses here, because steps
//! measure them.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderName, HeaderValue, Request, Uri};
use kab_clients::http::exchange;
use kab_evidence::attempt::{Class, Selected};
use kab_evidence::clock::Mono;
use kab_evidence::credentials::{REDACTED, redact, registered};
use kab_evidence::error::with_causes;
use kab_evidence::exposition::{self, Line};
use kab_scenario::load::credentials::{is_about_secrets, selects_secret_data};
use kube::Client;
use kube::client::Body;
use sha2::{Digest, Sha256};

/// Selected texts above this many bytes are abbreviated.
const MAX_TEXT_BYTES: usize = 4096;

/// Bytes of the body that [`send_truncated`] keeps.
const TRUNCATED_BYTES: usize = 4 * EXCERPT;

/// Characters in the excerpt of a response.
const EXCERPT: usize = 300;

/// A request or its client could not be built.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    #[error(transparent)]
    Client(#[from] kab_cluster::client::ClientError),
    #[error("cannot create a client for {url}: {source}")]
    Plain { url: String, source: kab_cluster::route::RouteError },
    #[error("invalid request {method} {path}: {source}; check the path and the headers")]
    Invalid { method: String, path: String, source: http::Error },
    #[error("{url:?} is not a URL: {source}")]
    Url { url: String, source: http::uri::InvalidUri },
}

/// A client of the plain HTTP server at `url`.
pub fn plain(url: &str) -> Result<Client, RequestError> {
    let uri: Uri =
        url.parse().map_err(|source| RequestError::Url { url: url.to_owned(), source })?;
    let client = kab_cluster::client::connect_plain(uri);
    client.map_err(|source| RequestError::Plain { url: url.to_owned(), source })
}

/// A request, with a path relative to the client's server.
#[derive(Debug, Clone)]
pub struct HttpRequest {
    pub method: String,
    pub path: String,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl HttpRequest {
    pub fn new(method: &str, path: &str) -> Self {
        Self { method: method.into(), path: path.into(), headers: Vec::new(), body: Vec::new() }
    }

    /// Requests JSON, unless there is an `accept` header already.
    pub fn accept_json(self) -> Self {
        self.default_header("accept", "application/json")
    }

    /// Sets the body, and its content type unless there is one already.
    pub fn with_body(self, content_type: &str, body: impl Into<Vec<u8>>) -> Self {
        Self { body: body.into(), ..self }.default_header("content-type", content_type)
    }

    /// Sets a body of JSON, which for a PATCH is a merge patch.
    pub fn with_json(self, body: String) -> Self {
        let is_patch = self.method == "PATCH";
        self.with_body(
            if is_patch { "application/merge-patch+json" } else { "application/json" },
            body,
        )
    }

    fn default_header(mut self, name: &str, value: &str) -> Self {
        if self.headers.iter().all(|(present, _)| present != name) {
            self.headers.push((name.to_owned(), value.to_owned()));
        }
        self
    }
}

/// The outcome of a request. `status` is `None` if the server did not respond.
#[derive(Debug)]
pub struct HttpResponse {
    /// When the request was sent, on the monotonic clock.
    pub sent: Mono,
    /// When the response was complete, or the request failed.
    pub done: Mono,
    pub status: Option<u16>,
    /// The kind of outcome, such as applied, conflict or unknown.
    pub class: Class,
    /// The body, or its beginning.
    pub body: Bytes,
    /// Bytes of the whole body.
    pub size: u64,
    /// The start of the body, or the reason why there was no response.
    pub excerpt: String,
}

/// Sends `request` once. Fails only if the request is malformed.
pub async fn send(
    client: &Client,
    request: &HttpRequest,
    deadline: Duration,
) -> Result<HttpResponse, RequestError> {
    read(client, request, deadline, usize::MAX).await
}

/// Like [`send`], but keeps only the start of the body, so that concurrent large responses do not
/// fill kab's memory.
pub async fn send_truncated(
    client: &Client,
    request: &HttpRequest,
    deadline: Duration,
) -> Result<HttpResponse, RequestError> {
    read(client, request, deadline, TRUNCATED_BYTES).await
}

/// Like [`send`], but reads only the status. Then it keeps the response open for `stall`, as a hung client does.
pub async fn send_and_stall(
    client: &Client,
    request: &HttpRequest,
    deadline: Duration,
    stall: Duration,
) -> Result<HttpResponse, RequestError> {
    let built = build(request)?;
    let mut unread = None;
    let status = async {
        let response = unread.insert(client.send(built).await?);
        Ok((response.status().as_u16(), Bytes::new(), 0))
    };
    let response = timed(request, deadline, status).await;
    if response.class == Class::Applied {
        tokio::time::sleep(stall).await;
    }
    Ok(response)
}

async fn read(
    client: &Client,
    request: &HttpRequest,
    deadline: Duration,
    keep: usize,
) -> Result<HttpResponse, RequestError> {
    Ok(timed(request, deadline, exchange(client, build(request)?, keep)).await)
}

/// Awaits the status, the kept part and the size of the response to `request`.
async fn timed(
    request: &HttpRequest,
    deadline: Duration,
    exchange: impl Future<Output = Result<(u16, Bytes, u64), Box<dyn Error + Send + Sync>>>,
) -> HttpResponse {
    let sent = Mono::now();
    let result = tokio::time::timeout(deadline, exchange).await;
    let done = Mono::now();
    let no_response = |class, excerpt| HttpResponse {
        sent,
        done,
        status: None,
        class,
        body: Bytes::new(),
        size: 0,
        excerpt,
    };
    match result {
        Err(_) => no_response(Class::Indeterminate, format!("no response within {deadline:?}")),
        Ok(Err(error)) => no_response(class_of(&*error), with_causes(&*error)),
        Ok(Ok((status, body, size))) => HttpResponse {
            sent,
            done,
            status: Some(status),
            class: Class::of_status(status),
            excerpt: excerpt(&request.path, status, &body),
            body,
            size,
        },
    }
}

fn excerpt(path: &str, status: u16, body: &[u8]) -> String {
    if status < 300 && is_about_secrets(path) {
        return REDACTED.to_owned();
    }
    let start = String::from_utf8_lossy(&body[..body.len().min(TRUNCATED_BYTES)]);
    registered().redact_words(&start).chars().take(EXCERPT).collect()
}

/// Returns the form in which a run stores the value at `pointer` in the response to `path`. A credential
/// becomes a fingerprint, which claims can still compare.
pub fn without_credentials(selected: Selected, path: &str, pointer: &str) -> Selected {
    match selected {
        Selected::Text(text) => {
            Selected::Text(stored_text(text, selects_secret_data(path, pointer)))
        }
        other => other,
    }
}

/// Returns a fingerprint of `text` if it contains a credential, or `is_secret`.
pub fn stored_text(text: String, is_secret: bool) -> String {
    let credentials = registered();
    match !text.is_empty() && (is_secret || credentials.occur_in(&text)) {
        true => credentials.fingerprint(&text),
        false => text,
    }
}

/// Converts `request` for kube's client. Fails if its method, path or a header is invalid.
pub fn build(request: &HttpRequest) -> Result<Request<Body>, RequestError> {
    let bad = |source| RequestError::Invalid {
        method: request.method.clone(),
        path: request.path.clone(),
        source,
    };
    let mut builder = Request::builder().method(request.method.as_str()).uri(request.path.as_str());
    for (name, value) in &request.headers {
        let header = HeaderName::try_from(name).map_err(http::Error::from).map_err(bad)?;
        let value = HeaderValue::try_from(value).map_err(http::Error::from).map_err(bad)?;
        builder = builder.header(header, value);
    }
    builder.body(Body::from(request.body.clone())).map_err(bad)
}

/// Classifies a transport error. Only a failed connect proves that the request had no effect.
fn class_of(error: &(dyn Error + 'static)) -> Class {
    let mut cause = Some(error);
    while let Some(error) = cause {
        let refused = error.downcast_ref::<hyper_util::client::legacy::Error>();
        if refused.is_some_and(hyper_util::client::legacy::Error::is_connect) {
            return Class::Unavailable;
        }
        cause = error.source();
    }
    Class::Indeterminate
}

/// Looks up a JSON pointer or a metric in `body`. Returns `None` if the body is not JSON and has no
/// such metric. With `stream`, the body is a sequence of JSON values, treated as an array.
pub fn select(body: &[u8], select: &str, stream: bool) -> Option<Selected> {
    let json: Result<serde_json::Value, _> = match stream {
        true => {
            serde_json::Deserializer::from_slice(body).into_iter::<serde_json::Value>().collect()
        }
        false => serde_json::from_slice(body),
    };
    let Ok(json) = json else { return metric(body, select).map(Selected::Number) };
    let entries = |n: usize| Selected::Entries(u64::try_from(n).unwrap_or(u64::MAX));
    Some(match json.pointer(select) {
        None | Some(serde_json::Value::Null) => Selected::Absent,
        Some(serde_json::Value::Bool(flag)) => Selected::Flag(*flag),
        Some(serde_json::Value::Number(number)) => {
            number.as_f64().map_or(Selected::Absent, Selected::Number)
        }
        Some(serde_json::Value::String(text)) => Selected::Text(bounded(text)),
        Some(serde_json::Value::Array(items)) => entries(items.len()),
        Some(serde_json::Value::Object(fields)) => entries(fields.len()),
    })
}

/// The sum of all values of the metric `/NAME` in a text: lines such as `NAME{a="b"} 1` of Prometheus, or
/// `# NAME = 1` of a Go profile. `/NAME/a=b` counts only the samples with that label.
fn metric(body: &[u8], select: &str) -> Option<f64> {
    let mut parts = select.strip_prefix('/')?.split('/');
    let name = parts.next().filter(|name| !name.is_empty())?;
    let wanted: Vec<_> = parts.map(|label| label.split_once('=')).collect::<Option<_>>()?;
    let values = std::str::from_utf8(body).ok()?.lines().filter_map(|line| {
        match exposition::parse(line.as_bytes()).ok()? {
            Line::Sample(sample) if sample.name == name => {
                let has = |&(key, text): &(&str, &str)| {
                    sample.labels.iter().any(|(label, value)| label == key && value == text)
                };
                // A label that has not occurred yet counts as 0.
                Some(if wanted.iter().all(has) { sample.value } else { 0.0 })
            }
            _ => line.strip_prefix("# ")?.strip_prefix(name)?.strip_prefix(" = ")?.parse().ok(),
        }
    });
    values.reduce(|sum, value| sum + value).filter(|sum| sum.is_finite())
}

/// Abbreviates a long text to its start and its SHA-256, so that different texts stay different.
fn bounded(text: &str) -> String {
    if text.len() <= MAX_TEXT_BYTES {
        return text.to_owned();
    }
    let start: String = redact(text).chars().take(EXCERPT).collect();
    let digest = Sha256::digest(text.as_bytes());
    let hex: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{start}… (sha256:{hex})")
}

/// Formats a selected value for use as a placeholder.
pub fn as_text(selected: &Selected) -> Option<String> {
    Some(match selected {
        Selected::Absent => return None,
        Selected::Text(text) => text.clone(),
        Selected::Number(number) => number.to_string(),
        Selected::Flag(flag) => flag.to_string(),
        Selected::Entries(count) => count.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selected_values_keep_their_type() {
        let body = br#"{"a":[1,2],"t":"x","n":1.5,"f":false,"z":null,"d":{"tls.crt":"pem"}}"#;
        let found = |pointer| select(body, pointer, false).unwrap();
        assert_eq!(found("/a"), Selected::Entries(2));
        assert_eq!(found(""), Selected::Entries(6));
        assert_eq!(found("/a/1"), Selected::Number(2.0));
        assert_eq!(found("/t"), Selected::Text("x".into()));
        assert_eq!(found("/f"), Selected::Flag(false));
        assert_eq!(found("/d/tls.crt"), Selected::Text("pem".into()));
        assert_eq!((found("/z"), found("/nowhere")), (Selected::Absent, Selected::Absent));
        assert_eq!(select(b"no JSON", "", false), None);
        let events = b"{\"type\":\"ADDED\"}\n{\"type\":\"ERROR\"}\n";
        assert_eq!(select(events, "", true), Some(Selected::Entries(2)));
        assert_eq!(select(events, "/1/type", true), Some(Selected::Text("ERROR".into())));
        assert_eq!(as_text(&Selected::Number(7.0)).unwrap(), "7");
    }

    #[test]
    fn tokens_and_the_data_of_secrets_are_not_stored_but_stay_comparable() {
        let (secret, map) = ("/api/v1/namespaces/a/secrets/b", "/api/v1/namespaces/a/configmaps/b");
        let stored = |text: &str, path, pointer| {
            as_text(&without_credentials(Selected::Text(text.into()), path, pointer)).unwrap()
        };
        let [a, same, other] = ["YQ==", "YQ==", "Yg=="].map(|text| stored(text, secret, "/data/a"));
        assert!(a.starts_with(REDACTED) && a == same && a != other, "{a} {other}");
        assert!(stored("eyJhbG.eyJzdW.c2ln", map, "/status/token").starts_with(REDACTED));
        assert_eq!(stored("b", secret, "/metadata/name") + &stored("c", map, "/data/a"), "bc");
        let excerpts = [(secret, 200), (secret, 403), (map, 200)];
        let excerpts = excerpts.map(|(path, status)| excerpt(path, status, b"a eyJhbG.eyJz"));
        assert_eq!(excerpts, ["[redacted]", "a [redacted]", "a [redacted]"]);
    }

    #[test]
    fn a_metric_is_selected_from_a_text_by_its_whole_name() {
        let body = b"# HELP calls 9\ncalls{a=\"b c\"} 2\ncalls 1e1\ncalls_sum 5\n# HeapAlloc = 7\n";
        assert_eq!(select(body, "/calls", false), Some(Selected::Number(12.0)));
        assert_eq!(select(body, "/calls/a=b c", false), Some(Selected::Number(2.0)));
        assert_eq!(select(body, "/calls/a=b", false), Some(Selected::Number(0.0)));
        assert_eq!(select(body, "/HeapAlloc", false), Some(Selected::Number(7.0)));
        assert_eq!((select(body, "/Heap", false), select(body, "/", false)), (None, None));
    }

    #[test]
    fn abbreviated_texts_stay_distinct() {
        let long = |end: char| bounded(&("é".repeat(5_000) + &end.to_string()));
        assert!(long('a').len() < 1_000);
        assert_ne!(long('a'), long('b'));
        assert_eq!(bounded("short"), "short");
    }

    #[tokio::test]
    async fn a_failed_connect_is_unavailable_and_a_disconnect_is_indeterminate() {
        kab_cluster::client::install_tls_provider();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let client = plain(&format!("http://{address}")).unwrap();
        let request = HttpRequest::new("POST", "/x").with_body("application/json", "{}");
        let minute = Duration::from_secs(60);
        let hang_up = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut begun = [0; 1];
            tokio::io::AsyncReadExt::read_exact(&mut stream, &mut begun).await.unwrap();
        };
        let (response, ()) = tokio::join!(send(&client, &request, minute), hang_up);
        let response = response.unwrap();
        assert_eq!((response.status, response.class), (None, Class::Indeterminate));
        drop(listener);
        let response = send(&client, &request, minute).await.unwrap();
        assert_eq!((response.status, response.class), (None, Class::Unavailable), "{response:?}");
        let odd = HttpRequest { path: "/a b".into(), ..request };
        assert!(send(&client, &odd, minute).await.is_err());
    }
}
