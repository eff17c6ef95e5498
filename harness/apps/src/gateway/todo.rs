//! Handlers that create, read, replace and delete one Todo, with optional ETag preconditions.

use std::sync::Arc;

use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Request, State};
use axum::response::{IntoResponse, Response};
use http::{HeaderMap, HeaderValue, StatusCode, header};
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;

use super::messages::{Content, NewTodo, NewTodoSchema, TodoView};
use super::precondition::{Check, Conditions, etag};
use super::problem::{ErrorContext, ProblemKind, json};
use super::request::op;
use super::{Effect, Gateway, TODO_PATH, VALIDATE_PATH, stale};
use crate::store::url::escaped;
use crate::store::{Draft, Entity, NoticeStore, Revision, Store, StoreError, Timed};

type Code = Result<Path<String>, PathRejection>;

/// Create a Todo.
///
/// Its code must be unique.
#[utoipa::path(
    post, path = "/api/todo", tag = "todo", operation_id = "createTodo",
    request_body = NewTodoSchema,
    responses(
        (status = 201, description = "The created Todo", body = TodoView<'static>,
            headers(("Location" = String, description = "Path of the Todo"),
                    ("ETag" = String, description = "Version of the Todo"))),
        (status = 400, description = "The body is not a valid Todo"),
        (status = 403, description = "Not allowed"),
        (status = 409, description = "A Todo with this code already exists"),
        (status = 413, description = "The Todo is too large, or there are too many Todos"),
        (status = 422, description = "The Todo breaks a rule; see `errors`"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable; nothing was created"),
        (status = 504, description = "Unknown outcome: the Todo may have been created"),
    )
)]
pub(super) async fn create<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    request: Request,
) -> Result<Response, Response> {
    let start = Mono::now();
    let (head, body) = request.into_parts();
    let op = op(&head.headers);
    let body = gateway.body(body).await?;
    let draft: NewTodo<'_> = gateway.parse(&body)?;
    let done = gateway.store.create(op, &draft).await;
    let response = match &done.result {
        // The original application returns 200, without a location or revision.
        Ok(entity) if gateway.one_status => {
            with_etag(json(StatusCode::OK, &TodoView::plain(entity)), &entity.revision)
        }
        Ok(entity) => {
            let mut created = json(StatusCode::CREATED, &TodoView::from(entity));
            let location = format!("{TODO_PATH}/{}", escaped(&entity.code));
            if let Ok(location) = HeaderValue::from_str(&location) {
                created.headers_mut().insert(header::LOCATION, location);
            }
            with_etag(created, &entity.revision)
        }
        Err(error) => gateway.store_error(
            &done,
            error,
            ErrorContext { code: Some(&draft.code), draft: Some(&draft), conditional: false },
        ),
    };
    let effect = done.result.as_ref().map_or(Effect::Nothing, Effect::Written);
    gateway.record(op, start, &done, response.status(), effect);
    Ok(response)
}

/// Read a Todo.
#[utoipa::path(
    get, path = "/api/todo/{code}", tag = "todo", operation_id = "getTodo",
    params(
        ("code" = String, Path, description = "Business code of the Todo"),
        ("If-None-Match" = Option<String>, Header, description = "ETags of versions that the client already has"),
    ),
    responses(
        (status = 200, description = "The Todo", body = TodoView<'static>,
            headers(("ETag" = String, description = "Version of the Todo"),
                    ("Stale" = bool, description = "Present if the response comes from a cache, because the control plane is down"),
                    ("Age" = u64, description = "With `Stale`: the seconds since that cache was last up to date"))),
        (status = 304, description = "The client already has this version"),
        (status = 403, description = "Not allowed"),
        (status = 404, description = "No such Todo"),
        (status = 429, description = "Too many requests"),
        (status = 503, description = "A required component is unavailable"),
    )
)]
pub(super) async fn get<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    code: Code,
    request: Request,
) -> Result<Response, Response> {
    let start = Mono::now();
    let op = op(request.headers());
    let code = gateway.code(code, &request)?;
    // The original application ignores preconditions. A malformed one is harmless in a read.
    let conditions = if gateway.one_status { None } else { Conditions::of(request.headers()).ok() };
    let conditions = conditions.unwrap_or_default();
    let done = gateway.store.get(op, &code).await;
    let (done, freshness) = stale::if_unavailable(done, || gateway.store.get_stale(&code));
    let response = match &done.result {
        Ok(Entity { revision, .. }) if !conditions.if_match_holds(revision) => {
            gateway.store_error(&done, &revision_mismatch(revision), CONDITIONAL)
        }
        Ok(Entity { revision, .. }) if !conditions.if_none_match_holds(revision) => {
            with_etag(StatusCode::NOT_MODIFIED.into_response(), revision)
        }
        Ok(entity) => with_etag(json(StatusCode::OK, &TodoView::from(entity)), &entity.revision),
        Err(error) => gateway.store_error(
            &done,
            error,
            ErrorContext { code: Some(&code), ..ErrorContext::default() },
        ),
    };
    gateway.record(op, start, &done, response.status(), Effect::Nothing);
    Ok(freshness.mark(response))
}

/// Replace the content of a Todo.
///
/// With `If-Match`, only if the Todo has one of these versions; with `If-None-Match`, only if
/// it has none of them.
#[utoipa::path(
    put, path = "/api/todo/{code}", tag = "todo", operation_id = "updateTodo",
    params(
        ("code" = String, Path, description = "Business code of the Todo"),
        ("If-Match" = Option<String>, Header, description = "ETags of versions, one of which the Todo must have"),
        ("If-None-Match" = Option<String>, Header, description = "ETags of versions that the Todo must not have"),
    ),
    request_body = Content<'static>,
    responses(
        (status = 200, description = "The changed Todo", body = TodoView<'static>,
            headers(("ETag" = String, description = "New version of the Todo"))),
        (status = 400, description = "The body, `If-Match` or `If-None-Match` is invalid"),
        (status = 403, description = "Not allowed"),
        (status = 404, description = "No such Todo"),
        (status = 409, description = "Other clients keep changing the Todo"),
        (status = 412, description = "The Todo has another version"),
        (status = 413, description = "The Todo is too large"),
        (status = 422, description = "The Todo breaks a rule; see `errors`"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable; nothing was changed"),
        (status = 504, description = "Unknown outcome: the Todo may have been changed"),
    )
)]
pub(super) async fn update<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    code: Code,
    request: Request,
) -> Result<Response, Response> {
    let start = Mono::now();
    let code = gateway.code(code, &request)?;
    let (head, body) = request.into_parts();
    let op = op(&head.headers);
    let body = gateway.body(body).await?;
    let conditions = gateway.conditions(&head.headers)?;
    let content: Content<'_> = gateway.parse(&body)?;
    if content.code.as_ref().is_some_and(|in_body| *in_body != *code) {
        let reason = format!(
            "the code in the body differs from the code in the path, {code:?}; a code cannot \
             change"
        );
        return Err(gateway.reject(ProblemKind::BadRequest, &reason));
    }
    let draft = Draft {
        code: code.into(),
        message: content.message,
        when: content.when,
        records: content.records,
    };
    let done = write(&gateway.store, op, Change::Replace(&draft), &conditions).await;
    let conditional = conditions.check() != Check::Nothing;
    let context = ErrorContext { code: Some(&draft.code), draft: Some(&draft), conditional };
    let response = match &done.result {
        Ok(entity) => with_etag(json(StatusCode::OK, &TodoView::from(entity)), &entity.revision),
        Err(error) => gateway.store_error(&done, error, context),
    };
    let effect = done.result.as_ref().map_or(Effect::Nothing, Effect::Written);
    gateway.record(op, start, &done, response.status(), effect);
    Ok(response)
}

/// Delete a Todo.
///
/// With `If-Match`, only if the Todo has one of these versions; with `If-None-Match`, only if
/// it has none of them.
#[utoipa::path(
    delete, path = "/api/todo/{code}", tag = "todo", operation_id = "deleteTodo",
    params(
        ("code" = String, Path, description = "Business code of the Todo"),
        ("If-Match" = Option<String>, Header, description = "ETags of versions, one of which the Todo must have"),
        ("If-None-Match" = Option<String>, Header, description = "ETags of versions that the Todo must not have"),
    ),
    responses(
        (status = 200, description = "The deleted Todo, as it was before", body = TodoView<'static>),
        (status = 400, description = "`If-Match` or `If-None-Match` is invalid"),
        (status = 403, description = "Not allowed"),
        (status = 404, description = "No such Todo"),
        (status = 409, description = "Other clients keep changing the Todo"),
        (status = 412, description = "The Todo has another version"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable; nothing was deleted"),
        (status = 504, description = "Unknown outcome: the Todo may have been deleted"),
    )
)]
pub(super) async fn delete<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    code: Code,
    request: Request,
) -> Result<Response, Response> {
    let start = Mono::now();
    let headers = request.headers();
    let op = op(headers);
    let code = gateway.code(code, &request)?;
    let conditions = gateway.conditions(headers)?;
    let done = write(&gateway.store, op, Change::Remove(&code), &conditions).await;
    let context = ErrorContext {
        code: Some(&code),
        draft: None,
        conditional: conditions.check() != Check::Nothing,
    };
    let response = match &done.result {
        Ok(entity) => json(StatusCode::OK, &TodoView::from(entity)),
        Err(error) => gateway.store_error(&done, error, context),
    };
    let effect = done.result.as_ref().map_or(Effect::Nothing, Effect::Removed);
    gateway.record(op, start, &done, response.status(), effect);
    Ok(response)
}

/// Turns a conflict into 412 Precondition Failed.
const CONDITIONAL: ErrorContext<'static> =
    ErrorContext { code: None, draft: None, conditional: true };

/// Attempts of a read followed by a write, if other clients change the Todo in between.
const MAX_ATTEMPTS: u32 = 3;

/// A write that can have preconditions.
#[derive(Clone, Copy)]
enum Change<'a> {
    Replace(&'a Draft<'a>),
    Remove(&'a str),
}

/// Replaces or deletes a Todo, if `conditions` hold at the time of the write.
async fn write<S: Store>(
    store: &S,
    op: Option<OpId>,
    change: Change<'_>,
    conditions: &Conditions,
) -> Timed<Entity> {
    match conditions.check() {
        Check::Nothing => return write_at(store, op, change, None).await,
        Check::Revision(expected) => return write_at(store, op, change, Some(expected)).await,
        Check::Impossible => {
            let reason = "If-Match has only weak ETags, which never match; send a strong one";
            return Timed::unsent(StoreError::Conflict(reason.to_owned()));
        }
        Check::ReadFirst => {}
    }
    let code = match change {
        Change::Replace(draft) => &*draft.code,
        Change::Remove(code) => code,
    };
    let (mut first_sent, mut attempts_left) = (None, MAX_ATTEMPTS);
    loop {
        let Timed { result, sent, done, status } = store.get(op, code).await;
        let sent = *first_sent.get_or_insert(sent);
        let current = match result {
            Ok(entity) => entity.revision,
            Err(reason) => return Timed { result: Err(reason), sent, done, status },
        };
        if !conditions.if_match_holds(&current) || !conditions.if_none_match_holds(&current) {
            return Timed { result: Err(revision_mismatch(&current)), sent, done, status };
        }
        // Write only if the Todo still has the revision that was checked.
        let done = write_at(store, op, change, Some(&current)).await;
        attempts_left -= 1;
        if attempts_left == 0 || !matches!(done.result, Err(StoreError::Conflict(_))) {
            return Timed { sent, ..done };
        }
    }
}

async fn write_at<S: Store>(
    store: &S,
    op: Option<OpId>,
    change: Change<'_>,
    expected: Option<&Revision>,
) -> Timed<Entity> {
    match change {
        Change::Replace(draft) => store.update(op, draft, expected).await,
        Change::Remove(code) => store.delete(op, code, expected).await,
    }
}

fn revision_mismatch(current: &Revision) -> StoreError {
    StoreError::Conflict(format!("the Todo has version \"{current}\", which the request excludes"))
}

fn with_etag(mut response: Response, revision: &Revision) -> Response {
    if let Some(tag) = etag(revision) {
        response.headers_mut().insert(header::ETAG, tag);
    }
    response
}

impl<S> Gateway<S> {
    /// Extracts the code from the path. The route for `validate` has no path parameter.
    fn code(&self, code: Code, request: &Request) -> Result<String, Response> {
        match code {
            Ok(Path(code)) => Ok(code),
            Err(_) if request.uri().path() == VALIDATE_PATH => Ok("validate".to_owned()),
            Err(e) => Err(self.reject(ProblemKind::BadRequest, &e.body_text())),
        }
    }

    fn conditions(&self, headers: &HeaderMap) -> Result<Conditions, Response> {
        Conditions::of(headers).map_err(|reason| self.reject(ProblemKind::BadRequest, &reason))
    }
}
