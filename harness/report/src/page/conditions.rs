//! Describes the conditions of a run: versions, hardware, durability, background load and calibration. Readers need
//! them to decide whether the numbers apply to their own cluster.

use kab_evidence::calibration::{Calibration, Status};
use kab_evidence::record::{CellRecord, Conditions, RunRecord, RunState};
use kab_scenario::model::Datastore;
use kab_verdict::Nanos;
use kab_verdict::value::{grouped, percent, significant};

use crate::display::labels::{self, cell_name};
use crate::display::numbers::{NO_DATA, byte_size};

/// The binary and the command line of a component.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Program {
    pub name: String,
    /// Where it came from, and its SHA-256.
    pub origin: Vec<String>,
    pub arguments: Vec<String>,
}

/// Returns the rows of the "Conditions" table, as label and value.
pub(super) fn conditions(record: &RunRecord) -> Vec<(String, String)> {
    let conditions = &record.conditions;
    let mut rows: Vec<(String, String)> = Vec::new();
    let mut row = |label: &str, value: String| {
        let value = if value.is_empty() { NO_DATA.to_owned() } else { value };
        rows.push((label.to_owned(), value));
    };
    if let Some(name) = last_remedy(record) {
        row("server settings shown", format!("with the remedy {name}; other arms may differ"));
    }
    row("provider", conditions.provider.clone());
    row("versions", labels::versions(&conditions.versions));
    row("kab", record.kab_version.clone());
    if !conditions.provider.is_empty() && conditions.etcd_members > 0 {
        for (label, value) in storage(conditions) {
            row(label, value);
        }
        if conditions.apiserver_tracing {
            let on = "on for every request, which costs the API server CPU time";
            row("API server tracing", on.to_owned());
        }
    }
    // `storage` has already listed this setting, with an explanation.
    for (name, value) in conditions.settings.iter().filter(|(name, _)| *name != "etcd fsync") {
        row(name, value.clone());
    }
    let host = &conditions.host;
    if host.cores > 0 {
        row("CPU cores", format!("{} x {}", host.cores, host.cpu));
        row("memory", byte_size(host.memory_bytes));
        row("kernel", host.kernel.clone());
        row("file system of the test cluster's data", host.file_system.clone());
    }
    for cell in &record.cells {
        pressure(cell, &mut row);
    }
    row("load generator", calibration_summary(conditions.calibration.as_ref()));
    row("began", record.clock.wall.to_string());
    for resumption in &record.resumed {
        row("resumed", resumption.clock.wall.to_string());
    }
    let clock = record.clock_of(record.last_part());
    let took = record.ended.map(|end| Nanos(end.signed_since(clock.monotonic)).to_string());
    let took_label = if record.resumed.is_empty() { "took" } else { "last part took" };
    row(took_label, took.unwrap_or_default());
    row(
        "state",
        match &record.state {
            RunState::Running => "did not end".to_owned(),
            RunState::Complete => "complete".to_owned(),
            RunState::Interrupted => "interrupted".to_owned(),
            RunState::Failed { reason } => format!("failed: {reason}"),
        },
    );
    rows
}

/// Describes the API server's database and its durability. PostgreSQL and NATS report their own settings.
fn storage(conditions: &Conditions) -> Vec<(&'static str, String)> {
    let kine = conditions.versions.get("kine");
    let etcd = conditions.has_etcd().then(|| format!("{} etcd", conditions.etcd_members));
    let stores: Vec<_> = etcd.into_iter().chain(kine.map(|_| "1 kine".to_owned())).collect();
    let topology = format!("{}, {} kube-apiserver", stores.join(" or "), conditions.apiservers);
    let mut rows = vec![("topology", topology)];
    if conditions.has_etcd() {
        let fsync = if conditions.fsync && conditions.host.file_system == "tmpfs" {
            "on, but all data is in memory (tmpfs): no write waits for a disk"
        } else if conditions.fsync {
            "on: a write is acknowledged only when it is on disk"
        } else {
            "OFF: an acknowledged write may not survive a power failure"
        };
        rows.extend([
            ("etcd fsync", fsync.to_owned()),
            ("etcd quota", byte_size(conditions.etcd_quota_bytes)),
        ]);
    }
    if kine.is_some_and(|version| version.contains(Datastore::Sqlite.title())) {
        let fsync = "not at each commit (kine's default): an acknowledged write may not survive a \
                     power failure";
        rows.push(("SQLite fsync", fsync.to_owned()));
    }
    rows
}

/// Summarizes the result of `kab calibrate`.
fn calibration_summary(calibration: Option<&Calibration>) -> String {
    let Some(calibration) = calibration else {
        return "not calibrated: run kab calibrate".to_owned();
    };
    let mut text = format!("calibrated on {}", calibration.at.strftime("%Y-%m-%d %H:%M UTC"));
    text.push_str(if calibration.quick { " (quick)" } else { "" });
    text.push_str(&format!(
        ": {} of {} properties hold",
        calibration.with(Status::Pass).len(),
        calibration.findings.len()
    ));
    for (status, what) in [(Status::Fail, "DO NOT HOLD"), (Status::Invalid, "were not measured")] {
        let names = calibration.with(status);
        if !names.is_empty() {
            text.push_str(&format!("; {what}: {}", names.join(", ")));
        }
    }
    match &calibration.ceiling {
        Some(ceiling) => text.push_str(&format!(
            "; its limit is {} operations per second over {}",
            grouped(floor(ceiling.per_second)),
            ceiling.transport
        )),
        None => text.push_str("; no limit found"),
    }
    text
}

/// Rounds a rate down to an integer.
fn floor(per_second: f64) -> u64 {
    std::time::Duration::try_from_secs_f64(per_second).unwrap_or_default().as_secs()
}

/// Adds a row with the machine's CPU use and pressure while `cell` ran.
fn pressure(cell: &CellRecord, row: &mut impl FnMut(&str, String)) {
    let Some(pressure) = &cell.pressure else {
        row(&format!("machine during {}", cell_name(cell)), NO_DATA.to_owned());
        return;
    };
    let share = |value: Option<f64>| value.map_or_else(|| NO_DATA.to_owned(), percent);
    row(
        &format!("machine during {}", cell_name(cell)),
        format!(
            "{} CPU cores used by this run, {} by anything else; {} stolen by the hypervisor; \
             some task waited for a CPU core {} of the time, for the disk {}, for memory {} (PSI)",
            significant(pressure.own_cores),
            significant(pressure.background_cores()),
            percent(pressure.steal),
            share(pressure.cpu_some),
            share(pressure.io_some),
            share(pressure.memory_some),
        ),
    );
}

/// Lists each component that has a recorded binary or command line.
pub(super) fn programs(record: &RunRecord) -> Vec<Program> {
    let conditions = &record.conditions;
    let mut names: Vec<&String> = conditions.command_lines.keys().collect();
    let binaries = conditions.assets.iter().map(|asset| &asset.name);
    names.extend(binaries.filter(|name| !conditions.command_lines.contains_key(*name)));
    let origin = |name: &str| {
        let assets = conditions.assets.iter().filter(|asset| asset.name == name);
        assets.map(|a| format!("{}; SHA-256 {}", a.origin, a.sha256)).collect()
    };
    let program = |name: &String| Program {
        name: name.clone(),
        origin: origin(name),
        arguments: conditions.command_lines.get(name).cloned().unwrap_or_default(),
    };
    names.into_iter().map(program).collect()
}

/// Describes how the test cluster differs from production. The record repeats a sentence for each system that it is true of.
pub(super) fn fidelity(record: &RunRecord) -> String {
    let sentences = record.conditions.fidelity.split_inclusive(". ").map(str::trim_end);
    crate::ordered::unique(sentences).join(" ")
}

/// Summarizes versions and hardware in one line.
pub(super) fn valid_for(record: &RunRecord) -> String {
    let conditions = &record.conditions;
    let versions = conditions.versions.iter().map(|(name, version)| format!("{name} {version}"));
    let mut parts: Vec<String> =
        versions.map(|parts| parts.replace("kubernetes ", "Kubernetes ")).collect();
    if conditions.provider == "existing" {
        // This machine's hardware is not the cluster's.
        parts.push("the tested cluster".to_owned());
    } else if conditions.host.cores > 0 {
        let cpu = labels::cpu(&conditions.host.cpu);
        parts.push(format!("{} CPU cores for everything ({cpu})", conditions.host.cores));
        parts.push(format!("{} of memory", byte_size(conditions.host.memory_bytes)));
    }
    if conditions.has_etcd() && last_remedy(record).is_none() {
        let members = if conditions.etcd_members == 1 { "member" } else { "members" };
        parts.push(format!("{} etcd {members}", conditions.etcd_members));
    }
    parts.extend(record.kab_commit.as_ref().map(|commit| format!("kab's commit {commit}")));
    parts.join(", ")
}

/// The remedy in the last cell on Kubernetes. The record has the server settings of that cell.
fn last_remedy(record: &RunRecord) -> Option<&str> {
    let cell = record.cells.iter().rfind(|cell| cell.system != "conventional")?;
    kab_scenario::model::remedy_of(&cell.axes)
}

#[cfg(test)]
mod tests {
    use kab_evidence::calibration::{Ceiling, Finding};
    use kab_evidence::host::HostRecord;

    use super::*;

    #[test]
    fn the_calibration_summary_names_failed_checks() {
        let finding = |property: &str, status| Finding {
            property: property.into(),
            set: String::new(),
            truth: String::new(),
            observed: String::new(),
            tolerance: String::new(),
            status,
            because: Vec::new(),
        };
        let findings = [("stall", Status::Pass), ("lateness", Status::Fail)];
        let calibration = Calibration {
            kab_version: "0.1.0".into(),
            optimised: true,
            at: "2026-11-22T10:15:00Z".parse().unwrap(),
            quick: false,
            host: HostRecord::default(),
            findings: findings.map(|(property, status)| finding(property, status)).into(),
            ceiling: Some(Ceiling {
                per_second: 48_000.0,
                not_kept: None,
                per_core_second: 1.0,
                transport: "HTTP/2".into(),
            }),
        };
        assert_eq!(
            calibration_summary(Some(&calibration)),
            "calibrated on 2026-11-22 10:15 UTC: 1 of 2 properties hold; DO NOT HOLD: lateness; \
             its limit is 48,000 operations per second over HTTP/2"
        );
        assert_eq!(calibration_summary(None), "not calibrated: run kab calibrate");
    }

    #[test]
    fn durability_is_shown_only_for_the_databases_that_ran() {
        let labels = |versions: &[(&str, &str)]| {
            let versions = versions.iter().map(|&(of, is)| (of.into(), is.into())).collect();
            let conditions = Conditions { versions, etcd_members: 1, ..Conditions::default() };
            storage(&conditions).into_iter().skip(1).map(|row| row.0).collect::<Vec<_>>()
        };
        let (etcd, sqlite) = (("etcd", "3.7.0"), ("kine", "v0.17.6 on SQLite"));
        assert_eq!(labels(&[etcd]), ["etcd fsync", "etcd quota"]);
        assert_eq!(labels(&[sqlite]), ["SQLite fsync"]);
        assert_eq!(labels(&[etcd, sqlite]), ["etcd fsync", "etcd quota", "SQLite fsync"]);
        assert!(labels(&[("kine", "v0.17.6 on NATS")]).is_empty());
    }
}
