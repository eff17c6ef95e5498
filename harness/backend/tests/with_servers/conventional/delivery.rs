//! Tests that the real relay, NATS and consumer neither lose nor duplicate changes under faults.

use crate::support::conventional as support;

use std::collections::BTreeMap;
use std::time::Duration;

use async_nats::jetstream::consumer::pull;
use axum::extract::State;
use axum::routing::post;
use futures::StreamExt;
use http::{HeaderMap, StatusCode};
use kab_backend::app::consumer::ConsumerConfig;
use kab_backend::app::relay::RelayConfig;
use kab_backend::store::Store;
use kab_evidence::id::{OpId, RESOURCE_VERSION, TRACEPARENT};
use kab_evidence::jsonl;
use kab_evidence::span::{Change, Span};
use kab_lab::process::{Child, Supervisor};
use rustix::process::Signal;
use serde_json::Value;
use support::{TestDatabase, app, draft, op};
use tokio::sync::{mpsc, watch};

/// Generous, because only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(60);

/// An HTTP subscriber with a configurable response status.
struct Subscriber {
    url: String,
    received: mpsc::UnboundedReceiver<Notification>,
    statuses: watch::Sender<StatusCode>,
}

/// A received notification, and the status that the subscriber returned.
#[derive(Debug, Clone, PartialEq)]
struct Notification {
    body: Value,
    op: Option<OpId>,
    revision: String,
    key: String,
    response_status: StatusCode,
}

impl Subscriber {
    async fn new(answer: StatusCode) -> Self {
        let (sender, received) = mpsc::unbounded_channel();
        let (statuses, status_receiver) = watch::channel(answer);
        let app = axum::Router::new()
            .route("/api/todonotifications", post(receive))
            .with_state((sender, status_receiver));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });
        Self { url, received, statuses }
    }

    async fn next(&mut self) -> Notification {
        let next = tokio::time::timeout(TIMEOUT, self.received.recv()).await;
        next.expect("no notification came").unwrap()
    }
}

type Shared = (mpsc::UnboundedSender<Notification>, watch::Receiver<StatusCode>);

async fn receive(
    State((sender, statuses)): State<Shared>,
    headers: HeaderMap,
    body: axum::Json<Value>,
) -> StatusCode {
    let text = |name: &str| headers.get(name).and_then(|v| v.to_str().ok()).unwrap_or_default();
    let response_status = *statuses.borrow();
    let notification = Notification {
        body: body.0,
        op: OpId::from_traceparent(text(TRACEPARENT)),
        revision: text(RESOURCE_VERSION).to_owned(),
        key: text("idempotency-key").to_owned(),
        response_status,
    };
    sender.send(notification).unwrap();
    response_status
}

/// A database and a tenant for one test, which starts the apps that it needs.
struct Fixture {
    db: TestDatabase,
    supervisor: Supervisor,
    dir: tempfile::TempDir,
    tenant: String,
}

impl Fixture {
    async fn new(tenant: &str) -> Self {
        let db = TestDatabase::new().await;
        let (supervisor, dir) = (Supervisor::new().unwrap(), tempfile::tempdir().unwrap());
        Self { db, supervisor, dir, tenant: tenant.to_owned() }
    }

    async fn relay(&self, name: &str) -> Child {
        let config = RelayConfig {
            database: self.db.database.relay_url().to_owned(),
            broker: self.db.endpoints().broker,
        };
        app(&self.supervisor, self.dir.path(), "relay", name, &config).await
    }

    fn consumer_config(&self, url: &str) -> ConsumerConfig {
        ConsumerConfig {
            broker: self.db.endpoints().broker,
            tenant: self.tenant.clone(),
            subscriber: 0,
            subscriber_url: url.to_owned(),
            max_deliver: 20,
            in_flight: 16,
        }
    }

    async fn consumer(&self, name: &str, config: &ConsumerConfig) -> Child {
        app(&self.supervisor, self.dir.path(), "consumer", name, config).await
    }

    /// Counts this tenant's messages in the broker.
    async fn published(&self) -> u64 {
        let stream = self.db.broker().await.get_stream("TODO").await.unwrap();
        let filter = format!("todo.{}.>", self.tenant);
        let mut subjects = stream.info_with_subjects(filter).await.unwrap();
        let mut count = 0;
        while let Some(subject) = subjects.next().await {
            count += u64::try_from(subject.unwrap().1).unwrap();
        }
        count
    }

    /// Waits until all outbox rows are marked as published.
    async fn await_marked(&self) {
        let unpublished = "SELECT count(*) FROM kab.outbox WHERE published IS NULL";
        poll(async || {
            self.db.admin.query_one(unpublished, &[]).await.unwrap().get::<_, i64>(0) == 0
        })
        .await;
    }
}

async fn poll(mut condition: impl AsyncFnMut() -> bool) {
    let polling = async {
        while !condition().await {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, polling).await.expect("it did not come about");
}

#[tokio::test]
async fn change_is_delivered_with_its_operation_id() {
    let fixture = Fixture::new("way").await;
    let mut subscriber = Subscriber::new(StatusCode::OK).await;
    let _relay = fixture.relay("relay").await;
    let consumer = fixture.consumer("consumer", &fixture.consumer_config(&subscriber.url)).await;
    let store = fixture.db.store("way").await;
    let created = store.create(Some(op(1)), &draft("x")).await.result.unwrap();
    let notification = subscriber.next().await;
    assert_eq!(
        (notification.op, notification.revision.as_str()),
        (Some(op(1)), created.revision.0.as_str())
    );
    assert_eq!(notification.body["todoId"], created.id.as_str());
    assert_eq!(notification.body["change"], "created");
    assert!(notification.body["issuedAt"].as_str().unwrap().parse::<jiff::Timestamp>().is_ok());

    store.delete(Some(op(2)), "x", None).await.result.unwrap();
    let notification = subscriber.next().await;
    assert_eq!(
        (notification.op, &notification.body["change"]),
        (Some(op(2)), &Value::from("deleted"))
    );
    assert_eq!(notification.body["todoId"], created.id.as_str(), "a delete has its id");
    // Direct SQL writes also arrive, although nothing wakes the relay for them.
    let insert = "INSERT INTO kab.todo (tenant, code, message, due) \
                   VALUES ('way', 'hand', 'm', '2030-01-01Z')";
    fixture.db.admin.batch_execute(insert).await.unwrap();
    assert_eq!(subscriber.next().await.op, None);

    consumer.stop(TIMEOUT).await;
    let file = fixture.dir.path().join(format!("spans/consumer-0-{}.jsonl", consumer.pid()));
    let spans: Vec<Span> = jsonl::read(&file).unwrap().values;
    assert_eq!(spans.len(), 3);
    let Span::Informer { op: Some(of), change, ref uid, ref rv, seen, posted, status } = spans[0]
    else {
        panic!("{spans:?}")
    };
    assert_eq!((of, change, uid, rv), (op(1), Change::Applied, &created.id, &created.revision.0));
    assert!(posted.unwrap() >= seen && status == Some(200));
}

#[tokio::test]
async fn changes_arrive_after_a_subscriber_outage() {
    let fixture = Fixture::new("down").await;
    let mut subscriber = Subscriber::new(StatusCode::SERVICE_UNAVAILABLE).await;
    let _relay = fixture.relay("relay").await;
    let _consumer = fixture.consumer("consumer", &fixture.consumer_config(&subscriber.url)).await;
    let store = fixture.db.store("down").await;
    for n in 0..5 {
        store.create(Some(op(n)), &draft(&format!("x{n}"))).await.result.unwrap();
    }
    let rejected = subscriber.next().await;
    assert_eq!(rejected.response_status, StatusCode::SERVICE_UNAVAILABLE);
    subscriber.statuses.send_replace(StatusCode::OK);
    let mut accepted: BTreeMap<OpId, Notification> = BTreeMap::new();
    while accepted.len() < 5 {
        let notification = subscriber.next().await;
        if notification.response_status == StatusCode::OK {
            let twice = accepted.insert(notification.op.unwrap(), notification);
            assert_eq!(twice, None, "taken once");
        }
    }
    // Every attempt has the same idempotency key.
    let again = accepted.get(&rejected.op.unwrap()).unwrap();
    assert_eq!(again.key, rejected.key);
    assert!(again.key.ends_with(&format!("/{}", again.revision)));
}

#[tokio::test]
async fn restarted_consumer_resumes() {
    let fixture = Fixture::new("away").await;
    let mut subscriber = Subscriber::new(StatusCode::OK).await;
    let _relay = fixture.relay("relay").await;
    let store = fixture.db.store("away").await;
    // Changes from before the first consumer are not delivered.
    store.create(Some(op(0)), &draft("early")).await.result.unwrap();
    fixture.await_marked().await;
    let config = fixture.consumer_config(&subscriber.url);
    let first = fixture.consumer("first", &config).await;
    store.create(Some(op(1)), &draft("a")).await.result.unwrap();
    assert_eq!(subscriber.next().await.op, Some(op(1)), "not the one before its time");
    first.stop(TIMEOUT).await;
    store.create(Some(op(2)), &draft("b")).await.result.unwrap();
    fixture.await_marked().await;
    // Two replicas: each change goes to one of them.
    let _second = fixture.consumer("second", &config).await;
    let _third = fixture.consumer("third", &config).await;
    assert_eq!(subscriber.next().await.op, Some(op(2)));
    for n in 3..30 {
        store.create(Some(op(n)), &draft(&format!("c{n}"))).await.result.unwrap();
    }
    let mut seen: Vec<_> = Vec::new();
    for _ in 3..30 {
        seen.push(subscriber.next().await.op.unwrap().number());
    }
    seen.sort_unstable();
    assert_eq!(seen, (3..30).collect::<Vec<_>>());
    assert!(subscriber.received.try_recv().is_err(), "nothing twice");
}

/// If changes queued up in the consumer behind a slow subscriber, the broker would redeliver them.
/// That would cause duplicates and premature dead letters.
#[tokio::test]
async fn consumer_fetches_only_its_in_flight_limit() {
    let fixture = Fixture::new("silent").await;
    let (sender, mut requests) = mpsc::unbounded_channel();
    let app = axum::Router::new().fallback(async move || -> StatusCode {
        sender.send(()).unwrap();
        std::future::pending().await
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });
    let config = ConsumerConfig { in_flight: 2, ..fixture.consumer_config(&url) };
    let _consumer = fixture.consumer("consumer", &config).await;
    let store = fixture.db.store("silent").await;
    for n in 0..10 {
        store.create(Some(op(n)), &draft(&format!("x{n}"))).await.result.unwrap();
    }
    // Publish all at once, so that the broker could deliver more than two.
    let _relay = fixture.relay("relay").await;
    fixture.await_marked().await;
    for _ in 0..config.in_flight {
        tokio::time::timeout(TIMEOUT, requests.recv()).await.expect("no request arrived").unwrap();
    }
    let stream = fixture.db.broker().await.get_stream("TODO").await.unwrap();
    let consumer = stream.get_consumer::<pull::Config>(&config.durable()).await.unwrap();
    assert_eq!(consumer.cached_info().num_ack_pending, config.in_flight);
}

#[tokio::test]
async fn relay_crash_between_publish_and_mark_causes_no_duplicate() {
    let fixture = Fixture::new("killed").await;
    let mut subscriber = Subscriber::new(StatusCode::OK).await;
    let _consumer = fixture.consumer("consumer", &fixture.consumer_config(&subscriber.url)).await;
    let store = fixture.db.store("killed").await;
    store.create(Some(op(1)), &draft("x")).await.result.unwrap();
    // With its row locked, the change can be published but not marked.
    fixture.db.admin.batch_execute("BEGIN; SELECT * FROM kab.outbox FOR UPDATE").await.unwrap();
    let relay = fixture.relay("relay").await;
    assert_eq!(subscriber.next().await.op, Some(op(1)));
    relay.signal(Signal::KILL);
    relay.ended().await;
    // The relay's blocked statement would otherwise complete after the kill.
    let end = "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity \
               WHERE application_name = 'kab-relay' AND datname = current_database()";
    fixture.db.admin.query(end, &[]).await.unwrap();
    fixture.db.admin.batch_execute("ROLLBACK").await.unwrap();
    let unpublished = "SELECT count(*) FROM kab.outbox WHERE published IS NULL";
    let unpublished: i64 = fixture.db.admin.query_one(unpublished, &[]).await.unwrap().get(0);
    assert_eq!(unpublished, 1, "the gap that is meant");

    let _relay = fixture.relay("another").await;
    fixture.await_marked().await;
    assert_eq!(fixture.published().await, 1, "the broker dropped the second copy");
    store.create(Some(op(2)), &draft("y")).await.result.unwrap();
    assert_eq!(subscriber.next().await.op, Some(op(2)), "and nothing in between");
}

/// Control for the test above: the broker deduplicates only messages that have an ID.
#[tokio::test]
async fn messages_without_an_id_are_not_deduplicated() {
    let fixture = Fixture::new("plain").await;
    let _relay = fixture.relay("relay").await;
    let broker = fixture.db.broker().await;
    for _ in 0..2 {
        broker.publish("todo.plain.x", "{}".into()).await.unwrap().await.unwrap();
    }
    assert_eq!(fixture.published().await, 2);
}

#[tokio::test]
async fn late_commit_is_published() {
    let fixture = Fixture::new("late").await;
    let mut subscriber = Subscriber::new(StatusCode::OK).await;
    let _relay = fixture.relay("relay").await;
    let _consumer = fixture.consumer("consumer", &fixture.consumer_config(&subscriber.url)).await;
    let slow = support::client(fixture.db.database.gateway_url()).await;
    let insert = "SET app.tenant = 'late'; BEGIN; INSERT INTO kab.todo (code, message, due) \
                  VALUES ('slow', 'm', '2030-01-01Z')";
    slow.batch_execute(insert).await.unwrap();
    let store = fixture.db.store("late").await;
    let fast = store.create(Some(op(1)), &draft("fast")).await.result.unwrap();
    assert_eq!(subscriber.next().await.op, Some(op(1)));
    slow.batch_execute("COMMIT").await.unwrap();
    let late = subscriber.next().await;
    let number = |revision: &str| revision.parse::<u64>().unwrap();
    assert!(number(&late.revision) < number(&fast.revision.0));
}

#[tokio::test]
async fn repeated_rejection_creates_a_dead_letter() {
    let fixture = Fixture::new("dead").await;
    let mut subscriber = Subscriber::new(StatusCode::INTERNAL_SERVER_ERROR).await;
    let _relay = fixture.relay("relay").await;
    let config = ConsumerConfig { max_deliver: 3, ..fixture.consumer_config(&subscriber.url) };
    let _consumer = fixture.consumer("consumer", &config).await;
    let store = fixture.db.store("dead").await;
    let created = store.create(Some(op(1)), &draft("x")).await.result.unwrap();

    let stream = fixture.db.broker().await.get_stream("TODO_DEAD").await.unwrap();
    let dead = pull::Config {
        filter_subject: "todo-dead.dead-subscriber-0".to_owned(),
        ..pull::Config::default()
    };
    let dead = stream.create_consumer(dead).await.unwrap();
    let mut letters = dead.messages().await.unwrap();
    let letter = tokio::time::timeout(TIMEOUT, letters.next());
    let letter = letter.await.expect("no dead letter").unwrap().unwrap();
    let body: Value = serde_json::from_slice(&letter.payload).unwrap();
    assert_eq!(body["todoId"], created.id.as_str());
    let headers = letter.headers.clone().unwrap();
    assert!(headers.get("kab-dead-because").unwrap().as_str().contains("500"), "{headers:?}");
    assert_eq!(headers.get(TRACEPARENT).unwrap().as_str(), op(1).traceparent());
    for _ in 0..3 {
        assert_eq!(subscriber.next().await.op, Some(op(1)));
    }
    // The consumer has given up, and continues with the next change.
    subscriber.statuses.send_replace(StatusCode::OK);
    store.create(Some(op(2)), &draft("y")).await.result.unwrap();
    assert_eq!(subscriber.next().await.op, Some(op(2)));
}
