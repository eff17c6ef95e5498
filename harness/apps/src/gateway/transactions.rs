//! Handler of `POST /api/todotransactions`, which applies several writes atomically.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use http::StatusCode;
use kab_evidence::clock::Mono;
use serde::Deserialize;
use utoipa::ToSchema;

use super::messages::{NewTodoSchema, TodoView, WrittenView};
use super::problem::{ErrorContext, json};
use super::request::op;
use super::{Effect, Gateway};
use crate::store::{NoticeStore, Store, Write};

#[derive(Deserialize)]
struct Transaction<'a> {
    #[serde(borrow)]
    writes: Vec<Write<'a>>,
}

/// Writes that are applied together or not at all.
#[derive(ToSchema)]
#[schema(as = Transaction)]
#[expect(dead_code, reason = "describes `Transaction` to readers of the API's document")]
pub(super) struct TransactionSchema {
    /// The writes, in the order in which they are applied.
    writes: Vec<WriteSchema>,
}

/// One of several writes.
#[derive(ToSchema)]
#[schema(as = Write, rename_all = "camelCase")]
#[expect(dead_code, reason = "describes `Write` to readers of the API's document")]
pub(super) enum WriteSchema {
    /// Create a Todo.
    Create(NewTodoSchema),
    /// Replace the Todo with this code.
    Update(NewTodoSchema),
    /// Delete the Todo with this code.
    Delete(String),
}

/// Write several Todos: all or none.
///
/// Systems that store Todos in custom resources do not support this.
#[utoipa::path(
    post, path = "/api/todotransactions", tag = "transactions", operation_id = "writeTodos",
    request_body = TransactionSchema,
    responses(
        (status = 200, description = "All writes were applied", body = WrittenView<'static>),
        (status = 400, description = "The body is not a valid transaction"),
        (status = 403, description = "A write is not allowed; none was applied"),
        (status = 404, description = "A Todo does not exist; no write was applied"),
        (status = 409, description = "A new Todo already exists, or another client changed one; no write was applied"),
        (status = 413, description = "The transaction is too large"),
        (status = 422, description = "A Todo breaks a rule; no write was applied"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 501, description = "This system does not support transactions"),
        (status = 503, description = "A required component is unavailable; no write was applied"),
        (status = 504, description = "Unknown outcome: the writes may have been applied"),
    )
)]
pub(super) async fn transact<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    request: Request,
) -> Result<Response, Response> {
    let start = Mono::now();
    let (head, body) = request.into_parts();
    let op = op(&head.headers);
    let body = gateway.body(body).await?;
    let Transaction { writes } = gateway.parse(&body)?;
    let timed = gateway.store.transact(op, &writes).await;
    let response = match &timed.result {
        Ok(written) => {
            let entities = written.iter().map(TodoView::from).collect();
            json(StatusCode::OK, &WrittenView { entities })
        }
        Err(error) => gateway.store_error(&timed, error, ErrorContext::default()),
    };
    gateway.record(op, start, &timed, response.status(), Effect::Nothing);
    Ok(response)
}
