//! Lets the owner of a lab wait until it must shut down: on a signal, or when a child dies.

use std::io;

use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::process::{Death, Deaths};

/// Listens for SIGTERM, SIGINT and SIGHUP. Create it before reporting that the lab is ready, so
/// that no signal is lost.
#[derive(Debug)]
pub struct ShutdownListener {
    terminate: Signal,
    interrupt: Signal,
    hang_up: Signal,
}

/// Why a lab must shut down.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShutdownReason {
    /// The named signal arrived.
    Signal(&'static str),
    /// A child exited unexpectedly.
    Death(Death),
}

impl ShutdownListener {
    /// Installs the signal handlers.
    pub fn new() -> io::Result<Self> {
        Ok(Self {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
            hang_up: signal(SignalKind::hangup())?,
        })
    }

    /// Waits for a signal, or for the first of `deaths`.
    pub async fn wait(&mut self, deaths: &mut Deaths) -> ShutdownReason {
        let death = async {
            match deaths.recv().await {
                Some(death) => death,
                // The supervisor was dropped, so no children are left.
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            name = self.signal() => ShutdownReason::Signal(name),
            death = death => ShutdownReason::Death(death),
        }
    }

    /// Waits for a signal, and returns its name.
    pub async fn signal(&mut self) -> &'static str {
        tokio::select! {
            _ = self.terminate.recv() => "SIGTERM",
            _ = self.interrupt.recv() => "SIGINT",
            _ = self.hang_up.recv() => "SIGHUP",
        }
    }
}
