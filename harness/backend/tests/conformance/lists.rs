//! Conformance cases for lists: pagination, filters, and watching from a list's revision.

use std::collections::BTreeSet;

use super::CaseResult;
use super::tester::{Tester, draft};
use kab_backend::store::{Change, Draft, Entity, Limitation, Position, Query, Store};

const ENTITIES: usize = 7;
const PAGE_SIZE: u32 = 3;

/// Reads all pages of a list.
pub(super) async fn list_all<S: Store>(tester: &Tester<'_, S>) -> Result<Vec<Entity>, String> {
    let mut query = Query { limit: Some(500), ..Query::default() };
    let mut all = Vec::new();
    loop {
        let page = tester.list(&query).await?;
        all.extend(page.items);
        match page.next {
            Some(next) => query.from = Some(next),
            None => return Ok(all),
        }
    }
}

/// Pagination returns each entity once, even if others are created between two pages.
pub(super) async fn pages<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let mut codes = Vec::new();
    for n in 0..ENTITIES {
        let code = tester.code(&format!("page-{n}"));
        tester.create_default(&code).await?;
        codes.push(code);
    }
    let mut query = Query { limit: Some(PAGE_SIZE), ..Query::default() };
    let mut listed = Vec::new();
    let mut limitations = BTreeSet::new();
    let mut pages = 0;
    loop {
        let page = tester.list(&query).await?;
        if page.items.len() > PAGE_SIZE as usize {
            limitations.insert(Limitation::NoPage);
        }
        listed.extend(
            page.items.into_iter().filter(|e| tester.has_prefix(e, "page-")).map(|e| e.code),
        );
        pages += 1;
        if pages == 1 {
            // Create one entity at each end of the range.
            for late in ["page-0-late", "page-late"] {
                tester.create_default(&tester.code(late)).await?;
            }
        }
        match page.next {
            Some(next) => query.from = Some(next),
            None => break,
        }
    }
    if pages == 1 {
        limitations.insert(Limitation::NoPage);
    }
    let known: Vec<_> = listed.iter().filter(|code| codes.contains(code)).cloned().collect();
    if known != codes {
        return Err(format!("created {codes:?} and listed {listed:?}"));
    }
    let distinct: BTreeSet<_> = listed.iter().collect();
    if distinct.len() != listed.len() {
        return Err(format!("some were listed twice: {listed:?}"));
    }
    Ok(limitations)
}

pub(super) async fn filter<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    const DUE: &str = "2033-03-03T03:03:03Z";
    let mut expected = Vec::new();
    for n in 0..6 {
        let code = tester.code(&format!("filter-{n}"));
        let when = if n % 2 == 0 { DUE } else { "2033-03-03T03:03:04Z" };
        tester.create(None, &Draft { when: when.into(), ..draft(&code, "m") }).await?;
        if n % 2 == 0 {
            expected.push(code);
        }
    }
    let mut query = Query { when: Some(DUE.to_owned()), ..Query::default() };
    let mut listed = Vec::new();
    loop {
        let page = tester.list(&query).await?;
        listed.extend(page.items);
        match page.next {
            Some(next) => query.from = Some(next),
            None => break,
        }
    }
    let others = listed.iter().any(|entity| entity.when != DUE);
    let found = listed.into_iter().filter(|e| tester.has_prefix(e, "filter-") && e.when == DUE);
    let found: Vec<_> = found.map(|entity| entity.code).collect();
    if found != expected {
        return Err(format!("created {expected:?} and listed {found:?}"));
    }
    Ok(if others { [Limitation::NoQuery].into() } else { BTreeSet::new() })
}

/// A stream that starts at a list's revision delivers only later changes.
pub(super) async fn then_changes<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let before = tester.create_default(&tester.code("listed-before")).await?;
    let page = tester.list(&Query { limit: Some(500), ..Query::default() }).await?;
    let Some(revision) = page.revision else { return Ok(BTreeSet::new()) };
    let after = tester.create_default(&tester.code("listed-after")).await?;
    let mut changes = tester.changes(Position::After(revision)).await?;
    let received = tester.changes_until(&mut changes, "listed-end").await?;
    let ids: Vec<_> = received.iter().map(|Change { entity, .. }| &entity.id).collect();
    if ids == [&after.id] {
        Ok(BTreeSet::new())
    } else {
        Err(format!("after a list with {before:?}, received {received:?}; expected only {after:?}"))
    }
}
