//! Issues the webhook's certificate, stores it in a Secret, and carries out its rotation.
//!
//! The Secret's `seal` key holds a checksum, which reveals changes by other clients.

use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use k8s_openapi::api::core::v1::Secret;
use kab_evidence::clock;
use kab_lab::certificate::{Certificate, for_hosts};
use kube::api::{Api, DynamicObject};
use serde_json::json;

use super::hash::hash;
use super::objects::{Desired, InstancePlan, SHARED_WEBHOOK, WEBHOOK};
use super::pass::{Failure, Pass};
use super::rotation::{RotationStep, Schedule, Staged, TlsState, expiry_date};
use super::{RESYNC_INTERVAL, kinds};
use crate::defect::Defect;

#[derive(Debug, thiserror::Error)]
enum CertificateError {
    #[error("cannot create the webhook's certificate: {0}")]
    Issue(#[from] kab_lab::certificate::Error),
    /// The shared certificate could not be written.
    #[error("cannot use the shared certificate in {}: {source}", path.display())]
    Shared { path: PathBuf, source: std::io::Error },
}

/// Applies the certificate Secret. Returns its content and the time until the next rotation step.
pub(super) async fn reconcile(pass: &mut Pass<'_>) -> (Option<TlsState>, Duration) {
    let config = &pass.context.config.certificates;
    let (schedule, now) = (config.schedule(), clock::wall());
    match desired_state(pass, schedule).await {
        Ok((state, tampered)) => {
            let secret = pass.plan.secret(&state);
            let wait = match state.step(schedule, now, Some(&state.authorities)) {
                RotationStep::Keep(wait) => wait,
                RotationStep::Stage | RotationStep::Promote => schedule.settle,
            };
            let put = pass.put_regenerated(&secret, tampered).await;
            (put.map(|_| state), wait)
        }
        Err(failure) => {
            pass.failures.push(failure);
            (None, RESYNC_INTERVAL)
        }
    }
}

/// Returns the desired certificates, and whether another client modified the existing Secret.
async fn desired_state(pass: &Pass<'_>, schedule: Schedule) -> Result<(TlsState, bool), Failure> {
    let (plan, context, now) = (&pass.plan, pass.context, clock::wall());
    let name = plan.names.local("tls");
    let title = format!("Secret {name}");
    let secrets = kinds::SECRET.api(&context.client, &plan.names.namespace);
    let live = secrets.get_opt(&name).await.map_err(Failure::of("reading", &title))?;
    let registered = registered(pass).await?;
    let issue = || {
        let issued = if plan.has(Defect::SharedCertificate) {
            plan.shared_certificate(&context.config.certificates.shared_folder(), schedule)
        } else {
            plan.certificate(schedule)
        };
        issued.map_err(|error| Failure {
            action: "filling",
            object: title.clone(),
            cause: error.to_string(),
        })
    };
    let state = live.as_ref().and_then(read);
    let Some(state) = state else {
        let trusted = live.as_ref().and_then(authorities).or(registered);
        let state = TlsState::first(issue()?, trusted.as_deref().unwrap_or_default(), now);
        return Ok((state, live.is_some()));
    };
    let never_rotates = plan.has(Defect::MakeOnceOperator) || plan.has(Defect::SharedCertificate);
    let step = state.step(schedule, now, registered.as_deref());
    let state = match step {
        RotationStep::Stage if !never_rotates => state.staged(issue()?, now),
        RotationStep::Promote if !never_rotates => state.promoted(now),
        _ => state,
    };
    Ok((state, false))
}

/// Returns the CA bundle in the instance's webhook configuration.
async fn registered(pass: &Pass<'_>) -> Result<Option<String>, Failure> {
    let names = &pass.plan.names;
    let configurations: Api<ValidatingWebhookConfiguration> = Api::all(pass.context.client.clone());
    let shared = pass.plan.has(Defect::SharedWebhook);
    let name = if shared { SHARED_WEBHOOK.to_owned() } else { names.global() };
    let title = format!("{} {name}", kinds::WEBHOOK.kind);
    let found = configurations.get_opt(&name).await.map_err(Failure::of("reading", title))?;
    let mut hooks = found.and_then(|found| found.webhooks).unwrap_or_default().into_iter();
    let prefix = format!("{}.{}.", names.instance, names.namespace);
    let hook = hooks.find(|hook| hook.name.starts_with(&prefix));
    let bundle = hook.and_then(|hook| hook.client_config.ca_bundle);
    Ok(bundle.and_then(|bundle| String::from_utf8(bundle.0).ok()))
}

/// Parses the Secret. Returns `None` if it is incomplete or its checksum does not match.
fn read(secret: &DynamicObject) -> Option<TlsState> {
    let value = serde_json::to_value(secret).ok()?;
    let data = serde_json::from_value::<Secret>(value).ok()?.data?;
    let text = |key: &str| String::from_utf8(data.get(key)?.0.clone()).ok();
    let time = |key: &str| text(key)?.parse::<Timestamp>().ok();
    let next = match (text("next.crt"), text("next.key"), time("staged")) {
        (Some(certificate), Some(key), Some(staged)) => Some(Staged { certificate, key, staged }),
        _ => None,
    };
    let state = TlsState {
        certificate: text("tls.crt")?,
        key: text("tls.key")?,
        authorities: text("ca.crt")?,
        issued: time("issued")?,
        next,
    };
    (text("seal")? == checksum(&state)).then_some(state)
}

/// Returns the Secret's CA bundle without verifying the checksum.
fn authorities(secret: &DynamicObject) -> Option<String> {
    let value = serde_json::to_value(secret).ok()?;
    let data = serde_json::from_value::<Secret>(value).ok()?.data?;
    String::from_utf8(data.get("ca.crt")?.0.clone()).ok()
}

fn checksum(state: &TlsState) -> String {
    let TlsState { certificate, key, authorities, issued, next } = state;
    let next = next.as_ref().map(|next| (&next.certificate, &next.key, next.staged));
    hash(&json!([certificate, key, authorities, issued, next]))
}

impl InstancePlan<'_> {
    /// Returns the Secret that stores `state`.
    fn secret(&self, state: &TlsState) -> Desired {
        let bytes = |text: &str| json!(ByteString(text.as_bytes().to_vec()));
        let mut data = json!({
            "tls.crt": bytes(&state.certificate),
            "tls.key": bytes(&state.key),
            "ca.crt": bytes(&state.authorities),
            "issued": bytes(&state.issued.to_string()),
            "seal": bytes(&checksum(state)),
        });
        if let Some(next) = &state.next {
            data["next.crt"] = bytes(&next.certificate);
            data["next.key"] = bytes(&next.key);
            data["staged"] = bytes(&next.staged.to_string());
        }
        Desired {
            kind: &kinds::SECRET,
            name: self.names.local("tls"),
            body: json!({ "type": "kubernetes.io/tls", "data": data }),
            labels: self.names.labels(WEBHOOK),
            shared: false,
        }
    }

    /// Issues a certificate that is valid for both the webhook's Service and the loopback address.
    fn certificate(&self, schedule: Schedule) -> Result<Certificate, CertificateError> {
        let host = self.names.host(WEBHOOK);
        let hosts = vec![format!("{host}.cluster.local"), host, "127.0.0.1".to_owned()];
        let name = format!("webhook of {}/{}", self.names.namespace, self.names.instance);
        Ok(for_hosts(&name, hosts, expiry_date(schedule, clock::wall()))?)
    }

    /// Implements [`Defect::SharedCertificate`]: the first instance stores a certificate for its
    /// own host names in `folder`, and all others reuse it.
    fn shared_certificate(
        &self,
        folder: &Path,
        schedule: Schedule,
    ) -> Result<Certificate, CertificateError> {
        let file = |name: &str| folder.join(name);
        let read = |name: &str| std::fs::read_to_string(file(name));
        if let (Ok(authority), Ok(certificate), Ok(key)) =
            (read("ca.crt"), read("tls.crt"), read("tls.key"))
        {
            return Ok(Certificate { authority, certificate, key });
        }
        let issued = self.certificate(schedule)?;
        let parts = [
            ("ca.crt", &issued.authority),
            ("tls.crt", &issued.certificate),
            ("tls.key", &issued.key),
        ];
        for (name, text) in parts {
            let written = std::fs::create_dir_all(folder)
                .and_then(|()| crate::deploy::write_atomic(&file(name), text.as_bytes()));
            written.map_err(|source| CertificateError::Shared { path: file(name), source })?;
        }
        Ok(issued)
    }
}
