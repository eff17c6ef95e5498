//! Describes a local control plane for the run record: versions, settings, host, and how it differs
//! from production.

use std::collections::BTreeMap;

use kab_evidence::record::{AssetRecord, Conditions};
use serde::Deserialize;

use super::LabError;
use super::client::Client;
use super::plan::{Plan, PlannedProcess};
use crate::assets::Component;
use crate::etcd::Etcd;
use crate::host::host;
use crate::process::inherited::go_settings;

#[derive(Deserialize)]
struct KubernetesVersion {
    #[serde(rename = "gitVersion")]
    git_version: String,
}

/// Collects the test conditions. Versions come from the running components.
pub(super) async fn conditions(
    plan: &Plan<'_>,
    processes: &[PlannedProcess<'_>],
    api: &Client,
    etcd: &Etcd,
) -> Result<Conditions, LabError> {
    let kubernetes: KubernetesVersion = api.json("/version").await?;
    let store = match &plan.spec.kine {
        Some(kine) => ("kine".to_owned(), format!("{} on {}", kine.program.version, kine.database)),
        None => ("etcd".to_owned(), etcd.version().await?),
    };
    let data = plan.etcd_data(Component::Etcd.name());
    let lines = processes.iter().map(|process| (process.name.clone(), process.args.clone()));
    // List each binary once: replicas have numbered names.
    let programs = processes.iter().filter(|process| process.name == process.asset.name);
    Ok(Conditions {
        fidelity: fidelity(plan),
        provider: "local".into(),
        versions: BTreeMap::from([("kubernetes".to_owned(), kubernetes.git_version), store]),
        etcd_members: plan.spec.etcd.members,
        apiservers: 1 + plan.spec.more_apiservers,
        fsync: plan.spec.etcd.fsync,
        etcd_quota_bytes: plan.spec.etcd.quota_bytes,
        command_lines: lines.collect(),
        assets: programs.map(|process| AssetRecord::from(process.asset)).collect(),
        settings: settings(plan),
        host: host(if data.exists() { &data } else { plan.dir }),
        apiserver_tracing: plan.spec.features.tracing,
        ..Conditions::default()
    })
}

fn settings(plan: &Plan<'_>) -> BTreeMap<String, String> {
    let fsync = if plan.spec.etcd.fsync { "on" } else { "OFF" };
    let fsync = plan.spec.kine.is_none().then(|| ("etcd fsync".to_owned(), fsync.to_owned()));
    let checks = "round robin; checks /readyz each second, and drops a server after two failures";
    let balancer = plan.spec.load_balancer.then(|| ("load balancer".to_owned(), checks.to_owned()));
    fsync
        .into_iter()
        .chain(balancer)
        .chain(plan.spec.features.settings())
        .chain(go_settings())
        .collect()
}

/// Describes for the report how this setup differs from production.
fn fidelity(plan: &Plan<'_>) -> String {
    let disk = if let Some(disk) = plan.spec.etcd.disk {
        disk.fidelity()
    } else if plan.spec.etcd.fsync {
        "etcd waits for this machine's disk (fsync)"
    } else {
        "etcd does not wait for the disk (no fsync), so writes are faster than with durable \
         storage"
    };
    let manager = match plan.spec.controller_manager {
        Some(_) => "a controller manager with the selected controllers",
        None => "no controller manager",
    };
    let tracing = plan.spec.features.fidelity();
    if plan.spec.kine.is_some() {
        return format!(
            "With kine, another database replaces etcd, and these results do not apply to etcd. A \
             real kube-apiserver, with {manager}, runs on the same machine as the load and the \
             system under test. No replication, no network between machines, no scheduler and no \
             kubelet.{tracing}"
        );
    }
    if plan.spec.has_links() {
        return format!(
            "Real etcd ({} members) and kube-apiserver ({}), with {manager}, on the same machine \
             as the load and the system under test, and on one disk: {disk}. They communicate \
             through relays that add time, so do not use these latencies as predictions. Size \
             limits and other limits are the same as in production.{tracing}",
            plan.spec.etcd.members,
            1 + plan.spec.more_apiservers,
        );
    }
    format!(
        "One real etcd and one kube-apiserver, with {manager}, on the same machine as the load and \
         the system under test: {disk}; no replication, no network between machines, no scheduler \
         and no kubelet. A production cluster has higher latencies. Limits such as sizes, quotas \
         and watch caches are the same.{tracing}"
    )
}
