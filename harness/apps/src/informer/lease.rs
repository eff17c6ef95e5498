//! Leader election among informer replicas, with a Lease that also stores the delivery position.
//!
//! The Lease contains the resourceVersion up to which everything has been delivered. It is written once a
//! second, so a killed informer repeats at most the notifications of one second, with the same
//! `Idempotency-Key`, and loses none.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta};
use k8s_openapi::jiff::Timestamp;
use kab_evidence::clock::{self, Mono};
use kab_evidence::error::with_causes;
use kube::Client;
use kube::api::{Api, PostParams};
use tokio::sync::watch;

use super::InformerConfig;
use super::progress::Progress;
use crate::defect::Defect;
use crate::entity::INSTANCE_LABEL;

/// The Lease expires if it is not renewed for this long.
const LEASE_DURATION: Duration = Duration::from_secs(3);

/// Interval between attempts to renew or acquire the Lease.
const RETRY_PERIOD: Duration = Duration::from_secs(1);

/// A leader that cannot renew for this long stops notifying, before another replica takes over.
const RENEW_DEADLINE: Duration = Duration::from_millis(2_500);

/// The annotation with the revision up to which everything is delivered.
const DELIVERED_ANNOTATION: &str = "k8sasbackend.com/delivered";

/// A replica that tries to acquire the Lease.
pub(super) struct Candidate {
    leases: Api<Lease>,
    name: String,
    identity: String,
    instance: String,
    /// The Lease as last read, and the time when that version was first seen.
    observed: Option<(Lease, Mono)>,
    other_leader: watch::Sender<bool>,
}

/// A replica that holds the Lease.
pub(super) struct Leader {
    leases: Api<Lease>,
    lease: Lease,
    identity: String,
    renewed: Mono,
}

impl Candidate {
    /// Replicas normally compete for one Lease. With [`Defect::EveryReplicaNotifies`], each has its
    /// own, which only stores its position.
    pub(super) fn new(config: &InformerConfig, client: Client) -> Self {
        let unique = || format!("{}-{:x}", std::process::id(), clock::wall().as_nanosecond());
        let identity = config.identity.clone().unwrap_or_else(unique);
        let name = if config.defects.has(Defect::EveryReplicaNotifies) {
            super::process_name(config.subscriber, config.replica)
        } else {
            super::process_name(config.subscriber, 0)
        };
        Self {
            leases: Api::namespaced(client, &config.namespace),
            name,
            identity,
            instance: config.namespace.clone(),
            observed: None,
            other_leader: watch::Sender::new(false),
        }
    }

    /// Resolves once another replica is seen to hold the Lease.
    pub(super) fn other_leader(&self) -> impl Future<Output = ()> + use<> {
        let mut other_leader = self.other_leader.subscribe();
        async move {
            // The sender lives as long as the candidate.
            if other_leader.wait_for(|is| *is).await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Retries until this replica holds the Lease.
    pub(super) async fn acquire(&mut self) -> Leader {
        loop {
            match self.try_once().await {
                Ok(Some(leader)) => return leader,
                Ok(None) => {}
                Err(e) => tracing::warn!(cause = with_causes(&e), "cannot acquire the Lease"),
            }
            tokio::time::sleep(RETRY_PERIOD).await;
        }
    }

    async fn try_once(&mut self) -> Result<Option<Leader>, kube::Error> {
        let post = PostParams::default();
        let Some(lease) = self.leases.get_opt(&self.name).await? else {
            let lease = Lease {
                metadata: ObjectMeta {
                    name: Some(self.name.clone()),
                    labels: Some([(INSTANCE_LABEL.to_owned(), self.instance.clone())].into()),
                    ..ObjectMeta::default()
                },
                spec: Some(acquired_spec(&self.identity, None)),
            };
            return none_on_conflict(self.leases.create(&post, &lease).await)
                .map(|won| self.leader(won));
        };
        if !self.is_free(&lease) {
            return Ok(None);
        }
        let spec = acquired_spec(&self.identity, lease.spec.as_ref());
        let lease = Lease { spec: Some(spec), ..lease };
        none_on_conflict(self.leases.replace(&self.name, &post, &lease).await)
            .map(|won| self.leader(won))
    }

    /// Returns true if the Lease is released, ours, or expired. Expiry uses the local clock,
    /// because the clocks of other replicas can be wrong.
    fn is_free(&mut self, lease: &Lease) -> bool {
        let holder = lease.spec.as_ref().and_then(|spec| spec.holder_identity.as_deref());
        if holder.is_none_or(|holder| holder.is_empty() || holder == self.identity) {
            return true;
        }
        self.other_leader.send_replace(true);
        match &self.observed {
            Some((before, since)) if before == lease => Mono::now().since(*since) >= LEASE_DURATION,
            _ => {
                self.observed = Some((lease.clone(), Mono::now()));
                false
            }
        }
    }

    fn leader(&self, won: Option<Lease>) -> Option<Leader> {
        let (leases, identity) = (self.leases.clone(), self.identity.clone());
        won.map(|lease| Leader { leases, lease, identity, renewed: Mono::now() })
    }
}

impl Leader {
    /// Returns the stored revision up to which all changes are delivered; `None` in a new Lease.
    pub(super) fn delivered(&self) -> Option<u64> {
        self.lease.metadata.annotations.as_ref()?.get(DELIVERED_ANNOTATION)?.parse().ok()
    }

    /// Renews the Lease and stores `progress` in it, until the Lease is lost. Sets `saved` once the
    /// first position is stored.
    pub(super) async fn renew_until_lost(
        &mut self,
        progress: &Progress,
        saved: &watch::Sender<bool>,
    ) {
        tokio::select! {
            () = progress.known() => {}
            () = tokio::time::sleep(RETRY_PERIOD) => {}
        }
        loop {
            let left = RENEW_DEADLINE.saturating_sub(Mono::now().since(self.renewed));
            let delivered = progress.delivered();
            let identity = self.identity.clone();
            match tokio::time::timeout(left, self.write(&identity, delivered)).await {
                Ok(Ok(true)) => {}
                Ok(Ok(false)) | Err(_) => return,
                Ok(Err(e)) => tracing::warn!(cause = with_causes(&e), "cannot renew the Lease"),
            }
            // Check the Lease itself, because the write may have failed or conflicted.
            if delivered.is_some() && self.delivered() >= delivered && !*saved.borrow() {
                saved.send_replace(true);
            }
            tokio::time::sleep(RETRY_PERIOD).await;
        }
    }

    /// Stores the position and releases the Lease, so that another replica can take over at once.
    pub(super) async fn release(mut self, delivered: Option<u64>) {
        match tokio::time::timeout(RETRY_PERIOD, self.write("", delivered)).await {
            Ok(Ok(_)) => {}
            Ok(Err(e)) => tracing::warn!(cause = with_causes(&e), "cannot release the Lease"),
            Err(_) => tracing::warn!("timed out releasing the Lease"),
        }
    }

    /// Updates the Lease. Returns false if this replica no longer holds it.
    async fn write(&mut self, holder: &str, delivered: Option<u64>) -> Result<bool, kube::Error> {
        let began = Mono::now();
        let mut lease = self.lease.clone();
        if let Some(spec) = &mut lease.spec {
            spec.holder_identity = Some(holder.to_owned());
            spec.renew_time = now();
        }
        if let Some(delivered) = delivered.max(self.delivered()) {
            let annotations = lease.metadata.annotations.get_or_insert_with(BTreeMap::new);
            annotations.insert(DELIVERED_ANNOTATION.to_owned(), delivered.to_string());
        }
        let name = lease.metadata.name.clone().unwrap_or_default();
        match none_on_conflict(self.leases.replace(&name, &PostParams::default(), &lease).await)? {
            Some(lease) => {
                (self.lease, self.renewed) = (lease, began);
                Ok(true)
            }
            // The conflict can come from an earlier write of ours whose response was lost.
            None => {
                let Some(lease) = self.leases.get_opt(&name).await? else { return Ok(false) };
                let spec = lease.spec.as_ref();
                let ours =
                    spec.and_then(|spec| spec.holder_identity.as_ref()) == Some(&self.identity);
                self.lease = lease;
                Ok(ours)
            }
        }
    }
}

/// Builds the spec with which `identity` takes over the Lease.
fn acquired_spec(identity: &str, before: Option<&LeaseSpec>) -> LeaseSpec {
    let transitions = before.map(|before| {
        let changes = before.holder_identity.as_deref() != Some(identity);
        before.lease_transitions.unwrap_or(0) + i32::from(changes)
    });
    LeaseSpec {
        holder_identity: Some(identity.to_owned()),
        lease_duration_seconds: i32::try_from(LEASE_DURATION.as_secs()).ok(),
        acquire_time: now(),
        renew_time: now(),
        lease_transitions: Some(transitions.unwrap_or(0)),
        ..LeaseSpec::default()
    }
}

fn now() -> Option<MicroTime> {
    Timestamp::from_nanosecond(clock::wall().as_nanosecond()).ok().map(MicroTime)
}

/// Turns a 409 Conflict into `None`.
fn none_on_conflict(written: Result<Lease, kube::Error>) -> Result<Option<Lease>, kube::Error> {
    match written {
        Ok(lease) => Ok(Some(lease)),
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(None),
        Err(e) => Err(e),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use axum::Json;
    use http::StatusCode;
    use kab_cluster::client::{connect_plain, install_tls_provider};
    use serde_json::{Value, json};
    use tokio::sync::mpsc;

    use super::*;

    /// The first write fails, so progress counts as saved only after the second one returns.
    #[tokio::test]
    async fn progress_counts_as_saved_once_it_is_in_the_lease() {
        install_tls_provider();
        let (saved, mut is_saved) = watch::channel(false);
        let (sender, mut saved_at_write) = mpsc::unbounded_channel();
        let (seen, first) = (is_saved.clone(), std::sync::Arc::new(AtomicBool::new(true)));
        let app = axum::Router::new().fallback(async move |Json(lease): Json<Value>| {
            sender.send(*seen.borrow()).unwrap();
            if first.swap(false, Ordering::Relaxed) {
                let failure = json!({ "kind": "Status", "status": "Failure", "code": 500 });
                return (StatusCode::INTERNAL_SERVER_ERROR, Json(failure));
            }
            (StatusCode::OK, Json(lease))
        });
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });

        let mut lease = Lease { spec: Some(acquired_spec("us", None)), ..Lease::default() };
        lease.metadata.name = Some("lease".to_owned());
        let client = connect_plain(url.parse().unwrap()).unwrap();
        // A time in the future, so that the Lease cannot expire during the test.
        let renewed = Mono::now().plus(Duration::from_secs(600));
        let leases = Api::namespaced(client, "ns");
        let mut leader = Leader { leases, lease, identity: "us".to_owned(), renewed };
        let progress = Progress::default();
        progress.reached(5);
        tokio::select! {
            () = leader.renew_until_lost(&progress, &saved) => panic!("the lease was lost"),
            is = is_saved.wait_for(|saved| *saved) => assert!(is.is_ok()),
        }
        assert_eq!(
            [saved_at_write.recv().await, saved_at_write.recv().await],
            [Some(false), Some(false)]
        );
    }
}
