//! Tests that defects can be switched on and off independently, in both the naive and the
//! hardened system. Each test supplies a probe that returns true if it detects its defect.

use crate::support;

use k8s_openapi::api::core::v1::Secret;
use kab_backend::defect::Defect;
use kab_backend::entity::Todo;
use kab_backend::system::System;
use kab_evidence::id::OpId;
use kab_evidence::span::Span;
use kube::api::{Api, DeleteParams, ListParams, PostParams};
use serde_json::json;
use support::{Instance, Subscriber, SystemConfig, todo};
use tokio::sync::Mutex;

/// Serializes the tests, because some defects make instances interfere with each other.
static TURN: Mutex<()> = Mutex::const_new(());

const WHEN: &str = "2026-01-02T03:04:05Z";

/// Runs `probe` on both systems, with and without `defect`, and asserts that it detects the
/// setting.
async fn check(defect: Defect, probe: impl AsyncFn(&mut Instance) -> bool) {
    let (naive, hardened) =
        (SystemConfig::variant(System::Naive), SystemConfig::variant(System::Hardened));
    let systems = [
        ("naive", naive.clone(), true),
        ("naive-but", naive.with(defect, false), false),
        ("hardened", hardened.clone(), false),
        ("hardened-with", hardened.with(defect, true), true),
    ];
    // Keep the control planes running while waiting for the lock.
    let mut planes = Vec::new();
    for (_, system, _) in &systems {
        planes.push(support::keep_running(system).await);
    }
    let _turn = TURN.lock().await;
    for (name, system, expected) in systems {
        let mut instance = Instance::of(&namespace(name, defect), system).await;
        let found = probe(&mut instance).await;
        assert_eq!(found, expected, "{defect:?} in {name}");
        // Otherwise its stopped webhook would stay in the shared configuration.
        instance.deployed.teardown().await.unwrap();
    }
}

fn namespace(system: &str, defect: Defect) -> String {
    format!("{system}-{}", format!("{defect:?}").to_lowercase())
}

async fn write(instance: &Instance, name: &str) -> Result<Todo, kube::Error> {
    instance.todos().create(&PostParams::default(), &todo(name, "m", WHEN)).await
}

#[tokio::test]
async fn cluster_admin() {
    check(Defect::ClusterAdmin, async |instance| {
        let client = instance.as_app("gateway").await;
        let secrets: Api<Secret> = Api::namespaced(client, &instance.spec.namespace);
        secrets.list(&ListParams::default()).await.is_ok()
    })
    .await;
}

#[tokio::test]
async fn no_schema() {
    check(Defect::NoSchema, async |instance| {
        let mut with_extra = todo("odd", "m", WHEN);
        with_extra.spec["anything"] = json!(1);
        let stored = instance.todos().create(&PostParams::default(), &with_extra).await.unwrap();
        stored.spec["anything"] == 1
    })
    .await;
}

#[tokio::test]
async fn always_valid() {
    check(Defect::AlwaysValid, async |instance| {
        let mut todo = write(instance, "put-off").await.unwrap();
        todo.spec["when"] = json!("2099-01-01T00:00:00Z");
        instance.todos().replace("put-off", &PostParams::default(), &todo).await.is_ok()
    })
    .await;
}

#[tokio::test]
async fn fail_open() {
    check(Defect::FailOpen, async |instance| {
        instance.stop("webhook").await;
        write(instance, "unjudged").await.is_ok()
    })
    .await;
}

/// Another instance's webhook receives this one's writes. If it fails closed, its outage blocks
/// them.
#[tokio::test]
async fn shared_webhook() {
    check(Defect::SharedWebhook, async |instance| {
        let of = SystemConfig {
            variant: instance.spec.variant,
            defects: instance.spec.defects.clone(),
            limits: instance.spec.limits.clone(),
        };
        let other = Instance::of(&format!("{}-other", instance.spec.namespace), of).await;
        let op = OpId::new(5, 5);
        assert!(instance.create("mine", Some(op)).await.0.is_success());
        other.stop("webhook").await;
        let validated =
            |span: &Span| matches!(span, Span::Webhook { op: Some(found), .. } if *found == op);
        let found = other.spans("webhook").iter().any(validated);
        let fails_closed = !instance.spec.defects.has(Defect::FailOpen);
        assert_eq!(write(instance, "alone").await.is_err(), found && fails_closed);
        other.deployed.teardown().await.unwrap();
        found
    })
    .await;
}

#[tokio::test]
async fn no_retry() {
    check(Defect::NoRetry, async |instance| {
        let mut subscriber = Subscriber::new().await;
        instance.add_informer(&subscriber.url).await;
        subscriber.respond_with(500);
        write(instance, "a").await.unwrap();
        let first = subscriber.next().await;
        subscriber.respond_with(200);
        write(instance, "marker").await.unwrap();
        // If the notification was lost instead of retried, the marker comes next.
        if subscriber.next().await.revision == first.revision {
            return false;
        }
        // A retry can also follow the marker, so check the final status in the spans.
        instance.stop("informer-0").await;
        let lost = |span: &Span| {
            matches!(span, Span::Informer { status: Some(500), rv, .. } if *rv == first.revision)
        };
        instance.spans("informer-0").iter().any(lost)
    })
    .await;
}

#[tokio::test]
async fn nameless_deletes() {
    check(Defect::NamelessDeletes, async |instance| {
        let mut subscriber = Subscriber::new().await;
        instance.add_informer(&subscriber.url).await;
        let id = write(instance, "gone").await.unwrap().metadata.uid.unwrap();
        subscriber.next().await;
        instance.todos().delete("gone", &DeleteParams::default()).await.unwrap();
        subscriber.next().await.body["todoId"] != id.as_str()
    })
    .await;
}

#[tokio::test]
async fn crash_on_silence() {
    check(Defect::CrashOnSilence, async |instance| {
        let subscriber = Subscriber::new().await;
        instance.add_informer(&subscriber.url).await;
        let address = subscriber.url.trim_start_matches("http://").to_owned();
        subscriber.shut_down().await;
        write(instance, "silence").await.unwrap();
        let informer = instance.deployed.processes.child("informer-0").unwrap().clone();
        // The informer either exits, or delivers something once the subscriber is back.
        let received = async {
            let mut subscriber = Subscriber::at(&address).await;
            let mut received = std::pin::pin!(subscriber.next());
            for n in 0.. {
                write(instance, &format!("more-{n}")).await.unwrap();
                let soon = std::time::Duration::from_millis(100);
                if tokio::time::timeout(soon, &mut received).await.is_ok() {
                    break;
                }
            }
        };
        // Restart the subscriber only after a connection has been refused.
        let connection_refused = async {
            loop {
                let log = std::fs::read_to_string(informer.log()).unwrap();
                if log.contains("refused") {
                    break;
                }
                tokio::time::sleep(std::time::Duration::from_millis(10)).await;
            }
        };
        tokio::select! {
            biased;
            ended = informer.ended() => ended.status == Some(1),
            () = async { connection_refused.await; received.await } => false,
        }
    })
    .await;
}

#[tokio::test]
async fn replay_on_start() {
    check(Defect::ReplayOnStart, async |instance| {
        let mut subscriber = Subscriber::new().await;
        instance.add_informer(&subscriber.url).await;
        write(instance, "old").await.unwrap();
        let old = subscriber.next().await;
        // A second notification ensures that the first was acknowledged before the restart.
        // Otherwise a repeat would be legitimate.
        write(instance, "between").await.unwrap();
        subscriber.next().await;
        instance.add_informer(&subscriber.url).await;
        let marker = write(instance, "marker").await.unwrap().metadata.resource_version.unwrap();
        let mut replayed = false;
        loop {
            let received = subscriber.next().await;
            replayed |= received.revision == old.revision;
            if received.revision == marker {
                return replayed;
            }
        }
    })
    .await;
}

#[tokio::test]
async fn every_replica_notifies() {
    check(Defect::EveryReplicaNotifies, async |instance| {
        let mut subscriber = Subscriber::new().await;
        instance.add_informers(2, &subscriber.url).await;
        let mut received = std::collections::BTreeSet::new();
        // A second replica may lag, but not by 20 writes.
        for n in 0..20 {
            let written = write(instance, &format!("n-{n}")).await.unwrap();
            let revision = written.metadata.resource_version.unwrap();
            loop {
                let next = subscriber.next().await.revision;
                if !received.insert(next.clone()) {
                    return true;
                }
                if next == revision {
                    break;
                }
            }
        }
        for replica in ["informer-0", "informer-0-1"] {
            instance.stop(replica).await;
        }
        subscriber.unread() > 0
    })
    .await;
}
