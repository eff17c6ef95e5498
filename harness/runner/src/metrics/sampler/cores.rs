//! Measures the load on the CPU cores that this run may use. CPU affinity and cgroup limits can
//! exclude some of the machine's cores.

use procfs::process::Process;
use procfs::{CpuTime, CurrentSI, KernelStats};

/// The total times of the allowed cores, in clock ticks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Cores {
    pub(super) busy: u64,
    /// Time that the hypervisor gave to other virtual machines.
    pub(super) steal: u64,
    pub(super) idle: u64,
    /// The number of allowed cores.
    count: u32,
}

impl Cores {
    pub(super) fn read() -> Self {
        let allowed = Process::myself().and_then(|process| process.status());
        let allowed = allowed.ok().and_then(|status| status.cpus_allowed_list);
        KernelStats::current()
            .map(|stats| Self::of(&stats.cpu_time, allowed.as_deref()))
            .unwrap_or_default()
    }

    /// Sums up the cores in the ranges `allowed`, which may include cores that do not exist.
    fn of(all: &[CpuTime], allowed: Option<&[(u32, u32)]>) -> Self {
        let mut sum = Self::default();
        for (number, one) in (0..).zip(all) {
            let may = |(from, to): &(u32, u32)| (*from..=*to).contains(&number);
            if allowed.is_none_or(|ranges| ranges.iter().any(may)) {
                let interrupts = one.irq.unwrap_or(0) + one.softirq.unwrap_or(0);
                sum.busy += one.user + one.nice + one.system + interrupts;
                sum.steal += one.steal.unwrap_or(0);
                sum.idle += one.idle + one.iowait.unwrap_or(0);
                sum.count += 1;
            }
        }
        sum
    }

    /// Returns the mean number of `busy` cores that matter to this run, which uses `own` of them.
    /// Other programs do not compete on cores beyond the run's quota (`cpu.max`).
    pub(super) fn contended(self, busy: f64, own: f64) -> f64 {
        let granted = std::thread::available_parallelism()
            .map_or(u32::MAX, |granted| u32::try_from(granted.get()).unwrap_or(u32::MAX));
        contended(busy, own, self.count.saturating_sub(granted))
    }
}

fn contended(busy: f64, own: f64, out_of_reach: u32) -> f64 {
    (busy - f64::from(out_of_reach)).max(own.min(busy))
}

#[cfg(test)]
mod tests {
    use procfs::FromBufReadSI;

    use super::*;

    #[test]
    fn only_processors_that_may_be_used_count() {
        let stat = "cpu 60 0 0 600 0 0 0 0 0 0\ncpu0 10 0 0 100 0 0 0 1 0 0\n\
                    cpu1 20 0 0 200 0 0 0 2 0 0\ncpu2 30 0 0 300 0 0 0 4 0 0\n\
                    ctxt 1\nbtime 1\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n";
        let stats = KernelStats::from_buf_read(stat.as_bytes(), procfs::current_system_info());
        let all = stats.unwrap().cpu_time;
        let of = |allowed: Option<&[(u32, u32)]>| {
            let Cores { busy, steal, idle, count } = Cores::of(&all, allowed);
            (busy, steal, idle, count)
        };
        assert_eq!(of(None), (60, 7, 600, 3));
        assert_eq!(of(Some(&[(0, 0), (2, 239)])), (40, 5, 400, 2));
    }

    #[test]
    fn cores_beyond_the_quota_are_not_contended() {
        // 64 processors, of which 4 are granted; others use 30.
        assert_eq!(contended(32.0, 2.0, 60), 2.0);
        // Others use 62, and so two of the four.
        assert_eq!(contended(63.0, 1.0, 60), 3.0);
        // Without a limit, all busy cores count.
        assert_eq!(contended(1.5, 1.0, 0), 1.5);
        assert_eq!(contended(0.9, 1.0, 0), 0.9);
    }
}
