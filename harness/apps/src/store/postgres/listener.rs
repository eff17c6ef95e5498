//! Waits for new rows in the outbox with `LISTEN`, for the relay and the stream of changes.

use std::future::poll_fn;
use std::time::Duration;

use tokio_postgres::{AsyncMessage, Client, Config, NoTls};

use super::notifier::CHANNEL;
use super::{AbortOnDrop, Signal};

/// Polling finds writes without a `NOTIFY`, such as from psql, and changes that a slower
/// transaction held back.
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// A database connection that listens on [`CHANNEL`], and can also run queries.
pub(crate) struct Listener {
    pub(crate) client: Client,
    signal: Signal,
    _task: AbortOnDrop,
}

impl Listener {
    /// Connects and executes `LISTEN`.
    pub(crate) async fn connect(config: &Config) -> Result<Self, tokio_postgres::Error> {
        let (client, mut connection) = config.connect(NoTls).await?;
        let signal = Signal::default();
        let waker = Signal::clone(&signal);
        let task = tokio::spawn(async move {
            while let Some(Ok(message)) = poll_fn(|cx| connection.poll_message(cx)).await {
                if matches!(message, AsyncMessage::Notification(_)) {
                    waker.notify_one();
                }
            }
            // Wake the caller, so that its next query reports the closed connection.
            waker.notify_one();
        });
        let listener = Self { client, signal, _task: AbortOnDrop(task) };
        listener.client.batch_execute(&format!("LISTEN {CHANNEL}")).await?;
        Ok(listener)
    }

    /// Waits for a notification, but at most [`POLL_INTERVAL`].
    pub(crate) async fn wait(&self) {
        let _ = tokio::time::timeout(POLL_INTERVAL, self.signal.notified()).await;
    }
}
