//! The counters of a `contend` step as PostgreSQL rows, in a separate table without the system's
//! trigger and outbox.

use std::time::Duration;

use futures::future::try_join_all;
use kab_clients::sql::Connection;
use kab_evidence::attempt::Class;
use kab_evidence::clock::Mono;
use kab_evidence::contend::Exchange;
use kab_evidence::error::with_causes;
use kab_scenario::model::{Contend, Strategy};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Config, Error};

use super::AttemptOutcome;
use crate::steps::StepError;
use crate::system::System;

const TABLE: &str = "CREATE TABLE IF NOT EXISTS counter \
                     (name text PRIMARY KEY, n bigint NOT NULL DEFAULT 0, \
                      version bigint NOT NULL DEFAULT 0)";

pub struct Rows {
    /// One for each writer.
    connections: Vec<Connection>,
    strategy: Strategy,
    deadline: Duration,
}

impl Rows {
    /// Creates the counters `names` at 0, and opens a connection for each writer.
    pub async fn set_up(
        names: &[String],
        step: &Contend,
        writers: u32,
        system: &System,
    ) -> Result<Self, StepError> {
        let url = {
            let system = system.read().await;
            system.database().ok_or(StepError::NoDatabase)?.admin_url().to_owned()
        };
        let config = url.parse::<Config>().map_err(failed("connecting"))?;
        let connections = (0..writers.max(1)).map(|_| Connection::open(&config));
        let connections = try_join_all(connections).await.map_err(failed("connecting"))?;
        if let Some(client) = connections.first() {
            let made = async {
                client.batch_execute(TABLE).await?;
                let text = "INSERT INTO counter (name) SELECT unnest($1::text[])";
                client.execute(text, &[&names]).await
            };
            made.await.map_err(failed("creating counters"))?;
        }
        Ok(Self { connections, strategy: step.strategy, deadline: step.deadline.duration() })
    }

    /// Makes one attempt to increment the counter `name`, on the connection of `writer`.
    pub async fn add(&self, writer: u32, name: &str) -> AttemptOutcome {
        let client = &self.connections[writer as usize % self.connections.len()];
        if self.strategy == Strategy::SqlIncrement {
            let text = "UPDATE counter SET n = n + 1 WHERE name = $1";
            let (exchange, written) = self.timed(client.execute(text, &[&name])).await;
            return done(None, exchange, None, written);
        }
        let text = "SELECT n, version FROM counter WHERE name = $1";
        let (read, row) = self.timed(client.query_one(text, &[&name])).await;
        let found = row.and_then(|row| {
            let cells = || Ok((row.try_get::<_, i64>(0)?, row.try_get::<_, i64>(1)?));
            cells().map_err(|e: Error| (Class::Invalid, with_causes(&e)))
        });
        let (n, version) = match found {
            Ok(found) => found,
            // Nothing was written.
            Err((_, message)) => {
                let (outcome, read) = (Class::Unavailable, Some(read));
                return AttemptOutcome { outcome, read, write: None, value: None, message };
            }
        };
        let next = n + 1;
        let text = "UPDATE counter SET n = $2, version = version + 1 WHERE name = $1";
        let (write, written) = match self.strategy {
            Strategy::SqlVersion => {
                let text = format!("{text} AND version = $3");
                self.timed(client.execute(&text, &[&name, &next, &version])).await
            }
            _ => self.timed(client.execute(text, &[&name, &next])).await,
        };
        done(Some(read), write, u64::try_from(next).ok(), written)
    }

    /// Runs `query` within the deadline, and measures its time.
    async fn timed<T>(
        &self,
        query: impl Future<Output = Result<T, Error>>,
    ) -> (Exchange, Result<T, (Class, String)>) {
        let sent = Mono::now();
        let response = tokio::time::timeout(self.deadline, query).await;
        let exchange = Exchange { sent, done: Mono::now(), status: None, bytes: None };
        let response = match response {
            Ok(response) => response.map_err(|error| (class_of(&error), error_message(&error))),
            Err(_) => {
                Err((Class::Indeterminate, format!("no response within {:?}", self.deadline)))
            }
        };
        (exchange, response)
    }

    /// Returns the value of the counter `name`, or `None` if it cannot be read.
    pub async fn read_final(&self, name: &str) -> Option<u64> {
        let client = self.connections.first()?;
        let row = client.query_one("SELECT n FROM counter WHERE name = $1", &[&name]).await;
        u64::try_from(row.ok()?.try_get::<_, i64>(0).ok()?).ok()
    }
}

/// Classifies an UPDATE by its row count: 0 means that the version has changed.
fn done(
    read: Option<Exchange>,
    write: Exchange,
    value: Option<u64>,
    rows: Result<u64, (Class, String)>,
) -> AttemptOutcome {
    let (outcome, message) = match rows {
        Ok(0) => (Class::Conflict, "no row has this version".to_owned()),
        Ok(_) => (Class::Applied, String::new()),
        Err(refused) => refused,
    };
    AttemptOutcome { outcome, read, write: Some(write), value, message }
}

fn class_of(error: &Error) -> Class {
    match error.code() {
        Some(&SqlState::T_R_SERIALIZATION_FAILURE | &SqlState::T_R_DEADLOCK_DETECTED) => {
            Class::Conflict
        }
        // An error from the database means that nothing was written.
        Some(_) => Class::Invalid,
        None => Class::Indeterminate,
    }
}

fn error_message(error: &Error) -> String {
    // The outer error says only "db error".
    error.as_db_error().map_or_else(|| with_causes(&error), ToString::to_string)
}

fn failed(action: &'static str) -> impl FnOnce(Error) -> StepError {
    move |error| StepError::Counters { action, message: error_message(&error) }
}
