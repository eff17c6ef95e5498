//! Reads the few metrics of the API server that an inspection uses.

use std::collections::BTreeMap;

use kab_evidence::exposition::{self, Line, Lines, Sample};

use super::Cluster;
use super::api::{REQUEST_TIMEOUT, read_chunks};
use super::kinds::qualified;
use crate::seen::{Seen, Unseen};

const PREFIXES: [&[u8]; 3] =
    [b"apiserver_storage_size", b"apiserver_resource_", b"apiserver_admission_webhook_"];

#[derive(Debug, Default)]
pub struct Metrics {
    /// The size of etcd's file, or of the largest if there are several clusters.
    pub file_bytes: Option<u64>,
    /// By resource. The API server updates counts and sizes once a minute.
    pub counts: BTreeMap<String, u64>,
    pub sizes: BTreeMap<String, u64>,
    /// By the name of the admission webhook.
    pub calls: BTreeMap<String, Calls>,
    /// Differs between the API servers behind a load balancer.
    pub process_start: Option<u64>,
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
        let body = cluster.api.open("/metrics", "text/plain").await.map_err(unseen)?;
        let (mut metrics, mut lines) = (Self::default(), Lines::default());
        let mut add = |line: &[u8]| {
            let is_wanted = PREFIXES.iter().any(|prefix| line.starts_with(prefix))
                || line.starts_with(b"process_start_time");
            if is_wanted && let Ok(Line::Sample(sample)) = exposition::parse(line) {
                metrics.add(sample);
            }
        };
        let read = read_chunks(body, REQUEST_TIMEOUT, |chunk| lines.feed(chunk, &mut add)).await;
        read.map(|()| metrics).map_err(unseen)
    }

    fn add(&mut self, Sample { name, labels, value, .. }: Sample<'_>) {
        // The API server reports -1 for what it does not know.
        let Ok(value) = format!("{value:.0}").parse::<u64>() else { return };
        let label = |name| labels.get(name).unwrap_or_default().into_owned();
        let resource = || qualified(&label("resource"), &label("group"));
        match name {
            "process_start_time_seconds" => self.process_start = Some(value),
            "apiserver_storage_size_bytes" => self.file_bytes = self.file_bytes.max(Some(value)),
            "apiserver_resource_objects" => self.counts.extend([(resource(), value)]),
            "apiserver_resource_size_estimate_bytes" => self.sizes.extend([(resource(), value)]),
            "apiserver_admission_webhook_request_total" if label("code") == "200" => {
                self.calls.entry(label("name")).or_default().responded += value;
            }
            "apiserver_admission_webhook_rejection_count" if label("error_type") == "no_error" => {
                self.calls.entry(label("name")).or_default().responded += value;
            }
            "apiserver_admission_webhook_fail_open_count" => {
                self.calls.entry(label("name")).or_default().failed += value;
            }
            "apiserver_admission_webhook_rejection_count"
                if label("error_type") == "calling_webhook_error" =>
            {
                self.calls.entry(label("name")).or_default().failed += value;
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
        (metrics.calls["a"].responded, metrics.calls["a"].failed)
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
}
