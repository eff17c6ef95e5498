//! Reads the metrics of each API server behind one address. A connection stays with its server, so one server can have
//! all watches while another has none, and has loaded no custom resource yet.

use std::collections::BTreeMap;

use super::cluster::Cluster;
use super::metrics::{CallsByWebhook, Metrics};
use crate::seen::{Seen, Unseen};

/// After this many reads in a row for each known API server that reach no other, kab assumes that it knows all.
const REPEATS_PER_SERVER: usize = 5;
const MAX_READS: usize = 30;

/// The metrics of the API servers that kab reached, before it has read any custom resource.
pub struct Servers(pub Vec<Metrics>);

impl Servers {
    /// Reads the metrics on new connections, until they reach no further API server.
    pub async fn read(cluster: &Cluster) -> Seen<Self> {
        let mut servers = BTreeMap::new();
        let mut repeats = 0;
        for _ in 0..MAX_READS {
            let metrics = Metrics::read(cluster).await?;
            repeats =
                if servers.insert(metrics.server, metrics).is_some() { repeats + 1 } else { 0 };
            if repeats >= REPEATS_PER_SERVER * servers.len() {
                break;
            }
        }
        Ok(Self(servers.into_values().collect()))
    }

    /// Adds up the calls of webhooks that these API servers have made since.
    pub async fn calls_since(&self, cluster: &Cluster) -> Seen<CallsByWebhook> {
        let mut unread: BTreeMap<_, _> =
            self.0.iter().map(|before| (before.server, &before.calls)).collect();
        let mut sum = CallsByWebhook::new();
        for _ in 0..MAX_READS {
            let now = Metrics::read(cluster).await?;
            let Some(before) = unread.remove(&now.server) else { continue };
            for (webhook, calls) in now.calls {
                let earlier = before.get(&webhook).copied().unwrap_or_default();
                let sum = sum.entry(webhook).or_default();
                sum.responded += calls.responded.saturating_sub(earlier.responded);
                sum.failed += calls.failed.saturating_sub(earlier.failed);
            }
            if unread.is_empty() {
                return Ok(sum);
            }
        }
        Err(Unseen::new("webhooks/calls", "an API server restarted or left while kab watched"))
    }

    /// Completes the `later` metrics of one server with what the others know. The watches are the sum of the earlier
    /// ones, because by now a server can count kab's own.
    pub fn complete(&self, mut later: Metrics) -> Metrics {
        later.watches.clear();
        for server in &self.0 {
            later.file_bytes = later.file_bytes.max(server.file_bytes);
            later.resident = later.resident.max(server.resident);
            later.seats = later.seats.max(server.seats);
            for (known, more) in
                [(&mut later.counts, &server.counts), (&mut later.sizes, &server.sizes)]
            {
                for (kind, value) in more {
                    known.entry(kind.clone()).or_insert(*value);
                }
            }
            for (kind, watches) in &server.watches {
                let sum = later.watches.entry(kind.clone()).or_default();
                sum.of_cluster += watches.of_cluster;
                sum.of_namespace += watches.of_namespace;
            }
        }
        later
    }
}
