//! Handler of `GET /api/todochanges`, which streams changes as JSON lines.

use std::convert::Infallible;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query as Parameters, State};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::StreamExt;
use http::{HeaderValue, header};
use serde::{Deserialize, Serialize};
use utoipa::IntoParams;

use super::Gateway;
use super::messages::{ChangeView, StreamError};
use super::problem::{ErrorContext, ProblemKind};
use crate::store::{Change, NoticeStore, Position, Revision, Store, StoreError};

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ChangesParams {
    /// Start after this revision [default: now].
    after: Option<String>,
}

/// Receive each change once, in order, as one JSON line.
///
/// The stream contains all changes made after the response headers. To resume a
/// stream that ended, send the `revision` of the last change as `after`. If the
/// last line is `{"problem": {...}}`, it contains the reason.
#[utoipa::path(
    get, path = "/api/todochanges", tag = "changes", operation_id = "followTodos",
    params(ChangesParams),
    responses(
        (status = 200, description = "One line for each change", body = ChangeView<'static>, content_type = "application/x-ndjson"),
        (status = 400, description = "`after` is invalid"),
        (status = 403, description = "Not allowed"),
        (status = 410, description = "`after` has expired; list the Todos, and use the `revision` of the list"),
        (status = 422, description = "`after` is not a revision"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable"),
    )
)]
pub(super) async fn changes<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    from: Result<Parameters<ChangesParams>, QueryRejection>,
) -> Response {
    let position = match from {
        Ok(Parameters(ChangesParams { after: Some(revision) })) => {
            Position::After(Revision(revision))
        }
        Ok(Parameters(ChangesParams { after: None })) => Position::Now,
        Err(e) => return gateway.reject(ProblemKind::BadRequest, &e.body_text()),
    };
    let mut timed = gateway.store.changes(position).await;
    match timed.result {
        Ok(stream) => {
            let lines = stream.map(|change| Ok::<_, Infallible>(change_line(&change)));
            let lines = lines.take_until(gateway.stop.clone());
            let media = HeaderValue::from_static("application/x-ndjson");
            ([(header::CONTENT_TYPE, media)], Body::from_stream(lines)).into_response()
        }
        Err(error) => {
            timed.result = Err(error.clone());
            gateway.store_error(&timed, &error, ErrorContext::default())
        }
    }
}

fn change_line(change: &Result<Change, StoreError>) -> Bytes {
    match change {
        Ok(change) => line(&ChangeView::from(change)),
        Err(error) => {
            line(&StreamError { problem: ProblemKind::of(error, false).view(error.reason()) })
        }
    }
}

fn line<T: Serialize>(value: &T) -> Bytes {
    // Serializing strings and numbers cannot fail.
    let mut line = serde_json::to_vec(value).unwrap_or_default();
    line.push(b'\n');
    line.into()
}
