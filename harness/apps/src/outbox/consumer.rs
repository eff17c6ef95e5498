//! The consumer process: reads changes from NATS and posts them to one subscriber.
//!
//! A durable JetStream consumer tracks what was delivered. A change is acknowledged after the
//! subscriber returns 2xx. Otherwise NATS redelivers it with backoff, until it moves to the dead
//! letter stream. Replicas share the durable consumer, so each change goes to one of them.

use std::sync::Arc;
use std::time::Duration;

use async_nats::header::HeaderMap as Headers;
use async_nats::jetstream::consumer::{AckPolicy, DeliverPolicy, PullConsumer, pull};
use async_nats::jetstream::{AckKind, Context, Message};
use futures::future::join_all;
use futures::{FutureExt, StreamExt};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_evidence::id::{OpId, RESOURCE_VERSION, TRACEPARENT};
use kab_evidence::span::Span;
use serde::{Deserialize, Serialize};

use super::announcement::Announcement;
use crate::broker::{
    self, BrokerConfig, BrokerError, DEAD_LETTER_STREAM, STREAM, dead_subject, subjects,
};
use crate::outbound::{HttpClient, IDEMPOTENCY_KEY, idempotency_key};
use crate::spans::Spans;
use crate::{AppError, SHUTDOWN_TIMEOUT, Stop, announce, endpoint, terminated};

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// How long NATS waits for an acknowledgement before it redelivers the change to another replica,
/// or to a restarted one.
const ACK_WAIT: Duration = Duration::from_secs(10);

/// Delay after the first failed delivery. Doubles with each failure, up to [`MAX_BACKOFF`].
const INITIAL_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(5);

const RECONNECT_DELAY: Duration = Duration::from_millis(250);

const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);

/// Default number of delivery attempts, which take about 75 s in total.
pub const MAX_DELIVER: u32 = 20;

/// Default number of concurrent deliveries.
pub const IN_FLIGHT: usize = 16;

/// Configuration file of the consumer process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ConsumerConfig {
    pub broker: BrokerConfig,
    /// The consumer receives only the changes of this tenant.
    pub tenant: String,
    /// Index of the subscriber, from 0.
    pub subscriber: u32,
    /// Base URL of the subscriber, which receives `POST /api/todonotifications`.
    pub subscriber_url: String,
    /// Delivery attempts before a change becomes a dead letter.
    pub max_deliver: u32,
    /// Maximum number of concurrent deliveries.
    pub in_flight: usize,
}

impl ConsumerConfig {
    /// Returns the name of the durable JetStream consumer.
    pub fn durable(&self) -> String {
        format!("{}-subscriber-{}", self.tenant, self.subscriber)
    }
}

struct Consumer {
    durable: String,
    broker: Context,
    outbound: HttpClient,
    notify_url: Uri,
    max_deliver: i64,
    spans: Arc<Spans>,
}

/// Runs until SIGTERM.
pub(crate) async fn run(config: ConsumerConfig, spans: Arc<Spans>) -> Result<(), AppError> {
    let durable = config.durable();
    let broker = broker::connect(&config.broker, &durable).await?;
    let consumer = Consumer {
        durable,
        outbound: HttpClient::new(),
        notify_url: endpoint(&config.subscriber_url, "/api/todonotifications")?,
        max_deliver: config.max_deliver.max(1).into(),
        spans,
        broker,
    };
    let stop = terminated()?.boxed().shared();
    // The durable consumer gets every change after its creation. Earlier ones had no subscriber.
    let source = consumer.open(&config).await?;
    announce(None)?;
    let slots = 0..config.in_flight.max(1);
    let deliveries =
        join_all(slots.map(|slot| consumer.run_slot(slot, source.clone(), &config, &stop)));
    tokio::select! {
        _ = deliveries => {}
        // Let deliveries in flight finish.
        () = async { stop.clone().await; tokio::time::sleep(SHUTDOWN_TIMEOUT).await } => {}
    }
    // Send pending acknowledgements before exiting.
    let _ = consumer.broker.client().flush().await;
    Ok(())
}

impl Consumer {
    /// Gets or creates the durable consumer.
    async fn open(&self, config: &ConsumerConfig) -> Result<PullConsumer, BrokerError> {
        let action = format!("opening the durable consumer {}", self.durable);
        let stream = self.broker.get_stream(STREAM).await.map_err(BrokerError::of(&action))?;
        let settings = pull::Config {
            durable_name: Some(self.durable.clone()),
            deliver_policy: DeliverPolicy::New,
            ack_policy: AckPolicy::Explicit,
            ack_wait: ACK_WAIT,
            filter_subject: subjects(&config.tenant),
            // This process enforces the limit, so that it can write a dead letter.
            max_deliver: -1,
            ..pull::Config::default()
        };
        let opened = stream.get_or_create_consumer(&self.durable, settings).await;
        opened.map_err(BrokerError::of(&action))
    }

    /// Delivers changes one by one until shutdown, and reconnects after errors. Runs once per
    /// `slot`.
    async fn run_slot(
        &self,
        slot: usize,
        source: PullConsumer,
        config: &ConsumerConfig,
        stop: &Stop,
    ) {
        let mut source = Some(source);
        loop {
            let failed = match source.take() {
                Some(opened) => match self.deliver_from(&opened, stop).await {
                    Ok(()) => return,
                    Err(error) => error,
                },
                None => match self.open(config).await {
                    Ok(opened) => {
                        source = Some(opened);
                        continue;
                    }
                    Err(error) => error,
                },
            };
            // All slots share the connection, so log only once.
            if slot == 0 {
                tracing::warn!(cause = %failed, "the connection to the broker's changes failed; reconnecting");
            }
            tokio::time::sleep(RECONNECT_DELAY).await;
        }
    }

    /// Delivers the changes from `source` until shutdown or a connection error.
    ///
    /// Fetches one change at a time. A change buffered behind a slow subscriber would be
    /// redelivered to another replica, and after a crash it would be delayed by [`ACK_WAIT`].
    async fn deliver_from(&self, source: &PullConsumer, stop: &Stop) -> Result<(), BrokerError> {
        let messages = source.stream().heartbeat(HEARTBEAT_INTERVAL).max_messages_per_batch(1);
        let messages = messages.messages().await;
        let mut messages =
            messages.map_err(BrokerError::of("requesting changes from the broker"))?;
        let read_error = BrokerError::of("reading changes from the broker");
        while stop.peek().is_none() {
            let next = tokio::select! {
                biased;
                next = messages.next() => next,
                () = stop.clone() => {
                    // Return a message that just arrived, so that it is redelivered at once.
                    if let Some(Some(Ok(message))) = messages.next().now_or_never() {
                        self.acknowledge(&message, AckKind::Nak(None)).await;
                    }
                    break;
                }
            };
            match next {
                Some(Ok(message)) => self.deliver(message).await,
                Some(Err(error)) => return Err(read_error(with_causes(&error))),
                None => return Err(read_error("the stream ended".to_owned())),
            }
        }
        Ok(())
    }

    async fn deliver(&self, message: Message) {
        let seen = Mono::now();
        let delivered = message.info().map_or(1, |info| info.delivered);
        let announcement = match serde_json::from_slice::<Announcement<'_>>(&message.payload) {
            Ok(announcement) => announcement,
            // A retry cannot fix a malformed message.
            Err(error) => {
                return self
                    .dead_letter(&message, &format!("the message is invalid: {error}"))
                    .await;
            }
        };
        let headers = headers(&message, &announcement);
        let op =
            headers.get(TRACEPARENT).and_then(|value| OpId::from_traceparent(value.to_str().ok()?));
        let posted = Mono::now();
        let post = self.outbound.post(self.notify_url.clone(), headers, message.payload.to_vec());
        let result = match tokio::time::timeout(RESPONSE_TIMEOUT, post).await {
            Ok(Ok((status, _))) => Ok(status),
            Ok(Err(error)) => Err(with_causes(&error)),
            Err(_) => Err(format!("no response within {RESPONSE_TIMEOUT:?}")),
        };
        self.spans.record(Span::Informer {
            op,
            change: announcement.span_change(),
            uid: announcement.todo_id.clone().into_owned(),
            rv: announcement.revision.clone().into_owned(),
            seen,
            posted: Some(posted),
            status: result.as_ref().ok().map(StatusCode::as_u16),
        });
        let reason = match result {
            Ok(status) if status.is_success() => {
                return self.acknowledge(&message, AckKind::Ack).await;
            }
            Ok(status) => format!("the subscriber returned {status}"),
            Err(reason) => reason,
        };
        if delivered >= self.max_deliver {
            return self.dead_letter(&message, &reason).await;
        }
        tracing::debug!(
            why = reason,
            delivered,
            "a notification failed; the broker delivers it again"
        );
        self.acknowledge(&message, AckKind::Nak(Some(backoff(delivered)))).await;
    }

    /// Moves a message to the dead letter stream, with the reason in a header.
    async fn dead_letter(&self, message: &Message, reason: &str) {
        tracing::warn!(
            why = reason,
            subject = message.subject.as_str(),
            "a notification failed too often; it is now a dead letter"
        );
        let mut headers = message.headers.clone().unwrap_or_default();
        headers.insert("kab-dead-because", reason.replace(['\r', '\n'], " "));
        headers.insert("kab-dead-subject", message.subject.as_str());
        // The dead letter needs an id of its own, which stays the same if it is written twice.
        let id = headers.get("Nats-Msg-Id").map(|id| format!("{}/{id}", self.durable));
        if let Some(id) = id {
            headers.insert("Nats-Msg-Id", id);
        }
        let (subject, payload) = (dead_subject(&self.durable), message.payload.clone());
        let published = async {
            let ack = self.broker.publish_with_headers(subject, headers, payload).await?;
            ack.await
        };
        match published.await {
            Ok(_) => self.acknowledge(message, AckKind::Term).await,
            Err(error) => {
                tracing::warn!(%error, "cannot write to {DEAD_LETTER_STREAM}; the broker delivers the message again");
                self.acknowledge(message, AckKind::Nak(Some(MAX_BACKOFF))).await;
            }
        }
    }

    /// Only logs a failure: without the acknowledgement, NATS redelivers the change.
    async fn acknowledge(&self, message: &Message, kind: AckKind) {
        if let Err(error) = message.ack_with(kind).await {
            tracing::warn!(%error, "cannot acknowledge a message");
        }
    }
}

/// Returns the delay after attempt number `delivered`, counted from 1.
fn backoff(delivered: i64) -> Duration {
    let doublings = u32::try_from(delivered - 1).unwrap_or(0).min(16);
    (INITIAL_BACKOFF * 2u32.pow(doublings)).min(MAX_BACKOFF)
}

/// Returns the headers that link a notification to its write and identify duplicates.
fn headers(message: &Message, announcement: &Announcement<'_>) -> HeaderMap {
    let mut headers = HeaderMap::new();
    let mut add = |name: HeaderName, value: &str| {
        if let Ok(value) = HeaderValue::from_str(value) {
            headers.insert(name, value);
        }
    };
    let empty = Headers::new();
    let received = message.headers.as_ref().unwrap_or(&empty);
    for name in [TRACEPARENT, RESOURCE_VERSION] {
        if let Some(value) = received.get(name) {
            add(HeaderName::from_static(name), value.as_str());
        }
    }
    add(IDEMPOTENCY_KEY, &idempotency_key(&announcement.todo_id, &announcement.revision));
    headers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let delays = [1, 2, 3, 7, 200].map(|delivered| backoff(delivered).as_millis());
        assert_eq!(delays, [100, 200, 400, 5000, 5000]);
    }
}
