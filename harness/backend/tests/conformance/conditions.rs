//! Conformance cases for optimistic concurrency: a write that requires a stale revision must fail.

use std::collections::BTreeSet;

use super::CaseResult;
use super::tester::{ExpectedError, Tester, draft};
use kab_backend::store::{Limitation, Store};

pub(super) async fn update<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("condition");
    let first = tester.create_default(&code).await?;
    let second = tester.update(&draft(&code, "second"), Some(&first.revision)).await?;
    let stale = tester.store.update(None, &draft(&code, "stale"), Some(&first.revision)).await;
    if stale.result.is_ok() {
        return Ok([Limitation::NoPrecondition].into());
    }
    let what = "updating an old version";
    let limitations = tester.expect_error(what, &stale.result, ExpectedError::Conflict)?;
    tester.expect_stored(&second).await?;
    tester.update(&draft(&code, "third"), Some(&second.revision)).await?;
    Ok(limitations)
}

pub(super) async fn delete<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("condition-delete");
    let first = tester.create_default(&code).await?;
    let second = tester.update(&draft(&code, "second"), None).await?;
    let stale = tester.store.delete(None, &code, Some(&first.revision)).await;
    if stale.result.is_ok() {
        return Ok([Limitation::NoPrecondition].into());
    }
    let what = "deleting an old version";
    let mut limitations: BTreeSet<_> =
        tester.expect_error(what, &stale.result, ExpectedError::Conflict)?;
    tester.expect_stored(&second).await?;
    tester.delete(&code, Some(&second.revision)).await?;
    limitations.extend(tester.expect_absent(&code).await?);
    Ok(limitations)
}
