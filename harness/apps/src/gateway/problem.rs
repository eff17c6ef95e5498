//! Builds the gateway's error responses.
//!
//! Errors are problem documents (RFC 9457) with a specific status. With `Defect::OneStatus`, every
//! error is instead a 400 in the format of the original application.

use std::borrow::Cow;

use axum::response::{IntoResponse, Response};
use http::{HeaderName, HeaderValue, StatusCode, header};
use serde::Serialize;

use super::Gateway;
use super::messages::{NaiveError, ProblemView, ViolationView};
use crate::entity::name_of;
use crate::rules::{Content, Violation, violations};
use crate::store::{Draft, StoreError, Timed};

const JSON: HeaderValue = HeaderValue::from_static("application/json");
const PROBLEM: HeaderValue = HeaderValue::from_static("application/problem+json");

/// Prefix of the `type` field of a problem document.
pub(crate) const TYPE_PREFIX: &str = "urn:kab:problem:";

/// The kinds of error that clients can distinguish by the `type` field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProblemKind {
    BadRequest,
    NoRoute,
    NoMethod,
    NotFound,
    Conflict,
    PreconditionFailed,
    Denied,
    Invalid,
    TooLarge,
    Throttled,
    /// The store no longer has the history after the requested position.
    Expired,
    Unsupported,
    /// A required component is down. Nothing was written.
    Unavailable,
    /// The write may or may not have been stored.
    Indeterminate,
}

impl ProblemKind {
    pub(crate) const ALL: [Self; 14] = [
        Self::BadRequest,
        Self::NoRoute,
        Self::NoMethod,
        Self::NotFound,
        Self::Conflict,
        Self::PreconditionFailed,
        Self::Denied,
        Self::Invalid,
        Self::TooLarge,
        Self::Throttled,
        Self::Expired,
        Self::Unsupported,
        Self::Unavailable,
        Self::Indeterminate,
    ];

    /// Name, status and title.
    const fn parts(self) -> (&'static str, StatusCode, &'static str) {
        match self {
            Self::BadRequest => ("bad-request", StatusCode::BAD_REQUEST, "the request is invalid"),
            Self::NoRoute => ("no-route", StatusCode::NOT_FOUND, "no such path"),
            Self::NoMethod => (
                "no-method",
                StatusCode::METHOD_NOT_ALLOWED,
                "the path does not support this method",
            ),
            Self::NotFound => ("not-found", StatusCode::NOT_FOUND, "no such Todo"),
            Self::Conflict => (
                "conflict",
                StatusCode::CONFLICT,
                "the Todo already exists, or another client changed it",
            ),
            Self::PreconditionFailed => (
                "precondition-failed",
                StatusCode::PRECONDITION_FAILED,
                "the Todo has another version",
            ),
            Self::Denied => ("denied", StatusCode::FORBIDDEN, "not allowed"),
            Self::Invalid => {
                ("invalid", StatusCode::UNPROCESSABLE_ENTITY, "the Todo breaks a rule")
            }
            Self::TooLarge => (
                "too-large",
                StatusCode::PAYLOAD_TOO_LARGE,
                "the Todo is too large, or there are too many",
            ),
            Self::Throttled => ("throttled", StatusCode::TOO_MANY_REQUESTS, "too many requests"),
            Self::Expired => ("expired", StatusCode::GONE, "the requested history has expired"),
            Self::Unsupported => (
                "unsupported",
                StatusCode::NOT_IMPLEMENTED,
                "this system does not support the request",
            ),
            Self::Unavailable => (
                "unavailable",
                StatusCode::SERVICE_UNAVAILABLE,
                "a required component is unavailable; nothing was changed",
            ),
            Self::Indeterminate => (
                "indeterminate",
                StatusCode::GATEWAY_TIMEOUT,
                "unknown outcome: the change may have been made",
            ),
        }
    }

    /// Returns the part of `type` after [`TYPE_PREFIX`].
    pub(crate) const fn name(self) -> &'static str {
        self.parts().0
    }

    pub(crate) const fn status(self) -> StatusCode {
        self.parts().1
    }

    /// Classifies a store error. A conflict in a `conditional` request is a failed precondition.
    pub(crate) const fn of(error: &StoreError, conditional: bool) -> Self {
        match error {
            StoreError::Conflict(_) if conditional => Self::PreconditionFailed,
            StoreError::Conflict(_) => Self::Conflict,
            StoreError::NotFound(_) => Self::NotFound,
            StoreError::Denied(_) => Self::Denied,
            StoreError::Invalid(_) => Self::Invalid,
            StoreError::TooLarge(_) => Self::TooLarge,
            StoreError::Throttled { .. } => Self::Throttled,
            StoreError::Expired(_) => Self::Expired,
            StoreError::Unsupported(_) => Self::Unsupported,
            StoreError::Unavailable(_) => Self::Unavailable,
            StoreError::Indeterminate(_) => Self::Indeterminate,
        }
    }

    /// Builds the problem document.
    pub(crate) fn view(self, detail: &str) -> ProblemView<'_> {
        ProblemView {
            kind: format!("{TYPE_PREFIX}{}", self.name()).into(),
            title: self.parts().2.into(),
            status: self.status().as_u16(),
            detail: detail.into(),
            errors: Vec::new(),
        }
    }
}

/// Facts about the failed request that refine the error response.
#[derive(Clone, Copy, Default)]
pub(super) struct ErrorContext<'a> {
    /// The code of the Todo, as the client wrote it.
    pub(super) code: Option<&'a str>,
    /// The Todo that the request tried to write.
    pub(super) draft: Option<&'a Draft<'a>>,
    /// Whether the request had `If-Match` or `If-None-Match`.
    pub(super) conditional: bool,
}

impl<S> Gateway<S> {
    /// Builds the response for an error of the store.
    pub(super) fn store_error<T>(
        &self,
        timed: &Timed<T>,
        error: &StoreError,
        context: ErrorContext<'_>,
    ) -> Response {
        if self.one_status {
            return naive_error(StatusCode::BAD_REQUEST, error.reason(), timed.status);
        }
        let mut view = ProblemKind::of(error, context.conditional).view(error.reason());
        if matches!(error, StoreError::Invalid(_)) {
            view.errors = violated_rules(error.reason(), context.draft);
        }
        // The API server quotes the patterns of the schema, and knows some codes only by their hashes.
        if !view.errors.is_empty() {
            let rules: Vec<_> = view.errors.iter().map(|violation| &*violation.detail).collect();
            view.detail = rules.join("; ").into();
        } else if let Some(code) = context.code
            && let Cow::Owned(hashed) = name_of(code)
        {
            view.detail = view.detail.replace(&hashed, code).into();
        }
        let mut response = problem(&view);
        if let StoreError::Throttled { after, .. } = error {
            // Round up, so that the client does not retry too early.
            let seconds = after.map_or(1, |after| after.as_millis().div_ceil(1000).max(1));
            if let Ok(seconds) = HeaderValue::from_str(&seconds.to_string()) {
                response.headers_mut().insert(header::RETRY_AFTER, seconds);
            }
        }
        response
    }

    /// Builds the response for a request that is rejected before it reaches the store.
    pub(super) fn reject(&self, kind: ProblemKind, reason: &str) -> Response {
        if self.one_status {
            naive_error(StatusCode::BAD_REQUEST, reason, None)
        } else {
            problem(&kind.view(reason))
        }
    }
}

/// Lists the rules that `draft` violates or that the store's error message names.
fn violated_rules(reason: &str, draft: Option<&Draft<'_>>) -> Vec<ViolationView<'static>> {
    let found =
        draft.map(|draft| violations(Content { message: &draft.message, when: &draft.when }, None));
    let found = found.unwrap_or_default();
    let view = |rule: Violation| {
        let detail = rule.to_string();
        let violated = found.contains(&rule) || reason.contains(&detail);
        violated.then(|| ViolationView { rule, detail: detail.into() })
    };
    Violation::ALL.into_iter().filter_map(view).collect()
}

/// Builds an error response in the format of the original application.
pub(super) fn naive_error(status: StatusCode, message: &str, code: Option<u16>) -> Response {
    let body = NaiveError { message: message.into(), code, status: Cow::Borrowed("Failure") };
    json(status, &body)
}

fn problem(view: &ProblemView<'_>) -> Response {
    let status = StatusCode::from_u16(view.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    with_type(status, PROBLEM, view)
}

/// Handler for unknown paths.
pub(super) async fn no_route(uri: http::Uri) -> Response {
    let detail = format!("this API has no path {}; see /openapi.json", uri.path());
    problem(&ProblemKind::NoRoute.view(&detail))
}

/// Handler for unsupported methods.
pub(super) async fn no_method(method: http::Method, uri: http::Uri) -> Response {
    let detail = format!("{} does not support {method}; see /openapi.json", uri.path());
    problem(&ProblemKind::NoMethod.view(&detail))
}

/// Builds a JSON response.
pub(super) fn json<T: Serialize>(status: StatusCode, body: &T) -> Response {
    with_type(status, JSON, body)
}

fn with_type<T: Serialize>(status: StatusCode, media: HeaderValue, body: &T) -> Response {
    const TYPE: HeaderName = header::CONTENT_TYPE;
    match serde_json::to_vec(body) {
        Ok(body) => (status, [(TYPE, media)], body).into_response(),
        Err(e) => (StatusCode::INTERNAL_SERVER_ERROR, e.to_string()).into_response(),
    }
}
