//! Posts one notification to the subscriber and records its span. The caller handles retries.

use std::sync::Arc;
use std::time::Duration;

use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::id::{RESOURCE_VERSION, TRACEPARENT};
use kab_evidence::span::Span;
use kube::Client;
use kube::api::Api;
use serde::Serialize;

use super::InformerConfig;
use super::reflector::ReceivedChange;
use crate::defect::{Defect, Defects};
use crate::entity::Todo;
use crate::outbound::{HttpClient, IDEMPOTENCY_KEY, idempotency_key};
use crate::spans::Spans;
use crate::store::ChangeKind;
use crate::{AppError, endpoint};

/// Body of a notification.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Notification<'a> {
    todo_id: &'a str,
    /// The Todo's creation time for every kind of change, as in the original application.
    issued_at: Option<&'a Time>,
    #[serde(flatten)]
    details: Option<Details<'a>>,
}

/// Fields that are omitted with [`Defect::NamelessDeletes`].
#[derive(Serialize)]
struct Details<'a> {
    change: ChangeKind,
    revision: &'a str,
    /// Lets the subscriber find the Todo without a search.
    code: &'a str,
}

/// The result of one delivery attempt.
#[derive(Debug)]
pub(super) struct Attempt {
    posted: Mono,
    /// The subscriber's HTTP status, or why no response arrived.
    pub(super) result: Result<StatusCode, String>,
}

/// HTTP client for one subscriber.
pub(super) struct Notifier {
    pub(super) config: InformerConfig,
    pub(super) todos: Api<Todo>,
    outbound: HttpClient,
    notify_url: Uri,
    spans: Arc<Spans>,
}

impl Notifier {
    pub(super) fn new(
        config: &InformerConfig,
        client: Client,
        spans: Arc<Spans>,
    ) -> Result<Self, AppError> {
        Ok(Self {
            todos: Api::namespaced(client, &config.namespace),
            outbound: HttpClient::new(),
            notify_url: endpoint(&config.subscriber_url, "/api/todonotifications")?,
            spans,
            config: config.clone(),
        })
    }

    /// Returns the deliberate flaws that this informer has.
    pub(super) const fn defects(&self) -> &Defects {
        &self.config.defects
    }

    /// Returns the Todo to name in the notification. With [`Defect::NamelessDeletes`], reads it
    /// from the API server again, which returns `None` for a deleted Todo.
    pub(super) async fn subject(&self, seen: &ReceivedChange) -> Option<Todo> {
        let todo = &seen.delta.todo;
        if !self.defects().has(Defect::NamelessDeletes) {
            return Some(todo.clone());
        }
        match self.todos.get(todo.name()).await {
            Ok(todo) => Some(todo),
            Err(e) => {
                let name = todo.name();
                tracing::warn!(name, cause = with_causes(&e), "cannot read the Todo");
                None
            }
        }
    }

    /// Makes one delivery attempt.
    pub(super) async fn post(&self, seen: &ReceivedChange, subject: Option<&Todo>) -> Attempt {
        let details = (!self.defects().has(Defect::NamelessDeletes)).then(|| Details {
            change: seen.delta.kind,
            revision: seen.delta.todo.revision(),
            code: seen.delta.todo.code(),
        });
        let notification = Notification {
            todo_id: subject.map_or("", Todo::uid),
            issued_at: subject.and_then(|todo| todo.metadata.creation_timestamp.as_ref()),
            details,
        };
        let body = serde_json::to_vec(&notification).unwrap_or_default();
        let posted = Mono::now();
        let post = self.outbound.post(self.notify_url.clone(), self.headers(seen), body);
        let result = if self.defects().has(Defect::NoRetry) {
            // No timeout, like Go's default client.
            post.await.map_err(|e| with_causes(&e))
        } else {
            let timeout = Duration::from_millis(self.config.delivery.timeout_ms);
            match tokio::time::timeout(timeout, post).await {
                Ok(result) => result.map_err(|e| with_causes(&e)),
                Err(_) => Err(format!("no response within {} ms", timeout.as_millis())),
            }
        };
        Attempt { posted, result: result.map(|(status, _)| status) }
    }

    /// Records the span of a change after its last attempt.
    pub(super) fn record(&self, seen: &ReceivedChange, last: &Attempt) {
        let todo = &seen.delta.todo;
        self.spans.record(Span::Informer {
            op: todo.op(),
            change: seen.delta.change,
            uid: todo.uid().to_owned(),
            rv: todo.revision().to_owned(),
            seen: seen.at,
            posted: Some(last.posted),
            status: last.result.as_ref().ok().map(StatusCode::as_u16),
        });
    }

    /// Fails if the subscriber did not respond and the informer has [`Defect::CrashOnSilence`].
    pub(super) fn crash_if_unreachable(&self, outcome: &Attempt) -> Result<(), AppError> {
        match &outcome.result {
            Err(cause) if self.defects().has(Defect::CrashOnSilence) => {
                Err(AppError::SubscriberDown {
                    url: self.notify_url.to_string(),
                    cause: cause.clone(),
                })
            }
            _ => Ok(()),
        }
    }

    /// Returns the headers that link a notification to its write and identify duplicates.
    fn headers(&self, seen: &ReceivedChange) -> HeaderMap {
        let todo = &seen.delta.todo;
        let mut headers = HeaderMap::new();
        let mut add = |name: HeaderName, value: String| {
            if let Ok(value) = HeaderValue::from_str(&value) {
                headers.insert(name, value);
            }
        };
        if let Some(op) = todo.op() {
            add(HeaderName::from_static(TRACEPARENT), op.traceparent());
        }
        add(HeaderName::from_static(RESOURCE_VERSION), todo.revision().to_owned());
        if !self.defects().has(Defect::NoRetry) {
            add(IDEMPOTENCY_KEY, idempotency_key(todo.uid(), todo.revision()));
        }
        headers
    }
}
