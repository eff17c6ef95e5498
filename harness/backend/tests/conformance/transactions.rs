//! Conformance cases for transactions: either all writes apply, or none does.

use std::collections::BTreeSet;

use super::CaseResult;
use super::tester::{ExpectedError, Tester, draft, same_content};
use kab_backend::store::{Entity, Limitation, Position, Store, StoreError, Write};

/// Runs a transaction. The outer error means that the store does not support transactions.
async fn try_transaction<S: Store>(
    tester: &Tester<'_, S>,
    writes: &[Write<'_>],
) -> Result<Result<Vec<Entity>, StoreError>, BTreeSet<Limitation>> {
    match tester.store.transact(None, writes).await.result {
        Err(StoreError::Unsupported(_)) => Err([Limitation::NoTransaction].into()),
        Err(StoreError::Indeterminate(_)) if tester.uniform_errors => {
            Err([Limitation::NoTransaction, Limitation::OneRefusal].into())
        }
        result => Ok(result),
    }
}

pub(super) async fn commit<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let [new, old, to_delete] =
        ["new", "old", "gone"].map(|name| tester.code(&format!("transaction-{name}")));
    let original = tester.create_default(&old).await?;
    let removed = tester.create_default(&to_delete).await?;
    let writes = [
        Write::Create(draft(&new, "new")),
        Write::Update(draft(&old, "changed")),
        Write::Delete(to_delete.as_str().into()),
    ];
    let written = match try_transaction(tester, &writes).await {
        Ok(result) => result.map_err(|e| format!("a transaction: {e}"))?,
        Err(limitations) => {
            // An unsupported transaction must have no effect.
            tester.expect_stored(&original).await?;
            tester.expect_stored(&removed).await?;
            tester.expect_absent(&new).await?;
            return Ok(limitations);
        }
    };
    let [created, updated, deleted] = &written[..] else {
        return Err(format!("three writes gave {written:?}"));
    };
    if updated.id != original.id || !same_content(deleted, &removed) {
        return Err(format!("a transaction gave {written:?}"));
    }
    tester.expect_stored(created).await?;
    tester.expect_stored(updated).await?;
    let limitations = tester.expect_absent(&to_delete).await?;
    let mut changes = tester.changes(Position::After(removed.revision)).await?;
    let received = tester.changes_until(&mut changes, "transaction-end").await?;
    let ids: BTreeSet<_> = received.iter().map(|change| &change.entity.id).collect();
    if received.len() == 3 && ids.len() == 3 {
        Ok(limitations)
    } else {
        Err(format!("received {received:?} for a transaction of three writes"))
    }
}

/// If the last write fails, the earlier ones are rolled back.
pub(super) async fn rollback<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let [new, old] = ["new", "old"].map(|name| tester.code(&format!("torn-{name}")));
    let original = tester.create_default(&old).await?;
    let mut limitations = BTreeSet::new();
    let (missing, blank) = (tester.code("torn-missing"), tester.code("torn-blank"));
    let failing_writes = [
        (Write::Create(draft(&old, "again")), ExpectedError::Conflict),
        (Write::Delete(missing.as_str().into()), ExpectedError::NotFound),
        (Write::Create(draft(&blank, " ")), ExpectedError::Invalid),
    ];
    for (last, expected) in failing_writes {
        let writes =
            [Write::Create(draft(&new, "new")), Write::Update(draft(&old, "changed")), last];
        match try_transaction(tester, &writes).await {
            Ok(result) => {
                limitations.extend(tester.expect_error("a transaction", &result, expected)?);
            }
            Err(unsupported) => limitations.extend(unsupported),
        }
        limitations.extend(tester.expect_absent(&new).await?);
        tester.expect_stored(&original).await?;
    }
    Ok(limitations)
}
