//! Handler of `GET /api/todo`, which lists Todos with paging and a filter.

use std::sync::Arc;

use axum::extract::rejection::QueryRejection;
use axum::extract::{Query as Parameters, State};
use axum::response::Response;
use http::{HeaderMap, StatusCode};
use kab_evidence::clock::Mono;
use serde::Deserialize;
use utoipa::IntoParams;

use super::messages::{PageView, TodoView};
use super::problem::{ErrorContext, ProblemKind, json, naive_error};
use super::request::op;
use super::{Effect, Gateway, stale};
use crate::store::{NoticeStore, Page, Query, Store, StoreError, Timed};

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ListParams {
    /// Maximum number of Todos: 100 by default, 500 at most.
    #[param(minimum = 1)]
    limit: Option<u32>,
    /// `continue` of the previous page.
    #[serde(rename = "continue")]
    from: Option<String>,
    /// Only Todos with exactly this `when`.
    when: Option<String>,
    /// On Kubernetes, search `when` in an informer's cache, which can be stale. The first such
    /// request starts the informer, and the status is 503 until it has loaded all Todos.
    cached: Option<bool>,
}

/// List Todos, page by page.
#[utoipa::path(
    get, path = "/api/todo", tag = "todo", operation_id = "listTodos",
    params(ListParams),
    responses(
        (status = 200, description = "A page of Todos", body = PageView<'static>,
            headers(("Stale" = bool, description = "Present if the response comes from a cache, because the control plane is down"),
                    ("Age" = u64, description = "With `Stale`: the seconds since that cache was last up to date"))),
        (status = 400, description = "A parameter is invalid"),
        (status = 403, description = "Not allowed"),
        (status = 410, description = "`continue` has expired; start again without it"),
        (status = 429, description = "Too many requests; retry after `Retry-After` seconds"),
        (status = 503, description = "A required component is unavailable"),
    )
)]
pub(super) async fn list<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    headers: HeaderMap,
    params: Result<Parameters<ListParams>, QueryRejection>,
) -> Response {
    let start = Mono::now();
    let op = op(&headers);
    let query = match params {
        // `Defect::UnboundedList`: the parameters are ignored.
        _ if gateway.unbounded => Query::default(),
        Ok(Parameters(ListParams { limit: Some(0), .. })) => {
            return gateway.reject(ProblemKind::BadRequest, "limit must be at least 1");
        }
        Ok(Parameters(ListParams { limit, from, when, cached })) => {
            Query { when, limit, from, cached: cached.unwrap_or_default() }
        }
        Err(e) => return gateway.reject(ProblemKind::BadRequest, &e.body_text()),
    };
    let timed = gateway.store.list(op, &query).await;
    let (timed, freshness) = stale::if_unavailable(timed, || gateway.store.list_stale(&query));
    let response = match &timed.result {
        Ok(page) if gateway.unbounded => {
            json(StatusCode::OK, &page.items.iter().map(TodoView::plain).collect::<Vec<_>>())
        }
        Ok(page) => json(StatusCode::OK, &view(page)),
        Err(error) => gateway.list_error(&timed, error),
    };
    gateway.record(op, start, &timed, response.status(), Effect::Nothing);
    freshness.mark(response)
}

fn view(page: &Page) -> PageView<'_> {
    PageView {
        items: page.items.iter().map(TodoView::from).collect(),
        next: page.next.as_deref().map(Into::into),
        revision: page.revision.as_ref().map(|revision| revision.0.as_str().into()),
    }
}

impl<S> Gateway<S> {
    fn list_error(&self, timed: &Timed<Page>, error: &StoreError) -> Response {
        // The API server responded, but a Todo is malformed, which fails the whole list.
        // `Defect::NoSchema`, `AlwaysValid` and `FailOpen` let such a Todo in.
        if self.one_status && timed.status.is_some_and(|status| status < 300) {
            return naive_error(StatusCode::INTERNAL_SERVER_ERROR, error.reason(), None);
        }
        self.store_error(timed, error, ErrorContext::default())
    }
}
