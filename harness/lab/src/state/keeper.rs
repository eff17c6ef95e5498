//! Starts the keeper: the background process that owns a lab after `kab up` has returned.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use serde::{Deserialize, Serialize};

use super::{StateError, failed};
use crate::process::{TAIL_LINES, log_tail, start_new_session};
use crate::progress::{Progress, ProgressMessage, Silent};

/// A running keeper process.
#[derive(Debug)]
pub struct Keeper {
    pub pid: u32,
    /// Its first line of stdout that is no [`KeeperMessage`], which it prints when the lab is ready.
    pub ready_line: String,
}

/// What a keeper can report before it is ready.
#[derive(Debug, Serialize, Deserialize)]
pub enum KeeperMessage {
    Progress(ProgressMessage),
    Failed(String),
}

impl KeeperMessage {
    /// Prints the message for the process that waits in [`StartingKeeper::await_ready`], if that still runs.
    pub fn send(&self) {
        let _ = writeln!(io::stdout(), "{}", serde_json::to_string(self).unwrap_or_default());
    }
}

/// Starts `program` and blocks until it prints a line. Its stderr goes to `log`.
pub fn start_keeper<I>(program: &Path, args: I, log: &Path) -> Result<Keeper, StateError>
where
    I: IntoIterator<Item: AsRef<OsStr>>,
{
    StartingKeeper::spawn(program, args, log)?.await_ready(&Silent)
}

#[derive(Debug)]
pub struct StartingKeeper {
    child: Child,
    log: PathBuf,
}

impl StartingKeeper {
    /// The process gets its own session, so it outlives both the caller and the terminal.
    pub fn spawn<I>(program: &Path, args: I, log: &Path) -> Result<Self, StateError>
    where
        I: IntoIterator<Item: AsRef<OsStr>>,
    {
        if let Some(folder) = log.parent() {
            fs::create_dir_all(folder).map_err(failed("making", folder))?;
        }
        File::create(log).map_err(failed("making", log))?;
        // In append mode, the log can be emptied while the keeper runs.
        let stderr = File::options().append(true).open(log).map_err(failed("opening", log))?;
        let mut command = Command::new(program);
        command.args(args).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(stderr);
        start_new_session(&mut command);
        let child = command.spawn().map_err(failed("starting", program))?;
        Ok(Self { child, log: log.to_owned() })
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Blocks until the keeper is ready or has exited.
    pub fn await_ready(mut self, progress: &dyn Progress) -> Result<Keeper, StateError> {
        let mut reason = None;
        let stdout = self.child.stdout.take().map(BufReader::new);
        for line in stdout.into_iter().flat_map(BufRead::lines) {
            let line = line.map_err(failed("reading from the process with the log", &self.log))?;
            match serde_json::from_str(&line) {
                Ok(KeeperMessage::Progress(message)) => message.print(progress),
                Ok(KeeperMessage::Failed(text)) => reason = Some(vec![text]),
                Err(_) => return Ok(Keeper { pid: self.pid(), ready_line: line }),
            }
        }
        let exit =
            self.child.wait().map_err(failed("waiting for the process with the log", &self.log))?;
        let log_tail = reason.unwrap_or_else(|| log_tail(&self.log, TAIL_LINES));
        Err(StateError::Keeper { exit: exit.to_string(), log_tail })
    }
}
