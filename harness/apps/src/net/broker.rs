//! Connects to NATS JetStream, and defines the streams and subjects that carry changes of Todos.

use std::error::Error;
use std::time::Duration;

use async_nats::jetstream::consumer::{AckPolicy, DeliverPolicy, push};
use async_nats::jetstream::stream::{Config, DiscardPolicy, StorageType, Stream};
use async_nats::jetstream::{self, Context};
use serde::{Deserialize, Serialize};

/// Stream of all changes.
pub(crate) const STREAM: &str = "TODO";

/// Stream of the changes that could not be delivered to a subscriber.
pub(crate) const DEAD_LETTER_STREAM: &str = "TODO_DEAD";

/// How long a stream remembers message ids to drop duplicates. Must exceed the restart time of a
/// relay that crashed after publishing a change, but before marking it as published.
const DUPLICATE_WINDOW: Duration = Duration::from_secs(600);

const RETENTION: Duration = Duration::from_secs(24 * 3600);

/// Address and credentials of the NATS server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct BrokerConfig {
    /// For example `nats://127.0.0.1:4222`.
    pub url: String,
    pub user: String,
    pub password: String,
}

/// NATS was unreachable or rejected a request.
#[derive(Debug, thiserror::Error)]
#[error("{action} failed: {source}; check that nats-server is running with JetStream")]
pub struct BrokerError {
    pub action: String,
    pub source: Box<dyn Error + Send + Sync>,
}

impl BrokerError {
    /// Returns a function for `map_err` that names the failed `action`.
    pub(crate) fn of<E: Into<Box<dyn Error + Send + Sync>>>(
        action: &str,
    ) -> impl FnOnce(E) -> Self + use<'_, E> {
        move |error| Self { action: action.to_owned(), source: error.into() }
    }
}

/// Returns the subject for changes of one Todo.
pub(crate) fn subject(tenant: &str, id: &str) -> String {
    format!("todo.{}.{id}", token(tenant))
}

/// Returns the wildcard subject for all changes of a tenant.
pub(crate) fn subjects(tenant: &str) -> String {
    format!("todo.{}.>", token(tenant))
}

/// Returns the subject for the dead letters of `consumer`.
pub(crate) fn dead_subject(consumer: &str) -> String {
    format!("todo-dead.{}", token(consumer))
}

/// Escapes `text` as one subject token: bytes other than letters, digits and `-` become `_xx`.
fn token(text: &str) -> String {
    text.bytes().fold(String::new(), |mut token, byte| {
        if byte.is_ascii_alphanumeric() || byte == b'-' {
            token.push(char::from(byte));
        } else {
            token.push_str(&format!("_{byte:02x}"));
        }
        token
    })
}

/// Connects as the client `name`, and creates missing streams.
pub async fn connect(config: &BrokerConfig, name: &str) -> Result<Context, BrokerError> {
    let options = async_nats::ConnectOptions::new()
        .user_and_password(config.user.clone(), config.password.clone())
        .name(name);
    let client = options
        .connect(&config.url)
        .await
        .map_err(BrokerError::of(&format!("connecting to {}", config.url)))?;
    let context = jetstream::new(client);
    for (name, subjects) in [(STREAM, "todo.>"), (DEAD_LETTER_STREAM, "todo-dead.>")] {
        let stream = Config {
            name: name.to_owned(),
            subjects: vec![subjects.to_owned()],
            storage: StorageType::File,
            discard: DiscardPolicy::Old,
            duplicate_window: DUPLICATE_WINDOW,
            max_age: RETENTION,
            // nats-server allows 1,000 by default, and treats "unlimited" as not set.
            max_consumers: i32::MAX,
            ..Config::default()
        };
        context
            .get_or_create_stream(stream)
            .await
            .map_err(BrokerError::of(&format!("creating the stream {name}")))?;
    }
    Ok(context)
}

/// The changes of a tenant that are published after [`Feed::open`].
#[derive(Debug)]
pub struct Feed {
    stream: Stream,
    subjects: String,
}

impl Feed {
    /// Connects, and remembers the current end of the stream.
    pub async fn open(config: &BrokerConfig, tenant: &str) -> Result<Self, BrokerError> {
        let stream = connect(config, "feed").await?.get_stream(STREAM).await;
        let stream = stream.map_err(BrokerError::of("opening the stream of changes"))?;
        Ok(Self { stream, subjects: subjects(tenant) })
    }

    /// Creates a consumer that sends each change to `subject`, which must have a subscriber. Like a
    /// watch, it has its own position in memory, and needs no acknowledgements.
    pub async fn push_to(&self, subject: String) -> Result<(), BrokerError> {
        let start_sequence = self.stream.cached_info().state.last_sequence + 1;
        let config = push::Config {
            deliver_subject: subject,
            deliver_policy: DeliverPolicy::ByStartSequence { start_sequence },
            ack_policy: AckPolicy::None,
            filter_subject: self.subjects.clone(),
            memory_storage: true,
            ..push::Config::default()
        };
        let created = self.stream.create_consumer(config).await;
        created.map(drop).map_err(BrokerError::of("creating a consumer"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tenant_names_are_escaped_to_one_token() {
        assert_eq!(subjects("kab01"), "todo.kab01.>");
        assert_eq!(subject("a.b *", "7"), "todo.a_2eb_20_2a.7");
        assert_ne!(token("a_b"), token("a.b"));
    }
}
