//! A circuit breaker: probes the control plane, and fails requests at once while it is down.

use std::time::Duration;

use bytes::Bytes;
use http::Method;
use kab_evidence::clock::Mono;
use tokio::sync::watch;

use super::index::Index;
use super::upstream::{ApiRequest, Upstream};
use crate::store::{StoreError, Timed};

const PROBE_INTERVAL: Duration = Duration::from_millis(500);
/// As in the API server's own health check of etcd.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// RBAC can allow one of these without the other, so each has its own probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Get,
    List,
}

#[derive(Debug, Clone, Copy, Default)]
struct Health {
    is_down: bool,
    /// When the API server denied each [`Verb`], if that is its last decision. An outage must not undo a revocation.
    denied_at: [Option<Mono>; 2],
}

impl Health {
    fn allows(&self, verb: Verb) -> bool {
        self.denied_at[verb as usize].is_none()
    }

    fn record(&mut self, verb: Verb, probe: &Timed<Bytes>) {
        // Requests that hang without etcd can fill all seats, so a 429 is no sign of recovery.
        if verb == Verb::Get && !matches!(probe.result, Err(StoreError::Throttled { .. })) {
            self.is_down = matches!(probe.result, Err(StoreError::Unavailable(_)));
        }
        let denied_at = &mut self.denied_at[verb as usize];
        if matches!(probe.result, Err(StoreError::Denied(_))) {
            *denied_at = Some(probe.done);
        } else if has_succeeded(probe) {
            // A success says nothing about a denial that came after the probe was sent.
            denied_at.take_if(|time| *time < probe.sent);
        }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Breaker(watch::Sender<Health>);

impl Breaker {
    /// The probes continue until the process ends.
    pub(super) fn start(upstream: &Upstream, collection: &str, index: &Index) -> Self {
        let breaker = Self(watch::Sender::default());
        let probes = [
            // A GET needs etcd, also if the object does not exist.
            (Verb::Get, format!("{collection}/kab-probe")),
            // This LIST tests only the permission, so the API server's cache may serve it.
            (
                Verb::List,
                format!("{collection}?resourceVersion=0&fieldSelector=metadata.name%3Dkab-probe"),
            ),
        ];
        for (verb, path) in probes {
            let upstream = Upstream { timeout: PROBE_TIMEOUT, ..upstream.clone() };
            tokio::spawn(breaker.clone().probe(upstream, verb, path, index.clone()));
        }
        breaker
    }

    pub(super) fn allows(&self, verb: Verb) -> bool {
        self.0.borrow().allows(verb)
    }

    pub(super) async fn request(
        &self,
        upstream: &Upstream,
        request: ApiRequest<'_>,
    ) -> Timed<Bytes> {
        let down =
            || Timed::unsent(StoreError::Unavailable("the control plane is down".to_owned()));
        if self.0.borrow().is_down {
            return down();
        }
        // A write that was sent may still be stored, so only reads are abandoned.
        let is_read = request.method == Method::GET;
        let sent = Mono::now();
        let mut health = self.0.subscribe();
        let opened = async { health.wait_for(|health| health.is_down).await.is_ok() };
        let response = tokio::select! {
            response = upstream.request(request) => response,
            true = opened, if is_read => Timed { sent, ..down() },
        };
        // The next probes may come too late to see a revocation, which can include the other verb.
        if is_read && matches!(response.result, Err(StoreError::Denied(_))) {
            self.0.send_modify(|health| health.denied_at.fill(Some(response.done)));
        }
        response
    }

    async fn probe(self, upstream: Upstream, verb: Verb, path: String, index: Index) {
        loop {
            let request =
                ApiRequest { method: Method::GET, path: &path, body: Vec::new(), op: None };
            let probe = upstream.request(request).await;
            self.0.send_modify(|health| {
                let was_down = health.is_down;
                health.record(verb, &probe);
                if was_down && !health.is_down {
                    index.restart();
                }
            });
            if verb == Verb::Get && has_succeeded(&probe) {
                index.confirm(probe.sent);
            }
            tokio::time::sleep(PROBE_INTERVAL).await;
        }
    }
}

fn has_succeeded(probe: &Timed<Bytes>) -> bool {
    matches!(probe.result, Ok(_) | Err(StoreError::NotFound(_)))
}

#[cfg(test)]
mod tests {
    use http::{HeaderMap, StatusCode};

    use super::super::status::{Access, classify};
    use super::*;

    fn response(status: u16, time: u64) -> Timed<Bytes> {
        let error =
            classify(Access::Read, StatusCode::from_u16(status).unwrap(), &HeaderMap::new(), b"");
        let time = Mono::from_nanos(time);
        Timed { result: Err(error), sent: time, done: time, status: Some(status) }
    }

    #[test]
    fn status_429_neither_starts_nor_ends_an_outage() {
        let mut health = Health::default();
        let is_down = [429, 503, 429, 404, 429].map(|status| {
            health.record(Verb::Get, &response(status, 0));
            health.is_down
        });
        assert_eq!(is_down, [false, true, true, false, false]);
    }

    #[test]
    fn only_a_later_success_of_the_same_verb_ends_a_denial() {
        let mut health = Health::default();
        for (verb, status, time) in [
            (Verb::List, 403, 2),
            (Verb::List, 404, 1),
            (Verb::Get, 404, 3),
            (Verb::List, 429, 4),
            (Verb::List, 503, 5),
        ] {
            health.record(verb, &response(status, time));
            assert!(health.allows(Verb::Get) && !health.allows(Verb::List), "at {time}");
        }
        health.record(Verb::List, &response(404, 6));
        assert!(health.allows(Verb::List));
    }
}
