//! Detects whether the machine slowed one of two runs: background load, steal time, disk or CPU
//! speed. A change that this explains is not a regression of the software.

use std::collections::BTreeMap;

use kab_evidence::record::{Pressure, RunRecord};
use kab_scenario::model::Claim;

use super::Trend;
use crate::measure::measurements::CellMeasurements;
use crate::values::value::{Nanos, percent, significant};

/// This much more background CPU use, in cores, can slow a run. Latency claims allow the same
/// amount.
const MIN_EXTRA_CORES: f64 = 0.3;
/// This much more steal time, as a share, can slow a run.
const MIN_EXTRA_STEAL: f64 = 0.1;
/// A disk is slower if etcd's fsync takes this many times as long, and at least [`MIN_EXTRA_FSYNC_SECONDS`] longer.
const SLOW_DISK_FACTOR: f64 = 1.5;
const MIN_EXTRA_FSYNC_SECONDS: f64 = 0.001;
/// A search saturates the CPU, so a regression makes etcd's syncs look slower, too.
const MIN_EXTRA_FSYNC_OF_SEARCH: f64 = 0.005;

/// The CPU is slower if every process used this many times the CPU time per request. A software
/// change rarely affects all processes alike.
const SLOW_CPU_FACTOR: f64 = 1.2;
/// That test needs this many processes with [`MIN_CPU_SECONDS`] each, because the kernel counts in steps
/// of 10 ms.
const MIN_PROCESSES: usize = 3;
const MIN_CPU_SECONDS: f64 = 0.1;

/// Another CPU can make a time this many times longer, if requests then queue. A slower disk can also triple its own factor.
const MAX_FACTOR: f64 = 10.0;
const MAX_FACTOR_PER_DISK_FACTOR: f64 = 3.0;

/// A reason why one run was slower.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Slowdown {
    /// A quantity that is higher in the slower run, in A and B. `None` for different machines,
    /// where either may be slower.
    amounts: Option<[f64; 2]>,
    /// The explanation for the report.
    why: String,
    /// The factor by which everything takes longer in B, if known.
    times: Option<f64>,
    /// The largest change that this can explain, as a factor.
    pub max_factor: f64,
    /// Whether this can explain another result of a search.
    pub explains_limit: bool,
}

/// Returns true if a slower machine alone can change the verdict of `claim`.
pub(crate) fn depends_on_speed(claim: &Claim) -> bool {
    let reads = |part| claim.confirmed.contains(part) || claim.refuted.contains(part);
    claim.capacity
        || ["duration(", ".capacity.", ".cost.", ".lag.", ".response."].into_iter().any(reads)
}

/// Another kernel release is the same machine.
pub(crate) fn is_other_machine(a: &RunRecord, b: &RunRecord) -> bool {
    let [a, b] = [a, b].map(|record| {
        let host = &record.conditions.host;
        (host.cores, &host.cpu, host.memory_bytes >> 28, &host.file_system)
    });
    a != b
}

/// Returns true if other programs or the hypervisor took a part of the machine during any cell.
pub(crate) fn was_busy(record: &RunRecord) -> bool {
    record.cells.iter().any(|cell| was_busy_in(record, &cell.id))
}

pub(crate) fn was_busy_in(record: &RunRecord, cell: &str) -> bool {
    pressure_in(record, cell).is_some_and(|load| {
        load.competing_cores() >= MIN_EXTRA_CORES || load.steal >= MIN_EXTRA_STEAL
    })
}

impl Slowdown {
    pub(super) const fn is_other_machine(&self) -> bool {
        self.amounts.is_none()
    }

    /// Returns true if this makes requests wait. Unlike a slower CPU, that can delay one system far more than another.
    pub(super) const fn causes_waiting(&self) -> bool {
        self.amounts.is_some() && self.times.is_none()
    }

    /// Returns true if this can explain a change in the direction of `trend`.
    fn explains(&self, trend: Trend) -> bool {
        self.amounts.is_none_or(|[a, b]| match trend {
            Trend::Worse => b > a,
            Trend::Better => a > b,
            Trend::Changed => true,
        })
    }
}

/// Returns the factor by which everything takes longer in B because of CPU speed, if that differs.
pub(super) fn cpu_slowdown(slowdowns: &[Slowdown]) -> Option<f64> {
    slowdowns.iter().find_map(|slowdown| slowdown.times)
}

/// Lists the `slowdowns` that can explain a change in the direction of `trend`.
pub(super) fn explanation(slowdowns: &[Slowdown], trend: Trend) -> Option<String> {
    let found = slowdowns.iter().filter(|slowdown| slowdown.explains(trend));
    let found: Vec<&str> = found.map(|slowdown| slowdown.why.as_str()).collect();
    (!found.is_empty()).then(|| found.join("; "))
}

/// The measurements of a cell, with the record of its run.
pub(super) type RunCell<'a> = (&'a RunRecord, &'a CellMeasurements);

/// Finds the reasons why the same cell was slower in one of two runs.
pub(super) fn slowdowns(a: RunCell<'_>, b: RunCell<'_>) -> Vec<Slowdown> {
    let (record_a, record_b) = (a.0, b.0);
    let mut found = Vec::new();
    if is_other_machine(record_a, record_b) {
        found.push(Slowdown {
            amounts: None,
            why: "another machine".to_owned(),
            times: None,
            max_factor: MAX_FACTOR,
            explains_limit: true,
        });
    }
    if let Some((a, b)) = pressure_in(record_a, &a.1.cell).zip(pressure_in(record_b, &b.1.cell)) {
        let mut compare = |a: f64, b: f64, least: f64, why: String| {
            if (a - b).abs() >= least {
                found.push(Slowdown {
                    amounts: Some([a, b]),
                    why,
                    times: None,
                    max_factor: f64::INFINITY,
                    explains_limit: true,
                });
            }
        };
        let cores = [a, b].map(Pressure::competing_cores);
        let [of_a, of_b] = [a, b].map(Pressure::background_cores).map(significant);
        let why = format!("other programs used {of_a} CPU cores in A, {of_b} in B");
        compare(cores[0], cores[1], MIN_EXTRA_CORES, why);
        let [of_a, of_b] = [a, b].map(|of| percent(of.steal));
        let why = format!("the hypervisor took {of_a} of the CPU time in A, {of_b} in B");
        compare(a.steal, b.steal, MIN_EXTRA_STEAL, why);
    }
    // If only one run used fsync, the difference comes from that setting and not from the disk.
    if record_a.conditions.fsync == record_b.conditions.fsync {
        found.extend(mean_fsync(a.1).zip(mean_fsync(b.1)).and_then(|(a, b)| slower_disk([a, b])));
    }
    found.extend(slower_processors([a.1, b.1].map(cpu_time)));
    found
}

/// CPU time of each process during the loads, in seconds, and how many requests were acknowledged.
fn cpu_time(cell: &CellMeasurements) -> (BTreeMap<&str, f64>, f64) {
    let (mut times, mut requests) = (BTreeMap::new(), 0.0);
    for step in cell.steps.iter().filter(|step| step.verb == "load") {
        let Some((cost, ops)) = step.cost.as_ref().zip(step.ops.as_ref()) else { continue };
        requests += ops.ok as f64;
        for process in &cost.processes {
            *times.entry(process.name.as_str()).or_insert(0.0) += process.cpu.seconds();
        }
    }
    (times, requests)
}

fn slower_processors([a, b]: [(BTreeMap<&str, f64>, f64); 2]) -> Option<Slowdown> {
    let known = a.0.iter().filter_map(|(name, of_a)| Some((*of_a, *b.0.get(name)?)));
    let known = known.filter(|(of_a, of_b)| of_a.min(*of_b) >= MIN_CPU_SECONDS);
    let ratios: Vec<f64> = known.map(|(of_a, of_b)| (of_b / b.1) / (of_a / a.1)).collect();
    if ratios.len() < MIN_PROCESSES || a.1.min(b.1) < 1.0 {
        return None;
    }
    let least = |ratios: &mut dyn Iterator<Item = f64>| ratios.fold(f64::INFINITY, f64::min);
    let in_b = least(&mut ratios.iter().copied());
    let in_a = least(&mut ratios.iter().map(|ratio| 1.0 / ratio));
    let (times, amounts, [slow, fast]) = match in_b > in_a {
        true => (in_b, [1.0, in_b], ["B", "A"]),
        false => (in_a, [in_a, 1.0], ["A", "B"]),
    };
    let why = format!(
        "every process needed at least {} times the CPU time per request in {slow}, compared with {fast}",
        significant(times)
    );
    let in_b = Some(amounts[1] / amounts[0]);
    // With fewer requests, each has a larger share of the idle work. A slower CPU would not have used less time in all.
    let share_of_requests = if slow == "B" { b.1 / a.1 } else { a.1 / b.1 };
    let has_idled = times * share_of_requests < 1.0 / SLOW_CPU_FACTOR;
    (times > SLOW_CPU_FACTOR && !has_idled).then_some(Slowdown {
        amounts: Some(amounts),
        why,
        times: in_b,
        max_factor: MAX_FACTOR,
        explains_limit: true,
    })
}

fn pressure_in<'a>(record: &'a RunRecord, cell: &str) -> Option<&'a Pressure> {
    record.cells.iter().find(|known| known.id == cell)?.pressure.as_ref()
}

/// How long etcd waited for the disk, on average.
fn mean_fsync(cell: &CellMeasurements) -> Option<Nanos> {
    cell.servers.as_ref()?.wal_fsync.as_ref()?.mean
}

fn slower_disk(means: [Nanos; 2]) -> Option<Slowdown> {
    let [a, b] = means.map(Nanos::seconds);
    let (less, more) = (a.min(b), a.max(b));
    let is_slower = more > less * SLOW_DISK_FACTOR && more - less >= MIN_EXTRA_FSYNC_SECONDS;
    let why = format!("a sync to disk took {} in A, {} in B", means[0], means[1]);
    let max_factor = MAX_FACTOR.max(MAX_FACTOR_PER_DISK_FACTOR * more / less);
    let explains_limit = more - less >= MIN_EXTRA_FSYNC_OF_SEARCH;
    is_slower.then_some(Slowdown {
        amounts: Some([a, b]),
        why,
        times: None,
        max_factor,
        explains_limit,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_much_slower_disk_explains_a_lower_limit() {
        let explains = |nanos| slower_disk([Nanos(800_000), Nanos(nanos)]).unwrap().explains_limit;
        assert_eq!([explains(2_000_000), explains(9_000_000)], [false, true]);
    }

    #[test]
    fn a_slower_disk_accounts_for_slower_writes_and_not_for_faster_ones() {
        let means = |a: i64, b: i64| [Nanos(a * 1_000_000), Nanos(b * 1_000_000)];
        let found = slower_disk(means(2, 8)).unwrap();
        assert!(found.explains(Trend::Worse) && !found.explains(Trend::Better));
        assert_eq!(
            explanation(&[found], Trend::Worse).unwrap(),
            "a sync to disk took 2.00 ms in A, 8.00 ms in B"
        );
        assert_eq!(slower_disk(means(8, 9)), None);
        assert_eq!(explanation(&[], Trend::Worse), None);
    }

    #[test]
    fn processors_are_slower_if_all_processes_are_and_not_if_one_is() {
        let run = |times: [f64; 3], requests| {
            (
                BTreeMap::from_iter(["etcd", "gateway", "kube-apiserver"].into_iter().zip(times)),
                requests,
            )
        };
        let usual = || run([0.7, 0.2, 2.0], 300.0);
        let found = slower_processors([usual(), run([1.0, 0.3, 2.6], 300.0)]).unwrap();
        assert!(found.explains(Trend::Worse) && !found.explains(Trend::Better));
        assert!(found.why.contains("at least 1.30 times"), "{}", found.why);
        let longer = cpu_slowdown(std::slice::from_ref(&found)).unwrap();
        assert!((1.3 / longer - 1.0).abs() < 0.01 && 2.6 / longer > 1.9);
        // Twice as many requests take twice as long.
        assert_eq!(slower_processors([usual(), run([1.4, 0.4, 4.0], 600.0)]), None);
        // A tenth of the requests, and the same idle work.
        assert_eq!(slower_processors([usual(), run([0.2, 0.1, 0.5], 30.0)]), None);
        // If only the gateway is slower, the software is the cause.
        assert_eq!(slower_processors([usual(), run([0.7, 0.6, 2.0], 300.0)]), None);
        let faster = slower_processors([run([1.0, 0.3, 2.6], 300.0), usual()]).unwrap();
        assert!(faster.explains(Trend::Better) && !faster.explains(Trend::Worse));
    }
}
