//! The relay process: publishes the rows of PostgreSQL's outbox table to NATS.
//!
//! A row is marked as published only after NATS acknowledges it, so no change is lost. After a
//! crash between the two, the row is published again, and NATS drops the duplicate by its message
//! id.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use async_nats::jetstream::Context;
use async_nats::jetstream::message::PublishMessage;
use futures::future::join_all;
use jiff::Timestamp;
use kab_evidence::error::with_causes;
use kab_evidence::id::{OpId, RESOURCE_VERSION, TRACEPARENT};
use serde::{Deserialize, Serialize};
use tokio_postgres::{Config, Row};
use uuid::Uuid;

use super::announcement::Announcement;
use crate::broker::{self, BrokerConfig, BrokerError, subject};
use crate::outbound::idempotency_key;
use crate::spans::Spans;
use crate::store::postgres::{Listener, change_kind};
use crate::{AppError, announce, terminated};

/// Maximum number of rows per batch.
const BATCH_SIZE: i64 = 256;

const RETRY_DELAY: Duration = Duration::from_millis(250);

/// Configuration file of the relay process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RelayConfig {
    /// PostgreSQL URL of a user who can read and update the outbox.
    pub database: String,
    pub broker: BrokerConfig,
}

/// An error after which the relay reconnects and retries.
#[derive(Debug, thiserror::Error)]
enum RelayError {
    #[error("cannot use the database: {0}")]
    Database(#[from] tokio_postgres::Error),
    #[error(transparent)]
    Broker(#[from] BrokerError),
}

/// Runs until SIGTERM.
pub(crate) async fn run(config: RelayConfig, _: Arc<Spans>) -> Result<(), AppError> {
    let mut database: Config = config.database.parse().map_err(AppError::Database)?;
    database.application_name("kab-relay");
    let broker = broker::connect(&config.broker, "relay").await?;
    let listener = Listener::connect(&database).await.map_err(AppError::Database)?;
    let stop = terminated()?;
    announce(None)?;
    let relayed = async {
        let mut listener = Some(listener);
        loop {
            let error = match listener.take() {
                Some(listener) => relay(&listener, &broker).await,
                None => match Listener::connect(&database).await {
                    Ok(connected) => {
                        listener = Some(connected);
                        continue;
                    }
                    Err(error) => RelayError::Database(error),
                },
            };
            tracing::warn!(cause = with_causes(&error), "the relay failed; retrying");
            tokio::time::sleep(RETRY_DELAY).await;
        }
    };
    tokio::select! {
        () = relayed => Ok(()),
        () = stop => Ok(()),
    }
}

/// Publishes batches until an error occurs.
async fn relay(listener: &Listener, broker: &Context) -> RelayError {
    loop {
        match publish_batch(listener, broker).await {
            Ok(0) => listener.wait().await,
            Ok(_) => {}
            Err(error) => return error,
        }
    }
}

/// Publishes and marks one batch. Returns the number of rows.
async fn publish_batch(listener: &Listener, broker: &Context) -> Result<i64, RelayError> {
    let client = &listener.client;
    let sql = "SELECT revision, tenant, kind, id, at, op FROM kab.outbox \
                WHERE published IS NULL ORDER BY revision LIMIT $1";
    let rows = client.query(sql, &[&BATCH_SIZE]).await?;
    if rows.is_empty() {
        return Ok(0);
    }
    // Send all messages before waiting for acknowledgements. NATS keeps the order within a
    // connection.
    let mut sent = Vec::with_capacity(rows.len());
    for row in &rows {
        let revision: i64 = row.try_get(0)?;
        let (subject, message) = message(row)?;
        let ack = broker
            .send_publish(subject, message)
            .await
            .map_err(BrokerError::of("publishing changes"))?;
        sent.push(async move { (revision, ack.await) });
    }
    let (mut stored, mut failure) = (Vec::with_capacity(sent.len()), None);
    for (revision, ack) in join_all(sent).await {
        match ack {
            Ok(_) => stored.push(revision),
            Err(error) => failure = Some(error),
        }
    }
    let mark = "UPDATE kab.outbox SET published = now() WHERE revision = ANY($1)";
    client.execute(mark, &[&stored]).await?;
    match failure {
        Some(error) => {
            Err(BrokerError::of("waiting until the broker has stored the changes")(error).into())
        }
        None => Ok(i64::try_from(rows.len()).unwrap_or(BATCH_SIZE)),
    }
}

/// Converts an outbox row to its subject and message.
fn message(row: &Row) -> Result<(String, PublishMessage), tokio_postgres::Error> {
    let revision: String = row.try_get::<_, i64>(0)?.to_string();
    let tenant: &str = row.try_get(1)?;
    let change = change_kind(row.try_get(2)?);
    let id = row.try_get::<_, Uuid>(3)?.to_string();
    let at: Timestamp = row.try_get(4)?;
    let op: Option<&str> = row.try_get(5)?;
    let announcement = Announcement {
        todo_id: Cow::Borrowed(&id),
        issued_at: at.to_string().into(),
        change,
        revision: Cow::Borrowed(&revision),
    };
    // Serializing strings cannot fail.
    let body = serde_json::to_vec(&announcement).unwrap_or_default();
    let mut message = PublishMessage::build()
        .payload(body.into())
        .message_id(idempotency_key(&id, &revision))
        .header(RESOURCE_VERSION, revision.as_str());
    if let Some(op) = op.and_then(|op| op.parse::<OpId>().ok()) {
        message = message.header(TRACEPARENT, op.traceparent());
    }
    Ok((subject(tenant, &id), message))
}
