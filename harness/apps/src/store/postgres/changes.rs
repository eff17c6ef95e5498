//! Implements `Store::changes` by reading the outbox table.
//!
//! Changes are ordered by (transaction, revision), and are only returned once all older
//! transactions have ended. So a slow transaction delays later changes, but none is skipped.

use std::collections::VecDeque;

use futures::StreamExt;
use futures::stream;
use tokio_postgres::{Config, Statement};

use super::rows::{ENTITY_COLUMNS, change, number};
use super::{Listener, QueryError, errors};
use crate::store::{Change, ChangeStream, Position, StoreError};

/// Maximum number of rows per query.
const BATCH_SIZE: i64 = 500;

/// A snapshot in which nothing is visible: 3 is PostgreSQL's first normal transaction id.
const EMPTY_SNAPSHOT: &str = "3:3:";

/// State of an open stream.
struct Reader {
    listener: Listener,
    statement: Statement,
    tenant: String,
    /// Changes that are visible in this snapshot are skipped.
    snapshot: String,
    /// Changes up to (`transaction`, `revision`) are skipped.
    transaction: String,
    revision: i64,
    buffered: VecDeque<Change>,
}

/// Opens the stream of `tenant`'s changes after `from`.
pub(super) async fn open(
    config: &Config,
    tenant: String,
    from: Position,
) -> Result<ChangeStream, StoreError> {
    let reader = Reader::open(config, tenant, from).await.map_err(errors::from_read)?;
    let changes = stream::unfold(Some(reader), |reader| async {
        let mut reader = reader?;
        match reader.next().await {
            Ok(change) => Some((Ok(change), Some(reader))),
            // An error ends the stream. The client can resume from the last change.
            Err(failure) => Some((Err(errors::from_read(failure)), None)),
        }
    });
    Ok(changes.boxed())
}

impl Reader {
    async fn open(config: &Config, tenant: String, from: Position) -> Result<Self, QueryError> {
        let listener = Listener::connect(config).await?;
        let client = &listener.client;
        let (snapshot, transaction, revision) = match from {
            Position::Now => {
                let now = client.query_one("SELECT pg_current_snapshot()::text", &[]).await?;
                start_after(now.try_get(0)?)
            }
            Position::After(after) => match number(&after) {
                // Revision 0 selects the whole history.
                Some(0) => (EMPTY_SNAPSHOT.to_owned(), "0".to_owned(), 0),
                Some(revision) => {
                    let row = client
                        .query_opt(
                            "SELECT tx::text FROM kab.outbox WHERE revision = $1",
                            &[&revision],
                        )
                        .await?;
                    let row = row.ok_or_else(|| {
                        StoreError::Expired(format!("the history has no change {after}"))
                    })?;
                    (EMPTY_SNAPSHOT.to_owned(), row.try_get(0)?, revision)
                }
                None if is_snapshot(&after.0) => start_after(after.0),
                None => {
                    let reason = format!("{after} is not a valid position");
                    return Err(StoreError::Expired(reason).into());
                }
            },
        };
        // Sort by `outbox.tx`: the result column is text, where "1000" comes before "999".
        let text = format!(
            "SELECT {ENTITY_COLUMNS}, kind, tx::text FROM kab.outbox \
             WHERE tenant = $1 AND (tx, revision) > ($2::text::xid8, $3) \
             AND tx < pg_snapshot_xmin(pg_current_snapshot()) \
             AND NOT pg_visible_in_snapshot(tx, $4::text::pg_snapshot) \
             ORDER BY outbox.tx, outbox.revision LIMIT {BATCH_SIZE}"
        );
        let statement = client.prepare(&text).await?;
        let buffered = VecDeque::new();
        Ok(Self { listener, statement, tenant, snapshot, transaction, revision, buffered })
    }

    async fn next(&mut self) -> Result<Change, QueryError> {
        loop {
            if let Some(change) = self.buffered.pop_front() {
                return Ok(change);
            }
            let client = &self.listener.client;
            let rows = client
                .query(
                    &self.statement,
                    &[&self.tenant, &self.transaction, &self.revision, &self.snapshot],
                )
                .await?;
            for row in &rows {
                self.buffered.push_back(change(row)?);
            }
            match rows.last() {
                Some(last) => {
                    self.revision = last.try_get(4)?;
                    self.transaction = last.try_get(8)?;
                }
                None => self.listener.wait().await,
            }
        }
    }
}

/// Returns the (snapshot, transaction, revision) at which to start reading after `snapshot`. All
/// transactions before its `xmin` are visible in it.
fn start_after(snapshot: String) -> (String, String, i64) {
    let oldest = snapshot.split(':').next().unwrap_or_default().to_owned();
    // Revisions begin at 1.
    (snapshot, oldest, 0)
}

/// Returns true if `text` is a `pg_snapshot`, such as `10:20:10,14,15`.
fn is_snapshot(text: &str) -> bool {
    let mut parts = text.split(':');
    let is_number = |part: Option<&str>| {
        part.is_some_and(|part| {
            !part.is_empty() && part.len() < 20 && part.bytes().all(|b| b.is_ascii_digit())
        })
    };
    let bounds = is_number(parts.next()) && is_number(parts.next());
    let in_progress = parts.next().is_some_and(|part| {
        part.is_empty() || part.split(',').all(|number| is_number(Some(number)))
    });
    bounds && in_progress && parts.next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshots_are_recognized() {
        for snapshot in ["10:20:10,14,15", "3:3:", "731:731:"] {
            assert!(is_snapshot(snapshot), "{snapshot}");
        }
        for other in ["", "12", "a:b:", "1:2", "1:2:3:4", "1:2:,", "1:2:x"] {
            assert!(!is_snapshot(other), "{other}");
        }
        assert_eq!(start_after("10:20:14".into()), ("10:20:14".into(), "10".into(), 0));
    }
}
