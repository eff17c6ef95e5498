//! Exit codes, and errors that carry one. Scripts rely on these codes, so they must not change.

use std::process::ExitCode;

/// The outcome of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// Every verdict was reached and is as expected.
    AsExpected,
    /// A verdict differs from what the scenario expects, or `--fail-on` has found something.
    Unexpected,
    /// Bad usage, or a bad scenario file.
    Usage,
    /// A claim is inconclusive, or the measurements are not reliable.
    Inconclusive,
    /// The cluster did not start, or the run failed.
    Environment,
    /// Stopped by a signal.
    Interrupted,
}

impl Exit {
    /// Combines the codes of several runs. If fewer have ended than were `planned`, the result is at best inconclusive.
    pub fn worst(exits: &[Self], planned: usize) -> Self {
        let order = [
            Self::Interrupted,
            Self::Environment,
            Self::Unexpected,
            Self::Usage,
            Self::Inconclusive,
        ];
        let rest = if exits.len() < planned { Self::Inconclusive } else { Self::AsExpected };
        order.into_iter().find(|exit| exits.contains(exit)).unwrap_or(rest)
    }

    const fn code(self) -> u8 {
        match self {
            Self::AsExpected => 0,
            Self::Unexpected => 1,
            Self::Usage => 2,
            Self::Inconclusive => 3,
            Self::Environment => 4,
            Self::Interrupted => 130,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}

/// An error and the exit code that goes with it.
#[derive(Debug)]
pub struct Failure {
    pub exit: Exit,
    pub error: anyhow::Error,
}

impl Failure {
    /// Creates a failure for wrong arguments.
    pub fn usage(message: impl ToString) -> Self {
        Self { exit: Exit::Usage, error: anyhow::Error::msg(message.to_string()) }
    }
}

/// Attaches exit codes to errors.
pub trait OrExit<T> {
    /// Turns an error into a [`Failure`] with the code `exit`.
    fn or_exit(self, exit: Exit) -> Result<T, Failure>;
}

impl<T, E: Into<anyhow::Error>> OrExit<T> for Result<T, E> {
    fn or_exit(self, exit: Exit) -> Result<T, Failure> {
        self.map_err(|error| Failure { exit, error: error.into() })
    }
}
