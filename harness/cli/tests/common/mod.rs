//! Test helpers that run the kab binary, and check which processes, ports and files it leaves behind.
#![allow(dead_code, clippy::unwrap_used, clippy::panic)]

pub mod kept_cluster;
pub mod kept_system;
pub mod shell;
pub mod undecided;

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};

use kab_evidence::event::{Event, EventKind};
use kab_evidence::folder::RunFolder;
use kab_evidence::record::{CellRecord, RunRecord, RunState};
use kab_lab::engine::Engine;
use rustix::process::{Pid, Signal, kill_process};

/// A temporary folder for the runs of one test. Its path is on the command line of every process that kab starts
/// there, which identifies leaked processes.
pub struct Sandbox(tempfile::TempDir, Option<MutexGuard<'static, ()>>);

static CONTAINERS: Mutex<()> = Mutex::new(());

pub const SHORT_QUICKSTART: [&str; 4] = [
    "steps.fill.seed.count=20",
    "steps.write.load.duration=2s",
    "steps.settle.wait.atMost=5s",
    "steps.linger.wait.atMost=100ms",
];

impl Sandbox {
    pub fn new() -> Self {
        Self(tempfile::tempdir().unwrap(), None)
    }

    /// For a test that compares the containers of the whole machine. Such tests run one at a time.
    pub fn with_containers() -> Self {
        let guard = CONTAINERS.lock().unwrap_or_else(PoisonError::into_inner);
        Self(tempfile::tempdir().unwrap(), Some(guard))
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Returns the path of the run folder.
    pub fn out(&self) -> PathBuf {
        self.0.path().join("run")
    }

    /// Returns a kab command with a private state folder and the shared cache.
    pub fn kab(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kab"));
        command.args(args).env("KAB_STATE", self.path().join("state")).env("NO_COLOR", "1");
        command.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
        // With less garbage collection, a control plane starts with less CPU time.
        command.stdin(Stdio::null()).env("GOGC", "400");
        command
    }

    /// Runs kab until it exits.
    pub fn output(&self, args: &[&str]) -> Output {
        self.kab(args).output().unwrap()
    }

    /// Starts `kab run` with `args`, the `--set` overrides `sets`, a fixed seed, and [`Self::out`] as its folder.
    pub fn run(&self, args: &[&str], sets: &[&str]) -> KabProcess {
        KabProcess::start(self.run_command(args, sets))
    }

    /// Like [`Self::run`], for a test in which the memory of the servers matters.
    pub fn run_with_default_gc(&self, args: &[&str], sets: &[&str]) -> KabProcess {
        let mut command = self.run_command(args, sets);
        command.env_remove("GOGC");
        KabProcess::start(command)
    }

    /// Returns the command that [`Self::run`] starts.
    pub fn run_command(&self, args: &[&str], sets: &[&str]) -> Command {
        let mut command = self.kab(&["run", "--seed", "1"]);
        command.args(args).arg("--out").arg(self.out());
        command.args(sets.iter().flat_map(|&set| ["--set", set]));
        command
    }

    /// Returns a shell for `script`, in which `kab` is the binary under test, with the variables of this sandbox.
    pub fn script(&self, script: &str) -> Command {
        let kab = self.kab(&[]);
        let binaries = Path::new(kab.get_program()).parent().unwrap();
        let mut shell = Command::new("bash");
        shell.args(["-euo", "pipefail", "-c", script]).current_dir(self.path());
        shell.envs(kab.get_envs().filter_map(|(name, value)| Some((name, value?))));
        shell.env("PATH", format!("{}:{}", binaries.display(), std::env::var("PATH").unwrap()));
        shell
    }

    pub fn quickstart(&self, sets: &[&str]) -> KabProcess {
        self.run(&["quickstart"], sets)
    }

    /// Starts the quickstart with a few seconds of load, which is too little for its claims.
    pub fn short_quickstart(&self, sets: &[&str]) -> KabProcess {
        self.quickstart(&[&SHORT_QUICKSTART, sets].concat())
    }

    /// Reads a file in the run folder.
    pub fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.out().join(file)).unwrap()
    }

    /// Returns the record, and asserts that the run completed. Shows kab's stderr otherwise.
    #[track_caller]
    pub fn completed_record(&self, output: &KabOutput) -> RunRecord {
        let record = self.record();
        assert_eq!(record.state, RunState::Complete, "{}", output.stderr);
        record
    }

    pub fn record(&self) -> RunRecord {
        RunFolder::open(&self.out()).unwrap().read_record().unwrap()
    }

    /// Calls `run`, and repeats it if its only problem is that the load generator fell behind its schedule. On a busy
    /// machine, a send delay of half a second makes every claim inconclusive.
    pub fn repeat_if_late(&self, run: impl Fn() -> KabOutput) -> KabOutput {
        self.repeat_if_undecided(run, |_| only_late(&self.record().cells))
    }

    /// Like [`undecided::repeat_if_undecided`], but each attempt starts without the folder of the one before.
    pub fn repeat_if_undecided(
        &self,
        run: impl Fn() -> KabOutput,
        why_undecided: impl Fn(&KabOutput) -> Option<String>,
    ) -> KabOutput {
        let attempt = || {
            // The folder exists only after an earlier attempt.
            let _ = std::fs::remove_dir_all(self.out());
            run()
        };
        undecided::repeat_if_undecided(attempt, why_undecided)
    }

    pub fn events(&self) -> Vec<Event> {
        let folder = RunFolder::open(&self.out()).unwrap();
        kab_evidence::jsonl::read(&folder.events_path()).unwrap().values
    }

    /// Looks up the process ID of a component in the run's events.
    pub fn pid_of(&self, name: &str) -> u32 {
        let started = self.events().into_iter().find_map(|event| match event.what {
            EventKind::ChildStarted { name: found, pid } if found.starts_with(name) => Some(pid),
            _ => None,
        });
        started.unwrap_or_else(|| panic!("no {name} was started"))
    }

    /// Returns the command lines of this test's live processes.
    pub fn processes(&self) -> Vec<String> {
        let mark = self.path().to_str().unwrap();
        let commands = procfs::process::all_processes().unwrap().filter_map(|p| {
            let process = p.ok()?;
            let alive = process.stat().ok().is_some_and(|s| s.state != 'Z');
            Some(process.cmdline().ok()?.join(" ")).filter(|line| alive && line.contains(mark))
        });
        commands.collect()
    }

    /// Returns the ports on which this test's processes listen.
    pub fn ports(&self) -> BTreeSet<u16> {
        let mark = self.path().to_str().unwrap();
        listening(|command| command.contains(mark))
    }

    /// Lists the state of test clusters on disk, except their shared lock file.
    pub fn lab_files(&self) -> Vec<PathBuf> {
        let files = std::fs::read_dir(self.path().join("state/labs")).unwrap();
        let files = files.map(|entry| entry.unwrap().path());
        files.filter(|path| path.file_name().unwrap() != ".lock").collect()
    }

    /// Asserts that all processes of this test have exited, and that `ports` are closed.
    pub fn assert_nothing_left(&self, ports: &BTreeSet<u16>) {
        let open = |port: &u16| TcpStream::connect(("127.0.0.1", *port)).is_ok();
        // Another test's cluster may have taken one of them since.
        let mark = self.path().to_str().unwrap();
        let temporary = std::env::temp_dir();
        let folders = [temporary.to_str().unwrap(), env!("CARGO_TARGET_TMPDIR")];
        let is_of_a_test = |command: &str| folders.iter().any(|folder| command.contains(folder));
        let others = || listening(|command| is_of_a_test(command) && !command.contains(mark));
        let left = || -> (Vec<String>, Vec<u16>) {
            let open: BTreeSet<u16> = ports.iter().copied().filter(open).collect();
            (self.processes(), open.difference(&others()).copied().collect())
        };
        // A killed process releases its memory before its sockets, which can take long on a busy machine.
        for _ in 0..1_200 {
            if left() == (Vec::new(), Vec::new()) {
                break;
            }
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
        assert_eq!(left(), (Vec::new(), Vec::new()));
    }
}

/// Returns the listening ports of all processes whose command line `matches`.
fn listening(matches: impl Fn(&str) -> bool) -> BTreeSet<u16> {
    let mut inodes = BTreeSet::new();
    for process in procfs::process::all_processes().unwrap().filter_map(Result::ok) {
        let ours = process.cmdline().is_ok_and(|command| matches(&command.join(" ")));
        if let (true, Ok(fds)) = (ours, process.fd()) {
            inodes.extend(fds.filter_map(Result::ok).filter_map(|fd| match fd.target {
                procfs::process::FDTarget::Socket(inode) => Some(inode),
                _ => None,
            }));
        }
    }
    let sockets = procfs::net::tcp().unwrap().into_iter();
    sockets
        .filter(|s| s.state == procfs::net::TcpState::Listen && inodes.contains(&s.inode))
        .map(|s| s.local_address.port())
        .collect()
}

/// Returns the reasons why the measurements of `cell` are invalid.
pub fn validity_problems(cell: &CellRecord) -> impl Iterator<Item = &str> {
    cell.validity.invalid_because.iter().map(String::as_str)
}

/// Returns true if `problem` only reports that the load generator sent late.
pub fn is_send_delay(problem: &str) -> bool {
    problem.ends_with(kab_verdict::validity::LATE_LOAD)
}

/// Returns the first validity problem of `cells` if all of them are send delays.
pub fn only_late(cells: &[CellRecord]) -> Option<String> {
    let problems = || cells.iter().flat_map(validity_problems);
    problems().next().filter(|_| problems().all(is_send_delay)).map(str::to_owned)
}

/// A running kab whose stderr can be awaited line by line.
pub struct KabProcess {
    pub child: Child,
    lines: mpsc::Receiver<String>,
    seen: Vec<String>,
}

/// Kills kab, because a paused process would otherwise outlive a failed test.
impl Drop for KabProcess {
    fn drop(&mut self) {
        // Harmless if it has already exited.
        let _ = (self.child.kill(), self.child.wait());
    }
}

/// The exit code and output of kab.
pub struct KabOutput {
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl KabProcess {
    pub fn start(mut command: Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let stderr = BufReader::new(child.stderr.take().unwrap());
        let (send, lines) = mpsc::channel();
        std::thread::spawn(move || {
            for line in stderr.lines().map_while(Result::ok) {
                let _ = send.send(line);
            }
        });
        Self { child, lines, seen: Vec::new() }
    }

    /// Waits for a line of stderr that contains `text`. Panics if kab exits first.
    pub fn await_line(&mut self, text: &str) {
        if !self.try_await_line(text) {
            // The end has the cause, and the summary of CI has only the first lines of a panic.
            let end = self.seen[self.seen.len().saturating_sub(10)..].join("\n");
            let all = self.seen.join("\n");
            panic!("kab ended without saying {text:?}:\n{end}\n\nIn full:\n{all}");
        }
    }

    /// Like [`Self::await_line`], but returns false if kab exits first.
    pub fn try_await_line(&mut self, text: &str) -> bool {
        while let Ok(line) = self.lines.recv() {
            let found = line.contains(text);
            self.seen.push(line);
            if found {
                return true;
            }
        }
        false
    }

    pub fn signal(&self, signal: Signal) {
        kill(self.child.id(), signal);
    }

    pub fn wait(mut self) -> KabOutput {
        let mut stdout = String::new();
        std::io::Read::read_to_string(&mut self.child.stdout.take().unwrap(), &mut stdout).unwrap();
        let code = self.child.wait().unwrap().code();
        self.seen.extend(self.lines.iter());
        KabOutput { code, stdout, stderr: self.seen.join("\n") }
    }
}

/// Asserts the exit code of a command, and returns its stderr.
#[track_caller]
pub fn assert_exit(output: &Output, code: i32) -> String {
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(code), "{stderr}");
    stderr
}

pub fn kill(pid: u32, signal: Signal) {
    kill_process(Pid::from_raw(pid.try_into().unwrap()).unwrap(), signal).unwrap();
}

/// Lists the engine's containers, volumes and networks, and the user's kubeconfig, to detect leaks.
pub fn engine_resources(engine: &Engine) -> BTreeSet<String> {
    let lists: [&[&str]; 3] = [
        &["ps", "--all", "--format", "container {{.Names}}"],
        &["volume", "ls", "--format", "volume {{.Name}}"],
        &["network", "ls", "--format", "network {{.Name}}"],
    ];
    let lines = lists.iter().map(|list| engine.run(*list).unwrap());
    let lines = lines.flat_map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>());
    let home = std::env::home_dir().unwrap();
    let own = std::fs::read_to_string(home.join(".kube/config"));
    lines.chain([format!("kubeconfig {}", own.unwrap_or_default())]).collect()
}

pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}
