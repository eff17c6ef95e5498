//! Identifies and signals arbitrary processes without the risk of PID reuse, through pidfds.

use std::os::fd::OwnedFd;
use std::time::Duration;

use procfs::process::Process;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use serde::{Deserialize, Serialize};

/// A PID with a start time, which together identify a process even across reboots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ProcessId {
    pub pid: u32,
    /// In clock ticks since boot.
    pub started: u64,
    /// The first half of the kernel's boot ID.
    pub boot: u64,
}

impl ProcessId {
    /// Returns the current process.
    pub fn own() -> Self {
        let pid = std::process::id();
        Self::of(pid).unwrap_or(Self { pid, started: 0, boot: 0 })
    }

    /// Returns the running process with this PID, if any.
    pub fn of(pid: u32) -> Option<Self> {
        Self::read(pid).filter(Self::is_running)
    }

    /// Returns true if at least one of its threads is running.
    pub fn is_running(&self) -> bool {
        self.pidfd().is_some_and(|pidfd| !exits_within(&pidfd, Duration::ZERO))
    }

    /// Returns true if a signal has stopped its main thread.
    pub fn is_paused(&self) -> bool {
        let stat = i32::try_from(self.pid).ok().and_then(|pid| Process::new(pid).ok()?.stat().ok());
        stat.is_some_and(|stat| stat.starttime == self.started && stat.state == 'T')
    }

    /// Like [`Self::of`], but includes zombies.
    fn read(pid: u32) -> Option<Self> {
        let stat = Process::new(i32::try_from(pid).ok()?).ok()?.stat().ok()?;
        Some(Self { pid, started: stat.starttime, boot: boot() })
    }

    /// Opens a pidfd if the process still exists.
    pub(super) fn pidfd(&self) -> Option<OwnedFd> {
        let pidfd = pidfd_open(Pid::from_raw(i32::try_from(self.pid).ok()?)?, PidfdFlags::empty());
        // Check after opening, so that the pidfd cannot refer to a reused PID.
        pidfd.ok().filter(|_| Self::read(self.pid) == Some(*self))
    }

    /// Blocks until the process exits, and returns false on timeout. It need not be a child.
    pub fn exits_within(&self, timeout: Duration) -> bool {
        self.pidfd().is_none_or(|pidfd| exits_within(&pidfd, timeout))
    }

    /// Sends `signal` and blocks until the process exits. Returns false on timeout.
    pub fn end(&self, signal: Signal, timeout: Duration) -> bool {
        let Some(pidfd) = self.pidfd() else { return true };
        let _ = pidfd_send_signal(&pidfd, signal);
        exits_within(&pidfd, timeout)
    }

    /// Sends `signal`, and returns true on success.
    pub fn signal(&self, signal: Signal) -> bool {
        self.pidfd().is_some_and(|pidfd| pidfd_send_signal(&pidfd, signal).is_ok())
    }

    /// Kills the process and waits. Returns true if it was running and has exited.
    pub fn kill(&self) -> bool {
        self.is_running() && self.end(Signal::KILL, super::KILL_TIMEOUT)
    }
}

/// Polls a pidfd, which becomes readable when the last thread exits. `/proc/PID/stat` is not
/// enough: it shows only the main thread, while others may still hold sockets.
fn exits_within(pidfd: &OwnedFd, timeout: Duration) -> bool {
    let timeout = Timespec::try_from(timeout).ok();
    let mut ends = [PollFd::new(pidfd, PollFlags::IN)];
    rustix::io::retry_on_intr(|| poll(&mut ends, timeout.as_ref())).is_ok_and(|ended| ended > 0)
}

fn boot() -> u64 {
    let id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let digits: String = id.chars().filter(char::is_ascii_hexdigit).take(16).collect();
    u64::from_str_radix(&digits, 16).unwrap_or(0)
}
