//! Sends `NOTIFY` after writes, to wake the readers of the outbox.
//!
//! `NOTIFY` inside the writing transaction would take a server-wide lock, which serializes commits
//! including their disk flush. So a separate connection notifies afterwards, once for all writes
//! since the last time. Listeners also poll, to find writes without a notification.

use std::time::Duration;

use tokio_postgres::{Client, Config, NoTls};

use super::{AbortOnDrop, Signal};

/// The channel for `LISTEN` and `NOTIFY`.
pub(super) const CHANNEL: &str = "kab_todo";

/// Delay after a failed connection attempt. Listeners rely on polling until then.
const RECONNECT_DELAY: Duration = Duration::from_secs(1);

/// Handle of the background task that sends `NOTIFY`.
#[derive(Debug)]
pub(super) struct Notifier {
    signal: Signal,
    _task: AbortOnDrop,
}

impl Notifier {
    pub(super) fn new(config: Config) -> Self {
        let signal = Signal::default();
        let task = tokio::spawn(send_notifications(config, Signal::clone(&signal)));
        Self { signal, _task: AbortOnDrop(task) }
    }

    /// Schedules a notification without waiting for it.
    pub(super) fn notify(&self) {
        self.signal.notify_one();
    }
}

async fn send_notifications(config: Config, signal: Signal) {
    let statement = format!("NOTIFY {CHANNEL}");
    let mut connected: Option<(Client, AbortOnDrop)> = None;
    loop {
        signal.notified().await;
        if connected.as_ref().is_none_or(|(client, _)| client.is_closed()) {
            connected = match config.connect(NoTls).await {
                Ok((client, connection)) => {
                    let task = tokio::spawn(async move {
                        let _ = connection.await;
                    });
                    Some((client, AbortOnDrop(task)))
                }
                Err(error) => {
                    tracing::debug!(%error, "no connection for database notifications");
                    tokio::time::sleep(RECONNECT_DELAY).await;
                    continue;
                }
            };
        }
        if let Some((client, _)) = &connected
            && let Err(error) = client.batch_execute(&statement).await
        {
            tracing::debug!(%error, "cannot send a database notification");
            connected = None;
        }
    }
}
