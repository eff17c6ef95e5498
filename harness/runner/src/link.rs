//! Exchanges lines of JSON with another kab process.

use std::time::Duration;

use futures::stream::{self, Stream, StreamExt};
use kab_load::workers::write;
use serde::Serialize;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// A link that is kept alive ends if nothing arrives for this time.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(60);

const HEARTBEATS_PER_TIMEOUT: u32 = 12;

/// One end of a connection. Dropping it closes the connection, after the pending messages.
pub struct Link {
    incoming: UnboundedReceiver<String>,
    outgoing: UnboundedSender<String>,
    writer: JoinHandle<()>,
}

impl Link {
    pub fn new(
        lines: impl Stream<Item = String> + Send + 'static,
        output: impl AsyncWrite + Send + Unpin + 'static,
    ) -> Self {
        Self::with_timeout(lines, output, Duration::MAX)
    }

    /// Uses both directions of `stream`.
    pub fn over(stream: impl AsyncRead + AsyncWrite + Send + 'static) -> Self {
        let (input, output) = tokio::io::split(stream);
        Self::new(lines_of(input), output)
    }

    /// Like [`Self::over`], for a connection to another machine. Both ends send an empty line when they are
    /// idle. That keeps load balancers from closing the connection, and reveals a peer that vanished.
    pub fn kept_alive(stream: impl AsyncRead + AsyncWrite + Send + 'static) -> Self {
        let (input, output) = tokio::io::split(stream);
        Self::with_timeout(lines_of(input), output, SILENCE_TIMEOUT)
    }

    fn with_timeout(
        lines: impl Stream<Item = String> + Send + 'static,
        mut output: impl AsyncWrite + Send + Unpin + 'static,
        silence: Duration,
    ) -> Self {
        let (received, incoming) = unbounded_channel();
        tokio::spawn(async move {
            let mut lines = std::pin::pin!(lines.take_until(received.closed()));
            while let Ok(Some(line)) = timeout(silence, lines.next()).await {
                if !line.is_empty() {
                    let _ = received.send(line);
                }
            }
        });
        let (outgoing, mut pending) = unbounded_channel::<String>();
        let writer = tokio::spawn(async move {
            let interval = silence / HEARTBEATS_PER_TIMEOUT;
            let heartbeat = |_| Some("\n".to_owned());
            while let Some(line) = timeout(interval, pending.recv()).await.unwrap_or_else(heartbeat)
                && output.write_all(line.as_bytes()).await.is_ok()
                && output.flush().await.is_ok()
            {}
            let _ = output.shutdown().await;
        });
        Self { incoming, outgoing, writer }
    }

    /// Queues `message`. If it cannot be written, [`Self::next`] reveals that the peer is gone.
    pub fn send(&self, message: &impl Serialize) {
        self.sender()(message);
    }

    /// Returns a function that sends like [`Self::send`], also while [`Self::next`] waits.
    pub fn sender<M: Serialize>(&self) -> impl Fn(&M) + use<M> {
        let outgoing = self.outgoing.clone();
        move |message| {
            if let Ok(line) = write(message) {
                let _ = outgoing.send(line);
            }
        }
    }

    /// Returns the next line, or `None` if the peer is gone. Cancelling it loses no line.
    pub async fn next(&mut self) -> Option<String> {
        self.incoming.recv().await
    }

    /// Waits until the pending messages are written, so that the process can exit.
    pub async fn close(self) {
        drop(self.outgoing);
        let _ = self.writer.await;
    }
}

/// Ends at the end of `input`, or at its first error.
pub fn lines_of(input: impl AsyncRead + Send + Unpin) -> impl Stream<Item = String> + Send {
    let lines = BufReader::new(input).lines();
    stream::unfold(lines, |mut lines| async move { Some((lines.next_line().await.ok()??, lines)) })
}

#[cfg(test)]
mod tests {
    use tokio::io::{duplex, split};

    use super::*;

    #[tokio::test]
    async fn an_idle_link_sends_heartbeats_and_ends_if_the_peer_is_silent() {
        let (own, peer) = duplex(1 << 16);
        let (input, output) = split(own);
        let mut link = Link::with_timeout(lines_of(input), output, Duration::from_millis(120));
        let mut peer = BufReader::new(peer).lines();
        assert_eq!(peer.next_line().await.unwrap().as_deref(), Some(""));
        assert_eq!(link.next().await, None);
    }

    #[tokio::test]
    async fn heartbeats_are_no_messages() {
        let (own, mut peer) = duplex(1 << 16);
        peer.write_all(b"\n\n{}\n").await.unwrap();
        assert_eq!(Link::over(own).next().await.as_deref(), Some("{}"));
    }
}
