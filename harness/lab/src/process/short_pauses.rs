//! Briefly pauses single workers of a server in the middle of their work, as a busy machine does.
//!
//! Workers are idle most of the time, so a pause at a random moment would rarely matter. Servers
//! such as PostgreSQL show in the process title what a worker is doing.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::Duration;
use std::{io, thread};

use kab_evidence::clock::Mono;
use rustix::process::{Signal, pidfd_send_signal};

use super::ProcessId;
use super::tree::{ResumeGuard, all};

const POLL_INTERVAL: Duration = Duration::from_micros(500);

impl ProcessId {
    /// Blocks for `time`, and pauses one descendant at a time whose title ends with one of
    /// `activities`. Returns how many pauses hit a worker during such an activity.
    pub fn pause_busy_workers(
        &self,
        activities: &[&str],
        pause: Duration,
        time: Duration,
    ) -> io::Result<u32> {
        let mut resume_guard = ResumeGuard::start()?;
        // Opened in advance, because an activity lasts only microseconds.
        let mut workers = Vec::new();
        for (worker, _) in all(self) {
            if let (Some(pidfd), Ok(title)) =
                (worker.pidfd(), File::open(format!("/proc/{}/cmdline", worker.pid)))
            {
                resume_guard.add(&worker)?;
                workers.push((worker, pidfd, title));
            }
        }
        let (end, mut hits) = (Mono::now().plus(time), 0);
        while Mono::now() < end {
            thread::sleep(POLL_INTERVAL);
            let busy = workers.iter().find(|(_, _, title)| ends_with_any(title, activities));
            let Some((worker, pidfd, title)) = busy else { continue };
            // A signal fails only if the worker has exited.
            let _ = pidfd_send_signal(pidfd, Signal::STOP);
            thread::sleep(pause);
            hits += u32::from(worker.is_paused() && ends_with_any(title, activities));
            let _ = pidfd_send_signal(pidfd, Signal::CONT);
            // Lets this worker finish, so that the next pause hits another activity.
            thread::sleep(pause / 4);
        }
        Ok(hits)
    }
}

fn ends_with_any(title: &File, activities: &[&str]) -> bool {
    let mut buffer = [0; 256];
    let length = title.read_at(&mut buffer, 0).unwrap_or(0);
    let title = std::str::from_utf8(&buffer[..length]).unwrap_or_default();
    let title = title.split('\0').next().unwrap_or_default().trim_end();
    activities.iter().any(|activity| title.ends_with(activity))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_worker_with_the_activity_is_paused_and_it_is_resumed() {
        let mut sleeper = std::process::Command::new("sleep").arg("1000").spawn().unwrap();
        let process = ProcessId::of(sleeper.id()).unwrap();
        let time = Duration::from_millis(50);
        let hits = |activity| process.pause_busy_workers(&[activity], time, time).unwrap();
        let found = (hits("INSERT"), (0..1_000).any(|_| hits("sleep") > 0), process.is_paused());
        sleeper.kill().unwrap();
        sleeper.wait().unwrap();
        assert_eq!(found, (0, true, false));
    }
}
