//! Tests the gateway's handlers against a mock API server with a fixed response.

use axum::body::Body;
use http::{HeaderMap, Request, header};
use kab_evidence::id::{OP_ANNOTATION, TRACEPARENT};
use kube::Client;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tower::{BoxError, ServiceExt};

use super::*;

/// A request that the mock API server received.
struct ApiRequest {
    line: String,
    traceparent: Option<String>,
    body: Value,
}

/// Returns a gateway with all defects, and the requests to its API server. The API server returns
/// `response`, or resets the connection for `None`.
fn gateway(response: Option<(u16, Value)>) -> (Router, mpsc::UnboundedReceiver<ApiRequest>) {
    gateway_with(&Defects::all(), response)
}

/// Like [`gateway`], but without defects.
fn hardened(response: Option<(u16, Value)>) -> (Router, mpsc::UnboundedReceiver<ApiRequest>) {
    gateway_with(&Defects::none(), response)
}

fn gateway_with(
    defects: &Defects,
    response: Option<(u16, Value)>,
) -> (Router, mpsc::UnboundedReceiver<ApiRequest>) {
    let (gateway, received) = unrouted(defects, response);
    (router(gateway), received)
}

fn unrouted(
    defects: &Defects,
    response: Option<(u16, Value)>,
) -> (Gateway<KubernetesStore>, mpsc::UnboundedReceiver<ApiRequest>) {
    let (sender, received) = mpsc::unbounded_channel();
    let apiserver = tower::service_fn(move |request: http::Request<kube::client::Body>| {
        let (sender, response) = (sender.clone(), response.clone());
        async move {
            let (head, body) = request.into_parts();
            let header = head.headers.get(TRACEPARENT).and_then(|v| v.to_str().ok());
            let body = body.collect_bytes().await.unwrap();
            let received = ApiRequest {
                line: format!("{} {}", head.method, head.uri),
                traceparent: header.map(str::to_owned),
                body: serde_json::from_slice(&body).unwrap_or_default(),
            };
            // Some tests drop the receiver.
            let _ = sender.send(received);
            let (status, response) = response.ok_or("connection reset")?;
            let body = kube::client::Body::from(response.to_string().into_bytes());
            Ok::<_, BoxError>(http::Response::builder().status(status).body(body)?)
        }
    });
    let client = Client::new(apiserver, "default");
    let store = KubernetesStore::new(client, "ns", defects);
    let stop: Stop = std::future::pending().boxed().shared();
    let spans = Arc::new(Spans::disabled());
    (Gateway::new(store, defects, "pod".into(), spans, stop), received)
}

async fn send(gateway: Router, request: http::request::Builder, body: &Value) -> (u16, Value) {
    let (status, _, body) = send_with_headers(gateway, request, body).await;
    (status, body)
}

async fn send_with_headers(
    gateway: Router,
    request: http::request::Builder,
    body: &Value,
) -> (u16, HeaderMap, Value) {
    let request = request.body(Body::from(body.to_string())).unwrap();
    let (head, body) = gateway.oneshot(request).await.unwrap().into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
    (head.status.as_u16(), head.headers, serde_json::from_slice(&body).unwrap())
}

fn failure(code: u16) -> Value {
    json!({ "kind": "Status", "code": code, "message": "no" })
}

/// [`milk`] as the API server returns it.
fn stored() -> Value {
    json!({
        "metadata": { "uid": "u", "resourceVersion": "7", "name": "milk" },
        "spec": { "message": milk()["message"], "when": milk()["when"] },
    })
}

fn milk() -> Value {
    json!({ "code": "milk", "message": "a \"litre\"", "when": "2026-01-02T03:04:05Z" })
}

#[tokio::test]
async fn a_create_carries_the_operation_in_header_and_annotation() {
    let (gateway, mut received) = gateway(Some((201, stored())));
    let op = OpId::new(1, 2);
    let request = Request::post("/api/todo").header(TRACEPARENT, op.traceparent());
    let (status, response) = send(gateway, request, &milk()).await;
    let id = json!({ "id": "u", "code": "milk", "message": "a \"litre\"", "when": milk()["when"] });
    assert_eq!((status, response), (200, id));

    let received = received.recv().await.unwrap();
    assert_eq!(received.line, "POST /apis/k8sasbackend.com/v1/namespaces/ns/todos");
    assert_eq!(received.traceparent, Some(op.traceparent()));
    assert_eq!(
        received.body,
        json!({
            "apiVersion": "k8sasbackend.com/v1", "kind": "Todo",
            "metadata": { "name": "milk", "annotations": { OP_ANNOTATION: op.to_string() } },
            "spec": { "message": "a \"litre\"", "when": milk()["when"] },
        })
    );
}

#[tokio::test]
async fn without_an_operation_there_is_no_annotation() {
    let (gateway, mut received) = gateway(Some((201, json!({}))));
    send(gateway, Request::post("/api/todo"), &milk()).await;
    let received = received.recv().await.unwrap();
    assert_eq!(received.traceparent, None);
    assert_eq!(received.body["metadata"], json!({ "name": "milk" }));
}

/// `Defect::OneStatus` applies even if the write may have been stored.
#[tokio::test]
async fn every_error_of_the_apiserver_is_a_400() {
    for code in [401, 403, 409, 410, 422, 429, 500, 503, 504] {
        let (gateway, _received) = gateway(Some((code, failure(code))));
        let (status, response) = send(gateway, Request::post("/api/todo"), &milk()).await;
        assert_eq!(
            (status, &response["code"], &response["message"]),
            (400, &json!(code), &json!("no"))
        );
    }
    let lost = gateway(None).0;
    let (status, response) = send(lost, Request::post("/api/todo"), &milk()).await;
    assert_eq!((status, &response["code"]), (400, &Value::Null));
    assert!(response["message"].as_str().unwrap().contains("connection reset"), "{response}");
    // A response without a UID.
    let odd = gateway(Some((201, json!({ "metadata": {} })))).0;
    assert_eq!(send(odd, Request::post("/api/todo"), &milk()).await.0, 400);
    let list = gateway(Some((503, failure(503)))).0;
    assert_eq!(send(list, Request::get("/api/todo"), &Value::Null).await.0, 400);
}

#[tokio::test]
async fn malformed_bodies_never_reach_the_api_server() {
    let (gateway, mut received) = gateway(Some((201, json!({}))));
    for body in
        [json!(null), json!({ "code": "a" }), json!({ "code": 1, "message": "", "when": "" })]
    {
        assert_eq!(send(gateway.clone(), Request::post("/api/todo"), &body).await.0, 400);
    }
    drop(gateway);
    assert!(received.recv().await.is_none());
}

/// `Defect::UnboundedList`.
#[tokio::test]
async fn the_naive_list_ignores_limit_and_filter() {
    let items: Vec<_> = (0..2000)
        .map(|n| {
            json!({
                "metadata": {
                    "name": format!("n{n}"), "uid": n.to_string(), "resourceVersion": "1",
                },
                "spec": { "message": "m", "when": "w" },
            })
        })
        .collect();
    let (gateway, mut received) = gateway(Some((200, json!({ "items": items }))));
    let request = Request::get("/api/todo?limit=2&when=w");
    let (status, list) = send(gateway, request, &Value::Null).await;
    assert_eq!((status, list.as_array().unwrap().len()), (200, 2000));
    assert_eq!(list[1], json!({ "id": "1", "code": "n1", "message": "m", "when": "w" }));
    let line = received.recv().await.unwrap().line;
    assert_eq!(line, "GET /apis/k8sasbackend.com/v1/namespaces/ns/todos");
}

/// `Defect::ForgetfulReplicas`.
#[tokio::test]
async fn the_last_notification_of_each_todo_is_kept() {
    let gateway = gateway(None).0;
    let post = || Request::post("/api/todonotifications");
    for (id, at) in [("a", "1"), ("b", "2"), ("a", "3")] {
        let body = Body::from(json!({ "todoId": id, "issuedAt": at }).to_string());
        let response = gateway.clone().oneshot(post().body(body).unwrap()).await.unwrap();
        assert_eq!(response.status(), 200);
    }
    let request = Request::get("/api/todonotifications");
    let (_, known) = send(gateway, request, &Value::Null).await;
    assert_eq!(
        known,
        json!({
            "notifications": [
                { "todoId": "a", "issuedAt": "3" }, { "todoId": "b", "issuedAt": "2" },
            ],
            "meta": { "podName": "pod" },
        })
    );
}

#[tokio::test]
async fn create_returns_location_and_etag() {
    let (gateway, _received) = hardened(Some((201, stored())));
    let (status, headers, response) =
        send_with_headers(gateway, Request::post("/api/todo"), &milk()).await;
    let mut expected = milk();
    expected["id"] = "u".into();
    expected["revision"] = "7".into();
    assert_eq!((status, response), (201, expected));
    assert_eq!(headers[header::LOCATION], "/api/todo/milk");
    assert_eq!(headers[header::ETAG], "\"7\"");
}

/// Each row has the API server's status, the problem type, and the gateway's status.
#[tokio::test]
async fn api_server_errors_map_to_problem_types() {
    let table = [
        (403, "denied", 403),
        (409, "conflict", 409),
        (413, "too-large", 413),
        (422, "invalid", 422),
        (429, "throttled", 429),
        (500, "indeterminate", 504),
        (503, "unavailable", 503),
        (504, "indeterminate", 504),
    ];
    for (code, name, status) in table {
        let (gateway, _received) = hardened(Some((code, failure(code))));
        let (actual, headers, problem) =
            send_with_headers(gateway, Request::post("/api/todo"), &milk()).await;
        assert_eq!(actual, status, "{problem}");
        assert_eq!(headers[header::CONTENT_TYPE], "application/problem+json");
        assert_eq!(headers.contains_key(header::RETRY_AFTER), code == 429);
        assert_eq!(problem["type"], format!("urn:kab:problem:{name}"));
        assert_eq!((&problem["status"], &problem["detail"]), (&json!(status), &json!("no")));
        // A write that may have been stored must not count as failed.
        let unknown = classify(false, status) == Outcome::Indeterminate;
        assert_eq!(unknown, name == "indeterminate");
        assert_eq!(classify(true, 400), Outcome::Indeterminate);
    }
    let lost = hardened(None).0;
    assert_eq!(send(lost, Request::post("/api/todo"), &milk()).await.0, 504);
    let lost = hardened(None).0;
    assert_eq!(send(lost, Request::get("/api/todo/milk"), &Value::Null).await.0, 503);
}

#[tokio::test]
async fn the_problem_lists_each_violated_rule() {
    let (gateway, _received) = hardened(Some((422, failure(422))));
    let draft = json!({ "code": "a", "message": " ", "when": "1999-01-01T00:00:00Z" });
    let (status, problem) = send(gateway, Request::post("/api/todo"), &draft).await;
    let rules: Vec<_> = problem["errors"]
        .as_array()
        .unwrap()
        .iter()
        .map(|error| error["rule"].as_str().unwrap())
        .collect();
    assert_eq!((status, rules), (422, vec!["blankMessage", "otherCentury"]));
}

#[tokio::test]
async fn if_match_is_forwarded_and_fails_with_412() {
    let put = |tag: &str| Request::put("/api/todo/milk").header(header::IF_MATCH, tag);
    let (gateway, mut received) = hardened(Some((200, stored())));
    let (status, headers, _) = send_with_headers(gateway, put("\"5\""), &milk()).await;
    assert_eq!((status, &headers[header::ETAG]), (200, &"\"7\"".parse().unwrap()));
    let received = received.recv().await.unwrap();
    assert_eq!(received.line, "PATCH /apis/k8sasbackend.com/v1/namespaces/ns/todos/milk");
    assert_eq!(received.body["metadata"]["resourceVersion"], "5");

    let (gateway, mut received) = hardened(Some((409, failure(409))));
    for tag in ["\"5\"", "W/\"5\"", "\"x\""] {
        let (status, problem) = send(gateway.clone(), put(tag), &milk()).await;
        assert_eq!(
            (status, &problem["type"]),
            (412, &json!("urn:kab:problem:precondition-failed"))
        );
    }
    // ETags that cannot match cause no write.
    drop(gateway);
    let mut lines = Vec::new();
    while let Some(received) = received.recv().await {
        lines.push(received.line);
    }
    assert!(lines.iter().all(|line| line.ends_with("/todos/milk")), "{lines:?}");
    assert_eq!(lines.iter().filter(|line| line.starts_with("PATCH")).count(), 1, "{lines:?}");

    let (gateway, _received) = hardened(Some((200, stored())));
    assert_eq!(send(gateway, put("5"), &milk()).await.0, 400);
}

#[tokio::test]
async fn a_list_has_pages_and_a_filter() {
    let list = json!({
        "metadata": { "resourceVersion": "9", "continue": "next" }, "items": [stored()],
    });
    let (gateway, mut received) = hardened(Some((200, list)));
    let request = Request::get("/api/todo?limit=900&continue=a%2Bb&when=2026-01-02T03:04:05Z");
    let (status, page) = send(gateway.clone(), request, &Value::Null).await;
    assert_eq!(status, 200);
    assert_eq!((&page["continue"], &page["revision"]), (&json!("next"), &json!("9")));
    assert_eq!(page["items"][0]["revision"], "7");
    assert_eq!(
        received.recv().await.unwrap().line,
        "GET /apis/k8sasbackend.com/v1/namespaces/ns/todos?limit=500&fieldSelector=\
         spec.when%3D2026-01-02T03%3A04%3A05Z&continue=a%2Bb"
    );
    send(gateway.clone(), Request::get("/api/todo"), &Value::Null).await;
    assert!(received.recv().await.unwrap().line.ends_with("todos?limit=100"));
    for wrong in ["limit=0", "limit=many", "limit=-1"] {
        let request = Request::get(format!("/api/todo?{wrong}"));
        assert_eq!(send(gateway.clone(), request, &Value::Null).await.0, 400, "{wrong}");
    }
}

#[tokio::test]
async fn bad_and_unsupported_requests_return_problems() {
    let (gateway, _received) = hardened(Some((200, stored())));
    let cases = [
        (Request::post("/api/todo"), json!({ "code": 1 }), 400, "bad-request"),
        (Request::put("/api/todo/b"), milk(), 400, "bad-request"),
        (Request::get("/api/nothing"), Value::Null, 404, "no-route"),
        (Request::patch("/api/todo/milk"), Value::Null, 405, "no-method"),
        (
            Request::post("/api/todotransactions"),
            json!({ "writes": [{ "create": milk() }, { "delete": "a" }] }),
            501,
            "unsupported",
        ),
        (Request::get("/api/todochanges?after=soon"), Value::Null, 422, "invalid"),
    ];
    for (request, body, status, name) in cases {
        let (actual, problem) = send(gateway.clone(), request, &body).await;
        assert_eq!(actual, status, "{problem}");
        assert_eq!(problem["type"], format!("urn:kab:problem:{name}"));
    }
}

/// The code `validate` collides with a path of the API.
#[tokio::test]
async fn a_todo_can_have_the_code_validate() {
    let (gateway, mut received) = hardened(Some((200, stored())));
    for method in ["GET", "PUT"] {
        let request = Request::builder().method(method).uri("/api/todo/validate");
        send(gateway.clone(), request, &json!({ "message": "m", "when": "w" })).await;
        assert!(received.recv().await.unwrap().line.ends_with("/todos/validate"), "{method}");
    }
}

#[tokio::test]
async fn validate_applies_the_rules() {
    let (gateway, _received) = hardened(None);
    let validate = async |raw: Value| {
        let body = json!({ "raw": raw.to_string() });
        send(gateway.clone(), Request::post("/api/todo/validate"), &body).await
    };
    let (status, response) = validate(stored()).await;
    assert_eq!((status, &response["valid"]), (200, &json!(true)), "{response}");
    let (status, response) = validate(json!(5)).await;
    assert_eq!((status, &response["valid"]), (200, &json!(false)), "{response}");
}

#[tokio::test]
async fn a_notice_is_kept_in_the_status() {
    let (gateway, mut received) = hardened(Some((200, stored())));
    let body = json!({ "todoId": "u", "issuedAt": "t", "code": "milk" });
    let request = Request::post("/api/todonotifications").body(Body::from(body.to_string()));
    let response = gateway.oneshot(request.unwrap()).await.unwrap();
    assert_eq!(response.status(), 200);
    assert!(received.recv().await.unwrap().line.starts_with("GET "));
    let written = received.recv().await.unwrap();
    assert!(written.line.ends_with("/todos/milk/status"), "{}", written.line);
    assert_eq!(
        written.body,
        json!({
            "metadata": { "resourceVersion": "7" },
            "status": {
                "lastNotified": "t", "of": { "generation": 0, "op": null, "revision": "7" },
            },
        })
    );
}

/// Update the snapshot with `just regenerate`.
#[tokio::test]
async fn openapi_matches_the_snapshot() {
    let (gateway, _received) = hardened(None);
    let (status, document) = send(gateway, Request::get("/openapi.json"), &Value::Null).await;
    assert_eq!(status, 200);
    // The naive gateway has no OpenAPI document.
    let response = super::tests::gateway(None)
        .0
        .oneshot(Request::get("/openapi.json").body(Body::empty()).unwrap());
    assert_eq!(response.await.unwrap().status(), 404);
    insta::assert_snapshot!(serde_json::to_string_pretty(&document).unwrap());
}

/// This rule is off unless a scenario enables it.
#[tokio::test]
async fn duplicate_messages_are_rejected_if_enabled() {
    let list = || Some((200, json!({ "metadata": {}, "items": [stored()] })));
    let valid = async |unique: bool, name: &str, response| {
        let (mut gateway, _received) = unrouted(&Defects::none(), response);
        gateway.unique_messages = unique;
        let raw = json!({ "metadata": { "name": name }, "spec": stored()["spec"] });
        let body = json!({ "raw": raw.to_string() });
        let (status, response) =
            send(router(gateway), Request::post("/api/todo/validate"), &body).await;
        assert_eq!(status, 200);
        (response["valid"] == true, response["message"].as_str().unwrap_or_default().to_owned())
    };
    let taken = crate::rules::MESSAGE_TAKEN.to_owned();
    assert_eq!(valid(true, "other", list()).await, (false, taken));
    assert!(valid(false, "other", list()).await.0);
    // A Todo does not conflict with itself.
    assert!(valid(true, "milk", list()).await.0);
    assert!(!valid(true, "other", Some((503, failure(503)))).await.0);
}

#[tokio::test]
async fn a_body_that_is_no_todo_is_told_to_be_json() {
    for (body, hint) in [("", "it is empty"), ("code=milk", "column 1"), ("{}", "missing field")] {
        let request = Request::post("/api/todo").body(Body::from(body)).unwrap();
        let response = hardened(None).0.oneshot(request).await.unwrap();
        assert_eq!(response.status(), 400);
        let text = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
        let text = String::from_utf8_lossy(&text);
        assert!(text.contains("the body must be JSON") && text.contains(hint), "{text}");
    }
}
