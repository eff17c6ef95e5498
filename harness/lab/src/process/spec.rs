//! A builder that describes a child process. Unlike [`Command`], it can be cloned for restarts.

use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::{self, PipeReader};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use super::{Account, ProcessError};

/// The output stream that the caller reads line by line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stream {
    Stdout,
    Stderr,
}

/// The command, environment and output handling of a child process.
#[derive(Debug, Clone)]
pub struct ChildSpec {
    pub(super) name: String,
    pub(super) program: PathBuf,
    pub(super) log: PathBuf,
    args: Vec<OsString>,
    env: Vec<(OsString, Option<OsString>)>,
    dir: Option<PathBuf>,
    /// The stream that the caller also receives line by line, if any.
    pub(super) lines: Option<Stream>,
    account: Option<Account>,
    /// Whether an unexpected exit is reported to the supervisor.
    pub(super) announced: bool,
    /// Whether stdin is a pipe from kab.
    pub(super) input: bool,
    /// If set, both streams pass through kab, which removes credentials.
    pub(super) is_redacted: bool,
}

impl ChildSpec {
    /// Describes a child that runs `program` and appends its output to `log`. Messages call it
    /// `name`.
    pub fn new(
        name: impl Into<String>,
        program: impl Into<PathBuf>,
        log: impl Into<PathBuf>,
    ) -> Self {
        Self {
            name: name.into(),
            program: program.into(),
            log: log.into(),
            args: Vec::new(),
            env: Vec::new(),
            dir: None,
            lines: None,
            account: None,
            announced: true,
            input: false,
            is_redacted: false,
        }
    }

    /// Adds arguments.
    #[must_use]
    pub fn args<I: IntoIterator<Item: Into<OsString>>>(mut self, args: I) -> Self {
        self.args.extend(args.into_iter().map(Into::into));
        self
    }

    /// Sets an environment variable. All others are inherited.
    #[must_use]
    pub fn env(mut self, name: impl Into<OsString>, value: impl Into<OsString>) -> Self {
        self.env.push((name.into(), Some(value.into())));
        self
    }

    /// Removes an inherited environment variable.
    #[must_use]
    pub fn env_remove(mut self, name: impl Into<OsString>) -> Self {
        self.env.push((name.into(), None));
        self
    }

    /// Sets the working directory.
    #[must_use]
    pub fn dir(mut self, dir: impl Into<PathBuf>) -> Self {
        self.dir = Some(dir.into());
        self
    }

    /// Sends stdout to [`super::Child::take_lines`] in addition to the log.
    #[must_use]
    pub const fn lines(mut self) -> Self {
        self.lines = Some(Stream::Stdout);
        self
    }

    /// Like [`Self::lines`], but for stderr, where most servers log.
    #[must_use]
    pub const fn lines_of_stderr(mut self) -> Self {
        self.lines = Some(Stream::Stderr);
        self
    }

    /// Keeps the credentials of the run out of the log.
    #[must_use]
    pub const fn redacted(mut self) -> Self {
        self.is_redacted = true;
        self
    }

    /// Runs the child as another user. `None` keeps kab's user.
    #[must_use]
    pub const fn account(mut self, account: Option<Account>) -> Self {
        self.account = account;
        self
    }

    /// Pipes stdin from [`super::Child::take_input`] instead of `/dev/null`.
    #[must_use]
    pub const fn input(mut self) -> Self {
        self.input = true;
        self
    }

    /// Hides an exit from [`super::Supervisor::deaths`] until [`super::Child::announce`] is called.
    /// Use it when the caller handles failures, for example by retrying.
    #[must_use]
    pub const fn unannounced(mut self) -> Self {
        self.announced = false;
        self
    }

    /// Opens the log for appending, and creates its folder if necessary.
    pub(super) fn open_log(&self) -> Result<File, ProcessError> {
        let open = || {
            if let Some(parent) = self.log.parent() {
                std::fs::create_dir_all(parent)?;
            }
            OpenOptions::new().create(true).append(true).open(&self.log)
        };
        open().map_err(|source| self.log_error(source))
    }

    /// Builds the command. If output is piped, also returns the pipe for the copying thread.
    pub(super) fn command(
        &self,
        log: &File,
    ) -> Result<(Command, Option<PipeReader>), ProcessError> {
        let mut command = Command::new(&self.program);
        let stdin = if self.input { Stdio::piped() } else { Stdio::null() };
        command.args(&self.args).stdin(stdin);
        let pipe =
            self.connect_output(&mut command, log).map_err(|source| self.log_error(source))?;
        // This takes effect before the spawner's `pre_exec` hook. The order matters, because
        // changing the user clears the parent-death signal.
        if let Some(Account { uid, gid }) = self.account {
            command.uid(uid).gid(gid);
        }
        for (name, value) in &self.env {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        if let Some(dir) = &self.dir {
            command.current_dir(dir);
        }
        Ok((command, pipe))
    }

    fn connect_output(&self, command: &mut Command, log: &File) -> io::Result<Option<PipeReader>> {
        command.stdout(log.try_clone()?).stderr(log.try_clone()?);
        if self.lines.is_none() && !self.is_redacted {
            return Ok(None);
        }
        let (reader, writer) = io::pipe()?;
        match self.lines.filter(|_| !self.is_redacted) {
            Some(Stream::Stdout) => command.stdout(writer),
            Some(Stream::Stderr) => command.stderr(writer),
            None => command.stdout(writer.try_clone()?).stderr(writer),
        };
        Ok(Some(reader))
    }

    fn log_error(&self, source: io::Error) -> ProcessError {
        ProcessError::Log { name: self.name.clone(), log: self.log.clone(), source }
    }
}
