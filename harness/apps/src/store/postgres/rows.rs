//! Converts between PostgreSQL rows or values and the store's types.

use jiff::Timestamp;
use kab_evidence::id::OpId;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::QueryError;
use crate::rules::Violation;
use crate::store::{Change, ChangeKind, Entity, Revision, StoreError};

/// The columns of an entity, in the order of [`entity`].
pub(super) const ENTITY_COLUMNS: &str = "id, code, message, due, revision, op, records";

/// Decodes a row that begins with the columns [`ENTITY_COLUMNS`].
pub(super) fn entity(row: &Row) -> Result<Entity, tokio_postgres::Error> {
    let due: Timestamp = row.try_get(3)?;
    let op: Option<&str> = row.try_get(5)?;
    Ok(Entity {
        id: row.try_get::<_, Uuid>(0)?.to_string(),
        code: row.try_get(1)?,
        message: row.try_get(2)?,
        when: due.to_string(),
        records: row.try_get::<_, Option<Json<_>>>(6)?.map(|Json(records)| records),
        revision: Revision(row.try_get::<_, i64>(4)?.to_string()),
        op: op.and_then(|op| op.parse::<OpId>().ok()),
    })
}

/// Decodes an outbox row: the columns [`ENTITY_COLUMNS`], then `kind`.
pub(super) fn change(row: &Row) -> Result<Change, tokio_postgres::Error> {
    Ok(Change { kind: change_kind(row.try_get(7)?), entity: entity(row)? })
}

/// Decodes the `kind` column of the outbox.
pub(crate) fn change_kind(kind: &str) -> ChangeKind {
    match kind {
        "created" => ChangeKind::Created,
        "deleted" => ChangeKind::Deleted,
        _ => ChangeKind::Updated,
    }
}

/// Parses a due date. A failure counts as a violated business rule.
pub(super) fn parse_due(when: &str) -> Result<Timestamp, QueryError> {
    let invalid = |_| QueryError::Rejected(StoreError::Invalid(Violation::NoTime.to_string()));
    when.parse().map_err(invalid)
}

/// Returns the revision as a number, or `None` if it is not the revision of a row.
pub(super) fn number(revision: &Revision) -> Option<i64> {
    revision.0.parse().ok()
}
