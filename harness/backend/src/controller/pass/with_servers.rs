//! Tests, with a real API server, how a pass handles changes between its read and its write.

use kab_cluster::client::{connect, install_tls_provider};
use kab_lab::assets::Finder;
use kab_lab::local::{Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Silent;
use kube::api::DeleteParams;
use kube::runtime::events::{Recorder, Reporter};
use kube::runtime::reflector;

use super::*;
use crate::controller::OperatorConfig;
use crate::controller::names::Names;

fn plan(backend: &K8sAsBackend) -> InstancePlan<'_> {
    InstancePlan::new(backend, Names::of(backend).unwrap())
}

#[tokio::test]
async fn concurrent_change_causes_a_retry() {
    install_tls_provider();
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let assets = Finder::from_env(Vec::new()).unwrap().find(false, &Silent).unwrap();
    let local = LocalSpec::default();
    let local = Local::start(&local, &assets, dir.path(), &supervisor, &Silent).await.unwrap();
    let client = connect(local.kubeconfig()).await.unwrap();
    let reporter = Reporter { controller: GROUP.to_owned(), instance: None };
    let recorder = Recorder::new(client.clone(), reporter);
    let (instances, _writer) = reflector::store();
    let config = OperatorConfig::default();
    let context = Context::new(client.clone(), config, recorder, instances);
    let mut backend: K8sAsBackend = serde_json::from_value(json!({
        "apiVersion": "k8s-as-backend.example.com/v1alpha1", "kind": "K8sAsBackend",
        "metadata": { "name": "kab01", "namespace": "default" },
        "spec": { "productVersion": "1" },
    }))
    .unwrap();
    let all = plan(&backend).prerequisites();
    let desired = all.iter().find(|one| one.kind == &kinds::CONFIG_MAP).unwrap();
    let maps = desired.kind.api(&client, "default");

    let mut first = Pass::new(&context, &backend, plan(&backend));
    first.put(desired).await.unwrap();
    assert_eq!(first.changes[0].kind, ChangeKind::Created);
    let present = first.present.clone();
    backend.status =
        serde_json::from_value(json!({ "observedGeneration": 1, "objects": present })).unwrap();
    let pass = Pass::new(&context, &backend, plan(&backend));

    // Without a concurrent change, the apply succeeds and changes nothing.
    let before = pass.read(desired).await.unwrap();
    let (_, kind) = pass.attempt(desired, before.clone(), false).await.unwrap();
    assert_eq!(kind, None);

    let change = Patch::Merge(json!({ "data": { "gateway.json": "{}" } }));
    maps.patch(&desired.name, &PatchParams::default(), &change).await.unwrap();
    let changed = pass.attempt(desired, before, false).await;
    assert!(matches!(changed, Err(ApplyError::Conflict(_))), "{changed:?}");
    let (after, kind) = pass.apply(desired, false).await.unwrap();
    assert_eq!(kind, Some(ChangeKind::Repaired));

    maps.delete(&desired.name, &DeleteParams::default()).await.unwrap();
    let deleted = pass.attempt(desired, Some(after.clone()), false).await;
    assert!(matches!(deleted, Err(ApplyError::Conflict(_))), "{deleted:?}");
    let (_, kind) = pass.apply(desired, false).await.unwrap();
    assert_eq!(kind, Some(ChangeKind::Recreated));
    let recreated = pass.attempt(desired, Some(after), false).await;
    assert!(matches!(recreated, Err(ApplyError::Conflict(_))), "{recreated:?}");

    // An existing object stays listed even if its apply fails.
    let mut failing = Pass::new(&context, &backend, plan(&backend));
    let mut bad = desired.clone();
    bad.body = json!({ "data": { "gateway.json": 1 } });
    assert!(failing.put(&bad).await.is_none());
    assert_eq!((failing.failures.len(), failing.present), (1, present));
}
