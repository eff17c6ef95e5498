//! Tests that the operator creates, upgrades and deletes instances, alone and side by side.

use kab_backend::controller::K8sAsBackend;
use kab_backend::defect::{Defect, Defects};
use kab_backend::operator::{FIRST, instance_spec};
use kab_backend::system::System;
use kab_evidence::id::OpId;
use kab_evidence::span::Span;
use kab_test_needs::needs;
use kube::ResourceExt;
use kube::api::{Api, ListParams};

use super::cluster::PodRuntime;
use super::fixture::{Fixture, TIMEOUT, gateway};

/// Returns the expected objects of a hardened instance, sorted.
fn hardened_objects(namespace: &str, name: &str) -> Vec<String> {
    let global = format!("{namespace}.{name}.k8s-as-backend.example.com");
    let mut all = vec![
        format!("ConfigMap {name}-app"),
        format!("ConfigMap {name}-webhook"),
        format!("Deployment {name}-app"),
        format!("Deployment {name}-informer"),
        format!("Deployment {name}-webhook"),
        format!("FlowSchema {global}"),
        format!("Ingress {name}-app"),
        format!("PriorityLevelConfiguration {global}"),
        format!("ResourceQuota {name}-todos"),
        format!("Role {name}-gateway"),
        format!("Role {name}-informer"),
        format!("RoleBinding {name}-gateway-role"),
        format!("RoleBinding {name}-informer-role"),
        format!("Secret {name}-tls"),
        format!("Service {name}-app"),
        format!("Service {name}-webhook"),
        format!("ServiceAccount {name}-gateway"),
        format!("ServiceAccount {name}-informer"),
        format!("ServiceAccount {name}-webhook"),
        format!("ValidatingWebhookConfiguration {global}"),
    ];
    all.sort();
    all
}

async fn definitions(fixture: &Fixture) -> usize {
    let definitions = fixture.api("apiextensions.k8s.io", "customresourcedefinitions").await;
    let all = definitions.list(&ListParams::default()).await.unwrap();
    all.iter().filter(|definition| definition.name_any() == "todos.k8sasbackend.com").count()
}

pub async fn instance_is_created_and_fully_removed(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "made", System::Hardened, Defects::none()).await;
    let deployed = fixture.deploy().await;
    assert_eq!(fixture.managed_objects("made", FIRST).await, hardened_objects("made", FIRST));
    assert_eq!(definitions(&fixture).await, 1);

    let backend = fixture.first().await;
    let status = backend.status.as_ref().unwrap();
    assert_eq!(status.product_version.as_deref(), Some("1.0.0"));
    assert_eq!(status.observed_generation, backend.metadata.generation.unwrap());
    for (condition, expected) in
        [("Ready", "True"), ("Progressing", "False"), ("Degraded", "False")]
    {
        assert_eq!(backend.condition(condition).unwrap().status, expected, "{condition}");
    }
    fixture.await_event("Created", "created CustomResourceDefinition todos.k8sasbackend.com").await;

    let op = OpId::new(5, 1);
    fixture.assert_accepts(&backend, "milk", op).await;

    fixture.delete_instance("made", FIRST).await;
    fixture.assert_removed("made", FIRST).await;
    let definitions = fixture.api("apiextensions.k8s.io", "customresourcedefinitions").await;
    let deletion = kube::runtime::wait::await_condition(
        definitions,
        "todos.k8sasbackend.com",
        |definition: Option<&kube::api::DynamicObject>| definition.is_none(),
    );
    tokio::time::timeout(TIMEOUT, deletion).await.unwrap().unwrap();
    deployed.stop().await;
    // The processes have exited, so their spans are complete.
    let validated = |span: &Span| matches!(span, Span::Webhook { op: Some(of), .. } if *of == op);
    assert!(fixture.spans("webhook").iter().any(validated));
}

pub async fn instance_switches_from_policy_to_webhook(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "policy", System::HardenedPolicy, Defects::none()).await;
    let deployed = fixture.deploy().await;
    let found = fixture.managed_objects("policy", FIRST).await;
    let global = "policy.kab01.k8s-as-backend.example.com";
    let policy = [
        format!("ValidatingAdmissionPolicy {global}"),
        format!("ValidatingAdmissionPolicyBinding {global}"),
    ];
    assert!(policy.iter().all(|object| found.contains(object)), "{found:?}");
    assert!(!found.iter().any(|object| object.contains("webhook")), "{found:?}");

    // The policy becomes active after a short delay.
    let backend = fixture.first().await;
    let mut rejected = false;
    for n in 0..1000 {
        let (code, response) =
            fixture.create(&backend, &format!("blank-{n}"), " ", OpId::new(6, n)).await;
        rejected = !code.is_success() && response.to_string().contains("must not be blank");
        if rejected {
            break;
        }
    }
    assert!(rejected);
    fixture.assert_accepts(&backend, "milk", OpId::new(6, 5000)).await;

    let mut desired = instance_spec(&fixture.spec);
    desired.variant = System::Hardened;
    deployed.apply_instance("policy", FIRST, &desired).await.unwrap();
    let found = fixture.managed_objects("policy", FIRST).await;
    assert_eq!(found, hardened_objects("policy", FIRST));
    fixture.delete_instance("policy", FIRST).await;
}

pub async fn size_and_version_are_rolled_out(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "rolled", System::Hardened, Defects::none()).await;
    let deployed = fixture.deploy().await;
    let before = deployed.containers(&fixture, "gateway").await;

    let mut desired = instance_spec(&fixture.spec);
    desired.size = 3;
    let backend = deployed.apply_instance("rolled", FIRST, &desired).await.unwrap();
    // Without it, the step `apply` would refuse to upgrade the instance in a shared cluster.
    assert!(backend.labels().contains_key("kab.dev/lab"));
    let gateways = deployed.containers(&fixture, "gateway").await;
    assert_eq!(gateways.len(), 3);
    assert!(gateways.is_superset(&before));
    let address = gateway(&backend);

    desired.product_version = "1.1.0".to_owned();
    desired.size = 2;
    let backend = deployed.apply_instance("rolled", FIRST, &desired).await.unwrap();
    let status = backend.status.as_ref().unwrap();
    assert_eq!(status.product_version.as_deref(), Some("1.1.0"));
    let after = deployed.containers(&fixture, "gateway").await;
    assert_eq!(after.len(), 2);
    assert!(after.is_disjoint(&gateways));
    assert_eq!(gateway(&backend), address);
    let pods = fixture.api("apps", "deployments").await.get("kab01-app").await.unwrap();
    let image = pods.data.pointer("/spec/template/spec/containers/0/image");
    assert_eq!(image.unwrap(), "kab:1.1.0");
    fixture.await_event("Upgraded", "upgraded from 1.0.0 to 1.1.0").await;
    assert!(fixture.events("DriftRepaired").await.is_empty());
    fixture.assert_accepts(&backend, "milk", OpId::new(7, 1)).await;
    fixture.delete_instance("rolled", FIRST).await;
}

pub async fn rejected_objects_appear_in_conditions(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "refused", System::Hardened, Defects::none()).await;
    let deployed = fixture.deploy().await;
    let first = fixture.first().await;
    let mut desired = instance_spec(&fixture.spec);
    desired.image = Some(String::new());
    let instances = fixture.api("k8s-as-backend.example.com", "k8sasbackends").await;
    let degraded = |object: &kube::api::DynamicObject| {
        let value = serde_json::to_value(object).unwrap();
        let backend: K8sAsBackend = serde_json::from_value(value).unwrap();
        let degraded = backend.condition("Degraded").unwrap().clone();
        degraded.status == "True"
            && degraded.message.contains("applying Deployment kab01-app failed: ")
            && degraded.message.contains("containers[0].image: Required value")
            && degraded.observed_generation == backend.metadata.generation
            && !backend.is_ready()
            // The existing pods keep serving.
            && gateway(&backend) == gateway(&first)
    };
    tokio::select! {
        created = deployed.apply_instance("refused", FIRST, &desired) => panic!("{created:?}"),
        _ = fixture.await_object(&instances, FIRST, "degraded", degraded) => {}
    }
    fixture.await_event("Failed", "applying Deployment kab01-app").await;
    // The instance recovers once its spec is valid again.
    fixture.assert_accepts(&first, "milk", OpId::new(8, 1)).await;
    deployed.apply_instance("refused", FIRST, &instance_spec(&fixture.spec)).await.unwrap();

    // This name is not valid for a Service.
    let desired = instance_spec(&fixture.spec);
    let invalid = deployed.apply_instance("refused", "kab.dotted", &desired);
    let object = async {
        let named = |object: &kube::api::DynamicObject| {
            object.data.pointer("/status/conditions").is_some_and(|conditions| {
                conditions.to_string().contains("an instance cannot be named")
            })
        };
        fixture.await_object(&instances, "kab.dotted", "refused", named).await
    };
    tokio::select! {
        created = invalid => panic!("{created:?}"),
        _ = object => {}
    }
    fixture.delete_instance("refused", "kab.dotted").await;
    fixture.delete_instance("refused", FIRST).await;
}

pub async fn upgrade_does_not_affect_other_instances(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "beside", System::Hardened, Defects::none()).await;
    let deployed = fixture.deploy().await;
    let mut desired = instance_spec(&fixture.spec);
    let second = deployed.apply_instance("upgraded", "kab02", &desired).await.unwrap();
    let before = (fixture.first().await, deployed.containers(&fixture, "gateway").await);
    fixture.assert_accepts(&second, "before", OpId::new(9, 10)).await;

    desired.product_version = "1.1.0".to_owned();
    let second = deployed.apply_instance("upgraded", "kab02", &desired).await.unwrap();
    assert_eq!(second.status.as_ref().unwrap().product_version.as_deref(), Some("1.1.0"));
    let after = (fixture.first().await, deployed.containers(&fixture, "gateway").await);
    assert_eq!(after, before);
    fixture.assert_accepts(&after.0, "milk", OpId::new(9, 11)).await;
    fixture.assert_accepts(&second, "milk", OpId::new(9, 12)).await;

    // The shared CRD stays until the last instance is deleted.
    fixture.delete_instance("beside", FIRST).await;
    fixture.assert_removed("beside", FIRST).await;
    fixture.assert_accepts(&second, "after", OpId::new(9, 13)).await;
    fixture.delete_instance("upgraded", "kab02").await;
    fixture.assert_removed("upgraded", "kab02").await;
}

#[needs(variants)]
#[tokio::test]
async fn two_instances_live_side_by_side() {
    for defects in [Defects::none(), Defects::none().with(Defect::SharedWebhook, true)] {
        let fixture =
            Fixture::new(PodRuntime::Processes, "side", System::Hardened, defects.clone()).await;
        let deployed = fixture.deploy().await;
        let desired = instance_spec(&fixture.spec);
        // Add one instance in the same namespace, and one with the same name in another.
        let second = deployed.apply_instance("side", "kab02", &desired).await.unwrap();
        let third = deployed.apply_instance("elsewhere", FIRST, &desired).await.unwrap();
        fixture.delete_instance("side", FIRST).await;
        assert_eq!(fixture.managed_objects("side", FIRST).await, Vec::<String>::new());
        assert_eq!(definitions(&fixture).await, 1);
        if defects == Defects::none() {
            assert_eq!(
                fixture.managed_objects("side", "kab02").await,
                hardened_objects("side", "kab02")
            );
            assert_eq!(
                fixture.managed_objects("elsewhere", FIRST).await,
                hardened_objects("elsewhere", FIRST)
            );
        } else {
            let api =
                fixture.api("admissionregistration.k8s.io", "validatingwebhookconfigurations");
            let shared = api.await.get("todos.k8sasbackend.com").await.unwrap();
            assert_eq!(shared.data["webhooks"].as_array().unwrap().len(), 2);
        }
        for (n, backend) in [(1, second), (2, third)] {
            let code = format!("milk-{n}");
            fixture.assert_accepts(&backend, &code, OpId::new(9, n)).await;
        }
        fixture.delete_instance("side", "kab02").await;
        fixture.delete_instance("elsewhere", FIRST).await;
        let api = fixture.api("admissionregistration.k8s.io", "validatingwebhookconfigurations");
        let left = api.await.list(&ListParams::default()).await.unwrap();
        assert_eq!(left.items.len(), 0, "{left:?}");
    }
}

/// With this defect, objects are neither updated nor deleted. This is also the control for the
/// other tests: it shows that `managed_objects` finds leftovers.
#[tokio::test]
async fn make_once_operator_leaves_objects_behind() {
    let defects = Defects::none().with(Defect::MakeOnceOperator, true);
    let fixture = Fixture::new(PodRuntime::Processes, "once", System::Hardened, defects).await;
    let deployed = fixture.deploy().await;
    let gateways = deployed.containers(&fixture, "gateway").await;
    let mut desired = instance_spec(&fixture.spec);
    desired.product_version = "2.0.0".to_owned();
    deployed.apply_instance("once", FIRST, &desired).await.unwrap();
    assert_eq!(deployed.containers(&fixture, "gateway").await, gateways);

    fixture.delete_instance("once", FIRST).await;
    let left = fixture.managed_objects("once", FIRST).await;
    let webhook = "ValidatingWebhookConfiguration once.kab01.k8s-as-backend.example.com";
    assert!(left.iter().any(|object| object == webhook), "{left:?}");
    // Without the defect, the operator adopts the leftovers and deletes them.
    let fixed = kab_backend::controller::BackendSpec { defects: Some(Defects::none()), ..desired };
    deployed.apply_instance("once", FIRST, &fixed).await.unwrap();
    fixture.delete_instance("once", FIRST).await;
    assert_eq!(fixture.managed_objects("once", FIRST).await, Vec::<String>::new());
}

/// Checks `ClusterAdmin`, `FailOpen`, `SharedWebhook` and `SharedCertificate`.
#[tokio::test]
async fn naive_instance_has_the_original_defects() {
    let defects = Defects::all().with(Defect::MakeOnceOperator, false);
    let fixture = Fixture::new(PodRuntime::Processes, "naive", System::Naive, defects).await;
    let deployed = fixture.deploy().await;
    let second =
        deployed.apply_instance("naive", "kab02", &instance_spec(&fixture.spec)).await.unwrap();
    let bindings = fixture.api("rbac.authorization.k8s.io", "rolebindings").await;
    let binding = bindings.get("kab01-gateway-clusterrole").await.unwrap();
    assert_eq!(binding.data["roleRef"]["name"], "cluster-admin");
    let webhooks = fixture.api("admissionregistration.k8s.io", "validatingwebhookconfigurations");
    let shared = webhooks.await.get("todos.k8sasbackend.com").await.unwrap();
    let hooks = shared.data["webhooks"].as_array().unwrap();
    assert_eq!(hooks.len(), 2);
    assert!(hooks.iter().all(|hook| hook["failurePolicy"] == "Ignore"));
    assert_eq!(hooks[0]["rules"][0]["operations"][0], "*");
    let secrets: Api<kube::api::DynamicObject> = fixture.api("", "secrets").await;
    let (one, other) =
        (secrets.get("kab01-tls").await.unwrap(), secrets.get("kab02-tls").await.unwrap());
    assert_eq!(one.data["data"]["tls.crt"], other.data["data"]["tls.crt"]);
    fixture.assert_accepts(&second, "milk", OpId::new(10, 1)).await;
    fixture.delete_instance("naive", FIRST).await;
    fixture.delete_instance("naive", "kab02").await;
    assert_eq!(fixture.managed_objects("naive", FIRST).await, Vec::<String>::new());
}
