//! Asks for the account of a load a second time, as each later step of a scenario does.

use k8s_openapi::api::core::v1::{ConfigMap, ServiceAccount};
use k8s_openapi::api::rbac::v1::RoleBinding;
use kab_backend::system::System;
use kab_cluster::client::connect;
use kab_lab::assets::Component;
use kube::api::{Api, DeleteParams, ListParams, PostParams};
use kube::runtime::conditions::is_deleted;

use crate::support::{ControlPlane, Instance, SystemConfig, TIMEOUT, await_condition};

async fn may_list(instance: &Instance) -> bool {
    let client = connect(&instance.spec.work_dir.join("load-0.kubeconfig")).await.unwrap();
    let maps: Api<ConfigMap> = Api::namespaced(client, &instance.spec.namespace);
    maps.list(&ListParams::default()).await.is_ok()
}

#[tokio::test]
async fn a_later_step_gets_its_account_without_etcd() {
    let plane = ControlPlane::start().await;
    let instance = Instance::on(&plane, "paused", SystemConfig::variant(System::Naive)).await;
    instance.deployed.load_account(0).await.unwrap();
    instance.deployed.watch_account().await.unwrap();

    let etcd = plane.local.child(Component::Etcd).unwrap();
    etcd.pause();
    let both = async {
        tokio::try_join!(instance.deployed.load_account(0), instance.deployed.watch_account())
    };
    let accounts = tokio::time::timeout(TIMEOUT, both).await;
    etcd.resume();
    accounts.unwrap().unwrap();
    assert!(may_list(&instance).await);
}

#[tokio::test]
async fn an_account_that_lost_its_role_or_its_identity_is_created_again() {
    let instance = Instance::naive("regrant").await;
    let path = instance.deployed.load_account(0).await.unwrap();

    let bindings: Api<RoleBinding> = Api::namespaced(instance.admin.clone(), "regrant");
    bindings.delete("load-0", &DeleteParams::default()).await.unwrap();
    let is_revoked = async { while may_list(&instance).await {} };
    tokio::time::timeout(TIMEOUT, is_revoked).await.unwrap();
    instance.deployed.load_account(0).await.unwrap();
    assert!(may_list(&instance).await);

    let with_old_token = std::fs::read(&path).unwrap();
    let accounts: Api<ServiceAccount> = Api::namespaced(instance.admin.clone(), "regrant");
    let mut account = accounts.get("load-0").await.unwrap();
    accounts.delete("load-0", &DeleteParams::default()).await.unwrap();
    let old_uid = account.metadata.uid.take().unwrap();
    account.metadata.resource_version = None;
    accounts.create(&PostParams::default(), &account).await.unwrap();
    await_condition(accounts, "load-0", is_deleted(&old_uid)).await;
    instance.deployed.load_account(0).await.unwrap();
    assert!(std::fs::read(&path).unwrap() != with_old_token);
    assert!(may_list(&instance).await);
}
