//! Tests the hardened informer's at-least-once delivery: retries, dead letters, restarts, failover.

use crate::support;

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Event;
use kab_backend::defect::Defect;
use kab_backend::entity::Todo;
use kab_backend::system::System;
use kab_evidence::span::Span;
use kab_test_needs::needs;
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use rustix::process::Signal;
use serde_json::json;
use support::{Instance, Subscriber, SystemConfig};

const DELIVERED: &str = "k8sasbackend.com/delivered";

async fn setup(namespace: &str) -> (Instance, Subscriber) {
    with(namespace, SystemConfig::variant(System::Hardened)).await
}

async fn with(namespace: &str, system: SystemConfig) -> (Instance, Subscriber) {
    let subscriber = Subscriber::new().await;
    let mut instance = Instance::of(namespace, system).await;
    instance.add_informer(&subscriber.url).await;
    (instance, subscriber)
}

impl Instance {
    async fn create_todo(&self, code: &str) -> String {
        let (status, response) = self.create(code, None).await;
        assert!(status.is_success(), "{response}");
        self.todos().get(code).await.unwrap().metadata.uid.unwrap()
    }

    async fn change(&self, code: &str, message: &str) -> String {
        let patch = Patch::Merge(json!({ "spec": { "message": message } }));
        let changed = self.todos().patch(code, &PatchParams::default(), &patch).await.unwrap();
        changed.metadata.resource_version.unwrap()
    }

    async fn lease(&self) -> Lease {
        let leases: Api<Lease> = Api::namespaced(self.admin.clone(), &self.spec.namespace);
        leases.get("informer-0").await.unwrap()
    }
}

#[tokio::test]
async fn failed_delivery_is_retried_in_order() {
    let (instance, mut subscriber) = setup("again").await;
    subscriber.respond_with(500);
    instance.create_todo("a").await;
    let first = subscriber.next().await;
    let later = instance.change("a", "later").await;
    let again = subscriber.next().await;
    assert_eq!((&again.key, &again.body), (&first.key, &first.body));
    subscriber.respond_with(200);
    // The update waits until the create is delivered.
    let notification = loop {
        let notification = subscriber.next().await;
        if notification.key != first.key {
            break notification;
        }
    };
    assert_eq!((&notification.revision, &notification.body["change"]), (&later, &json!("updated")));
    assert!(instance.stop("informer-0").await.success());
    let statuses: Vec<_> = instance
        .spans("informer-0")
        .into_iter()
        .map(|span| match span {
            Span::Informer { status, .. } => status,
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(statuses, [Some(200), Some(200)]);
}

/// The dead letter goes into the Todo's status, and is cleared when a later change is delivered.
#[tokio::test]
async fn undeliverable_change_becomes_a_dead_letter() {
    let system = SystemConfig::variant(System::Hardened).attempts(2);
    let (instance, mut subscriber) = with("dead-letter", system).await;
    subscriber.respond_with(503);
    instance.create_todo("a").await;
    let notification = [subscriber.next().await, subscriber.next().await];
    assert_eq!(notification[0].key, notification[1].key);
    let todos = instance.todos();
    let has = |count: usize| {
        move |todo: Option<&Todo>| {
            let status = todo.and_then(|todo| todo.status.as_ref());
            let letters = status.and_then(|status| status["deadLetters"].as_array());
            todo.is_some() && letters.map_or(0, Vec::len) == count
        }
    };
    let todo = support::await_condition(todos.clone(), "a", has(1)).await.unwrap();
    let status = todo.status.unwrap();
    let letter = &status["deadLetters"][0];
    assert_eq!(letter["revision"], notification[0].revision.as_str());
    assert_eq!((&letter["attempts"], &letter["change"]), (&json!(2), &json!("created")));
    assert!(letter["cause"].as_str().unwrap().contains("503"), "{letter}");
    let condition = &status["conditions"][0];
    assert_eq!(condition["type"], "Subscriber0Told");
    assert_eq!(condition["status"], "False");
    let events: Api<Event> = Api::namespaced(instance.admin.clone(), "dead-letter");
    let event = support::first(events).await;
    assert_eq!(event.reason.as_deref(), Some("DeliveryFailed"));

    subscriber.respond_with(200);
    let revision = instance.change("a", "next").await;
    // The status update itself triggers no notification.
    assert_eq!(subscriber.next().await.revision, revision);
    let todo = support::await_condition(todos, "a", has(0)).await.unwrap();
    assert_eq!(todo.status.unwrap()["conditions"][0]["status"], "True");
    instance.stop("informer-0").await;
    assert_eq!(subscriber.unread(), 0);
}

/// A CRD without a schema still gets the status subresource for dead letters.
#[tokio::test]
async fn a_dead_letter_needs_no_schema() {
    let system = SystemConfig::variant(System::Naive).with(Defect::NoRetry, false).attempts(1);
    let (instance, subscriber) = with("no-schema", system).await;
    let todos = instance.todos();
    for (response, letters) in [(500, 1), (200, 0)] {
        subscriber.respond_with(response);
        match letters {
            1 => drop(instance.create_todo("a").await),
            _ => drop(instance.change("a", "next").await),
        }
        let has = |todo: Option<&Todo>| {
            let status = todo.and_then(|todo| todo.status.as_ref());
            status.and_then(|status| status["deadLetters"].as_array()).map(Vec::len)
                == Some(letters)
        };
        support::await_condition(todos.clone(), "a", has).await;
    }
}

#[tokio::test]
async fn changes_arrive_after_a_subscriber_outage() {
    let (instance, subscriber) = setup("comes-back").await;
    let address = subscriber.url.trim_start_matches("http://").to_owned();
    subscriber.shut_down().await;
    let id = instance.create_todo("a").await;
    let mut subscriber = Subscriber::at(&address).await;
    let notification = subscriber.next().await;
    assert_eq!(notification.body["todoId"], id.as_str());
    assert!(instance.deployed.processes.child("informer-0").unwrap().has_ended().is_none());
}

#[tokio::test]
async fn a_delete_is_announced_with_its_id() {
    let (instance, mut subscriber) = setup("deleted").await;
    let id = instance.create_todo("gone").await;
    let created = subscriber.next().await;
    instance.todos().delete("gone", &DeleteParams::default()).await.unwrap();
    let notification = subscriber.next_after(&created).await;
    assert_eq!(notification.body["todoId"], id.as_str(), "{notification:?}");
    assert_eq!(notification.body["change"], "deleted", "{notification:?}");
    assert!(notification.body["issuedAt"].is_string());
    // The gateway, which is the reference subscriber, accepts this notification.
    let body = notification.body.to_string().into_bytes();
    let (status, response) = instance.post("/api/todonotifications", body, None).await;
    assert!(status.is_success(), "{status} {response}");
}

/// Changes during the outage arrive once. Objects from before the first start are not announced.
#[tokio::test]
async fn restarted_informer_resumes() {
    let mut subscriber = Subscriber::new().await;
    let mut instance = Instance::hardened("restarted").await;
    instance.create_todo("earlier").await;
    instance.add_informer(&subscriber.url).await;
    for name in ["a", "b"] {
        instance.create_todo(name).await;
        subscriber.next().await;
    }
    assert!(instance.stop("informer-0").await.success());
    instance.create_todo("c").await;
    let changed = instance.change("a", "meanwhile").await;
    let gone = instance.todos().get("b").await.unwrap().metadata.uid.unwrap();
    instance.todos().delete("b", &DeleteParams::default()).await.unwrap();
    instance.add_informer(&subscriber.url).await;
    let mut notification = Vec::new();
    for _ in 0..3 {
        notification.push(subscriber.next().await);
    }
    let find = |change: &str| {
        notification.iter().find(|notification| notification.body["change"] == change).unwrap()
    };
    assert_eq!(find("updated").revision, changed);
    assert_eq!(find("deleted").body["todoId"], gone.as_str());
    let id = instance.todos().get("c").await.unwrap().metadata.uid.unwrap();
    assert_eq!(find("created").body["todoId"], id.as_str());
    assert!(instance.stop("informer-0").await.success());
    assert_eq!(subscriber.unread(), 0);
}

#[tokio::test]
async fn killed_informer_loses_no_change() {
    let (mut instance, mut subscriber) = setup("killed").await;
    subscriber.respond_with(500);
    instance.create_todo("a").await;
    let first = subscriber.next().await;
    let informer = instance.deployed.processes.child("informer-0").unwrap();
    informer.kill();
    informer.ended().await;
    subscriber.respond_with(200);
    instance.add_informer(&subscriber.url).await;
    // Any retries that were in flight at the kill are for the same change.
    assert_eq!(subscriber.next().await.key, first.key);
}

/// If its saved revision has expired, the informer delivers all newer objects from a list.
#[tokio::test]
async fn expired_position_causes_a_relist() {
    let (mut instance, mut subscriber) = setup("too-old").await;
    for name in ["a", "b"] {
        instance.create_todo(name).await;
        subscriber.next().await;
    }
    assert!(instance.stop("informer-0").await.success());
    let leases: Api<Lease> = Api::namespaced(instance.admin.clone(), "too-old");
    let long_ago = Patch::Merge(json!({ "metadata": { "annotations": { (DELIVERED): "1" } } }));
    leases.patch("informer-0", &PatchParams::default(), &long_ago).await.unwrap();
    instance.add_informer(&subscriber.url).await;
    let mut notification = [subscriber.next().await, subscriber.next().await]
        .map(|notification| notification.revision);
    let mut stored: Vec<_> =
        instance.deployed.stored().await.unwrap().into_iter().map(|todo| todo.rv).collect();
    notification.sort();
    stored.sort();
    assert_eq!(notification.to_vec(), stored);
    let ended = instance.stop("informer-0").await;
    assert!(ended.log_tail.join("\n").contains("no longer available"), "{ended:?}");
}

/// After it regains a lost Lease, the informer trusts its own progress over the Lease's older one.
#[needs(variants)]
#[tokio::test]
async fn regained_lease_causes_no_duplicates() {
    let (instance, mut subscriber) = setup("regained").await;
    for name in ["a", "b"] {
        instance.create_todo(name).await;
        subscriber.next().await;
    }
    let leases: Api<Lease> = Api::namespaced(instance.admin.clone(), "regained");
    let another = Patch::Merge(json!({
        "metadata": { "annotations": { (DELIVERED): "1" } },
        "spec": { "holderIdentity": "another" },
    }));
    leases.patch("informer-0", &PatchParams::default(), &another).await.unwrap();
    let regained = |lease: Option<&Lease>| {
        let spec = lease.and_then(|lease| lease.spec.as_ref());
        spec.and_then(|spec| spec.holder_identity.as_deref()).is_some_and(|who| who != "another")
    };
    support::await_condition(leases, "informer-0", regained).await;
    let id = instance.create_todo("c").await;
    assert_eq!(subscriber.next().await.body["todoId"], id.as_str());
    let ended = instance.stop("informer-0").await;
    assert!(ended.log_tail.join("\n").contains("the Lease is lost"), "{ended:?}");
    assert_eq!(subscriber.unread(), 0);
}

/// Only the leader notifies. When it stops, the next replica resumes at its position.
#[tokio::test]
async fn only_the_leader_notifies() {
    let mut subscriber = Subscriber::new().await;
    let mut instance = Instance::hardened("replicas").await;
    instance.add_informers(2, &subscriber.url).await;
    for name in ["a", "b"] {
        instance.create_todo(name).await;
        subscriber.next().await;
    }
    let holder = async || instance.lease().await.spec.unwrap().holder_identity.unwrap();
    assert_eq!(holder().await, "informer-0");
    // On SIGTERM, the leader releases the Lease.
    assert!(instance.stop("informer-0").await.success());
    let id = instance.create_todo("c").await;
    assert_eq!(subscriber.next().await.body["todoId"], id.as_str());
    assert_eq!(holder().await, "informer-0-1");
    assert!(instance.stop("informer-0-1").await.success());
    assert_eq!(subscriber.unread(), 0);
}

#[needs(variants)]
#[tokio::test]
async fn replica_replaces_an_unresponsive_leader() {
    let mut subscriber = Subscriber::new().await;
    let mut instance = Instance::hardened("takes-over").await;
    instance.add_informers(2, &subscriber.url).await;
    instance.create_todo("a").await;
    subscriber.next().await;
    let first = instance.deployed.processes.child("informer-0").unwrap();
    first.signal(Signal::STOP);
    let id = instance.create_todo("b").await;
    // Duplicates are possible, because the saved position lags by a second.
    while subscriber.next().await.body["todoId"] != id.as_str() {}
    // The resumed replica notices that it has lost the Lease.
    first.signal(Signal::CONT);
    let id = instance.create_todo("c").await;
    while subscriber.next().await.body["todoId"] != id.as_str() {}
    assert_eq!(instance.lease().await.spec.unwrap().holder_identity.unwrap(), "informer-0-1");
}
