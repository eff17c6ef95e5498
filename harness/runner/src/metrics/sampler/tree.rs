//! Measures the resource usage of a process and its descendants.
//!
//! etcd is one process with threads, while PostgreSQL forks for each connection, so only whole
//! trees are comparable. Exited descendants count too: the kernel adds their usage to the parent
//! that reaps them.

use std::collections::BTreeMap;

use procfs::process::Process;

/// Levels of descendants to visit. A server's helper processes rarely fork.
const DEPTH: u32 = 4;

/// The usage of a process tree.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Usage {
    /// CPU time, in clock ticks.
    pub(super) ticks: u64,
    /// An upper bound of the bytes written to files; `None` if the kernel does not report it.
    ///
    /// Both kernel counters overestimate, so each process contributes the smaller one.
    /// `write_bytes` counts whole dirty folios (Linux 6.18, ext4: 256 KiB for each 8 KiB that
    /// PostgreSQL logs), and `wchar` includes sockets.
    pub(super) written: Option<u64>,
    /// Resident bytes. Shared memory counts once.
    pub(super) resident: u64,
    /// Open files.
    pub(super) open: Option<u64>,
}

/// The last usage of each tree, by its root process.
#[derive(Debug, Default)]
pub(super) struct Trees(BTreeMap<u32, Usage>);

impl Trees {
    /// Reads the usage of the tree of `pid`, or of that process `alone`; `None` if it has exited.
    pub(super) fn used(&mut self, pid: u32, alone: bool) -> Option<Usage> {
        let (mut used, mut shared) = (Usage::default(), 0);
        let root = process(pid)?;
        // Read the root first, so that a child that exits now is missed rather than counted twice.
        add(&root, !alone, &mut used, &mut shared)?;
        if !alone {
            descend(&root, DEPTH, &mut used, &mut shared);
        }
        used.resident += shared;
        // Counters must not decrease.
        let before = self.0.entry(pid).or_default();
        used.ticks = used.ticks.max(before.ticks);
        used.written = used.written.max(before.written);
        *before = used;
        Some(used)
    }

    /// Returns each tree's root process id, and its CPU ticks at the last reading.
    pub(super) fn ticks(&self) -> impl Iterator<Item = (u32, u64)> {
        self.0.iter().map(|(pid, used)| (*pid, used.ticks))
    }
}

fn process(pid: u32) -> Option<Process> {
    Process::new(i32::try_from(pid).ok()?).ok()
}

/// Adds one process and, with `ended`, its exited descendants.
fn add(process: &Process, ended: bool, used: &mut Usage, shared: &mut u64) -> Option<()> {
    let stat = process.stat().ok()?;
    let children = u64::try_from(stat.cutime + stat.cstime).unwrap_or(0);
    used.ticks += stat.utime + stat.stime + if ended { children } else { 0 };
    let page = procfs::page_size();
    let memory = process.statm().ok();
    let common = memory.as_ref().map_or(0, |memory| memory.shared * page);
    used.resident += (stat.rss * page).saturating_sub(common);
    *shared = (*shared).max(common);
    if let Ok(io) = process.io() {
        *used.written.get_or_insert(0) += io.write_bytes.min(io.wchar);
    }
    if let Ok(open) = process.fd_count() {
        *used.open.get_or_insert(0) += open as u64;
    }
    Some(())
}

fn descend(process: &Process, depth: u32, used: &mut Usage, shared: &mut u64) {
    let children = process.task_main_thread().and_then(|main| main.children());
    for child in children.unwrap_or_default() {
        if let Some(child) = self::process(child) {
            let _ = add(&child, true, used, shared);
            if depth > 1 {
                descend(&child, depth - 1, used, shared);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::process::{Child, Command, Stdio};

    use super::*;

    /// A shell that runs commands from stdin, and prints `done` after each.
    struct Shell(Child, BufReader<std::process::ChildStdout>);

    impl Shell {
        fn new() -> Self {
            let mut child =
                Command::new("sh").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
            let out = BufReader::new(child.stdout.take().unwrap());
            Self(child, out)
        }

        fn run(&mut self, line: &str) {
            writeln!(self.0.stdin.as_mut().unwrap(), "{line}; echo done").unwrap();
            let mut message = String::new();
            self.1.read_line(&mut message).unwrap();
            assert_eq!(message, "done\n");
        }
    }

    impl Drop for Shell {
        fn drop(&mut self) {
            let _ = self.0.kill();
            let _ = self.0.wait();
        }
    }

    /// Uses CPU time and writes a file, in a child process.
    const WORK: &str = "sh -c 'i=0; while [ $i -lt 300000 ]; do i=$((i+1)); done; head -c 2000000 /dev/zero > $1' x";

    #[test]
    fn children_that_have_ended_count_in_the_tree_and_not_alone() {
        let file = tempfile::NamedTempFile::new_in(env!("CARGO_MANIFEST_DIR")).unwrap();
        let mut shell = Shell::new();
        let pid = shell.0.id();
        let mut trees = Trees::default();
        let (tree, alone) =
            (trees.used(pid, false).unwrap(), Trees::default().used(pid, true).unwrap());
        shell.run(&format!("{WORK} {}", file.path().display()));
        let after = trees.used(pid, false).unwrap();
        assert!(after.ticks > tree.ticks + 5, "{tree:?} {after:?}");
        assert!(after.written.unwrap() >= tree.written.unwrap() + 2_000_000, "{after:?}");
        let still = Trees::default().used(pid, true).unwrap();
        assert!(still.ticks <= alone.ticks + 5, "{alone:?} {still:?}");
    }

    #[test]
    fn children_that_live_count_and_a_counter_never_goes_back() {
        let mut shell = Shell::new();
        let pid = shell.0.id();
        let mut trees = Trees::default();
        let before = trees.used(pid, false).unwrap();
        shell.run("sleep 1000 & child=$!");
        let with = trees.used(pid, false).unwrap();
        assert!(with.open.unwrap() > before.open.unwrap(), "{before:?} {with:?}");
        trees.0.insert(pid, Usage { ticks: 1 << 40, written: Some(1 << 50), ..with });
        let kept = trees.used(pid, false).unwrap();
        assert_eq!((kept.ticks, kept.written), (1 << 40, Some(1 << 50)));
        shell.run("kill $child");
    }

    #[test]
    fn an_exited_process_has_no_usage() {
        assert_eq!(Trees::default().used(u32::MAX, false), None);
    }
}
