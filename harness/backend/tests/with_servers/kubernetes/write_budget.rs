//! Tests what the webhook's budget counts, and what still works when it is used up.

use http_body_util::Full;
use kab_apps::webhook::Budget;
use kab_backend::entity::Todo;
use kab_backend::system::System;
use kab_test_needs::needs;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use crate::support::{Instance, SystemConfig, exchange, todo};

const WHEN: &str = "2026-01-02T03:04:05Z";

/// The budget hardly refills during a test. Also returns a client to which it applies.
async fn deploy(namespace: &str, burst_bytes: u64) -> (Instance, Api<Todo>) {
    let mut system = SystemConfig::variant(System::Hardened);
    system.limits.write_budget =
        Some(Budget { bytes_per_second: 1.try_into().unwrap(), burst_bytes });
    let instance = Instance::of(namespace, system).await;
    let tenant = Api::namespaced(instance.as_app("gateway").await, namespace);
    (instance, tenant)
}

fn large(name: &str) -> Todo {
    let mut todo = todo(name, "m", WHEN);
    todo.metadata.annotations = Some([("text".to_owned(), "x".repeat(20_000))].into());
    todo
}

fn status<T>(result: kube::Result<T>) -> u16 {
    match result {
        Ok(_) => 200,
        Err(kube::Error::Api(status)) => status.code,
        Err(error) => panic!("{error}"),
    }
}

/// The API server first tries a patch on its cached object. If that is outdated, it calls the webhook twice.
/// A consistent LIST waits until the cache is current.
async fn await_cache(todos: &Api<Todo>) {
    todos.list(&ListParams::default()).await.unwrap();
}

async fn patch_metadata(todos: &Api<Todo>, metadata: Value) -> u16 {
    await_cache(todos).await;
    status(
        todos
            .patch("a", &PatchParams::default(), &Patch::Merge(json!({ "metadata": metadata })))
            .await,
    )
}

async fn label(todos: &Api<Todo>, value: &str) -> u16 {
    patch_metadata(todos, json!({ "labels": { "label": value } })).await
}

#[tokio::test]
async fn each_stored_write_counts_with_the_whole_object() {
    let (instance, tenant) = deploy("budget-counts", 53_000).await;
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    tenant.create(&dry_run, &large("a")).await.unwrap();
    tenant.create(&PostParams::default(), &large("a")).await.unwrap();
    // The second of these changes nothing.
    assert_eq!([label(&tenant, "one").await, label(&tenant, "one").await], [200, 200]);
    let noted = Patch::Merge(json!({ "status": { "lastNotified": WHEN } }));
    await_cache(&tenant).await;
    tenant.patch_status("a", &PatchParams::default(), &noted).await.unwrap();
    assert_eq!(label(&tenant, "two").await, 429);
    tenant.create(&dry_run, &large("b")).await.unwrap();

    let body = Full::from(json!({ "code": "b", "message": "m", "when": WHEN }).to_string());
    let url = format!("{}/api/todo", instance.deployed.gateway_url());
    let rejected = exchange(http::Request::post(url).body(body).unwrap()).await;
    assert_eq!(rejected.status(), 429);
    // Three objects of about 21 kB, and 3 kB for the create, leave this debt, at one byte per second.
    let seconds: u32 = rejected.headers()["retry-after"].to_str().unwrap().parse().unwrap();
    assert!((9_000..15_000).contains(&seconds), "{seconds}");
}

#[tokio::test]
async fn an_empty_budget_blocks_neither_administrators_nor_finalizers() {
    let (instance, tenant) = deploy("budget-used-up", 1000).await;
    let mut above_burst = large("a");
    above_burst.metadata.finalizers = Some(["a.io/x", "a.io/y"].map(str::to_owned).into());
    tenant.create(&PostParams::default(), &above_burst).await.unwrap();
    assert_eq!(label(&instance.todos(), "one").await, 200);

    let remove_one = json!({ "finalizers": ["a.io/x"] });
    assert_eq!(patch_metadata(&tenant, remove_one.clone()).await, 429);
    tenant.delete("a", &DeleteParams::default()).await.unwrap();
    assert_eq!(label(&tenant, "two").await, 429);
    assert_eq!(patch_metadata(&tenant, remove_one).await, 200);

    instance.stop("webhook").await;
    let remove_last = json!({ "finalizers": null });
    assert_eq!(patch_metadata(&tenant, remove_last.clone()).await, 500);
    assert_eq!(patch_metadata(&instance.todos(), remove_last).await, 200);
    assert_eq!(status(tenant.get("a").await), 404);
}

#[needs(variants)]
#[tokio::test]
async fn a_create_also_pays_for_the_writes_of_the_quota() {
    let (_instance, tenant) = deploy("budget-creates", 6000).await;
    for (name, expected) in [("a", 200), ("b", 200), ("c", 429)] {
        let created = tenant.create(&PostParams::default(), &todo(name, "m", WHEN)).await;
        assert_eq!(status(created), expected, "{name}");
    }
}

#[needs(variants)]
#[tokio::test]
async fn deletes_pay_for_the_versions_that_they_store_but_a_first_one_always_passes() {
    let (instance, tenant) = deploy("budget-deletes", 50_000).await;
    for name in ["plain", "a", "b", "c"] {
        let mut todo = large(name);
        todo.metadata.finalizers = (name != "plain").then(|| vec!["a.io/x".to_owned()]);
        instance.todos().create(&PostParams::default(), &todo).await.unwrap();
    }
    let delete =
        async |name: &str, options: DeleteParams| status(tenant.delete(name, &options).await);
    assert_eq!(delete("plain", DeleteParams::background()).await, 200);
    // The first of these costs 21 kB, and the last one 42 kB.
    for _ in 0..3 {
        assert_eq!(delete("a", DeleteParams::background()).await, 200);
    }
    assert_eq!(delete("a", DeleteParams::foreground()).await, 200);

    assert_eq!(delete("a", DeleteParams::foreground()).await, 429);
    assert_eq!(delete("a", DeleteParams::orphan()).await, 429);
    let deprecated = format!("{}/a?orphanDependents=true", tenant.resource_url());
    let deprecated = http::Request::delete(deprecated).body(Vec::new()).unwrap();
    assert_eq!(status(tenant.clone().into_client().request_text(deprecated).await), 429);
    assert_eq!(delete("b", DeleteParams::foreground()).await, 200);

    instance.stop("webhook").await;
    assert_eq!(delete("c", DeleteParams::foreground()).await, 200);
    assert_eq!(delete("c", DeleteParams::foreground()).await, 500);
    assert_eq!(delete("c", DeleteParams::default()).await, 200);
}
