//! Conformance cases for business rules: a store rejects invalid entities and accepts valid ones.

use std::collections::BTreeSet;

use super::CaseResult;
use super::tester::{ExpectedError, Tester, WHEN, draft};
use kab_backend::rules::{LONGEST_MESSAGE, Violation};
use kab_backend::store::{Draft, Limitation, Store, StoreError};

pub(super) async fn enforced<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let mut limitations = BTreeSet::new();
    let mut unenforced = Vec::new();
    for rule in Violation::ALL {
        let code = tester.code(&format!("rule-{}", format!("{rule:?}").to_lowercase()));
        let result = violate(tester, rule, &code).await?;
        if result.is_ok() {
            unenforced.push(rule);
            // One malformed entity could break the lists of later cases.
            tester.delete(&code, None).await?;
            continue;
        }
        limitations.extend(tester.expect_error(
            &format!("breaking {rule:?}"),
            &result,
            ExpectedError::Invalid,
        )?);
        if rule == Violation::PutOffTooFar {
            let stored = tester.get(&code).await?;
            if stored.when != EARLY {
                return Err(format!("an update was rejected, but applied: {stored:?}"));
            }
        } else {
            limitations.extend(tester.expect_absent(&code).await?);
        }
    }
    match unenforced.len() {
        0 => Ok(limitations),
        all if all == Violation::ALL.len() => {
            limitations.insert(Limitation::NoRules);
            Ok(limitations)
        }
        _ => Err(format!("it does not enforce these rules: {unenforced:?}")),
    }
}

/// Long before [`WHEN`].
const EARLY: &str = "2001-01-01T00:00:00Z";

/// Sends a write that violates `rule`, and returns the store's response.
async fn violate<S: Store>(
    tester: &Tester<'_, S>,
    rule: Violation,
    code: &str,
) -> Result<Result<(), StoreError>, String> {
    let (message, when) = match rule {
        Violation::BlankMessage => (" \t".to_owned(), WHEN),
        Violation::LongMessage => ("x".repeat(LONGEST_MESSAGE + 1), WHEN),
        Violation::NoTime => ("m".to_owned(), "tomorrow"),
        Violation::OtherCentury => ("m".to_owned(), "1999-12-31T23:59:59Z"),
        Violation::PutOffTooFar => ("m".to_owned(), EARLY),
    };
    let new =
        Draft { code: code.into(), message: message.into(), when: when.into(), records: None };
    if rule != Violation::PutOffTooFar {
        return Ok(tester.store.create(None, &new).await.result.map(drop));
    }
    tester.create(None, &new).await?;
    Ok(tester.store.update(None, &draft(code, "m"), None).await.result.map(drop))
}

/// The store accepts a message of maximum length that consists of two-byte characters.
pub(super) async fn large<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("large");
    let message = "ä".repeat(LONGEST_MESSAGE);
    match tester.store.create(None, &draft(&code, &message)).await.result {
        Ok(created) => {
            let found = tester.get(&code).await?;
            tester.delete(&code, None).await?;
            match found.message == message && found.id == created.id {
                true => Ok(BTreeSet::new()),
                false => Err("a large message was changed".to_owned()),
            }
        }
        Err(StoreError::TooLarge(_)) => {
            let mut limitations = tester.expect_absent(&code).await?;
            limitations.insert(Limitation::SmallEntities);
            Ok(limitations)
        }
        Err(StoreError::Indeterminate(_)) if tester.uniform_errors => {
            let mut limitations = tester.expect_absent(&code).await?;
            limitations.extend([Limitation::SmallEntities, Limitation::OneRefusal]);
            Ok(limitations)
        }
        Err(error) => Err(format!("a large message failed with {error:?}")),
    }
}
