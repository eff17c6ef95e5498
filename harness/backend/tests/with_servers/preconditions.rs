//! Tests the gateway's `If-Match` and `If-None-Match` headers with both real stores.

use crate::support::{self, conventional};

use http::{Method, Request, header};
use http_body_util::Full;
use kab_backend::conventional::{ConventionalSystem, Endpoints};
use kab_lab::process::Supervisor;
use serde_json::{Value, json};
use support::{Instance, send};

/// Sends a request for the Todo `milk` with the header `condition`. Returns status and body.
async fn send_conditional(
    gateway: &str,
    method: Method,
    condition: (&str, &str),
    message: &str,
) -> (u16, Value) {
    let mut request = Request::builder()
        .method(method.clone())
        .uri(format!("{gateway}/api/todo/milk"))
        .header(header::CONTENT_TYPE, "application/json");
    if !condition.0.is_empty() {
        request = request.header(condition.0, condition.1);
    }
    let body = match method {
        Method::PUT => json!({ "message": message, "when": "2030-01-02T03:04:05Z" }).to_string(),
        _ => String::new(),
    };
    let (status, response) = send(request.body(Full::from(body)).unwrap()).await;
    (status.as_u16(), response)
}

async fn assert_preconditions(gateway: &str) {
    let (put, get) = (Method::PUT, Method::GET);
    let etag = |response: &Value| format!("\"{}\"", response["revision"].as_str().unwrap());
    let (status, first) = send_conditional(gateway, get.clone(), ("", ""), "").await;
    assert_eq!(status, 200, "{first}");
    let first = etag(&first);

    // `If-None-Match: *` fails, because the Todo exists.
    let (status, response) =
        send_conditional(gateway, put.clone(), ("if-none-match", "*"), "over it").await;
    assert_eq!((status, &response["type"]), (412, &json!("urn:kab:problem:precondition-failed")));
    let (_, still) = send_conditional(gateway, get.clone(), ("", ""), "").await;
    assert_eq!((etag(&still), &still["message"]), (first.clone(), &json!("m")));

    // `If-Match` accepts any of several ETags.
    let several = format!("\"1\", {first}");
    let (status, second) =
        send_conditional(gateway, put.clone(), ("if-match", &several), "second").await;
    assert_eq!(status, 200, "{second}");
    assert_eq!(
        send_conditional(gateway, put.clone(), ("if-match", &several), "again").await.0,
        412
    );

    // `If-None-Match` rejects each listed ETag, including weak ones.
    let second = etag(&second);
    let known = format!("{first}, W/{second}");
    assert_eq!(
        send_conditional(gateway, put.clone(), ("if-none-match", &known), "again").await.0,
        412
    );
    assert_eq!(send_conditional(gateway, get.clone(), ("if-none-match", &known), "").await.0, 304);
    assert_eq!(send_conditional(gateway, get.clone(), ("if-none-match", &first), "").await.0, 200);
    let (status, third) = send_conditional(gateway, put, ("if-none-match", &first), "third").await;
    assert_eq!((status, &third["message"]), (200, &json!("third")));
    assert_eq!(send_conditional(gateway, Method::DELETE, ("if-none-match", "*"), "").await.0, 412);
    assert_eq!(
        send_conditional(gateway, Method::DELETE, ("if-match", &etag(&third)), "").await.0,
        200
    );
    assert_eq!(send_conditional(gateway, get, ("", ""), "").await.0, 404);
}

async fn create_todo(gateway: &str) {
    let milk = json!({ "code": "milk", "message": "m", "when": "2030-01-02T03:04:05Z" });
    let request = Request::post(format!("{gateway}/api/todo"))
        .header(header::CONTENT_TYPE, "application/json");
    let (status, response) = send(request.body(Full::from(milk.to_string())).unwrap()).await;
    assert!(status.is_success(), "{response}");
}

#[tokio::test]
async fn with_custom_resources() {
    let instance = Instance::hardened("conditions").await;
    create_todo(&instance.deployed.gateway_url()).await;
    assert_preconditions(&instance.deployed.gateway_url()).await;
}

#[tokio::test]
async fn with_postgres() {
    let (shared_servers, dir) =
        (conventional::shared_servers().await, tempfile::tempdir().unwrap());
    let supervisor = Supervisor::new().unwrap();
    let spec = conventional::spec("conditions", dir.path());
    let system =
        ConventionalSystem::deploy(&spec, &Endpoints::from(&shared_servers.servers), &supervisor)
            .await
            .unwrap();
    create_todo(&system.gateway_url()).await;
    assert_preconditions(&system.gateway_url()).await;
}
