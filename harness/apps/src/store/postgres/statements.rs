//! The SQL for each store operation. A statement is prepared once per connection, and commits by
//! itself unless it is part of a transaction.

use deadpool_postgres::GenericClient;
use kab_evidence::id::OpId;
use tokio_postgres::types::Json;

use super::QueryError;
use super::rows::{ENTITY_COLUMNS, entity, number, parse_due};
use crate::rules::{Content, Violation, violations};
use crate::store::{Draft, Entity, Page, Query, Revision, StoreError};

/// Returns an error that lists all rules that `draft` violates. The database names at most one.
fn validation_error(draft: &Draft<'_>) -> Option<StoreError> {
    let content = Content { message: &draft.message, when: &draft.when };
    let broken: Vec<String> = violations(content, None).iter().map(Violation::to_string).collect();
    (!broken.is_empty()).then(|| StoreError::Invalid(broken.join("; ")))
}

/// Replaces the error for one violated rule with the list of all violated rules.
fn with_all_violations(failure: QueryError, draft: &Draft<'_>) -> QueryError {
    match super::errors::is_rule_violation(&failure) {
        true => validation_error(draft).map_or(failure, QueryError::Rejected),
        false => failure,
    }
}

/// Inserts a Todo, and returns it as stored. `op` identifies the load operation, for tracing.
pub(super) async fn create<C: GenericClient>(
    client: &C,
    op: Option<OpId>,
    draft: &Draft<'_>,
) -> Result<Entity, QueryError> {
    let write = async {
        let (due, records) = (parse_due(&draft.when)?, draft.records.as_ref().map(Json));
        let sql = format!(
            "INSERT INTO kab.todo (code, message, due, op, records) VALUES ($1, $2, $3, $4, $5) \
             RETURNING {ENTITY_COLUMNS}"
        );
        let statement = client.prepare_cached(&sql).await?;
        let op = op.map(|op| op.to_string());
        let row = client
            .query_one(
                &statement,
                &[&draft.code.as_ref(), &draft.message.as_ref(), &due, &op, &records],
            )
            .await?;
        Ok(entity(&row)?)
    };
    write.await.map_err(|failure| with_all_violations(failure, draft))
}

pub(super) async fn get<C: GenericClient>(client: &C, code: &str) -> Result<Entity, QueryError> {
    let sql = format!("SELECT {ENTITY_COLUMNS} FROM kab.todo WHERE code = $1");
    let statement = client.prepare_cached(&sql).await?;
    let row = client.query_opt(&statement, &[&code]).await?;
    Ok(entity(&row.ok_or_else(|| not_found(code))?)?)
}

/// Reads a page. Its revision is the snapshot of the query, so a stream of changes from there
/// contains exactly what the page lacks.
pub(super) async fn list<C: GenericClient>(client: &C, query: &Query) -> Result<Page, QueryError> {
    let limit = query.page_size();
    // One more, to know whether there is another page.
    let fetch = i64::from(limit) + 1;
    let from = query.from.as_deref().unwrap_or_default();
    let due = query.when.as_deref().map(parse_due).transpose()?;
    // Separate statements with and without the filter, so that each gets a good query plan.
    let filter = if due.is_some() { "AND due = $3 " } else { "" };
    let sql = format!(
        "SELECT page.*, pg_current_snapshot()::text FROM (SELECT) here LEFT JOIN \
         (SELECT {ENTITY_COLUMNS} FROM kab.todo WHERE code > $1 {filter}ORDER BY code LIMIT $2) page \
         ON true ORDER BY page.code"
    );
    let statement = client.prepare_cached(&sql).await?;
    let rows = match due {
        Some(due) => client.query(&statement, &[&from, &fetch, &due]).await?,
        None => client.query(&statement, &[&from, &fetch]).await?,
    };
    let snapshot = rows.first().map(|row| row.try_get(7)).transpose()?;
    let mut items = Vec::with_capacity(rows.len());
    for row in &rows {
        // An empty page is one row of NULLs, which carries the snapshot.
        if row.try_get::<_, Option<&str>>(1)?.is_some() {
            items.push(entity(row)?);
        }
    }
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let next = if items.len() > limit {
        items.truncate(limit);
        items.last().map(|last| last.code.clone())
    } else {
        None
    };
    Ok(Page { items, next, revision: snapshot.map(Revision) })
}

/// Replaces a Todo and returns the new version; with `expected`, only if it has that revision.
pub(super) async fn update<C: GenericClient>(
    client: &C,
    op: Option<OpId>,
    draft: &Draft<'_>,
    expected: Option<&Revision>,
) -> Result<Entity, QueryError> {
    let write = async {
        let (due, records) = (parse_due(&draft.when)?, draft.records.as_ref().map(Json));
        let (code, message) = (draft.code.as_ref(), draft.message.as_ref());
        let op = op.map(|op| op.to_string());
        let sql = "UPDATE kab.todo SET message = $2, due = $3, op = $4, records = coalesce($5, records) \
                   WHERE code = $1";
        let row = match expected {
            None => {
                let statement =
                    client.prepare_cached(&format!("{sql} RETURNING {ENTITY_COLUMNS}")).await?;
                client.query_opt(&statement, &[&code, &message, &due, &op, &records]).await?
            }
            Some(expected) => {
                let expected = precondition(expected)?;
                let sql = format!("{sql} AND revision = $6 RETURNING {ENTITY_COLUMNS}");
                let statement = client.prepare_cached(&sql).await?;
                client
                    .query_opt(&statement, &[&code, &message, &due, &op, &records, &expected])
                    .await?
            }
        };
        match row {
            Some(row) => Ok(entity(&row)?),
            None => Err(explain_no_match(client, code, expected).await?),
        }
    };
    write.await.map_err(|failure| with_all_violations(failure, draft))
}

/// Deletes a Todo and returns its last version; with `expected`, only if it has that revision.
pub(super) async fn delete<C: GenericClient>(
    client: &C,
    op: Option<OpId>,
    code: &str,
    expected: Option<&Revision>,
) -> Result<Entity, QueryError> {
    // A deleted row cannot store the operation id, so pass it in a transaction setting.
    let op = op.map(|op| op.to_string()).unwrap_or_default();
    let sql = "DELETE FROM kab.todo USING (SELECT set_config('app.op', $2, true)) op \
                WHERE code = $1";
    let row = match expected {
        None => {
            let statement =
                client.prepare_cached(&format!("{sql} RETURNING {ENTITY_COLUMNS}")).await?;
            client.query_opt(&statement, &[&code, &op]).await?
        }
        Some(expected) => {
            let expected = precondition(expected)?;
            let sql = format!("{sql} AND revision = $3 RETURNING {ENTITY_COLUMNS}");
            let statement = client.prepare_cached(&sql).await?;
            client.query_opt(&statement, &[&code, &op, &expected]).await?
        }
    };
    match row {
        Some(row) => Ok(entity(&row)?),
        None => Err(explain_no_match(client, code, expected).await?),
    }
}

/// Finds out why an update or delete matched no row.
async fn explain_no_match<C: GenericClient>(
    client: &C,
    code: &str,
    expected: Option<&Revision>,
) -> Result<QueryError, QueryError> {
    let current = match get(client, code).await {
        Ok(current) => current,
        Err(QueryError::Rejected(rejection)) => return Ok(rejection.into()),
        Err(failure) => return Err(failure),
    };
    let reason = match expected {
        Some(expected) => {
            format!("{code} has revision {}, not {expected}", current.revision)
        }
        // The row was created after the statement ran.
        None => format!("{code} was created at the same time"),
    };
    Ok(StoreError::Conflict(reason).into())
}

fn precondition(expected: &Revision) -> Result<i64, QueryError> {
    let invalid = || StoreError::Conflict(format!("{expected} is not a valid revision"));
    number(expected).ok_or_else(|| invalid().into())
}

fn not_found(code: &str) -> QueryError {
    StoreError::NotFound(format!("the Todo {code} does not exist")).into()
}
