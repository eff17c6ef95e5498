//! Tests that the operator repairs and reports objects that other clients change or delete.

use kab_backend::defect::Defects;
use kab_backend::operator::FIRST;
use kab_backend::system::System;
use kube::ResourceExt;
use kube::api::{DeleteParams, DynamicObject, ObjectMeta, Patch, PatchParams};
use serde_json::{Value, json};

use super::cluster::PodRuntime;
use super::deployed::RunningOperator;
use super::fixture::Fixture;

/// A change to one object: `value` replaces the field at the JSON pointer `path`.
struct Drift {
    group: &'static str,
    plural: &'static str,
    name: &'static str,
    path: &'static str,
    value: Value,
}

fn drifts() -> Vec<Drift> {
    const GLOBAL: &str = "drift.kab01.k8s-as-backend.example.com";
    let drift = |group, plural, name, path, value| Drift { group, plural, name, path, value };
    let label = "/metadata/labels/app.kubernetes.io~1managed-by";
    vec![
        drift("", "configmaps", "kab01-app", "/data/gateway.json", json!("{}")),
        drift("", "configmaps", "kab01-webhook", "/data/webhook.json", json!("{}")),
        drift("", "secrets", "kab01-tls", "/data/tls.key", json!("bm8ga2V5")),
        drift("", "secrets", "kab01-tls", label, json!("me")),
        drift(
            "",
            "services",
            "kab01-app",
            "/spec/selector/app.kubernetes.io~1component",
            json!("x"),
        ),
        drift("", "services", "kab01-webhook", "/spec/ports/0/targetPort", json!(1)),
        drift(
            "",
            "serviceaccounts",
            "kab01-gateway",
            "/automountServiceAccountToken",
            json!(false),
        ),
        drift("", "serviceaccounts", "kab01-webhook", label, json!("me")),
        drift(
            "",
            "resourcequotas",
            "kab01-todos",
            "/spec/hard/count~1todos.k8sasbackend.com",
            json!("1"),
        ),
        drift("apps", "deployments", "kab01-app", "/spec/replicas", json!(0)),
        drift(
            "apps",
            "deployments",
            "kab01-webhook",
            "/spec/template/spec/containers/0/image",
            json!("x"),
        ),
        drift("networking.k8s.io", "ingresses", "kab01-app", "/spec/rules/0/host", json!("x.y")),
        drift(
            "rbac.authorization.k8s.io",
            "roles",
            "kab01-gateway",
            "/rules/0/verbs",
            json!(["*"]),
        ),
        drift(
            "rbac.authorization.k8s.io",
            "rolebindings",
            "kab01-gateway-role",
            "/subjects/0/name",
            json!("x"),
        ),
        drift(
            "flowcontrol.apiserver.k8s.io",
            "flowschemas",
            GLOBAL,
            "/spec/matchingPrecedence",
            json!(9999),
        ),
        drift(
            "flowcontrol.apiserver.k8s.io",
            "prioritylevelconfigurations",
            GLOBAL,
            "/spec/limited/nominalConcurrencyShares",
            json!(1),
        ),
        drift(
            "admissionregistration.k8s.io",
            "validatingwebhookconfigurations",
            GLOBAL,
            "/webhooks/0/failurePolicy",
            json!("Ignore"),
        ),
        drift(
            "apiextensions.k8s.io",
            "customresourcedefinitions",
            "todos.k8sasbackend.com",
            "/spec/names/shortNames",
            json!(null),
        ),
    ]
}

fn to_json(object: &DynamicObject) -> Value {
    serde_json::to_value(object).unwrap()
}

pub async fn drift_is_repaired_and_reported(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "drift", System::Hardened, Defects::none()).await;
    let _deployed = fixture.deploy().await;
    for Drift { group, plural, name, path, value } in drifts() {
        let api = fixture.api(group, plural).await;
        let before = api.get(name).await.unwrap();
        let title = format!("{} {name}", before.types.as_ref().unwrap().kind);
        let changed = format!("{title} was changed by another client");
        // Modify the object. The CRD, whose value is null, is only deleted.
        if value != json!(null) {
            let original = to_json(&before).pointer(path).cloned().unwrap();
            assert_ne!(original, value, "{title}");
            let patch = json!([{ "op": "replace", "path": path, "value": value }]);
            let patch = Patch::<()>::Json(serde_json::from_value(patch).unwrap());
            api.patch(name, &PatchParams::default(), &patch).await.unwrap();
            // A lost private key cannot be restored, so the operator issues a new one.
            let regenerated = path == "/data/tls.key";
            let is_repaired = |object: &DynamicObject| {
                let found = to_json(object).pointer(path).cloned();
                if regenerated {
                    found.as_ref() != Some(&value)
                } else {
                    found.as_ref() == Some(&original)
                }
            };
            fixture.await_object(&api, name, &format!("put right at {path}"), is_repaired).await;
            fixture.await_event_for("DriftRepaired", &changed, before.uid().as_deref()).await;
        }
        // Delete the object. The CRD is last in the list, because it takes all Todos with it.
        let before = api.get(name).await.unwrap();
        api.delete(name, &DeleteParams::default()).await.unwrap();
        let recreated = |object: &DynamicObject| object.uid() != before.uid();
        let recreated = fixture.await_object(&api, name, "created it again", recreated).await;
        let deleted = format!("{title} was deleted by another client");
        fixture.await_event_for("DriftRepaired", &deleted, recreated.uid().as_deref()).await;
    }
    fixture.first().await;
    fixture.delete_instance("drift", FIRST).await;
    fixture.assert_removed("drift", FIRST).await;
}

/// Without drift, the operator writes nothing and reports no repair.
pub async fn unchanged_objects_are_not_written(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "calm", System::Hardened, Defects::none()).await;
    let mut deployed = fixture.deploy().await;
    let deployments = fixture.api("apps", "deployments").await;
    // Ignore the status, which the operator does not write.
    let written = async || {
        let ObjectMeta { generation, labels, annotations, .. } =
            deployments.get("kab01-app").await.unwrap().metadata;
        (generation, labels, annotations)
    };
    let before = written().await;
    // A new operator reconciles everything again.
    deployed.restart_operator(&fixture).await;
    // The repair of a later change proves that it has done so.
    let services = fixture.api("", "services").await;
    let patch = json!({ "spec": { "selector": { "app.kubernetes.io/component": "x" } } });
    services.patch("kab01-app", &PatchParams::default(), &Patch::Merge(&patch)).await.unwrap();
    fixture.await_event("DriftRepaired", "Service kab01-app").await;
    assert_eq!(fixture.events("DriftRepaired").await.len(), 1);
    assert!(fixture.events("Changed").await.is_empty());
    assert_eq!(written().await, before);
    fixture.delete_instance("calm", FIRST).await;
}

/// Kubernetes can fail to delete a CRD, and then leave it for minutes.
#[tokio::test]
async fn a_failed_deletion_of_the_definition_is_tried_again() {
    const NAME: &str = "todos.k8sasbackend.com";
    const RETRIED: &str = "k8s-as-backend.example.com/deletion-retried";
    let fixture =
        Fixture::new(PodRuntime::Processes, "stuck", System::Hardened, Defects::none()).await;
    let _deployed = fixture.deploy().await;
    let definitions = fixture.api("apiextensions.k8s.io", "customresourcedefinitions").await;
    let merge = async |patch: Value| {
        let patch = Patch::Merge(patch);
        definitions.patch(NAME, &PatchParams::default(), &patch).await.unwrap();
    };
    merge(json!({ "metadata": { "finalizers": ["example.com/test"] } })).await;
    let before = definitions.get(NAME).await.unwrap();
    definitions.delete(NAME, &DeleteParams::default()).await.unwrap();

    // Kubernetes has finished its part; only the test's finalizer remains.
    let completed = |definition: &DynamicObject| {
        definition.data["status"]["conditions"].to_string().contains("InstanceDeletionCompleted")
    };
    fixture.await_object(&definitions, NAME, "without objects", completed).await;
    fixture.await_event("Failed", "the object is still being deleted").await;
    assert!(!definitions.get(NAME).await.unwrap().annotations().contains_key(RETRIED));

    let failed = json!({ "status": { "conditions": [{
        "type": "Terminating", "status": "True", "reason": "InstanceDeletionFailed",
        "message": "could not list instances: storage is (re)initializing",
        "lastTransitionTime": "2030-01-02T03:04:05Z",
    }] } });
    let failed = Patch::Merge(failed);
    definitions.patch_status(NAME, &PatchParams::default(), &failed).await.unwrap();
    let retried = |definition: &DynamicObject| definition.annotations().contains_key(RETRIED);
    fixture.await_object(&definitions, NAME, "tried again", retried).await;

    merge(json!({ "metadata": { "finalizers": null } })).await;
    let recreated = |definition: &DynamicObject| definition.uid() != before.uid();
    fixture.await_object(&definitions, NAME, "created it again", recreated).await;
    fixture.first().await;
    fixture.delete_instance("stuck", FIRST).await;
}

/// The stand-in reports an exited container as unready and restarts it, as a kubelet would.
#[tokio::test]
async fn a_container_that_dies_is_started_again() {
    let fixture =
        Fixture::new(PodRuntime::Processes, "dies", System::Hardened, Defects::none()).await;
    let RunningOperator::Processes(deployed) = fixture.deploy().await else { unreachable!() };
    let mut deaths = deployed.standin().deaths();
    let victim = deployed.child(FIRST, "gateway").unwrap();
    let deployments = fixture.api("apps", "deployments").await;
    let ready = |count: u64| {
        move |object: &DynamicObject| {
            // The API server omits a count of zero.
            let ready = object.data.pointer("/status/readyReplicas");
            ready.and_then(Value::as_u64).unwrap_or(0) == count
        }
    };
    // Kill only once the watch runs, or it could miss the unready state.
    let not_ready = |object: &DynamicObject| {
        victim.kill();
        ready(0)(object)
    };
    fixture.await_object(&deployments, "kab01-app", "not ready", not_ready).await;
    fixture.await_object(&deployments, "kab01-app", "ready", ready(1)).await;
    let successor = deployed.child(FIRST, "gateway").unwrap();
    assert_ne!(successor.pid(), victim.pid());
    // A kill through the handle is not an unexpected exit.
    assert!(deaths.try_recv().is_err());
    fixture.first().await;
    fixture.delete_instance("dies", FIRST).await;
}
