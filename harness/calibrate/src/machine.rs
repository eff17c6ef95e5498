//! Measures CPU contention during a trial. If other processes kept kab from running, late requests
//! make the trial invalid instead of failed.

use std::collections::BTreeMap;
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::Duration;
use std::{fmt, io, thread};

use kab_evidence::clock::Mono;
use kab_verdict::value::{percent, significant};
use procfs::process::Process;
use procfs::{CurrentSI, KernelStats};

/// A thread that exits is only accounted for up to the last sample.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

/// Share of time that a thread must wait for a CPU to explain a bad p99: 1 % of operations can only
/// be late if the thread waited for 1 % of the time.
const WAITED_LIMIT: f64 = 0.01;

/// If other processes use fewer cores than this, any waiting is due to kab's own threads.
const BACKGROUND_LIMIT: f64 = 0.1;

/// Minimum CPU steal that can explain waiting.
const STEAL_LIMIT: f64 = 0.01;

/// CPU usage and contention during a trial.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct MachineLoad {
    /// CPU cores available to kab.
    pub cores: u32,
    /// Mean cores used by processes other than kab and the null server.
    pub background_cores: f64,
    /// Share of CPU time that the hypervisor took, from 0 to 1.
    pub steal: f64,
    /// Highest share of time that a thread of kab or the server was runnable but had no CPU.
    pub waited: f64,
    /// CPU time that kab used, without the server.
    pub own_cpu: Duration,
}

impl MachineLoad {
    /// Returns a description of the contention if it can explain delays.
    pub fn contention(&self) -> Option<String> {
        if self.cores < 2 {
            return Some("no free CPU core: kab and the server share the only one".to_owned());
        }
        let others = self.background_cores >= BACKGROUND_LIMIT || self.steal >= STEAL_LIMIT;
        (others && self.waited >= WAITED_LIMIT).then(|| format!("no free CPU core: {self}"))
    }

    /// An idle machine.
    #[cfg(test)]
    pub(crate) const fn quiet() -> Self {
        let own_cpu = Duration::from_millis(10);
        Self { cores: 2, background_cores: 0.0, steal: 0.0, waited: 0.0, own_cpu }
    }

    /// A machine without a free core.
    #[cfg(test)]
    pub(crate) const fn busy() -> Self {
        Self { background_cores: 1.8, waited: 0.2, ..Self::quiet() }
    }
}

impl fmt::Display for MachineLoad {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "kab or its server waited for a CPU core {} of the time; other processes used {} of {} \
             cores, and the hypervisor {}",
            percent(self.waited),
            significant(self.background_cores),
            self.cores,
            percent(self.steal),
        )
    }
}

/// A background thread that samples the CPU use of the machine, kab and the null server.
#[derive(Debug)]
pub struct MachineMonitor {
    stop: mpsc::Sender<()>,
    thread: JoinHandle<MachineLoad>,
}

impl MachineMonitor {
    /// Starts sampling. `server` is the pid of the null server.
    pub fn start(server: u32) -> io::Result<Self> {
        let (stop, stopped) = mpsc::channel();
        let pids = [std::process::id(), server].map(|pid| i32::try_from(pid).unwrap_or(-1));
        // Take the first sample here: the load can start before the new thread first runs.
        let first = CpuSample::take(&pids);
        let thread = thread::Builder::new()
            .name("machine".into())
            .spawn(move || watch(pids, &first, &stopped))?;
        Ok(Self { stop, thread })
    }

    /// Stops sampling, and returns the load since the start.
    pub fn stop(self) -> MachineLoad {
        drop(self.stop);
        self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

fn watch(pids: [i32; 2], first: &CpuSample, stopped: &mpsc::Receiver<()>) -> MachineLoad {
    let mut waited: BTreeMap<i32, (u64, u64)> = BTreeMap::new();
    loop {
        for (thread, total) in pids.iter().flat_map(|&pid| run_delays(pid)) {
            waited.entry(thread).or_insert((total, total)).1 = total;
        }
        match stopped.recv_timeout(SAMPLE_INTERVAL) {
            Err(mpsc::RecvTimeoutError::Timeout) => {}
            _ => break,
        }
    }
    let last = CpuSample::take(&pids);
    let longest = waited.values().map(|(before, after)| after - before).max().unwrap_or(0);
    last.since(first, longest)
}

/// Returns the run queue delay in nanoseconds of each thread of `pid`. Skips the log writer and
/// this sampler, which do not affect timing.
fn run_delays(pid: i32) -> Vec<(i32, u64)> {
    let Ok(tasks) = Process::new(pid).and_then(|process| process.tasks()) else {
        return Vec::new();
    };
    let wait = |task: procfs::process::Task| {
        let may_wait = matches!(task.stat().ok()?.comm.as_str(), "evidence" | "machine");
        (!may_wait).then_some((task.tid, task.schedstat().ok()?.run_delay))
    };
    tasks.flatten().filter_map(wait).collect()
}

/// Cumulative CPU counters, in clock ticks.
struct CpuSample {
    at: Mono,
    busy: u64,
    steal: u64,
    all: u64,
    kab: u64,
    server: u64,
}

impl CpuSample {
    fn take(pids: &[i32; 2]) -> Self {
        let total = KernelStats::current().map(|stats| stats.total).ok();
        let busy = total.as_ref().map_or(0, |t| {
            t.user + t.nice + t.system + t.irq.unwrap_or(0) + t.softirq.unwrap_or(0)
        });
        let steal = total.as_ref().and_then(|t| t.steal).unwrap_or(0);
        let idle = total.as_ref().map_or(0, |t| t.idle + t.iowait.unwrap_or(0));
        let [kab, server] = pids.map(used);
        Self { at: Mono::now(), busy, steal, all: busy + steal + idle, kab, server }
    }

    fn since(&self, first: &Self, longest_wait: u64) -> MachineLoad {
        let wall = self.at.since(first.at).as_secs_f64().max(f64::EPSILON);
        let used = |now: u64, then: u64| seconds(now.saturating_sub(then));
        let own = used(self.kab, first.kab);
        let busy = used(self.busy, first.busy);
        let background = (busy - own - used(self.server, first.server)).max(0.0) / wall;
        let cores = thread::available_parallelism().map_or(1, usize::from);
        MachineLoad {
            cores: u32::try_from(cores).unwrap_or(u32::MAX),
            background_cores: background,
            steal: used(self.steal, first.steal) / used(self.all, first.all).max(f64::MIN_POSITIVE),
            waited: Duration::from_nanos(longest_wait).as_secs_f64() / wall,
            own_cpu: Duration::from_secs_f64(own),
        }
    }
}

/// CPU time that the process has used, in clock ticks.
fn used(pid: i32) -> u64 {
    let stat = Process::new(pid).and_then(|process| process.stat());
    stat.map_or(0, |stat| stat.utime + stat.stime)
}

/// Converts clock ticks to seconds. Tick counts are far below 2^53, so the cast is exact.
#[allow(clippy::cast_precision_loss)]
fn seconds(ticks: u64) -> f64 {
    ticks as f64 / procfs::ticks_per_second() as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_other_processes_count_as_contention() {
        assert_eq!(MachineLoad::quiet().contention(), None);
        assert!(MachineLoad::busy().contention().is_some());
        let own = MachineLoad { waited: 0.2, ..MachineLoad::quiet() };
        assert_eq!(own.contention(), None, "kab's own threads are in each other's way");
        let unhindered = MachineLoad { background_cores: 0.9, ..MachineLoad::quiet() };
        assert_eq!(unhindered.contention(), None, "others were busy, but kab never waited");
        assert!(MachineLoad { cores: 1, ..MachineLoad::quiet() }.contention().is_some());
        let stolen = MachineLoad { steal: 0.3, waited: 0.2, ..MachineLoad::quiet() };
        assert!(stolen.contention().is_some());
    }

    #[test]
    fn own_work_is_counted_as_own() {
        let watch = MachineMonitor::start(0).unwrap();
        let (before, mut sum) = (used(i32::try_from(std::process::id()).unwrap()), 0_u64);
        while used(i32::try_from(std::process::id()).unwrap()) < before + 5 {
            sum = std::hint::black_box(sum + 1);
        }
        let load = watch.stop();
        assert!(load.own_cpu >= Duration::from_millis(50), "{load:?}");
        assert!(load.cores > 0 && load.steal <= 1.0, "{load:?}");
    }
}
