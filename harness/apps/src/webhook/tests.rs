//! Tests the admission webhook against a mock gateway with a fixed response.

use axum::body::Body;
use http::Request;
use kab_evidence::id::OP_ANNOTATION;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tower::ServiceExt;

use super::*;

/// Sends `review` to a webhook whose gateway returns `validation`. Returns the webhook's status and
/// body, then the body and operation id that the gateway received.
async fn admit(validation: Value, review: &Value) -> (u16, Value, Value, Option<OpId>) {
    let (sender, mut received) = mpsc::unbounded_channel();
    let gateway = post(async move |headers: HeaderMap, axum::Json(body): axum::Json<Value>| {
        let header = headers.get(TRACEPARENT).and_then(|v| v.to_str().ok());
        sender.send((body, header.and_then(OpId::from_traceparent))).unwrap();
        axum::Json(validation)
    });
    let gateway = Router::new().route("/api/todo/validate", gateway);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, gateway).await.unwrap() });
    let (status, reply) = send(&url, review).await;
    let (body, op) = received.recv().await.unwrap();
    (status, serde_json::from_slice(&reply).unwrap(), body, op)
}

async fn send(gateway: &str, review: &Value) -> (u16, Bytes) {
    let validate = endpoint(gateway, "/api/todo/validate").unwrap();
    let webhook = router(validate, Arc::new(Spans::disabled()));
    let request = Request::post("/crd").body(Body::from(review.to_string())).unwrap();
    let response = webhook.oneshot(request).await.unwrap();
    let status = response.status().as_u16();
    (status, axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap())
}

fn todo(op: OpId) -> Value {
    json!({ "metadata": { "name": "a", "annotations": { OP_ANNOTATION: op.to_string() } } })
}

fn review(object: Value, old: Value) -> Value {
    json!({
        "kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1",
        "request": { "uid": "u-1", "operation": "X", "object": object, "oldObject": old },
    })
}

#[tokio::test]
async fn a_valid_todo_is_allowed() {
    let op = OpId::new(1, 2);
    let object = todo(op);
    let (status, reply, received, traced_op) =
        admit(json!({ "valid": true }), &review(object.clone(), Value::Null)).await;
    assert_eq!(status, 200);
    assert_eq!(
        reply,
        json!({
            "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
            "response": { "uid": "u-1", "allowed": true },
        })
    );
    assert_eq!(traced_op, Some(op));
    // The object is forwarded as a JSON string.
    let raw: Value = serde_json::from_str(received["raw"].as_str().unwrap()).unwrap();
    assert_eq!(raw, object);
    assert_eq!(received["rawOld"], Value::Null);
}

#[tokio::test]
async fn anything_but_true_is_denied_with_a_message() {
    let object = || review(todo(OpId::new(1, 2)), Value::Null);
    let (_, reply, ..) = admit(json!({ "valid": false, "message": "why" }), &object()).await;
    assert_eq!(reply["response"]["allowed"], false);
    assert_eq!(reply["response"]["status"]["message"], "why");
    for odd in [json!({}), json!([]), json!({ "valid": "true" })] {
        let (_, reply, ..) = admit(odd, &object()).await;
        assert_eq!(reply["response"]["allowed"], false);
        assert!(reply["response"]["status"]["message"].is_string());
    }
}

#[tokio::test]
async fn an_unchanged_annotation_is_not_traced() {
    let (first, second) = (OpId::new(1, 1), OpId::new(1, 2));
    let yes = || json!({ "valid": true });
    let (.., traced_op) = admit(yes(), &review(todo(first), todo(first))).await;
    assert_eq!(traced_op, None);
    let (_, _, received, traced_op) = admit(yes(), &review(todo(second), todo(first))).await;
    assert_eq!(traced_op, Some(second));
    // The old version is forwarded, too.
    let old: Value = serde_json::from_str(received["rawOld"].as_str().unwrap()).unwrap();
    assert_eq!(old, todo(first));
    // A delete has no object, so the gateway receives an empty string.
    let (_, reply, received, traced_op) = admit(yes(), &review(Value::Null, todo(first))).await;
    assert_eq!((traced_op, &received["raw"]), (None, &json!("")));
    assert_eq!(reply["response"]["allowed"], true);
}

#[tokio::test]
async fn an_unreachable_gateway_causes_a_500() {
    // Bind without listening: this reserves the port, and connections fail.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let unreachable = format!("http://{}", socket.local_addr().unwrap());
    let (status, cause) = send(&unreachable, &review(todo(OpId::new(1, 2)), Value::Null)).await;
    assert_eq!(status, 500);
    assert!(String::from_utf8_lossy(&cause).contains("refused"), "{cause:?}");
    assert_eq!(send(&unreachable, &json!({ "request": null })).await.0, 400);
}
