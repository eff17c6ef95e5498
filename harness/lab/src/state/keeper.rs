//! Starts the keeper: the background process that owns a lab after `kab up` has returned.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use super::{StateError, failed};
use crate::process::{TAIL_LINES, log_tail, start_new_session};

/// A running keeper process.
#[derive(Debug)]
pub struct Keeper {
    pub pid: u32,
    /// Its first line of stdout, which it prints when the lab is ready.
    pub ready_line: String,
}

/// Starts `program` and blocks until it prints a line. Its stderr goes to `log`.
///
/// The process gets its own session, so it outlives both the caller and the terminal.
pub fn start_keeper<I>(program: &Path, args: I, log: &Path) -> Result<Keeper, StateError>
where
    I: IntoIterator<Item: AsRef<OsStr>>,
{
    if let Some(folder) = log.parent() {
        fs::create_dir_all(folder).map_err(failed("making", folder))?;
    }
    let stderr = File::create(log).map_err(failed("making", log))?;
    let mut command = Command::new(program);
    command.args(args).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(stderr);
    start_new_session(&mut command);
    let mut child = command.spawn().map_err(failed("starting", program))?;
    let ready_line = first_line(&mut child).map_err(failed("reading the output of", program))?;
    if let Some(ready_line) = ready_line {
        return Ok(Keeper { pid: child.id(), ready_line });
    }
    let exit = child.wait().map_err(failed("waiting for", program))?;
    Err(StateError::Keeper { exit: exit.to_string(), log_tail: log_tail(log, TAIL_LINES) })
}

/// Returns `None` if stdout closes without output.
fn first_line(child: &mut Child) -> io::Result<Option<String>> {
    let Some(stdout) = child.stdout.take() else { return Ok(None) };
    let mut line = String::new();
    BufReader::new(stdout).read_line(&mut line)?;
    Ok((!line.is_empty()).then(|| line.trim_end().to_owned()))
}
