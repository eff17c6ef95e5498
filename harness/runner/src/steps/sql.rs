//! `sql`: ask PostgreSQL itself.

use std::time::Duration;

use futures::future::try_join_all;
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_scenario::model::{Sql, SqlRole, filled};
use serde::Serialize;
use serde_json::json;
use tokio_postgres::{Client, Config, NoTls, SimpleQueryMessage};

use super::{StepError, nanoseconds, results};
use crate::cell::Cell;
use crate::recorder::StepResults;

/// One line of `sql.jsonl`: what was asked, and what came of it.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    step: String,
    role: &'static str,
    statement: String,
    ok: bool,
    /// The SQLSTATE of a refusal; empty if there was none.
    state: String,
    /// How many rows the last statement gave, or touched.
    rows: u64,
    /// The first field of its first row.
    value: Option<String>,
    /// What the database said to a refusal.
    said: String,
}

pub async fn run(name: &str, step: &Sql, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    let stop = cell.stop();
    let role = step.role.name();
    let failed = |source| StepError::Database { role, source };
    let (mut config, tenant) = {
        let system = cell.system().await;
        let database = system.database().ok_or(StepError::NoDatabase)?;
        let url = match step.role {
            SqlRole::Gateway => database.gateway_url(),
            SqlRole::Relay => database.relay_url(),
            SqlRole::Admin => database.admin_url(),
        };
        (url.parse::<Config>().map_err(failed)?, system.namespace().to_owned())
    };
    // As the gateway does.
    config.options(format!("-c app.tenant={tenant}"));
    let (client, connection) = config.connect(NoTls).await.map_err(failed)?;
    let connection = tokio::spawn(connection);
    let statement = filled(&step.statement, |name| (name == "namespace").then(|| tenant.clone()));
    let began = Mono::now();
    let mut line = tokio::select! {
        () = stop.wait() => return Ok(StepResults::new()),
        line = tokio::time::timeout(step.deadline.duration(), ask(&client, &statement)) => {
            let late = |_| Line { said: "no response within the deadline".to_owned(), ..Line::default() };
            line.unwrap_or_else(late)
        }
    };
    let took = Mono::now().since(began);
    drop(client);
    connection.abort();
    (line.step, line.role, line.statement) = (name.to_owned(), role, statement);
    let told = if line.ok { format!("{} rows", line.rows) } else { line.said.clone() };
    cell.say(&format!("{name}: PostgreSQL as {role}: {told}"));
    let mut found = results([
        ("ok", json!(line.ok)),
        ("state", json!(line.state)),
        ("rows", json!(line.rows)),
        ("took", json!(nanoseconds(took))),
    ]);
    found.extend(line.value.iter().map(|value| ("value".to_owned(), json!(value))));
    let number = line.value.as_ref().and_then(|value| value.parse::<f64>().ok());
    found.extend(number.filter(|n| n.is_finite()).map(|n| ("number".to_owned(), json!(n))));
    if let Some(repeat) = step.repeat.as_ref().filter(|_| line.ok) {
        let client = |_| repeat_for(repeat.time.duration(), &config, &line.statement);
        let counts = tokio::select! {
            () = stop.wait() => return Ok(StepResults::new()),
            counts = try_join_all((0..repeat.clients).map(client)) => counts.map_err(failed)?,
        };
        found.insert("repeated".to_owned(), json!(counts.iter().sum::<u64>()));
    }
    let file = JsonlWriter::append_to(&cell.folder().path().join("sql.jsonl"))?;
    file.append(line);
    file.finish()?;
    Ok(found)
}

/// Repeats `statement` on a new connection, for `time` or until it fails; how often it succeeded.
async fn repeat_for(
    time: Duration,
    config: &Config,
    statement: &str,
) -> Result<u64, tokio_postgres::Error> {
    let (client, connection) = config.connect(NoTls).await?;
    let mut count = 0;
    let repeating = async {
        while client.batch_execute(statement).await.is_ok() {
            count += 1;
        }
    };
    tokio::select! {
        () = repeating => {}
        () = tokio::time::sleep(time) => {}
        _ = connection => {}
    }
    Ok(count)
}

async fn ask(client: &Client, statement: &str) -> Line {
    let mut line = Line::default();
    match client.simple_query(statement).await {
        Err(error) => {
            let said = error.as_db_error();
            line.state = said.map_or_else(String::new, |said| said.code().code().to_owned());
            line.said = said.map_or_else(|| error.to_string(), |said| said.message().to_owned());
        }
        Ok(messages) => {
            line.ok = true;
            for message in &messages {
                match message {
                    SimpleQueryMessage::RowDescription(_) => line.value = None,
                    SimpleQueryMessage::Row(row) if line.value.is_none() => {
                        line.value = row.try_get(0).ok().flatten().map(str::to_owned);
                    }
                    SimpleQueryMessage::CommandComplete(rows) => line.rows = *rows,
                    _ => {}
                }
            }
        }
    }
    line
}
