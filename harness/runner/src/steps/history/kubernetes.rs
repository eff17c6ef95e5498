//! The requests of a history at an API server. An annotation holds the id of an object's last write,
//! so that any CRD works. A label separates the objects from those of other steps.

use std::cell::RefCell;
use std::collections::HashMap;

use kab_backend::entity::{GROUP, KIND, PLURAL, VERSION};
use kab_history::{Consistency, Key, Precondition, Request, Response, Version};
use kab_scenario::model::Outline;
use serde::Deserialize;
use serde_json::{Value, json};

use super::generator::Features;
use super::uid;
use crate::api::HttpRequest;

pub const FINALIZER: &str = "kab.dev/history";
const LABEL: &str = "kab.dev/history";
const WRITE_ANNOTATION: &str = "kab.dev/write";

const JSON: &str = "application/json";

/// The fields that a history needs from an object, a list or a `Status`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Body {
    metadata: Metadata,
    items: Option<Vec<Body>>,
    reason: Value,
    details: Value,
    /// The HTTP status code, if the body is a `Status`.
    pub code: Value,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Metadata {
    name: String,
    uid: String,
    resource_version: String,
    annotations: HashMap<String, String>,
    finalizers: Option<Vec<String>>,
    deletion_timestamp: Option<String>,
    r#continue: String,
}

impl Body {
    pub fn revision(&self) -> Option<u64> {
        self.metadata.resource_version.parse().ok()
    }
}

/// One page of a LIST response.
pub struct Page {
    pub revision: u64,
    /// For each object, the number in its name and its stored state.
    pub items: Vec<(Key, Version)>,
    /// The token for the next page; empty on the last.
    pub next: String,
}

/// Builds the requests for the objects of one history, and parses the responses.
pub struct Objects {
    kind: Outline,
    api_version: String,
    /// The path of the collection.
    path: String,
    label: String,
    /// By their hashes, for preconditions.
    uids: RefCell<HashMap<u64, String>>,
}

/// The kind for a scenario without its own CRD: Todo if the system has it, or else ConfigMap.
pub fn default_kind(has_todos: bool) -> Outline {
    let names = if has_todos {
        [GROUP, VERSION, KIND, PLURAL]
    } else {
        ["", "v1", "ConfigMap", "configmaps"]
    };
    let [group, version, kind, plural] = names.map(str::to_owned);
    let spec = json!({ "message": "{name}", "when": "2030-01-01T00:00:00Z" });
    let template = has_todos.then(|| ("spec".to_owned(), spec)).into_iter().collect();
    Outline { group, version, kind, plural, namespaced: true, template, ..Outline::default() }
}

impl Objects {
    pub fn new(kind: Outline, namespace: &str, label: &str) -> Self {
        let (root, api_version) = match kind.group.as_str() {
            "" => ("api", kind.version.clone()),
            group => ("apis", format!("{group}/{}", kind.version)),
        };
        let scope =
            if kind.namespaced { format!("/namespaces/{namespace}") } else { String::new() };
        let path = format!("/{root}/{api_version}{scope}/{}", kind.plural);
        Self { kind, api_version, path, label: label.to_owned(), uids: RefCell::default() }
    }

    /// Returns which requests this kind supports.
    pub fn features(&self) -> Features {
        if self.kind.group.is_empty() { Features::BuiltInKind } else { Features::CustomResource }
    }

    /// Builds a request for the single object `name`.
    pub fn request(&self, id: u64, name: &str, request: Request) -> HttpRequest {
        let path = format!("{}/{name}", self.path);
        let body = |mut object: Value, precondition, finalizer: Option<bool>| {
            let metadata = &mut object["metadata"];
            metadata["annotations"][WRITE_ANNOTATION] = id.to_string().into();
            if let Some(finalizer) = finalizer {
                metadata["finalizers"] = json!(finalizer.then_some(FINALIZER).as_slice());
            }
            self.require(precondition, metadata);
            object.to_string()
        };
        match request {
            Request::Create { finalizer } => HttpRequest::new("POST", &self.path)
                .with_body(JSON, body(self.object(name), Precondition::None, Some(finalizer))),
            Request::Update { precondition, finalizer } => HttpRequest::new("PUT", &path)
                .with_body(JSON, body(self.object(name), precondition, Some(finalizer))),
            Request::Patch { precondition, finalizer } => HttpRequest::new("PATCH", &path)
                .with_body(
                    "application/merge-patch+json",
                    body(json!({}), precondition, finalizer),
                ),
            Request::Delete { precondition } => {
                let mut options = json!({});
                self.require(precondition, &mut options["preconditions"]);
                HttpRequest::new("DELETE", &path).with_body(JSON, options.to_string())
            }
            Request::Get(Consistency::NotOlderThan(revision)) => {
                HttpRequest::new("GET", &format!("{path}?resourceVersion={revision}"))
            }
            _ => HttpRequest::new("GET", &path),
        }
    }

    fn object(&self, name: &str) -> Value {
        let mut object = self.kind.example(name, name);
        object["apiVersion"] = self.api_version.as_str().into();
        object["kind"] = self.kind.kind.as_str().into();
        object["metadata"]["name"] = name.into();
        object["metadata"]["labels"][LABEL] = self.label.as_str().into();
        object
    }

    fn require(&self, precondition: Precondition, fields: &mut Value) {
        match precondition {
            Precondition::None => {}
            Precondition::Revision(revision) => {
                fields["resourceVersion"] = revision.to_string().into();
            }
            Precondition::Uid(hash) => fields["uid"] = json!(self.uids.borrow().get(&hash)),
        }
    }

    /// Reads the response to a request for the single object `name`.
    pub fn response(&self, name: &str, request: Request, status: u16, body: &[u8]) -> Response {
        let body: Body = serde_json::from_slice(body).unwrap_or_default();
        // An API server that is starting returns 404 for the whole kind, and a quota can cause 409.
        let is_about_object = body.details["name"] == name;
        match (status, self.version(&body)) {
            // A write that removes the object returns a state that was never stored.
            (200..300, Some((_, version)))
                if request.is_write() && version.deleting && !version.finalizer =>
            {
                Response::Removed { uid: Some(version.uid) }
            }
            (200..300, Some((_, version))) => Response::Object(version),
            (200..300, None) if is_about_object => {
                Response::Removed { uid: body.details["uid"].as_str().map(uid::hash) }
            }
            (404, _) if is_about_object => Response::NotFound,
            (409, _) if is_about_object && body.reason == "AlreadyExists" => {
                Response::AlreadyExists
            }
            (409, _) if is_about_object => Response::Conflict,
            (400..500, _) if status != 408 => Response::Rejected,
            _ => Response::Unknown,
        }
    }

    /// Builds the request for the page `token`, or for the first. A `limit` of 0 means all objects.
    pub fn list(&self, consistency: Consistency, limit: usize, token: &str) -> HttpRequest {
        let at =
            |revision, rule| format!("&resourceVersion={revision}&resourceVersionMatch={rule}");
        let position = match consistency {
            // The token is URL-safe base64.
            _ if !token.is_empty() => format!("&continue={token}"),
            Consistency::Latest => String::new(),
            Consistency::NotOlderThan(revision) => at(revision, "NotOlderThan"),
            Consistency::Exact(revision) => at(revision, "Exact"),
        };
        HttpRequest::new("GET", &format!("{}&limit={limit}{position}", self.selection()))
    }

    /// Parses a LIST response. Returns `None` if it is malformed.
    pub fn page(&self, body: &[u8]) -> Option<Page> {
        let body: Body = serde_json::from_slice(body).ok()?;
        let items =
            body.items.iter().flatten().map(|item| self.version(item)).collect::<Option<_>>()?;
        Some(Page { revision: body.revision()?, items, next: body.metadata.r#continue })
    }

    /// Builds the request that watches for changes after the revision `after`.
    pub fn watch(&self, after: u64) -> HttpRequest {
        let path = format!(
            "{}&watch=true&allowWatchBookmarks=true&resourceVersion={after}",
            self.selection()
        );
        HttpRequest::new("GET", &path)
    }

    fn selection(&self) -> String {
        format!("{}?labelSelector={LABEL}%3D{}", self.path, self.label)
    }

    /// Returns the number in the object's name, and its state. An object without the annotation
    /// gets the write 0, which no operation has.
    pub fn version(&self, object: &Body) -> Option<(Key, Version)> {
        let metadata = &object.metadata;
        let key = metadata.name.rsplit_once('-')?.1.parse().ok()?;
        let version = Version {
            revision: object.revision()?,
            write: metadata
                .annotations
                .get(WRITE_ANNOTATION)
                .and_then(|id| id.parse().ok())
                .unwrap_or(0),
            uid: uid::hash(&metadata.uid),
            finalizer: metadata.finalizers.as_ref().is_some_and(|all| !all.is_empty()),
            deleting: metadata.deletion_timestamp.is_some(),
        };
        self.uids.borrow_mut().entry(version.uid).or_insert_with(|| metadata.uid.clone());
        Some((key, version))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_error_about_the_object_says_something_about_it() {
        let objects = Objects::new(default_kind(false), "n", "h");
        for (status, body, expected) in [
            (404, r#"{"details":{"name":"h-1"}}"#, Response::NotFound),
            (404, "404 page not found", Response::Rejected),
            (409, r#"{"reason":"Conflict","details":{"name":"h-1"}}"#, Response::Conflict),
            (409, r#"{"reason":"Conflict","details":{"name":"quota"}}"#, Response::Rejected),
            (500, r#"{"details":{"name":"h-1"}}"#, Response::Unknown),
            (200, "{", Response::Unknown),
        ] {
            let delete = Request::Delete { precondition: Precondition::None };
            assert_eq!(
                objects.response("h-1", delete, status, body.as_bytes()),
                expected,
                "{body}"
            );
        }
    }
}
