//! Handler of `POST /api/todo/validate`. The admission webhook calls it to check a Todo against the
//! business rules.

use std::borrow::Cow;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use http::StatusCode;
use kab_evidence::clock::Mono;
use kab_evidence::span::Span;
use serde::Deserialize;

use super::Gateway;
use super::messages::{ValidateRequest, ValidateResponse};
use super::problem::json;
use super::request::op;
use crate::entity::{code_of, name_of};
use crate::rules::{Content, MESSAGE_TAKEN, violations};
use crate::store::{NoticeStore, Query, Store};

/// Validate a Todo before it is stored.
#[utoipa::path(
    post, path = "/api/todo/validate", tag = "rules", operation_id = "validateTodo",
    request_body = ValidateRequest<'static>,
    responses(
        (status = 200, description = "Whether the Todo is valid", body = ValidateResponse),
        (status = 400, description = "The body is not a valid request"),
        (status = 413, description = "The body is too large"),
    )
)]
pub(super) async fn validate<S: Store + NoticeStore>(
    State(gateway): State<Arc<Gateway<S>>>,
    request: Request,
) -> Result<Response, Response> {
    let start = Mono::now();
    let (head, body) = request.into_parts();
    let body = gateway.body(body).await?;
    let ValidateRequest { raw, raw_old } = gateway.parse(&body)?;
    tracing::debug!(bytes = raw.len(), "validating a Todo");
    let message = match gateway.always_valid {
        true => None,
        false => validation_error(&raw, raw_old.as_deref()),
    };
    let message = match message {
        None if gateway.unique_messages && !gateway.always_valid => {
            uniqueness_error(&gateway.store, &raw).await
        }
        message => message,
    };
    let valid = message.is_none();
    let response = json(StatusCode::OK, &ValidateResponse { valid, message });
    let op = op(&head.headers);
    gateway.spans.record(Span::Validate { op, start, end: Mono::now(), valid });
    Ok(response)
}

/// Returns an error message if another Todo has the same message as `raw`.
///
/// Like real admission webhooks that enforce uniqueness, it lists all Todos and so misses
/// concurrent writes.
async fn uniqueness_error<S: Store>(store: &S, raw: &str) -> Option<String> {
    // `validation_error` has already parsed it successfully.
    let new: RawTodo<'_> = serde_json::from_str(raw).ok()?;
    let code = code_of(&new.metadata.name, new.spec.code.as_deref());
    let mut query = Query::default();
    loop {
        let page = match store.list(None, &query).await.result {
            Ok(page) => page,
            // Fail closed.
            Err(reason) => {
                return Some(format!("cannot search other Todos with this message: {reason}"));
            }
        };
        if page.items.iter().any(|other| other.message == *new.spec.message && other.code != code) {
            return Some(MESSAGE_TAKEN.to_owned());
        }
        query.from = Some(page.next?);
    }
}

/// The fields of a Todo that the rules apply to.
#[derive(Deserialize)]
struct RawTodo<'a> {
    #[serde(borrow)]
    metadata: RawMetadata<'a>,
    #[serde(borrow)]
    spec: RawSpec<'a>,
}

#[derive(Deserialize)]
struct RawMetadata<'a> {
    #[serde(borrow)]
    name: Cow<'a, str>,
}

#[derive(Deserialize)]
struct RawSpec<'a> {
    #[serde(borrow, default)]
    code: Option<Cow<'a, str>>,
    #[serde(borrow)]
    message: Cow<'a, str>,
    #[serde(borrow)]
    when: Cow<'a, str>,
}

impl RawSpec<'_> {
    fn content(&self) -> Content<'_> {
        Content { message: &self.message, when: &self.when }
    }
}

/// Returns why the Todo `raw` is invalid, if it is. For an update, `old` is the stored version.
fn validation_error(raw: &str, old: Option<&str>) -> Option<String> {
    let new: RawTodo<'_> = match serde_json::from_str(raw) {
        Ok(new) => new,
        Err(e) => return Some(format!("this is not a valid Todo: {e}")),
    };
    // Ignore a malformed old version, so that an update can repair it.
    let old = old.and_then(|old| serde_json::from_str::<RawTodo<'_>>(old).ok());
    let broken = violations(new.spec.content(), old.as_ref().map(|old| old.spec.content()));
    let mut errors: Vec<_> = broken.iter().map(ToString::to_string).collect();
    let name = &*new.metadata.name;
    if name_of(code_of(name, new.spec.code.as_deref())) != name {
        // Otherwise two Todos could have the same code.
        errors.push("metadata.name: must be the code, or derived from spec.code".to_owned());
    }
    (!errors.is_empty()).then(|| errors.join("; "))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn todo(name: &str, spec: Value) -> String {
        json!({ "metadata": { "name": name }, "spec": spec }).to_string()
    }

    #[test]
    fn valid_todos_pass() {
        let spec = |when: &str| json!({ "message": "m", "when": when });
        let good = todo("milk", spec("2030-01-01T00:00:00Z"));
        assert_eq!(validation_error(&good, None), None);
        assert_eq!(validation_error(&good, Some(&good)), None);
        assert_eq!(validation_error(&good, Some("null")), None);
        let mut named = spec("2030-01-01T00:00:00Z");
        named["code"] = "Milk".into();
        assert_eq!(validation_error(&todo(&name_of("Milk"), named), None), None);
        let sooner = todo("milk", spec("2010-01-01T00:00:00Z"));
        let reason = validation_error(&good, Some(&sooner)).unwrap();
        assert_eq!(reason, crate::rules::Violation::PutOffTooFar.to_string());
    }

    #[test]
    fn invalid_todos_fail() {
        let reason =
            validation_error(&todo("a", json!({ "message": " ", "when": "x" })), None).unwrap();
        assert_eq!(reason.split("; ").count(), 2, "{reason}");
        for raw in [
            "".to_owned(),
            "null".to_owned(),
            "not even JSON".to_owned(),
            todo("a", json!(null)),
            todo("a", json!({ "message": 1, "when": "2030-01-01T00:00:00Z" })),
        ] {
            assert!(
                validation_error(&raw, None).unwrap().starts_with("this is not a valid Todo"),
                "{raw}"
            );
        }
    }

    /// A mismatch would allow duplicate codes, or Todos that cannot be found by their code.
    #[test]
    fn the_name_must_match_the_code() {
        let spec =
            |code: Value| json!({ "code": code, "message": "m", "when": "2030-01-01T00:00:00Z" });
        let wrong = [("milk", json!("Milk")), ("x-made-up", Value::Null), ("b", json!("a"))];
        for (name, code) in wrong {
            assert!(validation_error(&todo(name, spec(code)), None).is_some(), "{name}");
        }
        assert_eq!(validation_error(&todo("a", spec(json!("a"))), None), None);
    }
}
