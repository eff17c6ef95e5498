//! A correct operator for `lamp-crd.yaml`, with kube-rs and its defaults.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::runtime::controller::{Action, Controller};
use kube::runtime::watcher::Config;
use kube::{Client, Error, Resource, ResourceExt};
use serde_json::json;

fn lamps() -> ApiResource {
    ApiResource::from_gvk(&GroupVersionKind::gvk("example.com", "v1", "Lamp"))
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let client = Client::try_default().await?;
    let retry = |_, _: &Error, _| Action::requeue(Duration::from_millis(500));
    Controller::new_with(Api::all_with(client.clone(), &lamps()), Config::default(), lamps())
        .owns(Api::<ConfigMap>::all(client.clone()), Config::default())
        .run(reconcile, retry, Arc::new(client))
        .count()
        .await;
    Ok(())
}

async fn reconcile(lamp: Arc<DynamicObject>, client: Arc<Client>) -> Result<Action, Error> {
    let (name, namespace) = (lamp.name_any(), lamp.namespace().unwrap_or_default());
    let spec = &lamp.data["spec"];
    let map = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": { "name": name, "ownerReferences": [lamp.controller_owner_ref(&lamps())] },
        "data": { "brightness": spec["brightness"].to_string() },
    });
    let maps: Api<ConfigMap> = Api::namespaced(Client::clone(&client), &namespace);
    maps.patch(&name, &PatchParams::apply("lamp").force(), &Patch::Apply(map)).await?;

    let status = json!({ "observedGeneration": lamp.metadata.generation });
    if lamp.data["status"] != status {
        // With the resourceVersion, the patch cannot reach a new Lamp with the same name.
        let metadata = json!({ "resourceVersion": lamp.resource_version() });
        let patch = Patch::Merge(json!({ "metadata": metadata, "status": status }));
        let api: Api<DynamicObject> =
            Api::namespaced_with(Client::clone(&client), &namespace, &lamps());
        api.patch_status(&name, &PatchParams::default(), &patch).await?;
    }
    Ok(Action::await_change())
}
