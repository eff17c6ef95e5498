//! Kills, pauses and resumes processes in a container.
//!
//! Root signals them directly, which is immediate. Other users may not, so the engine does it.

use procfs::process::Process;
use rustix::process::{Signal, geteuid};

use super::identity::namespace_pids;
use super::{Container, ContainerError};
use crate::process::tree::{self, Table};
use crate::process::{KILL_TIMEOUT, ProcessId};

/// What to do with a process. All but `Terminate` and `PauseAlone` include its descendants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Waits until the process has exited.
    Kill,
    Terminate,
    Pause,
    PauseAlone,
    Resume,
}

impl Action {
    const fn signal_name(self) -> &'static str {
        match self {
            Self::Kill => "KILL",
            Self::Terminate => "TERM",
            Self::Pause | Self::PauseAlone => "STOP",
            Self::Resume => "CONT",
        }
    }
}

/// Sends the signal `$0` to each argument `PID:START_TIME`, and prints those that received it. The
/// start time protects a new process that has the same PID.
const SCRIPT: &str = r#"for target; do
    read -r stat < "/proc/${target%:*}/stat" || continue
    set -- ${stat##*) }
    if [ "${20}" = "${target#*:}" ] && kill -s "$0" "${target%:*}"; then echo "$target"; fi
done"#;

impl Container {
    /// Returns true if the process with this host PID descends from the container's first process.
    pub fn contains(&self, pid: u32) -> bool {
        let is_below = |pid| Table::read().root_of(pid, &[self.init.pid]).is_some();
        i32::try_from(pid).is_ok_and(is_below) && self.init.is_running()
    }

    /// Applies `action` to a process of this container, unless it has exited. Blocks the thread.
    pub fn signal(&self, process: ProcessId, action: Action) -> Result<(), ContainerError> {
        let sent = if !self.contains(process.pid) || !process.is_running() {
            Err(ContainerError::ForeignProcess(process.pid))
        } else if geteuid().is_root() {
            Ok(signal_directly(process, action))
        } else if process == self.init {
            self.signal_container(action).map(|()| true)
        } else {
            self.signal_inside(process, action)
        };
        match sent {
            Ok(true) if action != Action::Kill || process.exits_within(KILL_TIMEOUT) => Ok(()),
            _ if !process.is_running() => Ok(()),
            Ok(_) => Err(ContainerError::NoEffect { name: self.name.clone(), pid: process.pid }),
            Err(error) => Err(error),
        }
    }

    /// Kills a process of a pod so that the kubelet does not replace it yet: its containerd shim,
    /// which would report the exit, is paused first. Returns the shim, to be resumed later, or
    /// `None` if the process is in no pod.
    pub fn kill_and_hold(&self, process: ProcessId) -> Result<Option<ProcessId>, ContainerError> {
        let shim = shim_of(process);
        shim.map_or(Ok(()), |shim| self.signal(shim, Action::PauseAlone))?;
        self.signal(process, Action::Kill).map(|()| shim)
    }

    /// The first process ignores SIGKILL and SIGSTOP from inside, and its image may have no shell.
    fn signal_container(&self, action: Action) -> Result<(), ContainerError> {
        let Self { engine, name, .. } = self;
        let is_paused = engine.inspect(name, "{{.State.Paused}}")?.trim() == "true";
        // Engines reject a second pause, and a paused container may be unable to exit.
        if is_paused != (action == Action::Pause) {
            engine.run([if is_paused { "unpause" } else { "pause" }, name])?;
        }
        if matches!(action, Action::Kill | Action::Terminate) {
            engine.run(["kill", "--signal", action.signal_name(), name])?;
        }
        Ok(())
    }

    /// Runs [`SCRIPT`] in the container. Returns true if `process` received the signal.
    fn signal_inside(&self, process: ProcessId, action: Action) -> Result<bool, ContainerError> {
        let level = namespace_pids(self.init.pid).len().saturating_sub(1);
        let target = |process: ProcessId| {
            Some(format!("{}:{}", namespace_pids(process.pid).get(level)?, process.started))
        };
        let Some(first) = target(process) else { return Ok(false) };
        let mut targets = vec![first.clone()];
        if !matches!(action, Action::Terminate | Action::PauseAlone) {
            let all = tree::all(&process).into_iter().map(|(member, _)| member);
            targets.extend(all.filter(|member| *member != process).filter_map(target));
        }
        let command = ["exec", &self.name, "sh", "-c", SCRIPT, action.signal_name()];
        let output = self.engine.run(command.map(str::to_owned).into_iter().chain(targets))?;
        Ok(output.lines().any(|line| line == first))
    }
}

fn shim_of(process: ProcessId) -> Option<ProcessId> {
    let stat = |pid| Process::new(pid).and_then(|process| process.stat()).ok();
    let parent = stat(stat(i32::try_from(process.pid).ok()?)?.ppid)?;
    ProcessId::of(u32::try_from(parent.pid).ok().filter(|_| parent.comm == "containerd-shim")?)
}

fn signal_directly(process: ProcessId, action: Action) -> bool {
    match action {
        Action::Kill => process.kill_all(),
        Action::Terminate => process.signal(Signal::TERM),
        Action::Pause => process.pause_all(),
        Action::PauseAlone => process.signal(Signal::STOP),
        Action::Resume => process.resume_all(),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::{Child, Command, Stdio};

    use super::*;
    use crate::engine::{Engine, EngineKind};

    /// Starts a process that exits with 0 when `wait` closes its input.
    fn start() -> (Child, ProcessId) {
        let child = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
        let process = ProcessId::of(child.id()).unwrap();
        (child, process)
    }

    #[test]
    fn a_process_outside_the_container_gets_no_signal() {
        let ((mut inside, init), (mut outside, other)) = (start(), start());
        let (address, engine) = ([127, 0, 0, 1].into(), Engine::of(EngineKind::Nerdctl));
        let container = Container { name: "kab-test".to_owned(), address, init, engine };
        assert!(container.contains(init.pid));
        let result = container.signal(other, Action::Kill);
        assert!(matches!(result, Err(ContainerError::ForeignProcess(_))), "{result:?}");
        assert!(inside.wait().unwrap().success() && outside.wait().unwrap().success());
    }

    #[test]
    fn the_script_spares_a_process_with_another_start_time() {
        let ((mut spared, newer), (mut killed, same)) = (start(), start());
        let stale = format!("{}:{}", newer.pid, newer.started - 1);
        let current = format!("{}:{}", same.pid, same.started);
        let output = Command::new("sh").args(["-c", SCRIPT, "KILL", &stale, &current]).output();
        assert_eq!(String::from_utf8(output.unwrap().stdout).unwrap().trim(), current);
        assert!(spared.wait().unwrap().success());
        assert_eq!(killed.wait().unwrap().signal(), Some(9));
    }
}
