//! End-to-end tests of the deployed conventional system: gateway, relay and consumers.

use crate::support::conventional as support;

use std::collections::BTreeMap;
use std::time::Duration;

use crate::conformance::{SuiteConfig, run};
use axum::extract::State;
use axum::routing::post;
use http::HeaderMap;
use kab_apps::gateway::remote::RemoteStore;
use kab_backend::conventional::{ConventionalSystem, Endpoints};
use kab_backend::deploy::DeploySpec;
use kab_backend::store::{Draft, Notice, NoticeStore, Revision, Store, StoreError};
use kab_evidence::id::{OpId, TRACEPARENT};
use kab_evidence::jsonl;
use kab_evidence::span::Span;
use kab_lab::process::Supervisor;
use support::{TestServers, draft, op, shared_servers, spec};
use tokio::sync::mpsc;

/// Generous, because only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A deployed system for one test.
struct Fixture {
    system: ConventionalSystem,
    supervisor: Supervisor,
    spec: DeploySpec,
    shared_servers: std::sync::Arc<TestServers>,
    _dir: tempfile::TempDir,
}

impl Fixture {
    async fn new(tenant: &str) -> Self {
        let (shared_servers, dir) = (shared_servers().await, tempfile::tempdir().unwrap());
        let spec = spec(tenant, dir.path());
        let supervisor = Supervisor::new().unwrap();
        let endpoints = Endpoints::from(&shared_servers.servers);
        let system = ConventionalSystem::deploy(&spec, &endpoints, &supervisor).await.unwrap();
        Self { system, supervisor, spec, shared_servers, _dir: dir }
    }

    fn gateway(&self) -> RemoteStore {
        RemoteStore::new(&self.system.gateway_url(), Vec::new())
    }
}

/// Starts a subscriber that accepts everything. Returns its URL and the received operation IDs.
async fn subscriber() -> (String, mpsc::UnboundedReceiver<Option<OpId>>) {
    async fn receive(
        State(sender): State<mpsc::UnboundedSender<Option<OpId>>>,
        headers: HeaderMap,
    ) {
        let op = headers.get(TRACEPARENT).and_then(|v| OpId::from_traceparent(v.to_str().ok()?));
        sender.send(op).unwrap();
    }
    let (sender, received) = mpsc::unbounded_channel();
    let app = axum::Router::new().route("/api/todonotifications", post(receive));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, app.with_state(sender)).await.unwrap() });
    (url, received)
}

async fn next_op(received: &mut mpsc::UnboundedReceiver<Option<OpId>>) -> Option<OpId> {
    let next_op = tokio::time::timeout(TIMEOUT, received.recv()).await;
    next_op.expect("no notification arrived").unwrap()
}

async fn assert_conforms<S: Store>(store: &S, tag: &str) {
    assert_eq!(store.limitations(), []);
    let config = SuiteConfig { tag: tag.to_owned(), oldest_revision: Revision("0".to_owned()) };
    let findings = run(store, &config).await;
    let failed: Vec<_> = findings.iter().filter(|f| f.failed()).map(ToString::to_string).collect();
    assert!(failed.is_empty(), "{failed:#?}");
}

#[tokio::test]
async fn it_conforms_directly_and_through_the_gateway() {
    let fixture = Fixture::new("conform").await;
    let url = fixture.system.database().gateway_url();
    let store = kab_backend::store::postgres::PostgresStore::connect(url, "conform", 8).await;
    assert_conforms(&store.unwrap(), "direct").await;
    assert_conforms(&fixture.gateway(), "gateway").await;
}

#[tokio::test]
async fn a_write_goes_from_the_gateway_to_every_subscriber_once() {
    let mut fixture = Fixture::new("whole").await;
    let ((one, mut first), (other, mut second)) = (subscriber().await, subscriber().await);
    fixture.system.add_informer(&fixture.supervisor, 0, 3, &one).await.unwrap();
    fixture.system.add_informer(&fixture.supervisor, 1, 1, &other).await.unwrap();
    let gateway = fixture.gateway();
    for n in 0..20 {
        gateway.create(Some(op(n)), &draft(&format!("x{n}"))).await.result.unwrap();
    }
    for received in [&mut first, &mut second] {
        let mut ops = Vec::new();
        for _ in 0..20 {
            ops.push(next_op(received).await.unwrap().number());
        }
        ops.sort_unstable();
        assert_eq!(ops, (0..20).collect::<Vec<_>>());
        assert!(received.try_recv().is_err(), "three replicas tell once");
    }
    let stored = fixture.system.stored().await.unwrap();
    assert_eq!(stored.len(), 20);
    let pids: BTreeMap<_, _> = fixture.system.processes.pids().into_iter().collect();
    let names: Vec<_> = pids.keys().map(String::as_str).collect();
    let expected = ["consumer-0", "consumer-0-1", "consumer-0-2", "consumer-1", "gateway", "relay"];
    assert_eq!(names, expected);

    // A new consumer replaces the subscriber's earlier ones.
    fixture.system.add_informer(&fixture.supervisor, 0, 1, &one).await.unwrap();
    assert_eq!(fixture.system.processes.pids().len(), 4);
    gateway.create(Some(op(99)), &draft("last")).await.result.unwrap();
    assert_eq!(next_op(&mut first).await, Some(op(99)), "nothing again from the beginning");

    let pid = pids["gateway"];
    fixture.system.processes.stop(TIMEOUT).await;
    let spans = fixture.spec.spans_dir.join(format!("gateway-{pid}.jsonl"));
    let spans: Vec<Span> = jsonl::read(&spans).unwrap().values;
    let of = |stored: &kab_evidence::store::StoredEntity| {
        spans.iter().any(|span| {
            matches!(span, Span::Gateway { op, uid: Some(uid), rv: Some(rv), .. }
                if *op == stored.op && *uid == stored.uid && *rv == stored.rv)
        })
    };
    assert!(stored.iter().all(of), "{spans:?}");
    fixture.system.teardown().await.unwrap();
}

#[tokio::test]
async fn instances_on_the_same_servers_are_isolated() {
    let (mut one, mut other) = (Fixture::new("kab01").await, Fixture::new("kab02").await);
    let ((url, mut first), (url2, mut second)) = (subscriber().await, subscriber().await);
    one.system.add_informer(&one.supervisor, 0, 1, &url).await.unwrap();
    other.system.add_informer(&other.supervisor, 0, 1, &url2).await.unwrap();
    one.gateway().create(Some(op(1)), &draft("x")).await.result.unwrap();
    other.gateway().create(Some(op(2)), &draft("x")).await.result.unwrap();
    assert_eq!((next_op(&mut first).await, next_op(&mut second).await), (Some(op(1)), Some(op(2))));
    assert!(first.try_recv().is_err() && second.try_recv().is_err());

    // Removing one instance leaves nothing of it on the shared server.
    let count = async |shared_servers: &TestServers| -> i64 {
        let client = support::client(shared_servers.servers.postgres_url()).await;
        let text = "SELECT (SELECT count(*) FROM pg_database WHERE datname LIKE 'kab\\_%')
                         + (SELECT count(*) FROM pg_roles WHERE rolname LIKE 'kab\\_%')";
        client.query_one(text, &[]).await.unwrap().get(0)
    };
    let shared_servers = std::sync::Arc::clone(&one.shared_servers);
    let before = count(&shared_servers).await;
    let name = one.system.database().admin_url().rsplit('/').next().unwrap().to_owned();
    one.system.teardown().await.unwrap();
    let client = support::client(shared_servers.servers.postgres_url()).await;
    let left = "SELECT count(*) FROM pg_roles WHERE rolname LIKE $1";
    let left: i64 = client.query_one(left, &[&format!("{name}%")]).await.unwrap().get(0);
    assert_eq!(left, 0);
    assert!(before >= 4);
    other.gateway().create(Some(op(3)), &draft("y")).await.result.unwrap();
    assert_eq!(next_op(&mut second).await, Some(op(3)));
}

#[tokio::test]
async fn replicas_of_the_gateway_agree_on_notifications() {
    let fixture = Fixture::new("notes").await;
    let created = fixture.gateway().create(None, &draft("x")).await.result.unwrap();
    let notice = Notice { todo_id: created.id, issued_at: "2030-01-01T00:00:00Z".to_owned() };
    let url = format!("{}/api/todonotifications", fixture.system.gateway_url());
    let request = http::Request::post(url).header("content-type", "application/json");
    let body = serde_json::to_vec(&notice).unwrap();
    let (status, _) = crate::support::send(request.body(body.into()).unwrap()).await;
    assert_eq!(status, 200);
    let url = fixture.system.database().gateway_url();
    let store = kab_backend::store::postgres::PostgresStore::connect(url, "notes", 1).await;
    assert_eq!(store.unwrap().notices().await.unwrap(), [notice]);
}

#[tokio::test]
async fn gateway_preserves_error_kinds() {
    let fixture = Fixture::new("kinds").await;
    let gateway = fixture.gateway();
    gateway.create(None, &draft("x")).await.result.unwrap();
    let again = gateway.create(None, &draft("x")).await.result;
    assert!(matches!(again, Err(StoreError::Conflict(_))), "{again:?}");
    let blank = Draft { message: " ".into(), ..draft("y") };
    let blank = gateway.create(None, &blank).await.result;
    assert!(matches!(blank, Err(StoreError::Invalid(_))), "{blank:?}");
}
