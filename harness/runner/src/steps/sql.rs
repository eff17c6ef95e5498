//! `sql`: runs a statement directly in PostgreSQL, as one of the system's roles. An SQL error is a
//! result, not a failure of the step.

use std::time::Duration;

use futures::future::try_join_all;
use kab_clients::sql::Connection;
use kab_evidence::clock::Mono;
use kab_evidence::credentials::registered;
use kab_evidence::error::with_causes;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::SqlResults;
use kab_scenario::describe::counted;
use kab_scenario::model::{Sql, SqlRole, fill_placeholders};
use serde::Serialize;
use tokio_postgres::{Config, SimpleQueryMessage};

use super::{StepError, nanoseconds};
use crate::api::stored_text;
use crate::recorder::CellRecorder;
use crate::system::System;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// One line of `sql.jsonl`: a statement and its outcome.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    step: String,
    role: &'static str,
    statement: String,
    ok: bool,
    /// The SQLSTATE of an error; otherwise empty.
    state: String,
    /// Rows that the last statement returned or changed.
    rows: u64,
    /// The first field of its first row.
    value: Option<String>,
    /// The error message; otherwise empty.
    #[serde(rename = "said")]
    message: String,
}

pub async fn run(
    name: &str,
    step: &Sql,
    system: &System,
    recorder: &CellRecorder<'_>,
) -> Result<SqlResults, StepError> {
    let role = step.role.name();
    let failed = |source| StepError::Database { role, source };
    let (mut config, tenant) = {
        let system = system.read().await;
        let database = system.database().ok_or(StepError::NoDatabase)?;
        let url = match step.role {
            SqlRole::Gateway => database.gateway_url(),
            SqlRole::Relay => database.relay_url(),
            SqlRole::Admin => database.admin_url(),
        };
        (url.parse::<Config>().map_err(failed)?, system.namespace().to_owned())
    };
    // Select the tenant, as the gateway does.
    config.options(format!("-c app.tenant={tenant}"));
    let opened = tokio::time::timeout(CONNECT_TIMEOUT, Connection::open(&config)).await;
    let opened =
        opened.map_err(|_| StepError::Timeout("PostgreSQL accepts a connection".into()))?;
    let client = opened.map_err(failed)?;
    let statement =
        fill_placeholders(&step.statement, |name| (name == "namespace").then(|| tenant.clone()));
    let began = Mono::now();
    let line = tokio::time::timeout(step.deadline.duration(), execute(&client, &statement)).await;
    let mut line = line.unwrap_or_else(|_| Line {
        message: "no response within the deadline".to_owned(),
        ..Line::default()
    });
    let took = Mono::now().since(began);
    drop(client);
    (line.step, line.role, line.statement) = (name.to_owned(), role, statement);
    let summary = if line.ok { counted(line.rows, "row") } else { line.message.clone() };
    recorder.notice(&format!("{name}: PostgreSQL as {role}: {summary}"));
    let number = line.value.as_ref().and_then(|value| value.parse::<f64>().ok());
    let mut found = SqlResults {
        ok: line.ok,
        state: line.state.clone(),
        rows: line.rows,
        took: nanoseconds(took),
        value: line.value.clone().map(|value| stored_text(value, false)),
        number: number.filter(|number| number.is_finite()),
        repeated: None,
    };
    if let Some(repeat) = step.repeat.as_ref().filter(|_| line.ok) {
        let client = |_| repeat_for(repeat.time.duration(), &config, &line.statement);
        let counts = try_join_all((0..repeat.clients).map(client)).await.map_err(failed)?;
        found.repeated = Some(counts.iter().sum());
    }
    let file = JsonlWriter::append_to(&recorder.folder.sql_path())?;
    let credentials = registered();
    for text in [&mut line.statement, &mut line.message].into_iter().chain(&mut line.value) {
        *text = credentials.redact_assignments(text);
    }
    file.append(line);
    file.finish()?;
    Ok(found)
}

/// Repeats `statement` on a new connection, for `time` or until it fails. Counts the successes.
async fn repeat_for(
    time: Duration,
    config: &Config,
    statement: &str,
) -> Result<u64, tokio_postgres::Error> {
    let client = Connection::open(config).await?;
    let mut count = 0;
    let repeating = async {
        while client.batch_execute(statement).await.is_ok() {
            count += 1;
        }
    };
    tokio::select! {
        () = repeating => {}
        () = tokio::time::sleep(time) => {}
    }
    Ok(count)
}

async fn execute(client: &Connection, statement: &str) -> Line {
    let mut line = Line::default();
    match client.simple_query(statement).await {
        Err(error) => {
            let details = error.as_db_error();
            line.state = details.map_or_else(String::new, |db| db.code().code().to_owned());
            line.message =
                details.map_or_else(|| with_causes(&error), |db| db.message().to_owned());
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
