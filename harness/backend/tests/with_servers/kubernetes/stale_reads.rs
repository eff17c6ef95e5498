//! Pauses the API server under a gateway with stale reads, and under one without.

use std::time::Duration;

use http_body_util::Full;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kab_backend::system::System;
use kab_evidence::clock::Mono;
use kab_test_needs::needs;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use crate::support::{ControlPlane, Instance, SystemConfig, TIMEOUT, exchange};

type Response = http::Response<Value>;

async fn read(instance: &Instance, rest: &str) -> Response {
    let url = format!("{}/api/todo{rest}", instance.deployed.gateway_url());
    exchange(http::Request::get(url).body(Full::default()).unwrap()).await
}

async fn read_until(instance: &Instance, rest: &str, is_met: impl Fn(&Response) -> bool) {
    let polling = async {
        while !is_met(&read(instance, rest).await) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, polling).await.expect(rest);
}

fn is_stale(response: &Response) -> bool {
    response.headers().contains_key("stale")
}

fn age(response: &Response) -> Duration {
    Duration::from_secs(response.headers()["age"].to_str().unwrap().parse().unwrap())
}

/// Leaves the gateway only `verbs`. A watch that is already open continues.
async fn restrict(instance: &Instance, verbs: &[&str]) {
    let roles: Api<Role> = Api::namespaced(instance.admin.clone(), &instance.spec.namespace);
    let rule = json!({ "apiGroups": ["k8sasbackend.com"], "resources": ["todos"], "verbs": verbs });
    let patch = Patch::Merge(json!({ "rules": [rule] }));
    roles.patch("gateway", &PatchParams::default(), &patch).await.unwrap();
}

/// Deploys a system with the Todos `a` and `b` in its cache.
async fn deploy(plane: &ControlPlane, namespace: &str, stale_reads: bool) -> Instance {
    let mut system = SystemConfig::variant(System::Hardened);
    system.limits.stale_reads = stale_reads;
    let instance = Instance::on(plane, namespace, system).await;
    for name in ["a", "b"] {
        let todo = crate::support::todo(name, "m", "2026-01-02T03:04:05Z");
        instance.todos().create(&Default::default(), &todo).await.unwrap();
    }
    read_until(&instance, "?cached=true&when=2026-01-02T03:04:05Z", |page| {
        page.body()["items"][1].is_object()
    })
    .await;
    instance
}

#[needs(variants)]
#[tokio::test]
async fn an_outage_gives_marked_reads_and_rejects_only_unsent_writes() {
    let plane = ControlPlane::start().await;
    let plain = deploy(&plane, "plain", false).await;
    let stale = deploy(&plane, "stale", true).await;
    let revoked = deploy(&plane, "revoked", true).await;
    let bindings: Api<RoleBinding> = Api::namespaced(revoked.admin.clone(), "revoked");
    bindings.delete_collection(&DeleteParams::default(), &ListParams::default()).await.unwrap();
    read_until(&revoked, "/a", |response| response.status() == 403).await;

    let server =
        plane.local.children().into_iter().find(|child| child.name() == "kube-apiserver").unwrap();
    server.pause();
    let (early_write, cached, without_remedy, without_permission) = tokio::join!(
        stale.create("early", None),
        read(&stale, "/a"),
        read(&plain, "/a"),
        read(&revoked, "/a")
    );
    assert!(is_stale(&cached) && cached.body()["code"] == "a", "{cached:?}");
    assert_eq!([without_remedy.status(), without_permission.status()], [503, 503]);
    assert_eq!(read(&stale, "/unknown").await.status(), 503);
    assert_eq!(stale.create("late", None).await.0, 503);
    let first = read(&stale, "?limit=1").await;
    let next = format!("?continue={}", first.body()["continue"].as_str().unwrap());
    let second = read(&stale, &next).await;
    assert!(
        is_stale(&first) && is_stale(&second) && second.body()["items"][0]["code"] == "b",
        "{second:?}"
    );

    server.resume();
    read_until(&stale, "/a", |response| response.status() == 200 && !is_stale(response)).await;
    read_until(&stale, &next, |response| response.status() == 410).await;
    assert!(stale.todos().get_opt("late").await.unwrap().is_none());
    // On a busy machine, the gateway can notice the outage before this write arrives.
    if early_write.0 != 504 {
        assert_eq!(early_write.0, 503);
        assert!(stale.todos().get_opt("early").await.unwrap().is_none());
    }
}

#[needs(variants)]
#[tokio::test]
async fn a_second_outage_undoes_neither_a_delete_nor_the_revocation_of_list() {
    let plane = ControlPlane::start().await;
    let healthy = deploy(&plane, "healthy", true).await;
    // The informer of this gateway cannot return after the first outage.
    let behind = deploy(&plane, "behind", true).await;
    restrict(&behind, &["get", "delete"]).await;
    read_until(&behind, "", |response| response.status() == 403).await;

    let server =
        plane.local.children().into_iter().find(|child| child.name() == "kube-apiserver").unwrap();
    server.pause();
    for instance in [&healthy, &behind] {
        read_until(instance, "/a", |response| is_stale(response) || response.status() == 503).await;
    }
    let first_outage = Mono::now();
    server.resume();
    for instance in [&healthy, &behind] {
        read_until(instance, "/a", |response| response.status() == 200 && !is_stale(response))
            .await;
        assert!(!read(instance, "/a").await.headers().contains_key("age"));
        let todo = crate::support::todo("c", "m", "2027-01-02T03:04:05Z");
        instance.todos().create(&Default::default(), &todo).await.unwrap();
        let url = format!("{}/api/todo/a", instance.deployed.gateway_url());
        let deleted = exchange(http::Request::delete(url).body(Full::default()).unwrap()).await;
        assert_eq!(deleted.status(), 200);
    }
    read_until(&healthy, "?cached=true&when=2027-01-02T03:04:05Z", |page| {
        page.body()["items"][0].is_object()
    })
    .await;

    server.pause();
    read_until(&behind, "/b", is_stale).await;
    for rest in ["/a", "/c", ""] {
        assert_eq!(read(&behind, rest).await.status(), 503, "{rest}");
    }
    let page = read(&healthy, "").await;
    let codes: Vec<_> =
        page.body()["items"].as_array().unwrap().iter().map(|todo| &todo["code"]).collect();
    assert_eq!(codes, ["b", "c"]);
    let unwatched = Mono::now().since(first_outage);
    let older = age(&read(&behind, "/b").await);
    assert!(older >= unwatched && older > age(&page), "{older:?}, {page:?}");
    server.resume();
}
