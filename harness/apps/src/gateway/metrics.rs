//! Handler of `GET /metrics`: the memory of this process, in the format of Prometheus.

use http::StatusCode;

pub(super) async fn metrics() -> Result<String, StatusCode> {
    let bytes = resident_bytes().ok_or(StatusCode::INTERNAL_SERVER_ERROR)?;
    Ok(format!("process_resident_memory_bytes {bytes}\n"))
}

fn resident_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    Some(line.strip_suffix("kB")?.trim().parse::<u64>().ok()? * 1024)
}
