//! Forks all children from one long-lived thread.
//!
//! The parent-death signal fires when the forking thread exits, so a short-lived thread would take
//! its children with it.

use std::os::unix::process::CommandExt;
use std::process::{Child, Command};
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel, sync_channel};
use std::time::Duration;
use std::{io, thread};

use rustix::fs::{Mode, OFlags, open};
use rustix::process::{Pid, Signal, getpid, getppid, set_parent_process_death_signal};

/// Retries for one second in total.
const BUSY_ATTEMPTS: u32 = 100;

const BUSY_PAUSE: Duration = Duration::from_millis(10);

/// A handle to the forking thread.
#[derive(Debug)]
pub(super) struct Spawner(Sender<Request>);

struct Request {
    command: Command,
    response: SyncSender<io::Result<Child>>,
}

impl Spawner {
    /// Starts the thread. It ends when the spawner is dropped.
    pub(super) fn start() -> io::Result<Self> {
        let (sender, requests) = channel();
        thread::Builder::new().name("kab-spawn".into()).spawn(move || serve(&requests))?;
        Ok(Self(sender))
    }

    /// Spawns `command` in a new process group. The kernel kills it when kab exits.
    pub(super) fn spawn(&self, command: Command) -> io::Result<Child> {
        let exited = || io::Error::other("the thread that starts processes has exited");
        let (response, responses) = sync_channel(1);
        self.0.send(Request { command, response }).map_err(|_| exited())?;
        responses.recv().map_err(|_| exited())?
    }
}

fn serve(requests: &Receiver<Request>) {
    for Request { mut command, response } in requests {
        bind_to_parent(&mut command);
        command.process_group(0);
        // Cannot fail, because the caller is waiting.
        let _ = response.send(spawn_when_free(&mut command));
    }
}

/// Retries on ETXTBSY. A newly written binary is busy if another thread forked while it was open,
/// until that child calls exec.
fn spawn_when_free(command: &mut Command) -> io::Result<Child> {
    for _ in 0..BUSY_ATTEMPTS {
        match command.spawn() {
            Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => {
                thread::sleep(BUSY_PAUSE);
            }
            outcome => return outcome,
        }
    }
    command.spawn()
}

/// Makes the process die with the calling thread, and a preferred target of the OOM killer.
#[allow(unsafe_code, reason = "what runs between fork and exec cannot be set safely")]
fn bind_to_parent(command: &mut Command) {
    let parent = getpid();
    // SAFETY: between fork and exec only async-signal-safe calls are allowed.
    // Both make system calls only and allocate nothing.
    unsafe {
        command.pre_exec(move || {
            raise_oom_score();
            die_with(parent)
        });
    }
}

/// Out of 1000. The OOM killer should pick a lab's process before the user's editor.
const OOM_SCORE_ADJ: &[u8] = b"500";

/// Has no effect if `/proc` is not writable, such as after switching users for PostgreSQL.
fn raise_oom_score() {
    if let Ok(file) = open(c"/proc/self/oom_score_adj", OFlags::WRONLY, Mode::empty()) {
        let _ = rustix::io::write(&file, OOM_SCORE_ADJ);
    }
}

fn die_with(parent: Pid) -> io::Result<()> {
    set_parent_process_death_signal(Some(Signal::KILL))?;
    // If kab ended before the call above, nothing will send that signal.
    if getppid() == Some(parent) { Ok(()) } else { Err(rustix::io::Errno::SRCH.into()) }
}

/// Makes `command` start in a new session, where terminal signals do not reach it.
#[allow(unsafe_code, reason = "what runs between fork and exec cannot be set safely")]
pub(crate) fn start_new_session(command: &mut Command) {
    // SAFETY: between fork and exec only async-signal-safe calls are allowed;
    // this is a single system call, and allocates nothing.
    unsafe {
        command.pre_exec(|| Ok(rustix::process::setsid().map(drop)?));
    }
}
