//! Conformance cases for single creates, updates and deletes.

use std::collections::BTreeSet;

use super::CaseResult;
use super::tester::{ExpectedError, Tester, draft, next, same_content};
use kab_backend::store::{ChangeKind, Position, Store};

const CONCURRENCY: usize = 8;

pub(super) async fn created<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("created");
    let created = tester.create(None, &draft(&code, "ä \"quoted\"\n\tline")).await?;
    tester.expect_stored(&created).await?;
    let other = tester.create_default(&tester.code("created-too")).await?;
    if created.id == other.id {
        return Err(format!("two entities have the id {}", created.id));
    }
    Ok(BTreeSet::new())
}

pub(super) async fn unique<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("unique");
    let created = tester.create_default(&code).await?;
    let again = tester.store.create(None, &draft(&code, "again")).await.result;
    let limitations =
        tester.expect_error("creating a code twice", &again, ExpectedError::Conflict)?;
    tester.expect_stored(&created).await?;
    Ok(limitations)
}

pub(super) async fn missing<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("missing");
    let mut limitations = tester.expect_absent(&code).await?;
    let updated = tester.store.update(None, &draft(&code, "m"), None).await.result;
    limitations.extend(tester.expect_error(
        "updating a missing entity",
        &updated,
        ExpectedError::NotFound,
    )?);
    let deleted = tester.store.delete(None, &code, None).await.result;
    limitations.extend(tester.expect_error(
        "deleting a missing entity",
        &deleted,
        ExpectedError::NotFound,
    )?);
    limitations.extend(tester.expect_absent(&code).await?);
    Ok(limitations)
}

pub(super) async fn updated<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("updated");
    let created = tester.create_default(&code).await?;
    let mut expected = draft(&code, "other");
    expected.when = "2031-01-01T00:00:00Z".into();
    let updated = tester.update(&expected, None).await?;
    if updated.id != created.id || updated.message != "other" || updated.when != expected.when {
        return Err(format!("updated {created:?} and got {updated:?}"));
    }
    if updated.revision == created.revision {
        return Err(format!("two states have the revision {}", created.revision));
    }
    tester.expect_stored(&updated).await?;
    Ok(BTreeSet::new())
}

pub(super) async fn deleted<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("deleted");
    let created = tester.create_default(&code).await?;
    let removed = tester.delete(&code, None).await?;
    if !same_content(&created, &removed) {
        return Err(format!("deleted {created:?} and got {removed:?}"));
    }
    let limitations = tester.expect_absent(&code).await?;
    let later = tester.create_default(&code).await?;
    if later.id == created.id {
        return Err(format!("a deleted entity and a later one have the id {}", created.id));
    }
    Ok(limitations)
}

/// Each concurrent update gets its own revision, and the last change matches the stored entity.
pub(super) async fn concurrent<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let code = tester.code("concurrent");
    let created = tester.create_default(&code).await?;
    let messages: Vec<_> = (0..CONCURRENCY).map(|n| format!("update {n}")).collect();
    let updates =
        messages.iter().map(async |message| tester.update(&draft(&code, message), None).await);
    let updated = futures::future::join_all(updates).await;
    let updated = updated.into_iter().collect::<Result<Vec<_>, _>>()?;
    let revisions: BTreeSet<_> = updated.iter().map(|entity| &entity.revision.0).collect();
    if revisions.len() != CONCURRENCY {
        return Err(format!("{CONCURRENCY} updates gave {} states", revisions.len()));
    }
    let mut changes = tester.changes(Position::After(created.revision)).await?;
    let mut received = Vec::new();
    while received.len() < CONCURRENCY {
        let change = next(&mut changes).await?;
        if change.entity.id == created.id && change.kind == ChangeKind::Updated {
            received.push(change.entity);
        }
    }
    let all: BTreeSet<_> = received.iter().map(|entity| entity.message.clone()).collect();
    if all != messages.iter().cloned().collect() {
        return Err(format!("received only {all:?} of {CONCURRENCY} updates"));
    }
    for entity in &received {
        let response = updated.iter().find(|updated| updated.message == entity.message);
        if response.is_none_or(|response| response.revision != entity.revision) {
            return Err(format!("the response for {entity:?} has another revision: {response:?}"));
        }
    }
    match received.last() {
        Some(last) => tester.expect_stored(last).await.map(|()| BTreeSet::new()),
        None => Err("received no update".to_owned()),
    }
}
