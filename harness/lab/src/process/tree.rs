//! Pauses, resumes and kills whole process trees.
//!
//! Signalling a process group is not enough: PostgreSQL serves each connection from a process in
//! its own session, which would keep responding.

use std::collections::{BTreeSet, HashMap};
use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use std::{io, thread};

use procfs::process::{Stat, all_processes};
use rustix::process::Signal;

use super::{ProcessId, start_new_session};

/// Waits about one second for all processes to pause.
const MAX_POLLS: u32 = 1_000;
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// A snapshot of the machine's process table.
pub(crate) struct Table(HashMap<i32, Stat>);

impl Table {
    pub(crate) fn read() -> Self {
        let all = all_processes().into_iter().flatten().flatten();
        Self(all.filter_map(|process| process.stat().ok()).map(|stat| (stat.pid, stat)).collect())
    }

    /// Returns `roots` and their descendants, each with the index of its root.
    pub(crate) fn below<'a>(&'a self, roots: &'a [u32]) -> impl Iterator<Item = (usize, &'a Stat)> {
        self.0.values().filter_map(move |stat| Some((self.root_of(stat.pid, roots)?, stat)))
    }

    /// Returns the index of the root that is `pid` or one of its ancestors.
    pub(crate) fn root_of(&self, pid: i32, roots: &[u32]) -> Option<usize> {
        let mut at = pid;
        // A missing parent exited while the table was read.
        while let Some(stat) = self.0.get(&at) {
            let index = roots.iter().position(|root| i32::try_from(*root) == Ok(at));
            if index.is_some() {
                return index;
            }
            at = stat.ppid;
        }
        None
    }
}

impl ProcessId {
    /// Pauses the process and its descendants. Returns true if the process received the signal.
    pub fn pause_all(&self) -> bool {
        pause(self, |_| {})
    }

    /// Resumes the process and its descendants. Returns true if it is still running.
    pub fn resume_all(&self) -> bool {
        for (process, _) in all(self) {
            let _ = process.signal(Signal::CONT);
        }
        self.is_running()
    }

    /// Kills the process and its descendants. Returns true if it was running and has exited.
    pub fn kill_all(&self) -> bool {
        kill_descendants(self);
        self.kill()
    }
}

/// Kills the descendants of `root`, and leaves `root` paused.
pub(super) fn kill_descendants(root: &ProcessId) {
    // Pause first, so that no process forks or loses its parent during the scan.
    pause(root, |_| {});
    for (process, _) in all(root).into_iter().filter(|(process, _)| process != root) {
        let _ = process.signal(Signal::KILL);
    }
}

/// Pauses `root` and its descendants. Calls `before` for each descendant before pausing it.
pub(super) fn pause(root: &ProcessId, mut before: impl FnMut(&ProcessId)) -> bool {
    let mut signalled = BTreeSet::new();
    let reached = root.signal(Signal::STOP);
    for _ in 0..MAX_POLLS {
        let mut all_paused = true;
        for (process, state) in all(root) {
            // A signalled process in uninterruptible sleep stops as soon as it wakes.
            let paused = match state {
                'T' | 't' | 'Z' | 'X' => true,
                'D' => process == *root || signalled.contains(&process.pid),
                _ => false,
            };
            if !paused {
                if process != *root && signalled.insert(process.pid) {
                    before(&process);
                }
                all_paused = false;
                let _ = process.signal(Signal::STOP);
            }
        }
        if all_paused {
            break;
        }
        thread::sleep(POLL_INTERVAL);
    }
    reached
}

/// Returns `root` and its descendants, each with its `/proc` state letter.
pub(crate) fn all(root: &ProcessId) -> Vec<(ProcessId, char)> {
    let table = Table::read();
    let id = |stat: &Stat| {
        let pid = u32::try_from(stat.pid).ok()?;
        Some((ProcessId { pid, started: stat.starttime, boot: root.boot }, stat.state))
    };
    table.below(&[root.pid]).filter_map(|(_, stat)| id(stat)).collect()
}

/// A helper shell that resumes paused processes on drop, or if kab is killed. Otherwise they would
/// stay paused forever.
#[derive(Debug)]
pub(super) struct ResumeGuard(Child);

/// Collects PIDs until the pipe closes, then sends SIGCONT to them.
const RESUME_SCRIPT: &str =
    "while read -r pid; do all=\"$all $pid\"; done; kill -CONT $all 2>/dev/null";

impl ResumeGuard {
    pub(super) fn start() -> io::Result<Self> {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", RESUME_SCRIPT]).current_dir("/");
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        // The helper must survive Ctrl+C.
        start_new_session(&mut command);
        command.spawn().map(Self)
    }

    /// Registers a process that the helper must resume.
    pub(super) fn add(&mut self, process: &ProcessId) -> io::Result<()> {
        self.0.stdin.as_mut().map_or(Ok(()), |stdin| writeln!(stdin, "{}", process.pid))
    }
}

impl Drop for ResumeGuard {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        let _ = self.0.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn closing_guard_pipe_resumes_processes() {
        let mut sleeper = Command::new("sleep").arg("1000").spawn().unwrap();
        let process = ProcessId::of(sleeper.id()).unwrap();
        let state = || all(&process)[0].1;
        let mut resume_guard = ResumeGuard::start().unwrap();
        resume_guard.add(&process).unwrap();
        assert!(process.pause_all());
        assert_eq!(state(), 'T');
        // Closes the pipe, as the kernel does when kab is killed.
        drop(resume_guard);
        assert_ne!(state(), 'T');
        assert!(process.kill_all());
        sleeper.wait().unwrap();
    }
}
