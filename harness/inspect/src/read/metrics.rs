//! Reads the few metrics of the API server that an inspection uses.

use std::collections::{BTreeMap, BTreeSet};

use kab_evidence::exposition::{self, Line, Lines, Sample};

use super::api::{REQUEST_TIMEOUT, read_chunks};
use super::cluster::Cluster;
use super::kinds::qualified;
use crate::seen::{Seen, Unseen};

const PREFIXES: [&[u8]; 8] = [
    b"apiserver_admission_webhook_",
    b"apiserver_flowcontrol_nominal_limit_seats",
    b"apiserver_longrunning_requests",
    b"apiserver_resource_",
    b"apiserver_storage_size",
    b"apiserver_watch_cache_initializations",
    b"process_resident_memory",
    b"process_start_time",
];

#[derive(Debug, Default)]
pub struct Metrics {
    /// The size of etcd's file, or of the largest if there are several clusters.
    pub file_bytes: Option<u64>,
    /// By resource. The API server updates counts and sizes once a minute.
    pub counts: BTreeMap<String, u64>,
    pub sizes: BTreeMap<String, u64>,
    /// The API server's memory (RSS).
    pub resident: Option<u64>,
    /// The sum of the seats of its priority levels.
    pub seats: Option<u64>,
    /// The resources whose watch cache is filled.
    pub cached: BTreeSet<String>,
    /// By resource.
    pub watches: BTreeMap<String, Watches>,
    pub(super) calls: CallsByWebhook,
    /// The last word of the name under which a renamed counter was read.
    endings: BTreeMap<String, String>,
    /// The bits of its start time, which differ between the API servers behind a load balancer.
    pub(super) server: u64,
}

/// Open watches, without those of a single object.
#[derive(Debug, Clone, Copy, Default)]
pub struct Watches {
    pub of_cluster: u64,
    pub of_namespace: u64,
}

impl Watches {
    pub const fn all(self) -> u64 {
        self.of_cluster + self.of_namespace
    }
}

/// By the phase and the name, because a mutating and a validating webhook often share a name.
pub type CallsByWebhook = BTreeMap<(Phase, String), Calls>;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    #[default]
    Validating,
    Mutating,
}

/// The calls of a webhook since the API server started. Each call is in one counter only, because
/// the API server reads its counters one after the other, so two counts of the same calls can differ.
#[derive(Debug, Clone, Copy, Default)]
pub struct Calls {
    /// The webhook allowed or denied the request.
    pub responded: u64,
    pub failed: u64,
}

impl Metrics {
    pub async fn read(cluster: &Cluster) -> Seen<Self> {
        let unseen = |why| Unseen::new("metrics", why);
        let body =
            cluster.api.open_and_disconnect("/metrics", "text/plain").await.map_err(unseen)?;
        let (mut metrics, mut lines) = (Self::default(), Lines::default());
        let mut add = |line: &[u8]| {
            let is_wanted = PREFIXES.iter().any(|prefix| line.starts_with(prefix));
            if is_wanted && let Ok(Line::Sample(sample)) = exposition::parse(line) {
                metrics.add(sample);
            }
        };
        let read = read_chunks(body, REQUEST_TIMEOUT, |chunk| lines.feed(chunk, &mut add)).await;
        read.map(|()| metrics).map_err(unseen)
    }

    /// 1.38 renames two counters of webhooks from `_count` to `_total`, and serves both names. The first one counts.
    fn is_second_name(&mut self, name: &str) -> bool {
        let Some((counter, ending)) = name.rsplit_once('_') else { return false };
        ["apiserver_admission_webhook_rejection", "apiserver_admission_webhook_fail_open"]
            .contains(&counter)
            && *self.endings.entry(counter.to_owned()).or_insert_with(|| ending.to_owned())
                != ending
    }

    fn add(&mut self, Sample { name, labels, value, .. }: Sample<'_>) {
        if name == "process_start_time_seconds" {
            self.server = value.to_bits();
        }
        // The API server reports -1 for what it does not know.
        let Ok(value) = format!("{value:.0}").parse::<u64>() else { return };
        let label = |name| labels.get(name).unwrap_or_default().into_owned();
        let resource = || qualified(&label("resource"), &label("group"));
        let webhook = || {
            (
                if label("type") == "admit" { Phase::Mutating } else { Phase::Validating },
                label("name"),
            )
        };
        if self.is_second_name(name) {
            return;
        }
        match name {
            "apiserver_storage_size_bytes" => self.file_bytes = self.file_bytes.max(Some(value)),
            "apiserver_resource_objects" => self.counts.extend([(resource(), value)]),
            "apiserver_resource_size_estimate_bytes" => self.sizes.extend([(resource(), value)]),
            "process_resident_memory_bytes" => self.resident = Some(value),
            "apiserver_flowcontrol_nominal_limit_seats" => *self.seats.get_or_insert(0) += value,
            "apiserver_watch_cache_initializations_total" if value > 0 => {
                self.cached.extend([resource()]);
            }
            "apiserver_longrunning_requests" if label("verb") == "WATCH" => {
                let watches = self.watches.entry(resource()).or_default();
                match &*label("scope") {
                    "cluster" => watches.of_cluster += value,
                    "namespace" => watches.of_namespace += value,
                    _ => {}
                }
            }
            "apiserver_admission_webhook_request_total" if label("code") == "200" => {
                self.calls.entry(webhook()).or_default().responded += value;
            }
            "apiserver_admission_webhook_rejection_count"
            | "apiserver_admission_webhook_rejection_total" => match &*label("error_type") {
                "no_error" => self.calls.entry(webhook()).or_default().responded += value,
                "calling_webhook_error" => self.calls.entry(webhook()).or_default().failed += value,
                _ => {}
            },
            "apiserver_admission_webhook_fail_open_count"
            | "apiserver_admission_webhook_fail_open_total" => {
                self.calls.entry(webhook()).or_default().failed += value;
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn calls(lines: &[&str]) -> (u64, u64) {
        let mut metrics = Metrics::default();
        for line in lines {
            let line = format!("apiserver_admission_webhook_{line}");
            let Ok(Line::Sample(sample)) = exposition::parse(line.as_bytes()) else { panic!() };
            metrics.add(sample);
        }
        let calls = metrics.calls[&(Phase::Validating, "a".to_owned())];
        (calls.responded, calls.failed)
    }

    #[test]
    fn a_failed_call_that_only_one_counter_has_so_far_is_no_response() {
        let failed =
            [r#"fail_open_count{name="a"} 19"#, r#"request_total{code="500",name="a"} 20"#];
        assert_eq!(calls(&failed), (0, 19));
        let allowed_and_denied = [
            r#"rejection_count{error_type="no_error",name="a"} 2"#,
            r#"request_total{code="200",name="a"} 5"#,
            r#"request_total{code="400",name="a"} 2"#,
        ];
        assert_eq!(calls(&allowed_and_denied), (7, 0));
    }

    #[test]
    fn a_renamed_counter_counts_once() {
        let old = [
            r#"fail_open_count{name="a"} 3"#,
            r#"rejection_count{error_type="no_error",name="a"} 2"#,
        ];
        let new = [
            r#"fail_open_total{name="a"} 3"#,
            r#"rejection_total{error_type="no_error",name="a"} 2"#,
        ];
        for lines in [&old[..], &new, &[old, new].concat()] {
            assert_eq!(calls(lines), (2, 3), "{lines:?}");
        }
    }

    #[test]
    fn a_mutating_webhook_does_not_hide_a_validating_one_of_its_name() {
        let lines = [
            r#"fail_open_count{name="a",type="validating"} 4"#,
            r#"request_total{code="200",name="a",type="admit"} 4"#,
        ];
        assert_eq!(calls(&lines), (0, 4));
    }
}
