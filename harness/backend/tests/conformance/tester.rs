//! Store operations and assertions that the conformance cases share.
//!
//! They return errors instead of panicking, so that one run reports every failed case.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use kab_evidence::id::OpId;

use super::{CaseResult, SuiteConfig};
use kab_backend::store::{
    Change, ChangeKind, Draft, Entity, Limitation, Page, Position, Query, Revision, Store,
    StoreError,
};

/// How long to wait for a change. Only a store that loses the change reaches this limit.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The default due date.
pub(super) const WHEN: &str = "2030-06-15T12:00:00Z";

pub(super) type Changes = BoxStream<'static, Result<Change, StoreError>>;

/// A store under test.
pub(super) struct Tester<'a, S> {
    pub(super) store: &'a S,
    pub(super) config: &'a SuiteConfig,
    /// True if the store declares that it reports all errors in the same way.
    pub(super) uniform_errors: bool,
}

/// The kind of rejection that a case expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ExpectedError {
    Conflict,
    NotFound,
    Invalid,
}

impl ExpectedError {
    const fn is(self, rejected: &StoreError) -> bool {
        matches!(
            (self, rejected),
            (Self::Conflict, StoreError::Conflict(_))
                | (Self::NotFound, StoreError::NotFound(_))
                | (Self::Invalid, StoreError::Invalid(_))
        )
    }
}

pub(super) fn draft<'a>(code: &'a str, message: &'a str) -> Draft<'a> {
    Draft { code: code.into(), message: message.into(), when: WHEN.into(), records: None }
}

impl<S: Store> Tester<'_, S> {
    /// Returns an entity code that is unique to this run.
    pub(super) fn code(&self, name: &str) -> String {
        format!("{}-{name}", self.config.tag)
    }

    /// Returns true if the entity's code starts with `code(name)`.
    pub(super) fn has_prefix(&self, entity: &Entity, name: &str) -> bool {
        entity.code.starts_with(&self.code(name))
    }

    pub(super) async fn create_default(&self, code: &str) -> Result<Entity, String> {
        self.create(None, &draft(code, "made")).await
    }

    pub(super) async fn create(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
    ) -> Result<Entity, String> {
        let done = self.store.create(op, draft).await;
        let created = done.result.map_err(|e| format!("creating {:?}: {e}", draft.code))?;
        let same_content = created.code == draft.code
            && created.message == draft.message
            && created.when == draft.when
            && !created.id.is_empty();
        if same_content {
            Ok(created)
        } else {
            Err(format!("created {:?} and got {created:?}", draft.code))
        }
    }

    pub(super) async fn update(
        &self,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> Result<Entity, String> {
        let done = self.store.update(None, draft, expected).await;
        done.result.map_err(|e| format!("updating {:?}: {e}", draft.code))
    }

    pub(super) async fn delete(
        &self,
        code: &str,
        expected: Option<&Revision>,
    ) -> Result<Entity, String> {
        let done = self.store.delete(None, code, expected).await;
        done.result.map_err(|e| format!("deleting {code:?}: {e}"))
    }

    pub(super) async fn get(&self, code: &str) -> Result<Entity, String> {
        self.store.get(None, code).await.result.map_err(|e| format!("reading {code:?}: {e}"))
    }

    pub(super) async fn list(&self, query: &Query) -> Result<Page, String> {
        self.store.list(None, query).await.result.map_err(|e| format!("listing {query:?}: {e}"))
    }

    /// Checks that the operation `what` failed with the expected kind of error.
    pub(super) fn expect_error<T>(
        &self,
        what: &str,
        result: &Result<T, StoreError>,
        expected: ExpectedError,
    ) -> CaseResult {
        match result {
            Ok(_) => Err(format!("{what} succeeded; expected {expected:?}")),
            Err(error) if expected.is(error) => Ok(BTreeSet::new()),
            Err(StoreError::Indeterminate(_)) if self.uniform_errors => {
                Ok([Limitation::OneRefusal].into())
            }
            Err(error) => Err(format!("{what} failed with {error:?}; expected {expected:?}")),
        }
    }

    /// Checks that no entity has this code.
    pub(super) async fn expect_absent(&self, code: &str) -> CaseResult {
        let result = self.store.get(None, code).await.result;
        self.expect_error(&format!("reading {code:?}"), &result, ExpectedError::NotFound)
    }

    /// Checks that the store holds exactly this entity, at the same revision.
    pub(super) async fn expect_stored(&self, expected: &Entity) -> Result<(), String> {
        let found = self.get(&expected.code).await?;
        if same_content(&found, expected) && found.revision == expected.revision {
            Ok(())
        } else {
            Err(format!("{:?} is {found:?}; expected {expected:?}", expected.code))
        }
    }

    pub(super) async fn changes(&self, from: Position) -> Result<Changes, String> {
        let done = self.store.changes(from.clone()).await;
        done.result.map_err(|e| format!("following changes from {from:?}: {e}"))
    }

    /// Creates a marker entity named `end`, and returns this run's changes that precede it.
    pub(super) async fn changes_until(
        &self,
        changes: &mut Changes,
        end: &str,
    ) -> Result<Vec<Change>, String> {
        let end = self.create_default(&self.code(end)).await?;
        let mut received = Vec::new();
        loop {
            let change = next(changes).await?;
            if change.kind == ChangeKind::Created && change.entity.id == end.id {
                return Ok(received);
            }
            if change.entity.code.starts_with(&self.config.tag) {
                received.push(change);
            }
        }
    }
}

pub(super) async fn next(changes: &mut Changes) -> Result<Change, String> {
    match tokio::time::timeout(TIMEOUT, changes.next()).await {
        Ok(Some(change)) => change.map_err(|e| format!("the stream of changes failed: {e}")),
        Ok(None) => Err("the stream of changes ended".to_owned()),
        Err(_) => Err(format!("no change arrived within {} s", TIMEOUT.as_secs())),
    }
}

/// Compares entities without revision and operation ID, which some responses omit.
pub(super) fn same_content(one: &Entity, other: &Entity) -> bool {
    (&one.id, &one.code, &one.message, &one.when)
        == (&other.id, &other.code, &other.message, &other.when)
}
