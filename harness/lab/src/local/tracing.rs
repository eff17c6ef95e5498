//! Configures the API server's OpenTelemetry tracing (KEP-647).
//!
//! All requests must be sampled. The API server continues a client's trace only for
//! `system:masters` and `system:monitoring`, and measured clients are in neither group. For them it
//! starts a linked trace, with its own sampling decision.

use std::net::SocketAddr;

use crate::process::ChildSpec;

/// Returns a configuration file that sends all traces to `endpoint`.
pub(super) fn config(endpoint: SocketAddr) -> String {
    format!(
        "apiVersion: apiserver.config.k8s.io/v1\n\
         kind: TracingConfiguration\n\
         endpoint: {endpoint}\n\
         samplingRatePerMillion: 1000000\n"
    )
}

/// Exports spans every 0.5 s instead of 5 s, to limit clock drift until they arrive. Also enlarges
/// the queue, so that a busy server drops none.
pub(super) fn with_export_settings(apiserver: ChildSpec) -> ChildSpec {
    apiserver.env("OTEL_BSP_SCHEDULE_DELAY", "500").env("OTEL_BSP_MAX_QUEUE_SIZE", "65536")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_names_the_receiver() {
        let file = config(([127, 0, 0, 1], 4317).into());
        assert!(file.contains("\nendpoint: 127.0.0.1:4317\n"), "{file}");
    }
}
