//! The requests of a history at the conventional system's gateway. A Todo's message holds the id of
//! its last write.

use kab_history::{Precondition, Request, Response, Version};
use serde::Deserialize;
use serde_json::json;

use super::uid;
use crate::api::HttpRequest;

const PATH: &str = "/api/todo";

#[derive(Deserialize)]
struct Todo {
    id: String,
    message: String,
    revision: String,
}

/// Builds the HTTP request of the operation `id`, for the Todo with the name `code`.
pub fn request(id: u64, code: &str, request: Request) -> HttpRequest {
    let path = format!("{PATH}/{code}");
    let body = json!({ "code": code, "message": id.to_string(), "when": "2030-01-01T00:00:00Z" });
    let write = |method, path| {
        HttpRequest::new(method, path).with_body("application/json", body.to_string())
    };
    let (mut http, precondition) = match request {
        Request::Create { .. } => (write("POST", PATH), Precondition::None),
        Request::Update { precondition, .. } => (write("PUT", &path), precondition),
        Request::Delete { precondition } => (HttpRequest::new("DELETE", &path), precondition),
        _ => (HttpRequest::new("GET", &path), Precondition::None),
    };
    if let Precondition::Revision(revision) = precondition {
        http.headers.push(("if-match".to_owned(), format!("\"{revision}\"")));
    }
    http
}

/// Translates the gateway's HTTP response to `request` for the history.
pub fn response(request: Request, status: u16, body: &[u8]) -> Response {
    match (status, request) {
        (200, Request::Delete { .. }) => {
            Response::Removed { uid: version(body).map(|version| version.uid) }
        }
        (200 | 201, _) => version(body).map_or(Response::Unknown, Response::Object),
        (404, _) => Response::NotFound,
        (409, Request::Create { .. }) => Response::AlreadyExists,
        (412, _) => Response::Conflict,
        // With 503, the gateway promises that nothing was written.
        (400..500 | 503, _) => Response::Rejected,
        _ => Response::Unknown,
    }
}

fn version(body: &[u8]) -> Option<Version> {
    let Todo { id, message, revision } = serde_json::from_slice(body).ok()?;
    let (revision, write) = (revision.parse().ok()?, message.parse().unwrap_or_default());
    Some(Version { revision, write, uid: uid::hash(&id), finalizer: false, deleting: false })
}
