//! Handlers of `/api/todonotifications`, where the gateway acts as a subscriber: it stores the last
//! notification of each Todo.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard, PoisonError};

use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use http::StatusCode;

use super::Gateway;
use super::messages::{Meta, Notification, NotificationList};
use super::problem::{ErrorContext, ProblemKind, json};
use crate::store::{Notice, NoticeStore, Store, StoreError, Timed};

/// Notify the application of a change of a Todo.
#[utoipa::path(
    post, path = "/api/todonotifications", tag = "notifications", operation_id = "notify",
    request_body = Notification,
    responses(
        (status = 200, description = "Stored for all replicas"),
        (status = 400, description = "The body is not a valid notification"),
        (status = 409, description = "Other clients keep changing the Todo"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable"),
        (status = 504, description = "Unknown outcome: the notification may have been stored"),
    )
)]
pub(super) async fn notify<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    request: Request,
) -> Result<Response, Response> {
    let body = gateway.body(request.into_body()).await?;
    let Notification { todo_id, issued_at, code } = gateway.parse(&body)?;
    // The original application parses the id as a GUID, so it also rejects an empty one.
    if todo_id.is_empty() {
        return Err(gateway.reject(ProblemKind::BadRequest, "todoId is empty"));
    }
    let notice = Notice { todo_id, issued_at };
    if let Some(mut memory) = gateway.memory() {
        memory.insert(notice.todo_id.clone(), notice);
        return Ok(StatusCode::OK.into_response());
    }
    match gateway.store.save_notice(&notice, code.as_deref()).await {
        Ok(()) => Ok(StatusCode::OK.into_response()),
        Err(error) => Err(gateway.notice_error(error)),
    }
}

/// The last notification of each Todo.
#[utoipa::path(
    get, path = "/api/todonotifications", tag = "notifications", operation_id = "notifications",
    responses(
        (status = 200, description = "The notifications of all replicas", body = NotificationList<'static>),
        (status = 403, description = "Not allowed"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable"),
    )
)]
pub(super) async fn notifications<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
) -> Response {
    let remembered = gateway.memory().map(|memory| memory.values().cloned().collect());
    let notices = match remembered {
        Some(remembered) => Ok(remembered),
        None => gateway.store.notices().await,
    };
    match notices {
        Ok(notices) => {
            let meta = Meta { pod_name: &gateway.pod_name };
            json(StatusCode::OK, &NotificationList { notifications: &notices, meta })
        }
        Err(error) => gateway.notice_error(error),
    }
}

impl<S> Gateway<S> {
    /// Returns the in-memory notices if the gateway has `Defect::ForgetfulReplicas`.
    fn memory(&self) -> Option<MutexGuard<'_, BTreeMap<String, Notice>>> {
        self.memory.as_ref().map(|memory| memory.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn notice_error(&self, error: StoreError) -> Response {
        let timed = Timed::<()>::unsent(error.clone());
        self.store_error(&timed, &error, ErrorContext::default())
    }
}
