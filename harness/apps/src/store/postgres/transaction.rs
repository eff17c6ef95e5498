//! Runs several writes in one PostgreSQL transaction, and retries it after a conflict.

use deadpool_postgres::Object;
use kab_evidence::id::OpId;

use super::{QueryError, errors, statements};
use crate::store::{Entity, StoreError, Write};

/// Attempts of a transaction that ends in a deadlock or serialization failure.
const MAX_ATTEMPTS: u32 = 3;

/// Applies all `writes` or none, and returns the written entities.
pub(super) async fn run(
    connection: &mut Object,
    op: Option<OpId>,
    writes: &[Write<'_>],
) -> Result<Vec<Entity>, StoreError> {
    let mut attempt = 1;
    loop {
        match try_once(connection, op, writes).await {
            Err(failure) if attempt < MAX_ATTEMPTS && errors::is_retryable(&failure) => {
                attempt += 1;
            }
            outcome => return outcome.map_err(errors::from_write),
        }
    }
}

async fn try_once(
    connection: &mut Object,
    op: Option<OpId>,
    writes: &[Write<'_>],
) -> Result<Vec<Entity>, QueryError> {
    let transaction =
        connection.transaction().await.map_err(|e| errors::before_commit(e.into()))?;
    let mut written = Vec::with_capacity(writes.len());
    for write in writes {
        let result = match write {
            Write::Create(draft) => statements::create(&transaction, op, draft).await,
            Write::Update(draft) => statements::update(&transaction, op, draft, None).await,
            Write::Delete(code) => statements::delete(&transaction, op, code, None).await,
        };
        match result {
            Ok(entity) => written.push(entity),
            Err(failure) => {
                // If the rollback fails, the connection is broken, which its next user detects.
                let _ = transaction.rollback().await;
                // Nothing was committed, even if the response was lost.
                return Err(errors::before_commit(failure));
            }
        }
    }
    transaction.commit().await?;
    Ok(written)
}
