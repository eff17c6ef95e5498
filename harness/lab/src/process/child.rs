//! The handle of a supervised child process, and the threads that copy its output and wait for its
//! exit.

use std::fs::File;
use std::io::{BufRead, BufReader, PipeReader, Write};
use std::path::{Path, PathBuf};
use std::process::ChildStdin;
use std::sync::{Arc, Condvar, Mutex, PoisonError, mpsc as std_mpsc};
use std::time::Duration;
use std::{fmt, io, thread};

use async_recursion::async_recursion as boxed;
use kab_evidence::credentials::{LogFilter, registered};
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, WaitIdStatus, kill_process_group, waitid,
};
use tokio::sync::{mpsc, watch};

use super::tree::{self, ResumeGuard};
use super::{ChildSpec, Death, ProcessError, ProcessId, Shared, TAIL_LINES, locked, log_tail};

/// How long to wait for remaining output after an exit. It is only reached if another process keeps
/// the pipe open.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// A stream of a child's output lines.
pub type Lines = mpsc::UnboundedReceiver<String>;

/// How a child exited.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ended {
    /// Its exit status, unless a signal ended it.
    pub status: Option<i32>,
    /// The signal that ended it, if one did.
    pub signal: Option<i32>,
    /// True if the OOM killer probably sent the signal.
    pub out_of_memory: bool,
    /// User and system CPU time of all threads, with clock-tick resolution, if available.
    pub cpu: Option<Duration>,
    /// The last lines of its log.
    pub log_tail: Vec<String>,
}

impl Ended {
    /// Returns true for exit status 0.
    pub fn success(&self) -> bool {
        self.status == Some(0)
    }
}

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.status, self.signal) {
            (Some(status), _) => write!(f, "exit status {status}"),
            (None, Some(_)) if self.out_of_memory => f.write_str("probably out of memory"),
            (None, Some(signal)) => write!(f, "signal {signal}"),
            (None, None) => f.write_str("unknown status"),
        }
    }
}

/// A shared handle to a child process. Dropping it does not stop the process.
#[derive(Debug, Clone)]
pub struct Child(Arc<State>);

/// The state shared by all handles of a child and by its threads.
#[derive(Debug)]
pub(super) struct State {
    name: String,
    pid: Pid,
    log: PathBuf,
    /// The machine's OOM kill count when the child started.
    oom_kills: u64,
    lines: Mutex<Option<Lines>>,
    input: Mutex<Option<ChildStdin>>,
    phase: Mutex<Phase>,
    exited: Condvar,
    ended: watch::Sender<Option<Ended>>,
}

/// Signalling and reaping both happen under this lock, so a signal cannot reach a reused PID.
#[derive(Debug)]
struct Phase {
    ended: Option<Ended>,
    stop_requested: bool,
    /// Whether an unexpected exit is reported to the supervisor.
    announced: bool,
    paused: bool,
    resume_guard: Option<ResumeGuard>,
}

impl State {
    /// Registers a newly spawned process and starts its threads. `output` is its pipe and its log.
    pub(super) fn adopt(
        mut process: std::process::Child,
        spec: ChildSpec,
        output: Option<(PipeReader, File)>,
        shared: &Arc<Shared>,
    ) -> Result<Child, ProcessError> {
        let (sender, lines) = mpsc::unbounded_channel();
        let child = Child(Arc::new(Self {
            name: spec.name,
            pid: Pid::from_child(&process),
            log: spec.log,
            oom_kills: oom_kills(),
            lines: Mutex::new(spec.lines.map(|_| lines)),
            input: Mutex::new(process.stdin.take()),
            phase: Mutex::new(Phase {
                ended: None,
                stop_requested: false,
                announced: spec.announced,
                paused: false,
                resume_guard: None,
            }),
            exited: Condvar::new(),
            ended: watch::Sender::new(None),
        }));
        let (drained, draining) = std_mpsc::channel();
        let monitor = || {
            if let Some((pipe, log)) = output {
                let filter = spec.is_redacted.then(|| LogFilter::new(registered()));
                thread::Builder::new().name("kab-lines".into()).spawn(move || {
                    copy_lines(pipe, log, filter, &sender, drained);
                })?;
            }
            let (child, shared) = (child.clone(), Arc::clone(shared));
            thread::Builder::new()
                .name("kab-wait".into())
                .spawn(move || child.monitor(&shared, &draining))
        };
        shared.add(child.clone());
        if let Err(source) = monitor() {
            child.kill();
            let _ = process.wait();
            shared.remove(child.pid());
            return Err(ProcessError::Thread(source));
        }
        Ok(child)
    }
}

impl Child {
    pub fn name(&self) -> &str {
        &self.0.name
    }

    /// Returns the PID, which is also the process group ID.
    pub fn pid(&self) -> u32 {
        self.0.pid.as_raw_nonzero().get().unsigned_abs()
    }

    /// Returns the file that receives stdout and stderr.
    pub fn log(&self) -> &Path {
        &self.0.log
    }

    /// Takes the output stream enabled by [`ChildSpec::lines`] or [`ChildSpec::lines_of_stderr`].
    /// It starts at the first line.
    pub fn take_lines(&self) -> Option<Lines> {
        locked(&self.0.lines).take()
    }

    /// Takes the stdin pipe enabled by [`ChildSpec::input`]. Dropping it closes the pipe.
    pub fn take_input(&self) -> Option<ChildStdin> {
        locked(&self.0.input).take()
    }

    /// Returns how the child exited, or `None` while it runs.
    pub fn has_ended(&self) -> Option<Ended> {
        locked(&self.0.phase).ended.clone()
    }

    /// Returns true if kab has told the child to stop, so that its exit is expected.
    pub fn stop_requested(&self) -> bool {
        locked(&self.0.phase).stop_requested
    }

    /// Waits for the child to exit.
    pub async fn ended(&self) -> Ended {
        let mut ended = self.0.ended.subscribe();
        loop {
            if let Some(ended) = ended.borrow_and_update().clone() {
                return ended;
            }
            if ended.changed().await.is_err() {
                // Cannot happen: the sender is in `self`.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Blocks until the child exits. Returns `None` on timeout.
    pub fn wait_blocking(&self, timeout: Duration) -> Option<Ended> {
        let phase = locked(&self.0.phase);
        let (phase, _) = self
            .0
            .exited
            .wait_timeout_while(phase, timeout, |phase| phase.ended.is_none())
            .unwrap_or_else(PoisonError::into_inner);
        phase.ended.clone()
    }

    /// Blocks until the child exits, without a timeout.
    pub(crate) fn wait(&self) -> Ended {
        loop {
            if let Some(ended) = self.wait_blocking(Duration::MAX) {
                return ended;
            }
        }
    }

    /// Reverts [`ChildSpec::unannounced`]. An unexpected exit that already happened is reported
    /// now.
    pub fn announce(&self, supervisor: &super::Supervisor) {
        let mut phase = locked(&self.0.phase);
        let unreported = !phase.announced && !phase.stop_requested;
        phase.announced = true;
        if let (true, Some(ended)) = (unreported, &phase.ended) {
            supervisor.shared.announce(&self.death(ended));
        }
    }

    /// Signals the process group, if the child still runs. A resulting exit is reported as
    /// unexpected, as fault injection requires.
    pub fn signal(&self, signal: Signal) {
        self.send(&locked(&self.0.phase), signal);
    }

    /// Pauses the child and all its descendants with SIGSTOP.
    pub fn pause(&self) {
        let mut phase = locked(&self.0.phase);
        self.send(&phase, Signal::STOP);
        let Some(process) = self.process(&phase) else { return };
        phase.paused = true;
        tree::pause(&process, |other| {
            let resume_guard = match phase.resume_guard.take() {
                Some(resume_guard) => Ok(resume_guard),
                None => ResumeGuard::start(),
            };
            let resume_guard = resume_guard
                .and_then(|mut resume_guard| resume_guard.add(other).map(|()| resume_guard));
            match resume_guard {
                Ok(resume_guard) => phase.resume_guard = Some(resume_guard),
                Err(error) => {
                    tracing::warn!(%error, "if kab is killed now, processes of {} continue to run", self.0.name);
                }
            }
        });
    }

    /// Reverts [`Self::pause`].
    pub fn resume(&self) {
        self.resume_locked(&mut locked(&self.0.phase));
    }

    /// Kills the child and all its descendants, without waiting.
    pub fn kill(&self) {
        let mut phase = locked(&self.0.phase);
        phase.stop_requested = true;
        if let Some(process) = self.process(&phase) {
            tree::kill_descendants(&process);
        }
        self.send(&phase, Signal::KILL);
        phase.resume_guard = None;
    }

    /// Sends a shutdown signal without waiting, and marks the exit as expected.
    pub fn request_stop(&self, signal: Signal) {
        let mut phase = locked(&self.0.phase);
        phase.stop_requested = true;
        self.send(&phase, signal);
        // A paused child handles the signal only after it resumes.
        self.resume_locked(&mut phase);
    }

    /// Sends SIGTERM, then SIGKILL after `grace`, and waits for the exit. A zero `grace` skips
    /// SIGTERM.
    #[boxed]
    pub async fn stop(&self, grace: Duration) -> Ended {
        self.stop_with(Signal::TERM, grace).await
    }

    /// Like [`Self::stop`], but sends `signal` instead of SIGTERM.
    #[boxed]
    pub async fn stop_with(&self, signal: Signal, grace: Duration) -> Ended {
        if !grace.is_zero() {
            self.request_stop(signal);
            if let Ok(ended) = tokio::time::timeout(grace, self.ended()).await {
                return ended;
            }
        }
        self.kill();
        self.ended().await
    }

    fn send(&self, phase: &Phase, signal: Signal) {
        if phase.ended.is_none() {
            // Fails only if the whole group has already exited.
            let _ = kill_process_group(self.0.pid, signal);
        }
    }

    fn process(&self, phase: &Phase) -> Option<ProcessId> {
        phase.ended.is_none().then(|| ProcessId::of(self.pid())).flatten()
    }

    fn resume_locked(&self, phase: &mut Phase) {
        self.send(phase, Signal::CONT);
        if std::mem::take(&mut phase.paused)
            && let Some(process) = self.process(phase)
        {
            process.resume_all();
        }
        phase.resume_guard = None;
    }

    fn death(&self, ended: &Ended) -> Death {
        Death {
            name: self.0.name.clone(),
            pid: self.pid(),
            exit: ended.to_string(),
            log_tail: ended.log_tail.clone(),
        }
    }

    /// Blocks until the process exits, reaps it, and notifies all waiters.
    fn monitor(&self, shared: &Shared, draining: &std_mpsc::Receiver<()>) {
        // Leave it a zombie for now, so that its PID cannot be reused.
        let _ = wait_for(self.0.pid, WaitIdOptions::EXITED | WaitIdOptions::NOWAIT);
        // Kill the rest of its process group.
        let _ = kill_process_group(self.0.pid, Signal::KILL);
        let _ = draining.recv_timeout(DRAIN_TIMEOUT);
        let tail = log_tail(&self.0.log, TAIL_LINES);

        let cpu = cpu_of(self.0.pid);

        let mut phase = locked(&self.0.phase);
        let status = wait_for(self.0.pid, WaitIdOptions::EXITED).ok().flatten();
        let signal = status.as_ref().and_then(WaitIdStatus::terminating_signal);
        let was_killed = signal == Some(Signal::KILL.as_raw());
        let ended = Ended {
            status: status.as_ref().and_then(WaitIdStatus::exit_status),
            signal,
            out_of_memory: was_killed && !phase.stop_requested && oom_kills() > self.0.oom_kills,
            cpu,
            log_tail: tail,
        };
        tracing::debug!(name = self.0.name, pid = self.pid(), how = %ended, "child ended");
        phase.ended = Some(ended.clone());
        phase.resume_guard = None;
        shared.remove(self.pid());
        if phase.announced && !phase.stop_requested {
            shared.announce(&self.death(&ended));
        }
        drop(phase);
        self.0.exited.notify_all();
        self.0.ended.send_replace(Some(ended));
    }
}

fn wait_for(pid: Pid, options: WaitIdOptions) -> rustix::io::Result<Option<WaitIdStatus>> {
    rustix::io::retry_on_intr(|| waitid(WaitId::Pid(pid), options))
}

/// How many processes the kernel has killed because the machine or a container ran out of memory.
pub fn oom_kills() -> u64 {
    let counters = std::fs::read_to_string("/proc/vmstat").unwrap_or_default();
    let kills = counters.lines().find_map(|line| line.strip_prefix("oom_kill "));
    kills.and_then(|kills| kills.parse().ok()).unwrap_or_default()
}

/// CPU time of a process, which a zombie still has.
fn cpu_of(pid: Pid) -> Option<Duration> {
    let stat = procfs::process::Process::new(pid.as_raw_nonzero().get()).ok()?.stat().ok()?;
    let per_second = procfs::ticks_per_second();
    Some(Duration::from_nanos((stat.utime + stat.stime) * (1_000_000_000 / per_second.max(1))))
}

/// Copies each output line to the log and to `lines`. Drops `drained` at the end of the stream.
fn copy_lines(
    output: PipeReader,
    mut log: File,
    mut filter: Option<LogFilter>,
    lines: &mpsc::UnboundedSender<String>,
    drained: std_mpsc::Sender<()>,
) {
    let mut output = BufReader::new(output);
    let mut line = Vec::new();
    loop {
        line.clear();
        match output.read_until(b'\n', &mut line) {
            Ok(0) => break,
            Ok(_) => {}
            Err(e) if e.kind() == io::ErrorKind::Interrupted => continue,
            Err(_) => break,
        }
        if let Some(filter) = &mut filter {
            line = filter.line(&String::from_utf8_lossy(&line)).into_bytes();
        }
        // A full disk must not block the child or its readers.
        let _ = log.write_all(&line);
        let _ = lines.send(String::from_utf8_lossy(&line).trim_end().to_owned());
    }
    drop(drained);
}
