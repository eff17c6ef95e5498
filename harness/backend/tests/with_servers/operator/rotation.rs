//! Tests that no write fails while the operator rotates the webhook's certificate.

use std::collections::BTreeSet;

use kab_backend::controller::CertificateConfig;
use kab_backend::defect::Defects;
use kab_backend::operator::{FIRST, Options};
use kab_backend::system::System;
use kab_evidence::id::OpId;
use kab_evidence::span::Span;
use kube::api::DynamicObject;
use serde_json::Value;

use super::cluster::PodRuntime;
use super::fixture::Fixture;

/// The bundle holds two CAs, so a server that never reloads fails after the second rotation.
const ROTATIONS: usize = 2;

/// Rotates as fast as is safe. The server checks once a second, and must load each certificate
/// before the previous one loses trust. On nodes, the kubelet must first update the mount.
fn fast_rotation(runtime: PodRuntime) -> CertificateConfig {
    let rotate_after_seconds = match runtime {
        PodRuntime::Processes => 5,
        PodRuntime::Nodes => 15,
    };
    CertificateConfig { rotate_after_seconds, settle_seconds: 1, shared_folder: None }
}

fn certificate(secret: &DynamicObject) -> Value {
    secret.data["data"]["tls.crt"].clone()
}

pub async fn rotation_fails_no_write(runtime: PodRuntime) {
    let fixture = Fixture::new(runtime, "rotation", System::Hardened, Defects::none()).await;
    let options = Options { certificates: fast_rotation(runtime), ..Options::default() };
    let deployed = fixture.deploy_with(&options).await;
    let servers = deployed.containers(&fixture, "webhook").await;
    let secrets = fixture.api("", "secrets").await;
    let mut seen = vec![certificate(&secrets.get("kab01-tls").await.unwrap())];
    let backend = fixture.first().await;
    let write = async |code: &str, op: OpId| {
        let (status, response) = fixture.create(&backend, code, "m", op).await;
        // The webhook fails closed, so an untrusted certificate would fail the write.
        assert!(status.is_success(), "{status} {response}");
    };
    let mut written = 0;
    let writing = async {
        loop {
            write(&format!("todo-{written}"), OpId::new(11, written)).await;
            written += 1;
        }
    };
    let rotating = async {
        for _ in 0..ROTATIONS {
            let last = seen.last().unwrap().clone();
            let other = |secret: &DynamicObject| certificate(secret) != last;
            let changed = fixture.await_object(&secrets, "kab01-tls", "another", other).await;
            seen.push(certificate(&changed));
        }
    };
    tokio::select! {
        () = writing => {}
        () = rotating => {}
    }
    write("last", OpId::new(12, 0)).await;
    let distinct: BTreeSet<String> = seen.iter().map(ToString::to_string).collect();
    assert_eq!(distinct.len(), ROTATIONS + 1);
    assert!(written > 0);
    // The server reloaded its certificates without a restart.
    assert_eq!(deployed.containers(&fixture, "webhook").await, servers);
    fixture.delete_instance("rotation", FIRST).await;
    deployed.stop().await;
    let validated = fixture.spans("webhook").into_iter().filter(|span| {
        matches!(span, Span::Webhook { op: Some(op), .. } if (0..written).any(|n| *op == OpId::new(11, n)))
    });
    assert_eq!(validated.count(), usize::try_from(written).unwrap());
}
