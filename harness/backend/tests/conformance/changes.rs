//! Conformance cases for change streams: each change arrives once, in order, from any position.

use std::collections::BTreeSet;

use kab_evidence::id::OpId;

use super::CaseResult;
use super::tester::{Tester, draft, next, same_content};
use kab_backend::store::{
    Change, ChangeKind, Entity, Limitation, Position, Revision, Store, StoreError,
};

/// A sequence of writes, and the changes that it must produce.
struct Written {
    /// The revision just before the first expected change.
    before: Revision,
    expected: Vec<(ChangeKind, Entity)>,
}

/// Writes a few entities whose codes begin with `name`.
async fn write<S: Store>(tester: &Tester<'_, S>, name: &str) -> Result<Written, String> {
    let (one, other) = (tester.code(&format!("{name}-one")), tester.code(&format!("{name}-other")));
    let first = tester.create_default(&one).await?;
    let op = OpId::new(0x6b61_6200, 1);
    let mut created = tester.create(Some(op), &draft(&other, "created")).await?;
    created.op = Some(op);
    // The update has no operation ID, and must not inherit that of the create.
    let mut updated = tester.update(&draft(&other, "updated"), None).await?;
    updated.op = None;
    let removed = tester.delete(&other, None).await?;
    let last = tester.update(&draft(&one, "last"), None).await?;
    let expected = vec![
        (ChangeKind::Created, created),
        (ChangeKind::Updated, updated),
        (ChangeKind::Deleted, removed),
        (ChangeKind::Updated, last),
    ];
    Ok(Written { before: first.revision, expected })
}

/// Checks that exactly the expected changes arrived, in order.
fn compare(received: &[Change], expected: &[(ChangeKind, Entity)]) -> CaseResult {
    let matches = |(received, (kind, entity)): (&Change, &(ChangeKind, Entity))| {
        let state = *kind == ChangeKind::Deleted
            || (received.entity.revision == entity.revision && received.entity.op == entity.op);
        received.kind == *kind && same_content(&received.entity, entity) && state
    };
    if received.len() == expected.len() && received.iter().zip(expected).all(matches) {
        Ok(BTreeSet::new())
    } else {
        Err(format!("received {received:#?}; expected {expected:#?}"))
    }
}

pub(super) async fn followed<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let start = tester.create_default(&tester.code("followed")).await?;
    let mut changes = tester.changes(Position::After(start.revision)).await?;
    let written = write(tester, "follow").await?;
    let received = tester.changes_until(&mut changes, "follow-end").await?;
    // The stream also contains the create that precedes the expected changes.
    let Some((first, received)) = received.split_first() else {
        return Err("received no change".to_owned());
    };
    if first.entity.revision != written.before {
        return Err(format!("the first change is {first:?}"));
    }
    compare(received, &written.expected)
}

/// A stream that resumes after any change delivers exactly the remaining ones.
pub(super) async fn resumed<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let Written { before, expected } = write(tester, "resume").await?;
    let mut changes = tester.changes(Position::After(before)).await?;
    let received = tester.changes_until(&mut changes, "resume-end").await?;
    compare(&received, &expected)?;
    for (n, change) in received.iter().enumerate() {
        let from = Position::After(change.entity.revision.clone());
        let mut changes = tester.changes(from).await?;
        let rest = tester.changes_until(&mut changes, &format!("resume-end-{n}")).await?;
        // Ignore the end markers of earlier streams.
        let is_not_marker = |change: &&Change| !tester.has_prefix(&change.entity, "resume-end");
        let rest: Vec<_> = rest.iter().filter(is_not_marker).cloned().collect();
        compare(&rest, &expected[n + 1..])?;
    }
    Ok(BTreeSet::new())
}

pub(super) async fn from_now<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    tester.create_default(&tester.code("now-before")).await?;
    let mut changes = tester.changes(Position::Now).await?;
    let after = tester.create_default(&tester.code("now-after")).await?;
    compare(&tester.changes_until(&mut changes, "now-end").await?, &[(ChangeKind::Created, after)])
}

pub(super) async fn oldest_revision<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let created = tester.create_default(&tester.code("ancient")).await?;
    let from = Position::After(tester.config.oldest_revision.clone());
    let rejected = match tester.store.changes(from).await.result {
        Err(error) => error,
        Ok(mut changes) => match futures::StreamExt::next(&mut changes).await {
            Some(Err(error)) => error,
            Some(Ok(first)) => {
                return expect_full_history(tester, first, &mut changes, &created).await;
            }
            None => return Err("the stream from an old position ended".to_owned()),
        },
    };
    match rejected {
        StoreError::Expired(_) => Ok([Limitation::PositionsExpire].into()),
        StoreError::Indeterminate(_) if tester.uniform_errors => {
            Ok([Limitation::PositionsExpire, Limitation::OneRefusal].into())
        }
        other => Err(format!("an old position failed with {other:?}")),
    }
}

/// Checks that the stream delivers the run's very first entity before `created`.
async fn expect_full_history<S: Store>(
    tester: &Tester<'_, S>,
    first: Change,
    changes: &mut super::tester::Changes,
    created: &Entity,
) -> CaseResult {
    let mut oldest = false;
    let mut change = first;
    loop {
        oldest |= change.entity.code == tester.code("created");
        if change.entity.id == created.id {
            break;
        }
        change = next(changes).await?;
    }
    match oldest {
        true => Ok(BTreeSet::new()),
        false => Err("from an old position, some changes are missing".to_owned()),
    }
}
