//! Tests the `local` provider with real etcd and Kubernetes binaries.

use crate::support;

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

use kab_lab::assets::Component;
use kab_lab::local::{Client, ComponentSpec, LabError, LinkState, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_test_needs::needs;
use rustix::process::Signal;
use support::{Footprint, TIMEOUT, start};

#[tokio::test]
async fn a_lab_works_and_leaves_nothing_when_it_is_stopped() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let mut spec = LocalSpec { controller_manager: Some(<_>::default()), ..<_>::default() };
    spec.etcd.quota_bytes = 64 << 20;
    spec.etcd.flags.insert("snapshot-count".into(), "5000".into());
    let lab = start(&spec, dir.path(), &supervisor).await.unwrap();

    let api = Client::new(lab.server(), lab.admin()).unwrap();
    let namespaces: serde_json::Value = api.json("/api/v1/namespaces").await.unwrap();
    assert_eq!(namespaces["kind"], "NamespaceList");
    let etcd = lab.etcd().client().unwrap();
    let (status, metrics) = etcd.get("/metrics").await.unwrap();
    assert!(status.is_success());
    let metrics = String::from_utf8_lossy(&metrics);
    assert!(metrics.contains("etcd_server_quota_backend_bytes 6.7108864e+07"), "{metrics}");

    let mode = lab.kubeconfig().metadata().unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    let conditions = lab.conditions();
    let command_line = conditions.command_lines["etcd"].join(" ");
    assert!(command_line.contains("--snapshot-count=5000"), "{command_line}");
    assert!(!command_line.contains("unsafe-no-fsync"), "{command_line}");
    assert!(conditions.versions["kubernetes"].starts_with("v1."), "{:?}", conditions.versions);
    assert!(conditions.versions["etcd"].starts_with("3."), "{:?}", conditions.versions);
    assert_eq!((conditions.fsync, conditions.etcd_quota_bytes), (true, 64 << 20));
    assert_eq!(conditions.assets.len(), 3);

    etcd_and_apiserver_credentials_are_separate(&lab).await;
    direct_etcd_writes_are_visible_and_never_overwrite(&lab).await;

    let footprint = Footprint::of(lab.pids().into_values());
    assert_eq!(footprint.processes.len(), 3);
    lab.stop().await;
    footprint.assert_gone();
    assert!(supervisor.deaths().try_recv().is_err(), "an end that was asked for is no death");
}

async fn etcd_and_apiserver_credentials_are_separate(lab: &Local) {
    // Credentials from one CA must not work for servers of the other.
    let stranger = Client::new(lab.etcd().url(), lab.admin()).unwrap();
    assert!(stranger.get("/version").await.is_err());
    assert!(lab.etcd().client_of(lab.server()).unwrap().get("/readyz").await.is_err());
}

async fn direct_etcd_writes_are_visible_and_never_overwrite(lab: &Local) {
    let key = |name: &str| format!("/registry/namespaces/{name}");
    let default = lab.etcd().stored_value(&key("default")).await.unwrap().unwrap();
    // The new name has the same length, because protobuf strings are length-prefixed.
    let at = memchr::memmem::find(&default, b"default").unwrap();
    let copy = [&default[..at], b"another", &default[at + 7..]].concat();
    let entry = || [(key("another"), copy.clone())].into_iter();
    lab.etcd().store_values(entry()).await.unwrap();
    let api = Client::new(lab.server(), lab.admin()).unwrap();
    let found: serde_json::Value = api.json("/api/v1/namespaces/another").await.unwrap();
    assert_eq!(found["metadata"]["name"], "another");

    let refused = lab.etcd().store_values(entry()).await.unwrap_err().to_string();
    assert!(refused.contains("nothing was overwritten"), "{refused}");
    assert_eq!(lab.etcd().stored_value(&key("nobody")).await.unwrap(), None);
}

#[needs(variants)]
#[tokio::test(flavor = "multi_thread")]
async fn restore_discards_writes_after_backup() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let lab = start(&LocalSpec::unmeasured(), dir.path(), &supervisor).await.unwrap();
    assert!(
        matches!(lab.restore(&supervisor, None).await, Err(LabError::Io { .. })),
        "there is no copy"
    );
    lab.recover(&supervisor).await.unwrap();
    let entry = |key: &str| [(key.to_owned(), b"{}".to_vec())].into_iter();
    lab.etcd().store_values(entry("/before")).await.unwrap();
    lab.back_up().await.unwrap();
    lab.etcd().store_values(entry("/since")).await.unwrap();
    lab.restore(&supervisor, None).await.unwrap();
    assert!(lab.etcd().stored_value("/before").await.unwrap().is_some());
    assert_eq!(lab.etcd().stored_value("/since").await.unwrap(), None);
    lab.stop_now().await;
}

#[needs(variants)]
#[tokio::test]
async fn unexpected_exit_includes_log_tail() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let lab = start(&LocalSpec::unmeasured(), dir.path(), &supervisor).await.unwrap();
    let mut deaths = supervisor.deaths();
    let apiserver = lab.child(Component::Apiserver).unwrap();
    apiserver.signal(Signal::KILL);
    let death = tokio::time::timeout(TIMEOUT, deaths.recv()).await.unwrap().unwrap();
    assert_eq!((death.name.as_str(), death.exit.as_str()), ("kube-apiserver", "signal 9"));
    assert_eq!(death.pid, apiserver.pid());
    assert!(!death.log_tail.is_empty());
    lab.stop_now().await;
    assert!(deaths.try_recv().is_err(), "etcd was asked to end");
}

#[tokio::test]
async fn unknown_flag_fails_start_with_log_tail() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let flags = BTreeMap::from([("no-such-flag".to_owned(), "1".to_owned())]);
    let spec = LocalSpec { apiserver: ComponentSpec { flags }, ..LocalSpec::unmeasured() };
    let error = start(&spec, dir.path(), &supervisor).await.unwrap_err();
    assert!(matches!(&error, LabError::Exited { name, .. } if name == "kube-apiserver"), "{error}");
    assert!(error.to_string().contains("unknown flag: --no-such-flag"), "{error}");
    assert!(supervisor.children().is_empty(), "etcd was left running");
    assert!(supervisor.deaths().try_recv().is_err(), "the error tells it already");
}

/// A part of the next test, which saves starting three more members.
async fn leadership_returns_to_the_first_member(lab: &Local) {
    let first = lab.etcd().client().unwrap();
    let call = async |path: &str, request: serde_json::Value| {
        let mut body = Vec::new();
        first.post(path, &request, TIMEOUT, |chunk| body.extend_from_slice(chunk)).await.unwrap();
        serde_json::from_slice::<serde_json::Value>(&body).unwrap()
    };
    let status = async || call("/v3/maintenance/status", serde_json::json!({})).await;
    let leads = async |member: &serde_json::Value| while status().await["leader"] != *member {};
    let own = status().await["header"]["member_id"].clone();
    let members = call("/v3/cluster/member/list", serde_json::json!({})).await;
    let mut ids = members["members"].as_array().unwrap().iter().map(|member| &member["ID"]);
    let other = ids.find(|id| **id != own).unwrap();

    lab.etcd().move_leader().await.unwrap();
    tokio::time::timeout(TIMEOUT, leads(&own)).await.unwrap();
    lab.etcd().move_leader().await.expect("the first member may be the leader already");
    call("/v3/maintenance/transfer-leadership", serde_json::json!({ "targetID": other })).await;
    tokio::time::timeout(TIMEOUT, leads(other)).await.unwrap();
    lab.etcd().move_leader().await.unwrap();
    tokio::time::timeout(TIMEOUT, leads(&own)).await.unwrap();
}

#[needs(variants)]
#[tokio::test]
async fn three_members_outlive_the_loss_of_one_and_not_of_two() {
    let (dir, supervisor) = (tempfile::tempdir().unwrap(), Supervisor::new().unwrap());
    let mut spec = LocalSpec { more_apiservers: 1, ..LocalSpec::unmeasured() };
    spec.etcd.members = 3;
    let lab = start(&spec, dir.path(), &supervisor).await.unwrap();
    assert_eq!((lab.conditions().etcd_members, lab.conditions().apiservers), (3, 2));
    let other = Client::new(lab.server_of(1).unwrap(), lab.admin()).unwrap();
    let api = Client::new(lab.server(), lab.admin()).unwrap();
    let make = async |name: &str, timeout: Duration| {
        let namespace = serde_json::json!({ "metadata": { "name": name } });
        api.post("/api/v1/namespaces", &namespace, timeout, |_| {}).await
    };
    let made = async |name: &str| {
        while make(name, TIMEOUT).await.is_err_and(|error| !error.to_string().contains("exists")) {}
    };
    leadership_returns_to_the_first_member(&lab).await;
    let killed = lab.children().into_iter().find(|child| child.name() == "etcd-2").unwrap();
    killed.kill();
    killed.ended().await;
    tokio::time::timeout(TIMEOUT, made("one")).await.unwrap();
    let found = async {
        // On a busy machine, the remaining members may still be electing a leader.
        loop {
            if let Ok(found) = other.json::<serde_json::Value>("/api/v1/namespaces/one").await {
                return found;
            }
        }
    };
    let found = tokio::time::timeout(TIMEOUT, found).await.unwrap();
    assert_eq!(found["metadata"]["name"], "one");

    lab.set_link("etcd-1", LinkState::Isolated).unwrap();
    assert!(make("two", Duration::from_secs(3)).await.is_err(), "there was no quorum");
    lab.set_link("etcd-1", LinkState::Healthy).unwrap();
    tokio::time::timeout(TIMEOUT, made("two")).await.unwrap();

    lab.restart("etcd-2", &supervisor).await.unwrap();
    let none = lab.set_link("etcd-3", LinkState::Isolated).unwrap_err().to_string();
    assert!(none.contains("etcd-3") && none.contains("members: 3"), "{none}");
    lab.stop_now().await;
}

#[needs(variants)]
#[tokio::test]
async fn concurrent_labs_are_independent() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let supervisor = Supervisor::new().unwrap();
    let spec = LocalSpec::unmeasured();
    let (one, two) =
        tokio::join!(start(&spec, one.path(), &supervisor), start(&spec, two.path(), &supervisor));
    let (one, two) = (one.unwrap(), two.unwrap());
    assert_ne!(one.server(), two.server());
    // Each lab has its own CA.
    assert!(Client::new(one.server(), two.admin()).unwrap().get("/readyz").await.is_err());
    let footprint = Footprint::of(one.pids().into_values().chain(two.pids().into_values()));
    assert_eq!(footprint.processes.len(), 4);
    drop((one, two));
    footprint.assert_gone();
}

#[needs(variants)]
#[tokio::test]
async fn dropping_supervisor_stops_lab() {
    let dir = tempfile::tempdir().unwrap();
    let supervisor = Supervisor::new().unwrap();
    let lab = start(&LocalSpec::unmeasured(), dir.path(), &supervisor).await.unwrap();
    let footprint = Footprint::of(lab.pids().into_values());
    drop(supervisor);
    footprint.assert_gone();
}
