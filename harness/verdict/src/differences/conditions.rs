//! Lists the conditions in which two runs differ: versions, flags, settings, machine and background
//! load. Comparisons show them, because any of them may explain a changed number.
//!
//! A *defect* is a known flaw of the tested application that a scenario can switch on.

use std::collections::BTreeSet;

use kab_evidence::record::{CellRecord, Pressure, RunRecord};
use kab_evidence::results::SubscribeResults;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::value::{percent, significant};

/// Smaller differences in background CPU use, in cores, are noise.
const NOISE_CORES: f64 = 0.1;
/// Smaller differences in the share of steal time are noise.
const NOISE_STEAL: f64 = 0.02;

/// A condition in which two runs differ.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Differing")]
pub struct DifferingCondition {
    /// Name of the condition.
    pub what: String,
    /// In run A.
    pub a: String,
    /// In run B.
    pub b: String,
}

/// Not compared: NATS derives this setting from the free disk space at startup.
const FREE_DISK: &str = "nats-server jetstream.config.max_storage";

/// Where a difference of conditions comes from.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Cause {
    /// The software under test: versions, settings, flags, binaries.
    Setup,
    /// The machine and its background load.
    Machine,
    /// The seed: two runs differ in it unless it was given.
    Seed,
}

/// Prefixes of the names of conditions with [`Cause::Machine`].
const MACHINE_PREFIXES: [&str; 7] =
    ["CPU cores", "memory", "kernel", "file system", "load of the machine", BUSY, STOLEN];
const BUSY: &str = "CPU cores used by other processes";
const STOLEN: &str = "CPU time used by the hypervisor (steal)";

impl DifferingCondition {
    /// Classifies the condition by its name.
    pub fn cause(&self) -> Cause {
        match self.what.as_str() {
            "seed" => Cause::Seed,
            what if MACHINE_PREFIXES.iter().any(|of| what.starts_with(of)) => Cause::Machine,
            _ => Cause::Setup,
        }
    }
}

/// Every condition in which `a` and `b` differ.
pub fn differing(a: &RunRecord, b: &RunRecord) -> Vec<DifferingCondition> {
    let mut differences = Vec::new();
    let mut compare = |what: &str, a: String, b: String| {
        if a != b {
            differences.push(DifferingCondition { what: what.to_owned(), a, b });
        }
    };
    compare("kab", a.kab_version.clone(), b.kab_version.clone());
    let (of_a, of_b) = (&a.scenario, &b.scenario);
    compare("scenario", of_a.name.clone(), of_b.name.clone());
    compare("scenario's SHA-256", of_a.sha256.clone(), of_b.sha256.clone());
    compare("settings (--set)", listed(&of_a.set), listed(&of_b.set));
    compare("seed", of_a.seed.to_string(), of_b.seed.to_string());
    let (of_a, of_b) = (&a.conditions, &b.conditions);
    compare("provider", of_a.provider.clone(), of_b.provider.clone());
    for name in of_a.versions.keys().chain(of_b.versions.keys()).collect::<BTreeSet<_>>() {
        let version = |of: &kab_evidence::record::Conditions| {
            of.versions.get(name).cloned().unwrap_or_else(|| "none".to_owned())
        };
        compare(&format!("version of {name}"), version(of_a), version(of_b));
    }
    compare("etcd members", of_a.etcd_members.to_string(), of_b.etcd_members.to_string());
    compare("API servers", of_a.apiservers.to_string(), of_b.apiservers.to_string());
    let on_off = |on: bool| if on { "on" } else { "off" }.to_owned();
    compare("etcd fsync", on_off(of_a.fsync), on_off(of_b.fsync));

    compare("API server tracing", on_off(of_a.apiserver_tracing), on_off(of_b.apiserver_tracing));
    let quota = |bytes: u64| format!("{bytes} B");
    compare("etcd quota", quota(of_a.etcd_quota_bytes), quota(of_b.etcd_quota_bytes));
    let (host_a, host_b) = (&of_a.host, &of_b.host);
    let processors = |h: &kab_evidence::host::HostRecord| format!("{} x {}", h.cores, h.cpu);
    compare("CPU cores", processors(host_a), processors(host_b));
    let memory = |bytes: u64| format!("{} MiB", bytes >> 20);
    compare("memory", memory(host_a.memory_bytes), memory(host_b.memory_bytes));
    compare("kernel", host_a.kernel.clone(), host_b.kernel.clone());
    compare("file system", host_a.file_system.clone(), host_b.file_system.clone());
    differences.extend(flags(a, b));
    differences.extend(binaries(a, b));
    for cell in &a.cells {
        if let Some(other) = b.cells.iter().find(|other| other.id == cell.id) {
            differences.extend(defects_and_settings(cell, other));
            let during = format!(" during {}", cell.id);
            differences.extend(machine(cell.pressure.as_ref(), other.pressure.as_ref(), &during));
        }
    }
    differences
}

fn listed(items: &[String]) -> String {
    if items.is_empty() { "none".to_owned() } else { items.join(" ") }
}

/// Returns the command-line flags that only one run passed to a component.
fn flags(a: &RunRecord, b: &RunRecord) -> Vec<DifferingCondition> {
    let (a, b) = (&a.conditions.command_lines, &b.conditions.command_lines);
    let components: BTreeSet<&String> = a.keys().chain(b.keys()).collect();
    let mut differences = Vec::new();
    for component in components {
        let of = |all: &std::collections::BTreeMap<String, Vec<String>>| -> BTreeSet<String> {
            all.get(component).into_iter().flatten().map(|flag| masked(flag)).collect()
        };
        let (of_a, of_b) = (of(a), of(b));
        let only = |here: &BTreeSet<String>, there: &BTreeSet<String>| {
            listed(&here.difference(there).cloned().collect::<Vec<_>>())
        };
        if of_a != of_b {
            differences.push(DifferingCondition {
                what: format!("flags of {component}"),
                a: only(&of_a, &of_b),
                b: only(&of_b, &of_a),
            });
        }
    }
    differences
}

/// Masks the values in `flag` that change with every run: paths, addresses and ports.
fn masked(flag: &str) -> String {
    match flag.split_once('=') {
        Some((name, value)) if value.contains('/') || value.contains("127.0.0.1") => {
            format!("{name}=...")
        }
        Some((name, _)) if name == "port" || name.ends_with("-port") => format!("{name}=..."),
        None if flag.contains('/') => "...".to_owned(),
        _ => flag.to_owned(),
    }
}

/// Returns the binaries whose checksums differ.
fn binaries(a: &RunRecord, b: &RunRecord) -> Vec<DifferingCondition> {
    let pairs = a.conditions.assets.iter().filter_map(|asset| {
        let other = b.conditions.assets.iter().find(|other| other.name == asset.name)?;
        (asset.sha256 != other.sha256).then(|| DifferingCondition {
            what: format!("binary of {} (SHA-256)", asset.name),
            a: asset.sha256.clone(),
            b: other.sha256.clone(),
        })
    });
    pairs.collect()
}

/// Compares the defects and settings of two systems. Skips what an older record does not contain.
fn defects_and_settings(a: &CellRecord, b: &CellRecord) -> Vec<DifferingCondition> {
    let mut differences = Vec::new();
    let mut compare = |what: String, a: Option<&String>, b: Option<&String>| {
        if a != b {
            let [a, b] = [a, b].map(|value| value.cloned().unwrap_or_else(|| "none".to_owned()));
            differences.push(DifferingCondition { what, a, b });
        }
    };
    let [with_a, with_b] = [a, b].map(|cell| listed(&cell.defects));
    let records_defects =
        |cell: &CellRecord| !(cell.defects.is_empty() && cell.differences.is_empty());
    if records_defects(a) == records_defects(b) {
        compare(format!("defects of {}", a.id), Some(&with_a), Some(&with_b));
    }
    for step in a.steps.iter().filter(|step| b.steps.iter().any(|other| other.name == step.name)) {
        let [of_a, of_b] = [a, b].map(|cell| {
            let own = cell.steps.iter().find(|own| own.name == step.name);
            own.and_then(|own| own.results_of::<SubscribeResults>()?.relist)
        });
        // Earlier versions did not record it.
        let [of_a, of_b] =
            [of_a, of_b].map(|relist| relist.unwrap_or_else(|| "metadata".to_owned()));
        compare(
            format!("`relist` of the watchers `{}` of {}", step.name, a.id),
            Some(&of_a),
            Some(&of_b),
        );
    }
    let names = a.settings.keys().chain(b.settings.keys()).filter(|name| *name != FREE_DISK);
    let names = names.collect::<BTreeSet<_>>();
    for name in names.into_iter().filter(|_| !a.settings.is_empty() && !b.settings.is_empty()) {
        compare(format!("{name} of {}", a.id), a.settings.get(name), b.settings.get(name));
    }
    differences
}

/// Compares the background load of two cells. `during` is appended to the name of each condition.
pub(crate) fn machine(
    a: Option<&Pressure>,
    b: Option<&Pressure>,
    during: &str,
) -> Vec<DifferingCondition> {
    let mut differences = Vec::new();
    let (Some(of_a), Some(of_b)) = (a, b) else {
        if a.is_some() != b.is_some() {
            let known = |there: bool| if there { "known" } else { "no data" }.to_owned();
            differences.push(DifferingCondition {
                what: format!("load of the machine{during}"),
                a: known(a.is_some()),
                b: known(b.is_some()),
            });
        }
        return differences;
    };
    let cores = [of_a, of_b].map(Pressure::competing_cores);
    if (cores[0] - cores[1]).abs() >= NOISE_CORES {
        let [a_cores, b_cores] = [of_a, of_b].map(Pressure::background_cores).map(significant);
        let what = format!("{BUSY}{during}");
        differences.push(DifferingCondition { what, a: a_cores, b: b_cores });
    }
    if (of_a.steal - of_b.steal).abs() >= NOISE_STEAL {
        let what = format!("{STOLEN}{during}");
        differences.push(DifferingCondition {
            what,
            a: percent(of_a.steal),
            b: percent(of_b.steal),
        });
    }
    differences
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_and_ports_are_ignored() {
        for (a, b) in [
            ("--data-dir=/tmp/a", "--data-dir=/tmp/b"),
            ("--secure-port=1", "--secure-port=2"),
            ("port=26142", "port=28994"),
            ("/tmp/a/nats.conf", "/tmp/b/nats.conf"),
        ] {
            assert_eq!(masked(a), masked(b));
        }
        assert_ne!(masked("--watch-cache=true"), masked("--watch-cache=false"));
        assert_ne!(masked("fsync=on"), masked("fsync=off"));
    }
}
