//! Tests each mitigation of the hardened system on a real control plane.

use crate::support;

use k8s_openapi::api::admissionregistration::v1::{
    ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{
    ConfigMap, Event, Namespace, ResourceQuota, Secret, ServiceAccount,
};
use k8s_openapi::api::flowcontrol::v1::{FlowSchema, PriorityLevelConfiguration};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use kab_backend::defect::Defect;
use kab_backend::entity::{Todo, name_of};
use kab_backend::system::System;
use kab_evidence::id::OpId;
use kab_evidence::span::Span;
use kab_test_needs::needs;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};
use support::{Instance, Subscriber, SystemConfig, todo};

const WHEN: &str = "2026-01-02T03:04:05Z";

fn code(error: &kube::Error) -> u16 {
    match error {
        kube::Error::Api(status) => status.code,
        _ => 0,
    }
}

/// The webhook or policy validates a write, and the subscriber receives its ID and revision.
#[tokio::test]
async fn write_is_validated_and_delivered() {
    for (namespace, variant) in
        [("all-the-way", System::Hardened), ("by-policy", System::HardenedPolicy)]
    {
        let mut subscriber = Subscriber::new().await;
        let mut instance = Instance::of(namespace, SystemConfig::variant(variant)).await;
        instance.add_informer(&subscriber.url).await;
        let op = OpId::new(3, 14);
        let (status, response) = instance.create("milk", Some(op)).await;
        assert!(status.is_success(), "{response}");
        let stored = instance.deployed.stored().await.unwrap().remove(0);
        let notification = subscriber.next().await;
        assert_eq!((notification.op, &notification.revision), (Some(op), &stored.rv));
        assert_eq!(notification.key.as_deref(), Some(&*format!("{}/{}", stored.uid, stored.rv)));
        assert_eq!(notification.body["todoId"], stored.uid.as_str());
        assert_eq!(
            (&notification.body["change"], &notification.body["revision"]),
            (&json!("created"), &json!(stored.rv))
        );

        let validated =
            |span: &Span| matches!(span, Span::Webhook { op: Some(of), .. } if *of == op);
        match variant {
            System::Hardened => {
                instance.stop("webhook").await;
                assert!(instance.spans("webhook").iter().any(validated));
            }
            _ => assert!(instance.deployed.processes.child("webhook").is_none()),
        }
        assert!(instance.stop("informer-0").await.success());
        assert_eq!(instance.spans("informer-0").len(), 1);
    }
}

/// Writes that need no validation (labels, status, deletes) still succeed.
#[tokio::test]
async fn webhook_fails_closed() {
    let instance = Instance::hardened("webhook-down").await;
    assert!(instance.create("before", None).await.0.is_success());
    instance.stop("webhook").await;
    let todos = instance.todos();
    let rejected =
        todos.create(&PostParams::default(), &todo("after", "m", WHEN)).await.unwrap_err();
    assert_eq!(code(&rejected), 500);
    assert!(rejected.to_string().contains("failed calling webhook"), "{rejected}");
    let names: Vec<_> =
        instance.deployed.stored().await.unwrap().into_iter().map(|todo| todo.name).collect();
    assert_eq!(names, ["before"]);

    let merge = |patch: Value| Patch::Merge(patch);
    let params = PatchParams::default();
    let labelled = merge(json!({ "metadata": { "labels": { "a": "b" } } }));
    todos.patch("before", &params, &labelled).await.unwrap();
    let noted = merge(json!({ "status": { "lastNotified": WHEN } }));
    todos.patch_status("before", &params, &noted).await.unwrap();
    let changed = merge(json!({ "spec": { "message": "other" } }));
    assert_eq!(code(&todos.patch("before", &params, &changed).await.unwrap_err()), 500);
    todos.delete("before", &DeleteParams::default()).await.unwrap();
}

#[needs(variants)]
#[tokio::test]
async fn webhook_outage_does_not_affect_other_instances() {
    let (one, other) = tokio::join!(Instance::hardened("kab01"), Instance::hardened("kab02"));
    let op = OpId::new(5, 5);
    assert!(one.create("mine", Some(op)).await.0.is_success());
    other.stop("webhook").await;
    let validated =
        |span: &Span| matches!(span, Span::Webhook { op: Some(found), .. } if *found == op);
    assert!(!other.spans("webhook").iter().any(validated));
    assert!(one.create("mine-too", None).await.0.is_success());
    let here = todo("theirs", "m", WHEN);
    assert!(other.todos().create(&PostParams::default(), &here).await.is_err());
}

#[tokio::test]
async fn apps_have_least_privilege() {
    let instance = Instance::hardened("privilege").await;
    assert!(instance.create("mine", None).await.0.is_success());
    for app in ["gateway", "informer"] {
        let kubeconfig = instance.spec.work_dir.join(format!("{app}.kubeconfig"));
        let mode = std::os::unix::fs::PermissionsExt::mode(
            &std::fs::metadata(&kubeconfig).unwrap().permissions(),
        );
        assert_eq!(mode & 0o777, 0o600, "{app}");
        let client = instance.as_app(app).await;
        let todos: Api<Todo> = Api::namespaced(client.clone(), "privilege");
        assert!(todos.list(&ListParams::default()).await.is_ok(), "{app}");
        let secrets: Api<Secret> = Api::namespaced(client.clone(), "privilege");
        let rejected = secrets.list(&ListParams::default()).await.unwrap_err();
        assert_eq!(code(&rejected), 403, "{app}");
        let maps: Api<ConfigMap> = Api::namespaced(client.clone(), "privilege");
        assert_eq!(code(&maps.get("any").await.unwrap_err()), 403, "{app}");
        let elsewhere: Api<Todo> = Api::namespaced(client, "default");
        assert_eq!(code(&elsewhere.list(&ListParams::default()).await.unwrap_err()), 403, "{app}");
    }
    let todos: Api<Todo> = Api::namespaced(instance.as_app("informer").await, "privilege");
    let rejected = todos.delete("mine", &DeleteParams::default()).await.unwrap_err();
    assert_eq!(code(&rejected), 403);
}

/// One tenant cannot fill the store.
#[tokio::test]
async fn quota_is_enforced() {
    let instance = Instance::of("quota", SystemConfig::variant(System::Hardened).entities(2)).await;
    let todos = instance.todos();
    let create = async |name: &str| {
        todos.create(&PostParams::default(), &todo(name, "m", WHEN)).await.map(drop)
    };
    create("a").await.unwrap();
    create("b").await.unwrap();
    let rejected = create("c").await.unwrap_err();
    assert_eq!(code(&rejected), 403);
    assert!(rejected.to_string().contains("exceeded quota: todos"), "{rejected}");
    // A new deployment counts the existing Todos.
    let again = Instance::of("quota", SystemConfig::variant(System::Hardened).entities(3)).await;
    let quotas: Api<ResourceQuota> = Api::namespaced(again.admin.clone(), "quota");
    let status = quotas.get("todos").await.unwrap().status.unwrap();
    assert_eq!(status.used.unwrap()["count/todos.k8sasbackend.com"].0, "2");
    create("c").await.unwrap();
    assert_eq!(code(&create("d").await.unwrap_err()), 403);
}

/// Each create updates the quota's status, and returns 409 if that update keeps conflicting.
/// The gateway must not report this as a duplicate code. A mutating policy forces the conflict.
#[tokio::test]
async fn quota_conflict_is_reported_as_throttling() {
    let instance = Instance::hardened("quota-race").await;
    let group = "admissionregistration.k8s.io";
    let create = async |kind: &str, plural: &str, spec: Value| {
        let body = json!({
            "apiVersion": format!("{group}/v1"), "kind": kind,
            "metadata": { "name": "spoil-quota" }, "spec": spec,
        });
        let request = http::Request::post(format!("/apis/{group}/v1/{plural}"))
            .header("content-type", "application/json");
        let request = request.body(body.to_string().into_bytes()).unwrap();
        instance.admin.request::<Value>(request).await.unwrap();
    };
    let rule = json!({
        "apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"],
        "resources": ["resourcequotas/status"],
    });
    let stale_version =
        r#"[JSONPatch{op: "replace", path: "/metadata/resourceVersion", value: "1"}]"#;
    let policy = json!({
        "matchConstraints": { "resourceRules": [rule] }, "failurePolicy": "Fail",
        "reinvocationPolicy": "Never",
        "mutations": [{ "patchType": "JSONPatch", "jsonPatch": { "expression": stale_version } }],
    });
    create("MutatingAdmissionPolicy", "mutatingadmissionpolicies", policy).await;
    let here = json!({ "matchLabels": { "kubernetes.io/metadata.name": "quota-race" } });
    let binding = json!({
        "policyName": "spoil-quota", "matchResources": { "namespaceSelector": here },
    });
    create("MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings", binding).await;
    // Creates succeed until the policy is active.
    let rejected = async {
        for n in 0.. {
            let (status, response) = instance.create(&format!("x{n}"), None).await;
            if !status.is_success() {
                return (status, response);
            }
        }
        unreachable!()
    };
    let (status, response) = tokio::time::timeout(support::TIMEOUT, rejected).await.unwrap();
    assert!(response["detail"].as_str().unwrap().contains("resourcequotas"), "{response}");
    assert_eq!((status.as_u16(), &response["type"]), (429, &json!("urn:kab:problem:throttled")));
}

/// A response header names the FlowSchema that matched the request.
#[tokio::test]
async fn apps_use_their_own_flow_schema() {
    let instance = Instance::hardened("share").await;
    let schemas: Api<FlowSchema> = Api::all(instance.admin.clone());
    let schema = schemas.get("share.todos.k8sasbackend.com").await.unwrap();
    for (app, is_ours) in [("gateway", true), ("informer", true), ("load-0", false)] {
        if app == "load-0" {
            instance.deployed.load_account(0).await.unwrap();
        }
        let client = instance.as_app(app).await;
        let request = http::Request::get("/apis/k8sasbackend.com/v1/namespaces/share/todos");
        let response =
            client.send(request.body(kube::client::Body::empty()).unwrap()).await.unwrap();
        let by = response.headers()["x-kubernetes-pf-flowschema-uid"].to_str().unwrap();
        assert_eq!(Some(by) == schema.metadata.uid.as_deref(), is_ours, "{app}");
    }
}

#[tokio::test]
async fn lists_can_be_filtered_and_unknown_fields_are_not_kept() {
    let instance = Instance::hardened("filter").await;
    let todos = instance.todos();
    let mut with_extra = todo("a", "m", WHEN);
    with_extra.spec["extra"] = json!(1);
    let stored = todos.create(&PostParams::default(), &with_extra).await.unwrap();
    assert_eq!(stored.spec, json!({ "message": "m", "when": WHEN }));
    todos.create(&PostParams::default(), &todo("b", "m", "2027-01-01T00:00:00Z")).await.unwrap();
    let filter = ListParams::default().fields(&format!("spec.when={WHEN}"));
    let found = todos.list(&filter).await.unwrap().items;
    assert_eq!(found.iter().map(Todo::name).collect::<Vec<_>>(), ["a"]);

    // The business code is immutable.
    let name = name_of("Not A Name");
    let mut coded = todo(&name, "m", WHEN);
    coded.spec["code"] = json!("Not A Name");
    let mut coded = todos.create(&PostParams::default(), &coded).await.unwrap();
    coded.spec["code"] = json!("Another");
    let rejected = todos.replace(&name, &PostParams::default(), &coded).await.unwrap_err();
    assert!(rejected.to_string().contains("code: must not be changed"), "{rejected}");
}

/// Adds the kind to `remaining` if the instance `name` has an object of it.
async fn find_kind<K>(of: Api<K>, name: &str, remaining: &mut Vec<String>)
where
    K: kube::Resource<DynamicType = ()> + Clone + serde::de::DeserializeOwned + std::fmt::Debug,
{
    let all = of.list_metadata(&ListParams::default()).await.unwrap();
    let ours = |object: &kube::api::PartialObjectMeta<K>| {
        object.metadata.namespace.as_deref() == Some(name)
            || object.metadata.name.as_ref().is_some_and(|found| found.starts_with(name))
    };
    if all.items.iter().any(ours) {
        remaining.push(K::kind(&()).into_owned());
    }
}

/// Returns the kinds of which the instance `name` has objects.
async fn remaining(admin: &kube::Client, name: &str) -> Vec<String> {
    let mut remaining = Vec::new();
    find_kind::<Todo>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<RoleBinding>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<Role>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<ServiceAccount>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<ResourceQuota>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<Lease>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<Event>(Api::namespaced(admin.clone(), name), name, &mut remaining).await;
    find_kind::<FlowSchema>(Api::all(admin.clone()), name, &mut remaining).await;
    find_kind::<PriorityLevelConfiguration>(Api::all(admin.clone()), name, &mut remaining).await;
    find_kind::<ValidatingWebhookConfiguration>(Api::all(admin.clone()), name, &mut remaining)
        .await;
    find_kind::<ValidatingAdmissionPolicy>(Api::all(admin.clone()), name, &mut remaining).await;
    find_kind::<ValidatingAdmissionPolicyBinding>(Api::all(admin.clone()), name, &mut remaining)
        .await;
    remaining
}

const COMMON: [&str; 9] = [
    "Todo",
    "RoleBinding",
    "Role",
    "ServiceAccount",
    "ResourceQuota",
    "Lease",
    "Event",
    "FlowSchema",
    "PriorityLevelConfiguration",
];

#[tokio::test]
async fn nothing_of_an_instance_is_left_after_its_teardown() {
    for (name, variant) in
        [("torn-webhook", System::Hardened), ("torn-policy", System::HardenedPolicy)]
    {
        let subscriber = Subscriber::new().await;
        subscriber.respond_with(500);
        // Create the namespace first, so that teardown must delete each object itself.
        let first = Instance::hardened("torn-first").await;
        let namespaces: Api<Namespace> = Api::all(first.admin.clone());
        let namespace: Namespace =
            serde_json::from_value(json!({ "metadata": { "name": name } })).unwrap();
        namespaces.create(&PostParams::default(), &namespace).await.unwrap();
        let mut instance = Instance::of(name, SystemConfig::variant(variant).attempts(1)).await;
        instance.deployed.load_account(0).await.unwrap();
        instance.deployed.watch_account().await.unwrap();
        instance.add_informers(2, &subscriber.url).await;
        assert!(instance.create("short-lived", None).await.0.is_success());
        let admin = instance.admin.clone();
        let events: Api<Event> = Api::namespaced(admin.clone(), name);
        support::first(events).await;
        let admission_kinds: &[&str] = match variant {
            System::Hardened => &["ValidatingWebhookConfiguration"],
            _ => &["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"],
        };
        assert_eq!(remaining(&admin, name).await, [&COMMON, admission_kinds].concat());
        instance.deployed.teardown().await.unwrap();
        assert_eq!(remaining(&admin, name).await, [""; 0]);
        assert!(namespaces.get_opt(name).await.unwrap().is_some());
    }
}

#[tokio::test]
async fn teardown_deletes_the_namespace_it_created() {
    let instance = Instance::hardened("torn-whole").await;
    let namespaces: Api<Namespace> = Api::all(instance.admin.clone());
    assert_eq!(namespaces.get("torn-whole").await.unwrap().metadata.deletion_timestamp, None);
    instance.deployed.teardown().await.unwrap();
    let ending = |namespace: Option<&Namespace>| {
        namespace.is_none_or(|namespace| namespace.metadata.deletion_timestamp.is_some())
    };
    support::await_condition(namespaces, "torn-whole", ending).await;
}

/// `Defect::SharedWebhook` does the most harm with a webhook that fails closed.
#[needs(variants)]
#[tokio::test]
async fn a_shared_webhook_that_fails_closed_blocks_other_instances() {
    let system = SystemConfig::variant(System::Hardened).with(Defect::SharedWebhook, true);
    let one = Instance::of("one", system.clone()).await;
    let other = Instance::of("other", system).await;
    assert!(one.create("mine", None).await.0.is_success());
    other.stop("webhook").await;
    assert!(one.todos().create(&PostParams::default(), &todo("alone", "m", WHEN)).await.is_err());
}
