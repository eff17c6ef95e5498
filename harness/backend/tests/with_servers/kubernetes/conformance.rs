//! Runs the conformance suite against a real API server, both directly and through the gateway.

use crate::support;

use crate::conformance::{Finding, SuiteConfig, Verdict, run};
use kab_apps::gateway::remote::{self, RemoteStore};
use kab_backend::store::kubernetes::KubernetesStore;
use kab_backend::store::{
    Draft, Limitation, Notice, NoticeStore, Position, Revision, Store, StoreError,
};
use kab_backend::system::System;
use kab_cluster::client::connect;
use kab_evidence::id::OpId;
use kab_evidence::span::Span;
use serde_json::json;
use support::{Instance, SystemConfig};

/// Asserts that no case fails, and that the suite detects limitations only if some are declared.
async fn assert_conforms<S: Store>(store: &S, tag: &str) {
    // Revision 1 is older than any watch cache.
    let config = SuiteConfig { tag: tag.to_owned(), oldest_revision: Revision("1".to_owned()) };
    let findings = run(store, &config).await;
    let failed: Vec<_> = findings.iter().filter(|f| f.failed()).map(ToString::to_string).collect();
    assert!(failed.is_empty(), "{failed:#?}");
    let differs = |finding: &Finding| matches!(finding.verdict, Verdict::Differs(_));
    assert_eq!(findings.iter().any(differs), !store.limitations().is_empty());
}

async fn direct(instance: &Instance) -> KubernetesStore {
    let gateway = connect(&instance.spec.work_dir.join("gateway.kubeconfig")).await.unwrap();
    KubernetesStore::new(gateway, &instance.spec.namespace, &instance.spec.defects)
}

async fn through_gateway(instance: &Instance) -> RemoteStore {
    let of_store = direct(instance).await.limitations();
    let differences = remote::limitations(&of_store, &instance.spec.defects);
    RemoteStore::new(&instance.deployed.gateway_url(), differences)
}

#[tokio::test]
async fn naive() {
    let instance = Instance::naive("conform").await;
    assert_conforms(&direct(&instance).await, "direct").await;
    let gateway = through_gateway(&instance).await;
    assert!(gateway.limitations().contains(&Limitation::OneRefusal));
    assert_conforms(&gateway, "gateway").await;
    every_write_leaves_a_span(&instance, &gateway).await;
}

/// Creates, updates and deletes each record a span. That of a delete has no revision.
async fn every_write_leaves_a_span(instance: &Instance, gateway: &RemoteStore) {
    let [create, update, delete] = [1, 2, 3].map(|n| OpId::new(9, n));
    let when = "2030-01-01T00:00:00Z";
    let draft =
        Draft { code: "spanned".into(), message: "m".into(), when: when.into(), records: None };
    let created = gateway.create(Some(create), &draft).await.result.unwrap();
    let draft = Draft { message: "other".into(), ..draft };
    let updated = gateway.update(Some(update), &draft, None).await.result.unwrap();
    gateway.delete(Some(delete), "spanned", None).await.result.unwrap();
    instance.stop("gateway").await;
    let spans = instance.spans("gateway");
    let of = |wanted: OpId| {
        spans.iter().find_map(|span| match span {
            Span::Gateway {
                op, api_sent, api_done, uid, rv, api_status: Some(200 | 201), ..
            } if *op == Some(wanted) && api_sent < api_done => Some((uid.clone(), rv.clone())),
            _ => None,
        })
    };
    let id = Some(created.id);
    assert_eq!(of(create), Some((id.clone(), Some(created.revision.0))));
    assert_eq!(of(update), Some((id.clone(), Some(updated.revision.0))));
    assert_eq!(of(delete), Some((id, None)));
}

#[tokio::test]
async fn hardened() {
    let instance = Instance::hardened("conform-webhook").await;
    assert_conforms(&direct(&instance).await, "direct").await;
    assert_conforms(&through_gateway(&instance).await, "gateway").await;
    assert_notifications_are_shared(&instance).await;
    the_cache_has_old_and_new_todos(&instance).await;
}

async fn the_cache_has_old_and_new_todos(instance: &Instance) {
    let (store, when) = (direct(instance).await, "2034-04-04T04:04:04Z");
    // The first query starts the informer, so it lists the first Todo, and gets the second as an event.
    for (code, count) in [("cached-1", 1), ("cached-2", 2)] {
        let draft =
            Draft { code: code.into(), message: code.into(), when: when.into(), records: None };
        store.create(None, &draft).await.result.unwrap();
        let found = loop {
            let (_, page) = instance.get(&format!("/api/todo?when={when}&cached=true")).await;
            if page["items"].as_array().is_some_and(|items| items.len() >= count) {
                break page;
            }
        };
        assert_eq!(
            found["items"],
            instance.get(&format!("/api/todo?when={when}")).await.1["items"]
        );
    }
    assert_eq!(instance.get("/api/todo?cached=true").await.0, 422);
}

#[tokio::test]
async fn hardened_policy() {
    let policy = SystemConfig::variant(System::HardenedPolicy);
    let instance = Instance::of("conform-policy", policy).await;
    assert_conforms(&through_gateway(&instance).await, "gateway").await;
}

/// The gateway records each notification in the Todo's status, which must not trigger another one.
#[tokio::test]
async fn recording_a_notification_triggers_no_other() {
    let mut instance = Instance::hardened("told-once").await;
    let gateway = instance.deployed.gateway_url();
    instance.add_informer(&gateway).await;
    let versions = async |instance: &Instance| {
        let stored = instance.deployed.stored().await.unwrap();
        stored
            .into_iter()
            .map(|todo| (todo.uid, todo.rv))
            .collect::<std::collections::BTreeMap<_, _>>()
    };
    let await_recorded = async |instance: &Instance, id: &str| {
        loop {
            let (_, known) = instance.get("/api/todonotifications").await;
            let known = known["notifications"].as_array().unwrap().clone();
            if known.iter().any(|notice| notice["todoId"] == id) {
                return;
            }
        }
    };
    let (_, first) = instance.create("first", None).await;
    await_recorded(&instance, first["id"].as_str().unwrap()).await;
    let before = versions(&instance).await;
    let (_, second) = instance.create("second", None).await;
    await_recorded(&instance, second["id"].as_str().unwrap()).await;
    let after = versions(&instance).await;
    assert_eq!(after[first["id"].as_str().unwrap()], before[first["id"].as_str().unwrap()]);
    let (_, now) = instance.get("/api/todo/first").await;
    assert_eq!(now["revision"], first["revision"]);
}

/// Replicas share recorded notifications, and recording one does not change the Todo's revision.
async fn assert_notifications_are_shared(instance: &Instance) {
    let (one, other) = (direct(instance).await, direct(instance).await);
    let gateway = through_gateway(instance).await;
    let draft = Draft {
        code: "Noticed, not named".into(),
        message: "m".into(),
        when: "2030-01-01T00:00:00Z".into(),
        records: None,
    };
    let created = gateway.create(None, &draft).await.result.unwrap();
    let mut changes = one.changes(Position::After(created.revision.clone())).await.result.unwrap();
    for (at, code) in [("first", Some(&*created.code)), ("last", None)] {
        let notice = Notice { todo_id: created.id.clone(), issued_at: at.to_owned() };
        one.save_notice(&notice, code).await.unwrap();
        let kept = other.notices().await.unwrap();
        assert_eq!(kept, [notice]);
    }
    // Notifications for deleted Todos are ignored.
    let gone = Notice { todo_id: "gone".to_owned(), issued_at: "t".to_owned() };
    one.save_notice(&gone, Some("gone")).await.unwrap();
    one.save_notice(&gone, None).await.unwrap();
    let (status, known) = instance.get("/api/todonotifications").await;
    assert_eq!(status, 200);
    assert_eq!(known["notifications"], json!([{ "todoId": created.id, "issuedAt": "last" }]));

    let found = gateway.get(None, &created.code).await.result.unwrap();
    assert_eq!(found.revision, created.revision);
    let updated = gateway.update(None, &draft, Some(&created.revision)).await.result.unwrap();
    let changed = Draft { message: "other".into(), ..draft };
    let updated = gateway.update(None, &changed, Some(&updated.revision)).await.result.unwrap();
    // The recorded notifications do not appear in the change stream.
    let change = futures::StreamExt::next(&mut changes).await.unwrap().unwrap();
    assert_eq!(
        (change.entity.message.as_str(), change.entity.revision),
        ("other", updated.revision)
    );
    let stale = gateway.delete(None, &created.code, Some(&created.revision)).await.result;
    assert!(matches!(stale, Err(StoreError::Conflict(_))), "{stale:?}");
}
