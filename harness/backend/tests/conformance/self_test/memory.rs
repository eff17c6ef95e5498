//! An in-memory store that conforms fully unless a [`Fault`] is injected, to test the suite itself.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use futures::StreamExt;
use futures::stream::BoxStream;
use kab_evidence::id::OpId;
use tokio::sync::watch;

use kab_backend::rules::{Content, Violation, violations};
use kab_backend::store::{
    Change, ChangeKind, Draft, Entity, Limitation, Page, Position, Query, Revision, Store,
    StoreError, Timed, Write,
};

/// A bug that the suite must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    ForgetsPreconditions,
    DuplicatesChanges,
    SwallowsDeletes,
    DropsOperationIds,
    SkipsAfterResume,
    ReplaysHistory,
    ExpiresHistory,
    SkipsRollback,
    AcceptsBlankMessages,
    RefusesAsDenied,
    LosesUpdates,
    ListsInAnyOrder,
    SkipsBetweenPages,
    FiltersNothing,
    ReusesIds,
    CutsLargeMessages,
    ConfusesCodes,
}

#[derive(Clone, Default)]
struct State {
    entities: BTreeMap<String, Entity>,
    log: Vec<Change>,
    ids: u64,
}

pub(super) struct MemoryStore {
    state: Arc<Mutex<State>>,
    written_signal: watch::Sender<()>,
    fault: Option<Fault>,
    pub(super) limitations: Vec<Limitation>,
}

type StoreResult<T> = Result<T, StoreError>;

fn log_index(revision: &Revision) -> usize {
    revision.0.parse().unwrap()
}

impl MemoryStore {
    pub(super) fn new(fault: Option<Fault>) -> Self {
        let written_signal = watch::Sender::new(());
        Self { state: Arc::default(), written_signal, fault, limitations: Vec::new() }
    }

    fn has(&self, fault: Fault) -> bool {
        self.fault == Some(fault)
    }

    fn conflict(&self, error: &str) -> StoreError {
        match self.has(Fault::RefusesAsDenied) {
            true => StoreError::Denied(error.to_owned()),
            false => StoreError::Conflict(error.to_owned()),
        }
    }

    fn key(&self, code: &str) -> String {
        if self.has(Fault::ConfusesCodes) { code.to_lowercase() } else { code.to_owned() }
    }

    fn validate(&self, draft: &Draft<'_>, old: Option<&Entity>) -> StoreResult<()> {
        let new = Content { message: &draft.message, when: &draft.when };
        let old = old.map(|old| Content { message: &old.message, when: &old.when });
        let mut broken = violations(new, old);
        broken.retain(|rule| {
            !(self.has(Fault::AcceptsBlankMessages) && *rule == Violation::BlankMessage)
        });
        if broken.is_empty() { Ok(()) } else { Err(StoreError::Invalid(format!("{broken:?}"))) }
    }

    fn log(
        &self,
        state: &mut State,
        kind: ChangeKind,
        mut entity: Entity,
        op: Option<OpId>,
    ) -> Entity {
        entity.revision = Revision((state.log.len() + 1).to_string());
        entity.op = if self.has(Fault::DropsOperationIds) { None } else { op };
        state.log.push(Change { kind, entity: entity.clone() });
        match kind {
            ChangeKind::Deleted => state.entities.remove(&self.key(&entity.code)),
            _ => state.entities.insert(self.key(&entity.code), entity.clone()),
        };
        entity
    }

    fn write(&self, state: &mut State, op: Option<OpId>, write: &Write<'_>) -> StoreResult<Entity> {
        match write {
            Write::Create(draft) => self.insert(state, op, draft),
            Write::Update(draft) => self.replace(state, op, draft, None),
            Write::Delete(code) => self.remove(state, op, code, None),
        }
    }

    fn insert(
        &self,
        state: &mut State,
        op: Option<OpId>,
        draft: &Draft<'_>,
    ) -> StoreResult<Entity> {
        if state.entities.contains_key(&self.key(&draft.code)) {
            return Err(self.conflict("already exists"));
        }
        self.validate(draft, None)?;
        state.ids += 1;
        let id = match self.has(Fault::ReusesIds) {
            true => format!("id of {}", draft.code),
            false => state.ids.to_string(),
        };
        let mut message = draft.message.clone().into_owned();
        if self.has(Fault::CutsLargeMessages) {
            message.truncate(1 << 16);
        }
        let entity = Entity {
            records: draft.records.clone(),
            id,
            code: self.key(&draft.code),
            message,
            when: draft.when.clone().into_owned(),
            revision: Revision(String::new()),
            op,
        };
        Ok(self.log(state, ChangeKind::Created, entity, op))
    }

    fn found(&self, state: &State, code: &str, expected: Option<&Revision>) -> StoreResult<Entity> {
        let found = state.entities.get(&self.key(code)).cloned();
        let found = found.ok_or_else(|| StoreError::NotFound(code.to_owned()))?;
        let other = expected.is_some_and(|expected| *expected != found.revision);
        match other && !self.has(Fault::ForgetsPreconditions) {
            true => Err(self.conflict("has changed")),
            false => Ok(found),
        }
    }

    fn replace(
        &self,
        state: &mut State,
        op: Option<OpId>,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> StoreResult<Entity> {
        let old = self.found(state, &draft.code, expected)?;
        self.validate(draft, Some(&old))?;
        let new = Entity {
            message: draft.message.clone().into_owned(),
            when: draft.when.clone().into_owned(),
            ..old
        };
        if self.has(Fault::LosesUpdates) && draft.message.ends_with('3') {
            // Acknowledge the update without storing it.
            return Ok(Entity { revision: Revision("1000000".to_owned()), ..new });
        }
        Ok(self.log(state, ChangeKind::Updated, new, op))
    }

    fn remove(
        &self,
        state: &mut State,
        op: Option<OpId>,
        code: &str,
        expected: Option<&Revision>,
    ) -> StoreResult<Entity> {
        let old = self.found(state, code, expected)?;
        self.log(state, ChangeKind::Deleted, old.clone(), op);
        Ok(old)
    }

    fn done<T>(&self, act: impl FnOnce(&mut State) -> StoreResult<T>) -> Timed<T> {
        let result = act(&mut self.state.lock().unwrap());
        self.written_signal.send_replace(());
        let now = kab_evidence::clock::Mono::now();
        Timed { result, sent: now, done: now, status: None }
    }

    fn page(&self, state: &State, query: &Query) -> Page {
        let matches = |entity: &&Entity| {
            let due = query.when.as_ref().is_none_or(|when| *when == entity.when);
            let after = query.from.as_ref().is_none_or(|from| *from < entity.code);
            after && (due || self.has(Fault::FiltersNothing))
        };
        let limit = query.limit.unwrap_or(100).min(500) as usize;
        let mut items: Vec<_> = state.entities.values().filter(matches).cloned().collect();
        let more = items.len() > limit;
        items.truncate(limit);
        let last = items.last().map(|entity| entity.code.clone()).filter(|_| more);
        if self.has(Fault::ListsInAnyOrder) {
            items.reverse();
        }
        let after = |last: &String| {
            let mut later = state.entities.keys().filter(|code| *code > last);
            later.next().cloned().unwrap_or_default()
        };
        let next = match self.has(Fault::SkipsBetweenPages) {
            true => last.as_ref().map(after),
            false => last,
        };
        Page { items, next, revision: Some(Revision(state.log.len().to_string())) }
    }
}

impl Store for MemoryStore {
    fn limitations(&self) -> Vec<Limitation> {
        self.limitations.clone()
    }

    async fn create(&self, op: Option<OpId>, draft: &Draft<'_>) -> Timed<Entity> {
        self.done(|state| self.insert(state, op, draft))
    }

    async fn get(&self, _: Option<OpId>, code: &str) -> Timed<Entity> {
        self.done(|state| self.found(state, code, None))
    }

    async fn list(&self, _: Option<OpId>, query: &Query) -> Timed<Page> {
        self.done(|state| Ok(self.page(state, query)))
    }

    async fn update(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        self.done(|state| self.replace(state, op, draft, expected))
    }

    async fn delete(
        &self,
        op: Option<OpId>,
        code: &str,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        self.done(|state| self.remove(state, op, code, expected))
    }

    async fn transact(&self, op: Option<OpId>, writes: &[Write<'_>]) -> Timed<Vec<Entity>> {
        self.done(|state| {
            let before = state.clone();
            let written: StoreResult<Vec<_>> =
                writes.iter().map(|write| self.write(state, op, write)).collect();
            if written.is_err() && !self.has(Fault::SkipsRollback) {
                *state = before;
            }
            written
        })
    }

    async fn changes(&self, from: Position) -> Timed<BoxStream<'static, StoreResult<Change>>> {
        let (state, fault, mut written_signal) =
            (Arc::clone(&self.state), self.fault, self.written_signal.subscribe());
        self.done(|now| {
            let mut cursor = match &from {
                Position::Now if fault == Some(Fault::ReplaysHistory) => now.log.len() - 1,
                Position::Now => now.log.len(),
                Position::After(revision) => log_index(revision),
            };
            if fault == Some(Fault::ExpiresHistory) && cursor == 0 {
                return Err(StoreError::Expired("long ago".to_owned()));
            }
            if fault == Some(Fault::SkipsAfterResume)
                && now.log.get(cursor).is_some_and(|next| next.kind == ChangeKind::Deleted)
            {
                cursor += 1;
            }
            let changes = async_changes(move || {
                let next = state.lock().unwrap().log.get(cursor).cloned();
                cursor += usize::from(next.is_some());
                next
            });
            written_signal.mark_changed();
            Ok(changes(written_signal, fault).boxed())
        })
    }
}

/// Streams the changes that `next` returns. After `None`, waits for the next write.
fn async_changes(
    mut next: impl FnMut() -> Option<Change> + Send + 'static,
) -> impl FnOnce(watch::Receiver<()>, Option<Fault>) -> BoxStream<'static, StoreResult<Change>> {
    move |mut written_signal, fault| {
        let (sender, receiver) = tokio::sync::mpsc::unbounded_channel();
        tokio::spawn(async move {
            while written_signal.changed().await.is_ok() {
                while let Some(change) = next() {
                    let deleted = change.kind == ChangeKind::Deleted;
                    if fault == Some(Fault::SwallowsDeletes) && deleted {
                        continue;
                    }
                    if fault == Some(Fault::DuplicatesChanges) {
                        let _ = sender.send(Ok(change.clone()));
                    }
                    if sender.send(Ok(change)).is_err() {
                        return;
                    }
                }
            }
        });
        let stream = futures::stream::unfold(receiver, |mut receiver| async {
            Some((receiver.recv().await?, receiver))
        });
        stream.boxed()
    }
}
