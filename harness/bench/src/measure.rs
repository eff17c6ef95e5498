//! Runs one load tool as a child process, and measures it from outside so that all tools are
//! treated alike.

use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_lab::process::{ChildSpec, ProcessError, Supervisor};
use procfs::{CurrentSI, KernelStats};
use serde::{Deserialize, Serialize};

use crate::server::Endpoint;
use crate::task::TIMEOUT;
use crate::tool::{Command, Round};

/// The result of one run of a tool.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Measurement {
    /// From start to end of the process.
    pub wall_seconds: f64,
    pub tool_cpu_seconds: f64,
    /// CPU time of the server's processes during the run.
    pub server_cpu_seconds: f64,
    /// CPU time of all other processes during the run.
    pub other_cpu_seconds: f64,
    /// Increase in the server's object count.
    pub created: u64,
    /// The operations that wrk or kab's worker reported as done.
    pub done: Option<u64>,
    /// The last lines that the tool printed.
    #[serde(rename = "said")]
    pub output: Vec<String>,
    /// The exit status, unless it was 0.
    pub failed: Option<String>,
}

/// Runs and measures a command, and kills it after [`TIMEOUT`]. Fails only if it cannot start.
pub async fn run(
    command: &Command,
    endpoint: &Endpoint,
    round: &Round,
    supervisor: &Supervisor,
) -> Result<Measurement, ProcessError> {
    let entities = endpoint.entities().await.unwrap_or(0);
    let log = round.dir.join("said.log");
    let mut spec =
        ChildSpec::new("contender", &command.program, log).args(&command.args).unannounced();
    for (name, value) in &command.env {
        spec = spec.env(name, value);
    }
    let (server, machine, own) = (server_cpu(endpoint), machine_cpu(), own_cpu());
    let began = Mono::now();
    let child = supervisor.spawn(spec)?;
    let ended = match tokio::time::timeout(TIMEOUT, child.ended()).await {
        Ok(ended) => ended,
        Err(_) => child.stop(Duration::ZERO).await,
    };
    let wall = Mono::now().since(began);
    let tool = ended.cpu.unwrap_or_default().as_secs_f64();
    let server = server_cpu(endpoint) - server;
    let other = machine_cpu() - machine - server - tool - (own_cpu() - own);
    Ok(Measurement {
        wall_seconds: wall.as_secs_f64(),
        tool_cpu_seconds: tool,
        server_cpu_seconds: server,
        other_cpu_seconds: other.max(0.0),
        created: endpoint.entities().await.unwrap_or(0).saturating_sub(entities),
        done: ended
            .log_tail
            .iter()
            .find_map(|line| wrk_requests(line).or_else(|| worker_requests(line))),
        failed: (!ended.success()).then(|| ended.to_string()),
        output: ended.log_tail,
    })
}

fn server_cpu(endpoint: &Endpoint) -> f64 {
    endpoint.pids.iter().copied().map(process_cpu).sum()
}

fn process_cpu(pid: u32) -> f64 {
    let process = procfs::process::Process::new(i32::try_from(pid).unwrap_or(-1));
    process.and_then(|process| process.stat()).map_or(0.0, |stat| seconds(stat.utime + stat.stime))
}

fn own_cpu() -> f64 {
    process_cpu(std::process::id())
}

fn machine_cpu() -> f64 {
    KernelStats::current().map_or(0.0, |stats| {
        let t = stats.total;
        let irq = t.irq.unwrap_or(0) + t.softirq.unwrap_or(0);
        seconds(t.user + t.nice + t.system + irq)
    })
}

/// Converts clock ticks to seconds. Tick counts are far below 2^53, so the cast is exact.
#[allow(clippy::cast_precision_loss)]
fn seconds(ticks: u64) -> f64 {
    ticks as f64 / procfs::ticks_per_second() as f64
}

/// Parses wrk's `  12345 requests in 8.00s, 1.2MB read`. wrk has no option for a fixed count.
fn wrk_requests(line: &str) -> Option<u64> {
    let (count, rest) = line.trim().split_once(' ')?;
    rest.starts_with("requests in ").then(|| count.parse().ok()).flatten()
}

/// Parses the report of kab's worker, and returns its successful requests.
fn worker_requests(line: &str) -> Option<u64> {
    serde_json::from_str::<serde_json::Value>(line).ok()?.get("ok")?.as_u64()
}

#[cfg(test)]
mod tests {
    use super::wrk_requests;

    #[test]
    fn parses_the_request_count_of_wrk() {
        assert_eq!(wrk_requests("  20416 requests in 8.01s, 40.5MB read"), Some(20416));
        assert_eq!(wrk_requests("Requests/sec:   2548.9"), None);
    }
}
