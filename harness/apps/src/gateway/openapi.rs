//! Generates and serves the OpenAPI document from the annotations of the handlers.

use std::sync::LazyLock;

use axum::response::{IntoResponse, Response};
use http::{HeaderValue, header};
use utoipa::openapi::{ContentBuilder, Ref, RefOr};
use utoipa::{Modify, OpenApi};

use super::messages::ProblemView;
use super::{changes, list, notifications, todo, transactions, validate};

/// The API of a gateway without `Defect::OneStatus`.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Todos",
        description = "Todos, identified by their business code and stored in custom resources or \
                       in database tables. Errors are problem documents (RFC 9457); their `type` \
                       names the kind of problem. Each write stores the `traceparent` header of \
                       its request (W3C Trace Context).",
        license(name = "MIT OR Apache-2.0"),
    ),
    paths(
        todo::create, list::list, todo::get, todo::update, todo::delete,
        changes::changes, transactions::transact, validate::validate,
        notifications::notify, notifications::notifications,
    ),
    tags(
        (name = "todo", description = "Read and write Todos"),
        (name = "changes", description = "Follow changes of Todos"),
        (name = "transactions", description = "Write several Todos atomically"),
        (name = "rules", description = "Validate Todos"),
        (name = "notifications", description = "Notifications that the application received"),
    ),
    components(schemas(ProblemView<'static>)),
    modifiers(&Problems),
)]
struct Api;

/// Declares a problem document as the body of every 4xx and 5xx response.
struct Problems;

impl Modify for Problems {
    fn modify(&self, api: &mut utoipa::openapi::OpenApi) {
        let operations = api.paths.paths.values_mut().flat_map(|item| {
            [&mut item.get, &mut item.put, &mut item.post, &mut item.delete].into_iter().flatten()
        });
        for operation in operations {
            for (status, response) in &mut operation.responses.responses {
                let RefOr::T(response) = response else { continue };
                if status.starts_with(['4', '5']) {
                    let problem = Ref::from_schema_name("Problem");
                    let content = ContentBuilder::new().schema(Some(problem)).build();
                    response
                        .content
                        .insert("application/problem+json".to_owned(), RefOr::T(content));
                }
            }
        }
    }
}

/// The document, as JSON.
pub static DOCUMENT: LazyLock<String> =
    LazyLock::new(|| Api::openapi().to_pretty_json().unwrap_or_default());

/// Handler of `GET /openapi.json`.
pub(super) async fn document() -> Response {
    let media = HeaderValue::from_static("application/json");
    ([(header::CONTENT_TYPE, media)], DOCUMENT.as_str()).into_response()
}
