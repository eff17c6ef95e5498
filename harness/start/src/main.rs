//! `cargo kab ARGS`: builds kab in release mode, and then replaces this process with it.
//!
//! The first build takes minutes, and cargo prints nothing while it compiles a large crate. This wrapper forwards
//! cargo's output and adds the elapsed time, so that the build does not look stuck.

#![allow(clippy::print_stderr, reason = "this is a program for people")]
// The clock of kab-evidence would have to be compiled first.
#![allow(clippy::disallowed_methods, reason = "no measurement is taken here")]

mod container;

use std::env;
use std::io::{self, IsTerminal, Read, Write};
use std::path::PathBuf;
use std::process::{Command, ExitCode, ExitStatus, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

const DURATION_HINT: &str = "the first time can take half an hour on two cores";

/// Lets rustc's allocator, jemalloc, use huge pages, which saves CPU time and does not change the compiled code.
const HUGE_PAGES: &str = "thp:always,metadata_thp:always";

// The elapsed time is printed after this much silence.
const TERMINAL_INTERVAL: Duration = Duration::from_secs(1);
const LOG_INTERVAL: Duration = Duration::from_secs(8);

/// Columns reserved for the elapsed time, after cargo's progress bar.
const TIME_WIDTH: usize = 8;

fn main() -> ExitCode {
    if let Some(advice) = container::advice(env::consts::OS, env::consts::ARCH, env::args().skip(1))
    {
        eprintln!("{advice}");
        return ExitCode::from(4);
    }
    match build() {
        Ok(status) if status.success() => {
            let error = exec(Command::new(kab_binary()).args(env::args_os().skip(1)));
            eprintln!("kab: cannot start {}: {error}", kab_binary().display());
            ExitCode::from(4)
        }
        // cargo has already printed the error.
        Ok(_) => ExitCode::from(4),
        Err(error) => {
            eprintln!("kab: cannot run cargo to build kab: {error}");
            ExitCode::from(4)
        }
    }
}

#[cfg(unix)]
fn exec(command: &mut Command) -> io::Error {
    std::os::unix::process::CommandExt::exec(command)
}

/// This program must compile on Windows, to print its advice there.
#[cfg(not(unix))]
fn exec(_: &mut Command) -> io::Error {
    io::ErrorKind::Unsupported.into()
}

/// Returns the path of the built kab. It shares the target folder with this binary, under another profile.
fn kab_binary() -> PathBuf {
    let here = env::current_exe().unwrap_or_default();
    here.ancestors().nth(2).unwrap_or(&here).join("release").join("kab")
}

/// Returns `cargo build` without the variables in which `cargo run` describes this wrapper. ring's build script depends
/// on them, so any other cargo command would compile ring again, and with it most of kab.
fn build_command() -> Command {
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--release", "--package", "kab"]);
    if env::var_os("MALLOC_CONF").is_none() {
        cargo.env("MALLOC_CONF", HUGE_PAGES);
    }
    for name in env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(name);
        }
    }
    cargo
}

/// Runs `cargo build`, forwards its output, and prints the elapsed time while it is silent.
fn build() -> io::Result<ExitStatus> {
    let terminal = io::stderr().is_terminal();
    let mut cargo = build_command();
    cargo.stderr(Stdio::piped());
    if terminal {
        // cargo writes to a pipe here, so its progress bar must be forced on.
        let width = columns().saturating_sub(TIME_WIDTH).to_string();
        cargo.env("CARGO_TERM_PROGRESS_WHEN", "always").env("CARGO_TERM_PROGRESS_WIDTH", width);
        cargo.env(
            "CARGO_TERM_COLOR",
            if env::var_os("NO_COLOR").is_some() { "never" } else { "always" },
        );
    }
    let mut cargo = cargo.spawn()?;
    let Some(mut output) = cargo.stderr.take() else { return cargo.wait() };
    let (send, printed) = mpsc::channel();
    let reader = std::thread::spawn(move || {
        let mut bytes = [0; 4096];
        while let Ok(count @ 1..) = output.read(&mut bytes) {
            if send.send(bytes[..count].to_vec()).is_err() {
                return;
            }
        }
    });
    let start = Instant::now();
    let silence = if terminal { TERMINAL_INTERVAL } else { LOG_INTERVAL };
    // The output since the last line break, which is cargo's progress bar.
    let mut bar = Vec::new();
    let mut stderr = io::stderr();
    loop {
        match printed.recv_timeout(silence) {
            Ok(bytes) => {
                stderr.write_all(&bytes)?;
                bar.extend_from_slice(&bytes);
                let is_line_break = |byte: &u8| *byte == b'\n' || *byte == b'\r';
                let complete = bar.strip_suffix(b"\r").unwrap_or(&bar);
                let begin = complete.iter().rposition(is_line_break).map_or(0, |at| at + 1);
                bar.drain(..begin);
            }
            Err(RecvTimeoutError::Timeout) => {
                let seconds = start.elapsed().as_secs();
                let time = format!("{}:{:02}", seconds / 60, seconds % 60);
                if terminal {
                    stderr.write_all(bar.strip_suffix(b"\r").unwrap_or(&bar))?;
                    write!(stderr, "  {time}\x1b[K\r")?;
                } else {
                    writeln!(stderr, "   Compiling for {time} so far; {DURATION_HINT}")?;
                }
                stderr.flush()?;
            }
            Err(RecvTimeoutError::Disconnected) => break,
        }
    }
    let _ = reader.join();
    if terminal {
        write!(stderr, "\x1b[K")?;
    }
    cargo.wait()
}

/// Returns the width of the terminal, or 80 if it is unknown.
fn columns() -> usize {
    let size = Command::new("stty").arg("size").stdin(Stdio::inherit()).output();
    let size = size.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    let columns = size.ok().and_then(|size| size.split_whitespace().nth(1)?.parse().ok());
    columns.filter(|columns| *columns > 0).unwrap_or(80)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `cargo test` sets the same variables as `cargo run`.
    #[test]
    fn the_build_inherits_cargos_settings_but_not_the_description_of_this_package() {
        let cargo = build_command();
        let is_removed = |name: &str| cargo.get_envs().any(|set| set == (name.as_ref(), None));
        let names = ["CARGO_PKG_NAME", "CARGO_MANIFEST_DIR", "CARGO_HOME"];
        assert_eq!(names.map(is_removed), [true, true, false]);
    }
}
