//! Tests that a new operator completes the work of one that crashed during a reconciliation.

use k8s_openapi::api::core::v1::Pod;
use kab_backend::defect::Defects;
use kab_backend::operator::{FIRST, Options, install, instance_spec, start_operator};
use kab_backend::pods::OPERATOR_NAMESPACE;
use kab_backend::standin::StandIn;
use kab_backend::system::System;
use kab_evidence::id::OpId;
use kab_test_needs::needs;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, PostParams};
use serde_json::json;

use super::cluster::PodRuntime;
use super::fixture::{Fixture, TIMEOUT};

/// Number of objects that are created and deleted for a hardened instance, including the CRD.
const OBJECTS: u32 = 21;

fn crash_after(count: u32) -> Options {
    Options { die_after: Some(count), ..Options::default() }
}

async fn prepare(fixture: &Fixture) -> Api<DynamicObject> {
    install(&fixture.admin).await.unwrap();
    let namespaces = fixture.api("", "namespaces").await;
    let namespace = json!({
        "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": fixture.spec.namespace },
    });
    let namespace = serde_json::from_value(namespace).unwrap();
    match namespaces.create(&PostParams::default(), &namespace).await {
        Ok(_) => {}
        Err(kube::Error::Api(status)) if status.code == 409 => {}
        Err(error) => panic!("{error}"),
    }
    fixture.api("k8s-as-backend.example.com", "k8sasbackends").await
}

/// Crashes the operator after each write in turn. Uses processes, because pods would take minutes.
#[needs(nightly)]
#[tokio::test]
async fn operator_recovers_from_a_crash_at_any_write() {
    let fixture =
        Fixture::new(PodRuntime::Processes, "crash", System::Hardened, Defects::none()).await;
    let instances = prepare(&fixture).await;
    let object = json!({
        "apiVersion": "k8s-as-backend.example.com/v1alpha1", "kind": "K8sAsBackend",
        "metadata": { "name": FIRST }, "spec": instance_spec(&fixture.spec),
    });
    let object: DynamicObject = serde_json::from_value(object).unwrap();
    let standin = StandIn::start(fixture.spec.clone()).await.unwrap();
    for count in 1..=OBJECTS {
        instances.create(&PostParams::default(), &object).await.unwrap();
        // The first operator crashes while it creates objects.
        let options = crash_after(count);
        let crashing = start_operator(&fixture.spec, &options, &fixture.supervisor).await;
        let ended = tokio::time::timeout(TIMEOUT, crashing.unwrap().ended()).await;
        assert!(ended.expect("it did not die").signal.is_some(), "{}", fixture.logs().await);
        // The second creates the missing objects, and later crashes after `count` deletions.
        let missing = OBJECTS - count;
        let options = crash_after(missing + count);
        let next = start_operator(&fixture.spec, &options, &fixture.supervisor).await.unwrap();
        let ready = |object: &DynamicObject| {
            let conditions = object.data.pointer("/status/conditions");
            conditions.and_then(|all| all.pointer("/0/status")).is_some_and(|is| is == "True")
        };
        fixture.await_object(&instances, FIRST, "ready", ready).await;
        // The shared CRD has no instance labels.
        assert_eq!(fixture.managed_objects("crash", FIRST).await.len(), 20, "{count}");
        assert!(fixture.events("DriftRepaired").await.is_empty(), "{count}");

        instances.delete(FIRST, &DeleteParams::default()).await.unwrap();
        let ended = tokio::time::timeout(TIMEOUT, next.ended()).await;
        assert!(ended.expect("it did not die").signal.is_some(), "{}", fixture.logs().await);
        let last = start_operator(&fixture.spec, &Options::default(), &fixture.supervisor).await;
        let deletion = kube::runtime::wait::await_condition(
            instances.clone(),
            FIRST,
            |object: Option<&DynamicObject>| object.is_none(),
        );
        tokio::time::timeout(TIMEOUT, deletion).await.expect("it is still there").unwrap();
        assert_eq!(fixture.managed_objects("crash", FIRST).await, Vec::<String>::new(), "{count}");
        last.unwrap().stop(TIMEOUT).await;
        // The next round can create the CRD only after its deletion is complete.
        let definitions = fixture.api("apiextensions.k8s.io", "customresourcedefinitions").await;
        let deletion = kube::runtime::wait::await_condition(
            definitions,
            "todos.k8sasbackend.com",
            |object: Option<&DynamicObject>| object.is_none(),
        );
        tokio::time::timeout(TIMEOUT, deletion).await.expect("it is still there").unwrap();
    }
    drop(standin);
}

/// The kubelet restarts the operator after each crash, and each run makes progress.
pub async fn operator_converges_despite_repeated_crashes(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "dying", System::Hardened, Defects::none()).await;
    let restarts = async || {
        let pods: Api<Pod> = Api::namespaced(fixture.admin.clone(), OPERATOR_NAMESPACE);
        let pods = pods.list(&ListParams::default()).await.unwrap().into_iter();
        let containers = pods.filter_map(|pod| pod.status?.container_statuses).flatten();
        containers.map(|container| container.restart_count).sum::<i32>()
    };
    let _deployed = fixture.deploy_with(&crash_after(6)).await;
    let after_creation = restarts().await;
    assert!(after_creation > 0);
    assert_eq!(fixture.managed_objects("dying", FIRST).await.len(), 20);
    assert!(fixture.events("DriftRepaired").await.is_empty());
    fixture.assert_accepts(&fixture.first().await, "milk", OpId::new(13, 1)).await;

    fixture.delete_instance("dying", FIRST).await;
    fixture.assert_removed("dying", FIRST).await;
    assert!(restarts().await > after_creation);
}
