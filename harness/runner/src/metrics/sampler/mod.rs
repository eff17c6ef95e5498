//! Samples the resource usage of a cell's processes and of the machine, so that a report can tell a
//! slow system from a busy machine.
//!
//! The sources are `/proc/PID/{stat,statm,io}`, `/proc/stat` and the pressure files. Each process
//! includes its descendants, except for kab, which is the parent of them all.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::record::Pressure;
use kab_evidence::series::Sample;
use kab_lab::cgroup::throttled;
use kab_lab::kind::cpu_ticks;
use procfs::Current;

mod cores;
mod tree;

use cores::Cores;
use tree::Trees;

use crate::cluster::Pids;
use crate::sync::locked;

const PERIOD: Duration = Duration::from_millis(500);

/// The kernel rounds each process's CPU time down to 10 ms, and PostgreSQL alone has ten processes. So this much of
/// the machine's CPU time can be kab's own, although no process shows it.
const ROUNDING_SECONDS: f64 = 0.2;

/// A background task that writes a sample of every process twice a second.
#[derive(Debug)]
pub struct Sampler {
    task: tokio::task::JoinHandle<()>,
    pids: Pids,
    writer: Arc<JsonlWriter<Sample>>,
    trees: Arc<Mutex<Trees>>,
    throttled: Duration,
    first: Host,
    own_first: BTreeMap<u32, f64>,
    nodes_first: BTreeMap<u32, f64>,
}

impl Sampler {
    /// Starts sampling `pids`, those added later included, into `writer`.
    pub fn start(pids: Pids, writer: Arc<JsonlWriter<Sample>>) -> Self {
        let trees = Arc::<Mutex<Trees>>::default();
        sample(&pids, &writer, &trees);
        let own_first = cpu_by_pid(&trees);
        let nodes_first = cpu_by_node(&pids);
        let task = tokio::spawn({
            let (pids, writer, trees) = (pids.clone(), Arc::clone(&writer), Arc::clone(&trees));
            async move {
                loop {
                    tokio::time::sleep(PERIOD).await;
                    sample(&pids, &writer, &trees);
                }
            }
        });
        let (throttled, first) = (throttled(), Host::read());
        Self { task, pids, writer, trees, throttled, first, own_first, nodes_first }
    }

    /// Samples once more, now.
    pub fn read(&self) {
        sample(&self.pids, &self.writer, &self.trees);
    }

    /// Stops sampling. Returns the machine's load since the start, and how long the cgroup's CPU
    /// limit throttled kab.
    pub async fn stop(mut self) -> (Pressure, Duration) {
        self.task.abort();
        // Wait until the task has dropped its reference to the writer.
        let _ = (&mut self.task).await;
        sample(&self.pids, &self.writer, &self.trees);
        let own = self.own_seconds();
        let throttled = throttled().saturating_sub(self.throttled);
        (Host::read().since(&self.first, own), throttled)
    }

    /// Returns the CPU time that this run has used since the start. That includes all that runs on
    /// its nodes, such as the programs that start a pod.
    fn own_seconds(&self) -> f64 {
        let members = self.pids.nodes().members;
        let (on_nodes, elsewhere) =
            cpu_by_pid(&self.trees).into_iter().partition(|(pid, _)| members.contains(pid));
        let whole_nodes = increase(&self.nodes_first, &cpu_by_node(&self.pids));
        // Of a node that has exited, only the samples remain.
        increase(&self.own_first, &elsewhere)
            + increase(&self.own_first, &on_nodes).max(whole_nodes)
    }
}

/// Sums up how much each counter in `now` has risen since `first`.
fn increase(first: &BTreeMap<u32, f64>, now: &BTreeMap<u32, f64>) -> f64 {
    now.iter().map(|(pid, cpu)| (cpu - first.get(pid).unwrap_or(&0.0)).max(0.0)).sum()
}

/// kab itself is the parent of everything else that is sampled.
fn is_kab(pid: u32) -> bool {
    pid == std::process::id()
}

fn sample(pids: &Pids, writer: &JsonlWriter<Sample>, trees: &Mutex<Trees>) {
    let at = Mono::now();
    let put = |of: &str, metric: &str, value: f64| {
        writer.append(Sample::new(at, of, metric, value));
    };
    for (name, pid) in pids.snapshot() {
        let used = locked(trees).used(pid, is_kab(pid));
        let Some(used) = used else { continue };
        put(&name, "cpu_seconds_total", seconds(used.ticks));
        put(&name, "resident_bytes", used.resident as f64);
        if let Some(written) = used.written {
            put(&name, "written_bytes_total", written as f64);
        }
        if let Some(open) = used.open {
            put(&name, "open_files", open as f64);
        }
    }
    let host = Host::read();
    put("host", "busy_seconds_total", host.busy);
    put("host", "steal_seconds_total", host.steal);
    for (metric, waiting) in [
        ("cpu_pressure_some_seconds_total", host.cpu_waiting),
        ("io_pressure_some_seconds_total", host.io_waiting),
        ("io_pressure_full_seconds_total", host.io_stalled),
        ("memory_pressure_some_seconds_total", host.memory_waiting),
        ("memory_pressure_full_seconds_total", host.memory_stalled),
    ] {
        if let Some(waiting) = waiting {
            put("host", metric, waiting);
        }
    }
    if let Some(available) = host.available_bytes {
        put("host", "available_bytes", available as f64);
    }
}

/// Counters of the machine; times in seconds.
#[derive(Debug, Clone)]
struct Host {
    at: Mono,
    busy: f64,
    steal: f64,
    all: f64,
    cores: Cores,
    // Time in which some task waited, or all of them at once (stalled).
    cpu_waiting: Option<f64>,
    io_waiting: Option<f64>,
    io_stalled: Option<f64>,
    memory_waiting: Option<f64>,
    memory_stalled: Option<f64>,
    available_bytes: Option<u64>,
}

impl Host {
    fn read() -> Self {
        let at = Mono::now();
        let cores = Cores::read();
        let Cores { busy, steal, idle, .. } = cores;
        let micros = |total: u64| total as f64 / 1e6;
        let cpu_waiting = procfs::CpuPressure::current().ok().map(|p| micros(p.some.total));
        let io = procfs::IoPressure::current().ok();
        let memory = procfs::MemoryPressure::current().ok();
        Self {
            at,
            busy: seconds(busy),
            steal: seconds(steal),
            all: seconds(busy + steal + idle),
            cores,
            cpu_waiting,
            io_waiting: io.as_ref().map(|p| micros(p.some.total)),
            io_stalled: io.as_ref().map(|p| micros(p.full.total)),
            memory_waiting: memory.as_ref().map(|p| micros(p.some.total)),
            memory_stalled: memory.as_ref().map(|p| micros(p.full.total)),
            available_bytes: procfs::Meminfo::current().ok().and_then(|m| m.mem_available),
        }
    }

    fn since(&self, first: &Self, own_cpu_seconds: f64) -> Pressure {
        let wall = self.at.since(first.at).as_secs_f64().max(f64::EPSILON);
        let share = |now: Option<f64>, then: Option<f64>| Some((now? - then?) / wall);
        let busy = without_rounding(self.busy - first.busy, own_cpu_seconds) / wall;
        let own = own_cpu_seconds / wall;
        Pressure {
            cpu_some: share(self.cpu_waiting, first.cpu_waiting),
            io_some: share(self.io_waiting, first.io_waiting),
            memory_some: share(self.memory_waiting, first.memory_waiting),
            steal: (self.steal - first.steal) / (self.all - first.all).max(f64::EPSILON),
            busy_cores: self.cores.contended(busy, own),
            own_cores: own,
            cores: None,
        }
    }
}

/// Returns the machine's `busy` seconds, less the part beyond `own` that rounding can explain.
fn without_rounding(busy: f64, own: f64) -> f64 {
    busy - (busy - own).clamp(0.0, ROUNDING_SECONDS)
}

/// Returns the CPU seconds of each process. Those that have exited keep their last sample.
fn cpu_by_pid(trees: &Mutex<Trees>) -> BTreeMap<u32, f64> {
    let trees = locked(trees);
    trees.ticks().map(|(pid, ticks)| (pid, seconds(ticks))).collect()
}

/// Returns the CPU seconds of each node, by its first process.
fn cpu_by_node(pids: &Pids) -> BTreeMap<u32, f64> {
    pids.nodes().roots.into_iter().map(|root| (root, seconds(cpu_ticks(root)))).collect()
}

/// Clock ticks as seconds.
fn seconds(ticks: u64) -> f64 {
    ticks as f64 / procfs::ticks_per_second() as f64
}

/// Returns the CPU time and resident bytes of `pid` and its descendants; `None` if it has exited.
pub fn usage(pid: u32) -> Option<(Duration, u64)> {
    let used = tree::Trees::default().used(pid, false)?;
    let millis = used.ticks * 1000 / procfs::ticks_per_second();
    Some((Duration::from_millis(millis), used.resident))
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn rounding_is_no_other_program() {
        let others = |busy: f64, own: f64| ((without_rounding(busy, own) - own) * 100.0).round();
        // A cell of 85 ms on an idle machine, in which 0.07 s would be 0.8 cores.
        assert_eq!(others(0.13, 0.06), 0.0);
        // Another program used one core for 5 s.
        assert_eq!(others(6.0, 1.0), 480.0);
    }

    /// A server that crashes must not look like another program on the machine.
    #[tokio::test]
    async fn a_process_that_has_ended_counts_as_our_own() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let writer = Arc::new(JsonlWriter::append_to(file.path()).unwrap());
        let work =
            "read go; i=0; while [ $i -lt 300000 ]; do i=$((i+1)); done; echo done; read end";
        let mut server = Command::new("sh")
            .args(["-c", work])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let pids = Pids::default();
        pids.add("server", server.id());
        let sampler = Sampler::start(pids, writer);
        let mut input = server.stdin.take().unwrap();
        writeln!(input, "go").unwrap();
        let mut message = String::new();
        BufReader::new(server.stdout.take().unwrap()).read_line(&mut message).unwrap();
        sampler.read();
        drop(input);
        server.wait().unwrap();
        let (pressure, _) = sampler.stop().await;
        assert!(pressure.own_cores > 0.0, "{pressure:?}");
    }

    #[tokio::test]
    async fn all_work_on_a_node_counts_as_our_own_and_only_once() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let writer = Arc::new(JsonlWriter::append_to(file.path()).unwrap());
        // The second line of `times` has the CPU time of the children, such as `0m0.41s 0m0.00s`.
        let work = "read go; (i=0; while [ $i -lt 300000 ]; do i=$((i+1)); done); times; read end";
        let mut node = Command::new("sh")
            .args(["-c", work])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let [foreign, not_sampled, sampled] = std::array::from_fn(|_| Pids::default());
        not_sampled.add_nodes([node.id()], []);
        sampled.add_nodes([node.id()], [node.id()]);
        sampled.add("server", node.id());
        let samplers =
            [foreign, not_sampled, sampled].map(|pids| Sampler::start(pids, Arc::clone(&writer)));
        let mut input = node.stdin.take().unwrap();
        writeln!(input, "go").unwrap();
        let times = BufReader::new(node.stdout.take().unwrap()).lines().nth(1).unwrap().unwrap();
        let parse = |time: &str| time.trim_start_matches("0m").trim_end_matches('s').parse::<f64>();
        let used: f64 = times.split(' ').map(|time| parse(time).unwrap()).sum();
        let shares = || {
            samplers.each_ref().map(|sampler| {
                sampler.read();
                (sampler.own_seconds() / used).round()
            })
        };
        assert_eq!(shares(), [0.0, 1.0, 1.0]);
        drop(input);
        node.wait().unwrap();
        assert_eq!(shares(), [0.0, 0.0, 1.0]);
    }
}
